//! Compares the throughput of Kvorum's `raft::Node` with that of TiKV's raft-rs (the `raft` crate).
//!
//! The benchmark measures how many proposals an in-memory cluster commits per second. Both
//! implementations run in the same process under the same conditions, and raft-rs uses its fastest
//! settings. `cargo xtask bench` builds the benchmark with the same profile as the release archives
//! and reads the line of JSON that it prints.
//!
//! # Method
//!
//! Each command consists of a 16-byte key and a 16-byte value. The driver keeps 64 commands in
//! flight by proposing a new one whenever the leader applies one. The nodes take turns running on a
//! single thread. On its turn, a node handles all its pending messages, stores new entries, sends
//! messages, and applies committed entries. Messages are never lost or reordered, and there are no
//! heartbeats because the clock never advances.
//!
//! Both implementations use the same network, driver, and state machine. `ours.rs` and
//! `raft_crate.rs` contain only the code needed to host a node.
//!
//! By default, all the proposals in a turn are submitted as one batch. You can limit the batch size
//! with a command-line argument. For example, pass 1 to measure a host that proposes commands one
//! at a time.
//!
//! The benchmark leaves out disks, threads, and serialization because they would add the same cost
//! to both implementations.

#![expect(clippy::disallowed_methods, reason = "the benchmarks measure real time")]

mod ours;
mod raft_crate;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use serde_json::{Map, Value};

/// How many proposals may be waiting for the leader to apply them.
const MAX_IN_FLIGHT: u64 = 64;

/// A cluster is replaced after this many proposals. If its log kept growing, we'd mostly be
/// measuring memory allocation.
const PROPOSALS_PER_CLUSTER: u32 = 5_000;
const CLUSTERS_PER_MEASUREMENT: u32 = 40;

/// How many times each implementation is measured. The median is reported.
const ROUNDS: usize = 7;

/// The commands use only a few distinct keys, so that applying them costs little.
const KEYS: u64 = 64;

/// The index of the server that's elected, and that remains the leader.
const LEADER: usize = 0;

/// A 16-byte key followed by a 16-byte value.
type Command = [u8; 32];

/// The messages to send, each with its recipient's ID.
type Outbox<M> = Vec<(u64, M)>;

/// A server of either implementation, with its storage and its state machine. IDs start at 1.
trait Server {
    type Message;

    /// Starts a server with empty storage.
    fn start(id: u64, cluster_size: u64) -> Self;

    /// Starts an election.
    fn campaign(&mut self, outbox: &mut Outbox<Self::Message>);

    /// Proposes a batch of commands. This server must be the leader.
    fn propose(&mut self, commands: &[Command], outbox: &mut Outbox<Self::Message>);

    fn receive(&mut self, message: Self::Message, outbox: &mut Outbox<Self::Message>);

    /// Stores the new entries, and applies the committed ones.
    fn finish_turn(&mut self, outbox: &mut Outbox<Self::Message>);

    /// Whether this server is the leader and has committed an entry from its own term.
    fn is_established_leader(&self) -> bool;

    fn state_machine(&self) -> &StateMachine;
}

#[derive(Default, PartialEq, Eq)]
struct StateMachine {
    values: BTreeMap<[u8; 16], [u8; 16]>,
    applied_count: u64,
}

impl StateMachine {
    fn apply(&mut self, command: &[u8]) {
        let (key, value) = command.split_at(16);
        let key = key.try_into().expect("a key has 16 bytes");
        let value = value.try_into().expect("a value has 16 bytes");

        self.values.insert(key, value);
        self.applied_count += 1;
    }
}

/// Returns a command that writes `number` to one of the keys.
fn numbered_command(number: u64) -> Command {
    let mut command = [0; 32];
    command[..8].copy_from_slice(&(number % KEYS).to_be_bytes());
    command[16..24].copy_from_slice(&number.to_be_bytes());
    command
}

/// A cluster's servers and the network between them.
struct Cluster<S: Server> {
    servers: Vec<S>,
    inboxes: Vec<Vec<S::Message>>,
    outbox: Outbox<S::Message>,
    proposed_count: u64,
    /// The commands of the current turn. The buffer is reused to avoid allocating.
    commands: Vec<Command>,
    /// The maximum number of commands handed to the leader at once.
    max_batch_size: usize,
}

impl<S: Server> Cluster<S> {
    /// Starts a cluster and elects its leader.
    fn new(size: u64, max_batch_size: usize) -> Self {
        let mut cluster = Self {
            servers: (1..=size).map(|id| S::start(id, size)).collect(),
            inboxes: (1..=size).map(|_| Vec::new()).collect(),
            outbox: Vec::new(),
            proposed_count: 0,
            commands: Vec::new(),
            max_batch_size,
        };

        cluster.servers[LEADER].campaign(&mut cluster.outbox);
        for _ in 0..10 {
            cluster.run_each_server();
        }
        assert!(cluster.servers[LEADER].is_established_leader(), "the first server should win");
        cluster
    }

