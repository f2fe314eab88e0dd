//! Sets aside the assignments that come with the submissions.
//!
//! Such a file may be the teacher's, another week's, or one that a student handed in by mistake or
//! with easier tasks. So it never affects a grade, but the teacher can be offered to choose it.

use kvorum_course::{ANSWER_MARK, Assignment};

use crate::submissions::Submissions;
use crate::submissions::account::Account;
use crate::submissions::skipped::SkipReason;

const PLAIN_APP: SkipReason =
    SkipReason::Unusable("it's a copy of the Kvorum app, not a submission");

impl Submissions {
    /// Whether a file contains an assignment's link and nothing else.
    pub fn is_assignment_link(text: &str) -> bool {
        text.split_whitespace().count() == 1
            && !text.contains(ANSWER_MARK)
            && Assignment::parse(text).is_ok()
    }

    /// Adds a saved web page or a file with an assignment's link. If a platform has named it after
    /// a student, it gets a row like their other files.
    pub fn add_handout(&mut self, name: &str, text: &str) {
        if Account::from_path(name, false).is_some() {
            return self.add(name, text.as_bytes());
        }

        match Assignment::parse(text) {
            Ok(assignment) => {
                self.skip(name, SkipReason::Assignment);
                self.handouts.push((name.to_string(), assignment));
            }
            Err(_) => self.skip(name, PLAIN_APP),
        }
    }
}
