//! The protocol between clients and nodes: requests, redirects, answers, timeouts and retries.

use kvorum_raft::store::{ClientId, Request, Stamp};
use kvorum_raft::{
    Change, ChangeProgress, Config, Data, Index, Input, NodeId, Note, Position, ReadAnswer, ReadId,
    ReadMode, Refusal, Rule, Term,
};

use super::client::{
    ATTEMPT_TIMEOUT, Answer, BACKOFF, CLIENT_TIMEOUT, Call, CallEvent, ClientAnswer, ClientRequest,
    Consistency, Hop, Operation, PendingRequest, Postponement, Reply, RequestId, RequestTrace,
};
use crate::cluster::event::Event;
use crate::cluster::machine::server::{PendingRead, Process, Proposal, ReadTarget, Requester};
use crate::cluster::machine::translation;
use crate::cluster::{Body, Cluster, Endpoint, FactKind, ServerEvent};

/// The servers' side.
impl Cluster {
    /// A server gets a request.
    #[inline(never)]
    pub(in crate::cluster) fn serve(
        &mut self,
        by: NodeId,
        request: ClientRequest,
    ) -> Option<NodeId> {
        let ClientRequest { id, client, attempt, call } = request;
        let asker = Requester { client, id, attempt };
        self.note(id, Hop::Received { by });
        match call {
            Call::Write(write) if self.is_mixed() => {
                self.serve_write(by, asker, translation::write(id.0, write.command))
            }
            Call::Write(write) => {
                let stamp = Stamp {
                    at: self.servers.get(&by)?.clock.calendar(self.now).as_micros(),
                    session_lasts: self.session_lasts.as_micros(),
                    once: self.settings.rules.on(Rule::DuplicateSuppression),
                };
                let data = Data::new(Request { stamp, ..write }.encode());
                self.serve_write(by, asker, data)
            }
            // A node that was switched off meanwhile can't be added, and programs don't support membership changes.
            Call::Change(change)
                if self.is_mixed()
                    || !change.wanted().iter().all(|node| self.servers.contains_key(node)) =>
            {
                self.reply(by, asker, Reply::Busy);
                Some(by)
            }
            Call::Change(change) => self.serve_change(by, asker, change),
            Call::Read { key, consistency: Consistency::Stale } => {
                let value = self.process_mut(by)?.store.get(&key).cloned();
                self.reply(by, asker, Reply::Done(Answer::Value(value)));
                Some(by)
            }
            Call::Read { key, consistency } => {
                let mode = match consistency {
                    Consistency::Lease => ReadMode::Lease,
                    Consistency::Leader => ReadMode::Leader,
                    Consistency::Linearizable | Consistency::Stale => ReadMode::ReadIndex,
                };
                let (now, server) = (self.now, self.servers.get_mut(&by)?);
                let leased = mode == ReadMode::Lease && server.lease_end() > Some(now);
                let process = server.process.as_mut()?;
                process.reads.insert(id, PendingRead { target: ReadTarget::Value(key), asker });
                let asks = process.node.settings().rules.on(Rule::ReadConfirmation);
                if process.node.is_leader() && asks && !leased && mode != ReadMode::Leader {
                    self.note(id, Hop::Confirming { by });
                }
                self.step_node(by, Input::Read(ReadId(id.0), mode))
            }
        }
    }

