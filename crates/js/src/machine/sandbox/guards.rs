//! Limits the work of built-in functions on lists and strings, which is otherwise unbounded.
//!
//! The engine counts the program's instructions, but not the work inside a built-in. So each
//! built-in is wrapped in a guard that converts its arguments (`conversions.rs`), and then charges
//! their estimated cost (`costs.rs`).
//!
//! A guard stops a node with a message and a line number, in the same way on every platform. But
//! guards can't catch everything, such as an iterator that's made of built-ins, so the host must
//! still be able to end the process or worker that runs a program.

use std::borrow::Cow;

use boa_engine::builtins::map::ordered_map::OrderedMap;
use boa_engine::object::FunctionObjectBuilder;
use boa_engine::property::{PropertyDescriptor, PropertyKey};
use boa_engine::{
    Context as Engine, JsArgs, JsNativeError, JsObject, JsResult, JsValue, NativeFunction,
    js_string,
};

use super::conversions::{self as convert, Call, Conversion};
use super::costs::{self, Cost, ELEMENT_COST, charge_work};
use crate::analysis::CONCATENATION_SETTER;
use crate::machine::failure::Limit;
use crate::machine::memory::{SizeLimit, address};
use crate::machine::node_api::StepState;

/// The check that runs before a built-in.
#[derive(Clone, Copy)]
enum Guard {
    /// Converts `this` and the arguments, in this order, and charges their cost.
    Work(&'static [Conversion], Cost),
    /// Rejects changes to a frozen map or set, which JavaScript itself would allow.
    Mutation,
}

/// Replaces the built-ins with guarded versions.
pub(super) fn install_guards(engine: &mut Engine) -> JsResult<()> {
    let constructors = engine.intrinsics().constructors();
    let list_prototype = constructors.array().prototype();
    let string_prototype = constructors.string().prototype();
    let map_prototype = constructors.map().prototype();
    let set_prototype = constructors.set().prototype();
    let array = constructors.array().constructor();
    let string = constructors.string().constructor();
    let function_prototype = constructors.function().prototype();
    let json = engine.intrinsics().objects().json();

    guard_methods(&list_prototype, list_guard, engine)?;
    guard_methods(&string_prototype, string_guard, engine)?;

    for name in ["set", "delete", "clear", "getOrInsert", "getOrInsertComputed"] {
        install_guard(&map_prototype, js_string!(name).into(), Guard::Mutation, engine)?;
    }
    for name in ["add", "delete", "clear"] {
        install_guard(&set_prototype, js_string!(name).into(), Guard::Mutation, engine)?;
    }

    let string_raw =
        Guard::Work(&[convert::raw_template, convert::raw_substitutions], costs::string_raw);
    for (object, name, guard) in [
        (&array, "from", Guard::Work(&[convert::arg_to_list::<0>], costs::argument_length::<0>)),
        (
            &function_prototype,
            "apply",
            Guard::Work(&[convert::arg_to_list::<1>], costs::argument_length::<1>),
        ),
        (&string, "raw", string_raw),
        (&json, "stringify", Guard::Work(&[convert::json_replacer], costs::json_stringify)),
        (&json, "parse", Guard::Work(&[convert::arg_to_string::<0>], costs::json_parse)),
    ] {
        install_guard(object, js_string!(name).into(), guard, engine)?;
    }
    Ok(())
}

/// Returns the guard for an array method, or `None` if the method does a constant amount of work.
fn list_guard(name: &str) -> Option<Guard> {
    use convert::this_to_list;
    Some(match name {
        "constructor" | "push" | "pop" | "at" => return None,
        "join" => Guard::Work(&[convert::arg_to_string::<0>, this_to_list], costs::join),
        "toString" => Guard::Work(&[], costs::join),
        // The function without a name is the iterator behind `[...list]`.
        "" | "values" | "keys" | "entries" => Guard::Work(&[this_to_list], costs::iterator),
        "flat" => Guard::Work(&[this_to_list], costs::flat),
        "flatMap" => Guard::Work(&[convert::flat_map_callback, this_to_list], costs::total_length),
        "concat" => Guard::Work(&[convert::concat_operands], costs::total_length),
        "copyWithin" | "fill" | "reverse" | "shift" | "splice" | "unshift" => {
            Guard::Work(&[convert::reject_calculated_length], costs::total_length)
        }
        _ => Guard::Work(&[this_to_list], costs::total_length),
    })
}

/// Returns the guard for a string method, or `None` if the method does a constant amount of work.
fn string_guard(name: &str) -> Option<Guard> {
    use convert::{count_to_number, replacement, this_to_string};
    Some(match name {
        "constructor" | "at" | "charAt" | "charCodeAt" | "codePointAt" => return None,
        // A conversion of `this` would call these two again.
        "toString" | "valueOf" => Guard::Work(&[], costs::total_length),
        "repeat" => Guard::Work(&[this_to_string, count_to_number], costs::repeat),
        "padStart" | "padEnd" => Guard::Work(&[this_to_string, count_to_number], costs::pad),
        "replace" => Guard::Work(&[this_to_string, replacement], costs::replace),
        "replaceAll" => Guard::Work(&[this_to_string, replacement], costs::replace_all),
        "concat" => Guard::Work(&[this_to_string, convert::args_to_strings], costs::total_length),
        _ => Guard::Work(&[this_to_string], costs::total_length),
    })
}

/// Wraps each method of `prototype` in the guard that `guard_for` returns for its name.
fn guard_methods(
    prototype: &JsObject,
    guard_for: fn(&str) -> Option<Guard>,
    engine: &mut Engine,
) -> JsResult<()> {
    for key in prototype.own_property_keys(engine)? {
        if let Some(guard) = guard_for(&method_name(&key)) {
            install_guard(prototype, key, guard, engine)?;
        }
    }
    Ok(())
}

/// Defines the global setter that checks the size of each concatenated string and charges for it.
/// `analysis/concatenation.rs` makes the program assign those strings to it.
pub(super) fn install_concatenation_guard(engine: &mut Engine) -> JsResult<()> {
    let measure = NativeFunction::from_fn_ptr(|_, args, engine| {
        if let Some(text) = args.get_or_undefined(0).as_string()
            && (text.len() > SizeLimit::Memory.bytes()
                || charge_work(text.len() / ELEMENT_COST, engine).is_err())
        {
            return Err(Limit::StringSize.raise(engine));
        }
        Ok(JsValue::undefined())
    });
    let setter = PropertyDescriptor::builder().set(measure.to_js_function(engine.realm()));
    engine
        .global_object()
        .define_property_or_throw(js_string!(CONCATENATION_SETTER), setter, engine)
        .map(drop)
}

/// Replaces the method `key` of `object` with a function that applies `guard` and then calls the
/// original. Does nothing if there's no such method.
fn install_guard(
    object: &JsObject,
    key: PropertyKey,
    guard: Guard,
    engine: &mut Engine,
) -> JsResult<()> {
    let Some(original) = object.get(key.clone(), engine)?.as_callable() else { return Ok(()) };
    let guarded =
        move |this: &JsValue, args: &[JsValue], original: &JsObject, engine: &mut Engine| {
            let Guard::Work(conversions, cost) = guard else {
                return mutate_collection(original, this, args, engine);
            };
            let mut call = Call { this: Cow::Borrowed(this), args: Cow::Borrowed(args) };
            conversions.iter().try_for_each(|convert| convert(&mut call, engine))?;
            charge_work(cost(&call.this, &call.args), engine)?;
            original.call(&call.this, &call.args, engine)
        };

    // Give the replacement the same name and parameter count as the original.
    let length = original.get(js_string!("length"), engine)?.to_u32(engine)?;
    let native = NativeFunction::from_copy_closure_with_captures(guarded, original);
    let function = FunctionObjectBuilder::new(engine.realm(), native)
        .name(js_string!(&*method_name(&key)))
        .length(length as usize)
        .build();

    let method = PropertyDescriptor::builder().writable(true).enumerable(false).configurable(true);
    object.define_property_or_throw(key, method.value(function), engine).map(drop)
}

/// Calls a method that changes a map or set, unless the collection is frozen.
fn mutate_collection(
    original: &JsObject,
    this: &JsValue,
    args: &[JsValue],
    engine: &mut Engine,
) -> JsResult<JsValue> {
    let Some(object) = this.as_object() else { return original.call(this, args, engine) };
    if !object.is_extensible(engine)? {
        return Err(JsNativeError::typ().with_message("a constant can't be changed").into());
    }

    let map_size = || object.downcast_ref::<OrderedMap<JsValue>>().map(|map| map.len());
    let size_before = map_size();
    let result = original.call(this, args, engine);

    // If a map didn't grow, an entry may have been replaced or deleted, so the memory cache can't
    // assume that its old entries are unchanged.
    if map_size() <= size_before
        && let Some(state) = engine.host_defined_mut().get_mut::<StepState>()
    {
        state.rewritten_maps.insert(address(&object));
    }
    result
}

/// Returns a method's name, which is empty if its key is a symbol.
fn method_name(key: &PropertyKey) -> String {
    match key {
        PropertyKey::String(name) => name.to_std_string_lossy(),
        _ => String::new(),
    }
}
