//! Decides which rows get a grade, and tells the teacher about everything that needs a look.
//!
//! A group has a row for each member, so the warnings are written for each submitter rather than
//! for each row.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::lists::and_list;

use super::layout::{GradeColumn, SheetStudent};
use super::matching::{RowFinder, RowMatch};
use super::numbers::{is_number, parse_points};
use super::rows::row_list;
use super::{GradeSheet, NO_VALUE, Platform};
use crate::csv_table::CsvStyle;
use crate::grading::gradebook::{Gradebook, StudentRecord};
use crate::grading::submissions::score::Points;

/// The checkbox on Moodle's upload form, as it's labeled in English.
const MOODLE_OVERWRITE_OPTION: &str = "Allow updating records that have been modified more recently \
    in Moodle than in the spreadsheet";

/// What happens to the grade in one row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome<'a> {
    Entered,
    Replaced {
        old: &'a str,
    },
    AlreadyRight,
    /// Text such as Canvas's "EX" for an excused student is the teacher's own decision.
    KeptText(&'a str),
    Locked,
    AboveMaximum,
}

/// The changes to one column of a sheet. The points come from the [`Gradebook`], so this only
/// decides which rows receive them.
pub(super) struct NewGrades<'a> {
    sheet: &'a GradeSheet,
    column: &'a GradeColumn,
    style: CsvStyle,
    /// The new text for each grade that the upload will change, keyed by its row's index.
    pub(super) new_cells: BTreeMap<usize, String>,
    /// The indexes of the rows that had the right grade already.
    already_right: BTreeSet<usize>,
    pub(super) warnings: Vec<String>,
}

impl<'a> NewGrades<'a> {
    /// Finds each submitter's rows and enters their points, collecting warnings along the way.
    pub(super) fn new(
        sheet: &'a GradeSheet,
        column: &'a GradeColumn,
        gradebook: &Gradebook,
    ) -> Self {
        let mut grades = Self {
            sheet,
            column,
            style: CsvStyle { decimal_comma: sheet.uses_decimal_comma(), delimiter: None },
            new_cells: BTreeMap::new(),
            already_right: BTreeSet::new(),
            warnings: sheet.layout.warning.into_iter().map(str::to_string).collect(),
        };
        grades.report_maximum_mismatch(gradebook.max_points);

        let finder = RowFinder::new(&sheet.layout);
        let submitters = gradebook.records.iter().filter(|record| record.has_submitted);
        let matches: Vec<_> = submitters.map(|record| (record, finder.find(record))).collect();
        let contested_rows = grades.report_contested_rows(&matches);

        for (record, found) in &matches {
            grades.warnings.extend(match_warning(record, found, grades.style));

            let mut students = found.students().to_vec();
            students.retain(|student| !contested_rows.contains(&student.row_number));
            if !students.is_empty() {
                grades.enter(record, &students);
            }
        }

        grades.report_unchanged_rows();
        match sheet.platform() {
            Platform::Canvas => grades.report_omitted_values(),
            Platform::Moodle => grades.report_regrades(),
        }
        grades
    }

    /// Whether the row ends up with the grade that Kvorum calculated.
    pub(super) fn is_graded(&self, student: &SheetStudent) -> bool {
        self.new_cells.contains_key(&student.row) || self.already_right.contains(&student.row)
    }

