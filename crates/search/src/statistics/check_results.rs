//! Combines the checkers' results from all the runs of a search into one result per property. The
//! outcome doesn't depend on the order in which the runs are added.

use std::collections::BTreeSet;

use kvorum_sim::check::{
    CheckResult, CheckResults, MissingEvidence, Property, Run, check_result_of,
};

use crate::trial::programs::tests_only_elections;

/// The combined results of all runs so far. A property holds if it held in at least one run and was
/// violated in none.
#[derive(Clone, Debug, Default)]
pub struct SearchChecks {
    pub check_results: CheckResults,
    /// The number of runs in which the linearizability checker gave up, so that their responses
    /// don't count as evidence.
    pub undecided_runs: u64,
    /// The properties that were violated while the search was looking for another one.
    pub ignored_violations: BTreeSet<&'static str>,
    /// The search is inconclusive unless some run was able to check this property.
    required_property: Option<Property>,
}

impl SearchChecks {
    /// Adds a run's result for the `wanted` property, or for every property if that's `None`.
    pub fn add(&mut self, run: &Run, wanted: Option<Property>) {
        let stalled_by_chance = false;
        self.add_since(&CheckResults::new(), run, wanted, stalled_by_chance);
    }

    /// Like [`Self::add`], but for a run that stalled by chance, which doesn't violate liveness.
    pub fn add_chance_stall(&mut self, run: &Run, wanted: Option<Property>) {
        let stalled_by_chance = true;
        self.add_since(&CheckResults::new(), run, wanted, stalled_by_chance);
    }

    /// Adds a run that continues an earlier one. `prefix` holds the results for the part that they
    /// share, whose evidence has already been counted.
    pub(crate) fn add_since(
        &mut self,
        prefix: &CheckResults,
        run: &Run,
        wanted: Option<Property>,
        stalled_by_chance: bool,
    ) {
        self.required_property = wanted.or(property_required_of_programs(run));
        if run.linearizability().undecided() > 0 {
            self.undecided_runs += 1;
        }

        if let Some(wanted) = wanted {
            // A stall may be bad luck, which only a search for liveness violations looks into.
            let violated = run.violations().iter().map(|(_, violation)| violation.property);
            let ignored = violated.filter(|other| ![wanted, Property::Liveness].contains(other));
            self.ignored_violations.extend(ignored.map(Property::name));
        }

        let check_results = match wanted {
            Some(property) => vec![(property.name(), run.check_result(property))],
            None => run.check_results(),
        };
        for (property, mut check_result) in check_results {
            // Even a correct program can stall by chance, so that isn't a violation.
            if stalled_by_chance && property == Property::Liveness.name() {
                check_result =
                    CheckResult::not_checked("a run stalled by chance", "Run the test for longer.");
            }
            if let CheckResult::Holds { count, .. } = &mut check_result {
                *count = count.saturating_sub(evidence_count(prefix, property));
            }
            self.add_check_result(property, check_result);
        }
    }

    /// Adds the runs of another search for the same property.
    pub fn merge(&mut self, other: &Self) {
        self.required_property = self.required_property.or(other.required_property);
        self.undecided_runs += other.undecided_runs;
        self.ignored_violations.extend(&other.ignored_violations);
        for (property, check_result) in &other.check_results {
            self.add_check_result(property, check_result.clone());
        }
    }

    fn add_check_result(&mut self, property: &'static str, check_result: CheckResult) {
        match self.check_results.iter_mut().find(|(name, _)| *name == property) {
            Some((_, total)) => combine(total, check_result),
            None => self.check_results.push((property, check_result)),
        }
    }

    /// Returns the missing evidence if no run could check the property that the search depends on.
    /// In that case, finding no violations doesn't mean that the program passed.
    pub fn missing_evidence(&self) -> Option<MissingEvidence> {
        let property = self.required_property?;
        let missing = check_result_of(&self.check_results, property)?.missing_evidence()?;
        Some(MissingEvidence {
            reason: format!("none of the runs could check {property}"),
            ..*missing
        })
    }
}

/// Returns the property that must be checked before a user's program can pass, or `None` if `run`
/// has no programs. Every program has to serve clients, except in the first part of a lab.
fn property_required_of_programs(run: &Run) -> Option<Property> {
    if !run.cluster().has_programs() {
        None
    } else if tests_only_elections(run.cluster()) {
        Some(Property::ElectionSafety)
    } else {
        Some(Property::Linearizability)
    }
}

/// Returns how many pieces of evidence show that `property` holds, or zero if it doesn't hold.
fn evidence_count(check_results: &CheckResults, property: &str) -> u64 {
    match check_results.iter().find(|(name, _)| *name == property) {
        Some((_, CheckResult::Holds { count, .. })) => *count,
        _ => 0,
    }
}

/// Folds one more result for a property into its `total`. If the property holds in both, their
/// evidence adds up. Otherwise, the more important result wins.
fn combine(total: &mut CheckResult, new: CheckResult) {
    if let CheckResult::Holds { count: new_count, .. } = &new
        && let CheckResult::Holds { count, .. } = total
    {
        *count += new_count;
        return;
    }

    if outranks(&new, total) {
        *total = new;
    }
}

/// Whether to report `new` instead of `old`. A violation outranks a property that holds, which
/// outranks one that wasn't checked. Ties are broken by text so that the runs' order doesn't
/// matter.
fn outranks(new: &CheckResult, old: &CheckResult) -> bool {
    use CheckResult::{Broken, Holds, NotChecked};
    match (new, old) {
        // Prefer the earlier violation.
        (Broken { at: new_at, how: new_how }, Broken { at: old_at, how: old_how }) => {
            (new_at, new_how) < (old_at, old_how)
        }
        // A lack of requests explains the whole search only if it explains every run.
        (NotChecked(new), NotChecked(old)) => {
            (!new.lacks_requests(), &new.reason) > (!old.lacks_requests(), &old.reason)
        }
        (Broken { .. }, _) | (Holds { .. }, NotChecked(_)) => true,
        (Holds { .. } | NotChecked(_), _) => false,
    }
}
