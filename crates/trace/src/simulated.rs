//! Converts a simulated run of processes or of a module to a trace, which the page can open without
//! the program.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_playground::TRACE_SECTION;
use kvorum_raft::store::{ClientId, Outcome};
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::recording::replay::step_to_instant;
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Answer, Body, CallEvent, Endpoint, Fact, FactKind, Fault, Flight, Loss, MessageId,
};
use kvorum_sim::program::ProgramValue;
use kvorum_sim::program::module::{self, Rpc};
use serde_json::Value;

use crate::dialect::{Dialect, Interpreter};
use crate::format::{
    Fate, Mail, System, SystemInfo, TraceAnswer, TraceEvent, TraceEventKind, write,
};

/// A saved run contains its trace only up to this size, which is several minutes of a lab.
const MAX_EMBEDDED_BYTES: usize = 16 << 20;

/// The prefix of each line of a trace in a saved run. It makes the line a comment.
const COMMENT: &str = "#+ ";

/// The program of a run that is traced.
pub struct TracedProgram {
    pub title: String,
    pub dialect: Dialect,
    /// The JSON of one of its messages.
    pub body: fn(&ProgramValue) -> Option<Value>,
    pub max_bytes: usize,
}

/// Appends the trace of a module's run to the text of its file, so that the file opens without the
/// module.
pub fn with_trace(file: String, recording: &Recording, behavior: Behavior, end: Instant) -> String {
    let (title, dialect) = ("A program in Go".to_owned(), Dialect::default());
    let program =
        TracedProgram { title, dialect, body: body_of_module, max_bytes: MAX_EMBEDDED_BYTES };
    let trace = trace(program, recording, behavior, end);
    trace.lines().fold(file + &TRACE_SECTION[1..], |file, line| file + COMMENT + line + "\n")
}

/// The trace that [`with_trace`] has appended to a file.
pub fn embedded_trace(file: &str) -> Option<String> {
    let (_, section) = file.split_once(TRACE_SECTION.trim_end())?;
    let lines = section.lines().filter_map(|line| line.strip_prefix(COMMENT));
    Some(lines.flat_map(|line| [line, "\n"]).collect())
}

/// A reply names its request. If it says yes, it is about the term of its request, whatever term it
/// has.
fn body_of_module(message: &ProgramValue) -> Option<Value> {
    let mut body = Some(json(message)).filter(Value::is_object)?;
    match module::rpc_of(message) {
        Some(Rpc::Call(id)) => body["msg_id"] = id.into(),
        Some(Rpc::Reply(id)) => body["in_reply_to"] = id.into(),
        None => {}
    }
    let asked = body.as_object_mut()?.remove("requestTerm");
    if let Some(term) = asked.filter(|_| body["voteGranted"] == true || body["success"] == true) {
        body["term"] = term;
    }
    Some(body)
}

fn json(value: &ProgramValue) -> Value {
    match value {
        ProgramValue::Bool(is) => Value::from(*is),
        ProgramValue::Number(number) if number.fract() == 0.0 => Value::from(*number as i64),
        ProgramValue::Number(number) => Value::from(*number),
        ProgramValue::Text(text) => Value::from(&**text),
        ProgramValue::List(items) => items.iter().map(json).collect(),
        ProgramValue::Record(_) => {
            value.visible_fields().iter().map(|(name, value)| (&**name, json(value))).collect()
        }
        ProgramValue::Null | ProgramValue::Map(_) | ProgramValue::Set(_) => Value::Null,
    }
}

/// Plays a run of a program up to `end`, and returns its trace.
pub fn trace(
    program: TracedProgram,
    recording: &Recording,
    behavior: Behavior,
    end: Instant,
) -> String {
    let TracedProgram { title, dialect, body, max_bytes } = program;
    let mut tracer = Tracer {
        run: Run::with_behavior(recording.cluster_config, behavior),
        interpreter: Interpreter::new(dialect),
        body,
        max_bytes,
        flights: BTreeSet::new(),
        sent: 0,
        violations: 0,
        text: String::new(),
    };
    let engine = format!("{title} in simulated time");
    let about = SystemInfo { engine, system: System::Program, ..SystemInfo::default() };
    tracer.record(TraceEventKind::Begun(about));
    let voters: Vec<u32> = (1..=recording.cluster_config.nodes).collect();
    tracer.record(TraceEventKind::Members { voters: voters.clone(), learners: Vec::new() });
    for node in voters {
        tracer.record(TraceEventKind::Started { node });
    }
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
    body: fn(&ProgramValue) -> Option<Value>,
    max_bytes: usize,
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
        while self.text.len() < self.max_bytes && step_to_instant(&mut self.run, when) {
            self.look();
        }
    }

    fn act(&mut self, action: &Action) {
        if self.text.len() >= self.max_bytes || self.run.apply(action).is_err() {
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
        for what in facts.into_iter().filter_map(|fact| trace_event(fact.what)) {
            self.record(what);
        }
        for flight in new.into_values() {
            self.sent(flight);
        }
        // Record violations explicitly: the simulation's judges also see the nodes' memories, so
        // the messages alone may not show them.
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
                let is_it = |flight: &&Flight| match &flight.body {
                    Body::Request(request) => request.id == id,
                    _ => false,
                };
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
                let answer = observed_answer(&answer);
                self.record(TraceEventKind::Answered { request: id.0, answer });
            }
        }
    }

    fn sent(&mut self, flight: Flight) {
        let arrives_at = flight.arrives_at;
        match (&flight.body, flight.from, flight.to) {
            (Body::Program(message), Endpoint::Node(NodeId(from)), Endpoint::Node(NodeId(to))) => {
                let body = (self.body)(message).unwrap_or_default();
                let message = self.interpreter.understand(from, to, &body);
                let mail = Mail { id: flight.id.0, from, to, arrives_at, message };
                self.record(TraceEventKind::Sent(mail));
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
        FactKind::Said { node, words, .. } | FactKind::Printed { node, words, .. } => {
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
            let said = "its disk has refused a write".into();
            return Some(TraceEventKind::Ended { node: node.0, said });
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
