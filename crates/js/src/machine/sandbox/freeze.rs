//! Freezes JavaScript values deeply, so that a program can't keep hidden state in them.

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::builtins::set::ordered_set::OrderedSet;
use boa_engine::object::IntegrityLevel;
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue};

/// Freezes the objects among `values`, along with everything that they refer to or inherit from.
pub(crate) fn freeze(
    values: impl IntoIterator<Item = JsValue>,
    engine: &mut Engine,
) -> JsResult<()> {
    let mut pending: Vec<JsObject> =
        values.into_iter().filter_map(|value| value.as_object()).collect();
    while let Some(object) = pending.pop() {
        // Skipping objects that are already frozen also keeps us from following cycles.
        if !object.is_extensible(engine)? {
            continue;
        }

        pending.extend(object.prototype());
        for key in object.own_property_keys(engine)? {
            let Some(property) = object.borrow().properties().get(&key) else { continue };
            let parts = [property.value(), property.get(), property.set()];
            pending.extend(parts.into_iter().flatten().filter_map(JsValue::as_object));
        }
        if let Some(map) = object.downcast_ref::<OrderedMap<JsValue>>() {
            let parts = map.iter().flat_map(|(key, value)| [key, value]);
            pending.extend(parts.filter_map(JsValue::as_object));
        }
        if let Some(set) = object.downcast_ref::<OrderedSet>() {
            pending.extend(set.iter().filter_map(JsValue::as_object));
        }

        object.set_integrity_level(IntegrityLevel::Frozen, engine)?;
    }
    Ok(())
}
