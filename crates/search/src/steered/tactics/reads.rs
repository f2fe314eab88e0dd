//! The tactics for a leader that answers reads without an entry (paper, section 8).

use kvorum_raft::NodeId;

use super::{Cast, KEY, MoveWriter};
use crate::faults::requests::{read, set};

impl MoveWriter<'_> {
    pub(super) fn late_acknowledgments(&mut self, cast: &Cast) {
        // An earlier read leaves acknowledgments behind that the next one must not count.
        let hold = self.duplicates_of(&cast.voters);
        if self.tosses() {
            self.serve(cast.leader, &cast.voters, Vec::from_iter(read(KEY)), 0, hold);
        } else {
            self.heartbeats(cast.leader, &cast.voters, 1, hold);
        }
        self.read_with_held_acknowledgments(cast);
    }

    pub(super) fn second_read(&mut self, cast: &Cast) {
        let hold = self.messages_of(&cast.voters);
        self.serve(cast.leader, &cast.voters, Vec::from_iter(read(KEY)), 1, hold);
        self.read_with_held_acknowledgments(cast);
    }

    fn read_with_held_acknowledgments(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        // A voter that has just heard from its leader may refuse to vote, unless it has restarted.
        self.reboot(voters);
        self.elect(*rival, voters);
        self.write(*rival, voters, 1, None);
        self.serve(*leader, &[], Vec::from_iter(read(KEY)), 0, None);
        self.release(&[*leader]);
        self.heartbeats(*leader, &[], 1, None);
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

    pub(super) fn surviving_read(&mut self, cast: &Cast) {
        let Some((followers, successor)) = cast.with_third_candidate() else { return };
        let Cast { leader, rival, voters, .. } = cast;
        self.elect(*rival, voters);
        // Without a heartbeat, only the rival knows that the write is committed.
        self.serve(*rival, voters, Vec::from_iter(set(KEY, self.requests + 1)), 0, None);
        self.serve(*leader, &[], Vec::from_iter(read(KEY)), 0, None);
        self.elect(successor, &followers);
        self.connect(successor, &followers);
        // These lack the successor's entry, so they acknowledge the leader before it can commit
        // anything.
        self.elect(*leader, &cast.outsiders());
        self.heartbeats(*leader, &cast.outsiders(), 1, None);
    }

    /// Deposes a leader behind its back, and asks it for a value. Anything that it has wrongly
    /// counted before now does harm.
    pub(super) fn read_at_deposed(&mut self, leader: NodeId, rival: NodeId, voters: &[NodeId]) {
        self.elect(rival, voters);
        self.write(rival, voters, 1, None);
        self.read(leader, &[]);
    }
}
