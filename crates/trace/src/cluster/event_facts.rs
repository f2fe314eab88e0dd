//! The facts that one event of a trace produces, for the event log.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::excerpt;
use kvorum_raft::{NodeId, Note};
use kvorum_sim::cluster::{Fact, FactKind, RaftChange};

/// The longest line of a process that is shown, in characters.
const MAX_LINE_CHARS: usize = 500;

/// The time and the facts of the last event.
#[derive(Clone, Debug, Default)]
pub(crate) struct Journal {
    pub(crate) now: Time,
    pub(crate) facts: Vec<Fact>,
}

impl Journal {
    pub(crate) fn add(&mut self, what: FactKind) {
        self.facts.push(Fact { at: self.now, what });
    }

    pub(crate) fn note(&mut self, node: NodeId, note: Note) {
        self.add(FactKind::Server(node, note));
    }

    /// Reports a change in a node whose reason was not observed.
    pub(crate) fn shift(&mut self, node: NodeId, shift: RaftChange) {
        self.add(FactKind::Shifted(node, shift));
    }

    /// Reports a remark about a node among the faults. The sentence follows the node's name and a
    /// colon.
    pub(crate) fn remark(&mut self, node: NodeId, sentence: &str) {
        self.add(FactKind::Printed { node, words: shorten(sentence), is_problem: true });
    }
}

/// Cuts a line to the length that is shown.
pub(crate) fn shorten(line: &str) -> Arc<str> {
    excerpt(&line, MAX_LINE_CHARS).into()
}
