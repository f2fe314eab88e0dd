//! The beats that connect a broken property with the rule that was switched.

use kvorum_raft::{Rule, RuleInfo, Rules};
use kvorum_sim::cluster::Cluster;

use super::beat::{Beat, BeatKind};

/// The only rule that is switched in `ours` and not in `theirs`.
fn switched(ours: Rules, theirs: Rules) -> Option<&'static RuleInfo> {
    let mut differing =
        Rule::TABLE.iter().filter(|info| ours.on(info.rule) != theirs.on(info.rule));
    let about = differing.next()?;
    if differing.next().is_some() {
        return None;
    }
    (ours.on(about.rule) != about.rule.on_by_default()).then_some(about)
}

/// The beat for the first step in which the cluster differs from a branch with the rules `theirs`.
#[inline(never)]
pub(super) fn divergence(cluster: &Cluster, theirs: Rules) -> Option<Beat> {
    let RuleInfo { rule, guards, .. } = switched(cluster.settings().rules, theirs)?;
    let verb = if rule.on_by_default() { "breaks" } else { "follows" };
    Some(Beat::new(BeatKind::Breach, None, format!("This step {verb} the {rule} rule: {guards}.")))
}

/// The beat for a broken property, if one switched rule is to blame for it.
#[inline(never)]
pub(super) fn blame(cluster: &Cluster, violation: &str) -> Option<Beat> {
    let RuleInfo { rule, .. } = switched(cluster.settings().rules, Rules::default())?;
    let state = if rule.on_by_default() { "off" } else { "on" };
    let text = format!("With the {rule} rule {state}, a check fails. {violation}.");
    Some(Beat::new(BeatKind::Violation, None, text))
}
