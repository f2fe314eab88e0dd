//! The other implementation: hosts one `raft::RawNode` with its `MemStorage`, as the crate's
//! documentation demands: one `Ready` for all messages of a turn, a leader's messages before the
//! entries are stored and a follower's after that, then `advance`. All proposals of a turn go in
//! one `MsgPropose`, which is faster by more than a third than `RawNode::propose` for each of them.

use raft::prelude::{Config, Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{RawNode, StateRole};
use slog::{Discard, Logger, o};

use super::{Command, Machine, Outbox};

pub(super) struct Server {
    node: RawNode<MemStorage>,
    machine: Machine,
}

impl Server {
    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            // An empty entry begins a leader's term.
            if !entry.data.is_empty() {
                self.machine.apply(&entry.data);
            }
        }
    }
}

fn send(messages: Vec<Message>, outbox: &mut Outbox<Message>) {
    outbox.extend(messages.into_iter().map(|message| (message.to, message)));
}

impl super::Server for Server {
    type Message = Message;

    fn start(id: u64, size: u64) -> Self {
        let config = Config {
            id,
            // Everything that a leader has at the end of its turn goes in one message of any size.
            batch_append: true,
            max_size_per_msg: u64::MAX,
            max_inflight_msgs: 256,
            // A commit is sent with the next entries instead of in an empty message, like ours.
            skip_bcast_commit: true,
            ..Config::default()
        };
        let members: Vec<u64> = (1..=size).collect();
        let storage = MemStorage::new_with_conf_state((members, Vec::new()));
        let node = RawNode::new(&config, storage, &Logger::root(Discard, o!()))
            .expect("a valid configuration");
        Self { node, machine: Machine::default() }
    }

    fn campaign(&mut self, outbox: &mut Outbox<Message>) {
        self.node.campaign().expect("a member may stand for election");
        self.finish_turn(outbox);
    }

    fn propose(&mut self, commands: &[Command], _: &mut Outbox<Message>) {
        let entries: Vec<Entry> = commands
            .iter()
            .map(|command| Entry { data: command.to_vec().into(), ..Entry::default() })
            .collect();
        let mut message = Message { from: self.node.raft.id, ..Message::default() };
        message.set_msg_type(MessageType::MsgPropose);
        message.set_entries(entries.into());
        self.node.step(message).expect("a leader takes proposals");
    }

    fn receive(&mut self, message: Message, _: &mut Outbox<Message>) {
        self.node.step(message).expect("a message of the cluster");
    }

    fn finish_turn(&mut self, outbox: &mut Outbox<Message>) {
        if !self.node.has_ready() {
            return;
        }
        let mut ready = self.node.ready();
        send(ready.take_messages(), outbox);
        self.apply(ready.take_committed_entries());
        let mut storage = self.node.store().wl();
        storage.append(ready.entries()).expect("entries that follow");
        if let Some(state) = ready.hs() {
            storage.set_hardstate(state.clone());
        }
        drop(storage);
        send(ready.take_persisted_messages(), outbox);
        let mut light = self.node.advance(ready);
        if let Some(commit) = light.commit_index() {
            self.node.store().wl().mut_hard_state().set_commit(commit);
        }
        send(light.take_messages(), outbox);
        self.apply(light.take_committed_entries());
        self.node.advance_apply();
    }

    fn is_ready(&self) -> bool {
        self.node.raft.state == StateRole::Leader && self.node.raft.commit_to_current_term()
    }

    fn machine(&self) -> &Machine {
        &self.machine
    }
}
