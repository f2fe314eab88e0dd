//! Which entries are safe? An entry is safe if no continuation loses it, that is, if every node
//! that can ever lead has it.
//!
//! # Why the algorithm is correct
//!
//! It is not enough to ask who can win now, because a leader can make a voter's log *older*: with
//! `1 2 2 5`, it may send only `1 2 2` to a node with `1 2 4`, which then votes for `1 3`.
//!
//! So take the nodes from the newest log to the oldest, and ask of each whether it can join the
//! *contenders* before it. Call the part of a contender's log that is no newer than this node's log
//! its *old part*.
//!
//! - If all old parts are equal, every leader sends that part and then newer entries. No
//!   contender's log ever gets old enough to vote for this node, or for one after it.
//! - Otherwise one contender has an old part that another lacks. As a leader, it can put that part
//!   on all the others, which then vote for this node ([`Future::overwrite_newer_logs`]).
//!
//! In the first case, every future leader's log consists of a contender's entries and new ones. So
//! an entry that no contender has is *doomed*, meaning that it can never be committed. Any other
//! entry can still be committed, and [`Future::committing`] shows how.
//!
//! All of this assumes that no messages from earlier leaders are still in flight.

use kvorum_solver::model::{
    Log, Rank, Reign, Term, can_win, common_length, majority, rank, receive,
};

/// The nodes that could ever become the leader with their current log, newest log first. Once a
/// node is ruled out, so is every node with an older log (see the module's documentation).
pub(crate) fn contenders(logs: &[Log]) -> Vec<usize> {
    let mut newest_first: Vec<usize> = (0..logs.len()).collect();
    newest_first.sort_by_key(|node| std::cmp::Reverse(rank(&logs[*node])));

    let mut contenders = Vec::new();
    for node in newest_first {
        // A node that can't win now still has a chance if two contenders disagree about entries
        // that are no newer than its log. One can then overwrite the other's newer entries.
        let can_win_later =
            first_with_different_prefix(logs, &contenders, rank(&logs[node])).is_some();
        if !can_win(logs, node) && !can_win_later {
            break;
        }
        contenders.push(node);
    }
    contenders
}

/// The entries that are on every node that could ever become the leader.
pub(crate) fn safe_entries(logs: &[Log]) -> &[Term] {
    let contenders = contenders(logs);
    let first = &logs[contenders[0]];
    let lengths = contenders.iter().map(|node| common_length(first, &logs[*node]));
    &first[..lengths.min().unwrap_or(0)]
}

/// Cuts `log` until it's no more up to date than `limit`, which is a last term and a length.
fn cut_to_rank(log: &[Term], limit: Rank) -> &[Term] {
    &log[..(0..=log.len()).rfind(|length| rank(&log[..*length]) <= limit).unwrap_or(0)]
}

/// Finds the first of `nodes` whose log differs from `nodes[0]`'s when both are cut to `limit`.
fn first_with_different_prefix(logs: &[Log], nodes: &[usize], limit: Rank) -> Option<usize> {
    let first = cut_to_rank(&logs[*nodes.first()?], limit);
    nodes.iter().copied().find(|node| cut_to_rank(&logs[*node], limit) != first)
}

/// The terms that might follow the end of a history.
pub(crate) struct Future {
    /// The latest term, which starts out as the history's last one.
    now: Reign,
    reigns: Vec<Reign>,
}

impl Future {
    /// Returns further terms that overwrite every copy of the last of `entries`, or `None` if
    /// that entry is safe.
    pub(crate) fn losing(last: &Reign, entries: &[Term]) -> Option<Vec<Reign>> {
        let lacks = |node: &usize| !last.logs[*node].starts_with(entries);
        let winner = contenders(&last.logs).into_iter().find(lacks)?;

        let mut future = Self { now: last.clone(), reigns: Vec::new() };
        future.make_electable(winner);
        future.elect(winner);

        if entries.starts_with(&future.now.logs[winner]) {
            // Followers only remove entries that conflict with the leader's, so create a conflict.
            future.write();
        }
        future.send(future.now.logs[winner].len(), 0..last.logs.len());
        Some(future.reigns)
    }

