//! Short definitions of the terms that a newcomer may not know.

use std::cmp::Reverse;
use std::iter;
use std::ops::Range;

/// A word, and what it means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The term as it's spelled in the middle of a sentence.
    pub word: &'static str,
    /// Its other forms, in lowercase. A term with capital letters must list its lowercase spelling
    /// here, because texts are searched in lowercase.
    pub forms: &'static [&'static str],
    /// The definition.
    pub line: &'static str,
}

const fn entry(word: &'static str, forms: &'static [&'static str], line: &'static str) -> Entry {
    Entry { word, forms, line }
}

/// Every term, in alphabetical order.
pub const GLOSSARY: &[Entry] = &[
    entry(
        "ABA problem",
        &["aba problem"],
        "The ABA problem occurs when a value changes from A to B and back to A, so a client that \
         compares values sees no change. Comparing revisions avoids it.",
    ),
    entry(
        "AppendEntries",
        &["appendentries"],
        "AppendEntries is the RPC that a leader uses to send log entries and its commit index to a \
         follower. It also serves as the heartbeat.",
    ),
    entry(
        "ballot",
        &["ballots"],
        "In Paxos, a ballot is a numbered attempt to get a value chosen. A higher ballot can \
         interrupt a lower one, but it can never change a value that has already been chosen.",
    ),
    entry(
        "basic Raft",
        &["basic raft"],
        "Basic Raft is the core algorithm from Figure 2 of the paper, without extensions such as \
         pre-vote, check-quorum, and leader stickiness.",
    ),
    entry(
        "candidate",
        &["candidates"],
        "A candidate is a node that has started an election and is asking the others for their \
         votes.",
    ),
    entry(
        "check-quorum",
        &[],
        "With check-quorum, a leader steps down if it hasn't heard from a majority of the nodes \
         for an election timeout.",
    ),
    entry(
        "client",
        &["clients"],
        "A client is a program that sends reads and writes to the cluster. Your client retries a \
         request if it doesn't get a response.",
    ),
    entry(
        "cluster",
        &["clusters"],
        "A cluster is a group of nodes that work together. To a client, it looks like a single \
         store.",
    ),
    entry(
        "commit",
        &["commits", "committed"],
        "An entry is committed once the leader that created it has stored it on a majority of \
         nodes. This also commits all earlier entries. Every later leader is guaranteed to have \
         them.",
    ),
    entry(
        "commit index",
        &["commit_index", "commitindex", "leadercommit"],
        "A node's commit index is the highest log index that it knows to be committed. The leader \
         sends its own to the followers in a field called leaderCommit.",
    ),
    entry(
        "compare-and-set",
        &["compare-and-swap", "conditional write", "conditional writes"],
        "A compare-and-set, or conditional write, changes a key only if the key still has the \
         value or revision that the client expects.",
    ),
    entry(
        "configuration",
        &["configurations"],
        "The configuration is the list of nodes that belong to the cluster. Raft changes it by \
         adding special entries to the log.",
    ),
    entry(
        "consensus",
        &[],
        "Consensus means getting a group of nodes to agree on a value, even if some of them fail. \
         In Raft, the nodes agree on each entry in the log.",
    ),
    entry(
        "consistency check",
        &["consistency checks", "prevlogindex", "prevlogterm"],
        "Each AppendEntries identifies the entry just before the new ones by its index \
         (prevLogIndex) and term (prevLogTerm). A follower rejects the request if it doesn't have \
         that entry.",
    ),
    entry(
        "coordinator",
        &[],
        "In two-phase commit, the coordinator is the node that collects the votes and decides \
         whether to commit or abort.",
    ),
    entry(
        "digest",
        &[],
        "A digest is a short fingerprint of everything in a store, including its revisions. Nodes \
         that have applied the same entries have the same digest.",
    ),
    entry(
        "durable",
        &[],
        "Data is durable once it has been flushed to disk (fsync), so it will survive a crash.",
    ),
    entry(
        "election restriction",
        &[],
        "Under the election restriction, a node votes only for a candidate whose log is at least \
         as up to date as its own. This ensures that a new leader has every committed entry.",
    ),
    entry(
        "election timeout",
        &["election timeouts", "election timer", "election timers", "timer", "timers"],
        "The election timeout is how long a node waits to hear from a leader before it tries to \
         get elected. It's chosen at random so that nodes rarely time out together.",
    ),
    entry(
        "entry",
        &["entries"],
        "An entry is one item in the log. It holds a command, such as a write, and the term in \
         which a leader created it. Its position in the log is called its index.",
    ),
    entry(
        "ephemeral node",
        &["ephemeral nodes"],
        "In ZooKeeper, an ephemeral node is a key that's deleted when its creator's session ends. \
         The closest thing in Kvorum is a key with a lifetime.",
    ),
    entry(
        "fencing token",
        &["fencing tokens", "fencing"],
        "A fencing token is a number that's higher for each new holder of a lock. It's sent with \
         every write, so that a late write from an earlier holder can be rejected.",
    ),
    entry(
        "follower",
        &["followers"],
        "A follower is a node that accepts entries from the leader and votes in elections. If it \
         stops hearing from the leader, it tries to get elected itself.",
    ),
    entry(
        "heartbeat",
        &["heartbeats"],
        "A heartbeat is an AppendEntries RPC with no entries in it. The leader sends heartbeats \
         regularly to keep its followers from starting an election.",
    ),
    entry(
        "InstallSnapshot",
        &["installsnapshot"],
        "InstallSnapshot is the RPC that a leader uses to send its snapshot to a follower that \
         needs entries the leader has already discarded.",
    ),
    entry(
        "joint consensus",
        &[],
        "Joint consensus is a way to change several members at once. During the change, every \
         election and every commit needs separate majorities of the old and new \
         configurations.",
    ),
    entry(
        "lastApplied",
        &["lastapplied", "last_applied"],
        "This is the index of the last log entry that a node has applied to its store.",
    ),
    entry(
        "leader",
        &["leaders", "leadership"],
        "The leader is the node that accepts writes, puts them in order, and replicates them to \
         the followers. Each term has at most one leader.",
    ),
    entry(
        "leadership transfer",
        &["leadership transfers"],
        "In a leadership transfer, the leader brings another node's log up to date and then \
         tells that node to start an election right away.",
    ),
    entry(
        "learner",
        &["learners"],
        "A learner is a node that receives entries from the leader but doesn't vote or count \
         toward a majority. New nodes catch up as learners.",
    ),
    entry(
        "lease",
        &["leases"],
        "A lease is a short period in which the leader can serve reads on its own. It's safe only \
         if the nodes' clocks run at nearly the same rate. In etcd's API, a lease instead gives \
         keys a lifetime.",
    ),
    entry(
        "lifetime",
        &["lifetimes", "ttl", "time to live"],
        "A key's lifetime, or time to live (TTL), is how long it lasts unless a client renews it. \
         When the time is up, the leader appends an entry that deletes the key.",
    ),
    entry(
        "linearizable",
        &["linearizability"],
        "A store is linearizable if every operation appears to take effect at a single instant \
         between its request and its response, as if there were only one copy of the data.",
    ),
    entry(
        "lock",
        &["locks"],
        "A lock lets one holder at a time use a resource. In a key-value store, it's usually a key \
         that a client creates if it's missing, and that expires if the client stops renewing it.",
    ),
    entry(
        "log",
        &["logs"],
        "A log is a numbered list of entries. Each node keeps its own copy and applies the \
         committed entries in order.",
    ),
    entry(
        "lost update",
        &["lost updates"],
        "A lost update happens when two clients read the same value and each writes a new one, so \
         the second write erases the first client's change.",
    ),
    entry(
        "majority",
        &["majorities"],
        "A majority is more than half of the voting members, such as three out of five. Members \
         that are down still count toward the total.",
    ),
    entry(
        "matchIndex",
        &["matchindex", "match_index"],
        "The leader keeps a matchIndex for each follower. It's the highest index up to which the \
         follower's log is known to match the leader's.",
    ),
    entry(
        "member",
        &["members"],
        "A member is a node that belongs to the cluster's configuration. It remains a member even \
         while it's down.",
    ),
    entry(
        "nextIndex",
        &["nextindex", "next_index"],
        "The leader keeps a nextIndex for each follower. It's the index of the next entry to send, \
         and the leader lowers it when the follower fails the consistency check.",
    ),
    entry(
        "no-op",
        &["no-ops"],
        "A no-op is an entry that doesn't change any data. A new leader appends one so that it can \
         commit entries from earlier terms without waiting for a write.",
    ),
    entry(
        "node",
        &["nodes"],
        "A node is one of the servers in a cluster. Kvorum shows each node as a card.",
    ),
    entry(
        "optimistic concurrency control",
        &["optimistic locking"],
        "With optimistic concurrency control, a client takes no lock. It writes on the condition \
         that what it read hasn't changed, and starts over if the write is rejected.",
    ),
    entry(
        "paper",
        &[],
        "The Raft paper is “In Search of an Understandable Consensus Algorithm,” by Diego Ongaro \
         and John Ousterhout. You can find it at raft.github.io.",
    ),
    entry(
        "partition",
        &["partitions", "partitioned"],
        "A partition is a network failure that splits the nodes into groups. The nodes keep \
         running, but the groups can't reach each other.",
    ),
    entry(
        "persistent state",
        &[],
        "Persistent state is what a node keeps on disk so that it survives a crash. In Raft, \
         that's the current term, the vote, and the log.",
    ),
    entry(
        "pre-vote",
        &["pre-votes", "prevote"],
        "With pre-vote, a node asks the others whether they would vote for it before it starts an \
         election. It starts a new term only if a majority say yes.",
    ),
    entry(
        "primary",
        &["primaries"],
        "In primary-backup replication, the primary is the node that serves clients. The other \
         nodes are backups, which keep copies of its data.",
    ),
    entry(
        "proposer",
        &["proposers"],
        "In Paxos, a proposer is a node that tries to get a value chosen.",
    ),
    entry(
        "quorum",
        &["quorums"],
        "A quorum is a group of nodes that's large enough to make a decision. In Raft, that means \
         a majority, so any two quorums have at least one node in common.",
    ),
    entry(
        "Raft",
        &["raft"],
        "Raft is a consensus algorithm. The nodes elect a leader, which replicates its log so that \
         they all apply the same commands in the same order.",
    ),
    entry(
        "ReadIndex",
        &["readindex"],
        "ReadIndex makes reads linearizable. A leader that has committed an entry in its term \
         notes its commit index, checks that a majority still follows it, and replies after \
         applying up to that index.",
    ),
    entry("replica", &["replicas"], "A replica is one node's copy of the data."),
    entry(
        "RequestVote",
        &["requestvote"],
        "RequestVote is the RPC that a candidate uses to ask for a vote. It includes the \
         candidate's term and the index and term of its last log entry.",
    ),
    entry(
        "revision",
        &["revisions"],
        "A key's revision rises with each write to it, and is 0 if the key is missing. It's the \
         write's log index, unless the store was restored. It's like mod_revision in etcd and \
         ModifyIndex in Consul.",
    ),
    entry(
        "RPC",
        &["rpc", "rpcs"],
        "A remote procedure call (RPC) is a request from one node to another, together with its \
         response. Raft's two main RPCs are RequestVote and AppendEntries.",
    ),
    entry(
        "session",
        &["sessions", "client session", "client sessions"],
        "A session records a client's latest serial number and the response to that request. It \
         lets the nodes recognize a retry and avoid executing the command twice.",
    ),
    entry(
        "slot",
        &["slots"],
        "In Paxos, a slot holds one chosen value. It's similar to an index in a Raft log.",
    ),
    entry(
        "snapshot",
        &["snapshots"],
        "A snapshot is a saved copy of a node's state machine. Once a node has taken one, it can \
         discard the log entries that the snapshot covers.",
    ),
    entry(
        "split brain",
        &[],
        "Split brain occurs when two parts of a cluster both accept and acknowledge writes \
         independently, so their data diverges.",
    ),
    entry(
        "split vote",
        &["split votes"],
        "A split vote happens when several candidates divide the votes and none of them gets a \
         majority. The term ends without a leader.",
    ),
    entry(
        "stale",
        &[],
        "Stale means out of date. A read is stale if it misses a write that was acknowledged \
         before the read began.",
    ),
    entry(
        "stale leader",
        &["stale leaders"],
        "A stale leader is one that has been replaced but doesn't know it yet. It can't commit new \
         writes, and it steps down when it sees a higher term.",
    ),
    entry(
        "stickiness",
        &["leader stickiness"],
        "With leader stickiness, a node ignores a RequestVote, including its term, if it has heard \
         from a leader within the minimum election timeout. Leadership transfers are exempt.",
    ),
    entry(
        "store",
        &["stores", "state machine", "state machines"],
        "The store is a node's state machine, which holds its keys and values. The node updates it \
         by applying committed entries in order.",
    ),
    entry(
        "term",
        &["terms"],
        "Raft divides time into numbered periods called terms. Each term begins with an election \
         and has at most one leader.",
    ),
    entry(
        "thesis",
        &[],
        "Diego Ongaro's PhD thesis, “Consensus: Bridging Theory and Practice,” covers Raft in more \
         detail than the paper. You can find it at raft.github.io.",
    ),
    entry(
        "transaction",
        &["transactions"],
        "A transaction is a group of changes that either all happen or don't happen at all. In \
         Kvorum's store, it's a single log entry, which can also have conditions.",
    ),
    entry(
        "up to date",
        &["up-to-date"],
        "Raft compares two logs by their last entries. The log that ends in the later term is more \
         up to date. If they end in the same term, the longer log is more up to date.",
    ),
    entry(
        "volatile state",
        &[],
        "Volatile state is kept only in memory, so it's lost in a crash. A node rebuilds its \
         commit index and its store after it restarts.",
    ),
    entry(
        "voted_for",
        &["votedfor"],
        "This is the candidate that a node has voted for in its current term. The node saves it to \
         disk so that it can't vote twice in one term.",
    ),
    entry(
        "voter",
        &["voters"],
        "A voter is a member that takes part in elections and counts toward a majority, unlike a \
         learner.",
    ),
    // The word "watch" alone isn't listed, because it's usually a verb, as in "Watch the timers."
    entry(
        "watch request",
        &["a watch", "watches"],
        "A watch is a read that waits until a key's revision differs from the one that the client \
         last saw. It may skip values, but it can't miss the latest one.",
    ),
];

/// The words that other protocols use with another meaning.
pub const RAFT_ONLY: [&str; 10] = [
    "commit",
    "election timeout",
    "follower",
    "heartbeat",
    "leader",
    "learner",
    "lock",
    "Raft",
    "store",
    "transaction",
];

/// Looks up a term by its usual spelling or by one of its other forms.
pub fn entry_of(word: &str) -> Option<&'static Entry> {
    GLOSSARY.iter().find(|entry| entry.word == word || entry.forms.contains(&word))
}

