//! The mistakes that a node can make in a single step, with their sentences.

use std::fmt;
use std::sync::Arc;

use kvorum_program::layout::StateField;
use kvorum_raft::{Index, NodeId, Rule, Term};

use super::super::property::{Evidence, Property, Violation};
use crate::counts::counted;

/// A step that Raft forbids, or one that ends a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Misstep {
    /// The program failed with this error.
    Failed(Arc<str>),
    /// A module has restarted without this field. Kvorum can't tell whether it was not written or
    /// not read.
    Unrestored(StateField),
    /// Another mistake of a module with its disk, in these words.
    Reported(Arc<str>),
    /// The step broke this property itself.
    Broke(Violation),
    /// The node has started without this field of its disk.
    Forgot(String),
    /// It stepped down, but would lead this term after a crash.
    SavedLeadership(Term),
    TermWentBack(Term),
    CommitWentBack,
    /// It handled a message of a higher term without adopting that term.
    IgnoredTerm(Term),
    /// It adopted a higher term, but remained leader or candidate.
    StayedInCharge(Term),
    /// It accepted entries or granted a vote for a message of an earlier term.
    Outdated(Term),
    SecondVote {
        term: Term,
        first: NodeId,
        second: NodeId,
    },
    /// A module has cleared its vote although its term goes on.
    DroppedVote {
        term: Term,
        candidate: NodeId,
    },
    UnsavedVote {
        term: Term,
        candidate: NodeId,
    },
    /// Its disk has the vote, but after a restart it would vote for another candidate.
    UnrestoredVote {
        term: Term,
        candidate: NodeId,
    },
    /// Its memory's `field` does not hold the vote, perhaps because it reads a field that is
    /// `missing` in the request.
    UnnotedVote {
        term: Term,
        candidate: NodeId,
        field: String,
        missing: Option<String>,
    },
    OlderLog(NodeId),
    /// It requested votes without incrementing its term.
    SameTerm(Term),
    NoMajority {
        term: Term,
        votes: usize,
        nodes: usize,
        miscounted: Option<MiscountedVote>,
    },
    /// It has no timer any more.
    NoTimer,
    /// It did not reset its timer on a leader's message, and so started an election.
    Impatient(NodeId),
    /// It accepted entries although the previous entry is missing or has another term.
    Mismatch(Index),
    /// It acknowledged an entry that it does not have.
    NotTaken(Index),
    UnsavedEntry(Index),
    /// It has removed entries that did not conflict with the leader's.
    Removed(Index),
    /// It has replaced a conflicting entry, but not deleted those after it.
    KeptAfterConflict(Index),
    /// It has appended a client's request although it does not lead.
    AppendedUnelected(Index),
    /// As a leader, it has changed or removed its own entries.
    Rewrote(Index),
    /// As a leader, it has committed an entry of an earlier term by counting its copies.
    OlderTermCommit(Index),
    UnsafeCommit {
        index: Index,
        copies: usize,
    },
    /// As a follower, it committed entries that the leader has not confirmed.
    UnknownCommit(Index),
    /// It has replaced entries up to this one with a snapshot, although they are not all committed.
    UncommittedSnapshot(Index),
    /// With a snapshot up to `last`, which agrees with its log, it has deleted the entries from
    /// `first` on.
    DroppedAfterSnapshot {
        last: Index,
        first: Index,
    },
    /// It has noted another term for its snapshot than that of the snapshot's last entry.
    SnapshotTerm {
        last: Index,
        term: Term,
        noted: Term,
    },
    /// It has answered a write that no other node has.
    EarlyAnswer,
    /// Its AppendEntries did not agree with its log, and left the follower with another entry at
    /// `index`.
    FalseEntries {
        to: NodeId,
        index: Index,
    },
    /// It sent a commit index above its own, and the follower committed an entry that no majority
    /// has.
    FalseCommit {
        to: NodeId,
        index: Index,
    },
    /// It described its log as newer than it is, and so got this node's vote.
    FalseLastEntry(NodeId),
    /// It confirmed its whole log, of which `compared` entries were known to match, and the leader
    /// committed `index`.
    Overconfirmed {
        compared: u64,
        index: Index,
    },
    /// As a leader, it counted a response of an earlier term, and committed `index` without a
    /// majority.
    OutdatedResponse {
        from: NodeId,
        term: Term,
        index: Index,
    },
}

/// An answer that a candidate may have counted as another vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MiscountedVote {
    Repeated(NodeId),
    Refused(NodeId),
    Outdated(NodeId, Term),
}

