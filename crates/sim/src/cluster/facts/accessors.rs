//! The methods that checkers, scripts, and the app use to inspect a cluster.

use kvorum_determinism::digest::{Digest, Digester};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::module::ModuleRef;
use kvorum_raft::store::{ClientId, Store};
use kvorum_raft::{
    Config, Index, Node, NodeId, Role, Settings, SharedEntries, SimulationVersion, count,
};

use super::blocked::Blockage;
use super::diagnosis::Diagnosis;
use super::fact::Fact;
use crate::cluster::machine::state::Process;
use crate::cluster::{
    CallEvent, Cluster, ClusterConfig, Flight, Machine, Network, ProgramStep, RequestTrace,
    ServerEvent, SnapshotPolicy, Status, Workload,
};

impl Cluster {
    /// The size and seed that the cluster was created with.
    pub fn cluster_config(&self) -> ClusterConfig {
        self.cluster_config
    }

    /// The simulation version that the cluster was created with.
    pub fn simulation_version(&self) -> SimulationVersion {
        self.settings.simulation_version
    }

    /// The current simulated time.
    pub fn now(&self) -> Time {
        self.env.now
    }

    /// The number of events handled so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// All of the simulated machines, ordered by node ID.
    pub fn machines(&self) -> impl ExactSizeIterator<Item = &Machine> {
        self.machines.values()
    }

    pub fn machine(&self, id: NodeId) -> Option<&Machine> {
        self.machines.get(&id)
    }

    pub fn network(&self) -> &Network {
        &self.env.network
    }

    /// The timeouts, limits, and rules that all of the nodes share.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Whether any node runs a program instead of the built-in Raft.
    pub fn has_programs(&self) -> bool {
        self.machines.values().any(|machine| machine.program.is_some())
    }

    /// The compiled module that the first node runs, if it runs one.
    pub fn module(&self) -> Option<ModuleRef> {
        self.machines.values().next()?.program.as_ref()?.module()
    }

    /// Whether this run has ever departed from standard Raft, for example by turning off a rule or
    /// losing data on a disk. Both the default rules and the paper's basic protocol are standard.
    pub fn is_modified(&self) -> bool {
        let Settings { rules, lapses, .. } = self.settings;
        !lapses.is_standard() || rules != rules.baseline()
    }

    /// Whether all extensions to the paper's basic protocol are off. Other rules may be off too.
    pub fn is_paper(&self) -> bool {
        self.settings.rules.is_paper()
    }

    /// The workload that's generating requests in the background, if any.
    pub fn workload(&self) -> Option<&Workload> {
        self.load.workload.as_ref()
    }

    /// How often random faults are injected, or `None` if they're turned off.
    pub fn chaos(&self) -> Option<Chance> {
        self.chaos.level
    }

