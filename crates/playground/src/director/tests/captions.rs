//! The caption outside of a single story: overlapping actions, terminals, fixed speeds, pauses and
//! jumps.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_raft::{Index, NodeId};
use kvorum_sim::cluster::Operation;
use test_support::sweep;

use super::Viewer;
use crate::ViewSource;
use crate::director::{BeatKind, TICK, TallyKind};
use crate::tests::driver::{go, types};
use crate::view::{MessageEnd, Speed};
use crate::{Input, Ticket};

#[test]
fn overlapping_actions_get_true_sentences_at_every_speed() {
    // In run 80, a node is killed while the caption for a retry is still queued.
    for chance in (0..sweep::size(40, 200)).chain([80]) {
        let mut rng = Rng::new(chance, 0);
        let mut viewer = Viewer::new(chance);
        let speed = [0, 0, 50, 1_000][chance as usize % 4];
        viewer.playground.apply(Input::Speed(Speed::new(speed))).unwrap();
        for value in 0..5 {
            let node = rng.range(1..=5);
            let line = match rng.range(0..=7) {
                0 | 1 => format!("kill n{node}"),
                2 => format!("restart n{node}"),
                3 => format!("partition n{node} n{}", node % 5 + 1),
                4 => "heal".to_string(),
                5 => "get city".to_string(),
                _ => format!("set city v{value}"),
            };
            // Some are refused, such as the restart of a running node.
            let _ = types(&mut viewer.playground, &line);
            viewer.look();
            viewer.watch_for(RealTime::from_millis(rng.range(0..=6_000)));
        }
        assert!(!viewer.beats.is_empty());
    }
}

#[test]
fn partitions_retries_and_overwritten_entries_get_true_captions() {
    let mut seen = Vec::new();
    for seed in 0..sweep::size(24, 300) {
        let mut rng = Rng::new(seed, 0);
        // Check each caption in the very tick in which it appears.
        let mut viewer = Viewer { frame: TICK, ..Viewer::with_city(seed) };
        let old_leader = viewer.leader();
        let rule = ["on", "off"][seed as usize % 2];
        let route = ["".to_string(), format!("via {old_leader}"), "once".to_string()];
        let lines = [
            format!("rule check-quorum {rule}"),
            format!("partition {old_leader} {}", viewer.follower(rng.range(1..=4) as u32)),
            format!("set city Rome {}", rng.pick(&route).unwrap()),
        ];
        for line in lines {
            viewer.watch_for(RealTime::from_millis(rng.range(0..=2_000)));
            viewer.act(&line);
        }
        viewer.watch_for(RealTime::from_millis(rng.range(0..=40_000)));
        seen.extend(viewer.kinds());

        let entries_before = write_entries(&viewer, old_leader);
        viewer.act("heal");
        viewer.watch_for(RealTime::from_secs(30));
        seen.extend(viewer.kinds());

        assert_eq!(viewer.playground.view().summary.violation, None, "seed {seed}");
        let is_overwritten = !write_entries(&viewer, old_leader).starts_with(&entries_before);
        let is_narrated = viewer
            .kinds()
            .iter()
            .any(|kind| matches!(kind, BeatKind::Discarded | BeatKind::Superseded));
        assert!(is_narrated || !is_overwritten, "{}", viewer.transcript());
    }

    for kind in [
        BeatKind::MinorityWrite,
        BeatKind::RetryAcrossSplit,
        BeatKind::TwoLeaders,
        BeatKind::Discarded,
        BeatKind::Superseded,
    ] {
        assert!(seen.contains(&kind), "no seed produced {kind:?}");
    }
}

/// The index and term of each write in a node's log.
fn write_entries(viewer: &Viewer, id: NodeId) -> Vec<(u64, u64)> {
    let node = viewer.playground.view().nodes.into_iter().find(|node| node.id == id).unwrap();
    let writes = node.log.iter().filter(|entry| entry.what.to_string().starts_with("set "));
    writes.map(|entry| (entry.index, entry.term)).collect()
}

#[test]
fn the_captions_do_not_depend_on_the_length_of_frames() {
    let story = |frame| {
        let mut viewer = Viewer { frame: RealTime::from_micros(frame), ..Viewer::new(1) };
        for line in ["set city Oslo", "partition n1 n2", "heal"] {
            viewer.watch_for(RealTime::from_secs(9));
            types(&mut viewer.playground, line).unwrap();
            viewer.look();
        }
        let texts: Vec<String> = viewer.beats.iter().map(|(_, beat)| beat.text.clone()).collect();
        (texts, viewer.playground.instant())
    };
    assert_eq!(story(2_500), story(100_000));
}

#[test]
fn a_terminal_is_named_and_does_not_interrupt_a_point() {
    let mut viewer = Viewer::new(1);
    viewer.watch_until(BeatKind::Elected);
    let command = Command::Set { key: Key::new("a").unwrap(), value: Value::new("b").unwrap() };
    let operation = Operation::Write(command);
    let input = Input::Outside { ticket: Ticket(1), operation, via: None, client: None };
    viewer.playground.apply(input).unwrap();
    viewer.watch_for(RealTime::from_secs(2));
    assert_eq!(viewer.last.as_ref().unwrap().kind, BeatKind::Elected);
    viewer.watch_until(BeatKind::Saved);
    assert!(viewer.transcript().contains("`a = b` from c1"), "{}", viewer.transcript());
}

