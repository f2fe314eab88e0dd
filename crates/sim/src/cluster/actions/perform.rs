//! Applies actions to a cluster. An invalid action is rejected and leaves the cluster unchanged.

use kvorum_determinism::sorted::SortedSet;
use kvorum_determinism::time::Duration;
use kvorum_program::Source;
use kvorum_raft::store::ClientId;
use kvorum_raft::{Change, Config, DurableState, Input, NodeId, Rule, count};

use super::action::{Action, ActionError, ClockChange, MessageAction, Timing};
use crate::cluster::{
    Cluster, DiskState, FactKind, Fault, Hold, LinkChange, MAX_REVISION_OFFSET, Machine,
    MessageRef, Operation, RequestId, Status, TouchedNodes, Workload, YOU,
};

/// The shortest interval allowed for timers and workload clients. Anything shorter is too fast to
/// watch and would stall the simulation.
const MIN_INTERVAL: Duration = Duration::from_millis(1);

impl Cluster {
    /// Applies an action at the current time. Client requests and membership changes return the ID
    /// of the request that was sent. All other actions are complete when this returns.
    ///
    /// Fails without changing anything if the action needs a node, link, message, or leader that
    /// doesn't exist, if it would have no effect, or if a value is out of range.
    pub fn apply(&mut self, action: &Action) -> Result<Option<RequestId>, ActionError> {
        // Any action can change which event comes next, so invalidate the caches.
        self.next = None;
        self.timers.touched = TouchedNodes::Anybody;

        if self.has_programs() && action.needs_builtin_raft() {
            return Err(ActionError::NeedsRaft);
        }

        match action {
            Action::Add(node) => return self.add_member(Change::Add(*node)).map(Some),
            Action::Learn(node) => return self.add_member(Change::Learn(*node)).map(Some),
            Action::Members(nodes) => return self.change_voters(nodes).map(Some),
            Action::Remove(node) => return self.remove_member(*node).map(Some),
            Action::Demote(node) => return self.demote(*node).map(Some),
            Action::Request { client, operation, via } => {
                return self.submit_request(*client, operation.clone(), *via).map(Some);
            }
            Action::Kill(node) => self.kill(*node, false)?,
            Action::KillTorn(node) => self.kill(*node, true)?,
            Action::Wipe(node) => self.wipe(*node)?,
            Action::Restart(node) => self.restart(*node)?,
            Action::Pause(node) => self.pause(*node)?,
            Action::Resume(node) => self.resume(*node)?,
            Action::Partition(groups) => self.partition(groups)?,
            Action::Heal => self.heal_network(),
            Action::Cut { from, to } => self.cut_link(*from, *to)?,
            Action::Mend { from, to } => self.restore_link(*from, *to)?,
            Action::Network(change) => self.env.network.change_all(check_link_change(*change)?),
            Action::Link { from, to, change } => {
                self.check_link(*from, *to)?;
                self.env.network.change_link(*from, *to, check_link_change(*change)?);
            }
            Action::Disk { node, fsync } => self.machine_mut(*node)?.disk.set_fsync(*fsync),
            Action::SetDisk { node, state } => self.set_disk(*node, *state)?,
            Action::Clock { node, change } => self.set_clock(*node, *change)?,
            Action::Cpu { node, takes } => self.machine_mut(*node)?.cpu = *takes,
            Action::Transfer(node) => self.transfer(*node)?,
            Action::Snapshot(node) => self.snapshot(*node)?,
            Action::Snapshots { every, chunk } => self.set_snapshots(*every, *chunk)?,
            Action::Timing(timing) => self.set_timing(*timing)?,
            Action::RevisionOffset(offset) => self.set_revision_offset(*offset)?,
            Action::Rule { rule, on } => self.switch_rule(*rule, *on),
            Action::Timeout(node) => self.time_out(*node)?,
            Action::Message { which, handling } => self.apply_message_action(*which, *handling)?,
            Action::Hold(hold) => self.set_hold(*hold),
            Action::Program { nodes, source } => self.set_program(nodes, source)?,
            Action::Clients(workload) => self.set_workload(*workload)?,
            Action::Chaos(level) => self.chaos.set(*level, &mut self.env),
            Action::Actor { name, action } => return self.apply_to_actor(name, action),
        }
        Ok(None)
    }

