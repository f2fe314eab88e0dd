//! Connects the built-in Raft implementation to a simulated machine.
//!
//! This module plays the role of the *host* described in the `kvorum_raft` documentation. It passes
//! client requests and other inputs to `Node::step`, carries out the resulting effects, and applies
//! committed entries to the store.

use kvorum_determinism::rng::Rng;
use kvorum_determinism::sorted::SortedMap;
use kvorum_raft::store::{Request, Stamp, Store};
use kvorum_raft::{
    Change, ChangeProgress, Data, Effects, Envelope, Input, Message, Node, NodeId, Note, Payload,
    ReadId, ReadMode, Refusal, Rule, SnapshotData,
};

use super::responder::Responder;
use super::server::{PendingRead, Process, ReadTarget, Requester};
use super::translation::{self, carried};
use crate::cluster::clients::client::{Call, ClientRequest};
use crate::cluster::{
    Answer, BlockedOn, Body, Cluster, Consistency, Endpoint, Fact, FactKind, Hop, Postponement,
    Reply, ServerEvent, Topic,
};

/// How often nodes take snapshots automatically.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotPolicy {
    /// After so many applied entries; `None` for never.
    pub every: Option<u64>,
}

impl Default for SnapshotPolicy {
    fn default() -> Self {
        Self { every: Some(256) }
    }
}

impl SnapshotPolicy {
    /// How many entries before a snapshot stay in the log, for followers that are a little behind.
    fn keep(self) -> u64 {
        self.every.unwrap_or_default() / 4
    }
}

impl Cluster {
    /// Starts the built-in Raft on a machine, with the state on its disk.
    pub(in crate::cluster) fn start_node(&mut self, id: NodeId, rng: Rng) {
        let snapshot = self.server(id).and_then(|server| server.disk.durable().snapshot.as_ref());
        let store = snapshot.map(|snapshot| snapshot.data.to_store());
        assert!(!matches!(store, Some(Err(_))), "{id}: the snapshot on disk must contain a store");
        self.start_node_with(id, store.and_then(Result::ok).unwrap_or_default(), rng);
    }

    /// The same, given the store of the snapshot on its disk.
    pub(in crate::cluster) fn start_node_with(&mut self, id: NodeId, store: Store, rng: Rng) {
        let Some(server) = self.servers.get_mut(&id) else { return };
        let durable = server.disk.durable().clone();
        let steady = server.clock.steady(self.env.now);
        let node = Node::start(id, self.settings, server.initial.clone(), durable, rng, steady);
        let (proposals, changing, reads) = (SortedMap::new(), Vec::new(), SortedMap::new());
        server.process = Some(Process { node, store, proposals, changing, reads });
    }

    /// Steps a node and carries out its effects.
    pub(in crate::cluster) fn step_node(&mut self, id: NodeId, input: Input) -> Option<NodeId> {
        self.step_node_and(id, input, |_, _| ()).map(|()| id)
    }

    /// Steps a node, and lets `inspect` read the effects before they are carried out.
    pub(in crate::cluster) fn step_node_and<T>(
        &mut self,
        id: NodeId,
        input: Input,
        inspect: impl FnOnce(&mut Self, &mut Effects) -> T,
    ) -> Option<T> {
        let mut effects = self.effects.take().unwrap_or_default();
        let server = self.servers.get_mut(&id)?;
        let steady = server.clock.steady(self.env.now);
        server.process.as_mut()?.node.step(steady, input, &mut effects);
        let is_blocked = server.may_be_blocked(self.env.now, self.settings.election_timeout_min);
        let result = inspect(self, &mut effects);
        self.carry_out(id, &mut effects);
        effects.clear();
        self.effects = Some(effects);
        if is_blocked {
            self.report_blocked(id);
        }
        Some(result)
    }

