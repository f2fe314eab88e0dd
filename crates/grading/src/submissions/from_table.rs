//! Finds the submissions in a table that has a row for each student, such as a form's responses.

use kvorum_course::{BadHomework, MAX_FORM_FIELD_CHARS, SubmittedWork};

use crate::submissions::columns::{Columns, is_upload_url};
use crate::submissions::sender::assign_one_sender;
use crate::submissions::skipped::SkipReason;
use crate::submissions::table::{self, Rows};
use crate::submissions::worksheet::Worksheet;
use crate::submissions::{LinkMatch, NoAnswer, Submission, Submissions, distinct_answers, links};

/// The second spelling is from a gradebook that has separate columns for first and last names.
const CANVAS_TEST_STUDENT: [&str; 2] = ["Student, Test", "Test Student"];

/// What we know about a table's columns before reading its rows.
struct Layout {
    headers: Vec<String>,
    is_link_column: Vec<bool>,
    /// Each column's index in [`Submissions::columns`], which leaves out the link columns.
    class_columns: Vec<Option<usize>>,
    /// What the columns without links say about the student.
    columns: Columns,
    worksheet: Option<Worksheet>,
}

impl Submissions {
    /// Adds a submission for each link in a table, and for each student's row that has no link.
    pub(super) fn add_table(&mut self, path: &str, rows: &Rows) {
        let has_link = |cell: &String| !links(cell).is_empty();
        let width = rows.iter().map(|(_, cells)| cells.len()).max().unwrap_or_default();
        let first_link_row = rows.iter().position(|(_, cells)| cells.iter().any(has_link));

        // A table without links may be a class list, unless it has only one row or column.
        if first_link_row.is_none() && (width < 2 || rows.len() < 2) {
            let reason =
                if rows.is_empty() { NoAnswer::Empty } else { NoAnswer::Bad(BadHomework::NoLink) };
            return self.push(path.to_string(), String::new(), Err(reason));
        }

        let is_link_column: Vec<bool> = (0..width)
            .map(|column| rows.iter().any(|(_, cells)| cells.get(column).is_some_and(has_link)))
            .collect();

        // If nobody has handed in a link yet, any row could be the header.
        let above_links = &rows[..first_link_row.unwrap_or(rows.len())];
        let (mut headers, first_student_row) = match table::header_row(above_links, &is_link_column)
        {
            Some(row) => (column_names(&rows[row].1, width), row + 1),
            None => (column_names(&[], width), first_link_row.unwrap_or(0)),
        };
        let student_rows = &rows[first_student_row..];

        let cells: Vec<&[String]> = student_rows.iter().map(|(_, cells)| &cells[..]).collect();
        let worksheet = match Worksheet::recognize(&headers, &cells) {
            Ok(worksheet) => worksheet,
            Err(why) => return self.skip(path, SkipReason::Unusable(why)),
        };
        if let Some(worksheet) = &worksheet {
            worksheet.translate(&mut headers);
        }

        let layout = Layout { worksheet, ..self.add_columns(headers, is_link_column) };
        for (line, cells) in student_rows {
            if cells.iter().any(|cell| has_text(cell)) {
                self.add_row(path, *line, cells, &layout);
            }
        }
    }

    /// Adds a table's columns to those of the class, and returns the layout for reading its rows.
    fn add_columns(&mut self, headers: Vec<String>, is_link_column: Vec<bool>) -> Layout {
        let mut class_columns = Vec::new();
        for (header, has_links) in headers.iter().zip(&is_link_column) {
            class_columns.push(if *has_links { None } else { Some(self.ensure_column(header)) });
        }

        // A column of links doesn't identify anyone, whatever its header says.
        let columns = Columns::new(&without_link_columns(&headers, &is_link_column));
        Layout { headers, is_link_column, class_columns, columns, worksheet: None }
    }

