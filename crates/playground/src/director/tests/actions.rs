//! The captions for each basic action, and how long the user waits for its result.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::director::BeatKind::{
    Campaign, CaughtUp, Changed, Committed, Confirming, Cut, Discarded, Elected, Follows, GaveUp,
    Healed, Heartbeats, Joining, NoMajority, Read, Replicating, Retry, Returned, Saved, Sending,
    Started, Stopped, Stuck, Unanswered,
};

/// Runs `scenario` on many seeds. It returns how many milliseconds of playback the user waited for
/// the result, which must never exceed `limit`.
#[track_caller]
fn assert_result_within(
    limit: RealTime,
    setup: fn(u64) -> Viewer,
    scenario: impl Fn(&mut Viewer) -> u128,
) {
    let mut times = Vec::new();
    for chance in 0..sweep::size(12, 200) {
        let mut viewer = setup(chance);
        times.push((scenario(&mut viewer), viewer.transcript()));
    }

    times.sort();
    let (median, typical) = &times[times.len() / 2];
    let (max, slowest) = &times[times.len() - 1];
    println!("median {median} ms, maximum {max} ms\n{typical}");
    assert!(*max <= limit.as_millis(), "{max} ms: {slowest}");
}

/// Kills the leader, and returns the milliseconds until its successor is announced.
fn fail_over(viewer: &mut Viewer) -> u128 {
    viewer.run_command(&format!("kill {}", viewer.leader()));
    viewer.watch_until(Elected)
}

#[test]
fn only_one_node_starts_a_pre_vote_in_the_first_election() {
    assert_result_within(RealTime::from_secs(11), Viewer::new, |viewer| {
        let elected = viewer.watch_until(Elected);
        viewer.watch_until(Heartbeats);

        let pre_votes = viewer
            .playground
            .sentences(0)
            .filter(|it| it.plain.contains("checks whether it could win"));
        assert_eq!(pre_votes.count(), 1);
        elected
    });
}

#[test]
fn the_first_write_is_explained_step_by_step() {
    assert_result_within(RealTime::from_secs(8), Viewer::new, |viewer| {
        viewer.watch_until(Heartbeats);

        viewer.run_command("set city Oslo");
        let saved = viewer.watch_until(Saved);

        viewer.assert_seen_in_order(&[Sending, Replicating, Committed, Saved]);
        // The user gets at least two seconds to read about the commit.
        assert!(saved - viewer.watch_until(Committed) >= 2_000, "{}", viewer.transcript());
        saved
    });
}

#[test]
fn a_later_write_gets_only_two_captions() {
    assert_result_within(RealTime::from_secs(3), Viewer::with_city, |viewer| {
        viewer.run_command("set city Rome");
        let saved = viewer.watch_until(Saved);

        assert_eq!(viewer.beat_kinds(), [Replicating, Saved]);
        saved
    });
}

#[test]
fn a_read_is_shown_being_confirmed_and_then_answered() {
    assert_result_within(RealTime::from_secs(3), Viewer::with_city, |viewer| {
        viewer.run_command("get city");
        let read = viewer.watch_until(Read);

        assert_eq!(viewer.beat_kinds(), [Confirming, Read]);
        read
    });
}

#[test]
fn a_delete_gets_the_same_captions_as_a_write() {
    assert_result_within(RealTime::from_secs(3), Viewer::with_city, |viewer| {
        viewer.run_command("delete city");
        let deleted = viewer.watch_until(Saved);

        assert_eq!(viewer.beat_kinds(), [Replicating, Saved]);
        deleted
    });
}

#[test]
fn adding_a_node_gets_only_captions_about_the_membership_change() {
    assert_result_within(RealTime::from_secs(7), Viewer::with_city, |viewer| {
        viewer.run_command("add n6");
        let added = viewer.watch_until(Changed);

        viewer.assert_seen_in_order(&[Started, Changed]);
        assert!(viewer.beat_kinds().iter().all(|kind| [Started, Joining, Changed].contains(kind)));
        added
    });
}

#[test]
fn removing_a_follower_is_shown_as_a_replicated_membership_change() {
    assert_result_within(RealTime::from_secs(3), Viewer::with_city, |viewer| {
        viewer.run_command(&format!("remove {}", viewer.follower(1)));
        let removed = viewer.watch_until(Changed);

        assert_eq!(viewer.beat_kinds(), [Replicating, Changed]);
        removed
    });
}

#[test]
fn killing_the_leader_is_followed_by_captions_about_an_election() {
    assert_result_within(RealTime::from_secs(20), Viewer::with_city, |viewer| {
        let elected = fail_over(viewer);

        viewer.assert_seen_in_order(&[Stopped, Campaign, Elected]);
        elected
    });
}

