//! Traces the consequences of a replayed event by passing each fact that the simulator reported to
//! the part of the replay that handles it.

use std::rc::Rc;

use kvorum_raft::{NodeId, Note};
use kvorum_sim::cluster::{
    Body, Endpoint, FactKind, Flight, Machine, MessageId, ServerEvent, TouchedNodes,
};

use super::elections::{trace_adopted_term, trace_fsync};
use super::event::{ReplayEvent, Trigger};
use super::graph::CauseRef;
use super::messages::raft_message_causes;
use super::node_causes::{MessageCauses, NodeCauses};
use super::notes::NoteTracer;
use super::past::{AppliedEntry, AppliedRequest};
use super::programs::StepTracer;
use super::replay::CausalReplay;
use super::replication::{trace_applied_entry, trace_raft_response};
use super::violations::ViolationTracer;

impl CausalReplay {
    /// Traces everything that happened during an event or action that the simulator just ran.
    ///
    /// `sent_before` is the number of messages that had been sent before the event. If the event is
    /// an action that duplicated a message, `duplicated_message` is the original.
    pub(super) fn trace_consequences(
        &mut self,
        event: &mut ReplayEvent,
        touched: TouchedNodes,
        sent_before: u64,
        duplicated_message: Option<MessageId>,
    ) {
        // The order matters, because each step looks up causes that the earlier ones recorded.
        self.requests.track_new_requests(self.run.cluster().calls(), event.position);
        self.trace_trigger(event);

        let facts: Vec<_> = self.run.cluster_mut().take_facts().collect();
        for fact in facts {
            if let Some(traced) = self.trace_fact(event, fact.what) {
                event.last_fact = Some(traced);
            }
        }

        self.trace_program_steps(event);
        self.refresh_nodes(event, touched);
        self.trace_machine_events(event);
        self.trace_new_messages(event, sent_before, duplicated_message);
        self.trace_new_violations(event);

        // We don't need the simulator's list of finished requests, so keep it from growing.
        self.run.cluster_mut().take_finished();
    }

    /// Traces the fsync or the Raft response that triggered an event. The simulator doesn't report
    /// these as facts, but they can be the causes of the facts that it does report.
    fn trace_trigger(&mut self, event: &ReplayEvent) {
        match &event.trigger {
            Trigger::Fsync(id) => {
                if let Some(machine) = self.run.cluster().machine(*id)
                    && let Some(node_causes) = self.nodes.get_mut(id)
                {
                    trace_fsync(event, machine, node_causes);
                }
            }
            Trigger::Message { to: Endpoint::Node(receiver), body, is_queued: false, .. } => {
                if let Body::Raft(envelope) = body
                    && let Some(node_causes) = self.nodes.get_mut(receiver)
                {
                    trace_raft_response(event, envelope, *receiver, node_causes);
                }
            }
            _ => {}
        }
    }

    /// Adds a fact to the causal graph and updates the causes that it affects. Returns `None` if
    /// the fact isn't recorded here.
    fn trace_fact(&mut self, event: &mut ReplayEvent, fact: FactKind) -> Option<CauseRef> {
        match fact {
            FactKind::Server(node, note) => Some(self.trace_note(event, node, &note)),
            FactKind::Fault(fault) => {
                let cluster = self.run.cluster();
                let placeholder = self.placeholder.as_ref();
                Some(self.faults.trace_fault(event, &fault, cluster, &mut self.nodes, placeholder))
            }
            FactKind::Switched(rule, on) => Some(self.faults.trace_rule_switch(event, rule, on)),
            FactKind::Started(node) => {
                let start = event.record_fact(fact, event.trigger_causes());
                self.nodes.insert(node, NodeCauses::new(&start));
                Some(start)
            }
            FactKind::SwitchedOff(_) => Some(event.record_fact(fact, event.trigger_causes())),
            FactKind::Handled { .. } => self.trace_message_action(event, fact),
            FactKind::Answered { .. } => {
                self.requests.trace_outcome(event, fact, self.run.cluster().calls())
            }

            // `trace_program_steps` records these along with the steps that caused them.
            FactKind::Shifted(..) | FactKind::Failed(..) => None,
            // These either can't be causes or are recorded when their message is sent.
            FactKind::Said { .. }
            | FactKind::Printed { .. }
            | FactKind::Lost { .. }
            | FactKind::Request { .. }
            | FactKind::Actor(_)
            | FactKind::Blocked(_) => None,
        }
    }

    /// Traces a user's action on a message in flight. The action becomes a link in the chain
    /// between sending the message and whatever the message goes on to cause.
    fn trace_message_action(&mut self, event: &ReplayEvent, fact: FactKind) -> Option<CauseRef> {
        let Trigger::Action { message: Some(id), .. } = event.trigger else { return None };

        let sending = self.in_flight.get(&id).and_then(|message| message.sending.clone());
        let action = event.record_fact(fact, Vec::from_iter(sending));
        if let Some(message) = self.in_flight.get_mut(&id) {
            message.sending = Some(Rc::clone(&action));
        }
        Some(action)
    }

    /// Traces a note, which is the built-in Raft's report of something that node `id` did.
    fn trace_note(&mut self, event: &mut ReplayEvent, id: NodeId, note: &Note) -> CauseRef {
        // A snapshot includes the entries that were applied earlier in this event, so their keys
        // need causes before we copy them.
        if matches!(note, Note::TookSnapshot { .. }) {
            self.trace_machine_events(event);
        }

        let tracer = NoteTracer {
            event,
            id,
            note,
            machine: self.run.cluster().machine(id),
            node_causes: self.nodes.get_mut(&id),
            past: &mut self.past,
            switched_rules: &self.faults.switched_rules,
            placeholder: self.placeholder.as_ref(),
        };
        let traced = tracer.trace();

        if matches!(note, Note::Persisted { .. }) {
            event.log_fsync = Some(Rc::clone(&traced));
        }
        traced
    }

