//! Differences between two instants and between two nodes.

use expect_test::expect;
use kvorum_raft::NodeId;

use super::*;
use crate::tests::driver::{
    apply_and_wait, real_time_playground, run_command, run_for_millis, seek,
};
use crate::{Input, Playground};

/// A three-node cluster, paused at 600 ms, that has elected a leader.
fn cluster_with_leader() -> Playground {
    let mut playground = real_time_playground(3, 7);
    run_for_millis(&mut playground, 600);
    playground
}

/// Finds the row named `what` for node `id`, and returns the base's value followed by the node's.
fn row<'a>(
    differences: &'a [NodeDifference],
    id: NodeId,
    what: &str,
) -> Option<(&'a str, &'a str)> {
    let node = differences.iter().find(|node| node.id == id)?;
    let row = node.rows.iter().find(|(name, ..)| *name == what)?;
    Some((&row.1, &row.2))
}

#[test]
fn a_write_since_the_pin_shows_up_in_the_log_disk_and_store_of_every_node() {
    let mut playground = cluster_with_leader();
    let leader = playground.view().summary.leader.unwrap();
    playground.apply(Input::Pin(true)).unwrap();
    assert!(playground.pin().unwrap().is_shown);
    assert_eq!(playground.differences(None, DiffBase::Pin), [], "nothing has happened since");

    run_command(&mut playground, "set color blue");
    run_for_millis(&mut playground, 300);
    let since = playground.differences(None, DiffBase::Pin);
    assert_eq!(since.len(), 3, "{since:?}");

    for id in [1, 2, 3].map(NodeId) {
        let log = Some(("ends at 1", "2 (term 1): set color blue"));
        assert_eq!(row(&since, id, "log"), log, "{since:?}");
        assert_eq!(row(&since, id, "commit index"), Some(("1", "2")), "{since:?}");
        assert_eq!(row(&since, id, "applied"), Some(("1", "2")), "{since:?}");
        assert_eq!(row(&since, id, "store"), Some(("empty", "color = blue")), "{since:?}");
        let disk = row(&since, id, "disk").unwrap();
        assert!(disk.0.ends_with("log up to 1") && disk.1.ends_with("log up to 2"), "{disk:?}");

        for same in ["state", "role", "term", "vote", "leader"] {
            assert_eq!(row(&since, id, same), None, "{since:?}");
        }
    }

    // Selecting a node limits the differences to that node.
    let alone = playground.differences(Some(leader), DiffBase::Pin);
    assert_eq!(alone.iter().map(|node| node.id).collect::<Vec<_>>(), [leader]);
}

#[test]
fn an_instant_before_the_pin_can_be_compared_with_it() {
    let mut playground = cluster_with_leader();
    run_command(&mut playground, "set color blue");
    run_for_millis(&mut playground, 300);
    playground.apply(Input::Pin(true)).unwrap();
    let pin = playground.pin().unwrap();

    // Rewind to just before the write.
    seek(&mut playground, 600_000);
    assert!(!playground.pin().unwrap().is_shown);
    let since = playground.differences(None, DiffBase::Pin);
    assert_eq!(row(&since, NodeId(1), "store"), Some(("color = blue", "empty")), "{since:?}");

    // Back at the pin, nothing differs.
    apply_and_wait(&mut playground, Input::Return(pin.spot)).unwrap();
    assert!(playground.pin().unwrap().is_shown);
    assert_eq!(playground.differences(None, DiffBase::Pin), []);
}

#[test]
fn only_keys_that_differ_are_listed() {
    let mut playground = cluster_with_leader();
    for key in ["color", "shape", "size"] {
        run_command(&mut playground, &format!("set {key} old"));
        run_for_millis(&mut playground, 200);
    }
    playground.apply(Input::Pin(true)).unwrap();

    run_command(&mut playground, "set color new");
    run_for_millis(&mut playground, 200);
    run_command(&mut playground, "delete size");
    run_for_millis(&mut playground, 200);

    // `shape` hasn't changed, so it's left out.
    let since = playground.differences(Some(NodeId(1)), DiffBase::Pin);
    let store = Some(("color = old\nsize = old", "color = new\nsize not set"));
    assert_eq!(row(&since, NodeId(1), "store"), store);
}

