//! Reads JSON without rounding its integers. A [`Value`] turns an integer that needs more than 64
//! bits into a float, which would make different IDs compare as equal.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use serde_json::{Value, json};

/// Returns an object's fields in their [`canonical`] form, or an empty map if it isn't an object.
pub(crate) fn fields(object: &RawValue) -> BTreeMap<String, String> {
    let fields: BTreeMap<String, &RawValue> =
        serde_json::from_str(object.get()).unwrap_or_default();
    fields.into_iter().map(|(name, value)| (name, canonical(value))).collect()
}

/// Formats a value so that equal values have equal text. The result has no whitespace between
/// tokens, its fields are sorted, and each string and float has a single spelling.
pub(crate) fn canonical(value: &RawValue) -> String {
    let text = value.get();
    match text.as_bytes().first() {
        Some(b'{') => {
            let format_field = |(name, value)| format!("{}:{value}", Value::String(name));
            let members: Vec<_> = fields(value).into_iter().map(format_field).collect();
            format!("{{{}}}", members.join(","))
        }
        Some(b'[') => {
            let raw_items: Vec<&RawValue> = serde_json::from_str(text).unwrap_or_default();
            let items: Vec<_> = raw_items.into_iter().map(canonical).collect();
            format!("[{}]", items.join(","))
        }
        // A string can only be spelled in several ways if it uses escapes.
        Some(b'"') if !text.contains('\\') => text.to_owned(),
        Some(b'"') => {
            serde_json::from_str(text).map_or(text.into(), |value: Value| value.to_string())
        }
        // Reformat floats, but leave integers, Booleans, and null untouched.
        _ => match text.parse::<f64>() {
            Ok(float) if text.contains(['.', 'e', 'E']) => json!(float).to_string(),
            _ => text.to_owned(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn canonical_json_is_normalized_without_rounding_large_integers() {
        // The integer is 2^64 + 1, which fits neither a `u64` nor an `f64`.
        let written = r#"{ "b": [ 18446744073709551617, 1.50, true ], "a": {"x": "\u0041"} }"#;
        let value: &RawValue = serde_json::from_str(written).unwrap();

        assert_eq!(canonical(value), r#"{"a":{"x":"A"},"b":[18446744073709551617,1.5,true]}"#);
    }
}
