//! Records why each node has its log entries and its commit index.
//!
//! The causes follow an entry through Raft. A client's request explains the leader's entry, which
//! explains the followers' copies. Their acknowledgments explain the leader's commit, which in turn
//! explains the followers' commits.

use std::rc::Rc;
use std::sync::Arc;

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::store::{Command, Key};
use kvorum_raft::{Index, NodeId, Note};
use kvorum_sim::cluster::{Action, FactKind, RaftChange};

use super::election::Elections;
use super::requests::Requests;
use super::{Arrival, Event, note_detail, unseen_cause};
use crate::bounded::keep_highest;
use crate::cluster::events::parse_action;
use crate::cluster::member::Member;
use crate::format::message::{Entry, Kind};

/// How many of a node's latest entries, commits, and acknowledgments per follower are remembered.
const MAX_RECORDS: usize = 256;

#[derive(Clone, Debug, Default)]
pub(super) struct Entries {
    nodes: SortedMap<NodeId, LogCauses>,
}

/// The causes of one node's log, keyed by log index.
#[derive(Clone, Debug, Default)]
struct LogCauses {
    entries: SortedMap<u64, KnownEntry>,
    /// The event that advanced the commit index to each of its values.
    commits: SortedMap<u64, CauseRef>,
    /// The acknowledgments that the node received from each follower as the leader of `acks_term`.
    acks: SortedMap<NodeId, SortedMap<u64, CauseRef>>,
    acks_term: u64,
}

#[derive(Clone, Debug)]
struct KnownEntry {
    term: u64,
    /// The entry's write, if known.
    command: Option<Rc<Command>>,
    cause: CauseRef,
}

impl Entries {
    /// Records a cause for every acknowledgment, entry, and commit that `event` revealed.
    pub(super) fn record_event(
        &mut self,
        event: &Event<'_>,
        arrival: Option<&Arrival<'_>>,
        elections: &Elections,
        requests: &mut Requests,
    ) {
        if let Some(arrival) = arrival {
            self.record_ack(event, arrival);
        }

        for (&id, member) in &event.cluster.members {
            let log = self.nodes.or_default(id);
            let new_entries = log.unexplained_entries(member);
            log.forget_lost_state(member);

            // A leader's entries come from clients, and a follower's come from its leader.
            let explained = if member.is_leader() {
                let mut explain = |entry| explain_proposal(event, id, entry, elections, requests);
                new_entries.iter().map(|entry| (entry.index, explain(entry))).collect()
            } else {
                self.explain_replication(event, id, &new_entries)
            };
            let log = self.nodes.or_default(id);
            for (index, entry) in explained {
                insert_bounded(&mut log.entries, index, entry);
            }

            if let Some(commit_index) = Index::new(member.commit_index)
                && !log.commits.contains_key(&commit_index.get())
            {
                self.record_commit(event, id, member, commit_index, arrival);
            }
        }
    }

    pub(super) fn entry_cause(&self, node: NodeId, index: u64) -> Option<CauseRef> {
        Some(self.nodes.get(&node)?.entries.get(&index)?.cause.clone())
    }

    /// Returns the event in which `node` learned that the entry at `index` is committed.
    pub(super) fn commit_cause(&self, node: NodeId, index: u64) -> Option<CauseRef> {
        first_covering(&self.nodes.get(&node)?.commits, Index::new(index)?.get())
    }

    /// Returns the voters' acknowledgments of the entry at `index`, and the leader's own copy. If
    /// these don't form a majority, the result includes a placeholder for the rest.
    pub(super) fn known_copies(
        &self,
        event: &Event<'_>,
        leader: NodeId,
        index: u64,
    ) -> Vec<CauseRef> {
        let followers = self.nodes.get(&leader).into_iter().flat_map(|log| &log.acks);
        let voters = followers.filter(|(follower, _)| !event.cluster.is_learner(**follower));
        let mut causes: Vec<CauseRef> =
            voters.filter_map(|(_, acks)| first_covering(acks, index)).collect();

        let copies_including_leader = causes.len() + 1;
        if !event.is_majority(copies_including_leader) {
            causes.push(unseen_cause(format!("that a majority has entry {index}")));
        }
        causes.extend(self.entry_cause(leader, index));
        causes
    }