/// Finds the first occurrence of each glossary term in `text`, in any of its forms, and returns its
/// byte range and its entry. A word doesn't count when it's part of a longer term, like “quorum” in
/// “check-quorum.”
pub fn words_in(text: &str) -> Vec<(Range<usize>, &'static Entry)> {
    let lower = text.to_ascii_lowercase();
    let mut matches: Vec<(Range<usize>, &'static Entry)> = Vec::new();
    for entry in GLOSSARY {
        for form in iter::once(&entry.word).chain(entry.forms) {
            matches.extend(occurrences(&lower, form).map(|range| (range, entry)));
        }
    }

    // Of the matches that start together, the longest comes first and hides the others.
    tiny_sort::stable::sort_by_key(&mut matches, |(range, _)| (range.start, Reverse(range.end)));
    let mut found: Vec<(Range<usize>, &'static Entry)> = Vec::new();
    let mut previous_end = 0;
    for (range, entry) in matches {
        if range.start < previous_end {
            continue;
        }
        previous_end = range.end;

        if found.iter().all(|(_, earlier)| earlier.word != entry.word) {
            found.push((range, entry));
        }
    }
    found
}

/// The byte ranges where `word` occurs as a whole word, rather than as part of a longer one.
fn occurrences<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = Range<usize>> {
    let ranges = text.match_indices(word).map(move |(at, _)| at..at + word.len());
    ranges.filter(move |range: &Range<usize>| {
        !text[..range.start].ends_with(char::is_alphanumeric)
            && !text[range.end..].starts_with(char::is_alphanumeric)
    })
}
