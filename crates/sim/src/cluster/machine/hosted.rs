//! Hosts a program on a node, in place of the built-in Raft (`program/mod.rs`).
//!
//! Each save is written as a snapshot that replaces the previous one, so saves can be torn, lost
//! and refused like other writes. Messages and replies after a save are held until it is durable,
//! even those of later steps: otherwise a node could promise something that a crash makes it
//! forget.

mod display;
mod flood;
mod save_encoder;

use std::collections::VecDeque;
use std::sync::Arc;

use kvorum_determinism::digest::Digester;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::sorted::SortedMap;
use kvorum_determinism::time::Time;
use kvorum_program::module::Part;
use kvorum_program::{
    ClientOp, Context, Effect, EffectKind, Event, Failure, ProgramValue, Source, StepOutput,
};
use kvorum_raft::store::{Command, Outcome, Value};
use kvorum_raft::{
    Config, Data, Envelope, Index, Message, NodeId, Position, Snapshot, Term, Ticket, Write,
};

use self::flood::{FloodGuard, count_timers};
use self::save_encoder::Encoder;
use super::program_step::ProgramStep;
use super::raft_fields::{EngineReport, RaftFields};
use super::server::{Requester, Server};
use super::translation::{for_program, for_raft};
use crate::cluster::clients::client::{Call, ClientRequest};
use crate::cluster::{
    Answer, Body, Cluster, Endpoint, FactKind, Flight, Hop, Reply, RequestId, ServerEvent,
};

/// The volatile state of a running program, which a crash destroys.
#[derive(Clone, Debug)]
pub(in crate::cluster) struct ProgramProcess {
    source: Source,
    memory: Option<ProgramValue>,
    display: display::DisplayState,
    /// When each timer runs out, by the machine's own clock.
    timers: SortedMap<Arc<str>, Time>,
    rng: Rng,
    /// The clients that wait for an answer, with their operations.
    askers: SortedMap<RequestId, (Requester, ClientOp)>,
    /// The last write that was submitted, and the last that the disk has.
    saved: Ticket,
    durable: Ticket,
    /// Outgoing messages and replies, each held until its write is durable.
    held: VecDeque<(Ticket, OutgoingEffect)>,
    /// The calls that a lab's node has not answered yet, with their numbers.
    pub(super) open_calls: Vec<(u64, Flight)>,
    encoder: Encoder,
    flood: FloodGuard,
    pub(in crate::cluster) shown: RaftFields,
}

/// An outgoing message or reply, with its translation if it goes to a node that runs the built-in
/// Raft.
#[derive(Clone, Debug)]
struct OutgoingEffect {
    does: EffectKind,
    translated: Option<Envelope>,
}

impl ProgramProcess {
    fn new(source: Source, rng: Rng, is_mixed: bool) -> Self {
        Self {
            source,
            memory: None,
            display: display::DisplayState::default(),
            timers: SortedMap::new(),
            rng,
            askers: SortedMap::new(),
            saved: Ticket::default(),
            durable: Ticket::default(),
            held: VecDeque::new(),
            open_calls: Vec::new(),
            encoder: Encoder::default(),
            flood: FloodGuard::default(),
            shown: RaftFields::new(is_mixed),
        }
    }

    pub(in crate::cluster) fn memory(&self) -> Option<&ProgramValue> {
        self.memory.as_ref()
    }

    /// Makes the earliest timer expire now. Returns whether there is one.
    pub(in crate::cluster) fn hurry_timer(&mut self, now: Time) -> bool {
        let first = self.first_timer().map(|(_, name)| Arc::clone(name));
        first.is_some_and(|name| self.timers.insert(name, now).is_some())
    }

    /// Hashes the state that later steps depend on.
    pub(in crate::cluster) fn add_to(&self, digester: &mut Digester) {
        digester.number(self.source.digest().0);
        if let Some(memory) = &self.memory {
            memory.add_to(digester);
        }
        for (name, at) in &self.timers {
            digester.bytes(name.as_bytes()).number(at.as_micros());
        }
        digester.number(self.saved.0).number(self.durable.0).number(self.held.len() as u64);
        digester.number(self.askers.len() as u64);
    }

