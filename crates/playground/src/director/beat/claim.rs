//! The statements in a caption that later events can make false.
//!
//! A beat may wait for its turn, and then stays on screen while the cluster moves on. The director
//! drops it as soon as one of its claims no longer holds, so every statement about the present
//! needs a claim. Claims are checked in every tick, which is why they have to be cheap.

use kvorum_raft::store::{ClientId, Revision};
use kvorum_raft::{Node, NodeId, Position, Role, Term};
use kvorum_sim::cluster::{Cluster, Hop, Machine, RequestId, Status};

use crate::director::queries::clients::{ClientClaim, has_real_lifetime};
use crate::director::queries::fate::{self, Fate};
use crate::director::queries::{quorum, requests};

/// A statement about the cluster that a caption depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Claim {
    /// The node is the running leader with the highest term.
    IsLeader(NodeId),
    /// The node considers itself the leader, even if a later term has another one.
    ActsAsLeader(NodeId),
    IsNotLeader(NodeId),
    /// The node is asking for votes or pre-votes.
    IsCandidate(NodeId),
    /// The node is asking for pre-votes.
    IsPreCandidate(NodeId),
    /// The node is running and is still in this term.
    InTerm(NodeId, Term),
    /// The node is running and can exchange messages with a majority.
    ReachesMajority(NodeId),
    LacksMajority(NodeId),
    /// No leader can reach a majority.
    Leaderless,
    /// No running node knows of a later commit than this one does.
    UpToDate(NodeId),
    /// `None` means that the node has left the cluster.
    Status(NodeId, Option<Status>),
    /// This many nodes are running.
    Running(usize),
    /// The cluster has this many voters.
    Voters(usize),
    HasCuts(bool),
    /// The request is still waiting for a response.
    Pending(RequestId),
    /// The request is pending, and no response to it is on its way.
    Unanswered(RequestId),
    /// The client sent its latest attempt at this request to this node.
    Targets(RequestId, NodeId),
    /// Like `Targets`, but the client may also have followed a redirect to the second node.
    TargetsEither(RequestId, NodeId, NodeId),
    HasEmptyLog(NodeId),
    /// Whether the node's log has this entry. A crash can change that either way, because it
    /// reverts the log to what's on disk.
    HasEntry(NodeId, Position, bool),
    /// The entry isn't committed, but it still could be.
    MayCommit(Position),
    Client(ClientId, ClientClaim),
    /// The real lifetime that started at this index has neither been renewed nor ended.
    Lifetime(Revision),
}

impl Claim {
    /// Claims that the number of running nodes stays as it is now. Captions that count nodes need
    /// this.
    pub(crate) fn running_now(cluster: &Cluster) -> Self {
        Self::Running(cluster.running_nodes().count())
    }

    /// Whether the statement is true of the cluster right now.
    pub(crate) fn holds(self, cluster: &Cluster) -> bool {
        match self {
            Self::IsLeader(node) => cluster.leader() == Some(node),
            Self::ActsAsLeader(id) => {
                cluster.running_nodes().any(|node| node.id() == id && node.is_leader())
            }
            Self::IsNotLeader(node) => cluster.leader() != Some(node),
            Self::IsCandidate(id) => {
                cluster.running_nodes().any(|node| node.id() == id && node.tally().is_some())
            }
            Self::IsPreCandidate(id) => cluster.running_nodes().any(|node| {
                node.id() == id && matches!(node.role(), Role::Candidate(it) if it.is_pre_vote())
            }),
            Self::InTerm(id, term) => {
                cluster.running_nodes().any(|node| node.id() == id && node.current_term() == term)
            }
            Self::ReachesMajority(id) => cluster
                .running_nodes()
                .any(|node| node.id() == id && quorum::has_majority(cluster, node)),
            Self::LacksMajority(id) => !Self::ReachesMajority(id).holds(cluster),
            Self::Leaderless => quorum::working_leader(cluster).is_none(),
            Self::UpToDate(node) => {
                let commit_index =
                    cluster.machine(node).and_then(Machine::node).map(Node::commit_index);
                cluster.running_nodes().all(|other| Some(other.commit_index()) <= commit_index)
            }
            Self::Status(node, status) => cluster.machine(node).map(Machine::status) == status,
            Self::Running(count) => cluster.running_nodes().count() == count,
            Self::Voters(count) => cluster.members().voters().len() == count,
            Self::HasCuts(has_cuts) => quorum::has_cuts(cluster) == has_cuts,
            Self::HasEmptyLog(id) => cluster
                .running_nodes()
                .any(|node| node.id() == id && node.log().last_index().is_none()),
            Self::HasEntry(node, entry, has_entry) => {
                cluster.machine(node).is_some_and(|machine| requests::has_entry(machine, entry))
                    == has_entry
            }
            Self::Client(client, claim) => claim.holds(cluster, client),
            Self::Lifetime(since) => has_real_lifetime(cluster, since),
            Self::MayCommit(entry) => fate::of(cluster, entry) == Fate::Open,
            Self::Unanswered(id) => cluster.request_traces().any(|request| {
                request.id == id
                    && !matches!(requests::last_hop(request), Some(Hop::Answered { .. }))
            }),
            Self::Pending(id) => cluster.request_traces().any(|request| request.id == id),
            Self::Targets(id, node) => cluster
                .request_traces()
                .any(|request| request.id == id && requests::target(request) == Some(node)),
            Self::TargetsEither(id, first, second) => {
                [first, second].into_iter().any(|node| Self::Targets(id, node).holds(cluster))
            }
        }
    }
}
