//! Deep freezing of JavaScript values.

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::builtins::set::ordered_set::OrderedSet;
use boa_engine::object::IntegrityLevel;
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue};

/// Freezes objects, with all that they refer to or inherit from.
pub(crate) fn freeze(
    values: impl IntoIterator<Item = JsValue>,
    engine: &mut Engine,
) -> JsResult<()> {
    let mut rest: Vec<JsObject> =
        values.into_iter().filter_map(|value| value.as_object()).collect();
    while let Some(object) = rest.pop() {
        if !object.is_extensible(engine)? {
            continue;
        }
        rest.extend(object.prototype());
        for key in object.own_property_keys(engine)? {
            let Some(property) = object.borrow().properties().get(&key) else { continue };
            let parts = [property.value(), property.get(), property.set()];
            rest.extend(parts.into_iter().flatten().filter_map(JsValue::as_object));
        }
        if let Some(map) = object.downcast_ref::<OrderedMap<JsValue>>() {
            let parts = map.iter().flat_map(|(key, value)| [key, value]);
            rest.extend(parts.filter_map(JsValue::as_object));
        }
        if let Some(set) = object.downcast_ref::<OrderedSet>() {
            rest.extend(set.iter().filter_map(JsValue::as_object));
        }
        object.set_integrity_level(IntegrityLevel::Frozen, engine)?;
    }
    Ok(())
}
