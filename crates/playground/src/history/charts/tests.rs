//! Tests for the charts of throughput, latency, and leadership. All times are in microseconds.

use kvorum_determinism::time::RealTime;
use kvorum_raft::store::Key;
use kvorum_raft::{Agreement, Index, Position, QuorumCount, Term};
use kvorum_script::recording::Instant;
use kvorum_sim::cluster::{Answer, Operation, RequestId, YOU};

use super::latency::{bin_number, bin_upper_bound};
use super::*;
use crate::tests::driver::{apply_and_wait, real_time_playground, run_command, run_for_millis};
use crate::{Input, Playground};

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);

const fn at(micros: u64) -> Time {
    Time::from_micros(micros)
}

const fn micros(count: u64) -> Duration {
    Duration::from_micros(count)
}

/// The number of events matters only between instants of the same time.
fn position(at: Time) -> RunPosition {
    RunPosition { instant: Instant { events: at.as_micros(), at }, done: 0 }
}

const TWO_OF_THREE: Agreement =
    Agreement { new: QuorumCount { agree: 2, needed: 2, of: 3 }, old: None };

/// Feeds handwritten facts to the chart counters. Each method takes the time first.
#[derive(Default)]
struct Facts {
    counters: ChartCounters,
}

impl Facts {
    fn add(&mut self, at: u64, what: FactKind) {
        let at = Time::from_micros(at);
        self.counters.record(position(at), &Fact { at, what });
    }

    fn answered(&mut self, at: u64, answer: Answer) {
        let key = Key::new("color").unwrap();
        let operation = Operation::Read { key, consistency: Default::default() };
        self.add(
            at,
            FactKind::Answered {
                id: RequestId(1),
                client: YOU,
                actor_name: None,
                operation,
                answer,
            },
        );
    }

    fn proposed(&mut self, at: u64, leader: NodeId, index: u64) {
        let position = Position { term: Term(1), index: Index::new(index).unwrap() };
        self.add(at, FactKind::Server(leader, Note::Proposed { position, noop: false }));
    }

    fn committed(&mut self, at: u64, leader: NodeId, last: u64) {
        let last = Index::new(last).unwrap();
        let (copies, own_term, on_disk) = (TWO_OF_THREE, true, true);
        let note = Note::Committed { last, copies, own_term, on_disk };
        self.add(at, FactKind::Server(leader, note));
    }

    fn elected(&mut self, at: u64, node: NodeId, term: Term) {
        let note = Note::BecameLeader { term, votes: TWO_OF_THREE };
        self.add(at, FactKind::Server(node, note));
    }

    fn killed(&mut self, at: u64, node: NodeId) {
        self.add(at, FactKind::Fault(Fault::Killed { node, torn: false }));
    }
}

fn commits_per_interval(charts: &Charts) -> Vec<u64> {
    charts.intervals.iter().map(|interval| interval.commits).collect()
}

#[test]
fn responses_are_counted_per_interval_and_timeouts_are_not() {
    let mut facts = Facts::default();
    facts.answered(3_000, Answer::Value(None));
    facts.answered(12_000, Answer::Changed);
    facts.answered(19_999, Answer::Changed);
    facts.answered(20_000, Answer::Unknown);

    let charts = facts.counters.charts(at(25_000));
    let answers: Vec<u64> = charts.intervals.iter().map(|interval| interval.answers).collect();
    assert_eq!((charts.width, answers), (micros(10_000), vec![1, 2, 0]));

    // Rates are in thousandths per second, so one response in 10 ms is 100,000.
    let [first, second, last] = charts.intervals[..] else { panic!("{charts:?}") };
    let rates = (charts.rate(&first, 1), charts.rate(&second, 2));
    assert_eq!(rates, (Some(100_000), Some(200_000)));

    // An unfinished interval has a rate only if at least half of it has passed.
    assert_eq!(
        (last.to, last.covered, charts.rate(&last, 0)),
        (at(25_000), micros(5_000), Some(0))
    );
    let charts = facts.counters.charts(at(24_000));
    assert_eq!(charts.rate(&charts.intervals[2], 0), None, "interval too short");
}

#[test]
fn commit_latency_is_the_time_from_proposal_to_commit() {
    let mut facts = Facts::default();
    facts.proposed(1_000, N1, 1);
    facts.proposed(2_000, N1, 2);
    facts.proposed(3_000, N1, 3);

    // Entries 1 and 2 take 3 ms and 2 ms, and entry 3 takes 6 ms.
    facts.committed(4_000, N1, 2);
    facts.committed(9_000, N1, 3);

    let latency = facts.counters.charts(at(10_000)).intervals[0].latency.unwrap();
    assert_eq!(latency.worst, micros(6_000));

    // The median comes from a histogram, so it may be too high by up to 1/64.
    let near = micros(3_000)..=micros(3_000 + 3_000 / 64);
    assert!(near.contains(&latency.median), "{latency:?}");
    assert_eq!(commits_per_interval(&facts.counters.charts(at(10_000))), [3]);
}

