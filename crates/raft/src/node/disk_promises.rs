//! Holds outgoing messages until the state they depend on is on disk.
//!
//! Figure 2 of the paper requires persistent state to be "updated on stable storage before
//! responding to RPCs," but a node can't block while it waits for the disk. Instead, each step
//! updates the state in memory and requests at most one [`Write`], identified by a ticket.
//!
//! A message that grants a vote or acknowledges entries is a promise that must survive a crash. So
//! is a vote request, because it implies that the candidate has voted for itself. Each of these
//! messages is held until the host confirms all the writes requested up to that point. Rejections
//! don't promise anything, so they're sent immediately.

use std::collections::VecDeque;

use super::Node;
use crate::{Effects, Envelope, Index, Note, Rule, Ticket, Write};

/// A node's pending disk writes, and the messages that are waiting for them.
#[derive(Clone, Debug, Default)]
pub(super) struct DiskPromises {
    /// The ticket of the most recently requested write.
    last_ticket: Ticket,
    /// The writes that the host hasn't confirmed yet, oldest first.
    pending_writes: VecDeque<PendingWrite>,
    /// The index up to which the log on disk is known to match the log in memory.
    durable_index: Option<Index>,

    // What the current step has changed, and therefore needs to write.
    is_term_or_vote_dirty: bool,
    first_dirty_index: Option<Index>,
    is_snapshot_dirty: bool,

    /// Messages from the current step, which don't know yet which write they'll wait for.
    new_messages: Vec<Envelope>,
    /// Messages from earlier steps, each with the ticket of the last write that it's waiting for.
    held_messages: VecDeque<(Ticket, Envelope)>,
}

#[derive(Clone, Copy, Debug)]
struct PendingWrite {
    ticket: Ticket,
    /// What the durable index will be once this write is done.
    last_index: Option<Index>,
}

impl DiskPromises {
    /// The state of a node that has just started, and whose log on disk ends at `durable_index`.
    pub(super) fn new(durable_index: Option<Index>) -> Self {
        Self { durable_index, ..Self::default() }
    }

    /// Schedules `current_term` and `voted_for` to be written at the end of this step.
    pub(super) fn term_or_vote_changed(&mut self) {
        self.is_term_or_vote_dirty = true;
    }

    /// Schedules the node's new snapshot to be written at the end of this step.
    pub(super) fn snapshot_changed(&mut self) {
        self.is_snapshot_dirty = true;
    }

    /// Schedules the log from `index` onward to be written at the end of this step.
    pub(super) fn log_changed(&mut self, index: Index) {
        let first_dirty = self.first_dirty_index.map_or(index, |earlier| earlier.min(index));
        self.first_dirty_index = Some(first_dirty);

        // If entries were replaced, the old versions on disk or in pending writes must not make the
        // new ones look durable.
        let last_unchanged = first_dirty.previous();
        self.durable_index = self.durable_index.min(last_unchanged);

        // Later writes never end at lower indexes, so we can stop at the first one that's
        // unaffected. Usually nothing was replaced, so that's the first one we look at.
        for write in self.pending_writes.iter_mut().rev() {
            if write.last_index <= last_unchanged {
                break;
            }
            write.last_index = last_unchanged;
        }
    }

    /// Sends `envelope` once everything that has changed so far is on disk.
    pub(super) fn send_when_durable(&mut self, envelope: Envelope) {
        self.new_messages.push(envelope);
    }

    /// Drops the messages that are waiting for the disk. They're obsolete once the term changes.
    pub(super) fn drop_unsent_messages(&mut self) {
        self.new_messages.clear();
        self.held_messages.clear();
    }

    /// Whether the current step has changed any persistent state.
    fn is_dirty(&self) -> bool {
        self.is_term_or_vote_dirty || self.first_dirty_index.is_some() || self.is_snapshot_dirty
    }

    /// Records that the current step's changes are being written, and returns the write's ticket.
    /// `last_index` is where the log on disk will end afterward.
    fn start_write(&mut self, last_index: Option<Index>) -> Ticket {
        self.is_term_or_vote_dirty = false;
        self.first_dirty_index = None;
        self.is_snapshot_dirty = false;

        let ticket = Ticket(self.last_ticket.0 + 1);
        self.last_ticket = ticket;
        self.pending_writes.push_back(PendingWrite { ticket, last_index });
        ticket
    }
}

impl Node {
    /// The index of the last log entry that's on this node's disk.
    pub fn durable_index(&self) -> Option<Index> {
        self.disk.durable_index
    }

    /// Whether any write is still waiting to become durable.
    pub fn awaits_disk(&self) -> bool {
        !self.disk.pending_writes.is_empty()
    }

