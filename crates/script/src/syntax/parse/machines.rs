//! Parses the commands that act on a machine: its process, disk, clock, or CPU.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, ClockChange, DiskState, Status};
use winnow::prelude::ModalResult;

use super::values::{duration, node, node_list, offset, rate};
use super::words::{Input, at_end, choice, expected, skip_keyword, skip_space};
use super::{action_command, combined_command};
use crate::syntax::Command;
use crate::syntax::aliases::all_alias;

/// Parses an action whose only argument is a node.
pub(crate) fn on_node(action: fn(NodeId) -> Action, input: Input<'_, '_>) -> ModalResult<Command> {
    node(input).map(action).map(action_command)
}

/// Parses a list of nodes, and creates an action for each one. `all` stands for the nodes whose
/// status passes `applies_to`. If there are none, the error mentions `command_name`.
pub(crate) fn on_nodes(
    command_name: &'static str,
    action: fn(NodeId) -> Action,
    applies_to: fn(Status) -> bool,
    input: Input<'_, '_>,
) -> ModalResult<Command> {
    let nodes = nodes_or_all(command_name, "a node such as n1", applies_to, input)?;
    Ok(combined_command(nodes.into_iter().map(action).collect()))
}

/// Parses `kill NODE...|all [torn]`.
pub(crate) fn kill(input: Input<'_, '_>) -> ModalResult<Command> {
    let next_description = "a node such as n1, or `torn`";
    let nodes = nodes_or_all("kill", next_description, |status| status != Status::Down, input)?;
    let action = if skip_keyword(input, "torn") { Action::KillTorn } else { Action::Kill };
    Ok(combined_command(nodes.into_iter().map(action).collect()))
}

/// Parses a list of nodes or the alias `all`. `next_description` says what's expected after the
/// first node.
fn nodes_or_all(
    command_name: &'static str,
    next_description: &'static str,
    applies_to: fn(Status) -> bool,
    input: Input<'_, '_>,
) -> ModalResult<Vec<NodeId>> {
    let first_description = "a node such as n1, or `all`";
    all_alias(input, command_name, applies_to)
        .unwrap_or_else(|| node_list(input, first_description, next_description))
}

/// Parses `disk NODE fsync TIME` or `disk NODE STATE`.
pub(crate) fn disk(input: Input<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    if skip_keyword(input, "fsync") {
        return Ok(action_command(Action::Disk { node, fsync: duration(input)? }));
    }

    let description = "`fsync` and a time such as 40ms, `full`, `failing`, `lies` or `ok`";
    let states = DiskState::ALL.into_iter().map(|state| (state.name(), state));
    Ok(action_command(Action::SetDisk { node, state: choice(input, description, states)? }))
}

pub(crate) fn clock(input: Input<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    Ok(action_command(Action::Clock { node, change: clock_change(input)? }))
}

pub(crate) fn cpu(input: Input<'_, '_>) -> ModalResult<Command> {
    Ok(action_command(Action::Cpu { node: node(input)?, takes: duration(input)? }))
}

/// Parses `rate` and `offset` in either order. At least one is required, and neither may repeat.
fn clock_change(input: Input<'_, '_>) -> ModalResult<ClockChange> {
    let mut change = ClockChange::default();
    loop {
        if change.rate.is_none() && skip_keyword(input, "rate") {
            change.rate = Some(rate(input)?);
        } else if change.offset.is_none() && skip_keyword(input, "offset") {
            change.offset = Some(offset(input)?);
        } else if change == ClockChange::default() || !at_end(input) {
            skip_space(input);
            return Err(expected(input, "`rate` or `offset`"));
        } else {
            return Ok(change);
        }
    }
}