#[test]
fn a_write_after_a_failover_is_described_as_a_retry() {
    assert_result_within(RealTime::from_secs(5), Viewer::with_city, |viewer| {
        // The first caption of each kind stays longer, so mark these as already shown.
        viewer.playground.director.shown_kinds.extend([Unanswered, Retry]);
        fail_over(viewer);
        viewer.watch_for(RealTime::from_secs(3));

        // The client still sends its first attempt to the dead leader.
        viewer.run_command("set city Rome");
        let saved = viewer.watch_until(Saved);

        assert_eq!(viewer.watch_until(Unanswered), 0);
        viewer.assert_seen_in_order(&[Unanswered, Retry, Saved]);
        assert!(viewer.last_beat.as_ref().unwrap().text.contains("retry"));
        saved
    });
}

#[test]
fn a_restarted_node_is_shown_catching_up() {
    assert_result_within(RealTime::from_secs(7), Viewer::with_city, |viewer| {
        let follower = viewer.follower(1);
        viewer.run_command(&format!("kill {follower}"));
        assert_eq!(viewer.beat_kinds(), [Stopped]);

        // The follower misses this write.
        viewer.run_command("set city Rome");
        viewer.watch_until(Saved);

        viewer.run_command(&format!("restart {follower}"));
        let caught_up = viewer.watch_until(CaughtUp);
        assert_eq!(viewer.beat_kinds(), [Returned, CaughtUp]);
        caught_up
    });
}

#[test]
fn a_paused_leader_is_shown_following_its_successor_once_it_resumes() {
    assert_result_within(RealTime::from_secs(3), Viewer::with_city, |viewer| {
        let old_leader = viewer.leader();
        viewer.run_command(&format!("pause {old_leader}"));
        viewer.watch_until(Elected);
        viewer.assert_seen_in_order(&[Stopped, Campaign, Elected]);
        viewer.watch_for(RealTime::from_secs(3));

        viewer.run_command(&format!("resume {old_leader}"));
        let follows = viewer.watch_until(Follows);
        assert_eq!(viewer.beat_kinds(), [Returned, Follows]);
        follows
    });
}

#[test]
fn a_write_without_a_majority_suggests_a_restart_and_then_times_out() {
    assert_result_within(RealTime::from_secs(15), Viewer::with_city, |viewer| {
        for follower in [1, 2, 3].map(|offset| viewer.follower(offset)) {
            viewer.run_command(&format!("kill {follower}"));
        }

        // The advice appears immediately.
        viewer.run_command("set city Rome");
        assert_eq!(viewer.watch_until(Stuck), 0);
        assert!(viewer.last_beat.as_ref().unwrap().text.ends_with("Restart a node."));

        let ended = viewer.watch_until(GaveUp);
        viewer.watch_until(NoMajority);
        assert_eq!(viewer.beat_kinds(), [Stuck, GaveUp, NoMajority]);
        ended
    });
}

#[test]
fn healing_a_partition_shows_the_minoritys_write_being_discarded() {
    assert_result_within(RealTime::from_secs(9), Viewer::with_city, |viewer| {
        let old_leader = viewer.leader();
        viewer.run_command(&format!("partition {old_leader} {}", viewer.follower(1)));
        assert_eq!(viewer.beat_kinds(), [Cut]);

        // The write is stuck on the old leader, while the majority elects a new one.
        viewer.run_command(&format!("set city Lima via {old_leader}"));
        viewer.watch_until(GaveUp);
        viewer.watch_until(Elected);
        viewer.assert_seen_in_order(&[Stuck, Elected]);
        assert!(viewer.watch_until(Stuck) <= 3_000);
        viewer.watch_for(RealTime::from_secs(3));

        // After the heal, the old leader follows the new one and drops the write.
        viewer.run_command("heal");
        let discarded = viewer.watch_until(Discarded);
        viewer.watch_for(RealTime::from_secs(10));
        assert_eq!(viewer.beat_kinds(), [Healed, Follows, Discarded], "{}", viewer.transcript());
        discarded
    });
}

#[test]
fn a_timed_out_write_from_manual_mode_is_said_to_have_an_unknown_outcome() {
    let mut viewer = Viewer::with_city(1);
    let leader = viewer.leader();

    // `hold all` turns on manual mode, where the leader accepts the write but can't replicate it.
    viewer.run_command("raft paper");
    viewer.run_command("hold all");
    viewer.run_command(&format!("set city Lima via {leader} once"));

    // Isolate the leader, and let time pass until the client gives up.
    viewer.run_command(&format!("partition {leader}"));
    viewer.run_command("hold elections");
    viewer.playground.apply(Input::Play).unwrap();
    viewer.watch_until(GaveUp);

    expect![[r#"
        seed 1020
          2.2 `city = Lima` is on the side with only 1 of 5 nodes, so it can't be committed there.
          5.5 The nodes that can't hear the leader wait for their election timers to run out.
          8.5 The write `city = Lima` timed out, but it may still be committed later.
    "#]]
    .assert_eq(&viewer.transcript());
}
