//! Plays `content/incidents/` on our Raft, checks that each script fails as its header says, and
//! generates the tables of incidents in `docs/learn/gallery.md`.

use std::collections::BTreeSet;

use kvorum_script::Runner;
use suites::incidents::{Engine, Incident};

use super::made::{Part, code, table};

fn field(incident: &Incident, name: &str) -> String {
    incident.header_field(name).unwrap_or_else(|| panic!("{} has no `{name}`", incident.name()))
}

/// The names of the properties that a run broke, in the order in which they broke.
pub(crate) fn broken(runner: &Runner) -> Vec<&'static str> {
    runner.run().violations().iter().map(|(_, violation)| violation.property.name()).collect()
}

/// The incident's outcome without its rules, worded like the field `Goes wrong`.
fn what_goes_wrong(incident: &Incident) -> String {
    let (runner, stop) = incident.run_without_rules(&incident.protective_rules());
    let broken: Vec<String> = broken(&runner).into_iter().map(code).collect();
    match stop {
        _ if !broken.is_empty() => format!("breaks {}", broken.join(", ")),
        Some(line) => format!("fails at {}", code(incident.line(line))),
        None => format!("ends with {}", code(incident.text.lines().last().unwrap_or_default())),
    }
}

#[test]
fn each_incident_has_a_report_of_its_own_and_one_kind_of_guard() {
    let incidents = Incident::load_all();
    assert!(incidents.len() >= 25, "{} incidents", incidents.len());
    let (mut sources, mut titles) = (BTreeSet::new(), BTreeSet::new());
    for incident in &incidents {
        let (name, source) = (incident.name(), field(incident, "Source"));
        assert!(source.starts_with("https://") && sources.insert(source), "{name}: its source");
        assert!(titles.insert(incident.title()), "{name}: its title");
        assert!(incident.header_field("Report").is_some(), "{name}: its summary");
        let system = field(incident, "System");
        let year = system.rsplit_once(", ").and_then(|(_, year)| year.parse::<u32>().ok());
        assert!(year >= Some(2013), "{name}: `{system}` ends with a year");
        let has_practice = incident.header_field("Practice").is_some();
        assert_eq!(
            has_practice,
            incident.protective_rules().is_empty(),
            "{name}: a rule or a practice"
        );
    }
}

#[test]
fn with_all_rules_each_incident_passes_and_one_of_its_rules_is_enough() {
    for incident in Incident::load_all() {
        let (name, rules) = (incident.name(), incident.protective_rules());
        let (runner, stop) = incident.run_without_rules(&[]);
        assert_eq!(stop, None, "{name}");
        assert!(rules.is_empty() || broken(&runner).is_empty(), "{name}: {:?}", broken(&runner));
        for kept in &rules {
            let others: Vec<_> = rules.iter().copied().filter(|rule| rule != kept).collect();
            assert!(
                others.is_empty() || incident.run_without_rules(&others).1.is_none(),
                "{name}: {kept}"
            );
        }
    }
}

#[test]
fn without_its_rules_each_incident_goes_wrong_as_it_says() {
    let mut wrong = Vec::new();
    for incident in Incident::load_all() {
        let name = incident.name();
        let stops = incident.failing_line_without_rules().is_some();
        assert_eq!(
            stops,
            !incident.protective_rules().is_empty(),
            "{name}: an expectation notices it"
        );
        let found = what_goes_wrong(&incident);
        if found != field(&incident, "Goes wrong") {
            wrong.push(format!("{name}: {found}"));
        }
    }
    assert!(wrong.is_empty(), "instead of what the heads say:\n{}", wrong.join("\n"));
}

/// Real engines have no seed, so their scripts must pass whichever node wins an election.
#[test]
fn an_incident_for_processes_passes_with_any_seed() {
    for incident in Incident::load_all().iter().filter(|incident| Engine::Python.can_run(incident))
    {
        let cluster = incident.text.lines().find(|line| line.starts_with("cluster "));
        let cluster = format!("\n{}\n", cluster.expect("a line `cluster`"));
        for seed in 2..8 {
            let text =
                incident.text.replace(&cluster, &format!("{} seed {seed}\n", cluster.trim_end()));
            let done = Runner::default().run_script(&text);
            assert_eq!(done, Ok(()), "{}, seed {seed}", incident.name());
        }
    }
}

fn engine_name(engine: Engine) -> &'static str {
    match engine {
        Engine::JavaScript => "JavaScript",
        Engine::Python => "Python",
        Engine::Etcd => "etcd",
    }
}

fn row(incident: &Incident) -> Vec<String> {
    let rules: Vec<String> =
        incident.protective_rules().iter().map(|rule| code(rule.about().name)).collect();
    let others = Engine::ALL.into_iter().filter(|engine| engine.can_run(incident)).map(|engine| {
        let mark = if engine.is_vulnerable_to(incident) { "†" } else { "" };
        format!(", {}{mark}", engine_name(engine))
    });
    vec![
        format!("[{}]({})", field(incident, "System"), field(incident, "Source")),
        format!("[{}](../../content/incidents/{}.kvorum)", incident.title(), incident.name()),
        incident.header_field("Practice").unwrap_or_else(|| rules.join(" or ")),
        format!("Kvorum{}", others.collect::<String>()),
    ]
}

/// The gallery's tables, which list every incident and every engine.
pub(super) fn tables() -> [Part; 3] {
    let mut incidents = Incident::load_all();
    incidents.sort_by_key(Incident::protective_rules);
    let (by_practice, by_rule): (Vec<_>, Vec<_>) =
        incidents.iter().partition(|incident| incident.protective_rules().is_empty());
    let list = |guard, incidents: Vec<&Incident>| {
        table(&["Report", "What happened", guard, "Engines"], incidents.into_iter().map(row))
    };
    let engine = |engine: Engine| {
        let plays = incidents.iter().filter(|incident| engine.can_run(incident)).count();
        let lacks: Vec<String> =
            engine.missing_rules().iter().map(|rule| code(rule.about().name)).collect();
        let flags = match engine {
            Engine::JavaScript => "--program content/programs/raft.js",
            Engine::Python => "--on \"python3 content/programs/nodes/raft.py\"",
            Engine::Etcd => "--on etcd",
        };
        let command = code(&format!("kvorum run {flags} FILE"));
        vec![engine_name(engine).to_string(), command, plays.to_string(), lacks.join(", ")]
    };
    let ours = ["Kvorum", "`kvorum run FILE`", &incidents.len().to_string(), ""].map(String::from);
    let engines = [ours.into()].into_iter().chain(Engine::ALL.map(engine));
    [
        ("incident-rules", list("Rule", by_rule)),
        ("practices", list("How to avoid it", by_practice)),
        ("engines", table(&["Engine", "Command", "Runnable scripts", "Missing rules"], engines)),
    ]
}
