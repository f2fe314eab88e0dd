//! The properties that every run must have, and the evidence when one is broken.

use std::fmt;

use kvorum_determinism::time::Time;
use kvorum_program::layout::StateField;
use kvorum_raft::store::{ClientId, Seq};
use kvorum_raft::{Index, NodeId, Term};

use crate::cluster::RequestId;

/// A property that every run must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// At most one leader can be elected in a given term (section 5.2).
    ElectionSafety,
    /// A leader never overwrites or deletes entries in its log (section 5.3).
    LeaderAppendOnly,
    /// Two logs with an entry of the same index and term are identical up to there (section 5.3).
    LogMatching,
    /// A committed entry is in the logs of the leaders of all higher terms (section 5.4).
    LeaderCompleteness,
    /// No two servers apply different entries at the same index (section 5.4.3).
    StateMachineSafety,
    /// A server gives at most one vote in a term (section 5.2).
    OneVote,
    /// While a server runs, its term and its commit index only grow (Figure 2).
    Monotonic,
    /// A leader's quorums share a server with every majority of the last committed configuration
    /// (section 6).
    QuorumOverlap,
    /// No server is elected while another leader may still answer reads by its lease (thesis
    /// 6.4.1).
    LeaseSafety,
    /// A request is executed once, however often it was sent (section 8).
    ExactlyOnce,
    /// An answered write was applied, and keeps its index in the log.
    AcknowledgedWrites,
    /// A refused request changes nothing, now or later (section 6).
    RefusedStaysRefused,
    /// A membership change that was answered has happened, and one that has happened is answered
    /// (section 6).
    AnsweredChanges,
    /// The clients' history is one that a single store could have given.
    Linearizability,
    /// A leadership transfer ends in time, however often it is requested (thesis 3.10).
    TransferEnds,
    /// A server that runs and is connected to the leader catches up, or makes progress (section 7).
    CatchUp,
    /// With a connected majority there is a leader, and it commits, within a bounded time.
    Liveness,
    /// No node's program fails. Applies only to clusters that run programs.
    Program,
}

impl Property {
    /// All properties of a cluster that runs the built-in Raft.
    pub const ALL: [Self; 17] = [
        Self::ElectionSafety,
        Self::LeaderAppendOnly,
        Self::LogMatching,
        Self::LeaderCompleteness,
        Self::StateMachineSafety,
        Self::OneVote,
        Self::Monotonic,
        Self::QuorumOverlap,
        Self::LeaseSafety,
        Self::ExactlyOnce,
        Self::AcknowledgedWrites,
        Self::RefusedStaysRefused,
        Self::AnsweredChanges,
        Self::Linearizability,
        Self::TransferEnds,
        Self::CatchUp,
        Self::Liveness,
    ];

