//! The `results.json` of an autograder for Gradescope, by `docs/specs.md` of
//! github.com/gradescope/autograder_samples.

use serde_json::{Value, json};

use crate::homework::Assignment;
use crate::submissions::NoAnswer;
use crate::submissions::identity::Identity;
use crate::submissions::row::GradeRow;
use crate::submissions::score::{Points, Score};
use crate::submissions::skipped::SYSTEM_FILE;
use crate::teacher::gradebook::total_points;
use crate::teacher::overview::{Mark, Overview, Task};

/// How many unreadable files a test names. The output above the tests names all.
const MAX_REASONS: usize = 5;

/// A test with one point for each task. Gradescope grades one submission at a time, so all rows
/// count for one student. `skipped` are the files that were not read, each with the reason.
/// A practice set earns partial credit.
pub fn gradescope_results(
    rows: &[GradeRow],
    skipped: &[(String, String)],
    assignment: &Assignment,
) -> Value {
    let student = (Identity::default(), (0..rows.len()).collect());
    let Overview { tasks, students, .. } = Overview::of_roster(&[student], rows, Some(assignment));
    let test = |(task, best): (&Task, &Option<(usize, Mark)>)| {
        let has_passed = best.is_some_and(|(_, mark)| mark.has_passed());
        let output = best.map(|(place, mark)| output(&rows[place], mark));
        let points = best.map(|(place, _)| Points::of(&rows[place])).unwrap_or_default();
        json!({
            "name": task.exported_title(),
            "score": points.to_json(),
            "max_score": 1,
            "status": if has_passed { "passed" } else { "failed" },
            "output": output.unwrap_or_else(|| why_missing(rows, skipped)),
        })
    };
    let best = students.iter().flat_map(|student| &student.best);
    let unused = rows.iter().filter(|row| tasks.iter().all(|task| task.id != row.challenge));
    let notes = unused.map(|row| format!("{} does not count: {}\n", row.from, row.why));
    let notes =
        notes.chain(skipped.iter().map(|(file, why)| format!("{file} was skipped: {why}\n")));
    let total: Points = students.iter().map(|student| total_points(student, rows)).sum();
    json!({
        "score": total.to_json(),
        "output": notes.collect::<String>(),
        // The default is HTML, and students choose the names of their files.
        "output_format": "text",
        "tests": tasks.iter().zip(best).map(test).collect::<Value>(),
    })
}

fn output(row: &GradeRow, mark: Mark) -> String {
    let why = Some(row.why.clone()).filter(|why| !why.is_empty());
    let lines = [format!("{}: {}", row.from, mark.words())].into_iter();
    let score = Score::of(row).map(|score| score.to_string());
    lines.chain(score).chain(why).chain(row.likeness()).collect::<Vec<_>>().join("\n")
}

/// Why a task has no answer. A damaged link does not show its task, so each unreadable file may be
/// the missing answer.
fn why_missing(rows: &[GradeRow], skipped: &[(String, String)]) -> String {
    let unread = rows.iter().filter(|row| row.challenge.is_empty() && !row.is_blank());
    let skipped = skipped.iter().filter(|(_, why)| why != SYSTEM_FILE);
    let reasons = unread.map(|row| (&row.from, &row.why));
    let reasons = reasons.chain(skipped.map(|(file, why)| (file, why))).take(MAX_REASONS);
    let lines: Vec<String> = reasons.map(|(file, why)| format!("{file}: {why}")).collect();
    if lines.is_empty() {
        NoAnswer::Missing.to_string()
    } else {
        format!("no answer to this task could be read\n{}", lines.join("\n"))
    }
}
