//! The output of a step, including work for the host, request results, and notes for the event log.
//!
//! `Node::step` fills in an [`Effects`] value that the caller provides. This lets the host reuse
//! the same buffers instead of allocating new ones for every step.

use kvorum_determinism::time::Duration;

use super::change::{Change, ChangeProgress};
use super::config::Config;
use super::data::Data;
use super::durable::Write;
use super::ids::{Index, NodeId, Position, Term};
use super::input::ReadId;
use super::message::Envelope;
use super::quorum::Agreement;

/// The work that the host must do after a step. See the [crate documentation](crate) for the order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Effects {
    /// Messages to send.
    pub messages: Vec<Envelope>,
    /// A disk write. The node waits for its ticket.
    pub write: Option<Write>,
    /// A snapshot that the state machine must load before it applies further entries.
    pub restore: Option<Data>,
    /// Reads that are now confirmed or rejected.
    pub reads: Vec<ReadAnswer>,
    /// The result of `Input::Propose`; for `Input::ProposeAll` the last position, the others are
    /// right before it.
    pub proposed: Option<Result<Position, Refusal>>,
    /// The result of `Input::Change`. `Ok` means accepted, not done: see [`ChangeProgress`].
    pub change: Option<Result<ChangeProgress, Refusal>>,
    /// The result of `Input::Transfer`.
    pub transfer: Option<Result<(), Refusal>>,
    /// Explanations for the event log. The protocol doesn't depend on them.
    pub notes: Vec<Note>,
}

impl Effects {
    /// Empties it for the next step and keeps the allocations.
    pub fn clear(&mut self) {
        self.messages.clear();
        self.write = None;
        self.restore = None;
        self.reads.clear();
        self.proposed = None;
        self.change = None;
        self.transfer = None;
        self.notes.clear();
    }
}

/// The node's decision on a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadAnswer {
    /// The state machine may serve the read once it has applied this index.
    Ready { id: ReadId, read_index: Option<Index> },
    /// This node is not the leader, or has lost the leadership.
    NotLeader { id: ReadId, leader: Option<NodeId> },
}

/// Why a proposal was refused. A refused proposal has no effect, now or later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// This node is not the leader; `leader` is the one it knows of.
    NotLeader { leader: Option<NodeId> },
    /// An earlier membership change is not committed yet (thesis, section 4.1), or no entry of the
    /// leader's own term is (the correction of 2015 to it).
    ChangeInProgress,
    /// The change would have no effect.
    NoChange,
    /// The last voter can't be removed, nor lose its vote.
    LastServer,
    /// The leader hands over to this server and takes no proposals meanwhile.
    Transferring { to: NodeId },
    /// This server does not vote, so it can't lead.
    NotVoter(NodeId),
}