    /// The messages that are waiting for the disk, each with the ticket that will release it.
    pub fn held_back(&self) -> impl Iterator<Item = &(Ticket, Envelope)> {
        self.disk.held_messages.iter()
    }

    /// Ends a step by requesting a disk write for whatever changed. Messages passed to
    /// `send_when_durable` are held until all pending writes are done, or sent if there are none.
    pub(super) fn flush_to_disk(&mut self, effects: &mut Effects) {
        if self.disk.is_dirty() {
            effects.write = Some(self.prepare_write());
        }

        // Even if this step changed nothing, a message may depend on an earlier write. For example,
        // a duplicate request gets a second acknowledgment for entries that aren't durable yet.
        let disk = &mut self.disk;
        if disk.pending_writes.is_empty() {
            effects.messages.append(&mut disk.new_messages);
        } else {
            for envelope in disk.new_messages.drain(..) {
                disk.held_messages.push_back((disk.last_ticket, envelope));
            }
        }
    }

    /// Collects the current step's changes into one atomic write, and marks that write as pending.
    fn prepare_write(&mut self) -> Write {
        // With this rule off, the vote is never saved, so a restart always erases it.
        let voted_for = if self.obeys(Rule::VoteOnDisk) { self.voted_for } else { None };
        let snapshot = if self.disk.is_snapshot_dirty { self.snapshot.clone() } else { None };

        // If the log hasn't changed, start past its end so that no entries are written. With a
        // safety rule off, the change can start at a compacted entry, which `base` covers instead.
        let end_of_log = Index::after(self.log.last_index());
        let first_dirty = self.disk.first_dirty_index.unwrap_or(end_of_log);
        let first = first_dirty.max(self.log.first_index());

        Write {
            ticket: self.disk.start_write(self.log.last_index()),
            current_term: self.current_term,
            voted_for,
            snapshot,
            base: self.log.base(),
            first,
            entries: self.log.from(first, usize::MAX).to_vec(),
        }
    }

    /// Records that all writes up to and including `ticket` are durable, and sends the messages
    /// that were waiting for them.
    pub(super) fn complete_writes(&mut self, ticket: Ticket, effects: &mut Effects) {
        let disk = &mut self.disk;

        let old_durable_index = disk.durable_index;
        while let Some(write) = disk.pending_writes.front().copied()
            && write.ticket <= ticket
        {
            disk.pending_writes.pop_front();
            disk.durable_index = write.last_index;
        }
        if disk.durable_index != old_durable_index {
            effects.notes.push(Note::Persisted { last: disk.durable_index });
        }

        while let Some((awaited_ticket, _)) = disk.held_messages.front()
            && *awaited_ticket <= ticket
            && let Some((_, envelope)) = disk.held_messages.pop_front()
        {
            effects.messages.push(envelope);
        }
    }
}

#[cfg(test)]
mod tests {
    use kvorum_determinism::rng::Rng;
    use kvorum_determinism::time::Time;

    use super::*;
    use crate::{
        Config, DurableState, Entry, Input, Log, Message, NodeId, Payload, Position, Settings, Term,
    };

    /// With a safety rule off, a leader may have a different entry where this node's snapshot ends.
    #[test]
    fn the_disk_matches_the_log_after_an_append_that_conflicts_with_the_snapshot() {
        // n1's snapshot ends at index 5 in term 2.
        let position = |number| Index::new(number).map(|index| Position { term: Term(2), index });
        let log = Log::new(position(5), Vec::new());
        let mut disk = DurableState { current_term: Term(2), log, ..DurableState::default() };

        let mut settings = Settings::default();
        settings.rules.set(Rule::MajorityQuorum, false);
        settings.lapses.add_rules(settings.rules);
        let (id, config) = (NodeId(1), Config::new([1, 2, 3].map(NodeId)));
        let mut node = Node::start(id, settings, config, disk.clone(), Rng::new(7, 1), Time::ZERO);

        // n2 sends an entry from term 3 for index 5, and then one for index 6.
        for prev_index in [4, 5] {
            let entries = vec![Entry { term: Term(3), payload: Payload::Noop }];
            let prev = position(prev_index);
            let message = Message::AppendEntries { prev, entries, leader_commit: None, round: 1 };
            let envelope = Envelope { from: NodeId(2), to: id, term: Term(3), message };

            let mut effects = Effects::default();
            node.step(Time::ZERO, Input::Receive(envelope), &mut effects);
            if let Some(write) = effects.write {
                disk.keep(write);
            }

            assert_eq!(&disk.log, node.log());
        }
    }
}
