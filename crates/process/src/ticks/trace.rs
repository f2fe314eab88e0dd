//! Converts a simulated run of processes to a trace, which the page can open without the program.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_raft::store::{ClientId, Outcome};
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::recording::replay::step_to_instant;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Answer, Body, CallEvent, Endpoint, Fact, FactKind, Fault, Flight, Loss, MessageId,
};
use kvorum_trace::trace::{Fate, Mail, System, SystemInfo, TraceAnswer, write};
use kvorum_trace::{Interpreter, TraceEvent, TraceEventKind};

use super::{ProcessEngine, messages};

/// Plays a run of the engine's program up to `end`, and returns its trace.
pub fn trace(
    engine: &ProcessEngine,
    recording: &Recording,
    behavior: Behavior,
    end: Instant,
) -> String {
    let mut tracer = Tracer {
        run: Run::with_behavior(recording.cluster_config, behavior),
        interpreter: Interpreter::new(engine.dialect.clone()),
        flights: BTreeSet::new(),
        sent: 0,
        violations: 0,
        text: String::new(),
    };
    let engine = format!("{} in simulated time", engine.program.title());
    tracer.record(TraceEventKind::Begun(SystemInfo {
        engine,
        system: System::Program,
        ..SystemInfo::default()
    }));
    let voters: Vec<u32> = (1..=recording.cluster_config.nodes).collect();
    tracer.record(TraceEventKind::Members { voters: voters.clone(), learners: Vec::new() });
    voters.into_iter().for_each(|node| tracer.record(TraceEventKind::Started { node }));
    for timed in &recording.actions {
        tracer.pass_to(timed.when);
        tracer.act(&timed.action);
    }
    tracer.pass_to(end);
    tracer.text
}

struct Tracer {
    run: Run,
    interpreter: Interpreter,
    /// The messages in flight between nodes.
    flights: BTreeSet<MessageId>,
    /// The number of the last message that was seen.
    sent: u64,
    /// How many of the run's violations are in the trace.
    violations: usize,
    text: String,
}

impl Tracer {
    fn record(&mut self, what: TraceEventKind) {
        self.text += &write(&TraceEvent { at: self.run.cluster().now(), what });
    }

    fn pass_to(&mut self, when: Instant) {
        while step_to_instant(&mut self.run, when) {
            self.look();
        }
    }

    fn act(&mut self, action: &Action) {
        if self.run.apply(action).is_err() {
            return;
        }
        // Faults are written from their facts, since `chaos` causes them, too.
        let is_setting = matches!(
            action,
            Action::Network(_) | Action::Link { .. } | Action::Timeout(_) | Action::Mail { .. }
        );
        if is_setting {
            self.record(TraceEventKind::Done { action: action.to_string() });
        }
        self.look();
    }

    /// Records the effects of the last event or action.
    fn look(&mut self) {
        let flights = self.run.cluster().network().flights();
        let mut now: BTreeMap<_, _> = flights.map(|flight| (flight.id, flight.clone())).collect();
        let facts: Vec<Fact> = self.run.cluster_mut().take_facts().collect();
        let ended: Vec<_> = self.flights.extract_if(.., |id| !now.contains_key(id)).collect();
        for id in ended {
            self.record(TraceEventKind::Over { id: id.0, fate: fate(&facts) });
        }
        let new = now.split_off(&MessageId(self.sent + 1));
        self.sent = self.run.cluster().network().sent();
        for call in self.run.cluster().calls().to_vec() {
            self.call(call, &new);
        }
        facts
            .into_iter()
            .filter_map(|fact| trace_event(fact.what))
            .for_each(|what| self.record(what));
        new.into_values().for_each(|flight| self.sent(flight));
        // Record violations explicitly: the simulation's judges also see the nodes' memories, so the messages alone may
        // not show them.
        while let Some((_, violation)) = self.run.violations().get(self.violations).copied() {
            self.violations += 1;
            if let Some(step) = self.run.wrong_step().filter(|_| self.violations == 1) {
                let sentence = format!("its first wrong step was at {}: it {}", step.at, step.what);
                self.record(TraceEventKind::Problem { node: step.node.0, sentence });
            }
            let (property, sentence) =
                (violation.property.to_string(), violation.evidence.to_string());
            self.record(TraceEventKind::Violated { property, sentence });
        }
    }