    /// Returns further terms that commit the last of `entries`, or `None` if no node that has that
    /// entry can ever be elected.
    pub(crate) fn committing(last: &Reign, entries: &[Term]) -> Option<Vec<Reign>> {
        let mut holders = contenders(&last.logs);
        holders.retain(|node| last.logs[*node].starts_with(entries));
        let leader = if holders.contains(&last.leader) { last.leader } else { *holders.first()? };

        let mut future = Self { now: last.clone(), reigns: Vec::new() };
        if leader != last.leader {
            future.make_electable(leader);
            future.elect(leader);
        }

        // A leader can only commit older entries along with one from its own term.
        let (last_term, _) = rank(&future.now.logs[leader]);
        if last_term != future.now.term {
            future.write();
        }

        // Replicate to the majority whose logs share the most with the leader's.
        let logs = &future.now.logs;
        let mut nodes: Vec<usize> = (0..logs.len()).collect();
        nodes.sort_by_key(|node| std::cmp::Reverse(common_length(&logs[*node], &logs[leader])));
        nodes.truncate(majority(logs.len()));
        future.send(logs[leader].len(), nodes);
        Some(future.reigns)
    }

    /// Runs elections after which `node` can win, without changing its log. Leaders do this by
    /// replacing newer entries with older ones: `1 2 4` won't vote for `1 3`, but `1 2 2` will.
    fn make_electable(&mut self, node: usize) {
        let logs = &self.now.logs;
        if can_win(logs, node) {
            return;
        }

        // That takes two electable nodes whose older entries conflict, so first get a second one.
        let limit = rank(&logs[node]);
        if let Some(rival) = first_with_different_prefix(logs, &contenders(logs), limit) {
            self.make_electable(rival);
        }

        // That may already have overwritten enough of the newer logs.
        let logs = &self.now.logs;
        if can_win(logs, node) {
            return;
        }

        let electable = || (0..logs.len()).filter(|node| can_win(logs, *node));
        // Find one node to send its older entries, and another that lacks them.
        let sender_and_rival = electable().find_map(|sender| {
            let lacks =
                |rival: &usize| !logs[*rival].starts_with(cut_to_rank(&logs[sender], limit));
            Some((sender, electable().find(lacks)?))
        });
        if let Some((sender, rival)) = sender_and_rival {
            self.overwrite_newer_logs(sender, rival, limit);
        }
    }

    /// Overwrites the logs that are more up to date than `limit` with `sender`'s log, cut to that
    /// limit, so that only a minority stays newer. `rival` must be electable and lack that prefix.
    fn overwrite_newer_logs(&mut self, sender: usize, rival: usize, limit: Rank) {
        let logs = &self.now.logs;
        let prefix = cut_to_rank(&logs[sender], limit).to_vec();
        let is_newer = |node: &usize| *node != sender && rank(&logs[*node]) > limit;
        let newer_nodes: Vec<usize> = (0..logs.len()).filter(is_newer).collect();

        let mut holders = newer_nodes.clone();
        holders.retain(|node| logs[*node].starts_with(&prefix));
        if holders.len() >= logs.len() - majority(logs.len()) {
            // Sending a prefix doesn't shorten a log that already has it, so `rival` must overwrite
            // those logs first. A new entry keeps the sender electable in the meantime.
            self.elect(sender);
            self.write();
            self.elect(rival);
            self.send(self.now.logs[rival].len(), holders);
        }

        self.elect(sender);
        self.send(prefix.len(), newer_nodes);
    }

    fn elect(&mut self, leader: usize) {
        self.now.term += 1;
        self.now.leader = leader;
        self.record();
    }

    fn write(&mut self) {
        self.now.logs[self.now.leader].push(self.now.term);
        self.record();
    }

    /// Replicates the first `length` entries of the leader's log to `nodes`.
    fn send(&mut self, length: usize, nodes: impl IntoIterator<Item = usize>) {
        let prefix = self.now.logs[self.now.leader][..length].to_vec();
        for node in nodes {
            receive(&mut self.now.logs[node], &prefix);
        }
        self.record();
    }

    /// Saves the current state, replacing any that was saved earlier in the same term.
    fn record(&mut self) {
        self.reigns.pop_if(|last| last.term == self.now.term);
        self.reigns.push(self.now.clone());
    }
}
