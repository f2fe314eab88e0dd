//! Passes client requests to a node that runs the built-in Raft.
//!
//! Rejections and stale reads get a reply right away. Every other request waits in the node's
//! process until `responder.rs` replies to it.

use kvorum_raft::store::{Key, Request, Revision, Stamp};
use kvorum_raft::{
    Change, ChangeProgress, Data, Index, Input, NodeId, Note, ReadId, ReadMode, Refusal, Rule,
};

use super::responder::SupersededChange;
use super::state::{PendingRead, ReadTarget, Requester};
use super::translation;
use crate::cluster::clients::client::{Call, ClientRequest};
use crate::cluster::{Answer, Cluster, Consistency, Hop, Postponement, Reply, ServerEvent};

impl Cluster {
    /// Handles a client request that has reached a node. Returns the node's ID, or `None` if it
    /// isn't running the built-in Raft.
    #[inline(never)]
    pub(in crate::cluster) fn serve(
        &mut self,
        node_id: NodeId,
        request: ClientRequest,
    ) -> Option<NodeId> {
        let ClientRequest { id, client, attempt, call } = request;
        let requester = Requester { client, id, attempt };
        self.clients.record_hop(id, Hop::Received { by: node_id }, &mut self.env);

        match call {
            Call::Write(write) => {
                let data = if self.is_mixed() {
                    translation::encode_write(id.0, write.command)
                } else {
                    let stamp = self.stamp_for_write(node_id)?;
                    Data::new(Request { stamp, ..write }.encode())
                };
                self.serve_write(node_id, requester, data)
            }
            Call::Change(change) => {
                if !self.is_change_possible(&change) {
                    self.clients.send_reply(node_id, requester, Reply::Busy, &mut self.env);
                    return Some(node_id);
                }
                self.serve_change(node_id, requester, change)
            }
            Call::Read { key, consistency } => {
                let mode = match consistency {
                    Consistency::Linearizable => ReadMode::ReadIndex,
                    Consistency::Lease => ReadMode::Lease,
                    Consistency::Leader => ReadMode::Leader,
                    Consistency::Stale => return self.serve_stale_read(node_id, requester, &key),
                };
                self.serve_read(node_id, requester, ReadTarget::Value(key), mode)
            }
            Call::Watch { key, seen } => {
                let target = ReadTarget::Watch { key, seen };
                self.serve_read(node_id, requester, target, ReadMode::ReadIndex)
            }
        }
    }

    /// The wall-clock time and session settings that a node attaches to a write. Putting them in
    /// the log ensures that every store expires sessions and detects duplicates the same way.
    pub(super) fn stamp_for_write(&self, node_id: NodeId) -> Option<Stamp> {
        let machine = self.machines.get(&node_id)?;
        let wall_time = machine.clock.calendar(self.env.now);
        let next_index = Index::after(machine.node()?.log().last_index());
        let revision = Revision(next_index.get() + self.revision_offset);
        Some(Stamp {
            at: (wall_time + self.clients.epoch).as_micros(),
            session_lasts: self.session_timeout.as_micros(),
            once: self.settings.rules.on(Rule::DuplicateSuppression),
            revision: if self.has_revisions { revision } else { Revision::FIRST },
        })
    }

    /// Whether the simulator can carry out a membership change. Programs don't support them, and a
    /// node can't be added if its machine was removed while the request was on its way.
    fn is_change_possible(&self, change: &Change) -> bool {
        !self.is_mixed() && change.wanted().iter().all(|node| self.machines.contains_key(node))
    }

    /// Replies with whatever the node's store contains, without checking that it's up to date.
    fn serve_stale_read(
        &mut self,
        node_id: NodeId,
        requester: Requester,
        key: &Key,
    ) -> Option<NodeId> {
        let reply = self.process_mut(node_id)?.read(key);
        self.clients.send_reply(node_id, requester, reply, &mut self.env);
        Some(node_id)
    }

    /// Starts a read that only the leader may serve. The client gets its reply once Raft says that
    /// it's safe to read.
    fn serve_read(
        &mut self,
        node_id: NodeId,
        requester: Requester,
        target: ReadTarget,
        mode: ReadMode,
    ) -> Option<NodeId> {
        let machine = self.machines.get_mut(&node_id)?;
        let can_use_lease = mode == ReadMode::Lease && machine.lease_end() > Some(self.env.now);
        let process = machine.process.as_mut()?;
        process.reads.insert(requester.id, PendingRead { target, requester });

        // If the read will have to wait, say why in the request's trace.
        let node = &process.node;
        if node.is_leader() && mode != ReadMode::Leader {
            let has_no_entry_in_term = node.awaits_write();
            if has_no_entry_in_term {
                let hop = Hop::Postponed { by: node_id, why: Postponement::NewTerm };
                self.clients.record_hop(requester.id, hop, &mut self.env);
            } else if node.settings().rules.on(Rule::ReadConfirmation) && !can_use_lease {
                self.clients.record_hop(
                    requester.id,
                    Hop::Confirming { by: node_id },
                    &mut self.env,
                );
            }
        }

        self.step_node(node_id, Input::Read(ReadId(requester.id.0), mode))
    }

