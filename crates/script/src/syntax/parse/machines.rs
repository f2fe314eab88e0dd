//! Parses actions on a single machine: its process, disk, clock and processor.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, ClockChange, DiskState, Status};
use winnow::prelude::ModalResult;

use super::members::nodes;
use super::values::{duration, node, offset, rate};
use super::words::{In, at_end, expected, name, optional, skip_space};
use super::{act, act_all};
use crate::syntax::Command;
use crate::syntax::aliases::all;

/// Parses an action whose only argument is a node.
pub(crate) fn on_node(action: fn(NodeId) -> Action, input: In<'_, '_>) -> ModalResult<Command> {
    node(input).map(action).map(act)
}

/// Parses an action on one or more nodes, or on `all` that it applies to. The command's name is for
/// the error if there are none.
pub(crate) fn on_nodes(
    command: &'static str,
    action: fn(NodeId) -> Action,
    applies_to: fn(Status) -> bool,
    input: In<'_, '_>,
) -> ModalResult<Command> {
    let nodes = several(command, "a node such as n1", applies_to, input)?;
    Ok(act_all(nodes.into_iter().map(action).collect()))
}

pub(crate) fn kill(input: In<'_, '_>) -> ModalResult<Command> {
    let next = "a node such as n1, or `torn`";
    let nodes = several("kill", next, |status| status != Status::Down, input)?;
    let action = if optional(input, "torn") { Action::KillTorn } else { Action::Kill };
    Ok(act_all(nodes.into_iter().map(action).collect()))
}

/// Parses a command's nodes; `next` describes the expected input after the first.
fn several(
    command: &'static str,
    next: &'static str,
    applies_to: fn(Status) -> bool,
    input: In<'_, '_>,
) -> ModalResult<Vec<NodeId>> {
    let first = "a node such as n1, or `all`";
    all(input, command, applies_to).unwrap_or_else(|| nodes(input, first, next))
}

pub(crate) fn disk(input: In<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    if optional(input, "fsync") {
        return Ok(act(Action::Disk { node, fsync: duration(input)? }));
    }
    let what = "`fsync` and a time such as 40ms, `full`, `failing`, `lies` or `ok`";
    let states = DiskState::ALL.into_iter().map(|state| (state.name(), state));
    Ok(act(Action::SetDisk { node, state: name(input, what, states)? }))
}

pub(crate) fn clock(input: In<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    Ok(act(Action::Clock { node, change: clock_change(input)? }))
}

pub(crate) fn cpu(input: In<'_, '_>) -> ModalResult<Command> {
    Ok(act(Action::Cpu { node: node(input)?, takes: duration(input)? }))
}

fn clock_change(input: In<'_, '_>) -> ModalResult<ClockChange> {
    let mut change = ClockChange::default();
    loop {
        if change.rate.is_none() && optional(input, "rate") {
            change.rate = Some(rate(input)?);
        } else if change.offset.is_none() && optional(input, "offset") {
            change.offset = Some(offset(input)?);
        } else if change == ClockChange::default() || !at_end(input) {
            skip_space(input);
            return Err(expected(input, "`rate` or `offset`"));
        } else {
            return Ok(change);
        }
    }
}
