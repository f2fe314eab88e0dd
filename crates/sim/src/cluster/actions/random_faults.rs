//! Draws random faults, for the page's chaos dial and for the swarm.
//!
//! Disks are deliberately never wiped: Raft guarantees nothing if a node loses durable state.

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Command, Key, Value};
use kvorum_raft::{Change, NodeId};

use crate::cluster::environment::Environment;
use crate::cluster::{
    Action, ClockChange, Cluster, Consistency, DiskState, Event, Operation, Rate, Server, Status,
    YOU,
};

/// A kind of fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    Kill,
    Tear,
    Pause,
    Timeout,
    Partition,
    Cut,
    Fsync,
    Cpu,
    Clock,
    Membership,
    Transfer,
    Snapshot,
    Leader,
    Disk,
    Ask,
    Demote,
}

impl FaultKind {
    /// All kinds.
    pub const ALL: [Self; 16] = [
        Self::Kill,
        Self::Tear,
        Self::Pause,
        Self::Timeout,
        Self::Partition,
        Self::Cut,
        Self::Fsync,
        Self::Cpu,
        Self::Clock,
        Self::Membership,
        Self::Transfer,
        Self::Snapshot,
        Self::Leader,
        Self::Disk,
        Self::Ask,
        Self::Demote,
    ];

    /// Kinds added after swarm runs were first recorded. They use a separate random stream, so that
    /// recorded runs without them stay the same.
    pub const LATER: [Self; 3] = [Self::Disk, Self::Ask, Self::Demote];

    /// Whether this kind is in [`Self::LATER`].
    pub fn is_later(self) -> bool {
        Self::LATER.contains(&self)
    }

    /// The kinds that are not in [`Self::LATER`].
    pub fn first() -> Vec<Self> {
        Self::ALL.into_iter().filter(|kind| !kind.is_later()).collect()
    }

    /// The name by which users select it.
    pub const fn name(self) -> &'static str {
        self.texts().0
    }

    /// A description in a few words.
    pub const fn about(self) -> &'static str {
        self.texts().1
    }

    const fn texts(self) -> (&'static str, &'static str) {
        match self {
            Self::Kill => ("kill", "a node is killed but keeps its disk"),
            Self::Tear => ("tear", "a node is killed, possibly in the middle of a write"),
            Self::Pause => ("pause", "a process pauses for a while"),
            Self::Timeout => ("timeout", "an election timer expires early"),
            Self::Partition => ("partition", "some nodes are cut off from the others"),
            Self::Cut => ("cut", "a link is cut in one direction"),
            Self::Fsync => ("fsync", "a disk becomes slow"),
            Self::Cpu => ("cpu", "a node's CPU becomes slow"),
            Self::Clock => {
                ("clock", "clocks run fast or slow, within the drift that leases tolerate")
            }
            Self::Membership => ("membership", "nodes are added and removed"),
            Self::Transfer => ("transfer", "the leader transfers leadership to another node"),
            Self::Snapshot => ("snapshot", "a node takes a snapshot"),
            Self::Leader => ("leader", "faults target the leader"),
            Self::Disk => ("disk", "a disk fills up or fails, which stops its node"),
            Self::Ask => ("ask", "named clients send requests, even to followers"),
            Self::Demote => ("demote", "voters are demoted and learners are promoted"),
        }
    }

    /// The kind of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// The kinds of faults to draw from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultMix {
    pub kinds: Vec<FaultKind>,
    /// Whether faults target the leader, in quick succession.
    pub hunts: bool,
}

impl FaultMix {
    /// Draws a random fault or repair. Some faults consist of several actions.
    pub fn draw(&self, cluster: &Cluster, rng: &mut Rng) -> Option<Vec<Action>> {
        self.draw_against(cluster.leader(), cluster, rng)
    }

