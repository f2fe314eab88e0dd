//! Writes an event as a line of input: `TIME MODE KIND WORDS…`, and after ` |` a line for the
//! program's stdin.
//!
//! `harness/node/node.go` reads the kinds. The mode is `-`, or has `h` for a hurried step and `t`
//! for a traced one.

use kvorum_determinism::time::Time;
use kvorum_program::module::{HIDDEN, ModuleRef, Part};
use kvorum_program::{Context, Event, ProgramValue};
use kvorum_raft::NodeId;

use crate::{command, maelstrom};

/// A line of input, as the host reads it back.
pub(crate) struct InputLine<'a> {
    pub(crate) now: Time,
    pub(crate) is_hurried: bool,
    /// The seed of a node's start.
    pub(crate) seed: Option<u64>,
    pub(crate) for_harness: &'a str,
    pub(crate) for_stdin: Option<&'a str>,
}

impl<'a> InputLine<'a> {
    pub(crate) fn read(line: &'a str) -> Self {
        let parts = line.split_once(" |");
        let for_harness = parts.map_or(line, |(first, _)| first);
        let mut words = for_harness.split(' ');
        let now = Time::from_micros(words.next().and_then(|word| word.parse().ok()).unwrap_or(0));
        let is_hurried = words.next().is_some_and(|mode| mode.contains('h'));
        let is_start = words.next() == Some("start");
        let seed = if is_start { words.next().and_then(|word| word.parse().ok()) } else { None };
        Self { now, is_hurried, seed, for_harness, for_stdin: parts.map(|(_, second)| second) }
    }
}

/// The lab numbers its peers from 0.
pub(crate) fn peer(node: NodeId) -> u32 {
    node.0.saturating_sub(1)
}

pub(crate) fn line(module: ModuleRef, context: &Context, event: &Event, mode: &str) -> String {
    let part = module.part;
    let hidden = |value: &ProgramValue, place: usize| {
        let text = value.get(HIDDEN).and_then(|list| list.as_list()?.get(place)?.as_str());
        text.unwrap_or_default().to_owned()
    };
    let words = match event {
        Event::Start { saved } => {
            // Go reads the seed as a signed number.
            let (seed, nodes) = (context.seed >> 1, context.peers.len() + 1);
            let [state, snapshot] = [0, 1].map(|at| hidden(&saved.clone().unwrap_or_default(), at));
            let (me, has_log) = (peer(context.id), !module.numbering.has_no_log);
            format!("start {seed} {me} {nodes} {} {state} {snapshot} {has_log}", part.name())
        }
        _ if part == Part::LinKv => "wake".to_owned(),
        Event::Timer { .. } => "wake".to_owned(),
        Event::Receive { from, message } => match hidden(message, 0).split_once(' ') {
            Some((kind, rest)) => format!("{kind} {} {rest}", peer(*from)),
            // A node with another program has sent it.
            None => "wake".to_owned(),
        },
        Event::Request { id, wanted } => format!("request {id} {}", command::words(wanted)),
    };
    let names = maelstrom::Names::new(module, context);
    let stdin = if part == Part::LinKv { maelstrom::input(names, event) } else { None };
    let stdin = stdin.map(|line| format!(" |{line}")).unwrap_or_default();
    format!("{} {mode} {words}{stdin}", context.now.as_micros())
}