    /// Finds the last write to `key` that `node` knows is committed. Returns the events in which
    /// the node got the entry and learned of the commit.
    pub(super) fn last_committed_write(&self, node: NodeId, key: &Key) -> Option<[CauseRef; 2]> {
        let log = self.nodes.get(&node)?;
        let (commit_index, _) = log.commits.last_key_value()?;
        let (index, entry) = log.entries.range(..=commit_index).rev().find(|(_, entry)| {
            entry.command.as_ref().is_some_and(|command| command.change_to(key).is_some())
        })?;
        Some([entry.cause.clone(), first_covering(&log.commits, *index)?])
    }

    /// Explains why `key` has `value` on `node`, by creating an event in which the node applies the
    /// last entry that writes that value.
    pub(super) fn value_cause(&self, node: NodeId, key: &str, value: &str) -> Option<CauseRef> {
        let writes_value = |command: &Rc<Command>| {
            command.changes().any(|(changed, new)| {
                changed.as_str() == key && new.is_some_and(|new| new.as_str() == value)
            })
        };
        let mut newest_first = self.nodes.get(&node)?.entries.iter().rev();
        let (&index, entry) =
            newest_first.find(|(_, entry)| entry.command.as_ref().is_some_and(writes_value))?;

        let commit = self.commit_cause(node, index).unwrap_or_else(|| unseen_commit(node, index));
        let causes = vec![entry.cause.clone(), commit];

        // We never see an entry being applied, so place that right after its last cause.
        let last_cause = causes.iter().max_by_key(|cause| cause.number)?;
        let number = last_cause.number + 1;
        let position = last_cause.position;
        let command = entry.command.clone();
        let detail = CausalDetail::Executed { node, index: Index::new(index)?, command };
        Some(Rc::new(CausalEvent { number, position, detail, kind: CauseKind::Server, causes }))
    }

    /// Records an acknowledgment if `arrival` tells a leader that a follower has more of its log.
    fn record_ack(&mut self, event: &Event<'_>, arrival: &Arrival<'_>) {
        let &Arrival { from, to, message, ref causes } = arrival;
        if message.kind != Kind::AppResp || message.reject {
            return;
        }
        let Some(leader) = event.cluster.members.get(&to) else { return };
        if !leader.is_leader() {
            return;
        }
        let Some(last) = Index::new(message.index) else { return };

        // Acknowledgments from another term may refer to entries that have since been replaced.
        let log = self.nodes.or_default(to);
        if log.acks_term != leader.term {
            log.acks_term = leader.term;
            log.acks.clear();
        }

        let acks = log.acks.or_default(from);
        if first_covering(acks, last.get()).is_none() {
            let detail = CausalDetail::Acknowledged { by: to, from, last };
            insert_bounded(acks, last.get(), event.add(detail, causes.content.clone()));
        }
    }

    /// Explains a follower's new entries, and returns them with their indexes. We learn of them
    /// when the follower acknowledges them, so they came from the node that it's responding to.
    fn explain_replication(
        &self,
        event: &Event<'_>,
        follower: NodeId,
        new_entries: &[&Arc<Entry>],
    ) -> Vec<(u64, KnownEntry)> {
        let index_of = |entry: &&Arc<Entry>| Index::new(entry.index);
        let Some(first) = new_entries.first().and_then(index_of) else { return Vec::new() };
        let Some(last) = new_entries.last().and_then(index_of) else { return Vec::new() };
        let leader = event.recipient_of_message_from(follower);

        let mut explained = Vec::new();
        for entry in new_entries {
            let leader_copy =
                leader.and_then(|leader| self.nodes.get(&leader)?.entries.get(&entry.index));
            let known = match (leader, leader_copy) {
                (Some(from), Some(original)) if original.term == entry.term => {
                    let detail = note_detail(follower, &Note::Appended { from, first, last });
                    KnownEntry {
                        cause: event.add(detail, [original.cause.clone()]),
                        ..original.clone()
                    }
                }
                _ => entry_of_unknown_origin(event, follower, entry),
            };
            explained.push((entry.index, known));
        }
        explained
    }

