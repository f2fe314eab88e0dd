//! Picks out the work in a student's record that gets handed in.

use kvorum_course::{AssignedSet, PracticeSubmission, Record, Score, SubmittedWork};

/// Grades the student's attempts at a practice set, and returns them oldest first.
pub(crate) fn graded_attempts(record: &Record, set: &AssignedSet) -> Vec<SetAttempt> {
    record.attempts(set).into_iter().map(SetAttempt::grade).collect()
}

/// One submission for each task that the student has worked on, oldest first and with their current
/// name on it. For a practice set, this is the best attempt.
pub(crate) fn submissions(record: &Record) -> Vec<SubmittedWork> {
    let to_submission = |saved: SubmittedWork| {
        let Some(practice) = as_practice_submission(&saved) else { return Some(saved) };
        let attempts = graded_attempts(record, &practice.set);
        Some(best_attempt(&attempts)?.submission.to_answer())
    };
    let sign = |submission| SubmittedWork { name: record.name().to_string(), ..submission };
    record.answers().into_iter().rev().filter_map(to_submission).map(sign).collect()
}

/// Reads a submission as a practice set. Returns `None` if it isn't one or is damaged.
pub(crate) fn as_practice_submission(submission: &SubmittedWork) -> Option<PracticeSubmission> {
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