    pub(super) fn draw_against(
        &self,
        leader: Option<NodeId>,
        cluster: &Cluster,
        rng: &mut Rng,
    ) -> Option<Vec<Action>> {
        let servers: Vec<&Server> = cluster.servers().collect();
        let server = *rng.pick(&servers)?;
        let node = server.id();
        match server.status() {
            Status::Down if rng.range(0..=2) > 0 => return Some(vec![Action::Restart(node)]),
            Status::Paused if rng.range(0..=1) > 0 => return Some(vec![Action::Resume(node)]),
            _ => {}
        }
        if rng.range(0..=4) == 0 {
            let other = rng.pick(&servers)?.id();
            let mend = Action::Mend { from: node, to: other };
            return Some(vec![if rng.range(0..=2) == 0 { mend } else { Action::Heal }]);
        }
        if self.hunts && rng.range(0..=1) == 0 {
            return self.hunt(leader?, cluster, &servers, rng);
        }
        Some(vec![match rng.pick(&self.kinds)? {
            FaultKind::Kill => Action::Kill(node),
            FaultKind::Tear => Action::KillTorn(node),
            FaultKind::Pause => Action::Pause(node),
            FaultKind::Timeout => Action::Timeout(node),
            FaultKind::Partition => Action::Partition(vec![some_of(&servers, rng)]),
            FaultKind::Cut => Action::Cut { from: node, to: rng.pick(&servers)?.id() },
            FaultKind::Fsync => {
                Action::Disk { node, fsync: Duration::from_micros(rng.range(0..=60_000)) }
            }
            FaultKind::Cpu => {
                Action::Cpu { node, takes: Duration::from_micros(rng.range(0..=3_000)) }
            }
            FaultKind::Clock => Action::Clock { node, change: drift(rng) },
            FaultKind::Membership => membership(cluster, &servers, rng)?,
            FaultKind::Transfer => Action::Transfer(node),
            FaultKind::Snapshot => Action::Snapshot(node),
            FaultKind::Leader => return self.hunt(leader?, cluster, &servers, rng),
            FaultKind::Disk => disk(server, rng),
            FaultKind::Ask => ask(node, cluster, rng)?,
            FaultKind::Demote => demote(cluster, rng)?,
        }])
    }

    /// Draws a fault for the leader: kills it, pauses it, or isolates it with at most one other
    /// node. If membership faults are on, an isolated leader is also asked for a change that it
    /// can't replicate to the rest.
    fn hunt(
        &self,
        leader: NodeId,
        cluster: &Cluster,
        servers: &[&Server],
        rng: &mut Rng,
    ) -> Option<Vec<Action>> {
        let other = rng.pick(servers)?.id();
        let side = match rng.range(0..=3) {
            0 => return Some(vec![Action::Kill(leader)]),
            1 => return Some(vec![Action::Pause(leader)]),
            3 if other != leader => vec![leader, other],
            _ => vec![leader],
        };
        let mut actions = vec![Action::Partition(vec![side])];
        if self.kinds.contains(&FaultKind::Membership) && cluster.members().voters().len() > 3 {
            let leaves = rng.pick(servers)?.id();
            let operation = Operation::Change(Change::Remove(leaves));
            actions.push(Action::Request { client: YOU, operation, via: Some(leader) });
        }
        Some(actions)
    }
}

/// A server is added or removed, or several at once.
fn membership(cluster: &Cluster, servers: &[&Server], rng: &mut Rng) -> Option<Action> {
    let node = rng.pick(servers)?.id();
    let voters = cluster.members().voters();
    Some(match rng.range(0..=5) {
        0..=1 if servers.len() < 9 => Action::Add(cluster.next_node_id()),
        2 if servers.len() < 9 => Action::Learn(cluster.next_node_id()),
        3 => Action::Add(*rng.pick(cluster.members().learners())?),
        4 if voters.len() > 3 => Action::Remove(node),
        _ => {
            let mut next: Vec<NodeId> =
                voters.iter().copied().filter(|_| rng.range(0..=2) > 0).collect();
            let fresh = cluster.next_node_id();
            let more = rng.range(0..=2).min(8_u64.saturating_sub(servers.len() as u64));
            next.extend((0..more).filter_map(|at| Some(NodeId(fresh.0 + u32::try_from(at).ok()?))));
            Action::Members(if next.len() < 2 { voters.to_vec() } else { next })
        }
    })
}

/// Draws a fault of a kind in [`FaultKind::LATER`]. `None` for other kinds, or if no such fault is
/// possible.
pub fn later_fault(kind: FaultKind, cluster: &Cluster, rng: &mut Rng) -> Option<Action> {
    let servers: Vec<&Server> = cluster.servers().collect();
    let server = *rng.pick(&servers)?;
    match kind {
        FaultKind::Disk => Some(disk(server, rng)),
        FaultKind::Ask => ask(server.id(), cluster, rng),
        FaultKind::Demote => demote(cluster, rng),
        _ => None,
    }
}

/// A voter loses its vote, or a learner gets one.
fn demote(cluster: &Cluster, rng: &mut Rng) -> Option<Action> {
    let (voters, learners) = (cluster.members().voters(), cluster.members().learners());
    if voters.len() > 2 && rng.range(0..=1) == 0 {
        return rng.pick(voters).map(|node| Action::Demote(*node));
    }
    rng.pick(learners).map(|node| Action::Add(*node))
}

