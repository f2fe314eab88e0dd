//! `docs/reference/judges.md`: the tables of properties, of rules, and of actions that mark a run
//! as modified.

use kvorum_raft::Rule;
use kvorum_script::recording::Recording;
use kvorum_sim::check::Property;

use super::made::{Part, assert_made, code, table};

#[test]
fn the_judges_document_has_the_tables_of_the_code() {
    let parts: [Part; 3] =
        [("properties", properties()), ("rules", rules()), ("modified", modified())];
    assert_made("docs/reference/judges.md", &parts);
}

fn properties() -> String {
    let row = |property: Property| {
        let what = format!("**{}.** {}", property.title(), property.means());
        vec![code(property.name()), what, property.section().to_string()]
    };
    let head = ["Property", "Description", "Source"];
    table(&head, Property::ALL.into_iter().map(row))
}

fn rules() -> String {
    let row = |about: &kvorum_raft::RuleInfo| {
        let name = if about.rule.on_by_default() {
            code(about.name)
        } else {
            format!("{} (off by default)", code(about.name))
        };
        let famous =
            format!("[{}](../../content/counterexamples/{}.kvorum)", code(about.falls), about.name);
        let what = sentence(about.guards);
        vec![name, what, about.section.to_string(), famous]
    };
    table(&["Rule", "Description", "Source", "Property at risk"], Rule::TABLE.iter().map(row))
}

/// Turns `no vote` into `No vote.`
fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string()).unwrap_or_default();
    format!("{first}{}.", letters.as_str())
}

/// A table of actions, and whether each marks a recording as modified.
fn modified() -> String {
    let lines = [
        "kill n1 torn",
        "clock n1 rate 1.5",
        "disk n1 full",
        "disk n1 lies",
        "wipe n1",
        "rule no-op on",
        "rule no-op off",
        "rule first-node-leads on",
    ];
    let row = |line: &str| {
        let text = format!("# Kvorum recording, version 1\ncluster 3 seed 1\nat 1s 100 {line}\n");
        let modified = Recording::parse(&text).expect("a recording").modified();
        vec![
            code(line),
            if modified.is_empty() { "No".to_string() } else { format!("Yes ({modified})") },
        ]
    };
    table(&["Action", "Marks the run as modified?"], lines.into_iter().map(row))
}