    fn set_revision_offset(&mut self, offset: u64) -> Result<(), ActionError> {
        if !(self.revision_offset..=MAX_REVISION_OFFSET).contains(&offset) {
            return Err(ActionError::BadRevisionOffset);
        }
        self.revision_offset = offset;
        self.has_revisions = true;
        Ok(())
    }

    /// Tries the actions in order on a copy of the cluster, and returns the first error.
    pub fn check_all(&self, actions: &[Action]) -> Result<(), ActionError> {
        let mut copy = self.clone();
        actions.iter().try_for_each(|action| copy.apply(action).map(drop))
    }

    /// Applies a random fault or repair, and schedules the next one.
    pub(in crate::cluster) fn inject_chaos(&mut self) {
        // Drawing a fault borrows the whole cluster, so use a copy of the generator.
        let mut rng = self.chaos.rng.clone();
        let actions = self.chaos.mix.draw_with_leader(self.leader_for_chaos(), self, &mut rng);
        self.chaos.rng = rng;

        for action in actions.into_iter().flatten() {
            // A random fault may not apply, such as killing a node that's already down. A rejected
            // action changes nothing, so it's safe to ignore the error.
            let _ = self.apply(&action);
        }
        self.chaos.schedule(&mut self.env);
    }

    /// Returns the leader that random faults can target.
    ///
    /// A leader is ignored if it runs a program that doesn't use the paper's names for its role and
    /// term. Recorded runs store only the chaos level and never targeted such leaders, so they
    /// would otherwise replay with different faults.
    fn leader_for_chaos(&self) -> Option<NodeId> {
        let leader = self.leader()?;
        // Check for a program first, because the app downloads `has_custom_field_names` later.
        let uses_custom_names = self
            .machine(leader)
            .is_some_and(|machine| machine.program().is_some() && machine.has_custom_field_names());
        if uses_custom_names { None } else { Some(leader) }
    }

    /// Returns a node's status, or an error if the node doesn't exist.
    fn require_node(&self, node: NodeId) -> Result<Status, ActionError> {
        self.machine(node).map(Machine::status).ok_or(ActionError::Unknown(node))
    }

    fn machine_mut(&mut self, node: NodeId) -> Result<&mut Machine, ActionError> {
        self.machines.get_mut(&node).ok_or(ActionError::Unknown(node))
    }

    /// Checks that `from` and `to` are two different nodes that both exist.
    fn check_link(&self, from: NodeId, to: NodeId) -> Result<(), ActionError> {
        self.require_node(from)?;
        self.require_node(to)?;
        if from == to { Err(ActionError::SameNode(from)) } else { Ok(()) }
    }

    /// Sends a request on behalf of the user. It can come from the user's own client or a named
    /// one, but not from a client that belongs to the background workload.
    fn submit_request(
        &mut self,
        client: ClientId,
        operation: Operation,
        via: Option<NodeId>,
    ) -> Result<RequestId, ActionError> {
        if !client.is_by_hand() && client != ClientId::TIMER {
            return Err(ActionError::NoName(client));
        }
        self.check_request(&operation, via)?;
        Ok(self.begin_request(client, operation, via))
    }

