//! Builds a stream for each node, which lists its statements in the order in which it wrote them.
//!
//! A node's lines may be spread over overlapping files, and its clock may jump back or wrap around
//! at midnight. Interleaving the nodes requires that time never goes back within a stream, so these
//! problems are repaired first. For example, if `00:00:01` follows `23:59:59`, we add a day to it
//! and to every later timestamp.

use std::collections::BTreeMap;

use kvorum_trace::draining;
use kvorum_trace::format::{Role, System};

use super::{TraceMerger, overlapping_excerpts};
use crate::line_notes::{LineCorrection, LineNotes};
use crate::statement::{Fact, NameId, Statement};
use crate::timestamp::{DAY, SECOND};

/// The statements of one node, in order.
pub(super) type Stream<'a> = Vec<Statement<'a>>;

/// Groups a run's statements by node, and repairs each node's stream.
pub(super) fn split_by_node<'a>(
    statements: Vec<Statement<'a>>,
    merger: &TraceMerger<'_>,
    notes: &mut LineNotes<'a>,
) -> Vec<Stream<'a>> {
    let format = merger.format;
    let run_start = statements.iter().find_map(|statement| statement.at);
    let mut by_node_and_file: BTreeMap<NameId, BTreeMap<usize, Stream<'a>>> = BTreeMap::new();
    for statement in draining(statements) {
        let by_file = by_node_and_file.entry(statement.writer).or_default();
        by_file.entry(statement.source_line.file).or_default().push(statement);
    }

    let mut streams = Vec::new();
    for by_file in by_node_and_file.into_values() {
        let mut files = Vec::new();
        for mut file in by_file.into_values() {
            if format.system() == System::Logs {
                file = overlapping_excerpts::repair(file, format.logs_every_restart(), notes);
            }
            files.push(make_time_monotonic(file, run_start));
        }

        let mut stream = join_files(files, notes);
        retract_states_before_starts(&mut stream);
        if !format.logs_every_restart() {
            stream = mark_unlogged_restarts(stream, merger, notes);
        }
        streams.push(stream);
    }
    streams
}

/// Adjusts the timestamps of one node in one file so that they never go back. A statement without a
/// timestamp gets the previous one, and `run_start` is the fallback if the stream has none at all.
fn make_time_monotonic(stream: Stream<'_>, run_start: Option<u64>) -> Stream<'_> {
    let mut now = stream.iter().find_map(|statement| statement.at).or(run_start);
    let mut shift = 0_u64;
    let mut adjusted = Vec::with_capacity(stream.len());
    for statement in draining(stream) {
        let at = statement.at.map(|at| at.saturating_add(shift));
        let jump_back = match (now, at) {
            (Some(now), Some(at)) => now.saturating_sub(at),
            _ => 0,
        };

        if (DAY / 2..DAY).contains(&jump_back) {
            // Timestamps without a date have wrapped around at midnight.
            shift = shift.saturating_add(DAY);
            now = at.map(|at| at.saturating_add(DAY));
        } else if jump_back > SECOND {
            // The clock was reset, perhaps by a restart. Continue from the time that we've reached.
            shift = shift.saturating_add(jump_back);
            adjusted.push(Statement { at: now, fact: Fact::Gap, ..statement });
        }

        now = now.max(at);
        adjusted.push(Statement { at: now, ..statement });
    }
    adjusted
}

/// Joins one node's statements from several files, which may overlap and come in any order.
fn join_files<'a>(mut files: Vec<Stream<'a>>, notes: &mut LineNotes<'a>) -> Stream<'a> {
    if files.len() == 1 {
        files.swap_remove(0)
    } else {
        overlapping_excerpts::interleave(files, notes)
    }
}

/// Retracts a follower state that directly precedes a start by at most a second. etcd logs
/// `became follower` just before the line that shows its start, so it belongs to the new process.
fn retract_states_before_starts(stream: &mut [Statement<'_>]) {
    for index in 1..stream.len() {
        let previous = &stream[index - 1];
        let current = &stream[index];
        if matches!(current.fact, Fact::Starts { .. })
            && matches!(&previous.fact, Fact::State(state) if state.role == Some(Role::Follower))
            && current.at <= previous.at.map(|at| at.saturating_add(SECOND))
        {
            stream[index - 1].fact = Fact::Retracted;
        }
    }
}

/// Inserts a `Gap`, which keeps the checkers from comparing the states around it, wherever a node's
/// commit index decreases (as after a restart) or its term only seems to decrease.
fn mark_unlogged_restarts<'a>(
    stream: Stream<'a>,
    merger: &TraceMerger<'_>,
    notes: &mut LineNotes<'a>,
) -> Stream<'a> {
    let mut first_term = None;
    let mut last_term = 0;
    let mut last_commit_index = 0;
    let mut marked: Stream<'a> = Vec::with_capacity(stream.len());
    for statement in draining(stream) {
        if matches!(statement.fact, Fact::Starts { .. } | Fact::Stops) {
            last_commit_index = 0;
        }

        if let Fact::State(report) = &statement.fact {
            let term = report.term.unwrap_or(last_term);
            let commit_index = report.commit_index.unwrap_or(last_commit_index);

            if term < last_term {
                // A node may log term 0 before it has read its disk.
                let is_starting = term == 0;
                let is_within_error = last_term - term <= merger.format.max_term_error();
                // A line about a vote request may have the request's term.
                let is_about_request = marked.last().is_some_and(|previous| {
                    matches!(previous.fact, Fact::Receives { .. })
                        && previous.source_line.line == statement.source_line.line
                });
                // The previous test's nodes may go on printing, even if an excerpt omits that test.
                let may_be_from_other_test =
                    merger.follows_test || (merger.is_test && first_term == Some(last_term));
                if is_starting || is_within_error || is_about_request || may_be_from_other_test {
                    marked.push(Statement { fact: Fact::Gap, ..statement });
                }
            } else if commit_index < last_commit_index {
                notes.add(LineCorrection::UnloggedRestart, statement.source_line);
                marked.push(Statement { fact: Fact::Gap, ..statement });
            }
            first_term = first_term.or(report.term);
            last_term = term;
            last_commit_index = commit_index;
        }
        marked.push(statement);
    }
    marked
}
