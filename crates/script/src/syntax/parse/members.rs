//! Parses the commands that change the membership.

use kvorum_raft::Change;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Operation};
use winnow::prelude::ModalResult;

use super::maybe_in_background;
use super::values::{node, node_list};
use super::words::{Input, optional_clause, skip_keyword};
use crate::syntax::Command;

/// Parses `add NODE [learner] [&]`.
pub(crate) fn add(input: Input<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    let is_learner = skip_keyword(input, "learner");
    let action = if is_learner { Action::Learn(node) } else { Action::Add(node) };
    Ok(maybe_in_background(input, action))
}

/// Parses `members NODE... [via NODE] [&]`.
pub(crate) fn members(input: Input<'_, '_>) -> ModalResult<Command> {
    let nodes = node_list(input, "a node such as n1", "a node such as n1, or `via` and a node")?;
    membership_change(input, Action::Members(nodes.clone()), Change::Members(nodes))
}

pub(crate) fn remove(input: Input<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    membership_change(input, Action::Remove(node), Change::Remove(node))
}

pub(crate) fn demote(input: Input<'_, '_>) -> ModalResult<Command> {
    let node = node(input)?;
    membership_change(input, Action::Demote(node), Change::Demote(node))
}

/// Parses the `[via NODE] [&]` that ends a membership change. With `via`, the user's client sends
/// `change` to that node. Otherwise, the command is `direct_action`.
fn membership_change(
    input: Input<'_, '_>,
    direct_action: Action,
    change: Change,
) -> ModalResult<Command> {
    let via = optional_clause(input, "via", node)?;
    let action = if via.is_some() {
        Action::Request { client: ClientId::YOU, operation: Operation::Change(change), via }
    } else {
        direct_action
    };
    Ok(maybe_in_background(input, action))
}
