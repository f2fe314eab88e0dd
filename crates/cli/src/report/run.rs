//! Reports the state of the nodes and the checkers' results for a run or a trace, as text and as
//! JSON.

use std::collections::BTreeMap;
use std::fmt;

use anyhow::Result;
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::history::operation_history::Bar;
use kvorum_playground::view::{Contradiction, ContraryFact, NodeView, Part, Status, Verdict};
use kvorum_playground::{Archive, Input, ViewSource};
use kvorum_script::Question;
use kvorum_sim::check::{Judgments, Property};
use kvorum_trace::Observation;
use serde_json::{Value, json};

use crate::files::saved_run::play;
use crate::report::{checks, leader_changes};

/// The result of a trace, as of the instant that it shows: the states of the nodes, the verdicts,
/// and the facts that contradict each other.
pub(crate) struct Report {
    trace: Observation,
    contradictions: Vec<Contradiction>,
    without_order: Vec<Bar>,
}

impl Report {
    pub(crate) fn new(trace: Observation) -> Self {
        let (contradictions, without_order) =
            (trace.contradictions(), trace.operations_without_order());
        Self { trace, contradictions, without_order }
    }

    /// Whether no property is broken.
    pub(crate) fn is_sound(&self) -> bool {
        is_sound(&self.trace)
    }

    pub(crate) fn judgments(&self) -> Judgments {
        self.trace.judgments()
    }

    pub(crate) fn contradictions(&self) -> &[Contradiction] {
        &self.contradictions
    }

    /// The report as JSON.
    pub(crate) fn to_json(&self) -> Value {
        let fact = |ContraryFact { title, made_by }: &ContraryFact| {
            let (at, node) = (made_by.at.as_micros(), made_by.node.map(|node| node.to_string()));
            json!({
                "at_us": at,
                "event": made_by.events,
                "node": node,
                "fact": title,
                "seen": made_by.text,
            })
        };
        let operation = |bar: &Bar| {
            json!({
                "client": bar.client.to_string(),
                "operation": bar.operation,
                "began_us": bar.began.as_micros(),
                "ended_us": bar.ended.map(Time::as_micros),
                "answer": bar.answer,
            })
        };
        let mut object = state(&self.trace);
        object["engine"] = json!(self.trace.engine());
        for (place, node) in self.trace.view().nodes.iter().enumerate() {
            if !has_store(node) {
                object["nodes"][place]["store"] = Value::Null;
            }
        }
        for verdict in self.trace.verdicts().iter().filter(|verdict| verdict.broken.is_some()) {
            object["verdicts"][verdict.property]["facts"] = self.facts(verdict).map(fact).collect();
        }
        leader_changes::add_json(&self.trace, &mut object);
        object["notes"] = json!(self.trace.notes());
        object["without_order"] = self.without_order.iter().map(operation).collect();
        object
    }

    /// The facts that contradict a property, if it is broken by now.
    fn facts(&self, verdict: &Verdict) -> impl Iterator<Item = &ContraryFact> {
        let mut all = self.contradictions.iter().filter(|_| verdict.broken.is_some());
        all.find(|contradiction| contradiction.property == verdict.property)
            .into_iter()
            .flat_map(|contradiction| &contradiction.facts)
    }
}

/// The alternate form, `{:#}`, leaves out the stores.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.trace.notes().iter().try_for_each(|note| writeln!(f, "{note}"))?;
        f.write_str(&leader_changes::to_text(&self.trace))?;
        writeln!(f, "trace of {}, {}", self.trace.engine(), instant(&self.trace))?;
        for node in &self.trace.view().nodes {
            f.write_str(&node_line(node, has_store(node) && !f.alternate()))?;
        }
        let verdicts = self.trace.verdicts();
        let fact = |ContraryFact { title, made_by }: &ContraryFact| {
            format!("  {}  {title}. {}\n", seconds(made_by.at), made_by.text)
        };
        let facts = |property: &str| {
            let verdict = verdicts.iter().filter(|verdict| verdict.property == property);
            verdict.flat_map(|verdict| self.facts(verdict)).map(fact).collect()
        };
        f.write_str(&checks::with_details(&self.trace.judgments(), facts))?;
        if !self.without_order.is_empty() {
            writeln!(
                f,
                "Given the earlier operations, there is no way to order the following ones that \
                 explains their responses:"
            )?;
        }
        for Bar { client, operation, began, ended, answer, .. } in &self.without_order {
            let until = ended.map_or("onward".to_string(), |at| format!("to {}", seconds(at)));
            let answer = answer.as_deref().unwrap_or("no response yet");
            writeln!(f, "  from {} {until}  {client}: `{operation}`: {answer}", seconds(*began))?;
        }
        Ok(())
    }
}

