//! The student's account in the name of a file that was downloaded from Moodle or Canvas.
//!
//! The formats are those of Moodle's `mod/assign/classes/downloader.php`, and of Canvas's
//! `lib/content_zipper.rb` and `app/models/quizzes/quiz_submission_zipper.rb`.

/// Moodle's name for every student under anonymous marking, in a few languages.
const PARTICIPANT: [&str; 5] =
    ["participant", "teilnehmer", "partecipante", "deelnemer", "uczestnik"];

/// The length of the id that Canvas gives a submission under anonymous grading.
const ANONYMOUS_ID_LENGTH: usize = 5;

/// A student on a learning platform.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Account<'p> {
    /// The name, which includes the id if the platform hides the real one. It is empty if Canvas
    /// has deleted all its letters.
    pub(super) name: String,
    pub(super) id: &'p str,
    /// The folder or archive outside of which the id means nothing: Moodle gives the participants
    /// new numbers in each assignment.
    pub(super) scope: Option<&'p str>,
}

impl<'p> Account<'p> {
    /// The account in the path of a submission. A table with a name like Canvas's is more likely
    /// the teacher's list of the class.
    pub(super) fn of(path: &'p str, is_table: bool) -> Option<Self> {
        moodle(path).or_else(|| {
            // Canvas has no folders, but a student can upload an archive.
            let inner = path.split_once(".zip/").and_then(|(_, inner)| inner.split_once(".zip/"));
            let upload = inner.and_then(|(upload, _)| canvas(upload));
            upload.or_else(|| canvas(path).filter(|_| !is_table))
        })
    }

    /// Whether it is the account that Canvas makes for a teacher's *Student View*.
    pub(super) fn is_test_student(&self) -> bool {
        self.scope.is_none() && ["studenttest", "student test"].contains(&&*self.name)
    }

    /// Whether Moodle hides the name, so that nothing identifies the student outside the scope.
    pub(super) fn is_anonymous_participant(&self) -> bool {
        self.scope.is_some() && self.name.ends_with(self.id)
    }

    /// Whether Moodle or Canvas hides the student's name.
    pub(super) fn is_anonymous(&self) -> bool {
        self.is_anonymous_participant() || (self.scope.is_none() && self.name.starts_with("anon "))
    }
}

/// `Ada Okafor_101_assignsubmission_file`, which is a folder or the beginning of a file's name.
fn moodle(path: &str) -> Option<Account<'_>> {
    let (before, _) = path.split_once("_assignsubmission")?;
    let (scope, prefix) = before.rsplit_once('/').unwrap_or(("", before));
    let (name, id) = prefix.rsplit_once('_').filter(|(_, id)| is_number(id))?;
    let is_hidden =
        !name.contains(' ') && PARTICIPANT.iter().any(|word| name.to_lowercase().starts_with(word));
    let name = if is_hidden { format!("{name} {id}") } else { name.to_string() };
    Some(Account { name, id, scope: Some(scope) })
}

/// `okaforada_11_901_answer.txt`, with the ids of the user and the upload;
/// `okaforada_LATE_11_text.html` and `…_link.html`; `anon_x7Kp2_901_answer.txt`; from a quiz,
/// `okafor_ada11_question_5_901_answer.txt`.
///
/// Canvas deletes the signs of a name, and for a quiz all letters beyond ASCII. So a file can be
/// `_11_901_answer.txt`.
fn canvas(path: &str) -> Option<Account<'_>> {
    let file = path.rsplit('/').next()?;
    let parts: Vec<&str> = file.split('_').filter(|part| *part != "LATE").collect();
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
    let is_name = name.starts_with("anon ") || name == name.to_lowercase();
    is_name.then_some(Account { name, id, scope: None })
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
