//! Converts a built-in's arguments before its guard estimates their cost.
//!
//! JavaScript accepts almost anything as a count, a string, or a list, including `"1e9"`, `[1e9]`,
//! and objects with a `valueOf` method or a getter for `length`. We convert each value once and
//! pass the result to the built-in, so a value can't look small to the guard and large to the
//! built-in.

use std::borrow::Cow;

use boa_engine::builtins::object::OrdinaryObject;
use boa_engine::property::PropertyDescriptor;
use boa_engine::{
    Context as Engine, JsNativeError, JsObject, JsResult, JsSymbol, JsValue, NativeFunction,
    js_string,
};

use super::costs::{charge_work, length_cost, length_property};

/// The operands of a call to a built-in. They're copied only if a conversion changes them.
pub(super) struct Call<'a> {
    pub(super) this: Cow<'a, JsValue>,
    pub(super) args: Cow<'a, [JsValue]>,
}

pub(super) type Conversion = fn(&mut Call<'_>, &mut Engine) -> JsResult<()>;

/// Returns the replacement for an object, or `None` to keep it. Primitives never need converting,
/// because they can be measured as they are.
type Converter = fn(&JsObject, &mut Engine) -> JsResult<Option<JsValue>>;

impl Call<'_> {
    fn convert_this(&mut self, convert: Converter, engine: &mut Engine) -> JsResult<()> {
        if let Some(object) = self.this.as_object()
            && let Some(converted) = convert(&object, engine)?
        {
            self.this = Cow::Owned(converted);
        }
        Ok(())
    }

    fn convert_arg(
        &mut self,
        index: usize,
        convert: Converter,
        engine: &mut Engine,
    ) -> JsResult<()> {
        if let Some(object) = self.args.get(index).and_then(JsValue::as_object)
            && let Some(converted) = convert(&object, engine)?
        {
            self.args.to_mut()[index] = converted;
        }
        Ok(())
    }
}

pub(super) fn this_to_string(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_this(stringify, engine)
}

pub(super) fn arg_to_string<const INDEX: usize>(
    call: &mut Call<'_>,
    engine: &mut Engine,
) -> JsResult<()> {
    call.convert_arg(INDEX, stringify, engine)
}

pub(super) fn args_to_strings(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    (0..call.args.len()).try_for_each(|index| call.convert_arg(index, stringify, engine))
}

/// Converts the arguments that follow the template of `String.raw` to strings.
pub(super) fn raw_substitutions(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    (1..call.args.len()).try_for_each(|index| call.convert_arg(index, stringify, engine))
}

/// Converts the first argument of `repeat`, `padStart`, or `padEnd` to a number.
pub(super) fn count_to_number(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_number: Converter =
        |object, engine| Ok(Some(JsValue::from(object.clone()).to_number(engine)?.into()));
    call.convert_arg(0, to_number, engine)
}

pub(super) fn this_to_list(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_this(with_fixed_length, engine)
}

/// Rejects `this` if its length is calculated. Methods that change a list need this check, because
/// they can't change it through the wrapper from [`with_fixed_length`].
pub(super) fn reject_calculated_length(call: &mut Call<'_>, _: &mut Engine) -> JsResult<()> {
    if call.this.as_object().is_some_and(|object| has_calculated_length(&object)) {
        let message = "a list with a calculated `length` can't be changed";
        return Err(JsNativeError::typ().with_message(message).into());
    }
    Ok(())
}

pub(super) fn arg_to_list<const INDEX: usize>(
    call: &mut Call<'_>,
    engine: &mut Engine,
) -> JsResult<()> {
    call.convert_arg(INDEX, with_fixed_length, engine)
}

/// Fixes the length of each operand that `concat` will spread, rather than add as one element.
pub(super) fn concat_operands(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_spread_list: Converter = |object, engine| {
        let needs_wrapper = has_calculated_length(object)
            && object.get(JsSymbol::is_concat_spreadable(), engine)?.to_boolean();
        if needs_wrapper { with_fixed_length(object, engine) } else { Ok(None) }
    };
    call.convert_this(to_spread_list, engine)?;
    (0..call.args.len()).try_for_each(|index| call.convert_arg(index, to_spread_list, engine))
}

/// Replaces the template of `String.raw` with a copy, so that its `raw` list is fetched only once
/// and has a fixed length.
pub(super) fn raw_template(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_template: Converter = |template, engine| {
        let raw = template.get(js_string!("raw"), engine)?;
        let list =
            raw.as_object().map(|raw| with_fixed_length(&raw, engine)).transpose()?.flatten();
        let converted = JsObject::with_null_proto();
        converted.create_data_property_or_throw(js_string!("raw"), list.unwrap_or(raw), engine)?;
        Ok(Some(converted.into()))
    };
    call.convert_arg(0, to_template, engine)
}

/// Converts the second argument of `replace` or `replaceAll` to a string. If it's a function, its
/// results are converted and charged for instead.
pub(super) fn replacement(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_replacement: Converter = |object, engine| {
        if !object.is_callable() {
            return stringify(object, engine);
        }
        Ok(wrap_callback(object, |result, engine| Ok(result.to_string(engine)?.into()), engine))
    };
    call.convert_arg(1, to_replacement, engine)
}

/// Charges the step for each result of `flatMap`'s callback.
pub(super) fn flat_map_callback(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_arg(0, charge_for_results, engine)
}

/// Charges the step for each result of `JSON.stringify`'s replacer function.
pub(super) fn json_replacer(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_arg(1, charge_for_results, engine)
}

fn stringify(object: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
    Ok(Some(JsValue::from(object.clone()).to_string(engine)?.into()))
}

/// Evaluates a calculated `length` once, and returns a wrapper that has that length and inherits
/// the object's elements. Returns `None` if the length isn't calculated.
fn with_fixed_length(object: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
    if !has_calculated_length(object) {
        return Ok(None);
    }

    let length = object.get(js_string!("length"), engine)?.to_number(engine)?;
    let list = JsObject::from_proto_and_data(object.clone(), OrdinaryObject);
    let length = PropertyDescriptor::builder().value(length);
    list.define_property_or_throw(js_string!("length"), length, engine)?;
    Ok(Some(list.into()))
}

/// Whether reading the object's length as a number may run the program's code.
fn has_calculated_length(object: &JsObject) -> bool {
    !object.is_array()
        && length_property(object)
            .is_some_and(|length| length.value().is_none_or(JsValue::is_object))
}

/// Wraps a callback so that the step is charged for its results, which are passed on unchanged.
fn charge_for_results(function: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
    Ok(wrap_callback(function, |result, _| Ok(result), engine))
}

/// Wraps a callback whose results a built-in will copy, so that each result goes through `convert`
/// and is charged to the step. Returns `None` if `callback` isn't a function.
fn wrap_callback(
    callback: &JsObject,
    convert: fn(JsValue, &mut Engine) -> JsResult<JsValue>,
    engine: &mut Engine,
) -> Option<JsValue> {
    if !callback.is_callable() {
        return None;
    }

    let wrapper =
        move |this: &JsValue, args: &[JsValue], callback: &JsObject, engine: &mut Engine| {
            let result = convert(callback.call(this, args, engine)?, engine)?;
            if result.is_string() || result.as_object().is_some_and(|object| object.is_array()) {
                charge_work(length_cost(&result), engine)?;
            }
            Ok(result)
        };
    let native = NativeFunction::from_copy_closure_with_captures(wrapper, callback.clone());
    Some(native.to_js_function(engine.realm()).into())
}
