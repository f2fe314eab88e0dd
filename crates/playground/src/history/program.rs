//! The program that a branch begins with.

use kvorum_raft::NodeId;
use kvorum_script::recording::{Instant, LIMITS, Recording};
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Failure, Source};

use crate::history::names::tidy;

/// A program, and the nodes that run it from the beginning of a branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Program {
    /// Empty for all nodes.
    pub nodes: Vec<NodeId>,
    pub source: Source,
}

impl Program {
    /// The program of a recording's first action, if nothing happens before it.
    pub fn of(recording: &Recording) -> Option<Self> {
        let first = recording.actions.first().filter(|first| first.when == Instant::default())?;
        let Action::Program { nodes, source } = &first.action else { return None };
        Some(Self { nodes: nodes.clone(), source: source.clone() })
    }

    pub fn into_action(self) -> Action {
        Action::Program { nodes: self.nodes, source: self.source }
    }
}

/// Fails if a branch begins with a Go module that is not loaded. A run opens with the module of its
/// shown branch alone.
#[inline(never)]
pub(crate) fn check_module(branch: &Recording) -> Result<(), Failure> {
    let source = Program::of(branch).map(|program| program.source);
    if source.is_some_and(|source| source.module().is_some() && source.listing().is_none()) {
        let why = "that branch uses a different Go module; drag the module's file into the app to \
            load it";
        return Err(Failure { place: None, why: why.into() });
    }
    Ok(())
}

/// The author that a program names in a comment such as `// Author: Ada`. The name is not verified.
pub fn author(source: &Source) -> Option<String> {
    let comments = source.text().lines().filter_map(|line| line.trim().strip_prefix("//"));
    let mut fields = comments.filter_map(|comment| comment.split_once(':'));
    let (_, name) = fields.find(|(field, _)| field.trim().eq_ignore_ascii_case("author"))?;
    tidy(name, LIMITS.title)
}
