//! The names that programs usually give to the messages of Raft and their fields.

/// Normalizes a name: `RequestVote`, `request_vote` and `request-vote` all become `requestvote`.
pub(super) fn normalized(name: &str) -> String {
    let letters = name.chars().take(100).filter(|letter| letter.is_alphanumeric());
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// A request of Raft, with its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rpc {
    Vote,
    PreVote,
    Append,
    Heartbeat,
    Snapshot,
    TimeoutNow,
}

impl Rpc {
    pub(super) fn is_election(self) -> bool {
        matches!(self, Self::Vote | Self::PreVote)
    }
}

/// The meaning of a message's type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    Request(Rpc),
    /// A name such as `vote` or `log`, which other protocols use too. It is a request only with the
    /// fields of one.
    Vague(Rpc),
    /// An answer, and whether it agrees if the type says so.
    Answer(Rpc, Option<bool>),
    /// Not a Raft message.
    Other,
}

/// The keys of `types` in a mapping file.
pub(super) const TYPES: [(&str, Meaning); 16] = [
    ("RequestVote", Meaning::Request(Rpc::Vote)),
    ("RequestVoteResponse", Meaning::Answer(Rpc::Vote, None)),
    ("VoteGranted", Meaning::Answer(Rpc::Vote, Some(true))),
    ("VoteRefused", Meaning::Answer(Rpc::Vote, Some(false))),
    ("PreVote", Meaning::Request(Rpc::PreVote)),
    ("PreVoteResponse", Meaning::Answer(Rpc::PreVote, None)),
    ("AppendEntries", Meaning::Request(Rpc::Append)),
    ("AppendEntriesResponse", Meaning::Answer(Rpc::Append, None)),
    ("AppendAccepted", Meaning::Answer(Rpc::Append, Some(true))),
    ("AppendRefused", Meaning::Answer(Rpc::Append, Some(false))),
    ("Heartbeat", Meaning::Request(Rpc::Heartbeat)),
    ("HeartbeatResponse", Meaning::Answer(Rpc::Heartbeat, None)),
    ("InstallSnapshot", Meaning::Request(Rpc::Snapshot)),
    ("InstallSnapshotResponse", Meaning::Answer(Rpc::Snapshot, None)),
    ("TimeoutNow", Meaning::Request(Rpc::TimeoutNow)),
    ("other", Meaning::Other),
];

/// The prefixes of request names: the certain ones, then the vague ones.
const STEMS: [(Rpc, &[&str], &[&str]); 6] = [
    (Rpc::Vote, &["requestvote", "requestvotes", "reqvote", "voterequest", "votereq"], &["vote"]),
    (Rpc::PreVote, &["prevote", "requestprevote", "prerequestvote"], &[]),
    (Rpc::Append, &["appendentries", "appendentry"], &["append", "app", "log", "replicate"]),
    (Rpc::Heartbeat, &["heartbeat"], &[]),
    (Rpc::Snapshot, &["installsnapshot"], &["snapshot", "snap"]),
    (Rpc::TimeoutNow, &["timeoutnow"], &[]),
];

const REQUEST_SUFFIXES: [&str; 7] = ["", "request", "req", "args", "rpc", "msg", "message"];

/// The suffixes of answers, with the yes or no that they imply.
const ANSWER_SUFFIXES: [(Option<bool>, &[&str]); 3] = [
    (None, &["response", "resp", "res", "reply", "result", "answer", "ok", "ack"]),
    (Some(true), &["granted", "accepted", "success"]),
    (Some(false), &["denied", "refused", "rejected", "reject", "failed", "fail", "nack"]),
];

/// The usual meaning of a normalized type name.
pub(super) fn usual_meaning(name: &str) -> Option<Meaning> {
    let name = ["raft", "msg"].iter().find_map(|start| name.strip_prefix(start)).unwrap_or(name);
    STEMS.into_iter().find_map(|(rpc, certain, vague)| {
        let certain = certain.iter().map(|stem| (stem, Meaning::Request(rpc)));
        let mut stems = certain.chain(vague.iter().map(|stem| (stem, Meaning::Vague(rpc))));
        stems.find_map(|(stem, request)| {
            let end = name.strip_prefix(stem)?;
            let answer = ANSWER_SUFFIXES.iter().find(|(_, ends)| ends.contains(&end));
            let answer = answer.map(|(agrees, _)| Meaning::Answer(rpc, *agrees));
            answer.or(REQUEST_SUFFIXES.contains(&end).then_some(request))
        })
    })
}

/// A field of a message or of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    Type,
    Id,
    InReplyTo,
    Term,
    Candidate,
    LastIndex,
    LastTerm,
    PreVote,
    Transfer,
    Granted,
    Leader,
    PrevIndex,
    PrevTerm,
    Entries,
    Commit,
    Success,
    Reject,
    Match,
    SnapshotIndex,
    SnapshotTerm,
    Group,
    EntryTerm,
    EntryIndex,
    Command,
}

/// Each field with its key in a mapping file and its usual normalized names, in the order of
/// [`Field`].
pub(super) const FIELDS: [(Field, &str, &[&str]); 24] = [
    (Field::Type, "type", &["type", "kind", "msgtype", "method", "rpc"]),
    (Field::Id, "msg_id", &["msgid"]),
    (Field::InReplyTo, "in_reply_to", &["inreplyto"]),
    (Field::Term, "term", &["term", "currentterm", "candidateterm", "leaderterm"]),
    (Field::Candidate, "candidate_id", &["candidateid", "candidate"]),
    (Field::LastIndex, "last_log_index", &["lastlogindex", "lastlogidx", "lastindex", "loglength"]),
    (Field::LastTerm, "last_log_term", &["lastlogterm", "lastterm", "logterm"]),
    (Field::PreVote, "pre_vote", &["prevote", "isprevote", "pre", "preelection"]),
    (Field::Transfer, "transfer", &["transfer", "leadershiptransfer", "force"]),
    (Field::Granted, "vote_granted", &["votegranted", "granted", "grant"]),
    (Field::Leader, "leader_id", &["leaderid", "leader"]),
    (Field::PrevIndex, "prev_log_index", &["prevlogindex", "prevlogidx", "previndex", "prefixlen"]),
    (Field::PrevTerm, "prev_log_term", &["prevlogterm", "prevterm", "prefixterm"]),
    (Field::Entries, "entries", &["entries", "logentries", "suffix"]),
    (
        Field::Commit,
        "leader_commit",
        &["leadercommit", "leadercommitindex", "commitindex", "commit", "commitlength"],
    ),
    (Field::Success, "success", &["success", "ok", "accepted"]),
    (Field::Reject, "reject", &["reject", "rejected"]),
    (Field::Match, "match_index", &["matchindex", "match", "matched", "ack", "lastindex", "index"]),
    (Field::SnapshotIndex, "last_included_index", &["lastincludedindex", "snapshotindex"]),
    (Field::SnapshotTerm, "last_included_term", &["lastincludedterm", "snapshotterm"]),
    (Field::Group, "group", &["group", "groupid", "shard", "shardid", "partition"]),
    (Field::EntryTerm, "entry_term", &["term"]),
    (Field::EntryIndex, "entry_index", &["index", "idx"]),
    (Field::Command, "entry_command", &["command", "cmd", "op", "operation", "data"]),
];

impl Field {
    pub(super) fn usual_names(self) -> &'static [&'static str] {
        FIELDS[self as usize].2
    }
}

// `usual_names` finds the row of a field by its number.
const _: () = {
    let mut row = 0;
    while row < FIELDS.len() {
        assert!(FIELDS[row].0 as usize == row);
        row += 1;
    }
};