    fn record_commit(
        &mut self,
        event: &Event<'_>,
        node: NodeId,
        member: &Member,
        index: Index,
        arrival: Option<&Arrival<'_>>,
    ) {
        let causes = if member.is_leader() {
            self.known_copies(event, node, index.get())
        } else {
            // Credit the message that just arrived, or else the commit on the follower's leader.
            let from_message = arrival
                .filter(|arrival| arrival.to == node)
                .and_then(|arrival| arrival.causes.content.clone());
            let leader_commit = || self.commit_cause(member.leader?, index.get());
            let not_seen = || unseen_commit(node, index.get());
            vec![from_message.or_else(leader_commit).unwrap_or_else(not_seen)]
        };

        let is_commit = |fact: &FactKind| {
            matches!(
                fact,
                FactKind::Server(_, Note::Committed { .. } | Note::LearnedCommit { .. })
                    | FactKind::Shifted(_, RaftChange::Committed { .. })
            )
        };
        // Quote the event log's line about the commit if it has one.
        let state = format!("has committed entry {index}");
        let commit = event.add_fact_or_state(node, is_commit, &state, causes);
        insert_bounded(&mut self.nodes.or_default(node).commits, index.get(), commit);
    }
}

impl LogCauses {
    /// Returns the entries at the end of the node's log that don't have a cause yet, oldest first.
    fn unexplained_entries<'a>(&self, member: &'a Member) -> Vec<&'a Arc<Entry>> {
        let is_new = |entry: &&Arc<Entry>| {
            self.entries.get(&entry.index).is_none_or(|known| known.term != entry.term)
        };
        let mut new_entries: Vec<_> = member.log.entries().rev().take_while(is_new).collect();
        new_entries.reverse();
        new_entries
    }

    /// Forgets the causes of entries and commits that the node no longer has.
    fn forget_lost_state(&mut self, member: &Member) {
        let last_index = member.log.entries().next_back().map_or(0, |entry| entry.index);
        remove_after(&mut self.entries, last_index);
        remove_after(&mut self.commits, member.commit_index);
    }
}

/// Explains a new entry in a leader's log with a client's request, or with the leader's election if
/// it's a no-op entry.
fn explain_proposal(
    event: &Event<'_>,
    leader: NodeId,
    entry: &Entry,
    elections: &Elections,
    requests: &mut Requests,
) -> KnownEntry {
    let Entry { index, term, .. } = *entry;
    let proposes_entry = |note: &&Note| match note {
        Note::Proposed { position, .. } => position.index.get() == index,
        _ => false,
    };
    let Some(note) = event.notes(leader).find(proposes_entry) else {
        return entry_of_unknown_origin(event, leader, entry);
    };

    let is_noop = matches!(note, Note::Proposed { noop: true, .. });
    // A request that we didn't see leaves only the entry's text to go by.
    let (origin, command) = match requests.record_append(event, leader, index) {
        Some((request, command)) => (Some(request), command),
        None if is_noop => (elections.role_cause(leader), None),
        None => (None, parse_command(entry)),
    };
    let origin =
        origin.unwrap_or_else(|| unseen_cause(format!("the request that led to entry {index}")));
    KnownEntry { term, command, cause: event.add(note_detail(leader, note), [origin]) }
}

/// Adds an event saying that `node` has `entry`, although the trace doesn't show how it got there.
fn entry_of_unknown_origin(event: &Event<'_>, node: NodeId, entry: &Entry) -> KnownEntry {
    let Entry { index, term, .. } = *entry;
    let origin = unseen_cause(format!("how {node} got entry {index}"));
    let cause = event.add_state(node, &format!("has entry {index} of term {term}"), [origin]);
    KnownEntry { term, command: parse_command(entry), cause }
}

fn unseen_commit(node: NodeId, index: u64) -> CauseRef {
    unseen_cause(format!("how {node} learned that entry {index} is committed"))
}

/// Parses an entry's text, and returns its command if it's a write.
fn parse_command(entry: &Entry) -> Option<Rc<Command>> {
    match parse_action(&entry.what)? {
        Action::Request { operation, .. } => operation.command().cloned().map(Rc::new),
        _ => None,
    }
}

/// Returns the first commit or acknowledgment that covers `index`. Each one covers its own index
/// and all earlier ones.
fn first_covering(by_index: &SortedMap<u64, CauseRef>, index: u64) -> Option<CauseRef> {
    by_index.range(index..).next().map(|(_, cause)| cause.clone())
}

/// Inserts `record`, and drops the lowest indexes if there are more than `MAX_RECORDS`.
fn insert_bounded<T>(by_index: &mut SortedMap<u64, T>, index: u64, record: T) {
    by_index.insert(index, record);
    keep_highest(by_index, MAX_RECORDS);
}

fn remove_after<T>(by_index: &mut SortedMap<u64, T>, index: u64) {
    if let Some(next) = index.checked_add(1) {
        by_index.split_off(&next);
    }
}
