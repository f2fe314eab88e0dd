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

/// How many levels of nested fields are traced.
const MAX_DEPTH: usize = 3;

/// A nested object with more fields than this is assumed to hold data, such as a key-value store,
/// so its fields aren't traced.
const MAX_INNER_FIELDS: usize = 64;

/// A snapshot of a memory. It maps each field's path, such as `log` or `votes.n2`, to the field's
/// value, followed by its contents if it's a list, map, or set.
type Fields = BTreeMap<String, Vec<JsValue>>;

/// The state of tracing one step.
pub(crate) struct StepTracer {
    memory: JsObject,
    /// The memory at the last probe.
    last_fields: Fields,
    /// The call stack at the last probe, as line numbers.
    last_stack: Vec<u32>,
    trace: StepTrace,
}

/// Starts tracing a step that has `memory` as `this`.
pub(crate) fn begin(memory: &JsObject, engine: &mut Engine) {
    engine.insert_data(StepTracer {
        memory: memory.clone(),
        last_fields: snapshot_fields(memory),
        last_stack: Vec::new(),
        trace: StepTrace::default(),
    });
}

/// Handles a probe on `line`, attributing any changes so far to the previous probe's statement.
pub(crate) fn on_probe(line: u32, engine: &mut Engine) {
    let Some(mut tracer) = engine.remove_data::<StepTracer>() else { return };
    tracer.record_changes();

    let mut stack = stack_lines(engine);
    match stack.first_mut() {
        Some(innermost) => *innermost = line,
        None => stack.push(line),
    }
    tracer.last_stack = stack;

    engine.insert_data(*tracer);
}

/// Records the call stack of the effect that was just added, if the step is being traced.
pub(crate) fn record_effect_lines(engine: &mut Engine) {
    if engine.get_data::<StepTracer>().is_none() {
        return;
    }
    let lines = stack_lines(engine);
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
    /// Attributes the fields that have changed since the last probe to that probe's call stack.
    fn record_changes(&mut self) {
        let fields = snapshot_fields(&self.memory);
        for name in changed_fields(&self.last_fields, &fields) {
            // Keep only the latest change to each field.
            self.trace.changes.retain(|(recorded, _)| **recorded != *name);
            self.trace.changes.push((name.into(), self.last_stack.clone()));
        }
        self.last_fields = fields;
    }
}

/// Lists the fields that were removed, added, or changed. If a collection has lost or replaced an
/// element, rather than just grown, `NAME.length` is listed as well.
fn changed_fields(old_fields: &Fields, new_fields: &Fields) -> Vec<String> {
    let removed = old_fields.keys().filter(|name| !new_fields.contains_key(*name));
    let mut changed: Vec<String> = removed.cloned().collect();

    for (name, new) in new_fields {
        let old = old_fields.get(name).map_or(&[][..], Vec::as_slice);
        let keeps_old_values_from = |start: usize| {
            let mut pairs = old.iter().zip(new).skip(start);
            old.len() <= new.len() && pairs.all(|(old, new)| JsValue::same_value(old, new))
        };
        if old.len() == new.len() && keeps_old_values_from(0) {
            continue;
        }

        changed.push(name.clone());
        // The first value is the field itself, and the others are its contents.
        if !keeps_old_values_from(1) {
            changed.push(format!("{name}.length"));
        }
    }
    changed
}

/// Takes a snapshot of a memory's fields, including those of small nested objects.
fn snapshot_fields(memory: &JsObject) -> Fields {
    let mut fields = Fields::new();
    let mut pending = vec![(String::new(), memory.clone(), 1)];
    while let Some((prefix, object, depth)) = pending.pop() {
        let keys = object.borrow().shape().keys();
        if depth > 1 && keys.len() > MAX_INNER_FIELDS {
            continue;
        }

        for key in keys {
            let property = object.borrow().properties().get(&key);
            let Some(value) = property.and_then(|property| property.value().cloned()) else {
                continue;
            };
            // An `undefined` field is deleted after the step, which shouldn't count as a change.
            if value.is_undefined() {
                continue;
            }

            let name = format!("{prefix}{key}");
            let mut values = vec![value.clone()];
            if let Some(inner) = value.as_object() {
                let is_collection = append_contents(&inner, &mut values);
                if !is_collection && depth < MAX_DEPTH {
                    pending.push((format!("{name}."), inner, depth + 1));
                }
            }
            fields.insert(name, values);
        }
    }
    fields
}

/// Appends the contents of a list, map, or set to `values`. Returns false for any other object.
fn append_contents(object: &JsObject, values: &mut Vec<JsValue>) -> bool {
    if object.is_array() {
        let list = object.borrow();
        let elements = list.properties().index_property_values();
        values.extend(elements.filter_map(|element| element.value().cloned()));
        return true;
    }
    if let Some(map) = object.downcast_ref::<OrderedMap<JsValue>>() {
        values.extend(map.iter().flat_map(|(key, value)| [key.clone(), value.clone()]));
        return true;
    }
    if let Some(set) = object.downcast_ref::<OrderedSet>() {
        values.extend(set.iter().cloned());
        return true;
    }
    false
}

/// The program's call stack as line numbers, innermost first.
fn stack_lines(engine: &Engine) -> Vec<u32> {
    let mut lines: Vec<u32> = node_api::stack_positions(engine).map(|(line, _)| line).collect();
    lines.dedup();
    lines
}
