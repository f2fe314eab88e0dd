//! The causes of votes, of leaderships, and of their transfers.

use std::rc::Rc;

use kvorum_raft::{Node, NodeId, Note, Rule, StepDown};

use super::graph::CauseRef;
use super::replay::{CausalReplay, Event};

impl CausalReplay {
    pub(super) fn add_election(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        let forgotten_vote = self.forgotten_vote(id, &note);
        let Some(notes) = self.servers.get_mut(&id) else {
            return self.record_note(event, id, note, Vec::new());
        };
        // The timer may have expired by itself or by an action.
        let now = self.run.cluster().now();
        let timeout = notes.forced_timeout.take().filter(|why| why.position.instant.at == now);
        let mut causes: Vec<CauseRef> = match &note {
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
        let why = self.record_note(event, id, note.clone(), causes);
        let current = self.node(id).map(Node::current_term);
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

    pub(super) fn add_transfer(&mut self, event: &Event, id: NodeId, note: Note) -> CauseRef {
        let began = self.servers.get(&id).and_then(|notes| notes.asked_to_stand.clone());
        let began = began.filter(|_| matches!(note, Note::AskedToStand { .. }));
        let causes = began.into_iter().chain(event.causes()).collect();
        let why = self.record_note(event, id, note.clone(), causes);
        self.update(id, |notes| match note {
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
