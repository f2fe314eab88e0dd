//! Parses the commands that change the membership.

use kvorum_raft::store::ClientId;
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{Action, Operation};
use winnow::prelude::ModalResult;

use super::in_background;
use super::values::{node, node_or};
use super::words::{In, at_end, clause, comes, optional};
use crate::syntax::Command;

pub(crate) fn add(input: In<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    let learner = optional(input, "learner");
    let action = if learner { Action::Learn(node) } else { Action::Add(node) };
    Ok(in_background(input, action))
}

pub(crate) fn members(input: In<'_, '_>) -> ModalResult<Command> {
    let nodes = nodes(input, "a node such as n1", "a node such as n1, or `via` and a node")?;
    change(input, Action::Members(nodes.clone()), Change::Members(nodes))
}

pub(crate) fn remove(input: In<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    change(input, Action::Remove(node), Change::Remove(node))
}

pub(crate) fn demote(input: In<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    change(input, Action::Demote(node), Change::Demote(node))
}

/// A membership change: a direct action or, with `via`, the user's request to that node.
fn change(input: In<'_, '_>, action: Action, change: Change) -> ModalResult<Command> {
    let action = match clause(input, "via", node)? {
        None => action,
        via => Action::Request { client: ClientId::YOU, operation: Operation::Change(change), via },
    };
    Ok(in_background(input, action))
}

/// The words that end a list of nodes, beside the end of the command.
const AFTER_NODES: [&str; 5] = ["&", "via", "on", "for", "torn"];

/// Parses one or more nodes. `first` and `next` describe the expected input for errors.
pub(super) fn nodes(
    input: In<'_, '_>,
    first: &'static str,
    next: &'static str,
) -> ModalResult<Vec<NodeId>> {
    let mut nodes = vec![node_or(input, first)?];
    while !at_end(input) && !comes(input, &AFTER_NODES) {
        nodes.push(node_or(input, next)?);
    }
    Ok(nodes)
}
