//! The tactics for the responses that clients get (paper, section 8).

use kvorum_determinism::time::Duration;
use kvorum_sim::cluster::FaultKind;

use super::{Cast, KEY, MoveWriter};
use crate::faults::requests::{cas, delete, set};
use crate::steered::moves::{Move, Senders};

/// Long enough for a client that gets no response to retry.
const RETRY_TIME: Duration = Duration::from_millis(600);

/// Long enough for a follower to respond, even if it acts only when its timer expires.
const RESPONSE_TIME: Duration = Duration::from_millis(50);

impl MoveWriter<'_> {
    /// Delivers duplicates of writes after a later write, and then reads the key to check that they
    /// weren't applied twice.
    pub(super) fn repeated_write(&mut self, Cast { leader, voters, .. }: &Cast) {
        // Without followers, the duplicate arrives before the write is committed.
        let followers = if self.flip_coin() { &voters[..] } else { &[] };
        let [first, second, third, last] = [1, 2, 3, 4].map(|offset| self.request_count + offset);

        // Overlapping plain writes may take effect in either order, so use a compare-and-swap to
        // reveal the order, if that's allowed.
        let (repeated, later) = if !self.subject.allows(FaultKind::Ask) {
            (vec![set(KEY, first)], set(KEY, second))
        } else if !followers.is_empty() {
            (vec![delete(KEY), set(KEY, second), cas(KEY, last, third)], set(KEY, last))
        } else if self.flip_coin() {
            (vec![cas(KEY, second, first)], set(KEY, second))
        } else {
            (vec![set(KEY, first)], cas(KEY, first, second))
        };

        let heartbeats = if followers.is_empty() { 0 } else { 1 };
        for request in repeated {
            let hold = self.hold(Senders::Clients, true);
            self.serve(*leader, followers, Vec::from_iter(request), heartbeats, hold);
        }
        self.serve(*leader, followers, Vec::from_iter(later), heartbeats, None);

        self.release(&[*leader]);
        self.send_heartbeats(*leader, voters, 2, None);
        self.read(*leader, voters);
    }

    /// Withholds the response to a write, so that its client retries after a later write. The retry
    /// must get the original result without being applied again.
    pub(super) fn lost_response(&mut self, cast: &Cast) {
        let leader = cast.leader;
        let followers = cast.followers();

        // Prefer a compare-and-swap, because its response reveals which value it found.
        let last_value = self.request_count;
        let request = if self.subject.allows(FaultKind::Ask) {
            cas(KEY, last_value, last_value + 1)
        } else {
            set(KEY, last_value + 1)
        };
        let requests = Vec::from_iter(request);
        self.serve(leader, &followers, requests, 1, self.hold(Senders::RespondingToClients, false));

        self.read(leader, &followers);
        self.write(leader, &followers, 1, None);
        self.moves.push(Move::Wait(RETRY_TIME));
        self.read(leader, &followers);
    }

    /// Reads from a deposed leader after its successor has overwritten the value.
    pub(super) fn stale_read(&mut self, Cast { leader, rival, voters, bystanders }: &Cast) {
        self.elect(*rival, voters);
        self.write(*rival, voters, 1, None);
        self.read(*leader, bystanders);

        // A follower may serve reads too, using an index that it gets from its leader.
        if let Some((&follower, others)) = bystanders.split_first() {
            self.read(follower, &[&[*leader], others].concat());
            self.send_heartbeats(*leader, bystanders, 1, None);
            self.moves.push(Move::Wait(RESPONSE_TIME));
        }
    }

    /// Sends each kind of request to an idle leader, including a compare-and-swap that succeeds and
    /// one that fails, and reads back the results.
    pub(super) fn commands(&mut self, cast: &Cast) {
        let leader = cast.leader;
        let followers = cast.followers();
        self.elect(leader, &followers);
        self.send_heartbeats(leader, &followers, 1, None);
        self.write(leader, &followers, 1, None);

        let written = self.request_count;
        let commands =
            [cas(KEY, written, written + 1), cas(KEY, written, written + 2), delete(KEY)];
        if self.subject.allows(FaultKind::Ask) {
            for command in commands.into_iter().flatten() {
                self.serve(leader, &followers, vec![command], 0, None);
                self.read(leader, &followers);
            }
        }
        self.moves.push(Move::ReadBack);
    }
}
