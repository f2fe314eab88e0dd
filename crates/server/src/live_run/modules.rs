//! The live run with a program: the hub's cluster runs the served lab, and a run whose module or
//! engine only a page has is parked.

use kvorum_playground::{Archive, Input, Playground, Program};
use kvorum_sim::program::Source;
use kvorum_sim::program::module::ModuleRef;

use super::{NODES, SEED};
use crate::lab::ServedLab;

/// A served lab, and its last build that the hub has taken.
pub(super) struct FollowedLab {
    served: ServedLab,
    taken: ModuleRef,
}

impl FollowedLab {
    pub(super) fn new(served: ServedLab) -> Self {
        Self { taken: served.status().program, served }
    }

    /// A new cluster that runs the lab.
    pub(super) fn new_cluster(&self) -> Playground {
        let status = self.served.status();
        let source = Some(status.program.source()).filter(is_loaded);
        let source = source.unwrap_or_else(|| self.taken.source());
        let mut playground = Playground::new(status.nodes.unwrap_or(NODES), SEED);
        // If the module is refused, the nodes run Kvorum's Raft.
        let _ = playground.apply_and_finish(Input::Program(Program { nodes: Vec::new(), source }));
        playground
    }

    /// Plays a run of a module again if there is a newer build. A page does that for itself, so the
    /// hub does it only for a terminal.
    pub(super) fn update(&mut self, playground: &mut Playground) {
        let status = self.served.status();
        if status.program == self.taken || !is_loaded(&status.program.source()) {
            return;
        }
        let previous = std::mem::replace(&mut self.taken, status.program);
        let Some(own) = playground.program() else { return };
        if let Some(module) = own.source.module() {
            let source = status.program_for(module, Some(previous)).source();
            // If the new build is refused, the run stays as it is.
            let _ = playground.apply_and_finish(Input::Program(Program { source, ..own }));
        }
    }
}

/// Whether this process has the engines of a run, and the modules of its shown branch.
pub(super) fn can_play(run: &Archive) -> bool {
    let is_at_hand = |source: &Source| source.module().is_none() || is_loaded(source);
    run.programs().iter().all(|source| source.engine().is_some())
        && run.shown_alone().programs().iter().all(is_at_hand)
}

/// The answer to a request while this run is parked.
pub(super) fn why_parked(run: &Archive) -> &'static str {
    let lacks_engine = |source: &Source| source.module().is_none() && source.engine().is_none();
    if run.programs().iter().any(lacks_engine) {
        "the server can't run the cluster's program because its JavaScript engine is still \
         being built; switch to the app's tab, or try again later"
    } else {
        "the server doesn't have the cluster's Go module; switch to the tab that loaded it \
         and try again"
    }
}

fn is_loaded(source: &Source) -> bool {
    source.listing().is_some()
}