    fn carry_out(&mut self, id: NodeId, effects: &mut Effects) {
        let at = self.env.now;
        self.report_notes(id, &mut effects.notes);
        if let Some(write) = effects.write.take()
            && let Some(server) = self.servers.get_mut(&id)
            && server.disk.submit(at, write)
        {
            server.schedule_fsync(&mut self.env);
        }
        for envelope in effects.messages.drain(..) {
            let Envelope { from: by, to, term, .. } = envelope;
            let vote = |candidate| ServerEvent::Voted { by, term, candidate };
            match envelope.message {
                Message::RequestVoteResponse { vote_granted: true } => {
                    self.server_events.push(vote(to))
                }
                Message::RequestVote { .. } => self.server_events.push(vote(by)),
                _ => {}
            }
            self.env.send(Endpoint::Node(id), Endpoint::Node(to), Body::Raft(envelope));
        }
        if let Some(data) = effects.restore.take() {
            self.restore_store(id, &data);
        }
        self.apply_committed(id);
        let Some(mut responder) = self.responder(id) else { return };
        for answer in effects.reads.drain(..) {
            responder.finish_read(answer);
        }
        responder.redirect_waiting_clients();
    }

    /// Reports a step's notes as facts. A node that has lost entries, or whose responses are lost,
    /// rejects the leader's entries again and again; that is reported only once.
    fn report_notes(&mut self, id: NodeId, notes: &mut Vec<Note>) {
        let refuses = notes.iter().any(|note| matches!(note, Note::Conflicted { .. }));
        if refuses && self.has_reported_refusals(id) {
            notes.retain(|note| !matches!(note, Note::Conflicted { .. }));
        }
        if !self.env.is_quiet {
            let at = self.env.now;
            let fact = |note| Fact { at, what: FactKind::Server(id, note) };
            self.env.facts.extend(notes.drain(..).map(fact));
        }
        if refuses {
            self.report_blocked(id);
        }
    }

    /// Reports why a node is blocked. Each reason is reported once, until the node is unblocked.
    pub(in crate::cluster) fn report_blocked(&mut self, id: NodeId) {
        let blocked = self.blocked(id);
        let Some(server) = self.servers.get_mut(&id) else { return };
        let Some(blocked) = blocked else {
            // Elections repeat while there is no leader, so don't report their obstacles again.
            let goes_on = server.node().is_some_and(|node| node.leader().is_none());
            server.reported_blockages.retain(|on| goes_on && on.topic() == Topic::Election);
            return;
        };
        // A membership change was already reported when it was proposed.
        let is_reported = matches!(blocked.on, BlockedOn::Change(_))
            || server.reported_blockages.contains(&blocked.on);
        if !is_reported {
            server.reported_blockages.push(blocked.on.clone());
            self.env.report(FactKind::Blocked(Box::new(blocked)));
        }
    }

    /// Whether the event log already explains why a node keeps rejecting the leader's entries: it
    /// has lost acknowledged entries, or its responses don't arrive.
    fn has_reported_refusals(&self, id: NodeId) -> bool {
        let explains = |on: &BlockedOn| {
            matches!(on, BlockedOn::LostEntries { .. } | BlockedOn::Unheard { .. })
        };
        let is_reported = self
            .servers
            .get(&id)
            .is_some_and(|server| server.reported_blockages.iter().any(explains));
        is_reported && self.blocked(id).is_some_and(|blocked| explains(&blocked.on))
    }

    /// Replaces a node's store with the contents of a snapshot.
    fn restore_store(&mut self, id: NodeId, data: &Data) {
        let Some(process) = self.process_mut(id) else { return };
        let restored = data.to_store();
        assert!(restored.is_ok(), "{id}: a snapshot whose checksum fits must be one of a store");
        process.store = restored.unwrap_or_default();
    }

    /// Takes a snapshot of a node's store, and compacts its log.
    #[inline(never)]
    pub(in crate::cluster) fn take_snapshot(&mut self, id: NodeId, keep: u64) {
        let with_sessions = self.settings.rules.on(Rule::SessionsInSnapshots);
        if let Some(process) = self.process_mut(id) {
            let data = Data::new(process.store.snapshot(with_sessions));
            self.step_node(id, Input::Snapshot { data, keep });
        }
    }

    /// Brings a server's state machine up to its commit index.
    fn apply_committed(&mut self, id: NodeId) {
        let since_snapshot = self.apply_all(id);
        if self.snapshots.every.is_some_and(|every| since_snapshot >= every) && !self.is_mixed() {
            self.take_snapshot(id, self.snapshots.keep());
        }
    }