    fn serve_write(&mut self, by: NodeId, asker: Requester, data: Data) -> Option<NodeId> {
        let result = self.step_node_and(by, Input::Propose(data), |cluster, effects| {
            let result = effects.proposed.take();
            if let Some(Ok(position)) = result {
                cluster.await_entry(by, position, asker, None);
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
                let ended = cluster.take_ended(by, &effects.notes);
                let result = effects.change.take();
                match result {
                    Some(Ok(ChangeProgress::Proposed(position))) => {
                        cluster.await_entry(by, position, asker, Some(change));
                    }
                    Some(Ok(ChangeProgress::CatchingUp(learner))) => {
                        cluster.note(asker.id, Hop::AwaitsLearner { by, learner });
                        if let Some(process) = cluster.process_mut(by) {
                            let term = process.node.current_term();
                            process.changing.push(Proposal { term, asker, change: Some(change) });
                        }
                    }
                    Some(Err(_)) | None => {}
                }
                (result.and_then(Result::err), ended)
            })?;
        self.decide(by, asker, asked, result);
        for (asker, later) in ended {
            self.reply(by, asker, Reply::Done(Answer::Ended { by: later }));
        }
        Some(by)
    }

    /// Removes and returns the clients that waited for a superseded change, each with the change that superseded it.
    fn take_ended(&mut self, at: NodeId, notes: &[Note]) -> Vec<(Requester, Change)> {
        let Some(process) = self.process_mut(at) else { return Vec::new() };
        let mut superseded = Vec::new();
        for note in notes {
            let Note::ChangeEnded { ended, by } = note else { continue };
            let is_ended = |waiting: &mut Proposal| waiting.change.as_ref() == Some(ended);
            let proposed = process.proposals.extract_if(|_, waiting| is_ended(waiting));
            let waiting = proposed.map(|(_, waiting)| waiting);
            let waiting = waiting.chain(process.changing.extract_if(.., is_ended));
            superseded.extend(waiting.map(|waiting| (waiting.asker, by.clone())));
        }
        superseded
    }

    /// Registers the client as waiting for the entry at `position`.
    fn await_entry(
        &mut self,
        by: NodeId,
        position: Position,
        asker: Requester,
        change: Option<Change>,
    ) {
        let Some(process) = self.process_mut(by) else { return };
        let Position { term, index } = position;
        process.proposals.insert(index, Proposal { term, asker, change });
        self.note(asker.id, Hop::Appended { by, position });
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
                self.note(id, Hop::Postponed { by, why: Postponement::HandsOver(to) });
                Reply::Busy
            }
            Some(Refusal::ChangeInProgress) => {
                let why = self.process_mut(by).map(|process| process.change_waits_for());
                why.into_iter().for_each(|why| self.note(id, Hop::Postponed { by, why }));
                Reply::Busy
            }
            Some(refusal @ (Refusal::LastServer | Refusal::NotVoter(_))) => {
                Reply::Done(Answer::Refused(refusal))
            }
            Some(Refusal::NoChange) => return self.confirm_no_change(by, asker),
        };
        self.reply(by, asker, reply);
    }

    /// Answers a change that seems to be in effect already. A deposed leader could wrongly think so, so the answer
    /// first confirms the leadership, as a read does (thesis, section 6.4).
    fn confirm_no_change(&mut self, by: NodeId, asker: Requester) {
        let Some(process) = self.process_mut(by) else { return };
        let target = ReadTarget::NoChange;
        process.reads.insert(asker.id, PendingRead { target, asker });
        self.note(asker.id, Hop::Confirming { by });
        self.step_node(by, Input::Read(ReadId(asker.id.0), ReadMode::ReadIndex));
    }

    /// Answers the client that waits for the entry just applied at `index`. Redirects it if another entry has replaced
    /// its proposal.
    pub(in crate::cluster) fn finish_proposal(
        &mut self,
        by: NodeId,
        index: Index,
        term: Term,
        answer: Option<Answer>,
        is_repeated: bool,
    ) {
        let Some(process) = self.process_mut(by) else {
            return;
        };
        let Some(proposal) = process.proposals.remove(&index) else {
            return;
        };
        let leader = process.node.leader();
        match answer {
            Some(answer) if proposal.term == term => {
                let position = Position { term, index };
                let hop = match is_repeated {
                    true => Hop::Repeated { by, position },
                    false => Hop::Committed { by, position },
                };
                self.note(proposal.asker.id, hop);
                self.reply(by, proposal.asker, Reply::Done(answer));
            }
            _ => self.reply(by, proposal.asker, Reply::Redirect(leader)),
        }
    }

    /// Answers the clients whose changes the applied configuration completes. The others keep waiting.
    pub(in crate::cluster) fn finish_change(
        &mut self,
        by: NodeId,
        index: Index,
        term: Term,
        config: &Config,
    ) {
        let Some(process) = self.process_mut(by) else { return };
        let is_done = |change: Option<&Change>| change.is_none_or(|change| change.is_done(config));
        let proposal = process.proposals.get(&index);
        if proposal.is_some_and(|own| own.term == term && !is_done(own.change.as_ref())) {
            process.changing.extend(process.proposals.remove(&index));
            return;
        }
        let (done, waiting) = std::mem::take(&mut process.changing)
            .into_iter()
            .partition(|waiting: &Proposal| is_done(waiting.change.as_ref()));
        process.changing = waiting;
        self.finish_proposal(by, index, term, Some(Answer::Changed), false);
        for Proposal { asker, .. } in done {
            let position = Position { term, index };
            self.note(asker.id, Hop::Committed { by, position });
            self.reply(by, asker, Reply::Done(Answer::Changed));
        }
    }

    /// Answers a read that the node has confirmed or rejected.
    pub(in crate::cluster) fn finish_read(&mut self, by: NodeId, answer: ReadAnswer) {
        let (ReadAnswer::Ready { id, .. } | ReadAnswer::NotLeader { id, .. }) = answer;
        let Some(process) = self.process_mut(by) else {
            return;
        };
        let Some(PendingRead { target, asker }) = process.reads.remove(&RequestId(id.0)) else {
            return;
        };
        let reply = match answer {
            ReadAnswer::Ready { read_index, .. } => {
                assert!(
                    process.node.last_applied() >= read_index,
                    "{by} must have applied what it reads"
                );
                Reply::Done(match target {
                    ReadTarget::Value(key) => Answer::Value(process.store.get(&key).cloned()),
                    ReadTarget::NoChange => Answer::Changed,
                })
            }
            ReadAnswer::NotLeader { leader, .. } => Reply::Redirect(leader),
        };
        self.reply(by, asker, reply);
    }

    /// Redirects the clients that wait at a node that is no longer the leader. Their requests may still be executed,
    /// but retrying with the same sequence number is safe.
    pub(in crate::cluster) fn redirect_waiting_clients(&mut self, by: NodeId) {
        let Some(process) = self.process_mut(by) else {
            return;
        };
        let waits = !process.proposals.is_empty() || !process.changing.is_empty();
        if process.node.is_leader() || !waits {
            return;
        }
        let leader = process.node.leader();
        let waiting = std::mem::take(&mut process.proposals).into_values();
        for proposal in waiting.chain(std::mem::take(&mut process.changing)) {
            self.reply(by, proposal.asker, Reply::Redirect(leader));
        }
    }

    pub(in crate::cluster) fn reply(&mut self, by: NodeId, asker: Requester, reply: Reply) {
        match reply {
            Reply::Done(_) => self.note(asker.id, Hop::Answered { by }),
            Reply::Redirect(leader) => self.note(asker.id, Hop::Redirected { by, leader }),
            Reply::Busy => {}
        }
        let body = Body::Answer(ClientAnswer { id: asker.id, attempt: asker.attempt, reply });
        self.send(Endpoint::Node(by), Endpoint::Client(asker.client), body);
    }

    pub(in crate::cluster) fn process_mut(&mut self, id: NodeId) -> Option<&mut Process> {
        self.servers.get_mut(&id)?.process.as_mut()
    }
}