    /// Its name in the script language.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ElectionSafety => "election-safety",
            Self::LeaderAppendOnly => "leader-append-only",
            Self::LogMatching => "log-matching",
            Self::LeaderCompleteness => "leader-completeness",
            Self::StateMachineSafety => "state-machine-safety",
            Self::OneVote => "one-vote",
            Self::Monotonic => "monotonic",
            Self::QuorumOverlap => "quorum-overlap",
            Self::LeaseSafety => "lease-safety",
            Self::ExactlyOnce => "exactly-once",
            Self::AcknowledgedWrites => "acknowledged-writes",
            Self::RefusedStaysRefused => "refused-stays-refused",
            Self::AnsweredChanges => "answered-changes",
            Self::Linearizability => "linearizability",
            Self::TransferEnds => "transfer-ends",
            Self::CatchUp => "catch-up",
            Self::Liveness => "liveness",
            Self::Program => "program",
        }
    }

    /// The property in a few plain words.
    pub const fn title(self) -> &'static str {
        match self {
            Self::ElectionSafety => "One leader per term",
            Self::LeaderAppendOnly => "Leaders only append to their logs",
            Self::LogMatching => "Logs match up to a shared entry",
            Self::LeaderCompleteness => "A new leader has all committed entries",
            Self::StateMachineSafety => "All nodes apply the same entries",
            Self::OneVote => "One vote per term",
            Self::Monotonic => "Terms and commit indexes never decrease",
            Self::QuorumOverlap => "Any two majorities overlap",
            Self::LeaseSafety => "No other node is elected during a lease",
            Self::ExactlyOnce => "Each request is applied once",
            Self::AcknowledgedWrites => "No acknowledged write is lost",
            Self::RefusedStaysRefused => "A rejected request changes nothing",
            Self::AnsweredChanges => "Membership changes are reported correctly",
            Self::Linearizability => "Clients see a single store",
            Self::TransferEnds => "Leadership transfers don't hang",
            Self::CatchUp => "Followers catch up",
            Self::Liveness => "A connected majority makes progress",
            Self::Program => "No program fails",
        }
    }

    /// The property in a plain sentence.
    pub const fn means(self) -> &'static str {
        match self {
            Self::ElectionSafety => "At most one leader is elected in any given term.",
            Self::LeaderAppendOnly => {
                "A leader never overwrites or deletes entries in its own log."
            }
            Self::LogMatching => {
                "If two logs contain an entry with the same index and term, they're identical up \
                 to that entry."
            }
            Self::LeaderCompleteness => {
                "Once an entry is committed, every leader of a later term has it in its log."
            }
            Self::StateMachineSafety => "No two nodes apply different entries at the same index.",
            Self::OneVote => "A node votes for at most one candidate in each term.",
            Self::Monotonic => "A node's term and commit index never decrease while it's running.",
            Self::QuorumOverlap => {
                "Any majority of a leader's configuration overlaps with any majority of the last \
                 committed configuration."
            }
            Self::LeaseSafety => {
                "No new leader is elected while an earlier leader can still serve reads under its \
                 lease."
            }
            Self::ExactlyOnce => {
                "A request takes effect at most once, no matter how many times the client sends \
                 it."
            }
            Self::AcknowledgedWrites => {
                "Every acknowledged write has been applied and keeps its place in the log."
            }
            Self::RefusedStaysRefused => {
                "If a leader rejects a request, that request never takes effect."
            }
            Self::AnsweredChanges => {
                "A membership change is never reported as complete too early, and the client is \
                 always told when it completes, unless the leader has changed."
            }
            Self::Linearizability => {
                "All the responses that clients received could have come from a single copy of the \
                 store."
            }
            Self::TransferEnds => {
                "A leadership transfer completes or is abandoned by its deadline, even if it's \
                 requested repeatedly."
            }
            Self::CatchUp => {
                "Any running node that's connected to the leader catches up, or at least keeps \
                 making progress."
            }
            Self::Liveness => {
                "If a majority of nodes can communicate, they soon elect a leader and commit \
                 entries."
            }
            Self::Program => "A node's program never crashes because of an error in its own code.",
        }
    }

    /// The section of the paper or the thesis.
    pub const fn section(self) -> &'static str {
        match self {
            Self::ElectionSafety => "paper 5.2, Figure 3",
            Self::OneVote => "paper 5.2, Figure 2",
            Self::LeaderAppendOnly | Self::LogMatching => "paper 5.3, Figure 3",
            Self::LeaderCompleteness => "paper 5.4, Figure 3",
            Self::StateMachineSafety => "paper 5.4.3, Figure 3",
            Self::Monotonic => "paper 5.1, Figure 2",
            Self::QuorumOverlap => "paper 6, thesis 4.1",
            Self::LeaseSafety => "thesis 6.4.1",
            Self::ExactlyOnce => "paper 8, thesis 6.3",
            Self::AcknowledgedWrites => "paper 5.3, 5.4",
            Self::RefusedStaysRefused => "paper 6, thesis 3.10, 4.1",
            Self::AnsweredChanges => "paper 6, thesis 6.2",
            Self::Linearizability => "paper 8, thesis 6.4",
            Self::TransferEnds => "thesis 3.10",
            Self::CatchUp => "paper 5.3, 7",
            Self::Liveness => "paper 5.6, thesis 9",
            Self::Program => "not part of Raft",
        }
    }

    /// The property of this name.
    pub fn named(name: &str) -> Option<Self> {
        let mut all = Self::ALL.into_iter().chain([Self::Program]);
        all.find(|property| property.name() == name)
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A broken property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Violation {
    pub property: Property,
    pub evidence: Evidence,
}

/// Returns a violation. Marked cold, to keep the judges' normal path fast.
#[cold]
#[inline(never)]
pub(super) fn broken(property: Property, evidence: Evidence) -> Result<(), Violation> {
    Err(Violation { property, evidence })
}

/// The details of a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    /// Both servers led this term.
    TwoLeaders { term: Term, first: NodeId, second: NodeId },
    /// The leader changed its own log from this index on.
    Overwritten { leader: NodeId, term: Term, index: Index },
    /// This server's entry, or one before it, differs from another's of the same index and term.
    Mismatch { node: NodeId, index: Index, term: Term },
    /// The leader lacks the committed entry at this index.
    Missing { leader: NodeId, term: Term, index: Index },
    /// This server commits or applies another entry than an earlier server did.
    Different { node: NodeId, index: Index },
    /// This server applied the same entries as another, but its store differs.
    Diverged { node: NodeId, index: Index },
    /// It commits or applies an entry that it does not have.
    Beyond { node: NodeId, index: Index },
    /// It voted for both candidates in this term.
    TwoVotes { node: NodeId, term: Term, first: NodeId, second: NodeId },
    /// Its term went back.
    TermWentBack { node: NodeId, from: Term, to: Term },
    /// Its commit index went back.
    CommitWentBack { node: NodeId, from: Index },
    /// A majority of the leader's configuration shares no server with a majority of the last
    /// committed configuration.
    NoOverlap { leader: NodeId, term: Term },
    /// The leader of `term` was elected although the lease of `older` lasts until `until`.
    LeaseOverlap { leader: NodeId, term: Term, older: NodeId, until: Time },
    /// The request was executed at both indexes.
    Twice { client: ClientId, seq: Seq, first: Index, second: Index },
    /// A write was answered that no server has executed.
    NeverExecuted { request: RequestId },
    /// The answered write of this client was at this index, where this server has something else.
    LostWrite { node: NodeId, client: ClientId, seq: Seq, index: Index },
    /// The leader has refused this request, but its log or its pending changes have changed.
    RefusedInPart { leader: NodeId, term: Term, request: RequestId },
    /// The leader has changed the membership of this server without having accepted a request for
    /// it.
    Unasked { leader: NodeId, term: Term, node: NodeId },
    /// This change was answered as done, but no committed configuration has matched it since it was
    /// requested.
    NeverSo { request: RequestId },
    /// This change is done since `since`, its leader knows it and still leads, and the client was
    /// not told.
    NotTold { request: RequestId, leader: NodeId, since: Time },
    /// The leader's transfer to this server goes on after its deadline, or its deadline was put
    /// off.
    TransferGoesOn { leader: NodeId, term: Term, to: NodeId },
    /// This server is behind the leader, and has made no progress since `since`.
    LeftBehind { node: NodeId, leader: NodeId, since: Time },
    /// No order of the clients' operations explains the answer to this request.
    NoOrder { request: RequestId },
    /// There has been no leader, or no commit of pending entries, since `since`.
    Stalled { since: Time },
    /// Nodes run a program, and no client has got an answer since `since`.
    Unanswered { since: Time },
    /// Programs have repeatedly started an election right after a message of their leader, this
    /// node last.
    Restless { node: NodeId },
    /// This node's program failed, in this line.
    Failed { node: NodeId, line: Option<u32> },
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.property, self.evidence)
    }
}

