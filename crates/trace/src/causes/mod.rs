//! Answers *Why?* for a trace by recording the cause of everything that's known about each node.
//!
//! A trace can't be replayed in more detail, so we record causes as its events are applied, using
//! the causal graph that also explains simulated runs (`playground/jobs/causality`). After each
//! event, we compare every node's inferred state with the state that has been explained so far, and
//! add an event to the graph for each difference.
//!
//! Messages link the nodes' histories. For example, when n2 sends n1 its vote, the message carries
//! the event in which n2 voted. That becomes a cause of n1 counting the vote, and then of its win.
//! Where the trace lacks a cause, we add an [`unseen_cause`] placeholder, which the explanation
//! mentions in its last line.
//!
//! `election.rs` covers terms, votes, and roles, `log.rs` covers entries and commits, and
//! `requests.rs` covers clients. `faults.rs` and `logged.rs` supply faults and log lines as causes.

mod election;
mod election_update;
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
use super::format::{Fate, SentMessage, System, TraceEvent, TraceEventKind};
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
    in_flight: BTreeMap<u64, MessageCauses>,
}

#[derive(Clone, Debug)]
struct MessageCauses {
    sent_in_event: u64,
    /// Why the sender is in its term.
    term: Option<CauseRef>,
    /// The cause of the message's content, such as a vote, an acknowledged entry, or a commit.
    content: Option<CauseRef>,
    trail: requests::Trail,
}

/// A message between nodes that arrived in the current event.
struct Arrival<'a> {
    from: NodeId,
    to: NodeId,
    message: &'a RaftMessage,
    causes: MessageCauses,
}

struct Event<'a> {
    kind: &'a TraceEventKind,
    /// The cluster after the event.
    cluster: &'a Cluster,
    position: RunPosition,
    /// How many causal events have been added for this trace event so far.
    added_count: Cell<u64>,
}

impl Causes {
    /// Processes the event that was just applied to `cluster`.
    pub(super) fn record_event(
        &mut self,
        event: &TraceEvent,
        cluster: &Cluster,
        position: RunPosition,
    ) {
        if cluster.system() == System::Logs {
            self.leadership.record_event(event, position.instant.events);
        }

        let event = &Event { kind: &event.what, cluster, position, added_count: Cell::new(0) };
        let arrival = match &cluster.ended_flight {
            Some((flight, fate)) => self.record_delivery(event, flight, *fate),
            None => None,
        };

        // The order matters, because each step uses the causes that the earlier ones recorded.
        self.faults.record_event(event);
        self.elections.record_event(event, arrival.as_ref(), &self.faults, &self.leadership);
        self.entries.record_event(event, arrival.as_ref(), &self.elections, &mut self.requests);
        self.requests.record_event(event, &self.elections, &self.entries, &self.faults);

        match event.kind {
            TraceEventKind::Sent(message) => self.record_send(event, message),
            TraceEventKind::Duplicated { id, copy, .. } => {
                let causes = self.in_flight.get(id).cloned();
                self.in_flight.extend(causes.map(|causes| (*copy, causes)));
            }
            _ => {}
        }
        keep_last(&mut self.in_flight, MAX_FLIGHTS);
    }

    /// Saves the sender's current causes with a message, so that they're available when it arrives.
    fn record_send(&mut self, event: &Event<'_>, sent: &SentMessage) {
        let from = NodeId(sent.from);
        let message = &sent.message;
        // `content` explains what the message says, such as why its sender has an entry.
        let content = match message.kind {
            Kind::VoteResp => self.elections.vote_cause(from, message.term),
            Kind::PreVoteResp => self.elections.record_pre_vote(event, from, NodeId(sent.to)),
            Kind::TimeoutNow => self.elections.record_transfer(event, from),
            Kind::AppResp => self.entries.entry_cause(from, message.index),
            Kind::App | Kind::Heartbeat => self.entries.commit_cause(from, message.commit),
            Kind::Snap => self.entries.commit_cause(from, message.index),
            _ => None,
        };

        let causes = MessageCauses {
            sent_in_event: event.position.instant.events,
            term: self.elections.term_cause(from),
            content,
            trail: self.requests.trail(from),
        };
        self.in_flight.insert(sent.id, causes);
    }

