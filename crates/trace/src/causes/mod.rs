//! *Why?* for a trace: the observed cause of everything that is known of a node.
//!
//! A trace can't be replayed in more detail, so causes are recorded as its events are applied, in
//! the same causal graph that explains simulated runs (`playground/jobs/causality`). After each
//! event, a node's notes are compared with its deduced state (`election.rs`, `log.rs`); each
//! difference becomes an event of the graph. A message carries its sender's causes to its receiver.
//! `requests.rs` follows the clients, and `faults.rs` tracks the active faults. `logged.rs` adds
//! what the lines of logs say about a change of leader.
//!
//! A cause that the trace lacks is noted as [`unseen`]. An answer names these in its last line.

mod election;
mod faults;
mod log;
mod logged;
mod requests;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::bounded::keep_last;
use kvorum_playground::jobs::causality::graph::{CausalDetail, CausalEvent, CauseRef, number};
use kvorum_playground::view::CauseKind;
use kvorum_raft::{NodeId, Note};
use kvorum_script::Question;
use kvorum_script::recording::RunPosition;
use kvorum_sim::check::Evidence;
use kvorum_sim::cluster::{FactKind, Status};

use self::election::Elections;
use self::faults::Faults;
use self::log::Entries;
use self::requests::Requests;
use super::cluster::Cluster;
use super::cluster::in_flight::{Flight, MAX_FLIGHTS};
use super::format::message::{Kind, RaftMessage};
use super::format::{Fate, Mail, System, TraceEvent, TraceEventKind};
use super::leadership::Leadership;
use crate::cluster::inference::agreement;

/// The causes of the cluster's known state at one instant.
#[derive(Clone, Debug, Default)]
pub(super) struct Causes {
    elections: Elections,
    entries: Entries,
    requests: Requests,
    faults: Faults,
    pub(super) leadership: Leadership,
    flights: BTreeMap<u64, MessageCauses>,
}

/// The causes that a message carries.
#[derive(Clone, Debug)]
struct MessageCauses {
    /// The number of the event in which it was sent.
    sent: u64,
    /// Why the sender is in its term.
    term: Option<CauseRef>,
    /// The cause of the message's content: a vote, an acknowledged entry, a commit index.
    main: Option<CauseRef>,
    trail: requests::Trail,
}

/// A message between nodes that has arrived with this event.
struct Arrival<'a> {
    from: NodeId,
    to: NodeId,
    message: &'a RaftMessage,
    carried: MessageCauses,
}

/// The trace event being processed.
struct Event<'a> {
    what: &'a TraceEventKind,
    /// The cluster after the event.
    cluster: &'a Cluster,
    position: RunPosition,
    /// How many events it has added to the causal graph so far.
    count: Cell<u64>,
}

impl Causes {
    /// Processes the event that was just applied to `cluster`.
    pub(super) fn take(&mut self, event: &TraceEvent, cluster: &Cluster, position: RunPosition) {
        if cluster.system() == System::Logs {
            self.leadership.take(event, position.instant.events);
        }
        let event = &Event { what: &event.what, cluster, position, count: Cell::new(0) };
        let arrival =
            cluster.ended.as_ref().and_then(|(flight, fate)| self.ended(event, flight, *fate));
        self.faults.take(event);
        self.elections.take(event, arrival.as_ref(), &self.faults, &self.leadership);
        self.entries.take(event, arrival.as_ref(), &self.elections, &mut self.requests);
        self.requests.take(event, &self.elections, &self.entries, &self.faults);
        match event.what {
            TraceEventKind::Sent(mail) => self.sent(event, mail),
            TraceEventKind::Duplicated { id, copy, .. } => {
                self.flights.extend(self.flights.get(id).cloned().map(|carried| (*copy, carried)));
            }
            _ => {}
        }
        keep_last(&mut self.flights, MAX_FLIGHTS);
    }

    fn sent(&mut self, event: &Event<'_>, mail: &Mail) {
        let (from, to, message) = (NodeId(mail.from), NodeId(mail.to), &mail.message);
        let main = match message.kind {
            Kind::VoteResp => self.elections.vote_in(from, message.term),
            Kind::PreVoteResp => self.elections.pre_vote(event, from, to),
            Kind::TimeoutNow => self.elections.handover(event, from),
            Kind::AppResp => self.entries.entry(from, message.index),
            Kind::App | Kind::Heartbeat => self.entries.commit(from, message.commit),
            Kind::Snap => self.entries.commit(from, message.index),
            _ => None,
        };
        let (sent, term) = (event.position.instant.events, self.elections.term(from));
        self.flights
            .insert(mail.id, MessageCauses { sent, term, main, trail: self.requests.trail(from) });
    }

