//! The views show the state that a program has, and omit the rest.

use expect_test::expect;
use kvorum_determinism::time::RealTime;
use kvorum_playground::view::{MarkKind, Part, Parts, RoleView, Safety, Shape};
use kvorum_playground::{DiffBase, Format, Input, Playground, Speed};
use kvorum_raft::NodeId;
use kvorum_render::drawing::picture::{Picture, PictureOptions};

use crate::playground::{COPIES, FAILS, RAFT, after, events, go, node, running_on, types};

fn step_until(playground: &mut Playground, holds: impl Fn(&Playground) -> bool) {
    assert!((0..500).any(|_| go(playground, Input::Step).is_ok() && holds(playground)));
}

fn pairs(pairs: &[(String, String)]) -> Vec<String> {
    pairs.iter().map(|(name, value)| format!("{name}={value}")).collect()
}

fn properties(playground: &Playground) -> Vec<&'static str> {
    playground.verdicts().iter().map(|verdict| verdict.property).collect()
}

#[test]
fn a_raft_is_shown_like_our_own() {
    let mut playground = after(RAFT, "timeout n1; wait 100ms; set color blue via n1");
    for safety in [Safety::InMemory, Safety::OnDisk, Safety::Committed] {
        step_until(&mut playground, |it| {
            node(it, 1).log.iter().any(|entry| entry.safety == safety)
        });
    }
    let view = playground.view();
    assert_eq!(
        (view.summary.leader, view.summary.term, view.summary.parts),
        (Some(NodeId(1)), 1, Parts::ALL)
    );
    let committed = view.committed.unwrap();
    assert_eq!(
        (pairs(&committed.entries), committed.lagging.len()),
        (vec!["color=blue".to_string()], 2)
    );
    assert_eq!(view.nodes[0].followers.iter().map(|it| it.match_index).sum::<u64>(), 1);
    let rings = playground.motion().timers;
    assert!(
        rings.len() == 2 && rings.iter().all(|(_, left)| (0.8..1.0).contains(left)),
        "{rings:?}"
    );
    assert!(
        playground
            .spacetime()
            .turns
            .iter()
            .filter_map(|turn| turn.state)
            .any(|line| line.leads && line.term == 1)
    );
    assert!(
        properties(&playground).contains(&"log-matching")
            && !properties(&playground).contains(&"lease-safety")
    );

    types(&mut playground, "wait 100ms; kill n1");
    let down = node(&playground, 1);
    assert_eq!(
        (down.term, down.voted_for, down.log[0].safety),
        (1, Some(NodeId(1)), Safety::Committed)
    );
    types(&mut playground, "restart n1");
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
    .assert_eq(&events(&playground));
    let marks: Vec<_> = playground.timeline().marks().iter().map(|mark| mark.kind).collect();
    assert_eq!(
        marks,
        [MarkKind::Elected, MarkKind::Commit, MarkKind::Answer, MarkKind::Fault, MarkKind::Repair]
    );
    assert_eq!(playground.timeline().terms.len(), 1);
    let charts = playground.charts();
    assert_eq!(charts.intervals.iter().map(|it| it.commits).sum::<u64>(), 1);
    assert!(matches!(charts.reigns[..], [reign] if reign.to.is_some()));
}

