//! Differences between two states of which at least one is a program's.

use kvorum_determinism::sorted::SortedSet;
use kvorum_sim::program::ProgramValue;
use kvorum_sim::program::layout::StateLayout;

use super::{ComparedNode, MAX_ROW_ITEMS, Row, list, name, or_none, store_row};
use crate::projection::program::log_in;
use crate::view::{EntryText, MAX_EXCERPT_CHARS, NodeView, Part, excerpt, fields};

/// The maximum number of fields in one row.
const MAX_ROW_FIELDS: usize = 12;

pub(super) fn rows(one: ComparedNode, other: ComparedNode) -> Vec<Row> {
    let views = [one.view, other.view];
    let row = |what, part, words: fn(&NodeView) -> String| {
        let [one, other] = views.map(|view| or_none(view.has(part).then(|| words(view))));
        (what, one, other)
    };
    let mut rows = vec![
        ("state", one.view.status.to_string(), other.view.status.to_string()),
        row("role", Part::Role, |view| or_none(view.role)),
        row("term", Part::Term, |view| view.term.to_string()),
        row("vote", Part::Vote, |view| name(view.voted_for)),
        row("commit index", Part::Commit, |view| view.commit_index.to_string()),
    ];
    let [runs, other_runs] = views.map(|view| match (&view.program, &view.failure) {
        (None, _) => "Kvorum's Raft".to_string(),
        (_, None) => "a program".to_string(),
        (_, Some(failure)) => format!("a program that failed: {failure}"),
    });
    rows.push(("runs", runs, other_runs));
    let is_mixed = views.iter().any(|view| view.program.is_none());
    if is_mixed {
        // The entries of the two kinds have different forms.
        rows.push(row("log", Part::Log, |view| match view.log.last() {
            Some(last) => format!("ends at {} (term {})", last.index, last.term),
            None => format!("ends at {}", view.log_len),
        }));
    }
    rows.retain(|(_, one, other)| one != other);
    rows.extend(store_row(one, other));
    if !is_mixed {
        rows.extend(log_row(views));
        let is_other = |field: &str| !views.iter().any(|view| view.parts().covers(field));
        rows.extend(data_row("memory", views.map(|view| view.memory.as_ref()), &is_other));
        rows.extend(data_row("disk", views.map(saved), &|_| true));
    }
    rows
}

fn saved(view: &NodeView) -> Option<&ProgramValue> {
    view.program.as_ref()?.saved.as_ref()
}

/// The logs from the first index at which they differ.
fn log_row(views: [&NodeView; 2]) -> Option<Row> {
    // A view does not hold its program's layout.
    let paper = StateLayout::default();
    let logs = views.map(|view| {
        view.memory
            .as_ref()
            .or(saved(view))
            .and_then(|data| log_in(&paper, data))
            .unwrap_or_default()
    });
    let same = logs[0].iter().zip(logs[1]).take_while(|(one, other)| one == other).count();
    let entry = |(place, entry): (usize, &ProgramValue)| {
        let term = entry.get("term").and_then(ProgramValue::as_whole).unwrap_or_default();
        format!("{} (term {term}): {}", place + 1, EntryText::Program(entry.clone()))
    };
    let [one, other] = logs.map(|log| match log.len() {
        0 => "empty".to_string(),
        last if last == same => format!("ends at {last}"),
        last => list(
            log.iter().enumerate().skip(same).take(MAX_ROW_ITEMS).map(entry),
            (last - same) as u64,
        ),
    });
    (logs[0] != logs[1]).then_some(("log", one, other))
}

/// The wanted fields whose values differ, or the whole data if it has no fields.
fn data_row(
    what: &'static str,
    data: [Option<&ProgramValue>; 2],
    is_wanted: &dyn Fn(&str) -> bool,
) -> Option<Row> {
    let all: SortedSet<&str> =
        data.into_iter().flatten().flat_map(fields).map(|(name, _)| &**name).collect();
    let differs = |name: &&str| {
        let [one, other] = data.map(|data| data?.get(name));
        is_wanted(name) && one != other
    };
    let names: Vec<&str> = all.iter().copied().filter(differs).collect();
    let field = |data: &ProgramValue, name: &str| match data.get(name) {
        // Long lists often differ only after the part that is shown.
        Some(value @ ProgramValue::List(items)) => {
            excerpt(&format_args!("{name}: ({}) {value}", items.len()), MAX_EXCERPT_CHARS)
        }
        Some(value) => excerpt(&format_args!("{name}: {value}"), MAX_EXCERPT_CHARS),
        None => excerpt(&format_args!("{name} not set"), MAX_EXCERPT_CHARS),
    };
    let [one, other] = data.map(|data| match data {
        None => "nothing".to_string(),
        Some(data) if fields(data).is_empty() => excerpt(data, MAX_EXCERPT_CHARS),
        Some(data) => list(
            names.iter().take(MAX_ROW_FIELDS).map(|name| field(data, name)),
            names.len() as u64,
        ),
    });
    (!names.is_empty() || (all.is_empty() && data[0] != data[1])).then_some((what, one, other))
}
