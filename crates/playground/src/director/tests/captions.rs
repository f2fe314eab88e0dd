//! Captions under overlapping actions, HTTP clients, fixed speeds, pauses, and jumps, and the
//! tallies on the nodes' cards.

use expect_test::expect;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::RealTime;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_raft::{Index, NodeId};
use kvorum_sim::cluster::Operation;
use test_support::sweep;

use super::Viewer;
use crate::ViewSource;
use crate::director::{BeatKind, TICK, TallyKind};
use crate::tests::driver::{apply_and_wait, try_command};
use crate::view::{MessageEnd, Speed};
use crate::{Input, Ticket};

#[test]
fn overlapping_actions_get_true_captions_at_every_speed() {
    // In run 80, a node is killed while the caption for a retry is still queued.
    for chance in (0..sweep::size(40, 200)).chain([80]) {
        let mut rng = Rng::new(chance, 0);
        let mut viewer = Viewer::new(chance);
        // Speed 0 is automatic, and 1,000 is real time.
        let speed = [0, 0, 50, 1_000][chance as usize % 4];
        viewer.playground.apply(Input::Speed(Speed::new(speed))).unwrap();

        // Take five random actions. The viewer panics on any caption that's false.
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

            // Some commands are rejected, such as restarting a running node.
            let _ = try_command(&mut viewer.playground, &line);
            viewer.observe();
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

        // Cut off the leader and one follower, and send a write by a random route.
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
            viewer.run_command(&line);
        }
        viewer.watch_for(RealTime::from_millis(rng.range(0..=40_000)));
        seen.extend(viewer.beat_kinds());

        // Heal the network. If that overwrites a write, a caption must say so.
        let entries_before = write_entries(&viewer, old_leader);
        viewer.run_command("heal");
        viewer.watch_for(RealTime::from_secs(30));
        seen.extend(viewer.beat_kinds());

        assert_eq!(viewer.playground.view().summary.violation, None, "seed {seed}");
        let is_overwritten = !write_entries(&viewer, old_leader).starts_with(&entries_before);
        let is_narrated = viewer
            .beat_kinds()
            .iter()
            .any(|kind| matches!(kind, BeatKind::Discarded | BeatKind::Superseded));
        assert!(is_narrated || !is_overwritten, "{}", viewer.transcript());
    }

    // The sweep must have exercised each of these captions.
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
fn captions_do_not_depend_on_the_frame_rate() {
    let run_with_frame_micros = |frame| {
        let mut viewer = Viewer { frame: RealTime::from_micros(frame), ..Viewer::new(1) };
        for line in ["set city Oslo", "partition n1 n2", "heal"] {
            viewer.watch_for(RealTime::from_secs(9));
            try_command(&mut viewer.playground, line).unwrap();
            viewer.observe();
        }

        let texts: Vec<String> = viewer.beats.iter().map(|(_, beat)| beat.text.clone()).collect();
        (texts, viewer.playground.instant())
    };

    assert_eq!(run_with_frame_micros(2_500), run_with_frame_micros(100_000));
}

