//! The answers that a class has handed in: links in texts, mails and tables, in folders and
//! archives.
//!
//! [`Submissions::add`] takes each file as it was sent. It finds the answers, records the location
//! of each and the text beside it, and lists the files that it skips. `grader.rs` grades the
//! answers. `account.rs` and `columns.rs` find out who handed each in, and `roster.rs` groups them
//! by student.

pub(crate) mod account;
mod archive;
mod columns;
pub(crate) mod compat;
mod duplicates;
mod email;
pub(crate) mod export;
pub(crate) mod graded;
pub(crate) mod grader;
pub(crate) mod handouts;
pub(crate) mod identity;
pub(crate) mod pending;
pub(crate) mod practice;
pub(crate) mod roster;
pub(crate) mod score;
pub(crate) mod skipped;
mod spreadsheet;
pub(crate) mod table;

use std::collections::BTreeMap;

use kvorum_playground::RUN_MARK;
use kvorum_playground::formats::packed::{base64_payload, places};
use kvorum_script::text::{Encoding, decode};

use self::account::Account;
use self::archive::ArchiveContents;
use self::columns::{Columns, is_file_address};
use self::skipped::{SkipReason, is_binary, is_system_file};
use self::table::Rows;
use crate::homework::{ANSWER_MARK, ASSIGNMENT_MARK, Answer, BadHomework};

/// The maximum size of a file, and of an archive's unpacked contents, in bytes.
pub const MAX_SUBMISSION_BYTES: u64 = 64 << 20;

/// A text field of an online form may cut off what exceeds this length.
pub const MAX_FORM_FIELD_CHARS: usize = 4_000;

/// The maximum nesting depth of archives.
const MAX_ARCHIVE_DEPTH: usize = 3;

/// The markers of all kinds of links that students might hand in.
const MARKS: [&str; 3] = [ANSWER_MARK, ASSIGNMENT_MARK, RUN_MARK];

/// The answers of a class, in the order in which they were found.
#[derive(Clone, Debug, Default)]
pub struct Submissions {
    pub answers: Vec<Submission>,
    /// The column names of all tables, except the columns with links.
    pub columns: Vec<String>,
    /// The delimiter of the last table. The spreadsheet program that wrote the table reads grades
    /// best with the same one.
    pub delimiter: Option<char>,
    /// The skipped files, each with the reason.
    pub skipped: Vec<(String, String)>,
    /// Warnings about files that were read, each as file and reason.
    pub doubts: Vec<(String, String)>,
}

/// A student's submission.
#[derive(Clone, Debug)]
pub struct Submission {
    /// The file, and its line if it has several.
    pub from: String,
    /// The text beside the link: in a table the person's name.
    pub beside: String,
    /// The other cells of the row in a table, by [`Submissions::columns`].
    pub cells: Vec<String>,
    pub answer: Result<Answer, NoAnswer>,
}

impl Submission {
    /// The student's name according to a table or a learning platform. Other text beside a link is
    /// unreliable.
    fn listed_name(&self, account: Option<&Account>) -> String {
        match account {
            Some(account) => account.name.clone(),
            None if self.cells.is_empty() => String::new(),
            None => self.beside.clone(),
        }
    }

    fn account(&self) -> Option<Account> {
        Account::of(&self.from, !self.cells.is_empty())
    }

    /// Whether this row of a table has the address of an uploaded file in place of an answer.
    fn is_upload(&self) -> bool {
        self.answer == Err(NoAnswer::Missing) && self.cells.iter().any(|cell| is_file_address(cell))
    }
}

/// Why there is no answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoAnswer {
    /// The file is empty, or has nothing but spaces.
    Empty,
    /// A table's row has no link.
    Missing,
    /// The link opens a run, not an answer.
    Run,
    /// The link is the teacher's assignment.
    Assignment,
    /// The student sent only a picture or another binary file.
    NoText,
    Bad(BadHomework),
}

