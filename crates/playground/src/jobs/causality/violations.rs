//! Explains a violation as a set of facts that contradict each other, such as "n1 is the leader of
//! term 2" and "n2 is the leader of term 2," each with the event that made it true.
//!
//! This file chooses the facts for each kind of evidence, with help from `client_violations.rs` for
//! broken promises to clients. The individual facts are built in `violation_facts.rs`.

use std::collections::BTreeMap;
use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_raft::{Index, Log, Node, NodeId, Rule, Term};
use kvorum_sim::check::{Evidence, Property, Violation};
use kvorum_sim::cluster::Cluster;

use super::event::ReplayEvent;
use super::faults::FaultCauses;
use super::graph::{CausalDetail, CauseRef};
use super::node_causes::NodeCauses;
use super::past::PastEvents;
use super::requests::RequestCauses;

/// A violated property and the facts that show it.
#[derive(Clone, Debug)]
pub(crate) struct TracedViolation {
    pub(crate) property: Property,
    /// The violation's own event in the causal graph.
    pub(crate) event: CauseRef,
    pub(crate) facts: Vec<TracedFact>,
}

/// One of the facts that contradict each other.
#[derive(Clone, Debug)]
pub(crate) struct TracedFact {
    /// A short statement of the fact.
    pub(crate) title: String,
    /// The event that made it true.
    pub(crate) cause: CauseRef,
}

impl TracedFact {
    pub(super) fn new(title: String, cause: &CauseRef) -> Self {
        Self { title, cause: Rc::clone(cause) }
    }
}

/// The facts that make up a contradiction. A fact is `None` if the replay doesn't know its cause.
pub(super) type CandidateFacts = Vec<Option<TracedFact>>;

/// Looks up the facts behind a checker's evidence among the causes that a replay has recorded.
pub(super) struct ViolationTracer<'a> {
    pub(super) cluster: &'a Cluster,
    /// The cause of the state that the replay started with.
    pub(super) beginning: &'a CauseRef,
    pub(super) nodes: &'a BTreeMap<NodeId, NodeCauses>,
    pub(super) past: &'a PastEvents,
    pub(super) requests: &'a RequestCauses,
    pub(super) faults: &'a FaultCauses,
}

