//! Leadership transfer (thesis, section 3.10).
//!
//! The leader stops accepting proposals and brings the target's log up to date. It then sends
//! TimeoutNow, which tells the target to start an election immediately.
//!
//! The leader aborts the transfer if the target hasn't taken over within an election timeout, if a
//! new request names a different node or the leader itself, or if the target is about to stop being
//! a voter. After sending TimeoutNow, the leader doesn't use a lease for the rest of its term,
//! because the target could be elected at any time.

use kvorum_determinism::time::Time;

use super::election::ElectionCause;
use super::{Node, Role};
use crate::{Effects, Message, NodeId, Note, Refusal, TransferEnd};

/// A leadership transfer in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transfer {
    /// The follower that should become the leader.
    pub to: NodeId,
    /// When the leader will abort the transfer.
    pub deadline: Time,
    /// Whether the leader has sent TimeoutNow.
    pub asked: bool,
}

impl Node {
    /// The leadership transfer in progress, if this node is the leader and has started one.
    pub fn transfer(&self) -> Option<Transfer> {
        match &self.role {
            Role::Leader(leader) => leader.transfer,
            _ => None,
        }
    }

    /// Starts transferring leadership to `to`, replacing any transfer to another node. Naming the
    /// leader itself cancels the transfer in progress.
    pub(super) fn begin_transfer(
        &mut self,
        now: Time,
        to: NodeId,
        effects: &mut Effects,
    ) -> Result<(), Refusal> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        // A repeated request doesn't extend the deadline, or retries could block proposals forever.
        if self.transfer().is_some_and(|transfer| transfer.to == to) {
            return Ok(());
        }
        if to == self.id {
            return self.cancel_transfer(now, effects);
        }
        // This also rules out the outgoing voters of a joint configuration, which would have to
        // give up leadership again right away.
        if !self.config().voters().contains(&to) {
            return Err(Refusal::NotVoter(to));
        }

        self.end_transfer(TransferEnd::Replaced { by: to }, effects);
        let deadline = now + self.settings.election_timeout_max;
        if let Role::Leader(leader) = &mut self.role {
            leader.transfer = Some(Transfer { to, deadline, asked: false });
        }
        effects.notes.push(Note::TransferBegan { to });

        // Send the target any entries that it's missing. If there are none, it can take over now.
        self.send_append(to, false, effects);
        self.maybe_send_timeout_now(effects);
        Ok(())
    }

    /// Tells the target of a transfer to start an election, but only once it has our whole log.
    /// With an outdated log, it could be denied the votes it needs (thesis, section 3.10).
    pub(super) fn maybe_send_timeout_now(&mut self, effects: &mut Effects) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(transfer) = &mut leader.transfer else { return };
        if transfer.asked {
            return;
        }

        let to = transfer.to;
        let Some(progress) = leader.followers.get(&to) else { return };
        if progress.match_index != self.log.last_index() {
            return;
        }

        transfer.asked = true;
        leader.has_sent_timeout_now = true;
        effects.notes.push(Note::AskedToStand { to });
        effects.messages.push(self.envelope(to, Message::TimeoutNow));
    }

    /// Starts an election at the leader's request, without waiting for the election timer. It skips
    /// PreVote, which would fail because the other nodes still have an active leader.
    pub(super) fn on_timeout_now(&mut self, now: Time, effects: &mut Effects) {
        if !self.is_leader() && self.config().is_voter(self.id) {
            self.start_election(now, ElectionCause::Transfer, effects);
        }
    }

    /// Cancels the transfer in progress at a client's request. Fails if there isn't one.
    fn cancel_transfer(&mut self, now: Time, effects: &mut Effects) -> Result<(), Refusal> {
        if self.transfer().is_none() {
            return Err(Refusal::NoChange);
        }

        self.end_transfer(TransferEnd::Recalled, effects);
        self.resume_reconfiguration(now, effects);
        Ok(())
    }

    /// Aborts a transfer that has passed its deadline. Otherwise, an unreachable target would keep
    /// the leader from ever accepting proposals again (thesis, section 3.10).
    pub(super) fn abort_overdue_transfer(&mut self, now: Time, effects: &mut Effects) {
        if self.transfer().is_some_and(|transfer| transfer.deadline <= now) {
            self.end_transfer(TransferEnd::TooLate, effects);
            self.resume_reconfiguration(now, effects);
        }
    }

    /// Ends the transfer in progress, if there is one. The caller must resume any work that the
    /// transfer was blocking, such as leaving a joint configuration.
    pub(super) fn end_transfer(&mut self, why: TransferEnd, effects: &mut Effects) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(transfer) = leader.transfer.take()
        {
            effects.notes.push(Note::TransferEnded { to: transfer.to, why });
        }
    }
}
