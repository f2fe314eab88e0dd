//! The tactics for a leader that repairs the logs of its followers (paper, section 5.3).

use super::{Cast, MoveWriter};
use crate::steered::moves::{Move, Senders};

impl MoveWriter<'_> {
    pub(super) fn late_requests(&mut self, cast: &Cast) {
        let Cast { leader, rival, voters, .. } = cast;
        // The leader's indexes and heartbeat counter get higher than they will be in its next term.
        self.write(*leader, voters, 3, None);
        self.heartbeats(*leader, voters, 4, None);
        self.write(*leader, voters, 1, self.hold(Senders::Nodes(vec![*leader]), false));
        self.elect(*rival, voters);
        self.elect(*leader, voters);
        self.heartbeats(*leader, &cast.followers(), 2, None);
        self.release(voters);
        self.late_acknowledgments(cast);
    }

    pub(super) fn stale_tail(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        // The old leader can't know that these entries are committed, and they may fill a message.
        let common = self.rng.range(0..=5);
        self.write(*leader, voters, common, self.hold(Senders::Nodes(voters.clone()), false));
        self.write(*leader, &[], 3, None);
        self.elect(*rival, voters);
        let followers = [&[*leader], voters.get(1..).unwrap_or_default()].concat();
        if self.tosses() {
            // The rival takes the response for a confirmation of its later entries.
            self.heartbeats(*rival, &followers, 1, self.hold(Senders::Nodes(vec![*leader]), false));
            self.write(*rival, voters.get(1..).unwrap_or_default(), 1, None);
            self.release(&[*rival]);
        } else {
            self.write(*rival, voters, 2, None);
            self.heartbeats(*rival, &followers, 2, None);
        }
    }

    pub(super) fn restart_after_repair(
        &mut self,
        Cast { leader, rival, voters, bystanders }: &Cast,
    ) {
        let count = self.rng.range(2..=4);
        self.write(*leader, bystanders, count, None);
        self.elect(*rival, voters);
        let followers = [&[*leader], bystanders.as_slice()].concat();
        self.write(*rival, &followers, 1, None);
        self.reboot(&followers);
        let Some(&successor) = voters.first() else { return };
        self.moves.push(Move::ReadAmong { node: successor, peers: followers });
    }
}
