//! The aliases `leader` (one node) and `all` (several), which are resolved when a line runs.
//!
//! A line with an alias is parsed twice. The first pass only checks the syntax, since the nodes
//! aren't known yet. The second pass substitutes the nodes when the line runs, so actions and
//! recordings contain only node numbers.

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Cluster, Machine, Status};
use winnow::error::{ContextError, ErrMode};
use winnow::prelude::ModalResult;

use super::parse::words::{Input, ParserState, Words, expected, skip_keyword};
use super::parse::{command, requests};
use crate::curl::Curl;
use crate::syntax::Command;

/// How the parser resolves aliases.
#[derive(Clone, Debug, Default)]
pub(crate) enum Aliases {
    /// The nodes aren't known yet, so only the syntax is checked.
    #[default]
    Unknown,
    /// Aliases are syntax errors, as in the lines of a recording.
    Rejected,
    /// The line is about to run, and this is the state of the cluster.
    Known { leader: Option<NodeId>, machines: Vec<(NodeId, Status)> },
}

/// The text of a command that contains an alias, or of a `curl` line that depends on the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnresolvedCommand(String);

/// Why an alias matches no node at the moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AliasError {
    /// The command uses `leader`, but none of the running nodes is a leader.
    #[error("there is no leader right now, so `leader` doesn't refer to any node")]
    Leads,
    /// The command with this name uses `all`, but it doesn't apply to any node.
    #[error("there is no node to {0}")]
    Is(&'static str),
}

impl UnresolvedCommand {
    pub(crate) fn new(text: &str) -> Self {
        Self(text.to_string())
    }

    pub(crate) fn is_program(&self) -> bool {
        self.0.starts_with("program")
    }

    /// Parses the command again, using the current state of `cluster`. Fails if an alias matches no
    /// node.
    pub fn resolve(&self, cluster: &Cluster) -> Result<Command, AliasError> {
        // A `curl` line has no aliases, but its request depends on the cluster.
        if let Some(input) = self.0.strip_prefix("curl")
            && let Ok(route) = requests::route(&mut Words { input, state: ParserState::default() })
        {
            return Ok(Command::Curl(Curl::of(route, Some(cluster))));
        }

        let machines = cluster.machines().map(|machine| (Machine::id(machine), machine.status()));
        self.resolve_for(cluster.leader(), machines.collect())
    }

    /// Resolves aliases like [`Self::resolve`], but needs only the leader and each node's status,
    /// so the cluster doesn't have to be simulated.
    pub fn resolve_for(
        &self,
        leader: Option<NodeId>,
        machines: Vec<(NodeId, Status)>,
    ) -> Result<Command, AliasError> {
        let aliases = Aliases::Known { leader, machines };
        let state = ParserState { aliases, ..ParserState::default() };
        let mut input = Words { input: &self.0, state };

        // The syntax has already been checked, so only an alias can fail.
        command(&mut input).map_err(|_| input.state.alias_error.unwrap_or(AliasError::Leads))
    }
}

/// Stands in for an alias while a line's syntax is being checked.
const PLACEHOLDER_NODE: NodeId = NodeId(1);

/// Parses `leader` and resolves it to a node. Returns `None` without consuming anything if another
/// word comes next, or if aliases aren't allowed.
pub(crate) fn leader_alias(input: Input<'_, '_>) -> Option<ModalResult<NodeId>> {
    let leader = match &input.state.aliases {
        Aliases::Rejected => return None,
        Aliases::Unknown => Some(PLACEHOLDER_NODE),
        Aliases::Known { leader, .. } => *leader,
    };
    if !skip_keyword(input, "leader") {
        return None;
    }

    input.state.defer_until_run();
    Some(leader.ok_or_else(|| unmatched_alias(input, AliasError::Leads)))
}

/// Parses `all` and resolves it to the nodes that the command applies to. Returns `None` without
/// consuming anything if another word comes next, or if aliases aren't allowed.
pub(crate) fn all_alias(
    input: Input<'_, '_>,
    command_name: &'static str,
    applies_to: fn(Status) -> bool,
) -> Option<ModalResult<Vec<NodeId>>> {
    let nodes: Vec<NodeId> = match &input.state.aliases {
        Aliases::Rejected => return None,
        Aliases::Unknown => vec![PLACEHOLDER_NODE],
        Aliases::Known { machines, .. } => {
            let applicable = machines.iter().filter(|(_, status)| applies_to(*status));
            applicable.map(|(node, _)| *node).collect()
        }
    };
    if !skip_keyword(input, "all") {
        return None;
    }

    input.state.defer_until_run();
    if nodes.is_empty() {
        return Some(Err(unmatched_alias(input, AliasError::Is(command_name))));
    }
    Some(Ok(nodes))
}

/// Creates the parse error for an alias that matches no node. The reason is kept in the parser's
/// state, where [`UnresolvedCommand::resolve_for`] picks it up.
fn unmatched_alias(input: Input<'_, '_>, error: AliasError) -> ErrMode<ContextError> {
    input.state.alias_error = Some(error);
    expected(input, "a name that refers to a node")
}
