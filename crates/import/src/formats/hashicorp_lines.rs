//! Lists the known log lines of all versions of hashicorp/raft (`raft.go`, `replication.go`, and
//! `api.go`), along with the lines about leadership from the agents that embed it.

use kvorum_trace::SymptomKind::{self, *};

use self::WriterRole::{Any, Candidate, Follower, Leader};

pub(super) const ACQUIRED_LINE: &str = "cluster leadership acquired";
pub(super) const LOST_LINE: &str = "cluster leadership lost";

/// The role that a node must have in order to write a line.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WriterRole {
    Any,
    Follower,
    /// Includes former candidates, because a request may fail long after its election.
    Candidate,
    Leader,
}

pub(super) struct KnownLine {
    /// How the message begins, in the syntax of [`matches_prefix`].
    prefix: &'static str,
    pub(super) role: WriterRole,
    pub(super) symptom: Option<SymptomKind>,
    /// The keys that may precede the other node's name, in order of preference.
    pub(super) peer_keys: &'static [&'static str],
}

const fn row(
    prefix: &'static str,
    role: WriterRole,
    symptom: Option<SymptomKind>,
    peer_keys: &'static [&'static str],
) -> KnownLine {
    KnownLine { prefix, role, symptom, peer_keys }
}

pub(super) const LAST_LEADER_KEYS: &[&str] =
    &[" last-leader-addr=", " last-leader=", " timeout from "];
const CANDIDATE_KEYS: &[&str] = &[" from=", " candidate=", " from "];
const PEER_KEYS: &[&str] = &[" peer=", " to peer ", " to "];

/// The first matching row wins. Versions before 1.1.2 write sentences, and later ones write fields.
const KNOWN_LINES: &[KnownLine] = &[
    row("Node at *] entering ", Any, None, &[]),
    row("entering follower state", Any, None, &[]),
    row("entering candidate state", Any, None, &[]),
    row("entering leader state", Any, None, &[]),
    row("initial configuration*index=", Any, None, &[]),
    row(ACQUIRED_LINE, Any, None, &[]),
    row(LOST_LINE, Any, Some(StepDown), &[]),
    row("heartbeat timeout reached, not part", Any, Some(NoElection), &[]),
    row("not part of stable configuration", Any, Some(NoElection), &[]),
    row("no known peers, aborting", Any, Some(NoElection), &[]),
    row("EnableSingleNode disabled", Any, Some(NoElection), &[]),
    row("heartbeat timeout *reached", Follower, Some(Timeout), LAST_LEADER_KEYS),
    row("election timeout reached", Any, Some(Timeout), &[]),
    row("election won", Any, None, &[]),
    row("calculated votes needed", Candidate, None, &[]),
    row("votes*needed", Candidate, None, &[]),
    row("voting for self", Any, None, &[]),
    row("asking for pre-vote", Candidate, None, &[]),
    row("asking for *vote", Any, None, &[]),
    row("vote granted", Candidate, None, &[]),
    row("duplicate requestVote", Any, None, &[]),
    row("pre-vote denied: found newer term", Candidate, Some(HigherTerm), &[]),
    row("pre-vote denied", Any, Some(DeniedVote), &[" from="]),
    row("pre-vote campaign failed", Candidate, None, &[]),
    row("pre-vote granted", Candidate, None, &[]),
    row("pre-vot", Any, None, &[]),
    row("rejecting *since we have a leader", Any, Some(HasLeader), CANDIDATE_KEYS),
    row("rejecting *vote ", Any, Some(Refusal), CANDIDATE_KEYS),
    row("remote peer *does not have local node", Any, Some(UnknownToPeer), &[" peer "]),
    row("newer term discovered", Candidate, Some(HigherTerm), &[]),
    // Followers and candidates write this too.
    row("lost leadership because", Any, Some(HigherTerm), &[]),
    row("peer *has newer term", Leader, Some(HigherTerm), &[" peer=", "peer "]),
    row("new leader elected, stepping down", Leader, Some(HigherTerm), &[]),
    row("starting leadership transfer", Leader, Some(Transfer), &[" address=", " id=", " to "]),
    row("failed to contact quorum", Leader, Some(NoQuorum), &[]),
    row("failed to contact*server-id=", Leader, Some(LostPeer), &[" server-id="]),
    row("failed to contact * in ", Leader, Some(LostPeer), &[" contact "]),
    row("failed to heartbeat to", Leader, Some(LostPeer), &[" peer=", " heartbeat to "]),
    row("failed to appendEntries to", Leader, Some(LostPeer), &[" peer=", "Entries to "]),
    row("failed to pipeline appendEntries", Leader, Some(LostPeer), &[" peer=", "Entries to "]),
    row("failed to start pipeline", Leader, Some(LostPeer), &[" peer=", "replication to "]),
    row("failed to make requestVote RPC", Candidate, Some(LostPeer), &[" target=", " RPC to "]),
    row("failed to send snapshot to", Leader, None, &[]),
    row("pipelining replication", Leader, Some(FoundPeer), PEER_KEYS),
    row("aborting pipeline replication", Leader, None, &[]),
    row("appendEntries *rejected, sending older", Leader, Some(OtherLog), PEER_KEYS),
    row("failed to get previous log", Follower, Some(OtherLog), &[]),
    row("previous log term mis-match", Follower, Some(OtherLog), &[]),
    row("added peer*starting replication", Leader, None, &[]),
    row("removed peer*stopping replication", Leader, None, &[]),
    row("updating configuration*Suffrage", Leader, None, &[]),
    row("removed ourself", Any, Some(Removal), &[]),
    row("failed to commit log", Leader, Some(DiskError), &[]),
    row("failed to append to log", Any, Some(DiskError), &[]),
    row("failed to persist *vote", Any, Some(DiskError), &[]),
];

/// Whether `text` begins with `prefix`, ignoring case. If `prefix` has a `*`, the part after it may
/// appear anywhere in `text`, but its case must match.
pub(super) fn matches_prefix(text: &str, prefix: &str) -> bool {
    let common = prefix.bytes().zip(text.bytes()).take_while(|(a, b)| a.eq_ignore_ascii_case(b));
    let rest = &prefix[common.count()..];
    rest.is_empty() || rest.strip_prefix('*').is_some_and(|end| text.contains(end))
}

pub(super) fn look_up(message: &str) -> Option<&'static KnownLine> {
    KNOWN_LINES.iter().find(|known| matches_prefix(message, known.prefix))
}

/// Skips whatever an unfamiliar logger has written before a known message, and returns the rest.
pub(super) fn find_message(line: &str) -> Option<&str> {
    const MAX_PREFIX_WORDS: usize = 16;

    let suffixes = line.match_indices(' ').take(MAX_PREFIX_WORDS).map(|(at, _)| &line[at + 1..]);
    [line].into_iter().chain(suffixes).find(|text| look_up(text).is_some())
}
