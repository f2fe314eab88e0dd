//! Parses settings and background activity: snapshots, timing, rules, programs, the workload, and
//! random faults.

use kvorum_raft::Rule;
use kvorum_sim::cluster::{Action, Consistency, Hold, Timing, Workload};
use kvorum_sim::program::Source;
use winnow::prelude::ModalResult;

use super::act;
use super::values::{chance, duration, integer, node, node_or, number, range, read_chance};
use super::words::{In, at_end, clause, expected, keyword, name, optional, skip_space, word};
use crate::examples::{Example, gaps};
use crate::syntax::Command;

pub(crate) fn snapshot(input: In<'_, '_>) -> ModalResult<Command> {
    let every = if optional(input, "off") {
        None
    } else if optional(input, "every") {
        Some(number(input)?)
    } else {
        return node_or(input, "a node, `every` or `off`").map(Action::Snapshot).map(act);
    };
    let chunk = clause(input, "chunk", |input| integer(input, "a number of bytes"))?;
    Ok(act(Action::Snapshots { every, chunk }))
}

pub(crate) fn rule(input: In<'_, '_>) -> ModalResult<Command> {
    let rules = Rule::TABLE.iter().map(|about| (about.name, about.rule));
    let rule = name(input, "a rule such as step-down", rules)?;
    let on = name(input, "`on` or `off`", [("on", true), ("off", false)])?;
    Ok(act(Action::Rule { rule, on }))
}

pub(crate) fn raft(input: In<'_, '_>) -> ModalResult<Command> {
    let is_paper = name(input, "`paper` or `default`", [("paper", true), ("default", false)])?;
    Ok(Command::Together(Action::choose_raft(is_paper)))
}

pub(crate) fn hold(input: In<'_, '_>) -> ModalResult<Command> {
    let holds = Hold::ALL.map(|hold| (hold.name(), hold));
    Ok(act(name(input, "`all`, `elections` or `off`", holds)?.action()))
}

pub(crate) fn program(input: In<'_, '_>) -> ModalResult<Command> {
    let mut nodes = Vec::new();
    loop {
        match node(input) {
            Ok(node) => nodes.push(node),
            // `leader` names no node at the moment, and must not pass for the program's text.
            Err(error) if input.state.alias_error.is_some() => return Err(error),
            Err(_) => break,
        }
    }
    let source = if optional(input, "example") {
        let names = Example::names().chain([gaps::NAME]);
        let example = name(input, "an example such as paxos", names.map(|name| (name, name)))?;
        Source::new(Example::program(example).unwrap_or_default())
    } else {
        word(input, "a program's source code in quotes, or `example`", |text| {
            Some(Source::new(text))
        })?
    };
    Ok(act(Action::Program { nodes, source }))
}

pub(crate) fn chaos(input: In<'_, '_>) -> ModalResult<Command> {
    if optional(input, "off") {
        return Ok(act(Action::Chaos(None)));
    }
    let level = word(input, "a percentage from 0% to 100%, or `off`", read_chance)?;
    Ok(act(Action::Chaos(Some(level))))
}

pub(crate) fn timing(input: In<'_, '_>) -> ModalResult<Command> {
    let mut timing = Timing::default();
    loop {
        if timing.election.is_none() && optional(input, "election") {
            timing.election = Some(range(input)?);
        } else if timing.heartbeat.is_none() && optional(input, "heartbeat") {
            timing.heartbeat = Some(duration(input)?);
        } else if timing.batch.is_none() && optional(input, "batch") {
            timing.batch = Some(integer(input, "a number of entries")?);
        } else if timing.session.is_none() && optional(input, "session") {
            timing.session = Some(duration(input)?);
        } else if timing.drift.is_none() && optional(input, "drift") {
            timing.drift = Some(word(input, "a percentage such as 10%", |text| {
                text.strip_suffix('%')?.parse().ok()
            })?);
        } else if timing == Timing::default() || !at_end(input) {
            skip_space(input);
            return Err(expected(input, "`election`, `heartbeat`, `batch`, `session` or `drift`"));
        } else {
            return Ok(act(Action::Timing(timing)));
        }
    }
}

pub(crate) fn clients(input: In<'_, '_>) -> ModalResult<Command> {
    if optional(input, "off") {
        return Ok(act(Action::Clients(None)));
    }
    let clients = integer(input, "a number of clients, or `off`")?;
    keyword(input, "keys", "`keys` and a number")?;
    let keys = integer(input, "a number of keys")?;
    keyword(input, "writes", "`writes` and a percentage")?;
    let writes = chance(input)?;
    keyword(input, "every", "`every` and a time")?;
    let every = duration(input)?;
    let mut reads = Consistency::default();
    if optional(input, "reads") {
        let modes = Consistency::ALL.into_iter().map(|mode| (mode.name(), mode));
        reads = name(input, "a read mode (linearizable, lease, leader, or stale)", modes)?;
    }
    let workload = Workload { clients, keys, writes, every, reads };
    Ok(act(Action::Clients(Some(workload))))
}