    /// Adds a submission for each distinct link in a row, or one that says why there are no links.
    fn add_row(&mut self, path: &str, line: u64, cells: &[String], layout: &Layout) {
        let source = format!("{path}:{line}");
        let label = layout.columns.label(&without_link_columns(cells, &layout.is_link_column));

        let row_links: Vec<LinkMatch<'_>> = cells.iter().flat_map(|cell| links(cell)).collect();
        if row_links.is_empty() && (table::is_summary_row(cells) || layout.is_canvas_note(cells)) {
            return self.skip(&source, SkipReason::SummaryRow);
        }
        if row_links.is_empty() && CANVAS_TEST_STUDENT.contains(&&*label) {
            return self.skip(&source, SkipReason::TestStudent);
        }

        let answers = distinct_answers(row_links.iter().map(|link| link.text));
        let mut answers: Vec<_> = answers.into_iter().map(|(_, answer)| answer).collect();
        if answers.is_empty() {
            self.warn_about_upload(path, &layout.headers, cells);
            answers.push(Err(layout.reason_for_no_link(cells)));
        } else if may_be_truncated(&answers, cells) {
            let warning = "the form may have cut off this long link; ask for a file instead";
            self.warnings.push((source.clone(), warning.to_string()));
        }

        let class_cells = layout.class_cells(cells, self.columns.len());
        let worksheet = layout.worksheet.as_ref();
        let has_late_status = worksheet.is_some_and(|sheet| sheet.is_late(cells) == Some(true));
        let start = self.answers.len();
        for answer in answers {
            let from = source.clone();
            let cells = class_cells.clone();
            self.answers.push(Submission {
                from,
                sender_label: label.clone(),
                cells,
                answer,
                sender: None,
                has_late_status,
            });
        }
        assign_one_sender(&mut self.answers[start..], &source, None);
    }

    /// Tells the teacher to download the students' files if a row has the URL of an upload.
    fn warn_about_upload(&mut self, path: &str, headers: &[String], cells: &[String]) {
        let upload = headers.iter().zip(cells).find(|(_, cell)| is_upload_url(cell));
        let Some((header, _)) = upload else { return };

        let advice = "download the files and grade them together with this table";
        let warning =
            format!("the column “{header}” contains file URLs, not submissions; {advice}");
        let warning = (path.to_string(), warning);
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }
}

impl Layout {
    /// Whether this is a row such as "Manual Posting", which Canvas's gradebook has below its header.
    /// The text is translated, so we go by the missing student.
    fn is_canvas_note(&self, cells: &[String]) -> bool {
        let position = |name: &str| self.headers.iter().position(|header| header == name);
        let (Some(id_column), Some(_)) = (position("ID"), position("Section")) else {
            return false;
        };
        !cells.iter().take(id_column + 1).any(|cell| has_text(cell))
    }

    /// Rearranges a row's cells to match [`Submissions::columns`], which has `width` entries.
    fn class_cells(&self, cells: &[String], width: usize) -> Vec<String> {
        let mut class_cells = vec![String::new(); width];
        for (cell, column) in cells.iter().zip(&self.class_columns) {
            if let Some(column) = column {
                class_cells[*column] = cell.trim().to_string();
            }
        }
        class_cells
    }

    /// Distinguishes a student who typed something other than a link from one who typed nothing.
    fn reason_for_no_link(&self, cells: &[String]) -> NoAnswer {
        // Moodle writes a dash if there's no response, so a cell that isn't empty proves nothing.
        let mut columns = cells.iter().zip(&self.is_link_column);
        let has_response = columns.any(|(cell, has_links)| *has_links && has_text(cell));
        if has_response { NoAnswer::Bad(BadHomework::NoLink) } else { NoAnswer::Missing }
    }
}

/// Names each column after its header. A column whose header is empty or repeated gets a number
/// instead, because columns with the same name would be merged.
fn column_names(header_cells: &[String], width: usize) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for column in 0..width {
        let header = header_cells.get(column).map_or("", |cell| cell.trim());
        if header.is_empty() || names.iter().any(|name| name == header) {
            names.push(format!("column {}", column + 1));
        } else {
            names.push(header.to_string());
        }
    }
    names
}

fn without_link_columns(cells: &[String], is_link_column: &[bool]) -> Vec<String> {
    let columns = cells.iter().zip(is_link_column);
    columns.filter(|(_, has_links)| !**has_links).map(|(cell, _)| cell.clone()).collect()
}

/// Whether a row's last link is damaged and a cell is long enough to have hit a form's limit.
fn may_be_truncated(answers: &[Result<SubmittedWork, NoAnswer>], cells: &[String]) -> bool {
    answers.last() == Some(&Err(NoAnswer::Bad(BadHomework::Damaged)))
        && cells.iter().any(|cell| cell.chars().count() >= MAX_FORM_FIELD_CHARS)
}

fn has_text(cell: &str) -> bool {
    cell.contains(char::is_alphanumeric)
}
