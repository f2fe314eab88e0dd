//! Describes Raft's rules so that a user can turn them on and off.

use kvorum_raft::{Rule, RuleInfo, Rules};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::{Action, Cluster};

/// A rule, and whether it's currently on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RuleView {
    /// The rule's name in the script language.
    pub name: &'static str,
    /// The rule in a few plain words.
    pub title: &'static str,
    /// The rule's purpose or effect.
    pub guards: &'static str,
    /// The section of the paper or the thesis that describes the rule.
    pub section: &'static str,
    /// The property that can be violated if the rule is off. If the rule isn't part of Raft, this
    /// is the property that can be violated if it's on.
    pub falls: &'static str,
    pub on: bool,
    /// Whether the rule is on in unmodified Raft.
    pub on_by_default: bool,
    rule: Rule,
}

impl RuleView {
    /// Whether the rule has been changed from its default.
    pub fn is_switched(&self) -> bool {
        self.on != self.on_by_default
    }

    /// Returns the action that turns the rule on or off.
    pub fn switch(&self, on: bool) -> Action {
        Action::Rule { rule: self.rule, on }
    }

    pub fn rule(&self) -> Rule {
        self.rule
    }
}

/// Returns the name of every property, in the form that a counterexample search accepts.
pub fn properties() -> impl Iterator<Item = &'static str> {
    Property::ALL.into_iter().map(Property::name)
}

/// Describes every rule, including whether it's currently on in this cluster.
pub(crate) fn rules(cluster: &Cluster) -> Vec<RuleView> {
    let rules = cluster.settings().rules;
    let rule_view = |info: &RuleInfo| RuleView {
        name: info.name,
        title: info.title,
        guards: info.guards,
        section: info.section,
        falls: info.falls,
        on: rules.on(info.rule),
        on_by_default: info.rule.on_by_default(),
        rule: info.rule,
    };
    Rule::TABLE.iter().map(rule_view).collect()
}

/// Returns the actions that reset every changed rule. They lead back to the paper's Raft if the
/// user has chosen that, and to the default rules otherwise.
pub(crate) fn reset_actions(cluster: &Cluster) -> Vec<Action> {
    let baseline = cluster.settings().rules.baseline();
    let changed = rules(cluster).into_iter().filter(|view| view.on != baseline.on(view.rule));
    changed.map(|view| view.switch(!view.on)).collect()
}

/// The rules that have been switched at any point in this run, even if they've been switched back.
/// Choosing the paper's Raft doesn't count.
pub fn ever_switched(cluster: &Cluster) -> Vec<Rule> {
    // `Lapses` doesn't list its rules, but adding one that it already has changes nothing.
    let lapses = cluster.settings().lapses;
    let has_lapsed = |rule: &Rule| {
        let mut rules = Rules::default();
        rules.set(*rule, !rule.on_by_default());
        let mut with_rule = lapses;
        with_rule.add_rules(rules);
        with_rule == lapses
    };

    let mut rules: Vec<Rule> =
        Rule::TABLE.iter().map(|info| info.rule).filter(has_lapsed).collect();
    if Rules::BEYOND_PAPER.iter().all(has_lapsed) {
        rules.retain(|rule| !Rules::BEYOND_PAPER.contains(rule));
    }
    rules
}
