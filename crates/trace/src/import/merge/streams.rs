//! Sorts the statements of a run by their speakers, each in its own order and with a time that
//! never goes back.

use std::collections::BTreeMap;

use super::overlapping_excerpts;
use crate::draining::draining;
use crate::format::{Role, System};
use crate::import::formats::Format;
use crate::import::line_notes::{LineNotes, Treatment};
use crate::import::statement::{Fact, Name, Statement};
use crate::import::timestamp::{DAY, SECOND};

/// The statements of each node. Unless the format is exact, a term or a commit index that goes back
/// is taken for a restart.
pub(super) fn streams<'a>(
    statements: Vec<Statement<'a>>,
    format: &Format,
    notes: &mut LineNotes<'a>,
) -> Vec<Vec<Statement<'a>>> {
    let (is_exact, is_log) = (format.is_exact(), format.system() == System::Logs);
    let first = statements.iter().find_map(|statement| statement.at);
    let mut pieces: BTreeMap<Name, BTreeMap<usize, Vec<Statement<'_>>>> = BTreeMap::new();
    for statement in draining(statements) {
        let files = pieces.entry(statement.speaker).or_default();
        files.entry(statement.place.file).or_default().push(statement);
    }
    let streams = pieces.into_values().map(|files| {
        let repaired = |piece| {
            if is_log { overlapping_excerpts::repair(piece, is_exact, notes) } else { piece }
        };
        let files = files.into_values().map(repaired).map(|piece| forward(piece, first)).collect();
        let mut stream = join(files, notes);
        take_back_early_states(&mut stream);
        if is_exact { stream } else { with_gaps(stream) }
    });
    streams.collect()
}

/// Gives each statement of a node's file a time, and continues the time where the clock jumps back.
fn forward(piece: Vec<Statement<'_>>, first: Option<u64>) -> Vec<Statement<'_>> {
    let (mut last, mut shift) = (piece.iter().find_map(|statement| statement.at).or(first), 0_u64);
    let mut all = Vec::with_capacity(piece.len());
    for statement in draining(piece) {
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
fn join<'a>(mut files: Vec<Vec<Statement<'a>>>, notes: &mut LineNotes<'a>) -> Vec<Statement<'a>> {
    if files.len() == 1 {
        return files.swap_remove(0);
    }
    files.sort_by_key(|file| file.first().map(|statement| statement.at));
    let mut all: Vec<_> = files.into_iter().flat_map(draining).collect();
    let mut seen = BTreeMap::new();
    all.retain(|statement| {
        let is_first =
            *seen.entry((statement.at, statement.place.text)).or_insert(statement.place.file)
                == statement.place.file;
        if !is_first {
            notes.add(Treatment::Repeated, statement.place);
        }
        is_first
    });
    all.sort_by_key(|statement| statement.at);
    all
}

/// Etcd writes `became follower` just before the line that shows its start. Retracts that state,
/// which belongs to the new process.
fn take_back_early_states(stream: &mut [Statement<'_>]) {
    let mut last_state = None;
    for next in 0..stream.len() {
        match &stream[next].fact {
            Fact::State(state) => {
                last_state = Some(next).filter(|_| state.role == Some(Role::Follower))
            }
            Fact::Starts { .. } => {
                let (start, is_first) = (stream[next].at, last_state.take());
                let is_close = |place: &usize| {
                    next - place == 1
                        && start <= stream[*place].at.map(|at| at.saturating_add(SECOND))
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
    for statement in draining(stream) {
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