#[test]
fn a_request_to_a_paused_cluster_says_so() {
    let mut viewer = Viewer::with_city(1);
    viewer.playground.apply(Input::Pause).unwrap();
    viewer.act("set city Rome");
    assert_eq!(viewer.kinds(), [BeatKind::Paused]);
    viewer.playground.apply(Input::Play).unwrap();
    viewer.next_frame();
    assert_eq!(viewer.kinds(), [BeatKind::Paused, BeatKind::Replicating]);
    viewer.watch_until(BeatKind::Saved);
    viewer.has_seen(&[BeatKind::Paused, BeatKind::Replicating, BeatKind::Saved]);
}

#[test]
fn after_a_jump_the_caption_is_about_that_instant() {
    let mut viewer = Viewer::new(1);
    let mut instants = Vec::new();
    for kind in [BeatKind::Campaign, BeatKind::Elected, BeatKind::Committed, BeatKind::Saved] {
        if kind == BeatKind::Committed {
            viewer.watch_for(RealTime::from_secs(5));
            viewer.act("set city Oslo");
        }
        viewer.watch_until(kind);
        instants.push((viewer.playground.now(), viewer.last.clone()));
    }
    for (at, beat) in instants {
        go(&mut viewer.playground, Input::Seek(at)).unwrap();
        assert_eq!(viewer.playground.director().beat(), beat.as_ref());
    }
}

#[test]
fn a_broken_rule_is_told_at_its_step_and_gets_no_promise() {
    let mut viewer = Viewer::new(1);
    viewer.act("rule majority-quorum off");
    viewer.playground.apply(Input::Play).unwrap();
    while !viewer.kinds().contains(&BeatKind::Breach) {
        viewer.next_frame();
        assert!(viewer.clock < RealTime::from_secs(30), "{}", viewer.transcript());
    }
    assert!(viewer.last.as_ref().unwrap().text.contains("becomes leader"));
    assert_eq!(viewer.playground.reason(), None);
}

#[test]
fn a_card_counts_up_to_the_majority_and_marks_it() {
    for chance in 0..20 {
        let mut viewer = Viewer { frame: RealTime::from_millis(1), ..Viewer::new(chance) };
        let copies = TallyKind::Copies(Index::after(Some(Index::after(None))));
        for (kind, point) in [(TallyKind::Votes, BeatKind::Elected), (copies, BeatKind::Committed)]
        {
            let mut counts = Vec::new();
            while !viewer.kinds().contains(&point) {
                viewer.next_frame();
                let tallies = viewer.playground.tallies();
                counts.extend(tallies.iter().filter(|it| it.kind == kind).map(|it| it.count));
            }
            counts.dedup();
            // The frame in which the majority arrives may bring one more.
            let is_reached_last = counts.iter().position(|it| *it >= 3) == Some(counts.len() - 1);
            assert!(counts.is_sorted() && counts.contains(&1) && is_reached_last, "{counts:?}");
            let [tally] = viewer.playground.tallies()[..] else { panic!("one tally") };
            assert!(tally.is_reached() && tally.node == viewer.leader());
            viewer.watch_for(RealTime::from_secs(9));
            assert_eq!(viewer.playground.tallies(), []);
            viewer.act("set city Oslo");
        }
    }
}

#[test]
fn why_answers_for_the_sentence_that_was_read() {
    let mut viewer = Viewer::new(1);
    viewer.watch_until(BeatKind::Elected);
    assert!(viewer.playground.reason().unwrap().contains("two candidates can't both win"));
    viewer.watch_for(RealTime::from_secs(1));
    assert!(viewer.playground.reason().unwrap().contains("voted for"));
}

#[test]
fn an_entry_of_an_earlier_term_gets_no_tick() {
    let mut runner = kvorum_script::Runner::default();
    let script = "cluster 3 seed 1\nraft paper\ntimeout n1\nwait until leader n1\nset a 1 via n1 once &
        wait until log 1 on n2\nkill n1\ntimeout n2\nwait until leader n2\nwait 500ms\nexpect log 1 on n3";
    runner.run_script(script).unwrap();
    assert_eq!(crate::director::queries::tally::tallies(runner.run().cluster(), None), []);
}

#[test]
fn a_class_can_put_a_name_before_what_a_client_has_done() {
    let mut viewer = Viewer::with_city(1);
    for (line, kind) in [
        ("as c2 set color blue", BeatKind::Saved),
        ("as c2 get color", BeatKind::Read),
        ("as c2 delete color", BeatKind::Saved),
    ] {
        viewer.act(line);
        viewer.watch_until(kind);
        let beat = viewer.last.as_ref().unwrap();
        let (client, rest) = beat.of_client.as_ref().expect(&beat.text);
        assert_eq!(*client, MessageEnd::Named(2));
        assert_eq!(beat.text, format!("c2 {rest}"));
    }
}

#[test]
fn the_caption_about_a_dead_node_ends_when_the_client_tries_another() {
    for chance in 0..6 {
        let mut viewer = Viewer::with_city(chance);
        // At this speed, the client retries before the caption's minimum time is over.
        viewer.playground.apply(Input::Speed(Speed::new(4_000))).unwrap();
        viewer.act(&format!("kill {}", viewer.leader()));
        viewer.watch_for(RealTime::from_secs(6));
        viewer.act("set city Rome");
        assert_eq!(viewer.kinds(), [BeatKind::Unanswered], "{}", viewer.transcript());
        while viewer.playground.request_facts()[0].answer.is_none() {
            let beat = viewer.playground.director().beat().unwrap();
            let tried = viewer.playground.request_facts()[0].node;
            let is_outdated = beat.kind == BeatKind::Unanswered && beat.node != tried;
            assert!(!is_outdated, "{}", viewer.transcript());
            viewer.next_frame();
        }
    }
}
