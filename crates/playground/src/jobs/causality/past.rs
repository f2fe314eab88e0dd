//! Remembers recent elections, commits, and applied entries. A violation often contradicts one of
//! these long after the nodes themselves have moved on.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use kvorum_determinism::bounded::{keep_last, push_bounded};
use kvorum_raft::store::{ClientId, Seq};
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::cluster::RaftFields;
use kvorum_sim::program::ProgramValue;

use super::graph::CauseRef;
use super::node_causes::Caused;

/// The maximum number of terms, votes, indexes, or requests that each history keeps.
pub(crate) const MAX_PAST_EVENTS: usize = 512;

/// A bounded history of past events.
#[derive(Clone, Debug, Default)]
pub(crate) struct PastEvents {
    /// The nodes that were elected in each term. More than one is a violation.
    pub(crate) leaders: BTreeMap<Term, Vec<Caused<NodeId>>>,
    /// The votes that each node cast, oldest first.
    pub(crate) votes: BTreeMap<NodeId, VecDeque<Vote>>,
    /// The first node to commit each index.
    pub(crate) first_commits: BTreeMap<Index, Caused<NodeId>>,
    /// The term and contents of the first entry that a custom program committed at each index. We
    /// need a copy because the program may replace the entry later.
    pub(crate) program_commits: BTreeMap<Index, (Term, ProgramValue)>,
    /// What each node applied at each index.
    pub(crate) applied: BTreeMap<Index, Vec<AppliedEntry>>,
}

/// A vote that a node cast.
#[derive(Clone, Debug)]
pub(crate) struct Vote {
    term: Term,
    candidate: NodeId,
    cause: CauseRef,
}

/// An entry that a node's state machine applied.
#[derive(Clone, Debug)]
pub(crate) struct AppliedEntry {
    pub(crate) node: NodeId,
    pub(crate) request: Option<AppliedRequest>,
    pub(crate) cause: CauseRef,
}

/// The client's request in an applied entry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AppliedRequest {
    pub(crate) client: ClientId,
    pub(crate) seq: Seq,
    /// This is false if the state machine skipped the request as a duplicate.
    pub(crate) was_executed: bool,
}

impl AppliedEntry {
    /// Whether the entry contains the client's request with sequence number `seq`.
    pub(crate) fn contains_request(&self, client: ClientId, seq: Seq) -> bool {
        self.request.is_some_and(|request| request.client == client && request.seq == seq)
    }

    /// Whether the entry contains a request that was executed instead of skipped as a duplicate.
    pub(crate) fn was_executed(&self) -> bool {
        self.request.is_some_and(|request| request.was_executed)
    }
}

impl PastEvents {
    /// Remembers that `leader` won the election for `term`.
    pub(crate) fn record_leader(&mut self, term: Term, leader: NodeId, cause: &CauseRef) {
        self.leaders.entry(term).or_default().push(Caused::new(leader, cause));
        keep_last(&mut self.leaders, MAX_PAST_EVENTS);
    }

    /// Remembers that `voter` voted for `candidate` in `term`.
    pub(crate) fn record_vote(
        &mut self,
        voter: NodeId,
        term: Term,
        candidate: NodeId,
        cause: &CauseRef,
    ) {
        let vote = Vote { term, candidate, cause: Rc::clone(cause) };
        push_bounded(self.votes.entry(voter).or_default(), vote, MAX_PAST_EVENTS);
    }

    /// The last event in which `voter` voted for `candidate` in `term`.
    pub(crate) fn vote_for(
        &self,
        voter: NodeId,
        term: Term,
        candidate: NodeId,
    ) -> Option<&CauseRef> {
        let votes = self.votes.get(&voter)?;
        let vote = votes.iter().rfind(|vote| vote.term == term && vote.candidate == candidate)?;
        Some(&vote.cause)
    }

    /// The last event in which `voter` voted for someone other than `candidate` in `term`.
    pub(crate) fn conflicting_vote(
        &self,
        voter: NodeId,
        term: Term,
        candidate: NodeId,
    ) -> Option<&CauseRef> {
        let votes = self.votes.get(&voter)?;
        let vote = votes.iter().rfind(|vote| vote.term == term && vote.candidate != candidate)?;
        Some(&vote.cause)
    }

    /// The nodes that voted for `candidate` in `term`, in order of their IDs.
    pub(crate) fn voters_for(&self, term: Term, candidate: NodeId) -> Vec<NodeId> {
        let nodes = self.votes.keys().copied();
        nodes.filter(|voter| self.vote_for(*voter, term, candidate).is_some()).collect()
    }

    /// Remembers that `node` committed `index`, unless the index was already committed.
    pub(crate) fn record_commit(&mut self, index: Index, node: NodeId, cause: &CauseRef) {
        self.first_commits.entry(index).or_insert_with(|| Caused::new(node, cause));
        keep_last(&mut self.first_commits, MAX_PAST_EVENTS);
    }

    /// Remembers the entry that a custom program committed at `index`, unless the index was already
    /// committed.
    pub(crate) fn record_program_commit(&mut self, index: Index, raft_state: &RaftFields) {
        let offset = usize::try_from(index.get() - 1).unwrap_or(usize::MAX);
        let Some(entry) = raft_state.log.get(offset) else { return };
        let Some(contents) = raft_state.log_items().get(offset) else { return };

        self.program_commits.entry(index).or_insert_with(|| (entry.term, contents.clone()));
        keep_last(&mut self.program_commits, MAX_PAST_EVENTS);
    }

    /// Remembers what a node applied at `index`.
    pub(crate) fn record_applied(&mut self, index: Index, entry: AppliedEntry) {
        self.applied.entry(index).or_default().push(entry);
        keep_last(&mut self.applied, MAX_PAST_EVENTS);
    }

    /// What the nodes applied at `index`, oldest first.
    pub(crate) fn applied_at(&self, index: Index) -> &[AppliedEntry] {
        self.applied.get(&index).map(Vec::as_slice).unwrap_or_default()
    }
}
