//! What the view shows about nodes, requests, and violations.

use expect_test::expect;

use super::*;
use crate::ViewSource;
use crate::view::MessageContent;

#[test]
fn committed_data_is_shown_even_if_no_running_node_has_applied_it() {
    let mut playground = Playground::new(3, 1);
    play_for_millis(&mut playground, 1_000);

    // Kill the leader right after it commits a write.
    run_command(&mut playground, "set city Rome");
    let committed = |playground: &Playground| playground.view().committed.unwrap();
    while committed(&playground).len == 0 {
        playground.apply(Input::Step).unwrap();
    }
    run_command(&mut playground, "kill leader");

    let after_kill = committed(&playground);
    assert_eq!(*after_kill.entries, [("city".to_string(), "Rome".to_string())]);
    assert_eq!(after_kill.lagging.len(), 2, "the others do not know that it is committed");

    // The followers catch up under a new leader.
    play_for_millis(&mut playground, 1_000);
    assert_eq!((committed(&playground).len, committed(&playground).lagging), (1, Vec::new()));

    // A lost disk may take committed data with it.
    run_command(&mut playground, "wipe n1");
    run_command(&mut playground, "kill all");
    run_command(&mut playground, "restart n2");
    assert_eq!(committed(&playground).len, 0);
}

#[test]
fn a_named_clients_request_has_a_label() {
    let mut playground = Playground::new(3, 1);
    play_for_millis(&mut playground, 1_000);
    run_command(&mut playground, "client Ada add");

    run_command(&mut playground, "as Ada get city");
    playground.apply(Input::Pause).unwrap();

    let messages = playground.traffic().messages;
    let request = messages.iter().find(|message| message.shape == Shape::Request);
    assert_eq!(request.unwrap().content, MessageContent::Text("read city".to_string()));
}

#[test]
fn a_message_that_is_too_fast_to_read_has_no_label() {
    let mut playground = Playground::new(3, 1);
    play_for_millis(&mut playground, 1_000);

    // Step until the write is on its way to both followers.
    run_command(&mut playground, "set color blue");
    let which_are_readable = |playground: &Playground| {
        let messages = playground.traffic().messages.into_iter();
        let appends = messages.filter(|message| message.shape == Shape::Append);
        appends.map(|message| message.content != MessageContent::TooFast).collect::<Vec<_>>()
    };
    while which_are_readable(&playground).is_empty() {
        playground.apply(Input::Step).unwrap();
    }

    let readable_at_speed = |playground: &mut Playground, speed| {
        playground.apply(Input::Speed(Speed::new(speed))).unwrap();
        which_are_readable(playground)
    };
    assert_eq!(readable_at_speed(&mut playground, 20_000), [true, true], "while paused");

    playground.apply(Input::Play).unwrap();
    assert_eq!(readable_at_speed(&mut playground, 20_000), [false, false], "at 20 times real time");
    assert_eq!(readable_at_speed(&mut playground, 20), [true, true], "at a fiftieth of it");
}

#[test]
fn a_request_trace_lists_each_hop_of_a_redirected_write() {
    let mut playground = Playground::new(3, 1);
    play_for_millis(&mut playground, 1_000);
    let leader = playground.view().summary.leader.unwrap();
    let follower = (1..=3).map(NodeId).find(|id| *id != leader).unwrap();

    // At first, the trace includes hops that haven't happened yet.
    run_command(&mut playground, &format!("set color blue via {follower}"));
    let sent = &playground.view().request_traces[0];
    assert!(sent.answer.is_none());
    assert!(sent.hops.iter().any(|hop| hop.at.is_none()), "some are ahead");

    play_for_millis(&mut playground, 500);
    let request_traces = playground.view().request_traces;
    let labels: Vec<&str> = request_traces[0].hops.iter().map(|hop| hop.label.as_str()).collect();
    let (follower, leader) = (follower.to_string(), format!("leader {leader}"));
    assert_eq!(labels, ["you", &follower, &leader, "committed", "answer"]);
    assert_eq!(request_traces[0].answer.as_ref().unwrap().kind, AnswerKind::Success);
}

