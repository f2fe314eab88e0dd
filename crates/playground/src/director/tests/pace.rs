//! How long a viewer sees each activity at the automatic speed, in real time.

use std::cell::Cell;

use kvorum_determinism::time::{Duration, Time};

use super::FRAME;
use crate::tests::driver::{apply_and_wait, run_command};
use crate::view::{Speed, TimeScale};
use crate::{Archive, Bookmark, Input, Playground};

fn at_automatic_speed(nodes: u32, seed: u64) -> Playground {
    let mut playground = Playground::new(nodes, seed);
    playground.apply(Input::Speed(Speed::Automatic)).unwrap();
    playground
}

/// Lets real time pass, frame by frame, until `is_done`, for at most a minute. Returns the real
/// time in milliseconds.
fn playback_millis_until(
    playground: &mut Playground,
    is_done: impl Fn(&Playground) -> bool,
) -> u64 {
    let frames = (0..60 * 60).take_while(|_| {
        let should_stop = is_done(playground);
        if !should_stop {
            playground.apply(Input::Advance(FRAME)).unwrap();
        }
        !should_stop
    });
    let frames = u32::try_from(frames.count()).unwrap();
    assert!(is_done(playground), "not seen within a minute");
    u64::try_from((FRAME * frames).as_millis()).unwrap()
}

/// Evaluates `condition` again only after an event, because most frames have none and projecting a
/// view is slow.
fn after_each_event(condition: impl Fn(&Playground) -> bool) -> impl Fn(&Playground) -> bool {
    let checked_events = Cell::new(None);
    let holds = Cell::new(false);
    move |playground| {
        let events = Some(playground.cluster().events());
        if checked_events.replace(events) != events {
            holds.set(condition(playground));
        }
        holds.get()
    }
}

fn has_leader(playground: &Playground) -> bool {
    playground.view().summary.leader.is_some()
}

fn run_command_and_resume(playground: &mut Playground, line: &str) {
    run_command(playground, line);
    playground.apply(Input::Play).unwrap();
}

/// The milliseconds of playback until each milestone of the first election.
#[derive(Debug)]
struct ElectionTimes {
    elected: u64,
    /// When a second node learns that the first entry is committed.
    committed: u64,
}

fn time_first_election(nodes: u32, seed: u64) -> ElectionTimes {
    let mut playground = at_automatic_speed(nodes, seed);
    let elected = playback_millis_until(&mut playground, after_each_event(has_leader));

    let is_committed = |playground: &Playground| {
        playground.view().nodes.iter().filter(|node| node.commit_index > 0).count() > 1
    };
    let committed =
        elected + playback_millis_until(&mut playground, after_each_event(is_committed));
    ElectionTimes { elected, committed }
}

/// The real time that this much cluster time takes, in milliseconds.
fn playback_millis_for(playground: &mut Playground, span: Duration) -> u64 {
    let end = playground.now() + span;
    playback_millis_until(playground, |playground| playground.now() > end)
}

#[test]
fn the_first_election_takes_about_ten_seconds_on_average() {
    for nodes in [3, 5, 9] {
        let runs: Vec<_> = (1..=20).map(|seed| time_first_election(nodes, seed)).collect();

        let elected = runs.iter().map(|run| run.elected).sum::<u64>() / 20;
        assert!((7_000..12_000).contains(&elected), "{nodes} nodes: {elected} ms; {runs:?}");

        let committed = runs.iter().map(|run| run.committed).sum::<u64>() / 20;
        assert!((12_000..18_000).contains(&committed), "{nodes} nodes: {committed} ms; {runs:?}");
    }
}

#[test]
fn playback_slows_down_when_a_leader_is_elected() {
    let mut playground = at_automatic_speed(5, 42);
    playback_millis_until(&mut playground, has_leader);

    let millis = playback_millis_for(&mut playground, Duration::from_millis(6));
    assert!((1_000..3_000).contains(&millis), "6 ms of cluster time took {millis} ms");
}

