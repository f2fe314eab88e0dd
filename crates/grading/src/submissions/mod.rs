//! Collects the links that a class has handed in, from text files, emails, tables, and archives.
//!
//! Start at [`Submissions::add`], which takes each file just as it was sent and passes it on to
//! `from_text.rs` or `from_table.rs`. Then `grader.rs` grades the submissions, `account.rs`,
//! `columns.rs`, and `sender.rs` work out who handed in each one, and `roster.rs` groups them by
//! student.

pub(crate) mod account;
mod archive;
mod columns;
mod duplicates;
mod email;
pub(crate) mod export;
mod from_table;
mod from_text;
pub(crate) mod graded;
pub(crate) mod grader;
mod handouts;
pub(crate) mod identity;
pub(crate) mod pending;
pub(crate) mod practice;
pub(crate) mod roster;
pub(crate) mod score;
pub(crate) mod sender;
pub(crate) mod skipped;
mod spreadsheet;
pub(crate) mod table;
pub(crate) mod worksheet;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use kvorum_course::{
    ANSWER_MARK, ASSIGNMENT_MARK, Assignment, BadHomework, MAX_SUBMISSION_BYTES, Record,
    SubmittedWork,
};
use kvorum_determinism::digest::Digest;
use kvorum_playground::RUN_MARK;
use kvorum_playground::formats::packed::{base64_payload, places};
use kvorum_script::text::decode_lossy;

use self::account::Account;
use self::archive::ArchiveContents;
use self::columns::is_upload_url;
use self::from_text::TextKind;
use self::sender::{Sender, assign_one_sender, is_class_list};
use self::skipped::{SkipReason, is_binary, is_system_file};

const MAX_ARCHIVE_DEPTH: usize = 3;

/// The marks that identify each kind of link that a student might hand in, even by mistake.
const LINK_MARKS: [&str; 3] = [ANSWER_MARK, ASSIGNMENT_MARK, RUN_MARK];

/// Everything that a class has handed in, before it has been graded.
#[derive(Clone, Debug, Default)]
pub struct Submissions {
    /// The submissions, in the order in which they were found.
    pub answers: Vec<Submission>,
    /// The column names of all tables, except the columns with links.
    pub columns: Vec<String>,
    /// The delimiter of the last table, which the teacher's spreadsheet program will expect too.
    pub delimiter: Option<char>,
    /// The files and rows that were skipped, each as its source and the reason.
    pub skipped: Vec<(String, SkipReason)>,
    /// Warnings about what was read, each as its source and the message.
    pub warnings: Vec<(String, String)>,
    /// The assignments among the skipped files, each with the name of its file.
    pub handouts: Vec<(String, Assignment)>,
}

/// One link that a student handed in, or a file or row in which a link was expected.
#[derive(Clone, Debug)]
pub struct Submission {
    /// Where the submission was found, such as `ada.txt`, `class.csv:4`, or `link 2`.
    pub from: String,
    /// The text in front of the link, or the student's name according to a table or a platform.
    pub sender_label: String,
    /// The other cells in the submission's row, in the order of [`Submissions::columns`].
    pub cells: Vec<String>,
    pub answer: Result<SubmittedWork, NoAnswer>,
    /// Who handed this in, judging by all the links in its file or row.
    sender: Option<Sender>,
    /// Whether the submission's row in Moodle's grading worksheet marks it as late.
    has_late_status: bool,
}

impl Submission {
    /// Returns the name from a table or a platform, if any. Other text beside a link is unreliable.
    fn listed_name(&self, account: Option<&Account>) -> String {
        match account {
            Some(account) => account.name.clone(),
            None if self.cells.is_empty() => String::new(),
            None => self.sender_label.clone(),
        }
    }

    fn account(&self) -> Option<Account> {
        let is_table = !self.cells.is_empty();
        Account::from_path(&self.from, is_table)
    }

