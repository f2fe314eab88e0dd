//! The view of a node that runs a program, and its data as text.

use std::fmt::{self, Write};
use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_sim::program::ProgramValue;

use super::MAX_EXCERPT_CHARS;

/// A part of Raft's state. Kvorum's own nodes have all parts; a program has those that its memory
/// names.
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

    /// Its name in the memory of a program.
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
}

/// A set of parts; by default, all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Parts {
    /// One bit for each part.
    missing: u8,
}

impl Parts {
    pub const ALL: Self = Self { missing: 0 };

    /// The parts for which `has` is true.
    pub fn of(has: impl Fn(Part) -> bool) -> Self {
        let missing = Part::ALL.into_iter().filter(|part| !has(*part));
        Self { missing: missing.map(|part| 1 << part as u8).sum() }
    }

    pub const fn has(self, part: Part) -> bool {
        self.missing & (1 << part as u8) == 0
    }

    /// Whether this field of a memory is shown as one of these parts.
    pub fn covers(self, field: &str) -> bool {
        Part::ALL.into_iter().any(|part| self.has(part) && part.field() == field)
    }
}

/// The additional data of a node that runs a program.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgramView {
    /// The parts in its memory; while it is down, those on its disk.
    pub parts: Parts,
    /// Whether other nodes of the cluster run Kvorum's own Raft.
    pub is_mixed: bool,
    /// The fields for its card, each with a short text of its value.
    pub card: Vec<(String, String)>,
    /// The data on its disk.
    pub saved: Option<ProgramValue>,
    /// When each timer runs out, in true time.
    pub timers: Vec<(Arc<str>, Time)>,
}

/// The fields of an object; other data has none.
pub fn fields(data: &ProgramValue) -> &[(Arc<str>, ProgramValue)] {
    data.visible_fields()
}

/// The first `max` characters of a text. The rest is never formatted: a program's data can have
/// megabytes.
#[inline(never)]
pub fn excerpt(data: &dyn fmt::Display, max: usize) -> String {
    struct Bounded(String, usize);

    impl Write for Bounded {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            for letter in text.chars() {
                self.1 = self.1.checked_sub(1).ok_or(fmt::Error)?;
                self.0.push(letter);
            }
            Ok(())
        }
    }

    let mut text = Bounded(String::new(), max);
    if write!(text, "{data}").is_err() {
        text.0.push('…');
    }
    text.0
}

/// The `type` of a message, as one short line.
#[inline(never)]
pub fn type_of(message: &ProgramValue) -> Option<String> {
    let name = message.get("type")?.as_str().filter(|name| !name.is_empty())?;
    Some(excerpt(&name, 40).replace(char::is_control, " "))
}

/// The type of a message as the label of its sign, which has room for 12 letters.
pub fn label_of_type(name: &str) -> String {
    excerpt(&name, if name.chars().count() > 12 { 11 } else { 12 })
}

/// An entry of a log, without its term.
#[inline(never)]
pub(super) fn entry_words(entry: &ProgramValue) -> String {
    let rest = fields(entry).iter().filter(|(name, _)| **name != *"term");
    excerpt(&ProgramValue::Record(rest.cloned().collect()), MAX_EXCERPT_CHARS)
}
