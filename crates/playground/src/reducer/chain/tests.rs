use expect_test::expect;
use kvorum_api::Listing;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_script::Question;
use kvorum_script::recording::RecordingError;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::{Action, FaultKind, FaultMix};
use test_support::sweep;

use super::*;
use crate::history::operation_history::OperationStatus;
use crate::{Archive, Format, Input, Problem};

fn pass(playground: &mut Playground, millis: u64) {
    let end = playground.now() + Duration::from_millis(millis);
    while playground.handle_next_event(end).unwrap() {}
}

/// Runs a script to its end. A failed expectation panics.
fn run(playground: &mut Playground, script: &str) {
    playground.apply(Input::Console(format!("{script}\nwait 1ms"))).unwrap();
    while playground.script_progress().is_some() {
        assert!(playground.handle_next_event(Time::END).unwrap());
    }
}

/// Returns five nodes that have elected n1 and then run `script`.
fn cluster_after(script: &str) -> Playground {
    let mut playground = Playground::new(5, 1);
    run(&mut playground, &format!("timeout n1\nwait leader\n{script}"));
    playground
}

/// Saves the run as text and opens it in a new playground, checking that nothing changes.
fn save_and_reopen(playground: &Playground) -> Playground {
    let run = SavedRun::parse(&playground.saved_run().to_string()).unwrap();
    assert!(run == playground.saved_run());
    let mut other = Playground::new(1, 0);
    other.apply_and_finish(Input::open(run)).unwrap();
    assert_eq!((other.digest(), other.differs_from()), (playground.digest(), None));
    other
}

/// Starts the next run in the chain from the current state, and then saves and reopens it.
fn with_history_dropped(mut playground: Playground) -> Playground {
    assert!(playground.drop_history());
    assert_eq!(playground.recording().actions, []);
    save_and_reopen(&playground)
}

/// Returns the value of the first key in a node's store.
fn value_on(playground: &Playground, node: u32) -> Option<String> {
    let store = playground.cluster().machine(NodeId(node))?.store()?;
    store.entries().next().map(|(_, value)| value.to_string())
}

#[test]
fn dropping_history_neither_restarts_nor_shortens_a_lifetime() {
    let mut playground = cluster_after("set lock Ada ttl 5s");
    for _ in 0..4 {
        pass(&mut playground, 1_000);
        playground = with_history_dropped(playground);
    }

    pass(&mut playground, 800);
    assert_eq!(value_on(&playground, 1), Some("Ada".into()));

    pass(&mut playground, 400);
    assert_eq!(value_on(&playground, 1), None);
    assert_eq!(playground.ever_broken(), []);
}

#[test]
fn a_renewal_after_dropping_history_grants_the_full_lifetime() {
    let mut playground = with_history_dropped(cluster_after("set lock Ada ttl 5s\nwait 4s"));

    run(&mut playground, "renew lock revision 2\nexpect answer ok\nwait 4s");

    assert_eq!(value_on(&playground, 1), Some("Ada".into()));
}

#[test]
fn dropping_history_preserves_the_leader_and_stopped_or_lagging_nodes() {
    // n4 and n5 get "Oslo", but miss the writes of "Rome".
    let script = "set city Oslo\nwait 200ms\nkill n5\npartition n4 | n1 n2 n3 n5\n\
        repeat 300 { set city Rome }";
    let mut playground = with_history_dropped(with_history_dropped(cluster_after(script)));
    assert_eq!(playground.sentences(0).count(), 0, "the event log reports no crash");

    // n1 is still the leader, n4 is still behind, and n5 is still down.
    pass(&mut playground, 1_000);
    let summary = playground.view().summary;
    assert_eq!((summary.leader, summary.term), (Some(NodeId(1)), 1));
    assert_eq!(
        [1, 4, 5].map(|node| value_on(&playground, node)),
        [Some("Rome".into()), Some("Oslo".into()), None]
    );
    assert_eq!(playground.view().nodes[4].log_len, 2);
    assert_eq!(playground.base().unwrap().checkpoint.snapshots().count(), 2);

    // Both catch up once they're back.
    run(&mut playground, "heal\nrestart n5\nwait 1s\nget city\nexpect holds");
    assert_eq!([4, 5].map(|node| value_on(&playground, node).unwrap()), ["Rome", "Rome"]);
}

#[test]
fn checkpoint_snapshots_know_their_size_without_being_encoded() {
    let mut playground = cluster_after("set city Oslo");

    // A length prefix grows by a byte at 128 and at 16,384, so cross both boundaries.
    let many_writes: String = (0..130).map(|key| format!("set k{key} 1\n")).collect();
    let sized_writes =
        [0, 127, 128, 16_384, 16_383].map(|size| format!("set a \"{}\"", "x".repeat(size)));
    let others = [
        "kill n5",
        &many_writes,
        "delete a",
        "partition n4 | n1 n2 n3 n5",
        &many_writes,
        "delete k1",
    ];

    for script in sized_writes.iter().map(String::as_str).chain(others) {
        run(&mut playground, script);
        assert!(playground.drop_history());
        run(&mut playground, "set city Rome\nwait 500ms");
        assert!(!playground.is_outgrown());
        save_and_reopen(&playground);

        for snapshot in playground.base().unwrap().checkpoint.snapshots() {
            assert_eq!(snapshot.size(), snapshot.to_bytes().len());
            assert!(!snapshot.is_encoded(), "{script}");
        }
    }
}

