//! The reducer: time, console, and the views that a page draws.

pub(crate) mod driver;

use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MessageAction, MessageId, MessageRef};

use super::*;
use crate::tests::driver::{act, advance, types};
use crate::view::{
    AnswerKind, ConsoleKind, RaftDeviation, RoleView, Safety, Shape, Status, ViolationSummary,
};

/// Lets milliseconds of cluster time pass.
fn pass(playground: &mut Playground, millis: u64) {
    playground.apply(Input::Play).unwrap();
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    for _ in 0..millis {
        advance(playground, 1);
    }
}

#[test]
fn it_starts_by_itself_and_elects_a_leader() {
    let mut playground = Playground::new(5, 3);
    assert!(playground.is_playing());
    pass(&mut playground, 1_000);
    let view = playground.view();
    assert!(view.summary.leader.is_some());
    assert_eq!((view.summary.quorum, view.summary.members), (3, 5));
    let leaders = view.nodes.iter().filter(|node| node.role == Some(RoleView::Leader));
    assert_eq!(leaders.count(), 1);
    let committed = view.committed.unwrap();
    assert_eq!((committed.lagging, committed.differing), (Vec::new(), Vec::new()));
}

#[test]
fn committed_data_is_shown_while_no_running_node_has_executed_it() {
    let mut playground = Playground::new(3, 1);
    pass(&mut playground, 1_000);
    act(&mut playground, "set city Rome");
    let shown = |playground: &Playground| playground.view().committed.unwrap();
    while shown(&playground).len == 0 {
        playground.apply(Input::Step).unwrap();
    }
    act(&mut playground, "kill leader");
    let left = shown(&playground);
    assert_eq!(*left.entries, [("city".to_string(), "Rome".to_string())]);
    assert_eq!(left.lagging.len(), 2, "the others do not know that it is committed");
    pass(&mut playground, 1_000);
    assert_eq!((shown(&playground).len, shown(&playground).lagging), (1, Vec::new()));
    // A lost disk may take committed data with it.
    act(&mut playground, "wipe n1");
    act(&mut playground, "kill all");
    act(&mut playground, "restart n2");
    assert_eq!(shown(&playground).len, 0);
}

#[test]
fn a_message_that_is_too_fast_to_read_has_no_label() {
    let mut playground = Playground::new(3, 1);
    pass(&mut playground, 1_000);
    act(&mut playground, "set color blue");
    let appends = |playground: &Playground| {
        let motion = playground.motion();
        let appends = motion.messages.into_iter().filter(|message| message.shape == Shape::Append);
        appends.map(|message| message.label).collect::<Vec<_>>()
    };
    while appends(&playground).is_empty() {
        playground.apply(Input::Step).unwrap();
    }
    let read = |playground: &mut Playground, speed| {
        playground.apply(Input::Speed(Speed::new(speed))).unwrap();
        appends(playground)
    };
    assert_eq!(read(&mut playground, 20_000), ["2", "2"], "while paused");
    playground.apply(Input::Play).unwrap();
    assert_eq!(read(&mut playground, 20_000), ["", ""], "twenty times real time");
    assert_eq!(read(&mut playground, 20), ["2", "2"], "a fiftieth of it");
}

#[test]
fn time_stands_still_while_paused_and_a_step_is_one_event() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Pause).unwrap();
    playground.apply(Input::Advance(RealTime::from_secs(1))).unwrap();
    assert_eq!(playground.now(), Time::ZERO);
    playground.apply(Input::Step).unwrap();
    assert_eq!(playground.view().clock.events, 1);
    assert!(playground.now() > Time::ZERO);
}

#[test]
fn a_long_absence_is_no_backlog() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
    playground.apply(Input::Advance(RealTime::from_secs(3_600))).unwrap();
    assert_eq!(playground.now(), Time::from_micros(100_000));
}

