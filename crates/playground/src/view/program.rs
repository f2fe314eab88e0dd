//! The view of a node that runs a program, and functions that format the program's data as text.

use std::fmt::{self, Write};
use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_sim::program::ProgramValue;

use super::MAX_EXCERPT_CHARS;

/// A part of Raft's state. The built-in Raft has all of them, but a program has only the parts that
/// appear as fields in its memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Role,
    Term,
    Vote,
    Log,
    Commit,
    Store,
}

impl Part {
    pub const ALL: [Self; 6] =
        [Self::Role, Self::Term, Self::Vote, Self::Log, Self::Commit, Self::Store];

    /// Returns the name of the field that holds this part in a program's memory.
    pub const fn field(self) -> &'static str {
        match self {
            Self::Role => "state",
            Self::Term => "currentTerm",
            Self::Vote => "votedFor",
            Self::Log => "log",
            Self::Commit => "commitIndex",
            Self::Store => "store",
        }
    }

    /// Returns the bit that represents this part in a [`Parts`] set.
    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

/// A set of [`Part`]s. The default set contains all of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Parts {
    /// A bit is set for each part that's absent, so that the default of 0 is the full set.
    missing: u8,
}

impl Parts {
    pub const ALL: Self = Self { missing: 0 };

    /// Builds the set of the parts for which `has` returns true.
    pub fn of(has: impl Fn(Part) -> bool) -> Self {
        let mut missing = 0;
        for part in Part::ALL {
            if !has(part) {
                missing |= part.bit();
            }
        }
        Self { missing }
    }

    pub const fn has(self, part: Part) -> bool {
        self.missing & part.bit() == 0
    }

    /// Whether `field` in a program's memory holds one of the parts in this set.
    pub fn covers(self, field: &str) -> bool {
        Part::ALL.into_iter().any(|part| self.has(part) && part.field() == field)
    }
}

/// Extra information about a node that runs a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramView {
    /// The parts in the program's memory, or on its disk while the node is down.
    pub parts: Parts,
    /// Whether other nodes in the cluster run the built-in Raft.
    pub is_mixed: bool,
    /// The name and abbreviated value of each field to show on the node's card.
    pub card: Vec<(String, String)>,
    /// The data on the node's disk.
    pub saved: Option<ProgramValue>,
    /// When each timer expires, in true time rather than by the node's own clock.
    pub timers: Vec<(Arc<str>, Time)>,
}

/// Returns the fields to display for an object, or an empty slice for any other kind of value.
pub fn fields(data: &ProgramValue) -> &[(Arc<str>, ProgramValue)] {
    data.visible_fields()
}

/// Formats `value`, replacing anything after the first `max_chars` characters with an ellipsis.
/// Formatting stops at the limit, because a program's data can be megabytes long.
#[inline(never)]
pub fn excerpt(value: &dyn fmt::Display, max_chars: usize) -> String {
    let mut writer = BoundedWriter { text: String::new(), chars_left: max_chars };
    let is_truncated = write!(writer, "{value}").is_err();
    if is_truncated {
        writer.text.push('…');
    }
    writer.text
}

/// Collects a limited number of characters, and then aborts formatting by returning an error.
struct BoundedWriter {
    text: String,
    chars_left: usize,
}

impl Write for BoundedWriter {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for character in text.chars() {
            if self.chars_left == 0 {
                return Err(fmt::Error);
            }
            self.chars_left -= 1;
            self.text.push(character);
        }
        Ok(())
    }
}

/// Returns the `type` field of a program's message, shortened to fit on one line. Returns `None` if
/// the field is missing, empty, or not a string.
pub fn type_of(message: &ProgramValue) -> Option<String> {
    const MAX_TYPE_CHARS: usize = 40;

    let name = message.get("type")?.as_str().filter(|name| !name.is_empty())?;
    Some(excerpt(&name, MAX_TYPE_CHARS).replace(char::is_control, " "))
}

/// Shortens the name of a message type to fit the label on a message in flight.
pub fn label_of_type(name: &str) -> String {
    const MAX_LABEL_CHARS: usize = 12;

    // If the name has to be truncated, leave room for the ellipsis.
    let is_too_long = name.chars().count() > MAX_LABEL_CHARS;
    let max_chars = if is_too_long { MAX_LABEL_CHARS - 1 } else { MAX_LABEL_CHARS };
    excerpt(&name, max_chars)
}

/// Summarizes an entry in a program's log. It leaves out the term, which is displayed separately.
#[inline(never)]
pub(super) fn describe_entry(entry: &ProgramValue) -> String {
    let other_fields = fields(entry).iter().filter(|(name, _)| name.as_ref() != "term");
    let entry_without_term = ProgramValue::Record(other_fields.cloned().collect());
    excerpt(&entry_without_term, MAX_EXCERPT_CHARS)
}
