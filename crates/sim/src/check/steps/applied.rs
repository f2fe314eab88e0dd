//! Checks that the nodes of a module give the same commands to their services, whatever their logs look like.

use kvorum_raft::Index;

use super::super::property::{Evidence, Property, Violation, broken};
use crate::cluster::ProgramStep;
use crate::program::ProgramValue;

/// The longest list of commands that a node has applied.
#[derive(Clone, Debug, Default)]
pub(super) struct AppliedEntries(ProgramValue);

impl AppliedEntries {
    pub(super) fn observe(&mut self, step: &ProgramStep) -> Result<(), Violation> {
        let applied = &step.after.reported.applied;
        if *applied == step.before.reported.applied {
            return Ok(());
        }
        let [own, longest] = [applied, &self.0].map(|list| list.as_list().unwrap_or_default());
        let differing = own.iter().zip(longest).position(|(own, other)| own != other);
        if let Some(index) = differing.and_then(|place| Index::new(place as u64 + 1)) {
            let evidence = Evidence::Different { node: step.node(), index };
            return broken(Property::StateMachineSafety, evidence);
        }
        if own.len() > longest.len() {
            self.0 = applied.clone();
        }
        Ok(())
    }

    pub(super) fn count(&self) -> u64 {
        self.0.as_list().map_or(0, <[ProgramValue]>::len) as u64
    }
}
