//! A simplified model of Raft that advances a whole term at a time.
//!
//! A node's term never decreases, so the steps of any run can be sorted by term without changing
//! the resulting logs. In each term, a node may become the leader if its log is at least as up to
//! date as a majority's. It appends entries, and every other node receives some prefix of its log.

pub type Term = u8;

/// The terms of a log's entries.
pub type Log = Vec<Term>;

/// A log's last term and its length. A higher rank means a more up-to-date log (paper, section
/// 5.4.1).
pub type Rank = (Term, usize);

/// The position of an entry among the logs. Both numbers count from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Square {
    pub node: usize,
    pub index: usize,
}

/// One leader's term in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reign {
    pub term: Term,
    pub leader: usize,
    /// Every node's log at the end of the term.
    pub logs: Vec<Log>,
}

/// Formats a log as `1 1 2`, or as `-` if it's empty.
pub fn format_log(log: &[Term]) -> String {
    match log {
        [] => "-".to_string(),
        _ => log.iter().map(Term::to_string).collect::<Vec<_>>().join(" "),
    }
}

/// Every entry's position and term, log by log.
pub fn squares(logs: &[Log]) -> impl Iterator<Item = (Square, Term)> {
    logs.iter().enumerate().flat_map(|(node, log)| {
        log.iter().enumerate().map(move |(index, term)| (Square { node, index }, *term))
    })
}

pub fn rank(log: &[Term]) -> Rank {
    (log.last().copied().unwrap_or(0), log.len())
}

pub const fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

/// The nodes that would vote for a candidate, including itself.
pub fn voters(logs: &[Log], candidate: usize) -> Vec<usize> {
    (0..logs.len()).filter(|node| rank(&logs[*node]) <= rank(&logs[candidate])).collect()
}

pub fn can_win(logs: &[Log], candidate: usize) -> bool {
    voters(logs, candidate).len() >= majority(logs.len())
}

/// Delivers a prefix of the leader's log to a follower. If the follower already has that prefix, it
/// keeps any entries after it.
pub fn receive(log: &mut Log, prefix: &[Term]) {
    if !log.starts_with(prefix) {
        *log = prefix.to_vec();
    }
}

pub(crate) fn entries_through_term(log: &[Term], term: Term) -> &[Term] {
    &log[..log.partition_point(|own| *own <= term)]
}

pub fn common_length(one: &[Term], other: &[Term]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// Considering only entries from before `term`, returns one node for each log that no other log
/// extends. For `1 / 1 2 / 1 3` and term 4, that's the last two. No node can store two such logs.
pub(crate) fn maximal_logs(logs: &[Log], term: Term) -> Vec<usize> {
    let earlier = |node: usize| entries_through_term(&logs[node], term - 1);
    // Of several equal logs, the first one stands for them all.
    let extends = |other: usize, node: usize| {
        earlier(other).starts_with(earlier(node))
            && (other < node || earlier(other).len() > earlier(node).len())
    };
    (0..logs.len()).filter(|node| !(0..logs.len()).any(|other| extends(other, *node))).collect()
}
