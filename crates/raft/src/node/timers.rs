//! A node's timers: the election timeout (section 5.2) and the leader's heartbeat.
//!
//! A node has no clock of its own. It publishes its next [deadline](Node::deadline), and the host
//! sends `Input::Tick` when that time arrives.

use kvorum_determinism::time::{Duration, Time};

use super::{Node, Role};
use crate::{Effects, Rule};

/// Measures how long a follower or candidate waits before it starts an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ElectionTimer {
    pub(super) started_at: Time,
    pub(super) deadline: Time,
}

impl ElectionTimer {
    /// Restarts the timer with the same timeout as before, instead of drawing a new random one.
    pub(super) fn restart(&mut self, now: Time) {
        let timeout = self.deadline.since(self.started_at);
        *self = Self { started_at: now, deadline: now + timeout };
    }
}

impl Node {
    /// When the host should next send `Input::Tick`, or `None` if no timer is running.
    pub fn deadline(&self) -> Option<Time> {
        debug_assert_eq!(
            self.deadline,
            self.compute_deadline(),
            "{}: must be updated after each change",
            self.id
        );
        self.deadline
    }

    /// Updates the cached deadline. Call this after changing a timer, the role, or the voters.
    pub(super) fn refresh_deadline(&mut self) {
        self.deadline = self.compute_deadline();
    }

    /// When the earliest running timer expires. A leader times its heartbeats and any leadership
    /// transfer. Other nodes have only an election timer, and only if they may start an election.
    fn compute_deadline(&self) -> Option<Time> {
        match &self.role {
            Role::Leader(leader) => match leader.transfer {
                Some(transfer) => Some(transfer.deadline.min(leader.heartbeat_due)),
                None => Some(leader.heartbeat_due),
            },
            _ if self.may_start_election() => Some(self.election_timer.deadline),
            _ => None,
        }
    }

    /// Acts on the timers that have expired. A tick that arrives early does nothing.
    pub(super) fn tick(&mut self, now: Time, effects: &mut Effects) {
        let Some(deadline) = self.deadline() else { return };
        if now < deadline {
            return;
        }

        match &self.role {
            Role::Leader(leader) => {
                let is_heartbeat_due = leader.heartbeat_due <= now;
                self.abort_overdue_transfer(now, effects);
                if is_heartbeat_due {
                    self.heartbeat(now, effects);
                }
            }
            Role::Follower { .. } | Role::Candidate(_) => self.on_election_timeout(now, effects),
        }
    }

    /// Restarts the election timer with a new random timeout (section 5.2). If all nodes used the
    /// same timeout, they could keep starting elections together and splitting the vote.
    pub(super) fn reset_election_timer(&mut self, now: Time) {
        let shortest = self.settings.election_timeout_min;
        let longest = if self.obeys(Rule::RandomTimeouts) {
            self.settings.election_timeout_max.max(shortest)
        } else {
            shortest
        };

        let micros = self.rng.range(shortest.as_micros()..=longest.as_micros());
        let deadline = now + Duration::from_micros(micros);
        self.election_timer = ElectionTimer { started_at: now, deadline };
    }

    /// When the election timer started and when it expires, or `None` if it isn't running.
    pub fn election_timer(&self) -> Option<(Time, Time)> {
        if !self.has_election_timer() {
            return None;
        }
        Some((self.election_timer.started_at, self.election_timer.deadline))
    }

    /// Whether the election timer is running. It isn't on a leader, or on a node that may not start
    /// an election, such as a learner.
    fn has_election_timer(&self) -> bool {
        !self.is_leader() && self.may_start_election()
    }

    /// Makes the election timer expire at `now`, so that the next `Input::Tick` triggers a timeout.
    /// Returns `false` if the node has no election timer because it's a leader or may not start an
    /// election.
    pub fn expire_election_timer(&mut self, now: Time) -> bool {
        if !self.has_election_timer() {
            return false;
        }

        self.election_timer.deadline = now;
        self.refresh_deadline();
        true
    }

    /// Makes a leader's heartbeat timer, or any other node's election timer, expire at `now`.
    pub fn expire_timer(&mut self, now: Time) {
        match &mut self.role {
            Role::Leader(leader) => leader.heartbeat_due = now,
            Role::Follower { .. } | Role::Candidate(_) => self.election_timer.deadline = now,
        }
        self.refresh_deadline();
    }

    /// Resets the election timer if its deadline has passed. A host that has been withholding ticks
    /// can call this so that the node doesn't time out as soon as they resume.
    pub fn restart_overdue_timer(&mut self, now: Time) {
        if self.election_timer.deadline <= now {
            self.reset_election_timer(now);
            self.refresh_deadline();
        }
    }
}
