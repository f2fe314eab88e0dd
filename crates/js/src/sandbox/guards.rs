//! Limits the work of built-in functions on lists and strings, which is otherwise unbounded.
//!
//! The engine counts the program's instructions, but not the work inside a built-in. So each built-in is wrapped in a
//! guard that first charges its estimated cost.

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::object::{FunctionObjectBuilder, IndexPropertyValues};
use boa_engine::property::{PropertyDescriptor, PropertyKey};
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsValue, NativeFunction,
    js_string,
};

use super::replace;
use crate::analysis::JOINED;
use crate::failure::Limit;
use crate::memory::{SizeLimit, address};
use crate::node::StepState;

/// The maximum number of characters that built-ins may process in one step.
const MAX_WORK: usize = 20_000_000;

/// A list element costs as much as this many characters. Characters that are only copied cost this many times less.
const ELEMENT_COST: usize = 16;

/// The fixed cost of each call of a guarded built-in.
const CALL_COST: usize = 50;

/// The maximum nesting depth of JSON.
const MAX_JSON_DEPTH: usize = 100;

/// The check that runs before a built-in.
#[derive(Clone, Copy)]
enum Guard {
    /// Charges the cost, computed from `this` and the arguments.
    Work(fn(&JsValue, &[JsValue]) -> usize),
    /// Refuses to change a frozen map or set, which JavaScript itself allows.
    Change,
}

/// Replaces the built-ins with guarded versions.
pub(super) fn install_guards(engine: &mut Engine) -> JsResult<()> {
    let constructors = engine.intrinsics().constructors();
    let (lists, texts) = (constructors.array().prototype(), constructors.string().prototype());
    let (maps, sets) = (constructors.map().prototype(), constructors.set().prototype());
    let list = constructors.array().constructor();
    let function = constructors.function().prototype();
    for key in lists.own_property_keys(engine)? {
        match &*name(&key) {
            "constructor" | "push" | "pop" | "at" => {}
            "join" | "toString" => guard(&lists, key, Guard::Work(joined), engine)?,
            // The function without a name is the iterator behind `[...list]`.
            "" | "values" | "keys" | "entries" => {
                guard(&lists, key, Guard::Work(iterated), engine)?
            }
            "flat" => guard(&lists, key, Guard::Work(|this, _| parts(this)), engine)?,
            _ => guard(&lists, key, Guard::Work(all), engine)?,
        }
    }
    for key in texts.own_property_keys(engine)? {
        match &*name(&key) {
            "constructor" | "at" | "charAt" | "charCodeAt" | "codePointAt" => {}
            "repeat" => guard(&texts, key, Guard::Work(repeated), engine)?,
            "padStart" | "padEnd" => {
                guard(&texts, key, Guard::Work(|_, given| number(given, 0)), engine)?
            }
            "replaceAll" => guard(&texts, key, Guard::Work(replaced), engine)?,
            _ => guard(&texts, key, Guard::Work(all), engine)?,
        }
    }
    for name in ["set", "delete", "clear", "getOrInsert", "getOrInsertComputed"] {
        guard(&maps, js_string!(name).into(), Guard::Change, engine)?;
    }
    for name in ["add", "delete", "clear"] {
        guard(&sets, js_string!(name).into(), Guard::Change, engine)?;
    }
    guard(
        &list,
        js_string!("from").into(),
        Guard::Work(|_, given| length(given.get_or_undefined(0))),
        engine,
    )?;
    guard(
        &function,
        js_string!("apply").into(),
        Guard::Work(|_, given| length(given.get_or_undefined(1))),
        engine,
    )?;
    let json = engine.global_object().get(js_string!("JSON"), engine)?;
    let json = json.as_object().ok_or_else(JsNativeError::typ)?;
    guard(
        &json,
        js_string!("stringify").into(),
        Guard::Work(|_, given| parts(given.get_or_undefined(0))),
        engine,
    )?;
    guard(&json, js_string!("parse").into(), Guard::Work(parsed), engine)
}

/// Adds the setter that measures each concatenated string (`analysis/concatenation.rs`).
pub(super) fn measure_joins(engine: &mut Engine) -> JsResult<()> {
    let measure = NativeFunction::from_fn_ptr(|_, given, engine| {
        if let Some(text) = given.get_or_undefined(0).as_string()
            && (text.len() > SizeLimit::Memory.bytes()
                || spend(text.len() / ELEMENT_COST, engine).is_err())
        {
            return Err(Limit::Text.raise(engine));
        }
        Ok(JsValue::undefined())
    });
    let setter = PropertyDescriptor::builder().set(measure.to_js_function(engine.realm()));
    engine.global_object().define_property_or_throw(js_string!(JOINED), setter, engine).map(drop)
}

/// Wraps one built-in in a guard.
fn guard(object: &JsObject, key: PropertyKey, guard: Guard, engine: &mut Engine) -> JsResult<()> {
    let Some(original) = object.get(key.clone(), engine)?.as_callable() else { return Ok(()) };
    let guarded =
        move |this: &JsValue, given: &[JsValue], original: &JsObject, engine: &mut Engine| {
            match guard {
                Guard::Work(work) => spend(work(this, given), engine)?,
                Guard::Change => return change(original, this, given, engine),
            }
            original.call(this, given, engine)
        };
    let length = original.get(js_string!("length"), engine)?.to_u32(engine)?;
    let native = NativeFunction::from_copy_closure_with_captures(guarded, original);
    let function = FunctionObjectBuilder::new(engine.realm(), native)
        .name(js_string!(&*name(&key)))
        .length(length as usize)
        .build();
    replace(object, key, function.into(), engine)
}

