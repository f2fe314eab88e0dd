//! Checks that a connected majority elects a leader and commits entries within a time limit.
//!
//! Raft guarantees progress only as long as messages arrive faster than election timers expire
//! (paper, section 5.6), so a stalled cluster doesn't always indicate a bug. This checker
//! periodically tests whether the cluster is healthy enough to make progress. It reports a
//! violation only if the cluster has stayed healthy for long enough and is still stalled.

use kvorum_determinism::time::{Duration, Time};
use kvorum_program::module::Part;
use kvorum_raft::{Index, Node, NodeId};

use super::property::{Evidence, Property, Violation, broken};
use crate::cluster::{Cluster, Hold, Server, Status};

/// The interval between two checks.
const INTERVAL: Duration = Duration::from_millis(200);

/// How long there may be no progress under good conditions: more than twenty times the longest
/// default election timeout.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(8);

/// The lab's limits, counted from the last fault: for a leader, and for an answer.
const LAB_LEADER_TIMEOUT: Duration = Duration::from_secs(5);
const LAB_ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// The judge of liveness.
#[derive(Clone, Debug, Default)]
pub struct Liveness {
    next_check: Time,
    /// Since when conditions are good and nothing has progressed.
    waiting_since: Option<Time>,
    /// In a lab: since when conditions are good and no node leads.
    leaderless_since: Option<Time>,
    /// The highest commit index of a running server.
    commit_index: Option<Index>,
    /// The requests answered since the last check. For programs, this is the only sign of progress.
    answers: u64,
}

impl Liveness {
    /// A client got an answer.
    pub fn answered(&mut self) {
        self.answers += 1;
    }

    /// Something other than a request was done to the cluster. A module's limits begin again.
    pub(super) fn disturb(&mut self, cluster: &Cluster) {
        if cluster.module().is_some() {
            (self.waiting_since, self.leaderless_since) = (None, None);
        }
    }

    pub(super) fn waiting_since(&self) -> Option<Time> {
        self.waiting_since
    }

    /// Whether the next check is due.
    pub fn is_due(&self, now: Time) -> bool {
        now >= self.next_check
    }

    /// Reports [`Property::Liveness`] if a majority has long been connected, but there is no leader
    /// or no commit.
    pub fn check(&mut self, cluster: &Cluster) -> Result<(), Violation> {
        let now = cluster.now();
        self.next_check = now + INTERVAL;
        let part = cluster.module().map(|module| module.part);
        if part.is_some_and(|part| part != Part::LinKv) {
            self.check_leader(cluster)?;
        }
        if part.is_some_and(|part| !part.serves_clients()) {
            return Ok(());
        }
        let commit_index = cluster.running_nodes().map(Node::commit_index).max();
        let commit_index = commit_index.flatten();
        let commits = std::mem::replace(&mut self.commit_index, commit_index) != commit_index;
        let answers = std::mem::take(&mut self.answers) > 0;
        let progress = commits || (answers && cluster.has_programs());
        if progress || is_done(cluster) || !has_good_conditions(cluster) {
            self.waiting_since = None;
            return Ok(());
        }
        let since = *self.waiting_since.get_or_insert(now);
        if now.since(since) <= part.map_or(PROGRESS_TIMEOUT, |_| LAB_ANSWER_TIMEOUT) {
            return Ok(());
        }
        if cluster.has_programs() {
            broken(Property::Liveness, Evidence::Unanswered { since })
        } else {
            broken(Property::Liveness, Evidence::Stalled { since })
        }
    }

    fn check_leader(&mut self, cluster: &Cluster) -> Result<(), Violation> {
        if has_connected_leader(cluster) || !has_good_conditions(cluster) {
            self.leaderless_since = None;
            return Ok(());
        }
        let since = *self.leaderless_since.get_or_insert(cluster.now());
        if cluster.now().since(since) > LAB_LEADER_TIMEOUT {
            broken(Property::Liveness, Evidence::Stalled { since })
        } else {
            Ok(())
        }
    }
}

