//! The tour for new users: four acts for the user to perform, each followed by an explanation.
//!
//! An act is done when the cluster shows it, however the user did it: by a button, a card, a key or
//! the console.

use kvorum_playground::view::{AnswerKind, Status, View};
use kvorum_raft::NodeId;

/// An act of the tour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Act {
    pub title: &'static str,
    /// The instruction for the user.
    pub ask: &'static str,
    /// Shown after the user has begun the act, while the cluster is still reacting.
    pub meanwhile: &'static str,
    /// The explanation, shown once the act is done.
    pub answer: &'static str,
}

/// The acts, in their order.
pub const ACTS: [Act; 4] = [
    Act {
        title: "Watch an election",
        ask: "The cluster doesn't have a leader yet. Watch for the first node whose timer runs \
            out. It will ask the others to vote for it.",
        meanwhile: "The cluster doesn't have a leader yet. Watch for the first node whose timer \
            runs out. It will ask the others to vote for it.",
        answer: "A majority of the nodes voted for the same candidate, so it's now the leader. Its \
            first log entry is a no-op, which doesn't change any data.",
    },
    Act {
        title: "Write",
        ask: "Now you're the client. Click “Set” below the cluster to write a value. You can use \
            the suggested key and value or type your own.",
        meanwhile: "Only the leader accepts writes, so any other node will redirect you to it. The \
            leader then sends your write to all of its followers.",
        answer: "Your write is now committed. The leader waited until a majority of the nodes had \
            stored it on disk before replying to you.",
    },
    Act {
        title: "Kill the leader",
        ask: "What happens if the leader crashes? Click “Kill” on its card to find out.",
        meanwhile: "The leader is down, so its heartbeats have stopped. Soon one of the other \
            nodes will time out and start an election.",
        answer: "The cluster has a new leader, and your write is safe. A node that's missing a \
            committed write can't get enough votes to win.",
    },
    Act {
        title: "Partition and heal",
        ask: "All the nodes are running again. Now partition the network by clicking “Split \
            network” or dragging a line between the cards.",
        meanwhile: "Only a side with a majority of the nodes can commit writes. A leader on a \
            smaller side soon steps down. When you're ready, click “Heal.”",
        answer: "The nodes are connected again and can catch up on anything they missed. \
            Committing takes a majority, so the sides never made conflicting changes.",
    },
];

/// A user's progress on the tour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tour {
    act: usize,
    is_done: bool,
    /// The leader when the act began, or the first one after that.
    leader: Option<NodeId>,
    /// The latest request when the act began.
    request: u64,
    /// Whether the user has done the first part of it.
    is_begun: bool,
    /// Whether a node that led was seen to be down.
    is_killed: bool,
    /// Whether the network was seen to be cut.
    is_cut: bool,
}

impl Tour {
    /// Begins the first act.
    pub fn begin(view: &View) -> Self {
        Self::at(0, view)
    }

    fn at(act: usize, view: &View) -> Self {
        let mut tour = Self {
            act,
            is_done: false,
            leader: view.summary.leader,
            request: view.request_traces.first().map_or(0, |request| request.id),
            is_begun: false,
            is_killed: false,
            is_cut: false,
        };
        tour.look(view);
        tour
    }

    /// The act, and its number from 1.
    pub fn act(&self) -> (&'static Act, usize) {
        (&ACTS[self.act], self.act + 1)
    }

    /// Whether the user has done what the act asks for.
    pub fn is_done(&self) -> bool {
        self.is_done
    }

