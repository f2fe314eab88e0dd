//! What a program did in one step, for judges.

use kvorum_raft::{MessageKind, NodeId, Term};

use super::shown::{Shown, kind_of, promised_vote};
use crate::program::{Context, Does, Effect, Event, Failure, Plain, Source};

/// A step of a program: what it was given, and what came of it.
#[derive(Clone, Debug)]
pub struct ProgramStep {
    pub source: Source,
    pub context: Context,
    pub event: Event,
    /// What the node remembered before; `None` where it has just started.
    pub memory: Option<Plain>,
    /// What it showed before and after.
    pub before: Shown,
    pub after: Shown,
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

    /// The message that it handled, if the paper has one of that name.
    pub fn received(&self) -> Option<(MessageKind, NodeId, &Plain)> {
        match &self.event {
            Event::Receive { from, message } => Some((kind_of(message)?, *from, message)),
            _ => None,
        }
    }

    /// The messages of the paper's names that it sent: with the place among its effects.
    pub fn sent(&self) -> impl Iterator<Item = (usize, MessageKind, NodeId, &Plain)> {
        self.effects.iter().enumerate().filter_map(|(place, effect)| match &effect.does {
            Does::Send { to, message } => Some((place, kind_of(message)?, *to, message)),
            _ => None,
        })
    }

    /// The votes that it promised: with the place among its effects, the term and the candidate.
    pub fn votes(&self) -> impl Iterator<Item = (usize, Term, NodeId)> {
        self.sent().filter_map(|(place, _, to, message)| {
            let (term, candidate) = promised_vote(self.node(), to, message)?;
            Some((place, term, candidate))
        })
    }
}
