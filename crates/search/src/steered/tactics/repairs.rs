//! The tactics for a leader that repairs its followers' logs (paper, section 5.3).
//!
//! A *stale tail* is a series of uncommitted entries at the end of a log, which the new leader
//! doesn't have.

use super::builder::replace_first;
use super::{Cast, MoveWriter};
use crate::steered::moves::Move;

/// The most entries that logs share before a stale tail. Most programs send fewer in one message.
const MAX_COMMON_ENTRIES: u64 = 20;

/// Room for the other entries that are committed along with the shared ones. If the total triggered
/// a snapshot, that would replace the stale tail.
const OTHER_ENTRIES: u64 = 6;

/// Enough entries to trigger a snapshot in a lab's service, which takes one within ten entries.
const MISSED_ENTRIES: u64 = 12;

impl MoveWriter<'_> {
    /// Delivers a leader's requests after it has been reelected. The responses carry its new term,
    /// so it may mistake them for responses to its current requests.
    pub(super) fn late_requests(&mut self, cast: &Cast) {
        let Cast { leader, rival, voters, .. } = cast;

        // Push the leader's indexes and heartbeat counter above where they'll be in its next term.
        self.write(*leader, voters, 3, None);
        self.send_heartbeats(*leader, voters, 4, None);
        self.write(*leader, voters, 1, self.hold_messages_from(&[*leader]));

        self.elect(*rival, voters);
        self.elect(*leader, voters);
        self.send_heartbeats(*leader, &cast.followers(), 2, None);
        self.release(voters);
        self.late_acknowledgments(cast);
    }

    /// Sends a follower with a stale tail only entries that it already has. Neither node may treat
    /// the tail as if it matched the new leader's log.
    pub(super) fn stale_tail(&mut self, cast: &Cast) {
        let Cast { leader, rival, voters, .. } = cast;
        let common_count = if self.flip_coin() { 0 } else { self.rng.range(1..=5) };
        self.diverge(cast, common_count);

        let followers = replace_first(voters, *leader);
        if self.flip_coin() {
            // The rival may take the held response as an acknowledgment of its later entries.
            self.send_heartbeats(*rival, &followers, 1, self.hold_messages_from(&[*leader]));
            self.write(*rival, voters.get(1..).unwrap_or_default(), 1, None);
            self.release(&[*rival]);
        } else {
            // The old leader may apply the rival's commit index to its stale tail.
            self.write(*rival, voters, 2, None);
            self.send_heartbeats(*rival, &followers, 2, None);
        }
    }

    /// Sends a follower a full message that ends before its stale tail, with a commit index that
    /// reaches into the tail. The follower must not commit the stale entries.
    pub(super) fn full_message(&mut self, cast: &Cast) {
        let Cast { leader, rival, voters, .. } = cast;
        let Some(&successor) = voters.first() else { return };

        let interval = self.subject.source.layout().snapshot_interval;
        let common_count =
            interval.map_or(MAX_COMMON_ENTRIES, |interval| interval.saturating_sub(OTHER_ENTRIES));
        self.diverge(cast, common_count.min(MAX_COMMON_ENTRIES));
        self.write(*rival, voters, 1, None);

        // The successor starts at an entry that the old leader lacks, so it backs up past the point
        // where their logs diverge.
        self.elect(successor, &replace_first(voters, *rival));
        self.send_heartbeats(successor, &replace_first(voters, *leader), 2, None);
    }

    /// Brings a follower back after it has missed more entries than a lab keeps between snapshots.
    pub(super) fn long_absence(&mut self, cast: &Cast) {
        self.write(cast.leader, &cast.voters, MISSED_ENTRIES, None);
        self.moves.push(Move::ReadBack);
    }

    /// Sends a restarted follower entries that end just before its stale tail. The tail often
    /// starts near `index`, where the program has already committed an entry by mistake.
    pub(super) fn tail_after_restart(&mut self, cast: &Cast, index: u64) {
        let Cast { leader, rival, voters, .. } = cast;
        let Some(&successor) = voters.first() else { return };

        // Choose how many entries precede the tail, without exceeding the snapshot interval.
        let interval = self.subject.source.layout().snapshot_interval;
        let max_prefix = interval.unwrap_or(MAX_COMMON_ENTRIES).clamp(1, MAX_COMMON_ENTRIES);
        let prefix_length = if self.flip_coin() {
            (index - 1) % max_prefix
        } else {
            self.rng.range(1..=max_prefix)
        };

        // The logs already contain one write, and perhaps a no-op entry.
        let common_count = prefix_length.saturating_sub(self.rng.range(1..=2));
        self.write(*leader, &cast.followers(), common_count, None);
        self.write(*leader, &[], 2, None);

        self.elect(*rival, voters);
        // Sometimes skip the write, because a no-op entry may be all that fits before a snapshot.
        let count = self.rng.range(0..=1);
        self.write(*rival, voters, count, None);

        self.elect(successor, &replace_first(voters, *rival));
        self.reboot(&[*leader]);
        self.send_heartbeats(successor, &[*leader], 2, None);
    }

    /// Restarts followers right after the rival has overwritten their entries, and then relies on
    /// them. This catches a program that doesn't save the repaired log.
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
        self.read_among(successor, &followers);
    }

    /// Gives the leader a stale tail and elects the rival. Before that, all nodes get
    /// `common_count` entries, or as many as fit in one message, but the leader doesn't learn that
    /// they did.
    fn diverge(&mut self, cast: &Cast, common_count: u64) {
        let followers = cast.followers();
        self.write(cast.leader, &[], common_count, None);
        self.send_heartbeats(cast.leader, &followers, 1, self.hold_messages_from(&followers));
        self.write(cast.leader, &[], 3, None);
        self.elect(cast.rival, &cast.voters);
    }
}
