//! Summarizes a node's memory before a step, and the event that it handled.

use kvorum_program::layout::{STATEMENT, StateField, StateLayout};
use kvorum_program::{ClientOp, Event, ProgramValue};

use crate::cluster::ProgramStep;
use crate::counts::{counted, shortened};

/// The maximum number of characters shown of a value, and of an event.
const MAX_VALUE_CHARS: usize = 60;
const MAX_EVENT_CHARS: usize = 160;

/// The fields of the node's memory, or of its disk if it is starting.
pub(super) fn summarize_memory(step: &ProgramStep) -> Vec<(String, String)> {
    let layout = step.layout();
    let (data, layout) = match &step.event {
        Event::Start { saved } => (saved.as_ref(), &layout.saved),
        _ => (step.memory.as_ref(), &layout.memory),
    };
    let mut all = fields(data, layout);
    // These two only instruct Kvorum.
    all.retain(|(name, _)| name != "card" && name != STATEMENT);
    // The summary of an object may be too short to show the Raft fields in it.
    let nested = StateField::ALL.into_iter().filter_map(|field| {
        let name = layout.name_of(field).filter(|name| name.contains('.'))?;
        Some((name, short(layout.get(field, data?)?, layout)))
    });
    let mut all: Vec<_> = nested.chain(all).collect();
    // The length of a list with a dummy or after a snapshot would pass for the last index.
    let log = layout.name_of(StateField::Log);
    if let Some((_, summary)) = all.iter_mut().find(|(name, _)| Some(name) == log.as_ref())
        && let Some(entries) = data.and_then(|data| summarize_log(data, layout))
    {
        *summary = entries;
    }
    all
}

fn summarize_log(data: &ProgramValue, layout: &StateLayout) -> Option<String> {
    let (base, log) = (layout.compacted(data), layout.log(data)?);
    let entries = counted(log.len() as u64, "entry", "entries");
    let term = log.last().and_then(|last| layout.term_of(last));
    let is_dummy = log.is_empty() && !layout.get(StateField::Log, data)?.as_list()?.is_empty();
    if base == 0 && term.is_none() && !is_dummy {
        return None;
    }
    let term = term.map(|term| format!(" up to term {term}")).unwrap_or_default();
    Some(match base {
        0 => format!("{entries}{term}"),
        _ => format!("{entries}{term}, after a snapshot up to entry {base}"),
    })
}

pub(super) fn summarize_event(step: &ProgramStep) -> String {
    let text = match &step.event {
        Event::Start { saved: None } => "its startup with an empty disk".to_owned(),
        Event::Start { saved: Some(_) } => "its restart".to_owned(),
        Event::Timer { .. } if step.source.module().is_some() => {
            "the end of a sleep or a timeout".to_owned()
        }
        Event::Timer { name } => format!("the timer {name:?}"),
        Event::Request { id, wanted: ClientOp::Read(key) } => format!("request {id}: get {key}"),
        Event::Request { id, wanted: ClientOp::Write(write) } => format!("request {id}: {write}"),
        Event::Receive { from, message } => {
            match message.get("type").and_then(ProgramValue::as_str) {
                Some(kind) => {
                    let rest = fields(Some(message), &step.layout().memory)
                        .into_iter()
                        .filter(|(name, _)| name != "type");
                    let rest: Vec<_> =
                        rest.map(|(name, value)| format!("{name}: {value}")).collect();
                    format!("{kind} from {from} {{ {} }}", rest.join(", "))
                }
                None => format!("a message from {from}: {message}"),
            }
        }
    };
    shortened(text, MAX_EVENT_CHARS)
}

fn fields(record: Option<&ProgramValue>, layout: &StateLayout) -> Vec<(String, String)> {
    record
        .map_or(&[][..], ProgramValue::visible_fields)
        .iter()
        .map(|(name, value)| (shortened(name.to_string(), MAX_VALUE_CHARS), short(value, layout)))
        .collect()
}

fn short(value: &ProgramValue, layout: &StateLayout) -> String {
    let entries = value.as_list().unwrap_or_default();
    match entries.last().and_then(|last| layout.term_of(last)) {
        Some(term) => {
            format!("{} up to term {term}", counted(entries.len() as u64, "entry", "entries"))
        }
        None => shortened(value.to_string(), MAX_VALUE_CHARS),
    }
}
