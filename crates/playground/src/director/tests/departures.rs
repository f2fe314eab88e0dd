//! Checks the explanations and offers for runs that differ from the usual classroom examples.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::Input;
use crate::demonstrations::{disabled_extensions, textbook_offer};
use crate::director::BeatKind::{
    Changed, Cut, Discarded, Elected, GaveUp, Replicating, RetryAcrossSplit, Saved, SteppedDown,
    Stuck, Superseded, TermsRising,
};
use crate::director::{Demonstration, Extension, Suggestion};
use crate::tests::driver::{apply_and_wait, playground_after_script};

/// Cuts off the leader and one follower, and writes Rome, which succeeds after a retry.
fn split_and_set_rome(seed: u64) -> Viewer {
    let mut viewer = Viewer::with_city(seed);
    viewer.run_command(&format!("partition {} {}", viewer.leader(), viewer.follower(1)));
    viewer.run_command("set city Rome");
    viewer.watch_until(Saved);
    viewer
}

#[test]
fn a_retry_across_a_split_and_its_overwritten_first_attempt_are_explained() {
    for seed in 0..sweep::size(6, 100) {
        let mut viewer = split_and_set_rome(seed);
        println!("{}", viewer.transcript());
        viewer.assert_seen_in_order(&[Stuck, SteppedDown, RetryAcrossSplit, Saved]);

        // The first attempt is entry 3 on the old leader, after the no-op entry and Oslo.
        viewer.run_command("heal");
        viewer.watch_until(Superseded);
        println!("{}", viewer.transcript());
        assert!(viewer.caption().contains("replace entry 3,"), "{}", viewer.transcript());
    }
}

#[test]
fn an_ordinary_split_can_be_replayed_with_two_leaders() {
    let mut viewer = split_and_set_rome(1);
    viewer.watch_for(RealTime::from_secs(20));
    let sides = viewer.playground.view().sides;
    assert_eq!(textbook_offer(&viewer.playground), Some(Demonstration::ReplaySplit));

    viewer.start(Demonstration::ReplaySplit);
    assert_eq!(viewer.playground.view().sides, sides);
    assert_eq!(viewer.playground.remark(), None);
    assert_eq!(textbook_offer(&viewer.playground), None);

    viewer.finish_demonstration(RealTime::ZERO);
    viewer.assert_seen_in_order(&[Cut, Elected, Discarded]);
    viewer.assert_city("Lima");
}

#[test]
fn killing_the_leader_during_a_write_offers_the_lost_write_demonstration() {
    let mut viewer = Viewer::with_city(1);
    let old_leader = viewer.leader();

    viewer.run_command("set city Rome");
    viewer.run_command(&format!("kill {old_leader}"));
    viewer.watch_until(Saved);
    viewer.watch_for(RealTime::from_secs(20));
    assert_eq!(textbook_offer(&viewer.playground), Some(Demonstration::LostWrite));

    // The offer disappears once it's taken, and doesn't come back.
    viewer.start(Demonstration::LostWrite);
    assert_eq!(textbook_offer(&viewer.playground), None);

    viewer.finish_demonstration(RealTime::ZERO);
    viewer.assert_seen_in_order(&[Elected, Discarded]);
    assert_eq!(textbook_offer(&viewer.playground), None);
}

#[test]
fn a_write_redirected_to_a_killed_leader_offers_the_lost_write_demonstration() {
    for seed in 0..4 {
        // A client doesn't know the leader before its first write, so it usually asks a follower.
        let mut viewer = Viewer::new(seed);
        viewer.watch_until(Elected);
        viewer.watch_for(RealTime::from_secs(10));
        viewer.run_command("set city Oslo");
        viewer.run_command("kill leader");
        viewer.watch_until(Saved);
        viewer.watch_for(RealTime::from_secs(20));

        let offer = textbook_offer(&viewer.playground);
        assert_eq!(offer, Some(Demonstration::LostWrite), "{}", viewer.transcript());
    }
}

#[test]
fn killing_an_idle_leader_offers_no_demonstration() {
    let mut viewer = Viewer::with_city(1);

    viewer.run_command("kill leader");
    viewer.watch_until(Elected);
    viewer.watch_for(RealTime::from_secs(20));

    assert_eq!(textbook_offer(&viewer.playground), None);
}

#[test]
fn pre_vote_is_named_when_it_keeps_the_terms_from_rising() {
    // Kill three of five nodes. Offset 0 is the leader, so it survives only in the second case.
    for offsets in [[0, 1, 2], [1, 2, 3]] {
        let mut viewer = Viewer::with_city(1);
        for node in offsets.map(|offset| viewer.follower(offset)) {
            viewer.run_command(&format!("kill {node}"));
        }

        assert!(viewer.playground.reason().unwrap().contains("pre-vote"));
        viewer.watch_for(RealTime::from_secs(20));
        assert!(viewer.caption().contains("pre-vote"), "{}", viewer.transcript());

        // Without pre-vote, the terms do rise.
        viewer.start(Demonstration::WithoutPreVote);
        viewer.finish_demonstration(RealTime::ZERO);
        viewer.assert_seen_in_order(&[TermsRising, Elected]);
    }
}

fn kill_three_followers(viewer: &mut Viewer) {
    for node in [1, 2, 3].map(|offset| viewer.follower(offset)) {
        viewer.run_command(&format!("kill {node}"));
    }
}

