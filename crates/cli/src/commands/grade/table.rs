//! The grades as tables for a terminal. No line is wider than `MAX_COLUMNS`.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::{
    Gradebook, GradedSubmission, ListedAnswer, Score, Student, StudentRecord, TRIALS_PER_EXERCISE,
    TaskResult, cell,
};
use kvorum_determinism::text::counts::counted;
use kvorum_render::format::columns::{columns, fitted};

const MAX_COLUMNS: usize = 100;

const MAX_MISCONCEPTIONS: usize = 3;

/// The space between two cells, and before a note.
const GAP: &str = "  ";
const INDENT: &str = "    ";

/// The header of the column of paths. A path is shortened at its beginning, where all paths are
/// alike.
const PATH_HEAD: &str = "submission";

/// A table of the answers, a table of the students, and the number of answers that passed.
pub(super) fn report(listed: &[ListedAnswer<'_>], gradebook: &Gradebook) -> String {
    let passed = listed.iter().filter(|listing| listing.graded.passed()).count();
    let all = counted(listed.len() as u64, "submission", "submissions");
    let students = student_lines(gradebook).concat();
    let misconceptions = misconceptions(gradebook);
    format!("{}\n{students}{misconceptions}\n{passed} of {all} passed\n", answers(listed))
}

fn misconceptions(gradebook: &Gradebook) -> String {
    if gradebook.misconceptions.is_empty() {
        return String::new();
    }

    let mut text = "\nCommon misconceptions:\n".to_string();
    for common in gradebook.misconceptions.iter().take(MAX_MISCONCEPTIONS) {
        let students = counted(common.students as u64, "student", "students");
        text += &wrapped(&format!("{students} may think that {}.", common.misconception.belief()));
    }
    text
}

/// Formats the table of students, with each student's notes below their row.
pub(super) fn students(gradebook: &Gradebook) -> String {
    let mut lines = student_lines(gradebook);
    for (line, record) in lines.iter_mut().skip(1).zip(&gradebook.records) {
        line.extend(record.copies.iter().map(|note| wrapped(note)));
        line.extend(
            record.unreadable.iter().map(|note| wrapped(&format!("can't be read: {note}"))),
        );
        line.extend(record.flagged.iter().map(|note| wrapped(&format!("flagged: {note}"))));
        line.extend(record.remarks.iter().map(|note| wrapped(note)));
    }
    lines.concat()
}

fn student_lines(gradebook: &Gradebook) -> Vec<String> {
    let cells = |(student, record): (&Student, &StudentRecord)| {
        let scores: Vec<_> = record.scores.iter().flatten().map(Score::to_string).collect();
        [
            record.identity.name.clone(),
            record.identity.email.clone(),
            record.identity.id.clone(),
            scores.join(", "),
            format!("{} of {}", student.passed, gradebook.overview.tasks.len()),
            cell(gradebook.shows_points.then_some(record.points)),
            student.hints.to_string(),
            cell(student.minutes),
            cell((student.others > 0).then_some(student.others)),
            cell(record.is_late.then_some("yes")),
        ]
    };

    let head = [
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
    lines(head, 4, gradebook.students().map(cells))
}

/// Reasons are long, so they follow their answer in lines of their own.
fn answers(listed: &[ListedAnswer<'_>]) -> String {
    let mut contacts: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for ListedAnswer { graded, student, .. } in listed {
        contacts.entry(&graded.name).or_default().insert(student.contact());
    }

    let cells = |ListedAnswer { graded, student, .. }: &ListedAnswer<'_>| {
        let result = if graded.passed() { "passed" } else { "not passed" }.to_string();
        // Only namesakes need an id, and the paths need the room.
        let id = if student.id.is_empty() { &student.email } else { &student.id };
        let id = cell((contacts[&*graded.name].len() > 1).then_some(id));
        [graded.source.clone(), graded.name.clone(), id, graded.task.clone(), result, work(graded)]
    };

    let head = [PATH_HEAD, "name", "id", "challenge", "result", "work"];
    let mut lines = lines(head, 4, listed.iter().map(cells));
    for (line, answer) in lines.iter_mut().skip(1).zip(listed) {
        line.extend(notes(answer.graded).iter().map(|note| wrapped(note)));
    }
    lines.concat()
}

fn notes(graded: &GradedSubmission) -> Vec<String> {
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
fn work(graded: &GradedSubmission) -> String {
    match &graded.result {
        TaskResult::Challenge(challenge) => {
            let actions = counted(challenge.actions as u64, "action", "actions");
            let time = challenge.seconds.map(|seconds| format!(", {seconds:.3} s"));
            format!("{actions} (par {}){}", cell(graded.par), cell(time))
        }
        TaskResult::Exercise(exercise) => {
            let lines = counted(exercise.lines_changed as u64, "line", "lines");
            format!("{} of {TRIALS_PER_EXERCISE} runs, {lines}", exercise.trials_passed)
        }
        TaskResult::Practice(_) => cell(graded.score()),
        TaskResult::Ungraded(_) => String::new(),
    }
}

/// The lines of a table, the header first. Empty columns are left out. The first `flexible` columns
/// have texts from outside, and the widest of them gives way until the table fits.
fn lines<const N: usize>(
    head: [&str; N],
    flexible: usize,
    rows: impl Iterator<Item = [String; N]>,
) -> Vec<String> {
    let rows = rows.map(|row| row.map(|cell| printable(&cell)));
    let table: Vec<[String; N]> = [head.map(str::to_string)].into_iter().chain(rows).collect();
    let is_used = |column: &usize| table[1..].iter().any(|row| !row[*column].is_empty());
    let width = |column: usize| table.iter().map(|row| columns(&row[column])).max().unwrap_or(0);
    let mut widths: Vec<(usize, usize)> =
        (0..N).filter(is_used).map(|column| (column, width(column).min(MAX_COLUMNS))).collect();
    let total: usize = widths.iter().map(|(_, width)| width + GAP.len()).sum();
    for _ in MAX_COLUMNS + GAP.len()..total {
        let texts = widths.iter_mut().filter(|(column, _)| *column < flexible);
        if let Some((_, width)) = texts.max_by_key(|(_, width)| *width) {
            *width = width.saturating_sub(1);
        }
    }
    let paths = widths.iter().find(|(column, _)| head[*column] == PATH_HEAD);
    let paths =
        paths.map(|&(column, width)| short_paths(table.iter().map(|row| &*row[column]), width));
    let paths = paths.unwrap_or_default();
    let line = |row: &[String; N]| {
        let cell = |&(column, width): &(usize, usize)| {
            let text = match &*row[column] {
                "" => String::new(),
                path if head[column] == PATH_HEAD => paths[path].clone(),
                text => fitted(text, width),
            };
            format!("{text}{}{GAP}", " ".repeat(width.saturating_sub(columns(&text))))
        };
        format!("{}\n", widths.iter().map(cell).collect::<String>().trim_end())
    };
    table.iter().map(line).collect()
}

/// Each path with its text in a column. Paths that would look alike lose their common end instead:
/// a platform gives all students' files the same one.
fn short_paths<'p>(
    paths: impl Iterator<Item = &'p str>,
    width: usize,
) -> BTreeMap<&'p str, String> {
    let end = |path: &str| reversed(&fitted(&reversed(path), width));
    let mut groups: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    for path in paths {
        groups.entry(end(path)).or_default().insert(path);
    }
    let mut texts = BTreeMap::new();
    for (text, alike) in groups {
        let Some(first) = alike.first().filter(|_| alike.len() > 1) else {
            texts.extend(alike.into_iter().map(|path| (path, text.clone())));
            continue;
        };
        // The common end begins between words, so that a number stays whole.
        let ends = first.match_indices(|c: char| !c.is_alphanumeric()).map(|(at, _)| &first[at..]);
        let mut ends = ends.filter(|end| alike.iter().all(|path| path.ends_with(end)));
        let common = ends.next().map_or(0, str::len);
        let mark = if common > 0 { "…" } else { "" };
        let distinct = |path: &str| end(&format!("{}{mark}", &path[..path.len() - common]));
        texts.extend(alike.iter().map(|path| (*path, distinct(path))));
    }
    texts
}

fn reversed(text: &str) -> String {
    text.chars().rev().collect()
}

/// Names and a program's errors can have control characters, which a terminal would interpret.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, " ")
}

