//! The state that only a leader keeps: `next_index` and `match_index` from Figure 2, plus what it
//! needs for reads, snapshots, membership changes, and leadership transfers.
//!
//! A leader numbers its *rounds* of heartbeats. Each request carries the current round's number,
//! and the response echoes it. Once a majority has acknowledged a round, the leader knows that it
//! hadn't been replaced when that round started. Reads depend on this (thesis, section 6.4).

use std::collections::VecDeque;

use kvorum_determinism::time::{Duration, Time};

use super::reads::{LeaseCap, PendingRead};
use super::transfer::Transfer;
use crate::{ByNode, Change, Config, Index, NodeId, Position, Snapshot};

/// How many earlier rounds a leader remembers. A response to an older one can't extend the lease.
const MAX_EARLIER_ROUNDS: usize = 64;

/// A leader's volatile state, which is reinitialized after each election (Figure 2).
#[derive(Clone, Debug)]
pub struct Leader {
    pub(super) followers: ByNode<Progress>,
    pub(super) heartbeat_due: Time,
    /// The number of the current heartbeat round.
    pub(super) round: u64,
    pub(super) round_started_at: Time,
    /// The rounds before the current one, oldest first. Responses to them may still arrive.
    earlier_rounds: VecDeque<EarlierRound>,
    pub(super) pending_reads: VecDeque<PendingRead>,
    pub(super) transfer: Option<Transfer>,
    /// Unfinished membership changes, in the order they arrived.
    pub(super) pending_changes: Vec<Change>,
    /// Whether the leader has sent TimeoutNow in this term. If so, it can't rely on a lease.
    pub(super) has_sent_timeout_now: bool,
    /// Set if the settings have changed to allow a longer lease during this term.
    pub(super) lease_cap: Option<LeaseCap>,
    /// A cache. Set it to `None` when its inputs change, and `refresh_quorum_ack` will refill it.
    pub(super) quorum_ack: Option<QuorumAck>,
}

#[derive(Clone, Copy, Debug)]
struct EarlierRound {
    number: u64,
    started_at: Time,
}

/// The latest heartbeat round that a majority, including the leader, has acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct QuorumAck {
    pub(super) round: Option<u64>,
    /// When the round started. The lease is measured from this time (thesis, section 6.4.1).
    pub(super) started_at: Option<Time>,
}

impl Leader {
    /// The state at the start of a term, before any followers are tracked or messages are sent.
    pub(super) fn new(now: Time, heartbeat_due: Time) -> Self {
        Self {
            followers: ByNode::new(),
            heartbeat_due,
            round: 0,
            round_started_at: now,
            earlier_rounds: VecDeque::new(),
            pending_reads: VecDeque::new(),
            transfer: None,
            pending_changes: Vec::new(),
            has_sent_timeout_now: false,
            lease_cap: None,
            quorum_ack: None,
        }
    }

    /// The replication progress of every other member, including learners.
    pub fn followers(&self) -> &ByNode<Progress> {
        &self.followers
    }

    /// Updates `followers` to match `config`, dropping former members and adding new ones. Nothing
    /// is known about a new member's log, so the leader starts by probing it at `next_index`.
    pub(super) fn track_members(
        &mut self,
        now: Time,
        leader_id: NodeId,
        config: &Config,
        next_index: Index,
    ) {
        self.followers.retain(|follower, _| config.contains(*follower));
        for member in config.members().filter(|member| *member != leader_id) {
            self.followers.or_insert_with(member, || Progress::new(now, next_index));
        }

        // A different set of voters has a different majority.
        self.quorum_ack = None;
    }

    /// Starts a new heartbeat round. If a majority acknowledges it, that proves this node was still
    /// the leader at `now`.
    pub(super) fn begin_round(&mut self, now: Time) {
        // Remember when the previous round started, since responses to it may still arrive.
        let previous = EarlierRound { number: self.round, started_at: self.round_started_at };
        self.earlier_rounds.push_back(previous);
        if self.earlier_rounds.len() > MAX_EARLIER_ROUNDS {
            self.earlier_rounds.pop_front();
        }

        self.round += 1;
        self.round_started_at = now;
        self.quorum_ack = None;
    }

    /// When `round` started, or `None` if it's too old to be remembered.
    fn start_of_round(&self, round: u64) -> Option<Time> {
        if round == self.round {
            return Some(self.round_started_at);
        }

        // Round numbers are consecutive, so there's no need to search.
        let oldest = self.earlier_rounds.front()?;
        let offset = usize::try_from(round.checked_sub(oldest.number)?).ok()?;
        self.earlier_rounds.get(offset).map(|earlier| earlier.started_at)
    }

    /// Whether `round` is later than every round that this follower has acknowledged so far.
    pub(super) fn is_new_round_for(&self, follower: NodeId, round: u64) -> bool {
        self.followers.get(&follower).is_some_and(|progress| round > progress.acked_round)
    }

