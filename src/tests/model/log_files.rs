//! Opening a real cluster's log file.

use kvorum_import::is_trace;
use kvorum_raft::NodeId;

use super::paused_after;
use crate::model::features::observed::ObservedEvent;

const SLOW_DISK_LOG: &str =
    include_str!("../../../tests/library/readers/samples/excerpts/slow-disk.log");

#[test]
fn an_etcd_log_plays_from_its_start_and_explains_why_the_leader_changed() {
    let mut world = paused_after(&[], false);
    assert!(is_trace(SLOW_DISK_LOG), "a dropped log has to be recognized");

    let recording = kvorum_import::open(SLOW_DISK_LOG).expect("a readable log");
    world.send(ObservedEvent::Recording(Box::new(recording)));

    let notice = world.state.notice().expect("an introduction").text;
    assert!(
        notice.contains("At 5:00.900, n2 has taken over from n1 by now, in term 8"),
        "{notice}"
    );
    assert!(notice.contains("n1: its disk is slow"), "{notice}");

    // The first leader on screen is the one from before the change.
    assert!(world.state.shown().is_playing());
    let first_leader = (0..1_000).find_map(|_| {
        world.tick();
        world.state.shown().view().summary.leader
    });
    assert_eq!(first_leader, Some(NodeId(1)));
}
