//! Sorts the statements of a run by their speakers, each in its own order and with a time that never goes back.

use std::collections::BTreeMap;

use crate::Role;
use crate::readers::statement::{Fact, Name, Statement};
use crate::readers::timestamp::{DAY, SECOND};

/// The statements of each node. Unless `is_exact`, a term or a commit index that goes back is taken for a restart.
pub(super) fn streams(statements: Vec<Statement<'_>>, is_exact: bool) -> Vec<Vec<Statement<'_>>> {
    let first = statements.iter().find_map(|it| it.at);
    let mut pieces: BTreeMap<Name, BTreeMap<usize, Vec<Statement<'_>>>> = BTreeMap::new();
    for statement in statements {
        let files = pieces.entry(statement.speaker).or_default();
        files.entry(statement.place.file).or_default().push(statement);
    }
    let streams = pieces.into_values().map(|files| {
        let mut stream = join(files.into_values().map(|it| forward(it, first)).collect());
        take_back_early_states(&mut stream);
        if is_exact { stream } else { with_gaps(stream) }
    });
    streams.collect()
}

/// Gives each statement of a node's file a time, and continues the time where the clock jumps back.
fn forward(piece: Vec<Statement<'_>>, first: Option<u64>) -> Vec<Statement<'_>> {
    let (mut last, mut shift) = (piece.iter().find_map(|it| it.at).or(first), 0_u64);
    let mut all = Vec::with_capacity(piece.len());
    for statement in piece {
        let at = statement.at.map(|at| at.saturating_add(shift));
        let back = last.zip(at).map_or(0, |(last, at)| last.saturating_sub(at));
        if (DAY / 2..DAY).contains(&back) {
            // Midnight, in lines without a date.
            (shift, last) = (shift.saturating_add(DAY), at.map(|at| at.saturating_add(DAY)));
        } else if back > SECOND {
            shift = shift.saturating_add(back);
            all.push(Statement { at: last, fact: Fact::Gap, ..statement });
        }
        last = last.max(at);
        all.push(Statement { at: last, ..statement });
    }
    all
}

/// Joins the files of a node. They may be given in any order, and may overlap.
fn join(mut files: Vec<Vec<Statement<'_>>>) -> Vec<Statement<'_>> {
    if files.len() == 1 {
        return files.swap_remove(0);
    }
    files.sort_by_key(|file| file.first().map(|it| it.at));
    let mut all: Vec<_> = files.into_iter().flatten().collect();
    let mut seen = BTreeMap::new();
    all.retain(|it| *seen.entry((it.at, it.place.text)).or_insert(it.place.file) == it.place.file);
    all.sort_by_key(|it| it.at);
    all
}

/// Etcd writes `became follower` just before the line that shows its start. Retracts that state, which belongs to the
/// new process.
fn take_back_early_states(stream: &mut [Statement<'_>]) {
    let mut last_state = None;
    for next in 0..stream.len() {
        match &stream[next].fact {
            Fact::State(it) => last_state = Some(next).filter(|_| it.role == Some(Role::Follower)),
            Fact::Starts { .. } => {
                let (start, is_first) = (stream[next].at, last_state.take());
                let is_close = |it: &usize| {
                    next - it == 1 && start <= stream[*it].at.map(|at| at.saturating_add(SECOND))
                };
                if let Some(early) = is_first.filter(is_close) {
                    stream[early].fact = Fact::Nothing;
                }
            }
            _ => {}
        }
    }
}

fn with_gaps(stream: Vec<Statement<'_>>) -> Vec<Statement<'_>> {
    let (mut term, mut commit) = (0, 0);
    let mut all = Vec::with_capacity(stream.len());
    for statement in stream {
        if let Fact::State(report) = &statement.fact {
            let now = (report.term.unwrap_or(term), report.commit_index.unwrap_or(commit));
            if now.0 < term || now.1 < commit {
                all.push(Statement { fact: Fact::Gap, ..statement });
            }
            (term, commit) = now;
        }
        all.push(statement);
    }
    all
}