/// Whether the store of an observed node was seen.
fn has_store(node: &NodeView) -> bool {
    node.digest.is_some() || node.store_len > 0
}

pub(crate) fn is_sound(source: &dyn ViewSource) -> bool {
    source.verdicts().iter().all(|verdict| verdict.broken.is_none())
}

/// The instant, the nodes and the verdicts of a run or a trace, as JSON.
pub(crate) fn state(source: &dyn ViewSource) -> Value {
    let view = source.view();
    let node = |node: &NodeView| {
        json!({
            "node": node.id.to_string(),
            "status": node.status.to_string(),
            "role": node.role.map(|role| role.to_string()),
            "term": node.term,
            "log": node.log_len,
            "commit_index": node.commit_index,
            "store": node.store.iter().cloned().collect::<BTreeMap<_, _>>(),
        })
    };
    let verdict = |verdict: &Verdict| match &verdict.broken {
        None => (verdict.property.to_string(), json!("holds")),
        Some((at, how)) => {
            (verdict.property.to_string(), json!({ "broken_at_us": at.as_micros(), "how": how }))
        }
    };
    json!({
        "at_us": source.now().as_micros(),
        "events": view.clock.events,
        "leader": view.summary.leader.map(|leader| leader.to_string()),
        "nodes": view.nodes.iter().map(node).collect::<Vec<_>>(),
        "verdicts": source.verdicts().iter().map(verdict).collect::<serde_json::Map<_, _>>(),
        "judgments": checks::to_json(&source.judgments()),
    })
}

/// `at 1.500000 s, after 12 events`.
pub(crate) fn instant(source: &dyn ViewSource) -> String {
    let events = counted(source.view().clock.events, "event", "events");
    format!("at {}, after {events}", seconds(source.now()))
}

/// `1.500000 s`.
fn seconds(at: Time) -> String {
    format!("{}.{:06} s", at.as_micros() / 1_000_000, at.as_micros() % 1_000_000)
}

/// The state of a node, with its store if that is known.
pub(crate) fn node_line(node: &NodeView, with_store: bool) -> String {
    let state = match (node.status, node.role) {
        (Status::Running, Some(role)) => role.to_string().to_lowercase(),
        (status, _) => status.to_string(),
    };
    let store: Vec<String> =
        node.store.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    let (id, term, log, commit) = (node.id, node.term, node.log_len, node.commit_index);
    let store = if store.is_empty() { "empty".to_string() } else { store.join(", ") };
    let log = counted(log, "entry", "entries");
    let parts = [
        (Part::Term, format!(", term {term}")),
        (Part::Log, format!(", {log}")),
        (Part::Commit, format!(", {commit} committed")),
        (Part::Store, if with_store { format!("; {store}") } else { String::new() }),
    ];
    let parts: String =
        parts.into_iter().filter_map(|(part, words)| node.has(part).then_some(words)).collect();
    format!("{id}: {state}{parts}\n")
}

/// The contradictions of a run that breaks this property at its saved position.
pub(crate) fn explain(archive: Archive, property: Property) -> Result<Vec<Contradiction>> {
    let mut playground = play(archive.into(), false)?;
    let question = Input::Why(Question::Broken(property.name()));
    playground.apply_and_finish(question)?;
    Ok(playground.contradictions())
}