#[test]
fn a_listing_agrees_with_reads_after_a_majority_was_wiped() {
    // Only n1, n2, and n3 have "Rome", so wiping them brings back "Oslo".
    let mut playground = cluster_after(
        "set city Oslo\nwait 200ms\nkill n4 n5\nrepeat 9 { set city Rome }\nkill n1 n2 n3\n\
         wipe n1\nwipe n2\nwipe n3\nrestart all\nwait leader\nset size 3\nget city",
    );

    let dump = "{\"key\":\"city\",\"value\":\"Oslo\"}\n{\"key\":\"size\",\"value\":\"3\"}";
    assert!(playground.ever_broken().contains(&Property::Linearizability), "the read got Oslo");
    assert_eq!(playground.list(&Listing::Dump).into_text(), dump);

    playground = with_history_dropped(playground);
    assert_eq!(playground.list(&Listing::Dump).into_text(), dump);

    // With every disk wiped, nothing is listed.
    run(&mut playground, "kill all\nwipe n1\nwipe n2\nwipe n3\nwipe n4\nwipe n5");
    assert_eq!(playground.list(&Listing::Dump).into_text(), "");
}

#[test]
fn a_leadership_transfer_finishes_before_the_next_run() {
    let mut playground = with_history_dropped(cluster_after("set city Oslo\ntransfer n3"));

    pass(&mut playground, 1_000);

    assert_eq!(playground.view().summary.leader, Some(NodeId(3)));
}

/// The transfer keeps the leader from proposing the new configuration.
#[test]
fn a_joint_configuration_delayed_by_a_transfer_ends_after_history_is_dropped() {
    let is_joint = |playground: &Playground| {
        playground.cluster().running_nodes().any(|node| node.config().is_joint())
    };

    let mut playground = cluster_after("set city Oslo\nkill n3");
    let voters = [1, 2, 3].map(NodeId).to_vec();
    playground.apply(Input::Act(Action::Members(voters))).unwrap();
    while !is_joint(&playground) {
        assert!(playground.handle_next_event(Time::END).unwrap());
    }

    // The request would keep the run from ending, so wait until its client has given up.
    let transfer = "timing election 4s..5s\ntransfer n3\nwait 3500ms";
    run(&mut playground, transfer);
    assert!(is_joint(&playground));

    let mut playground = with_history_dropped(playground);
    pass(&mut playground, 20_000);
    assert!(!is_joint(&playground));
}

#[test]
fn dropping_history_preserves_settings_and_faults() {
    let playground = cluster_after(
        "raft paper\ntiming election 200ms..400ms heartbeat 30ms batch 7 session 9s drift 5%\n\
         network latency 3ms..7ms loss 1% duplicate 2%\nlink n1 -> n2 latency 9ms\n\
         partition n5 | n1 n2 n3 n4\nmend n1 -> n5\ncut n2 -> n3\ndisk n2 fsync 9ms\n\
         disk n3 lies\ncpu n2 1ms\nclock n3 rate 1.1 offset -2s\npause n4\n\
         clients 2 keys 3 writes 50% every 40ms\nhold elections",
    );

    let settings = |playground: &Playground| {
        let (view, cluster) = (playground.view(), playground.cluster());
        let machines: Vec<_> = view
            .nodes
            .iter()
            .map(|node| (node.status, node.clock.clone(), node.cpu, node.fsync, node.disk))
            .collect();
        let raft = kvorum_raft::Settings { snapshot_chunk: 0, ..*cluster.settings() };
        let others = (cluster.hold(), cluster.session_lasts(), cluster.workload().copied());
        (view.cuts, view.links, *cluster.network().default_link(), machines, raft, others)
    };

    assert_eq!(settings(&playground), settings(&with_history_dropped(playground)));
}