    /// Whether this is a table row that has the URL of an uploaded file instead of a link.
    fn is_upload(&self) -> bool {
        self.answer == Err(NoAnswer::Missing) && self.cells.iter().any(|cell| is_upload_url(cell))
    }
}

/// Explains why a submission contains nothing that can be graded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoAnswer {
    /// The file is empty, or contains only whitespace.
    #[error("this file is empty")]
    Empty,
    /// A table's row has no link.
    #[error("nothing was handed in")]
    Missing,
    /// The link opens a run rather than a submission.
    #[error("this link opens a run, not a submission; use “Hand in…” to create one")]
    Run,
    /// The link is the teacher's assignment.
    #[error("this is an assignment, not a submission; use “Hand in…” to create one")]
    Assignment,
    /// The file is a student's record. It has some links, but grading them would miss other work.
    #[error("this is a progress file, not a submission; use “Hand in…” to create one")]
    Progress,
    /// The student sent only a picture or another binary file.
    #[error("this file isn't text, so ask for the link")]
    NoText,
    #[error("{0}")]
    Bad(BadHomework),
}

#[derive(Clone, Copy)]
struct LinkMatch<'t> {
    /// The byte offset of the link's mark in the text that was searched.
    offset: usize,
    /// The text from the link's mark up to the next link's mark.
    text: &'t str,
}

impl Submissions {
    /// Adds a link that was given directly rather than in a file. `from` labels it in the results.
    pub fn add_link(&mut self, from: &str, link: &str) {
        self.push(from.to_string(), String::new(), parse_link(link));
    }

    /// Adds links that the teacher pasted together. Like a file, they're normally one student's.
    pub fn paste_all(&mut self, links: &[String]) {
        let start = self.answers.len();
        for link in links {
            self.paste(link);
        }

        let pasted = &mut self.answers[start..];
        if let Some(first) = pasted.first()
            && !is_class_list(pasted)
        {
            let source = first.from.clone();
            assign_one_sender(pasted, &source, None);
        }
    }

    /// Adds a link that the teacher pasted or opened. Pasting it again only adds a warning.
    pub fn paste(&mut self, link: &str) {
        let answer = parse_link(link);
        let is_pasted = |source: &str| {
            source.strip_prefix("link ").is_some_and(|number| number.parse::<usize>().is_ok())
        };
        let earlier = self.answers.iter().find(|old| is_pasted(&old.from) && old.answer == answer);

        match earlier {
            // Two different links can be unreadable for the same reason, so errors never match.
            Some(earlier) if answer.is_ok() => {
                let message = "it was added again but counts once".to_string();
                let warning = (earlier.from.clone(), message);
                self.warnings.retain(|known| *known != warning);
                self.warnings.push(warning);
            }
            _ => self.push(format!("link {}", self.answers.len() + 1), String::new(), answer),
        }
    }

    /// Whether a file is an archive or an office document.
    pub fn is_archive(bytes: &[u8]) -> bool {
        archive::has_archive_magic(bytes)
    }

    /// Whether a table lists the URLs of uploaded files instead of links.
    pub fn has_uploads(&self) -> bool {
        self.answers.iter().any(Submission::is_upload)
    }

    /// Adds the submissions in a file. Its `name` may include folders.
    pub fn add(&mut self, name: &str, bytes: &[u8]) {
        self.add_file(name, bytes, 0);
    }

    /// Adds later submissions, such as a late file or a newer copy of a table, without duplicates.
    pub fn merge(&mut self, later: Self) {
        self.remove_superseded(&later.answers);

        // The later tables may have other columns, or the same ones in a different order.
        let merged_columns: Vec<usize> =
            later.columns.iter().map(|header| self.ensure_column(header)).collect();
        for submission in later.answers {
            let width = if submission.cells.is_empty() { 0 } else { self.columns.len() };
            let mut cells = vec![String::new(); width];
            for (column, cell) in merged_columns.iter().zip(submission.cells) {
                cells[*column] = cell;
            }
            self.answers.push(Submission { cells, ..submission });
        }

        self.delimiter = later.delimiter.or(self.delimiter);
        merge_notes(&mut self.skipped, later.skipped);
        merge_notes(&mut self.warnings, later.warnings);
        self.handouts.retain(|handout| !later.handouts.contains(handout));
        self.handouts.extend(later.handouts);
    }

