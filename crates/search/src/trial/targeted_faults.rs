//! Faults that target the situation that a rule guards against.
//!
//! Some rules guard against a sequence that random faults rarely produce: a leader is cut off at
//! the right instant, another is elected, and the first comes back. So an aimed run waits for each
//! new leader, pauses briefly, and attacks it in the way that the rule is about. The rest of the
//! run (network, clients, clocks) is drawn as usual.
//!
//! The search on the page and `kvorum swarm --aim-at RULE` aim about half of their runs. Without an
//! aim, a seed gives the same run whatever this file contains.

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::Duration;
use kvorum_raft::{Change, NodeId, Rule};
use kvorum_sim::cluster::{
    Action, ClockChange, Cluster, Consistency, FaultKind, LinkChange, Operation, Rate, Timing,
    Workload, YOU,
};

use crate::faults::scenarios;
use crate::trial::{Search, node_ids, others};

/// The random stream of aimed runs.
const STREAM: u64 = 7;

/// How the leaders of a run are attacked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Aim {
    /// The rule whose absence the attack should expose.
    rule: Rule,
    strike: Strike,
    /// The size of the cluster. Small clusters fail sooner, and are faster to simulate.
    pub(crate) nodes: u32,
    /// A leader is attacked at most this long after its election.
    within: Duration,
}

/// The fault that hits a new leader, in addition to partitioning it from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Strike {
    /// Nothing else: the leader is alone until the next leader is attacked.
    Part,
    /// The leader keeps at most one other node, and is asked to remove one.
    Change,
    /// All others crash and start again at once.
    Reboot,
    /// All others crash and start again at once, and one of them starts an election immediately.
    Rush,
    /// Its clock runs slow from now on, and all others run fast.
    Drift,
    /// No partition: all nodes crash and restart, and one of them, with a fast clock, receives no
    /// messages.
    Deafen,
}

/// The rules whose absence random faults take long to expose.
const AIMS: [Aim; 7] = [
    Aim::new(Rule::CurrentTermCommit, Strike::Part, 3, Duration::from_millis(64)),
    Aim::new(Rule::CommitBeforeChange, Strike::Change, 4, Duration::from_millis(16)),
    Aim::new(Rule::VoteOnDisk, Strike::Reboot, 3, Duration::from_millis(16)),
    Aim::new(Rule::LeaderStickiness, Strike::Rush, 3, Duration::from_millis(256)),
    Aim::new(Rule::LeaseDrift, Strike::Drift, 3, Duration::from_millis(256)),
    Aim::new(Rule::PreVote, Strike::Deafen, 3, Duration::from_millis(300)),
    Aim::new(Rule::ReadConfirmation, Strike::Part, 3, Duration::from_secs(1)),
];

impl Aim {
    const fn new(rule: Rule, strike: Strike, nodes: u32, within: Duration) -> Self {
        Self { rule, strike, nodes, within }
    }

    /// The aim for a seed's run, and its random stream. About half of the runs get none, so that
    /// the search still finds what random faults find.
    pub(crate) fn draw(search: &Search, seed: u64) -> Option<(Self, Rng)> {
        let mut rng = Rng::new(seed, STREAM);
        let is_possible = |aim: &&Self| {
            search.aimed_at.contains(&aim.rule)
                && aim.nodes <= search.most_nodes
                && aim.kinds().iter().all(|kind| search.faults.contains(kind))
        };
        let aims: Vec<&Self> = AIMS.iter().filter(is_possible).collect();
        let aim = **rng.pick(&aims)?;
        (rng.range(0..=1) == 0).then_some((aim, rng))
    }

