//! Converts a simulated run of a program to a trace, so that the app can open the run without
//! having the program.
//!
//! We replay the run one step at a time. After each step, we write down what an outside observer
//! would have seen, such as the messages that were sent or delivered and the faults that occurred.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_playground::TRACE_SECTION;
use kvorum_raft::store::{ClientId, Outcome};
use kvorum_raft::{NodeId, SimulationVersion};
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
    Fate, SentMessage, System, SystemInfo, TraceAnswer, TraceEvent, TraceEventKind, write,
};

/// A saved run's trace stops at about this size, which is enough for several minutes of a lab.
const MAX_EMBEDDED_BYTES: usize = 16 << 20;

/// In a saved run, each line of the trace starts with this prefix, which makes it a comment.
const COMMENT_PREFIX: &str = "#+ ";

/// The program whose run is being converted to a trace.
pub struct TracedProgram {
    pub title: String,
    pub dialect: Dialect,
    /// Converts one of the program's messages to JSON.
    pub message_to_json: fn(&ProgramValue) -> Option<Value>,
    /// The trace stops once it reaches this size.
    pub max_bytes: usize,
}

/// Appends the trace of a Go module's run to the saved run in `file`, so that the file can be
/// opened without the module.
pub fn with_trace(
    file: String,
    recording: &Recording,
    simulation_version: SimulationVersion,
    end: Instant,
) -> String {
    let program = TracedProgram {
        title: "A program in Go".to_owned(),
        dialect: Dialect::default(),
        message_to_json: module_message_to_json,
        max_bytes: MAX_EMBEDDED_BYTES,
    };
    let trace = trace(program, recording, simulation_version, end);

    // The file already ends with the newline that `TRACE_SECTION` starts with.
    let mut file = file + &TRACE_SECTION[1..];
    for line in trace.lines() {
        file.push_str(COMMENT_PREFIX);
        file.push_str(line);
        file.push('\n');
    }
    file
}

/// Extracts the trace that [`with_trace`] appended to a saved run, if there is one.
pub fn embedded_trace(file: &str) -> Option<String> {
    let (_, section) = file.split_once(TRACE_SECTION.trim_end())?;
    let lines = section.lines().filter_map(|line| line.strip_prefix(COMMENT_PREFIX));
    Some(lines.flat_map(|line| [line, "\n"]).collect())
}

/// Converts a Go module's message to the JSON that the interpreter reads, with IDs that link each
/// response to its request. Returns `None` if the message isn't an object.
fn module_message_to_json(message: &ProgramValue) -> Option<Value> {
    let mut body = to_json(message);
    if !body.is_object() {
        return None;
    }
    match module::rpc_of(message) {
        Some(Rpc::Call(id)) => body["msg_id"] = id.into(),
        Some(Rpc::Reply(id)) => body["in_reply_to"] = id.into(),
        None => {}
    }

    // Many handlers respond with the term that they had before the request, or with none at all.
    // A positive response is always about the request's term, so use that instead.
    let request_term = body.as_object_mut()?.remove("requestTerm");
    let is_positive = body["voteGranted"] == true || body["success"] == true;
    if is_positive && let Some(term) = request_term {
        body["term"] = term;
    }
    Some(body)
}

/// Converts a program's value to JSON. Whole numbers become integers, and maps and sets become
/// `null`.
fn to_json(value: &ProgramValue) -> Value {
    match value {
        ProgramValue::Bool(flag) => Value::from(*flag),
        ProgramValue::Number(number) if number.fract() == 0.0 => Value::from(*number as i64),
        ProgramValue::Number(number) => Value::from(*number),
        ProgramValue::Text(text) => Value::from(&**text),
        ProgramValue::List(items) => items.iter().map(to_json).collect(),
        ProgramValue::Record(_) => {
            value.visible_fields().iter().map(|(name, value)| (&**name, to_json(value))).collect()
        }
        ProgramValue::Null | ProgramValue::Map(_) | ProgramValue::Set(_) => Value::Null,
    }
}

