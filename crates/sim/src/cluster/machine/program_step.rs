//! The record of one step of a program, for the judges.

use std::sync::Arc;

use kvorum_program::layout::Layout;
use kvorum_program::{Context, Effect, EffectKind, Event, Failure, ProgramValue, Source};
use kvorum_raft::{Index, MessageKind, NodeId, Term};

use super::raft_fields::RaftFields;

/// The inputs and results of one step of a program.
#[derive(Clone, Debug)]
pub struct ProgramStep {
    pub source: Source,
    pub context: Context,
    pub event: Event,
    /// The memory before the step; `None` if the node has just started.
    pub memory: Option<ProgramValue>,
    /// The Raft fields before and after the step.
    pub before: RaftFields,
    pub after: RaftFields,
    pub effects: Vec<Effect>,
    /// Whether a timer runs after the step.
    pub has_timer: bool,
    pub failed: Option<Failure>,
}

impl ProgramStep {
    pub fn node(&self) -> NodeId {
        self.context.id
    }

    /// How many nodes the cluster has.
    pub fn nodes(&self) -> usize {
        self.context.peers.len() + 1
    }

    /// How its program represents Raft.
    pub fn layout(&self) -> &Layout {
        self.source.layout()
    }

    /// Whether a snapshot may have replaced entries of the log. Those of a module can't be seen.
    pub(crate) fn may_rewrite_log(&self) -> bool {
        let (before, after) = (&self.before.log, &self.after.log);
        let has_snapshot = self.after.compacted() > self.before.compacted();
        (has_snapshot || self.source.module().is_some())
            && !Arc::ptr_eq(before, after)
            && !after.starts_with(before)
    }

    /// The commit index after the step, if the step has raised it.
    pub(crate) fn new_commit_index(&self) -> Option<Index> {
        self.after.commit_index.filter(|index| Some(*index) > self.before.commit_index)
    }

    /// The message that the step handled, if it is one of Raft's.
    pub fn received(&self) -> Option<(MessageKind, NodeId, &ProgramValue)> {
        match &self.event {
            Event::Receive { from, message } => {
                Some((self.layout().messages.kind(message)?, *from, message))
            }
            _ => None,
        }
    }

    /// The Raft messages that the step sent, each with its index in `effects`.
    pub fn sent(&self) -> impl Iterator<Item = (usize, MessageKind, NodeId, &ProgramValue)> {
        self.effects.iter().enumerate().filter_map(|(place, effect)| match &effect.does {
            EffectKind::Send { to, message } => {
                Some((place, self.layout().messages.kind(message)?, *to, message))
            }
            _ => None,
        })
    }

    /// The votes that the step promised: the index in `effects`, the term and the candidate.
    pub fn votes(&self) -> impl Iterator<Item = (usize, Term, NodeId)> {
        self.sent().filter_map(|(place, _, to, message)| {
            let (term, candidate) =
                self.layout().messages.promised_vote((self.node(), to), message)?;
            Some((place, term, candidate))
        })
    }
}
