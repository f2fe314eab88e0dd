//! Which of the messages between the nodes were recognized as Raft's. A scenario can only aim at
//! those.

use std::collections::BTreeMap;

use kvorum_determinism::text::counts::grouped;
use kvorum_trace::{Kind, LearnedNames, RaftMessage};

use super::watch::sent_since;
use crate::live::Journal;

/// How many types of unrecognized messages are counted.
const MAX_TYPES: usize = 10;

/// A summary of the messages that nodes have sent each other.
#[derive(Default)]
pub(super) struct Traffic {
    /// How far the journal was read.
    offset: usize,
    pub(super) has_entries: bool,
    pub(super) has_vote_requests: bool,
    /// The number of unrecognized messages of each type.
    unrecognized: BTreeMap<String, u64>,
    learned: Option<LearnedNames>,
}

impl Traffic {
    /// Adds the messages that were sent since the last call.
    pub(super) fn update(&mut self, journal: &Journal, learned: Option<LearnedNames>) {
        // The election from which the name was learned is not in the journal as one.
        self.has_vote_requests |= learned.as_ref().is_some_and(LearnedNames::has_vote_request);
        self.learned = learned;
        for mail in sent_since(journal, &mut self.offset) {
            self.add(mail.message);
        }
    }

    fn add(&mut self, message: RaftMessage) {
        self.has_entries |= carries_entries(&message);
        self.has_vote_requests |= message.kind == Kind::Vote;
        let has_room =
            self.unrecognized.len() < MAX_TYPES || self.unrecognized.contains_key(&message.name);
        if message.kind == Kind::Other && has_room {
            *self.unrecognized.entry(message.name).or_default() += 1;
        }
    }

    /// Reports how Kvorum interprets the program's own names, and which are still unknown.
    pub(super) fn notes(&self) -> Vec<String> {
        self.learned.iter().map(ToString::to_string).chain(self.omission()).collect()
    }

    /// Explains which scenarios were left out, and names the messages that may be the reason.
    fn omission(&self) -> Option<String> {
        let (missing, target) = match (self.has_entries, self.has_vote_requests) {
            (true, true) => return None,
            (true, false) => ("a vote request", "an election"),
            (false, _) => ("log replication from a leader", "a leader or an election"),
        };
        let mut note = format!(
            "No message was recognized as {missing}, so Kvorum couldn't target {target} with \
             faults."
        );
        let types = self.unrecognized.iter().map(|(name, count)| match name.as_str() {
            "" => format!("without a type ({})", grouped(*count)),
            name => format!("`{name}` ({})", grouped(*count)),
        });
        let types = types.collect::<Vec<_>>().join(", ");
        if !types.is_empty() {
            note += &format!(" These messages were not recognized: {types}.");
        }
        Some(
            note + " If the program implements Raft, use --mapping to identify its messages and \
                    fields.",
        )
    }
}

/// Whether a leader sends entries of its log in this message.
pub(super) fn carries_entries(message: &RaftMessage) -> bool {
    message.kind == Kind::App && !message.entries.is_empty()
}
