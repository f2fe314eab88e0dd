//! The student's account in the name of a file that was downloaded from Moodle or Canvas.
//!
//! The formats are those of Moodle's `mod/assign/classes/downloader.php`, and of Canvas's
//! `lib/content_zipper.rb` and `app/models/quizzes/quiz_submission_zipper.rb`.

use std::collections::{BTreeMap, BTreeSet};

use crate::grading::submissions::Submission;
use crate::homework::names::NameMatch;

/// Moodle's name for every student under anonymous marking, in a few languages. These are only
/// needed for a download with a single student, which [`anonymous_downloads`] can't recognize.
const PARTICIPANT: [&str; 7] =
    ["participant", "teilnehmer", "partecipante", "deelnemer", "uczestnik", "deltagare", "参加者"];

/// Canvas puts this before the student's ID in the name of a late submission.
const LATE_MARK: &str = "LATE";

/// The length of the id that Canvas gives a submission under anonymous grading.
const ANONYMOUS_ID_LENGTH: usize = 5;

/// A student on a learning platform.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Account {
    /// The name, which includes the id if the platform hides the real one. It is empty if Canvas
    /// has deleted all its letters.
    pub(crate) name: String,
    pub(crate) id: String,
    /// The folder or archive that a Moodle submission is in, or `None` for Canvas. Moodle renumbers
    /// the participants for each assignment, so the ID is only meaningful within this download.
    pub(crate) moodle_download: Option<String>,
    pub(crate) is_anonymous: bool,
    pub(crate) is_late: bool,
}

impl Account {
    /// The account in the path of a submission. A table with a name like Canvas's is more likely
    /// the teacher's list of the class.
    pub(super) fn of(path: &str, is_table: bool) -> Option<Self> {
        moodle(path).or_else(|| {
            // Canvas has no folders, but a student can upload an archive.
            let inner = path.split_once(".zip/").and_then(|(_, inner)| inner.split_once(".zip/"));
            let upload = inner.and_then(|(upload, _)| canvas(upload));
            upload.or_else(|| canvas(path).filter(|_| !is_table))
        })
    }

    /// Whether it is the account that Canvas makes for a teacher's *Student View*.
    pub(super) fn is_test_student(&self) -> bool {
        !self.is_on_moodle() && ["studenttest", "student test"].contains(&&*self.name)
    }

    pub(crate) fn is_on_moodle(&self) -> bool {
        self.moodle_download.is_some()
    }

    /// Marks the name as a placeholder, and appends the ID so that students can be told apart.
    pub(super) fn into_anonymous(self) -> Self {
        if self.is_anonymous {
            return self;
        }
        Self { name: format!("{} {}", self.name, self.id), is_anonymous: true, ..self }
    }
}

/// Finds the Moodle downloads that use anonymous marking. In those, every ID has the same name,
/// which is the word for "participant" in the teacher's language.
pub(super) fn anonymous_downloads(submissions: &[Submission]) -> BTreeSet<String> {
    #[derive(Default)]
    struct Download {
        names: BTreeSet<String>,
        ids: BTreeSet<String>,
        has_real_name: bool,
    }

    let mut downloads: BTreeMap<String, Download> = BTreeMap::new();
    for submission in submissions {
        let Some(account) = submission.account() else { continue };
        let Some(path) = account.moodle_download else { continue };
        let download = downloads.entry(path).or_default();

        // A tiny download could also consist of namesakes, but they would have typed that name.
        // We require a full name so that typing "Participant" can't affect the rest of the class.
        if let Ok(answer) = &submission.answer
            && account.name.contains(' ')
            && NameMatch::of(&account.name, &answer.name) == NameMatch::Whole
        {
            download.has_real_name = true;
        }
        download.names.insert(account.name);
        download.ids.insert(account.id);
    }

    downloads.retain(|_, download| {
        download.names.len() == 1 && download.ids.len() > 1 && !download.has_real_name
    });
    downloads.into_keys().collect()
}

/// `Ada Okafor_101_assignsubmission_file`, which is a folder or the beginning of a file's name.
fn moodle(path: &str) -> Option<Account> {
    let (before, _) = path.split_once("_assignsubmission")?;
    let (download, prefix) = before.rsplit_once('/').unwrap_or(("", before));
    let (name, id) = prefix.rsplit_once('_').filter(|(_, id)| is_number(id))?;
    let account = Account {
        name: name.to_string(),
        id: id.to_string(),
        moodle_download: Some(download.to_string()),
        is_anonymous: false,
        is_late: false,
    };

    let is_hidden =
        !name.contains(' ') && PARTICIPANT.iter().any(|word| name.to_lowercase().starts_with(word));
    Some(if is_hidden { account.into_anonymous() } else { account })
}

/// `okaforada_11_901_answer.txt`, with the ids of the user and the upload;
/// `okaforada_LATE_11_text.html` and `…_link.html`; `anon_x7Kp2_901_answer.txt`; from a quiz,
/// `okafor_ada11_question_5_901_answer.txt`.
///
/// Canvas deletes the signs of a name, and for a quiz all letters beyond ASCII. So a file can be
/// `_11_901_answer.txt`.
fn canvas(path: &str) -> Option<Account> {
    let file = path.rsplit('/').next()?;
    let parts: Vec<&str> = file.split('_').filter(|part| *part != LATE_MARK).collect();
    let is_typed = |part: &str| part.starts_with("text.html") || part.starts_with("link.html");
    // A short word before two numbers is more likely the name of a task, as in `hw_12_345_a.txt`.
    let account = |at: usize, id| {
        let name = parts[..at].join(" ");
        let is_name = name.len() > 2 || (at > 0 && name.is_empty());
        is_name.then_some((name, id))
    };
    let (name, id) = (0..parts.len()).find_map(|at| match parts[at..] {
        ["anon", id, next, ..] if at == 0 && id.len() == ANONYMOUS_ID_LENGTH => {
            (is_typed(next) || is_number(next)).then(|| Some((format!("anon {id}"), id)))
        }
        [last, "question", question, upload, _, ..] if is_number(question) && is_number(upload) => {
            let end = last.trim_end_matches(|letter: char| letter.is_ascii_digit());
            let id = &last[end.len()..];
            are_ids(id, upload).then(|| Some(([&parts[..at], &[end]].concat().join(" "), id)))
        }
        [id, last] if is_typed(last) && is_id(id, 2) => Some(account(at, id)),
        [id, upload, _, ..] if are_ids(id, upload) => Some(account(at, id)),
        _ => None,
    })??;
    let name = name.trim_matches([' ', '-']).to_string();
    let is_anonymous = name.starts_with("anon ");
    if !is_anonymous && name != name.to_lowercase() {
        return None;
    }

    // The student chose the end of the file's name, so a mark after the ID means nothing.
    let mut before_id = file.split('_').take_while(|part| !part.ends_with(id));
    let is_late = before_id.any(|part| part == LATE_MARK);
    Some(Account { name, id: id.to_string(), moodle_download: None, is_anonymous, is_late })
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_id(text: &str, min_digits: usize) -> bool {
    is_number(text) && text.len() >= min_digits && !text.starts_with('0')
}

/// Whether two numbers are the ids of a user and an upload, and not the week or date in a name that
/// somebody chose.
fn are_ids(user: &str, upload: &str) -> bool {
    let is_year = |number: &str| number.len() == 4 && number.starts_with("20");
    let is_date = is_year(upload) || (is_year(user) && upload.len() <= 4);
    is_id(user, 2) && is_id(upload, 3) && !is_date
}
