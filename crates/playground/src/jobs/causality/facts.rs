//! Turns the cluster's facts into causal events.

use std::rc::Rc;

use kvorum_raft::{
    AppendResult, Envelope, Index, Message, Node, NodeId, Note, Position, Rule, StepDown, count,
};
use kvorum_sim::cluster::{Body, CallEvent, Endpoint, FactKind, Hop, Server};

use crate::jobs::causality::from_keyframe::earlier_keys;
use crate::jobs::causality::graph::{CausalDetail, CauseRef};
use crate::jobs::causality::messages::SentMessageCauses;
use crate::jobs::causality::node_causes::{EntryCause, NodeCauses, command_of, first_covering};
use crate::jobs::causality::replay::{AnsweredRequest, CausalReplay, Event, Trigger};

impl CausalReplay {
    /// Adds a fact of this event.
    pub(crate) fn add_fact(&mut self, event: &mut Event, fact: FactKind) {
        let why = match fact {
            FactKind::Server(node, note) => self.take_note_in(event, node, note),
            FactKind::Fault(fault) => self.take_fault_in(event, fault),
            FactKind::Switched(rule, on) => {
                let why = self.record_fact(event, FactKind::Switched(rule, on), Vec::new());
                if on == rule.on_by_default() {
                    self.rules.remove(&rule);
                } else {
                    self.rules.insert(rule, Rc::clone(&why));
                }
                why
            }
            FactKind::Started(node) => {
                let why = self.record_fact(event, FactKind::Started(node), event.causes());
                self.servers.insert(node, NodeCauses::new(&why));
                why
            }
            FactKind::Handled { .. } => {
                let Trigger::Action { message: Some(id), .. } = event.trigger else { return };
                let before =
                    self.sent_messages.get(&id).and_then(|sent_message| sent_message.main.clone());
                let why = self.record_fact(event, fact, before.into_iter().collect());
                if let Some(sent_message) = self.sent_messages.get_mut(&id) {
                    sent_message.main = Some(Rc::clone(&why));
                }
                why
            }
            FactKind::Answered { id, .. } => {
                let asked = self.asked.remove(&id);
                let sent = asked.as_ref().and_then(|(_, _, sent)| sent.clone());
                let answered =
                    event.sent_message.as_ref().and_then(|sent_message| sent_message.main.clone());
                let causes = answered.or(sent).into_iter().collect();
                let FactKind::Answered { operation, answer, .. } = &fact else { return };
                let (operation, answer) = (operation.clone(), answer.clone());
                let why = self.record_fact(event, fact, causes);
                let began = asked.map_or(why.position, |(_, began, _)| began);
                let wrote = self.run.cluster().calls().iter().find_map(|call| match call {
                    CallEvent::Ended { id: ended, wrote, .. } if *ended == id => *wrote,
                    _ => None,
                });
                let ended =
                    AnsweredRequest { id, operation, answer, wrote, began, why: Rc::clone(&why) };
                self.past.ended(ended);
                why
            }
            FactKind::SwitchedOff(_) => self.record_fact(event, fact, event.causes()),
            // `look_at_programs` adds these with their steps.
            FactKind::Shifted(..) | FactKind::Failed(..) => return,
            FactKind::Said { .. }
            | FactKind::Printed { .. }
            | FactKind::Lost { .. }
            | FactKind::Request { .. }
            | FactKind::Blocked(_) => {
                return;
            }
        };
        event.last = Some(why);
    }

    pub(super) fn record_fact(
        &mut self,
        event: &Event,
        what: FactKind,
        causes: Vec<CauseRef>,
    ) -> CauseRef {
        self.record_event(
            CausalDetail::Told(what),
            causes,
            matches!(event.trigger, Trigger::Chance),
        )
    }

