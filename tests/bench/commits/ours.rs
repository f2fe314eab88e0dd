//! Hosts one of Kvorum's `raft::Node`s with an in-memory disk. This is what
//! `crates/sim/src/cluster` does, but without the simulation.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_raft::{
    Config, Data, DurableState, Effects, Entry, Envelope, Input, Node, NodeId, Payload, Settings,
    Ticket,
};

use super::{Command, Outbox, StateMachine};

pub(super) struct Server {
    node: Node,
    effects: Effects,
    disk: Vec<Entry>,
    /// The latest write that the node doesn't know is durable yet.
    pending_write: Option<Ticket>,
    state_machine: StateMachine,
}

impl Server {
    /// Passes an input to the node, and carries out the effects.
    fn step(&mut self, input: Input, outbox: &mut Outbox<Envelope>) {
        let effects = &mut self.effects;
        self.node.step(Time::ZERO, input, effects);

        for envelope in effects.messages.drain(..) {
            outbox.push((envelope.to.0.into(), envelope));
        }

        if let Some(write) = effects.write.take() {
            let kept_entries = usize::try_from(write.first.get() - 1).expect("the log is short");
            self.disk.truncate(kept_entries);
            self.disk.extend(write.entries);
            self.pending_write = Some(write.ticket);
        }
        effects.clear();
    }
}

impl super::Server for Server {
    type Message = Envelope;

    fn start(id: u64, cluster_size: u64) -> Self {
        let node_id = |id: u64| NodeId(u32::try_from(id).expect("server IDs are small"));
        let config = Config::new((1..=cluster_size).map(node_id));
        let empty_disk = DurableState::default();
        let rng = Rng::new(1, id);
        let node =
            Node::start(node_id(id), Settings::default(), config, empty_disk, rng, Time::ZERO);

        Self {
            node,
            effects: Effects::default(),
            disk: Vec::new(),
            pending_write: None,
            state_machine: StateMachine::default(),
        }
    }

    fn campaign(&mut self, outbox: &mut Outbox<Envelope>) {
        assert!(self.node.expire_election_timer(Time::ZERO), "a voter can start an election");
        self.step(Input::Tick, outbox);
    }

    fn propose(&mut self, commands: &[Command], outbox: &mut Outbox<Envelope>) {
        let batch = commands.iter().map(|command| Data::new(*command)).collect();
        self.step(Input::ProposeAll(batch), outbox);
    }

    fn receive(&mut self, message: Envelope, outbox: &mut Outbox<Envelope>) {
        self.step(Input::Receive(message), outbox);
    }

    fn finish_turn(&mut self, outbox: &mut Outbox<Envelope>) {
        while let Some(ticket) = self.pending_write.take() {
            self.step(Input::Durable(ticket), outbox);
        }

        while let Some((_, entry)) = self.node.apply_next() {
            if let Payload::Command(data) = &entry.payload {
                self.state_machine.apply(data.as_bytes());
            }
        }
    }

    fn is_established_leader(&self) -> bool {
        let last_committed = self.node.log().position(self.node.commit_index());
        self.node.is_leader()
            && last_committed.is_some_and(|entry| entry.term == self.node.current_term())
    }

    fn state_machine(&self) -> &StateMachine {
        &self.state_machine
    }
}
