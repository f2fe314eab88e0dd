//! The causes of messages in flight, so that their effects can be traced back to their senders.

use std::rc::Rc;

use kvorum_raft::{AppendResult, Entry, Envelope, Index, Message, NodeId, Position};
use kvorum_sim::cluster::{Body, ClientAnswer, Endpoint, Flight, MessageId, Operation, Reply};

use crate::jobs::causality::graph::{CausalDetail, CauseRef};
use crate::jobs::causality::node_causes::{EntryCause, Keys, NodeCauses, first_covering};
use crate::jobs::causality::replay::{CausalReplay, Event, Trigger};

/// The causes of a message.
#[derive(Clone, Debug, Default)]
pub(crate) struct SentMessageCauses {
    /// The event that made the sender send it.
    pub(crate) main: Option<CauseRef>,
    /// The events that established the sender's term and, if it leads, its leadership.
    pub(crate) term: Option<CauseRef>,
    pub(crate) leads: Option<CauseRef>,
    /// The sender's entries that the message carries.
    pub(crate) entries: Vec<EntryCause>,
    /// The event that established the commit index in the message.
    pub(crate) commit: Option<CauseRef>,
    /// The keys in the snapshot that the message carries.
    pub(crate) keys: Option<Rc<Keys>>,
    /// The line of the program that sent it.
    pub(crate) line: Option<u32>,
}

impl CausalReplay {
    /// Collects the causes of the messages sent in this event, whose ids are greater than `sent`;
    /// `copied` is the message that an action duplicated.
    pub(crate) fn look_at_messages(&mut self, event: &Event, sent: u64, copied: Option<MessageId>) {
        let network = self.run.cluster().network();
        if network.sent() == sent {
            return;
        }
        let is_new = |flight: &&Flight| flight.id.0 > sent;
        let mut fresh: Vec<Flight> = network.flights().filter(is_new).cloned().collect();
        fresh.sort_unstable_by_key(|flight| flight.id);
        for Flight { id, from, to, body, .. } in fresh {
            let sent_message = match copied.and_then(|copied| self.sent_messages.get(&copied)) {
                Some(original) => original.clone(),
                None => self.sent_message(event, (from, to), body),
            };
            self.sent_messages.insert(id, sent_message);
        }
    }

    /// The causes of a message that was just sent.
    fn sent_message(
        &mut self,
        event: &Event,
        (from, to): (Endpoint, Endpoint),
        body: Body,
    ) -> SentMessageCauses {
        match body {
            Body::Raft(envelope) => self.server_message(event, envelope),
            Body::Program(message) => {
                let sent = || self.servers.get(&from.node()?)?.program.sent(to.node()?, &message);
                sent().unwrap_or_default()
            }
            Body::Request(request) => {
                let request = (request.id, request.client, request.attempt);
                let main = to.node().and_then(|to| self.add_request(request, to));
                SentMessageCauses { main, ..SentMessageCauses::default() }
            }
            Body::Answer(answer) => {
                let main = self.answer_sent(event, from, answer);
                SentMessageCauses { main, ..SentMessageCauses::default() }
            }
        }
    }

    fn server_message(&mut self, event: &Event, envelope: Envelope) -> SentMessageCauses {
        let Envelope { from, to, message, .. } = envelope;
        let Some(notes) = self.servers.get(&from) else { return SentMessageCauses::default() };
        let mut sent_message = SentMessageCauses {
            term: Some(Rc::clone(&notes.term.1)),
            leads: notes.leads.then(|| Rc::clone(&notes.role)),
            ..SentMessageCauses::default()
        };
        sent_message.main = match message {
            Message::PreVote { .. } => Some(Rc::clone(&notes.role)),
            Message::RequestVote { .. } => Some(Rc::clone(notes.durable_cause(&notes.role))),
            Message::RequestVoteResponse { vote_granted: true } => {
                notes.vote.as_ref().map(|(_, why)| Rc::clone(notes.durable_cause(why)))
            }
            Message::AppendEntries { prev, entries, leader_commit, .. } => {
                sent_message.commit =
                    leader_commit.and_then(|index| notes.commit_of(index).cloned());
                sent_message.entries = entry_notes(notes, prev, &entries);
                let main = Some(Rc::clone(&notes.role));
                if entries.is_empty() { main } else { self.sending(from, to, prev, &sent_message) }
            }
            Message::AppendEntriesResponse {
                result: AppendResult::Matched { match_index: Some(last) },
                ..
            } => {
                let entry = notes.entry(last).or_else(|| notes.commit_of(last));
                let synced = event.persisted.clone().or_else(|| notes.synced_of(last, entry));
                synced.or_else(|| entry.cloned())
            }
            Message::InstallSnapshot { .. } => {
                sent_message.keys = notes.snapshot.as_ref().map(|(_, keys)| Rc::clone(keys));
                notes.sends_snapshot.clone()
            }
            Message::InstallSnapshotResponse { last, .. } => notes.commit_of(last.index).cloned(),
            Message::TimeoutNow => notes.asked_to_stand.clone(),
            Message::AppendEntriesResponse { .. }
            | Message::PreVoteResponse { .. }
            | Message::RequestVoteResponse { .. } => event.last.clone(),
        };
        sent_message
    }