    /// Traces the steps that custom programs took during this event.
    fn trace_program_steps(&mut self, event: &ReplayEvent) {
        let cluster = self.run.cluster();
        for step in cluster.program_steps() {
            let Some(node_causes) = self.nodes.get_mut(&step.node()) else { continue };
            let memory = cluster.machine(step.node()).and_then(Machine::memory);

            let tracer = StepTracer {
                event,
                step,
                node_causes,
                past: &mut self.past,
                requests: &self.requests,
            };
            tracer.trace(&memory.cloned().unwrap_or_default());
        }
    }

    /// Catches up with the changes that the simulator doesn't report as facts, which are removed
    /// nodes, compacted entries, and terms that were adopted from a message.
    fn refresh_nodes(&mut self, event: &ReplayEvent, touched: TouchedNodes) {
        let touched_ids: Vec<NodeId> = match touched {
            TouchedNodes::Nobody => Vec::new(),
            TouchedNodes::Machine(id) => vec![id],
            TouchedNodes::Anybody => self.nodes.keys().copied().collect(),
        };

        for id in touched_ids {
            let Some(machine) = self.run.cluster().machine(id) else {
                self.nodes.remove(&id);
                continue;
            };
            if let Some(node_causes) = self.nodes.get_mut(&id) {
                node_causes.prune_compacted(machine);
                trace_adopted_term(event, machine, node_causes);
            }
        }
    }

    /// Traces the entries that nodes applied and the requests that they rejected during this event.
    /// It's safe to call this more than once, because it skips what it has already traced.
    fn trace_machine_events(&mut self, event: &mut ReplayEvent) {
        let untraced = &self.run.cluster().machine_events()[event.traced_machine_events..];
        event.traced_machine_events += untraced.len();

        for machine_event in untraced {
            match *machine_event {
                ServerEvent::Applied { by: node, index, request } => {
                    let Some(node_causes) = self.nodes.get_mut(&node) else { continue };
                    let Some(machine) = self.run.cluster().machine(node) else { continue };
                    let request = request.map(|(session, seq, was_executed)| AppliedRequest {
                        client: session.client,
                        seq,
                        was_executed,
                    });

                    let cause = trace_applied_entry(event, machine, node_causes, index, request);
                    event.applied_entries.push(Rc::clone(&cause));
                    self.past.record_applied(index, AppliedEntry { node, request, cause });
                }
                ServerEvent::Refused { by: leader, term, id } => {
                    self.requests.trace_rejection(event, leader, term, id)
                }
                ServerEvent::Accepted { .. }
                | ServerEvent::Executed(_)
                | ServerEvent::Voted { .. } => {}
            }
        }
    }

    /// Stores the causes of each message that was sent during this event, for use when it arrives.
    /// Messages are numbered consecutively, so the new ones have IDs above `sent_before`. A copy of
    /// `duplicated_message` has the same causes as the original.
    fn trace_new_messages(
        &mut self,
        event: &ReplayEvent,
        sent_before: u64,
        duplicated_message: Option<MessageId>,
    ) {
        let network = self.run.cluster().network();
        if network.sent() == sent_before {
            return;
        }

        let mut new_flights: Vec<Flight> =
            network.flights().filter(|flight| flight.id.0 > sent_before).cloned().collect();
        new_flights.sort_unstable_by_key(|flight| flight.id);

        for flight in new_flights {
            let id = flight.id;
            let original = duplicated_message.and_then(|original| self.in_flight.get(&original));
            let causes = match original {
                Some(causes) => causes.clone(),
                None => self.trace_sent_message(event, flight).unwrap_or_default(),
            };
            self.in_flight.insert(id, causes);
        }
    }

    /// Works out the causes of a message that was just sent, or returns `None` if they're unknown.
    fn trace_sent_message(&mut self, event: &ReplayEvent, flight: Flight) -> Option<MessageCauses> {
        let Flight { from, to, body, .. } = flight;
        match body {
            Body::Raft(envelope) => {
                let sender = self.nodes.get(&envelope.from)?;
                Some(raft_message_causes(event, sender, &envelope))
            }
            Body::Program(message) => {
                let sender = self.nodes.get(&from.node()?)?;
                sender.program.message_causes(to.node()?, &message)
            }
            Body::Request(request) => {
                let actor_name = self.run.cluster().actor_name(request.client).cloned();
                let sending = self.requests.trace_attempt(
                    event,
                    request.id,
                    (request.client, actor_name),
                    request.attempt,
                    to.node()?,
                );
                Some(MessageCauses { sending, ..MessageCauses::default() })
            }
            Body::Answer(response) => {
                let sending = self.requests.trace_response(event, &mut self.nodes, from, response);
                Some(MessageCauses { sending, ..MessageCauses::default() })
            }
        }
    }

    /// Traces the violations that the checkers have found since the last event.
    fn trace_new_violations(&mut self, event: &ReplayEvent) {
        for &(_, violation) in self.run.violations().iter().skip(self.violations.len()) {
            let traced = self.violation_tracer().trace(event, violation);
            self.violations.push(traced);
        }
    }

    pub(super) fn violation_tracer(&self) -> ViolationTracer<'_> {
        let Self { run, beginning, nodes, past, requests, faults, .. } = self;
        ViolationTracer { cluster: run.cluster(), beginning, nodes, past, requests, faults }
    }
}