    /// Returns the grade that's already in the student's row, or an empty string if there is none.
    fn old_grade(&self, student: &SheetStudent) -> &'a str {
        match self.sheet.rows[student.row].cell(self.column.index) {
            NO_VALUE => "",
            grade => grade,
        }
    }

    fn report_maximum_mismatch(&mut self, total: Points) {
        let maximum = &self.column.maximum;
        if !is_number(maximum) || parse_points(maximum) == Some(total) {
            return;
        }

        self.warnings.push(format!(
            "The maximum grade in {} is {maximum}, but the tasks add up to {}. Grades aren't \
             scaled, so you may want to change the points for each task.",
            self.sheet.platform(),
            self.style.format_number(total)
        ));
    }

    /// Reports the rows that more than one submitter matches, and returns their numbers.
    fn report_contested_rows(&mut self, matches: &[(&StudentRecord, RowMatch)]) -> BTreeSet<usize> {
        let mut submitters_by_row: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for (record, found) in matches {
            for student in found.students() {
                submitters_by_row
                    .entry(student.row_number)
                    .or_default()
                    .push(submitter_label(record));
            }
        }
        submitters_by_row.retain(|_, submitters| submitters.len() > 1);

        // Rows that are contested by the same submitters share one warning.
        let mut rows_by_submitters: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (row, submitters) in &submitters_by_row {
            rows_by_submitters.entry(and_list(submitters)).or_default().push(*row);
        }
        for (submitters, rows) in rows_by_submitters {
            let rows = row_list(rows);
            self.warnings.push(format!("{submitters} each match {rows}, so no grade was entered."));
        }
        submitters_by_row.into_keys().collect()
    }

    /// Enters the grade of one student or group in each of their rows that can take it, and warns
    /// about anything unusual.
    fn enter(&mut self, record: &StudentRecord, students: &[&SheetStudent]) {
        let subject = format!("{} in {}", submitter_label(record), describe_rows(students));
        if !record.has_graded_work {
            let warning =
                format!("Nothing from {subject} could be graded, so no grade was entered.");
            self.warnings.push(warning);
            return;
        }

        let grade = self.style.format_number(record.points);
        let mut by_outcome: BTreeMap<Outcome, Vec<&SheetStudent>> = BTreeMap::new();
        for &student in students {
            let outcome = self.outcome(student, record.points);
            match outcome {
                Outcome::Entered | Outcome::Replaced { .. } => {
                    self.new_cells.insert(student.row, grade.clone());
                }
                Outcome::AlreadyRight => {
                    self.already_right.insert(student.row);
                }
                Outcome::KeptText(_) | Outcome::Locked | Outcome::AboveMaximum => {}
            }
            by_outcome.entry(outcome).or_default().push(student);
        }

        // Group members with the same outcome share one warning.
        for (outcome, students) in by_outcome {
            self.warnings.extend(outcome.warning(
                &submitter_label(record),
                &grade,
                &describe_rows(&students),
            ));
        }

        // The remaining warnings are about the grade, so they only matter if some row has it.
        if !students.iter().any(|student| self.is_graded(student)) {
            return;
        }
        if !record.flagged.is_empty() {
            let warning = format!("The grade for {subject} doesn't include a flagged submission.");
            self.warnings.push(warning);
        }
        if record.is_late {
            self.warnings.push(format!("{subject} submitted late. No points were deducted."));
        }
    }

    /// Decides whether `points` can be entered in the student's row.
    fn outcome(&self, student: &SheetStudent, points: Points) -> Outcome<'a> {
        let old = self.old_grade(student);
        if !old.is_empty() && !is_number(old) {
            return Outcome::KeptText(old);
        }
        if parse_points(old) == Some(points) {
            return Outcome::AlreadyRight;
        }
        if student.is_locked {
            return Outcome::Locked;
        }

        // Canvas allows extra credit, but Moodle silently skips the row.
        let is_too_high =
            parse_points(&self.column.maximum).is_some_and(|maximum| points > maximum);
        if is_too_high && self.sheet.platform() == Platform::Moodle {
            return Outcome::AboveMaximum;
        }

        if old.is_empty() { Outcome::Entered } else { Outcome::Replaced { old } }
    }

    /// Tells the teacher how many students already had the right grade, and how many got none.
    fn report_unchanged_rows(&mut self) {
        if !self.already_right.is_empty() {
            let students = counted(self.already_right.len() as u64, "student", "students");
            self.warnings.push(format!("The sheet already had the right grade for {students}."));
        }

        let ungraded = self.sheet.layout.students.iter().filter(|row| !self.is_graded(row)).count();
        if ungraded > 0 {
            let students = counted(ungraded as u64, "student", "students");
            self.warnings.push(format!("No grade was entered for {students} in the sheet."));
        }
    }

    /// Warns about values in the rows that Canvas won't receive, because the teacher may have typed
    /// them in by hand.
    fn report_omitted_values(&mut self) {
        let mut omitted: Vec<_> = self.sheet.layout.students.iter().collect();
        omitted.retain(|student| !self.is_graded(student) && !self.old_grade(student).is_empty());
        if omitted.is_empty() {
            return;
        }

        self.warnings.push(format!(
            "The new file leaves out what your sheet has in {}. If you typed that in yourself, \
             enter it in Canvas.",
            describe_rows(&omitted)
        ));
    }

    /// Warns about new grades for students whom Moodle has already graded. Moodle skips a row if
    /// its own grade is newer than the row's date. It can't parse dates in most languages, and then
    /// even a fresh worksheet counts as outdated.
    fn report_regrades(&mut self) {
        let mut regraded: Vec<_> = self.sheet.layout.students.iter().collect();
        regraded.retain(|student| {
            let was_graded = student.has_grading_date || !self.old_grade(student).is_empty();
            was_graded && self.new_cells.contains_key(&student.row)
        });
        if regraded.is_empty() {
            return;
        }

        self.warnings.push(format!(
            "Moodle may skip the new grade in {} because it already has a grade or feedback there. \
             Download a fresh worksheet to fill in, and select “{MOODLE_OVERWRITE_OPTION}” when \
             you upload it.",
            describe_rows(&regraded)
        ));
    }
}

