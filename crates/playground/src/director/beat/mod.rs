//! Defines a beat, which is a single caption together with what it highlights.

pub(crate) mod claim;

use kvorum_determinism::text::lists::and_list;
use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, Position};
use kvorum_script::Question;
use kvorum_sim::cluster::RequestId;

use self::claim::Claim;
use crate::view::{MessageEnd, Subject};

/// A single caption, such as "n1 wins a majority and becomes leader of term 2."
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Beat {
    pub kind: BeatKind,
    pub text: String,
    /// The node that the caption is mainly about.
    pub node: Option<NodeId>,
    /// The parts of the picture to highlight while this sentence is on screen.
    pub subject: Subject,
    /// If the text begins with a client's name, this holds the client and the rest of the text.
    pub of_client: Option<(MessageEnd, String)>,
    /// The log entry that the caption is about.
    pub entry: Option<Position>,
    /// The statements that must hold for the caption to be true.
    pub(super) claims: Vec<Claim>,
    pub(super) about: About,
}

/// The part of a node's state that a beat is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum About {
    Role,
    Vote,
    Log,
    Commit,
}

/// The event or state that a beat describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BeatKind {
    /// A majority is connected and is waiting for an election timeout.
    NoLeader,
    /// A node has timed out and is checking whether it could win.
    PreVote,
    /// A candidate has started a new term and is requesting votes.
    Campaign,
    /// The only candidate is receiving votes.
    Voting,
    /// A term has had more than one candidate.
    Contested,
    /// A term has passed without a winner.
    ElectionRepeated,
    /// A new leader is replicating its no-op entry.
    NoOp,
    /// A request is on its way to the leader, possibly via a redirect.
    Sending,
    /// The leader needs a majority for a write or a membership change.
    Replicating,
    /// The leader needs a majority for a read.
    Confirming,
    /// A watch is waiting for its key to change.
    Watching,
    /// A new node is copying the log.
    Joining,
    /// A request went to a node that can't complete it, such as one that's down.
    Unanswered,
    Retry,
    /// A request can't reach a majority.
    Stuck,
    /// A read or an old entry is waiting for the leader to commit a write in its own term.
    AwaitsWrite,
    /// The cluster is in manual mode, where the user chooses the next timer or message.
    ByHand,
    /// A request was made while the cluster is paused.
    Paused,
    Heartbeats,
    Workload,
    /// Some nodes are cut off from the majority.
    Minority,
    NoMajority,
    /// A leader is cut off and doesn't know that it has been replaced.
    TwoLeaders,
    /// There's no majority and no pre-vote, so every failed election uses up a term.
    TermsRising,
    /// The holder of a lock can't renew it.
    LockDraining,

    Elected,
    Committed,
    /// A node has removed an uncommitted entry from its log.
    Discarded,
    /// Like `Discarded`, but the client's retry has put the same request into another entry.
    Superseded,
    /// A write has reached every node on the minority's side of a partition.
    MinorityWrite,
    /// A leader has crashed with the only copy of a write.
    UnreplicatedWrite,
    /// A client has moved on from the minority's side of a partition to the majority's.
    RetryAcrossSplit,
    /// Check-quorum has made a leader step down.
    SteppedDown,
    /// A node has learned of a later term.
    Follows,
    /// A client has stopped waiting for a response.
    GaveUp,
    /// The leader has crashed. The text is quoted from the event log.
    LeaderDied,
    RuleSwitched,
    /// A step that is possible only because a rule is off.
    Breach,
    Violation,
    /// A client has overwritten a value that it hadn't read.
    LostUpdate,
    /// A client's condition has failed, so it starts over.
    Conflict,
    /// A lock has expired without its holder knowing.
    LockExpired,
    /// A real program has taken a lock.
    LockTaken,
    /// A write went through although its client no longer held the lock.
    LateWrite,
    /// A write was rejected because of its old token.
    Fenced,
    /// Only one of a transfer's two writes has happened.
    HalfTransfer,
    /// A watcher has seen the state between a transfer's two writes.
    HalfTransferSeen,

    /// A write has succeeded.
    Saved,
    Read,
    /// The user has done something to a client with a card.
    ClientChanged,
    /// A client's routine has read a key.
    ClientRead,
    /// A client's routine has written a key.
    ClientWrote,
    /// A client has taken, released, or lost a lock, or has found it taken.
    Lock,
    /// A membership change is complete.
    Changed,
    Started,
    /// A node was killed or paused.
    Stopped,
    /// A node was restarted or resumed.
    Returned,
    CaughtUp,
    Cut,
    Healed,
    /// Pre-vote or check-quorum was turned on or off.
    ExtensionSwitched,
    /// A fault or response with no caption of its own. The text usually comes from the event log.
    Event,
    /// Feedback on the user's last input.
    Remark,

    /// A protocol step with no caption of its own. The text is quoted from the event log.
    Step,
}

