//! Estimates how much work a call to a built-in will do, without running any of the program's code.
//!
//! Work is measured in characters. Most functions here are a `Cost`, and are named after the
//! built-in that they estimate. A cost of `usize::MAX` always rejects the call.

use boa_engine::object::IndexPropertyValues;
use boa_engine::property::{PropertyDescriptor, PropertyKey};
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsValue, js_string,
};

use crate::machine::node_api::StepState;

/// The maximum number of characters that built-ins may process in one step.
const MAX_WORK: usize = 20_000_000;

/// A list element costs as much as this many characters. Conversely, the cost of characters that
/// are only copied is divided by this.
pub(super) const ELEMENT_COST: usize = 16;

/// The fixed cost of each call of a guarded built-in.
const CALL_COST: usize = 50;

/// Iterating costs this many times more than other operations, because it creates an object for
/// each element.
const ITERATOR_COST_FACTOR: usize = 8;

/// The maximum nesting depth of JSON.
const MAX_JSON_DEPTH: usize = 100;

/// The cost of a call, from `this` and the arguments.
pub(super) type Cost = fn(&JsValue, &[JsValue]) -> usize;

/// Charges work to the current step, and fails if the step exceeds its limit.
pub(crate) fn charge_work(work: usize, engine: &mut Engine) -> JsResult<()> {
    // There is no current step while the top-level code runs.
    let done_so_far = engine.get_data::<StepState>().map_or(0, |state| state.work);
    let total = done_so_far.saturating_add(CALL_COST).saturating_add(work);
    if total > MAX_WORK {
        let message = "the arrays or strings are too long for one step";
        return Err(JsNativeError::range().with_message(message).into());
    }

    if let Some(state) = engine.host_defined_mut().get_mut::<StepState>() {
        state.work = total;
    }
    Ok(())
}

/// The cost of a built-in that makes one pass over `this` and its arguments.
pub(super) fn total_length(this: &JsValue, args: &[JsValue]) -> usize {
    args.iter().map(length_cost).fold(length_cost(this), usize::saturating_add)
}

/// The cost of iterating over the list in `this`.
pub(super) fn iterator(this: &JsValue, _: &[JsValue]) -> usize {
    length_cost(this).saturating_mul(ITERATOR_COST_FACTOR)
}

/// The cost of a built-in that makes one pass over the argument at `INDEX`.
pub(super) fn argument_length<const INDEX: usize>(_: &JsValue, args: &[JsValue]) -> usize {
    length_cost(args.get_or_undefined(INDEX))
}

/// The cost of `join`: the list's strings plus the separators.
pub(super) fn join(this: &JsValue, args: &[JsValue]) -> usize {
    let separator_length = length_cost(args.get_or_undefined(0)).max(1);
    let mut cost = length_cost(this).saturating_mul(separator_length);
    if let Some(list) = this.as_object()
        && let IndexPropertyValues::DenseElement(items) =
            list.borrow().properties().index_property_values()
    {
        let texts = items.as_slice().iter().filter(|item| item.is_string());
        cost = texts.map(length_cost).fold(cost, usize::saturating_add);
    }
    cost
}

/// The cost of `repeat`, which is the length of its result.
pub(super) fn repeat(this: &JsValue, args: &[JsValue]) -> usize {
    let times = to_count(args.get_or_undefined(0));

    // Boa counts each repetition as a loop iteration, so it would misreport too many of them as an
    // infinite loop.
    let exceeds_loop_limit = times as u64 > super::MAX_LOOP_ITERATIONS;
    if exceeds_loop_limit { usize::MAX } else { length_cost(this).saturating_mul(times) }
}

/// The cost of `padStart` or `padEnd`, which is the target length.
pub(super) fn pad(_: &JsValue, args: &[JsValue]) -> usize {
    to_count(args.get_or_undefined(0))
}

/// The cost of `replace`, which makes at most one replacement.
pub(super) fn replace(this: &JsValue, args: &[JsValue]) -> usize {
    total_length(this, args).saturating_add(inserted_context_length(this, args))
}

/// The cost of `replaceAll` in the worst case, where there's a match at every position.
pub(super) fn replace_all(this: &JsValue, args: &[JsValue]) -> usize {
    let cost_per_match =
        length_cost(args.get_or_undefined(1)).saturating_add(inserted_context_length(this, args));
    (length_cost(this) + 1).saturating_mul(cost_per_match.saturating_add(1))
}

/// Returns an upper bound on the characters that one replacement inserts through the patterns for
/// the text before and after the match (a dollar sign followed by a backtick or an apostrophe).
fn inserted_context_length(this: &JsValue, args: &[JsValue]) -> usize {
    let Some(replacement) = args.get_or_undefined(1).as_string() else { return 0 };

    let is_context_pattern = |&(first, second): &(u16, u16)| {
        first == u16::from(b'$') && matches!(u8::try_from(second), Ok(b'`' | b'\''))
    };
    let pairs = replacement.iter().zip(replacement.iter().skip(1));
    pairs.filter(is_context_pattern).count().saturating_mul(length_cost(this))
}