    /// When its first timer runs out, by the machine's own clock, and the timer's name.
    pub(in crate::cluster) fn first_timer(&self) -> Option<(Time, &Arc<str>)> {
        self.timers.iter().map(|(name, at)| (*at, name)).min()
    }
}

/// Decodes the program's saved data from the disk.
fn on_disk(server: &Server) -> Option<ProgramValue> {
    let snapshot = server.disk.durable().snapshot.as_ref()?;
    postcard::from_bytes(snapshot.data.as_bytes()).ok()
}

impl Cluster {
    /// Whether programs and the built-in Raft have run side by side. Built-in nodes then take no
    /// snapshots and hold no leases.
    pub fn is_mixed(&self) -> bool {
        self.settings.lapses.has_programs()
    }

    /// Starts the program of a machine with the contents of its disk.
    #[inline(never)]
    pub(in crate::cluster) fn start_program(&mut self, id: NodeId, source: Source, rng: Rng) {
        let hosted = ProgramProcess::new(source, rng, self.is_mixed());
        let Some(server) = self.servers.get_mut(&id) else { return };
        server.hosted = Some(Box::new(hosted));
        let saved = on_disk(server);
        self.step_program(id, Event::Start { saved }, None);
    }

    /// Runs one step of a node's program and carries out its effects; `None` if the node runs no
    /// program. `request` is the built-in Raft's message that the event was translated from.
    fn step_program(
        &mut self,
        id: NodeId,
        event: Event,
        request: Option<&Envelope>,
    ) -> Option<NodeId> {
        let peers = self.servers.keys().copied().filter(|peer| *peer != id).collect();
        let server = self.servers.get_mut(&id)?;
        let now = server.clock.steady(self.env.now);
        let hosted = server.hosted.as_mut()?;
        let context = Context { id, peers, now, seed: hosted.rng.range(0..=u64::MAX) };
        let StepOutput { memory, effects, failed } = match hosted.source.engine() {
            Some(engine) => engine.step(&hosted.source, hosted.memory.as_ref(), &context, &event),
            None => StepOutput::failed("no engine is available to run programs"),
        };
        let before = hosted.shown.clone();
        let mut step = ProgramStep {
            source: hosted.source.clone(),
            context,
            event,
            memory: hosted.memory.clone(),
            after: before.clone(),
            before,
            effects,
            has_timer: false,
            failed,
        };
        step.failed = step.failed.take().or_else(|| count_timers(&step, &hosted.timers));
        // After a pause, a node answers all waiting messages at once. That is no flood.
        if step.failed.is_none()
            && (server.inbox.is_empty() || matches!(step.event, Event::Timer { .. }))
        {
            step.failed = hosted.flood.count(&step, self.clients.next_request);
        }
        if let Some(failure) = step.failed.clone() {
            step.effects.retain(|effect| matches!(effect.does, EffectKind::Log(_)));
            for effect in &step.effects {
                self.carry_out_effect(id, effect.clone(), None);
            }
            self.stop_program(id, located(&step.source, failure));
        } else {
            let layout = &hosted.source.layout().memory;
            let restore = |base| self.committed_log.restore(&step, &memory, base);
            hosted.shown.update(layout, id, &memory, restore);
            if layout.compacts() {
                self.committed_log.note(&hosted.shown);
            }
            if hosted.source.module().is_some() {
                hosted.shown.reported = EngineReport::of(&memory);
            }
            hosted.display.note(&step);
            hosted.memory = Some(memory);
            step.after = hosted.shown.clone();
            self.report_changes(id, &step);
            for effect in &step.effects {
                self.carry_out_effect(id, effect.clone(), request);
            }
            let hosted = self.servers.get(&id).and_then(|server| server.hosted.as_ref());
            step.has_timer = hosted.is_some_and(|hosted| !hosted.timers.is_empty());
        }
        self.program_steps.push(step);
        Some(id)
    }

    /// Ends the process of a failed program, and keeps the failure until the next start.
    fn stop_program(&mut self, id: NodeId, failure: Failure) {
        self.env.report(FactKind::Failed(id, failure.clone()));
        self.end_process(id, false);
        if let Some(server) = self.servers.get_mut(&id) {
            server.failure = Some(failure);
        }
    }

