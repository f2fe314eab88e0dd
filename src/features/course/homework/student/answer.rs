//! Describes a submission to the student who is about to hand it in.

use kvorum_course::{ExerciseProgram, Record, SubmittedWork};
use kvorum_determinism::text::counts::counted;

use crate::features::course::homework::student::work::{SetAttempt, as_practice_submission};

/// Tells the student what a submission contains and whether it passes.
pub(crate) fn submission_status(submission: &SubmittedWork, record: &Record) -> String {
    if let Some(practice) = as_practice_submission(submission) {
        return practice_status(&SetAttempt::grade(practice), &submission.name);
    }
    if let Some(program) = submission.trial() {
        return program_status(&program, record);
    }

    let title = task_title(submission);
    let is_solved = submission.run().digest.is_some();
    if is_solved && submission.watched {
        format!("You solved “{title}” after viewing the solution.")
    } else if is_solved && submission.hints == 0 {
        format!("You solved “{title}” without hints.")
    } else if is_solved {
        let hints = counted(submission.hints as u64, "hint", "hints");
        format!("You solved “{title}” with {hints}.")
    } else {
        format!("You haven't solved “{title}” yet. Your teacher will see what you tried.")
    }
}

fn practice_status(attempt: &SetAttempt, name: &str) -> String {
    let subject = if attempt.submission.variant().allows_retakes() {
        "Your best attempt at the practice set"
    } else {
        "Your practice set"
    };
    let advice =
        if attempt.is_finished() { "" } else { " You can hand it in now or finish it first." };
    let status = format!(
        "{subject} is included ({}). {}{advice}",
        attempt.summary(),
        attempt.score().verdict()
    );

    if !attempt.submission.was_started_under_other_name(name) {
        return status;
    }
    format!(
        "{status} You started it as “{}”, so your teacher may have to accept it.",
        attempt.submission.name
    )
}

/// Says whether this exact version of a program has passed its exercise's tests.
fn program_status(program: &ExerciseProgram, record: &Record) -> String {
    let has_changed =
        record.program(program.exercise).is_some_and(|text| text != program.source.text());
    let result = match (record.has_passed(program), has_changed) {
        (true, false) => " It passed the tests.",
        (true, true) => {
            " This is the version that passed the tests. Your changes since then will be included \
             once they pass too."
        }
        (false, _) => " This version hasn't passed the tests yet.",
    };
    format!("Your program for “{}” is included.{result}", program.exercise.heading())
}

/// The title of the task that a submission is for, or its ID if the task can't be loaded.
pub(crate) fn task_title(submission: &SubmittedWork) -> String {
    if let Some(exercise) = submission.exercise() {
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
