//! Reports the state of the nodes and the checkers' results for a run or a trace, as text and as
//! JSON.

use std::collections::BTreeMap;
use std::fmt;
use std::process::ExitCode;

use anyhow::Result;
use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::history::operation_history::Bar;
use kvorum_playground::projection::values::readable_value;
use kvorum_playground::view::{Check, Contradiction, ContraryFact, NodeView, Part, Status};
use kvorum_playground::{Archive, Input, ViewSource};
use kvorum_script::Question;
use kvorum_sim::check::{CheckResults, MissingEvidence, Property};
use kvorum_trace::Observation;
use serde_json::{Value, json};

use crate::files::saved_run::replay;
use crate::output::{print, say};
use crate::report::{checks, leader_changes};

/// A report on a trace at its current position. It covers the state of each node, the checkers'
/// results, and the evidence for any violation.
pub(crate) struct Report {
    trace: Observation,
    contradictions: Vec<Contradiction>,
    /// If linearizability is violated, a minimal set of operations that have no valid order.
    non_linearizable: Vec<Bar>,
}

impl Report {
    pub(crate) fn new(trace: Observation) -> Self {
        let contradictions = trace.contradictions();
        let non_linearizable = trace.operations_without_order();
        Self { trace, contradictions, non_linearizable }
    }

    /// Whether no property has been violated.
    pub(crate) fn has_no_violation(&self) -> bool {
        has_no_violation(&self.trace)
    }

    /// Prints the report as a command's result, and returns the exit status. A trace in which
    /// nothing could be checked is inconclusive.
    pub(crate) fn conclude(&self, as_json: bool) -> ExitCode {
        let has_evidence = self.trace.checks().iter().any(Check::has_evidence);
        let inconclusive = (!has_evidence).then(|| MissingEvidence {
            reason: "no property could be checked".to_owned(),
            advice: "The report explains what's missing.",
        });

        if as_json {
            let mut object = self.to_json();
            object["inconclusive"] = json!(inconclusive.as_ref().map(checks::missing_to_json));
            say!("{object}");
        } else {
            print(format_args!("{self}"));
            inconclusive.iter().for_each(checks::print_inconclusive);
        }
        checks::exit_status(!self.has_no_violation(), inconclusive.is_some())
    }

    pub(crate) fn check_results(&self) -> CheckResults {
        self.trace.check_results()
    }

    pub(crate) fn contradictions(&self) -> &[Contradiction] {
        &self.contradictions
    }

    /// Formats the report as JSON, by adding the details of a trace to the fields from
    /// [`state_to_json`].
    pub(crate) fn to_json(&self) -> Value {
        let mut object = state_to_json(&self.trace);
        add_checks_json(&self.trace, &mut object);
        object["engine"] = json!(self.trace.engine());

        // A store that the trace doesn't reveal shouldn't look like an empty one.
        for (index, node) in self.trace.view().nodes.iter().enumerate() {
            if !is_store_known(node) {
                object["nodes"][index]["store"] = Value::Null;
            }
        }

        for check in self.trace.checks().iter().filter(|check| check.is_violated()) {
            let facts = self.conflicting_facts(check);
            object["verdicts"][check.property]["facts"] = facts.iter().map(fact_to_json).collect();
        }

        leader_changes::add_json(&self.trace, &mut object);
        object["notes"] = json!(self.trace.notes());
        object["without_order"] = self.non_linearizable.iter().map(operation_to_json).collect();
        object
    }

    /// Returns the facts that show a property's violation, or nothing if the property still holds.
    fn conflicting_facts(&self, check: &Check) -> &[ContraryFact] {
        if !check.is_violated() {
            return &[];
        }

        match self.contradictions.iter().find(|found| found.property == check.property) {
            Some(contradiction) => contradiction.facts.as_slice(),
            None => &[],
        }
    }

    /// Formats the result for each property, with the conflicting facts below each violation.
    fn checks_to_text(&self) -> String {
        let checks = self.trace.checks();
        checks::with_details(&self.trace.check_results(), |property| {
            let mut text = String::new();
            for check in checks.iter().filter(|check| check.property == property) {
                for ContraryFact { title, made_by } in self.conflicting_facts(check) {
                    text += &format!("  {}  {title}. {}\n", seconds(made_by.at), made_by.text);
                }
            }
            text
        })
    }

    /// Lists the operations that violate linearizability, if there are any.
    fn write_non_linearizable(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.non_linearizable.is_empty() {
            return Ok(());
        }

        writeln!(
            f,
            "Given the earlier operations, there is no way to order the following ones that \
             explains their responses:"
        )?;
        for Bar { client, operation, began, ended, answer, .. } in &self.non_linearizable {
            let until = ended.map_or("onward".to_string(), |at| format!("to {}", seconds(at)));
            let answer = answer.as_deref().unwrap_or("no response yet");
            writeln!(f, "  from {} {until}  {client}: `{operation}`: {answer}", seconds(*began))?;
        }
        Ok(())
    }
}

