//! Summarizes a node's memory and the event that it handled, for the report of a wrong step.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::text::shortened;
use kvorum_program::layout::{DECLARATION_FIELD, StateField, StateLayout};
use kvorum_program::{ClientOp, Event, ProgramValue};
use kvorum_raft::NodeId;

use crate::cluster::ProgramStep;

// Longer values and events are cut off after this many characters.
const MAX_VALUE_CHARS: usize = 60;
const MAX_EVENT_CHARS: usize = 160;

/// Lists the name and abbreviated value of each field in the node's memory before the step. If the
/// node is starting up, lists the fields on its disk instead.
pub(super) fn summarize_memory(step: &ProgramStep) -> Vec<(String, String)> {
    let (state, layout) = match &step.event {
        Event::Start { saved } => (saved.as_ref(), &step.layout().saved),
        _ => (step.memory.as_ref(), &step.layout().memory),
    };
    let Some(state) = state else { return Vec::new() };

    // Skip the two fields that are instructions to Kvorum rather than part of the node's state.
    let mut top_level_fields = summarize_fields(state, layout);
    top_level_fields.retain(|(name, _)| name != "card" && name != DECLARATION_FIELD);

    // List nested Raft fields separately, since the summary of their parent may cut them off.
    let nested_fields = StateField::ALL.into_iter().filter_map(|field| {
        let path = layout.name_of(field).filter(|path| path.contains('.'))?;
        Some((path, summarize_value(layout.get(field, state)?, layout)))
    });
    let mut fields: Vec<_> = nested_fields.chain(top_level_fields).collect();

    // The log gets its own summary, because readers would mistake the length of the list for the
    // last index. The two differ if there's a dummy entry or a snapshot.
    let log_name = layout.name_of(StateField::Log);
    if let Some((_, summary)) = fields.iter_mut().find(|(name, _)| Some(name) == log_name.as_ref())
        && let Some(log_summary) = summarize_log(state, layout)
    {
        *summary = log_summary;
    }
    fields
}

/// Describes the log in `state`, as in `3 entries up to term 2, after a snapshot up to entry 5`.
/// Returns `None` if showing the raw list wouldn't be misleading.
fn summarize_log(state: &ProgramValue, layout: &StateLayout) -> Option<String> {
    let log = layout.log(state)?;
    let snapshot_index = layout.compacted(state);
    let last_term = log.last().and_then(|entry| layout.term_of(entry));
    let has_only_dummy =
        log.is_empty() && !layout.get(StateField::Log, state)?.as_list()?.is_empty();
    if snapshot_index == 0 && last_term.is_none() && !has_only_dummy {
        return None;
    }

    let entry_count = counted(log.len() as u64, "entry", "entries");
    let term_suffix = last_term.map(|term| format!(" up to term {term}")).unwrap_or_default();
    Some(match snapshot_index {
        0 => format!("{entry_count}{term_suffix}"),
        _ => format!("{entry_count}{term_suffix}, after a snapshot up to entry {snapshot_index}"),
    })
}

/// Describes the event that a step handled in a short phrase, such as `the timer "election"`.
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
            summarize_message(*from, message, &step.layout().memory)
        }
    };
    shortened(text, MAX_EVENT_CHARS)
}

/// Describes a message by its type and its other fields, as in `RequestVote from n2 { term: 3 }`.
fn summarize_message(from: NodeId, message: &ProgramValue, layout: &StateLayout) -> String {
    let Some(message_type) = message.get("type").and_then(ProgramValue::as_str) else {
        return format!("a message from {from}: {message}");
    };

    let other_fields: Vec<_> = summarize_fields(message, layout)
        .into_iter()
        .filter(|(name, _)| name != "type")
        .map(|(name, value)| format!("{name}: {value}"))
        .collect();
    format!("{message_type} from {from} {{ {} }}", other_fields.join(", "))
}

/// Lists the name and abbreviated value of each visible field of a record.
fn summarize_fields(record: &ProgramValue, layout: &StateLayout) -> Vec<(String, String)> {
    record
        .visible_fields()
        .iter()
        .map(|(name, value)| {
            let name = shortened(name.to_string(), MAX_VALUE_CHARS);
            (name, summarize_value(value, layout))
        })
        .collect()
}

/// Abbreviates a value. A list of log entries is reduced to its length and last term.
fn summarize_value(value: &ProgramValue, layout: &StateLayout) -> String {
    let entries = value.as_list().unwrap_or_default();
    match entries.last().and_then(|entry| layout.term_of(entry)) {
        Some(term) => {
            format!("{} up to term {term}", counted(entries.len() as u64, "entry", "entries"))
        }
        None => shortened(value.to_string(), MAX_VALUE_CHARS),
    }
}