/// The clients' side.
impl Cluster {
    /// A client begins a request.
    pub(in crate::cluster) fn begin_request(
        &mut self,
        client: ClientId,
        operation: Operation,
        via: Option<NodeId>,
    ) -> RequestId {
        let (id, call) = self.clients.new_call(client, &operation, self.now, self.session_lasts);
        self.clients.named.extend(client.name().map(|_| client));
        let target = via
            .or(self.clients.believed_leader.get(&client).copied())
            .filter(|id| self.servers.contains_key(id));
        let target = target.or_else(|| self.servers.keys().next().copied());
        self.calls.push(CallEvent::Began { id, client, operation: operation.clone() });
        let request_trace = RequestTrace { id, client, operation, hops: Vec::new(), answer: None };
        let pending = PendingRequest {
            request_trace,
            call,
            pinned: via.is_some(),
            target: target.unwrap_or(NodeId(1)),
            attempt: 0,
            timer: 0,
            pausing: false,
            is_delivered: false,
            give_up_at: self.now + CLIENT_TIMEOUT,
        };
        self.clients.pending.insert(id, pending);
        self.attempt(id);
        id
    }

    /// Whether a client waits for an answer, and may ask any node for it.
    pub(crate) fn has_roaming_request(&self) -> bool {
        self.clients.pending.values().any(|pending| !pending.pinned)
    }

    /// Sends a request, for the first time or again.
    fn attempt(&mut self, id: RequestId) {
        let Some(pending) = self.clients.pending.get_mut(&id) else {
            return;
        };
        pending.attempt += 1;
        pending.timer += 1;
        pending.pausing = false;
        let (client, attempt, target) =
            (pending.request_trace.client, pending.attempt, pending.target);
        let call = pending.call.clone();
        let deadline = (self.now + ATTEMPT_TIMEOUT).min(pending.give_up_at);
        self.queue.push(deadline, Event::ClientTimer(id, pending.timer));
        self.note(id, Hop::Sent { to: target, attempt });
        let body = Body::Request(ClientRequest { id, client, attempt, call });
        self.send(Endpoint::Client(client), Endpoint::Node(target), body);
    }