    /// Adds an event if this message reports a follower's progress to its leader. Call it before the message's
    /// consequences are added.
    pub(crate) fn note_acknowledgement(&mut self, event: &Event) {
        let (
            Trigger::Mail {
                to: Endpoint::Node(by), body: Body::Raft(envelope), waits: false, ..
            },
            Some(sent_message),
        ) = (&event.trigger, &event.sent_message)
        else {
            return;
        };
        let by = *by;
        let Envelope { from, term, ref message, .. } = *envelope;
        let Some(notes) = self.servers.get(&by) else { return };
        let granted = matches!(message, Message::PreVoteResponse { vote_granted: true });
        if granted
            && notes.role.asks_for_pre_votes()
            && let Some(main) = sent_message.main.clone()
        {
            if let Some(notes) = self.servers.get_mut(&by) {
                notes.grants.push(main);
            }
            return;
        }
        let last = match message {
            Message::AppendEntriesResponse {
                result: AppendResult::Matched { match_index },
                ..
            } => *match_index,
            Message::InstallSnapshotResponse { last, installed: true, .. } => Some(last.index),
            _ => None,
        };
        let Some(last) = last.filter(|_| notes.leads && notes.term.0 == term) else { return };
        let known = notes.acks.get(&from).and_then(|acks| acks.last());
        if known.is_some_and(|(known, _)| *known >= last) {
            return;
        }
        let causes = sent_message.main.iter().cloned().collect();
        let why = self.record_event(CausalDetail::Acknowledged { by, from, last }, causes, false);
        if let Some(notes) = self.servers.get_mut(&by) {
            notes.acks.entry(from).or_default().push((last, why));
        }
    }

    /// Adds the note of a node.
    fn take_note_in(&mut self, event: &mut Event, id: NodeId, note: Note) -> CauseRef {
        match note {
            Note::AskedForPreVotes { .. }
            | Note::StoodForElection { .. }
            | Note::Voted { .. }
            | Note::GaveVote { .. }
            | Note::CountedVote { .. }
            | Note::BecameLeader { .. }
            | Note::SteppedDown { .. } => self.take_election_in(event, id, note),
            Note::Proposed { position, .. } | Note::ProposedConfig { position, .. } => {
                self.take_proposal_in(event, id, note, position.index)
            }
            Note::Appended { first, last, .. } => {
                self.take_entries_in(event, id, note, (first, last))
            }
            Note::Truncated { first, .. } => {
                let why = self.record_note(event, id, note, event.causes());
                if let Some(notes) = self.servers.get_mut(&id) {
                    notes.truncate(first);
                    notes.truncated = Some(Rc::clone(&why));
                }
                why
            }
            Note::Committed { .. } | Note::LearnedCommit { .. } => {
                self.take_commit_in(event, id, note)
            }
            Note::Persisted { last } => self.take_durable_in(event, id, note, last),
            Note::TookSnapshot { .. }
            | Note::SendsSnapshot { .. }
            | Note::InstalledSnapshot { .. } => self.take_snapshot_in(event, id, note),
            Note::AskedToStand { .. } | Note::TransferBegan { .. } | Note::TransferEnded { .. } => {
                self.take_transfer_in(event, id, note)
            }
            Note::ChangeEnded { .. } => {
                let why = self.record_note(event, id, note, event.causes());
                if let Some(notes) = self.servers.get_mut(&id) {
                    notes.change_ended = Some(Rc::clone(&why));
                }
                why
            }
            Note::ConfirmedRead { .. }
            | Note::GaveUpSnapshot { .. }
            | Note::IgnoredAnswer { .. }
            | Note::AnsweredPreVote { .. }
            | Note::RefusedVote { .. }
            | Note::RefusedSnapshot { .. }
            | Note::Conflicted { .. }
            | Note::SteppedBack { .. } => self.record_note(event, id, note, event.causes()),
        }
    }

    fn take_durable_in(
        &mut self,
        event: &mut Event,
        id: NodeId,
        note: Note,
        last: Option<Index>,
    ) -> CauseRef {
        let notes = self.servers.get(&id);
        let entry = last.and_then(|last| notes.and_then(|notes| notes.entry(last)));
        let causes = entry.cloned().into_iter().collect();
        let why = self.record_note(event, id, note, causes);
        if let (Some(notes), Some(last)) = (self.servers.get_mut(&id), last) {
            notes.synced.push((last, Rc::clone(&why)));
        }
        event.persisted = Some(Rc::clone(&why));
        why
    }

