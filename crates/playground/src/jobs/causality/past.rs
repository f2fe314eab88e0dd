//! The elections, commits and executions that a replay remembers, to explain broken properties.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::bounded::{keep_last, push_bounded};
use kvorum_raft::store::{Seq, SessionId};
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::cluster::RaftFields;
use kvorum_sim::program::ProgramValue;

use super::graph::CauseRef;

/// The maximum number of indexes, terms and answered requests that are stored.
pub(crate) const MAX_PAST_EVENTS: usize = 512;

/// A vote: in which term, for whom, and the event.
pub(crate) type Vote = (Term, NodeId, CauseRef);

/// A bounded history of past events.
#[derive(Clone, Debug, Default)]
pub(crate) struct PastEvents {
    /// The leaders of each term.
    pub(crate) leaders: BTreeMap<Term, Vec<(NodeId, CauseRef)>>,
    /// Each node's votes.
    pub(crate) votes: BTreeMap<NodeId, VecDeque<Vote>>,
    /// The first commit of each index: the node and the commit event.
    pub(crate) commits: BTreeMap<Index, (NodeId, CauseRef)>,
    /// The entry of a program's first commit, with its term. The node may have replaced it since.
    pub(crate) committed_entries: BTreeMap<Index, (Term, ProgramValue)>,
    /// The nodes that applied each index, and the requests in it.
    pub(crate) applied: BTreeMap<Index, Vec<AppliedEntry>>,
}

/// The application of an entry by a state machine.
#[derive(Clone, Debug)]
pub(crate) struct AppliedEntry {
    pub(crate) by: NodeId,
    pub(crate) request: Option<(SessionId, Seq, bool)>,
    pub(crate) why: CauseRef,
}

impl PastEvents {
    pub(crate) fn led(&mut self, term: Term, node: NodeId, why: &CauseRef) {
        self.leaders.entry(term).or_default().push((node, Rc::clone(why)));
        keep_last(&mut self.leaders, MAX_PAST_EVENTS);
    }

    pub(crate) fn voted(&mut self, node: NodeId, term: Term, candidate: NodeId, why: &CauseRef) {
        let votes = self.votes.entry(node).or_default();
        push_bounded(votes, (term, candidate, Rc::clone(why)), MAX_PAST_EVENTS);
    }

    /// A node's last vote in this term for a candidate other than `than`.
    pub(crate) fn other_vote(&self, node: NodeId, term: Term, than: NodeId) -> Option<&CauseRef> {
        let votes = self.votes.get(&node)?;
        let other = votes.iter().rfind(|(at, whom, _)| *at == term && *whom != than);
        other.map(|(_, _, why)| why)
    }

    /// Adds a node's commit of an index, unless an earlier one is known.
    pub(crate) fn committed(&mut self, index: Index, by: NodeId, why: &CauseRef) {
        self.commits.entry(index).or_insert_with(|| (by, Rc::clone(why)));
        keep_last(&mut self.commits, MAX_PAST_EVENTS);
    }

    /// Adds the entry that a program has committed, unless an earlier one is known.
    pub(crate) fn committed_entry(&mut self, index: Index, fields: &RaftFields) {
        let place = usize::try_from(index.get() - 1).unwrap_or(usize::MAX);
        if let Some((entry, item)) = fields.log.get(place).zip(fields.log_items().get(place)) {
            self.committed_entries.entry(index).or_insert_with(|| (entry.term, item.clone()));
            keep_last(&mut self.committed_entries, MAX_PAST_EVENTS);
        }
    }

    pub(crate) fn add_applied(&mut self, index: Index, entry: AppliedEntry) {
        self.applied.entry(index).or_default().push(entry);
        keep_last(&mut self.applied, MAX_PAST_EVENTS);
    }
}
