//! Runs each demonstration by following *Try next*, at a quick pace and at a slow one.

use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::demonstrations::{self, StartError};
use crate::director::BeatKind::{
    CaughtUp, Committed, Cut, Discarded, Elected, ElectionRepeated, Follows, GaveUp, Healed,
    MinorityWrite, NoOp, Read, Retry, Returned, Saved, SteppedDown, TermsRising, UnreplicatedWrite,
};
use crate::director::queries::quorum;
use crate::director::{Demonstration, Guidance, Suggestion};
use crate::tests::driver::{apply_and_wait, open_in_new_playground, recorded_commands};

// How long the user waits before clicking each suggestion.
const QUICK: RealTime = RealTime::ZERO;
const SLOW: RealTime = RealTime::from_secs(20);

impl Viewer {
    /// Starts a demonstration, and restarts the clock and the list of beats.
    pub(super) fn start(&mut self, demonstration: Demonstration) {
        self.clock = RealTime::ZERO;
        self.beats.clear();
        demonstrations::start(&mut self.playground, demonstration).unwrap();
        self.observe();
    }

    /// Clicks each suggestion `delay` after it appears, and returns the first word of each label.
    pub(super) fn finish_demonstration(&mut self, delay: RealTime) -> Vec<String> {
        let mut button_verbs = Vec::new();
        while let Some(step) = demonstrations::next_step(&self.playground) {
            assert!(
                self.clock < RealTime::from_secs(300),
                "{button_verbs:?} {}",
                self.transcript()
            );
            if let Guidance::Suggest(Suggestion::Act(label, actions)) = &step {
                self.watch_for(delay);
                let later_step = demonstrations::next_step(&self.playground);
                assert_eq!(later_step.as_ref(), Some(&step), "{}", self.transcript());

                self.playground.apply(Input::Together(actions.clone())).unwrap();
                self.observe();
                button_verbs.extend(label.split(' ').next().map(String::from));
            }
            self.next_frame();
        }

        self.watch_for(SLOW);
        assert_eq!(self.playground.view().summary.violation, None, "{}", self.transcript());
        button_verbs
    }

    /// Asserts that every node stores this value for `city`, and nothing else.
    #[track_caller]
    pub(super) fn assert_city(&self, city: &str) {
        for node in self.playground.view().nodes {
            let expected = [("city".to_string(), city.to_string())];
            assert_eq!(*node.store, expected, "{}", self.transcript());
        }
    }
}

/// Completes the demonstration on many seeds at both paces, and calls `check` after each run. The
/// labels of its suggestions must start with `button_verbs`.
fn complete_on_many_seeds(
    demonstration: Demonstration,
    button_verbs: &[&str],
    check: impl Fn(&Viewer),
) {
    for seed in 0..sweep::size(3, 100) {
        for delay in [QUICK, SLOW] {
            let mut viewer = Viewer::with_city(seed);
            viewer.start(demonstration);
            assert_eq!(viewer.finish_demonstration(delay), button_verbs, "{}", viewer.transcript());
            println!("{}", viewer.transcript());

            check(&viewer);
            let has_off_topic_caption =
                viewer.beat_kinds().iter().any(|kind| [SteppedDown, Retry].contains(kind));
            assert!(!has_off_topic_caption, "{}", viewer.transcript());
            assert_eq!(demonstrations::disabled_extensions(&viewer.playground), Some(vec![]));
            assert_ne!(demonstrations::first_unseen(&viewer.playground), Some(demonstration));
        }
    }
}

#[test]
fn the_two_leaders_demonstration_discards_the_minoritys_write() {
    let button_verbs = ["Set", "Set", "Heal", "Get", "Turn"];
    complete_on_many_seeds(Demonstration::TwoLeaders, &button_verbs, |viewer| {
        viewer.assert_seen_in_order(&[
            Cut,
            MinorityWrite,
            GaveUp,
            Committed,
            Healed,
            Follows,
            Discarded,
            Read,
        ]);
        for phrase in ["doesn't know that yet", "steps down as leader", "replace `city = Rome`"] {
            assert!(viewer.transcript().contains(phrase), "{}", viewer.transcript());
        }

        // Rome went to the old leader, and Lima to the new one.
        viewer.assert_city("Lima");
    });
}

#[test]
fn the_lost_write_demonstration_discards_the_unreplicated_write() {
    complete_on_many_seeds(Demonstration::LostWrite, &["Set", "Bring", "Get"], |viewer| {
        assert_eq!(viewer.beat_kinds()[0], UnreplicatedWrite);
        viewer.assert_seen_in_order(&[Elected, Committed, Returned, Discarded, Read]);
        viewer.assert_seen_in_order(&[GaveUp, Committed]);
        assert!(!viewer.beat_kinds().contains(&Healed), "{}", viewer.transcript());

        // The crashed leader had the only copy of Rome, and its successor committed Lima.
        viewer.assert_city("Lima");
    });
}

#[test]
fn the_rising_terms_demonstration_elects_a_leader_once_a_majority_is_back() {
    complete_on_many_seeds(Demonstration::RisingTerms, &["Bring", "Turn"], |viewer| {
        viewer.assert_seen_in_order(&[TermsRising, Returned, Elected]);
        assert!(viewer.playground.view().summary.term >= 4);
        viewer.assert_city("Oslo");
    });
}