    fn take_transfer_in(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        match note {
            Note::AskedToStand { .. } => {
                let began = self.servers.get(&id).and_then(|notes| notes.asked_to_stand.clone());
                let causes = began.into_iter().chain(event.causes()).collect();
                let why = self.record_note(event, id, note, causes);
                self.set_asked(id, &why)
            }
            Note::TransferBegan { to } => {
                let why = self.record_note(event, id, note, event.causes());
                if let Some(notes) = self.servers.get_mut(&id)
                    && notes.transfer.as_ref().is_none_or(|(known, _)| *known != to)
                {
                    notes.transfer = Some((to, Rc::clone(&why)));
                }
                self.set_asked(id, &why)
            }
            _ => {
                if let Some(notes) = self.servers.get_mut(&id) {
                    notes.transfer = None;
                }
                self.record_note(event, id, note, event.causes())
            }
        }
    }

    fn set_asked(&mut self, id: NodeId, why: &CauseRef) -> CauseRef {
        if let Some(notes) = self.servers.get_mut(&id) {
            notes.asked_to_stand = Some(Rc::clone(why));
        }
        Rc::clone(why)
    }

    fn record_note(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        causes: Vec<CauseRef>,
    ) -> CauseRef {
        self.record_fact(event, FactKind::Server(id, note), causes)
    }

    fn take_election_in(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        let forgot = self.forgotten_vote(id, &note);
        let Some(notes) = self.servers.get_mut(&id) else {
            return self.record_note(event, id, note, Vec::new());
        };
        // The timer may have expired by itself or by an action.
        let now = self.run.cluster().now();
        let pushed = notes.pushed.take().filter(|why| why.position.instant.at == now);
        let sent_message = event.sent_message.as_ref();
        let mut causes: Vec<CauseRef> = match &note {
            Note::StoodForElection { waited: None, transfer: false, .. } => {
                std::iter::once(Rc::clone(&notes.role)).chain(notes.grants.drain(..)).collect()
            }
            Note::AskedForPreVotes { .. } | Note::StoodForElection { transfer: false, .. } => {
                pushed.into_iter().collect()
            }
            Note::Voted { newer, .. } => {
                let rule = self.rules.get(&Rule::ElectionRestriction).filter(|_| newer.is_some());
                event.causes().into_iter().chain(rule.cloned()).collect()
            }
            Note::CountedVote { from, .. } if *from == id => {
                vec![Rc::clone(notes.durable_cause(&notes.role))]
            }
            Note::BecameLeader { .. } if notes.grants.is_empty() => vec![Rc::clone(&notes.role)],
            Note::BecameLeader { .. } => notes.grants.clone(),
            Note::SteppedDown { why: StepDown::HigherTerm { .. }, .. } => sent_message
                .and_then(|sent_message| sent_message.term.clone())
                .into_iter()
                .collect(),
            Note::SteppedDown { why: StepDown::LeaderExists(_), .. } => sent_message
                .and_then(|sent_message| sent_message.leads.clone())
                .into_iter()
                .collect(),
            _ => event.causes(),
        };
        causes.extend(forgot);
        let why = self.record_note(event, id, note.clone(), causes);
        let current = self.run.cluster().server(id).and_then(Server::node).map(Node::current_term);
        let Some(notes) = self.servers.get_mut(&id) else { return why };
        match note {
            Note::StoodForElection { term, .. } => {
                notes.takes_role(&why, false);
                if notes.term.0 != term {
                    notes.enters(term, &why);
                }
                notes.vote = Some((id, Rc::clone(&why)));
                self.past.voted(id, term, id, &why);
            }
            Note::AskedForPreVotes { .. } => notes.takes_role(&why, false),
            Note::Voted { candidate, term, .. } => {
                notes.vote = Some((candidate, Rc::clone(&why)));
                self.past.voted(id, term, candidate, &why);
            }
            Note::CountedVote { .. } => notes.grants.push(Rc::clone(&why)),
            Note::BecameLeader { term, .. } => {
                notes.takes_role(&why, true);
                self.past.led(term, id, &why);
            }
            Note::SteppedDown { .. } => {
                notes.takes_role(&why, false);
                if let Some(term) = current.filter(|term| *term != notes.term.0) {
                    notes.enters(term, &why);
                    notes.vote = None;
                }
            }
            _ => {}
        }
        why
    }