/// The alternate form, `{:#}`, leaves out the contents of the nodes' stores.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.trace.notes().iter().try_for_each(|note| writeln!(f, "{note}"))?;
        f.write_str(&leader_changes::to_text(&self.trace))?;

        writeln!(f, "trace of {}, {}", self.trace.engine(), describe_position(&self.trace))?;
        for node in &self.trace.view().nodes {
            let with_store = is_store_known(node) && !f.alternate();
            f.write_str(&node_line(node, with_store))?;
        }

        f.write_str(&self.checks_to_text())?;
        self.write_non_linearizable(f)
    }
}

fn fact_to_json(ContraryFact { title, made_by }: &ContraryFact) -> Value {
    json!({
        "at_us": made_by.at.as_micros(),
        "event": made_by.events,
        "node": made_by.node.map(|node| node.to_string()),
        "fact": title,
        "seen": made_by.text,
    })
}

fn operation_to_json(bar: &Bar) -> Value {
    json!({
        "client": bar.client.to_string(),
        "operation": bar.operation,
        "began_us": bar.began.as_micros(),
        "ended_us": bar.ended.map(Time::as_micros),
        "answer": bar.answer,
    })
}

/// Whether the trace reveals anything about a node's key-value store.
fn is_store_known(node: &NodeView) -> bool {
    node.digest.is_some() || node.store_len > 0
}

/// Whether a run or a trace hasn't violated any property so far.
pub(crate) fn has_no_violation(source: &dyn ViewSource) -> bool {
    source.checks().iter().all(|check| !check.is_violated())
}

/// Formats the current time and the nodes of a run or a trace as JSON.
pub(crate) fn state_to_json(source: &dyn ViewSource) -> Value {
    let view = source.view();
    json!({
        "at_us": source.now().as_micros(),
        "events": view.clock.events,
        "leader": view.summary.leader.map(|leader| leader.to_string()),
        "nodes": view.nodes.iter().map(node_to_json).collect::<Vec<_>>(),
    })
}

/// Adds the checkers' results to a JSON object.
pub(crate) fn add_checks_json(source: &dyn ViewSource, object: &mut Value) {
    object["verdicts"] = verdicts_to_json(source);
    object["judgments"] = checks::to_json(&source.check_results());
}

/// Lists the properties that hold or are violated. Those that weren't checked are left out.
fn verdicts_to_json(source: &dyn ViewSource) -> Value {
    let entry = |check: Check| {
        let result = match check.violation() {
            None => json!("holds"),
            Some((at, how)) => json!({ "broken_at_us": at.as_micros(), "how": how }),
        };
        (check.property.to_string(), result)
    };
    source.checks().into_iter().filter(Check::has_evidence).map(entry).collect()
}

fn node_to_json(node: &NodeView) -> Value {
    json!({
        "node": node.id.to_string(),
        "status": node.status.to_string(),
        "role": node.role.map(|role| role.to_string()),
        "term": node.term,
        "log": node.log_len,
        "commit_index": node.commit_index,
        "store": readable_pairs(node).collect::<BTreeMap<_, _>>(),
    })
}

/// Describes the current position in a run or a trace, as in `at 1.500000 s, after 12 events`.
pub(crate) fn describe_position(source: &dyn ViewSource) -> String {
    let events = counted(source.view().clock.events, "event", "events");
    format!("at {}, after {events}", seconds(source.now()))
}

/// Formats a time in seconds, down to the microsecond, as in `1.500000 s`.
fn seconds(at: Time) -> String {
    format!("{}.{:06} s", at.as_micros() / 1_000_000, at.as_micros() % 1_000_000)
}

/// Describes a node in a line such as `n1: leader, term 2, 3 entries, 3 committed; color = blue`.
/// It leaves out any part of Raft's state that the node doesn't have.
pub(crate) fn node_line(node: &NodeView, with_store: bool) -> String {
    let role_or_status = match (node.status, node.role) {
        (Status::Running, Some(role)) => role.to_string().to_lowercase(),
        (status, _) => status.to_string(),
    };

    let mut line = format!("{}: {role_or_status}", node.id);
    if node.has(Part::Term) {
        line += &format!(", term {}", node.term);
    }
    if node.has(Part::Log) {
        line += &format!(", {}", counted(node.log_len, "entry", "entries"));
    }
    if node.has(Part::Commit) {
        line += &format!(", {} committed", node.commit_index);
    }
    if with_store && node.has(Part::Store) {
        line += &format!("; {}", store_to_text(node));
    }
    line + "\n"
}

fn readable_pairs(node: &NodeView) -> impl Iterator<Item = (&str, &str)> {
    node.store.iter().map(|(key, value)| (key.as_str(), readable_value(value)))
}

/// Lists a node's keys and values, as in `a = 1, b = 2`.
fn store_to_text(node: &NodeView) -> String {
    let pairs: Vec<String> =
        readable_pairs(node).map(|(key, value)| format!("{key} = {value}")).collect();
    if pairs.is_empty() { "empty".to_string() } else { pairs.join(", ") }
}

/// Replays a run to its saved position, where it violates `property`, and returns the facts that
/// contradict each other.
pub(crate) fn find_contradictions(
    archive: Archive,
    property: Property,
) -> Result<Vec<Contradiction>> {
    let to_end = false;
    let mut playground = replay(archive.into(), to_end)?;

    let question = Input::Why(Question::Broken(property.name()));
    playground.apply_and_finish(question)?;
    Ok(playground.contradictions())
}