#[test]
fn the_classic_demonstrations_run_back_to_back_for_any_size_and_raft_variant() {
    for (nodes, is_paper) in [(3, false), (4, false), (7, false), (3, true), (5, true)] {
        let mut viewer = Viewer::with_seed(nodes, 42);
        if is_paper {
            viewer.run_command("raft paper");
        }
        viewer.watch_until(Elected);
        viewer.run_command("set city Oslo");
        viewer.watch_until(Saved);

        // The beat that each demonstration builds up to.
        let conclusions = [Discarded, Discarded, Elected];
        for (classic, conclusion) in Demonstration::CLASSICS.into_iter().zip(conclusions) {
            assert_eq!(demonstrations::first_unseen(&viewer.playground), Some(classic));
            viewer.start(classic);
            viewer.finish_demonstration(QUICK);
            viewer.assert_seen_in_order(&[conclusion]);
        }
        assert_eq!(viewer.playground.is_paper(), is_paper);
    }
}

#[test]
fn a_demonstration_survives_a_reload_and_is_undone_in_one_step() {
    for demonstration in Demonstration::CLASSICS {
        let mut viewer = Viewer::with_city(1);
        viewer.start(demonstration);
        viewer.watch_for(RealTime::from_secs(40));
        let step = demonstrations::next_step(&viewer.playground);
        assert!(matches!(step, Some(Guidance::Suggest(_))), "{demonstration:?}");

        // A reload restores the same state and the same suggestion.
        let mut reloaded = open_in_new_playground(viewer.playground.bookmark());
        reloaded.apply(Input::Pause).unwrap();
        assert_eq!(reloaded.digest(), viewer.playground.digest());
        assert_eq!(demonstrations::next_step(&reloaded), step);

        // One undo removes all of the demonstration's actions.
        apply_and_wait(&mut viewer.playground, Input::Undo).unwrap();
        assert_eq!(recorded_commands(&viewer.playground), ["set city Oslo"]);
        assert_eq!(viewer.playground.remark().unwrap().text, "Your last step was undone.");
        assert_eq!(demonstrations::next_step(&viewer.playground), None);
    }
}

#[test]
fn a_demonstration_that_cannot_work_changes_nothing() {
    for (line, error) in [
        ("cut n1 -> n2", StartError::Unavailable),
        ("kill n1 n2", StartError::Unavailable),
        ("hold all", StartError::Unavailable),
        ("rule step-down off", StartError::Unavailable),
        ("disk leader fsync 900ms", StartError::WriteNotStored),
    ] {
        let mut playground = Viewer::with_city(1).playground;
        playground.apply(Input::Console(line.into())).unwrap();
        let before = (recorded_commands(&playground), playground.digest());

        let result = demonstrations::start(&mut playground, Demonstration::LostWrite);
        assert_eq!(result, Err(error), "{line}");
        assert_eq!((recorded_commands(&playground), playground.digest()), before, "{line}");
    }
}

#[test]
fn a_leader_is_not_announced_after_it_has_been_cut_off() {
    for seed in 0..sweep::size(6, 100) {
        let mut viewer = Viewer::with_seed(5, seed);
        while demonstrations::starting_leader(&viewer.playground).is_none() {
            viewer.next_frame();
        }
        let old_leader = viewer.leader();

        // The demonstration cuts off the leader as soon as it has won.
        viewer.start(Demonstration::TwoLeaders);
        viewer.watch_until(Elected);

        let (_, announcement) = viewer.beats.last().unwrap();
        assert_ne!(announcement.node, Some(old_leader), "{}", viewer.transcript());
    }
}

#[test]
fn an_earlier_restart_gets_no_caption_during_the_two_leaders_demonstration() {
    let mut viewer = Viewer::with_city(1);
    let follower = viewer.follower(3);
    viewer.run_command(&format!("kill {follower}"));
    viewer.run_command(&format!("restart {follower}"));

    viewer.start(Demonstration::TwoLeaders);
    viewer.watch_until(Elected);
    viewer.watch_for(SLOW);

    assert!(!viewer.beat_kinds().contains(&CaughtUp), "{}", viewer.transcript());
}

#[test]
fn an_unsafe_rule_counts_as_a_modification_but_a_demonstration_does_not() {
    for demonstration in Demonstration::CLASSICS {
        let mut viewer = Viewer::with_city(1);
        viewer.start(demonstration);
        assert!(!demonstrations::has_other_modifications(&viewer.playground));

        viewer.run_command("rule step-down off");
        assert!(demonstrations::has_other_modifications(&viewer.playground));
    }
}

#[test]
fn a_failed_election_is_not_reported_once_there_is_a_leader() {
    let mut failures_shown = 0;
    for seed in 0..sweep::size(20, 100) {
        let mut viewer = Viewer::with_city(seed);
        viewer.start(Demonstration::TwoLeaders);

        while viewer.clock < SLOW && !viewer.beat_kinds().contains(&Elected) {
            if viewer.beat_kinds().last() == Some(&ElectionRepeated) {
                let leader = quorum::working_leader(viewer.playground.cluster());
                assert!(leader.is_none(), "{}", viewer.transcript());
                failures_shown += 1;
            }
            viewer.next_frame();
        }
    }

    // At least one seed must have had a failed election.
    assert!(failures_shown > 0);
}

#[test]
fn the_suggestion_after_a_second_election_stays_on_screen() {
    for seed in 0..sweep::size(6, 100) {
        // Writing this early postpones the caption about heartbeats until the next election.
        let mut viewer = Viewer::new(seed);
        viewer.watch_until(NoOp);
        viewer.run_command("set city Oslo");
        viewer.watch_until(Saved);
        viewer.run_command(&format!("kill {}", viewer.leader()));
        viewer.watch_until(Elected);

        let mut has_appeared = false;
        while viewer.clock < RealTime::from_secs(30) {
            viewer.next_frame();
            let is_showing = viewer.suggestion().is_some();
            assert!(is_showing || !has_appeared, "{}", viewer.transcript());
            has_appeared = is_showing;
        }
        assert!(has_appeared, "{}", viewer.transcript());
    }
}
