//! What the view and the event log show about an observed cluster.

use expect_test::expect;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::RoleView;
use kvorum_playground::{Playground, ViewSource};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::Status::{Down, Running};

use super::{
    LEADER_KILLED, N1_TO_N2, N2_TO_N1, N3_TO_N2, NO_VIOLATIONS, append_in_term, at, event_log,
    message, observe_live, observe_three_nodes, sent_messages, violated_properties,
};
use crate::format::{self, SentMessage, Status, SystemInfo};
use crate::{Kind, Observation, RaftMessage, Source, TraceEventKind, begin_twin};

#[test]
fn the_event_log_describes_a_real_failover() {
    let log = event_log(&observe_live(LEADER_KILLED));

    // The whole log is long, so compare only its milestones.
    let keywords = ["killed", "becomes leader", "no-op", "is committed because", "Saved"];
    let milestones: Vec<_> =
        log.lines().filter(|line| keywords.iter().any(|word| line.contains(*word))).collect();

    expect![[r#"
        n2 becomes leader of term 2 with 3 of 3 votes (§5.2).
        n2 starts term 2 by appending a no-op entry at index 4 (§8).
        Entry 4 is committed because it's on 3 of 3 disks and is from n2's own term (§5.4.2).
        Entry 7 is committed because it's on 3 of 3 disks and is from n2's own term (§5.4.2).
        Entry 8 is committed because it's on 3 of 3 disks and is from n2's own term (§5.4.2).
        Entry 9 is committed because it's on 3 of 3 disks and is from n2's own term (§5.4.2).
        Saved: `color = blue`.
        n2 is killed and loses everything that wasn't saved to disk.
        n1 becomes leader of term 3 with 2 of 3 votes (§5.2).
        n1 starts term 3 by appending a no-op entry at index 10 (§8).
        Entry 10 is committed because it's on 2 of 3 disks and is from n1's own term (§5.4.2).
        Entry 11 is committed because it's on 2 of 3 disks and is from n1's own term (§5.4.2).
        Saved: `color = green`.
        Entry 12 is committed because it's on 3 of 3 disks and is from n1's own term (§5.4.2)."#]]
    .assert_eq(&milestones.join("\n"));
}

#[test]
fn a_real_failover_ends_with_one_leader_and_identical_stores() {
    let observation = observe_live(LEADER_KILLED);

    let view = observation.view();
    assert_eq!(view.summary.term, 3);
    let leaders = view.nodes.iter().filter(|node| node.role == Some(RoleView::Leader));
    assert_eq!(leaders.count(), 1);
    for node in &view.nodes {
        assert_eq!(*node.store, [("color".to_string(), "green".to_string())]);
    }
    assert_eq!(violated_properties(&observation), NO_VIOLATIONS);
}

#[test]
fn a_real_trace_fills_the_timeline_the_spacetime_diagram_and_the_history() {
    let observation = observe_live(LEADER_KILLED);

    assert!(observation.timeline().terms.len() >= 2);
    assert!(!observation.spacetime().traces.is_empty());
    assert_eq!(observation.operations().keys.len(), 1);
}

#[test]
fn a_deposed_leader_stays_deposed_after_its_successor_exits() {
    // n1 is the leader of term 1, and n3 is the leader of term 2 until its process exits.
    let mut events = sent_messages([
        (N1_TO_N2, append_in_term(1).entry("a")),
        (N3_TO_N2, append_in_term(2).after_index(1).prev_term(1).entry("b")),
    ]);
    events.push(at(3, TraceEventKind::Ended { node: 3, said: String::new() }));

    let view = observe_three_nodes(events).view();

    assert_eq!(view.summary.leader, None);
    assert_eq!(view.summary.term, 2);
    assert_eq!(view.nodes[0].role, Some(RoleView::OldLeader));
}

#[test]
fn a_copy_on_a_learner_does_not_count_toward_the_majority() {
    let arrives_at = Time::ZERO;
    let append = SentMessage {
        id: 1,
        from: 1,
        to: 4,
        arrives_at,
        message: append_in_term(1).entry("set color blue"),
    };
    let ack = RaftMessage { index: 1, ..message(Kind::AppResp, 1) };
    let ack = SentMessage { id: 2, from: 4, to: 1, arrives_at, message: ack };
    let action = "set color blue".to_string();

    // n1 replicates a write to the learner n4, which acknowledges it.
    let observation = observe_three_nodes(vec![
        at(1, TraceEventKind::Members { voters: vec![1, 2, 3], learners: vec![4] }),
        at(2, TraceEventKind::Asked { request: 1, action, to: 1, arrives_at }),
        at(3, TraceEventKind::Sent(append)),
        at(4, TraceEventKind::Sent(ack)),
        at(5, TraceEventKind::Over { id: 2, fate: format::Fate::Arrived }),
    ]);

    // The request's path labels that as an extra copy instead of a step toward a majority.
    let view = observation.view();
    let labels: Vec<_> = view.request_traces[0].hops.iter().map(|hop| hop.label.as_str()).collect();
    assert!(labels.contains(&"1 more copy"), "{labels:?}");
}

/// A node can report a commit index before its response to the AppendEntries is observed.
#[test]
fn a_commit_index_past_the_known_log_extends_it_without_dropping_entries() {
    let mut observation = observe_live(LEADER_KILLED);
    let before = observation.view().nodes[1].clone();

    // n2 reports that it has committed one more entry than it's known to have.
    let commit_index = before.log_len + 1;
    let leader = before.leader.map(|leader| leader.0);
    let status =
        Status { node: 2, term: before.term, leader, commit_index, last_applied: commit_index };
    observation.hear(vec![at(1_000_000, TraceEventKind::Status(status))]);

    let after = observation.view().nodes[1].clone();
    assert_eq!(after.log_len, commit_index);
    assert_eq!(after.log.len(), before.log.len(), "the known entries are kept");
}

/// A leader that hears from no majority steps down, which only its status shows.
#[test]
fn a_leader_that_reports_no_leader_is_shown_as_having_stepped_down() {
    let mut observation = observe_live(LEADER_KILLED);
    let view = observation.view();
    let leader = view.summary.leader.unwrap();
    let term = view.summary.term;

    // The leader reports the same term, but no leader.
    let commit_index = view.nodes[0].commit_index;
    let status =
        Status { node: leader.0, term, leader: None, commit_index, last_applied: commit_index };
    observation.hear(vec![at(1_000_000, TraceEventKind::Status(status))]);

    assert_eq!(observation.view().summary.leader, None);
    let log = event_log(&observation);
    expect!["n1 steps down as leader because it hasn't heard from a majority (thesis §6.2)."]
        .assert_eq(log.lines().last().unwrap());
}

/// etcd 3.4 doesn't use pre-votes. The logs are unknown here, so the vote can't cite them.
#[test]
fn an_election_without_a_pre_vote_is_attributed_to_the_election_timer() {
    let messages = [(N1_TO_N2, message(Kind::Vote, 2)), (N2_TO_N1, message(Kind::VoteResp, 2))];
    let observation = observe_three_nodes(sent_messages(messages));

    expect![[r#"
        n1's election timer expires after 1 ms, so it starts an election for term 2 (§5.2).
        n2 votes for n1 in term 2 (§5.2).
    "#]]
    .assert_eq(&event_log(&observation));
}

#[test]
fn an_election_after_a_pre_vote_is_attributed_to_winning_it() {
    let messages = [(N1_TO_N2, message(Kind::PreVote, 2)), (N1_TO_N2, message(Kind::Vote, 2))];
    let observation = observe_three_nodes(sent_messages(messages));

    expect![[r#"
        n1's election timer expires after 1 ms, so it starts a pre-vote for term 2 (thesis §9.6).
        n1 wins the pre-vote and starts an election for term 2 (§5.2).
    "#]]
    .assert_eq(&event_log(&observation));
}

#[test]
fn a_leader_that_responds_in_a_later_term_is_described_as_stepping_down() {
    let messages = [(N1_TO_N2, message(Kind::Heartbeat, 2)), (N1_TO_N2, message(Kind::AppResp, 3))];
    let observation = observe_three_nodes(sent_messages(messages));

    expect![[r#"
        n1 steps down as leader because it has moved to term 3 (§5.1).
    "#]]
    .assert_eq(&event_log(&observation));
}

/// A twin is a simulated cluster that runs beside a real one.
#[test]
fn a_twin_copies_the_members_and_faults_of_the_real_cluster() {
    let done =
        |millis, action: &str| at(millis, TraceEventKind::Done { action: action.to_string() });
    let members =
        |voters: &[u32]| TraceEventKind::Members { voters: voters.to_vec(), learners: vec![5] };

    // In the real cluster, n2 is removed, n3 is killed, and a link is cut. n5 is a learner.
    let election_timeout = Duration::from_secs(1);
    let heartbeat = Duration::from_millis(100);
    let system_info = SystemInfo { election_timeout, heartbeat, ..SystemInfo::default() };
    let mut observation = Observation::new(Source::Live);
    observation.hear(vec![
        at(0, TraceEventKind::Begun(system_info)),
        at(0, members(&[1, 2, 3, 4])),
        at(1, members(&[1, 3, 4])),
        done(2, "kill n3"),
        done(3, "cut n1 -> n4"),
    ]);

    let mut playground = Playground::new(3, 1);
    begin_twin(&mut playground, &observation.view());

    let view = playground.view();
    let statuses: Vec<_> = view.nodes.iter().map(|node| (node.id.0, node.status)).collect();
    let learners: Vec<_> =
        view.nodes.iter().filter(|node| node.is_learner).map(|node| node.id.0).collect();
    assert_eq!(statuses, [(1, Running), (3, Down), (4, Running), (5, Running)]);
    assert_eq!(learners, [5]);
    assert_eq!(*view.cuts, [(NodeId(1), NodeId(4))]);
}
