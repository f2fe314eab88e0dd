//! Decides whether a line that names a leader reveals a leader change.
//!
//! "n2 is the leader" may be news, a repetition, or the outdated view of a node that was cut off. A
//! term settles the question. Without one, we look for other signs that the known leader is gone,
//! such as a step-down or a node that was looking for a leader.
//!
//! ```text
//! n1 is the leader of term 4
//! n3 follows n2                  Ignored, because n3 may have been cut off since term 3.
//! n1 steps down
//! n3 follows n2                  Now this shows that n2 has taken over.
//! ```
//!
//! When a new change begins, these functions return the previous one, which is then final.

use kvorum_raft::NodeId;

use super::beliefs::MAX_CANDIDATE_SILENCE;
use super::change::{ChangeKind, Outage};
use super::{LATE_WINDOW, LeaderChange, Leadership};

/// Where a report about a leader comes from.
#[derive(PartialEq, Eq)]
pub(super) enum Account {
    /// The leader's own log, at the moment of its election.
    Firsthand,
    /// Another node's log, so the election happened sometime before.
    Secondhand,
}

impl Leadership {
    /// Handles a report that `node` leads. If it's a new leader, returns the previous change.
    pub(super) fn on_leader_report(
        &mut self,
        node: NodeId,
        term: Option<u64>,
        outage: Option<Outage>,
        account: Account,
    ) -> Option<LeaderChange> {
        let is_outdated = term.is_some_and(|term| term < self.leader_term);
        if is_outdated {
            return None;
        }
        self.identify_announced_leader(node);
        let is_earlier = account == Account::Secondhand;

        // If a follower's clock was slightly ahead, it has already named this leader without a
        // term. Complete that change instead of starting another.
        let is_current_leader = self.leader == Some(node) && self.stepped_down_at.is_none();
        if is_current_leader
            && self.has_just_changed()
            && let Some(change) = &mut self.latest_change
            && change.is_earlier
            && change.term.is_none()
        {
            change.is_earlier = is_earlier;
            change.term = term;
            change.leaderless = outage.or(change.leaderless);
            self.leader_term = term.unwrap_or(self.leader_term);
            return None;
        }

        let is_repetition = is_current_leader && term.is_none_or(|term| term == self.leader_term);
        if is_repetition {
            return None;
        }

        let mut change = self.describe_change(Some(node), term, outage);
        change.is_earlier = is_earlier;
        if term == Some(self.leader_term) {
            // A second leader in the same term doesn't replace anyone.
            change.from = None;
            let first_win = self.latest_change();
            if first_win.is_some_and(|first| first.term == term && first.to != Some(node)) {
                change.kind = ChangeKind::SecondLeader;
            }
        }
        self.begin_change(change)
    }

    /// Handles a report in which `reporter` says who its leader is. Returns the previous change if
    /// this reveals a new one.
    pub(super) fn on_reported_leader(
        &mut self,
        reporter: NodeId,
        leader: NodeId,
        term: Option<u64>,
    ) -> Option<LeaderChange> {
        if leader == reporter && self.leader.is_none() {
            // The node was already the leader when its log began.
            self.leader = Some(reporter);
        }

        if Some(leader) != self.leader {
            // If the term is known, the importer adds a separate report for the leader.
            if term.is_some() {
                return None;
            }
            return self.on_leader_without_term(reporter, leader, self.last_reporter_outage);
        }

        // The node still recognizes the known leader, so earlier signs of trouble came to nothing.
        if self.stepped_down_at.is_none() && term.is_none_or(|term| term <= self.leader_term) {
            self.campaigns.remove(&reporter);
            self.given_up = None;
            self.open_elections.count = 0;
        }
        None
    }