    /// The text to show now.
    pub fn text(&self) -> &'static str {
        let act = &ACTS[self.act];
        match (self.is_done, self.is_begun) {
            (true, _) => act.answer,
            (false, true) => act.meanwhile,
            (false, false) => act.ask,
        }
    }

    /// Whether the user has something to choose now, to begin the act or to go on with it.
    pub fn is_asking(&self) -> bool {
        !self.is_done && (!self.is_begun || self.is_last())
    }

    pub fn is_last(&self) -> bool {
        self.act + 1 == ACTS.len()
    }

    /// Goes on to the next act; `None` after the last.
    pub fn next(&self, view: &View) -> Option<Self> {
        (!self.is_last()).then(|| Self::at(self.act + 1, view))
    }

    /// Goes back to the act before; the first begins again.
    pub fn back(&self, view: &View) -> Self {
        Self::at(self.act.saturating_sub(1), view)
    }

    /// Checks whether the act is done. Once done, it stays done.
    pub fn look(&mut self, view: &View) {
        let leader = view.summary.leader;
        self.leader = self.leader.or(leader);
        let (is_begun, is_done) = match self.act {
            0 => (false, leader.is_some()),
            1 => {
                let new = view
                    .request_traces
                    .iter()
                    .filter(|request| request.id > self.request && request.is_write());
                let mut answers = new.map(|write| write.answer.as_ref());
                let is_pending = answers.clone().any(|answer| answer.is_none());
                (
                    is_pending,
                    answers.any(|answer| {
                        answer.is_some_and(|answer| answer.kind == AnswerKind::Success)
                    }),
                )
            }
            2 => {
                let is_down =
                    |id| view.nodes.iter().any(|node| node.id == id && node.status == Status::Down);
                self.is_killed |= self.leader.is_some_and(is_down);
                (self.is_killed, self.is_killed && leader.is_some() && leader != self.leader)
            }
            _ => {
                self.is_cut |= !view.cuts.is_empty();
                (!view.cuts.is_empty(), self.is_cut && view.cuts.is_empty() && leader.is_some())
            }
        };
        self.is_begun = is_begun;
        self.is_done |= is_done;
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::time::RealTime;
    use kvorum_playground::{Input, Playground};

    use super::{ACTS, Tour};
    use crate::tests::{in_real_time, type_line};

    /// Plays 20 seconds of cluster time, and updates the tour as it goes.
    fn plays(playground: &mut Playground, tour: &mut Tour) -> bool {
        playground.apply(Input::Play).unwrap();
        for _ in 0..2_000 {
            playground.apply(Input::Advance(RealTime::from_millis(10))).unwrap();
            tour.look(&playground.view());
        }
        tour.is_done()
    }

    #[test]
    fn each_act_is_done_by_what_it_asks_for_and_by_nothing_else() {
        let mut playground = in_real_time(5, 42);
        let mut tour = Tour::begin(&playground.view());
        assert!(!tour.is_done(), "nobody leads at the beginning");
        // The third act kills the leader, which is not known in advance.
        let doings: [&[&str]; 4] =
            [&[], &["set color green"], &[], &["partition n1 n2 | n3 n4 n5", "heal"]];
        for (number, lines) in (1..).zip(doings) {
            assert_eq!(tour.act().1, number);
            if number > 1 {
                assert!(!plays(&mut playground, &mut tour), "act {number} is done by nothing");
            }
            if number == 3 {
                let leader = playground.view().summary.leader.unwrap();
                type_line(&mut playground, &format!("kill {leader}"));
            } else {
                for line in lines {
                    type_line(&mut playground, line);
                    plays(&mut playground, &mut tour);
                }
            }
            assert!(plays(&mut playground, &mut tour), "act {number}");
            assert_eq!(tour.next(&playground.view()).is_none(), number == ACTS.len());
            tour = tour.next(&playground.view()).unwrap_or(tour);
        }
    }

    #[test]
    fn a_write_before_the_act_and_a_failed_one_are_not_taken_for_it() {
        let mut playground = in_real_time(3, 1);
        let mut tour = Tour::begin(&playground.view());
        type_line(&mut playground, "set color green");
        assert!(plays(&mut playground, &mut tour));
        let mut tour = tour.next(&playground.view()).unwrap();
        assert!(!plays(&mut playground, &mut tour), "that was before");
        type_line(&mut playground, "get nothing");
        assert!(!plays(&mut playground, &mut tour), "there is no such key");
        type_line(&mut playground, "get color");
        assert!(!plays(&mut playground, &mut tour), "a read writes nothing");
        type_line(&mut playground, "set color blue");
        assert!(plays(&mut playground, &mut tour));
    }
}
