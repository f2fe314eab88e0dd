//! Hosts one `RawNode` from the `raft` crate, with its `MemStorage`.
//!
//! This follows the crate's documentation, and handles one `Ready` for all the messages in a turn.
//! All the proposals in a batch go into one `MsgPropose`, which is more than a third faster than
//! calling `RawNode::propose` for each of them.

use raft::prelude::{Config, Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{RawNode, StateRole};
use slog::{Discard, Logger, o};

use super::{Command, Outbox, StateMachine};

pub(super) struct Server {
    node: RawNode<MemStorage>,
    state_machine: StateMachine,
}

impl Server {
    fn apply(&mut self, entries: Vec<Entry>) {
        for entry in entries {
            // An empty entry is a new leader's no-op.
            if !entry.data.is_empty() {
                self.state_machine.apply(&entry.data);
            }
        }
    }
}

fn send(messages: Vec<Message>, outbox: &mut Outbox<Message>) {
    outbox.extend(messages.into_iter().map(|message| (message.to, message)));
}

impl super::Server for Server {
    type Message = Message;

    fn start(id: u64, cluster_size: u64) -> Self {
        let config = Config {
            id,
            // Send all of a turn's entries in one message, however large it is.
            batch_append: true,
            max_size_per_msg: u64::MAX,
            max_inflight_msgs: 256,
            // Like Kvorum, announce a commit with the next entries instead of in its own message.
            skip_bcast_commit: true,
            ..Config::default()
        };

        let members: Vec<u64> = (1..=cluster_size).collect();
        let storage = MemStorage::new_with_conf_state((members, Vec::new()));
        let node = RawNode::new(&config, storage, &Logger::root(Discard, o!()))
            .expect("the configuration is valid");
        Self { node, state_machine: StateMachine::default() }
    }

    fn campaign(&mut self, outbox: &mut Outbox<Message>) {
        self.node.campaign().expect("a voter can start an election");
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
        self.node.step(message).expect("a leader accepts proposals");
    }

    fn receive(&mut self, message: Message, _: &mut Outbox<Message>) {
        self.node.step(message).expect("the message is from a member");
    }

    fn finish_turn(&mut self, outbox: &mut Outbox<Message>) {
        if !self.node.has_ready() {
            return;
        }

        // A leader may send its messages before it has stored the entries.
        let mut ready = self.node.ready();
        send(ready.take_messages(), outbox);
        self.apply(ready.take_committed_entries());

        let mut storage = self.node.store().wl();
        storage.append(ready.entries()).expect("the entries leave no gap in the log");
        if let Some(hard_state) = ready.hs() {
            storage.set_hardstate(hard_state.clone());
        }
        drop(storage);

        // A follower's messages have to wait until the entries are stored.
        send(ready.take_persisted_messages(), outbox);

        // Advancing may commit more entries and produce more messages.
        let mut light_ready = self.node.advance(ready);
        if let Some(commit_index) = light_ready.commit_index() {
            self.node.store().wl().mut_hard_state().set_commit(commit_index);
        }
        send(light_ready.take_messages(), outbox);
        self.apply(light_ready.take_committed_entries());
        self.node.advance_apply();
    }

    fn is_established_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader && self.node.raft.commit_to_current_term()
    }

    fn state_machine(&self) -> &StateMachine {
        &self.state_machine
    }
}