    /// The causes of a second vote in one term: the earlier vote, the restart that lost it, and the switched-off rules
    /// that would have prevented it.
    fn forgotten_vote(&self, id: NodeId, note: &Note) -> Vec<CauseRef> {
        let (term, candidate) = match note {
            Note::Voted { candidate, term, .. } => (*term, *candidate),
            Note::StoodForElection { term, .. } => (*term, id),
            _ => return Vec::new(),
        };
        let Some(earlier) = self.past.other_vote(id, term, candidate) else { return Vec::new() };
        let began = self.servers.get(&id).map(|notes| notes.began.as_slice()).unwrap_or_default();
        let began = began.iter().filter(|why| why.number > earlier.number);
        let rules = [Rule::VoteOnDisk, Rule::TermGrows].into_iter();
        let rules = rules.filter_map(|rule| self.rules.get(&rule));
        [earlier].into_iter().chain(began).chain(rules).cloned().collect()
    }

    /// A leader appends an entry to its log: for a client, or at the start of its term.
    fn take_proposal_in(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        index: Index,
    ) -> CauseRef {
        let noop = matches!(note, Note::Proposed { noop: true, .. });
        let leads = self.servers.get(&id).map(|notes| Rc::clone(&notes.role));
        let causes = if noop { leads.into_iter().collect() } else { event.causes() };
        let why = self.record_note(event, id, note, causes);
        let entry = self
            .run
            .cluster()
            .server(id)
            .and_then(Server::node)
            .and_then(|node| node.log().get(index));
        if let (Some(entry), Some(notes)) = (entry, self.servers.get_mut(&id)) {
            let (term, command) = (entry.term, command_of(entry));
            notes.add(index, EntryCause { term, why: Rc::clone(&why), command });
        }
        why
    }

    /// A follower appends entries of its leader: each is caused by the leader's own entry and by
    /// its sending.
    fn take_entries_in(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        (first, last): (Index, Index),
    ) -> CauseRef {
        let mut latest = None;
        let Some(sent_message) = &event.sent_message else {
            return self.record_note(event, id, note, Vec::new());
        };
        // Without the consistency check they may have been appended at other indexes than they were
        // sent for: the last one sent is the last one appended.
        let sent = sent_message.entries.iter().rev();
        let indexes = (first.get()..=last.get()).rev().filter_map(Index::new);
        let mut places: Vec<(Index, &EntryCause)> = indexes.zip(sent).collect();
        places.reverse();
        for (index, entry) in places {
            let send = sent_message.main.iter().filter(|why| why.number > entry.why.number);
            let causes = send.cloned().chain(std::iter::once(Rc::clone(&entry.why))).collect();
            let why = self.record_note(event, id, note.clone(), causes);
            let entry = EntryCause { why: Rc::clone(&why), ..entry.clone() };
            if let Some(notes) = self.servers.get_mut(&id) {
                notes.add(index, entry);
            }
            latest = Some(why);
        }
        latest.unwrap_or_else(|| self.record_note(event, id, note, Vec::new()))
    }

