//! The causes of entries and commit indexes.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use kvorum_determinism::bounded::keep_last;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef};
use kvorum_playground::view::CauseKind;
use kvorum_raft::store::{Command, Key};
use kvorum_raft::{Index, NodeId, Note};
use kvorum_sim::cluster::{Action, FactKind, Operation, RaftChange};

use super::election::Elections;
use super::requests::Requests;
use super::{Arrival, Event, note_detail, unseen};
use crate::cluster::events::action_of;
use crate::cluster::member::Member;
use crate::format::message::{Entry, Kind};

/// How many of a node's latest entries, commit indexes and acknowledgments are kept.
const MAX_NOTES: usize = 256;

/// The notes of all nodes.
#[derive(Clone, Debug, Default)]
pub(super) struct Entries {
    nodes: BTreeMap<NodeId, Notes>,
}

/// The known state of a node's log, each part with its cause.
#[derive(Clone, Debug, Default)]
struct Notes {
    entries: BTreeMap<u64, EntryNote>,
    /// The node's commit indexes so far.
    commits: BTreeMap<u64, CauseRef>,
    /// As a leader: its term, and up to which entries each follower has acknowledged its log.
    acknowledged: (u64, BTreeMap<NodeId, BTreeMap<u64, CauseRef>>),
}

#[derive(Clone, Debug)]
struct EntryNote {
    term: u64,
    /// The entry's write, if known.
    command: Option<Rc<Command>>,
    why: CauseRef,
}

impl Entries {
    pub(super) fn take(
        &mut self,
        event: &Event<'_>,
        arrival: Option<&Arrival<'_>>,
        elections: &Elections,
        requests: &mut Requests,
    ) {
        if let Some(arrival) = arrival {
            self.acknowledges(event, arrival);
        }
        for (&id, member) in &event.cluster.members {
            let new = self.nodes.entry(id).or_default().sync_with(member);
            let new = if member.is_leader() {
                new.iter().map(|entry| proposed(event, id, entry, elections, requests)).collect()
            } else {
                self.appended(event, id, &new)
            };
            let notes = self.nodes.entry(id).or_default();
            for (index, note) in new {
                keep(&mut notes.entries, index, note);
            }
            if let Some(last) = Index::new(member.commit_index)
                && !notes.commits.contains_key(&last.get())
            {
                self.commits(event, (id, member), last, arrival);
            }
        }
    }

    pub(super) fn entry(&self, node: NodeId, index: u64) -> Option<CauseRef> {
        Some(self.nodes.get(&node)?.entries.get(&index)?.why.clone())
    }

    /// How a node came to know that this entry is committed.
    pub(super) fn commit(&self, node: NodeId, index: u64) -> Option<CauseRef> {
        covering(&self.nodes.get(&node)?.commits, Index::new(index)?.get())
    }

    /// The copies of an entry that a leader knows of: its own, and those that were acknowledged.
    pub(super) fn copies(&self, event: &Event<'_>, leader: NodeId, index: u64) -> Vec<CauseRef> {
        let followers = self.nodes.get(&leader).into_iter().flat_map(|notes| &notes.acknowledged.1);
        let voters = followers.filter(|(follower, _)| !event.cluster.is_learner(**follower));
        let mut causes: Vec<CauseRef> =
            voters.filter_map(|(_, all)| covering(all, index)).collect();
        if !event.is_majority(causes.len() + 1) {
            causes.push(unseen(format!("that a majority has entry {index}")));
        }
        causes.extend(self.entry(leader, index));
        causes
    }

    /// The last entry on a key that a node knows to be committed, and how it knows that.
    pub(super) fn last_write(&self, node: NodeId, key: &Key) -> Option<[CauseRef; 2]> {
        let notes = self.nodes.get(&node)?;
        let mut committed = notes.entries.range(..=notes.commits.last_key_value()?.0).rev();
        let is_meant = |command: &Rc<Command>| command.key() == key;
        let (index, note) =
            committed.find(|(_, note)| note.command.as_ref().is_some_and(is_meant))?;
        Some([note.why.clone(), covering(&notes.commits, *index)?])
    }

    /// The execution of the last entry that gives a key the value that the node's store has.
    pub(super) fn execution(&self, node: NodeId, key: &str, value: &str) -> Option<CauseRef> {
        let writes = |command: &Rc<Command>| match &**command {
            Command::Set { value: new, .. } | Command::Cas { new, .. } => {
                (command.key().as_str(), new.as_str()) == (key, value)
            }
            Command::Delete { .. } => false,
        };
        let mut entries = self.nodes.get(&node)?.entries.iter().rev();
        let (&index, note) = entries.find(|(_, note)| note.command.as_ref().is_some_and(writes))?;
        let not_seen = || unseen(format!("how {node} learned that entry {index} is committed"));
        let causes = vec![note.why.clone(), self.commit(node, index).unwrap_or_else(not_seen)];
        // The execution itself is never seen: it follows its last cause.
        let last = causes.iter().max_by_key(|why| why.number)?;
        let (number, position) = (last.number + 1, last.position);
        let (index, command) = (Index::new(index)?, note.command.clone());
        let detail = CausalDetail::Executed { node, index, command };
        Some(Rc::new(CausalEvent { number, position, detail, kind: CauseKind::Server, causes }))
    }

