//! Builds JavaScript values from plain data.

use boa_engine::builtins::object::OrdinaryObject;
use boa_engine::object::builtins::{JsArray, JsMap, JsSet};
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue, js_string};
use kvorum_program::ProgramValue;

/// Builds a JavaScript value from plain data. The result shares no objects with any other value.
pub(crate) fn write(plain: &ProgramValue, engine: &mut Engine) -> JsResult<JsValue> {
    Ok(match plain {
        ProgramValue::Null => JsValue::null(),
        ProgramValue::Bool(boolean) => JsValue::new(*boolean),
        ProgramValue::Number(number) => write_number(*number),
        ProgramValue::Text(text) => js_string!(&**text).into(),
        ProgramValue::List(items) => JsArray::from_iter(write_all(items, engine)?, engine).into(),
        ProgramValue::Set(items) => JsSet::from_iter(write_all(items, engine)?, engine).into(),
        ProgramValue::Record(_) => {
            let prototype = engine.intrinsics().constructors().object().prototype();
            write_fields(plain, prototype, engine)?.into()
        }
        ProgramValue::Map(entries) => {
            let map = JsMap::new(engine);
            for (key, value) in entries.iter() {
                map.set(write(key, engine)?, write(value, engine)?, engine)?;
            }
            map.into()
        }
    })
}

fn write_all(items: &[ProgramValue], engine: &mut Engine) -> JsResult<Vec<JsValue>> {
    items.iter().map(|item| write(item, engine)).collect()
}

/// Builds an object that has a record's fields and inherits from `prototype`.
pub(super) fn write_fields(
    record: &ProgramValue,
    prototype: JsObject,
    engine: &mut Engine,
) -> JsResult<JsObject> {
    let object = JsObject::new(engine.root_shape(), prototype, OrdinaryObject).upcast();
    if let ProgramValue::Record(fields) = record {
        for (name, value) in fields.iter() {
            let value = write(value, engine)?;
            object.create_data_property_or_throw(js_string!(&**name), value, engine)?;
        }
    }
    Ok(object)
}

/// Converts a number, using Boa's faster integer representation if that loses nothing.
fn write_number(number: f64) -> JsValue {
    let integer = number as i32;
    // Comparing the bits keeps -0 from turning into 0.
    if f64::from(integer).to_bits() == number.to_bits() {
        JsValue::new(integer)
    } else {
        JsValue::new(number)
    }
}
