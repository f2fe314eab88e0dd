//! Formats grades as tables for a terminal.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::{Score, TRIALS_PER_EXERCISE};
use kvorum_determinism::text::counts::counted;
use kvorum_grading::{Gradebook, GradedSubmission, ListedSubmission, Student, TaskResult};
use kvorum_playground::formats::csv_table::optional_cell;
use kvorum_render::format::columns::{columns, truncate_to_columns};

const MAX_LINE_WIDTH: usize = 100;

const MAX_MISCONCEPTIONS: usize = 3;

/// The space between two cells.
const GAP: &str = "  ";
/// The space before each line of a note.
const INDENT: &str = "    ";

/// The header of the column of paths. Paths tend to start alike, so unlike other cells, they're
/// shortened at the start.
const PATH_HEADER: &str = "submission";

/// Each table starts with this many columns of free text, such as names, which may be shortened.
const SHRINKABLE_COLUMNS: usize = 4;

/// Formats the default output: the submissions, the students, and how many submissions passed.
pub(super) fn report(listed: &[ListedSubmission<'_>], gradebook: &Gradebook) -> String {
    let submissions = submissions_with_notes(listed);
    let students = student_lines(gradebook).concat() + note_on_totals(gradebook);
    let misconceptions = common_misconceptions(gradebook);

    let passed = listed.iter().filter(|listing| listing.graded.passed()).count();
    let total = counted(listed.len() as u64, "submission", "submissions");
    format!("{submissions}\n{students}{misconceptions}\n{passed} of {total} passed\n")
}

fn common_misconceptions(gradebook: &Gradebook) -> String {
    if gradebook.misconceptions.is_empty() {
        return String::new();
    }

    let mut text = "\nCommon misconceptions:\n".to_string();
    for common in gradebook.misconceptions.iter().take(MAX_MISCONCEPTIONS) {
        let students = counted(common.student_count as u64, "student", "students");
        text +=
            &wrap_note(&format!("{students} may think that {}.", common.misconception.belief()));
    }
    text
}

/// Formats the table of students, with each student's notes below their row.
pub(super) fn students_with_notes(gradebook: &Gradebook) -> String {
    let mut lines = student_lines(gradebook);
    for (line, student) in lines.iter_mut().skip(1).zip(&gradebook.students) {
        if !gradebook.has_assignment {
            line.extend(passed_tasks_note(gradebook, student));
        }
        line.extend(student.copy_notes.iter().map(|note| wrap_note(note)));
        line.extend(
            student.unreadable.iter().map(|note| wrap_note(&format!("can't be read: {note}"))),
        );
        line.extend(student.flagged.iter().map(|note| wrap_note(&format!("flagged: {note}"))));
        line.extend(student.remarks.iter().map(|note| wrap_note(note)));
    }
    lines.concat() + note_on_totals(gradebook)
}

/// Names the tasks that a student has passed, if there are any.
fn passed_tasks_note(gradebook: &Gradebook, student: &Student) -> Option<String> {
    let results = gradebook.tasks.iter().zip(&student.best);
    let passed = results.filter(|(_, best)| best.is_some_and(|(_, mark)| mark.has_passed()));
    let ids = Vec::from_iter(passed.map(|(task, _)| &*task.id));
    (!ids.is_empty()).then(|| wrap_note(&format!("passed: {}", ids.join(", "))))
}

fn note_on_totals(gradebook: &Gradebook) -> &'static str {
    if gradebook.has_assignment {
        return "";
    }
    "\nFor totals and points, add --assignment, which says which tasks were due.\n"
}

/// Formats the table of students as a header followed by one line per student.
fn student_lines(gradebook: &Gradebook) -> Vec<String> {
    let cells = |student: &Student| {
        let scores: Vec<_> = student.scores.iter().flatten().map(Score::to_string).collect();
        let passed = gradebook.passed_count(student);
        [
            student.identity.name.clone(),
            student.identity.email.clone(),
            student.identity.id.clone(),
            scores.join(", "),
            optional_cell(passed.map(|passed| format!("{passed} of {}", gradebook.tasks.len()))),
            optional_cell(gradebook.shows_points.then_some(student.points)),
            student.hints.to_string(),
            optional_cell(student.minutes),
            optional_cell((student.others > 0).then_some(student.others)),
            optional_cell(student.is_late.then_some("yes")),
        ]
    };

    let headers = [
        "student",
        "email",
        "id",
        "practice",
        "passed",
        "points",
        "hints",
        "minutes",
        "not counted",
        "late",
    ];
    table_lines(headers, gradebook.students.iter().map(cells))
}

