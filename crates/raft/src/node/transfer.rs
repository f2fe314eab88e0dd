//! Leadership transfer (thesis, section 3.10): the leader brings a follower's log up to date, takes
//! no more proposals meanwhile, and asks it to start an election at once.
//!
//! The leader aborts the transfer if the target has not taken over within an election timeout, if a
//! new transfer names the leader itself, or if the target loses its vote. After sending TimeoutNow,
//! the leader uses no lease in this term, because the target may be elected at any time.

use kvorum_determinism::time::Time;

use super::{Node, Role};
use crate::{Effects, Message, NodeId, Note, Refusal, TransferEnd};

/// A transfer under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Transfer {
    /// The follower that is to become the leader.
    pub to: NodeId,
    /// When the leader gives it up.
    pub deadline: Time,
    /// Whether TimeoutNow was sent.
    pub asked: bool,
}

impl Node {
    /// The transfer under way, if this server leads and there is one.
    pub fn transfer(&self) -> Option<Transfer> {
        match &self.role {
            Role::Leader(leader) => leader.transfer,
            _ => None,
        }
    }

    /// Begins a transfer to `to`. Repeating the current target changes nothing, not even the
    /// deadline. Naming another node, or the leader itself, ends the current transfer.
    pub(super) fn begin_transfer(
        &mut self,
        now: Time,
        to: NodeId,
        effects: &mut Effects,
    ) -> Result<(), Refusal> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        let under_way = self.transfer().map(|transfer| transfer.to);
        if under_way == Some(to) {
            return Ok(());
        }
        if to == self.id {
            if !self.end_transfer(TransferEnd::Recalled, effects) {
                return Err(Refusal::NoChange);
            }
            self.after_commit(now, effects);
            return Ok(());
        }
        // A server that leaves with a joint configuration would have to hand over again at once.
        if !self.config().voters().contains(&to) {
            return Err(Refusal::NotVoter(to));
        }
        self.end_transfer(TransferEnd::Replaced { by: to }, effects);
        let deadline = now + self.settings.election_timeout_max;
        if let Role::Leader(leader) = &mut self.role {
            leader.transfer = Some(Transfer { to, deadline, asked: false });
        }
        effects.notes.push(Note::TransferBegan { to });
        self.send_append(to, false, effects);
        self.go_on_with_transfer(effects);
        Ok(())
    }

    /// Ends the current transfer, and returns whether there was one. The caller must resume work
    /// that waited for it, such as leaving a joint configuration.
    pub(super) fn end_transfer(&mut self, why: TransferEnd, effects: &mut Effects) -> bool {
        let Role::Leader(leader) = &mut self.role else { return false };
        let Some(Transfer { to, .. }) = leader.transfer.take() else { return false };
        effects.notes.push(Note::TransferEnded { to, why });
        true
    }

    /// Asks the follower to start an election, once it has the leader's whole log.
    pub(super) fn go_on_with_transfer(&mut self, effects: &mut Effects) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(transfer) = leader.transfer.as_mut().filter(|transfer| !transfer.asked) else {
            return;
        };
        let to = transfer.to;
        let caught_up = leader
            .followers
            .get(&to)
            .is_some_and(|progress| progress.match_index == self.log.last_index());
        if caught_up {
            transfer.asked = true;
            leader.lease_is_void = true;
            effects.notes.push(Note::AskedToStand { to });
            effects.messages.push(self.envelope(to, Message::TimeoutNow));
        }
    }

    /// Gives up a transfer that takes too long.
    pub(super) fn abort_late_transfer(&mut self, now: Time, effects: &mut Effects) {
        if self.transfer().is_some_and(|transfer| transfer.deadline <= now) {
            self.end_transfer(TransferEnd::TooLate, effects);
            self.after_commit(now, effects);
        }
    }

    /// Starts an election at the leader's request, without waiting for the timer and without
    /// PreVote.
    pub(super) fn on_timeout_now(&mut self, now: Time, effects: &mut Effects) {
        if !self.is_leader() && self.config().is_voter(self.id) {
            self.start_election(now, true, effects);
        }
    }
}