impl fmt::Display for MiscountedVote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Repeated(voter) => write!(f, "; {voter}'s vote has arrived twice"),
            Self::Refused(voter) => write!(f, "; {voter} has refused its vote"),
            Self::Outdated(voter, term) => write!(f, "; {voter}'s vote was for term {term}"),
        }
    }
}

impl Misstep {
    /// The section that forbids it.
    pub(super) fn section(&self) -> Option<&'static str> {
        let rule = |rule: Rule| rule.about().section;
        Some(match self {
            Self::Failed(_) => return None,
            Self::Broke(violation) => violation.property.section(),
            Self::Forgot(_) | Self::UnsavedVote { .. } | Self::UnrestoredVote { .. } => {
                rule(Rule::VoteOnDisk)
            }
            Self::UnsavedEntry(_) | Self::Unrestored(_) | Self::Reported(_) => {
                rule(Rule::LogOnDisk)
            }
            Self::TermWentBack(_) | Self::CommitWentBack => Property::Monotonic.section(),
            Self::IgnoredTerm(_)
            | Self::StayedInCharge(_)
            | Self::Outdated(_)
            | Self::OutdatedResponse { .. } => rule(Rule::StepDown),
            Self::SecondVote { .. } | Self::DroppedVote { .. } | Self::UnnotedVote { .. } => {
                Property::OneVote.section()
            }
            Self::SavedLeadership(_) => Property::ElectionSafety.section(),
            Self::OlderLog(_) | Self::FalseLastEntry(_) => rule(Rule::ElectionRestriction),
            Self::SameTerm(_) => rule(Rule::TermGrows),
            Self::NoMajority { .. } | Self::UnsafeCommit { .. } => rule(Rule::MajorityQuorum),
            Self::NoTimer | Self::Impatient(_) => rule(Rule::RandomTimeouts),
            Self::Mismatch(_)
            | Self::NotTaken(_)
            | Self::Removed(_)
            | Self::KeptAfterConflict(_)
            | Self::FalseEntries { .. }
            | Self::FalseCommit { .. }
            | Self::Overconfirmed { .. }
            | Self::UnknownCommit(_) => rule(Rule::ConsistencyCheck),
            Self::AppendedUnelected(_) => Property::LogMatching.section(),
            Self::Rewrote(_) => Property::LeaderAppendOnly.section(),
            Self::OlderTermCommit(_) => rule(Rule::CurrentTermCommit),
            Self::UncommittedSnapshot(_)
            | Self::DroppedAfterSnapshot { .. }
            | Self::SnapshotTerm { .. } => "paper 7, Figure 13",
            Self::EarlyAnswer => Property::AcknowledgedWrites.section(),
        })
    }
}

/// The predicate that follows the node's name: `votes for n3 in term 4, but …`.
impl fmt::Display for Misstep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(why) => write!(f, "can't go on: {why}"),
            Self::Reported(words) => f.write_str(words),
            Self::Broke(Violation { evidence: Evidence::NoOrder { request }, .. }) => {
                write!(f, "gives an answer to request {} that contradicts other answers", request.0)
            }
            Self::Broke(violation) => write!(f, "violates a property: {}", violation.evidence),
            Self::Forgot(field) => write!(f, "starts without what its disk has for `{field}`"),
            Self::TermWentBack(from) => write!(f, "moves from term {from} back to an earlier term"),
            Self::CommitWentBack => write!(f, "decreases its commit index"),
            Self::IgnoredTerm(term) => {
                write!(f, "receives a message from term {term} but stays in its earlier term")
            }
            Self::StayedInCharge(term) => {
                write!(f, "learns about term {term} but does not become a follower")
            }
            Self::Outdated(term) => {
                write!(f, "accepts a message from term {term}, which is over")
            }
            Self::SavedLeadership(term) => write!(
                f,
                "saves state from which it would restart as the leader of term {term}, a term it \
                 hasn't won"
            ),
            Self::SameTerm(term) => {
                write!(f, "requests votes in term {term} without raising its term first")
            }
            Self::NoMajority { term, votes, nodes, miscounted } => {
                let detail = miscounted.map(|vote| vote.to_string()).unwrap_or_default();
                write!(
                    f,
                    "becomes leader of term {term} with {votes} of {nodes} votes, which is not a \
                     majority{detail}"
                )
            }
            Self::NoTimer => write!(
                f,
                "has no timer any more, not even an election timer, so it could wait forever"
            ),
            Self::Impatient(leader) => write!(
                f,
                "starts an election because it does not reset its timer when it hears from the \
                 leader, {leader}"
            ),
            _ => self.write_of_votes(f),
        }
    }
}

