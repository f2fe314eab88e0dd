//! The grades as tables for a terminal. No line is wider than `MAX_COLUMNS`.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_course::{
    GradeRow, Gradebook, Identity, ListedAnswer, Score, Student, TRIALS_PER_EXERCISE, cell,
};
use kvorum_render::format::columns::{columns, fitted};
use kvorum_sim::counts::counted;

const MAX_COLUMNS: usize = 100;

/// The space between two cells, and before a note.
const GAP: &str = "  ";
const INDENT: &str = "    ";

/// The header of the column of paths. A path is shortened at its beginning, where all paths are
/// alike.
const PATH_HEAD: &str = "submission";

/// A table of the answers, a table of the students, and the number of answers that passed.
pub(super) fn report(listed: &[ListedAnswer<'_>], gradebook: &Gradebook) -> String {
    let passed = listed.iter().filter(|listing| listing.row.passed).count();
    let all = counted(listed.len() as u64, "submission", "submissions");
    let students = student_lines(gradebook).concat();
    format!("{}\n{students}\n{passed} of {all} passed\n", answers(listed))
}

/// The table of the students alone. The marks of copies and the unreadable answers follow their
/// student.
pub(super) fn students(gradebook: &Gradebook) -> String {
    let mut lines = student_lines(gradebook);
    let notes = gradebook.copies.iter().zip(&gradebook.unreadable);
    for (line, (marks, unreadable)) in lines.iter_mut().skip(1).zip(notes) {
        line.extend(marks.iter().map(|mark| wrapped(mark)));
        line.extend(unreadable.iter().map(|why| wrapped(&format!("can't be read: {why}"))));
    }
    for (line, flagged) in lines.iter_mut().skip(1).zip(&gradebook.flagged) {
        line.extend(flagged.iter().map(|why| wrapped(&format!("flagged: {why}"))));
    }
    lines.concat()
}

fn student_lines(gradebook: &Gradebook) -> Vec<String> {
    let tasks = gradebook.overview.tasks.len();
    let cells = |(place, (student, identity)): (usize, (&Student, &Identity))| {
        let Identity { name, email, id } = identity.clone();
        let passed = format!("{} of {tasks}", student.passed);
        let others = cell((student.others > 0).then_some(student.others));
        let scores: Vec<_> =
            gradebook.scores[place].iter().flatten().map(Score::to_string).collect();
        let points = cell(gradebook.points.as_ref().map(|points| points[place]));
        let (hints, minutes) = (student.hints.to_string(), cell(student.minutes));
        [name, email, id, scores.join(", "), passed, points, hints, minutes, others]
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
    ];
    lines(head, 4, gradebook.students().enumerate().map(cells))
}

/// Reasons are long, so they follow their answer in lines of their own.
fn answers(listed: &[ListedAnswer<'_>]) -> String {
    let mut contacts: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for ListedAnswer { row, student, .. } in listed {
        contacts.entry(&row.name).or_default().insert(student.contact());
    }
    let cells = |ListedAnswer { row, student, .. }: &ListedAnswer<'_>| {
        let result = if row.passed { "passed" } else { "not passed" }.to_string();
        // Only namesakes need an id, and the paths need the room.
        let id = if student.id.is_empty() { &student.email } else { &student.id };
        let id = cell((contacts[&*row.name].len() > 1).then_some(id));
        [row.from.clone(), row.name.clone(), id, row.challenge.clone(), result, work(row)]
    };
    let head = [PATH_HEAD, "name", "id", "challenge", "result", "work"];
    let mut lines = lines(head, 4, listed.iter().map(cells));
    for (line, ListedAnswer { row, .. }) in lines.iter_mut().skip(1).zip(listed) {
        let hints = row.hints.filter(|hints| *hints > 0);
        let hints = hints.map(|hints| format!("with {}", counted(hints as u64, "hint", "hints")));
        let watched = row.watched.then(|| "after viewing the solution".to_string());
        let why = (!row.passed).then(|| row.why.clone());
        line.extend(
            [why, hints, watched, row.likeness()].iter().flatten().map(|note| wrapped(note)),
        );
    }
    lines.concat()
}

/// `2 actions (par 1), 0.046 s`, `200 of 200 runs, 7 lines`, or `6 of 8 correct`.
fn work(row: &GradeRow) -> String {
    if let Some(score) = Score::of(row) {
        return score.to_string();
    }
    if let Some((storms, lines)) = row.storms.zip(row.lines) {
        let lines = counted(lines as u64, "line", "lines");
        return format!("{storms} of {TRIALS_PER_EXERCISE} runs, {lines}");
    }
    let Some((actions, par)) = row.actions.zip(row.par) else { return String::new() };
    let time = row.seconds.map(|seconds| format!(", {seconds:.3} s")).unwrap_or_default();
    format!("{} (par {par}){time}", counted(actions as u64, "action", "actions"))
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
fn printable(text: &str) -> String {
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
    use kvorum_course::listed_answers;

    use super::*;

    fn row(id: u32, file: &str) -> GradeRow {
        GradeRow {
            from: format!("Systems-Week 3-4711.zip/Alex Kim_{id}_assignsubmission_file/{file}"),
            name: "Alex Kim".to_string(),
            challenge: "one-term-two-leaders".to_string(),
            passed: true,
            actions: Some(4),
            par: Some(4),
            seconds: Some(0.5),
            ..GradeRow::default()
        }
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
        let rows = [row(101, "a"), GradeRow { same_as: "a.txt".to_string(), ..row(102, "a") }];
        let table = students(&Gradebook::of(&rows, &[], None));
        assert!(table.ends_with("\n    one-term-two-leaders: the same run as a.txt\n"), "{table}");
    }
}
