//! Converts the arguments of a built-in before its guard measures them.
//!
//! JavaScript takes almost anything as a count, a string or a list: `"1e9"`, `[1e9]`, an object
//! with a `valueOf`, or with a getter for its `length`. Each is converted once, and the built-in
//! gets the result. So a value can't be small for the guard and large for the built-in.

use std::borrow::Cow;

use boa_engine::builtins::object::OrdinaryObject;
use boa_engine::property::PropertyDescriptor;
use boa_engine::{
    Context as Engine, JsNativeError, JsObject, JsResult, JsSymbol, JsValue, NativeFunction,
    js_string,
};

use super::costs::{length, length_property, spend};

/// A call of a built-in. Most calls need no conversion, and so no copy.
pub(super) struct Call<'a> {
    pub(super) this: Cow<'a, JsValue>,
    pub(super) args: Cow<'a, [JsValue]>,
}

pub(super) type Conversion = fn(&mut Call<'_>, &mut Engine) -> JsResult<()>;

/// Returns the value that replaces an object, if one does. Other values can be measured as they
/// are.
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

    fn convert(&mut self, place: usize, convert: Converter, engine: &mut Engine) -> JsResult<()> {
        if let Some(object) = self.args.get(place).and_then(JsValue::as_object)
            && let Some(converted) = convert(&object, engine)?
        {
            self.args.to_mut()[place] = converted;
        }
        Ok(())
    }
}

pub(super) fn this_text(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_this(to_text, engine)
}

pub(super) fn text<const PLACE: usize>(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert(PLACE, to_text, engine)
}

pub(super) fn texts(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    (0..call.args.len()).try_for_each(|place| call.convert(place, to_text, engine))
}

/// The arguments of `String.raw` after its template.
pub(super) fn substitutions(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    (1..call.args.len()).try_for_each(|place| call.convert(place, to_text, engine))
}

pub(super) fn count(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_number: Converter =
        |object, engine| Ok(Some(JsValue::from(object.clone()).to_number(engine)?.into()));
    call.convert(0, to_number, engine)
}

pub(super) fn this_list(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert_this(to_list, engine)
}

/// For methods that change `this`, which they could not do through the wrapper from [`to_list`].
pub(super) fn this_changed_list(call: &mut Call<'_>, _: &mut Engine) -> JsResult<()> {
    if call.this.as_object().is_some_and(|object| has_calculated_length(&object)) {
        let why = "a list with a calculated `length` can't be changed";
        return Err(JsNativeError::typ().with_message(why).into());
    }
    Ok(())
}

pub(super) fn list<const PLACE: usize>(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert(PLACE, to_list, engine)
}

/// The objects that `concat` takes as lists, and not as elements.
pub(super) fn spread_lists(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_spread_list: Converter = |object, engine| {
        let is_converted = has_calculated_length(object)
            && object.get(JsSymbol::is_concat_spreadable(), engine)?.to_boolean();
        if is_converted { to_list(object, engine) } else { Ok(None) }
    };
    call.convert_this(to_spread_list, engine)?;
    (0..call.args.len()).try_for_each(|place| call.convert(place, to_spread_list, engine))
}

/// The first argument of `String.raw`, whose field `raw` is a list.
pub(super) fn template(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_template: Converter = |template, engine| {
        let raw = template.get(js_string!("raw"), engine)?;
        let list = raw.as_object().map(|raw| to_list(&raw, engine)).transpose()?.flatten();
        let converted = JsObject::with_null_proto();
        converted.create_data_property_or_throw(js_string!("raw"), list.unwrap_or(raw), engine)?;
        Ok(Some(converted.into()))
    };
    call.convert(0, to_template, engine)
}

/// The second argument of `replace` and `replaceAll`: a string, or a function that returns one.
pub(super) fn replacement(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    let to_replacement: Converter = |object, engine| {
        if object.is_callable() {
            Ok(charging(object, |result, engine| Ok(result.to_string(engine)?.into()), engine))
        } else {
            to_text(object, engine)
        }
    };
    call.convert(1, to_replacement, engine)
}

/// The function of `flatMap`.
pub(super) fn list_mapper(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert(0, to_charging, engine)
}

/// The function of `JSON.stringify`.
pub(super) fn json_replacer(call: &mut Call<'_>, engine: &mut Engine) -> JsResult<()> {
    call.convert(1, to_charging, engine)
}

fn to_text(object: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
    Ok(Some(JsValue::from(object.clone()).to_string(engine)?.into()))
}

/// Wraps an object whose length is calculated. The wrapper inherits the elements, and its own
/// length is a number.
fn to_list(object: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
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

fn to_charging(function: &JsObject, engine: &mut Engine) -> JsResult<Option<JsValue>> {
    Ok(charging(function, |result, _| Ok(result), engine))
}

/// Wraps a callback whose results the built-in copies, so that each result is converted and
/// charged. `None` if the object is no function.
fn charging(
    function: &JsObject,
    convert: fn(JsValue, &mut Engine) -> JsResult<JsValue>,
    engine: &mut Engine,
) -> Option<JsValue> {
    let call = move |this: &JsValue, args: &[JsValue], function: &JsObject, engine: &mut Engine| {
        let result = convert(function.call(this, args, engine)?, engine)?;
        if result.is_string() || result.as_object().is_some_and(|object| object.is_array()) {
            spend(length(&result), engine)?;
        }
        Ok(result)
    };
    function.is_callable().then(|| {
        let native = NativeFunction::from_copy_closure_with_captures(call, function.clone());
        native.to_js_function(engine.realm()).into()
    })
}
