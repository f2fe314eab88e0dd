//! The causes of log entries, acknowledgments, commits and snapshots.

use std::rc::Rc;

use kvorum_raft::{AppendResult, Envelope, Index, Message, Node, NodeId, Note, Rule, count};
use kvorum_sim::cluster::{Body, Endpoint};

use super::from_keyframe::earlier_keys;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::{EntryCause, first_covering};
use super::replay::{CausalReplay, Event, Trigger};

impl CausalReplay {
    /// Counts a granted pre-vote, or adds an event if this message reports a follower's progress to its leader. Call it
    /// before the message's consequences are added.
    pub(super) fn look_at_acknowledgment(&mut self, event: &Event) {
        let Trigger::Mail {
            to: Endpoint::Node(by), body: Body::Raft(envelope), waits: false, ..
        } = &event.trigger
        else {
            return;
        };
        let (Some(sent), Some(notes)) = (&event.sent_message, self.servers.get_mut(by)) else {
            return;
        };
        let Envelope { from, term, ref message, .. } = *envelope;
        let last = match message {
            Message::PreVoteResponse { vote_granted: true } if notes.role.asks_for_pre_votes() => {
                notes.grants.extend(sent.main.clone());
                return;
            }
            Message::AppendEntriesResponse {
                result: AppendResult::Matched { match_index },
                ..
            } => *match_index,
            Message::InstallSnapshotResponse { last, installed: true, .. } => Some(last.index),
            _ => None,
        };
        let Some(last) = last.filter(|_| notes.leads && notes.term.0 == term) else { return };
        let known = notes.acks.get(&from).and_then(|acks| acks.last());
        if known.is_none_or(|(known, _)| *known < last) {
            let detail = CausalDetail::Acknowledged { by: *by, from, last };
            let why = self.record_event(detail, event.causes(), false);
            self.update(*by, |notes| notes.acks.entry(from).or_default().push((last, why)));
        }
    }

    /// A leader appends an entry to its log: for a client, or at the start of its term.
    pub(super) fn add_proposal(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        index: Index,
    ) -> CauseRef {
        let noop = matches!(note, Note::Proposed { noop: true, .. });
        let leads = self.servers.get(&id).map(|notes| Rc::clone(&notes.role));
        let causes = if noop { Vec::from_iter(leads) } else { event.causes() };
        let why = self.record_note(event, id, note, causes);
        if let Some(entry) = self.node(id).and_then(|node| node.log().get(index)) {
            let entry = EntryCause::new(entry, &why);
            self.update(id, |notes| notes.add(index, entry));
        }
        why
    }

    /// A follower appends entries of its leader: each is caused by the leader's own entry and by
    /// its sending.
    pub(super) fn add_entries(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        (first, last): (Index, Index),
    ) -> CauseRef {
        let Some(sent) = &event.sent_message else {
            return self.record_note(event, id, note, Vec::new());
        };
        // Without the consistency check they may have been appended at other indexes than they were
        // sent for: the last one sent is the last one appended.
        let indexes = (first.get()..=last.get()).rev().filter_map(Index::new);
        let places: Vec<(Index, &EntryCause)> = indexes.zip(sent.entries.iter().rev()).collect();
        let mut latest = None;
        for (index, entry) in places.into_iter().rev() {
            let sending = sent.main.iter().filter(|why| why.number > entry.why.number);
            let causes = sending.chain([&entry.why]).cloned().collect();
            let why = self.record_note(event, id, note.clone(), causes);
            let entry = EntryCause { why: Rc::clone(&why), ..entry.clone() };
            self.update(id, |notes| notes.add(index, entry));
            latest = Some(why);
        }
        latest.unwrap_or_else(|| self.record_note(event, id, note, Vec::new()))
    }

