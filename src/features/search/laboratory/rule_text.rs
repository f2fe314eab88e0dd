//! Turns the terse notes in the table of rules into text for the *Rules* view.

use kvorum_playground::projection::rules::RuleView;

/// For example, "Protects Election Safety · §5.2".
pub(super) fn subtitle(rule: RuleView) -> String {
    // A rule that's off by default is a mistake that users can add to Raft.
    let effect = if rule.on_by_default { "Protects" } else { "Can violate" };
    format!("{effect} {} · {}", property_title(rule.falls), citation(rule.section))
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

/// Writes section numbers with "§", because "paper 6" reads like a sixth paper.
fn citation(section: &str) -> String {
    let mut words = Vec::new();
    let mut previous = "";

    for word in section.split(' ') {
        let follows_source = matches!(previous, "paper" | "thesis") || previous.ends_with(',');
        if follows_source && word.starts_with(|first: char| first.is_ascii_digit()) {
            words.push(format!("§{word}"));
        } else if word != "paper" {
            words.push(word.to_string());
        }
        previous = word;
    }
    words.join(" ")
}

fn capitalize(text: &str) -> String {
    let mut capitalized = text.to_string();
    if let Some(first) = capitalized.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    capitalized
}

#[cfg(test)]
mod tests {
    use super::citation;

    #[test]
    fn a_citation_marks_sections_but_not_figures_or_years() {
        assert_eq!(citation("paper 5.2, 5.3"), "§5.2, §5.3");
        assert_eq!(citation("paper 6, thesis 4.3"), "§6, thesis §4.3");
        assert_eq!(citation("paper 5.4.2, Figure 8"), "§5.4.2, Figure 8");
        assert_eq!(citation("paper Figure 2, persistent state"), "Figure 2, persistent state");
        assert_eq!(citation("2015 correction to thesis 4.1"), "2015 correction to thesis §4.1");
    }
}
