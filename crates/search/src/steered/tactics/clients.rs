//! The tactics for the answers that clients get (paper, section 8).

use kvorum_determinism::time::Duration;
use kvorum_sim::cluster::FaultKind;

use super::{Cast, KEY, MoveWriter};
use crate::faults::requests::{cas, delete, set};
use crate::steered::moves::{Move, Senders};

/// The time in which a client without an answer has asked again.
const RETRY_TIME: Duration = Duration::from_millis(600);

/// The time in which a follower that acts only on its timer has answered.
const ANSWER_TIME: Duration = Duration::from_millis(50);

impl MoveWriter<'_> {
    pub(super) fn repeated_write(&mut self, Cast { leader, voters, .. }: &Cast) {
        // Without followers, the write is repeated before it is committed.
        let followers = if self.tosses() { &voters[..] } else { &[] };
        let [first, second, third, last] = [1, 2, 3, 4].map(|offset| self.requests + offset);
        // Plain writes that overlap may take effect in either order. A comparison tells the order.
        let (repeated, later) = if !self.subject.allows(FaultKind::Ask) {
            (vec![set(KEY, first)], set(KEY, second))
        } else if !followers.is_empty() {
            (vec![delete(KEY), set(KEY, second), cas(KEY, last, third)], set(KEY, last))
        } else if self.tosses() {
            (vec![cas(KEY, second, first)], set(KEY, second))
        } else {
            (vec![set(KEY, first)], cas(KEY, first, second))
        };
        let heartbeats = u64::from(!followers.is_empty());
        for request in repeated {
            let hold = self.hold(Senders::Clients, true);
            self.serve(*leader, followers, Vec::from_iter(request), heartbeats, hold);
        }
        self.serve(*leader, followers, Vec::from_iter(later), heartbeats, None);
        self.release(&[*leader]);
        self.heartbeats(*leader, voters, 2, None);
        self.read(*leader, voters);
    }

    pub(super) fn lost_answer(&mut self, cast: &Cast) {
        let (leader, followers, next) = (cast.leader, cast.followers(), self.requests + 1);
        // Only the answer to a comparison tells which value it has found.
        let compares = self.subject.allows(FaultKind::Ask);
        let request = if compares { cas(KEY, self.requests, next) } else { set(KEY, next) };
        let requests = Vec::from_iter(request);
        self.serve(leader, &followers, requests, 1, self.hold(Senders::Answering, false));
        self.read(leader, &followers);
        self.write(leader, &followers, 1, None);
        self.moves.push(Move::Wait(RETRY_TIME));
        self.read(leader, &followers);
    }

    pub(super) fn stale_read(&mut self, Cast { leader, rival, voters, bystanders }: &Cast) {
        self.elect(*rival, voters);
        self.write(*rival, voters, 1, None);
        self.read(*leader, bystanders);
        // A follower may answer too, with an index from its leader.
        if let Some((&follower, others)) = bystanders.split_first() {
            self.read(follower, &[&[*leader], others].concat());
            self.heartbeats(*leader, bystanders, 1, None);
            self.moves.push(Move::Wait(ANSWER_TIME));
        }
    }

    pub(super) fn commands(&mut self, cast: &Cast) {
        let (leader, followers) = (cast.leader, cast.followers());
        self.elect(leader, &followers);
        self.heartbeats(leader, &followers, 1, None);
        self.write(leader, &followers, 1, None);
        let written = self.requests;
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
