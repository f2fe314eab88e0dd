//! Collects the facts that one trace event contributes to the event log.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_playground::view::excerpt;
use kvorum_raft::{NodeId, Note};
use kvorum_sim::cluster::{Fact, FactKind, RaftChange};

/// Lines that a process prints are shortened to this many characters.
const MAX_LINE_CHARS: usize = 500;

/// The time of the latest trace event, and the facts that it adds to the event log.
#[derive(Clone, Debug, Default)]
pub(crate) struct EventFacts {
    pub(crate) now: Time,
    pub(crate) facts: Vec<Fact>,
}

impl EventFacts {
    /// Reports a fact at the time of the current event.
    pub(crate) fn add(&mut self, what: FactKind) {
        self.facts.push(Fact { at: self.now, what });
    }

    /// Reports a step that a node took, in the same terms that a simulated node would use.
    pub(crate) fn note(&mut self, node: NodeId, note: Note) {
        self.add(FactKind::Server(node, note));
    }

    /// Reports a change in a node's state when we didn't observe the reason for it.
    pub(crate) fn change(&mut self, node: NodeId, change: RaftChange) {
        self.add(FactKind::Shifted(node, change));
    }

    /// Reports a sentence about a node, which is listed as a problem. It's displayed after the
    /// node's name and a colon.
    pub(crate) fn remark(&mut self, node: NodeId, sentence: &str) {
        self.add(FactKind::Printed { node, words: shorten(sentence), is_problem: true });
    }
}

pub(crate) fn shorten(line: &str) -> Arc<str> {
    excerpt(&line, MAX_LINE_CHARS).into()
}