    /// A leader commits by counting replicas, or a follower learns the leader's commit index.
    fn take_commit_in(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        let (last, causes) = match (&note, self.servers.get(&id)) {
            (Note::Committed { last, own_term, on_disk, .. }, Some(notes)) => {
                let entry = notes.entry(*last);
                let own = first_covering(&notes.synced, *last).or(entry);
                let config = self.run.cluster().server(id).and_then(Server::node).map(Node::config);
                // Copies of learners are not counted.
                let acks = notes.acks.iter();
                let acks = acks.filter(|(by, _)| config.is_none_or(|it| it.is_voter(**by)));
                let acks = acks.filter_map(|(_, acks)| first_covering(acks, *last));
                let counted = self.rules.get(&Rule::CurrentTermCommit).filter(|_| !own_term);
                let promised = self.rules.get(&Rule::LogOnDisk).filter(|_| !on_disk);
                let all = own.into_iter().chain(acks).chain(counted).chain(promised);
                (*last, all.cloned().collect())
            }
            (Note::LearnedCommit { last }, Some(_)) => {
                let sent_message = event.sent_message.as_ref();
                let told = sent_message.and_then(|sent_message| sent_message.commit.clone());
                (*last, told.into_iter().collect())
            }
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
            self.past.committed(index, id, why, notes.entry(index).cloned());
        }
        notes.commits.insert(last, Rc::clone(why));
        notes.committed(last);
    }

    fn take_snapshot_in(&mut self, event: &mut Event, id: NodeId, note: Note) -> CauseRef {
        if matches!(note, Note::TookSnapshot { .. }) {
            self.look_at_server_events(event);
        }
        let Some(notes) = self.servers.get(&id) else {
            return self.record_note(event, id, note, Vec::new());
        };
        match &note {
            Note::InstalledSnapshot { last, .. } => {
                let last = *last;
                let sent_message = event.sent_message.clone();
                let why = self.record_note(event, id, note, event.causes());
                self.install(id, last, sent_message, &why);
                why
            }
            Note::SendsSnapshot { .. } => {
                let causes = notes.snapshot.iter().map(|(why, _)| Rc::clone(why)).collect();
                let why = self.record_note(event, id, note, causes);
                if let Some(notes) = self.servers.get_mut(&id) {
                    notes.sends_snapshot = Some(Rc::clone(&why));
                }
                why
            }
            Note::TookSnapshot { last, .. } => {
                let done = notes.commit_of(last.index).cloned();
                let causes = event.causes().into_iter().chain(done).collect();
                let why = self.record_note(event, id, note, causes);
                if let Some(notes) = self.servers.get_mut(&id) {
                    notes.snapshot = Some((Rc::clone(&why), Rc::clone(&notes.keys)));
                }
                why
            }
            _ => self.record_note(event, id, note, Vec::new()),
        }
    }

    /// A node installs its leader's snapshot: each key is caused by its last write at the leader
    /// and by the snapshot.
    fn install(
        &mut self,
        id: NodeId,
        last: Position,
        sent_message: Option<SentMessageCauses>,
        why: &CauseRef,
    ) {
        let keys = sent_message.and_then(|sent_message| sent_message.keys);
        let keys = keys.or_else(|| {
            let store = self.run.cluster().server(id)?.store()?;
            Some(earlier_keys(store, self.earlier.as_ref()?))
        });
        let keys = keys.unwrap_or_default();
        let mut taken = (*keys).clone();
        for note in taken.values_mut() {
            let causes = vec![Rc::clone(&note.why), Rc::clone(why)];
            let detail = CausalDetail::Told(match &why.detail {
                CausalDetail::Told(what) => what.clone(),
                _ => return,
            });
            note.why = self.record_event(detail, causes, false);
        }
        self.commit(id, last.index, why);
        if let Some(notes) = self.servers.get_mut(&id) {
            notes.keys = Rc::new(taken);
            notes.snapshot = Some((Rc::clone(why), Rc::clone(&notes.keys)));
        }
    }

    /// Adds the sending of a request by a client, for the first time or again.
    pub(crate) fn request_sent(
        &mut self,
        (id, client, attempt): (kvorum_sim::cluster::RequestId, kvorum_raft::store::ClientId, u32),
        to: NodeId,
    ) -> Option<CauseRef> {
        let (operation, _, before) = self.asked.get(&id)?.clone();
        let hop = Hop::Sent { to, attempt };
        let what = FactKind::Request { id, client, operation, hop };
        let why = self.record_event(CausalDetail::Told(what), before.into_iter().collect(), false);
        if let Some((_, _, sent)) = self.asked.get_mut(&id) {
            *sent = Some(Rc::clone(&why));
        }
        Some(why)
    }
}