    /// Checks that the nodes can serve a request, whoever sends it.
    pub(in crate::cluster) fn check_request(
        &self,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<(), ActionError> {
        if self.has_programs() && operation.needs_revisions() {
            return Err(ActionError::NeedsStore);
        }
        if operation.command().is_some_and(|command| !command.is_valid()) {
            return Err(ActionError::InvalidCommand);
        }
        if let Some(node) = via {
            self.require_node(node)?;
        }
        Ok(())
    }

    /// Asks the cluster to add a voter or learner, after starting a machine for it if necessary.
    fn add_member(&mut self, change: Change) -> Result<RequestId, ActionError> {
        let adds_voter = matches!(change, Change::Add(_));
        for node in change.wanted() {
            // A learner or a spare machine can become a voter. In any other case, the node must be
            // new.
            let is_available = self.membership.config.is_learner(*node) || self.is_spare(*node);
            let reuses_machine = adds_voter && is_available;
            if !reuses_machine {
                self.start_new_node(*node)?;
            }
        }

        Ok(self.begin_request(YOU, Operation::Change(change), None))
    }

    /// Returns whether a node's machine exists but is neither a member nor in the process of being
    /// added. This happens when a request to add it times out, for example.
    fn is_spare(&self, node: NodeId) -> bool {
        let is_being_added = self.request_traces().any(|request| match &request.operation {
            Operation::Change(change) => change.wanted().contains(&node),
            Operation::Write(_) | Operation::Read { .. } | Operation::Watch { .. } => false,
        });
        let is_member = self.membership.config.contains(node);
        self.machines.contains_key(&node) && !is_member && !is_being_added
    }

    /// Asks the cluster to make `voters` its set of voters, after starting any that don't exist
    /// yet.
    #[inline(never)]
    fn change_voters(&mut self, voters: &[NodeId]) -> Result<RequestId, ActionError> {
        // Each new node's ID must be higher than all earlier ones, so start them in order.
        let mut new_nodes: Vec<NodeId> =
            voters.iter().copied().filter(|node| !self.machines.contains_key(node)).collect();
        tiny_sort::unstable::sort(&mut new_nodes);
        new_nodes.dedup();

        // Check them all first, so that a rejected action doesn't leave some of them running.
        self.membership.check_new(&new_nodes, &self.machines)?;
        for node in new_nodes {
            self.start_new_node(node)?;
        }

        let config = Config::new(voters.iter().copied());
        let change = Change::Members(config.voters().to_vec());
        Ok(self.begin_request(YOU, Operation::Change(change), None))
    }

    /// Creates a machine with an empty disk and no configuration, boots it, and connects it to the
    /// network.
    fn start_new_node(&mut self, node: NodeId) -> Result<(), ActionError> {
        self.membership.check_new(&[node], &self.machines)?;
        self.membership.highest_id = node;

        self.machines.insert(node, Machine::new(node, Config::default(), self.env.now));
        self.boot(node);
        self.env.report(FactKind::Started(node));
        self.env.network.connect(node);
        Ok(())
    }

    /// Asks the cluster to remove a node.
    fn remove_member(&mut self, node: NodeId) -> Result<RequestId, ActionError> {
        self.require_node(node)?;
        if self.machines.len() == 1 {
            return Err(ActionError::Last(node));
        }
        Ok(self.begin_request(YOU, Operation::Change(Change::Remove(node)), None))
    }

    /// Asks the cluster to turn a voter into a learner.
    fn demote(&mut self, node: NodeId) -> Result<RequestId, ActionError> {
        self.require_node(node)?;
        Ok(self.begin_request(YOU, Operation::Change(Change::Demote(node)), None))
    }

    /// Kills a node's process. If `torn` is set, part of an unsynced write may remain on its disk.
    fn kill(&mut self, node: NodeId, torn: bool) -> Result<(), ActionError> {
        if self.require_node(node)? == Status::Down {
            return Err(ActionError::Down(node));
        }

        self.env.report(FactKind::Fault(Fault::Killed { node, torn }));
        self.end_process_and_calls(node, torn);
        Ok(())
    }

    /// Changes how a node's disk handles writes.
    #[inline(never)]
    fn set_disk(&mut self, node: NodeId, state: DiskState) -> Result<(), ActionError> {
        self.machine_mut(node)?.disk.set_state(state);

        // A disk that lies about fsync can lose data, so stop asserting Raft's invariants.
        if state == DiskState::Lying {
            self.settings.lapses.add_lost_disk();
            self.broadcast_settings();
        }

        self.env.report(FactKind::Fault(Fault::DiskSet(node, state)));
        Ok(())
    }

    /// Kills a node and erases its disk. When it restarts, it has to learn everything from the
    /// leader again, including the configuration.
    fn wipe(&mut self, node: NodeId) -> Result<(), ActionError> {
        self.end_process(node, false);
        let machine = self.machine_mut(node)?;
        machine.disk.wipe();
        machine.known_committed = None;
        machine.initial_config = Config::default();

        // Raft assumes that durable state is never lost, so stop asserting its invariants.
        self.settings.lapses.add_lost_disk();
        self.broadcast_settings();

        self.env.report(FactKind::Fault(Fault::Wiped(node)));
        Ok(())
    }

    /// Changes the rate or offset of a node's clock.
    #[inline(never)]
    fn set_clock(&mut self, node: NodeId, change: ClockChange) -> Result<(), ActionError> {
        let now = self.env.now;
        let machine = self.machine_mut(node)?;
        if let Some(rate) = change.rate {
            machine.clock.set_rate(now, rate);
        }
        if let Some(offset) = change.offset {
            machine.clock.set_offset(offset);
        }

        self.env.report(FactKind::Fault(Fault::ClockSet(node, change)));
        Ok(())
    }

    /// Asks the current leader to transfer leadership to the node `to`.
    fn transfer(&mut self, to: NodeId) -> Result<(), ActionError> {
        self.require_node(to)?;
        let leader = self.leader().ok_or(ActionError::NoLeader)?;

        let result = self.step_node_and_inspect(leader, Input::Transfer(to), |_, effects| {
            effects.transfer.take()
        });
        match result.flatten() {
            Some(Err(refusal)) => Err(ActionError::Refused(refusal)),
            Some(Ok(())) | None => Ok(()),
        }
    }

    /// Makes a node take a snapshot now and discard all the log entries that it covers.
    fn snapshot(&mut self, node: NodeId) -> Result<(), ActionError> {
        if self.require_node(node)? == Status::Down {
            return Err(ActionError::Down(node));
        }
        let raft = self.machine(node).and_then(Machine::node);
        if raft.is_none_or(|raft| raft.applied_since_snapshot() == 0) {
            return Err(ActionError::NothingNew(node));
        }

        let entries_to_keep = 0;
        self.take_snapshot(node, entries_to_keep);
        Ok(())
    }

    /// Sets the number of entries between automatic snapshots, or turns them off if `interval` is
    /// `None`. Also sets the InstallSnapshot chunk size, if one is given.
    #[inline(never)]
    fn set_snapshots(
        &mut self,
        interval: Option<u64>,
        chunk_bytes: Option<u32>,
    ) -> Result<(), ActionError> {
        if interval == Some(0) || chunk_bytes == Some(0) {
            return Err(ActionError::BadTiming);
        }

        self.snapshots.every = interval;
        if let Some(chunk_bytes) = chunk_bytes {
            self.settings.snapshot_chunk = usize::try_from(chunk_bytes).unwrap_or(usize::MAX);
            self.broadcast_settings();
        }
        Ok(())
    }

    /// Makes a node's timer expire now. If it's an election timer that's on hold, it may fire after
    /// a short delay instead.
    fn time_out(&mut self, node: NodeId) -> Result<(), ActionError> {
        let now = self.env.now;
        let delay = self.manual_timeout_delay();
        let machine = self.machine_mut(node)?;

        let has_timer = if machine.is_timer_held() {
            machine.release_timer(now, delay)
        } else {
            machine.expire_timer(now)
        };
        if has_timer { Ok(()) } else { Err(ActionError::NoTimer(node)) }
    }

    /// Boots a node that's down, and reports what it recovered from its disk.
    fn restart(&mut self, node: NodeId) -> Result<(), ActionError> {
        if self.require_node(node)? != Status::Down {
            return Err(ActionError::Running(node));
        }
        let recovered = self.boot(node);

        let machine = self.machine_mut(node)?;
        let DurableState { log, snapshot, .. } = machine.disk.durable();
        let fault = if machine.program.is_some() {
            // A program's saved state is stored in the disk's snapshot slot.
            Fault::Relaunched { node, has_saved: snapshot.is_some() }
        } else {
            Fault::Restarted {
                node,
                entries: count(log.last_index()),
                snapshot: count(log.base().map(|base| base.index)),
                recovered,
            }
        };
        self.env.report(FactKind::Fault(fault));
        Ok(())
    }

    /// Freezes a running node's process.
    fn pause(&mut self, node: NodeId) -> Result<(), ActionError> {
        match self.require_node(node)? {
            Status::Down => return Err(ActionError::Down(node)),
            Status::Paused => return Err(ActionError::Paused(node)),
            Status::Running => self.machine_mut(node)?.paused = true,
        }
        self.env.report(FactKind::Fault(Fault::Paused(node)));
        Ok(())
    }

    /// Resumes a paused node, which then handles the inputs that queued up in the meantime.
    fn resume(&mut self, node: NodeId) -> Result<(), ActionError> {
        match self.require_node(node)? {
            Status::Down => return Err(ActionError::Down(node)),
            Status::Running => return Err(ActionError::Running(node)),
            Status::Paused => {}
        }

        let machine = self.machines.get_mut(&node).ok_or(ActionError::Unknown(node))?;
        machine.resume(&mut self.env);
        self.env.report(FactKind::Fault(Fault::Resumed(node)));
        Ok(())
    }

    /// Splits the network into the given groups, plus one more group for any nodes that aren't
    /// listed.
    fn partition(&mut self, groups: &[Vec<NodeId>]) -> Result<(), ActionError> {
        let mut listed = SortedSet::new();
        for node in groups.iter().flatten() {
            self.require_node(*node)?;
            if !listed.insert(*node) {
                return Err(ActionError::TwoGroups(*node));
            }
        }

        let unlisted = self.machines.keys().copied().filter(|id| !listed.contains(id)).collect();
        let mut sides: Vec<Vec<NodeId>> = groups.to_vec();
        sides.push(unlisted);
        sides.retain(|side| !side.is_empty());
        if sides.len() < 2 {
            return Err(ActionError::OneGroup);
        }

        self.env.network.partition(&sides);
        self.env.report(FactKind::Fault(Fault::Partitioned(sides)));
        Ok(())
    }

    /// Restores all cut links.
    fn heal_network(&mut self) {
        self.env.network.heal();
        self.env.report(FactKind::Fault(Fault::Healed));

        // Removed nodes that were cut off can now learn of their removal.
        self.shut_down_retired_nodes();
    }

    /// Cuts a link in one direction.
    fn cut_link(&mut self, from: NodeId, to: NodeId) -> Result<(), ActionError> {
        self.check_link(from, to)?;
        self.env.network.cut(from, to);
        self.env.report(FactKind::Fault(Fault::Cut(from, to)));
        Ok(())
    }

    /// Restores a link in one direction.
    fn restore_link(&mut self, from: NodeId, to: NodeId) -> Result<(), ActionError> {
        self.check_link(from, to)?;
        self.env.network.restore(from, to);
        self.env.report(FactKind::Fault(Fault::Mended(from, to)));

        // A removed node that was cut off may now be able to learn of its removal.
        self.shut_down_retired_nodes();
        Ok(())
    }

    /// Changes the timing settings on every node, provided that the resulting settings are valid.
    #[inline(never)]
    fn set_timing(&mut self, timing: Timing) -> Result<(), ActionError> {
        // Work on a copy, so that a rejected change has no effect.
        let mut settings = self.settings;
        if let Some((min, max)) = timing.election {
            settings.election_timeout_min = min;
            settings.election_timeout_max = max;
        }
        if let Some(heartbeat) = timing.heartbeat {
            settings.heartbeat_interval = heartbeat;
        }
        if let Some(batch) = timing.batch {
            settings.max_batch = usize::try_from(batch).unwrap_or(usize::MAX);
        }
        if let Some(drift) = timing.drift {
            settings.clock_drift_percent = drift;
        }
        let session_timeout = timing.session.unwrap_or(self.session_timeout);

        let is_valid = settings.election_timeout_min >= MIN_INTERVAL
            && settings.election_timeout_max >= settings.election_timeout_min
            && settings.heartbeat_interval >= MIN_INTERVAL
            && session_timeout >= MIN_INTERVAL
            && settings.max_batch > 0
            && settings.clock_drift_percent < 100;
        if !is_valid {
            return Err(ActionError::BadTiming);
        }

        self.settings = settings;
        self.session_timeout = session_timeout;
        self.broadcast_settings();
        Ok(())
    }

    /// Turns one of Raft's rules on or off on every node.
    fn switch_rule(&mut self, rule: Rule, on: bool) {
        self.settings.rules.set(rule, on);
        // Remember that the rule was changed, because any damage remains after it's changed back.
        self.settings.lapses.add_rules(self.settings.rules);
        self.broadcast_settings();
        self.env.report(FactKind::Switched(rule, on));
    }

    /// Copies the cluster's settings to every live Raft node. Call this whenever the settings
    /// change.
    fn broadcast_settings(&mut self) {
        for process in self.machines.values_mut().filter_map(|machine| machine.process.as_mut()) {
            process.node.set_settings(self.settings);
        }
    }

    /// Drops, delays, duplicates, or delivers a message in flight.
    #[inline(never)]
    fn apply_message_action(
        &mut self,
        message: MessageRef,
        action: MessageAction,
    ) -> Result<(), ActionError> {
        let slot = self.env.network.find(message).ok_or(ActionError::NoMessage(message))?;

        let arrival = match action {
            MessageAction::Drop => {
                let dropped = self.env.network.drop_message(slot);
                self.handle_lost_message(dropped);
                return Ok(());
            }
            MessageAction::Delay(delay) => self.env.network.delay(slot, delay),
            MessageAction::Duplicate => self.env.network.duplicate(self.env.now, slot),
            MessageAction::Deliver => self.env.network.deliver_now(self.env.now, slot),
        };

        if let Some(flight) = self.env.network.flight(arrival.slot, arrival.id) {
            self.env.report(FactKind::Handled {
                kind: flight.body.kind(),
                from: flight.from,
                to: flight.to,
                handling: action,
            });
        }
        self.env.schedule(arrival);
        Ok(())
    }

    /// Restarts `nodes` with a program, or all nodes if the list is empty. Data that an earlier
    /// program saved is kept, but anything that the built-in Raft wrote is erased.
    #[inline(never)]
    fn set_program(&mut self, nodes: &[NodeId], source: &Source) -> Result<(), ActionError> {
        if source.engine().is_none() {
            return Err(ActionError::NoEngine);
        }
        if !self.actors().is_empty() {
            return Err(ActionError::HasActors);
        }

        let all_nodes: Vec<NodeId> = self.machines.keys().copied().collect();
        let nodes = if nodes.is_empty() { &all_nodes } else { nodes };
        for node in nodes {
            self.require_node(*node)?;
        }

        self.enter_mixed_mode_if_needed(nodes)?;
        // Programs don't support holds.
        self.set_hold(Hold::Off);

        for node in nodes {
            self.end_process(*node, false);
            let Some(machine) = self.machines.get_mut(node) else { continue };
            let previous_program = machine.program.replace(source.clone());
            if previous_program.is_none() {
                machine.disk.wipe();
                machine.known_committed = None;
            }
        }

        for node in nodes {
            self.boot(*node);
        }
        Ok(())
    }

    /// Prepares the built-in Raft to run alongside programs, if any node will still be using it
    /// once `program_nodes` have switched. Fails if the first election has already started.
    fn enter_mixed_mode_if_needed(&mut self, program_nodes: &[NodeId]) -> Result<(), ActionError> {
        let builtin_nodes = || self.machines.values().filter(|machine| machine.program.is_none());
        if self.is_mixed() || builtin_nodes().all(|machine| program_nodes.contains(&machine.id)) {
            return Ok(());
        }

        // After an election, the nodes could have sessions, membership changes, or snapshots, none
        // of which can be translated for a program.
        if builtin_nodes().any(|machine| machine.disk.durable().current_term.0 > 0) {
            return Err(ActionError::MixedTooLate);
        }

        self.settings.lapses.add_programs();
        self.broadcast_settings();
        Ok(())
    }

    /// Validates and starts a background workload, or stops the current one if `workload` is
    /// `None`.
    #[inline(never)]
    fn set_workload(&mut self, workload: Option<Workload>) -> Result<(), ActionError> {
        if let Some(Workload { clients, keys, every: interval, .. }) = workload {
            if clients == 0 || keys == 0 || interval < MIN_INTERVAL {
                return Err(ActionError::EmptyWorkload);
            }
            if clients > Workload::MAX_CLIENTS || keys > Workload::MAX_KEYS {
                return Err(ActionError::LargeWorkload);
            }
        }

        self.load.set(workload, &mut self.env);
        Ok(())
    }
}

/// Returns the change if it's valid, or an error if its latency range ends before it starts.
fn check_link_change(change: LinkChange) -> Result<LinkChange, ActionError> {
    match change.latency {
        Some((min, max)) if max < min => Err(ActionError::BadTiming),
        _ => Ok(change),
    }
}