#[test]
fn the_data_is_listed_although_no_running_node_has_it() {
    // n2 can't apply its log without a leader to tell it what's committed.
    let playground = with_history_dropped(cluster_after("set city Oslo\nkill all\nrestart n2"));
    assert_eq!(playground.list(&Listing::Dump).into_text(), r#"{"key":"city","value":"Oslo"}"#);
}

#[test]
fn the_checkers_keep_inherited_values_and_violations_when_history_is_dropped() {
    // n1 is cut off with "Oslo" and still thinks it's the leader, while the others write "Rome".
    let script = "rule read-confirmation off\nrule check-quorum off\nset city Oslo\n\
        partition n1 | n2 n3 n4 n5\nwait 1s\nset city Rome via n2";
    let mut playground = with_history_dropped(cluster_after(script));

    // Reading "Rome" is valid, and the exported history starts with that write.
    run(&mut playground, "get city from n2");
    assert_eq!(playground.ever_broken(), []);
    assert_eq!(playground.operations().keys[0].status, OperationStatus::Ordered(vec![0]));
    let history = playground.export(Format::Jepsen).finish().unwrap();
    assert!(
        history
            .lines()
            .nth(1)
            .is_some_and(|first| first.contains(":write") && first.contains("Rome")),
        "{history}"
    );

    // Reading "Oslo" from n1 is a violation, which the next run remembers.
    let mut playground = with_history_dropped(playground);
    run(&mut playground, "get city from n1");
    assert_eq!(playground.ever_broken(), [Property::Linearizability]);
    assert_eq!(with_history_dropped(playground).ever_broken(), [Property::Linearizability]);
}

#[test]
fn a_leader_missing_inherited_entries_violates_leader_completeness() {
    // n5 misses all the writes, but can win an election without the election restriction.
    let script =
        "partition n5 | n1 n2 n3 n4\nrepeat 100 { set city Oslo }\nrule election-restriction off";
    let mut playground = with_history_dropped(cluster_after(script));

    run(&mut playground, "hold elections\nkill n1\nheal\nwait 400ms\ntimeout n5\nwait 1s");

    assert!(playground.ever_broken().contains(&Property::LeaderCompleteness));
}

#[test]
fn a_node_that_was_being_added_becomes_a_voter_after_history_is_dropped() {
    let mut playground = with_history_dropped(cluster_after("set a 1\nadd n6 &\nkill n6\nwait 1s"));

    run(&mut playground, "restart n6\nwait 1s\nexpect holds");

    assert!(playground.cluster().members().is_voter(NodeId(6)));
}

#[test]
fn undo_and_explanations_stop_where_history_was_dropped() {
    let mut playground = with_history_dropped(cluster_after("as c1 set city Oslo"));
    run(&mut playground, "as c1 set city Rome");

    // Both writes are counted, but only the second can be undone.
    assert_eq!((playground.writes(), playground.writes_taken_back(&Input::Undo)), (2, 1));

    // n1 was elected before the history that's left.
    playground.apply_and_finish(Input::Why(Question::Role(1))).unwrap();
    let lines = playground.explanation().unwrap().lines();
    expect![[r#"
        [
            "1. 0.000s This happened before the start of the saved history.",
        ]
    "#]]
    .assert_debug_eq(&lines);

    playground.apply_and_finish(Input::Undo).unwrap();
    assert_eq!(value_on(&save_and_reopen(&playground), 1).unwrap(), "Oslo");
    assert_eq!(playground.apply(Input::Undo), Err(Problem::NothingToUndo));
}

#[test]
fn a_saved_run_with_a_base_is_validated_when_parsed() {
    let saved = with_history_dropped(cluster_after("set city Oslo")).saved_run();
    let text = saved.to_string();

    // A reader that doesn't know about bases sees an unsupported version.
    assert!(matches!(Archive::parse(&text), Err(RecordingError::Version(_))));

    // Changed line endings are harmless.
    for line_end in ["\r\n", " \n\n"] {
        assert!(SavedRun::parse(&text.replace('\n', line_end)).unwrap() == saved);
    }

    // The base comes before the archive's header. Truncating or corrupting it is detected.
    for at in (0..text.find("version 1").unwrap()).step_by(3) {
        assert!(SavedRun::parse(&text[..at]).is_err(), "cut at {at}");
        assert!(
            SavedRun::parse(&format!("{}~{}", &text[..at], &text[at + 1..])).is_err(),
            "byte {at}"
        );
    }
}

#[test]
fn the_line_number_of_an_error_counts_empty_lines_in_the_base() {
    let text = with_history_dropped(cluster_after("set city Oslo")).saved_run().to_string();
    let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("#: checksum")).collect();
    let edited = lines.join("\n\n").replace("#: played ", "#: played x");

    let bad_line = edited.lines().position(|line| line.starts_with("#: played")).unwrap() + 1;
    assert_eq!(SavedRun::parse(&edited).err(), Some(RecordingError::Line(bad_line)));
}

#[test]
fn no_property_breaks_if_history_is_dropped_amid_random_faults() {
    let faults = FaultMix { kinds: FaultKind::ALL.to_vec(), hunts: false };
    for seed in 0..sweep::size(12, 600) {
        let mut rng = Rng::new(seed, 0);
        let mut playground = Playground::new(5, seed);
        run(&mut playground, "clients 4 keys 4 writes 60% every 20ms");

        for _ in 0..8 {
            run(&mut playground, "snapshot every 20");
            for _ in 0..4 {
                let actions = faults.draw(playground.cluster(), &mut rng).unwrap_or_default();
                // The cluster refuses a fault that makes no sense.
                let _ = playground.apply(Input::Together(actions));
                pass(&mut playground, rng.range(0..=400));
            }

            playground = save_and_reopen(&playground);
            assert_eq!(playground.run().violation(), None, "seed {seed}");
            assert!(playground.drop_history(), "seed {seed}");
        }

        // Once the faults are repaired, the cluster makes progress again.
        let _ = playground.apply(Input::Together(playground.repairs()));
        let before = playground.applied();
        pass(&mut playground, 3_000);
        assert_eq!(playground.ever_broken(), [], "seed {seed}");
        assert!(playground.applied() > before, "seed {seed}");
    }
}
