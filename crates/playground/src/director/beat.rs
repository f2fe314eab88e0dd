//! A beat: one sentence of a story.

use kvorum_determinism::lists::and_list;
use kvorum_raft::{NodeId, Position};
use kvorum_script::Question;
use kvorum_sim::cluster::RequestId;

use super::claim::Claim;
use crate::view::{MessageEnd, Subject};

/// One sentence of a story, as the caption shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Beat {
    pub kind: BeatKind,
    pub text: String,
    /// The node that it is mainly about.
    pub node: Option<NodeId>,
    /// The parts of the picture to highlight while this sentence is on screen.
    pub subject: Subject,
    /// If the text begins with a client: that client, and the rest of the text.
    pub of_client: Option<(MessageEnd, String)>,
    /// The log entry that it is about.
    pub(super) entry: Option<Position>,
    pub(super) claims: Vec<Claim>,
    pub(super) about: About,
}

/// The part of a node's state that a beat speaks of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum About {
    Role,
    Vote,
    Log,
    Commit,
}

/// The subject of a beat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BeatKind {
    /// A majority is connected, and waits for an election timer.
    NoLeader,
    /// A node has timed out and is checking whether it could win.
    PreVote,
    /// A candidate has started a new term and is requesting votes.
    Campaign,
    /// The only candidate is receiving votes.
    Voting,
    /// A term has more than one candidate.
    Contested,
    /// A term has passed without a winner.
    ElectionRepeated,
    /// A new leader is replicating its no-op entry.
    NoOp,
    /// A request travels to the leader, maybe by way of a node that redirects it.
    Sending,
    /// The leader needs a majority for a write or a membership change.
    Replicating,
    /// The leader needs a majority for a read.
    Confirming,
    /// A new node copies the log.
    Joining,
    /// A request went to a node that does not run.
    Unanswered,
    Retry,
    /// A request can't reach a majority.
    Stuck,
    /// A read or an old entry waits for a write of the leader's own term.
    AwaitsWrite,
    /// The user chooses the next timer or message.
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
    /// A client has stopped waiting for an answer.
    GaveUp,
    /// The death of a leader, in the words of the event log.
    LeaderDied,
    RuleSwitched,
    /// A step that is possible only because a rule is off.
    Breach,
    Violation,

    /// A write has succeeded.
    Saved,
    Read,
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
    /// A fault or an answer that has no story, in the words of the event log.
    Event,
    /// Feedback on the user's last input.
    Remark,

    /// A step of the protocol that has no story, in the words of the event log.
    Step,
}

/// How important a beat is; the least important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// Describes the present state, so it never waits for its turn.
    Situation,
    Step,
    Event,
    /// The point of a story. At the automatic speed, the cluster waits until it is shown.
    Point,
}

impl BeatKind {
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
            | Self::Violation => Rank::Point,
            Self::Saved
            | Self::Read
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

    /// Whether it lasts only as long as one or two messages of a request.
    pub(super) fn is_step_of_request(self) -> bool {
        use BeatKind::{Retry, Sending, Unanswered};
        matches!(self, Sending | Unanswered | Retry)
    }

    /// Whether it is the result of a story, which stays longer than other beats.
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
        matches!(self, Self::NoMajority | Self::TermsRising | Self::TwoLeaders | Self::AwaitsWrite)
    }
}

impl Beat {
    pub(super) fn new(kind: BeatKind, node: Option<NodeId>, text: String) -> Self {
        use BeatKind::{CaughtUp, Changed, Committed, Discarded, NoOp, Read, Replicating, Saved};
        let about = match kind {
            Replicating | Discarded | NoOp => About::Log,
            BeatKind::Superseded | BeatKind::MinorityWrite => About::Log,
            Committed | Saved | Read | Changed | CaughtUp => About::Commit,
            _ => About::Role,
        };
        let subject = Subject { nodes: node.into_iter().collect(), ..Subject::default() };
        Self { kind, text, node, subject, of_client: None, entry: None, claims: Vec::new(), about }
    }

    /// The question that lists the events behind it, for a node whose log has `log_len` entries.
    pub fn question(&self, NodeId(node): NodeId, log_len: u64) -> Question {
        match self.about {
            About::Vote => Question::Vote(node),
            About::Log if log_len > 0 => Question::Entry(node, log_len),
            About::Commit => Question::Commit(node),
            About::Role | About::Log => Question::Role(node),
        }
    }

    /// Adds a statement that has to hold for as long as the beat waits or is shown.
    pub(super) fn claiming(mut self, claim: Claim) -> Self {
        self.claims.push(claim);
        self
    }

    /// Adds the nodes that the sentence names besides its main one.
    pub(super) fn with_nodes(mut self, nodes: impl IntoIterator<Item = NodeId>) -> Self {
        self.subject.add_nodes(nodes);
        self
    }

    pub(super) fn with_entry(mut self, entry: Option<Position>) -> Self {
        if let Some(entry) = entry {
            self.subject.add_entry(entry);
        }
        Self { entry, ..self }
    }

    /// A beat that describes the present state of a request also claims that it's still open.
    pub(super) fn with_request(mut self, id: RequestId) -> Self {
        self.subject.request = Some(id.0);
        self.subject.client = true;
        if self.kind.rank() == Rank::Situation { self.claiming(Claim::Pending(id)) } else { self }
    }

    /// Whether a reader would see no change if `other` replaced this beat. Its subject can still
    /// differ, for example once a write has reached the leader's log.
    pub(super) fn reads_like(&self, other: &Self) -> bool {
        self.kind == other.kind
            && self.subject.request == other.subject.request
            && self.text == other.text
    }
}

/// `n1`, `n1 and n2`, `n1, n2, and n3`, `12 nodes`.
pub(super) fn names(nodes: &[NodeId]) -> String {
    const MAX_NAMES: usize = 5;
    if (1..=MAX_NAMES).contains(&nodes.len()) {
        and_list(nodes)
    } else {
        format!("{} nodes", nodes.len())
    }
}