/// Makes a disk full or failing, or repairs it. Never makes it lie: Raft guarantees nothing on such
/// a disk.
fn disk(server: &Server, rng: &mut Rng) -> Action {
    let state = match (server.disk().state().takes_writes(), rng.range(0..=1)) {
        (false, _) => DiskState::Good,
        (true, 0) => DiskState::Full,
        (true, _) => DiskState::Failing,
    };
    Action::SetDisk { node: server.id(), state }
}

/// A named client writes, reads or deletes one of the keys that a workload has, through a given
/// server or not.
fn ask(node: NodeId, cluster: &Cluster, rng: &mut Rng) -> Option<Action> {
    let name = u32::try_from(rng.range(1..=3)).ok()?;
    let key = Key::new(format!("k{}", rng.range(1..=4))).ok()?;
    // Written values are unique, like a workload's.
    let value = Value::new(format!("{name}.{}", cluster.events())).ok()?;
    let operation = match rng.range(0..=5) {
        0 => Operation::Read { key, consistency: Consistency::Linearizable },
        1 => Operation::Read { key, consistency: Consistency::Stale },
        2 => Operation::Write(Command::Delete { key }),
        3 => {
            let leader = cluster.leader().and_then(|id| cluster.server(id)?.store());
            let old = leader.and_then(|store| store.get(&key)).cloned()?;
            Operation::Write(Command::Cas { key, old, new: value })
        }
        _ => Operation::Write(Command::Set { key, value }),
    };
    let via = (rng.range(0..=2) == 0).then_some(node);
    Some(Action::Request { client: ClientId::named(name)?, operation, via })
}

/// Draws a clock rate within the drift that leases tolerate.
pub fn drift(rng: &mut Rng) -> ClockChange {
    let rates = [900_000, 900_000, 1_000_000, 1_100_000, 1_100_000];
    ClockChange { rate: rng.pick(&rates).copied().and_then(Rate::from_millionths), offset: None }
}

fn some_of(servers: &[&Server], rng: &mut Rng) -> Vec<NodeId> {
    let ids = servers.iter().map(|server| server.id());
    ids.filter(|_| rng.range(0..=1) == 0).collect()
}

/// The stream of the run's randomness that the dial draws from.
const STREAM: u64 = 5;

/// Roughly the mean pause between two faults at the dial's lowest setting.
const MAX_MEAN_PAUSE: Duration = Duration::from_secs(4);

/// The mean pause at the dial's highest setting.
const MIN_MEAN_PAUSE: Duration = Duration::from_millis(100);

/// The state of the chaos dial, which injects random faults during play.
#[derive(Clone, Debug)]
pub(in crate::cluster) struct Chaos {
    /// The dial's setting; `None` is off.
    pub(in crate::cluster) level: Option<Chance>,
    /// Incremented whenever the dial is set, which invalidates faults scheduled earlier.
    pub(in crate::cluster) setting: u64,
    pub(super) mix: FaultMix,
    pub(super) rng: Rng,
}

impl Chaos {
    pub(in crate::cluster) fn new(seed: u64) -> Self {
        use FaultKind::{Clock, Cpu, Cut, Fsync, Kill, Leader, Partition, Pause, Tear, Timeout};
        let kinds = vec![Kill, Tear, Pause, Timeout, Partition, Cut, Fsync, Cpu, Clock, Leader];
        let mix = FaultMix { kinds, hunts: false };
        Self { level: None, setting: 0, mix, rng: Rng::new(seed, STREAM) }
    }

    /// Sets the dial.
    pub(in crate::cluster) fn set(&mut self, level: Option<Chance>, env: &mut Environment) {
        self.level = level.filter(|level| *level != Chance::NEVER);
        self.setting += 1;
        self.schedule(env);
    }

    /// Schedules the next fault or repair, unless the dial is off.
    pub(in crate::cluster) fn schedule(&mut self, env: &mut Environment) {
        let Some(level) = self.level else { return };
        let calm = u64::from(1_000_000 - level.as_ppm());
        let mean = MIN_MEAN_PAUSE.as_micros() + MAX_MEAN_PAUSE.as_micros() / 1_000_000 * calm;
        let pause = Duration::from_micros(self.rng.range(mean / 2..=mean * 3 / 2));
        env.queue.push(env.now + pause, Event::Chaos(self.setting));
    }
}