    /// An answer reaches a client.
    pub(in crate::cluster) fn on_answer(&mut self, answer: ClientAnswer) {
        let ClientAnswer { id, attempt, reply } = answer;
        let Some(pending) = self.clients.pending.get_mut(&id) else {
            return;
        };
        match reply {
            Reply::Done(answer) => {
                let stale =
                    matches!(pending.call, Call::Read { consistency: Consistency::Stale, .. });
                if !stale && attempt == pending.attempt {
                    let client = pending.request_trace.client;
                    self.clients.believed_leader.insert(client, pending.target);
                }
                self.finish_request(id, answer);
            }
            // Ignore the reply to an attempt that has timed out.
            Reply::Redirect(_) | Reply::Busy if attempt != pending.attempt || pending.pausing => {}
            Reply::Redirect(Some(leader)) if leader != pending.target => {
                pending.target = leader;
                self.clients.believed_leader.insert(pending.request_trace.client, leader);
                self.attempt(id);
            }
            Reply::Redirect(_) => {
                self.turn_to_next(id);
                self.ask_again_later(id);
            }
            Reply::Busy => self.ask_again_later(id),
        }
    }

    /// Retries after a backoff.
    fn ask_again_later(&mut self, id: RequestId) {
        let Some(pending) = self.clients.pending.get_mut(&id) else {
            return;
        };
        pending.timer += 1;
        let pause = BACKOFF * (1 << (pending.attempt - 1).min(3));
        let at = (self.now + pause).min(pending.give_up_at);
        self.queue.push(at, Event::ClientTimer(id, pending.timer));
        pending.pausing = true;
    }

    /// No answer came in time, or the pause is over.
    pub(in crate::cluster) fn on_client_timer(&mut self, id: RequestId) {
        let now = self.now;
        let Some(pending) = self.clients.pending.get(&id) else {
            return;
        };
        if now >= pending.give_up_at {
            let answer = pending.request_trace.operation.without_answer();
            self.note(id, Hop::GaveUp);
            self.finish_request(id, answer);
            return;
        }
        if !pending.pausing {
            let (client, attempt) = (pending.request_trace.client, pending.attempt);
            self.note(id, Hop::TimedOut { attempt });
            self.clients.believed_leader.remove(&client);
            (0..self.nodes_to_advance(id, attempt)).for_each(|_| self.turn_to_next(id));
        }
        self.attempt(id);
    }

    /// Targets the node with the next id, unless the request is pinned.
    fn turn_to_next(&mut self, id: RequestId) {
        let Some(pending) = self.clients.pending.get_mut(&id) else {
            return;
        };
        if pending.pinned {
            return;
        }
        let after = (std::ops::Bound::Excluded(pending.target), std::ops::Bound::Unbounded);
        let next = self.servers.range(after).next().or_else(|| self.servers.iter().next());
        pending.target = next.map_or(pending.target, |(id, _)| *id);
    }

    fn finish_request(&mut self, id: RequestId, answer: Answer) {
        let Some((request_trace, wrote)) = self.clients.finish(self.now, id, answer.clone()) else {
            return;
        };
        let operation = &request_trace.operation;
        if let (Operation::Change(Change::Remove(node)), Answer::Changed) = (operation, &answer) {
            self.retire(*node);
        }
        if !self.is_quiet {
            let (client, operation) = (request_trace.client, operation.clone());
            self.report(FactKind::Answered { id, client, operation, answer: answer.clone() });
            self.finished.push(request_trace);
        }
        self.calls.push(CallEvent::Ended { id, answer, wrote });
    }

    /// Records and reports a hop of a user's request. Workload requests are not traced.
    pub(in crate::cluster) fn note(&mut self, id: RequestId, hop: Hop) {
        if self.is_quiet {
            return;
        }
        let Some(pending) = self.clients.pending.get_mut(&id) else {
            return;
        };
        let RequestTrace { client, ref operation, ref mut hops, .. } = pending.request_trace;
        // A postponed request gets the same reason at each retry; report it once.
        let is_known = matches!(hop, Hop::Postponed { .. } | Hop::AwaitsLearner { .. })
            && hops.iter().any(|(_, known)| *known == hop);
        if client.is_by_hand() && !is_known {
            hops.push((self.now, hop));
            let operation = operation.clone();
            self.report(FactKind::Request { id, client, operation, hop });
        }
    }

    /// A client of the workload takes its turn.
    pub(in crate::cluster) fn take_turn(&mut self, client: ClientId) {
        let Some(workload) = self.workload else {
            return;
        };
        self.queue.push(self.now + workload.every, Event::Turn(client, self.queue.workloads));
        if self.clients.is_busy(client) {
            return;
        }
        if let Ok(operation) = workload.operation(&mut self.workload_rng, self.events) {
            self.begin_request(client, operation, None);
        }
    }
}