    /// Records that a message is no longer in flight. Returns it with its causes if it arrived.
    fn record_delivery<'a>(
        &mut self,
        event: &Event<'_>,
        flight: &'a Flight,
        fate: Fate,
    ) -> Option<Arrival<'a>> {
        let (from, to, message) = flight.between_nodes()?;
        let causes = self.in_flight.remove(&flight.id)?;
        if fate == Fate::Dropped && message.kind.is_leader_only() {
            self.faults.record_drop(event, from, to);
        }
        if fate != Fate::Arrived {
            return None;
        }

        let arrival = Arrival { from, to, message, causes };
        self.requests.record_arrival(event, &arrival, flight);
        Some(arrival)
    }

    /// Returns the causal event that answers `question`, or a sentence that says why there's none.
    pub(super) fn explain(
        &self,
        question: &Question,
        cluster: &Cluster,
    ) -> Result<CauseRef, String> {
        const NOTHING: &str = "There is nothing to explain.";
        let id = NodeId(question.node().ok_or(NOTHING)?);
        let member = cluster.members.get(&id);
        let member = member.ok_or_else(|| format!("There is no {id} at this point."))?;

        // `subject` completes the error message if no cause was recorded.
        let (cause, subject) = match question {
            Question::Role(_) if member.status != Status::Running => {
                (self.faults.last_stop(id), format!("why {id} isn't running"))
            }
            Question::Role(_) => {
                (self.explain_role(id, member.is_leader()), format!("{id}'s role"))
            }
            Question::Term(_) => (self.elections.term_cause(id), format!("{id}'s term")),
            Question::Vote(_) => {
                let term = member.term;
                (self.elections.vote_cause(id, term), format!("a vote by {id} in term {term}"))
            }
            Question::Commit(_) => {
                let commit = self.entries.commit_cause(id, member.commit_index);
                (commit, format!("that {id} knows of a committed entry"))
            }
            Question::Entry(_, index) => {
                let subject = format!("entry {index} among {id}'s latest entries");
                (self.entries.entry_cause(id, *index), subject)
            }
            Question::Key(_, key) => {
                let stored = member.store.entries.iter().find(|(stored_key, _)| stored_key == key);
                match stored.map(|(_, value)| self.entries.value_cause(id, key, value)) {
                    Some(cause) => (cause, format!("a recent entry that wrote {key} on {id}")),
                    None => (None, format!("the key {key} in {id}'s store")),
                }
            }
            Question::Field(..) => (None, format!("{id}'s memory")),
            Question::Broken(_) => return Err(NOTHING.to_string()),
        };
        cause.ok_or_else(|| format!("The trace doesn't show {subject}."))
    }

    /// Explains a running node's role, or cites its last restart if the role has no recorded cause.
    /// A leader that replaced another, or whose election has related log lines, also gets those.
    fn explain_role(&self, node: NodeId, is_leader: bool) -> Option<CauseRef> {
        let cause = self.elections.role_cause(node).or(self.faults.last_restart(node))?;
        if is_leader
            && let Some(change) = self.leadership.latest_change()
            && change.to == Some(node)
            && (change.from.is_some() || !change.causes.is_empty())
        {
            return Some(logged::leader_change_event(change, cause));
        }
        Some(cause)
    }

    /// Returns the events behind `node`'s part in a violation that a checker found. If no node is
    /// involved, the cause is the last response to a client.
    pub(super) fn violation_causes(
        &self,
        evidence: Evidence,
        node: Option<NodeId>,
    ) -> Vec<CauseRef> {
        let Some(node) = node else { return self.requests.last_response().into_iter().collect() };
        let causes = match evidence {
            Evidence::TwoLeaders { term, .. } => {
                vec![self.elections.leadership_cause(node, term.0)]
            }
            Evidence::TwoVotes { term, .. } => vec![self.elections.vote_cause(node, term.0)],
            Evidence::Overwritten { index, .. }
            | Evidence::Mismatch { index, .. }
            | Evidence::Missing { index, .. }
            | Evidence::Different { index, .. } => vec![
                self.elections.role_cause(node),
                self.entries.entry_cause(node, index.get()),
                self.entries.commit_cause(node, index.get()),
            ],
            _ => Vec::new(),
        };
        causes.into_iter().flatten().collect()
    }
}