impl std::fmt::Display for NoAnswer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Empty => write!(f, "this file is empty"),
            Self::Missing => write!(f, "nothing was handed in"),
            Self::Run => {
                write!(f, "this link opens a run, not a submission; use “Hand in…” to create one")
            }
            Self::Assignment => {
                write!(f, "this is an assignment, not a submission; use “Hand in…” to create one")
            }
            Self::NoText => write!(f, "this file is not text: ask for the link"),
            Self::Bad(why) => why.fmt(f),
        }
    }
}

/// A link in a text.
struct LinkMatch<'t> {
    at: usize,
    /// The text from the link's marker up to the next link.
    text: &'t str,
}

impl Submissions {
    /// Adds an answer's link that was given directly, not in a file.
    pub fn add_link(&mut self, from: &str, link: &str) {
        self.push(from.to_string(), String::new(), read(link));
    }

    /// Adds a single pasted or opened link. A link that is pasted twice counts once.
    pub fn paste(&mut self, link: &str) {
        let answer = read(link);
        let is_pasted = |from: &str| {
            from.strip_prefix("link ").is_some_and(|number| number.parse::<usize>().is_ok())
        };
        let same = self.answers.iter().find(|old| is_pasted(&old.from) && old.answer == answer);
        let Some(same) = same.filter(|_| answer.is_ok()) else {
            return self.push(format!("link {}", self.answers.len() + 1), String::new(), answer);
        };
        let doubt = (same.from.clone(), "it was added again but counts once".to_string());
        self.doubts.retain(|known| *known != doubt);
        self.doubts.push(doubt);
    }

    /// Whether a file is an archive or an office document.
    pub fn is_archive(bytes: &[u8]) -> bool {
        archive::has_archive_magic(bytes)
    }

    /// Whether a table lists uploaded files in place of answers.
    pub fn has_uploads(&self) -> bool {
        self.answers.iter().any(Submission::is_upload)
    }

    /// Adds a file. Its name may include folders.
    pub fn add(&mut self, name: &str, bytes: &[u8]) {
        self.add_at(name, bytes, 0);
    }

    /// Adds later submissions, such as a late answer or a newer copy of a table. Duplicates count
    /// once.
    pub fn merge(&mut self, later: Self) {
        let places: Vec<usize> = later.columns.iter().map(|head| self.column(head)).collect();
        let mut again: BTreeMap<&str, Vec<&Submission>> = BTreeMap::new();
        for new in &later.answers {
            again.entry(&new.from).or_default().push(new);
        }
        self.answers.retain(|old| {
            let is_open = old.answer == Err(NoAnswer::Missing);
            let replaces = |new: &&Submission| {
                new.beside == old.beside && (is_open || new.answer == old.answer)
            };
            !again.get(&*old.from).is_some_and(|new| new.iter().any(replaces))
        });
        for new in later.answers {
            let mut cells =
                vec![String::new(); if new.cells.is_empty() { 0 } else { self.columns.len() }];
            for (place, cell) in places.iter().zip(new.cells) {
                cells[*place] = cell;
            }
            self.answers.push(Submission { cells, ..new });
        }
        self.delimiter = later.delimiter.or(self.delimiter);
        for (known, more) in [(&mut self.skipped, later.skipped), (&mut self.doubts, later.doubts)]
        {
            known.retain(|note| !more.contains(note));
            known.extend(more);
        }
    }

