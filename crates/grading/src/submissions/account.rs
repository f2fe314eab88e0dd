//! Identifies a student from the name of a file that was downloaded from Moodle or Canvas.
//!
//! The formats are those of Moodle's `mod/assign/classes/downloader.php`, and of Canvas's
//! `lib/content_zipper.rb` and `app/models/quizzes/quiz_submission_zipper.rb`.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::names::NameMatch;

use crate::submissions::Submission;

/// Moodle's name for every student under anonymous marking, in a few languages. These are only
/// needed for a download with a single student, which [`anonymous_downloads`] can't recognize.
const PARTICIPANT_WORDS: [&str; 7] =
    ["participant", "teilnehmer", "partecipante", "deelnemer", "uczestnik", "deltagare", "参加者"];

/// Canvas puts this before the student's ID in the name of a late submission.
const LATE_MARK: &str = "LATE";

/// The length of the ID that Canvas gives a submission under anonymous grading.
const ANONYMOUS_ID_LENGTH: usize = 5;

const MIN_USER_ID_DIGITS: usize = 2;
const MIN_UPLOAD_ID_DIGITS: usize = 3;

/// A student on a learning platform.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Account {
    /// The name, which includes the ID if the platform hides the real name. It's empty if Canvas
    /// has removed all of its characters.
    pub(crate) name: String,
    pub(crate) id: String,
    /// The folder or archive that a Moodle submission is in, or `None` for Canvas. Moodle renumbers
    /// the participants for each assignment, so the ID is only meaningful within this download.
    pub(crate) moodle_download: Option<String>,
    pub(crate) is_anonymous: bool,
    pub(crate) is_late: bool,
}

impl Account {
    /// Finds the account that Moodle or Canvas put in a submission's path.
    pub(super) fn from_path(path: &str, is_table: bool) -> Option<Self> {
        if let Some(account) = moodle_account(path) {
            return Some(account);
        }

        // Canvas's download has no folders, but it can contain an archive that a student uploaded.
        if let Some((_, inside_download)) = path.split_once(".zip/")
            && let Some((uploaded_archive, _)) = inside_download.split_once(".zip/")
            && let Some(account) = canvas_account(uploaded_archive)
        {
            return Some(account);
        }

        // A table whose name fits Canvas's format is more likely to be the teacher's class list.
        if is_table { None } else { canvas_account(path) }
    }

    /// Whether this is the account that Canvas creates for a teacher's *Student View*.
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
            && NameMatch::compare(&account.name, &answer.name) == NameMatch::Whole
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

/// Parses `Ada Okafor_101_assignsubmission_file`, which is a folder or the start of a file name.
fn moodle_account(path: &str) -> Option<Account> {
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

    let is_placeholder = !name.contains(' ')
        && PARTICIPANT_WORDS.iter().any(|word| name.to_lowercase().starts_with(word));
    Some(if is_placeholder { account.into_anonymous() } else { account })
}

/// Parses the name of a file from Canvas, which has one of these forms for user 11 and upload 901:
///
/// * `okaforada_11_901_answer.txt` is an uploaded file.
/// * `okaforada_LATE_11_text.html` is a late text entry. A URL entry ends in `link.html`.
/// * `anon_x7Kp2_901_answer.txt` is graded anonymously.
/// * `okafor_ada11_question_5_901_answer.txt` was uploaded in a quiz.
fn canvas_account(path: &str) -> Option<Account> {
    let file = path.rsplit('/').next()?;
    let parts: Vec<&str> = file.split('_').filter(|part| *part != LATE_MARK).collect();
    let (name, id) = canvas_name_and_id(&parts)?;

    // Canvas writes names in lowercase, but an anonymous ID can contain capitals.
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

/// Looks for the IDs among the parts of a Canvas file name. The student's name precedes them.
fn canvas_name_and_id<'a>(parts: &[&'a str]) -> Option<(String, &'a str)> {
    let is_entry = |part: &str| part.starts_with("text.html") || part.starts_with("link.html");

    for start in 0..parts.len() {
        let before = &parts[..start];
        match parts[start..] {
            ["anon", id, next, ..] if start == 0 && id.len() == ANONYMOUS_ID_LENGTH => {
                if !is_entry(next) && !is_number(next) {
                    continue;
                }
                return Some((format!("anon {id}"), id));
            }
            // In a quiz, the ID is attached to the last word of the name.
            [word_and_id, "question", question, upload, _, ..]
                if is_number(question) && is_number(upload) =>
            {
                let word = word_and_id.trim_end_matches(|c: char| c.is_ascii_digit());
                let id = &word_and_id[word.len()..];
                if !are_ids(id, upload) {
                    continue;
                }
                return Some(([before, &[word]].concat().join(" "), id));
            }
            [id, last] if is_entry(last) && is_id(id, MIN_USER_ID_DIGITS) => {
                return Some((canvas_name(before)?, id));
            }
            [id, upload, _, ..] if are_ids(id, upload) => return Some((canvas_name(before)?, id)),
            _ => {}
        }
    }
    None
}

/// Joins the words in front of a Canvas ID, or returns `None` if they don't look like a name.
fn canvas_name(words: &[&str]) -> Option<String> {
    let name = words.join(" ");

    // Canvas removes punctuation from names, and in a quiz it removes all non-ASCII characters.
    // That can leave nothing, as in `_11_901_answer.txt`.
    let was_erased = !words.is_empty() && name.is_empty();

    // A short word is more likely to be the name of a task, as in `hw_12_345_a.txt`.
    if name.len() > 2 || was_erased { Some(name) } else { None }
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_id(text: &str, min_digits: usize) -> bool {
    is_number(text) && text.len() >= min_digits && !text.starts_with('0')
}

/// Whether two numbers look like the IDs of a user and an upload, rather than a week or a date.
fn are_ids(user: &str, upload: &str) -> bool {
    let is_year = |number: &str| number.len() == 4 && number.starts_with("20");
    let is_date = is_year(upload) || (is_year(user) && upload.len() <= 4);
    is_id(user, MIN_USER_ID_DIGITS) && is_id(upload, MIN_UPLOAD_ID_DIGITS) && !is_date
}
