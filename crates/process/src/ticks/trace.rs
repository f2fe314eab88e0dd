//! Converts a simulated run of processes to a trace, which the page can open without the program.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_raft::store::{ClientId, Outcome};
use kvorum_raft::{Behavior, NodeId};
use kvorum_script::recording::{Instant, Recording};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{
    Action, Answer, Body, CallEvent, Endpoint, Fact, Fault, Flight, Loss, MessageId,
    What as Happened,
};
use kvorum_trace::trace::{About, Fate, Mail, System, Told, write};
use kvorum_trace::{Interpreter, TraceEvent, What};

use super::{NAMED, messages};

/// Plays a run of the named program up to `end`, and returns its trace.
pub fn trace(recording: &Recording, behavior: Behavior, end: Instant) -> String {
    let Some(named) = NAMED.get() else { return String::new() };
    let mut tracer = Tracer {
        run: Run::with_behavior(recording.cluster_config, behavior),
        interpreter: Interpreter::new(named.dialect.clone()),
        flights: BTreeSet::new(),
        sent: 0,
        violations: 0,
        text: String::new(),
    };
    let engine = format!("{} in simulated time", named.program.title());
    tracer.tell(What::Begun(About { engine, system: System::Program, ..About::default() }));
    let voters: Vec<u32> = (1..=recording.cluster_config.nodes).collect();
    tracer.tell(What::Members { voters: voters.clone(), learners: Vec::new() });
    voters.into_iter().for_each(|node| tracer.tell(What::Started { node }));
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
    fn tell(&mut self, what: What) {
        self.text += &write(&TraceEvent { at: self.run.cluster().now(), what });
    }

    fn pass_to(&mut self, when: Instant) {
        while self.run.cluster().events() < when.events && self.run.step().is_some() {
            self.look();
        }
        // With a nondeterministic program, the replay's times can differ from the recorded ones.
        let next = self.run.cluster_mut().next_time();
        self.run.cluster_mut().rest_until(next.map_or(when.at, |next| next.min(when.at)));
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
            self.tell(What::Done { action: action.to_string() });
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
            self.tell(What::Over { id: id.0, fate: fate(&facts) });
        }
        let new = now.split_off(&MessageId(self.sent + 1));
        self.sent = self.run.cluster().network().sent();
        for call in self.run.cluster().calls().to_vec() {
            self.call(call, &new);
        }
        facts.into_iter().filter_map(|fact| seen(fact.what)).for_each(|what| self.tell(what));
        new.into_values().for_each(|flight| self.sent(flight));
        // Record violations explicitly: the simulation's judges also see the nodes' memories, so the messages alone may
        // not show them.
        while let Some((_, violation)) = self.run.violations().get(self.violations).copied() {
            self.violations += 1;
            if let Some(step) = self.run.wrong_step().filter(|_| self.violations == 1) {
                let sentence = format!("its first wrong step was at {}: it {}", step.at, step.what);
                self.tell(What::Problem { node: step.node.0, sentence });
            }
            let (property, sentence) =
                (violation.property.to_string(), violation.evidence.to_string());
            self.tell(What::Violated { property, sentence });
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
                self.tell(What::Asked { request: id.0, action, to, arrives_at });
            }
            CallEvent::Ended { id, answer, .. } => {
                self.tell(What::Answered { request: id.0, answer: told(&answer) });
            }
        }
    }

    fn sent(&mut self, flight: Flight) {
        let arrives_at = flight.arrives_at;
        match (&flight.body, flight.from, flight.to) {
            (Body::Program(message), Endpoint::Node(NodeId(from)), Endpoint::Node(NodeId(to))) => {
                let body = messages::body(message).unwrap_or_default();
                let message = self.interpreter.understand(from, to, &body);
                self.tell(What::Sent(Mail { id: flight.id.0, from, to, arrives_at, message }));
                self.flights.insert(flight.id);
            }
            (Body::Answer(answer), ..) if !answer.is_redirect() && flight.lost.is_none() => {
                self.tell(What::Replied { request: answer.id.0, arrives_at });
            }
            _ => {}
        }
    }
}

/// The fate of a message, from the facts of the event that ended its flight.
fn fate(facts: &[Fact]) -> Fate {
    let loss = facts.iter().find_map(|fact| match fact.what {
        Happened::Lost { loss, .. } => Some(loss),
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
fn seen(what: Happened) -> Option<What> {
    let fault = match what {
        Happened::Said { node, words, .. } => {
            return Some(What::Printed { node: node.0, line: words.to_string() });
        }
        Happened::Failed(node, failure) => {
            return Some(What::Ended { node: node.0, said: failure.to_string() });
        }
        Happened::Fault(fault) => fault,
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
            return Some(What::Ended { node: node.0, said: "its disk has refused a write".into() });
        }
        _ => return None,
    };
    Some(What::Done { action: action.to_string() })
}

fn told(answer: &Answer) -> Told {
    match answer {
        Answer::Outcome(Outcome::Written) => Told::Written,
        Answer::Outcome(Outcome::Mismatch(found)) => {
            Told::Mismatch(found.as_ref().map(ToString::to_string))
        }
        Answer::Value(found) => Told::Value(found.as_ref().map(ToString::to_string)),
        Answer::Unread => Told::Unread,
        _ => Told::Unknown,
    }
}