/// How important a beat is, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// A description of the current state. These are never queued.
    Situation,
    /// A routine protocol step, which any newer beat removes from the queue.
    Step,
    /// An ordinary event. Only the latest one stays in the queue.
    Event,
    /// An event that the user mustn't miss. At the automatic speed, the cluster waits until it has
    /// been shown.
    KeyMoment,
}

impl BeatKind {
    /// How important beats of this kind are, which decides how they're queued and paced.
    pub(super) fn rank(self) -> Rank {
        match self {
            Self::NoLeader
            | Self::PreVote
            | Self::Campaign
            | Self::Voting
            | Self::Contested
            | Self::ElectionRepeated
            | Self::NoOp
            | Self::Sending
            | Self::Replicating
            | Self::Confirming
            | Self::Watching
            | Self::Joining
            | Self::Unanswered
            | Self::Retry
            | Self::Stuck
            | Self::AwaitsWrite
            | Self::ByHand
            | Self::Paused
            | Self::Heartbeats
            | Self::Workload
            | Self::Minority
            | Self::TwoLeaders
            | Self::TermsRising
            | Self::LockDraining
            | Self::NoMajority => Rank::Situation,
            Self::Elected
            | Self::Committed
            | Self::Discarded
            | Self::Superseded
            | Self::MinorityWrite
            | Self::UnreplicatedWrite
            | Self::RetryAcrossSplit
            | Self::SteppedDown
            | Self::Follows
            | Self::GaveUp
            | Self::LeaderDied
            | Self::RuleSwitched
            | Self::Breach
            | Self::LostUpdate
            | Self::Conflict
            | Self::LockExpired
            | Self::LockTaken
            | Self::LateWrite
            | Self::Fenced
            | Self::HalfTransfer
            | Self::HalfTransferSeen
            | Self::Violation => Rank::KeyMoment,
            Self::Saved
            | Self::Read
            | Self::ClientChanged
            | Self::ClientRead
            | Self::ClientWrote
            | Self::Lock
            | Self::Changed
            | Self::Started
            | Self::Stopped
            | Self::Returned
            | Self::CaughtUp
            | Self::Cut
            | Self::Healed
            | Self::ExtensionSwitched
            | Self::Event
            | Self::Remark => Rank::Event,
            Self::Step => Rank::Step,
        }
    }

    /// The part of a node's state that beats of this kind are about.
    fn about(self) -> About {
        match self {
            Self::Replicating
            | Self::Discarded
            | Self::NoOp
            | Self::Superseded
            | Self::MinorityWrite => About::Log,
            Self::Committed | Self::Saved | Self::Read | Self::Changed | Self::CaughtUp => {
                About::Commit
            }
            _ => About::Role,
        }
    }

    /// Whether this is a stage of a request that lasts for only one or two messages.
    pub(super) fn is_step_of_request(self) -> bool {
        use BeatKind::{Retry, Sending, Unanswered};
        matches!(self, Sending | Unanswered | Retry)
    }

    /// Whether this is a final outcome, which stays on screen longer than other beats.
    pub(super) fn is_result(self) -> bool {
        use BeatKind::{Changed, Discarded, GaveUp, Read, Saved, Superseded, Violation};
        matches!(self, Saved | Read | Changed | Discarded | Superseded | GaveUp | Violation)
    }

    /// Whether the picture would otherwise move on before the caption has been read.
    pub(super) fn needs_slow_motion(self) -> bool {
        matches!(
            self,
            Self::Committed
                | Self::Discarded
                | Self::Superseded
                | Self::UnreplicatedWrite
                | Self::RetryAcrossSplit
                | Self::Breach
        )
    }

