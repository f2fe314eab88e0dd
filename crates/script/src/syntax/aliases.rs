//! The aliases `leader` (one node) and `all` (several), which are resolved when a line runs.
//!
//! A line with an alias is parsed twice. The first pass only checks the syntax, since the nodes are
//! not known yet. The second pass substitutes the nodes when the line runs, so actions and
//! recordings contain only node numbers.

use std::fmt;

use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Cluster, Server, Status};
use winnow::prelude::ModalResult;

use super::parse::words::{In, ParserState, Words, expected, optional};
use super::parse::{command, requests};
use crate::http::Curl;
use crate::syntax::Command;

/// How the parser resolves aliases.
#[derive(Clone, Debug, Default)]
pub(crate) enum Aliases {
    /// The nodes are not known yet.
    #[default]
    Unknown,
    /// Aliases are refused, as in the lines of a recording.
    Refused,
    /// The nodes at the instant when the line runs.
    Known { leader: Option<NodeId>, servers: Vec<(NodeId, Status)> },
}

/// The text of a command that contains an alias, or of a `curl` line that depends on the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnresolvedCommand(String);

/// Why an alias matches no node at the moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AliasError {
    /// `leader`: no running node leads.
    Leads,
    /// `all`: this command applies to no node.
    Is(&'static str),
}

impl fmt::Display for AliasError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leads => {
                write!(f, "there is no leader right now, so `leader` doesn't refer to any node")
            }
            Self::Is(command) => write!(f, "there is no node to {command}"),
        }
    }
}

impl UnresolvedCommand {
    pub(crate) fn new(text: &str) -> Self {
        Self(text.to_string())
    }

    pub(crate) fn is_program(&self) -> bool {
        self.0.starts_with("program")
    }

    /// The command with its aliases resolved in this cluster. Fails if an alias matches no node.
    pub fn resolve(&self, cluster: &Cluster) -> Result<Command, AliasError> {
        if let Some(input) = self.0.strip_prefix("curl")
            && let Ok(route) = requests::route(&mut Words { input, state: ParserState::default() })
        {
            return Ok(Command::Curl(Curl::of(route, Some(cluster))));
        }
        let servers = cluster.servers().map(|server| (Server::id(server), server.status()));
        self.resolve_for(cluster.leader(), servers.collect())
    }

    /// Like [`Self::resolve`] for any cluster, given its leader and the status of its nodes.
    pub fn resolve_for(
        &self,
        leader: Option<NodeId>,
        servers: Vec<(NodeId, Status)>,
    ) -> Result<Command, AliasError> {
        let aliases = Aliases::Known { leader, servers };
        let state = ParserState { aliases, ..ParserState::default() };
        let mut input = Words { input: &self.0, state };
        // The line has parsed before, so only an alias can fail.
        command(&mut input).map_err(|_| input.state.alias_error.unwrap_or(AliasError::Leads))
    }
}

/// Replaces an alias while a line's syntax is checked.
const PLACEHOLDER_NODE: NodeId = NodeId(1);

/// Resolves `leader`, if that is the next word.
pub(crate) fn leader(input: In<'_, '_>) -> Option<ModalResult<NodeId>> {
    let leader = match &input.state.aliases {
        Aliases::Refused => return None,
        Aliases::Unknown => Some(PLACEHOLDER_NODE),
        Aliases::Known { leader, .. } => *leader,
    };
    optional(input, "leader").then(|| substitute(input, leader, AliasError::Leads))
}

/// Resolves `all`, if that is the next word, to the nodes that the command applies to.
pub(crate) fn all(
    input: In<'_, '_>,
    command: &'static str,
    applies_to: fn(Status) -> bool,
) -> Option<ModalResult<Vec<NodeId>>> {
    let all = match &input.state.aliases {
        Aliases::Refused => return None,
        Aliases::Unknown => vec![PLACEHOLDER_NODE],
        Aliases::Known { servers, .. } => {
            let able = servers.iter().filter(|(_, status)| applies_to(*status));
            able.map(|(node, _)| *node).collect()
        }
    };
    let all = Some(all).filter(|all| !all.is_empty());
    optional(input, "all").then(|| substitute(input, all, AliasError::Is(command)))
}

fn substitute<T>(input: In<'_, '_>, nodes: Option<T>, alias_error: AliasError) -> ModalResult<T> {
    input.state.has_alias |= matches!(input.state.aliases, Aliases::Unknown);
    nodes.ok_or_else(|| {
        input.state.alias_error = Some(alias_error);
        expected(input, "a name that refers to a node")
    })
}