#[test]
fn why_says_that_the_paper_would_keep_a_leader_that_has_lost_its_majority() {
    let mut viewer = Viewer::with_city(1);
    let leader = viewer.leader();

    kill_three_followers(&mut viewer);
    let reason = viewer.playground.reason().unwrap();
    assert!(reason.contains(&format!("paper, {leader} would remain the leader")), "{reason}");

    // The terms wouldn't rise in the paper, even though check-quorum has now deposed the leader.
    viewer.watch_for(RealTime::from_secs(20));
    let reason = viewer.playground.reason().unwrap();
    assert!(reason.contains("pre-vote") && !reason.contains("paper"), "{reason}");
}

#[test]
fn rising_terms_are_not_promised_while_a_leader_keeps_sending_heartbeats() {
    let mut viewer = Viewer::with_city(1);
    viewer.run_command("rule check-quorum off");

    kill_three_followers(&mut viewer);
    let reason = viewer.playground.reason().unwrap();
    assert!(!reason.contains("term"), "{reason}");

    viewer.run_command("rule prevote off");
    assert_eq!(viewer.caption(), "Pre-vote is off, so every election timeout starts a new term.");
}

#[test]
fn a_leader_that_is_elected_in_an_outdated_term_is_explained() {
    let mut viewer = Viewer::with_city(1);
    let isolated = viewer.follower(1);

    // Without pre-vote, an isolated node keeps raising its term.
    viewer.run_command("rule prevote off");
    viewer.run_command(&format!("partition {isolated}"));
    viewer.watch_for(RealTime::from_secs(60));

    viewer.run_command("kill leader");
    viewer.watch_until(Elected);

    expect!["n2 wins term 2, because its voters hadn't heard that n1 is in a later term."]
        .assert_eq(viewer.caption());
}

#[test]
fn returning_to_the_default_raft_is_not_reported_as_a_single_rule() {
    let mut viewer = Viewer::with_city(1);
    viewer.run_command("raft paper");
    viewer.run_command("rule no-op on");
    viewer.watch_for(RealTime::from_secs(20));

    viewer.run_command("raft default");
    expect!["The default Raft uses pre-vote, check-quorum, leader stickiness, and no-op entries."]
        .assert_eq(viewer.caption());
}

#[test]
fn disabled_extensions_are_listed_only_if_raft_was_not_otherwise_modified() {
    // `None` means that the run has changed something besides pre-vote and check-quorum.
    for (lines, expected) in [
        ("rule prevote off", Some(vec![Extension::PreVote])),
        ("rule check-quorum off\nrule check-quorum on", Some(vec![])),
        ("rule prevote off\nrule no-op off", None),
        ("rule step-down off\nrule step-down on\nrule prevote off", None),
        ("wipe n1\nrule prevote off", None),
    ] {
        let playground = playground_after_script(&format!("cluster 3 seed 1\n{lines}"));
        assert_eq!(disabled_extensions(&playground), expected, "{lines}");
    }
}

#[test]
fn basic_raft_suggests_a_write_when_a_new_leader_cannot_add_a_node_yet() {
    let mut viewer = Viewer::with_city(1);
    viewer.run_command("raft paper");
    viewer.run_command("kill leader");
    viewer.watch_until(Elected);

    // Without a no-op entry, the new leader hasn't committed anything in its term.
    viewer.run_command("add n6");
    viewer.watch_until(GaveUp);
    expect![
        "The request `add n6` timed out because the leader has yet to commit a write in its term."
    ]
    .assert_eq(viewer.caption());
    viewer.watch_for(RealTime::from_secs(20));
    expect!["n6 can't join until n3 commits a write in its own term. Set any key."]
        .assert_eq(viewer.caption());

    // Following the two suggestions adds the node.
    for expected in ["Set city = Rome", "Add n6 again"] {
        let Some(Suggestion::Act(label, actions)) = viewer.suggestion() else {
            panic!("nothing is suggested: {}", viewer.transcript());
        };
        assert_eq!(label, expected);
        viewer.playground.apply(Input::Together(actions)).unwrap();
        viewer.watch_for(RealTime::from_secs(20));
    }
    assert_eq!(viewer.playground.view().summary.members, 6);
}

#[test]
fn removing_the_leader_gets_the_same_captions_as_removing_a_follower() {
    for seed in 0..sweep::size(4, 40) {
        let mut viewer = Viewer::with_city(seed);
        for node in [viewer.follower(3), viewer.leader()] {
            viewer.run_command(&format!("remove {node}"));
            viewer.watch_until(Changed);
            assert_eq!(viewer.beat_kinds(), [Replicating, Changed], "{}", viewer.transcript());
        }
    }
}

#[test]
fn why_explains_that_basic_raft_commits_nothing_after_a_full_restart() {
    let mut playground = playground_after_script(
        "cluster 3 seed 42\nraft paper\nset a 1\nkill n1 n2 n3\nrestart n1 n2 n3\nwait 2s",
    );

    let answers = [1, 2, 3].map(|node| {
        apply_and_wait(&mut playground, Input::Console(format!("why n{node} commit"))).unwrap();
        playground.console(0).next_back().unwrap().text.clone()
    });

    expect![[r#"
        [
            "n1 doesn't know of any committed entries. The commit index isn't saved on disk, and the leader, n1, can only advance it by committing an entry from its own term. Set any key to give it one.",
            "n2 doesn't know of any committed entries. The commit index isn't saved on disk, and the leader, n1, can only advance it by committing an entry from its own term. Set any key to give it one.",
            "n3 doesn't know of any committed entries. The commit index isn't saved on disk, and the leader, n1, can only advance it by committing an entry from its own term. Set any key to give it one.",
        ]
    "#]].assert_debug_eq(&answers);
}