    /// Removes the submissions that `later` repeats, and the blank rows that it has new copies of.
    fn remove_superseded(&mut self, later: &[Submission]) {
        let mut later_by_source: BTreeMap<&str, Vec<&Submission>> = BTreeMap::new();
        for new in later {
            later_by_source.entry(&new.from).or_default().push(new);
        }

        self.answers.retain(|old| {
            let was_blank = old.answer == Err(NoAnswer::Missing);
            let supersedes_old = |new: &&Submission| {
                // Two students without a name can have the same file name and the same solution.
                let are_strangers =
                    matches!(new.sender, Some(Sender::Unnamed { .. })) && new.sender != old.sender;
                let is_repeat = new.answer == old.answer && !are_strangers;
                new.sender_label == old.sender_label && (was_blank || is_repeat)
            };
            !later_by_source.get(&*old.from).is_some_and(|new| new.iter().any(supersedes_old))
        });
    }

    /// Adds a file that's nested inside `depth` archives, or records why it was skipped.
    fn add_file(&mut self, path: &str, bytes: &[u8], depth: usize) {
        if is_system_file(path, bytes) {
            return self.skip(path, SkipReason::SystemFile);
        }
        if Account::from_path(path, false).is_some_and(|account| account.is_test_student()) {
            return self.skip(path, SkipReason::TestStudent);
        }
        if bytes.len() as u64 > MAX_SUBMISSION_BYTES {
            return self.skip(path, SkipReason::TooLarge);
        }

        match archive::open(bytes) {
            None => self.add_plain_file(path, bytes),
            Some(_) if depth == MAX_ARCHIVE_DEPTH => self.skip(path, SkipReason::NestedTooDeeply),
            Some(Err(reason)) => self.skip(path, reason),
            Some(Ok(ArchiveContents::Files(files))) => {
                for (inner_path, bytes) in files {
                    self.add_file(&format!("{path}/{inner_path}"), &bytes, depth + 1);
                }
            }
            Some(Ok(ArchiveContents::Document(text))) => {
                self.add_text(path, &text, TextKind::Document)
            }
            Some(Ok(ArchiveContents::Sheets(sheets))) => {
                for rows in &sheets {
                    self.add_table(path, rows);
                }
            }
        }
    }

    /// Decodes a file that isn't an archive, and adds it as either a table or a text.
    fn add_plain_file(&mut self, path: &str, bytes: &[u8]) {
        let (text, invalid) = decode_lossy(bytes);
        if is_binary(&text) {
            return self.skip(path, SkipReason::NotText);
        }
        if let Some(invalid) = invalid {
            self.warnings.push((path.to_string(), invalid.as_warning()));
        }

        if Record::parse(&text).is_some() {
            self.push(path.to_string(), String::new(), Err(NoAnswer::Progress));
        } else if let Some((rows, delimiter)) = table::parse(path, &text) {
            self.delimiter = Some(delimiter);
            self.add_table(path, &rows);
        } else {
            let kind = TextKind::detect(path, &text);
            self.add_text(path, &email::with_decoded_parts(&text), kind);
        }
    }

    /// Adds a submission without cells. A name that a platform put in the path replaces `beside`.
    fn push(
        &mut self,
        from: String,
        sender_label: String,
        answer: Result<SubmittedWork, NoAnswer>,
    ) {
        let sender_label =
            Account::from_path(&from, false).map_or(sender_label, |account| account.name);
        self.answers.push(Submission {
            from,
            sender_label,
            cells: Vec::new(),
            answer,
            sender: None,
            has_late_status: false,
        });
    }

