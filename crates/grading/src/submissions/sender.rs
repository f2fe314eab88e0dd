//! Decides who handed in a file or a table's row when only its links can tell.
//!
//! The links in one student's file can have different names. A practice set keeps the name that
//! selected its problems, so after "Ann Lii" corrects her name to "Ann Li", her file has both. The
//! links may also have no name at all. Either way, the file is one student.
//!
//! The exception is a list in which a teacher has collected a class's links. We recognize it by a
//! task that appears under two names, because a student's file has only one link for each task.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::PracticeSubmission;
use kvorum_course::names::unordered_key;
use kvorum_determinism::digest::Digest;

use crate::submissions::Submission;

/// The student who handed in some links together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sender {
    Named(String),
    Unnamed {
        /// The file or row.
        source: String,
        /// Tells files with the same name apart. Without a student's name, the app saves every file
        /// as `answers.txt`.
        contents: Option<Digest>,
    },
}

/// Marks the submissions from one `source` as the work of one student.
pub(super) fn assign_one_sender(
    submissions: &mut [Submission],
    source: &str,
    contents: Option<Digest>,
) {
    let sender = match current_name(submissions).or_else(|| only_label(submissions)) {
        Some(name) => Sender::Named(name.to_string()),
        None => Sender::Unnamed { source: source.to_string(), contents },
    };
    for submission in submissions {
        submission.sender = Some(sender.clone());
    }
}

/// Whether the submissions have the same task under different names.
pub(super) fn is_class_list(submissions: &[Submission]) -> bool {
    let mut names_by_task = BTreeMap::new();
    submissions.iter().any(|submission| {
        let Ok(answer) = &submission.answer else { return false };
        let name = if answer.name.is_empty() { &submission.sender_label } else { &answer.name };
        let name = unordered_key(name);
        if name.is_empty() {
            return false;
        }
        *names_by_task.entry(&answer.challenge).or_insert_with(|| name.clone()) != name
    })
}

/// Returns the name that the student used last. The app signs challenges and exercises when they're
/// handed in, so their name is newer than that of a practice set.
fn current_name(submissions: &[Submission]) -> Option<&str> {
    let answers = submissions.iter().filter_map(|submission| submission.answer.as_ref().ok());
    let signed = answers.filter(|answer| !answer.name.trim().is_empty());

    // Of several equal items, `max_by_key` returns the last.
    let newest = signed.max_by_key(|answer| PracticeSubmission::from_answer(answer).is_none())?;
    Some(&newest.name)
}

/// Returns the text in front of the links. Labels that differ, such as "Task 1" and "Task 2", aren't
/// the student's name.
fn only_label(submissions: &[Submission]) -> Option<&str> {
    let labels = submissions.iter().map(|submission| submission.sender_label.as_str());
    let labels: BTreeSet<&str> = labels.filter(|label| !label.is_empty()).collect();
    if labels.len() == 1 { labels.first().copied() } else { None }
}