    /// The cause of sending entries to a follower: a new event, caused by the leadership. `None` if the leader appended
    /// them in this same event.
    fn sending(
        &mut self,
        by: NodeId,
        to: NodeId,
        prev: Option<Position>,
        sent_message: &SentMessageCauses,
    ) -> Option<CauseRef> {
        let first = Index::after(prev.map(|prev| prev.index));
        let last = Index::new(first.get() + (sent_message.entries.len() as u64).saturating_sub(1))?;
        let position = self.position();
        if sent_message.entries.last().is_some_and(|entry| entry.why.position == position) {
            return None;
        }
        let causes = sent_message.leads.iter().cloned().collect();
        Some(self.record_event(CausalDetail::Sent { by, to, first, last }, causes, false))
    }

    fn answer_sent(
        &mut self,
        event: &Event,
        from: Endpoint,
        answer: ClientAnswer,
    ) -> Option<CauseRef> {
        let ClientAnswer { id, reply, .. } = answer;
        let Reply::Done(answer) = reply else { return event.causes().into_iter().next() };
        let (operation, ..) = self.requests.get(&id)?.clone();
        if let Some(by) = from.node()
            && let Some(notes) = self.servers.get_mut(&by)
            && let Some(causes) = notes.program.replies.remove(&id)
        {
            let detail = CausalDetail::Answers { by, operation, answer };
            return Some(self.record_event(detail, causes, false));
        }
        let by = match (&event.trigger, &event.last) {
            (Trigger::Mail { to: Endpoint::Node(by), .. }, _) | (Trigger::Fsync(by), _) => *by,
            (_, last) => last.as_ref().and_then(|why| why.detail.node())?,
        };
        let notes = self.servers.get(&by)?;
        let mut causes: Vec<CauseRef> = match &operation {
            Operation::Write(command) => {
                event.executed.iter().filter(|why| why.executes(command)).cloned().collect()
            }
            Operation::Read { key, .. } => {
                let key = notes.keys.get(key).map(|note| Rc::clone(&note.why));
                let asked = self.requests.get(&id).and_then(|(_, _, sent)| sent.clone());
                asked.into_iter().chain(key).chain(event.last.clone()).collect()
            }
            Operation::Change(_) => event.last.iter().cloned().collect(),
        };
        causes.dedup_by_key(|why| why.number);
        answer.has_come().then(|| {
            self.record_event(CausalDetail::Answers { by, operation, answer }, causes, false)
        })
    }
}

impl NodeCauses {
    /// The fsync that made an entry durable, if it is still known and came after the entry.
    fn synced_of(&self, last: Index, entry: Option<&CauseRef>) -> Option<CauseRef> {
        let synced = first_covering(&self.synced, last)?;
        entry.is_none_or(|entry| synced.number > entry.number).then(|| Rc::clone(synced))
    }
}

/// The notes of a message's entries; empty if they are not all known.
fn entry_notes(notes: &NodeCauses, prev: Option<Position>, entries: &[Entry]) -> Vec<EntryCause> {
    let first = Index::after(prev.map(|prev| prev.index)).get();
    let note = |(place, entry): (usize, &Entry)| {
        let known = notes.entries.get(&Index::new(first + place as u64)?)?;
        (known.term == entry.term).then(|| known.clone())
    };
    entries.iter().enumerate().map(note).collect::<Option<_>>().unwrap_or_default()
}
