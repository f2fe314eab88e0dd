//! The log statements about roles, votes and peers in all versions of hashicorp/raft (`raft.go`,
//! `replication.go` and `api.go`), and those about leadership in the agents that embed it.

use self::Writer::{Any, Candidate, Follower, Leader};
use crate::format::symptom::SymptomKind::{self, *};

pub(super) const ACQUIRED_LINE: &str = "cluster leadership acquired";
pub(super) const LOST_LINE: &str = "cluster leadership lost";

/// The role in which a node writes a statement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Writer {
    Any,
    Follower,
    /// Or a former candidate: a request may fail long after its election.
    Candidate,
    Leader,
}

/// A statement's first words, its writer, its symptom, and the keys before the other node's name.
pub(super) type Row = (&'static str, Writer, Option<SymptomKind>, &'static [&'static str]);

pub(super) const LAST_LEADER: &[&str] = &[" last-leader-addr=", " last-leader=", " timeout from "];
const PEER: &[&str] = &[" peer=", " to peer ", " to "];

/// The first row that fits counts. Versions before 1.1.2 write sentences, and later ones fields.
const STATEMENTS: &[Row] = &[
    ("Node at *] entering ", Any, None, &[]),
    ("entering follower state", Any, None, &[]),
    ("entering candidate state", Any, None, &[]),
    ("entering leader state", Any, None, &[]),
    ("initial configuration*index=", Any, None, &[]),
    (ACQUIRED_LINE, Any, None, &[]),
    (LOST_LINE, Any, Some(StepDown), &[]),
    ("heartbeat timeout reached, not part", Any, Some(NoElection), &[]),
    ("not part of stable configuration", Any, Some(NoElection), &[]),
    ("no known peers, aborting", Any, Some(NoElection), &[]),
    ("EnableSingleNode disabled", Any, Some(NoElection), &[]),
    ("heartbeat timeout *reached", Follower, Some(Timeout), LAST_LEADER),
    ("election timeout reached", Any, Some(Timeout), &[]),
    ("election won", Any, None, &[]),
    ("calculated votes needed", Candidate, None, &[]),
    ("votes*needed", Candidate, None, &[]),
    ("voting for self", Any, None, &[]),
    ("asking for pre-vote", Candidate, None, &[]),
    ("asking for *vote", Any, None, &[]),
    ("vote granted", Candidate, None, &[]),
    ("duplicate requestVote", Any, None, &[]),
    ("pre-vote denied: found newer term", Candidate, Some(HigherTerm), &[]),
    ("pre-vote denied", Any, Some(DeniedVote), &[" from="]),
    ("pre-vote campaign failed", Candidate, None, &[]),
    ("pre-vote granted", Candidate, None, &[]),
    ("pre-vot", Any, None, &[]),
    ("rejecting *vote ", Any, Some(Refusal), &[" from=", " candidate=", " from "]),
    ("remote peer *does not have local node", Any, Some(UnknownToPeer), &[" peer "]),
    ("newer term discovered", Candidate, Some(HigherTerm), &[]),
    // Followers and candidates write this too.
    ("lost leadership because", Any, Some(HigherTerm), &[]),
    ("peer *has newer term", Leader, Some(HigherTerm), &[" peer=", "peer "]),
    ("new leader elected, stepping down", Leader, Some(HigherTerm), &[]),
    ("starting leadership transfer", Leader, Some(Transfer), &[" address=", " id=", " to "]),
    ("failed to contact quorum", Leader, Some(NoQuorum), &[]),
    ("failed to contact*server-id=", Leader, Some(LostPeer), &[" server-id="]),
    ("failed to contact * in ", Leader, Some(LostPeer), &[" contact "]),
    ("failed to heartbeat to", Leader, Some(LostPeer), &[" peer=", " heartbeat to "]),
    ("failed to appendEntries to", Leader, Some(LostPeer), &[" peer=", "Entries to "]),
    ("failed to pipeline appendEntries", Leader, Some(LostPeer), &[" peer=", "Entries to "]),
    ("failed to start pipeline", Leader, Some(LostPeer), &[" peer=", "replication to "]),
    ("failed to make requestVote RPC", Candidate, Some(LostPeer), &[" target=", " RPC to "]),
    ("failed to send snapshot to", Leader, None, &[]),
    ("pipelining replication", Leader, Some(FoundPeer), PEER),
    ("aborting pipeline replication", Leader, None, &[]),
    ("appendEntries *rejected, sending older", Leader, Some(OtherLog), PEER),
    ("failed to get previous log", Follower, Some(OtherLog), &[]),
    ("previous log term mis-match", Follower, Some(OtherLog), &[]),
    ("added peer*starting replication", Leader, None, &[]),
    ("removed peer*stopping replication", Leader, None, &[]),
    ("updating configuration*Suffrage", Leader, None, &[]),
    ("removed ourself", Any, Some(Removal), &[]),
    ("failed to commit log", Leader, Some(DiskError), &[]),
    ("failed to append to log", Any, Some(DiskError), &[]),
    ("failed to persist *vote", Any, Some(DiskError), &[]),
];

/// Whether a text begins with these words, ignoring case. Words after a `*` may be anywhere, and
/// must match exactly.
pub(super) fn fits(text: &str, words: &str) -> bool {
    let same = words.bytes().zip(text.bytes()).take_while(|(a, b)| a.eq_ignore_ascii_case(b));
    let rest = &words[same.count()..];
    rest.is_empty() || rest.strip_prefix('*').is_some_and(|end| text.contains(end))
}

/// The statement with which a text begins.
pub(super) fn row(text: &str) -> Option<&'static Row> {
    STATEMENTS.iter().find(|(words, ..)| fits(text, words))
}

/// A line from its statement on, whatever a logger has written before that.
pub(super) fn find(line: &str) -> Option<&str> {
    const MAX_PREFIX_WORDS: usize = 16;
    let later = line.match_indices(' ').take(MAX_PREFIX_WORDS).map(|(at, _)| &line[at + 1..]);
    [line].into_iter().chain(later).find(|text| row(text).is_some())
}
