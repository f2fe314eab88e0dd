//! The tactics for a leader that answers reads without an entry (paper, section 8).

use super::{Cast, KEY, MoveWriter};
use crate::requests::read;

impl MoveWriter<'_> {
    pub(super) fn late_acknowledgments(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        // An earlier read leaves acknowledgments behind that the next one must not count.
        let requests = Vec::from_iter(read(KEY).filter(|_| self.tosses()));
        let heartbeats = u64::from(requests.is_empty());
        self.serve(*leader, voters, requests, heartbeats, self.duplicates_of(voters));
        // A voter that has just heard from its leader may refuse to vote, unless it has restarted.
        self.reboot(voters);
        self.elect(*rival, voters);
        self.write(*rival, voters, 1, None);
        self.serve(*leader, &[], Vec::from_iter(read(KEY)), 0, None);
        self.release(&[*leader]);
        self.serve(*leader, &[], Vec::new(), 1, None);
    }

    pub(super) fn early_read(&mut self, cast: &Cast) {
        let Some(&successor) = cast.voters.first() else { return };
        self.write(cast.leader, &cast.voters, 1, None);
        // These lack the write, so they acknowledge the successor before it can commit anything.
        let followers = cast.outsiders();
        self.reboot(&[&[successor], &followers[..]].concat());
        self.elect(successor, &followers);
        self.read(successor, &followers);
    }
}
