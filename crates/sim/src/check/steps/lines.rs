//! Finds the source lines of a wrong step.

use kvorum_program::layout::StateField;
use kvorum_program::module::HANDLER;
use kvorum_program::{Event, StepTrace};

use super::Blame;
use crate::cluster::ProgramStep;

/// The call stack of a mistake, innermost first.
pub(super) fn of(step: &ProgramStep, blame: Blame) -> Vec<u32> {
    match blame {
        Blame::Line(line) => return vec![line],
        Blame::Began => return handler_line(step).into_iter().collect(),
        Blame::Start => return first_line(step, "start").into_iter().collect(),
        Blame::Changed(_)
        | Blame::Cut
        | Blame::SnapshotTerm
        | Blame::FirstChange
        | Blame::Asked(_) => {}
    }
    let trace = trace(step);
    let change = |field, suffix: &str| {
        let name = step.layout().memory.name_of(field)? + suffix;
        trace.changes.iter().find(|(own, _)| **own == *name).map(|(_, lines)| lines)
    };
    let found = match blame {
        // A wrong cut does the harm, and not the entries that are appended after it.
        Blame::Changed(StateField::Log) => {
            change(StateField::Log, ".length").or_else(|| change(StateField::Log, ""))
        }
        Blame::SnapshotTerm => {
            let name = step.layout().memory.name_of_snapshot_term();
            let own = trace.changes.iter().find(|(own, _)| Some(&**own) == name.as_deref());
            own.map(|(_, lines)| lines).or_else(|| change(StateField::Log, ""))
        }
        Blame::FirstChange => trace.changes.first().map(|(_, lines)| lines),
        Blame::Changed(field) => change(field, ""),
        Blame::Cut => change(StateField::Log, ".length"),
        Blame::Asked(place) => trace.effects.get(place),
        Blame::Began | Blame::Start | Blame::Line(_) => None,
    };
    let asked = match blame {
        Blame::Asked(place) => step.effects.get(place).map(|effect| vec![effect.line]),
        _ => None,
    };
    let found = found.filter(|lines| !lines.is_empty()).cloned().or(asked);
    found.unwrap_or_else(|| handler_line(step).into_iter().collect())
}

/// The engine reruns the step to trace it.
fn trace(step: &ProgramStep) -> StepTrace {
    let ProgramStep { source, memory, context, event, .. } = step;
    let engine = source.engine();
    engine.map(|engine| engine.follow(source, memory.as_ref(), context, event)).unwrap_or_default()
}

/// The first line of the handler for the step's event.
fn handler_line(step: &ProgramStep) -> Option<u32> {
    if step.source.module().is_some() {
        let (_, lines) = trace(step).changes.into_iter().find(|(name, _)| **name == *HANDLER)?;
        return lines.first().copied();
    }
    let name = match step.event {
        Event::Start { .. } => "start",
        Event::Timer { .. } => "timer",
        Event::Receive { .. } => "receive",
        Event::Request { .. } => "request",
    };
    first_line(step, name)
}

/// The first line of the program's handler of this name.
fn first_line(step: &ProgramStep, name: &str) -> Option<u32> {
    let is_it = |line: &str| {
        let rest = line.trim_start().strip_prefix(name);
        rest.is_some_and(|rest| !rest.starts_with(|next: char| next.is_alphanumeric()))
    };
    let place = step.source.text().lines().position(is_it)?;
    u32::try_from(place + 1).ok()
}