    fn carry_out_effect(&mut self, id: NodeId, effect: Effect, request: Option<&Envelope>) {
        let is_built_in = |to| self.servers.get(to).is_some_and(|server| server.program.is_none());
        let translated = match &effect.does {
            EffectKind::Send { to, message } if is_built_in(to) => {
                for_raft((id, *to), message, request)
            }
            _ => None,
        };
        let Some(server) = self.servers.get_mut(&id) else { return };
        let now = server.clock.steady(self.env.now);
        let Some(hosted) = &mut server.hosted else { return };
        match effect.does {
            EffectKind::SetTimer { name, after } => {
                hosted.timers.insert(name, now + after);
            }
            EffectKind::StopTimer { name } => {
                hosted.timers.remove(&name);
            }
            // The lines of a module count through all of its files, so a bare number would mislead.
            EffectKind::Log(words) if hosted.source.module().is_some() => {
                self.env.report(FactKind::Printed { node: id, words, is_problem: false })
            }
            EffectKind::Log(words) => {
                self.env.report(FactKind::Said { node: id, line: effect.line, words })
            }
            EffectKind::Save(data) => {
                hosted.saved = Ticket(hosted.saved.0 + 1);
                let write = write_of(hosted.saved, hosted.encoder.encode(&data));
                if server.disk.submit(self.env.now, write) {
                    server.schedule_fsync(&mut self.env);
                }
            }
            EffectKind::Send { .. } | EffectKind::Reply { .. } | EffectKind::Redirect { .. } => {
                let outgoing = OutgoingEffect { does: effect.does, translated };
                if hosted.saved > hosted.durable {
                    hosted.held.push_back((hosted.saved, outgoing));
                } else {
                    self.send_outgoing(id, outgoing);
                }
            }
        }
    }

    /// Releases the messages and replies that waited for the writes up to `last`.
    #[inline(never)]
    pub(in crate::cluster) fn on_saved(&mut self, id: NodeId, last: Ticket) -> Option<NodeId> {
        let hosted = self.servers.get_mut(&id)?.hosted.as_mut()?;
        hosted.durable = last;
        let ready = hosted.held.partition_point(|(needs, _)| *needs <= last);
        let ready: Vec<_> = hosted.held.drain(..ready).collect();
        for (_, outgoing) in ready {
            self.send_outgoing(id, outgoing);
        }
        Some(id)
    }

    /// Sends a message or a reply.
    fn send_outgoing(&mut self, id: NodeId, OutgoingEffect { does, translated }: OutgoingEffect) {
        match does {
            EffectKind::Send { to, message } => {
                let source = self.servers.get(&id).and_then(Server::program);
                let vote = source
                    .and_then(|source| source.layout().messages.promised_vote((id, to), &message));
                if let Some((term, candidate)) = vote {
                    self.server_events.push(ServerEvent::Voted { by: id, term, candidate });
                }
                if let Some(server) = self.servers.get_mut(&id) {
                    server.close_call(to, &message);
                }
                let body = translated.map_or(Body::Program(message), Body::Raft);
                self.env.send(Endpoint::Node(id), Endpoint::Node(to), body);
            }
            EffectKind::Reply { id: request, before } => {
                if let Some((asker, operation)) = self.take_requester(id, RequestId(request)) {
                    let reply = Reply::Done(answer_to(operation, before));
                    self.clients.send_reply(id, asker, reply, &mut self.env);
                }
            }
            EffectKind::Redirect { id: request, to } => {
                if let Some((asker, _)) = self.take_requester(id, RequestId(request)) {
                    self.clients.allow_retry(asker.id);
                    self.clients.send_reply(id, asker, Reply::Redirect(to), &mut self.env);
                }
            }
            EffectKind::Save(_)
            | EffectKind::SetTimer { .. }
            | EffectKind::StopTimer { .. }
            | EffectKind::Log(_) => {}
        }
    }

    /// Removes and returns the client that waits for this request.
    fn take_requester(&mut self, id: NodeId, request: RequestId) -> Option<(Requester, ClientOp)> {
        self.servers.get_mut(&id)?.hosted.as_mut()?.askers.remove(&request)
    }

    /// Whether a machine runs a program now.
    pub(in crate::cluster) fn runs_program(&self, id: NodeId) -> bool {
        self.servers.get(&id).is_some_and(|server| server.hosted.is_some())
    }