    /// Handles a message that has arrived or was lost.
    fn ended<'a>(
        &mut self,
        event: &Event<'_>,
        flight: &'a Flight,
        fate: Fate,
    ) -> Option<Arrival<'a>> {
        let (from, to, message) = flight.between_nodes()?;
        let carried = self.flights.remove(&flight.id)?;
        if fate == Fate::Dropped && message.kind.is_leaders() {
            self.faults.dropped(event, from, to);
        }
        if fate != Fate::Arrived {
            return None;
        }
        let arrival = Arrival { from, to, message, carried };
        self.requests.arrived(event, &arrival, flight);
        Some(arrival)
    }

    /// The causal event that answers a question about a node, or a sentence that says why there is
    /// none.
    pub(super) fn answer(
        &self,
        question: &Question,
        cluster: &Cluster,
    ) -> Result<CauseRef, String> {
        const NOTHING: &str = "There is nothing to explain.";
        let id = NodeId(question.node().ok_or(NOTHING)?);
        let member = cluster.members.get(&id);
        let member = member.ok_or_else(|| format!("There is no {id} at this point."))?;
        let (found, missing) = match question {
            Question::Role(_) if member.status != Status::Running => {
                (self.faults.stop(id), format!("why {id} is not running"))
            }
            Question::Role(_) => {
                let began = self.faults.restart(id);
                let change = self.leadership.latest().filter(|change| {
                    change.to == Some(id)
                        && member.is_leader()
                        && (change.from.is_some() || !change.causes.is_empty())
                });
                let role = self.elections.role(id).or(began).map(|why| match change {
                    Some(change) => logged::takeover(change, why),
                    None => why,
                });
                (role, format!("the role of {id}"))
            }
            Question::Term(_) => (self.elections.term(id), format!("the term of {id}")),
            Question::Vote(_) => {
                let term = member.term;
                (self.elections.vote_in(id, term), format!("a vote of {id} in term {term}"))
            }
            Question::Commit(_) => {
                let commit = self.entries.commit(id, member.commit_index);
                (commit, format!("that {id} knows of a committed entry"))
            }
            Question::Entry(_, index) => {
                let missing = format!("entry {index} among the latest entries of {id}");
                (self.entries.entry(id, *index), missing)
            }
            Question::Key(_, key) => {
                let stored = member.store.entries.iter().find(|(stored, _)| stored == key);
                match stored.map(|(_, value)| self.entries.execution(id, key, value)) {
                    Some(why) => (why, format!("a recent entry that has written {key} on {id}")),
                    None => (None, format!("the key {key} in the store of {id}")),
                }
            }
            Question::Field(..) => (None, format!("the memory of {id}")),
            Question::Broken(_) => return Err(NOTHING.to_string()),
        };
        found.ok_or_else(|| format!("The trace does not show {missing}."))
    }

    /// The causes on this node of the violation that a judge found at the last event.
    pub(super) fn behind(&self, evidence: Evidence, node: Option<NodeId>) -> Vec<CauseRef> {
        let Some(node) = node else { return self.requests.last_answer().into_iter().collect() };
        let causes = match evidence {
            Evidence::TwoLeaders { term, .. } => vec![self.elections.leadership(node, term.0)],
            Evidence::TwoVotes { term, .. } => vec![self.elections.vote_in(node, term.0)],
            Evidence::Overwritten { index, .. }
            | Evidence::Mismatch { index, .. }
            | Evidence::Missing { index, .. }
            | Evidence::Different { index, .. } => vec![
                self.elections.role(node),
                self.entries.entry(node, index.get()),
                self.entries.commit(node, index.get()),
            ],
            _ => Vec::new(),
        };
        causes.into_iter().flatten().collect()
    }
}

impl Event<'_> {
    /// Adds an event to the graph.
    fn add(&self, detail: CausalDetail, causes: impl IntoIterator<Item = CauseRef>) -> CauseRef {
        let kind = detail.kind(false, false);
        self.add_as(kind, detail, causes)
    }

    fn add_as(
        &self,
        kind: CauseKind,
        detail: CausalDetail,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let (position, causes) = (self.position, causes.into_iter().collect());
        let number = number(position, self.count.replace(self.count.get() + 1));
        Rc::new(CausalEvent { number, position, detail, kind, causes })
    }

    /// Adds a state of a node for which the event log has no sentence: `is in term 3`.
    fn add_state(
        &self,
        node: NodeId,
        state: &str,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let words = match self.what {
            TraceEventKind::Status(_) | TraceEventKind::Reported(_) => {
                format!("{node} reports that it {state}.")
            }
            _ => format!("{node} {state}."),
        };
        self.add(CausalDetail::Observed { node: Some(node), words }, causes)
    }

    /// Adds a fact about a node, worded as in the event log if the log has it, else as `state`.
    fn add_fact_or_state(
        &self,
        node: NodeId,
        is_it: impl Fn(&FactKind) -> bool,
        state: &str,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let mut facts = self.cluster.facts().iter().map(|fact| &fact.what);
        match facts.find(|what| what.node() == Some(node) && is_it(what)) {
            Some(what) => self.add(CausalDetail::Told(what.clone()), causes),
            None => self.add_state(node, state, causes),
        }
    }

    /// The node's notes that this event added to the event log.
    fn notes(&self, node: NodeId) -> impl Iterator<Item = &Note> {
        self.cluster.facts().iter().filter_map(move |fact| match &fact.what {
            FactKind::Server(of, note) if *of == node => Some(note),
            _ => None,
        })
    }

    /// The receiver of the message that this node has sent with this event.
    fn receiver(&self, node: NodeId) -> Option<NodeId> {
        match self.what {
            TraceEventKind::Sent(mail) if mail.from == node.0 => Some(NodeId(mail.to)),
            _ => None,
        }
    }

    fn is_majority(&self, nodes: usize) -> bool {
        self.cluster.knows_voters() && agreement(&self.cluster.voters, nodes).decides()
    }
}

/// Wraps a node's note for the causal graph.
fn note_detail(node: NodeId, note: &Note) -> CausalDetail {
    CausalDetail::Told(FactKind::Server(node, note.clone()))
}

/// A placeholder for a cause that the trace lacks. `words` complete the sentence "The trace does
/// not show".
pub(super) fn unseen(words: String) -> CauseRef {
    let (position, detail) = (RunPosition::default(), CausalDetail::Unseen(words));
    Rc::new(CausalEvent {
        number: 0,
        position,
        detail,
        kind: CauseKind::Server,
        causes: Vec::new(),
    })
}