/// Whether a program leads that can reach a majority.
pub fn has_connected_leader(cluster: &Cluster) -> bool {
    let running = || cluster.servers().filter(|server| server.status() == Status::Running);
    running().filter(|server| server.shown().is_some_and(|shown| shown.is_leader())).any(|leader| {
        let reached = running().filter(|other| !cluster.network().is_cut(leader.id(), other.id()));
        reached.count() * 2 > cluster.servers().len()
    })
}

/// Whether there is a leader that has committed all of its log; with programs, whether nobody waits
/// for an answer.
fn is_done(cluster: &Cluster) -> bool {
    if cluster.has_programs() {
        // A client that has just given up, and soon asks again, still waits.
        let asks_soon =
            cluster.workload().is_some_and(|clients| clients.every <= PROGRESS_TIMEOUT / 8);
        return !asks_soon && cluster.calls().is_empty() && !cluster.has_roaming_request();
    }
    let leader = cluster.leader().and_then(|id| cluster.server(id)).and_then(Server::node);
    // The paper promises no commit before a client writes.
    let may_wait = |node: &Node| cluster.is_paper() && node.awaits_write();
    leader.is_some_and(|node| node.commit_index() == node.log().last_index() || may_wait(node))
}

/// Whether enough members run and are connected well enough, with disks, processors and clocks that
/// are fast enough; then there must be progress. Enough is a majority of the last committed
/// configuration, and of each configuration in the log of one of them, since a configuration counts
/// from the moment it is appended (section 6).
fn has_good_conditions(cluster: &Cluster) -> bool {
    let config = cluster.members();
    let soon = max_delay(cluster);
    let well: Vec<NodeId> =
        cluster.servers().filter(|server| is_healthy(cluster, server)).map(Server::id).collect();
    let network = cluster.network();
    let open = |from: NodeId, to: NodeId| {
        let link = network.link(from, to);
        let fast = link.latency_max <= soon && link.loss.as_ppm() <= 20_000;
        from == to || fast && !network.is_cut(from, to)
    };
    // Whether the servers connected to this one are connected to each other and form a majority.
    let majority_around = |center: &NodeId| {
        let near: Vec<NodeId> =
            well.iter().copied().filter(|id| open(*center, *id) && open(*id, *center)).collect();
        let all_meet = near.iter().all(|a| near.iter().all(|b| open(*a, *b)));
        let enough = |half: &[NodeId]| {
            let there = half.iter().filter(|id| near.contains(id)).count();
            there > half.len() / 2
        };
        let own = near.iter().filter_map(|id| cluster.server(*id)?.node()).map(Node::config);
        all_meet && own.chain([config]).all(|config| config.halves().all(enough))
    };
    well.iter().any(majority_around)
}

/// Whether a server runs, with a disk, a processor and a clock that are fast enough.
pub(super) fn is_healthy(cluster: &Cluster, server: &Server) -> bool {
    is_working(cluster, server) && server.disk().fsync() <= max_delay(cluster)
}

/// The longest delay that doesn't disturb elections.
fn max_delay(cluster: &Cluster) -> Duration {
    cluster.settings().election_timeout_min / 4
}

/// Whether a server is healthy, except that its disk may be slow.
pub(super) fn is_working(cluster: &Cluster, server: &Server) -> bool {
    server.status() == Status::Running
        && cluster.hold() == Hold::Off
        && server.disk().state().takes_writes()
        && server.cpu() * 100 <= max_delay(cluster)
        && (900_000..=1_100_000).contains(&server.clock().rate().millionths())
}

#[cfg(test)]
mod tests {
    use kvorum_raft::Rule;

    use super::*;
    use crate::check::Run;
    use crate::check::test_support::{millis, percent, play_for, workload};
    use crate::cluster::{Action, ClockChange, ClusterConfig, DiskState, LinkChange, Rate};