/// Formats the table of submissions. Notes are too long for a column, so they go below their row.
fn submissions_with_notes(listed: &[ListedSubmission<'_>]) -> String {
    let mut contacts_by_name: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for ListedSubmission { graded, student, .. } in listed {
        contacts_by_name.entry(&graded.name).or_default().insert(student.contact());
    }

    let cells = |ListedSubmission { graded, student, .. }: &ListedSubmission<'_>| {
        // To leave room for the paths, IDs are only shown for students who share a name.
        let shares_name = contacts_by_name[&*graded.name].len() > 1;
        let id = if student.id.is_empty() { &student.email } else { &student.id };
        let result = if graded.passed() { "passed" } else { "not passed" };
        [
            graded.source.clone(),
            graded.name.clone(),
            optional_cell(shares_name.then_some(id)),
            graded.task.clone(),
            result.to_string(),
            describe_work(graded),
        ]
    };

    let headers = [PATH_HEADER, "name", "id", "challenge", "result", "work"];
    let mut lines = table_lines(headers, listed.iter().map(cells));
    for (line, listing) in lines.iter_mut().skip(1).zip(listed) {
        line.extend(submission_notes(listing.graded).iter().map(|note| wrap_note(note)));
    }
    lines.concat()
}

fn submission_notes(graded: &GradedSubmission) -> Vec<String> {
    let mut notes = Vec::new();
    if !graded.passed() {
        notes.push(graded.reason());
    }
    if let Some(hints @ 1..) = graded.hints {
        notes.push(format!("with {}", counted(hints as u64, "hint", "hints")));
    }
    if graded.watched {
        notes.push("after viewing the solution".to_string());
    }
    notes.extend(graded.likeness());
    notes
}

/// Summarizes a result, as in "2 actions (par 1), 0.046 s" or "6 of 8 correct".
fn describe_work(graded: &GradedSubmission) -> String {
    match &graded.result {
        TaskResult::Challenge(challenge) => {
            let actions = counted(challenge.actions as u64, "action", "actions");
            let time = challenge.seconds.map(|seconds| format!(", {seconds:.3} s"));
            format!("{actions} (par {}){}", optional_cell(graded.par), optional_cell(time))
        }
        TaskResult::Exercise(exercise) => {
            let lines = counted(exercise.lines_changed as u64, "line", "lines");
            format!("{} of {TRIALS_PER_EXERCISE} runs, {lines}", exercise.trials_passed)
        }
        TaskResult::Practice(_) => optional_cell(graded.score()),
        TaskResult::Ungraded(_) => String::new(),
    }
}

/// A column that appears in the output.
struct Column {
    /// The position of the column's cell in each row.
    index: usize,
    width: usize,
}

/// Formats a table as aligned lines, starting with the headers. Each line ends with a newline.
fn table_lines<const N: usize>(
    headers: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) -> Vec<String> {
    let mut table = vec![headers.map(str::to_string)];
    table.extend(rows.map(|row| row.map(|text| printable(&text))));

    let layout = lay_out_columns(&table);
    let short_paths = match layout.iter().find(|column| headers[column.index] == PATH_HEADER) {
        Some(column) => shorten_paths(table.iter().map(|row| &*row[column.index]), column.width),
        None => BTreeMap::new(),
    };

    let mut lines = Vec::new();
    for row in &table {
        let mut line = String::new();
        for column in &layout {
            let text = match &*row[column.index] {
                // `truncate_to_columns` would show an empty cell as a pair of quotes.
                "" => String::new(),
                path if headers[column.index] == PATH_HEADER => short_paths[path].clone(),
                text => truncate_to_columns(text, column.width),
            };
            let padding = " ".repeat(column.width.saturating_sub(columns(&text)));
            line += &format!("{text}{padding}{GAP}");
        }
        lines.push(format!("{}\n", line.trim_end()));
    }
    lines
}

/// Chooses column widths that fit on a line, leaving out columns that have nothing but a header.
/// The first row of `table` holds the headers.
fn lay_out_columns<const N: usize>(table: &[[String; N]]) -> Vec<Column> {
    let mut layout = Vec::new();
    for index in 0..N {
        if table[1..].iter().all(|row| row[index].is_empty()) {
            continue;
        }
        let widest_cell = table.iter().map(|row| columns(&row[index])).max().unwrap_or(0);
        layout.push(Column { index, width: widest_cell.min(MAX_LINE_WIDTH) });
    }

    // Take any excess from whichever shrinkable column is widest, one character at a time. The gap
    // after the last column doesn't count, because it isn't printed.
    let width_with_gaps: usize = layout.iter().map(|column| column.width + GAP.len()).sum();
    let excess = width_with_gaps.saturating_sub(MAX_LINE_WIDTH + GAP.len());
    for _ in 0..excess {
        let shrinkable = layout.iter_mut().filter(|column| column.index < SHRINKABLE_COLUMNS);
        if let Some(widest) = shrinkable.max_by_key(|column| column.width) {
            widest.width = widest.width.saturating_sub(1);
        }
    }
    layout
}

