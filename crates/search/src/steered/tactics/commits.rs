//! The tactics for the rules by which entries are committed and kept (paper, sections 5.3 and 5.4).

use super::{Cast, MoveWriter};
use crate::steered::moves::Move;

impl MoveWriter<'_> {
    /// Recreates Figure 8 of the paper. The leader replicates entries from an earlier term, while
    /// the rival has a newer entry. If the leader commits them, the rival's next election
    /// overwrites committed entries.
    pub(super) fn old_entries(
        &mut self,
        Cast { leader, rival, voters, .. }: &Cast,
        max_backlog: u64,
    ) {
        // If the leader appends a no-op entry, it sends the old entries without the no-op only when
        // they fill a whole message. That takes a long backlog.
        let backlog_range = if self.one_in_three() { max_backlog / 2..=max_backlog } else { 1..=2 };
        let backlog = self.rng.range(backlog_range);
        self.write(*leader, &[], backlog, None);

        self.elect(*rival, voters);
        self.write(*rival, &[], 1, None);

        self.elect(*leader, voters);
        self.send_heartbeats(*leader, voters, 2, None);

        self.elect(*rival, voters);
    }

    /// Makes the leader lose entries that followers have acknowledged, reelects it, and delivers
    /// the old acknowledgments. It must not count them toward its new entries.
    pub(super) fn comeback(&mut self, Cast { leader, rival, voters, bystanders }: &Cast) {
        let count = self.rng.range(2..=4);
        self.write(*leader, bystanders, count, self.hold_duplicates_from(bystanders));

        // The rival overwrites those entries in the leader's log.
        self.elect(*rival, voters);
        self.write(*rival, &[*leader], 1, None);

        // The new entries fall one node short of a majority, unless the old acknowledgments count.
        self.elect(*leader, voters);
        self.write(*leader, voters.get(1..).unwrap_or_default(), count, None);
        self.release(&[*leader]);
    }

    /// Has the rival start an election while it lacks the latest committed entries. It must lose.
    pub(super) fn straggler(&mut self, Cast { leader, rival, voters, bystanders }: &Cast) {
        let count = self.rng.range(1..=2);
        self.write(*leader, voters, count, None);
        if self.one_in_three() {
            self.reboot(voters);
        }

        // The bystanders lack the entries too, so they'll vote for the rival. That makes a majority
        // only if it counts duplicate votes.
        if let Some(hold) = self.hold_duplicates_from(bystanders)
            && !bystanders.is_empty()
        {
            let voters = bystanders.clone();
            self.moves.push(Move::Elect { candidate: *rival, voters, hold: Some(hold) });
            self.release(&[*rival]);
        }
        self.elect(*rival, voters);
    }

    /// Delivers a new leader's first messages again, after its followers have acknowledged later
    /// entries. They must not truncate their logs.
    pub(super) fn late_entries(&mut self, cast: &Cast) {
        let Some((successor, voters)) = cast.third_candidate() else { return };
        let count = self.rng.range(1..=2);
        self.write(cast.leader, &cast.voters, count, None);
        self.elect(successor, &voters);

        // The rival is behind, so it receives entries from two terms.
        let followers = [&[cast.rival], &voters[1..]].concat();
        self.write(successor, &followers, 1, self.hold_duplicates_from(&[successor]));
        self.write(successor, &followers, 1, None);
        self.release(&followers);
    }
}
