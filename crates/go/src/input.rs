//! Encodes an event as the line of input that drives one step of a node.
//!
//! The format is `TIME MODE KIND ARGUMENTS…`, optionally followed by ` |` and a line for the
//! program's stdin. The mode contains `h` for a hurried step (see `wasi/clock.rs`) and `t` for a
//! traced one, and is `-` otherwise. `harness/node/node.go` handles each kind of input.

use kvorum_determinism::time::Time;
use kvorum_program::module::{ModuleRef, Part, wire_text};
use kvorum_program::{Context, Event};
use kvorum_raft::NodeId;

use crate::maelstrom::NodeNames;
use crate::memory::{SAVED_SNAPSHOT, SAVED_STATE, hidden_text};
use crate::{command, maelstrom};

/// The parts of an input line that the host needs in order to run or replay a step.
pub(crate) struct InputLine<'a> {
    pub(crate) now: Time,
    pub(crate) is_hurried: bool,
    /// The random seed, which only a `start` input has.
    pub(crate) seed: Option<u64>,
    pub(crate) for_harness: &'a str,
    pub(crate) for_stdin: Option<&'a str>,
}

impl<'a> InputLine<'a> {
    pub(crate) fn parse(line: &'a str) -> Self {
        let (for_harness, for_stdin) = match line.split_once(" |") {
            Some((for_harness, for_stdin)) => (for_harness, Some(for_stdin)),
            None => (line, None),
        };

        let mut words = for_harness.split(' ');
        let now = Time::from_micros(words.next().and_then(|word| word.parse().ok()).unwrap_or(0));
        let is_hurried = words.next().is_some_and(|mode| mode.contains('h'));
        let is_start = words.next() == Some("start");
        let seed = if is_start { words.next().and_then(|word| word.parse().ok()) } else { None };
        Self { now, is_hurried, seed, for_harness, for_stdin }
    }
}

/// Builds the complete input line for an event.
pub(crate) fn encode(module: ModuleRef, context: &Context, event: &Event, mode: &str) -> String {
    let for_harness = harness_input(module, context, event);
    let line = format!("{} {mode} {for_harness}", context.now.as_micros());

    if module.part == Part::LinKv
        && let Some(for_stdin) = maelstrom::stdin_line(NodeNames::new(module, context), event)
    {
        return format!("{line} |{for_stdin}");
    }
    line
}

/// Returns the kind of input that tells the harness about an event, followed by its arguments.
fn harness_input(module: ModuleRef, context: &Context, event: &Event) -> String {
    match event {
        Event::Start { saved } => {
            // Drop one bit, because Go parses the seed as a signed number.
            let seed = context.seed >> 1;
            let me = peer_index(context.id);
            let node_count = context.peers.len() + 1;
            let part = module.part.name();
            let saved_text = |index| saved.as_ref().and_then(|saved| hidden_text(saved, index));
            let state = saved_text(SAVED_STATE).unwrap_or_default();
            let snapshot = saved_text(SAVED_SNAPSHOT).unwrap_or_default();
            let has_log = !module.numbering.has_no_log;
            format!("start {seed} {me} {node_count} {part} {state} {snapshot} {has_log}")
        }
        // A Maelstrom program reads messages and requests from stdin instead.
        _ if module.part == Part::LinKv => "wake".to_owned(),
        Event::Timer { .. } => "wake".to_owned(),
        Event::Receive { from, message } => {
            match wire_text(message).unwrap_or_default().split_once(' ') {
                Some((kind, arguments)) => format!("{kind} {} {arguments}", peer_index(*from)),
                // The sender runs a different program, so the harness can't decode its message.
                None => "wake".to_owned(),
            }
        }
        Event::Request { id, wanted } => format!("request {id} {}", command::encode(wanted)),
    }
}

/// Returns a node's index in the lab's list of peers, which starts at 0.
fn peer_index(node: NodeId) -> u32 {
    node.0.saturating_sub(1)
}
