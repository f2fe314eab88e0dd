//! Captions that link a safety violation to the rule that the user switched.

use kvorum_raft::{Rule, RuleInfo, Rules};
use kvorum_sim::cluster::Cluster;

use crate::director::beat::{Beat, BeatKind};

/// Finds the one rule that differs between `ours` and `theirs`, provided that `ours` is the side
/// that departs from the default. If several rules differ, no single one can be blamed.
fn only_switched_rule(ours: Rules, theirs: Rules) -> Option<&'static RuleInfo> {
    let mut differences =
        Rule::TABLE.iter().filter(|info| ours.on(info.rule) != theirs.on(info.rule));
    let info = differences.next()?;
    if differences.next().is_some() {
        return None;
    }

    let is_switched_in_ours = ours.on(info.rule) != info.rule.on_by_default();
    is_switched_in_ours.then_some(info)
}

/// The caption for the first step at which the cluster diverges from a branch that runs with
/// `other_rules`. It names the rule that makes the difference.
#[inline(never)]
pub(crate) fn divergence(cluster: &Cluster, other_rules: Rules) -> Option<Beat> {
    let RuleInfo { rule, guards, .. } = only_switched_rule(cluster.settings().rules, other_rules)?;
    let verb = if rule.on_by_default() { "breaks" } else { "follows" };
    Some(Beat::new(BeatKind::Breach, None, format!("This step {verb} the {rule} rule: {guards}.")))
}

/// The caption for a failed check, if exactly one rule has been switched and can be blamed for it.
#[inline(never)]
pub(crate) fn blame(cluster: &Cluster, violation: &str) -> Option<Beat> {
    let RuleInfo { rule, .. } = only_switched_rule(cluster.settings().rules, Rules::default())?;
    let state = if rule.on_by_default() { "off" } else { "on" };
    let text = format!("With the {rule} rule {state}, a check fails. {violation}.");
    Some(Beat::new(BeatKind::Violation, None, text))
}
