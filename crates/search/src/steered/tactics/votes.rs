//! The tactics for elections (paper, sections 5.2 and 5.4.1).

use super::builder::replace_first;
use super::{Cast, MoveWriter};
use crate::steered::moves::Move;

impl MoveWriter<'_> {
    /// Has each half of an even-sized cluster hold an election in the same term. A program that
    /// mistakes half of the votes for a majority ends up with two leaders.
    pub(super) fn split_even_cluster(&mut self, Cast { leader, rival, voters, bystanders }: &Cast) {
        self.elect(*leader, &voters[1..]);
        self.elect(*rival, &[&voters[..1], bystanders].concat());
    }

    /// Restarts one candidate's voters, and then has the rival ask them for votes in the same term.
    /// If they didn't save their votes, the term gets a second leader.
    pub(super) fn second_vote(&mut self, cast: &Cast) {
        let Some((candidate, voters)) = cast.third_candidate() else { return };
        self.elect(candidate, &voters);
        self.reboot(&voters);
        self.elect(cast.rival, &voters);
    }

    /// Has another candidate ask for votes in the same term, after the voters have heard from the
    /// winner. This catches a program that forgets its vote when it gets a heartbeat.
    pub(super) fn vote_after_heartbeat(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        // Leave the voters behind, so that they reject the rival's entries. Otherwise, their logs
        // would be too new for them to vote for another candidate.
        self.write(*leader, &[*rival], 1, None);
        self.elect(*rival, voters);
        self.send_heartbeats(*rival, voters, 1, self.hold_messages_from(voters));

        // The old leader missed that election, so it starts its own in the same term.
        self.reboot(&[*leader]);
        self.elect(*leader, voters);
    }

    /// Delivers the votes from a candidate's first election during its second, when they must no
    /// longer count.
    pub(super) fn late_votes(&mut self, cast: &Cast) {
        let Some((candidate, voters)) = cast.third_candidate() else { return };
        let hold = self.hold_messages_from(&voters);
        self.moves.push(Move::Elect { candidate, voters: voters.clone(), hold });

        // While the votes are held, the rival wins and commits a write.
        self.elect(cast.rival, &voters);
        self.write(cast.rival, &voters, 1, None);
        self.elect(candidate, &[]);
        self.release(&[candidate]);
    }

    /// Lets the leader learn of a new term first and vote in it later. It then restarts and gets
    /// another candidate's request. This catches a program that saves its vote only when the term
    /// changes.
    pub(super) fn vote_in_known_term(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        let Some(&first) = voters.first() else { return };

        // Two candidates ask the leader for its vote, but their requests are held back.
        for candidate in [first, *rival] {
            let hold = self.hold_messages_from(&[candidate]);
            self.moves.push(Move::Elect { candidate, voters: vec![*leader], hold });
        }

        // The leader learns the new term from a rejected heartbeat, so it saves the term before it
        // has a vote to save.
        self.send_heartbeats(*leader, &[first], 1, None);
        self.connect(*leader, &[]);

        // Deliver one request before the restart, and the other after it.
        self.moves.push(Move::Release { to: *leader, from: vec![first], is_reversed: false });
        self.reboot(&[*leader]);
        self.release(&[*leader]);
    }

    /// Checks that a bare majority can replace a leader that has become unreachable.
    pub(super) fn lost_leader(&mut self, cast: &Cast) {
        self.read_among(cast.rival, &cast.voters);
    }

    /// Leaves the node with the newest log in the lowest term. Only denied pre-votes can tell it
    /// about the higher term, which it has to learn for the cluster to make progress.
    pub(super) fn outdated_term(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        self.write(*leader, &[], 1, None);
        self.elect(*rival, voters);
        self.reboot(&[*leader]);
        self.read_among(*leader, voters);
    }

    /// Makes the rival depend on the old leader's vote. The rival's log is shorter but ends in a
    /// later term, so a program that goes by length denies the vote.
    pub(super) fn shorter_log(&mut self, Cast { leader, rival, voters, .. }: &Cast) {
        self.write(*leader, &[], 3, None);
        self.elect(*rival, voters);
        self.write(*rival, &[], 1, None);
        self.reboot(&[*leader, *rival]);
        let peers = replace_first(voters, *leader);
        self.read_among(*rival, &peers);
    }
}