/// The text of a violation without the name of its property. Released verdicts hold only that text.
pub fn evidence_of<'a>(property: &str, how: &'a str) -> &'a str {
    how.strip_prefix(property).and_then(|rest| rest.strip_prefix(": ")).unwrap_or(how)
}

fn stall(f: &mut fmt::Formatter<'_>, since: Time, lack: &str) -> fmt::Result {
    write!(f, "a majority has been connected since {since}, but {lack}")
}

fn lag(f: &mut fmt::Formatter<'_>, since: Time, node: NodeId, leader: NodeId) -> fmt::Result {
    if node == leader {
        return write!(f, "the leader, {node}, has been behind its followers since {since}");
    }
    write!(
        f,
        "{node} has been connected to the leader, {leader}, since {since} but isn't catching up"
    )
}

impl fmt::Display for Evidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TwoLeaders { term, first, second } => {
                write!(f, "{first} and {second} both became leader in term {term}")
            }
            Self::Overwritten { leader, term, index } => write!(
                f,
                "{leader} changed entry {index} in its own log while leader of term {term}"
            ),
            Self::Mismatch { node, index, term } => write!(
                f,
                "{node} and another node both have entry {index} from term {term}, but their logs \
                 differ at or before that entry"
            ),
            Self::Missing { leader, term, index } => {
                write!(f, "{leader} is leader of term {term} but lacks committed entry {index}")
            }
            Self::Different { node, index } => {
                write!(f, "{node} and another node committed different entries at index {index}")
            }
            Self::Diverged { node, index } => write!(
                f,
                "{node} and another node applied the same entries up to index {index}, but their \
                 stores differ"
            ),
            Self::Beyond { node, index } => {
                write!(f, "{node} considers entry {index} committed but does not have it")
            }
            Self::TwoVotes { node, term, first, second } => {
                write!(f, "{node} has voted for both {first} and {second} in term {term}")
            }
            Self::TermWentBack { node, from, to } => {
                write!(f, "{node}'s term decreased from {from} to {to}")
            }
            Self::CommitWentBack { node, from } => {
                write!(f, "{node}'s commit index dropped below {from}")
            }
            Self::NoOverlap { leader, term } => write!(
                f,
                "{leader}, the leader of term {term}, can form a majority that doesn't overlap \
                 with a majority of the last committed configuration"
            ),
            Self::LeaseOverlap { leader, term, older, until } => {
                write!(f, "{leader} won term {term} although {older}'s lease lasts until {until}")
            }
            Self::TransferGoesOn { leader, term, to } => write!(
                f,
                "{leader}, the leader of term {term}, is still transferring leadership to {to} \
                 after the deadline"
            ),
            Self::LeftBehind { node, leader, since } => lag(f, *since, *node, *leader),
            Self::Twice { .. }
            | Self::NeverExecuted { .. }
            | Self::LostWrite { .. }
            | Self::RefusedInPart { .. }
            | Self::Unasked { .. }
            | Self::NeverSo { .. }
            | Self::NotTold { .. }
            | Self::NoOrder { .. } => self.write_of_requests(f),
            Self::Stalled { since } => {
                stall(f, *since, "there's no leader or nothing is being committed")
            }
            Self::Unanswered { since } => stall(f, *since, "no client has received a response"),
            Self::Restless { node } => {
                write!(f, "nodes such as {node} keep disrupting healthy leaders")
            }
            Self::Failed { node, line: None } => write!(f, "{node}'s program failed"),
            Self::Failed { node, line: Some(line) } => {
                write!(f, "{node}'s program failed on line {line}")
            }
        }
    }
}

