//! Notices that an etcd log mixes several Raft groups, although no line has a group's label.
//!
//! Such a log would show false violations if it were checked as one cluster. We look for three
//! signs, and each leads to a different treatment.
//!
//! ```text
//! web-1 | 1 became leader at term 5           Two processes use one ID (`has_shared_id`), so each
//! web-2 | 1 became follower at term 2         process becomes a separate run.
//!
//! 10:00:00.1 1 became leader at term 5        One process uses an ID twice (`find_reused_ids`),
//! 10:00:00.4 1 became candidate at term 2     so the lines with that ID aren't checked.
//!
//! 1 became leader at term 2                   The lines conflict, which proves nothing if they may
//! 3 became leader at term 2                   be from two groups (`unchecked_copy`).
//! ```
//!
//! The first two apply only to IDs below 256. Programs assign those by counting, so every group has
//! a node 1, whereas the etcd server's IDs are hashes.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_trace::SymptomKind;
use kvorum_trace::format::Role;

use super::groups::Group;
use crate::statement::{Fact, NameId, ParsedLogs, Run, SourceLine, Statement};
use crate::timestamp::SECOND;
use crate::{LogFile, lines};

/// A hexadecimal ID with more digits than this is a hash, like those of the etcd server.
pub(super) const MAX_SHORT_ID_LEN: usize = 12;

/// Text that the etcd server prints, but its Raft library doesn't: the names of two of its
/// packages, its name in a system log, and the level column of its older logger.
const ETCD_SERVER_MARKS: [&str; 4] = ["etcdserver", "etcdmain", " etcd[", " I | "];

/// The program that runs etcd's Raft library.
#[derive(Clone, Copy)]
pub(crate) enum Embedder {
    /// It has only one group.
    EtcdServer,
    Other,
}

impl Embedder {
    pub(crate) fn detect(files: &[LogFile<'_>]) -> Self {
        let has_mark = |mark: &&str| files.iter().any(|file| file.text.contains(mark));
        if ETCD_SERVER_MARKS.iter().any(has_mark) { Self::EtcdServer } else { Self::Other }
    }

    /// Whether the node with this ID may belong to one of several groups.
    fn may_have_other_groups(self, id: &str) -> bool {
        match self {
            // The server hashes its IDs, so one such as `3` or `1001` is another program's.
            Self::EtcdServer => {
                id.len() <= MAX_SHORT_ID_LEN && id.starts_with(|c: char| c.is_ascii_digit())
            }
            Self::Other => true,
        }
    }
}

/// Returns a line's container or host. A time or a level may be in the same column, so the name
/// must contain a lowercase letter.
pub(super) fn host_or_container(source_line: SourceLine<'_>) -> Option<&str> {
    lines::source_in_prefix(source_line.text).filter(|name| name.contains(char::is_lowercase))
}

/// Whether two processes log as the same node, as when each of two Raft groups has a node 1.
pub(super) fn has_shared_id(logs: &ParsedLogs<'_>) -> bool {
    let states_term = |statement: &&Statement<'_>| statement.fact.term().is_some();
    let mut previous_by_writer = BTreeMap::new();
    logs.statements().filter(states_term).any(|statement| {
        let previous = previous_by_writer.insert(statement.writer, statement);
        has_id_below_256(statement.writer, logs)
            && previous.is_some_and(|previous| is_from_other_process(previous, statement))
    })
}

/// Whether two consecutive lines that give one node ID's term come from different processes.
fn is_from_other_process(previous: &Statement<'_>, next: &Statement<'_>) -> bool {
    let hosts = host_or_container(previous.source_line).zip(host_or_container(next.source_line));
    if hosts.is_some_and(|(previous_host, next_host)| previous_host != next_host) {
        return true;
    }

    // One node may have several files, so a new file counts only if the term goes back.
    previous.source_line.file != next.source_line.file && next.fact.term() < previous.fact.term()
}

/// If several Raft groups in one process use the same node ID, keeps that ID's lines for display
/// only. They can't be checked, because nothing shows which line belongs to which group.
pub(super) fn skip_checks_for_reused_ids(logs: &mut ParsedLogs<'_>) {
    let reused_ids = find_reused_ids(logs);
    let statements = logs.runs.iter_mut().flat_map(|run| &mut run.statements);
    for statement in statements.filter(|statement| reused_ids.contains(&statement.writer)) {
        statement.fact = without_raft_state(&statement.fact);
    }
}

/// Finds the node IDs that several Raft groups in one process use, as when each has a node 1. Such
/// an ID seems to go from leader to candidate within a second, without stepping down in between.
fn find_reused_ids(logs: &ParsedLogs<'_>) -> BTreeSet<NameId> {
    let mut last_roles = BTreeMap::new();
    let mut reused_ids = BTreeSet::new();
    for statement in logs.statements() {
        let (Fact::State(report), Some(at)) = (&statement.fact, statement.at) else { continue };
        let Some(role) = report.role else { continue };
        if let Some((Role::Leader, led_at)) = last_roles.insert(statement.writer, (role, at))
            && matches!(role, Role::Candidate | Role::PreCandidate)
            && (led_at..=led_at + SECOND).contains(&at)
            && has_id_below_256(statement.writer, logs)
        {
            reused_ids.insert(statement.writer);
        }
    }
    reused_ids
}

/// If a run may mix several groups, returns a copy whose lines are displayed but not checked. The
/// caller falls back on it if the run turns out to violate a property.
pub(crate) fn unchecked_copy<'a>(
    run: &Run<'a>,
    names: &[String],
    embedder: Embedder,
) -> Option<Run<'a>> {
    let may_be_from_any_group = |statement: &Statement<'_>| {
        statement.fact.term().is_some()
            && embedder.may_have_other_groups(&names[statement.writer as usize])
            && Group::find(statement.source_line.text).is_none()
    };
    if !run.statements.iter().any(may_be_from_any_group) {
        return None;
    }

    let copy = |statement: &Statement<'a>| Statement {
        fact: without_raft_state(&statement.fact),
        ..*statement
    };
    let statements = run.statements.iter().map(copy).collect();
    Some(Run { statements, cluster: run.cluster.clone(), ..Run::default() })
}

/// Keeps a fact's text for the event log, and drops what it says about a node's state.
fn without_raft_state(fact: &Fact) -> Fact {
    match fact {
        Fact::Prints(words) => Fact::symptom(SymptomKind::UnclearWriter, None, words),
        Fact::Symptom(line) => Fact::symptom(SymptomKind::UnclearWriter, None, &line.text),
        _ => Fact::Retracted,
    }
}

/// Whether the ID was probably assigned by counting, so that other Raft groups may use it too.
fn has_id_below_256(node: NameId, logs: &ParsedLogs<'_>) -> bool {
    logs.names[node as usize].parse::<u8>().is_ok()
}