impl Event<'_> {
    /// Adds an event to the causal graph, with the default kind for its `detail`.
    fn add(&self, detail: CausalDetail, causes: impl IntoIterator<Item = CauseRef>) -> CauseRef {
        let is_random_fault = false;
        let is_root = false;
        let kind = detail.kind(is_random_fault, is_root);
        self.add_as(kind, detail, causes)
    }

    /// Adds an event of the given `kind` to the causal graph, numbered after those added before it.
    fn add_as(
        &self,
        kind: CauseKind,
        detail: CausalDetail,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let position = self.position;
        let causes = causes.into_iter().collect();
        let number = number(position, self.added_count.get());
        self.added_count.set(self.added_count.get() + 1);
        Rc::new(CausalEvent { number, position, detail, kind, causes })
    }

    /// Adds an event for a state that the event log doesn't describe. `state` is a phrase that
    /// follows the node's name, such as "is in term 3."
    fn add_state(
        &self,
        node: NodeId,
        state: &str,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let words = match self.kind {
            TraceEventKind::Status(_) | TraceEventKind::Reported(_) => {
                format!("{node} reports that it {state}.")
            }
            _ => format!("{node} {state}."),
        };
        self.add(CausalDetail::Observed { node: Some(node), words }, causes)
    }

    /// Adds an event for a change to `node`, worded like the first matching fact in the event log.
    /// If none matches, it uses `state`, a phrase such as "has committed entry 3."
    fn add_fact_or_state(
        &self,
        node: NodeId,
        is_match: impl Fn(&FactKind) -> bool,
        state: &str,
        causes: impl IntoIterator<Item = CauseRef>,
    ) -> CauseRef {
        let mut facts = self.cluster.facts().iter().map(|fact| &fact.what);
        match facts.find(|fact| fact.node() == Some(node) && is_match(fact)) {
            Some(fact) => self.add(CausalDetail::Fact(fact.clone()), causes),
            None => self.add_state(node, state, causes),
        }
    }

    /// Returns the notes from `node` that this event added to the event log.
    fn notes(&self, node: NodeId) -> impl Iterator<Item = &Note> {
        self.cluster.facts().iter().filter_map(move |fact| match &fact.what {
            FactKind::Server(author, note) if *author == node => Some(note),
            _ => None,
        })
    }

    fn recipient_of_message_from(&self, node: NodeId) -> Option<NodeId> {
        match self.kind {
            TraceEventKind::Sent(message) if message.from == node.0 => Some(NodeId(message.to)),
            _ => None,
        }
    }

    /// Whether `voter_count` voters form a majority. This is false if the membership is unknown.
    fn is_majority(&self, voter_count: usize) -> bool {
        self.cluster.knows_voters() && agreement(&self.cluster.voters, voter_count).decides()
    }
}

fn note_detail(node: NodeId, note: &Note) -> CausalDetail {
    CausalDetail::Fact(FactKind::Server(node, note.clone()))
}

/// Creates a placeholder for a cause that's missing from the trace. `words` completes the sentence
/// "The trace doesn't show".
pub(super) fn unseen_cause(words: String) -> CauseRef {
    Rc::new(CausalEvent {
        number: 0,
        position: RunPosition::default(),
        detail: CausalDetail::Unseen(words),
        kind: CauseKind::Server,
        causes: Vec::new(),
    })
}
