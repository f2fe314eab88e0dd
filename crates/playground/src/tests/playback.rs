//! Playing, pausing, and stepping at different speeds.

use super::*;

#[test]
fn a_new_playground_starts_playing_and_elects_a_leader() {
    let mut playground = Playground::new(5, 3);
    assert!(playground.is_playing());

    play_for_millis(&mut playground, 1_000);

    let view = playground.view();
    assert!(view.summary.leader.is_some());
    assert_eq!((view.summary.quorum, view.summary.members), (3, 5));
    let leaders = view.nodes.iter().filter(|node| node.role == Some(RoleView::Leader));
    assert_eq!(leaders.count(), 1);

    // Every node agrees on the committed data.
    let committed = view.committed.unwrap();
    assert_eq!((committed.lagging, committed.differing), (Vec::new(), Vec::new()));
}

#[test]
fn time_stands_still_while_paused() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Pause).unwrap();

    playground.apply(Input::Advance(RealTime::from_secs(1))).unwrap();

    assert_eq!(playground.now(), Time::ZERO);
}

#[test]
fn a_step_runs_exactly_one_event() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Pause).unwrap();
    // A frame that passes during the pause must not add to the step.
    playground.apply(Input::Advance(RealTime::from_secs(1))).unwrap();

    playground.apply(Input::Step).unwrap();

    assert_eq!(playground.view().clock.events, 1);
    assert!(playground.now() > Time::ZERO);
}

#[test]
fn a_very_long_frame_counts_as_only_100_ms() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();

    // A hidden browser tab can go without a frame for an hour.
    playground.apply(Input::Advance(RealTime::from_secs(3_600))).unwrap();

    assert_eq!(playground.now(), Time::from_micros(100_000));
}

#[test]
fn the_speed_for_playing_a_span_in_a_given_time_is_clamped_to_the_finite_range() {
    let speed_for =
        |cluster_micros, real| Speed::passing(Duration::from_micros(cluster_micros), real);
    let second = RealTime::from_secs(1);

    // Speeds are in thousandths of real time, rounded down.
    assert_eq!(speed_for(1_000_000, second), Speed::new(1_000), "real time");
    assert_eq!(speed_for(30_000_999, RealTime::from_secs(15)), Speed::new(2_000));

    // Extreme ratios are clamped, and never become `Speed::UNBOUNDED`.
    assert_eq!(speed_for(0, second), Speed::SLOWEST);
    for longest in [u64::MAX, u64::from(u32::MAX) * 1_000] {
        assert_eq!(speed_for(longest, second), Speed::FASTEST);
    }
    assert_eq!(speed_for(1, RealTime::ZERO), Speed::FASTEST);
}

#[test]
fn at_unbounded_speed_a_frame_runs_a_fixed_number_of_events_or_skips_idle_time() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();

    // Even the shortest frame runs the full number of events.
    playground.apply(Input::Advance(RealTime::from_micros(1))).unwrap();
    assert_eq!(playground.view().clock.events, u64::from(EVENTS_PER_ADVANCE));

    // Kill every node, and let the remaining events drain.
    for node in 1..=3 {
        run_command(&mut playground, &format!("kill n{node}"));
    }
    for _ in 0..5 {
        advance(&mut playground, 16);
    }

    // With no events left, each millisecond of a frame skips a second.
    let before = playground.now();
    advance(&mut playground, 16);
    assert_eq!(
        playground.now(),
        before + Duration::from_secs(16),
        "nothing happens, and time passes"
    );
}

#[test]
fn slow_speeds_lose_no_time_to_rounding() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::SLOWEST)).unwrap();

    // At 1/1000 of real time, each frame is worth 16.7 microseconds.
    for _ in 0..10 {
        playground.apply(Input::Advance(RealTime::from_micros(16_700))).unwrap();
    }

    assert_eq!(playground.now(), Time::from_micros(167));
}

#[test]
fn the_playback_speed_never_changes_the_run() {
    let mut slow = Playground::new(5, 9);
    let mut fast = Playground::new(5, 9);
    slow.apply(Input::Speed(Speed::new(700))).unwrap();
    fast.apply(Input::Speed(Speed::new(7_000))).unwrap();

    // Both clusters run for 700 ms of cluster time.
    for _ in 0..1_000 {
        advance(&mut slow, 1);
    }
    for _ in 0..100 {
        advance(&mut fast, 1);
    }

    assert_eq!(slow.digest(), fast.digest());
}

#[test]
fn speeds_are_displayed_as_factors() {
    let print = |speed| Speed::new(speed).to_string();

    // Speeds are in thousandths of real time.
    assert_eq!(print(0), "auto");
    assert_eq!(print(1), "1/1000");
    assert_eq!(print(50), "1/20");
    assert_eq!(print(1_000), "1×");
    assert_eq!(print(2_500), "2.5×");
    assert_eq!(print(1_000_000), "1000×");
}
