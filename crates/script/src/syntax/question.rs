//! The questions that you can ask with the `why` command or with the app's buttons.

use std::fmt;

use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::parse::values::{index, key, node};
use super::parse::words::{Input, bare_word, expected, skip_space};

/// A fact whose causes can be explained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Question {
    /// How the node reached its current term.
    Term(u32),
    /// Why the node voted the way it did.
    Vote(u32),
    /// Why the node is a leader, follower, or candidate, or why it's down.
    Role(u32),
    /// How the node reached its current commit index.
    Commit(u32),
    /// How the entry got into the node's log.
    Entry(u32, u64),
    /// How the key got its current value on the node.
    Key(u32, String),
    /// How a field in the program's memory got its current value.
    Field(u32, String),
    /// Why the property was violated.
    Broken(&'static str),
}

impl Question {
    /// The number of the node that the question is about, or `None` if it's about the whole
    /// cluster.
    pub fn node(&self) -> Option<u32> {
        match self {
            Self::Term(node)
            | Self::Vote(node)
            | Self::Role(node)
            | Self::Commit(node)
            | Self::Entry(node, _)
            | Self::Field(node, _)
            | Self::Key(node, _) => Some(*node),
            Self::Broken(_) => None,
        }
    }
}

/// Names the subject of the question, such as `n2's term`.
impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Term(node) => write!(f, "n{node}'s term"),
            Self::Vote(node) => write!(f, "n{node}'s vote"),
            Self::Role(node) => write!(f, "n{node}'s role"),
            Self::Commit(node) => write!(f, "n{node}'s commit index"),
            Self::Entry(node, index) => write!(f, "entry {index} in n{node}'s log"),
            Self::Key(node, key) => write!(f, "key {key} on n{node}"),
            Self::Field(node, name) => write!(f, "field {name} on n{node}"),
            Self::Broken(property) => write!(f, "{property} is violated"),
        }
    }
}

/// Parses the words after `why`.
pub(crate) fn question(input: Input<'_, '_>) -> ModalResult<Question> {
    let id = node(input)?.0;

    skip_space(input);
    let start = input.checkpoint();
    Ok(match bare_word(input).unwrap_or_default() {
        "term" => Question::Term(id),
        "vote" => Question::Vote(id),
        "role" => Question::Role(id),
        "commit" => Question::Commit(id),
        "entry" => Question::Entry(id, index(input)?.get()),
        "key" => Question::Key(id, key(input)?.to_string()),
        _ => {
            input.reset(&start);
            return Err(expected(input, "one of term, vote, role, commit, entry, key"));
        }
    })
}