    /// The kinds of faults that it consists of.
    pub(crate) fn kinds(&self) -> &'static [FaultKind] {
        use FaultKind::{Clock, Cut, Fsync, Kill, Leader, Membership, Partition, Timeout};
        match self.strike {
            Strike::Part => &[Leader, Partition],
            Strike::Change => &[Leader, Partition, Membership],
            Strike::Reboot => &[Leader, Partition, Kill, Fsync],
            Strike::Rush => &[Leader, Partition, Kill, Timeout],
            Strike::Drift => &[Leader, Partition, Clock],
            Strike::Deafen => &[Leader, Kill, Cut, Clock],
        }
    }

    /// The initial actions for this aim, in addition to those of every run.
    pub(crate) fn beginning(&self, cluster: &Cluster, rng: &mut Rng) -> Vec<Action> {
        let timing = Timing::default();
        match self.rule {
            // Entries of earlier terms arrive before those of this one.
            Rule::CurrentTermCommit => vec![Action::Timing(Timing { batch: Some(1), ..timing })],
            // Slow disks, so that a vote that is sent before it is saved gets lost in a crash.
            Rule::VoteOnDisk => {
                let fsync = Duration::from_micros(rng.range(10_000..=60_000));
                cluster.servers().map(|server| Action::Disk { node: server.id(), fsync }).collect()
            }
            // A partitioned leader keeps leading for the longest election timeout, while the next
            // can be elected after the shortest. Some clients keep reading from the old leader.
            Rule::ReadConfirmation => {
                let election = Some((Duration::from_millis(150), Duration::from_secs(1)));
                let clients = Workload {
                    clients: 6,
                    keys: 1,
                    writes: Chance::from_ppm(200_000).unwrap_or_default(),
                    every: Duration::from_micros(rng.range(20_000..=100_000)),
                    reads: Consistency::Linearizable,
                };
                vec![Action::Timing(Timing { election, ..timing }), Action::Clients(Some(clients))]
            }
            // Similar timeouts, so that the node that receives nothing often times out first.
            Rule::PreVote => {
                let election = Some((Duration::from_millis(150), Duration::from_millis(180)));
                vec![Action::Timing(Timing { election, ..timing }), Action::Clients(None)]
            }
            // Fast elections, so that the previous leader's lease can outlast them.
            Rule::LeaseDrift => {
                let (millis, never) = (Duration::from_millis, Some(Chance::NEVER));
                let election = Some((millis(150), millis(170)));
                let latency = Some((Duration::from_micros(200), Duration::from_micros(400)));
                vec![
                    Action::Timing(Timing { election, ..timing }),
                    Action::Network(LinkChange { latency, loss: never, duplicate: never }),
                ]
            }
            _ => Vec::new(),
        }
    }

    /// How long the faults last, and how long to wait for a new leader before restoring all nodes.
    ///
    /// A cluster under repeated attack commits nothing, so longer faults would count as a liveness
    /// violation. When liveness is the target, each leader has time to commit, and nodes are not
    /// restored.
    pub(crate) fn spans(&self) -> (Duration, Duration) {
        match self.strike {
            Strike::Deafen => (Duration::from_secs(16), Duration::from_secs(9)),
            _ => (Duration::from_secs(5), Duration::from_millis(1_500)),
        }
    }

    /// How long a new leader is left alone: often only an instant.
    pub(crate) fn pause(&self, rng: &mut Rng) -> Duration {
        if self.strike == Strike::Deafen {
            return self.within;
        }
        let max = self.within.as_micros() >> rng.range(0..=4);
        Duration::from_micros(rng.range(0..=max))
    }

    /// Attacks the leader, and restores the nodes hit by the previous attack.
    pub(crate) fn strike(&self, cluster: &Cluster, rng: &mut Rng) -> Vec<Action> {
        let Some(leader) = cluster.leader() else { return recovery(cluster) };
        let others = others(&node_ids(cluster), leader);
        if self.strike == Strike::Deafen {
            return deafen(cluster, rng);
        }
        let mut actions = revive_all(cluster);
        let mut group = vec![leader];
        if self.strike == Strike::Change && rng.range(0..=1) == 0 {
            group.extend(rng.pick(&others));
        }
        actions.push(Action::Partition(vec![group]));
        match self.strike {
            Strike::Part | Strike::Deafen => {}
            Strike::Change => {
                let operation =
                    rng.pick(&others).map(|node| Operation::Change(Change::Remove(*node)));
                let request =
                    |operation| Action::Request { client: YOU, operation, via: Some(leader) };
                actions.extend(operation.map(request));
            }
            Strike::Reboot | Strike::Rush => {
                actions.extend(scenarios::reboot(&others));
                let first = rng.pick(&others).filter(|_| self.strike == Strike::Rush);
                actions.extend(first.map(|node| Action::Timeout(*node)));
            }
            Strike::Drift => {
                actions.push(clock(leader, 900_000));
                actions.extend(others.iter().map(|node| clock(*node, 1_100_000)));
            }
        }
        actions
    }
}

/// Restarts all nodes, and cuts all links to one of them.
fn deafen(cluster: &Cluster, rng: &mut Rng) -> Vec<Action> {
    let all = node_ids(cluster);
    let Some(deaf) = rng.pick(&all).copied() else { return Vec::new() };
    let mut actions = vec![Action::Heal];
    actions.extend(scenarios::reboot(&all));
    actions.extend(scenarios::deafen(deaf, &all));
    actions.extend(
        all.iter().map(|node| clock(*node, if *node == deaf { 1_100_000 } else { 1_000_000 })),
    );
    actions
}

fn clock(node: NodeId, rate: u32) -> Action {
    let change = ClockChange { rate: Rate::from_millionths(rate), offset: None };
    Action::Clock { node, change }
}

/// Restores all nodes and links, for when no new leader is elected.
pub(crate) fn recovery(cluster: &Cluster) -> Vec<Action> {
    let mut actions = revive_all(cluster);
    actions.push(Action::Heal);
    actions
}

/// Restarts or resumes every node that is not running.
fn revive_all(cluster: &Cluster) -> Vec<Action> {
    cluster.servers().filter_map(|server| scenarios::revive(server.id(), server.status())).collect()
}
