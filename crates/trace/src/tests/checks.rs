//! The safety checks, on small traces that do or don't violate a property. See `sent_messages`
//! for the notation of messages.

use expect_test::expect;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, ViewSource};

use super::{NO_VIOLATIONS, at, observe_three_nodes, sent_messages, violated_properties};
use crate::format::{Mail, Status, TraceAnswer};
use crate::{Kind, RaftMessage, TraceEvent, TraceEventKind};

fn violations_in(events: Vec<TraceEvent>) -> Vec<&'static str> {
    violated_properties(&observe_three_nodes(events))
}

#[test]
fn two_leaders_in_one_term_violate_election_safety() {
    let heartbeat = |id, from, term| {
        let message = RaftMessage { kind: Kind::Heartbeat, term, ..RaftMessage::default() };
        at(id, TraceEventKind::Sent(Mail { id, from, to: 3, arrives_at: Time::ZERO, message }))
    };

    let different_terms = vec![heartbeat(1, 1, 2), heartbeat(2, 2, 3)];
    let same_term = vec![heartbeat(1, 1, 2), heartbeat(2, 2, 2)];

    assert_eq!(violations_in(different_terms), NO_VIOLATIONS);
    assert_eq!(violations_in(same_term), ["election-safety"]);
}

#[test]
fn a_violation_is_reported_once_a_message_contradicts_the_earlier_ones() {
    for (messages, property) in [
        // n2 votes for two candidates, and then a candidate votes for its rival.
        ("2 1 VoteResp 1; 2 3 VoteResp 1", "one-vote"),
        ("1 2 Vote 1; 1 3 VoteResp 1", "one-vote"),
        // Entries with the same index and term have different commands or predecessors.
        ("1 2 App 1 0/0 1:a 0; 1 3 App 1 0/0 1:b 0", "log-matching"),
        ("1 2 App 3 1/1 3:a 0; 2 3 App 4 2/1 3:a 0", "log-matching"),
        // The leader replaces an entry in its own log.
        ("1 2 App 3 0/0 1:a 0; 1 2 App 3 0/0 3:a 0", "leader-append-only"),
        // n3 has a newer or an older entry in place of the one that n1 committed.
        ("1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 0", "leader-completeness"),
        ("1 2 App 2 0/0 2:a 0; 1 2 App 2 2/1 - 1; 3 2 App 3 0/0 1:b 0", "leader-completeness"),
        // n1 and n3 commit different entries at index 1.
        ("1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 1", "state-machine-safety"),
    ] {
        let events = sent_messages(messages);
        let all_but_last = events[..events.len() - 1].to_vec();

        assert_eq!(violations_in(all_but_last), NO_VIOLATIONS, "{messages}");
        assert!(violations_in(events).contains(&property), "{property}: {messages}");
    }
}

#[test]
fn a_decreasing_term_or_commit_index_violates_monotonicity() {
    let status = |millis, term, commit_index| {
        let status = Status { node: 1, term, leader: None, commit_index, last_applied: 0 };
        at(millis, TraceEventKind::Status(status))
    };

    assert_eq!(violations_in(vec![status(1, 4, 7), status(2, 4, 8)]), NO_VIOLATIONS);
    assert_eq!(violations_in(vec![status(1, 4, 7), status(2, 3, 7)]), ["monotonic"]);
    assert_eq!(violations_in(vec![status(1, 4, 7), status(2, 4, 6)]), ["monotonic"]);
}

#[test]
fn reading_a_value_that_was_never_written_violates_linearizability() {
    let exchange = |request, line: &str, answer| {
        let action = line.to_string();
        let asked = TraceEventKind::Asked { request, action, to: 1, arrives_at: Time::ZERO };
        let answered = TraceEventKind::Answered { request, answer };
        [at(10 * request, asked), at(10 * request + 5, answered)]
    };
    let write_blue_then_read = |value: &str| {
        let write = exchange(1, "set color blue", TraceAnswer::Written);
        let read = exchange(2, "get color", TraceAnswer::Value(Some(value.to_string())));
        [write, read].concat()
    };

    assert_eq!(violations_in(write_blue_then_read("blue")), NO_VIOLATIONS);
    assert_eq!(violations_in(write_blue_then_read("red")), ["linearizability"]);
}

#[test]
fn a_term_may_decrease_across_a_restart_but_not_across_a_pause() {
    let status = |term| {
        let status = Status { node: 1, term, leader: None, commit_index: 0, last_applied: 0 };
        at(1, TraceEventKind::Status(status))
    };
    let done = |action: &str| at(1, TraceEventKind::Done { action: action.to_string() });

    let restarted = vec![status(4), done("kill n1"), done("restart n1"), status(3)];
    let paused = vec![status(4), done("pause n1"), done("resume n1"), status(3)];

    assert_eq!(violations_in(restarted), NO_VIOLATIONS);
    assert_eq!(violations_in(paused), ["monotonic"]);
}

/// Messages on different connections can be observed out of order.
#[test]
fn reordered_messages_from_a_correct_run_violate_nothing() {
    // n1, n3, and n2 take turns as the leader, in terms 1, 2, and 4.
    let mut events = sent_messages(
        "1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 1:b 0; 3 2 App 2 1/1 2:c 1; 3 1 App 2 1/1 2:c 1; \
         1 3 App 1 1/1 1:b 1; 3 2 App 2 2/2 2:d 2; 2 1 App 4 2/2 2:d 2; 2 1 App 4 2/3 4:e 4",
    );

    // Try every rotation of the messages, both forward and backward.
    for _ in 0..events.len() {
        events.rotate_left(1);
        assert_eq!(violations_in(events.clone()), NO_VIOLATIONS);

        events.reverse();
        assert_eq!(violations_in(events.clone()), NO_VIOLATIONS);
        events.reverse();
    }
}

/// The checker remembers only the latest 1,000 entries, so it has to rely on the commit index.
#[test]
fn a_leader_that_lacks_thousands_of_committed_entries_violates_leader_completeness() {
    // n1 sends 3,000 entries in term 1. Each message commits the previous entry.
    let entry =
        |index: u64| format!("1 2 App 1 {}/{} 1:a {}", u64::from(index > 1), index - 1, index - 1);
    let mut lines: Vec<String> = (1..=3_000).map(entry).collect();
    assert_eq!(violations_in(sent_messages(&lines.join(";"))), NO_VIOLATIONS);

    // n3 becomes the leader of term 2 with only the first 10 of them.
    lines.push("3 2 App 2 1/10 2:b 0".to_string());
    assert_eq!(violations_in(sent_messages(&lines.join(";"))), ["leader-completeness"]);
}

#[test]
fn a_violation_lists_its_contradicting_facts_and_links_to_their_events() {
    // n1 commits `a` at index 1, but the next leader, n3, has `b` there.
    let lines = "1 2 App 1 0/0 1:a 0; 1 2 App 1 1/1 - 1; 3 2 App 2 0/0 2:b 0";
    let mut observation = observe_three_nodes(sent_messages(lines));

    let [contradiction] = &observation.contradictions()[..] else { panic!("one property") };
    let titles: Vec<_> = contradiction.facts.iter().map(|fact| fact.title.as_str()).collect();
    expect![[r#"
        Entry 1 of term 1 is committed: a
        n3's entry 1 has term 2: b"#]]
    .assert_eq(&titles.join("\n"));

    // Following the first fact's link returns to the event that established it.
    let first = &contradiction.facts[0].made_by;
    observation.apply(Input::Return(first.spot)).unwrap();
    assert_eq!((observation.now(), observation.view().clock.events), (first.at, first.events));
}
