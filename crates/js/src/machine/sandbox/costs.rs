//! Estimates the work of a built-in from its arguments, without running any of the program's code.

use boa_engine::object::IndexPropertyValues;
use boa_engine::property::{PropertyDescriptor, PropertyKey};
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsValue, js_string,
};

use crate::machine::node_api::StepState;

/// The maximum number of characters that built-ins may process in one step.
const MAX_WORK: usize = 20_000_000;

/// A list element costs as much as this many characters. Characters that are only copied cost this
/// many times less.
pub(super) const ELEMENT_COST: usize = 16;

/// The fixed cost of each call of a guarded built-in.
const CALL_COST: usize = 50;

/// The maximum nesting depth of JSON.
const MAX_JSON_DEPTH: usize = 100;

/// The cost of a call, from `this` and the arguments.
pub(super) type Cost = fn(&JsValue, &[JsValue]) -> usize;

/// Charges work to the current step, and fails if the step exceeds its limit.
pub(crate) fn spend(work: usize, engine: &mut Engine) -> JsResult<()> {
    // There is no current step while the top-level code runs.
    let before = engine.get_data::<StepState>().map_or(0, |state| state.work);
    let work = before.saturating_add(CALL_COST).saturating_add(work);
    if work > MAX_WORK {
        let why = "the lists or texts are too long for one step";
        return Err(JsNativeError::range().with_message(why).into());
    }
    if let Some(state) = engine.host_defined_mut().get_mut::<StepState>() {
        state.work = work;
    }
    Ok(())
}

/// The total length of `this` and the arguments.
pub(super) fn all(this: &JsValue, args: &[JsValue]) -> usize {
    args.iter().map(length).fold(length(this), usize::saturating_add)
}

/// An iterator makes an object for each element.
pub(super) fn iterated(this: &JsValue, _: &[JsValue]) -> usize {
    length(this).saturating_mul(8)
}

/// The length of one argument.
pub(super) fn argument<const PLACE: usize>(_: &JsValue, args: &[JsValue]) -> usize {
    length(args.get_or_undefined(PLACE))
}

/// The cost of `join`: the list's strings plus the separators.
pub(super) fn joined(this: &JsValue, args: &[JsValue]) -> usize {
    let between = length(args.get_or_undefined(0)).max(1);
    let mut letters = length(this).saturating_mul(between);
    if let Some(list) = this.as_object()
        && let IndexPropertyValues::DenseElement(items) =
            list.borrow().properties().index_property_values()
    {
        let texts = items.as_slice().iter().filter(|item| item.is_string());
        letters = texts.map(length).fold(letters, usize::saturating_add);
    }
    letters
}

/// The engine counts each repetition as a loop iteration, and would misreport too many as an
/// endless loop.
pub(super) fn repeated(this: &JsValue, args: &[JsValue]) -> usize {
    let times = whole(args.get_or_undefined(0));
    let is_a_loop = times as u64 > super::MAX_LOOP_ITERATIONS;
    if is_a_loop { usize::MAX } else { length(this).saturating_mul(times) }
}

pub(super) fn padded(_: &JsValue, args: &[JsValue]) -> usize {
    whole(args.get_or_undefined(0))
}

pub(super) fn replaced(this: &JsValue, args: &[JsValue]) -> usize {
    all(this, args).saturating_add(inserted_context(this, args))
}

pub(super) fn replaced_all(this: &JsValue, args: &[JsValue]) -> usize {
    let each = length(args.get_or_undefined(1)).saturating_add(inserted_context(this, args));
    (length(this) + 1).saturating_mul(each.saturating_add(1))
}

/// The most that one replacement inserts through its patterns for the text before and after the
/// match.
fn inserted_context(this: &JsValue, args: &[JsValue]) -> usize {
    let Some(replacement) = args.get_or_undefined(1).as_string() else { return 0 };
    let is_pattern = |pair: &(u16, u16)| {
        matches!((u8::try_from(pair.0), u8::try_from(pair.1)), (Ok(b'$'), Ok(b'`' | b'\'')))
    };
    let patterns = replacement.iter().zip(replacement.iter().skip(1)).filter(is_pattern).count();
    patterns.saturating_mul(length(this))
}

