//! Each verb over many seeds: its beats in order, and the seconds until its point.

use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::director::BeatKind::{
    Campaign, CaughtUp, Changed, Committed, Confirming, Cut, Discarded, Elected, Follows, GaveUp,
    Healed, Heartbeats, Joining, NoMajority, Read, Replicating, Retry, Returned, Saved, Sending,
    Started, Stopped, Stuck, Unanswered,
};

/// Plays a story for each seed. It returns its duration in milliseconds, which must not exceed
/// `max_seconds`.
#[track_caller]
fn for_all_seeds(start: fn(u64) -> Viewer, max_seconds: u128, story: impl Fn(&mut Viewer) -> u128) {
    let mut times = Vec::new();
    for chance in 0..sweep::size(12, 200) {
        let mut viewer = start(chance);
        times.push((story(&mut viewer), viewer.transcript()));
    }
    times.sort();
    let (median, typical) = &times[times.len() / 2];
    let (max, slowest) = &times[times.len() - 1];
    println!("median {median} ms, maximum {max} ms\n{typical}");
    assert!(*max <= 1_000 * max_seconds, "{max} ms: {slowest}");
}

fn kill_leader(viewer: &mut Viewer) -> u128 {
    viewer.act(&format!("kill {}", viewer.leader()));
    viewer.watch_until(Elected)
}

#[test]
fn the_opening_has_one_candidate() {
    for_all_seeds(Viewer::new, 11, |viewer| {
        let elected = viewer.watch_until(Elected);
        viewer.watch_until(Heartbeats);
        let asked = viewer
            .playground
            .sentences(0)
            .filter(|it| it.plain.contains("checks whether it could win"));
        assert_eq!(asked.count(), 1);
        elected
    });
}

#[test]
fn the_first_set_shows_its_commit() {
    for_all_seeds(Viewer::new, 8, |viewer| {
        viewer.watch_until(Heartbeats);
        viewer.act("set city Oslo");
        let saved = viewer.watch_until(Saved);
        viewer.has_seen(&[Sending, Replicating, Committed, Saved]);
        assert!(saved - viewer.watch_until(Committed) >= 2_000, "{}", viewer.transcript());
        saved
    });
}

#[test]
fn a_later_set_is_quick() {
    for_all_seeds(Viewer::with_city, 3, |viewer| {
        viewer.act("set city Rome");
        let saved = viewer.watch_until(Saved);
        assert_eq!(viewer.kinds(), [Replicating, Saved]);
        saved
    });
}

#[test]
fn a_get_is_confirmed_by_a_majority() {
    for_all_seeds(Viewer::with_city, 3, |viewer| {
        viewer.act("get city");
        let read = viewer.watch_until(Read);
        assert_eq!(viewer.kinds(), [Confirming, Read]);
        read
    });
}

#[test]
fn a_delete_is_a_write() {
    for_all_seeds(Viewer::with_city, 3, |viewer| {
        viewer.act("delete city");
        let deleted = viewer.watch_until(Saved);
        assert_eq!(viewer.kinds(), [Replicating, Saved]);
        deleted
    });
}

#[test]
fn a_new_node_catches_up_before_it_votes() {
    for_all_seeds(Viewer::with_city, 7, |viewer| {
        viewer.act("add n6");
        let added = viewer.watch_until(Changed);
        viewer.has_seen(&[Started, Changed]);
        assert!(viewer.kinds().iter().all(|kind| [Started, Joining, Changed].contains(kind)));
        added
    });
}

#[test]
fn a_removal_changes_the_majority() {
    for_all_seeds(Viewer::with_city, 3, |viewer| {
        viewer.act(&format!("remove {}", viewer.follower(1)));
        let removed = viewer.watch_until(Changed);
        assert_eq!(viewer.kinds(), [Replicating, Changed]);
        removed
    });
}

#[test]
fn the_death_of_the_leader_leads_to_an_election() {
    for_all_seeds(Viewer::with_city, 20, |viewer| {
        let elected = kill_leader(viewer);
        viewer.has_seen(&[Stopped, Campaign, Elected]);
        elected
    });
}

