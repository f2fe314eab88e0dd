//! Finds a program's [`Layout`] by experiment.
//!
//! A step is a pure function, so the program can be played aside from any run (`rig.rs`).
//! `election.rs` finds the term and the role, `vote.rs` the vote, `replication.rs` the log and the
//! commit index, `compaction.rs` the snapshots, and `forms.rs` the messages that these have seen. A
//! wrong guess would accuse a correct program, so a field is taken only if it behaves as Raft's
//! does at every point. Among several such fields, one with the paper's name wins.

mod compaction;
mod election;
mod forms;
mod replication;
mod rig;
mod vote;

use std::cell::Cell;

use self::forms::Samples;
use self::rig::{N1, Rig};
use super::path::Path;
use super::state::node_named;
use super::{Layout, STATEMENT, StateField, StateLayout};
use crate::{ProgramValue, Source};

/// The most steps of the experiment on snapshots, and of all others together. `raft.js` needs about
/// a hundred.
const MAX_STEPS: u32 = 4_000;

/// The layout as far as the experiments have got.
struct Discovery {
    layout: Layout,
    /// The memory of n1 after its first start.
    fresh: ProgramValue,
    samples: Samples,
}

pub(crate) fn discover(source: &Source) -> Layout {
    let budget = Cell::new(MAX_STEPS);
    let Some(mut rig) = Rig::start(source, &budget) else { return Layout::default() };
    let fresh = rig.memory(N1);
    let mut discovery = Discovery { layout: Layout::default(), fresh, samples: Samples::default() };
    discovery.read_statement();
    if discovery.fresh.get(STATEMENT) == Some(&ProgramValue::Null) {
        discovery.layout.messages.forms.clear();
    } else if discovery.watch_election(&mut rig).is_some() {
        discovery.watch_replication(&mut rig);
        discovery.learn_messages();
    }
    discovery.finish()
}

impl Discovery {
    /// The program's statement about a field: its path, or `None` if it says that it has none.
    fn stated(&self, field: StateField) -> Option<Option<Path>> {
        match self.fresh.get(STATEMENT)? {
            ProgramValue::Null => Some(None),
            statement => Some(statement.get(field.paper_name())?.as_str().map(Path::new)),
        }
    }

    fn read_statement(&mut self) {
        for field in StateField::ALL {
            if let Some(path) = self.stated(field) {
                self.layout.memory.set(field, path);
            }
        }
    }

    /// The paths in a memory that could be this field. One below a node's name belongs to that
    /// node.
    fn candidates(&self, field: StateField, memory: &ProgramValue) -> Vec<Path> {
        if let Some(stated) = self.stated(field) {
            return stated.into_iter().collect();
        }
        let is_own = |path: &Path| path.names().all(|name| node_named(name).is_none());
        Path::all_in(memory).into_iter().filter(is_own).collect()
    }

    /// Takes a path for a field of the memory.
    fn take(&mut self, field: StateField, path: Path) {
        self.layout.memory.set(field, Some(path));
        self.layout.found.push(field);
    }

    /// Settles the fields that no experiment has found, and that keep their stated or the paper's
    /// names.
    fn finish(self) -> Layout {
        let Self { mut layout, fresh, .. } = self;
        let taken: Vec<Path> =
            layout.found.iter().filter_map(|field| layout.memory.path(*field).cloned()).collect();
        for field in StateField::ALL {
            if layout.found.contains(&field) {
                continue;
            }
            if layout.memory.path(field).is_some_and(|path| taken.contains(path)) {
                layout.memory.set(field, None);
            }
            if field == StateField::Commit {
                let first = layout.memory.path(field).and_then(|path| path.integer(&fresh));
                layout.memory.commit_offset = (first == Some(-1)).into();
            }
            if fits(&layout.memory, field, &fresh) {
                layout.found.push(field);
            }
        }
        layout
    }
}

/// Whether a new node's memory has a value of the right type for a field.
fn fits(layout: &StateLayout, field: StateField, fresh: &ProgramValue) -> bool {
    match field {
        StateField::Term => layout.term(fresh).is_some(),
        StateField::Vote => layout.has_vote(fresh),
        StateField::Role => layout.role(fresh, N1).is_some(),
        StateField::Log => layout.log(fresh).is_some(),
        StateField::Commit => layout.commit(fresh).is_some(),
    }
}

/// The path that ends with the paper's name, or else the first.
fn prefer(paths: impl IntoIterator<Item = Path>, paper_name: &str) -> Option<Path> {
    paths.into_iter().min_by_key(|path| path.names().next_back() != Some(paper_name))
}

/// The path in saved data that has the same value as `field` in the memory, for each pair of saved
/// data and memory.
fn saved_copy(
    layout: &StateLayout,
    field: StateField,
    pairs: &[(ProgramValue, ProgramValue)],
) -> Option<Path> {
    let is_copy = |path: &Path| {
        pairs.iter().all(|(saved, memory)| path.get(saved) == layout.get(field, memory))
    };
    let copies = Path::all_in(&pairs.first()?.0).into_iter().filter(is_copy);
    prefer(copies, layout.path(field)?.names().next_back()?)
}