/// The cost of `String.raw`: the template's strings plus the substitutions.
pub(super) fn raw(_: &JsValue, args: &[JsValue]) -> usize {
    let template = args.get_or_undefined(0).as_object();
    let raw = template.and_then(|template| property(&template, &js_string!("raw").into()));
    let strings = raw.and_then(|raw| raw.value().map(|raw| joined(raw, &[])));
    strings.unwrap_or_default().saturating_add(all(&JsValue::undefined(), args))
}

pub(super) fn flattened(this: &JsValue, _: &[JsValue]) -> usize {
    parts(this).max(length(this))
}

/// The cost of `JSON.stringify`: the value, and the list of the fields to keep.
pub(super) fn stringified(_: &JsValue, args: &[JsValue]) -> usize {
    parts(args.get_or_undefined(0)).saturating_add(length(args.get_or_undefined(1)))
}

/// The cost of `JSON.parse`; `usize::MAX` if the text is nested too deeply.
pub(super) fn parsed(_: &JsValue, args: &[JsValue]) -> usize {
    let Some(text) = args.get_or_undefined(0).as_string() else { return 0 };
    let (mut depth, mut deepest) = (0_usize, 0);
    for letter in &text {
        match u8::try_from(letter) {
            Ok(b'[' | b'{') => depth += 1,
            Ok(b']' | b'}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    if deepest > MAX_JSON_DEPTH { usize::MAX } else { text.len() }
}

/// The deep size of a value, counting shared parts each time; `usize::MAX` if it is nested too
/// deeply.
fn parts(value: &JsValue) -> usize {
    fn add(value: &JsValue, depth: usize, size: &mut usize) {
        *size =
            size.saturating_add(ELEMENT_COST + if value.is_string() { length(value) } else { 0 });
        let Some(object) = value.as_object() else { return };
        if depth > MAX_JSON_DEPTH || *size > MAX_WORK {
            *size = usize::MAX;
            return;
        }
        let borrowed = object.borrow();
        let properties = borrowed.properties();
        // Built-ins also visit the holes of a list.
        let mut holes = if object.is_array() { length(value) } else { 0 };
        for property in properties.index_property_values() {
            holes = holes.saturating_sub(ELEMENT_COST);
            if let Some(value) = property.value() {
                add(value, depth + 1, size);
            }
        }
        *size = size.saturating_add(holes);
        for key in borrowed.shape().keys() {
            let property = properties.get(&key);
            let value = property.as_ref().and_then(|property| property.value());
            if let Some(value) = value {
                add(value, depth + 1, size);
            }
        }
    }
    let mut size = 0;
    add(value, 0, &mut size);
    size
}

/// The cost of a string or list by its length. A calculated length counts as 0; `conversions.rs`
/// replaces it where a built-in would use it.
pub(super) fn length(value: &JsValue) -> usize {
    if let Some(text) = value.as_string() {
        return text.len();
    }
    let length = value.as_object().and_then(|object| length_property(&object));
    length.and_then(|length| length.value().map(whole)).unwrap_or_default() * ELEMENT_COST
}

pub(super) fn length_property(object: &JsObject) -> Option<PropertyDescriptor> {
    property(object, &js_string!("length").into())
}

/// An own or inherited property.
fn property(object: &JsObject, key: &PropertyKey) -> Option<PropertyDescriptor> {
    let own = |object: &JsObject| object.borrow().properties().get(key);
    let parents = || std::iter::successors(object.prototype(), JsObject::prototype);
    own(object).or_else(|| parents().find_map(|parent| own(&parent)))
}

fn whole(value: &JsValue) -> usize {
    let number = value.as_number().or_else(|| value.as_string().map(|text| text.to_number()));
    // Capped, so that arithmetic also works with the 32 bits of WebAssembly.
    (number.unwrap_or_default() as usize).min(MAX_WORK)
}
