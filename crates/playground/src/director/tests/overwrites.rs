//! The captions for the writes that an old leader has accepted and then loses.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_raft::NodeId;
use test_support::sweep;

use super::Viewer;
use crate::director::BeatKind::{Discarded, Elected, Superseded};
use crate::director::{Demonstration, TICK};

/// Starts *Show two leaders* on a cluster that has committed Oslo, and returns the old leader too.
fn two_leaders(seed: u64) -> (Viewer, NodeId) {
    let mut viewer = Viewer::with_city(seed);
    let old_leader = viewer.leader();
    viewer.start(Demonstration::TwoLeaders);
    viewer.watch_until(Elected);
    viewer.watch_for(RealTime::from_secs(10));
    (viewer, old_leader)
}

/// Writes each city to the old leader without retrying, heals the network, and returns what the
/// caption says after the names of the two nodes that lose those writes.
fn caption_after_losing(cities: &[&str]) -> String {
    let (mut viewer, old_leader) = two_leaders(1);
    viewer.frame = RealTime::from_millis(100);
    for city in cities {
        viewer.run_command(&format!("set city {city} via {old_leader} once"));
        viewer.watch_for(RealTime::from_secs(30));
    }

    viewer.run_command("heal");
    viewer.watch_until(Discarded);
    viewer.caption().split_once(" replace ").unwrap().1.to_string()
}

#[test]
fn two_lost_writes_are_both_named() {
    assert_eq!(
        caption_after_losing(&["Rome", "Oslo"]),
        "entries 3 and 4, `city = Rome` and `city = Oslo`. Neither entry was committed."
    );
}

#[test]
fn three_lost_writes_are_summarized_with_a_count() {
    assert_eq!(
        caption_after_losing(&["Rome", "Lima", "Oslo"]),
        "`city = Rome` in entry 3 and 2 later requests. None was committed."
    );
}

#[test]
fn a_lost_write_is_distinguished_from_an_identical_committed_one() {
    // The cluster committed `city = Oslo` before it was split.
    assert_eq!(
        caption_after_losing(&["Oslo"]),
        "entry 3, which was never committed. The committed `city = Oslo` is a separate write."
    );
}

#[test]
fn any_two_writes_to_the_minority_get_a_true_caption() {
    for seed in 0..sweep::size(12, 200) {
        let mut rng = Rng::new(seed, 0);
        let (mut viewer, old_leader) = two_leaders(seed);
        viewer.frame = TICK;

        // Rome is always lost. The other write may repeat Oslo, and a retry may rescue it.
        let city = rng.pick(&["Oslo", "Lima"]).unwrap();
        let route = rng.pick(&["", "once"]).unwrap();
        let mut lines = [
            format!("set city Rome via {old_leader} once"),
            format!("set city {city} via {old_leader} {route}"),
        ];
        if rng.range(0..=1) == 0 {
            lines.reverse();
        }
        for line in lines {
            viewer.run_command(&line);
            viewer.watch_for(RealTime::from_millis(rng.range(4_000..=20_000)));
        }

        viewer.run_command("heal");
        viewer.watch_until(Discarded);
        assert!(viewer.caption().contains("`city = Rome`"), "{}", viewer.transcript());
        assert!(!viewer.beat_kinds().contains(&Superseded), "{}", viewer.transcript());
    }
}
