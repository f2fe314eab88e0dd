//! Describes a submission to the student who is about to hand it in.

use kvorum_course::{Answer, ExerciseProgram};
use kvorum_determinism::text::counts::counted;

use crate::browser::storage;
use crate::features::course::homework::student::work::{SetAttempt, practice_in};

/// The local storage key for the digest of the last program that passed this exercise.
fn pass_storage_key(trial: &ExerciseProgram) -> String {
    format!("kvorum-passed-{}", trial.stage.id)
}

/// Records that a program has passed, so that the dialog can warn before another version is handed
/// in.
pub(crate) fn note_pass(trial: &ExerciseProgram) {
    // If storage fails, the dialog does not say whether this version has passed.
    storage::local_set(&pass_storage_key(trial), &trial.source.digest().to_string());
}

pub(crate) fn answer_status(answer: &Answer) -> String {
    if let Some(submission) = practice_in(answer) {
        return practice_status(&SetAttempt::grade(submission));
    }
    if let Some(program) = answer.trial() {
        return program_status(&program);
    }

    let title = task_title(answer);
    let is_solved = answer.run.digest.is_some();
    if is_solved && answer.hints == 0 {
        format!("You solved “{title}” without hints.")
    } else if is_solved {
        format!("You solved “{title}” with {}.", counted(answer.hints as u64, "hint", "hints"))
    } else {
        format!("You haven't solved “{title}” yet. Your teacher will see what you tried.")
    }
}

fn practice_status(attempt: &SetAttempt) -> String {
    let subject = if attempt.submission.variant().has_attempts() {
        "Your best attempt at the practice set"
    } else {
        "Your practice set"
    };
    let advice =
        if attempt.is_finished() { "" } else { " You can hand it in now or finish it first." };
    format!("{subject} is included ({}). {}{advice}", attempt.summary(), attempt.score().verdict())
}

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

pub(crate) fn task_title(answer: &Answer) -> String {
    if let Some(exercise) = answer.stage() {
        return exercise.heading();
    }
    if let Some(submission) = practice_in(answer) {
        return submission.set.title();
    }
    match answer.challenge() {
        Ok(challenge) => challenge.heading.title.clone(),
        Err(_) => answer.challenge.to_string(),
    }
}
