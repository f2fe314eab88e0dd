//! Where a program keeps Raft's state, and how it writes Raft's messages.
//!
//! # Design
//!
//! Judges and views read a program's memory, disk and messages only through its [`Layout`], which
//! gives terms and indexes as the paper counts them. `discovery` finds the layout once for each
//! source, by playing an election and a few writes and watching what changes. Where that shows
//! nothing, as in a program with gaps, the paper's names apply.

mod discovery;
mod messages;
mod path;
mod state;

use std::fmt;

use kvorum_determinism::text::lists::{and_list, or_list};

pub(super) use self::discovery::discover;
pub use self::messages::{MessageField, MessageLayout};
pub use self::state::{RoleKind, StateField, StateLayout};
use super::module::{ModuleRef, Part};

/// The field of a memory in which a program states its layout.
pub const STATEMENT: &str = "raftFields";

/// The most entries between two snapshots of a lab's service.
const LAB_SNAPSHOT_INTERVAL: u64 = 10;

/// How a program represents Raft. The default has the paper's names.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    pub memory: StateLayout,
    pub saved: StateLayout,
    pub messages: MessageLayout,
    /// The fields that the program's memory is known to have.
    found: Vec<StateField>,
    /// Whether the program deletes the beginning of its log, and no number tells how much of it.
    has_lost_log: bool,
    /// How many entries make the program take a snapshot, rounded up.
    pub snapshot_interval: Option<u64>,
    /// Whether a leader answers reads without an entry, as with ReadIndex or a lease.
    pub reads_without_log: bool,
}

impl Layout {
    /// The engine reports a lab's state under the paper's names, and knows none of a program for
    /// Maelstrom.
    pub(super) fn of_module(module: ModuleRef) -> Self {
        let messages = MessageLayout::of_module(module.numbering);
        let found = if module.part == Part::LinKv { Vec::new() } else { StateField::ALL.into() };
        let mut memory = StateLayout::default();
        memory.guesses_dummy = false;
        let snapshot_interval = (module.part == Part::Snapshots).then_some(LAB_SNAPSHOT_INTERVAL);
        Self {
            saved: memory.clone(),
            memory,
            messages,
            found,
            snapshot_interval,
            ..Self::default()
        }
    }

    /// The name of a field in the program's memory, such as `disk.term`; `None` if none was found.
    pub fn name_of(&self, field: StateField) -> Option<String> {
        self.memory.name_of(field).filter(|_| self.found.contains(&field))
    }
}

/// Says what each field was taken for, and which ones are missing.
impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (mut found, mut missing) = (Vec::new(), Vec::new());
        for field in StateField::ALL {
            match self.name_of(field) {
                Some(name) => found.push(format!("`{name}` as the {field}")),
                None => missing.push(field.to_string()),
            }
        }
        let base = self.memory.name_of_snapshot_index();
        found.extend(base.map(|name| format!("`{name}` as the end of the snapshot")));
        if found.is_empty() {
            return write!(
                f,
                "Kvorum found none of Raft's fields. You can identify them with `{STATEMENT}`."
            );
        }
        write!(f, "Kvorum uses {}.", and_list(&found))?;
        if self.has_lost_log {
            f.write_str(
                " It can't follow a log whose first entries have been deleted unless the program \
                 keeps a count of them in a field.",
            )
        } else if missing.is_empty() {
            Ok(())
        } else {
            write!(
                f,
                " It found no {}. You can identify missing fields with `{STATEMENT}`.",
                or_list(&missing)
            )
        }
    }
}
