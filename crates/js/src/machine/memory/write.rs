//! Builds JavaScript values from plain data.

use boa_engine::builtins::object::OrdinaryObject;
use boa_engine::object::builtins::{JsArray, JsMap, JsSet};
use boa_engine::{Context as Engine, JsObject, JsResult, JsValue, js_string};
use kvorum_program::ProgramValue;

/// Makes a value that shares nothing with any other.
pub(crate) fn write(plain: &ProgramValue, engine: &mut Engine) -> JsResult<JsValue> {
    Ok(match plain {
        ProgramValue::Null => JsValue::null(),
        ProgramValue::Bool(is) => JsValue::new(*is),
        ProgramValue::Number(number) => write_number(*number),
        ProgramValue::Text(text) => js_string!(&**text).into(),
        ProgramValue::List(items) => JsArray::from_iter(write_all(items, engine)?, engine).into(),
        ProgramValue::Set(items) => JsSet::from_iter(write_all(items, engine)?, engine).into(),
        ProgramValue::Record(_) => {
            let object = engine.intrinsics().constructors().object().prototype();
            write_fields(plain, object, engine)?.into()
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

/// Makes an object with the fields of a record, and with `parent` as its prototype.
pub(super) fn write_fields(
    record: &ProgramValue,
    parent: JsObject,
    engine: &mut Engine,
) -> JsResult<JsObject> {
    let object = JsObject::new(engine.root_shape(), parent, OrdinaryObject).upcast();
    if let ProgramValue::Record(fields) = record {
        for (name, value) in fields.iter() {
            let value = write(value, engine)?;
            object.create_data_property_or_throw(js_string!(&**name), value, engine)?;
        }
    }
    Ok(object)
}

/// Uses the engine's integer representation where possible, which is faster.
fn write_number(number: f64) -> JsValue {
    let whole = number as i32;
    if f64::from(whole).to_bits() == number.to_bits() {
        JsValue::new(whole)
    } else {
        JsValue::new(number)
    }
}