/// A decision or state change of a node, reported for the event log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// The election timer ran out; the server asks whether it could win this term.
    AskedForPreVotes { term: Term, waited: Duration },
    /// The node answered a PreVote; `refused` is `None` if it would vote for the candidate.
    AnsweredPreVote { candidate: NodeId, term: Term, refused: Option<RefusedVote> },
    /// The node starts an election. `waited` is how long its election timer ran; `None` after a
    /// PreVote round, or if the leader asked for the election (`transfer`).
    StoodForElection { term: Term, waited: Option<Duration>, transfer: bool },
    /// The node voted for the candidate, whose last entry is `last`. `newer` is the node's own last
    /// entry, if that is newer and should have prevented the vote.
    Voted { candidate: NodeId, term: Term, last: Option<Position>, newer: Option<Position> },
    /// A vote observed in the traffic of a real cluster, where the reason is unknown.
    GaveVote { candidate: NodeId, term: Term },
    /// The node refused its vote.
    RefusedVote { candidate: NodeId, term: Term, why: RefusedVote },
    /// The candidate received a vote; `votes` is its new total.
    CountedVote { from: NodeId, votes: Agreement },
    /// The candidate won the election.
    BecameLeader { term: Term, votes: Agreement },
    /// A leader (`led`) or a candidate became a follower.
    SteppedDown { led: bool, term: Term, why: StepDown },
    /// The leader appended an entry; `noop` marks the no-op entry that opens its term.
    Proposed { position: Position, noop: bool },
    /// The leader appended a configuration entry.
    ProposedConfig { config: Config, position: Position },
    /// The leader abandoned a membership change, because it accepted a later one that contradicts
    /// it.
    ChangeEnded { ended: Change, by: Change },
    /// The node took a snapshot; `kept` entries remain in its log.
    TookSnapshot { last: Position, kept: u64 },
    /// The leader sends a snapshot, because the entries that the follower needs are compacted.
    SendsSnapshot { follower: NodeId, last: Position },
    /// The leader stopped sending a snapshot.
    GaveUpSnapshot { follower: NodeId, last: Position, why: SnapshotAbort },
    /// The follower installed the leader's snapshot; `kept` entries remain after it.
    InstalledSnapshot { from: NodeId, last: Position, kept: u64 },
    /// A received snapshot doesn't match its checksum.
    RefusedSnapshot { leader: NodeId, last: Position },
    /// The leader began a leadership transfer, and brings `to` up to date.
    TransferBegan { to: NodeId },
    /// The leader sent TimeoutNow to `to`.
    AskedToStand { to: NodeId },
    /// The leader aborted the transfer to `to`, and keeps leading.
    TransferEnded { to: NodeId, why: TransferEnd },
    /// The follower appended the leader's entries.
    Appended { from: NodeId, first: Index, last: Index },
    /// The follower deleted entries that conflict with the leader's.
    Truncated { first: Index, last: Index },
    /// The follower's consistency check failed; `found` is the term of its entry at the index of
    /// `prev`.
    Conflicted { leader: NodeId, prev: Position, found: Option<Term> },
    /// The leader steps back to an earlier entry for this follower.
    SteppedBack { follower: NodeId, next_index: Index },
    /// The leader committed the entries up to `last`; `copies` counts the voters that have them.
    Committed { last: Index, copies: Agreement, own_term: bool, on_disk: bool },
    /// A follower learned that entries up to here are committed.
    LearnedCommit { last: Index },
    /// A read may be served at this index. `by` says how the leader confirmed its leadership.
    ConfirmedRead { read_index: Option<Index>, by: ReadProof },
    /// The leader ignored a response to a round that it has not begun; `begun` is its latest round.
    IgnoredAnswer { from: NodeId, round: u64, begun: u64 },
    /// The log is durable up to `last`.
    Persisted { last: Option<Index> },
}

/// Why a leader stopped sending a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotAbort {
    /// The follower does not answer, and the log no longer has what follows the snapshot.
    Silent,
    /// The follower has those entries already: an answer came late.
    Overtaken,
}

/// Why a server did not vote for a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusedVote {
    /// The candidate's term is old.
    OldTerm { current_term: Term },
    /// It voted for another in this term.
    VotedFor(NodeId),
    /// It has heard from a leader lately (thesis, sections 4.2.3 and 9.6).
    HasLeader(NodeId),
    /// It has heard from the leader of an earlier term lately, or may have (thesis, section 4.2.3).
    HeardLately,
    /// It has started lately, and may have heard from a leader just before.
    JustStarted,
    /// Its own log is more up-to-date (paper, section 5.4.1).
    LogIsNewer { own: Position, candidates: Option<Position> },
}

/// Why a server stepped down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepDown {
    /// It heard of a higher term.
    HigherTerm { from: NodeId },
    /// It moved to a higher term. Used for real clusters, where the source of the term was not
    /// observed.
    NewTerm,
    /// The term has a leader already.
    LeaderExists(NodeId),
    /// It is no longer in the configuration (thesis, section 4.2.2).
    Removed,
    /// It was demoted to a learner (thesis, section 4.2.2).
    Demoted,
    /// It has heard from no majority for an election timeout (thesis, section 6.2).
    NoQuorum,
}

/// Why a leader ends a transfer, and goes on leading.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransferEnd {
    /// The target did not take over within an election timeout.
    TooLate,
    /// A new transfer named the leader itself.
    Recalled,
    /// A new transfer named another node.
    Replaced { by: NodeId },
    /// An accepted membership change takes the target's vote away.
    LosesVote,
}

/// How a leader confirmed that a read is not stale.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadProof {
    /// The read was not confirmed.
    None,
    /// A majority has answered a round of heartbeats.
    Round,
    /// The leader's lease is valid.
    Lease,
}