/// Replays a program's run up to `end`, and returns the text of its trace.
pub fn trace(
    program: TracedProgram,
    recording: &Recording,
    simulation_version: SimulationVersion,
    end: Instant,
) -> String {
    let TracedProgram { title, dialect, message_to_json, max_bytes } = program;
    let mut tracer = Tracer {
        run: Run::with_simulation_version(recording.cluster_config, simulation_version),
        interpreter: Interpreter::new(dialect),
        message_to_json,
        max_bytes,
        flights: BTreeSet::new(),
        last_message_id: 0,
        recorded_violations: 0,
        text: String::new(),
    };

    let engine = format!("{title} in simulated time");
    let info = SystemInfo { engine, system: System::Program, ..SystemInfo::default() };
    tracer.record(TraceEventKind::Begun(info));
    let voters: Vec<u32> = (1..=recording.cluster_config.nodes).collect();
    tracer.record(TraceEventKind::Members { voters: voters.clone(), learners: Vec::new() });
    for node in voters {
        tracer.record(TraceEventKind::Started { node });
    }

    for timed in &recording.actions {
        tracer.run_until(timed.when);
        tracer.act(&timed.action);
    }
    tracer.run_until(end);
    tracer.text
}

/// Replays a run and writes its trace along the way.
struct Tracer {
    run: Run,
    interpreter: Interpreter,
    message_to_json: fn(&ProgramValue) -> Option<Value>,
    max_bytes: usize,
    flights: BTreeSet<MessageId>,
    /// The ID of the last message that had been sent as of the previous step.
    last_message_id: u64,
    /// How many of the run's violations are in the trace.
    recorded_violations: usize,
    text: String,
}

impl Tracer {
    fn record(&mut self, what: TraceEventKind) {
        self.text += &write(&TraceEvent { at: self.run.cluster().now(), what });
    }

    /// Runs and records the simulation until `when`, or until the trace is full.
    fn run_until(&mut self, when: Instant) {
        while self.text.len() < self.max_bytes && step_to_instant(&mut self.run, when) {
            self.record_step();
        }
    }

    /// Applies a recorded action and records its effects, unless the trace is already full.
    fn act(&mut self, action: &Action) {
        if self.text.len() >= self.max_bytes || self.run.apply(action).is_err() {
            return;
        }

        // Faults aren't listed here. `chaos` can cause them too, so they're recorded from facts.
        let needs_own_event = matches!(
            action,
            Action::Network(_)
                | Action::Link { .. }
                | Action::Timeout(_)
                | Action::Message { .. }
                | Action::Hold(_)
        );
        if needs_own_event {
            self.record(TraceEventKind::Done { action: action.to_string() });
        }
        self.record_step();
    }

    /// Records everything that the latest simulation step or action caused.
    fn record_step(&mut self) {
        let flights = self.run.cluster().network().flights();
        let mut in_flight: BTreeMap<_, _> =
            flights.map(|flight| (flight.id, flight.clone())).collect();
        let facts: Vec<Fact> = self.run.cluster_mut().take_facts().collect();

        // A message that's no longer in flight has either arrived or been lost.
        let ended: Vec<_> = self.flights.extract_if(.., |id| !in_flight.contains_key(id)).collect();
        for id in ended {
            self.record(TraceEventKind::Over { id: id.0, fate: message_fate(&facts) });
        }

        // Message IDs increase, so the new messages are those after the last one that we saw.
        let new_flights = in_flight.split_off(&MessageId(self.last_message_id + 1));
        self.last_message_id = self.run.cluster().network().sent();

        for call in self.run.cluster().calls().to_vec() {
            self.record_call(call, &new_flights);
        }
        for event in facts.into_iter().filter_map(|fact| event_for_fact(fact.what)) {
            self.record(event);
        }
        for flight in new_flights.into_values() {
            self.record_sent(flight);
        }
        self.record_new_violations();
    }