    /// A program gets a message or a request.
    #[inline(never)]
    pub(in crate::cluster) fn receive_by_program(
        &mut self,
        to: NodeId,
        from: Endpoint,
        body: Body,
    ) -> Option<NodeId> {
        match (body, from) {
            (Body::Program(message), Endpoint::Node(from)) => {
                self.step_program(to, Event::Receive { from, message }, None)
            }
            // Figure 2 has no PreVote. Granting one promises nothing, so the host grants it for the
            // program.
            (Body::Raft(Envelope { from, term, message: Message::PreVote { .. }, .. }), asker) => {
                let message = Message::PreVoteResponse { vote_granted: true };
                let answer = Envelope { from: to, to: from, term, message };
                self.env.send(Endpoint::Node(to), asker, Body::Raft(answer));
                Some(to)
            }
            (Body::Raft(request), _) => {
                let event = Event::Receive { from: request.from, message: for_program(&request)? };
                self.step_program(to, event, Some(&request))
            }
            (Body::Request(request), _) => self.serve_by_program(to, request),
            _ => None,
        }
    }

    fn serve_by_program(&mut self, by: NodeId, request: ClientRequest) -> Option<NodeId> {
        let ClientRequest { id, client, attempt, call } = request;
        let asker = Requester { client, id, attempt };
        self.clients.note(id, Hop::Received { by }, &mut self.env);
        let wanted = match call {
            Call::Write(write) => ClientOp::Write(write.command),
            Call::Read { key, .. } => ClientOp::Read(key),
            Call::Change(_) => {
                self.clients.send_reply(by, asker, Reply::Busy, &mut self.env);
                return Some(by);
            }
        };
        let hosted = self.servers.get_mut(&by)?.hosted.as_mut()?;
        // A program for Maelstrom would execute each copy of a write.
        let is_for_maelstrom =
            hosted.source.module().is_some_and(|module| module.part == Part::LinKv);
        if is_for_maelstrom
            && matches!(wanted, ClientOp::Write(_))
            && !self.clients.deliver_once(id)
        {
            return Some(by);
        }
        hosted.askers.insert(id, (asker, wanted.clone()));
        self.step_program(by, Event::Request { id: id.0, wanted }, None)
    }

    /// Fires the program's earliest timer.
    #[inline(never)]
    pub(in crate::cluster) fn fire_timer(&mut self, id: NodeId) -> Option<NodeId> {
        let hosted = self.servers.get_mut(&id)?.hosted.as_mut()?;
        let name = Arc::clone(hosted.first_timer()?.1);
        hosted.timers.remove(&name);
        self.step_program(id, Event::Timer { name }, None)
    }

    /// Reports the changes in a program's Raft fields as facts.
    fn report_changes(&mut self, id: NodeId, step: &ProgramStep) {
        if !self.env.is_quiet {
            for change in step.shifts() {
                self.env.report(FactKind::Shifted(id, change));
            }
        }
    }
}

/// The answer to an operation on a key that had the value `before`.
fn answer_to(operation: ClientOp, before: Option<Value>) -> Answer {
    let ClientOp::Write(command) = operation else { return Answer::Value(before) };
    Answer::Outcome(match command {
        Command::Set { .. } => Outcome::Written,
        Command::Delete { .. } if before.is_some() => Outcome::Deleted,
        Command::Delete { .. } => Outcome::NotFound,
        Command::Cas { old, .. } if before.as_ref() == Some(&old) => Outcome::Written,
        Command::Cas { .. } => Outcome::Mismatch(before),
    })
}

/// The failure as people read it: in a module, with the name of its file.
fn located(source: &Source, failure: Failure) -> Failure {
    match failure.place.filter(|_| source.module().is_some()) {
        Some((line, _)) => {
            Failure { place: None, why: format!("{}: {}", source.place(line), failure.why).into() }
        }
        None => failure,
    }
}

/// Wraps a program's saved data in a disk write.
fn write_of(ticket: Ticket, bytes: Vec<u8>) -> Write {
    let last = Position { index: Index::after(Index::new(ticket.0)), term: Term::default() };
    Write {
        ticket,
        current_term: Term::default(),
        voted_for: None,
        snapshot: Some(Snapshot::new(last, Config::default(), Data::new(bytes))),
        base: None,
        first: Index::FIRST,
        entries: Vec::new(),
    }
}