impl Outcome<'_> {
    fn warning(self, submitter: &str, grade: &str, rows: &str) -> Option<String> {
        let earned = format!("{submitter} earned {grade}");
        Some(match self {
            Self::Entered | Self::AlreadyRight => return None,
            Self::Replaced { old } => {
                format!("The grade for {submitter} in {rows} was changed from {old} to {grade}.")
            }
            Self::KeptText(text) => {
                format!("{earned}, but the sheet has “{text}” in {rows}, so it wasn't entered.")
            }
            Self::Locked => format!(
                "{earned}, but Moodle has locked the grade in {rows}, so it wasn't entered."
            ),
            Self::AboveMaximum => {
                format!("{earned}, which is above the maximum, so nothing was entered in {rows}.")
            }
        })
    }
}

/// Explains an uncertain or failed search for the submitter's row. A clear match needs no warning.
fn match_warning(record: &StudentRecord, found: &RowMatch, style: CsvStyle) -> Option<String> {
    let submitter = submitter_label(record);
    let not_entered =
        format!("so their grade of {} wasn't entered", style.format_number(record.points));
    let describe =
        |student: &SheetStudent| format!("“{}” in row {}", student.name, student.row_number);

    Some(match found {
        RowMatch::Found(_) => return None,
        RowMatch::NameOnly(student) => {
            format!("{submitter} was matched to row {} by name only.", student.row_number)
        }
        RowMatch::IdOnly(student) => format!(
            "{submitter} was matched to {} by ID, although the names differ. That's normal for a \
             group's work.",
            describe(student)
        ),
        RowMatch::OtherStudent(student) => format!(
            "{submitter} has the same ID as {} but a different name, {not_entered}.",
            describe(student)
        ),
        RowMatch::Ambiguous(students) => {
            format!("{submitter} could belong in {}, {not_entered}.", describe_rows(students))
        }
        RowMatch::Missing => format!("{submitter} isn't in the sheet, {not_entered}."),
    })
}

fn describe_rows(students: &[&SheetStudent]) -> String {
    row_list(students.iter().map(|student| student.row_number))
}

/// Names a submitter in a warning, adding any email address or ID to tell namesakes apart.
fn submitter_label(record: &StudentRecord) -> String {
    let identity = &record.identity;
    if identity.is_unique() {
        format!("{} ({})", identity.name, identity.contact())
    } else {
        identity.name.clone()
    }
}
