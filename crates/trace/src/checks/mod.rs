//! Checks the events of a trace for violations of Raft's properties.
//!
//! In a simulated run, the checkers can look inside the nodes. Here they only have the messages,
//! the nodes' own reports, and the clients' responses, and any of those may be missing. So they
//! report a violation only if the observed facts prove it, as when n1 and n2 both send heartbeats
//! in term 4.
//!
//! * `elections.rs` checks leaders and votes.
//! * `logs.rs` checks the entries and commit indexes that leaders send.
//! * `reports.rs` checks what nodes say about themselves.
//! * `clients.rs` checks linearizability.
//! * `external.rs` records violations that were found by the tool that wrote the trace.
//! * `coverage.rs` decides whether there was enough evidence to say that a property holds.

mod clients;
mod coverage;
mod elections;
mod external;
mod logs;
mod reports;

use std::collections::BTreeSet;

use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_playground::view::{CauseKind, CauseView, Contradiction, ContraryFact, Spot};
use kvorum_raft::NodeId;
use kvorum_raft::store::Key;
use kvorum_script::recording::{Instant, RunPosition};
use kvorum_sim::check::{CheckResult, Evidence, Linearizability, Property, Violation};
use kvorum_sim::cluster::RequestId;

use self::coverage::Coverage;
use self::logs::LogChecker;
use self::reports::ReportedState;
use super::format::System;
use super::format::message::{Kind, RaftMessage};

/// The state of all checkers, and the violations that they've found so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkers {
    /// The first leader that was seen in each recent term.
    leaders: SortedMap<u64, (NodeId, EventStamp)>,
    /// Maps a recent term and a voter to the first candidate that it was seen to vote for.
    votes: SortedMap<(u64, NodeId), (NodeId, EventStamp)>,
    /// Whether candidates in this cluster also send RequestVote to themselves. If so, a request
    /// doesn't imply that the candidate has already voted for itself.
    candidates_request_own_vote: bool,
    /// Whether the trace was built from log files, so that leaders are known from log lines.
    pub(super) reads_log_files: bool,
    /// Whether the logs come from a library that Kvorum knows, so `--patterns` wouldn't help.
    pub(super) is_known_log_format: bool,
    /// Whether some lines weren't checked because it's unclear which node wrote them. They could
    /// hide a violation, so no property can be said to hold.
    pub(super) has_unclear_writer: bool,
    log_checker: LogChecker,
    coverage: Coverage,
    first_wiped_node: Option<NodeId>,
    last_reports: SortedMap<NodeId, ReportedState>,
    pub(super) linearizability: Linearizability,
    /// Whether we've stopped checking linearizability because the clients used too much data.
    pub(super) has_stopped_checking_clients: bool,
    /// The most recently completed write to a limited number of keys, for explaining a violation.
    last_writes: SortedMap<Key, ConflictingFact>,
    /// Every key to which a write has completed.
    written_keys: BTreeSet<Key>,
    /// The pending requests that could find a value from before the trace began.
    requests_before_first_write: BTreeSet<RequestId>,
    /// The keys where a request found such a value. No violations are reported for them.
    keys_with_old_data: BTreeSet<Key>,
    /// The keys that a general write has tried to change, which are no longer checked.
    unchecked_keys: BTreeSet<Key>,
    /// The first violation of each property, oldest first.
    pub(super) violations: Vec<TraceViolation>,
}

/// Identifies an event in the trace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct EventStamp {
    pub(super) at: Time,
    /// The number of events up to and including this one.
    pub(super) event_count: usize,
}

impl EventStamp {
    /// The position just after this event, in the form that the app's timeline uses.
    pub(super) fn position(self) -> RunPosition {
        RunPosition { instant: Instant { events: self.event_count as u64, at: self.at }, done: 0 }
    }
}

#[derive(Clone, Debug)]
pub(super) struct TraceViolation {
    pub(super) when: EventStamp,
    pub(super) property: &'static str,
    /// `None` if the tool that wrote the trace reported the violation, but we haven't found it.
    pub(super) evidence: Option<Evidence>,
    /// The property's name in the trace. It differs from `property` if Kvorum doesn't know it.
    name: String,
    /// A clause that says how the property was violated.
    how: String,
    /// The facts that contradict each other, oldest first.
    facts: Vec<ConflictingFact>,
    /// A node whose disk was wiped earlier, if that could explain the violation.
    wiped_node: Option<NodeId>,
}

impl TraceViolation {
    /// Names the property and says how it was violated. The caller adds the final period.
    pub(super) fn sentence(&self) -> String {
        format!("{}: {}", self.name, self.how)
    }

    /// Like [`Self::sentence`], but also mentions a wiped disk if that could explain the violation.
    pub(super) fn describe(&self) -> String {
        self.with_wipe_note(self.sentence())
    }

    /// The result to list under the property's name, which therefore isn't repeated.
    fn check_result(&self) -> CheckResult {
        let how = if self.name == self.property { self.how.clone() } else { self.sentence() };
        CheckResult::Broken { at: self.when.at, how: self.with_wipe_note(how) }
    }

    fn with_wipe_note(&self, text: String) -> String {
        match self.wiped_node {
            Some(node) => format!(
                "{text}. {node}'s disk was wiped earlier, which can break even a correct Raft \
                 implementation"
            ),
            None => text,
        }
    }

