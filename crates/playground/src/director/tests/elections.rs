//! The captions of an election: what they cover, how long they stay, and their order.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use test_support::sweep;

use super::Viewer;
use crate::director::BeatKind::{
    Campaign, Contested, Elected, ElectionRepeated, Heartbeats, NoLeader, NoOp, PreVote, Saved,
    Voting,
};
use crate::director::{TICK, time_to_read};
use crate::view::{RoleView, Speed};
use crate::{Input, Playground};

#[test]
fn the_first_election_is_explained_step_by_step() {
    for chance in 0..sweep::size(12, 200) {
        let mut viewer = Viewer::new(chance);
        let elapsed_millis = viewer.watch_until(Heartbeats);
        let transcript = viewer.transcript();

        // Every stage gets a caption, in order.
        let expected_kinds = [NoLeader, PreVote, Campaign, Voting, Elected, NoOp, Heartbeats];
        assert_eq!(viewer.beat_kinds(), expected_kinds, "{transcript}");
        assert!(elapsed_millis <= 15_500, "{transcript}");

        // Each caption stays long enough to be read, give or take a frame.
        for [(shown_at, beat), (replaced_at, _)] in viewer.beats.array_windows() {
            let reading_time = time_to_read(&beat.text) - viewer.frame;
            assert!(*replaced_at - *shown_at >= reading_time, "{}: {transcript}", beat.text);
        }

        // The captions name the winner, and every node has heard from it by the end.
        let leader = viewer.leader();
        assert!(transcript.contains(&format!("{leader} starts term 1 as a candidate")));
        let mut nodes = viewer.playground.cluster().running_nodes();
        assert!(nodes.all(|node| node.leader().is_some()), "{transcript}");

        // The caption about the no-op entry highlights that entry.
        let entries = &viewer.playground.view().nodes[0].log;
        let (_, no_op) = viewer.beats.iter().find(|(_, beat)| beat.kind == NoOp).unwrap();
        assert!(no_op.subject.has_entry(leader, entries[0].index, entries[0].term));
    }
}

