//! Describes a submission to the student who is about to hand it in.

use kvorum_course::{Answer, ExerciseProgram};
use kvorum_determinism::text::counts::counted;

use crate::browser::storage;
use crate::features::course::homework::student::work::{SetAttempt, as_practice_submission};

/// The local storage key for the digest of the last program that passed this exercise.
fn pass_storage_key(program: &ExerciseProgram) -> String {
    format!("kvorum-passed-{}", program.stage.id)
}

/// Records that a program has passed, so that the dialog can warn before another version is handed
/// in.
pub(crate) fn record_pass(program: &ExerciseProgram) {
    // A failure is harmless, because the record only affects that warning.
    storage::local_set(&pass_storage_key(program), &program.source.digest().to_string());
}

/// Tells the student what a submission contains and whether it passes.
pub(crate) fn submission_status(submission: &Answer) -> String {
    if let Some(practice) = as_practice_submission(submission) {
        return practice_status(&SetAttempt::grade(practice));
    }
    if let Some(program) = submission.trial() {
        return program_status(&program);
    }

    let title = task_title(submission);
    let is_solved = submission.run.digest.is_some();
    if is_solved && submission.hints == 0 {
        format!("You solved “{title}” without hints.")
    } else if is_solved {
        let hints = counted(submission.hints as u64, "hint", "hints");
        format!("You solved “{title}” with {hints}.")
    } else {
        format!("You haven't solved “{title}” yet. Your teacher will see what you tried.")
    }
}

fn practice_status(attempt: &SetAttempt) -> String {
    let subject = if attempt.submission.variant().allows_retakes() {
        "Your best attempt at the practice set"
    } else {
        "Your practice set"
    };
    let advice =
        if attempt.is_finished() { "" } else { " You can hand it in now or finish it first." };
    format!("{subject} is included ({}). {}{advice}", attempt.summary(), attempt.score().verdict())
}

/// Says whether this exact version of a program has passed its exercise's tests.
fn program_status(program: &ExerciseProgram) -> String {
    let passed_digest = storage::local_get(&pass_storage_key(program));
    let result = if passed_digest == Some(program.source.digest().to_string()) {
        " It passed the tests."
    } else if storage::is_local_writable() {
        " This version hasn't passed the tests yet."
    } else {
        // Without storage, there's no record of whether it passed.
        ""
    };
    format!("Your program for “{}” is included.{result}", program.stage.heading())
}

/// The title of the task that a submission is for, or its ID if the task can't be loaded.
pub(crate) fn task_title(submission: &Answer) -> String {
    if let Some(exercise) = submission.stage() {
        return exercise.heading();
    }
    if let Some(practice) = as_practice_submission(submission) {
        return practice.set.title();
    }
    match submission.challenge() {
        Ok(challenge) => challenge.heading.title.clone(),
        Err(_) => submission.challenge.to_string(),
    }
}
