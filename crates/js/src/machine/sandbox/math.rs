//! Deterministic replacements for the functions of `Math` whose last digit can differ between
//! platforms.

use boa_engine::{JsArgs, JsValue, NativeFunction};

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

const BINARY: [(&str, BinaryFn); 2] = [("atan2", libm::atan2), ("pow", power)];

/// Returns each replacement with its name in `Math`.
pub(super) fn functions() -> impl Iterator<Item = (&'static str, NativeFunction)> {
    let unary = UNARY.into_iter().map(|(name, function)| {
        let native = NativeFunction::from_copy_closure(move |_, args, engine| {
            Ok(JsValue::new(function(args.get_or_undefined(0).to_number(engine)?)))
        });
        (name, native)
    });

    let binary = BINARY.into_iter().map(|(name, function)| {
        let native = NativeFunction::from_copy_closure(move |_, args, engine| {
            let first = args.get_or_undefined(0).to_number(engine)?;
            let second = args.get_or_undefined(1).to_number(engine)?;
            Ok(JsValue::new(function(first, second)))
        });
        (name, native)
    });

    let hypot = NativeFunction::from_copy_closure(|_, args, engine| {
        let mut length = 0.0;
        for arg in args {
            length = libm::hypot(length, arg.to_number(engine)?);
        }
        Ok(JsValue::new(length))
    });

    unary.chain(binary).chain([("hypot", hypot)])
}

/// Implements `Math.pow`. Unlike C's `pow`, it returns NaN for 1 to the power of NaN, and for 1 or
/// -1 to an infinite power.
fn power(base: f64, exponent: f64) -> f64 {
    if exponent.is_nan() || (exponent.is_infinite() && base.abs().to_bits() == 1.0_f64.to_bits()) {
        f64::NAN
    } else {
        libm::pow(base, exponent)
    }
}
