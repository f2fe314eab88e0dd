//! The methods with which judges, pages and scripts read a cluster.

use kvorum_determinism::digest::{Digest, Digester};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::{Duration, Time};
use kvorum_program::module::ModuleRef;
use kvorum_raft::store::{ClientId, Store};
use kvorum_raft::{Behavior, Config, Index, Node, NodeId, Role, Settings, SharedEntries, count};

use super::blocked::{Blockage, Diagnosis};
use super::fact::Fact;
use crate::cluster::machine::server::Process;
use crate::cluster::{
    CallEvent, Cluster, ClusterConfig, Flight, Network, ProgramStep, RequestTrace, Server,
    ServerEvent, SnapshotPolicy, Status, Workload,
};

impl Cluster {
    /// The initial size and the seed.
    pub fn cluster_config(&self) -> ClusterConfig {
        self.cluster_config
    }

    /// The behavior that it was made with.
    pub fn behavior(&self) -> Behavior {
        self.settings.behavior
    }

    /// The simulated time.
    pub fn now(&self) -> Time {
        self.env.now
    }

    /// How many events were handled.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// All machines, in the order of their names.
    pub fn servers(&self) -> impl ExactSizeIterator<Item = &Server> {
        self.servers.values()
    }

    pub fn server(&self, id: NodeId) -> Option<&Server> {
        self.servers.get(&id)
    }

    pub fn network(&self) -> &Network {
        &self.env.network
    }

    /// The timing and limits of the servers.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Whether any server runs a program instead of our Raft.
    pub fn has_programs(&self) -> bool {
        self.servers.values().any(|server| server.program.is_some())
    }

    /// The module that the first server runs, if its program is compiled.
    pub fn module(&self) -> Option<ModuleRef> {
        self.servers.values().next()?.program.as_ref()?.module()
    }

    /// Whether this run has ever been something else than the default Raft or that of the paper.
    pub fn is_modified(&self) -> bool {
        let Settings { rules, lapses, .. } = self.settings;
        !lapses.is_standard() || rules != rules.baseline()
    }

    /// Whether the nodes run Raft as in the paper, apart from other rules that may be off.
    pub fn is_paper(&self) -> bool {
        self.settings.rules.is_paper()
    }

    /// The background workload.
    pub fn workload(&self) -> Option<&Workload> {
        self.load.workload.as_ref()
    }

    /// How often faults come at random, if they do.
    pub fn chaos(&self) -> Option<Chance> {
        self.chaos.level
    }

    /// The running leader of the highest term, if there is one.
    pub fn leader(&self) -> Option<NodeId> {
        let running = self.servers.values().filter(|server| server.status() == Status::Running);
        let leaders = running.filter_map(|server| Some((server.leads()?, server.id())));
        // Of several with the same term, as broken rules allow, the last.
        leaders.max().map(|(_, id)| id)
    }

    /// The consensus state of all servers that run; a paused one does not.
    pub fn running_nodes(&self) -> impl Iterator<Item = &Node> {
        let running = |server: &&Server| server.status() == Status::Running;
        self.servers.values().filter(running).filter_map(Server::node)
    }

    /// The latest configuration that any node has applied.
    pub fn members(&self) -> &Config {
        &self.membership.config
    }