    fn call(&mut self, call: CallEvent, new: &BTreeMap<MessageId, Flight>) {
        match call {
            CallEvent::Began { id, client, operation } => {
                let is_it = |it: &&Flight| matches!(&it.body, Body::Request(it) if it.id == id);
                let Some(&Flight { to: Endpoint::Node(NodeId(to)), arrives_at, .. }) =
                    new.values().find(is_it)
                else {
                    return;
                };
                // The script language has no names for the clients of a workload.
                let client = ClientId::named(client.0).unwrap_or(client);
                let action = Action::Request { client, operation, via: None }.to_string();
                self.record(TraceEventKind::Asked { request: id.0, action, to, arrives_at });
            }
            CallEvent::Ended { id, answer, .. } => {
                self.record(TraceEventKind::Answered {
                    request: id.0,
                    answer: observed_answer(&answer),
                });
            }
        }
    }

    fn sent(&mut self, flight: Flight) {
        let arrives_at = flight.arrives_at;
        match (&flight.body, flight.from, flight.to) {
            (Body::Program(message), Endpoint::Node(NodeId(from)), Endpoint::Node(NodeId(to))) => {
                let body = messages::body(message).unwrap_or_default();
                let message = self.interpreter.understand(from, to, &body);
                self.record(TraceEventKind::Sent(Mail {
                    id: flight.id.0,
                    from,
                    to,
                    arrives_at,
                    message,
                }));
                self.flights.insert(flight.id);
            }
            (Body::Answer(answer), ..) if !answer.is_redirect() && flight.lost.is_none() => {
                self.record(TraceEventKind::Replied { request: answer.id.0, arrives_at });
            }
            _ => {}
        }
    }
}

/// The fate of a message, from the facts of the event that ended its flight.
fn fate(facts: &[Fact]) -> Fate {
    let loss = facts.iter().find_map(|fact| match fact.what {
        FactKind::Lost { loss, .. } => Some(loss),
        _ => None,
    });
    match loss {
        None => Fate::Arrived,
        Some(Loss::Chance | Loss::Dropped) => Fate::Dropped,
        Some(Loss::Cut) => Fate::Cut,
        Some(Loss::Unreachable) => Fate::Unreachable,
    }
}

/// The event of a trace for a fact that the messages don't show.
fn trace_event(what: FactKind) -> Option<TraceEventKind> {
    let fault = match what {
        FactKind::Said { node, words, .. } => {
            return Some(TraceEventKind::Printed { node: node.0, line: words.to_string() });
        }
        FactKind::Failed(node, failure) => {
            return Some(TraceEventKind::Ended { node: node.0, said: failure.to_string() });
        }
        FactKind::Fault(fault) => fault,
        _ => return None,
    };
    let action = match fault {
        Fault::Killed { node, .. } => Action::Kill(node),
        Fault::Wiped(node) => Action::Wipe(node),
        Fault::Relaunched { node, .. } => Action::Restart(node),
        Fault::Paused(node) => Action::Pause(node),
        Fault::Resumed(node) => Action::Resume(node),
        Fault::Partitioned(groups) => Action::Partition(groups),
        Fault::Healed => Action::Heal,
        Fault::Cut(from, to) => Action::Cut { from, to },
        Fault::Mended(from, to) => Action::Mend { from, to },
        Fault::Stopped { node, .. } => {
            return Some(TraceEventKind::Ended {
                node: node.0,
                said: "its disk has refused a write".into(),
            });
        }
        _ => return None,
    };
    Some(TraceEventKind::Done { action: action.to_string() })
}

fn observed_answer(answer: &Answer) -> TraceAnswer {
    match answer {
        Answer::Outcome(Outcome::Written) => TraceAnswer::Written,
        Answer::Outcome(Outcome::Mismatch(found)) => {
            TraceAnswer::Mismatch(found.as_ref().map(ToString::to_string))
        }
        Answer::Value(found) => TraceAnswer::Value(found.as_ref().map(ToString::to_string)),
        Answer::Unread => TraceAnswer::Unread,
        _ => TraceAnswer::Unknown,
    }
}