#[test]
fn an_entry_from_an_earlier_leader_counts_as_one_commit_without_a_latency() {
    let mut facts = Facts::default();
    facts.proposed(1_000, N1, 1);
    facts.proposed(2_000, N1, 2);
    facts.killed(3_000, N1);

    // n2 overwrites entry 2, and then reports the same commit index twice.
    facts.proposed(4_000, N2, 2);
    facts.committed(5_000, N2, 2);
    facts.committed(6_000, N2, 2);

    // Both entries count once, but only n2's own entry has a latency.
    let charts = facts.counters.charts(at(10_000));
    assert_eq!(commits_per_interval(&charts), [2]);
    assert_eq!(
        charts.intervals[0].latency,
        Some(Latency { median: micros(1_000), worst: micros(1_000) })
    );
}

#[test]
fn intervals_widen_as_the_run_grows_without_losing_counts() {
    // Commit one entry every millisecond for five seconds.
    let mut facts = Facts::default();
    for index in 1..=5_000 {
        facts.proposed(index * 1_000, N1, index);
        facts.committed(index * 1_000 + 500, N1, index);
        let charts = facts.counters.charts(at(0));
        assert!(charts.intervals.len() <= MAX_INTERVALS, "{index}: {}", charts.intervals.len());
    }

    // The intervals have doubled twice, from 10 ms to 40 ms.
    let charts = facts.counters.charts(at(0));
    assert_eq!(
        (charts.width, commits_per_interval(&charts).iter().sum::<u64>()),
        (micros(40_000), 5_000)
    );
    assert_eq!(charts.interval(at(40_000)).unwrap().commits, 40, "one each millisecond");

    // After an idle hour, they have widened just enough to fit.
    let hour = facts.counters.charts(at(3_600_000_000));
    assert!(hour.intervals.len() <= MAX_INTERVALS && hour.intervals.len() > MAX_INTERVALS / 2);
    assert_eq!(
        commits_per_interval(&hour).iter().sum::<u64>(),
        5_000,
        "time without facts adds nothing"
    );
}

#[test]
fn no_leader_is_charted_between_a_leaders_death_and_the_next_election() {
    let mut facts = Facts::default();
    facts.elected(1_000, N1, Term(2));
    facts.killed(5_000, N1);
    facts.killed(6_000, N3);
    facts.elected(8_000, N2, Term(3));

    let charts = facts.counters.charts(at(10_000));
    let leader = |time| charts.reign(at(time)).map(|reign| (reign.node.0, reign.term));
    let leaders = [leader(0), leader(4_999), leader(5_000), leader(8_000)];
    assert_eq!(leaders, [None, Some((1, 2)), None, Some((2, 3))]);
    assert_eq!(charts.reigns[0].to, Some(at(5_000)));
    assert_eq!(charts.reigns[1].to, None);
}

#[test]
fn a_leader_whose_process_exits_is_no_longer_charted_as_the_leader() {
    let mut facts = Facts::default();
    facts.elected(1_000, N1, Term(2));
    facts.add(5_000, FactKind::Fault(Fault::Ended { node: N1, said: "out of memory".into() }));

    let charts = facts.counters.charts(at(10_000));
    assert_eq!(charts.reigns[0].to, Some(at(5_000)));
    assert_eq!(charts.reign(at(6_000)), None);
}

#[test]
fn the_leader_with_the_higher_term_is_charted_when_two_overlap() {
    let mut facts = Facts::default();
    facts.elected(1_000, N1, Term(2));
    facts.elected(4_000, N2, Term(3));

    let charts = facts.counters.charts(at(10_000));
    assert_eq!(charts.reign(at(5_000)).unwrap().node, 2);
    assert_eq!(charts.reigns[0].to, None, "n1 hasn't stepped down");
}

#[test]
fn truncating_for_a_fork_undoes_later_commits_and_leader_changes() {
    let mut facts = Facts::default();
    facts.elected(1_000, N1, Term(2));
    facts.proposed(2_000, N1, 1);
    facts.committed(3_000, N1, 1);
    facts.proposed(14_000, N1, 2);
    facts.committed(17_000, N1, 2);
    facts.killed(18_000, N1);
    facts.elected(26_000, N2, Term(3));

    // At 15 ms, entry 2 isn't committed yet, and n1 is still the leader.
    facts.counters.truncate(position(at(15_000)));
    let charts = facts.counters.charts(at(15_000));
    assert_eq!(commits_per_interval(&charts), [1, 0]);
    assert_eq!((charts.reigns.len(), charts.reigns[0].to), (1, None), "{:?}", charts.reigns);

    // The fork commits entry 2 later, and its latency still counts from the proposal at 14 ms.
    facts.committed(19_000, N1, 2);
    let charts = facts.counters.charts(at(20_000));
    let last = charts.intervals[1];
    assert_eq!(last.latency, Some(Latency { median: micros(5_000), worst: micros(5_000) }));

    // The rate covers only the 5 ms since the fork.
    let rate = charts.rate(&last, 1);
    assert_eq!((last.covered, rate), (micros(5_000), Some(200_000)));
}