    /// Returns how many entries were applied since the last snapshot.
    pub(in crate::cluster) fn apply_all(&mut self, id: NodeId) -> u64 {
        loop {
            let Some(process) =
                self.servers.get_mut(&id).and_then(|server| server.process.as_mut())
            else {
                return 0;
            };
            let mut responder =
                Responder { by: id, process, clients: &mut self.clients, env: &mut self.env };
            let Some((index, entry)) = responder.process.node.apply_next() else {
                return responder.process.node.applied_since_snapshot();
            };
            let term = entry.term;
            let mut executed = None;
            match &entry.payload {
                Payload::Noop => responder.finish_proposal(index, term, None, false),
                Payload::Command(data) => {
                    let done = self.decoded.execute(data, &mut responder.process.store);
                    assert!(
                        done.is_some() || carried(data).is_some(),
                        "entry {index} of {id} must be a request"
                    );
                    let (request, outcome) = done.unzip();
                    executed = request;
                    let is_repeated = request.is_some_and(|(.., now)| !now);
                    let answer = outcome.map(Answer::Outcome);
                    responder.finish_proposal(index, term, answer, is_repeated);
                }
                Payload::Config(config) => {
                    let config = config.clone();
                    responder.finish_change(index, term, &config);
                    self.membership.commit(index, config);
                    self.switch_off_retired();
                }
            }
            self.server_events.push(ServerEvent::Applied { by: id, index, request: executed });
        }
    }

    /// Handles a client's request.
    #[inline(never)]
    pub(in crate::cluster) fn serve(
        &mut self,
        by: NodeId,
        request: ClientRequest,
    ) -> Option<NodeId> {
        let ClientRequest { id, client, attempt, call } = request;
        let asker = Requester { client, id, attempt };
        self.clients.note(id, Hop::Received { by }, &mut self.env);
        match call {
            Call::Write(write) if self.is_mixed() => {
                self.serve_write(by, asker, translation::write(id.0, write.command))
            }
            Call::Write(write) => {
                let calendar = self.servers.get(&by)?.clock.calendar(self.env.now);
                let stamp = Stamp {
                    at: (calendar + self.clients.epoch).as_micros(),
                    session_lasts: self.session_lasts.as_micros(),
                    once: self.settings.rules.on(Rule::DuplicateSuppression),
                };
                let data = Data::new(Request { stamp, ..write }.encode());
                self.serve_write(by, asker, data)
            }
            // A node that was switched off meanwhile can't be added, and programs don't support
            // membership changes.
            Call::Change(change)
                if self.is_mixed()
                    || !change.wanted().iter().all(|node| self.servers.contains_key(node)) =>
            {
                self.clients.send_reply(by, asker, Reply::Busy, &mut self.env);
                Some(by)
            }
            Call::Change(change) => self.serve_change(by, asker, change),
            Call::Read { key, consistency: Consistency::Stale } => {
                let value = self.process_mut(by)?.store.get(&key).cloned();
                let reply = Reply::Done(Answer::Value(value));
                self.clients.send_reply(by, asker, reply, &mut self.env);
                Some(by)
            }
            Call::Read { key, consistency } => {
                let mode = match consistency {
                    Consistency::Lease => ReadMode::Lease,
                    Consistency::Leader => ReadMode::Leader,
                    Consistency::Linearizable | Consistency::Stale => ReadMode::ReadIndex,
                };
                let (now, server) = (self.env.now, self.servers.get_mut(&by)?);
                let leased = mode == ReadMode::Lease && server.lease_end() > Some(now);
                let process = server.process.as_mut()?;
                process.reads.insert(id, PendingRead { target: ReadTarget::Value(key), asker });
                let asks = process.node.settings().rules.on(Rule::ReadConfirmation);
                let is_leaders = process.node.is_leader() && mode != ReadMode::Leader;
                if is_leaders && process.node.awaits_write() {
                    let why = Postponement::NewTerm;
                    self.clients.note(id, Hop::Postponed { by, why }, &mut self.env);
                } else if is_leaders && asks && !leased {
                    self.clients.note(id, Hop::Confirming { by }, &mut self.env);
                }
                self.step_node(by, Input::Read(ReadId(id.0), mode))
            }
        }
    }