    /// Decides who handed in the submissions from index `start` on, which were found in one text.
    fn assign_senders(&mut self, start: usize, path: &str, text: &str) {
        let found = &mut self.answers[start..];
        if !is_class_list(found) {
            return assign_one_sender(found, path, Some(Digest::of(text.as_bytes())));
        }

        for line in found.chunk_by_mut(|submission, next| submission.from == next.from) {
            if !is_class_list(line) {
                let source = line[0].from.clone();
                assign_one_sender(line, &source, None);
            }
        }
        if Account::from_path(path, false).is_none() {
            let warning = "it has the same task under different names, so it was read as a list of \
                several students' links";
            self.warnings.push((path.to_string(), warning.to_string()));
        }
    }

    /// Returns the index of the column with this header, adding the column if it's new.
    fn ensure_column(&mut self, header: &str) -> usize {
        self.columns.iter().position(|known| known == header).unwrap_or_else(|| {
            self.columns.push(header.to_string());
            self.columns.len() - 1
        })
    }
}

/// Appends `later` to a list of skipped files or warnings. A note that's in both moves to the end.
fn merge_notes<Note: Ord>(notes: &mut Vec<Note>, later: Vec<Note>) {
    let repeated: BTreeSet<&Note> = later.iter().collect();
    notes.retain(|note| !repeated.contains(note));
    notes.extend(later);
}

/// Parses a submission link, and recognizes the other links that students hand in by mistake.
fn parse_link(link: &str) -> Result<SubmittedWork, NoAnswer> {
    SubmittedWork::parse(link).map_err(|error| match error {
        BadHomework::NoLink if places(link, RUN_MARK).next().is_some() => NoAnswer::Run,
        BadHomework::NoLink if link.contains(ASSIGNMENT_MARK) => NoAnswer::Assignment,
        error => NoAnswer::Bad(error),
    })
}

/// Parses links, and returns each result with the index of its link. Repeated links count once,
/// because mail clients and editors write a link both as a target and as visible text, which they
/// may shorten.
fn distinct_answers<'t>(
    links: impl Iterator<Item = &'t str>,
) -> Vec<(usize, Result<SubmittedWork, NoAnswer>)> {
    let links: Vec<(&str, String)> = links.map(|link| (link, base64_payload(link))).collect();
    let payloads: BTreeSet<&str> = links.iter().map(|(_, payload)| payload.as_str()).collect();

    let mut seen_payloads = BTreeSet::new();
    let mut seen_answers = BTreeSet::new();
    let mut answers = Vec::new();
    for (index, (link, payload)) in links.iter().enumerate() {
        // In sorted order, a shortened payload comes right before the ones that continue it.
        let mut later = payloads.range::<str, _>((Bound::Excluded(&**payload), Bound::Unbounded));
        let is_shortened = later.next().is_some_and(|next| next.starts_with(payload));
        if is_shortened || !seen_payloads.insert(payload) {
            continue;
        }

        // A payload includes the first word of the next line, so two copies of a link can have
        // different payloads. Compare the parsed answers as well.
        let answer = parse_link(link);
        if let Ok(answer) = &answer
            && links.len() > 1
            && !seen_answers.insert(answer.to_fragment())
        {
            continue;
        }
        answers.push((index, answer));
    }
    answers
}

/// Finds all of Kvorum's links in a text, in the order in which they appear.
fn links(text: &str) -> Vec<LinkMatch<'_>> {
    let mut starts: Vec<usize> =
        LINK_MARKS.iter().flat_map(|mark| places(text, mark)).map(|link| link.at).collect();
    starts.sort_unstable();

    let ends = starts.iter().skip(1).copied().chain([text.len()]);
    let ranges = starts.iter().zip(ends);
    ranges.map(|(&start, end)| LinkMatch { offset: start, text: &text[start..end] }).collect()
}