impl Evidence {
    /// The server whose last step broke the property, and the part of its state that shows it.
    pub(super) fn field(&self) -> Option<(NodeId, StateField)> {
        Some(match self {
            Self::TwoLeaders { second: node, .. } | Self::Missing { leader: node, .. } => {
                (*node, StateField::Role)
            }
            Self::Overwritten { leader: node, .. } | Self::Mismatch { node, .. } => {
                (*node, StateField::Log)
            }
            Self::Different { node, .. }
            | Self::Beyond { node, .. }
            | Self::LostWrite { node, .. }
            | Self::CommitWentBack { node, .. } => (*node, StateField::Commit),
            Self::TwoVotes { node, .. } => (*node, StateField::Vote),
            Self::TermWentBack { node, .. } => (*node, StateField::Term),
            _ => return None,
        })
    }

    /// Formats the evidence about client requests; `fmt` handles the rest.
    fn write_of_requests(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Twice { client, seq, first, second } => write!(
                f,
                "request {} from {client} was applied twice, as entries {first} and {second}",
                seq.0
            ),
            Self::NeverExecuted { request } => {
                write!(f, "request {} was acknowledged, but no node applied it", request.0)
            }
            Self::LostWrite { node, client, seq, index } => write!(
                f,
                "request {} from {client} was acknowledged as entry {index}, but {node} has a \
                 different entry at that index",
                seq.0
            ),
            Self::RefusedInPart { leader, term, request } => write!(
                f,
                "{leader}, the leader of term {term}, rejected request {} but still modified its \
                 log or its pending membership changes",
                request.0
            ),
            Self::Unasked { leader, term, node } => write!(
                f,
                "{leader}, the leader of term {term}, changed {node}'s membership without \
                 accepting a request to do so"
            ),
            Self::NeverSo { request } => write!(
                f,
                "the membership change in request {} was reported as complete but never happened",
                request.0
            ),
            Self::NotTold { request, leader, since } => write!(
                f,
                "the membership change in request {} completed at {since} and {leader} is still \
                 the leader, but the client never received a response",
                request.0
            ),
            Self::NoOrder { request } => write!(
                f,
                "no ordering of the clients' operations can explain the response to request {}",
                request.0
            ),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_property_is_found_by_its_name_and_by_no_other() {
        for property in Property::ALL {
            assert_eq!(Property::named(property.name()), Some(property));
        }
        assert_eq!(Property::named("safety"), None);
    }
}
