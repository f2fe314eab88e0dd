//! The settings of a search for a counterexample, and the search that they describe.

use std::ops::Range;

use kvorum_playground::projection::rules::RuleView;
use kvorum_search::Search;
use kvorum_search::background::shard::search;
use kvorum_sim::cluster::FaultKind;

/// The property that a search tries to violate.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Target {
    /// The property that the switched rule protects, or any property unless exactly one rule is
    /// switched.
    BasedOnRule,
    Any,
    Property(&'static str),
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct SearchSettings {
    pub(super) target: Target,
    pub(super) max_nodes: u32,
    pub(super) max_runs: u32,
    /// The first seed as the user typed it, so it may not be a number.
    pub(super) first_seed: String,
    pub(super) faults: Vec<FaultKind>,
}

impl Default for SearchSettings {
    fn default() -> Self {
        Self {
            target: Target::BasedOnRule,
            max_nodes: 5,
            max_runs: 20_000,
            first_seed: "0".to_string(),
            faults: FaultKind::ALL.to_vec(),
        }
    }
}

impl SearchSettings {
    pub(super) fn to_search(&self, switched_rules: &[RuleView]) -> Search {
        let property = self.target_property(switched_rules);
        search(switched_rules, property, self.max_nodes, self.faults.clone())
    }

    /// One seed for each run.
    pub(super) fn seeds_from(&self, first_seed: u64) -> Range<u64> {
        first_seed..first_seed.saturating_add(self.max_runs.into())
    }

    pub(super) fn set_fault(&mut self, kind: FaultKind, is_enabled: bool) {
        self.faults.retain(|other| *other != kind);
        if is_enabled {
            self.faults.push(kind);
        }
    }

    /// Tells the user what the search will do.
    pub(super) fn describe(&self, switched_rules: &[RuleView]) -> String {
        let condition = match switched_rules {
            [] => "With all of Raft's rules on".to_string(),
            [rule] if rule.on => format!("With {} on", rule.name),
            rules => {
                let names: Vec<_> = rules.iter().map(|rule| rule.name).collect();
                format!("Without {}", names.join(", "))
            }
        };
        let property = self.target_property(switched_rules).unwrap_or("any property");

        format!(
            "{condition}, Kvorum injects random faults into random clusters until a run violates \
             {property}. It then shrinks that run and plays it here."
        )
    }

    /// Returns `None` if a violation of any property will do.
    fn target_property(&self, switched_rules: &[RuleView]) -> Option<&'static str> {
        match (self.target, switched_rules) {
            (Target::Property(name), _) => Some(name),
            (Target::BasedOnRule, [rule]) => Some(rule.falls),
            (Target::BasedOnRule | Target::Any, _) => None,
        }
    }
}
