//! The causes of terms, of votes, of leaderships, and of their transfers.

use std::rc::Rc;

use kvorum_raft::{Node, Note, Rule, StepDown};
use kvorum_sim::cluster::{Body, Server};

use super::event::{Event, Trigger};
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;
use super::notes::NoteTracer;

impl NoteTracer<'_> {
    pub(super) fn add_election(&mut self) -> CauseRef {
        let Self { event, id, note, .. } = *self;
        let forgotten_vote = self.forgotten_vote();
        let Some(notes) = &mut self.state else { return self.record(Vec::new()) };
        // The timer may have expired by itself or by an action.
        let now = event.position.instant.at;
        let timeout = notes.forced_timeout.take().filter(|why| why.position.instant.at == now);
        let mut causes: Vec<CauseRef> = match note {
            Note::StoodForElection { waited: None, transfer: false, .. } => {
                std::iter::once(Rc::clone(&notes.role)).chain(notes.grants.drain(..)).collect()
            }
            Note::AskedForPreVotes { .. } | Note::StoodForElection { transfer: false, .. } => {
                Vec::from_iter(timeout)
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
            Note::SteppedDown { why: StepDown::HigherTerm { .. }, .. } => {
                event.carried(|sent| &sent.term)
            }
            Note::SteppedDown { why: StepDown::LeaderExists(_), .. } => {
                event.carried(|sent| &sent.leads)
            }
            _ => event.causes(),
        };
        causes.extend(forgotten_vote);
        let why = self.record(causes);
        let current = self.node().map(Node::current_term);
        let Some(notes) = &mut self.state else { return why };
        match *note {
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

    /// The causes of a second vote in one term: the earlier vote, the restart that lost it, and the
    /// switched-off rules that would have prevented it.
    fn forgotten_vote(&self) -> Vec<CauseRef> {
        let id = self.id;
        let (term, candidate) = match self.note {
            Note::Voted { candidate, term, .. } => (*term, *candidate),
            Note::StoodForElection { term, .. } => (*term, id),
            _ => return Vec::new(),
        };
        let Some(earlier) = self.past.other_vote(id, term, candidate) else { return Vec::new() };
        let began = self.state.as_deref().map(|notes| notes.began.as_slice()).unwrap_or_default();
        let began = began.iter().filter(|why| why.number > earlier.number);
        let rules = [Rule::VoteOnDisk, Rule::TermGrows].into_iter();
        let rules = rules.filter_map(|rule| self.rules.get(&rule));
        [earlier].into_iter().chain(began).chain(rules).cloned().collect()
    }

    pub(super) fn add_transfer(&mut self) -> CauseRef {
        let Self { event, note, .. } = *self;
        let began = self.state.as_deref().and_then(|notes| notes.asked_to_stand.clone());
        let began = began.filter(|_| matches!(note, Note::AskedToStand { .. }));
        let causes = began.into_iter().chain(event.causes()).collect();
        let why = self.record(causes);
        self.update(|notes| match *note {
            Note::AskedToStand { .. } => notes.asked_to_stand = Some(Rc::clone(&why)),
            Note::TransferBegan { to } => {
                if notes.transfer.as_ref().is_none_or(|(known, _)| *known != to) {
                    notes.transfer = Some((to, Rc::clone(&why)));
                }
                notes.asked_to_stand = Some(Rc::clone(&why));
            }
            _ => notes.transfer = None,
        });
        why
    }
}

/// Adds an event if a node has adopted a term from a message. The cluster reports no fact for that.
pub(super) fn look_at_term(event: &Event, server: &Server, notes: &mut NodeCauses) {
    let Some(term) = server.node().map(Node::current_term) else { return };
    if notes.term.0 == term {
        return;
    }
    let node = server.id();
    let from = match &event.trigger {
        Trigger::Mail { body: Body::Raft(envelope), .. } => envelope.from,
        _ => node,
    };
    let detail = CausalDetail::TookTerm { node, term, from };
    let why = event.record(detail, event.carried(|sent| &sent.term));
    // A vote granted in this very event stays.
    notes.vote = notes.vote.take().filter(|(_, vote)| vote.position == why.position);
    notes.enters(term, &why);
}

/// Adds an event if a node's fsync made a term or a vote durable. The cluster reports no fact for
/// that.
pub(super) fn look_at_fsync(event: &Event, server: &Server, notes: &mut NodeCauses) {
    if server.program().is_some() || !notes.look_at_disk(server) {
        return;
    }
    let (term, vote) = (notes.disk.term.0, notes.disk.vote.as_ref().map(|(vote, _)| *vote));
    let cause = notes.disk.vote.as_ref().map_or(&notes.disk.term.1, |(_, why)| why);
    let detail = CausalDetail::Durable { node: server.id(), term, vote };
    notes.persisted = Some(event.record(detail, vec![Rc::clone(cause)]));
}
