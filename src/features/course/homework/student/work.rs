//! The work that the current student has saved in this browser.
//!
//! Starting an attempt at a practice set adds an empty submission to the saved solutions. It fixes
//! the name and the attempt number that select the problems, so respelling the name later can't
//! separate students from their responses, which the Practice screen saves for each variant.

use kvorum_course::{Answer, AssignedSet, PracticeSubmission, Progress, Score, Solutions};

use crate::ui::practice_responses::PracticeResponses;

/// A snapshot of the progress, solutions, and practice responses in the browser's storage.
pub(crate) struct StudentWork {
    pub(crate) progress: Progress,
    pub(crate) solutions: Solutions,
    pub(crate) responses: PracticeResponses,
}

impl StudentWork {
    /// The student's name, or an empty string if they haven't entered one.
    pub(crate) fn name(&self) -> &str {
        self.solutions.student().unwrap_or_default().trim()
    }

    /// Grades the student's attempts at a practice set, and returns them oldest first.
    pub(crate) fn attempts(&self, set: &AssignedSet) -> Vec<SetAttempt> {
        let started = self.solutions.attempts(set.id());
        started
            .iter()
            .filter_map(as_practice_submission)
            .map(|attempt| SetAttempt::grade(self.with_responses(attempt)))
            .collect()
    }

    /// Fills in an attempt's responses, which the Practice screen saves separately.
    pub(crate) fn with_responses(&self, attempt: PracticeSubmission) -> PracticeSubmission {
        let responses = self.responses.for_variant(&attempt.variant()).to_vec();
        PracticeSubmission { responses, ..attempt }
    }

    /// One submission for each task that the student has worked on, most recent first. For a
    /// practice set, this is the best attempt.
    pub(crate) fn submissions(&self) -> Vec<Answer> {
        let to_submission = |saved: Answer| {
            let Some(practice) = as_practice_submission(&saved) else { return Some(saved) };
            let attempts = self.attempts(&practice.set);
            Some(best_attempt(&attempts)?.submission.to_answer())
        };
        self.solutions.answers().into_iter().filter_map(to_submission).collect()
    }

    /// Returns the name of another student who has work in this browser on a task that this student
    /// hasn't started. If there are several, the most recent one wins.
    pub(crate) fn other_student(&self) -> Option<String> {
        let own_submissions = self.solutions.answers();
        let is_new_task =
            |other: &Answer| own_submissions.iter().all(|own| own.challenge != other.challenge);
        let has_content = |other: &Answer| match as_practice_submission(other) {
            Some(attempt) => self.with_responses(attempt).response_count() > 0,
            None => true,
        };

        let mut others = self.solutions.answers_of_others();
        others.find(|other| is_new_task(other) && has_content(other)).map(|other| other.name)
    }
}

/// Reads a submission as a practice set. Returns `None` if it isn't one or is damaged.
pub(crate) fn as_practice_submission(submission: &Answer) -> Option<PracticeSubmission> {
    PracticeSubmission::from_answer(submission)?.ok()
}

/// One attempt at a practice set, with its score so far.
pub(crate) struct SetAttempt {
    pub(crate) submission: PracticeSubmission,
    correct: u32,
}

impl SetAttempt {
    pub(crate) fn grade(submission: PracticeSubmission) -> Self {
        // Damaged responses earn nothing from the teacher's grader either.
        let grade = submission.variant().grade(&submission.responses);
        Self { correct: grade.map_or(0, |grade| grade.correct()), submission }
    }

    pub(crate) fn has_responses(&self) -> bool {
        self.submission.response_count() > 0
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.submission.response_count() == self.submission.variant().count() as usize
    }

    /// The score that the teacher would see. Unanswered problems count as wrong.
    pub(crate) fn score(&self) -> Score {
        Score { correct: self.correct, problems: self.submission.variant().count() }
    }

    /// Describes the progress so far, as in `3 of 8 answered, 2 correct`.
    pub(crate) fn summary(&self) -> String {
        let answered = self.submission.response_count();
        let total = self.submission.variant().count();
        format!("{answered} of {total} answered, {} correct", self.correct)
    }
}

/// The attempt to hand in. Among equal scores, the more complete attempt wins.
pub(crate) fn best_attempt(attempts: &[SetAttempt]) -> Option<&SetAttempt> {
    attempts
        .iter()
        .filter(|attempt| attempt.has_responses())
        .max_by_key(|attempt| (attempt.correct, attempt.submission.response_count()))
}
