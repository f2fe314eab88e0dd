//! Collects the consequences of an event: passes each of the cluster's facts to the part of the
//! replay that it concerns.

use std::rc::Rc;

use kvorum_raft::{NodeId, Note};
use kvorum_sim::cluster::{
    Body, Endpoint, FactKind, Flight, MessageId, Server, ServerEvent, TouchedNodes,
};

use super::elections::{look_at_fsync, look_at_term};
use super::event::{Event, Trigger};
use super::graph::CauseRef;
use super::messages::causes_of_envelope;
use super::node_causes::{NodeCauses, SentMessageCauses};
use super::notes::NoteTracer;
use super::past::AppliedEntry;
use super::programs::StepTracer;
use super::replay::CausalReplay;
use super::replication::{add_execution, look_at_acknowledgment};
use super::violations::ViolationTracer;

impl CausalReplay {
    /// Collects the consequences of an event or an action. The messages that it has sent have ids
    /// greater than `sent`; `copied` is the message that an action duplicated.
    pub(super) fn look(
        &mut self,
        event: &mut Event,
        touched: TouchedNodes,
        sent: u64,
        copied: Option<MessageId>,
    ) {
        self.requests.add_calls(self.run.cluster().calls(), event.position);
        self.look_at_trigger(event);
        let facts: Vec<_> = self.run.cluster_mut().take_facts().collect();
        for fact in facts {
            self.add_fact(event, fact.what);
        }
        self.look_at_programs(event);
        let touched: Vec<NodeId> = match touched {
            TouchedNodes::Nobody => Vec::new(),
            TouchedNodes::Server(node) => vec![node],
            TouchedNodes::Anybody => self.servers.keys().copied().collect(),
        };
        for id in touched {
            let Some(server) = self.run.cluster().server(id) else {
                self.servers.remove(&id);
                continue;
            };
            if let Some(notes) = self.servers.get_mut(&id) {
                notes.prune(server);
                look_at_term(event, server, notes);
            }
        }
        self.look_at_server_events(event);
        self.look_at_messages(event, sent, copied);
        self.run.cluster_mut().take_finished();
        while let Some((_, violation)) = self.run.violations().get(self.broken.len()).copied() {
            self.broken.push(self.violation_tracer().trace(event, violation));
        }
    }

    fn look_at_trigger(&mut self, event: &Event) {
        if let Trigger::Fsync(id) = &event.trigger
            && let Some(server) = self.run.cluster().server(*id)
            && let Some(notes) = self.servers.get_mut(id)
        {
            look_at_fsync(event, server, notes);
        }
        if let Trigger::Mail { to: Endpoint::Node(by), body, waits: false, .. } = &event.trigger
            && let (Body::Raft(envelope), Some(notes)) = (body, self.servers.get_mut(by))
        {
            look_at_acknowledgment(event, envelope, *by, notes);
        }
    }

    fn add_fact(&mut self, event: &mut Event, fact: FactKind) {
        let why = match fact {
            FactKind::Server(node, note) => self.add_note(event, node, &note),
            FactKind::Fault(fault) => {
                let (cluster, earlier) = (self.run.cluster(), self.earlier.as_ref());
                self.faults.add_fault(event, &fault, cluster, &mut self.servers, earlier)
            }
            FactKind::Switched(rule, on) => self.faults.add_switch(event, rule, on),
            FactKind::Started(node) => {
                let why = event.record_fact(fact, event.causes());
                self.servers.insert(node, NodeCauses::new(&why));
                why
            }
            FactKind::Handled { .. } => {
                let Trigger::Action { message: Some(id), .. } = event.trigger else { return };
                let before = self.sent_messages.get(&id).and_then(|sent| sent.main.clone());
                let why = event.record_fact(fact, Vec::from_iter(before));
                self.sent_messages.entry(id).and_modify(|sent| sent.main = Some(Rc::clone(&why)));
                why
            }
            FactKind::Answered { id, ref operation, ref answer, .. } => {
                let request = (id, operation.clone(), answer.clone());
                self.requests.add_answer(event, fact, request, self.run.cluster().calls())
            }
            FactKind::SwitchedOff(_) => event.record_fact(fact, event.causes()),
            // `look_at_programs` adds these with their steps.
            FactKind::Shifted(..) | FactKind::Failed(..) => return,
            FactKind::Said { .. }
            | FactKind::Printed { .. }
            | FactKind::Lost { .. }
            | FactKind::Request { .. }
            | FactKind::Blocked(_) => return,
        };
        event.last = Some(why);
    }

