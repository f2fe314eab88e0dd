//! Works out a program's [`Layout`] by experiment.
//!
//! # The problem
//!
//! Checkers need a node's term, vote, role, log, and commit index, but a program can call them
//! whatever it likes. One program has `currentTerm: 2, state: "leader"`, and another has
//! `disk: { epoch: 2 }, mode: 1`.
//!
//! # The idea
//!
//! A step is a pure function, so we can run three nodes in a sandbox without affecting any run. We
//! lead them through situations in which we know what Raft's state must do, and see which fields do
//! that. For example, if `disk.epoch` grows by one whenever n1 starts an election, and n2 adopts it
//! from n1's request, then it's the term. Where watching isn't enough, we change a field in a copy
//! of the sandbox and see whether the node behaves differently.
//!
//! Each experiment builds on the earlier ones:
//!
//! 1. `election.rs` finds the term, and uses `vote.rs` and `role.rs` to find the vote and the role.
//! 2. `replication.rs` sends writes, from which `log.rs` finds the log and the commit index.
//! 3. `compaction.rs` sends more writes to see how snapshots change the log's numbering.
//! 4. `messages.rs` finds the format of the messages that the other experiments have collected.
//!
//! # When in doubt
//!
//! A wrong guess would blame a correct program, so a field has to behave like Raft's in every
//! observation. If several do, we prefer the paper's name, and if none does, we fall back on that
//! name. A program can also declare its fields in [`DECLARATION_FIELD`], which rules out all
//! others.
//!
//! The programs that most need checking have bugs, so many of the special cases in these modules
//! keep a bug from hiding the very field that would reveal it.

mod compaction;
mod election;
mod log;
mod messages;
mod replication;
mod role;
mod sandbox;
mod vote;

use std::cell::Cell;

use self::messages::MessageSamples;
use self::sandbox::{N1, Sandbox};
use super::path::Path;
use super::state::parse_node_name;
use super::{DECLARATION_FIELD, Layout, StateField, StateLayout};
use crate::{ProgramValue, Source};

/// The step budget. The compaction experiment gets this many steps, and all the others share the
/// same number again. `raft.js` needs about a hundred.
const MAX_STEPS: u32 = 4_000;

/// What the experiments have found so far.
struct Discovery {
    layout: Layout,
    /// The memory of n1 right after its first start.
    initial_memory: ProgramValue,
    samples: MessageSamples,
}

/// Runs the experiments on a program. Whatever they can't identify keeps the paper's name.
pub(crate) fn discover(source: &Source) -> Layout {
    let budget = Cell::new(MAX_STEPS);
    let Some(mut cluster) = Sandbox::start(source, &budget) else { return Layout::default() };

    let mut discovery = Discovery {
        layout: Layout::default(),
        initial_memory: cluster.memory(N1),
        samples: MessageSamples::default(),
    };
    discovery.apply_declared_paths();

    let declares_no_raft =
        discovery.initial_memory.get(DECLARATION_FIELD) == Some(&ProgramValue::Null);
    if declares_no_raft {
        discovery.layout.messages.formats.clear();
    } else if discovery.observe_election(&mut cluster).is_some() {
        discovery.observe_replication(&mut cluster);
        discovery.find_message_formats();
    }
    discovery.finish()
}

impl Discovery {
    /// Returns the path that the program declares for `field`. The result is `Some(None)` if the
    /// program declares that it has no such field, and `None` if it doesn't mention the field.
    fn declared_path(&self, field: StateField) -> Option<Option<Path>> {
        match self.initial_memory.get(DECLARATION_FIELD)? {
            ProgramValue::Null => Some(None),
            declaration => Some(declaration.get(field.paper_name())?.as_str().map(Path::new)),
        }
    }

    fn apply_declared_paths(&mut self) {
        for field in StateField::ALL {
            if let Some(path) = self.declared_path(field) {
                self.layout.memory.set_path(field, path);
            }
        }
    }

    /// Lists the paths in `memory` that an experiment should consider for `field`.
    fn possible_paths(&self, field: StateField, memory: &ProgramValue) -> Vec<Path> {
        if let Some(declared) = self.declared_path(field) {
            return declared.into_iter().collect();
        }

        // A path such as `matchIndex.n2` describes the node that it names.
        let names_no_node = |path: &Path| path.names().all(|name| parse_node_name(name).is_none());
        Path::all_in(memory).into_iter().filter(names_no_node).collect()
    }

    /// Records that the program's memory holds `field` at `path`.
    fn record_field(&mut self, field: StateField, path: Path) {
        if self.declared_path(field).is_none() && path.last_name() != Some(field.paper_name()) {
            self.layout.has_guessed_fields = true;
        }
        self.layout.memory.set_path(field, Some(path));
        self.layout.found_fields.push(field);
    }

    /// Completes the layout. A field that no experiment identified still counts as found if a new
    /// node has a plausible value under the declared name, or otherwise under the paper's name.
    fn finish(self) -> Layout {
        let Self { mut layout, initial_memory, .. } = self;
        let identified = layout.found_fields.iter();
        let used_paths: Vec<Path> =
            identified.filter_map(|field| layout.memory.path(*field).cloned()).collect();

        for field in StateField::ALL {
            if layout.found_fields.contains(&field) {
                continue;
            }

            // The program may use the paper's name for a different field.
            if layout.memory.path(field).is_some_and(|path| used_paths.contains(path)) {
                layout.memory.set_path(field, None);
            }

            // A commit index that starts at -1 counts entries from 0.
            if field == StateField::Commit {
                let path = layout.memory.path(field);
                let initial_commit = path.and_then(|path| path.integer(&initial_memory));
                let counts_from_zero = initial_commit == Some(-1);
                layout.memory.commit_offset = i64::from(counts_from_zero);
            }

            if can_read_field(&layout.memory, field, &initial_memory) {
                layout.found_fields.push(field);
            }
        }
        layout
    }
}

/// Whether n1's `memory` has a value of the right type where `layout` expects `field`.
fn can_read_field(layout: &StateLayout, field: StateField, memory: &ProgramValue) -> bool {
    match field {
        StateField::Term => layout.term(memory).is_some(),
        StateField::Vote => layout.has_vote(memory),
        StateField::Role => layout.role(memory, N1).is_some(),
        StateField::Log => layout.log(memory).is_some(),
        StateField::Commit => layout.commit(memory).is_some(),
    }
}

/// Returns the first path that ends in `name`, or the first path of all if none does.
fn prefer_name(paths: impl IntoIterator<Item = Path>, name: &str) -> Option<Path> {
    paths.into_iter().min_by_key(|path| path.last_name() != Some(name))
}

/// A node's memory and saved data at the same moment.
struct NodeData {
    memory: ProgramValue,
    saved: ProgramValue,
}

/// Finds where the program saves `field`, by looking for a path in the saved data that matches the
/// value in memory in every sample.
fn find_saved_path(
    memory_layout: &StateLayout,
    field: StateField,
    samples: &[NodeData],
) -> Option<Path> {
    let matches_memory = |path: &Path| {
        samples.iter().all(|node| path.get(&node.saved) == memory_layout.get(field, &node.memory))
    };
    let copies = Path::all_in(&samples.first()?.saved).into_iter().filter(matches_memory);
    prefer_name(copies, memory_layout.path(field)?.last_name()?)
}
