//! The tactics for a leader that serves reads without adding them to its log (paper, section 8).

use kvorum_raft::NodeId;

use super::{Cast, KEY, MoveWriter};
use crate::faults::requests::{read, set};

impl MoveWriter<'_> {
    /// Gives a deposed leader a read, followed by acknowledgments that were sent before the read.
    /// They don't prove that it's still the leader.
    pub(super) fn late_acknowledgments(&mut self, cast: &Cast) {
        // Collect acknowledgments from an earlier read or from a plain heartbeat.
        let hold = self.hold_duplicates_from(&cast.voters);
        if self.flip_coin() {
            self.serve(cast.leader, &cast.voters, Vec::from_iter(read(KEY)), 0, hold);
        } else {
            self.send_heartbeats(cast.leader, &cast.voters, 1, hold);
        }
        self.depose_and_release_acks(cast);
    }

    /// Gives a deposed leader a second read while its first is waiting for acknowledgments, and
    /// then delivers those. They must not count toward the second read.
    pub(super) fn second_read(&mut self, cast: &Cast) {
        let hold = self.hold_messages_from(&cast.voters);
        self.serve(cast.leader, &cast.voters, Vec::from_iter(read(KEY)), 1, hold);
        self.depose_and_release_acks(cast);
    }

    /// Lets the rival take over and overwrite the value. The isolated leader then gets a read and
    /// its held acknowledgments. If it responds, the value is stale.
    fn depose_and_release_acks(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        // Restart the voters, because a node that has just heard from its leader may deny its vote.
        self.reboot(voters);
        self.elect(*rival, voters);
        self.write(*rival, voters, 1, None);

        self.serve(*leader, &[], Vec::from_iter(read(KEY)), 0, None);
        self.release(&[*leader]);
        self.send_heartbeats(*leader, &[], 1, None);
    }

    /// Reads from a new leader before it has learned that the latest write is committed.
    pub(super) fn early_read(&mut self, cast: &Cast) {
        let Some(&successor) = cast.voters.first() else { return };
        self.write(cast.leader, &cast.voters, 1, None);

        // These followers lack the write, so they respond to the successor before it can commit
        // anything.
        let followers = cast.outsiders();
        self.reboot(&[&[successor], &followers[..]].concat());
        self.elect(successor, &followers);
        self.read(successor, &followers);
    }

    /// Leaves a read pending at a deposed leader, which is then reelected. It must not respond
    /// before it knows what the leaders in between have committed.
    pub(super) fn surviving_read(&mut self, cast: &Cast) {
        let Some((successor, followers)) = cast.third_candidate() else { return };
        let Cast { leader, rival, voters, .. } = cast;
        self.elect(*rival, voters);
        // Without a heartbeat, only the rival knows that the write is committed.
        self.serve(*rival, voters, Vec::from_iter(set(KEY, self.request_count + 1)), 0, None);
        self.serve(*leader, &[], Vec::from_iter(read(KEY)), 0, None);

        self.elect(successor, &followers);
        self.connect(successor, &followers);

        // The outsiders lack the successor's entry, so they respond to the leader before it can
        // commit anything.
        self.elect(*leader, &cast.outsiders());
        self.send_heartbeats(*leader, &cast.outsiders(), 1, None);
    }

    /// Replaces `leader` without its knowledge, overwrites the value, and reads from `leader`. If
    /// it has miscounted any earlier response as an acknowledgment, it returns a stale value.
    pub(super) fn depose_and_read(&mut self, leader: NodeId, rival: NodeId, voters: &[NodeId]) {
        self.elect(rival, voters);
        self.write(rival, voters, 1, None);
        self.read(leader, &[]);
    }
}
