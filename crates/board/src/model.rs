//! Raft, one whole term at a time.
//!
//! A node's term never falls, so the steps of any run can be sorted by term without changing a log.
//! In one term, a node whose log is at least as new as those of a majority may lead. It appends
//! entries, and each other node receives some prefix of its log.

pub type Term = u8;

/// The terms of a log's entries.
pub type Log = Vec<Term>;

/// The order of the election restriction (paper, section 5.4.1): the last term, and then the
/// length.
pub(crate) type Rank = (Term, usize);

/// A term that has a leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reign {
    pub(crate) term: Term,
    pub(crate) leader: usize,
    /// All logs at its end.
    pub(crate) logs: Vec<Log>,
}

pub(crate) fn rank(log: &[Term]) -> Rank {
    (log.last().copied().unwrap_or(0), log.len())
}

pub(crate) const fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

/// The nodes that would vote for a candidate, including itself.
pub(crate) fn voters(logs: &[Log], candidate: usize) -> Vec<usize> {
    (0..logs.len()).filter(|node| rank(&logs[*node]) <= rank(&logs[candidate])).collect()
}

pub(crate) fn can_win(logs: &[Log], candidate: usize) -> bool {
    voters(logs, candidate).len() >= majority(logs.len())
}

/// A follower keeps a log that has the prefix already, and otherwise drops what conflicts with it.
pub(crate) fn receive(log: &mut Log, prefix: &[Term]) {
    if !log.starts_with(prefix) {
        *log = prefix.to_vec();
    }
}

/// The entries of a log up to and including this term.
pub(crate) fn through(log: &[Term], term: Term) -> &[Term] {
    &log[..log.partition_point(|own| *own <= term)]
}

/// The number of entries at the start of two logs that are equal.
pub(crate) fn common_length(one: &[Term], other: &[Term]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// One holder of each log that no other log extends, among the entries before `term`. No node can
/// have two of these logs.
pub(crate) fn branch_ends(logs: &[Log], term: Term) -> Vec<usize> {
    let earlier = |node: usize| through(&logs[node], term - 1);
    let covers = |other: usize, node: usize| {
        earlier(other).starts_with(earlier(node))
            && (other < node || earlier(other).len() > earlier(node).len())
    };
    (0..logs.len()).filter(|node| !(0..logs.len()).any(|other| covers(other, *node))).collect()
}
