//! Reads JSON without rounding it. A [`Value`] turns an integer beyond 64 bits into a float, so
//! different ids become equal.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use serde_json::{Value, json};

/// The fields of an object, each in its [`canonical`] form.
pub(crate) fn fields(object: &RawValue) -> BTreeMap<String, String> {
    let fields: BTreeMap<String, &RawValue> =
        serde_json::from_str(object.get()).unwrap_or_default();
    fields.into_iter().map(|(name, value)| (name, canonical(value))).collect()
}

/// The text that all equal values share: no spaces, sorted fields, and one spelling of each string
/// and float.
pub(crate) fn canonical(value: &RawValue) -> String {
    let text = value.get();
    match text.as_bytes().first() {
        Some(b'{') => {
            let field = |(name, value)| format!("{}:{value}", Value::String(name));
            format!("{{{}}}", fields(value).into_iter().map(field).collect::<Vec<_>>().join(","))
        }
        Some(b'[') => {
            let items: Vec<&RawValue> = serde_json::from_str(text).unwrap_or_default();
            format!("[{}]", items.into_iter().map(canonical).collect::<Vec<_>>().join(","))
        }
        Some(b'"') if !text.contains('\\') => text.to_owned(),
        Some(b'"') => {
            serde_json::from_str(text).map_or(text.into(), |value: Value| value.to_string())
        }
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
    fn spellings_are_unified_and_digits_are_kept() {
        let written = r#"{ "b": [ 18446744073709551617, 1.50, true ], "a": {"x": "\u0041"} }"#;
        let value: &RawValue = serde_json::from_str(written).unwrap();
        assert_eq!(canonical(value), r#"{"a":{"x":"A"},"b":[18446744073709551617,1.5,true]}"#);
    }
}
