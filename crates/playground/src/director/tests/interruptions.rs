//! Kills, restarts, and adds nodes at random moments of each demonstration. The viewer checks each
//! caption, and this module checks the header, the cards, and *Try next*.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_raft::Payload;
use kvorum_sim::cluster::{Action, Operation};
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::demonstrations::{next_step, textbook_offer};
use crate::director::{Demonstration, Guidance, Suggestion, TICK};
use crate::view::{EntryText, NodeView, RoleView, Safety, Status, View};

/// The lecturer looks at the screen this often, and may then click something.
const GLANCE_INTERVAL: RealTime = RealTime::from_millis(100);
const GLANCES_PER_LECTURE: u64 = 900;

/// The average number of glances between two interruptions.
const GLANCES_PER_INTERRUPTION: u64 = 120;

/// The average number of glances for which a step is on offer before it's clicked.
const GLANCES_PER_STEP: u64 = 30;

const REGRESSION_SEEDS: [u64; 4] = [46, 84, 96, 196];

/// A demonstration that a simulated lecturer keeps interrupting.
struct Lecture {
    viewer: Viewer,
    rng: Rng,
    /// The latest term in which the header has named a leader.
    latest_led_term: u64,
}

impl Lecture {
    fn run(demonstration: Demonstration, seed: u64) {
        // With one tick per frame, each caption is checked at the very instant that it appears.
        let mut viewer = Viewer { frame: TICK, ..Viewer::with_city(seed) };
        viewer.start(demonstration);
        let mut lecture = Self { viewer, rng: Rng::new(seed, 0), latest_led_term: 0 };

        for _ in 0..GLANCES_PER_LECTURE {
            lecture.viewer.watch_for(GLANCE_INTERVAL);
            lecture.check();

            if lecture.rng.range(0..=GLANCES_PER_INTERRUPTION) == 0 {
                lecture.interrupt();
            } else if lecture.rng.range(0..=GLANCES_PER_STEP) == 0 {
                lecture.take_step();
            }
        }
    }

    /// Kills the leader or any other node, restarts a node, adds one, or sends an ordinary write.
    fn interrupt(&mut self) {
        let view = self.viewer.playground.view();
        let is_down = |node: &&NodeView| node.status == Status::Down;
        let (down, running): (Vec<_>, Vec<_>) = view.nodes.iter().partition(is_down);

        let line = match self.rng.range(0..=6) {
            0 => view.summary.leader.map(|leader| format!("kill {leader}")),
            1 => self.rng.pick(&running).map(|node| format!("kill {}", node.id)),
            2..=4 => self.rng.pick(&down).map(|node| format!("restart {}", node.id)),
            5 => Some(format!("set ask {}", self.viewer.clock.as_millis())),
            _ => {
                self.print_click("Add node");
                return self.viewer.add_node();
            }
        };

        if let Some(line) = line {
            self.print_click(&line);
            self.viewer.playground.apply(Input::Console(line)).unwrap();
            self.viewer.observe();
        }
    }

    fn take_step(&mut self) {
        if let Some((label, actions)) = self.offered_step() {
            self.print_click(&label);
            self.viewer.playground.apply(Input::Together(actions)).unwrap();
            self.viewer.observe();
        }
    }

    /// What *Try next* offers, which is the usual path once the demonstration has been derailed.
    fn offered_step(&self) -> Option<(String, Vec<Action>)> {
        let suggestion = match next_step(&self.viewer.playground) {
            Some(Guidance::Suggest(suggestion)) => suggestion,
            Some(Guidance::Watch) => return None,
            None => self.viewer.suggestion()?,
        };
        let Suggestion::Act(label, actions) = suggestion else { return None };
        Some((label, actions))
    }

    /// Prints a click, so that the output of a failed test shows how to repeat it.
    fn print_click(&self, label: &str) {
        println!("{:5.1} {label}", self.viewer.clock.as_secs_f64());
    }

    fn check(&mut self) {
        let view = self.viewer.playground.view();
        self.assert_that(view.summary.violation.is_none(), "no property is violated");

        self.assert_that(view.summary.term >= self.latest_led_term, "the term doesn't go back");
        let leaders = nodes_with_role(&view, RoleView::Leader);
        let leader_ids: Vec<_> = leaders.iter().map(|leader| leader.id).collect();
        self.assert_that(
            leader_ids == view.summary.leader.as_slice(),
            "the cards agree with the header",
        );
        if view.summary.leader.is_some() {
            self.latest_led_term = view.summary.term;
        }

        for old_leader in nodes_with_role(&view, RoleView::OldLeader) {
            self.check_offers(old_leader);
        }
    }

    fn check_offers(&self, old_leader: &NodeView) {
        let offer = textbook_offer(&self.viewer.playground);
        self.assert_that(
            offer != Some(Demonstration::ReplaySplit),
            "two leaders aren't offered twice",
        );

        let Some((_, actions)) = self.offered_step() else { return };
        let writes_to_old_leader = actions.iter().any(|action| {
            matches!(action, Action::Request { operation: Operation::Write(_), via, .. }
                if *via == Some(old_leader.id))
        });
        let has_doomed_write = old_leader.log.iter().any(|entry| {
            entry.safety != Safety::Committed
                && matches!(entry.what, EntryText::Payload(Payload::Command(_)))
        });
        self.assert_that(
            !(writes_to_old_leader && has_doomed_write),
            "an old leader gets one write",
        );
    }

    #[track_caller]
    fn assert_that(&self, is_true: bool, rule: &str) {
        assert!(is_true, "expected that {rule}: {}", self.viewer.transcript());
    }
}

fn nodes_with_role(view: &View, role: RoleView) -> Vec<&NodeView> {
    view.nodes.iter().filter(|node| node.role == Some(role)).collect()
}

/// Interrupts the demonstration at random, and asserts that the captions, the header, the cards,
/// and the suggestions always agree with the cluster.
fn assert_screen_is_accurate_despite_interruptions(demonstration: Demonstration) {
    for seed in (0..sweep::size(2, 200)).chain(REGRESSION_SEEDS) {
        println!("lecture {seed}");
        Lecture::run(demonstration, seed);
    }
}

#[test]
fn the_two_leaders_demonstration_stays_accurate_under_random_interruptions() {
    assert_screen_is_accurate_despite_interruptions(Demonstration::TwoLeaders);
}

#[test]
fn the_lost_write_demonstration_stays_accurate_under_random_interruptions() {
    assert_screen_is_accurate_despite_interruptions(Demonstration::LostWrite);
}

#[test]
fn the_rising_terms_demonstration_stays_accurate_under_random_interruptions() {
    assert_screen_is_accurate_despite_interruptions(Demonstration::RisingTerms);
}
