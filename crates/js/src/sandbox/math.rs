//! Deterministic replacements for the functions of `Math` whose last digit can differ between platforms.

use boa_engine::{
    Context as Engine, JsArgs, JsObject, JsResult, JsValue, NativeFunction, js_string,
};

type UnaryFn = fn(f64) -> f64;
type BinaryFn = fn(f64, f64) -> f64;

const UNARY: [(&str, UnaryFn); 18] = [
    ("acos", libm::acos),
    ("acosh", libm::acosh),
    ("asin", libm::asin),
    ("asinh", libm::asinh),
    ("atan", libm::atan),
    ("atanh", libm::atanh),
    ("cbrt", libm::cbrt),
    ("cos", libm::cos),
    ("cosh", libm::cosh),
    ("exp", libm::exp),
    ("expm1", libm::expm1),
    ("log", libm::log),
    ("log10", libm::log10),
    ("log1p", libm::log1p),
    ("log2", libm::log2),
    ("sin", libm::sin),
    ("tan", libm::tan),
    ("tanh", libm::tanh),
];

const BINARY: [(&str, BinaryFn); 3] =
    [("atan2", libm::atan2), ("hypot", libm::hypot), ("pow", power)];

/// An object that holds all the replacements.
pub(super) fn functions(engine: &mut Engine) -> JsResult<JsObject> {
    let object = JsObject::with_object_proto(engine.intrinsics());
    for (name, function) in UNARY {
        let native = NativeFunction::from_copy_closure(move |_, given, engine| {
            Ok(JsValue::new(function(given.get_or_undefined(0).to_number(engine)?)))
        });
        let native = native.to_js_function(engine.realm());
        object.create_data_property_or_throw(js_string!(name), native, engine)?;
    }
    for (name, function) in BINARY {
        let native = NativeFunction::from_copy_closure(move |_, given, engine| {
            let one = given.get_or_undefined(0).to_number(engine)?;
            Ok(JsValue::new(function(one, given.get_or_undefined(1).to_number(engine)?)))
        });
        let native = native.to_js_function(engine.realm());
        object.create_data_property_or_throw(js_string!(name), native, engine)?;
    }
    Ok(object)
}

/// Follows JavaScript, where 1 to the power of infinity is NaN.
fn power(base: f64, exponent: f64) -> f64 {
    if exponent.is_nan() || (exponent.is_infinite() && base.abs().to_bits() == 1.0_f64.to_bits()) {
        f64::NAN
    } else {
        libm::pow(base, exponent)
    }
}
