//! The views show the state that a program has, and omit the rest.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_export::picture::{Picture, PictureOptions};
use kvorum_playground::view::{MarkKind, MessageContent, Part, Parts, RoleView, Safety, Shape};
use kvorum_playground::{DiffBase, Format, Input, Playground, Speed, ViewSource};
use kvorum_raft::NodeId;

use crate::playground::{
    FAILS_ON_REQUEST, PRIMARY_BACKUP, RAFT, after_script, apply_and_finish, event_log, node,
    run_script, running_on,
};

fn step_until(playground: &mut Playground, holds: impl Fn(&Playground) -> bool) {
    assert!(
        (0..500).any(|_| apply_and_finish(playground, Input::Step).is_ok() && holds(playground))
    );
}

fn format_pairs(pairs: &[(String, String)]) -> Vec<String> {
    pairs.iter().map(|(name, value)| format!("{name}={value}")).collect()
}

fn checked_properties(playground: &Playground) -> Vec<&'static str> {
    playground
        .checks()
        .iter()
        .filter(|check| check.has_evidence())
        .map(|check| check.property)
        .collect()
}

/// Makes n1 the leader of three Raft programs, and steps through a write as it reaches n1's memory,
/// reaches its disk, and is committed.
fn raft_after_first_commit() -> Playground {
    let mut playground = after_script(RAFT, "timeout n1; wait 100ms; set color blue via n1");
    for safety in [Safety::InMemory, Safety::OnDisk, Safety::Committed] {
        step_until(&mut playground, |playground| {
            node(playground, 1).log.iter().any(|entry| entry.safety == safety)
        });
    }
    playground
}

#[test]
fn the_views_show_the_leader_log_and_timers_of_a_raft_program() {
    let playground = raft_after_first_commit();

    let view = playground.view();
    assert_eq!(view.summary.leader, Some(NodeId(1)));
    assert_eq!(view.summary.term, 1);
    assert_eq!(view.summary.parts, Parts::ALL);

    // One follower has acknowledged the entry, but neither knows yet that it's committed.
    let committed = view.committed.unwrap();
    assert_eq!(format_pairs(&committed.entries), ["color=blue"]);
    assert_eq!(committed.lagging.len(), 2);
    assert_eq!(view.nodes[0].followers.iter().map(|follower| follower.match_index).sum::<u64>(), 1);

    // Both followers have just reset their election timers.
    let timers = playground.traffic().timers;
    assert_eq!(timers.len(), 2);
    assert!(timers.iter().all(|(_, remaining)| (0.8..1.0).contains(remaining)), "{timers:?}");

    // The space-time diagram shows a leader in term 1.
    let diagram = playground.spacetime();
    let mut states = diagram.turns.iter().filter_map(|turn| turn.state);
    assert!(states.any(|state| state.leads && state.term == 1));
}

#[test]
fn a_raft_program_is_checked_for_log_matching_but_not_for_lease_safety() {
    let properties = checked_properties(&raft_after_first_commit());

    assert!(properties.contains(&"log-matching"));
    assert!(!properties.contains(&"lease-safety"));
}

#[test]
fn a_killed_raft_program_shows_its_saved_term_vote_and_log() {
    let mut playground = raft_after_first_commit();

    run_script(&mut playground, "wait 100ms; kill n1");

    let killed = node(&playground, 1);
    assert_eq!(killed.term, 1);
    assert_eq!(killed.voted_for, Some(NodeId(1)));
    assert_eq!(killed.log[0].safety, Safety::Committed);
}

