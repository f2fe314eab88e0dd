//! Limits the work of built-in functions on lists and strings, which is otherwise unbounded.
//!
//! The engine counts the program's instructions, but not the work inside a built-in. So each
//! built-in is wrapped in a guard that converts its arguments (`conversions.rs`), and then charges
//! their estimated cost (`costs.rs`).
//!
//! Guards stop a node with a sentence and a line, equally on every machine. They can't foresee
//! everything, such as an iterator made of built-ins: the host must be able to end the process or
//! worker that runs a program.

use std::borrow::Cow;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::object::FunctionObjectBuilder;
use boa_engine::property::{PropertyDescriptor, PropertyKey};
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsValue, NativeFunction,
    js_string,
};

use super::conversions::{self as convert, Call, Conversion};
use super::costs::{self, Cost, ELEMENT_COST, spend};
use crate::analysis::JOINED;
use crate::machine::failure::Limit;
use crate::machine::memory::{SizeLimit, address};
use crate::machine::node_api::StepState;

/// The check that runs before a built-in.
#[derive(Clone, Copy)]
enum Guard {
    /// Converts `this` and the arguments, in this order, and charges their cost.
    Work(&'static [Conversion], Cost),
    /// Refuses to change a frozen map or set, which JavaScript itself allows.
    Change,
}

/// Replaces the built-ins with guarded versions.
pub(super) fn install_guards(engine: &mut Engine) -> JsResult<()> {
    let constructors = engine.intrinsics().constructors();
    let (lists, texts) = (constructors.array().prototype(), constructors.string().prototype());
    let (maps, sets) = (constructors.map().prototype(), constructors.set().prototype());
    let (list, text) = (constructors.array().constructor(), constructors.string().constructor());
    let function = constructors.function().prototype();
    let json = engine.intrinsics().objects().json();
    guard_methods(&lists, list_guard, engine)?;
    guard_methods(&texts, text_guard, engine)?;
    for name in ["set", "delete", "clear", "getOrInsert", "getOrInsertComputed"] {
        guard(&maps, js_string!(name).into(), Guard::Change, engine)?;
    }
    for name in ["add", "delete", "clear"] {
        guard(&sets, js_string!(name).into(), Guard::Change, engine)?;
    }
    for (object, name, work) in [
        (&list, "from", Guard::Work(&[convert::list::<0>], costs::argument::<0>)),
        (&function, "apply", Guard::Work(&[convert::list::<1>], costs::argument::<1>)),
        (&text, "raw", Guard::Work(&[convert::template, convert::substitutions], costs::raw)),
        (&json, "stringify", Guard::Work(&[convert::json_replacer], costs::stringified)),
        (&json, "parse", Guard::Work(&[convert::text::<0>], costs::parsed)),
    ] {
        guard(object, js_string!(name).into(), work, engine)?;
    }
    Ok(())
}

/// The guard for a method of lists; `None` if its work is constant.
fn list_guard(name: &str) -> Option<Guard> {
    use convert::this_list;
    Some(match name {
        "constructor" | "push" | "pop" | "at" => return None,
        "join" => Guard::Work(&[convert::text::<0>, this_list], costs::joined),
        "toString" => Guard::Work(&[], costs::joined),
        // The function without a name is the iterator behind `[...list]`.
        "" | "values" | "keys" | "entries" => Guard::Work(&[this_list], costs::iterated),
        "flat" => Guard::Work(&[this_list], costs::flattened),
        "flatMap" => Guard::Work(&[convert::list_mapper, this_list], costs::all),
        "concat" => Guard::Work(&[convert::spread_lists], costs::all),
        "copyWithin" | "fill" | "reverse" | "shift" | "splice" | "unshift" => {
            Guard::Work(&[convert::this_changed_list], costs::all)
        }
        _ => Guard::Work(&[this_list], costs::all),
    })
}

/// The guard for a method of strings; `None` if its work is constant.
fn text_guard(name: &str) -> Option<Guard> {
    use convert::{count, replacement, this_text};
    Some(match name {
        "constructor" | "at" | "charAt" | "charCodeAt" | "codePointAt" => return None,
        // A conversion of `this` would call these two again.
        "toString" | "valueOf" => Guard::Work(&[], costs::all),
        "repeat" => Guard::Work(&[this_text, count], costs::repeated),
        "padStart" | "padEnd" => Guard::Work(&[this_text, count], costs::padded),
        "replace" => Guard::Work(&[this_text, replacement], costs::replaced),
        "replaceAll" => Guard::Work(&[this_text, replacement], costs::replaced_all),
        "concat" => Guard::Work(&[this_text, convert::texts], costs::all),
        _ => Guard::Work(&[this_text], costs::all),
    })
}

fn guard_methods(
    prototype: &JsObject,
    guard_for: fn(&str) -> Option<Guard>,
    engine: &mut Engine,
) -> JsResult<()> {
    for key in prototype.own_property_keys(engine)? {
        if let Some(check) = guard_for(&name(&key)) {
            guard(prototype, key, check, engine)?;
        }
    }
    Ok(())
}

/// Adds the setter that measures each concatenated string (`analysis/concatenation.rs`).
pub(super) fn measure_joins(engine: &mut Engine) -> JsResult<()> {
    let measure = NativeFunction::from_fn_ptr(|_, args, engine| {
        if let Some(text) = args.get_or_undefined(0).as_string()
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
        move |this: &JsValue, args: &[JsValue], original: &JsObject, engine: &mut Engine| {
            let Guard::Work(conversions, cost) = guard else {
                return change(original, this, args, engine);
            };
            let mut call = Call { this: Cow::Borrowed(this), args: Cow::Borrowed(args) };
            conversions.iter().try_for_each(|convert| convert(&mut call, engine))?;
            spend(cost(&call.this, &call.args), engine)?;
            original.call(&call.this, &call.args, engine)
        };
    let length = original.get(js_string!("length"), engine)?.to_u32(engine)?;
    let native = NativeFunction::from_copy_closure_with_captures(guarded, original);
    let function = FunctionObjectBuilder::new(engine.realm(), native)
        .name(js_string!(&*name(&key)))
        .length(length as usize)
        .build();
    let method = PropertyDescriptor::builder().writable(true).enumerable(false).configurable(true);
    object.define_property_or_throw(key, method.value(function), engine).map(drop)
}

/// Changes a map or a set, and records a map that has not simply grown.
fn change(
    original: &JsObject,
    this: &JsValue,
    args: &[JsValue],
    engine: &mut Engine,
) -> JsResult<JsValue> {
    let Some(object) = this.as_object() else { return original.call(this, args, engine) };
    if !object.is_extensible(engine)? {
        return Err(JsNativeError::typ().with_message("a constant can't be changed").into());
    }
    let size = || object.downcast_ref::<OrderedMap<JsValue>>().map(|map| map.len());
    let before = size();
    let result = original.call(this, args, engine);
    if size() <= before
        && let Some(state) = engine.host_defined_mut().get_mut::<StepState>()
    {
        state.rewritten.insert(address(&object));
    }
    result
}

fn name(key: &PropertyKey) -> String {
    match key {
        PropertyKey::String(name) => name.to_std_string_lossy(),
        _ => String::new(),
    }
}
