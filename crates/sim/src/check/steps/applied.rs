//! Checks that the nodes of a module give the same commands to their services, whatever their logs
//! look like.

use kvorum_program::ProgramValue;
use kvorum_raft::Index;

use super::super::property::{Evidence, Property, Violation, broken};
use crate::cluster::ProgramStep;

#[derive(Clone, Debug, Default)]
pub(super) struct AppliedEntries {
    /// The longest list of commands that a node has applied.
    longest: ProgramValue,
    /// The first difference from it.
    pub(super) conflict: Option<Violation>,
}

impl AppliedEntries {
    pub(super) fn observe(&mut self, step: &ProgramStep) -> Result<(), Violation> {
        let applied = &step.after.reported.applied;
        if *applied == step.before.reported.applied {
            return Ok(());
        }
        let [own, longest] =
            [applied, &self.longest].map(|list| list.as_list().unwrap_or_default());
        let differing = own.iter().zip(longest).position(|(own, other)| own != other);
        if let Some(index) = differing.and_then(|place| Index::new(place as u64 + 1)) {
            let evidence = Evidence::Different { node: step.node(), index };
            let found = broken(Property::StateMachineSafety, evidence);
            self.conflict = self.conflict.or(found.err());
            return found;
        }
        if own.len() > longest.len() {
            self.longest = applied.clone();
        }
        Ok(())
    }

    pub(super) fn count(&self) -> u64 {
        self.longest.as_list().map_or(0, <[ProgramValue]>::len) as u64
    }
}