    /// Runs until the leader has committed and applied `total` proposals.
    fn run_until_applied(&mut self, total: u64) {
        while self.applied_by_leader() < total {
            self.propose_up_to(total);
            self.run_each_server();
        }
    }

    fn applied_by_leader(&self) -> u64 {
        self.servers[LEADER].state_machine().applied_count
    }

    /// Proposes as many commands as may be in flight, without exceeding `total` proposals overall.
    fn propose_up_to(&mut self, total: u64) {
        let new_count = total.min(self.applied_by_leader() + MAX_IN_FLIGHT);
        self.commands.clear();
        self.commands.extend((self.proposed_count..new_count).map(numbered_command));
        self.proposed_count = new_count;

        for batch in self.commands.chunks(self.max_batch_size) {
            self.servers[LEADER].propose(batch, &mut self.outbox);
        }
        self.servers[LEADER].finish_turn(&mut self.outbox);
        self.deliver_messages();
    }

    /// Gives each server a turn. The leader goes last, so that it sees the followers' responses.
    fn run_each_server(&mut self) {
        self.deliver_messages();

        for index in (0..self.servers.len()).rev() {
            let server = &mut self.servers[index];
            let mut inbox = std::mem::take(&mut self.inboxes[index]);
            for message in inbox.drain(..) {
                server.receive(message, &mut self.outbox);
            }
            server.finish_turn(&mut self.outbox);

            // Put the empty inbox back to reuse its allocation.
            self.inboxes[index] = inbox;
            self.deliver_messages();
        }
    }

    fn deliver_messages(&mut self) {
        for (recipient, message) in self.outbox.drain(..) {
            let index = usize::try_from(recipient - 1).expect("server IDs are small");
            self.inboxes[index].push(message);
        }
    }

    /// Checks that the work was really done, in that every server applies `total` proposals and
    /// ends up with the same number of keys.
    fn assert_applied_everywhere(&mut self, total: u64) {
        // The followers don't learn about the last commit until they receive another entry.
        self.run_until_applied(total + 1);
        for _ in 0..2 {
            self.run_each_server();
        }

        let leader = self.servers[LEADER].state_machine();
        assert_eq!(leader.applied_count, total + 1);
        for follower in self.servers[LEADER + 1..].iter().map(S::state_machine) {
            assert!(follower.applied_count >= total, "everything is applied everywhere");
            assert_eq!(follower.values.len(), leader.values.len());
        }
    }
}

/// Measures one implementation once. The elections and the checks aren't timed.
fn commits_per_second<S: Server>(cluster_size: u64, max_batch_size: usize) -> f64 {
    let mut elapsed = Duration::ZERO;
    for _ in 0..CLUSTERS_PER_MEASUREMENT {
        let mut cluster = Cluster::<S>::new(cluster_size, max_batch_size);

        let started_at = Instant::now();
        cluster.run_until_applied(PROPOSALS_PER_CLUSTER.into());
        elapsed += started_at.elapsed();

        cluster.assert_applied_everywhere(PROPOSALS_PER_CLUSTER.into());
    }
    f64::from(PROPOSALS_PER_CLUSTER * CLUSTERS_PER_MEASUREMENT) / elapsed.as_secs_f64()
}

/// The median commits per second of each implementation.
struct Comparison {
    ours: f64,
    raft_crate: f64,
}

fn compare(cluster_size: u64, max_batch_size: usize) -> Comparison {
    let measure_ours = || commits_per_second::<ours::Server>(cluster_size, max_batch_size);
    let measure_theirs = || commits_per_second::<raft_crate::Server>(cluster_size, max_batch_size);

    // The implementations alternate, so that other load on the machine affects both.
    let mut our_rates = Vec::new();
    let mut their_rates = Vec::new();
    for round in 0..ROUNDS {
        if round % 2 == 0 {
            our_rates.push(measure_ours());
            their_rates.push(measure_theirs());
        } else {
            their_rates.push(measure_theirs());
            our_rates.push(measure_ours());
        }
    }
    Comparison { ours: median(our_rates), raft_crate: median(their_rates) }
}

fn median(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    numbers[numbers.len() / 2]
}

fn main() {
    // Cargo passes arguments of its own, so look for the first one that's a number.
    let batch_argument = std::env::args().find_map(|argument| argument.parse().ok());
    let max_batch_size = batch_argument.unwrap_or(usize::MAX).max(1);

    let mut report = Map::new();
    for size in [3, 5] {
        let Comparison { ours, raft_crate } = compare(size, max_batch_size);
        let ratio = (ours / raft_crate * 1_000.0).round() / 1_000.0;

        report.insert(format!("commits_ratio_raft_crate_{size}"), ratio.into());
        report.insert(format!("commits_per_second_{size}"), ours.round().into());
        report.insert(format!("commits_per_second_raft_crate_{size}"), raft_crate.round().into());
    }
    println!("{}", Value::Object(report));
}
