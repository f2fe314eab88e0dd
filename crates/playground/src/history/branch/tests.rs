//! The recent past that a keyframe dropped is rebuilt wherever a seek ends.

use kvorum_determinism::time::Duration;
use test_support::sweep;

use super::*;
use crate::tests::driver::{act, advance, go, pass, playing, shown};
use crate::view::Speed;
use crate::{Input, Playground};

fn busy() -> Playground {
    let mut playground = playing(5, 7);
    act(&mut playground, "clients 5 keys 3 writes 50% every 20ms");
    playground
}

#[test]
fn the_recent_past_is_complete_however_near_a_keyframe_is() {
    let mut playground = busy();
    go(&mut playground, Input::Play).unwrap();
    let mut stops = Vec::new();
    while playground.instant().events < 3 * INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 90);
        stops.push(shown(&playground));
    }
    let stops: Vec<_> = sweep::sample(5, stops).collect();
    let is_near = |kept: &Keyframe| {
        let from = kept.playback.instant();
        stops.iter().any(|stop| (from..kept.complete_from).contains(&stop.0))
    };
    assert!(
        playground.history().keyframes[1..3].iter().all(is_near),
        "the test needs stops near a keyframe"
    );
    for stop in stops.iter().rev() {
        go(&mut playground, Input::Seek(stop.0.at)).unwrap();
        assert!(shown(&playground) == *stop, "at {:?}", stop.0);
    }
}

/// On a quieter branch, a replay from the nearest keyframe may never rebuild the whole recent past.
#[test]
fn a_branch_that_begins_near_a_keyframe_remembers_its_past() {
    let mut playground = busy();
    go(&mut playground, Input::Speed(Speed::UNBOUNDED)).unwrap();
    go(&mut playground, Input::Play).unwrap();
    while playground.instant().events < 2 * INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 1);
    }
    let Keyframe { playback, complete_from, .. } = playground.history().keyframes[1].clone();
    go(&mut playground, Input::Seek(playback.instant().at + Duration::from_millis(1))).unwrap();
    act(&mut playground, "clients off");
    while playground.instant() <= complete_from {
        go(&mut playground, Input::Step).unwrap();
    }
    let before = shown(&playground);
    go(&mut playground, Input::Step).unwrap();
    go(&mut playground, Input::StepBack).unwrap();
    assert!(shown(&playground) == before, "at {:?}", before.0);
}

#[test]
fn equal_logs_of_a_keyframe_are_kept_once() {
    let mut playground = busy();
    while playground.instant().events < INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 90);
    }
    let kept = &playground.history().keyframes[1].playback;
    let logs = kept.run.cluster().servers().map(|server| server.disk().durable().log.entries());
    let mut logs: Vec<_> = logs.map(|entries| (entries.len(), entries.as_ptr())).collect();
    logs.sort_unstable();
    logs.dedup();
    assert!(logs[0].0 > 0 && logs.len() < 5, "{logs:?}");
}

#[test]
fn fewer_keyframes_are_kept_of_a_large_cluster() {
    let kept = |nodes: u32| {
        let mut playground = playing(nodes, 7);
        playground.context.run.branches[0].history.keyframe_interval = 16;
        let (mut max, mut distance) = (0, 16);
        while distance < 64 {
            advance(&mut playground, 5);
            max = max.max(playground.history().keyframes.len());
            distance = playground.history().keyframe_interval;
        }
        max
    };
    assert!(kept(5) > 200);
    assert!(kept(51) <= 80);
}

/// Without them, the original program would not give the original run again.
#[test]
fn a_folded_rerun_keeps_the_original_event_counts_of_its_actions() {
    let mut playground = playing(3, 7);
    pass(&mut playground, 500);
    act(&mut playground, "kill n1");
    let (mut rerun, _, original) = playground.history().for_rerun();
    let mut moved = original.clone();
    moved[0].when.events += 5;
    rerun.add(moved);
    rerun.fold();
    assert_eq!(rerun.for_rerun().2, original);
}