    fn add_note(&mut self, event: &mut Event, id: NodeId, note: &Note) -> CauseRef {
        // A snapshot contains the entries that were executed before it.
        if matches!(note, Note::TookSnapshot { .. }) {
            self.look_at_server_events(event);
        }
        let tracer = NoteTracer {
            event,
            id,
            note,
            server: self.run.cluster().server(id),
            state: self.servers.get_mut(&id),
            past: &mut self.past,
            rules: &self.faults.rules,
            earlier: self.earlier.as_ref(),
        };
        let why = tracer.trace();
        if matches!(note, Note::Persisted { .. }) {
            event.persisted = Some(Rc::clone(&why));
        }
        why
    }

    /// Adds the steps that programs made in this event.
    fn look_at_programs(&mut self, event: &Event) {
        let cluster = self.run.cluster();
        for step in cluster.program_steps() {
            let Some(state) = self.servers.get_mut(&step.node()) else { continue };
            let memory = cluster.server(step.node()).and_then(Server::memory);
            let (past, requests) = (&mut self.past, &self.requests);
            let tracer = StepTracer { event, step, state, past, requests };
            tracer.trace(&memory.cloned().unwrap_or_default());
        }
    }

    /// Adds the entries that were applied and the requests that were refused since the last call.
    fn look_at_server_events(&mut self, event: &mut Event) {
        let server_events = &self.run.cluster().server_events()[event.server_events..];
        event.server_events += server_events.len();
        for server_event in server_events {
            match *server_event {
                ServerEvent::Applied { by, index, request } => {
                    let Some(notes) = self.servers.get_mut(&by) else { continue };
                    let why = add_execution(event, (by, notes), index, request);
                    event.executed.push(Rc::clone(&why));
                    self.past.add_applied(index, AppliedEntry { by, request, why });
                }
                ServerEvent::Refused { by, term, id } => {
                    self.requests.add_refusal(event, by, term, id)
                }
                ServerEvent::Accepted { .. } | ServerEvent::Voted { .. } => {}
            }
        }
    }

    /// Collects the causes of the messages sent in this event.
    fn look_at_messages(&mut self, event: &Event, sent: u64, copied: Option<MessageId>) {
        let network = self.run.cluster().network();
        if network.sent() == sent {
            return;
        }
        let is_new = |flight: &&Flight| flight.id.0 > sent;
        let mut fresh: Vec<Flight> = network.flights().filter(is_new).cloned().collect();
        fresh.sort_unstable_by_key(|flight| flight.id);
        for Flight { id, from, to, body, .. } in fresh {
            let sent_message = match copied.and_then(|copied| self.sent_messages.get(&copied)) {
                Some(original) => original.clone(),
                None => self.sent_message(event, (from, to), body),
            };
            self.sent_messages.insert(id, sent_message);
        }
    }

    /// The causes of a message that was just sent.
    fn sent_message(
        &mut self,
        event: &Event,
        (from, to): (Endpoint, Endpoint),
        body: Body,
    ) -> SentMessageCauses {
        match body {
            Body::Raft(envelope) => {
                let notes = self.servers.get(&envelope.from);
                notes.map(|notes| causes_of_envelope(event, notes, &envelope)).unwrap_or_default()
            }
            Body::Program(message) => {
                let sent = || self.servers.get(&from.node()?)?.program.sent(to.node()?, &message);
                sent().unwrap_or_default()
            }
            Body::Request(request) => {
                let request = (request.id, request.client, request.attempt);
                let main = to.node().and_then(|to| self.requests.add_sending(event, request, to));
                SentMessageCauses { main, ..SentMessageCauses::default() }
            }
            Body::Answer(answer) => {
                let main = self.requests.cause_of_reply(event, &mut self.servers, from, answer);
                SentMessageCauses { main, ..SentMessageCauses::default() }
            }
        }
    }

    pub(super) fn violation_tracer(&self) -> ViolationTracer<'_> {
        let Self { run, beginning, servers, past, requests, faults, .. } = self;
        ViolationTracer { cluster: run.cluster(), beginning, servers, past, requests, faults }
    }
}
