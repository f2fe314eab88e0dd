//! Tests for keyframes and reruns. A keyframe drops its *recent past* (the event log and message
//! traces) to save memory, so a seek has to rebuild it.

use kvorum_determinism::time::Duration;
use test_support::sweep;

use super::*;
use crate::tests::driver::{
    advance, apply_and_wait, real_time_playground, run_command, run_for_millis, visible_state,
};
use crate::view::{RoleView, Speed};
use crate::{Input, Playground};

/// A five-node cluster under constant load from five clients.
fn busy_cluster() -> Playground {
    let mut playground = real_time_playground(5, 7);
    run_command(&mut playground, "clients 5 keys 3 writes 50% every 20ms");
    playground
}

#[test]
fn seeking_to_just_after_a_keyframe_restores_the_event_log_and_traces() {
    // Play past several keyframes, and record what's shown along the way.
    let mut playground = busy_cluster();
    apply_and_wait(&mut playground, Input::Play).unwrap();
    let mut stops = Vec::new();
    let mut frame = 0;
    while playground.instant().events < 3 * INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 90);

        // The small sweep stops only in the first quarter of the way to the next keyframe.
        let since_keyframe = playground.instant().events % INITIAL_KEYFRAME_INTERVAL;
        if sweep::is_full() || frame % 5 == 0 && since_keyframe < INITIAL_KEYFRAME_INTERVAL / 4 {
            stops.push(visible_state(&playground));
        }
        frame += 1;
    }

    // The hard case is a stop so soon after a keyframe that a replay from there would be
    // incomplete.
    let is_near = |kept: &Keyframe| {
        let from = kept.playback.instant();
        stops.iter().any(|stop| (from..kept.complete_from).contains(&stop.0))
    };
    assert!(
        playground.history().keyframes[1..3].iter().all(is_near),
        "the test needs stops near a keyframe"
    );

    // Seeking back to each stop shows exactly the same as before.
    for stop in stops.iter().rev() {
        apply_and_wait(&mut playground, Input::Seek(stop.0.at)).unwrap();
        assert!(visible_state(&playground) == *stop, "at {:?}", stop.0);
    }
}

/// On a quieter branch, a replay from the nearest keyframe may never rebuild the whole recent past.
#[test]
fn a_fork_just_after_a_keyframe_keeps_its_event_log_and_traces() {
    let mut playground = busy_cluster();
    apply_and_wait(&mut playground, Input::Speed(Speed::UNBOUNDED)).unwrap();
    apply_and_wait(&mut playground, Input::Play).unwrap();
    while playground.instant().events < 2 * INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 1);
    }

    // Fork a quiet branch, and step past the point where the busy one had rebuilt everything.
    let Keyframe { playback, complete_from, .. } = playground.history().keyframes[1].clone();
    apply_and_wait(&mut playground, Input::Seek(playback.instant().at + Duration::from_millis(1)))
        .unwrap();
    run_command(&mut playground, "clients off");
    while playground.instant() <= complete_from {
        apply_and_wait(&mut playground, Input::Step).unwrap();
    }

    // Stepping back replays from a keyframe, which must not lose anything.
    let before = visible_state(&playground);
    apply_and_wait(&mut playground, Input::Step).unwrap();
    apply_and_wait(&mut playground, Input::StepBack).unwrap();
    assert!(visible_state(&playground) == before, "at {:?}", before.0);
}

#[test]
fn a_keyframe_stores_identical_logs_only_once() {
    let mut playground = busy_cluster();
    while playground.instant().events < INITIAL_KEYFRAME_INTERVAL {
        advance(&mut playground, 90);
    }

    // Logs that share their storage have the same address.
    let kept = &playground.history().keyframes[1].playback;
    let logs = kept.run.cluster().machines().map(|machine| machine.disk().durable().log.entries());
    let mut logs: Vec<_> = logs.map(|entries| (entries.len(), entries.as_ptr())).collect();
    logs.sort_unstable();
    logs.dedup();

    let (shortest_len, _) = logs[0];
    assert!(shortest_len > 0, "{logs:?}");
    assert!(logs.len() < 5, "each of the five nodes has its own copy: {logs:?}");
}

#[test]
fn a_large_cluster_keeps_fewer_keyframes() {
    let peak_keyframe_count = |nodes: u32| {
        let mut playground = real_time_playground(nodes, 7);
        playground.context.run.branches[0].history.keyframe_interval = 16;

        // The interval doubles each time that the keyframes reach their limit. Wait for it twice.
        let mut peak = 0;
        while playground.history().keyframe_interval < 64 {
            advance(&mut playground, 5);
            peak = peak.max(playground.history().keyframes.len());
        }
        peak
    };

    // The limit is 256 keyframes or 4,096 nodes in all, which is 80 keyframes of 51 nodes.
    assert!(peak_keyframe_count(5) > 200);
    assert!(peak_keyframe_count(51) <= 80);
}

/// Without these counts, switching back to the original program wouldn't reproduce the original
/// run.
#[test]
fn a_folded_rerun_keeps_the_original_event_counts_of_its_actions() {
    let mut playground = real_time_playground(3, 7);
    run_for_millis(&mut playground, 500);
    run_command(&mut playground, "kill n1");

    // In the rerun, the action happens five events later.
    let (mut rerun, _, original) = playground.history().for_rerun();
    let mut moved = original.clone();
    moved[0].when.events += 5;
    rerun.add(moved);
    rerun.fold();

    let (_, _, actions) = rerun.for_rerun();
    assert_eq!(actions, original);
}

#[test]
fn a_headless_playground_keeps_no_recent_past_but_reports_the_same_cluster() {
    let mut shown = real_time_playground(5, 1);
    let mut headless = real_time_playground(5, 1);
    headless.run_headless();

    // n1 is frozen while its successor is elected and dies, so only the history can tell.
    for playground in [&mut shown, &mut headless] {
        assert!(playground.drop_history());
        for line in ["timeout n1", "as c1 set a 1", "pause n1"] {
            run_command(playground, line);
            run_for_millis(playground, 500);
        }
        let leader = playground.view().summary.leader.unwrap();
        run_command(playground, &format!("kill {leader}"));
    }

    assert_eq!(headless.sentences(0).count(), 0);
    assert_eq!((headless.digest(), headless.writes()), (shown.digest(), 1));
    assert_eq!(headless.view().nodes[0].role, Some(RoleView::OldLeader));
    assert_eq!(headless.view().nodes, shown.view().nodes);
}