    /// Records the acknowledgment, if this message shows a leader that a follower has more of its
    /// log.
    fn acknowledges(&mut self, event: &Event<'_>, arrival: &Arrival<'_>) {
        let &Arrival { from, to: by, message, ref carried } = arrival;
        let leader = event.cluster.members.get(&by).filter(|member| member.is_leader());
        if message.kind != Kind::AppResp || message.reject {
            return;
        }
        let (Some(leader), Some(last)) = (leader, Index::new(message.index)) else { return };
        let (term, followers) = &mut self.nodes.entry(by).or_default().acknowledged;
        if std::mem::replace(term, leader.term) != leader.term {
            followers.clear();
        }
        let all = followers.entry(from).or_default();
        if covering(all, last.get()).is_none() {
            let why =
                event.add(CausalDetail::Acknowledged { by, from, last }, carried.main.clone());
            keep(all, last.get(), why);
        }
    }

    /// The notes of entries that a follower has acknowledged with this event.
    fn appended(
        &self,
        event: &Event<'_>,
        node: NodeId,
        new: &[&Arc<Entry>],
    ) -> Vec<(u64, EntryNote)> {
        let ends = [new.first(), new.last()].map(|entry| Index::new(entry?.index));
        let [Some(first), Some(last)] = ends else { return Vec::new() };
        let leader = event.receiver(node);
        let note = |entry: &&Arc<Entry>| {
            let sent = leader
                .and_then(|from| Some((from, self.nodes.get(&from)?.entries.get(&entry.index)?)));
            let note = match sent.filter(|(_, sent)| sent.term == entry.term) {
                Some((from, sent)) => {
                    let detail = note_detail(node, &Note::Appended { from, first, last });
                    EntryNote { why: event.add(detail, [sent.why.clone()]), ..sent.clone() }
                }
                None => unexplained(event, node, entry),
            };
            (entry.index, note)
        };
        new.iter().map(note).collect()
    }

    /// Records a node's new commit index.
    fn commits(
        &mut self,
        event: &Event<'_>,
        (node, member): (NodeId, &Member),
        last: Index,
        arrival: Option<&Arrival<'_>>,
    ) {
        let causes = if member.is_leader() {
            self.copies(event, node, last.get())
        } else {
            let carried = arrival
                .filter(|arrival| arrival.to == node)
                .and_then(|arrival| arrival.carried.main.clone());
            let not_seen = || unseen(format!("how {node} learned that entry {last} is committed"));
            let leaders = || self.commit(member.leader?, last.get());
            vec![carried.or_else(leaders).unwrap_or_else(not_seen)]
        };
        let is_it = |what: &FactKind| {
            matches!(
                what,
                FactKind::Server(_, Note::Committed { .. } | Note::LearnedCommit { .. })
                    | FactKind::Shifted(_, RaftChange::Committed { .. })
            )
        };
        let why =
            event.add_fact_or_state(node, is_it, &format!("has committed entry {last}"), causes);
        keep(&mut self.nodes.entry(node).or_default().commits, last.get(), why);
    }
}

impl Notes {
    /// Forgets entries and commits that the node no longer has. Returns its entries without a note,
    /// oldest first.
    fn sync_with<'a>(&mut self, member: &'a Member) -> Vec<&'a Arc<Entry>> {
        let is_new = |entry: &&Arc<Entry>| {
            self.entries.get(&entry.index).is_none_or(|known| known.term != entry.term)
        };
        let mut new: Vec<_> = member.log.entries().rev().take_while(is_new).collect();
        new.reverse();
        let last = member.log.entries().next_back().map_or(0, |entry| entry.index);
        forget_after(&mut self.entries, last);
        forget_after(&mut self.commits, member.commit_index);
        new
    }
}

/// The note of an entry that a leader sends for the first time.
fn proposed(
    event: &Event<'_>,
    leader: NodeId,
    entry: &Entry,
    elections: &Elections,
    requests: &mut Requests,
) -> (u64, EntryNote) {
    let Entry { index, term, .. } = *entry;
    let is_it = |note: &&Note| match note {
        Note::Proposed { position, .. } => position.index.get() == index,
        _ => false,
    };
    let Some(note) = event.notes(leader).find(is_it) else {
        return (index, unexplained(event, leader, entry));
    };
    let (cause, command) = match requests.appended(event, leader, index) {
        Some((sent, command)) => (Some(sent), command),
        None if matches!(note, Note::Proposed { noop: true, .. }) => (elections.role(leader), None),
        None => (None, command_in(entry)),
    };
    let cause = cause.unwrap_or_else(|| unseen(format!("the request that led to entry {index}")));
    (index, EntryNote { term, command, why: event.add(note_detail(leader, note), [cause]) })
}

/// The note for an entry whose arrival at the node was not observed.
fn unexplained(event: &Event<'_>, node: NodeId, entry: &Entry) -> EntryNote {
    let Entry { index, term, .. } = *entry;
    let cause = unseen(format!("how {node} got entry {index}"));
    let why = event.add_state(node, &format!("has entry {index} of term {term}"), [cause]);
    EntryNote { term, command: command_in(entry), why }
}

/// Parses the write from an entry's text.
fn command_in(entry: &Entry) -> Option<Rc<Command>> {
    match action_of(&entry.what)? {
        Action::Request { operation: Operation::Write(command), .. } => Some(Rc::new(command)),
        _ => None,
    }
}

/// The first cause that is about this index or a later one.
fn covering(all: &BTreeMap<u64, CauseRef>, index: u64) -> Option<CauseRef> {
    all.range(index..).next().map(|(_, why)| why.clone())
}

fn keep<T>(all: &mut BTreeMap<u64, T>, index: u64, note: T) {
    all.insert(index, note);
    keep_last(all, MAX_NOTES);
}

fn forget_after<T>(all: &mut BTreeMap<u64, T>, index: u64) {
    while all.last_key_value().is_some_and(|(last, _)| *last > index) {
        all.pop_last();
    }
}
