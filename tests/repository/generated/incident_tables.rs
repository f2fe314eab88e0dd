//! The tables of incidents and engines in `docs/learn/gallery.md`.

use suites::incidents::{Engine, Incident};

use super::Section;
use crate::incidents::required_field;
use crate::markdown::{code, table};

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
        format!("[{}]({})", required_field(incident, "System"), required_field(incident, "Source")),
        format!("[{}](../../content/incidents/{}.kvorum)", incident.title(), incident.name()),
        incident.header_field("Practice").unwrap_or_else(|| rules.join(" or ")),
        format!("Kvorum{}", others.collect::<String>()),
    ]
}

/// The gallery's tables, which list every incident and every engine.
pub(super) fn tables() -> [Section; 3] {
    let mut incidents = Incident::load_all();
    incidents.sort_by_key(Incident::protective_rules);
    let (by_practice, by_rule): (Vec<_>, Vec<_>) =
        incidents.iter().partition(|incident| incident.protective_rules().is_empty());
    let list = |prevention, incidents: Vec<&Incident>| {
        table(&["Report", "What happened", prevention, "Engines"], incidents.into_iter().map(row))
    };

    let engine = |engine: Engine| {
        let runnable = incidents.iter().filter(|incident| engine.can_run(incident)).count();
        let missing_rules: Vec<String> =
            engine.missing_rules().iter().map(|rule| code(rule.about().name)).collect();
        let flags = match engine {
            Engine::JavaScript => "--program content/programs/raft.js",
            Engine::Python => "--on \"python3 content/programs/nodes/raft.py\"",
            Engine::Etcd => "--on etcd",
        };
        let command = code(&format!("kvorum run {flags} FILE"));
        vec![
            engine_name(engine).to_string(),
            command,
            runnable.to_string(),
            missing_rules.join(", "),
        ]
    };

    let ours = ["Kvorum", "`kvorum run FILE`", &incidents.len().to_string(), ""].map(String::from);
    let engines = [ours.into()].into_iter().chain(Engine::ALL.map(engine));
    [
        ("incident-rules", list("Rule", by_rule)),
        ("practices", list("How to avoid it", by_practice)),
        ("engines", table(&["Engine", "Command", "Runnable scripts", "Missing rules"], engines)),
    ]
}