impl Misstep {
    /// Formats the mistakes of a voter, and passes the rest on.
    fn write_of_votes(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SecondVote { term, first, second } => {
                write!(f, "votes for {second} in term {term}, but has already voted for {first}")
            }
            Self::DroppedVote { term, candidate } => write!(
                f,
                "forgets its vote for {candidate} while still in term {term}, so it could vote for \
                 a second candidate"
            ),
            Self::UnsavedVote { term, candidate } => write!(
                f,
                "sends its vote for {candidate} in term {term} without saving it first, so a crash \
                 would erase the vote"
            ),
            Self::UnrestoredVote { term, candidate } => write!(
                f,
                "saves its vote for {candidate} in term {term} but doesn't restore it after a \
                 restart, so it could vote for a second candidate"
            ),
            Self::UnnotedVote { term, candidate, field, missing } => {
                write!(
                    f,
                    "votes for {candidate} in term {term} but doesn't record the vote in `{field}`"
                )?;
                match missing {
                    Some(name) => write!(f, " (the message has no field `{name}`)"),
                    None => write!(f, ", so it could vote for a second candidate"),
                }
            }
            Self::OlderLog(candidate) => {
                write!(f, "votes for {candidate}, whose log is less up-to-date than its own")
            }
            _ => self.write_of_entries(f),
        }
    }

    /// Formats the mistakes with entries and commits, which are all that remain.
    fn write_of_entries(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mismatch(index) => {
                write!(
                    f,
                    "accepts entries that follow entry {index}, even though its own entry {index} \
                     is not the leader's"
                )
            }
            Self::NotTaken(index) => {
                write!(f, "acknowledges entry {index} even though it does not have it")
            }
            Self::UnsavedEntry(index) => write!(
                f,
                "tells the leader that it has entry {index} without saving it first, so a crash \
                 would erase the entry"
            ),
            Self::Removed(index) => {
                write!(
                    f,
                    "deletes entry {index} even though it does not conflict with the leader's log"
                )
            }
            Self::KeptAfterConflict(index) => write!(
                f,
                "replaces an entry that conflicts with the leader's log but keeps entry {index}, \
                 which comes after it"
            ),
            Self::AppendedUnelected(index) => {
                write!(
                    f,
                    "appends a client's request as entry {index} even though it isn't the leader"
                )
            }
            Self::Rewrote(index) => {
                write!(f, "changes entry {index} in its own log while it's the leader")
            }
            Self::OlderTermCommit(index) => write!(
                f,
                "commits entry {index} of an earlier term by counting copies, even though a later \
                 leader could still overwrite it"
            ),
            Self::UnsafeCommit { index, copies } => {
                write!(
                    f,
                    "commits entry {index} when it's on only {}, which is not a majority",
                    counted(*copies as u64, "node", "nodes")
                )
            }
            Self::UnknownCommit(index) => {
                write!(f, "commits entry {index}, which the leader has not confirmed")
            }
            Self::EarlyAnswer => write!(f, "acknowledges a write before any other node has it"),
            Self::Unrestored(field) => write!(
                f,
                "restarts without the {field} it had when it last saved its state, so the {field} \
                 is either not saved, not restored, or overwritten afterward"
            ),
            _ => self.write_of_messages(f),
        }
    }

    /// Formats the mistakes whose harm shows in a later step.
    fn write_of_messages(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FalseEntries { to, index } => write!(
                f,
                "sends a message that doesn't match its own log, so {to} ends up with a different \
                 entry at index {index}"
            ),
            Self::FalseCommit { to, index } => write!(
                f,
                "sends a commit index higher than its own, so {to} commits entry {index} before a \
                 majority has it"
            ),
            Self::FalseLastEntry(voter) => write!(
                f,
                "wins {voter}'s vote by claiming that its log is more up to date than it really is"
            ),
            Self::Overconfirmed { compared, index } => write!(
                f,
                "acknowledges its whole log after checking only {}, so the leader commits entry \
                 {index} without a majority",
                counted(*compared, "entry", "entries")
            ),
            Self::OutdatedResponse { from, term, index } => write!(
                f,
                "counts a response that {from} sent back in term {term}, so it commits entry \
                 {index} without a majority"
            ),
            _ => self.write_of_snapshots(f),
        }
    }

    fn write_of_snapshots(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UncommittedSnapshot(last) => {
                write!(f, "takes a snapshot up to entry {last}, which is not committed")
            }
            Self::DroppedAfterSnapshot { last, first } => write!(
                f,
                "deletes entry {first} even though the snapshot ends at entry {last} and matches \
                 its log"
            ),
            Self::SnapshotTerm { last, term, noted } => write!(
                f,
                "records term {noted} for its snapshot, but the snapshot's last entry ({last}) is \
                 from term {term}"
            ),
            _ => Ok(()),
        }
    }
}