    /// A node has its log on disk up to `last`.
    pub(super) fn add_fsync(
        &mut self,
        event: &mut Event,
        id: NodeId,
        note: Note,
        last: Option<Index>,
    ) -> CauseRef {
        let entry = last.and_then(|last| self.servers.get(&id)?.entry(last)).cloned();
        let why = self.record_note(event, id, note, Vec::from_iter(entry));
        self.update(id, |notes| notes.synced.extend(last.map(|last| (last, Rc::clone(&why)))));
        event.persisted = Some(Rc::clone(&why));
        why
    }

    /// A leader commits by counting replicas, or a follower learns the leader's commit index.
    pub(super) fn add_commit(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        let (last, causes) = match (&note, self.servers.get(&id)) {
            (Note::Committed { last, own_term, on_disk, .. }, Some(notes)) => {
                let own = first_covering(&notes.synced, *last).or(notes.entry(*last));
                let config = self.node(id).map(Node::config);
                // Copies of learners are not counted.
                let acks = notes.acks.iter();
                let acks = acks.filter(|(by, _)| config.is_none_or(|it| it.is_voter(**by)));
                let acks = acks.filter_map(|(_, acks)| first_covering(acks, *last));
                let counted = self.rules.get(&Rule::CurrentTermCommit).filter(|_| !own_term);
                let promised = self.rules.get(&Rule::LogOnDisk).filter(|_| !on_disk);
                let all = own.into_iter().chain(acks).chain(counted).chain(promised);
                (*last, all.cloned().collect())
            }
            (Note::LearnedCommit { last }, Some(_)) => (*last, event.carried(|sent| &sent.commit)),
            _ => return self.record_note(event, id, note, event.causes()),
        };
        let why = self.record_note(event, id, note, causes);
        self.commit(id, last, &why);
        why
    }

    fn commit(&mut self, id: NodeId, last: Index, why: &CauseRef) {
        let Some(notes) = self.servers.get_mut(&id) else { return };
        let before = notes.commits.keys().next_back().copied();
        for index in (count(before) + 1..=last.get()).filter_map(Index::new) {
            self.past.committed(index, id, why);
        }
        notes.committed(last, why);
    }

    pub(super) fn add_snapshot(&mut self, event: &mut Event, id: NodeId, note: Note) -> CauseRef {
        if matches!(note, Note::TookSnapshot { .. }) {
            self.look_at_server_events(event);
        }
        let why = match (&note, self.servers.get(&id)) {
            (Note::InstalledSnapshot { last, .. }, Some(_)) => {
                self.install(event, id, &note, last.index)
            }
            (Note::TookSnapshot { last, .. }, Some(notes)) => {
                let commit = notes.commit_of(last.index).cloned();
                let causes = event.causes().into_iter().chain(commit).collect();
                self.record_note(event, id, note, causes)
            }
            (Note::SendsSnapshot { .. }, Some(notes)) => {
                let causes = notes.snapshot.iter().map(|(why, _)| Rc::clone(why)).collect();
                let why = self.record_note(event, id, note, causes);
                self.update(id, |notes| notes.sends_snapshot = Some(Rc::clone(&why)));
                return why;
            }
            _ => return self.record_note(event, id, note, Vec::new()),
        };
        self.update(id, |notes| notes.snapshot = Some((Rc::clone(&why), Rc::clone(&notes.keys))));
        why
    }

    /// A node installs its leader's snapshot: each key is caused by its last write at the leader
    /// and by the snapshot.
    fn install(&mut self, event: &Event, id: NodeId, note: &Note, last: Index) -> CauseRef {
        let why = self.record_note(event, id, note.clone(), event.causes());
        let keys = event.sent_message.as_ref().and_then(|sent| sent.keys.clone()).or_else(|| {
            let store = self.run.cluster().server(id)?.store()?;
            Some(earlier_keys(store, self.earlier.as_ref()?))
        });
        let mut keys = keys.unwrap_or_default();
        for key in Rc::make_mut(&mut keys).values_mut() {
            let causes = vec![Rc::clone(&key.why), Rc::clone(&why)];
            key.why = self.record_note(event, id, note.clone(), causes);
        }
        self.commit(id, last, &why);
        self.update(id, |notes| notes.keys = keys);
        why
    }
}
