//! Turns the terse notes in the table of rules into text for the *Rules* view.

use kvorum_playground::projection::rules::RuleView;

use crate::ui::widgets::text::citation::with_section_signs;

/// For example, "Protects Election Safety · §5.2".
pub(super) fn subtitle(rule: RuleView) -> String {
    // A rule that's off by default is a mistake that users can add to Raft.
    let effect = if rule.on_by_default { "Protects" } else { "Can violate" };

    // Most rules come from the paper, so only the other sources are named.
    let citation = with_section_signs(rule.section);
    let citation = citation.trim_start_matches("paper ");

    format!("{effect} {} · {citation}", property_title(rule.falls))
}

/// What the rule requires, as a sentence.
pub(super) fn description(rule: RuleView) -> String {
    format!("{}.", capitalize(rule.guards))
}

/// Spells a name such as `log-matching` as the paper does.
fn property_title(name: &str) -> String {
    let words: Vec<_> = name.split('-').map(capitalize).collect();
    words.join(" ")
}

fn capitalize(text: &str) -> String {
    let mut capitalized = text.to_string();
    if let Some(first) = capitalized.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    capitalized
}
