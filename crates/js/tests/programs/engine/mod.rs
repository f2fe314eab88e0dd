//! Programs in JavaScript: their effects, their memory, and their error messages.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod cache;
mod effects;
mod limits;
mod memories;
mod mistakes;

use std::fmt::Write as _;

use kvorum_determinism::time::Time;
use kvorum_js::JavaScript;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::program::{
    ClientOp, Context, EffectKind, Engine, Event, Failure, ProgramValue, Source, StepOutput,
};

/// The context of n1 in a cluster of three.
fn context() -> Context {
    let peers = vec![NodeId(2), NodeId(3)];
    Context { id: NodeId(1), peers, now: Time::from_micros(1_500_000), seed: 1 }
}

const START: Event = Event::Start { saved: None };

fn timer(name: &str) -> Event {
    Event::Timer { name: name.into() }
}

fn set(key: &str, value: &str) -> Event {
    let command = Command::Set { key: Key::new(key).unwrap(), value: Value::new(value).unwrap() };
    Event::Request { id: 7, wanted: ClientOp::Write(command) }
}

/// One step of a node that has just started.
fn first(text: &str, event: &Event) -> StepOutput {
    JavaScript.step(&Source::new(text), None, &context(), event)
}

/// Runs a node through these events, and describes its effects and final memory. Stops at the first
/// failure.
fn play(text: &str, events: &[Event]) -> String {
    let source = Source::new(text);
    let (mut outcome, mut memory) = (String::new(), None);
    for event in events {
        let output = JavaScript.step(&source, memory.as_ref(), &context(), event);
        for effect in &output.effects {
            writeln!(outcome, "{}: {}", effect.line, done(&effect.does)).unwrap();
        }
        memory = Some(output.memory);
        if let Some(failure) = output.failed {
            return outcome + &describe_failure(&failure) + "\n";
        }
    }
    outcome + &memory.unwrap_or_default().to_string() + "\n"
}

fn done(does: &EffectKind) -> String {
    let text = |before: &Option<Value>| before.as_ref().map_or("none", Value::as_str).to_owned();
    match does {
        EffectKind::Send { to, message } => format!("send {to} {message}"),
        EffectKind::Save(data) => format!("save {data}"),
        EffectKind::SetTimer { name, after } => format!("timer {name} {after}"),
        EffectKind::StopTimer { name } => format!("stop {name}"),
        EffectKind::Reply { id, before } => format!("reply {id} {}", text(before)),
        EffectKind::Redirect { id, to: Some(to) } => format!("redirect {id} {to}"),
        EffectKind::Redirect { id, to: None } => format!("redirect {id} nowhere"),
        EffectKind::Log(text) => format!("log {text}"),
    }
}

/// `3:14 why`.
fn describe_failure(failure: &Failure) -> String {
    match failure.place {
        Some((line, column)) => format!("{line}:{column} {}", failure.why),
        None => failure.why.to_string(),
    }
}

/// A deep copy that shares no allocations.
fn copied(plain: &ProgramValue) -> ProgramValue {
    let all = |items: &[ProgramValue]| items.iter().map(copied).collect();
    match plain {
        ProgramValue::Null | ProgramValue::Bool(_) | ProgramValue::Number(_) => plain.clone(),
        ProgramValue::Text(text) => ProgramValue::text(text),
        ProgramValue::List(items) => ProgramValue::List(all(items)),
        ProgramValue::Set(items) => ProgramValue::Set(all(items)),
        ProgramValue::Record(fields) => {
            ProgramValue::record(fields.iter().map(|(name, value)| (&**name, copied(value))))
        }
        ProgramValue::Map(entries) => ProgramValue::Map(
            entries.iter().map(|(key, value)| (copied(key), copied(value))).collect(),
        ),
    }
}