    /// Whether the state lasts until the user acts, which makes its caption worth repeating.
    pub(super) fn is_lasting_problem(self) -> bool {
        use BeatKind::{AwaitsWrite, LockDraining, NoMajority, TermsRising, TwoLeaders};
        matches!(self, NoMajority | TermsRising | TwoLeaders | AwaitsWrite | LockDraining)
    }
}

impl Beat {
    /// Creates a beat that highlights `node` and makes no claims yet.
    pub(super) fn new(kind: BeatKind, node: Option<NodeId>, text: String) -> Self {
        let subject = Subject { nodes: node.into_iter().collect(), ..Subject::default() };
        let about = kind.about();
        Self { kind, text, node, subject, of_client: None, entry: None, claims: Vec::new(), about }
    }

    /// The `why` question that lists the events leading up to this beat on the given node, whose
    /// log has `log_len` entries.
    pub fn question(&self, NodeId(node): NodeId, log_len: u64) -> Question {
        match self.about {
            About::Vote => Question::Vote(node),
            About::Log if log_len > 0 => Question::Entry(node, log_len),
            About::Commit => Question::Commit(node),
            About::Role | About::Log => Question::Role(node),
        }
    }

    /// Adds a statement that has to hold for as long as the beat is queued or on screen.
    pub(super) fn claiming(mut self, claim: Claim) -> Self {
        self.claims.push(claim);
        self
    }

    /// Highlights the other nodes that the caption mentions.
    pub(super) fn with_nodes(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.subject.add_nodes(nodes);
        self
    }

    /// Sets the log entry that the caption is about, and highlights it.
    pub(super) fn with_entry(mut self, entry: Option<Position>) -> Self {
        if let Some(entry) = entry {
            self.subject.add_entry(entry);
        }
        Self { entry, ..self }
    }

    /// Sets the request that the caption is about, and highlights its client.
    pub(super) fn with_request(mut self, id: RequestId) -> Self {
        self.subject.request = Some(id.0);
        self.subject.client = true;

        // A description of a request's current state becomes false once the request finishes.
        if self.kind.rank() == Rank::Situation {
            self.claims.push(Claim::Pending(id));
        }
        self
    }

    /// Highlights the card of the request's `client`, if it has one, instead of a shared box.
    pub(super) fn highlight_sender(&mut self, client: ClientId) {
        if client.is_actor() && !self.subject.clients.contains(&client) {
            self.subject.client = false;
            self.subject.clients.push(client);
        }
    }

    pub(super) fn is_key_moment(&self) -> bool {
        self.kind.rank() == Rank::KeyMoment
    }

    pub(super) fn is_of_real_client(&self) -> bool {
        self.subject.clients.iter().any(|client| !client.is_actor())
    }

    /// Whether playback carries on while this beat is read. A real program doesn't wait for the
    /// viewer, so the picture stops only for the expiry of its lock.
    pub(super) fn is_in_passing(&self) -> bool {
        self.is_of_real_client() && self.kind != BeatKind::LockExpired
    }

    /// Whether this beat would only repeat the news in an `earlier` one.
    pub(super) fn repeats(&self, earlier: &Self) -> bool {
        if self.kind != earlier.kind {
            return false;
        }

        match self.kind {
            // An old leader steps down and starts following, but one caption covers both.
            BeatKind::Follows => true,
            // Several nodes can discard the same write.
            BeatKind::Discarded => self.reads_like(earlier),
            _ => self.is_key_moment() && self == earlier,
        }
    }

    /// Whether a reader would see no change if `other` replaced this beat. Its subject can still
    /// differ, for example once a write has reached the leader's log.
    pub fn reads_like(&self, other: &Self) -> bool {
        self.kind == other.kind
            && self.subject.request == other.subject.request
            && self.text == other.text
    }
}

/// Lists nodes for use in a sentence, as in `n1`, `n1 and n2`, or `n1, n2, and n3`. A long list is
/// shortened to a count, such as `12 nodes`.
pub(super) fn names(nodes: &[NodeId]) -> String {
    const MAX_NAMES: usize = 5;
    if (1..=MAX_NAMES).contains(&nodes.len()) {
        and_list(nodes)
    } else {
        format!("{} nodes", nodes.len())
    }
}
