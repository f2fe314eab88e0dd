//! Parses settings and background activity: snapshots, timing, rules, programs, the workload, and
//! random faults.

use kvorum_raft::Rule;
use kvorum_sim::cluster::{Action, Consistency, Hold, Timing, Workload};
use kvorum_sim::program::Source;
use winnow::prelude::ModalResult;

use super::action_command;
use super::values::{
    duration, duration_range, integer, node, node_with_description, number, percentage,
    read_percentage,
};
use super::words::{
    Input, at_end, choice, expected, optional_clause, require_keyword, skip_keyword, skip_space,
    word,
};
use crate::examples::{Example, gaps};
use crate::syntax::Command;

/// Parses either `snapshot NODE`, which takes a snapshot now, or `snapshot every NUMBER` and
/// `snapshot off`, which configure automatic snapshots.
pub(crate) fn snapshot(input: Input<'_, '_>) -> ModalResult<Command> {
    let every = if skip_keyword(input, "off") {
        None
    } else if skip_keyword(input, "every") {
        Some(number(input)?)
    } else {
        let node = node_with_description(input, "a node, `every` or `off`")?;
        return Ok(action_command(Action::Snapshot(node)));
    };
    let chunk = optional_clause(input, "chunk", |input| integer(input, "a number of bytes"))?;
    Ok(action_command(Action::Snapshots { every, chunk }))
}

pub(crate) fn revision_offset(input: Input<'_, '_>) -> ModalResult<Command> {
    Ok(action_command(Action::RevisionOffset(number(input)?)))
}

pub(crate) fn rule(input: Input<'_, '_>) -> ModalResult<Command> {
    let rules = Rule::TABLE.iter().map(|about| (about.name, about.rule));
    let rule = choice(input, "a rule such as step-down", rules)?;
    let on = choice(input, "`on` or `off`", [("on", true), ("off", false)])?;
    Ok(action_command(Action::Rule { rule, on }))
}

/// Parses `raft paper|default`, which turns several rules on or off together.
pub(crate) fn raft(input: Input<'_, '_>) -> ModalResult<Command> {
    let is_paper = choice(input, "`paper` or `default`", [("paper", true), ("default", false)])?;
    Ok(Command::Together(Action::choose_raft(is_paper)))
}

pub(crate) fn hold(input: Input<'_, '_>) -> ModalResult<Command> {
    let holds = Hold::ALL.map(|hold| (hold.name(), hold));
    Ok(action_command(Action::Hold(choice(input, "`all`, `elections` or `off`", holds)?)))
}

/// Parses `program`, which takes any number of nodes and then either source code or an example's
/// name.
pub(crate) fn program(input: Input<'_, '_>) -> ModalResult<Command> {
    let mut nodes = Vec::new();
    loop {
        match node(input) {
            Ok(node) => nodes.push(node),
            // If there's no leader, the word `leader` must not be mistaken for the source code.
            Err(error) if input.state.alias_error.is_some() => return Err(error),
            Err(_) => break,
        }
    }

    let source = if skip_keyword(input, "example") {
        let names = Example::names().chain([gaps::NAME]);
        let example = choice(input, "an example such as paxos", names.map(|name| (name, name)))?;
        Source::new(Example::program(example).unwrap_or_default())
    } else {
        word(input, "a program's source code in quotes, or `example`", |text| {
            Some(Source::new(text))
        })?
    };
    Ok(action_command(Action::Program { nodes, source }))
}

pub(crate) fn chaos(input: Input<'_, '_>) -> ModalResult<Command> {
    if skip_keyword(input, "off") {
        return Ok(action_command(Action::Chaos(None)));
    }
    let level = word(input, "a percentage from 0% to 100%, or `off`", read_percentage)?;
    Ok(action_command(Action::Chaos(Some(level))))
}

/// Parses the settings after `timing` in any order. At least one is required, and none may repeat.
pub(crate) fn timing(input: Input<'_, '_>) -> ModalResult<Command> {
    let mut timing = Timing::default();
    loop {
        if timing.election.is_none() && skip_keyword(input, "election") {
            timing.election = Some(duration_range(input)?);
        } else if timing.heartbeat.is_none() && skip_keyword(input, "heartbeat") {
            timing.heartbeat = Some(duration(input)?);
        } else if timing.batch.is_none() && skip_keyword(input, "batch") {
            timing.batch = Some(integer(input, "a number of entries")?);
        } else if timing.session.is_none() && skip_keyword(input, "session") {
            timing.session = Some(duration(input)?);
        } else if timing.drift.is_none() && skip_keyword(input, "drift") {
            timing.drift = Some(word(input, "a percentage such as 10%", |text| {
                text.strip_suffix('%')?.parse().ok()
            })?);
        } else if timing == Timing::default() || !at_end(input) {
            skip_space(input);
            return Err(expected(input, "`election`, `heartbeat`, `batch`, `session` or `drift`"));
        } else {
            return Ok(action_command(Action::Timing(timing)));
        }
    }
}

/// Parses `clients NUMBER keys NUMBER writes PERCENT every TIME [reads MODE]` or `clients off`.
pub(crate) fn clients(input: Input<'_, '_>) -> ModalResult<Command> {
    if skip_keyword(input, "off") {
        return Ok(action_command(Action::Clients(None)));
    }

    let clients = integer(input, "a number of clients, or `off`")?;
    require_keyword(input, "keys", "`keys` and a number")?;
    let keys = integer(input, "a number of keys")?;
    require_keyword(input, "writes", "`writes` and a percentage")?;
    let writes = percentage(input)?;
    require_keyword(input, "every", "`every` and a time")?;
    let every = duration(input)?;

    let mut reads = Consistency::default();
    if skip_keyword(input, "reads") {
        let modes = Consistency::ALL.into_iter().map(|mode| (mode.name(), mode));
        reads = choice(input, "a read mode (linearizable, lease, leader, or stale)", modes)?;
    }

    let workload = Workload { clients, keys, writes, every, reads };
    Ok(action_command(Action::Clients(Some(workload))))
}