#[test]
fn the_speed_at_which_a_span_passes_is_never_the_unbounded_one() {
    let passing = |cluster, real| Speed::passing(Duration::from_micros(cluster), real);
    let second = RealTime::from_secs(1);
    assert_eq!(passing(1_000_000, second), Speed::new(1_000), "real time");
    assert_eq!(passing(30_000_999, RealTime::from_secs(15)), Speed::new(2_000));
    assert_eq!(passing(0, second), Speed::SLOWEST);
    for longest in [u64::MAX, u64::from(u32::MAX) * 1_000] {
        assert_eq!(passing(longest, second), Speed::FASTEST);
    }
    assert_eq!(passing(1, RealTime::ZERO), Speed::FASTEST);
}

#[test]
fn as_fast_as_it_goes_is_bounded_by_events_alone() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
    playground.apply(Input::Advance(RealTime::from_micros(1))).unwrap();
    assert_eq!(playground.view().clock.events, u64::from(EVENTS_PER_ADVANCE));
    for node in 1..=3 {
        act(&mut playground, &format!("kill n{node}"));
    }
    for _ in 0..5 {
        advance(&mut playground, 16);
    }
    let quiet = playground.now();
    advance(&mut playground, 16);
    assert_eq!(
        playground.now(),
        quiet + Duration::from_secs(16),
        "nothing happens, and time passes"
    );
}

#[test]
fn slow_speeds_lose_no_time_to_rounding() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Speed(Speed::SLOWEST)).unwrap();
    for _ in 0..10 {
        playground.apply(Input::Advance(RealTime::from_micros(16_700))).unwrap();
    }
    assert_eq!(playground.now(), Time::from_micros(167));
}

#[test]
fn the_playback_speed_never_changes_the_run() {
    let mut slow = Playground::new(5, 9);
    let mut fast = Playground::new(5, 9);
    slow.apply(Input::Speed(Speed::new(700))).unwrap();
    fast.apply(Input::Speed(Speed::new(7_000))).unwrap();
    for _ in 0..1_000 {
        advance(&mut slow, 1);
    }
    for _ in 0..100 {
        advance(&mut fast, 1);
    }
    assert_eq!(slow.digest(), fast.digest());
}

