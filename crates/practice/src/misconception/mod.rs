//! Common mistaken beliefs about Raft, each with a solver that acts on it.
//!
//! A problem is instructive if one of these solvers gets it wrong, and a student who gives the same
//! wrong answer probably holds that belief.
//!
//! To add a misconception, list it in this file after the others of its kind, and write its solver
//! in `messages.rs` or `logs.rs`.

mod logs;
mod messages;

use crate::{Kind, Question, Response};

/// Defines the enum along with each variant's kind, ID, and description.
macro_rules! misconceptions {
    ($($name:ident, $kind:ident, $id:literal, $belief:literal;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Misconception {
            $($name),*
        }

        impl Misconception {
            /// If several misconceptions lead to the same answer, the first one here is reported.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            pub const fn kind(self) -> Kind {
                match self {
                    $(Self::$name => Kind::$kind),*
                }
            }

            pub const fn id(self) -> &'static str {
                match self {
                    $(Self::$name => $id),*
                }
            }

            /// The mistaken belief, as a clause that can follow "assuming that".
            pub const fn belief(self) -> &'static str {
                match self {
                    $(Self::$name => $belief),*
                }
            }

            /// A full sentence that is addressed to the student.
            pub const fn description(self) -> &'static str {
                match self {
                    $(Self::$name => concat!("You may be assuming that ", $belief, ".")),*
                }
            }
        }
    };
}

misconceptions! {
    LongerLogWins, Vote, "longer-log-wins", "the longer log is always the more up-to-date one";
    HigherTermGetsTheVote, Vote, "higher-term-gets-the-vote",
        "a candidate with a higher term always gets your vote";
    DenialKeepsTheTerm, Vote, "denial-keeps-the-term",
        "your term doesn't change when you deny a vote";
    VoteCarriesOver, Vote, "vote-carries-over", "your vote carries over into a new term";
    RepeatedRequestIsDenied, Vote, "repeated-request-is-denied",
        "once you've voted, you deny every request, even one from the same candidate";
    LastTermIsEnough, Vote, "last-term-is-enough",
        "two logs that end in the same term are equally up to date";

    HeartbeatsSkipTheCheck, Append, "heartbeats-skip-the-check",
        "heartbeats skip the consistency check";
    OnlyTheIndexMustMatch, Append, "only-the-index-must-match",
        "any entry at prevLogIndex will do, whatever its term";
    DeleteAfterPrevLogIndex, Append, "delete-after-prev-log-index",
        "a follower always deletes everything after prevLogIndex";
    DeleteOnlyTheConflict, Append, "delete-only-the-conflict",
        "a follower deletes only the entries that the message replaces";
    CommitUpToLogLength, Append, "commit-up-to-log-length",
        "a follower can commit any entry in its log up to leaderCommit";
    CopyLeaderCommit, Append, "copy-leader-commit",
        "a follower simply copies leaderCommit into its commitIndex";

    MajorityCommitsAnyEntry, Leader, "majority-commits-any-entry",
        "any entry that is stored on a majority is committed";
    LeaderDoesNotCount, Leader, "leader-does-not-count",
        "the leader's own copy doesn't count toward the majority";
    OnlyRunningNodesCount, Leader, "only-running-nodes-count",
        "a majority of the running nodes is enough";
    OldReplyCounts, Leader, "old-reply-counts", "a reply from an earlier term still counts";
    ReplyCoversTheWholeLog, Leader, "reply-covers-the-whole-log",
        "a successful reply means that the follower has your whole log";
    LatestReplyWins, Leader, "latest-reply-wins",
        "replies arrive in the order in which they were sent";

    DownNodesShrinkTheElection, Winners, "down-nodes-shrink-the-election",
        "a majority of the running nodes is enough";
    DownNodesVote, Winners, "down-nodes-vote", "a node that is down can still vote";
    OnlyTheNewestLogWins, Winners, "only-the-newest-log-wins",
        "only a node with the most up-to-date log can win";
    LongestLogWins, Winners, "longest-log-wins", "the node with the longest log wins";
    VotersCompareLengths, Winners, "voters-compare-lengths",
        "voters only compare the lengths of the logs";
    VotersCompareLastTerms, Winners, "voters-compare-last-terms",
        "voters only compare the terms of the last entries";

    MajorityIsSafe, Safe, "majority-is-safe", "an entry is safe as soon as a majority stores it";
    DownNodesStayDown, Safe, "down-nodes-stay-down", "a node that is down will never come back";
    SafeOnlyOnAllNodes, Safe, "safe-only-on-all-nodes",
        "an entry isn't safe until every node stores it";
    OnlyTheSameIndexMatters, Safe, "only-the-same-index-matters",
        "whether an entry on a majority is safe depends only on the terms at its own index";

    MatchingLogsArePossible, Possible, "matching-logs-are-possible",
        "any logs that satisfy Log Matching can occur";
    SortedLogsArePossible, Possible, "sorted-logs-are-possible",
        "it's enough for each log to look valid on its own";
    ConflictsAreImpossible, Possible, "conflicts-are-impossible",
        "two logs can never have different entries at the same index";
    EntriesSpreadInTheirOwnTerm, Possible, "entries-spread-in-their-own-term",
        "an entry can only be replicated during the term in which it was created";
}

impl Misconception {
    /// The answer of a student who holds this belief and otherwise follows the paper. Returns
    /// `None` if the belief has nothing to say about the question.
    pub(crate) fn solve(self, question: &Question) -> Option<Response> {
        match (self.kind(), question) {
            (Kind::Vote, Question::Vote(question)) => {
                Some(Response::Vote(self.solve_vote(question)))
            }
            (Kind::Append, Question::Append(question)) => {
                Some(Response::Append(self.solve_append(question)))
            }
            (Kind::Leader, Question::Leader(question)) => {
                Some(Response::Leader(self.solve_leader(question)))
            }
            (Kind::Winners, Question::Winners(logs))
            | (Kind::Safe, Question::Safe(logs))
            | (Kind::Possible, Question::Possible(logs)) => self.solve_logs(logs),
            _ => None,
        }
    }
}