/// A note as indented lines, broken between words.
fn wrapped(note: &str) -> String {
    let width = MAX_COLUMNS - INDENT.len();
    let mut lines: Vec<String> = Vec::new();
    for word in printable(note).split_whitespace() {
        match lines.last_mut() {
            Some(line) if columns(line) + columns(word) < width => *line += &format!(" {word}"),
            _ => lines.push(fitted(word, width)),
        }
    }
    lines.iter().map(|line| format!("{INDENT}{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use kvorum_course::{
        ChallengeResult, PointValues, SubmissionGrader, Submissions, listed_answers,
    };

    use super::*;

    fn row(id: u32, file: &str) -> GradedSubmission {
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
    fn shortened_paths_leave_namesakes_apart() {
        let rows = [row(101, "answer.txt"), row(201, "answer.txt"), row(301, "kvorum-answer.txt")];
        let table = answers(&listed_answers(&rows, &[]));
        let lines: Vec<&str> = table.lines().skip(1).collect();
        assert!(lines[0].contains("Kim_101…") && lines[1].contains("Kim_201…"), "{table}");
        assert!(lines[2].contains("Alex Kim  301"), "{table}");
        assert!(lines.iter().all(|line| columns(line) <= MAX_COLUMNS), "{table}");
    }

    #[test]
    fn the_table_of_students_marks_copies() {
        let mut rows = [row(101, "a"), row(102, "a")];
        rows[1].same_as = Some("a.txt".to_string());
        let table = students(&Gradebook::new(&rows, &[], None, &PointValues::default()));
        assert!(table.ends_with("\n    one-term-two-leaders: the same run as a.txt\n"), "{table}");
    }
}