impl ViolationTracer<'_> {
    /// Adds a violation that was found during `event` to the causal graph. It's caused by the facts
    /// that contradict each other, and by the faults that could have defeated Raft's guarantees.
    pub(super) fn trace(&self, event: &ReplayEvent, violation: Violation) -> TracedViolation {
        let facts = self.contradicting_facts(violation);
        let mut causes: Vec<CauseRef> = facts.iter().map(|fact| Rc::clone(&fact.cause)).collect();
        causes.extend(self.wrong_entry_cause(violation.evidence).cloned());

        for (rule, switch) in &self.faults.switched_rules {
            if rule_protects(*rule, violation.property) {
                causes.push(Rc::clone(switch));
            }
        }
        causes.extend(self.faults.lost_writes.iter().cloned());

        let violation_event = event.record(CausalDetail::Broken(violation), causes);
        TracedViolation { property: violation.property, event: violation_event, facts }
    }

    /// If the evidence shows that a node has the wrong entry at some index, returns the event that
    /// appended that entry.
    fn wrong_entry_cause(&self, evidence: Evidence) -> Option<&CauseRef> {
        match evidence {
            Evidence::Missing { leader: node, index, .. }
            | Evidence::Different { node, index }
            | Evidence::LostWrite { node, index, .. } => self.nodes.get(&node)?.entry_cause(index),
            _ => None,
        }
    }

    /// The facts that contradict each other in a violation, oldest first. Any fact whose cause we
    /// don't know is left out.
    pub(crate) fn contradicting_facts(&self, violation: Violation) -> Vec<TracedFact> {
        let candidates = match violation.evidence {
            // Elections
            Evidence::TwoLeaders { term, first, second } => {
                self.two_leaders_facts(term, first, second)
            }
            Evidence::TwoVotes { node, term, first, second } => {
                vec![self.vote_fact(node, term, first), self.vote_fact(node, term, second)]
            }
            Evidence::TermWentBack { node, from, to } => {
                vec![self.previous_term_fact(node, from), self.current_term_fact(node, to)]
            }
            Evidence::NoOverlap { leader, term } => {
                vec![self.committed_config_fact(), self.leader_config_fact(leader, term)]
            }
            Evidence::LeaseOverlap { leader, term, older, until } => {
                vec![self.old_lease_fact(older, term, until), self.leader_fact(leader, term)]
            }
            Evidence::TransferGoesOn { leader, to, .. } => self.overdue_transfer_facts(leader, to),
            Evidence::Restless { node } => vec![self.needless_election_fact(node)],

            // Replication
            Evidence::Overwritten { leader, term, index } => {
                vec![self.leader_fact(leader, term), self.overwrite_fact(leader, index)]
            }
            Evidence::Mismatch { node, index, term } => self.log_mismatch_facts(node, index, term),
            Evidence::Missing { leader, term, index } => {
                vec![self.first_commit_fact(index), self.leader_entry_fact(leader, term, index)]
            }
            Evidence::Different { node, index } => {
                vec![self.first_commit_fact(index), self.commit_fact(node, index)]
            }
            Evidence::Diverged { node, index } => self.diverged_store_facts(node, index),
            Evidence::Beyond { node, index } | Evidence::CommitWentBack { node, from: index } => {
                vec![self.commit_fact(node, index), self.log_end_fact(node)]
            }
            Evidence::LeftBehind { node, leader, .. } => vec![
                self.log_end_fact(leader),
                self.log_end_fact(node),
                self.match_index_fact(leader, node),
            ],

            Evidence::Failed { node, .. } => vec![self.program_failure_fact(node)],
            evidence => self.client_violation_facts(evidence),
        };

        let mut facts: Vec<TracedFact> = candidates.into_iter().flatten().collect();
        facts.sort_by_key(|fact| fact.cause.number);
        facts
    }

    /// The facts that show two leaders in one term, which are both elections and both votes of any
    /// node that voted twice.
    fn two_leaders_facts(&self, term: Term, first: NodeId, second: NodeId) -> CandidateFacts {
        let first_voters = self.past.voters_for(term, first);
        let second_voters = self.past.voters_for(term, second);
        let mut facts = vec![
            self.election_fact(first, term, &first_voters),
            self.election_fact(second, term, &second_voters),
        ];

        for voter in first_voters {
            if second_voters.contains(&voter) {
                facts.push(self.vote_fact(voter, term, first));
                facts.push(self.vote_fact(voter, term, second));
            }
        }
        facts
    }

    /// The fact that `old_leader`, which was elected before `new_term`, still holds a lease.
    fn old_lease_fact(
        &self,
        old_leader: NodeId,
        new_term: Term,
        until: Time,
    ) -> Option<TracedFact> {
        let mut earlier_terms = self.past.leaders.range(..new_term);
        let (old_term, _) = earlier_terms
            .rfind(|(_, leaders)| leaders.iter().any(|leader| leader.value == old_leader))?;

        let title =
            format!("{old_leader} is still a leader, with a lease that lasts until {until}");
        Some(TracedFact::new(title, self.election_cause(old_leader, *old_term)?))
    }

    /// The facts that show a leadership transfer taking too long, which are its start and what the
    /// leader is still waiting for.
    fn overdue_transfer_facts(&self, leader: NodeId, target: NodeId) -> CandidateFacts {
        let Some(leader_causes) = self.nodes.get(&leader) else { return Vec::new() };

        let transfer = leader_causes.transfer.as_ref().filter(|transfer| transfer.value == target);
        let title = format!(
            "{leader} starts transferring leadership to {target}, which must take no longer than \
             one election timeout"
        );
        let started = transfer.map(|transfer| TracedFact::new(title, &transfer.cause));

        let has_sent_timeout_now =
            self.raft_node(leader).and_then(Node::transfer).is_some_and(|transfer| transfer.asked);
        let waiting = if has_sent_timeout_now {
            let title =
                format!("{leader} has asked {target} to start an election and is still waiting");
            leader_causes.last_transfer_step.as_ref().map(|step| TracedFact::new(title, step))
        } else {
            let title = format!("{leader} is still waiting for {target}'s log to catch up");
            self.log_end_fact(leader).map(|fact| TracedFact { title, ..fact })
        };

        vec![started, waiting]
    }

    /// The facts that show a violation of log matching. Another node also has an entry with this
    /// index and term, and the facts are the first entries at which the two logs differ.
    fn log_mismatch_facts(&self, node: NodeId, index: Index, term: Term) -> CandidateFacts {
        for &other in self.nodes.keys() {
            if other != node
                && self.term_at(other, index) == Some(term)
                && let Some(difference) = self.first_difference(node, other, index)
            {
                return vec![self.entry_fact(other, difference), self.entry_fact(node, difference)];
            }
        }

        // We can't tell which log it conflicts with, so show only the node's own entry.
        vec![self.entry_fact(node, index)]
    }

    /// The term of a node's entry at `index`, even if it's the last entry in the node's snapshot.
    fn term_at(&self, node: NodeId, index: Index) -> Option<Term> {
        match self.log_entry(node, index) {
            Some(entry) => Some(entry.term),
            None => self.raft_log(node)?.term_at(index),
        }
    }

    /// The first index up to `last` at which two nodes' logs differ, ignoring entries that either
    /// node has compacted.
    fn first_difference(&self, node: NodeId, other: NodeId, last: Index) -> Option<Index> {
        let first_index = |id| self.raft_log(id).map_or(Index::FIRST, Log::first_index);
        let first = first_index(node).max(first_index(other));

        let mut indexes = (first.get()..=last.get()).filter_map(Index::new);
        indexes.find(|index| self.log_entry(node, *index) != self.log_entry(other, *index))
    }

    /// The facts that show `node` and another node having different stores after applying the entry
    /// at `index`.
    fn diverged_store_facts(&self, node: NodeId, index: Index) -> CandidateFacts {
        let Some(applied) = self.past.applied.get(&index) else { return Vec::new() };
        let store_fact = |id: NodeId, cause: &CauseRef| {
            TracedFact::new(format!("{id}'s store after applying entry {index}"), cause)
        };

        let other_entry = applied.iter().find(|entry| entry.node != node);
        let own_cause = match applied.iter().rfind(|entry| entry.node == node) {
            Some(own_entry) => Some(&own_entry.cause),
            // The node may have received the entry as part of a snapshot.
            None => self.nodes.get(&node).and_then(|causes| causes.commit_cause(index)),
        };

        vec![
            other_entry.map(|entry| store_fact(entry.node, &entry.cause)),
            own_cause.map(|cause| store_fact(node, cause)),
        ]
    }
}

/// Whether turning off `rule` can lead to a violation of `property`.
fn rule_protects(rule: Rule, property: Property) -> bool {
    let protected_property = rule.about().falls;
    if protected_property == property.name() {
        return true;
    }

    // A double vote is one way to get two leaders, so the rules for election safety apply to it.
    property == Property::OneVote && protected_property == Property::ElectionSafety.name()
}
