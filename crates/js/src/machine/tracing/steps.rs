//! Traces a step: which lines change the node's memory, and which lines cause effects.
//!
//! The program runs with a probe before each statement (`analysis/probes.rs`). A change between two
//! probes is attributed to the statement of the first.

use std::collections::BTreeMap;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::builtins::set::ordered_set::OrderedSet;
use boa_engine::{Context as Engine, JsObject, JsValue};
use kvorum_program::StepTrace;

use crate::machine::node_api;

/// How deep fields are traced, and the most fields of an object inside the memory. A larger one
/// holds data, such as a store.
const MAX_DEPTH: usize = 3;
const MAX_INNER_FIELDS: usize = 64;

/// Each field by its name: its value, followed by its contents if it is a list, a map or a set.
type Fields = BTreeMap<String, Vec<JsValue>>;

/// The state of tracing one step.
pub(crate) struct StepTracer {
    memory: JsObject,
    /// The memory at the last probe.
    seen: Fields,
    /// The call stack at the last probe, as line numbers.
    stack: Vec<u32>,
    trace: StepTrace,
}

/// Starts tracing a step with this memory.
pub(crate) fn begin(memory: &JsObject, engine: &mut Engine) {
    let seen = fields_of(memory);
    let (stack, trace) = (Vec::new(), StepTrace::default());
    engine.insert_data(StepTracer { memory: memory.clone(), seen, stack, trace });
}

/// Called by the probe in this line.
pub(crate) fn pass(line: u32, engine: &mut Engine) {
    let Some(mut tracer) = engine.remove_data::<StepTracer>() else { return };
    let mut lines = lines(engine);
    match lines.first_mut() {
        Some(first) => *first = line,
        None => lines.push(line),
    }
    tracer.record_changes();
    tracer.stack = lines;
    engine.insert_data(*tracer);
}

/// Records the call stack of an effect.
pub(crate) fn record_effect_lines(engine: &mut Engine) {
    if engine.get_data::<StepTracer>().is_none() {
        return;
    }
    let lines = lines(engine);
    if let Some(tracer) = engine.host_defined_mut().get_mut::<StepTracer>() {
        tracer.trace.effects.push(lines);
    }
}

/// Ends tracing, and returns the trace.
pub(crate) fn end(engine: &mut Engine) -> Option<StepTrace> {
    let mut tracer = engine.remove_data::<StepTracer>()?;
    tracer.record_changes();
    Some(tracer.trace)
}

impl StepTracer {
    /// Records the fields that have changed since the last probe.
    fn record_changes(&mut self) {
        let is = fields_of(&self.memory);
        let was = std::mem::replace(&mut self.seen, is);
        let gone = was.keys().filter(|name| !self.seen.contains_key(*name));
        let mut changed: Vec<String> = gone.cloned().collect();
        for (name, is) in &self.seen {
            let was = was.get(name).map_or(&[][..], Vec::as_slice);
            let begins_with = |from: usize| {
                let mut pairs = was.iter().zip(is).skip(from);
                was.len() <= is.len() && pairs.all(|(was, is)| JsValue::same_value(was, is))
            };
            if was.len() != is.len() || !begins_with(0) {
                changed.push(name.clone());
                if !begins_with(1) {
                    changed.push(format!("{name}.length"));
                }
            }
        }
        for name in changed {
            self.trace.changes.retain(|(known, _)| **known != *name);
            self.trace.changes.push((name.into(), self.stack.clone()));
        }
    }
}

fn fields_of(memory: &JsObject) -> Fields {
    let mut all = Fields::new();
    let mut objects = vec![(String::new(), memory.clone(), 1)];
    while let Some((prefix, object, depth)) = objects.pop() {
        let keys = object.borrow().shape().keys();
        if depth > 1 && keys.len() > MAX_INNER_FIELDS {
            continue;
        }
        for key in keys {
            let field = object.borrow().properties().get(&key);
            // The end of the step deletes an `undefined` field, which is no further change.
            let value = field
                .and_then(|field| field.value().cloned())
                .filter(|value| !value.is_undefined());
            let Some(value) = value else { continue };
            let (name, mut values) = (format!("{prefix}{key}"), vec![value.clone()]);
            match value.as_object() {
                Some(list) if list.is_array() => {
                    let list = list.borrow();
                    let elements = list.properties().index_property_values();
                    values.extend(elements.filter_map(|element| element.value().cloned()));
                }
                Some(map) if map.is::<OrderedMap<JsValue>>() => {
                    let map = map.downcast_ref::<OrderedMap<JsValue>>();
                    let entries = map.iter().flat_map(|map| map.iter());
                    values.extend(entries.flat_map(|(key, value)| [key.clone(), value.clone()]));
                }
                Some(set) if set.is::<OrderedSet>() => {
                    let set = set.downcast_ref::<OrderedSet>();
                    values.extend(set.iter().flat_map(|set| set.iter()).cloned());
                }
                Some(inner) if depth < MAX_DEPTH => {
                    objects.push((format!("{name}."), inner, depth + 1));
                }
                _ => {}
            }
            all.insert(name, values);
        }
    }
    all
}

/// The program's call stack as line numbers, innermost first.
fn lines(engine: &Engine) -> Vec<u32> {
    let mut lines: Vec<u32> = node_api::places(engine).map(|(line, _)| line).collect();
    lines.dedup();
    lines
}