#[test]
fn a_request_trace_counts_down_the_copies_that_it_needs_for_a_majority() {
    let mut playground = Playground::new(5, 1);
    play_for_millis(&mut playground, 1_000);
    run_command(&mut playground, "add n6");

    // Collect the labels of the hop that waits for a majority, once every millisecond.
    let mut labels = Vec::new();
    for _ in 0..500 {
        play_for_millis(&mut playground, 1);
        let hops = playground.view().request_traces.remove(0).hops;
        let waiting =
            hops.into_iter().filter(|hop| hop.title == "The leader is waiting for a majority.");
        labels.extend(waiting.map(|hop| hop.label));
    }
    labels.dedup();

    // The first entry adds n6 as a learner. The request then waits for the entry that makes n6 a
    // voter.
    let expected = ["3 more copies", "2 more copies", "1 more copy", "majority"];
    assert!(labels.iter().all(|label| expected.contains(&label.as_str())), "{labels:?}");
    assert!(labels.len() > 1 && labels.ends_with(&["majority".to_string()]), "{labels:?}");
}

/// n1 commits a no-op entry and `a = one`, stores `a = two` without replicating it, and is killed.
const CRASH_SCRIPT: &str = "cluster 3 seed 1\ntimeout n1\nwait leader\nset a one\nwait agree\n\
     cut n1 -> n2\ncut n1 -> n3\nset a two &\nwait 50ms\nkill n1\n";

#[test]
fn a_dead_node_shows_the_log_on_its_disk() {
    let view = driver::playground_after_script(CRASH_SCRIPT).view();

    let dead = &view.nodes[0];
    assert_eq!((dead.status, dead.role), (Status::Down, None));
    assert_eq!(dead.digest, None);

    // The no-op entry and `a = one` are committed, but `a = two` is only on this disk.
    let safeties: Vec<Safety> = dead.log.iter().map(|entry| entry.safety).collect();
    assert_eq!(safeties, [Safety::Committed, Safety::Committed, Safety::OnDisk]);
    assert_eq!(*view.committed.unwrap().entries, [("a".to_string(), "one".to_string())]);
}

#[test]
fn a_wiped_node_shows_an_empty_log() {
    let script = format!("{CRASH_SCRIPT}wipe n1\n");

    let view = driver::playground_after_script(&script).view();

    assert!(view.nodes[0].log.is_empty());
}

/// A node's card shows the reason for a wait as long as it lasts, and the event log reports it
/// once.
#[test]
fn a_node_shows_why_it_is_blocked_until_the_cause_is_gone() {
    let mut playground = driver::playground_after_script(
        "cluster 3 seed 25\ntimeout n1\nwait leader\nset a one\nwait agree\nwipe n3\nrestart n3\n\
         wait 400ms\n",
    );
    let blocked_reason = |playground: &Playground, node: usize| {
        let blocked = playground.view().nodes[node].blocked.clone();
        blocked.map(|blocked| blocked.to_string())
    };

    // n3 was wiped, and the leader doesn't know.
    let lost = "n3 has lost entries up to 2, but n1 thinks it still has them and only sends later \
                ones (§5.3).";
    assert_eq!(blocked_reason(&playground, 2).as_deref(), Some(lost));
    let times_logged = |playground: &Playground| {
        let sentences = playground.sentences(0);
        sentences.filter(|sentence| sentence.text == lost).count()
    };
    assert_eq!(times_logged(&playground), 1);

    // A new leader finds out what n3 really has.
    run_command(&mut playground, "transfer n2");
    play_for_millis(&mut playground, 300);
    assert_eq!([0, 1, 2].map(|node| blocked_reason(&playground, node)), [None, None, None]);

    // n1 is blocked for as long as it's isolated.
    run_command(&mut playground, "partition n1 | n2 n3");
    play_for_millis(&mut playground, 1_000);
    let alone = "n1 can't be elected because n2 and n3 are unreachable. It can get 1 of the 2 \
                 votes it needs (§5.2).";
    assert_eq!(blocked_reason(&playground, 0).as_deref(), Some(alone));

    run_command(&mut playground, "heal");
    play_for_millis(&mut playground, 500);
    assert_eq!(blocked_reason(&playground, 0), None);
}

#[test]
fn a_killed_learner_is_still_shown_as_a_learner() {
    let script =
        "cluster 3 seed 118\ntimeout n1\nwait leader\nadd n4 learner\nwait agree\nkill n4\n";
    let nodes = driver::playground_after_script(script).view().nodes;

    let learners: Vec<NodeId> =
        nodes.iter().filter(|node| node.is_learner).map(|node| node.id).collect();
    assert_eq!(learners, [4]);
}