    /// Records the violations that were found since the last step. The simulation's checkers can
    /// see the nodes' memory, so a reader of the trace may not find them from the messages alone.
    fn record_new_violations(&mut self) {
        while let Some((_, violation)) =
            self.run.violations().get(self.recorded_violations).copied()
        {
            let is_first = self.recorded_violations == 0;
            self.recorded_violations += 1;

            if is_first && let Some(step) = self.run.wrong_step() {
                let sentence =
                    format!("its first wrong step was at {}: it {}", step.at, step.misstep);
                self.record(TraceEventKind::Problem { node: step.node.0, sentence });
            }

            let property = violation.property.to_string();
            let sentence = violation.evidence.to_string();
            self.record(TraceEventKind::Violated { property, sentence });
        }
    }

    /// Records that a client's operation began or ended. To find out where a new request is going
    /// and when it will arrive, this looks for its message among `new_flights`.
    fn record_call(&mut self, call: CallEvent, new_flights: &BTreeMap<MessageId, Flight>) {
        match call {
            CallEvent::Began { id, client, operation } => {
                let carries_request = |flight: &&Flight| match &flight.body {
                    Body::Request(request) => request.id == id,
                    _ => false,
                };
                let Some(&Flight { to: Endpoint::Node(NodeId(to)), arrives_at, .. }) =
                    new_flights.values().find(carries_request)
                else {
                    return;
                };

                // The script language has no names for the clients of a workload.
                let client = ClientId::named(client.0).unwrap_or(client);
                let action = Action::Request { client, operation, via: None }.to_string();
                self.record(TraceEventKind::Asked { request: id.0, action, to, arrives_at });
            }
            CallEvent::Ended { id, answer, .. } => {
                let answer = to_trace_answer(&answer);
                self.record(TraceEventKind::Answered { request: id.0, answer });
            }
        }
    }

    /// Records a new message between nodes, or a response that will reach its client. Redirects are
    /// left out, and `record_call` handles requests.
    fn record_sent(&mut self, flight: Flight) {
        let arrives_at = flight.arrives_at;
        match (&flight.body, flight.from, flight.to) {
            (Body::Program(message), Endpoint::Node(NodeId(from)), Endpoint::Node(NodeId(to))) => {
                let body = (self.message_to_json)(message).unwrap_or_default();
                let message = self.interpreter.understand(from, to, &body);
                let sent = SentMessage { id: flight.id.0, from, to, arrives_at, message };
                self.record(TraceEventKind::Sent(sent));
                self.flights.insert(flight.id);
            }
            (Body::Answer(answer), ..) if !answer.is_redirect() && flight.lost.is_none() => {
                self.record(TraceEventKind::Replied { request: answer.id.0, arrives_at });
            }
            _ => {}
        }
    }
}

/// Works out what happened to a message from the facts of the step that ended its flight. If they
/// don't mention a loss, it arrived.
fn message_fate(facts: &[Fact]) -> Fate {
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

/// Converts a fact about a node's output, a crash, or a fault to a trace event. Returns `None` for
/// the facts that a trace doesn't record directly.
fn event_for_fact(what: FactKind) -> Option<TraceEventKind> {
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
            let said = "a write to its disk failed".into();
            return Some(TraceEventKind::Ended { node: node.0, said });
        }
        _ => return None,
    };
    Some(TraceEventKind::Done { action: action.to_string() })
}

/// Converts a request's result to the trace format. A result that isn't recorded in detail counts
/// as unknown, which is consistent with any history.
fn to_trace_answer(answer: &Answer) -> TraceAnswer {
    match answer {
        Answer::Outcome(outcome) => match outcome {
            Outcome::Written => TraceAnswer::Written,
            Outcome::Mismatch(found) => {
                TraceAnswer::Mismatch(found.as_ref().map(ToString::to_string))
            }
            Outcome::Deleted
            | Outcome::NotFound
            | Outcome::Unmet(_)
            | Outcome::Forgotten
            | Outcome::Expired(_) => TraceAnswer::Unknown,
        },
        Answer::Value(found) => TraceAnswer::Value(found.as_ref().map(ToString::to_string)),
        Answer::Unread => TraceAnswer::Unread,
        _ => TraceAnswer::Unknown,
    }
}