#[test]
fn killing_or_adding_a_node_changes_its_state_row() {
    let mut playground = cluster_with_leader();
    playground.apply(Input::Pin(true)).unwrap();

    run_command(&mut playground, "kill n1");
    run_command(&mut playground, "add n4");

    let since = playground.differences(None, DiffBase::Pin);
    assert_eq!(row(&since, NodeId(1), "state"), Some(("running", "down")));
    assert_eq!(row(&since, NodeId(4), "state"), Some(("doesn't exist", "running")));

    // n4 has no earlier values to compare with, so that's its only row.
    assert_eq!(since.iter().find(|node| node.id == 4).unwrap().rows.len(), 1, "{since:?}");
}

#[test]
fn a_follower_differs_from_the_leader_in_its_role_but_not_its_log() {
    let playground = cluster_with_leader();
    let leader = playground.view().summary.leader.unwrap();
    let follower = [1, 2, 3].map(NodeId).into_iter().find(|id| *id != leader).unwrap();

    let differences = playground.differences(Some(follower), DiffBase::Node(leader));
    assert_eq!(row(&differences, follower, "role"), Some(("Leader", "Follower")));
    assert_eq!(row(&differences, follower, "log"), None, "{differences:?}");
}

#[test]
fn a_node_does_not_differ_from_itself() {
    let playground = cluster_with_leader();
    let leader = playground.view().summary.leader.unwrap();

    assert_eq!(playground.differences(Some(leader), DiffBase::Node(leader)), []);

    let all = playground.differences(None, DiffBase::Node(leader));
    assert_eq!(all.len(), 2, "only the two followers differ: {all:?}");
}

#[test]
fn every_node_differs_from_a_node_that_does_not_exist() {
    let playground = cluster_with_leader();

    assert_eq!(playground.differences(None, DiffBase::Node(NodeId(9))).len(), 3);
}

#[test]
fn diverged_logs_are_listed_from_the_first_difference_and_truncated() {
    let mut playground = cluster_with_leader();
    let leader = playground.view().summary.leader.unwrap();
    let others: Vec<_> = (1..=3).map(NodeId).filter(|id| *id != leader).collect();

    // The isolated leader appends nine entries, while the others elect a leader for term 2.
    run_command(&mut playground, "rule check-quorum off");
    run_command(&mut playground, &format!("partition {leader} | {} {}", others[0], others[1]));
    for number in 0..9 {
        run_command(&mut playground, &format!("set key{number} lost via {leader}"));
        run_for_millis(&mut playground, 20);
    }
    run_for_millis(&mut playground, 1_000);

    // Both logs start with the same entry, so the lists begin at entry 2.
    let differences = playground.differences(Some(leader), DiffBase::Node(others[0]));
    let (theirs, own) = row(&differences, leader, "log").unwrap();
    expect!["2 (term 2): no-op"].assert_eq(theirs);
    expect![[r#"
        2 (term 1): set key0 lost
        3 (term 1): set key1 lost
        4 (term 1): set key2 lost
        5 (term 1): set key3 lost
        and 23 more"#]]
    .assert_eq(own);
}

#[test]
fn restarting_the_run_clears_the_pin() {
    let mut playground = cluster_with_leader();
    playground.apply(Input::Pin(true)).unwrap();

    playground.apply(Input::Restart { nodes: 3, seed: 8 }).unwrap();
    assert_eq!(playground.pin(), None);
}

#[test]
fn unpinning_clears_the_pin_and_its_differences() {
    let mut playground = cluster_with_leader();
    playground.apply(Input::Pin(true)).unwrap();

    playground.apply(Input::Pin(false)).unwrap();
    assert_eq!((playground.pin(), playground.differences(None, DiffBase::Pin)), (None, Vec::new()));
}
