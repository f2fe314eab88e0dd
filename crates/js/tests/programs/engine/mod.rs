//! Programs in JavaScript: their effects, their memory, and their error messages.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod effects;
mod kept;
mod limits;
mod memories;
mod mistakes;

use std::fmt::Write as _;

use kvorum_determinism::time::Time;
use kvorum_js::JavaScript;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::program::{Context, Does, Engine, Event, Failure, Plain, Source, Stepped, Wanted};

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
    Event::Request { id: 7, wanted: Wanted::Write(command) }
}

/// One step of a node that has just started.
fn first(text: &str, event: &Event) -> Stepped {
    JavaScript.step(&Source::new(text), None, &context(), event)
}

/// Runs a node through these events, and describes its effects and final memory. Stops at the first failure.
fn play(text: &str, events: &[Event]) -> String {
    let source = Source::new(text);
    let (mut told, mut memory) = (String::new(), None);
    for event in events {
        let stepped = JavaScript.step(&source, memory.as_ref(), &context(), event);
        for effect in &stepped.effects {
            writeln!(told, "{}: {}", effect.line, done(&effect.does)).unwrap();
        }
        memory = Some(stepped.memory);
        if let Some(failure) = stepped.failed {
            return told + &told_of(&failure) + "\n";
        }
    }
    told + &memory.unwrap_or_default().to_string() + "\n"
}

fn done(does: &Does) -> String {
    let text = |before: &Option<Value>| before.as_ref().map_or("none", Value::as_str).to_owned();
    match does {
        Does::Send { to, message } => format!("send {to} {message}"),
        Does::Save(data) => format!("save {data}"),
        Does::SetTimer { name, after } => format!("timer {name} {after}"),
        Does::StopTimer { name } => format!("stop {name}"),
        Does::Reply { id, before } => format!("reply {id} {}", text(before)),
        Does::Redirect { id, to: Some(to) } => format!("redirect {id} {to}"),
        Does::Redirect { id, to: None } => format!("redirect {id} nowhere"),
        Does::Log(text) => format!("log {text}"),
    }
}

/// `3:14 why`.
fn told_of(failure: &Failure) -> String {
    match failure.place {
        Some((line, column)) => format!("{line}:{column} {}", failure.why),
        None => failure.why.to_string(),
    }
}

/// A deep copy that shares no allocations.
fn copied(plain: &Plain) -> Plain {
    let all = |items: &[Plain]| items.iter().map(copied).collect();
    match plain {
        Plain::Null | Plain::Bool(_) | Plain::Number(_) => plain.clone(),
        Plain::Text(text) => Plain::text(text),
        Plain::List(items) => Plain::List(all(items)),
        Plain::Set(items) => Plain::Set(all(items)),
        Plain::Record(fields) => {
            Plain::record(fields.iter().map(|(name, value)| (&**name, copied(value))))
        }
        Plain::Map(entries) => {
            Plain::Map(entries.iter().map(|(key, value)| (copied(key), copied(value))).collect())
        }
    }
}