    fn serve_write(&mut self, by: NodeId, asker: Requester, data: Data) -> Option<NodeId> {
        let result = self.step_node_and(by, Input::Propose(data), |cluster, effects| {
            let result = effects.proposed.take();
            if let Some(Ok(position)) = result
                && let Some(mut responder) = cluster.responder(by)
            {
                responder.await_entry(position, asker, None);
            }
            result.and_then(Result::err)
        })?;
        self.decide(by, asker, None, result);
        Some(by)
    }

    fn serve_change(&mut self, by: NodeId, asker: Requester, change: Change) -> Option<NodeId> {
        let asked = Some(change.clone());
        let (result, ended) =
            self.step_node_and(by, Input::Change(change.clone()), |cluster, effects| {
                let mut responder = cluster.responder(by)?;
                let ended = responder.take_superseded(&effects.notes);
                let result = effects.change.take();
                match result {
                    Some(Ok(ChangeProgress::Proposed(position))) => {
                        responder.await_entry(position, asker, Some(change));
                    }
                    Some(Ok(ChangeProgress::CatchingUp(learner))) => {
                        responder.await_learner(learner, asker, change);
                    }
                    Some(Err(_)) | None => {}
                }
                Some((result.and_then(Result::err), ended))
            })??;
        self.decide(by, asker, asked, result);
        for (asker, later) in ended {
            let reply = Reply::Done(Answer::Ended { by: later });
            self.clients.send_reply(by, asker, reply, &mut self.env);
        }
        Some(by)
    }

    /// Records that a write or a change was accepted or refused, and replies to a refusal.
    fn decide(
        &mut self,
        by: NodeId,
        asker: Requester,
        change: Option<Change>,
        refusal: Option<Refusal>,
    ) {
        let (term, id) =
            (self.process_mut(by).map(|process| process.node.current_term()), asker.id);
        self.server_events.extend(match (term, &refusal) {
            (None, _) | (_, Some(Refusal::NotLeader { .. })) => None,
            (Some(term), None) => Some(ServerEvent::Accepted { by, term, id, change }),
            (Some(term), Some(_)) => Some(ServerEvent::Refused { by, term, id }),
        });
        let reply = match refusal {
            None => return,
            Some(Refusal::NotLeader { leader }) => Reply::Redirect(leader),
            Some(Refusal::Transferring { to }) => {
                let why = Postponement::HandsOver(to);
                self.clients.note(id, Hop::Postponed { by, why }, &mut self.env);
                Reply::Busy
            }
            Some(Refusal::ChangeInProgress) => {
                let why = self.process_mut(by).map(|process| process.change_waits_for());
                if let Some(why) = why {
                    self.clients.note(id, Hop::Postponed { by, why }, &mut self.env);
                }
                Reply::Busy
            }
            Some(refusal @ (Refusal::LastServer | Refusal::NotVoter(_))) => {
                Reply::Done(Answer::Refused(refusal))
            }
            Some(Refusal::NoChange) => return self.confirm_no_change(by, asker),
        };
        self.clients.send_reply(by, asker, reply, &mut self.env);
    }

    /// Answers a change that seems to be in effect already. A deposed leader could wrongly think
    /// so, so the answer first confirms the leadership, as a read does (thesis, section 6.4).
    fn confirm_no_change(&mut self, by: NodeId, asker: Requester) {
        let Some(process) = self.process_mut(by) else { return };
        let target = ReadTarget::NoChange;
        process.reads.insert(asker.id, PendingRead { target, asker });
        self.clients.note(asker.id, Hop::Confirming { by }, &mut self.env);
        self.step_node(by, Input::Read(ReadId(asker.id.0), ReadMode::ReadIndex));
    }

    fn process_mut(&mut self, id: NodeId) -> Option<&mut Process> {
        self.servers.get_mut(&id)?.process.as_mut()
    }

    fn responder(&mut self, by: NodeId) -> Option<Responder<'_>> {
        let process = self.servers.get_mut(&by)?.process.as_mut()?;
        Some(Responder { by, process, clients: &mut self.clients, env: &mut self.env })
    }
}