    fn add_at(&mut self, name: &str, bytes: &[u8], depth: usize) {
        if is_system_file(name, bytes) {
            return self.skip(name, SkipReason::SystemFile.message());
        }
        if Account::of(name, false).is_some_and(|account| account.is_test_student()) {
            return self.skip(name, SkipReason::TestStudent.message());
        }
        if bytes.len() as u64 > MAX_SUBMISSION_BYTES {
            return self.skip(name, "it is too large to grade");
        }
        match archive::open(bytes) {
            None => self.add_plain(name, bytes),
            Some(_) if depth == MAX_ARCHIVE_DEPTH => {
                self.skip(name, "the archives are nested too deeply")
            }
            Some(Err(why)) => self.skip(name, why),
            Some(Ok(ArchiveContents::Files(files))) => {
                for (inner, bytes) in files {
                    self.add_at(&format!("{name}/{inner}"), &bytes, depth + 1);
                }
            }
            Some(Ok(ArchiveContents::Letter(text))) => self.add_text(name, &text, true),
            Some(Ok(ArchiveContents::Sheets(sheets))) => {
                for rows in &sheets {
                    self.add_table(name, rows);
                }
            }
        }
    }

    /// Adds a file that is no archive.
    fn add_plain(&mut self, name: &str, bytes: &[u8]) {
        let (text, encoding) = decode(bytes);
        if is_binary(&text) {
            return self.skip(name, SkipReason::NotText.message());
        }
        if encoding == Encoding::Windows {
            let doubt =
                "it isn't UTF-8, so it was read as Windows-1252; some characters may be wrong";
            self.doubts.push((name.to_string(), doubt.to_string()));
        }
        match table::read(name, &text) {
            Some((rows, delimiter)) => {
                self.delimiter = Some(delimiter);
                self.add_table(name, &rows);
            }
            None => {
                let is_letter = is_email_or_markup(name, &text);
                self.add_text(name, &email::with_decoded_parts(&text), is_letter);
            }
        }
    }

    fn push(&mut self, from: String, beside: String, answer: Result<Answer, NoAnswer>) {
        let beside = Account::of(&from, false).map_or(beside, |account| account.name);
        self.answers.push(Submission { from, beside, cells: Vec::new(), answer });
    }