/// Maps each path to a version that fits in `width`, which is normally its end. A learning platform
/// can give every student's file the same ending, though, so paths that would look identical lose
/// their common suffix first.
fn shorten_paths<'p>(
    paths: impl Iterator<Item = &'p str>,
    width: usize,
) -> BTreeMap<&'p str, String> {
    let mut paths_by_end: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for path in paths {
        paths_by_end.entry(truncate_start_to_columns(path, width)).or_default().insert(path);
    }

    let mut short_paths = BTreeMap::new();
    for lookalikes in paths_by_end.values() {
        let suffix = if lookalikes.len() > 1 { common_suffix(lookalikes) } else { "" };
        let ellipsis = if suffix.is_empty() { "" } else { "…" };
        for &path in lookalikes {
            let distinct_part = &path[..path.len() - suffix.len()];
            short_paths.insert(
                path,
                truncate_start_to_columns(&format!("{distinct_part}{ellipsis}"), width),
            );
        }
    }
    short_paths
}

/// Finds the longest suffix that all paths share and that starts between two words. Cutting within
/// a word could remove some digits of a student's ID.
fn common_suffix<'p>(paths: &BTreeSet<&'p str>) -> &'p str {
    let Some(&first) = paths.first() else { return "" };
    first
        .match_indices(|c: char| !c.is_alphanumeric())
        .map(|(start, _)| &first[start..])
        .find(|suffix| paths.iter().all(|path| path.ends_with(*suffix)))
        .unwrap_or("")
}

/// Like [`truncate_to_columns`], but keeps the end of the text.
fn truncate_start_to_columns(text: &str, width: usize) -> String {
    reversed(&truncate_to_columns(&reversed(text), width))
}

fn reversed(text: &str) -> String {
    text.chars().rev().collect()
}

/// Replaces control characters with spaces. A student's name or a program's error may contain some,
/// and the terminal would interpret them.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// Breaks a note into indented lines at word boundaries.
fn wrap_note(note: &str) -> String {
    let width = MAX_LINE_WIDTH - INDENT.len();
    let mut lines: Vec<String> = Vec::new();
    for word in printable(note).split_whitespace() {
        match lines.last_mut() {
            Some(line) if columns(line) + columns(word) < width => *line += &format!(" {word}"),
            _ => lines.push(truncate_to_columns(word, width)),
        }
    }
    lines.iter().map(|line| format!("{INDENT}{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use kvorum_grading::{
        ChallengeResult, PointValues, SubmissionGrader, Submissions, listed_submissions,
    };

    use super::*;

    /// A passing submission from a Moodle archive, by a student named Alex Kim with this ID.
    fn submission(id: u32, file: &str) -> GradedSubmission {
        let mut class = Submissions::default();
        let path = format!("Systems-Week 3-4711.zip/Alex Kim_{id}_assignsubmission_file/{file}");
        class.add(&path, b"");

        let mut graded = SubmissionGrader::default().begin(&class.answers[0]).finish();
        graded.task = "one-term-two-leaders".to_string();
        graded.par = Some(4);
        graded.result = TaskResult::Challenge(ChallengeResult {
            actions: 4,
            seconds: Some(0.5),
            failure: None,
        });
        graded
    }

    #[test]
    fn shortened_paths_still_distinguish_students_with_the_same_name() {
        let rows = [
            submission(101, "answer.txt"),
            submission(201, "answer.txt"),
            submission(301, "kvorum-answer.txt"),
        ];

        let table = submissions_with_notes(&listed_submissions(&rows, &[]));

        expect![[r#"
            submission                   name      id   challenge             result  work
            …k 3-4711.zip/Alex Kim_101…  Alex Kim  101  one-term-two-leaders  passed  4 actions (par 4), 0.500 s
            …k 3-4711.zip/Alex Kim_201…  Alex Kim  201  one-term-two-leaders  passed  4 actions (par 4), 0.500 s
            …ion_file/kvorum-answer.txt  Alex Kim  301  one-term-two-leaders  passed  4 actions (par 4), 0.500 s
        "#]].assert_eq(&table);
        assert!(table.lines().skip(1).all(|line| columns(line) <= MAX_LINE_WIDTH), "{table}");
    }

    #[test]
    fn the_student_table_marks_a_copied_submission() {
        let mut rows = [submission(101, "a"), submission(102, "a")];
        rows[1].same_as = Some("a.txt".to_string());

        let table = students_with_notes(&Gradebook::new(&rows, &[], None, &PointValues::default()));

        expect![[r#"
            student   id   hints
            Alex Kim  101  0
                passed: one-term-two-leaders
            Alex Kim  102  0
                passed: one-term-two-leaders
                one-term-two-leaders: the same run as a.txt

            For totals and points, add --assignment, which says which tasks were due.
        "#]]
        .assert_eq(&table);
    }
}