#[test]
fn basic_raft_has_no_captions_about_pre_votes_or_no_op_entries() {
    let mut viewer = Viewer::new(1);
    viewer.run_command("raft paper");

    viewer.watch_until(Heartbeats);

    viewer.assert_seen_in_order(&[Campaign, Voting, Elected, Heartbeats]);
    let transcript = viewer.transcript();
    assert!(!viewer.beat_kinds().iter().any(|kind| [PreVote, NoOp].contains(kind)), "{transcript}");
    expect![[r#"
        seed 1020
          0.0 Basic Raft runs without pre-vote, check-quorum, leader stickiness, or no-op entries.
          3.4 n5 times out, starts term 1 as a candidate, and asks for votes.
          5.9 Votes for n5 are coming in. Each node gets one vote per term.
          8.8 n5 wins a majority and becomes leader of term 1.
         11.2 n5 sends regular heartbeats so that no one starts another election.
    "#]]
    .assert_eq(&transcript);
}

#[test]
fn the_captions_of_a_contested_election_only_move_forward() {
    let order = [NoLeader, PreVote, Campaign, Voting, Contested, ElectionRepeated, Elected];
    let mut seen = Vec::new();
    for seed in 0..sweep::size(24, 200) {
        // Alternate between 5, 7, and 9 nodes, and between the default and the basic Raft.
        let mut playground = Playground::new(5 + 2 * (seed % 3) as u32, seed);
        playground.apply(Input::Speed(Speed::Automatic)).unwrap();
        let mut viewer = Viewer { playground, frame: RealTime::from_millis(50), ..Viewer::new(0) };
        if seed % 2 == 1 {
            viewer.run_command("raft paper");
        }

        // A narrow range of timeouts makes several nodes compete.
        let max_timeout = [160, 220][seed as usize / 2 % 2];
        viewer.run_command(&format!("timing election 150ms..{max_timeout}ms heartbeat 50ms"));

        // The new range applies only to timers that start from now on.
        for node in viewer.playground.view().nodes {
            viewer.run_command(&format!("kill {}", node.id));
            viewer.run_command(&format!("restart {}", node.id));
        }

        while !viewer.beat_kinds().contains(&Elected) && viewer.clock < RealTime::from_secs(40) {
            viewer.next_frame();
        }

        // No stage is repeated or shown after a later one.
        let stage_of =
            |(_, beat): &(_, crate::director::Beat)| order.iter().position(|it| *it == beat.kind);
        let stages: Vec<usize> = viewer.beats.iter().filter_map(stage_of).collect();
        assert!(stages.is_sorted_by(|a, b| a < b), "{}", viewer.transcript());
        seen.extend(viewer.beat_kinds());
    }

    // The sweep must have included both a contested and a repeated election.
    assert!(seen.contains(&Contested) && seen.contains(&ElectionRepeated), "{seen:?}");
}

#[test]
fn a_write_cuts_the_explanation_of_an_election_short() {
    // The later in the election the write is sent, the sooner it must be acknowledged.
    for (stage, max_millis) in [(NoLeader, 18_000), (Campaign, 15_000), (NoOp, 8_000)] {
        for chance in 0..sweep::size(4, 40) {
            let mut viewer = Viewer::new(chance);
            viewer.watch_until(stage);

            viewer.run_command("set city Oslo");
            let saved = viewer.watch_until(Saved);

            let transcript = viewer.transcript();
            println!("{stage:?}: {saved} ms");
            assert!(saved <= max_millis, "{transcript}");
            assert!(!viewer.beat_kinds().iter().any(|it| [PreVote, Voting, NoOp].contains(it)));
        }
    }
}

#[test]
fn a_late_candidate_gets_no_campaign_caption_for_a_term_that_has_a_winner() {
    let mut late_candidate_count = 0;
    for seed in 0..sweep::size(12, 200) {
        let mut viewer = Viewer { frame: TICK, ..Viewer::with_seed(9, seed) };
        viewer.watch_until(Elected);
        viewer.watch_for(RealTime::from_secs(if seed % 2 == 0 { 0 } else { 2 }));

        // The split can cut off a rival candidate before it hears from the winner.
        viewer.split_network();
        let nodes = viewer.playground.view().nodes;
        if nodes.iter().any(|node| node.role == Some(RoleView::Candidate)) {
            late_candidate_count += 1;
        }

        // The viewer panics on a caption about a campaign in a term that's already decided.
        viewer.watch_for(RealTime::from_secs(12));
    }

    // At least one seed must have left such a candidate.
    assert!(late_candidate_count > 0);
}

#[test]
fn a_split_vote_caption_does_not_overlook_the_leader_across_the_partition() {
    let mut repeat_count = 0;
    for seed in 0..sweep::size(8, 100) {
        let mut viewer = Viewer::with_city(seed);
        viewer.run_command("raft paper");
        // A narrow range of timeouts makes the majority split its vote.
        viewer.run_command("timing election 150ms..155ms heartbeat 50ms");
        viewer.watch_for(RealTime::from_secs(5));

        // The viewer panics if a caption says "No candidate won" while there's still a leader.
        viewer.frame = TICK;
        viewer.split_network();
        viewer.watch_for(RealTime::from_secs(20));

        if viewer.beat_kinds().contains(&ElectionRepeated) {
            repeat_count += 1;
        }
    }

    // At least one seed must have had a split vote.
    assert!(repeat_count > 0);
}

#[test]
fn a_single_node_election_mentions_no_vote_requests_or_heartbeats() {
    for raft in ["default", "paper"] {
        let mut viewer = Viewer { frame: TICK, ..Viewer::with_seed(1, 1) };
        viewer.run_command(&format!("raft {raft}"));

        viewer.watch_until(Heartbeats);
        viewer.watch_for(RealTime::from_secs(1));

        let transcript = viewer.transcript();
        assert!(transcript.contains("n1 starts term 1 and votes for itself"), "{transcript}");
        assert!(!transcript.contains("asks"), "{transcript}");
        let reason = viewer.playground.reason().unwrap();
        assert!(!reason.contains("heartbeat"), "{reason}");
    }
}
