//! A run that has reached a limit can still be saved, shared, and reopened. Anything that would
//! exceed the limit is rejected.

use expect_test::expect;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_script::recording::{LIMITS, Limits};
use kvorum_sim::cluster::Action;
use test_support::sweep;

use super::*;
use crate::formats::{Archive, Bookmark};
use crate::tests::driver::{
    apply_and_wait, open_in_new_playground, real_time_playground, run_command, run_for_millis, seek,
};
use crate::view::{Landmark, Speed};
use crate::{Input, Playground, Problem};

/// Creates a three-node playground whose limits are lowered by `change`.
fn with_limits(change: impl Fn(&mut Limits)) -> Playground {
    let mut playground = real_time_playground(3, 7);
    change(&mut playground.context.run.branches[0].history.limits);
    playground
}

/// Asserts that the run reopens in the same state, both from its text and from its link.
fn assert_reopens(playground: &Playground) {
    let (archive, bookmark) = (playground.archive(), playground.bookmark());
    assert_eq!(Archive::parse(&archive.to_string()), Ok(archive.clone()));
    assert_eq!(Bookmark::parse(&bookmark.to_fragment()), Ok(bookmark.clone()));

    for archive in [archive, bookmark.into()] {
        let other = open_in_new_playground(archive);
        assert_eq!((other.instant(), other.digest()), (playground.instant(), playground.digest()));
    }
}

/// Plays until the playground refuses to continue, and returns the reason.
fn play_until_rejected(playground: &mut Playground) -> Problem {
    playground.apply(Input::Play).unwrap();
    for _ in 0..100_000 {
        if let Err(problem) = playground.apply(Input::Advance(RealTime::from_millis(100))) {
            return problem;
        }
    }
    panic!("the run never reached a limit")
}

#[test]
fn a_branch_lasts_at_most_a_day() {
    let one_day = Time::from_micros(86_400_000_000);

    // With one node at a thousand times real time, the day is over soon.
    let mut playground = real_time_playground(1, 7);
    run_command(&mut playground, "timing heartbeat 1s election 10s..20s");
    playground.apply(Input::Speed(Speed::FASTEST)).unwrap();

    // Playback pauses after exactly one day.
    assert_eq!(play_until_rejected(&mut playground), Problem::Full(Limit::Time));
    assert_eq!(playground.now(), one_day);
    assert!(!playground.is_playing());

    // The run can still be saved and shared.
    let (archive, bookmark) = (playground.archive(), playground.bookmark());
    assert_eq!(Archive::parse(&archive.to_string()), Ok(archive));
    assert_eq!(Bookmark::parse(&bookmark.to_fragment()), Ok(bookmark));

    // Time can't advance any further.
    for input in [Input::Step, Input::Next(Landmark::Violation)] {
        assert_eq!(playground.apply(input), Err(Problem::Full(Limit::Time)));
    }
    assert_eq!(play_until_rejected(&mut playground), Problem::Full(Limit::Time));
    assert_eq!(playground.now(), one_day);

    // Actions, seeking, and replaying the past still work.
    run_command(&mut playground, "heal");
    seek(&mut playground, 1_000_000);
    run_for_millis(&mut playground, 100);
}

#[test]
fn the_time_limit_is_reported_in_hours() {
    expect!["this branch has run for 24 hours of simulated time, which is the most that can be saved or shared; start a new cluster to continue"].assert_eq(&Problem::Full(Limit::Time).to_string());
}

/// Lowers a limit.
type Change = fn(&mut Limits);

#[test]
fn a_run_stops_exactly_at_its_time_or_event_limit_at_any_speed() {
    let time = Time::from_micros(1_234_567);
    let limits: [(Limit, Change); 2] = [
        (Limit::Time, |limits| limits.time = Time::from_micros(1_234_567)),
        (Limit::Events, |limits| limits.events = 321),
    ];

    for (limit, change) in limits {
        for speed in [Speed::new(1_000), Speed::UNBOUNDED, Speed::FASTEST] {
            let mut playground = with_limits(change);
            playground.apply(Input::Speed(speed)).unwrap();

            assert_eq!(play_until_rejected(&mut playground), Problem::Full(limit));
            match limit {
                Limit::Time => assert_eq!(playground.instant().at, time),
                _ => assert_eq!(playground.instant().events, 321),
            }

            for input in [Input::Step, Input::Next(Landmark::Violation)] {
                assert_eq!(apply_and_wait(&mut playground, input), Err(Problem::Full(limit)));
            }

            // An action is still accepted, and the run reopens with it.
            run_command(&mut playground, "kill n1");
            assert_reopens(&playground);
        }
    }
}

