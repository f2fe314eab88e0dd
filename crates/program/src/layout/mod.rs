//! Where a program keeps Raft's state, and how it writes Raft's messages.
//!
//! # Design
//!
//! Checkers and views read a program's memory, disk, and messages only through its [`Layout`],
//! which converts terms and indexes to the paper's numbering. The `discovery` module finds the
//! layout once per source, by running an election and a few writes and watching what changes. If
//! that reveals nothing, as with an unfinished program, the paper's names apply.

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

/// The memory field in which a program can declare its own layout.
pub const DECLARATION_FIELD: &str = "raftFields";

/// The maximum number of entries between two snapshots of a lab's service.
const LAB_SNAPSHOT_INTERVAL: u64 = 10;

/// How a program represents Raft's state and messages. The default uses the paper's names.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    pub memory: StateLayout,
    pub saved: StateLayout,
    pub messages: MessageLayout,
    /// The fields that the program's memory is known to have.
    found_fields: Vec<StateField>,
    /// Whether Kvorum had to guess what any of those fields means. It doesn't for a field that the
    /// program declares, or that has the paper's name.
    pub has_guessed_fields: bool,
    /// Whether the program deletes the start of its log without a count that we can follow.
    has_untracked_compaction: bool,
    /// After how many entries the program takes a snapshot, rounded up.
    pub snapshot_interval: Option<u64>,
    /// Whether a leader serves reads without appending an entry, as with ReadIndex or a lease.
    pub reads_without_log: bool,
}

impl Layout {
    /// Returns the layout of a compiled program. Its engine reports a lab's state under the paper's
    /// names, but knows nothing about the state of a Maelstrom program.
    pub(super) fn for_module(module: ModuleRef) -> Self {
        let messages = MessageLayout::for_module(module.numbering);
        let found_fields =
            if module.part == Part::LinKv { Vec::new() } else { StateField::ALL.into() };

        let mut memory = StateLayout::default();
        memory.infers_dummy = false;

        let snapshot_interval = (module.part == Part::Snapshots).then_some(LAB_SNAPSHOT_INTERVAL);
        Self {
            saved: memory.clone(),
            memory,
            messages,
            found_fields,
            has_guessed_fields: true,
            snapshot_interval,
            ..Self::default()
        }
    }

    /// Returns the program's name for a field, such as `disk.term`, or `None` if it wasn't found.
    pub fn name_of(&self, field: StateField) -> Option<String> {
        if self.found_fields.contains(&field) { self.memory.name_of(field) } else { None }
    }
}

/// Tells the program's author which fields Kvorum uses, and which ones it couldn't find.
impl fmt::Display for Layout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut found = Vec::new();
        let mut missing = Vec::new();
        for field in StateField::ALL {
            match self.name_of(field) {
                Some(name) => found.push(format!("`{name}` as the {field}")),
                None => missing.push(field.to_string()),
            }
        }
        if let Some(name) = self.memory.name_of_snapshot_index() {
            found.push(format!("`{name}` as the end of the snapshot"));
        }

        if found.is_empty() {
            return write!(
                f,
                "Kvorum found none of Raft's fields. You can identify them with `{DECLARATION_FIELD}`."
            );
        }

        write!(f, "Kvorum uses {}.", and_list(&found))?;
        if self.has_untracked_compaction {
            f.write_str(
                " It can't follow a log whose first entries have been deleted unless the program \
                 keeps a count of them in a field.",
            )
        } else if missing.is_empty() {
            Ok(())
        } else {
            write!(
                f,
                " It found no {}. You can identify missing fields with `{DECLARATION_FIELD}`.",
                or_list(&missing)
            )
        }
    }
}
