//! How the messages of foreign programs are interpreted, and which features the page offers for
//! each kind of real system.

mod learning;
mod model;
mod names;
mod storms;
mod styles;
mod systems;

use kvorum_determinism::time::Time;
use kvorum_playground::ViewSource;
use serde_json::Value;

use crate::format::{Fate, Mail, System, SystemInfo};
use crate::{Dialect, Interpreter, Observation, RaftMessage, Source, TraceEvent, TraceEventKind};

/// Interprets messages and writes the trace, as the hub does.
struct Watcher {
    interpreter: Interpreter,
    events: Vec<TraceEvent>,
    disguise: Option<learning::Disguise>,
}

impl Watcher {
    fn new(system: System, nodes: u32, dialect: Dialect) -> Self {
        let mut watcher =
            Self { interpreter: Interpreter::new(dialect), events: Vec::new(), disguise: None };
        watcher.tell(TraceEventKind::Begun(SystemInfo { system, ..SystemInfo::default() }));
        watcher
            .tell(TraceEventKind::Members { voters: (1..=nodes).collect(), learners: Vec::new() });
        watcher
    }

    fn of_program() -> Self {
        Self::new(System::Program, 3, Dialect::default())
    }

    fn tell(&mut self, what: TraceEventKind) {
        let at = Time::from_micros(1_000 * self.events.len() as u64);
        self.events.push(TraceEvent { at, what });
    }

    fn does(&mut self, action: &str) {
        self.tell(TraceEventKind::Done { action: action.to_string() });
    }

    /// Returns the message's id and its interpretation.
    fn sends(&mut self, from: u32, to: u32, body: &Value) -> (u64, RaftMessage) {
        let (id, mut message) =
            (self.events.len() as u64, self.interpreter.understand(from, to, body));
        if let Some(disguise) = &mut self.disguise {
            message = disguise.read((from, to), body, message);
        }
        let mail = Mail { id, from, to, arrives_at: Time::ZERO, message: message.clone() };
        self.tell(TraceEventKind::Sent(mail));
        (id, message)
    }

    /// Sends and delivers messages, each a line such as `1 2 {"type": "x"}`. Returns the
    /// interpretation of the last one.
    fn hears(&mut self, lines: &str) -> RaftMessage {
        let mut last = RaftMessage::default();
        for line in lines.trim().lines() {
            let [from, to, body] = line.trim().splitn(3, ' ').collect::<Vec<_>>()[..] else {
                panic!("{line}");
            };
            let node = |word: &str| word.parse().expect("a node");
            let body = serde_json::from_str(body).expect(line);
            let (id, message) = self.sends(node(from), node(to), &body);
            self.tell(TraceEventKind::Over { id, fate: Fate::Arrived });
            last = message;
        }
        last
    }

    fn observation(&self) -> Observation {
        let mut observation = Observation::new(Source::Live);
        observation.hear(self.events.clone());
        observation
    }
}

fn broken(observation: &Observation) -> Vec<&'static str> {
    let broken = observation.verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
    broken.map(|verdict| verdict.property).collect()
}

fn told(observation: &Observation) -> String {
    observation.lines(0).map(|line| line.sentence().text + "\n").collect()
}