    /// Adds the links of a text. An email or document may contain a link twice: as the target and
    /// as the visible text.
    fn add_text(&mut self, name: &str, text: &str, is_letter: bool) {
        let mut links = links(text);
        // A reply quotes the teacher's link.
        let is_assignment = |link: &LinkMatch<'_>| read(link.text) == Err(NoAnswer::Assignment);
        if !links.iter().all(is_assignment) {
            links.retain(|link| {
                !((is_letter || is_quoted(&text[..link.at])) && is_assignment(link))
            });
        }
        if links.is_empty() {
            let why = match text.trim() {
                "" => NoAnswer::Empty,
                text => read(text).err().unwrap_or(NoAnswer::Empty),
            };
            return self.push(name.to_string(), String::new(), Err(why));
        }
        let lines = text.lines().filter(|line| !line.trim().is_empty()).count();
        let is_alone = lines == 1 || (is_letter && links.len() == 1);
        let (mut line, mut counted) = (1, 0);
        let mut found: Vec<(usize, &LinkMatch<'_>)> = Vec::new();
        for link in &links {
            line += text[counted..link.at].matches('\n').count();
            counted = link.at;
            found.push((line, link));
        }
        for near in found.chunk_by(|(one, _), (other, _)| is_letter || one == other) {
            for (place, answer) in distinct(near.iter().map(|(_, link)| link.text)) {
                let (line, link) = near[place];
                let from = if is_alone { name.to_string() } else { format!("{name}:{line}") };
                self.push(from, beside(&text[..link.at]), answer);
            }
        }
    }

    /// Adds a submission for each link in a table, and for each row without a link.
    fn add_table(&mut self, name: &str, rows: &Rows) {
        let has_links = |cell: &String| !links(cell).is_empty();
        let width = rows.iter().map(|(_, cells)| cells.len()).max().unwrap_or_default();
        let first = rows.iter().position(|(_, cells)| cells.iter().any(has_links));
        if first.is_none() && (width < 2 || rows.len() < 2) {
            let why =
                if rows.is_empty() { NoAnswer::Empty } else { NoAnswer::Bad(BadHomework::NoLink) };
            return self.push(name.to_string(), String::new(), Err(why));
        }
        let is_linked =
            |column: usize| rows.iter().any(|(_, cells)| cells.get(column).is_some_and(has_links));
        let linked: Vec<bool> = (0..width).map(is_linked).collect();
        let has_text = |cell: &String| cell.contains(char::is_alphanumeric);
        // If no row has a link yet, the first row is the header.
        let head = table::head(&rows[..first.unwrap_or(rows.len())], &linked);
        let mut heads: Vec<String> = Vec::new();
        for column in 0..width {
            let cell = head.and_then(|head| rows[head].1.get(column)).map(|cell| cell.trim());
            let cell =
                cell.filter(|cell| !cell.is_empty() && !heads.iter().any(|head| head == cell));
            // Columns with the same name would be merged.
            heads.push(cell.map_or_else(|| format!("column {}", column + 1), str::to_string));
        }
        let places: Vec<Option<usize>> = (0..width)
            .map(|column| (!linked[column]).then(|| self.column(&heads[column])))
            .collect();
        // A column of links names nobody, whatever its header says.
        let unlinked = |cells: &[String]| -> Vec<String> {
            cells
                .iter()
                .zip(&linked)
                .filter(|(_, is)| !**is)
                .map(|(cell, _)| cell.clone())
                .collect()
        };
        let columns = Columns::new(&unlinked(&heads));
        let persons = rows[head.map_or(first.unwrap_or(0), |head| head + 1)..].iter();
        for (line, cells) in persons.filter(|(_, cells)| cells.iter().any(has_text)) {
            let mut row_cells = vec![String::new(); self.columns.len()];
            for (cell, place) in cells.iter().zip(&places) {
                if let Some(place) = place {
                    row_cells[*place] = cell.trim().to_string();
                }
            }
            let beside = columns.label(&unlinked(cells));
            let from = format!("{name}:{line}");
            let found: Vec<LinkMatch<'_>> = cells.iter().flat_map(|cell| links(cell)).collect();
            if found.is_empty() && table::is_totals_row(cells) {
                self.skip(&from, SkipReason::SummaryRow.message());
                continue;
            }
            if found.is_empty() && beside == "Student, Test" {
                self.skip(&from, SkipReason::TestStudent.message());
                continue;
            }
            let answers = distinct(found.iter().map(|link| link.text));
            let mut answers: Vec<_> = answers.into_iter().map(|(_, answer)| answer).collect();
            self.advise(name, &from, heads.iter().zip(cells), &answers);
            if answers.is_empty() {
                // Moodle writes a dash for a question without a response.
                let words = cells.iter().zip(&linked).any(|(cell, is)| *is && has_text(cell));
                let why =
                    if words { NoAnswer::Bad(BadHomework::NoLink) } else { NoAnswer::Missing };
                answers.push(Err(why));
            }
            for answer in answers {
                let (from, beside, cells) = (from.clone(), beside.clone(), row_cells.clone());
                self.answers.push(Submission { from, beside, cells, answer });
            }
        }
    }

    /// Tells the teacher if a row's answer is in a file: because it was uploaded, or too long for
    /// the form.
    fn advise<'t>(
        &mut self,
        table: &str,
        row: &str,
        mut cells: impl Iterator<Item = (&'t String, &'t String)>,
        answers: &[Result<Answer, NoAnswer>],
    ) {
        let doubt = if answers.is_empty() {
            cells.find(|(_, cell)| is_file_address(cell)).map(|(head, _)| {
                let advice = "download the files and grade them together with this table";
                (
                    table,
                    format!("the column “{head}” contains file URLs, not submissions; {advice}"),
                )
            })
        } else {
            let is_cut = answers.last() == Some(&Err(NoAnswer::Bad(BadHomework::Damaged)))
                && cells.any(|(_, cell)| cell.chars().count() >= MAX_FORM_FIELD_CHARS);
            is_cut.then(|| {
                (row, "the form may have cut off this long link; ask for a file instead".into())
            })
        };
        let doubt = doubt.map(|(place, why)| (place.to_string(), why));
        self.doubts.extend(doubt.filter(|doubt| !self.doubts.contains(doubt)));
    }