/// The cost of `String.raw`: the template's strings plus the substitutions.
pub(super) fn string_raw(_: &JsValue, args: &[JsValue]) -> usize {
    let template = args.get_or_undefined(0).as_object();
    let raw = template.and_then(|template| find_property(&template, &js_string!("raw").into()));
    let strings = raw.and_then(|raw| raw.value().map(|raw| join(raw, &[])));
    strings.unwrap_or_default().saturating_add(total_length(&JsValue::undefined(), args))
}

/// The cost of `flat`, which may visit every nested list.
pub(super) fn flat(this: &JsValue, _: &[JsValue]) -> usize {
    deep_size(this).max(length_cost(this))
}

/// The cost of `JSON.stringify`, which visits the whole value and the optional list of fields to
/// keep.
pub(super) fn json_stringify(_: &JsValue, args: &[JsValue]) -> usize {
    deep_size(args.get_or_undefined(0)).saturating_add(length_cost(args.get_or_undefined(1)))
}

/// The cost of `JSON.parse`, which is the text's length, or `usize::MAX` if it's nested too deeply.
pub(super) fn json_parse(_: &JsValue, args: &[JsValue]) -> usize {
    let Some(text) = args.get_or_undefined(0).as_string() else { return 0 };

    let mut depth = 0_usize;
    let mut deepest = 0;
    for code_unit in &text {
        match u8::try_from(code_unit) {
            Ok(b'[' | b'{') => depth += 1,
            Ok(b']' | b'}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    if deepest > MAX_JSON_DEPTH { usize::MAX } else { text.len() }
}

/// Returns the cost of visiting every part of a value, counting shared parts each time. The cost is
/// `usize::MAX` if the value is nested too deeply.
fn deep_size(value: &JsValue) -> usize {
    let mut size = 0;
    add_deep_size(value, 0, &mut size);
    size
}

/// Adds the cost of `value` and its parts to `size`. This stops descending once the value is too
/// deep or too large, so it ends even if there's a cycle.
fn add_deep_size(value: &JsValue, depth: usize, size: &mut usize) {
    let string_length = if value.is_string() { length_cost(value) } else { 0 };
    *size = size.saturating_add(ELEMENT_COST + string_length);

    let Some(object) = value.as_object() else { return };
    if depth > MAX_JSON_DEPTH || *size > MAX_WORK {
        *size = usize::MAX;
        return;
    }
    let borrowed = object.borrow();
    let properties = borrowed.properties();

    // Built-ins also visit the gaps in a list, so charge for the indexes that have no element.
    let mut gap_cost = if object.is_array() { length_cost(value) } else { 0 };
    for property in properties.index_property_values() {
        gap_cost = gap_cost.saturating_sub(ELEMENT_COST);
        if let Some(element) = property.value() {
            add_deep_size(element, depth + 1, size);
        }
    }
    *size = size.saturating_add(gap_cost);

    for key in borrowed.shape().keys() {
        let property = properties.get(&key);
        if let Some(field) = property.as_ref().and_then(|property| property.value()) {
            add_deep_size(field, depth + 1, size);
        }
    }
}

/// Returns the cost of one pass over a string or list. A length that's calculated by the program
/// counts as 0, because `conversions.rs` replaces it wherever a built-in would use it.
pub(super) fn length_cost(value: &JsValue) -> usize {
    if let Some(text) = value.as_string() {
        return text.len();
    }

    let property = value.as_object().and_then(|object| length_property(&object));
    let length = property.and_then(|property| property.value().map(to_count));
    length.unwrap_or_default() * ELEMENT_COST
}

pub(super) fn length_property(object: &JsObject) -> Option<PropertyDescriptor> {
    find_property(object, &js_string!("length").into())
}

/// Finds an own or inherited property without calling its getter.
fn find_property(object: &JsObject, key: &PropertyKey) -> Option<PropertyDescriptor> {
    let own = |object: &JsObject| object.borrow().properties().get(key);
    let prototypes = || std::iter::successors(object.prototype(), JsObject::prototype);
    own(object).or_else(|| prototypes().find_map(|prototype| own(&prototype)))
}

/// Converts a number or a numeric string to a count. Any other value counts as 0.
fn to_count(value: &JsValue) -> usize {
    let number = value.as_number().or_else(|| value.as_string().map(|text| text.to_number()));
    // The cap keeps later arithmetic from overflowing in WebAssembly, where `usize` has 32 bits.
    (number.unwrap_or_default() as usize).min(MAX_WORK)
}