#[test]
fn an_http_write_waits_for_the_current_caption_and_names_its_client() {
    let mut viewer = Viewer::new(1);
    viewer.watch_until(BeatKind::Elected);

    // An HTTP client sends a write just as the leader is announced.
    let command = Command::Set { key: Key::new("a").unwrap(), value: Value::new("b").unwrap() };
    let operation = Operation::Write(command);
    let input = Input::Outside { ticket: Ticket(1), operation, via: None, client: None };
    viewer.playground.apply(input).unwrap();

    viewer.watch_for(RealTime::from_secs(2));
    assert_eq!(viewer.last_beat.as_ref().unwrap().kind, BeatKind::Elected);

    viewer.watch_until(BeatKind::Saved);
    expect![[r#"
        seed 1020
          0.0 There's no leader yet, so each node waits for a random timeout.
          2.5 n5 times out and checks whether it could win an election.
          5.0 n5 starts term 1 as a candidate and asks the others for votes.
          7.5 Votes for n5 are coming in. Each node gets one vote per term.
         10.2 n5 wins a majority and becomes leader of term 1.
         12.4 c1 sends `a = b` to n1, which isn't the leader.
         13.6 c1 sends `a = b` to n1 and is redirected to the leader, n5.
         14.0 n5 sends `a = b` from c1 to its followers and waits for a majority.
         16.6 A majority has stored `a = b`, so it's committed.
         19.0 c1 wrote `a = b`. It's committed, so it won't be lost.
    "#]]
    .assert_eq(&viewer.transcript());
}

#[test]
fn a_write_to_a_paused_cluster_is_captioned_as_paused_until_playback_resumes() {
    let mut viewer = Viewer::with_city(1);
    viewer.playground.apply(Input::Pause).unwrap();

    viewer.run_command("set city Rome");
    assert_eq!(viewer.beat_kinds(), [BeatKind::Paused]);

    viewer.playground.apply(Input::Play).unwrap();
    viewer.next_frame();
    assert_eq!(viewer.beat_kinds(), [BeatKind::Paused, BeatKind::Replicating]);

    viewer.watch_until(BeatKind::Saved);
    viewer.assert_seen_in_order(&[BeatKind::Paused, BeatKind::Replicating, BeatKind::Saved]);
}

#[test]
fn seeking_restores_the_caption_that_was_shown_at_that_instant() {
    let mut viewer = Viewer::new(1);

    // Record the time and caption at two points of an election and two points of a write.
    let mut instants = Vec::new();
    for kind in [BeatKind::Campaign, BeatKind::Elected, BeatKind::Committed, BeatKind::Saved] {
        if kind == BeatKind::Committed {
            viewer.watch_for(RealTime::from_secs(5));
            viewer.run_command("set city Oslo");
        }
        viewer.watch_until(kind);
        instants.push((viewer.playground.now(), viewer.last_beat.clone()));
    }

    for (at, beat) in instants {
        apply_and_wait(&mut viewer.playground, Input::Seek(at)).unwrap();
        assert_eq!(viewer.playground.director().beat(), beat.as_ref());
    }
}

#[test]
fn a_step_that_breaks_a_safety_rule_gets_a_caption_but_no_explanation() {
    let mut viewer = Viewer::new(1);
    viewer.run_command("rule majority-quorum off");
    viewer.playground.apply(Input::Play).unwrap();

    while !viewer.beat_kinds().contains(&BeatKind::Breach) {
        viewer.next_frame();
        assert!(viewer.clock < RealTime::from_secs(30), "{}", viewer.transcript());
    }

    expect!["n5 becomes leader of term 1 with 2 of 5 votes."]
        .assert_eq(&viewer.last_beat.as_ref().unwrap().text);
    // The answers to *Why?* rely on Raft's guarantees, which no longer hold.
    assert_eq!(viewer.playground.reason(), None);
}

#[test]
fn the_tallies_of_votes_and_copies_count_up_to_a_majority_and_then_disappear() {
    for chance in 0..sweep::size(5, 20) {
        let mut viewer = Viewer { frame: RealTime::from_millis(1), ..Viewer::new(chance) };
        // The first write is entry 2, after the no-op entry.
        let first_write_copies = TallyKind::Copies(Index::after(Some(Index::after(None))));

        // Watch the election first, and then the write that's sent at the end of that round.
        for (kind, result) in
            [(TallyKind::Votes, BeatKind::Elected), (first_write_copies, BeatKind::Committed)]
        {
            let mut counts = Vec::new();
            while !viewer.beat_kinds().contains(&result) {
                viewer.next_frame();
                let tallies = viewer.playground.tallies();
                counts.extend(tallies.iter().filter(|it| it.kind == kind).map(|it| it.count));
            }
            counts.dedup();

            // The frame in which the majority arrives may bring one more.
            let stops_at_majority = counts.iter().position(|it| *it >= 3) == Some(counts.len() - 1);
            assert!(counts.is_sorted() && counts.contains(&1) && stops_at_majority, "{counts:?}");

            let [tally] = viewer.playground.tallies()[..] else { panic!("one tally") };
            assert!(tally.is_reached() && tally.node == viewer.leader());

            viewer.watch_for(RealTime::from_secs(9));
            assert_eq!(viewer.playground.tallies(), []);

            viewer.run_command("set city Oslo");
        }
    }
}

#[test]
fn why_explains_the_previous_caption_until_the_user_has_had_time_to_react() {
    let mut viewer = Viewer::new(1);

    // The winner has only just been announced, so *Why?* is still about the voting.
    viewer.watch_until(BeatKind::Elected);
    expect!["A node votes for the first candidate that asks, as long as that candidate's log is at least as up to date as its own. Winning takes votes from 3 of the 5 nodes. Because each node votes only once per term, two candidates can't both win."].assert_eq(&viewer.playground.reason().unwrap());

    // A second later, it's about the win.
    viewer.watch_for(RealTime::from_secs(1));
    expect!["So far, n1, n2, n3, n4, and n5 voted for n5 in term 1. Each node votes only once per term, so no one else can win a majority. Nodes won't vote for a candidate whose log is behind their own, so n5 has every committed entry."].assert_eq(&viewer.playground.reason().unwrap());
}

/// A leader can't commit an entry from an earlier term by counting its copies.
#[test]
fn an_entry_from_an_earlier_term_gets_no_tally() {
    // n2 inherits n1's write and replicates it. Basic Raft has no no-op entry to commit it with.
    let script = "cluster 3 seed 1
        raft paper
        timeout n1
        wait until leader n1
        set a 1 via n1 once &
        wait until log 1 on n2
        kill n1
        timeout n2
        wait until leader n2
        wait 500ms
        expect log 1 on n3";
    let mut runner = kvorum_script::Runner::default();
    runner.run_script(script).unwrap();

    assert_eq!(crate::director::queries::tally::tallies(runner.run().cluster(), None), []);
}

/// This lets a class show a student's name in place of `c2`.
#[test]
fn a_result_caption_provides_its_client_separately_from_the_rest_of_its_text() {
    let mut viewer = Viewer::with_city(1);
    for (line, kind) in [
        ("as c2 set color blue", BeatKind::Saved),
        ("as c2 get color", BeatKind::Read),
        ("as c2 delete color", BeatKind::Saved),
    ] {
        viewer.run_command(line);
        viewer.watch_until(kind);

        let beat = viewer.last_beat.as_ref().unwrap();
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
        viewer.run_command(&format!("kill {}", viewer.leader()));
        viewer.watch_for(RealTime::from_secs(6));

        // The first attempt goes to the dead leader.
        viewer.run_command("set city Rome");
        assert_eq!(viewer.beat_kinds(), [BeatKind::Unanswered], "{}", viewer.transcript());

        // That caption may stay only as long as the client is still trying that node.
        while viewer.playground.request_facts()[0].answer.is_none() {
            let beat = viewer.playground.director().beat().unwrap();
            let tried = viewer.playground.request_facts()[0].node;
            let is_outdated = beat.kind == BeatKind::Unanswered && beat.node != tried;
            assert!(!is_outdated, "{}", viewer.transcript());
            viewer.next_frame();
        }
    }
}
