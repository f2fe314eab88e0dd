//! A branch's counts do not depend on how it was played.

use kvorum_determinism::time::RealTime;
use kvorum_raft::store::Key;
use kvorum_raft::{Agreement, Index, Position, QuorumCount, Term};
use kvorum_script::recording::Instant;
use kvorum_sim::cluster::{Answer, Operation, RequestId, YOU};

use super::latency::{bin_number, bin_upper_bound};
use super::*;
use crate::tests::driver::{act, go, pass, playing};
use crate::{Input, Playground};

const fn at(micros: u64) -> Time {
    Time::from_micros(micros)
}

const fn span(micros: u64) -> Duration {
    Duration::from_micros(micros)
}

/// The number of events matters only between instants of the same time.
fn position(at: Time) -> RunPosition {
    RunPosition { instant: Instant { events: at.as_micros(), at }, done: 0 }
}

const TWO_OF_THREE: Agreement =
    Agreement { new: QuorumCount { agree: 2, needed: 2, of: 3 }, old: None };

/// A tally that is fed facts by hand.
#[derive(Default)]
struct Facts(ChartCounters);

impl Facts {
    fn add(&mut self, at: u64, what: FactKind) {
        let at = Time::from_micros(at);
        self.0.record(position(at), &Fact { at, what });
    }

    fn answered(&mut self, at: u64, answer: Answer) {
        let key = Key::new("color").unwrap();
        let operation = Operation::Read { key, consistency: Default::default() };
        self.add(at, FactKind::Answered { id: RequestId(1), client: YOU, operation, answer });
    }

    fn proposed(&mut self, at: u64, leader: u32, index: u64) {
        let position = Position { term: Term(1), index: Index::new(index).unwrap() };
        self.add(at, FactKind::Server(NodeId(leader), Note::Proposed { position, noop: false }));
    }

    fn committed(&mut self, at: u64, leader: u32, last: u64) {
        let last = Index::new(last).unwrap();
        let (copies, own_term, on_disk) = (TWO_OF_THREE, true, true);
        let note = Note::Committed { last, copies, own_term, on_disk };
        self.add(at, FactKind::Server(NodeId(leader), note));
    }

    fn elected(&mut self, at: u64, node: u32, term: u64) {
        let note = Note::BecameLeader { term: Term(term), votes: TWO_OF_THREE };
        self.add(at, FactKind::Server(NodeId(node), note));
    }

    fn killed(&mut self, at: u64, node: u32) {
        self.add(at, FactKind::Fault(Fault::Killed { node: NodeId(node), torn: false }));
    }
}

fn commits(charts: &Charts) -> Vec<u64> {
    charts.intervals.iter().map(|interval| interval.commits).collect()
}

#[test]
fn an_answer_counts_where_it_came_and_no_answer_does_not() {
    let mut facts = Facts::default();
    facts.answered(3_000, Answer::Value(None));
    facts.answered(12_000, Answer::Changed);
    facts.answered(19_999, Answer::Changed);
    facts.answered(20_000, Answer::Unknown);
    let charts = facts.0.charts(at(25_000));
    let answers: Vec<u64> = charts.intervals.iter().map(|interval| interval.answers).collect();
    assert_eq!((charts.width, answers), (span(10_000), vec![1, 2, 0]));
    let [first, second, last] = charts.intervals[..] else { panic!("{charts:?}") };
    let rates = (charts.rate(&first, 1), charts.rate(&second, 2));
    assert_eq!(rates, (Some(100_000), Some(200_000)), "thousandths");
    assert_eq!((last.to, last.covered, charts.rate(&last, 0)), (at(25_000), span(5_000), Some(0)));
    let charts = facts.0.charts(at(24_000));
    assert_eq!(charts.rate(&charts.intervals[2], 0), None, "interval too short");
}

#[test]
fn a_commit_takes_from_the_append_to_the_leaders_knowledge() {
    let mut facts = Facts::default();
    facts.proposed(1_000, 1, 1);
    facts.proposed(2_000, 1, 2);
    facts.proposed(3_000, 1, 3);
    facts.committed(4_000, 1, 2);
    facts.committed(9_000, 1, 3);
    let latency = facts.0.charts(at(10_000)).intervals[0].latency.unwrap();
    assert_eq!(latency.worst, span(6_000));
    let near = span(3_000)..=span(3_000 + 3_000 / 64);
    assert!(near.contains(&latency.median), "of 2, 3, 6 ms: {latency:?}");
    assert_eq!(commits(&facts.0.charts(at(10_000))), [3]);
}