    /// Proposes a write. If the node accepts it, the client waits until its entry is applied.
    fn serve_write(&mut self, node_id: NodeId, requester: Requester, data: Data) -> Option<NodeId> {
        // Register the client before the effects are carried out, in case they apply the entry.
        let refusal =
            self.step_node_and_inspect(node_id, Input::Propose(data), |cluster, effects| {
                match effects.proposed.take()? {
                    Ok(position) => {
                        cluster.responder(node_id)?.await_entry(position, requester, None);
                        None
                    }
                    Err(refusal) => Some(refusal),
                }
            })?;

        self.record_decision(node_id, requester, None, refusal.as_ref());
        if let Some(refusal) = refusal {
            self.handle_refusal(node_id, requester, refusal);
        }
        Some(node_id)
    }

    /// Proposes a membership change. If the node accepts it, the client waits until its last step
    /// is applied, and the clients of any changes that it supersedes are told so.
    fn serve_change(
        &mut self,
        node_id: NodeId,
        requester: Requester,
        change: Change,
    ) -> Option<NodeId> {
        let mut refusal = None;
        let mut superseded = Vec::new();
        let mut has_ended_changes = false;
        self.step_node_and_inspect(node_id, Input::Change(change.clone()), |cluster, effects| {
            let Some(mut responder) = cluster.responder(node_id) else { return };
            superseded = responder.take_superseded(&effects.notes);
            has_ended_changes =
                effects.notes.iter().any(|note| matches!(note, Note::ChangeEnded { .. }));
            match effects.change.take() {
                Some(Ok(ChangeProgress::Proposed(position))) => {
                    responder.await_entry(position, requester, Some(change.clone()));
                }
                Some(Ok(ChangeProgress::CatchingUp(learner))) => {
                    responder.await_learner(learner, requester, change.clone());
                }
                Some(Err(reason)) => refusal = Some(reason),
                None => {}
            }
        })?;

        // The checkers require a rejection to have no effect. A request for the current membership
        // isn't a real rejection, so it may end the changes that contradict it.
        let is_cancellation = refusal == Some(Refusal::NoChange) && has_ended_changes;
        if !is_cancellation {
            self.record_decision(node_id, requester, Some(change), refusal.as_ref());
        }
        if let Some(refusal) = refusal {
            self.handle_refusal(node_id, requester, refusal);
        }

        for SupersededChange { requester, replacement } in superseded {
            let reply = Reply::done(Answer::Ended { by: replacement });
            self.clients.send_reply(node_id, requester, reply, &mut self.env);
        }
        Some(node_id)
    }

    /// Tells the checkers whether the leader accepted a request. `change` is `None` for a write,
    /// and `refusal` is `None` if the request was accepted.
    fn record_decision(
        &mut self,
        node_id: NodeId,
        requester: Requester,
        change: Option<Change>,
        refusal: Option<&Refusal>,
    ) {
        let Some(process) = self.process_mut(node_id) else { return };
        let term = process.node.current_term();

        let event = match refusal {
            None => ServerEvent::Accepted { by: node_id, term, id: requester.id, change },
            // A redirect isn't a decision about the request.
            Some(Refusal::NotLeader { .. }) => return,
            Some(_) => ServerEvent::Refused { by: node_id, term, id: requester.id },
        };
        self.machine_events.push(event);
    }

    /// Replies to a client whose write or membership change was rejected. Depending on the reason,
    /// the client should try another node, try again later, or give up.
    fn handle_refusal(&mut self, node_id: NodeId, requester: Requester, refusal: Refusal) {
        let reply = match refusal {
            Refusal::NotLeader { leader } => Reply::Redirect(leader),
            Refusal::Transferring { to } => {
                let hop = Hop::Postponed { by: node_id, why: Postponement::HandsOver(to) };
                self.clients.record_hop(requester.id, hop, &mut self.env);
                Reply::Busy
            }
            Refusal::ChangeInProgress => {
                if let Some(process) = self.process_mut(node_id) {
                    let hop =
                        Hop::Postponed { by: node_id, why: process.why_change_is_postponed() };
                    self.clients.record_hop(requester.id, hop, &mut self.env);
                }
                Reply::Busy
            }
            Refusal::LastServer | Refusal::NotVoter(_) => Reply::done(Answer::Refused(refusal)),
            Refusal::NoChange => return self.confirm_no_change(node_id, requester),
        };
        self.clients.send_reply(node_id, requester, reply, &mut self.env);
    }

    /// Handles a membership change that appears to be in effect already. A deposed leader could be
    /// wrong about that, so the node confirms its leadership before replying, just as it does for a
    /// read (thesis, section 6.4).
    fn confirm_no_change(&mut self, node_id: NodeId, requester: Requester) {
        let Some(process) = self.process_mut(node_id) else { return };
        process.reads.insert(requester.id, PendingRead { target: ReadTarget::NoChange, requester });

        self.clients.record_hop(requester.id, Hop::Confirming { by: node_id }, &mut self.env);
        self.step_node(node_id, Input::Read(ReadId(requester.id.0), ReadMode::ReadIndex));
    }
}