    /// The index of a column, which is added if it is new.
    fn column(&mut self, head: &str) -> usize {
        self.columns.iter().position(|known| known == head).unwrap_or_else(|| {
            self.columns.push(head.to_string());
            self.columns.len() - 1
        })
    }
}

/// Reads the answer in a text that has one link.
fn read(link: &str) -> Result<Answer, NoAnswer> {
    Answer::parse(link).map_err(|why| match why {
        BadHomework::NoLink if link.starts_with(RUN_MARK.trim_end_matches('=')) => NoAnswer::Run,
        BadHomework::NoLink if link.contains(ASSIGNMENT_MARK) => NoAnswer::Assignment,
        why => NoAnswer::Bad(why),
    })
}

/// Reads links, and returns each answer with the index of its link. A link that comes again counts
/// once, also if it is shortened: mail clients and editors write a link as its target and as its
/// visible text.
fn distinct<'t>(links: impl Iterator<Item = &'t str>) -> Vec<(usize, Result<Answer, NoAnswer>)> {
    let links: Vec<(&str, String)> = links.map(|link| (link, base64_payload(link))).collect();
    let mut answers: Vec<(usize, Result<Answer, NoAnswer>)> = Vec::new();
    for (place, (link, letters)) in links.iter().enumerate() {
        let is_elsewhere = links.iter().enumerate().any(|(other, (_, whole))| {
            let is_longer = whole.len() > letters.len() || (whole == letters && other < place);
            is_longer && whole.starts_with(letters)
        });
        if is_elsewhere {
            continue;
        }
        // The payload includes the first word of the next line, so equal links can have different
        // ones.
        let answer = read(link);
        if answer.is_err() || answers.iter().all(|(_, known)| *known != answer) {
            answers.push((place, answer));
        }
    }
    answers
}

/// All links of a text in their order.
fn links(text: &str) -> Vec<LinkMatch<'_>> {
    let mut starts: Vec<usize> =
        MARKS.iter().flat_map(|mark| places(text, mark)).map(|place| place.at).collect();
    starts.sort_unstable();
    let ends = starts.iter().skip(1).copied().chain([text.len()]);
    starts.iter().zip(ends).map(|(at, end)| LinkMatch { at: *at, text: &text[*at..end] }).collect()
}

/// Whether a text is an email or markup, where a link can appear both as a target and as visible
/// text.
fn is_email_or_markup(name: &str, text: &str) -> bool {
    let ending = name.rsplit('.').next().unwrap_or_default().to_lowercase();
    ["html", "htm", "eml", "md"].contains(&&*ending) || text.trim_start().starts_with('<')
}

/// Whether the last line of a text is quoted from another email.
fn is_quoted(text: &str) -> bool {
    text.rsplit('\n').next().is_some_and(|line| line.trim_start().starts_with('>'))
}

/// The words in front of a link in its line, as `Ada` in `Ada: http://...`.
fn beside(text: &str) -> String {
    /// Longer text is a sentence, not a name.
    const MAX_NAME_CHARS: usize = 60;
    let line = text.rsplit('\n').next().unwrap_or_default();
    let address = line.rfind(|c: char| c.is_whitespace() || "<>(\"';,|".contains(c));
    let words = address.map_or("", |at| &line[..at]);
    let is_edge = |c: char| !c.is_alphanumeric() && c != '.';
    let words = words.trim_matches(is_edge);
    let is_name = !words.contains(['<', '=']) && words.chars().count() <= MAX_NAME_CHARS;
    if is_name && !is_quoted(text) { words.to_string() } else { String::new() }
}