    const N1: NodeId = NodeId(1);
    const N2: NodeId = NodeId(2);
    const N3: NodeId = NodeId(3);
    const N4: NodeId = NodeId(4);
    const N5: NodeId = NodeId(5);

    fn cut(from: NodeId, to: NodeId) -> Action {
        Action::Cut { from, to }
    }

    fn stalls(actions: &[Action]) -> bool {
        stalls_with(3, actions)
    }

    /// Whether twelve seconds after these actions the judge has found a violation.
    fn stalls_with(nodes: u32, actions: &[Action]) -> bool {
        let mut run = Run::new(ClusterConfig { nodes, seed: 5 });
        // A client keeps asking: without events there are no checks.
        run.apply(&workload(1, 1, 0, 200)).unwrap();
        for action in actions {
            run.apply(action).unwrap();
        }
        play_for(&mut run, Duration::from_secs(12));
        run.violation_of(Property::Liveness).is_some()
    }

    /// Only n1 may lead, and n1 is down.
    const NO_LEADER: [Action; 2] =
        [Action::Rule { rule: Rule::FirstNodeLeads, on: true }, Action::Kill(N1)];

    #[test]
    fn a_connected_majority_without_a_leader_is_rejected() {
        assert!(stalls(&NO_LEADER));
        assert!(!stalls(&[]), "there is a leader that has committed all");
        assert!(!stalls(&[Action::Kill(N1)]), "the others elect one");
        assert!(!stalls(&[workload(2, 1, 50, 50)]), "there is progress");
    }

    #[test]
    fn under_bad_conditions_no_progress_is_required() {
        let with = |action| stalls(&[&NO_LEADER[..], &[action]].concat());
        let latency = |longest| Some((millis(1), millis(longest)));
        let lossy =
            |percents| LinkChange { loss: Some(percent(percents)), ..LinkChange::default() };
        let slow = LinkChange { latency: latency(40), ..LinkChange::default() };
        let fast = ClockChange { rate: Rate::from_millionths(1_200_000), ..ClockChange::default() };
        assert!(!with(Action::Kill(N2)), "no majority runs");
        assert!(!with(Action::Pause(N2)));
        assert!(!with(cut(N2, N3)), "one way is not enough");
        assert!(!with(Action::Network(lossy(5))));
        assert!(!with(Action::Link { from: N3, to: N2, change: slow }));
        assert!(!with(Action::Disk { node: N2, fsync: millis(40) }));
        assert!(!with(Action::SetDisk { node: N2, state: DiskState::Full }), "it will stop");
        assert!(!with(Action::SetDisk { node: N2, state: DiskState::Failing }));
        assert!(with(Action::SetDisk { node: N2, state: DiskState::Good }));
        assert!(!with(Action::Cpu { node: N2, takes: millis(1) }));
        assert!(!with(Action::Clock { node: N3, change: fast }));
        assert!(with(cut(N2, N1)), "a server that is down does not matter");
        let just = LinkChange { latency: latency(37), ..lossy(2) };
        assert!(with(Action::Network(just)), "just good enough");
    }

    #[test]
    fn three_of_five_connected_servers_must_progress_and_two_need_not() {
        let with = |actions: &[Action]| stalls_with(5, &[&NO_LEADER[..], actions].concat());
        assert!(with(&[cut(N2, N5), cut(N3, N5), cut(N4, N5)]), "n5 is not needed");
        assert!(!with(&[Action::Kill(N4), Action::Kill(N5)]));
    }

    #[test]
    fn the_judge_checks_periodically() {
        let cluster = Cluster::new(ClusterConfig { nodes: 3, seed: 5 });
        let mut liveness = Liveness::default();
        assert!(liveness.is_due(cluster.now()));
        assert_eq!(liveness.check(&cluster), Ok(()));
        assert!(!liveness.is_due(cluster.now()));
        assert!(liveness.is_due(cluster.now() + INTERVAL));
    }
}
