//! Turns the cluster's facts into causal events. Elections, replication and faults have files of their own.

use std::rc::Rc;

use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, Note};
use kvorum_sim::cluster::{CallEvent, FactKind, Hop, RequestId};

use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;
use super::replay::{AnsweredRequest, CausalReplay, Event, Trigger};

impl CausalReplay {
    /// Adds a fact of this event.
    pub(crate) fn add_fact(&mut self, event: &mut Event, fact: FactKind) {
        let why = match fact {
            FactKind::Server(node, note) => self.add_note(event, node, note),
            FactKind::Fault(fault) => self.add_fault(event, fault),
            FactKind::Switched(rule, on) => {
                let why = self.record_fact(event, fact, Vec::new());
                if on == rule.on_by_default() {
                    self.rules.remove(&rule);
                } else {
                    self.rules.insert(rule, Rc::clone(&why));
                }
                why
            }
            FactKind::Started(node) => {
                let why = self.record_fact(event, fact, event.causes());
                self.servers.insert(node, NodeCauses::new(&why));
                why
            }
            FactKind::Handled { .. } => {
                let Trigger::Action { message: Some(id), .. } = event.trigger else { return };
                let before = self.sent_messages.get(&id).and_then(|sent| sent.main.clone());
                let why = self.record_fact(event, fact, Vec::from_iter(before));
                self.sent_messages.entry(id).and_modify(|sent| sent.main = Some(Rc::clone(&why)));
                why
            }
            FactKind::Answered { id, ref operation, ref answer, .. } => {
                let (operation, answer) = (operation.clone(), answer.clone());
                let request = self.requests.remove(&id);
                let sent = request.as_ref().and_then(|(_, _, sent)| sent.clone());
                let answered = event.carried(|sent| &sent.main).pop();
                let why = self.record_fact(event, fact, Vec::from_iter(answered.or(sent)));
                let began = request.map_or(why.position, |(_, began, _)| began);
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
            | FactKind::Blocked(_) => return,
        };
        event.last = Some(why);
    }

    fn add_note(&mut self, event: &mut Event, id: NodeId, note: Note) -> CauseRef {
        match note {
            Note::AskedForPreVotes { .. }
            | Note::StoodForElection { .. }
            | Note::Voted { .. }
            | Note::GaveVote { .. }
            | Note::CountedVote { .. }
            | Note::BecameLeader { .. }
            | Note::SteppedDown { .. } => self.add_election(event, id, note),
            Note::AskedToStand { .. } | Note::TransferBegan { .. } | Note::TransferEnded { .. } => {
                self.add_transfer(event, id, note)
            }
            Note::Proposed { position, .. } | Note::ProposedConfig { position, .. } => {
                self.add_proposal(event, id, note, position.index)
            }
            Note::Appended { first, last, .. } => self.add_entries(event, id, note, (first, last)),
            Note::Truncated { first, .. } => {
                let why = self.record_note(event, id, note, event.causes());
                self.update(id, |notes| {
                    notes.truncate(first);
                    notes.truncated = Some(Rc::clone(&why));
                });
                why
            }
            Note::Committed { .. } | Note::LearnedCommit { .. } => self.add_commit(event, id, note),
            Note::Persisted { last } => self.add_fsync(event, id, note, last),
            Note::TookSnapshot { .. }
            | Note::SendsSnapshot { .. }
            | Note::InstalledSnapshot { .. } => self.add_snapshot(event, id, note),
            Note::ChangeEnded { .. } => {
                let why = self.record_note(event, id, note, event.causes());
                self.update(id, |notes| notes.change_ended = Some(Rc::clone(&why)));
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

    /// Adds the sending of a request by a client, for the first time or again.
    pub(super) fn add_request(
        &mut self,
        (id, client, attempt): (RequestId, ClientId, u32),
        to: NodeId,
    ) -> Option<CauseRef> {
        let (operation, _, before) = self.requests.get(&id)?.clone();
        let what = FactKind::Request { id, client, operation, hop: Hop::Sent { to, attempt } };
        let why = self.record_event(CausalDetail::Told(what), Vec::from_iter(before), false);
        self.requests.get_mut(&id)?.2 = Some(Rc::clone(&why));
        Some(why)
    }

    pub(super) fn record_fact(
        &mut self,
        event: &Event,
        what: FactKind,
        causes: Vec<CauseRef>,
    ) -> CauseRef {
        self.record_event(CausalDetail::Told(what), causes, event.is_random())
    }

    pub(super) fn record_note(
        &mut self,
        event: &Event,
        id: NodeId,
        note: Note,
        causes: Vec<CauseRef>,
    ) -> CauseRef {
        self.record_fact(event, FactKind::Server(id, note), causes)
    }
}