    /// The running leader with the highest term, if there is one. If a broken rule has allowed
    /// several leaders in that term, returns the one with the highest ID.
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.machines.values().filter(|machine| machine.status() == Status::Running);
        let terms_and_leaders =
            running.filter_map(|machine| Some((machine.leads()?, machine.id())));
        let (_term, leader) = terms_and_leaders.max()?;
        Some(leader)
    }

    /// The Raft state of every node that's neither down nor paused.
    pub fn running_nodes(&self) -> impl Iterator<Item = &Node> {
        self.machines
            .values()
            .filter(|machine| machine.status() == Status::Running)
            .filter_map(Machine::node)
    }

    /// The latest configuration that any node has applied.
    pub fn members(&self) -> &Config {
        &self.membership.config
    }

    /// Whether the node's removal from the cluster has been committed. The node may not know that
    /// yet, and may still be running.
    pub fn is_removed(&self, node: NodeId) -> bool {
        let is_awaiting_shutdown = self.membership.retired.contains(&node);
        if is_awaiting_shutdown {
            return true;
        }

        // IDs are never reused, so a past ID that has no machine is gone for good.
        let is_past_id = node <= self.membership.highest_id;
        is_past_id && !self.machines.contains_key(&node)
    }

    /// Explains why a node can't make progress, if there's a lasting cause that we can identify.
    pub fn blocked(&self, id: NodeId) -> Option<Blockage> {
        let machine = self.machines.get(&id)?;
        // The diagnosis assumes that every node runs the built-in Raft.
        if self.has_programs() {
            return None;
        }

        let diagnosis = Diagnosis {
            machines: &self.machines,
            network: &self.env.network,
            settings: &self.settings,
            leader: self.leader(),
            now: self.env.now,
        };
        let reason = diagnosis.find_reason(machine)?;
        Some(Blockage { node: id, on: reason })
    }

    /// The ID that the next new node will get.
    pub fn next_node_id(&self) -> NodeId {
        NodeId(self.membership.highest_id.0.saturating_add(1))
    }

    /// The named clients that have sent at least one request.
    pub fn named_clients(&self) -> impl ExactSizeIterator<Item = ClientId> {
        self.clients.named.iter().copied()
    }

    /// The traces of the requests that are still waiting for a response.
    pub fn request_traces(&self) -> impl Iterator<Item = &RequestTrace> {
        self.clients.pending.values().map(|pending| &pending.request_trace)
    }

    /// Whether any pending request is free to try other nodes, rather than being pinned to one.
    pub(crate) fn has_unpinned_request(&self) -> bool {
        self.clients.pending.values().any(|pending| !pending.pinned)
    }

    /// Saves memory by making logs share the entries they have in common. Call this on a copy of
    /// the cluster that you're going to keep, such as a keyframe.
    pub fn share_logs(&mut self) {
        let mut shared_entries = SharedEntries::default();
        for machine in self.machines.values_mut() {
            machine.share_logs(&mut shared_entries);
        }
    }

    /// Stops recording facts and request traces, and discards those recorded so far. This speeds up
    /// a run when only the checkers' results matter.
    pub fn be_quiet(&mut self) {
        self.env.is_quiet = true;
        self.env.facts = Vec::new();
        self.finished = Vec::new();
    }

    /// Removes and returns the facts recorded so far.
    pub fn take_facts(&mut self) -> std::vec::Drain<'_, Fact> {
        self.env.facts.drain(..)
    }

    /// The node events that have occurred since the last call to [`Self::clear_reports`].
    pub fn machine_events(&self) -> &[ServerEvent] {
        &self.machine_events
    }

    /// The invocations and completions of client requests since the last call to
    /// [`Self::clear_reports`], in order.
    pub fn calls(&self) -> &[CallEvent] {
        &self.calls
    }

    /// The steps that programs have taken since the last call to [`Self::clear_reports`].
    pub fn program_steps(&self) -> &[ProgramStep] {
        &self.program_steps
    }

    /// Clears the node events, program steps, and client calls that were recorded for the checkers,
    /// so that none of them is checked twice.
    pub fn clear_reports(&mut self) {
        self.machine_events.clear();
        self.program_steps.clear();
        self.calls.clear();
    }

    /// The latest configuration that any node has applied, along with its log index. The initial
    /// configuration has no index.
    pub fn committed_config(&self) -> (Option<Index>, &Config) {
        (self.membership.index, &self.membership.config)
    }

    /// Returns the most up-to-date store of any process that has exited, along with its last
    /// applied index, provided that it's ahead of `last_applied`. Returns `None` if the run has
    /// departed from standard Raft (see [`Self::is_modified`]).
    pub fn ended_store(&self, last_applied: Option<Index>) -> Option<(Index, &Store)> {
        let (store_index, store) = self.latest_dead_store.as_ref()?;

        // In standard Raft, the entries that the process applied stay committed. Once a rule has
        // been changed or a disk has lost data, they might have been overwritten.
        if self.is_modified() {
            return None;
        }
        if Some(*store_index) <= last_applied {
            return None;
        }
        Some((*store_index, store.as_ref()))
    }

    /// Returns the store that has applied the most entries, along with its last applied index, or
    /// `None` if nothing has been applied yet. Stores of processes that have exited count too, so
    /// the result contains every acknowledged write.
    pub fn latest_store(&self) -> Option<(Index, &Store)> {
        let exited_store = self
            .latest_dead_store
            .iter()
            .map(|(last_applied, store)| (*last_applied, store.as_ref()));
        let live_stores = self.machines.values().filter_map(|machine| {
            let process = machine.process.as_ref()?;
            Some((process.node.last_applied()?, &process.store))
        });

        exited_store.chain(live_stores).max_by_key(|(last_applied, _)| *last_applied)
    }

    /// The policy that determines when nodes take snapshots.
    pub fn snapshots(&self) -> SnapshotPolicy {
        self.snapshots
    }

    /// Whether new writes get revisions. In a run from an older version, they don't at first.
    pub fn has_revisions(&self) -> bool {
        self.has_revisions
    }

    /// How much higher a new write's revision is than the index of its entry.
    pub fn revision_offset(&self) -> u64 {
        self.revision_offset
    }

    /// How long a client session can be idle before it expires.
    pub fn session_lasts(&self) -> Duration {
        self.session_timeout
    }

    /// Removes and returns the traces of the requests that have finished since the last call.
    pub fn take_finished(&mut self) -> std::vec::Drain<'_, RequestTrace> {
        self.finished.drain(..)
    }

    /// Hashes the nodes, the actors, and the messages in flight. Identical runs have the same
    /// digest after every event. A change that hasn't had an effect yet, such as a rule that was
    /// just turned off or a link that was just cut, doesn't alter the digest.
    pub fn digest(&self) -> Digest {
        let mut digester = Digester::new(self.cluster_config.seed);
        digester.number(self.env.now.as_micros()).number(self.events);

        // A run that continues from a checkpoint can have very long logs, and the Kvorum server
        // computes a digest on every sync, so we hash only the last entry of each log.
        let max_log_entries = if self.is_continued { 1 } else { usize::MAX };
        for machine in self.machines.values() {
            digest_machine(machine, self.env.now, max_log_entries, &mut digester);
        }

        let mut flights: Vec<&Flight> = self.env.network.flights().collect();
        tiny_sort::unstable::sort_by_key(&mut flights, |flight| flight.id);
        for flight in flights {
            digester.number(flight.id.0).number(flight.arrives_at.as_micros());
        }

        // Drawing from a copy of the generator captures its state without affecting the run.
        let mut network_rng = self.env.network.rng().clone();
        digester.number(network_rng.range(0..=u64::MAX));

        digester.number(self.clients.pending.len() as u64);
        if self.actors.is_some() {
            self.digest_actors(&mut digester);
        }
        digester.finish()
    }
}

