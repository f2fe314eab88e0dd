//! Traces a step: which lines change the node's Raft state, and which lines cause effects.
//!
//! The program runs with a probe before each statement (`analysis/probes.rs`). A change between two probes is
//! attributed to the statement of the first.

use boa_engine::vm::SourcePath;
use boa_engine::{Context as Engine, JsObject, JsValue, js_string};
use kvorum_sim::program::StepTrace;

/// The fields of a memory that the judges understand, named as in the paper.
const FIELDS: [&str; 5] = ["state", "currentTerm", "votedFor", "commitIndex", "log"];

/// The state of tracing one step.
pub(crate) struct StepTracer {
    memory: JsObject,
    /// The last seen value of each of `FIELDS`, with its elements if it is a list.
    seen: Vec<Vec<JsValue>>,
    /// The call stack at the last probe, as line numbers.
    at: Vec<u32>,
    way: StepTrace,
}

/// Starts tracing a step with this memory.
pub(crate) fn begin(memory: &JsObject, engine: &mut Engine) {
    let seen = FIELDS.iter().map(|name| look(memory, name)).collect();
    let (at, way) = (Vec::new(), StepTrace::default());
    engine.insert_data(StepTracer { memory: memory.clone(), seen, at, way });
}

/// Called by the probe in this line.
pub(crate) fn pass(line: u32, engine: &mut Engine) {
    let Some(mut walk) = engine.remove_data::<StepTracer>() else { return };
    let mut lines = lines(engine);
    match lines.first_mut() {
        Some(first) => *first = line,
        None => lines.push(line),
    }
    walk.record_changes();
    walk.at = lines;
    engine.insert_data(*walk);
}

/// Records the call stack of an effect.
pub(crate) fn record_effect_lines(engine: &mut Engine) {
    if engine.get_data::<StepTracer>().is_none() {
        return;
    }
    let lines = lines(engine);
    if let Some(walk) = engine.host_defined_mut().get_mut::<StepTracer>() {
        walk.way.effects.push(lines);
    }
}

/// Ends tracing, and returns the trace.
pub(crate) fn end(engine: &mut Engine) -> Option<StepTrace> {
    let mut walk = engine.remove_data::<StepTracer>()?;
    walk.record_changes();
    Some(walk.way)
}

impl StepTracer {
    /// Records the fields that have changed since the last probe.
    fn record_changes(&mut self) {
        for (name, seen) in FIELDS.iter().zip(&mut self.seen) {
            let is = look(&self.memory, name);
            let is_same = is.len() == seen.len()
                && is.iter().zip(&*seen).all(|(one, other)| JsValue::same_value(one, other));
            if !is_same {
                *seen = is;
                self.way.changes.retain(|(known, _)| **known != **name);
                self.way.changes.push(((*name).into(), self.at.clone()));
            }
        }
    }
}

/// A field's value, followed by its elements.
fn look(memory: &JsObject, name: &str) -> Vec<JsValue> {
    let field = memory.borrow().properties().get(&js_string!(name).into());
    let Some(value) = field.and_then(|field| field.value().cloned()) else { return Vec::new() };
    let mut all = vec![value.clone()];
    if let Some(list) = value.as_object() {
        let list = list.borrow();
        let elements = list.properties().index_property_values();
        all.extend(elements.filter_map(|element| element.value().cloned()));
    }
    all
}

/// The program's call stack as line numbers, innermost first.
fn lines(engine: &Engine) -> Vec<u32> {
    let own = engine.stack_trace().filter_map(|frame| {
        let place = frame.position();
        place.position.filter(|_| place.path == SourcePath::None).map(|place| place.line_number())
    });
    let mut lines: Vec<u32> = own.collect();
    lines.dedup();
    lines
}