    /// Whether the node's removal is committed. The node may not know yet, and may still run.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.membership.retired.contains(&node)
            || (node <= self.membership.last_name && !self.servers.contains_key(&node))
    }

    /// Why a node is blocked, if there is a visible cause that won't pass by itself.
    pub fn blocked(&self, id: NodeId) -> Option<Blockage> {
        let server = self.servers.get(&id).filter(|_| !self.has_programs())?;
        let diagnosis = Diagnosis {
            servers: &self.servers,
            network: &self.env.network,
            settings: &self.settings,
            leader: self.leader(),
            now: self.env.now,
        };
        Some(Blockage { node: id, on: diagnosis.of(server)? })
    }

    /// The name for the next new server.
    pub fn next_node_id(&self) -> NodeId {
        NodeId(self.membership.last_name.0.saturating_add(1))
    }

    /// The named clients that have sent a request.
    pub fn named_clients(&self) -> impl ExactSizeIterator<Item = ClientId> {
        self.clients.named.iter().copied()
    }

    /// Requests that have no answer yet.
    pub fn request_traces(&self) -> impl Iterator<Item = &RequestTrace> {
        self.clients.pending.values().map(|pending| &pending.request_trace)
    }

    /// Whether a client waits for an answer, and may ask any node for it.
    pub(crate) fn has_roaming_request(&self) -> bool {
        self.clients.pending.values().any(|pending| !pending.pinned)
    }

    /// Shares the memory of equal logs. Call this on a copy that is stored, such as a keyframe.
    pub fn share_logs(&mut self) {
        let mut known = SharedEntries::default();
        for server in self.servers.values_mut() {
            server.share_logs(&mut known);
        }
    }

    /// Stops recording facts and request traces, which speeds up a run that is only judged.
    pub fn be_quiet(&mut self) {
        self.env.is_quiet = true;
        self.env.facts = Vec::new();
        self.finished = Vec::new();
    }

    /// Drains the facts recorded so far.
    pub fn take_facts(&mut self) -> std::vec::Drain<'_, Fact> {
        self.env.facts.drain(..)
    }

    /// The server events since the last [`Self::forget_deeds`].
    pub fn server_events(&self) -> &[ServerEvent] {
        &self.server_events
    }

    /// The clients' invocations and completions since the last [`Self::forget_deeds`], in order.
    pub fn calls(&self) -> &[CallEvent] {
        &self.calls
    }

    /// The steps of programs since the last event or action.
    pub fn program_steps(&self) -> &[ProgramStep] {
        &self.program_steps
    }

    /// Clears the server events, program steps and client calls that the judges read.
    pub fn forget_deeds(&mut self) {
        self.server_events.clear();
        self.program_steps.clear();
        self.calls.clear();
    }

    /// The latest configuration that any node has applied, and its index.
    pub fn committed_config(&self) -> (Option<Index>, &Config) {
        (self.membership.index, &self.membership.config)
    }

    /// The most advanced store of a dead process, if it had applied entries beyond `executed`.
    /// Those entries stay committed, unless a rule was switched or a disk lost data: then this
    /// returns `None`.
    pub fn ended_store(&self, executed: Option<Index>) -> Option<(Index, &Store)> {
        let (applied, store) = self.ended_store.as_ref().filter(|_| !self.is_modified())?;
        (Some(*applied) > executed).then_some((*applied, &**store))
    }

    /// The store that has applied the most entries, also if its process has ended since, and its
    /// last index. So it has every acknowledged write. `None` before the first commit.
    pub fn latest_store(&self) -> Option<(Index, &Store)> {
        let processes = self.servers.values().filter_map(|server| server.process.as_ref());
        let live =
            processes.filter_map(|process| Some((process.node.last_applied()?, &process.store)));
        let ended = self.ended_store.iter().map(|(applied, store)| (*applied, &**store));
        ended.chain(live).max_by_key(|(applied, _)| *applied)
    }

    /// When servers take snapshots.
    pub fn snapshots(&self) -> SnapshotPolicy {
        self.snapshots
    }

    /// How long a client session lasts that is not used.
    pub fn session_lasts(&self) -> Duration {
        self.session_lasts
    }

    /// Takes the requests that ended since they were last taken.
    pub fn take_finished(&mut self) -> std::vec::Drain<'_, RequestTrace> {
        self.finished.drain(..)
    }

    /// A digest of the nodes and the messages in flight: equal runs have equal digests after every
    /// event. It omits settings that have had no effect yet, such as a rule just switched or a link
    /// just cut.
    pub fn digest(&self) -> Digest {
        // A large store has long logs, and a server needs the digest for each sync.
        let digested_entries = if self.is_continued { 1 } else { usize::MAX };
        let mut digester = Digester::new(self.cluster_config.seed);
        digester.number(self.env.now.as_micros()).number(self.events);
        for (id, server) in &self.servers {
            digester.number(id.0.into()).number(server.incarnation.into());
            digester.number(server.paused.into()).number(server.inbox.len() as u64);
            let on_disk = &server.disk.durable().log;
            digester.number(count(on_disk.last_index())).number(server.disk.unread_bytes() as u64);
            digester.number(server.clock.steady(self.env.now).as_micros());
            digester.number(server.busy_until.as_micros());
            if let Some(process) = &server.process {
                digest_process(process, digested_entries, &mut digester);
            }
            if let Some(hosted) = &server.hosted {
                hosted.add_to(&mut digester);
            }
        }
        let mut flights: Vec<&Flight> = self.env.network.flights().collect();
        tiny_sort::unstable::sort_by_key(&mut flights, |flight| flight.id);
        for flight in flights {
            digester.number(flight.id.0).number(flight.arrives_at.as_micros());
        }
        let mut network_rng = self.env.network.rng().clone();
        digester.number(network_rng.range(0..=u64::MAX));
        digester.number(self.clients.pending.len() as u64);
        digester.finish()
    }
}

fn digest_process(process: &Process, last_entries: usize, digester: &mut Digester) {
    let node = &process.node;
    let role = match node.role() {
        Role::Follower { .. } => 0,
        Role::Candidate(_) => 1,
        Role::Leader(_) => 2,
    };
    digester.number(role).number(node.current_term().0);
    digester.optional(node.voted_for().map(|id| id.0.into()));
    digester.number(count(node.commit_index())).number(count(node.durable_index()));
    digester.number(node.deadline().map_or(0, Time::as_micros));
    digester.number(count(node.log().base().map(|base| base.index)));
    for entry in &node.log().entries()[node.log().len().saturating_sub(last_entries)..] {
        entry.digest_into(digester);
    }
    digester.number(process.store.digest().0);
}