#[test]
fn playback_slows_down_for_a_request_and_speeds_up_afterward() {
    let mut playground = at_automatic_speed(5, 42);
    playback_millis_until(&mut playground, has_leader);
    playback_millis_for(&mut playground, Duration::from_secs(1));
    let idle_scale = playground.time_scale();

    // Once the write is in a log, playback is more than three times slower.
    run_command_and_resume(&mut playground, "set color green");
    playback_millis_until(&mut playground, |it| {
        it.view().nodes.iter().any(|node| node.log_len > 1)
    });
    playground.apply(Input::Advance(FRAME)).unwrap();
    let request_scale = playground.time_scale();
    assert!(
        idle_scale.get() > 3 * request_scale.get(),
        "{idle_scale} in silence, {request_scale} for a request"
    );

    let millis = playback_millis_until(&mut playground, |playground| {
        playground.view().request_traces.first().is_some_and(|trace| trace.answer.is_some())
    });
    assert!((2_000..12_000).contains(&millis), "{millis} ms from the request to its answer");

    // Playback speeds up again gradually, within a second or two.
    playback_millis_until(&mut playground, |playground| playground.time_scale() == idle_scale);
}

#[test]
fn the_run_is_the_same_at_the_automatic_speed() {
    let mut automatic = at_automatic_speed(5, 11);
    playback_millis_until(&mut automatic, |playground| {
        playground.now() > Time::from_micros(900_000)
    });

    // Run a second cluster past that point in real time, and rewind it to the same instant.
    let mut fixed = Playground::new(5, 11);
    fixed.apply(Input::Speed(Speed::new(1_000))).unwrap();
    while fixed.now() <= automatic.now() {
        fixed.apply(Input::Advance(FRAME)).unwrap();
    }
    apply_and_wait(&mut fixed, Input::Seek(automatic.now())).unwrap();

    assert_eq!(fixed.digest(), automatic.digest());
}

#[test]
fn an_election_on_a_slow_network_takes_about_as_long_to_watch_as_usual() {
    let mut playground = at_automatic_speed(3, 5);
    run_command_and_resume(&mut playground, "network latency 200ms");
    run_command_and_resume(&mut playground, "timing election 2s..4s heartbeat 500ms");

    let elected = playback_millis_until(&mut playground, has_leader);
    assert!((4_000..20_000).contains(&elected), "{elected} ms");
}

#[test]
fn a_busy_cluster_plays_at_a_moderate_speed() {
    let mut playground = at_automatic_speed(5, 42);
    run_command_and_resume(&mut playground, "clients 5 keys 3 writes 50% every 20ms");
    playback_millis_until(&mut playground, has_leader);

    let millis = playback_millis_for(&mut playground, Duration::from_millis(200));
    assert!((2_000..9_000).contains(&millis), "{millis} ms for 200 ms of a busy cluster");
}

#[test]
fn choosing_a_fixed_speed_takes_effect_immediately() {
    let mut playground = at_automatic_speed(3, 5);
    playground.apply(Input::Advance(FRAME)).unwrap();
    assert_ne!(playground.time_scale(), TimeScale::new(1_000));

    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    assert_eq!(
        (playground.speed(), playground.time_scale()),
        (Speed::new(1_000), TimeScale::new(1_000))
    );

    // In real time, the next frame advances the cluster by exactly its own length.
    let before = playground.now();
    playground.apply(Input::Advance(FRAME)).unwrap();
    assert_eq!(playground.now().since(before), Duration::from_micros(16_667));
}

#[test]
fn links_and_stored_runs_keep_the_automatic_speed() {
    let playground = at_automatic_speed(3, 5);

    let bookmark = playground.bookmark();
    let parsed = Bookmark::parse(&bookmark.to_fragment()).unwrap();
    assert_eq!(parsed.speed, Speed::Automatic);

    let stored = playground.archive().to_string();
    assert!(stored.contains("#: speed 0 "), "earlier versions read this number: {stored}");
    assert_eq!(Archive::parse(&stored).unwrap().speed, Speed::Automatic);
}
