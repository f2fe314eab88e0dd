//! Announcements for screen readers.

use expect_test::expect;
use kvorum_determinism::time::{Duration, Time};
use kvorum_playground::view::{
    AnswerKind, AnswerView, MessageEnd, RequestTraceView, Sentence, Summary, Topic,
};
use kvorum_playground::{Input, Playground};
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::cluster::{Action, Operation};

use crate::app::runtime::announcer::Announcer;

fn sentence(id: u64, topic: Topic, text: &str) -> Sentence {
    Sentence {
        headline: false,
        id,
        at: Time::ZERO,
        text: text.to_string(),
        plain: text.to_string(),
        topic,
        detail: false,
    }
}

fn successful_set(key: &str, value: &str) -> RequestTraceView {
    let set = Command::Set { key: Key::new(key).unwrap(), value: Value::new(value).unwrap() };
    RequestTraceView {
        id: 1,
        client: MessageEnd::You,
        sender_name: None,
        operation: Operation::Write(set),
        took: Duration::from_micros(9),
        answer: Some(AnswerView { kind: AnswerKind::Success, text: "success".to_string() }),
        revision: None,
        hops: Vec::new(),
        missed_write: None,
    }
}

#[test]
fn important_events_are_announced_once_and_at_a_limited_rate() {
    let mut announcer = Announcer::default();
    let event_log = [
        sentence(0, Topic::Replication, "n2 appends entry 1."),
        Sentence { detail: true, ..sentence(1, Topic::Fault, "A heartbeat is lost.") },
        sentence(2, Topic::Fault, "n3 is killed."),
    ];
    let summary = Summary { leader: Some(NodeId(1)), term: 4, ..Summary::default() };

    // Replication and minor faults are left out.
    announcer.queue_updates(event_log.iter().cloned(), &summary, &[]);
    let first = announcer.announce(10_000.0).to_string();
    expect!["n3 is killed. n1 is the leader for term 4."].assert_eq(&first);

    // A response arrives 100 ms later, which is too soon to replace the announcement.
    let requests = [successful_set("color", "blue")];
    announcer.queue_updates(event_log.iter().cloned(), &summary, &requests);
    assert_eq!(announcer.announce(10_100.0), first);

    // After two seconds, the response is announced without repeating the earlier events.
    expect!["set color blue: success."].assert_eq(announcer.announce(12_000.0));
}

#[test]
fn faults_from_before_a_run_was_opened_are_not_announced() {
    let mut playground = Playground::new(3, 1);
    playground.apply(Input::Act(Action::Kill(NodeId(1)))).unwrap();
    let mut announcer = Announcer::default();
    announcer.reset(&playground);

    playground.apply(Input::Act(Action::Kill(NodeId(2)))).unwrap();
    announcer.update(&playground, &playground.view(), 10_000.0);

    expect!["n2 is killed and loses everything that wasn't saved to disk."]
        .assert_eq(&announcer.announcement);
}