    /// Handles a line in which `witness` names `leader` but no term. Returns the previous change if
    /// this reveals a new one.
    pub(super) fn on_leader_without_term(
        &mut self,
        witness: NodeId,
        leader: NodeId,
        outage: Option<Outage>,
    ) -> Option<LeaderChange> {
        self.identify_announced_leader(leader);
        if self.leader == Some(leader) {
            return None;
        }

        // A node that was cut off may name an outdated leader. Believe it only if the known leader
        // has stepped down, or if the witness was campaigning or following that leader until now.
        let witness_has_moved_on = |known_leader| {
            self.campaigns.contains_key(&witness)
                || self.nodes.get(&witness).is_some_and(|node| node.follows(known_leader))
        };
        let is_credible =
            self.stepped_down_at.is_some() || self.leader.is_none_or(witness_has_moved_on);
        if !is_credible {
            return None;
        }

        let change = self.describe_change(Some(leader), None, outage);
        self.begin_change(LeaderChange { is_earlier: true, ..change })
    }

    /// Handles an announcement, logged by `witness`, that the node called `name` was elected.
    /// `leader` is that node, if it's known. Returns the previous change if this reveals a new one.
    ///
    /// Announcements spread by gossip, so every node logs each one, and some do so late.
    pub(super) fn on_announcement(
        &mut self,
        witness: NodeId,
        leader: Option<NodeId>,
        name: &str,
    ) -> Option<LeaderChange> {
        let was_searching = self.campaigns.contains_key(&witness);
        let expects_new_leader = self.stepped_down_at.is_some() || was_searching;
        let latest = self.latest_change();
        let saw_latest_election = latest.is_some_and(|change| !change.is_earlier);
        let is_repeated_name = latest.is_some_and(|change| change.to_name.as_deref() == Some(name));

        let is_new_election = match leader {
            // The known leader may have been elected again.
            Some(_) if leader == self.leader => {
                self.stepped_down_at.is_none() && was_searching && !self.has_just_changed()
            }
            // A node that restarts hears about former leaders again, so an announcement alone
            // doesn't overrule an election that we saw.
            Some(_) => expects_new_leader || !saw_latest_election,
            // Every node logs the same announcement, so a repeat needs a sign of another election.
            None if is_repeated_name => expects_new_leader && !self.has_just_changed(),
            // The unfamiliar name may belong to the known leader.
            None => expects_new_leader || self.leader.is_none(),
        };
        if !is_new_election {
            return None;
        }

        let to_name = leader.is_none().then(|| name.to_string());
        let outage = self.node_outage(witness, MAX_CANDIDATE_SILENCE);
        let change = self.describe_change(leader, None, outage);
        self.begin_change(LeaderChange { is_earlier: true, to_name, ..change })
    }

    /// If a leader was just announced by name only, assumes that it's `node`, which a line has now
    /// shown to be the leader. That doesn't hold if another election has started in between.
    fn identify_announced_leader(&mut self, node: NodeId) {
        if self.leader.is_some() || !self.campaigns.is_empty() || !self.has_just_changed() {
            return;
        }

        if let Some(change) = &mut self.latest_change
            && change.to_name.is_some()
        {
            change.to_name = None;
            change.to = Some(node);
            self.leader = Some(node);
        }
    }

    /// Whether the latest change is so recent that the current line may still be about it.
    fn has_just_changed(&self) -> bool {
        self.latest_change().is_some_and(|change| self.now.since(change.at) < LATE_WINDOW)
    }

    /// Makes `change` the latest change and returns the previous one. The clues, campaigns, and
    /// other signs of trouble concerned the old leader, so they're reset.
    fn begin_change(&mut self, change: LeaderChange) -> Option<LeaderChange> {
        let previous_change = self.latest_change.take();
        *self = Self {
            now: self.now,
            event_number: self.event_number,
            precision: self.precision,
            nodes: std::mem::take(&mut self.nodes),
            last_report: self.last_report,
            last_reporter_outage: self.last_reporter_outage,
            leader: change.to,
            leader_term: change.term.unwrap_or(self.leader_term),
            is_predecessor_unaware: self.stepped_down_at.is_none(),
            latest_change: Some(change),
            ..Self::default()
        };
        previous_change
    }
}