#[test]
fn a_request_after_a_failover_is_told_as_a_retry() {
    for_all_seeds(Viewer::with_city, 5, |viewer| {
        // A first telling waits for its reader, which the suggested path tests.
        viewer.playground.director.shown_kinds.extend([Unanswered, Retry]);
        kill_leader(viewer);
        viewer.watch_for(RealTime::from_secs(3));
        viewer.act("set city Rome");
        let saved = viewer.watch_until(Saved);
        assert_eq!(viewer.watch_until(Unanswered), 0);
        viewer.has_seen(&[Unanswered, Retry, Saved]);
        assert!(viewer.last.as_ref().unwrap().text.contains("retry"));
        saved
    });
}

#[test]
fn a_restarted_node_catches_up() {
    for_all_seeds(Viewer::with_city, 7, |viewer| {
        let follower = viewer.follower(1);
        viewer.act(&format!("kill {follower}"));
        assert_eq!(viewer.kinds(), [Stopped]);
        viewer.act("set city Rome");
        viewer.watch_until(Saved);
        viewer.act(&format!("restart {follower}"));
        let caught_up = viewer.watch_until(CaughtUp);
        assert_eq!(viewer.kinds(), [Returned, CaughtUp]);
        caught_up
    });
}

#[test]
fn a_paused_leader_is_replaced_and_learns_of_it() {
    for_all_seeds(Viewer::with_city, 3, |viewer| {
        let old = viewer.leader();
        viewer.act(&format!("pause {old}"));
        viewer.watch_until(Elected);
        viewer.has_seen(&[Stopped, Campaign, Elected]);
        viewer.watch_for(RealTime::from_secs(3));
        viewer.act(&format!("resume {old}"));
        let follows = viewer.watch_until(Follows);
        assert_eq!(viewer.kinds(), [Returned, Follows]);
        follows
    });
}

#[test]
fn a_set_without_a_majority_says_what_would_help_and_ends() {
    for_all_seeds(Viewer::with_city, 15, |viewer| {
        for follower in [1, 2, 3].map(|offset| viewer.follower(offset)) {
            viewer.act(&format!("kill {follower}"));
        }
        viewer.act("set city Rome");
        assert_eq!(viewer.watch_until(Stuck), 0);
        assert!(viewer.last.as_ref().unwrap().text.ends_with("Restart a node."));
        let ended = viewer.watch_until(GaveUp);
        viewer.watch_until(NoMajority);
        assert_eq!(viewer.kinds(), [Stuck, GaveUp, NoMajority]);
        ended
    });
}

#[test]
fn a_heal_discards_the_write_of_the_minority() {
    for_all_seeds(Viewer::with_city, 9, |viewer| {
        let old = viewer.leader();
        viewer.act(&format!("partition {old} {}", viewer.follower(1)));
        assert_eq!(viewer.kinds(), [Cut]);
        viewer.act(&format!("set city Lima via {old}"));
        viewer.watch_until(GaveUp);
        viewer.watch_until(Elected);
        viewer.has_seen(&[Stuck, Elected]);
        assert!(viewer.watch_until(Stuck) <= 3_000);
        viewer.watch_for(RealTime::from_secs(3));
        viewer.act("heal");
        let discarded = viewer.watch_until(Discarded);
        viewer.watch_for(RealTime::from_secs(10));
        assert_eq!(viewer.kinds(), [Healed, Follows, Discarded], "{}", viewer.transcript());
        discarded
    });
}

#[test]
fn a_write_that_was_accepted_by_hand_may_still_be_committed() {
    let mut viewer = Viewer::with_city(1);
    let leader = viewer.leader();
    let lines = ["raft paper", "hold all", &format!("set city Lima via {leader} once")];
    lines.into_iter().for_each(|line| viewer.act(line));
    viewer.act(&format!("partition {leader}"));
    viewer.act("hold elections");
    viewer.playground.apply(Input::Play).unwrap();
    viewer.watch_until(GaveUp);
    assert!(viewer.transcript().contains("may still be committed"), "{}", viewer.transcript());
}
