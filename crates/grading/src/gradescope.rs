//! Reads and writes the files that Gradescope exchanges with an autograder.
//!
//! The formats are described in `docs/specs.md` and `docs/submission_metadata.md` at
//! github.com/gradescope/autograder_samples.

use kvorum_course::Assignment;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::remarks::remarks;
use crate::student::{Mark, Student};
use crate::submissions::graded::{GradedSubmission, Ungraded};
use crate::submissions::identity::Identity;
use crate::submissions::roster::RosterEntry;
use crate::submissions::score::{PointValues, Points};
use crate::submissions::skipped::SkipReason;
use crate::tasks::{Task, assigned_tasks};

/// Each test mentions at most this many unreadable files. The summary lists all of them.
const MAX_REASONS: usize = 5;

/// Reads the students from `submission_metadata.json`. A group submission has several.
pub fn gradescope_uploaders(metadata: &str) -> Result<Vec<Identity>, serde_json::Error> {
    #[derive(Deserialize)]
    struct Metadata {
        users: Vec<User>,
    }

    #[derive(Deserialize)]
    struct User {
        name: Option<String>,
        email: Option<String>,
    }

    let metadata: Metadata = serde_json::from_str(metadata)?;
    let identity = |user: User| Identity {
        name: user.name.unwrap_or_default(),
        email: user.email.unwrap_or_default(),
        id: String::new(),
    };
    Ok(metadata.users.into_iter().map(identity).collect())
}

/// Builds `results.json`, with a test for each task. Gradescope grades one upload at a time, so all
/// the submissions count for the same student. `skipped` pairs each unread file with the reason.
pub fn gradescope_results(
    graded: &[GradedSubmission],
    skipped: &[(String, SkipReason)],
    assignment: &Assignment,
    values: &PointValues,
) -> Value {
    let tasks = assigned_tasks(assignment);
    let entry = RosterEntry { submissions: (0..graded.len()).collect(), ..Default::default() };
    let student = Student::new(&entry, graded, &tasks, values);

    let mut tests = Vec::new();
    for (task, best) in tasks.iter().zip(&student.best) {
        let (points, output) = match *best {
            Some((index, mark)) => {
                (graded[index].points(values), describe_result(&graded[index], mark))
            }
            None => (Points::ZERO, explain_missing(graded, skipped)),
        };
        let has_passed = best.is_some_and(|(_, mark)| mark.has_passed());

        tests.push(json!({
            "name": task.exported_title(),
            "score": points.to_json(),
            "max_score": values.of(&task.id).to_json(),
            "status": if has_passed { "passed" } else { "failed" },
            "output": output,
        }));
    }

    json!({
        "score": student.points.to_json(),
        "output": summary(graded, skipped, &tasks),
        // The default is HTML, and students choose the names of their files.
        "output_format": "text",
        "tests": tests,
    })
}

/// Writes the text above the tests, which lists the files that didn't count and any remarks.
fn summary(
    graded: &[GradedSubmission],
    skipped: &[(String, SkipReason)],
    tasks: &[Task],
) -> String {
    let mut text = String::new();
    for submission in graded {
        if tasks.iter().all(|task| task.id != submission.task) {
            text += &format!("{} doesn't count: {}\n", submission.source, submission.reason());
        }
    }
    for (file, reason) in skipped {
        text += &format!("{file} was skipped: {reason}\n");
    }
    for remark in remarks(&graded.iter().collect::<Vec<_>>()) {
        text += &format!("{remark}\n");
    }
    text
}

/// Writes a test's output, which has the mark and any score, failure, or suspected copy.
fn describe_result(submission: &GradedSubmission, mark: Mark) -> String {
    let mut lines = vec![format!("{}: {}", submission.source, mark.words())];
    lines.extend(submission.score().map(|score| score.to_string()));
    if !submission.passed() {
        lines.push(submission.reason());
    }
    lines.extend(submission.likeness());
    lines.join("\n")
}

/// Writes the output for a task that has no submission. It lists the unreadable files, because a
/// damaged link doesn't reveal its task, so any of them could be the missing one.
fn explain_missing(graded: &[GradedSubmission], skipped: &[(String, SkipReason)]) -> String {
    let unreadable = graded
        .iter()
        .filter(|submission| submission.task.is_empty() && !submission.is_blank())
        .map(|submission| format!("{}: {}", submission.source, submission.reason()));
    let skipped = skipped
        .iter()
        .filter(|(_, reason)| *reason != SkipReason::SystemFile)
        .map(|(file, reason)| format!("{file}: {reason}"));

    let reasons: Vec<String> = unreadable.chain(skipped).take(MAX_REASONS).collect();
    if reasons.is_empty() {
        return Ungraded::Blank.to_string();
    }
    format!("no submission for this task could be read\n{}", reasons.join("\n"))
}