#[test]
fn a_program_that_is_no_raft_is_shown_without_the_words_of_raft() {
    let mut playground = after(COPIES, "set color blue via n2");
    step_until(&mut playground, |it| {
        it.motion().messages.iter().any(|it| it.shape == Shape::Message && it.label == "Copy")
    });
    let message = playground.messages(1).0.remove(0);
    assert_eq!(message.title(), "Copy");
    assert_eq!(pairs(&message.rows())[1], r#"store={ color: "blue" }"#);
    let pending = format!("{:?}", playground.view().request_traces);
    types(&mut playground, "wait 50ms; wipe n3");
    let second = node(&playground, 2);
    assert_eq!(
        (second.role, second.parts()),
        (Some(RoleView::Running), Parts::of(|part| part == Part::Store))
    );
    assert!(second.digest.is_some() && second.digest == node(&playground, 1).digest);
    assert_eq!(pairs(&second.program.unwrap().card)[1], "copies=1");
    assert_eq!(properties(&playground), ["linearizability", "liveness", "program"]);
    assert!(events(&playground).contains("n2, line 17: got a copy"));
    assert!(playground.export(Format::ShiViz).finish().unwrap().contains("sends Copy"));
    let differences =
        format!("{:?}", playground.differences(Some(NodeId(2)), DiffBase::Node(NodeId(1)))[0].rows);
    expect![[r#"[("memory", "copies: 0", "copies: 1"), ("disk", "store: { color: \"blue\" }", "nothing")]"#]]
    .assert_eq(&differences);
    let pictures = [Picture::Stage, Picture::Charts]
        .map(|it| it.draw(&playground, &PictureOptions::default(), "").unwrap());
    for text in pictures.into_iter().chain([events(&playground), pending]) {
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
        after(program, "timeout n1\nwait leader\nrepeat 12 { set a 1 via n1 }\nwait 200ms");
    go(&mut playground, Input::Pin(true)).unwrap();
    types(&mut playground, "set b 2 via n1\nwait 200ms");

    let rows = playground.differences(Some(NodeId(1)), DiffBase::Pin).remove(0).rows;
    let (_, pinned, current) = rows.iter().find(|(label, ..)| *label == "log").unwrap();
    assert_eq!(pinned, "ends at 12");
    assert!(current.starts_with("13 (term "), "{current}");
}

#[test]
fn a_card_says_none_for_null() {
    let program =
        COPIES.replacen("store: {},", r#"card: ["accepted"], accepted: null, store: {},"#, 1);
    let playground = after(&program, "wait 10ms");
    assert_eq!(pairs(&node(&playground, 1).program.unwrap().card), ["accepted=none"]);
}

#[test]
fn a_card_has_the_named_fields_or_the_failure() {
    let playground = after(FAILS, "set a b via n3; wait 100ms");
    let (first, failed) = (node(&playground, 1), node(&playground, 3));
    assert!(matches!(&first.program.unwrap().card[..], [(name, _)] if name == "seen"));
    assert_eq!((first.digest, playground.view().committed), (None, None));
    assert!(failed.failure.unwrap().starts_with("line 8: "));
    assert!(
        Picture::Stage
            .draw(&playground, &PictureOptions::default(), "")
            .unwrap()
            .contains("line 8")
    );
}

#[test]
fn a_leader_needs_no_term_and_its_reign_ends_with_its_program() {
    let mut playground = after(
        r#"({ state: "follower", start(node) { if (node.id === "n2") this.state = "leader"; } })"#,
        "wait 5ms",
    );
    assert_eq!(playground.view().summary.leader, Some(NodeId(2)));
    assert_eq!(events(&playground), "n2 becomes leader.\n");
    assert_eq!(playground.charts().reigns[0].to, None);
    types(&mut playground, r#"program "({})""#);
    assert_eq!(playground.charts().reigns[0].to, Some(playground.now()));
}

#[test]
fn a_mixed_cluster_shows_which_nodes_run_the_program() {
    let marks = |nodes| {
        let nodes = running_on(nodes, RAFT).view().nodes;
        nodes.iter().map(|node| node.program.as_ref().map(|it| it.is_mixed)).collect::<Vec<_>>()
    };
    assert_eq!(marks(&[2]), [None, Some(true), None]);
    assert_eq!(marks(&[]), [Some(false); 3]);
}

#[test]
fn the_automatic_speed_follows_unknown_messages_only_while_you_wait() {
    let scale = |script| {
        // A node that never answers keeps the request open.
        let mut playground = after(&FAILS.replace("this.missing.field = 1;", ""), script);
        for input in
            [Input::Speed(Speed::Automatic), Input::Play, Input::Advance(RealTime::from_millis(1))]
        {
            playground.apply(input).unwrap();
        }
        playground.time_scale()
    };
    assert!(scale("set a b; wait 50ms") < scale("wait 50ms"));
}

#[test]
fn a_program_that_follows_our_leader_is_not_said_to_have_lost_entries() {
    let mut playground = running_on(&[2], RAFT);
    crate::playground::types(&mut playground, "timeout n1; wait leader; set a b; wait 1s");
    let follower = node(&playground, 2);
    assert_eq!((follower.commit_index, follower.blocked), (2, None));
}