#[test]
fn a_histogram_bin_overestimates_a_latency_by_at_most_one_64th() {
    for latency in (0..3_000).chain([1 << 20, (1 << 20) + 1, u64::from(u32::MAX), 1 << 40]) {
        let upper_bound = bin_upper_bound(bin_number(micros(latency))).as_micros();
        assert!(latency <= upper_bound, "{latency} {upper_bound}");
        assert!(upper_bound - latency <= latency / 64, "{latency} {upper_bound}");
    }
}

/// Plays three seconds with five clients, a killed leader, and a partition, in frames of `step`.
fn run_with_faults(step: RealTime) -> Playground {
    let mut playground = real_time_playground(5, 7);
    let pass = |playground: &mut Playground, millis: u64| {
        playground.apply(Input::Play).unwrap();
        let mut left = RealTime::from_millis(millis);
        while left > RealTime::ZERO {
            left -= step;
            playground.apply(Input::Advance(step)).unwrap();
        }
    };

    pass(&mut playground, 500);
    run_command(&mut playground, "clients 5 keys 3 writes 50% every 20ms");
    pass(&mut playground, 1_000);

    let leader = playground.view().summary.leader.unwrap();
    run_command(&mut playground, &format!("kill {leader}"));
    pass(&mut playground, 1_000);

    run_command(&mut playground, "partition n1 n2 | n3 n4 n5");
    pass(&mut playground, 500);
    playground
}

#[test]
fn the_charts_do_not_depend_on_the_frame_length() {
    let charts = run_with_faults(RealTime::from_millis(1)).charts();
    assert_eq!(charts, run_with_faults(RealTime::from_millis(20)).charts());

    // The comparison only means something if every chart has data.
    let sum = |of: fn(&Interval) -> u64| charts.intervals.iter().map(of).sum::<u64>();
    assert!(sum(|interval| interval.answers) > 50, "{charts:?}");
    assert!(sum(|interval| interval.commits) > 25, "{charts:?}");
    assert!(sum(|interval| interval.candidacies) >= 2, "{charts:?}");
    assert!(charts.intervals.iter().any(|interval| interval.latency.is_some()), "{charts:?}");
    assert!(charts.reigns.len() >= 2, "{charts:?}");
}

#[test]
fn replaying_part_of_a_branch_does_not_change_its_charts() {
    let mut playground = run_with_faults(RealTime::from_millis(1));
    let charts = playground.charts();

    apply_and_wait(&mut playground, Input::Seek(at(700_000))).unwrap();
    assert_eq!(playground.charts(), charts, "charts go to the end of the branch");

    apply_and_wait(&mut playground, Input::SeekEnd).unwrap();
    assert_eq!(playground.charts(), charts);
}

#[test]
fn a_fork_inherits_the_charts_only_up_to_where_it_begins() {
    // On the original branch, the leader is killed at 4 s.
    let mut playground = run_with_faults(RealTime::from_millis(1));
    run_command(&mut playground, "heal");
    run_for_millis(&mut playground, 1_000);
    let leader = playground.view().summary.leader.unwrap();
    run_command(&mut playground, &format!("kill {leader}"));
    let before = playground.charts();

    // Fork at 3.7 s.
    apply_and_wait(&mut playground, Input::Seek(at(3_700_000))).unwrap();
    run_command(&mut playground, "heal");
    let after = playground.charts();

    // The earlier intervals are the same, and the one that contains the fork starts over.
    assert_eq!(after.width, before.width);
    let fork_index = super::interval_index(at(3_700_000), after.width);
    assert_eq!(after.intervals.len(), fork_index + 1);
    assert_eq!(after.intervals[..fork_index], before.intervals[..fork_index]);
    assert_eq!(after.intervals[fork_index].covered, Duration::ZERO);

    // On the fork, the leader is still alive.
    let last_reign_end = |charts: &Charts| charts.reigns.last().unwrap().to;
    assert_eq!(
        (last_reign_end(&before), last_reign_end(&after)),
        (Some(at(4_000_000)), None),
        "not yet killed"
    );

    apply_and_wait(&mut playground, Input::Branch(0)).unwrap();
    assert_eq!(playground.charts(), before, "the other branch is unchanged");
}