#[test]
fn an_action_beyond_the_limit_is_rejected_unless_it_forks_from_the_past() {
    let mut playground = with_limits(|limits| limits.actions = 5);
    for _ in 0..5 {
        run_for_millis(&mut playground, 10);
        run_command(&mut playground, "heal");
    }

    let refused = playground.apply(Input::Act(Action::Heal));
    assert_eq!(refused, Err(Problem::Full(Limit::Actions)));
    assert_reopens(&playground);

    // A fork at 20 ms inherits only the earlier actions, so it has room for more.
    seek(&mut playground, 20_000);
    run_command(&mut playground, "kill n1");
}

#[test]
fn a_branch_with_the_maximum_number_of_actions_reopens() {
    let mut playground = real_time_playground(3, 7);
    for _ in 0..LIMITS.actions {
        playground.apply(Input::Act(Action::Heal)).unwrap();
    }

    assert_eq!(playground.apply(Input::Act(Action::Heal)), Err(Problem::Full(Limit::Actions)));
    assert_reopens(&playground);
}

#[test]
fn a_run_with_the_maximum_number_of_branches_cannot_fork() {
    let mut playground = real_time_playground(1, 7);
    run_for_millis(&mut playground, 2);
    run_command(&mut playground, "heal");
    for number in 1..LIMITS.branches {
        apply_and_wait(&mut playground, Input::Undo).unwrap();
        // Vary the action: repeating the same one would not fork.
        run_command(&mut playground, &format!("disk n1 fsync {number}ms"));
    }
    assert_eq!(playground.view().branches.len(), LIMITS.branches);

    // Both undoing and acting in the past would need another branch.
    let full = Err(Problem::Full(Limit::Branches));
    assert_eq!(playground.apply(Input::Undo), full);
    seek(&mut playground, 1_000);
    let kill = Action::Kill(kvorum_raft::NodeId(1));
    assert_eq!(playground.apply(Input::Act(kill)), full);
    assert_eq!(playground.view().branches.len(), LIMITS.branches);
    assert_reopens(&playground);

    // An action at the end of a branch doesn't fork, so it's accepted.
    apply_and_wait(&mut playground, Input::SeekEnd).unwrap();
    run_command(&mut playground, "kill n1");
    assert_reopens(&playground);
}

#[test]
fn the_saved_size_of_a_branch_and_of_a_run_is_limited() {
    let branch_bytes = sweep::size(LIMITS.branch_bytes / 10, LIMITS.branch_bytes);
    let mut playground = with_limits(|limits| limits.branch_bytes = branch_bytes);

    // Write large values until the branch is full. Escapes and two-byte characters make their saved
    // size differ from their length.
    let value = r"\\üü".repeat(branch_bytes / 400);
    let mut writes = 0;
    let full = loop {
        let line = format!("set a {:?}", format!("{writes}{value}"));
        match playground.apply(Input::Console(line)) {
            Ok(()) => writes += 1,
            Err(problem) => break problem,
        }
    };
    assert_eq!(full, Problem::Full(Limit::BranchBytes));

    // The branch got close to the limit, and it still reopens.
    let bytes = playground.archive().to_string().len();
    let is_close = (branch_bytes * 95 / 100 + 1..=branch_bytes).contains(&bytes);
    assert!(writes > 40 && is_close, "{writes} writes, {bytes} bytes");
    assert_reopens(&playground);

    // Undoing creates a fork that repeats most of the text, so it fails if the run has no room...
    playground.context.run.branches[0].history.limits.bytes = branch_bytes;
    assert_eq!(playground.apply(Input::Undo), Err(Problem::Full(Limit::Bytes)));

    // ...and succeeds under the default limits.
    playground.context.run.branches[0].history.limits = LIMITS;
    apply_and_wait(&mut playground, Input::Undo).unwrap();
    assert_reopens(&playground);
}

#[test]
fn a_run_reopens_with_a_long_or_unusual_branch_name() {
    let mut playground = real_time_playground(3, 7);
    let with_line_separators = "é\u{2028}".repeat(90);
    let like_a_file_header = "# Kvorum recording, version 1".to_string();
    let four_byte_characters = "🦀".repeat(41);

    for name in [with_line_separators, like_a_file_header, four_byte_characters] {
        playground.apply(Input::Rename(0, name)).unwrap();
        assert_reopens(&playground);
    }
}

/// An invalid size is clamped to the nearest valid one, and the recording has to use that size too.
#[test]
fn a_run_created_with_an_invalid_cluster_size_reopens() {
    for nodes in [0, 52, u32::MAX] {
        let mut playground = Playground::new(nodes, 7);
        assert_reopens(&playground);

        playground.apply(Input::Restart { nodes, seed: u64::MAX }).unwrap();
        assert_reopens(&playground);
    }
}