#[test]
fn curl_lines_are_answered_as_over_http() {
    let mut playground = Playground::new(5, 3);
    pass(&mut playground, 500);
    act(&mut playground, r#"curl "http://localhost:8080/set?key=myKey&value=myValue""#);
    pass(&mut playground, 500);
    act(&mut playground, r#"curl "http://localhost:8080/get?key=myKey""#);
    pass(&mut playground, 500);
    act(&mut playground, r#"curl "http://localhost:8080/get?key=other""#);
    pass(&mut playground, 500);
    let output = playground.console(0).filter(|line| line.kind != ConsoleKind::Input);
    let output: Vec<&str> = output.map(|line| line.text.as_str()).collect();
    let expected =
        [r#"{"status":"success"}"#, r#"{"value":"myValue"}"#, "HTTP status 404", "Key not found"];
    assert_eq!(output, expected);
}

#[test]
fn curl_lines_compare_list_delete_and_change_the_members() {
    let mut playground = Playground::new(3, 3);
    for (line, answer) in [
        ("'URL/set?key=a&value=1'", r#"{"status":"success"}"#),
        ("'URL/set?key=a&value=2&expected=0'", "not changed: the value is 1"),
        ("'URL/keys?prefix=a'", r#"{"keys":["a"]}"#),
        ("'URL/delete?key=a'", r#"{"status":"success"}"#),
        ("-X POST URL/nodes", r#"{"status":"success","node":"n4"}"#),
        ("-X DELETE URL/nodes/n4", r#"{"status":"success"}"#),
    ] {
        let line =
            format!("curl {line}").replace("URL", "http://localhost:8080").replace('\'', "\"");
        playground.apply(Input::Console(line)).unwrap();
        pass(&mut playground, 1_000);
        assert_eq!(playground.console(0).last().unwrap().text, answer);
    }
}

#[test]
fn a_bad_line_changes_nothing_and_says_where_and_why() {
    let mut playground = Playground::new(3, 1);
    let before = playground.run().cluster().digest();
    let problem = types(&mut playground, "kill n9").unwrap_err();
    assert_eq!(problem.to_string(), "there is no node n9");
    let problem = types(&mut playground, "set k").unwrap_err();
    assert!(problem.to_string().contains("column 6"), "{problem}");
    assert_eq!(playground.run().cluster().digest(), before);
    assert_eq!(playground.console(0).count(), 4);
}

#[test]
fn a_request_has_a_trace_of_hops() {
    let mut playground = Playground::new(3, 1);
    pass(&mut playground, 1_000);
    let leader = playground.view().summary.leader.unwrap();
    let follower = (1..=3).map(NodeId).find(|id| *id != leader).unwrap();
    act(&mut playground, &format!("set color blue via {follower}"));
    let sent = &playground.view().request_traces[0];
    assert!(sent.answer.is_none());
    assert!(sent.hops.iter().any(|hop| hop.at.is_none()), "some are ahead");
    pass(&mut playground, 500);
    let request_traces = playground.view().request_traces;
    let labels: Vec<&str> = request_traces[0].hops.iter().map(|hop| hop.label.as_str()).collect();
    let (follower, leader) = (follower.to_string(), format!("leader {leader}"));
    assert_eq!(labels, ["you", &follower, &leader, "committed", "answer"]);
    assert_eq!(request_traces[0].answer.as_ref().unwrap().kind, AnswerKind::Success);
}

#[test]
fn a_request_counts_only_the_copies_that_it_lacks() {
    let mut playground = Playground::new(5, 1);
    pass(&mut playground, 1_000);
    act(&mut playground, "add n6");
    let mut labels = Vec::new();
    for _ in 0..500 {
        pass(&mut playground, 1);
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

#[test]
fn a_dead_node_shows_its_disk() {
    let script = "cluster 3 seed 1\ntimeout n1\nwait leader\nset a one\nwait agree\n\
                  cut n1 -> n2\ncut n1 -> n3\nset a two &\nwait 50ms\nkill n1\n";
    let view = driver::play_script(script).view();
    let dead = &view.nodes[0];
    assert_eq!((dead.status, dead.role), (Status::Down, None));
    let shown: Vec<Safety> = dead.log.iter().map(|entry| entry.safety).collect();
    assert_eq!(shown, [Safety::Committed, Safety::Committed, Safety::OnDisk], "what it knew");
    assert_eq!(dead.digest, None);
    assert_eq!(*view.committed.unwrap().entries, [("a".to_string(), "one".to_string())]);
    let wiped = driver::play_script(&format!("{script}wipe n1\n")).view();
    assert!(wiped.nodes[0].log.is_empty());
}

/// A node's card shows the reason for a wait as long as it lasts, and the event log reports it
/// once.
#[test]
fn what_a_node_waits_for_lasts_as_long_as_it_is_so() {
    let mut playground = driver::play_script(
        "cluster 3 seed 25\ntimeout n1\nwait leader\nset a one\nwait agree\nwipe n3\nrestart n3\n\
         wait 400ms\n",
    );
    let on = |playground: &Playground, node: usize| {
        let blocked = playground.view().nodes[node].blocked.clone();
        blocked.map(|blocked| blocked.to_string())
    };
    let lost = "n3 has lost entries up to 2, but n1 thinks it still has them and only sends later \
                ones (§5.3).";
    assert_eq!(on(&playground, 2).as_deref(), Some(lost));
    let told = |playground: &Playground| {
        let sentences = playground.sentences(0);
        sentences.filter(|sentence| sentence.text == lost).count()
    };
    assert_eq!(told(&playground), 1);
    act(&mut playground, "transfer n2");
    pass(&mut playground, 300);
    assert_eq!([0, 1, 2].map(|node| on(&playground, node)), [None, None, None]);
    act(&mut playground, "partition n1 | n2 n3");
    pass(&mut playground, 1_000);
    let alone = "n1 can't be elected because n2 and n3 are unreachable. It can get 1 of the 2 \
                 votes it needs (§5.2).";
    assert_eq!(on(&playground, 0).as_deref(), Some(alone));
    act(&mut playground, "heal");
    pass(&mut playground, 500);
    assert_eq!(on(&playground, 0), None);
}

#[test]
fn a_learner_that_is_down_is_still_one() {
    let script =
        "cluster 3 seed 118\ntimeout n1\nwait leader\nadd n4 learner\nwait agree\nkill n4\n";
    let nodes = driver::play_script(script).view().nodes;
    let learners: Vec<NodeId> =
        nodes.iter().filter(|node| node.is_learner).map(|node| node.id).collect();
    assert_eq!(learners, [4]);
}

#[test]
fn a_leader_that_another_has_replaced_is_shown_as_old() {
    let mut playground = Playground::new(3, 1);
    act(&mut playground, "rule check-quorum off");
    act(&mut playground, "timeout n1");
    pass(&mut playground, 300);
    act(&mut playground, "partition n1 | n2 n3");
    pass(&mut playground, 1_000);
    let roles: Vec<_> = playground.view().nodes.iter().filter_map(|node| node.role).collect();
    assert_eq!(roles[0], RoleView::OldLeader);
    assert!(roles[1..].contains(&RoleView::Leader));
}

#[test]
fn a_partition_shows_its_sides() {
    let mut playground = Playground::new(5, 1);
    assert!(playground.view().sides.is_empty());
    act(&mut playground, "partition n1 n2 | n3 n4 n5");
    assert_eq!(playground.view().sides, [vec![1, 2], vec![3, 4, 5]]);
    act(&mut playground, "heal");
    assert!(playground.view().sides.is_empty());
}

#[test]
fn a_run_with_a_switched_rule_stays_marked_as_modified() {
    let mut playground = Playground::new(3, 1);
    assert_eq!(playground.view().summary.modified, RaftDeviation::No);
    act(&mut playground, "rule step-down off");
    let off = RaftDeviation::Rules("step-down off".to_string());
    assert_eq!(playground.view().summary.modified, off);
    act(&mut playground, "rule step-down on");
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
    for lines in [
        "raft paper; rule no-op on",
        "raft paper; rule prevote on; rule check-quorum on; rule prevote off",
    ] {
        assert_eq!(modified_after(lines), RaftDeviation::No, "{lines}");
    }
    for (lines, rules) in [
        ("rule prevote off", "prevote off"),
        ("raft paper; raft default; rule prevote off", "prevote off"),
        ("raft paper; rule no-op on; rule step-down off", "step-down off"),
    ] {
        assert_eq!(modified_after(lines), RaftDeviation::Rules(rules.to_string()), "{lines}");
    }
}

#[test]
fn of_two_leaders_of_one_term_both_are_named() {
    let mut playground = Playground::new(3, 7);
    act(&mut playground, "rule majority-quorum off");
    pass(&mut playground, 2_000);
    let summary = playground.view().summary;
    assert!(summary.violation.unwrap().sentence.contains("election-safety"));
    assert!(summary.leader.is_some() && summary.rivals.len() == 1, "{:?}", summary.rivals);
    assert!(!summary.rivals.contains(&summary.leader.unwrap()));
}

#[test]
fn a_broken_property_stops_the_run_and_says_what_broke() {
    let mut playground = Playground::new(5, 1);
    act(&mut playground, "rule consistency-check off");
    act(&mut playground, "clients 5 keys 2 writes 80% every 5ms");
    pass(&mut playground, 3_000);
    assert!(!playground.is_playing());
    let ViolationSummary { what, sentence } = playground.view().summary.violation.unwrap();
    assert!(sentence.contains("log-matching") && !sentence.contains("in all"), "{sentence}");
    assert_eq!(what, "log-matching");
    // The summary names the latest violation, and says that there are others.
    while playground.verdicts().iter().filter(|verdict| verdict.broken.is_some()).count() < 2 {
        playground.apply(Input::Play).unwrap();
        pass(&mut playground, 100);
    }
    let ViolationSummary { what, sentence } = playground.view().summary.violation.unwrap();
    assert!(!sentence.contains("log-matching"), "{sentence}");
    assert!(sentence.ends_with(" In total, 2 properties have been violated."), "{sentence}");
    assert_eq!(what, "2 properties");
}

#[test]
fn speeds_are_displayed_as_factors() {
    let print = |speed| Speed::new(speed).to_string();
    assert_eq!(print(0), "auto");
    assert_eq!(print(1), "1/1000");
    assert_eq!(print(50), "1/20");
    assert_eq!(print(1_000), "1×");
    assert_eq!(print(2_500), "2.5×");
    assert_eq!(print(1_000_000), "1000×");
}

/// Plays until a message is in flight, and returns its id.
fn first_in_flight(playground: &mut Playground) -> u64 {
    loop {
        if let Some(message) = playground.messages(1).0.first() {
            return message.id;
        }
        playground.apply(Input::Step).unwrap();
    }
}

#[test]
fn a_message_in_flight_can_be_inspected_delayed_and_dropped() {
    let mut playground = Playground::new(3, 1);
    let id = first_in_flight(&mut playground);
    let message = playground.message(id).unwrap();
    assert_eq!(message.kind, "PreVote", "the first message of a cluster");
    assert_ne!(message.from, message.to);
    assert!(message.sent_at <= playground.now() && playground.now() < message.arrives_at);
    let names: Vec<&str> = message.fields.iter().map(|(name, _)| *name).collect();
    assert_eq!(names, ["term", "last_log_index", "last_log_term"]);
    let mail = |handling| Action::Mail { which: MessageRef::Numbered(MessageId(id)), handling };
    let later = MessageAction::Delay(Duration::from_millis(50));
    playground.apply(Input::Act(mail(later))).unwrap();
    let delayed = playground.message(id).unwrap();
    assert_eq!(delayed.arrives_at, message.arrives_at + Duration::from_millis(50));
    playground.apply(Input::Act(mail(MessageAction::Drop))).unwrap();
    assert_eq!(playground.message(id), None);
    assert!(playground.apply(Input::Act(mail(MessageAction::Drop))).is_err(), "it is gone");
}

#[test]
fn a_link_with_its_own_settings_is_listed() {
    let mut playground = Playground::new(3, 1);
    assert_eq!(playground.view().links, []);
    act(&mut playground, "link n1 -> n3 latency 100ms loss 20%");
    let links = playground.view().links;
    let seen: Vec<_> =
        links.iter().map(|link| (link.from.0, link.to.0, link.latency, link.loss)).collect();
    let latency = Duration::from_millis(100);
    assert_eq!(seen, [(1, 3, (latency, latency), 200_000)]);
}

#[test]
fn everything_that_chaos_breaks_can_be_repaired() {
    let mut playground = Playground::new(5, 7);
    assert_eq!(playground.repairs(), []);
    act(&mut playground, "chaos 100%");
    assert_eq!(playground.view().network.chaos, 1_000_000);
    pass(&mut playground, 10_000);
    act(&mut playground, "link n1 -> n2 loss 50%");
    act(&mut playground, "chaos off");
    assert_eq!(playground.view().network.chaos, 0);
    assert_ne!(playground.repairs(), [], "ten seconds of it leave something broken");
    for repair in playground.repairs() {
        playground.apply(Input::Act(repair)).unwrap();
    }
    assert_eq!(playground.repairs(), []);
    let view = playground.view();
    assert!(view.cuts.is_empty() && view.links.is_empty());
    assert!(view.nodes.iter().all(|node| node.status == Status::Running));
    let good = (Duration::from_millis(2), Duration::ZERO, 1_000_000);
    assert!(view.nodes.iter().all(|node| (node.fsync, node.cpu, node.clock_rate) == good));
}