    fn to_contradiction(&self) -> Contradiction {
        Contradiction {
            property: self.property,
            broken_by: cause_view(self.when, None, self.describe(), CauseKind::Broken),
            facts: self.facts.iter().map(ConflictingFact::view).collect(),
        }
    }
}

/// An observed fact that contradicts another one.
#[derive(Clone, Debug)]
pub(super) struct ConflictingFact {
    when: EventStamp,
    /// The node that the fact is about, or `None` for a client's response.
    node: Option<NodeId>,
    /// A short statement of the fact, such as `n1 is the leader of term 4`.
    title: String,
    /// A sentence that says how we know.
    text: String,
}

impl ConflictingFact {
    /// Converts the fact to the form that the app displays.
    pub(super) fn view(&self) -> ContraryFact {
        let made_by = cause_view(self.when, self.node, self.text.clone(), CauseKind::Server);
        ContraryFact { title: self.title.clone(), made_by }
    }
}

/// Describes the event at `when` for display, without listing any causes of its own.
fn cause_view(when: EventStamp, node: Option<NodeId>, text: String, kind: CauseKind) -> CauseView {
    let spot = Spot { position: when.position(), ..Spot::default() };
    CauseView {
        at: when.at,
        events: when.event_count as u64,
        spot,
        node,
        text,
        kind,
        causes: Vec::new(),
    }
}

/// The properties that we check, each with what it means for a real cluster.
const CHECKED_PROPERTIES: [(Property, &str); 8] = [
    (
        Property::ElectionSafety,
        "In the messages observed, at most one member acts as the leader of a term.",
    ),
    (
        Property::OneVote,
        "In the messages observed, a member votes for at most one candidate in a term.",
    ),
    (
        Property::LeaderAppendOnly,
        "In the messages observed, a leader never sends two different entries with the same index.",
    ),
    (
        Property::LogMatching,
        "In the messages observed, entries with the same index and term are equal, and follow the \
         same entry.",
    ),
    (
        Property::LeaderCompleteness,
        "In the messages observed, a leader has all entries that were committed in earlier terms.",
    ),
    (
        Property::StateMachineSafety,
        "In the messages observed, no two leaders commit different entries at the same index.",
    ),
    (
        Property::Monotonic,
        "In the members' own reports, the term and the commit index of a running member never \
         decrease.",
    ),
    (
        Property::Linearizability,
        "For the clients observed, all responses could come from a single store.",
    ),
];

/// How many leaders, votes, and written keys we remember. The limit applies to each separately.
const MAX_REMEMBERED: usize = 1_000;

impl Checkers {
    /// Checks what a message between two nodes reveals about votes, leaders, and logs.
    pub(super) fn record_message(
        &mut self,
        when: EventStamp,
        from: NodeId,
        to: NodeId,
        message: &RaftMessage,
    ) {
        // Every check depends on the term, and 0 means that it's unknown.
        if message.term == 0 {
            return;
        }

        match message.kind {
            Kind::Vote => self.record_vote_request(when, from, to, message.term),
            Kind::VoteResp if !message.reject => self.record_vote(when, from, to, message.term),
            kind if kind.is_leader_only() => {
                self.record_leader(when, from, message.term);
                self.coverage.count_entries_and_commits(message);
                for (violation, facts) in self.log_checker.record_message(when, from, message) {
                    self.record_violation(when, violation, facts);
                }
            }
            _ => {}
        }
    }

    /// Records that a node's disk was wiped. We forget its votes, because the node has too.
    pub(super) fn record_wipe(&mut self, node: NodeId) {
        self.votes.retain(|(_, voter), _| *voter != node);
        self.first_wiped_node.get_or_insert(node);
    }

    /// Stores a violation and the facts that prove it. Only a property's first violation is kept.
    fn record_violation(
        &mut self,
        when: EventStamp,
        violation: Violation,
        facts: Vec<ConflictingFact>,
    ) {
        let property = violation.property.name();
        let evidence = Some(violation.evidence);

        if let Some(known) = self.violations.iter_mut().find(|known| known.property == property) {
            // The tool that wrote the trace reported this one first, and now we have proof.
            if known.evidence.is_none() {
                known.evidence = evidence;
                known.facts = facts;
            }
            return;
        }

        let wiped_node = match violation.property {
            // A wipe can't explain these, because we forget a wiped node's votes and last report.
            Property::OneVote | Property::Monotonic => None,
            _ => self.first_wiped_node,
        };
        self.violations.push(TraceViolation {
            when,
            property,
            evidence,
            name: property.to_string(),
            how: violation.evidence.to_string(),
            facts,
            wiped_node,
        });
    }

    /// Whether we can say of any property that it holds or was violated.
    pub(super) fn has_any_verdict(&self, system: System) -> bool {
        // For etcd, properties are listed from the start, before any evidence has arrived.
        system.is_etcd()
            || !self.violations.is_empty()
            || CHECKED_PROPERTIES.iter().any(|(property, _)| self.has_evidence_for(*property))
    }

    fn has_evidence_for(&self, property: Property) -> bool {
        if property == Property::Linearizability && self.why_responses_are_unchecked().is_some() {
            return false;
        }
        let (evidence_count, _unit) = self.count_evidence(property);
        evidence_count > 0
    }

    /// For each violated property, lists the facts that contradict each other.
    pub(super) fn contradictions(&self) -> Vec<Contradiction> {
        self.violations.iter().map(TraceViolation::to_contradiction).collect()
    }
}
