//! The grades of a class as CSV and JSON: a row for each answer.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use crate::spreadsheet::{as_csv, cell};
use crate::submissions::Submissions;
use crate::submissions::identity::Identity;
use crate::submissions::roster::roster;
use crate::submissions::row::GradeRow;
use crate::submissions::score::Score;

/// A row of the table of answers.
#[derive(Clone, Debug)]
pub struct ListedAnswer<'r> {
    /// Its index among all rows.
    pub place: usize,
    pub row: &'r GradeRow,
    pub student: Identity,
    /// The cells of the row, or else those of its student in a list of the class.
    pub cells: &'r [String],
}

/// The rows to show, in their order. A table's row without a link is left out if its student has
/// handed in another file: a list of the class has no links at all. `columns` are the headers of
/// the rows' cells.
pub fn listed_answers<'r>(rows: &'r [GradeRow], columns: &[String]) -> Vec<ListedAnswer<'r>> {
    let file = |place: &usize| {
        let from = &*rows[*place].from;
        from.rsplit_once(':').map_or(from, |(file, _line)| file)
    };
    let mut listed = Vec::new();
    for (student, own) in roster(rows, columns) {
        let (blank, answers): (Vec<usize>, Vec<usize>) =
            own.into_iter().partition(|place| rows[*place].is_blank());
        let (entries, blank): (Vec<usize>, Vec<usize>) = blank
            .into_iter()
            .partition(|place| answers.iter().any(|answer| file(answer) != file(place)));
        listed.extend(answers.into_iter().chain(blank).map(|place| {
            let entry = entries.first().filter(|_| rows[place].cells.is_empty());
            let cells = &rows[*entry.unwrap_or(&place)].cells;
            (place, ListedAnswer { place, row: &rows[place], student: student.clone(), cells })
        }));
    }
    listed.into_iter().collect::<BTreeMap<_, _>>().into_values().collect()
}

/// The grades as CSV with a byte order mark. The columns of the submitted tables come first.
/// `email` and `id` come last, if a student has either.
pub fn grades_as_csv(rows: &[GradeRow], of: &Submissions) -> String {
    let columns = &of.columns;
    const OWN: [&str; 12] = [
        "from",
        "name",
        "challenge",
        "passed",
        "why",
        "actions",
        "par",
        "hints",
        "seconds",
        "same_as",
        "watched",
        "minutes",
    ];
    const OF_STAGES: [&str; 3] = ["stage", "storms", "lines"];
    let more = if rows.iter().any(|row| row.stage.is_some()) { OF_STAGES.len() } else { 0 };
    let has_scores = rows.iter().any(|row| Score::of(row).is_some());
    let of_sets: &[&str] = if has_scores { &["correct", "problems", "points"] } else { &[] };
    let listed = listed_answers(rows, columns);
    let ids: &[&str] = if listed.iter().any(|listing| listing.student.is_unique()) {
        &["email", "id"]
    } else {
        &[]
    };
    let own =
        OWN.iter().chain(&OF_STAGES[..more]).chain(of_sets).chain(ids).map(ToString::to_string);
    let head = columns.iter().cloned().chain(own).collect();
    let line = |ListedAnswer { row, student, cells, .. }| {
        let cells = (0..columns.len()).map(|place| cell(cells.get(place)));
        let own = [
            row.from.clone(),
            row.name.clone(),
            row.challenge.clone(),
            row.passed.to_string(),
            row.why.clone(),
            cell(row.actions),
            cell(row.par),
            cell(row.hints),
            cell(row.seconds),
            row.same_as.clone(),
            row.watched.to_string(),
            cell(row.minutes),
        ];
        let score = Score::of(row);
        let storms = row.storms.filter(|_| score.is_none());
        let of_stage = [cell(row.stage), cell(storms), cell(row.lines)].into_iter().take(more);
        let of_set = score.map(|score| {
            [score.correct.to_string(), score.problems.to_string(), score.points().to_string()]
        });
        cells
            .chain(own)
            .chain(of_stage)
            .chain(of_set.unwrap_or_default().into_iter().take(of_sets.len()))
            .chain([student.email, student.id].into_iter().take(ids.len()))
            .collect()
    };
    as_csv([head].into_iter().chain(listed.into_iter().map(line)), of.delimiter)
}

/// The grades as a JSON array. A row has `columns`, `email` and `id` only if they are not empty.
pub fn grades_as_json(rows: &[GradeRow], of: &Submissions) -> Value {
    let object = |ListedAnswer { row, student, cells, .. }| {
        let cells = of.columns.iter().zip(cells).filter(|(_, cell)| !cell.is_empty());
        let cells: Map<_, _> = cells.map(|(head, cell)| (head.clone(), json!(cell))).collect();
        let mut object = row_as_json(row);
        if !cells.is_empty() {
            object["columns"] = Value::Object(cells);
        }
        for (field, text) in [("email", student.email), ("id", student.id)] {
            if !text.is_empty() {
                object[field] = json!(text);
            }
        }
        object
    };
    listed_answers(rows, &of.columns).into_iter().map(object).collect()
}

/// A practice set borrows two of an exercise's fields, which get their proper names here.
fn row_as_json(row: &GradeRow) -> Value {
    if let Some(Value::Object(score)) = Score::of(row).map(Score::to_json) {
        let mut object = json!(GradeRow { storms: None, ..row.clone() });
        for (key, value) in score {
            object[key] = value;
        }
        object
    } else if row.is_flagged() {
        let mut object = json!(GradeRow { mistake: String::new(), ..row.clone() });
        object["flagged"] = json!(true);
        object
    } else {
        json!(row)
    }
}