/// Adds a machine and whatever it's running to the digest. Only the last `max_log_entries` entries
/// of a built-in node's log are included.
fn digest_machine(machine: &Machine, now: Time, max_log_entries: usize, digester: &mut Digester) {
    digester.number(machine.id.0.into()).number(machine.incarnation.into());
    digester.number(machine.paused.into()).number(machine.inbox.len() as u64);

    let durable_log = &machine.disk.durable().log;
    digester.number(count(durable_log.last_index())).number(machine.disk.unread_bytes() as u64);

    digester.number(machine.clock.steady(now).as_micros());
    digester.number(machine.busy_until.as_micros());

    if let Some(process) = &machine.process {
        digest_process(process, max_log_entries, digester);
    }
    if let Some(program) = &machine.hosted {
        program.digest_into(digester);
    }
}

/// Adds a built-in node's Raft state, the last `max_log_entries` entries of its log, and its store
/// to the digest.
fn digest_process(process: &Process, max_log_entries: usize, digester: &mut Digester) {
    let node = &process.node;
    let role_code = match node.role() {
        Role::Follower { .. } => 0,
        Role::Candidate(_) => 1,
        Role::Leader(_) => 2,
    };
    digester.number(role_code).number(node.current_term().0);
    digester.optional(node.voted_for().map(|id| id.0.into()));
    digester.number(count(node.commit_index())).number(count(node.durable_index()));
    digester.number(node.deadline().map_or(0, Time::as_micros));

    let log = node.log();
    digester.number(count(log.base().map(|base| base.index)));
    let skipped_entries = log.len().saturating_sub(max_log_entries);
    for entry in &log.entries()[skipped_entries..] {
        entry.digest_into(digester);
    }

    digester.number(process.store.digest().0);
}