#[test]
fn a_leader_that_another_has_replaced_is_shown_as_old() {
    let mut playground = Playground::new(3, 1);
    // Without check-quorum, n1 won't step down when it's cut off.
    run_command(&mut playground, "rule check-quorum off");
    run_command(&mut playground, "timeout n1");
    play_for_millis(&mut playground, 300);

    run_command(&mut playground, "partition n1 | n2 n3");
    play_for_millis(&mut playground, 1_000);

    let roles: Vec<_> = playground.view().nodes.iter().filter_map(|node| node.role).collect();
    assert_eq!(roles[0], RoleView::OldLeader);
    assert!(roles[1..].contains(&RoleView::Leader));
}

#[test]
fn a_partition_shows_its_sides() {
    let mut playground = Playground::new(5, 1);
    assert!(playground.view().sides.is_empty());

    run_command(&mut playground, "partition n1 n2 | n3 n4 n5");
    assert_eq!(playground.view().sides, [vec![1, 2], vec![3, 4, 5]]);

    run_command(&mut playground, "heal");
    assert!(playground.view().sides.is_empty());
}

#[test]
fn a_run_with_a_switched_rule_stays_marked_as_modified() {
    let mut playground = Playground::new(3, 1);
    assert_eq!(playground.view().summary.modified, RaftDeviation::No);

    run_command(&mut playground, "rule step-down off");
    let off = RaftDeviation::Rules("step-down off".to_string());
    assert_eq!(playground.view().summary.modified, off);

    run_command(&mut playground, "rule step-down on");
    assert_eq!(playground.view().summary.modified, RaftDeviation::Before);
}

#[test]
fn an_addition_to_the_papers_raft_is_not_a_modification() {
    let modified_after = |lines: &str| {
        let mut playground = Playground::new(3, 1);
        for line in lines.split("; ") {
            playground.apply(Input::Console(line.to_string())).unwrap();
        }
        playground.view().summary.modified
    };

    // Starting from the paper's Raft, extensions can be turned on and off freely.
    for lines in [
        "raft paper; rule no-op on",
        "raft paper; rule prevote on; rule check-quorum on; rule prevote off",
    ] {
        assert_eq!(modified_after(lines), RaftDeviation::No, "{lines}");
    }

    // Turning off a rule that the chosen variant includes is a modification.
    for (lines, rules) in [
        ("rule prevote off", "prevote off"),
        ("raft paper; raft default; rule prevote off", "prevote off"),
        ("raft paper; rule no-op on; rule step-down off", "step-down off"),
    ] {
        assert_eq!(modified_after(lines), RaftDeviation::Rules(rules.to_string()), "{lines}");
    }
}

#[test]
fn the_summary_names_both_leaders_of_the_same_term() {
    let mut playground = Playground::new(3, 7);
    // Without this rule, two candidates can win the same term.
    run_command(&mut playground, "rule majority-quorum off");
    play_for_millis(&mut playground, 2_000);

    let summary = playground.view().summary;
    expect!["A property was violated. election-safety: n3 and n2 both became leader in term 1."]
        .assert_eq(&summary.violation.unwrap().sentence);
    assert!(summary.leader.is_some() && summary.rivals.len() == 1, "{:?}", summary.rivals);
    assert!(!summary.rivals.contains(&summary.leader.unwrap()));
}

#[test]
fn a_violation_pauses_playback_and_is_named_in_the_summary() {
    let mut playground = Playground::new(5, 1);
    run_command(&mut playground, "rule consistency-check off");
    run_command(&mut playground, "clients 5 keys 2 writes 80% every 5ms");

    play_for_millis(&mut playground, 3_000);
    assert!(!playground.is_playing());
    let ViolationSummary { what, sentence } = playground.view().summary.violation.unwrap();
    expect!["A property was violated. log-matching: n2 and another node both have entry 6 from term 1, but their logs differ at or before that entry."].assert_eq(&sentence);
    assert!(!sentence.contains("In total"), "{sentence}");
    assert_eq!(what, "log-matching");

    // After a second property is violated, the summary describes that one and gives the total.
    while playground.checks().iter().filter(|check| check.is_violated()).count() < 2 {
        playground.apply(Input::Play).unwrap();
        play_for_millis(&mut playground, 100);
    }
    let ViolationSummary { what, sentence } = playground.view().summary.violation.unwrap();
    assert!(!sentence.contains("log-matching"), "{sentence}");
    expect!["A property was violated. acknowledged-writes: request 1 from w2 was acknowledged as entry 6, but n2 has a different entry at that index. In total, 2 properties have been violated."].assert_eq(&sentence);
    assert_eq!(what, "2 properties");
}
