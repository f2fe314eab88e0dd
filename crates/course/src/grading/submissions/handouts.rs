//! Finds the teacher's assignment among the handouts that come with the answers.
//!
//! Students hand in that file too, by mistake or with other tasks in it. So it counts only if no
//! platform has named it after a student and no other one differs, and the teacher is told.

use kvorum_script::has_program;

use crate::course_file::CourseFile;
use crate::grading::submissions::account::Account;
use crate::grading::submissions::{NoAnswer, Submissions};
use crate::homework::{ANSWER_MARK, Assignment, Part};

const SEVERAL: &str = "these files contain different assignments, so select yours separately";
const PROGRAM: &str = "its assignment runs a program, so select it separately if it's yours";

/// The handouts that may be the teacher's, each with the name of its file.
#[derive(Debug, Default)]
pub struct Handouts(Vec<(String, Assignment)>);

impl Handouts {
    /// Whether a file contains an assignment's link and nothing else.
    pub fn is_assignment_link(text: &str) -> bool {
        text.split_whitespace().count() == 1
            && !text.contains(ANSWER_MARK)
            && Assignment::parse(text).is_ok()
    }

    /// Adds a saved web page or a file with a link. If it's a student's, it goes to `class`.
    pub fn add(&mut self, name: &str, text: &str, class: &mut Submissions) {
        if Account::of(name, false).is_some() {
            return class.add(name, text.as_bytes());
        }
        match Assignment::parse(text) {
            Ok(assignment) => self.0.push((name.to_string(), assignment)),
            Err(_) => class.skip(name, "it's a copy of the Kvorum app, not a submission"),
        }
    }

    /// Reports the files as skipped, for when the teacher has already chosen an assignment.
    pub fn skip_all(self, class: &mut Submissions) {
        for (name, _) in &self.0 {
            class.skip(name, &NoAnswer::Assignment.to_string());
        }
    }

    /// The assignment to grade by. Notes in `class` what became of each file.
    pub fn choose(self, class: &mut Submissions) -> Option<Assignment> {
        let (_, first) = self.0.first()?;
        let refusal = if self.0.iter().any(|(_, other)| other.parts != first.parts) {
            Some(SEVERAL)
        } else {
            first.parts.iter().any(runs_own_program).then_some(PROGRAM)
        };
        for (name, _) in &self.0 {
            match refusal {
                Some(why) => class.skip(name, why),
                None => class
                    .doubts
                    .push((name.clone(), "this file was used as your assignment".into())),
            }
        }
        refusal.is_none().then(|| first.clone())
    }
}

/// Grading can't stop the program of a challenge, so only the teacher may supply one.
fn runs_own_program(part: &Part) -> bool {
    matches!(
        (part, part.file()),
        (Part::Own(_), Ok(CourseFile::Challenge(challenge))) if has_program(challenge.set_up.text())
    )
}