#[test]
fn what_an_earlier_leader_appended_is_committed_once_and_has_no_latency() {
    let mut facts = Facts::default();
    facts.proposed(1_000, 1, 1);
    facts.proposed(2_000, 1, 2);
    facts.killed(3_000, 1);
    // The second entry was overwritten by another leader's.
    facts.proposed(4_000, 2, 2);
    facts.committed(5_000, 2, 2);
    facts.committed(6_000, 2, 2);
    let charts = facts.0.charts(at(10_000));
    assert_eq!(commits(&charts), [2]);
    assert_eq!(
        charts.intervals[0].latency,
        Some(Latency { median: span(1_000), worst: span(1_000) })
    );
}

#[test]
fn intervals_double_their_width_and_lose_nothing() {
    let mut facts = Facts::default();
    for index in 1..=5_000 {
        facts.proposed(index * 1_000, 1, index);
        facts.committed(index * 1_000 + 500, 1, index);
        let charts = facts.0.charts(at(0));
        assert!(charts.intervals.len() <= MAX_INTERVALS, "{index}: {}", charts.intervals.len());
    }
    let charts = facts.0.charts(at(0));
    assert_eq!((charts.width, commits(&charts).iter().sum::<u64>()), (span(40_000), 5_000));
    assert_eq!(charts.interval(at(40_000)).unwrap().commits, 40, "one each millisecond");
    let hour = facts.0.charts(at(3_600_000_000));
    assert!(hour.intervals.len() <= MAX_INTERVALS && hour.intervals.len() > MAX_INTERVALS / 2);
    assert_eq!(commits(&hour).iter().sum::<u64>(), 5_000, "time without facts adds nothing");
}

#[test]
fn between_two_reigns_there_is_no_leader() {
    let mut facts = Facts::default();
    facts.elected(1_000, 1, 2);
    facts.killed(5_000, 1);
    facts.killed(6_000, 3);
    facts.elected(8_000, 2, 3);
    let charts = facts.0.charts(at(10_000));
    let leader = |micros| charts.reign(at(micros)).map(|reign| (reign.node.0, reign.term));
    let leaders = [leader(0), leader(4_999), leader(5_000), leader(8_000)];
    assert_eq!(leaders, [None, Some((1, 2)), None, Some((2, 3))]);
    assert_eq!(charts.reigns[0].to, Some(at(5_000)));
    assert_eq!(charts.reigns[1].to, None);
}

#[test]
fn a_leader_whose_process_exits_is_no_longer_charted_as_the_leader() {
    let mut facts = Facts::default();
    facts.elected(1_000, 1, 2);
    facts.add(
        5_000,
        FactKind::Fault(Fault::Ended { node: NodeId(1), said: "out of memory".into() }),
    );

    let charts = facts.0.charts(at(10_000));
    assert_eq!(charts.reigns[0].to, Some(at(5_000)));
    assert_eq!(charts.reign(at(6_000)), None);
}

#[test]
fn of_two_leaders_at_once_the_one_of_the_later_term_counts() {
    let mut facts = Facts::default();
    facts.elected(1_000, 1, 2);
    facts.elected(4_000, 2, 3);
    let charts = facts.0.charts(at(10_000));
    assert_eq!(charts.reign(at(5_000)).unwrap().node, 2);
    assert_eq!(charts.reigns[0].to, None, "the first does not know");
}