    /// Records that a follower has acknowledged `round`, which must already have started.
    pub(super) fn record_response(&mut self, now: Time, from: NodeId, round: u64) {
        let round_start = self.start_of_round(round);
        let Some(progress) = self.followers.get_mut(&from) else { return };
        progress.last_response_at = now;

        // Responses can be duplicated or reordered, so only ever move forward.
        if round <= progress.acked_round && round_start <= progress.acked_round_start {
            return;
        }
        progress.acked_round = progress.acked_round.max(round);
        progress.acked_round_start = progress.acked_round_start.max(round_start);

        // The cached result can change only if this follower is now ahead of the majority.
        if let Some(quorum) = self.quorum_ack
            && (Some(progress.acked_round) > quorum.round
                || progress.acked_round_start > quorum.started_at)
        {
            self.quorum_ack = None;
        }
    }
}

/// The leader's record of one follower's replication progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The index of the next entry to send.
    pub next_index: Index,
    /// The index up to which the follower's log is known to match the leader's and be on disk.
    pub match_index: Option<Index>,
    /// The latest heartbeat round that the follower has acknowledged.
    pub(super) acked_round: u64,
    /// When the follower last responded or, if it hasn't yet, when the leader started tracking it.
    last_response_at: Time,
    /// When `acked_round` started, for computing the lease (thesis, section 6.4.1). If the leader
    /// had already forgotten that round, this keeps its earlier value.
    pub(super) acked_round_start: Option<Time>,
    pub(super) state: ProgressState,
    /// True from the start of a snapshot transfer until the follower has all committed entries.
    /// During that time, the log retains the entries that the follower needs, as long as it keeps
    /// responding or is known to be slow.
    pub(super) is_catching_up: bool,
    /// True if, while catching up, the follower took so long to install a snapshot that the next
    /// entries had already been compacted. Its silence then suggests a slow disk, not a crash.
    pub(super) is_slow: bool,
}

/// How the leader is currently replicating to a follower.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProgressState {
    /// The leader is searching for the point where the logs match, one request at a time. `waiting`
    /// is true while a request is outstanding.
    Probe { waiting: bool },
    /// The leader is sending entries without waiting for responses.
    Pipeline,
    /// The leader is sending this snapshot, and will finish even if it takes a newer one. The
    /// follower has received `offset` bytes, and `waiting` is true while a chunk is outstanding.
    Snapshot { snapshot: Snapshot, offset: u64, waiting: bool },
}

impl Progress {
    /// The progress of a follower whose log is still unknown.
    fn new(now: Time, next_index: Index) -> Self {
        Self {
            next_index,
            match_index: None,
            acked_round: 0,
            // Allow a full timeout for the first response, or a new leader could step down early.
            last_response_at: now,
            acked_round_start: None,
            state: ProgressState::Probe { waiting: false },
            is_catching_up: false,
            is_slow: false,
        }
    }

    pub fn state(&self) -> &ProgressState {
        &self.state
    }

    pub(super) fn has_responded_within(&self, now: Time, timeout: Duration) -> bool {
        now.since(self.last_response_at) <= timeout
    }

    /// The last entry covered by the snapshot that's being sent to this follower, if there is one.
    pub(super) fn pending_snapshot(&self) -> Option<Position> {
        match &self.state {
            ProgressState::Snapshot { snapshot, .. } => Some(snapshot.about.last),
            ProgressState::Probe { .. } | ProgressState::Pipeline => None,
        }
    }

    /// What `match_index` will be once the follower has installed any pending snapshot.
    pub(super) fn expected_match_index(&self) -> Option<Index> {
        let snapshot_index = self.pending_snapshot().map(|last| last.index);
        self.match_index.max(snapshot_index)
    }

    /// Records that the follower's durable log matches the leader's up to `match_index` (Figure 2,
    /// rules for leaders). Returns whether that's further than was known before.
    pub(super) fn record_match(
        &mut self,
        match_index: Option<Index>,
        commit_index: Option<Index>,
    ) -> bool {
        // A delayed response must not move either index backward.
        let has_advanced = match_index > self.match_index;
        self.match_index = self.match_index.max(match_index);
        self.next_index = self.next_index.max(Index::after(self.match_index));

        // We know where the logs match, so start pipelining unless a snapshot is still needed.
        if self.match_index >= self.expected_match_index() {
            self.state = ProgressState::Pipeline;
        }

        // Once the follower has every committed entry, stop retaining entries for it.
        if self.match_index >= commit_index {
            self.is_catching_up = false;
        }
        if !self.is_catching_up {
            self.is_slow = false;
        }
        has_advanced
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_is_dated_to_the_start_of_its_round_for_up_to_64_rounds() {
        let at = Time::from_micros;
        let follower = NodeId(2);
        let mut leader = Leader::new(at(0), at(0));
        leader.track_members(at(0), NodeId(1), &Config::new([NodeId(1), follower]), Index::FIRST);

        let acked_start_after_response = |leader: &Leader, round| {
            let mut leader = leader.clone();
            leader.record_response(at(999), follower, round);
            leader.followers[&follower].acked_round_start
        };

        // Round n starts at time n, so round 0 is now 64 rounds old.
        for round in 1..=64 {
            leader.begin_round(at(round));
        }
        assert_eq!(acked_start_after_response(&leader, 64), Some(at(64)));
        assert_eq!(acked_start_after_response(&leader, 0), Some(at(0)));

        // After one more round, the leader forgets when round 0 started.
        leader.begin_round(at(65));
        assert_eq!(acked_start_after_response(&leader, 0), None);
        assert_eq!(acked_start_after_response(&leader, 1), Some(at(1)));
    }
}
