//! Finds the source lines that are responsible for a wrong step.

use kvorum_program::layout::StateField;
use kvorum_program::module::HANDLER;
use kvorum_program::{Event, StepTrace};

use super::{Blame, runs_module};
use crate::cluster::ProgramStep;

/// Returns the line numbers of the call stack that `blame` points to, innermost call first.
pub(super) fn call_stack(step: &ProgramStep, blame: Blame) -> Vec<u32> {
    // These cases don't require rerunning the step to look for a statement.
    match blame {
        Blame::Line(line) => return vec![line],
        Blame::Handler => return handler_line(step).into_iter().collect(),
        Blame::StartHandler => return find_handler(step, "start").into_iter().collect(),
        Blame::Changed(_)
        | Blame::LogTruncation
        | Blame::SnapshotTerm
        | Blame::FirstChange
        | Blame::Effect(_) => {}
    }

    let trace = rerun_with_trace(step);
    if let Some(stack) = find_in_trace(step, &trace, blame)
        && !stack.is_empty()
    {
        return stack.clone();
    }

    // The trace didn't help, so fall back to the closest single line that we know.
    if let Blame::Effect(effect_index) = blame
        && let Some(effect) = step.effects.get(effect_index)
    {
        return vec![effect.line];
    }
    handler_line(step).into_iter().collect()
}

/// Looks up the call stack of the blamed change or effect in the trace of a step.
fn find_in_trace<'t>(
    step: &ProgramStep,
    trace: &'t StepTrace,
    blame: Blame,
) -> Option<&'t Vec<u32>> {
    let layout = &step.layout().memory;
    let change_to = |name: String| {
        let (_, stack) = trace.changes.iter().find(|(changed, _)| **changed == *name)?;
        Some(stack)
    };
    let field_change = |field| change_to(layout.name_of(field)?);
    // The trace lists the removal or replacement of a list's items as a change to its length.
    let log_truncation = || change_to(layout.name_of(StateField::Log)? + ".length");

    match blame {
        // If the step both truncated and appended, the truncation is what did the harm.
        Blame::Changed(StateField::Log) => {
            log_truncation().or_else(|| field_change(StateField::Log))
        }
        Blame::Changed(field) => field_change(field),
        Blame::LogTruncation => log_truncation(),
        Blame::SnapshotTerm => {
            let term_change = layout.name_of_snapshot_term().and_then(change_to);
            term_change.or_else(|| field_change(StateField::Log))
        }
        Blame::FirstChange => trace.changes.first().map(|(_, stack)| stack),
        Blame::Effect(effect_index) => trace.effects.get(effect_index),
        Blame::Handler | Blame::StartHandler | Blame::Line(_) => None,
    }
}

/// Reruns a step to record the call stack of each change and effect. The trace is empty if the
/// program's engine isn't available.
fn rerun_with_trace(step: &ProgramStep) -> StepTrace {
    let ProgramStep { source, memory, context, event, .. } = step;
    match source.engine() {
        Some(engine) => engine.follow(source, memory.as_ref(), context, event),
        None => StepTrace::default(),
    }
}

/// The line on which the handler for the step's event begins.
fn handler_line(step: &ProgramStep) -> Option<u32> {
    // A module's handlers don't have fixed names, so its engine reports the line in the trace.
    if runs_module(step) {
        let trace = rerun_with_trace(step);
        let (_, stack) = trace.changes.into_iter().find(|(name, _)| **name == *HANDLER)?;
        return stack.first().copied();
    }

    let handler_name = match step.event {
        Event::Start { .. } => "start",
        Event::Timer { .. } => "timer",
        Event::Receive { .. } => "receive",
        Event::Request { .. } => "request",
    };
    find_handler(step, handler_name)
}

/// Finds a handler in the program's source by looking for the first line that starts with the word
/// `name`. Line numbers start at 1.
fn find_handler(step: &ProgramStep, name: &str) -> Option<u32> {
    let starts_with_name = |line: &str| {
        let Some(rest) = line.trim_start().strip_prefix(name) else { return false };
        !rest.starts_with(char::is_alphanumeric)
    };

    let line_index = step.source.text().lines().position(starts_with_name)?;
    u32::try_from(line_index + 1).ok()
}