#[test]
fn a_fork_has_what_came_before_it() {
    let mut facts = Facts::default();
    facts.elected(1_000, 1, 2);
    facts.proposed(2_000, 1, 1);
    facts.committed(3_000, 1, 1);
    facts.proposed(14_000, 1, 2);
    facts.committed(17_000, 1, 2);
    facts.killed(18_000, 1);
    facts.elected(26_000, 2, 3);
    facts.0.truncate(position(at(15_000)));
    let charts = facts.0.charts(at(15_000));
    assert_eq!(commits(&charts), [1, 0]);
    assert_eq!((charts.reigns.len(), charts.reigns[0].to), (1, None), "{:?}", charts.reigns);
    // The entry that was uncommitted at the fork still is.
    facts.committed(19_000, 1, 2);
    let charts = facts.0.charts(at(20_000));
    let last = charts.intervals[1];
    assert_eq!(last.latency, Some(Latency { median: span(5_000), worst: span(5_000) }));
    let rate = charts.rate(&last, 1);
    assert_eq!((last.covered, rate), (span(5_000), Some(200_000)), "of the half that counts");
}

#[test]
fn each_latency_is_in_a_narrow_class() {
    for latency in (0..3_000).chain([1 << 20, (1 << 20) + 1, u64::from(u32::MAX), 1 << 40]) {
        let greatest = bin_upper_bound(bin_number(span(latency))).as_micros();
        assert!(latency <= greatest, "{latency} {greatest}");
        assert!(greatest - latency <= latency / 64, "{latency} {greatest}");
    }
}

/// A playground with five clients, a leader that is killed, and a partition.
fn busy(step: RealTime) -> Playground {
    let mut playground = playing(5, 7);
    let pass = |playground: &mut Playground, millis: u64| {
        playground.apply(Input::Play).unwrap();
        let mut left = RealTime::from_millis(millis);
        while left > RealTime::ZERO {
            left -= step;
            playground.apply(Input::Advance(step)).unwrap();
        }
    };
    pass(&mut playground, 500);
    act(&mut playground, "clients 5 keys 3 writes 50% every 20ms");
    pass(&mut playground, 1_000);
    let leader = playground.view().summary.leader.unwrap();
    act(&mut playground, &format!("kill {leader}"));
    pass(&mut playground, 1_000);
    act(&mut playground, "partition n1 n2 | n3 n4 n5");
    pass(&mut playground, 500);
    playground
}

#[test]
fn a_branch_has_the_same_charts_at_any_speed() {
    let charts = busy(RealTime::from_millis(1)).charts();
    assert_eq!(charts, busy(RealTime::from_millis(20)).charts());
    let sum = |of: fn(&Interval) -> u64| charts.intervals.iter().map(of).sum::<u64>();
    assert!(sum(|interval| interval.answers) > 50, "{charts:?}");
    assert!(sum(|interval| interval.commits) > 25, "{charts:?}");
    assert!(sum(|interval| interval.candidacies) >= 2, "{charts:?}");
    assert!(charts.intervals.iter().any(|interval| interval.latency.is_some()), "{charts:?}");
    assert!(charts.reigns.len() >= 2, "{charts:?}");
}

#[test]
fn what_is_played_again_is_not_counted_again() {
    let mut playground = busy(RealTime::from_millis(1));
    let charts = playground.charts();
    go(&mut playground, Input::Seek(at(700_000))).unwrap();
    assert_eq!(playground.charts(), charts, "charts go to the end of the branch");
    go(&mut playground, Input::SeekEnd).unwrap();
    assert_eq!(playground.charts(), charts);
}

#[test]
fn a_fork_counts_from_there_on() {
    let mut playground = busy(RealTime::from_millis(1));
    act(&mut playground, "heal");
    pass(&mut playground, 1_000);
    let leader = playground.view().summary.leader.unwrap();
    act(&mut playground, &format!("kill {leader}"));
    let before = playground.charts();
    go(&mut playground, Input::Seek(at(3_700_000))).unwrap();
    act(&mut playground, "heal");
    let after = playground.charts();
    assert_eq!(after.width, before.width);
    let parted = super::interval_index(at(3_700_000), after.width);
    assert_eq!(after.intervals.len(), parted + 1);
    assert_eq!(after.intervals[..parted], before.intervals[..parted]);
    assert_eq!(after.intervals[parted].covered, Duration::ZERO);
    let ends = |charts: &Charts| charts.reigns.last().unwrap().to;
    assert_eq!((ends(&before), ends(&after)), (Some(at(4_000_000)), None), "not yet killed");
    go(&mut playground, Input::Branch(0)).unwrap();
    assert_eq!(playground.charts(), before, "the other branch is unchanged");
}