/// Changes a map or a set, and records a map that has not simply grown.
fn change(
    original: &JsObject,
    this: &JsValue,
    given: &[JsValue],
    engine: &mut Engine,
) -> JsResult<JsValue> {
    let Some(object) = this.as_object() else { return original.call(this, given, engine) };
    if !object.is_extensible(engine)? {
        return Err(JsNativeError::typ().with_message("a constant can't be changed").into());
    }
    let size = || object.downcast_ref::<OrderedMap<JsValue>>().map(|map| map.len());
    let before = size();
    let result = original.call(this, given, engine);
    if size() <= before
        && let Some(now) = engine.host_defined_mut().get_mut::<StepState>()
    {
        now.rewritten.insert(address(&object));
    }
    result
}

/// Charges work to the current step, and fails if the step exceeds its limit.
pub(crate) fn spend(work: usize, engine: &mut Engine) -> JsResult<()> {
    // There is no current step while the top-level code runs.
    let before = engine.get_data::<StepState>().map_or(0, |now| now.work);
    let work = before.saturating_add(CALL_COST).saturating_add(work);
    if work > MAX_WORK {
        let why = "the lists or texts are too long for one step";
        return Err(JsNativeError::range().with_message(why).into());
    }
    if let Some(now) = engine.host_defined_mut().get_mut::<StepState>() {
        now.work = work;
    }
    Ok(())
}

/// The total length of `this` and the arguments.
fn all(this: &JsValue, given: &[JsValue]) -> usize {
    given.iter().map(length).fold(length(this), usize::saturating_add)
}

/// An iterator makes an object for each element.
fn iterated(this: &JsValue, _: &[JsValue]) -> usize {
    length(this).saturating_mul(8)
}

/// The cost of `join`: the list's strings plus the separators.
fn joined(this: &JsValue, given: &[JsValue]) -> usize {
    let between = length(given.get_or_undefined(0)).max(1);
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

/// The engine counts each repetition as a loop iteration, and would misreport too many as an endless loop.
fn repeated(this: &JsValue, given: &[JsValue]) -> usize {
    let times = number(given, 0);
    let is_a_loop = times as u64 > super::MAX_LOOP_ITERATIONS;
    if is_a_loop { usize::MAX } else { length(this).saturating_mul(times) }
}

fn replaced(this: &JsValue, given: &[JsValue]) -> usize {
    (length(this) + 1).saturating_mul(1 + length(given.get_or_undefined(1)))
}

/// The cost of `JSON.parse`; `usize::MAX` if the text is nested too deeply.
fn parsed(_: &JsValue, given: &[JsValue]) -> usize {
    let Some(text) = given.get_or_undefined(0).as_string() else { return 0 };
    let (mut depth, mut deepest) = (0_usize, 0);
    for letter in text.iter() {
        match u8::try_from(letter) {
            Ok(b'[' | b'{') => depth += 1,
            Ok(b']' | b'}') => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    if deepest > MAX_JSON_DEPTH { usize::MAX } else { text.len() }
}

/// The deep size of a value, counting shared parts each time; `usize::MAX` if it is nested too deeply.
fn parts(value: &JsValue) -> usize {
    fn add(value: &JsValue, depth: usize, found: &mut usize) {
        *found =
            found.saturating_add(ELEMENT_COST + if value.is_string() { length(value) } else { 0 });
        let Some(object) = value.as_object() else { return };
        if depth > MAX_JSON_DEPTH || *found > MAX_WORK {
            *found = usize::MAX;
            return;
        }
        let borrowed = object.borrow();
        let properties = borrowed.properties();
        for property in properties.index_property_values() {
            property.value().into_iter().for_each(|value| add(value, depth + 1, found));
        }
        for key in borrowed.shape().keys() {
            let property = properties.get(&key);
            let value = property.as_ref().and_then(|property| property.value());
            value.into_iter().for_each(|value| add(value, depth + 1, found));
        }
    }
    let mut found = 0;
    add(value, 0, &mut found);
    found
}

/// The cost of a string or list by its length.
fn length(value: &JsValue) -> usize {
    if let Some(text) = value.as_string() {
        return text.len();
    }
    let Some(object) = value.as_object() else { return 0 };
    let length = object.borrow().properties().get(&js_string!("length").into());
    length.and_then(|length| length.value().map(whole)).unwrap_or_default() * ELEMENT_COST
}

fn number(given: &[JsValue], place: usize) -> usize {
    whole(given.get_or_undefined(place))
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "what is too large stays large"
)]
fn whole(value: &JsValue) -> usize {
    // Capped, so that arithmetic also works with the 32 bits of WebAssembly.
    (value.as_number().unwrap_or_default() as usize).min(MAX_WORK)
}

fn name(key: &PropertyKey) -> String {
    match key {
        PropertyKey::String(name) => name.to_std_string_lossy(),
        _ => String::new(),
    }
}
