//! Separates the violations that a module's behavior shows from those that rest on a guess about its fields.

use super::super::Run;
use super::super::property::{Evidence, Property, Violation};

impl Violation {
    /// Whether the judges may have seen this only in the fields that were taken for the log and the commit index.
    pub fn rests_on_fields(&self) -> bool {
        matches!(
            self.evidence,
            Evidence::Overwritten { .. }
                | Evidence::Mismatch { .. }
                | Evidence::Missing { .. }
                | Evidence::Different { .. }
                | Evidence::Beyond { .. }
                | Evidence::LostWrite { .. }
                | Evidence::CommitWentBack { .. }
        )
    }
}

impl Run {
    /// A violation of safety that a module's messages, applied entries or answers show, whatever its fields mean.
    pub fn observed_violation(&self) -> Option<Violation> {
        let mut all = self.violations().iter().map(|(_, violation)| *violation);
        let other = all.find(|it| !it.rests_on_fields() && it.property != Property::Liveness);
        self.steps.applied.conflict.or(other)
    }
}