#[test]
fn the_event_log_timeline_and_charts_record_the_history_of_a_raft_program() {
    let mut playground = raft_after_first_commit();

    run_script(&mut playground, "wait 100ms; kill n1; restart n1");

    expect![[r#"
        n1 starts an election for term 1.
        n1 votes for itself in term 1.
        n2 votes for n1 in term 1.
        n3 votes for n1 in term 1.
        n1 becomes leader of term 1.
        You sent `set color blue` to n1.
        n1 receives `set color blue`.
        n1 appends entry 1 to its log.
        n2 appends entry 1 to its log.
        n3 appends entry 1 to its log.
        n1 considers entry 1 committed.
        n1 replies to `set color blue`.
        Saved: `color = blue`.
        n2 considers entry 1 committed.
        n3 considers entry 1 committed.
        n1 is killed and loses everything that wasn't saved to disk.
        n1 restarts with the data that its program saved.
    "#]]
    .assert_eq(&event_log(&playground));

    let marks: Vec<_> = playground.timeline().marks().iter().map(|mark| mark.kind).collect();
    assert_eq!(
        marks,
        [MarkKind::Elected, MarkKind::Commit, MarkKind::Answer, MarkKind::Fault, MarkKind::Repair]
    );
    assert_eq!(playground.timeline().terms.len(), 1);

    // The charts show one commit, and one period of leadership, which has ended.
    let charts = playground.charts();
    assert_eq!(charts.intervals.iter().map(|interval| interval.commits).sum::<u64>(), 1);
    assert!(matches!(charts.reigns[..], [reign] if reign.to.is_some()));
}

#[test]
fn a_program_that_is_not_raft_is_shown_without_raft_terminology() {
    let mut playground = after_script(PRIMARY_BACKUP, "set color blue via n2");

    // A message is shown with the program's own type and fields.
    step_until(&mut playground, |it| {
        let copy = MessageContent::Text("Copy".to_string());
        it.traffic().messages.iter().any(|it| it.shape == Shape::Message && it.content == copy)
    });
    let message = playground.messages(1).0.remove(0);
    assert_eq!(message.title(), "Copy");
    assert_eq!(format_pairs(&message.rows())[1], r#"store={ color: "blue" }"#);
    let request_traces = format!("{:?}", playground.view().request_traces);

    // A node has a store and its own fields, but no Raft role.
    run_script(&mut playground, "wait 50ms; wipe n3");
    let second = node(&playground, 2);
    assert_eq!(
        (second.role, second.parts()),
        (Some(RoleView::Running), Parts::of(|part| part == Part::Store))
    );
    assert!(second.digest.is_some() && second.digest == node(&playground, 1).digest);
    assert_eq!(format_pairs(&second.program.unwrap().card)[1], "copies=1");

    // None of Raft's properties are checked.
    assert_eq!(checked_properties(&playground), ["linearizability", "liveness", "program"]);

    // The event log, exports, and diffs use the program's own words.
    expect![[r#"
        You sent `set color blue` to n2.
        n2 receives `set color blue`.
        n2 redirects the client to n1.
        You sent `set color blue` to n1 (attempt 2).
        n1 receives `set color blue`.
        n1 replies to `set color blue`.
        n3, line 17: got a copy
        n2, line 17: got a copy
        Saved: `color = blue`.
        n3's disk is wiped, erasing everything it had saved.
    "#]]
    .assert_eq(&event_log(&playground));
    assert!(playground.export(Format::ShiViz).finish().unwrap().contains("sends Copy"));
    let differences =
        format!("{:?}", playground.differences(Some(NodeId(2)), DiffBase::Node(NodeId(1)))[0].rows);
    expect![[r#"[("memory", "copies: 0", "copies: 1"), ("disk", "store: { color: \"blue\" }", "nothing")]"#]]
    .assert_eq(&differences);

    // Raft's terms appear nowhere.
    let pictures = [Picture::ClusterView, Picture::Charts]
        .map(|it| it.draw(&playground, &PictureOptions::default(), "").unwrap());
    for text in pictures.into_iter().chain([event_log(&playground), request_traces]) {
        for word in ["term", "lead", "Follower", "majority", "entries", "vote"] {
            assert!(!text.contains(word), "{word} in {text}");
        }
    }
}

#[test]
fn a_difference_between_logs_counts_the_entries_in_a_snapshot() {
    // This program takes a snapshot after every ten entries.
    let program = include_str!("../raft/data/snapshots.js");
    let mut playground =
        after_script(program, "timeout n1\nwait leader\nrepeat 12 { set a 1 via n1 }\nwait 200ms");
    apply_and_finish(&mut playground, Input::Pin(true)).unwrap();
    run_script(&mut playground, "set b 2 via n1\nwait 200ms");

    let rows = playground.differences(Some(NodeId(1)), DiffBase::Pin).remove(0).rows;
    let (_, pinned, current) = rows.iter().find(|(label, ..)| *label == "log").unwrap();
    expect!["ends at 12"].assert_eq(pinned);
    expect![[r#"13 (term 1): { id: 13, op: { type: "set", key: "b", value: "2" } }"#]]
        .assert_eq(current);
}

#[test]
fn a_node_card_shows_a_null_field_as_none() {
    let program = PRIMARY_BACKUP.replacen(
        "store: {},",
        r#"card: ["accepted"], accepted: null, store: {},"#,
        1,
    );
    let playground = after_script(&program, "wait 10ms");

    assert_eq!(format_pairs(&node(&playground, 1).program.unwrap().card), ["accepted=none"]);
}

#[test]
fn a_node_card_shows_only_the_listed_fields_that_exist() {
    // The program's `card` lists `seen` and `absent`, but its fields are `seen` and `other`.
    let playground = after_script(FAILS_ON_REQUEST, "set a b via n3; wait 100ms");

    let n1 = node(&playground, 1);
    assert!(matches!(&n1.program.unwrap().card[..], [(name, _)] if name == "seen"));

    // It has no `store` field either, so there's no stored data to show.
    assert_eq!(n1.digest, None);
    assert_eq!(playground.view().committed, None);
}

#[test]
fn a_node_card_shows_the_line_on_which_its_program_failed() {
    let playground = after_script(FAILS_ON_REQUEST, "set a b via n3; wait 100ms");

    expect!["line 8: `this.missing` is undefined or null here"]
        .assert_eq(&node(&playground, 3).failure.unwrap());

    let picture = Picture::ClusterView.draw(&playground, &PictureOptions::default(), "").unwrap();
    assert!(picture.contains("line 8"));
}

#[test]
fn a_node_without_a_term_is_shown_as_leader_until_its_program_is_replaced() {
    let mut playground = after_script(
        r#"({ state: "follower", start(node) { if (node.id === "n2") this.state = "leader"; } })"#,
        "wait 5ms",
    );

    assert_eq!(playground.view().summary.leader, Some(NodeId(2)));
    assert_eq!(event_log(&playground), "n2 becomes leader.\n");
    assert_eq!(playground.charts().reigns[0].to, None);

    run_script(&mut playground, r#"program "({})""#);
    assert_eq!(playground.charts().reigns[0].to, Some(playground.now()));
}

#[test]
fn a_mixed_cluster_shows_which_nodes_run_the_program() {
    // Each node's flag is `None` if it runs the built-in Raft.
    let mixed_flags = |nodes| {
        let nodes = running_on(nodes, RAFT).view().nodes;
        nodes.iter().map(|node| node.program.as_ref().map(|it| it.is_mixed)).collect::<Vec<_>>()
    };

    assert_eq!(mixed_flags(&[2]), [None, Some(true), None]);

    // An empty list runs the program on every node.
    assert_eq!(mixed_flags(&[]), [Some(false); 3]);
}

#[test]
fn the_automatic_speed_slows_down_for_custom_messages_while_a_request_is_pending() {
    let speed_after = |script| {
        // A node that never answers keeps the request open.
        let mut playground =
            after_script(&FAILS_ON_REQUEST.replace("this.missing.field = 1;", ""), script);
        for input in
            [Input::Speed(Speed::Automatic), Input::Play, Input::Advance(RealTime::from_millis(1))]
        {
            playground.apply(input).unwrap();
        }
        playground.time_scale()
    };

    assert!(speed_after("set a b; wait 50ms") < speed_after("wait 50ms"));
}

#[test]
fn a_program_that_follows_a_built_in_leader_is_not_shown_as_blocked() {
    let mut playground = running_on(&[2], RAFT);
    run_script(&mut playground, "timeout n1; wait leader; set a b; wait 1s");

    // The two entries are the leader's no-op and the write.
    let follower = node(&playground, 2);
    assert_eq!((follower.commit_index, follower.blocked), (2, None));
}
