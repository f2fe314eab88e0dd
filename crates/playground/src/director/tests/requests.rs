//! The captions for a request that's still pending after the cluster has changed around it.

use test_support::sweep;

use super::Viewer;
use crate::director::BeatKind::{NoLeader, Saved, Stuck};
use crate::director::Demonstration;

#[test]
fn a_node_that_rejected_a_write_is_not_said_to_lack_a_leader_once_it_wins() {
    let mut explained_count = 0;
    for seed in 0..sweep::size(8, 200) {
        let mut viewer = Viewer::new(seed);
        viewer.watch_until(NoLeader);

        // The write arrives before the first election is over.
        viewer.run_command("set city Oslo");
        viewer.watch_until(Saved);

        let transcript = viewer.transcript();
        assert!(!transcript.contains("doesn't know the leader"), "{transcript}");
        if transcript.contains(&format!("{} wasn't the leader when it was asked", viewer.leader()))
        {
            explained_count += 1;
        }
    }

    // On at least one seed, the node that rejected the write must have gone on to win.
    assert!(explained_count > 0);
}

#[test]
fn a_write_from_before_a_split_is_not_said_to_have_gone_to_one_side() {
    let mut viewer = Viewer::with_city(1);
    let crashed = viewer.leader();

    // The leader crashes with the only copy of Rome, and only then is the network split.
    viewer.start(Demonstration::LostWrite);
    viewer.split_network();

    viewer.run_command(&format!("restart {crashed}"));
    viewer.watch_until(Stuck);

    assert_eq!(
        viewer.caption(),
        "`city = Rome` is on the side with only 2 of 5 nodes, so it can't be committed there."
    );
}
