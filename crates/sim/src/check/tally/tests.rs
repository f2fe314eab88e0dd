//! For each counter, a history that increments it and one that does not.

use kvorum_raft::store::{ClientId, Command, Key, Outcome, Value};
use kvorum_raft::{Config, Index, NodeId};

use super::*;
use crate::cluster::Consistency;

const SESSION: SessionId = SessionId { client: ClientId(1), opened: 0 };

/// A tally, the checker that it asks for the log indexes of writes, and the current time.
#[derive(Default)]
struct History {
    tally: Tally,
    clients: Clients,
    now: Time,
}

impl History {
    /// Servers in these terms, one after the other, and whether each of them leads.
    fn of_terms(terms: &[(u64, bool)]) -> Self {
        let mut history = Self::default();
        let config = Config::default();
        for (term, is_leader) in terms {
            let saw = Observation::blank(NodeId(1), Term(*term), &config);
            history.tally.observe(&Observation { is_leader: *is_leader, ..saw });
        }
        history
    }

    fn begins(&mut self, id: u64, operation: &Operation) {
        self.tally.began(self.now, RequestId(id), operation);
    }

    fn ends(&mut self, id: u64, answer: &Answer) {
        let wrote = Some((SESSION, Seq(id)));
        self.tally.ended(self.now, RequestId(id), (answer, wrote), &self.clients);
    }

    /// The entry at `index` is the write with this id.
    fn applies(&mut self, id: u64, index: u64) {
        let index = Index::new(index).unwrap();
        self.clients.applied(NodeId(1), index, Some((SESSION, Seq(id), true))).unwrap();
    }

    /// A write from its beginning to its answer.
    fn writes(&mut self, id: u64, value: &str, index: u64) {
        self.begins(id, &set(value));
        self.applies(id, index);
        self.ends(id, &WRITTEN);
    }

    fn reads(&mut self, id: u64, value: Option<&str>) {
        self.begins(id, &get());
        self.ends(id, &found(value));
    }

    fn count(&self, counted: Metric) -> u64 {
        self.tally.count(counted, self.now)
    }
}

const WRITTEN: Answer = Answer::Outcome(Outcome::Written);

fn set(value: &str) -> Operation {
    let (key, value) = (Key::new("color").unwrap(), Value::new(value).unwrap());
    Operation::Write(Command::Set { key, value })
}

fn get() -> Operation {
    Operation::Read { key: Key::new("color").unwrap(), consistency: Consistency::Stale }
}

fn found(value: Option<&str>) -> Answer {
    Answer::Value(value.map(|value| Value::new(value).unwrap()))
}

#[test]
fn the_table_stands_in_the_order_of_the_enum() {
    for (at, (name, counted)) in Metric::TABLE.iter().enumerate() {
        assert_eq!((*counted as usize, counted.name()), (at, *name));
    }
}

#[test]
fn a_term_is_without_a_leader_once_a_higher_one_has_begun() {
    let counts = |terms: &[(u64, bool)]| {
        let history = History::of_terms(terms);
        (history.count(Metric::TermsWithLeader), history.count(Metric::TermsWithoutLeader))
    };
    assert_eq!(counts(&[]), (0, 0));
    assert_eq!(counts(&[(0, false), (1, false)]), (0, 0), "term 1 goes on");
    assert_eq!(counts(&[(1, false), (2, false)]), (0, 1));
    assert_eq!(counts(&[(1, false), (1, true), (2, false)]), (1, 0));
    assert_eq!(counts(&[(1, false), (2, false), (1, true)]), (1, 0), "its votes came late");
    assert_eq!(counts(&[(1, true), (1, true), (4, false), (5, true)]), (2, 1), "nobody was in 2");
    assert_eq!(counts(&[(3, false), (1, false), (2, true), (3, true)]), (2, 1));
}

#[test]
fn a_write_is_acknowledged_or_failed_and_may_be_slow() {
    let mut history = History::default();
    let counts = |history: &History| {
        let kinds = [Metric::AcknowledgedWrites, Metric::FailedWrites, Metric::SlowWrites];
        kinds.map(|counted| history.count(counted))
    };
    history.writes(1, "red", 1);
    assert_eq!(counts(&history), [1, 0, 0]);
    history.begins(2, &set("green"));
    history.begins(3, &get());
    history.now = history.now + SLOW_WRITE_THRESHOLD - Duration::from_micros(1);
    assert_eq!(counts(&history), [1, 0, 0]);
    history.now += Duration::from_micros(1);
    assert_eq!(counts(&history), [1, 0, 1], "it has waited for long, and the read counts nowhere");
    history.ends(2, &Answer::Unknown);
    history.ends(3, &Answer::Unread);
    assert_eq!(counts(&history), [1, 1, 1]);
    history.begins(4, &set("blue"));
    history.ends(4, &Answer::Outcome(Outcome::Expired(5)));
    assert_eq!(counts(&history), [1, 2, 1]);
}

#[test]
fn writes_are_counted_anew_when_an_election_is_won() {
    let mut history = History::of_terms(&[(1, false), (1, true)]);
    history.writes(1, "red", 1);
    history.writes(2, "blue", 2);
    assert_eq!(history.count(Metric::WritesSinceElection), 2);
    let config = Config::default();
    let candidate = Observation::blank(NodeId(2), Term(2), &config);
    history.tally.observe(&candidate);
    assert_eq!(history.count(Metric::WritesSinceElection), 2, "nobody has won yet");
    history.tally.observe(&Observation { is_leader: true, ..candidate });
    assert_eq!(history.count(Metric::WritesSinceElection), 0);
    history.writes(3, "red", 3);
    assert_eq!(history.count(Metric::WritesSinceElection), 1);
}

#[test]
fn a_read_is_stale_if_its_value_was_replaced_before_it_began() {
    let mut history = History::default();
    history.reads(1, None);
    history.writes(2, "red", 1);
    history.reads(3, Some("red"));
    history.writes(4, "blue", 2);
    history.reads(5, Some("blue"));
    assert_eq!(history.count(Metric::StaleReads), 0);
    history.reads(6, Some("red"));
    history.reads(7, None);
    assert_eq!(history.count(Metric::StaleReads), 2);
    history.writes(8, "red", 3);
    history.reads(9, Some("red"));
    assert_eq!(history.count(Metric::StaleReads), 2, "it was written again");
    history.begins(10, &get());
    history.ends(10, &Answer::Unread);
    assert_eq!(history.count(Metric::StaleReads), 2, "nothing was read");
}

#[test]
fn a_read_may_see_what_is_written_or_replaced_meanwhile() {
    let mut history = History::default();
    history.writes(1, "red", 1);
    history.begins(2, &get());
    history.writes(3, "blue", 2);
    history.writes(4, "green", 3);
    history.ends(2, &found(Some("red")));
    history.begins(5, &set("white"));
    history.reads(6, Some("white"));
    assert_eq!(history.count(Metric::StaleReads), 0);
}

/// The log index of an abandoned write decides whether its value was replaced.
#[test]
fn a_write_without_an_answer_may_come_before_or_after_an_acknowledged_one() {
    for (lost, acknowledged, stale) in [(1, 2, 1), (2, 1, 0)] {
        let mut history = History::default();
        history.begins(1, &set("red"));
        history.ends(1, &Answer::Unknown);
        history.applies(1, lost);
        history.writes(2, "blue", acknowledged);
        history.reads(3, Some("red"));
        assert_eq!(history.count(Metric::StaleReads), stale);
    }
}
