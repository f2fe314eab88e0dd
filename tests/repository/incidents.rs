//! Checks that each script in `content/incidents/` has a complete header, and behaves as the header
//! says.

use std::collections::BTreeSet;

use kvorum_script::Runner;
use suites::incidents::{Engine, Incident};

use crate::markdown::code;

pub(crate) fn required_field(incident: &Incident, name: &str) -> String {
    incident
        .header_field(name)
        .unwrap_or_else(|| panic!("Add `{name}` to the header of {}.", incident.name()))
}

/// The names of the properties that a run violated, in the order of the violations.
pub(crate) fn violated_properties(runner: &Runner) -> Vec<&'static str> {
    runner.run().violations().iter().map(|(_, violation)| violation.property.name()).collect()
}

/// The incident's outcome without its rules, worded like the field `Goes wrong`.
fn outcome_without_rules(incident: &Incident) -> String {
    let (runner, failing_line) = incident.run_without_rules(&incident.protective_rules());

    let violated: Vec<String> = violated_properties(&runner).into_iter().map(code).collect();
    if !violated.is_empty() {
        return format!("breaks {}", violated.join(", "));
    }

    match failing_line {
        Some(line) => format!("fails at {}", code(incident.line(line))),
        None => format!("ends with {}", code(incident.text.lines().last().unwrap_or_default())),
    }
}

#[test]
fn every_incident_has_a_unique_source_and_title() {
    let incidents = Incident::load_all();
    assert!(incidents.len() >= 25, "Restore the files missing from content/incidents.");

    let mut sources = BTreeSet::new();
    let mut titles = BTreeSet::new();
    for incident in &incidents {
        let name = incident.name();
        let source = required_field(incident, "Source");

        assert!(source.starts_with("https://"), "Use an HTTPS link as the `Source` of {name}.");
        assert!(sources.insert(source), "Give {name} a `Source` that no other incident has.");
        assert!(titles.insert(incident.title()), "Give {name} a title that no other incident has.");
    }
}

#[test]
fn every_incident_has_a_report_and_a_year() {
    for incident in Incident::load_all() {
        let name = incident.name();
        assert!(incident.header_field("Report").is_some(), "Add `Report` to the header of {name}.");

        // Raft was first published in 2013.
        let system = required_field(&incident, "System");
        let year = system.rsplit_once(", ").and_then(|(_, year)| year.parse::<u32>().ok());
        assert!(year >= Some(2013), "End the `System` of {name} with a comma and a year.");
    }
}

#[test]
fn every_incident_is_prevented_by_either_rules_or_a_practice() {
    for incident in Incident::load_all() {
        let has_practice = incident.header_field("Practice").is_some();
        let has_rules = !incident.protective_rules().is_empty();

        assert_ne!(
            has_practice,
            has_rules,
            "Give {} either rules or a `Practice`, but not both.",
            incident.name()
        );
    }
}

#[test]
fn every_incident_passes_with_the_default_rules() {
    for incident in Incident::load_all() {
        let name = incident.name();

        let (runner, failing_line) = incident.run_without_rules(&[]);

        assert_eq!(failing_line, None, "Fix this line of {name}, or the bug that it found.");
        // An incident that only a practice prevents may violate a property despite the rules.
        if !incident.protective_rules().is_empty() {
            let violated = violated_properties(&runner);
            assert!(violated.is_empty(), "Fix {name} or Raft, because it violates {violated:?}.");
        }
    }
}

#[test]
fn any_one_of_an_incidents_rules_prevents_it() {
    for incident in Incident::load_all() {
        let name = incident.name();
        let rules = incident.protective_rules();

        for kept in &rules {
            let others: Vec<_> = rules.iter().copied().filter(|rule| rule != kept).collect();
            if others.is_empty() {
                continue;
            }

            let (_, failing_line) = incident.run_without_rules(&others);
            assert_eq!(failing_line, None, "{kept} doesn't prevent {name}. Fix its header.");
        }
    }
}

#[test]
fn an_incidents_script_fails_without_its_rules() {
    for incident in Incident::load_all() {
        let has_rules = !incident.protective_rules().is_empty();

        let fails = incident.failing_line_without_rules().is_some();

        assert_eq!(
            fails,
            has_rules,
            "Change the expectations in {} so that one fails only when its rules are off.",
            incident.name()
        );
    }
}

#[test]
fn every_incident_goes_wrong_as_its_header_says() {
    let mut mismatches = Vec::new();
    for incident in Incident::load_all() {
        let outcome = outcome_without_rules(&incident);
        if outcome != required_field(&incident, "Goes wrong") {
            mismatches.push(format!("{}: {outcome}", incident.name()));
        }
    }

    assert!(
        mismatches.is_empty(),
        "Fix these scripts, or copy their actual outcomes into `Goes wrong`:\n{}",
        mismatches.join("\n")
    );
}

/// Real engines have no seed, so their scripts must pass whichever node wins an election.
#[test]
fn an_incident_that_runs_on_processes_passes_with_other_seeds() {
    let incidents = Incident::load_all();

    for incident in incidents.iter().filter(|incident| Engine::Python.can_run(incident)) {
        let name = incident.name();
        let Some(cluster) = incident.text.lines().find(|line| line.starts_with("cluster ")) else {
            panic!("Add a `cluster` line to {name}.")
        };

        for seed in 2..8 {
            let seeded = format!("\n{} seed {seed}\n", cluster.trim_end());
            let script = incident.text.replace(&format!("\n{cluster}\n"), &seeded);

            let result = Runner::default().run_script(&script);
            assert_eq!(result, Ok(()), "Make {name} independent of the seed (it was {seed}).");
        }
    }
}
