//! Parses the parameters in a request's body, which can be JSON or a URL-encoded form.
//!
//! They have to be UTF-8, whatever charset the request declares. The body of `/txn` is always JSON,
//! whatever type the request declares.

use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::{ApiResponse, Route, parameter_text, parse_form};

type Parameter = (String, String);

/// Some routes ignore parameters that they don't know. A body full of empty ones would take up many
/// times its own size while the request is waiting.
const MAX_PARAMETERS: usize = 1_000;

pub fn check_parameter_count(parameters: &[Parameter]) -> Result<(), ApiResponse> {
    if parameters.len() > MAX_PARAMETERS {
        let problem = format!("the request has more than {MAX_PARAMETERS} parameters");
        return Err(ApiResponse::bad_request(problem));
    }
    Ok(())
}

/// Turns the body of `/txn` into the parameter [`Route::TXN_BODY`], which `query` must not have.
pub fn parse_txn_body(body: &[u8], query: &[Parameter]) -> Result<Parameter, ApiResponse> {
    if query.iter().any(|(name, _)| name == Route::TXN_BODY) {
        let problem =
            "/txn takes its JSON in the request body, not in the URL; send it with curl -d";
        return Err(ApiResponse::bad_request(problem.to_string()));
    }
    let json = parameter_text("the body", strip_byte_order_mark(body))?;
    Ok((Route::TXN_BODY.to_string(), json.to_string()))
}

/// Parses a body that's either JSON or a URL-encoded form. Users often forget the `Content-Type`
/// header, so we tell the two apart by their first character.
pub fn parse_body(body: &[u8]) -> Result<Vec<Parameter>, ApiResponse> {
    let body = strip_byte_order_mark(body);
    match body.trim_ascii_start() {
        [] => Ok(Vec::new()),
        [b'{' | b'[', ..] => parse_json(body),
        _ => parse_form(strip_trailing_newline(body)),
    }
}

/// In a body that comes from a file, a byte order mark isn't part of the content.
fn strip_byte_order_mark(body: &[u8]) -> &[u8] {
    body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body)
}

/// Removes the newline that `echo` or an editor adds to a one-line form. If the form has several
/// lines, every line break counts as data, including the last one.
fn strip_trailing_newline(form: &[u8]) -> &[u8] {
    match form.strip_suffix(b"\r\n").or(form.strip_suffix(b"\n")) {
        Some(line) if !line.contains(&b'\n') => line,
        _ => form,
    }
}

/// Parses a JSON object whose values are strings or numbers.
fn parse_json(body: &[u8]) -> Result<Vec<Parameter>, ApiResponse> {
    let text = parameter_text("the body", body)?;
    let syntax_error = |error: serde_json::Error| {
        ApiResponse::bad_request(format!(
            "the request body has invalid JSON at line {}, column {}",
            error.line(),
            error.column()
        ))
    };

    // An array is never accepted, but if it also has a syntax error, report that first.
    if text.trim_start().starts_with('[') {
        serde_json::from_str::<&RawValue>(text).map_err(syntax_error)?;
        let problem = r#"the JSON in the body must be an object, such as {"key":"color"}"#;
        return Err(ApiResponse::bad_request(problem.to_string()));
    }

    let JsonMembers(members) = serde_json::from_str(text).map_err(syntax_error)?;
    let mut parameters = Vec::new();
    for (name, raw_value) in members {
        let value = json_value_to_string(&name, raw_value).map_err(ApiResponse::bad_request)?;
        parameters.push((name, value));
    }
    Ok(parameters)
}

/// Converts the JSON value of the parameter `name` to text. Only strings and numbers are allowed,
/// except for a flag.
fn json_value_to_string(name: &str, value: &RawValue) -> Result<String, String> {
    let json = value.get();
    match json.as_bytes() {
        // The syntax has already been checked, so only an unpaired surrogate can fail here.
        [b'"', ..] => serde_json::from_str(json)
            .map_err(|_| "a string in the body contains an unpaired surrogate".to_string()),
        // Keep numbers as they were typed, because `1.10` and `1.1` could be different versions.
        [b'-' | b'0'..=b'9', ..] => Ok(json.to_string()),
        b"true" | b"false" if name == "values" => Ok(json.to_string()),
        b"null" if name == "expected" => {
            let problem = "`expected` can't be null, because it must be the key's current value. \
                           To create a key only if it's missing, pass `revision=0`";
            Err(problem.to_string())
        }
        _ => Err(format!("the parameter `{name:.40}` must be a string or a number")),
    }
}

/// The members of a JSON object, in order. Unlike a map, this keeps duplicate names, so they can be
/// rejected just as they are in a query string.
struct JsonMembers<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for JsonMembers<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(JsonMembersVisitor)
    }
}

struct JsonMembersVisitor;

impl<'de> Visitor<'de> for JsonMembersVisitor {
    type Value = JsonMembers<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some(member) = map.next_entry()? {
            members.push(member);
        }
        Ok(JsonMembers(members))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_text(body: &str) -> Result<Vec<Parameter>, ApiResponse> {
        parse_body(body.as_bytes())
    }

    #[test]
    fn form_and_json_bodies_yield_the_same_parameters() {
        let expected =
            vec![("key".to_string(), "a b".to_string()), ("value".to_string(), "3".to_string())];
        assert_eq!(parse_text("key=a+b&value=3\n"), Ok(expected.clone()));
        assert_eq!(parse_text(r#"{"key": "a b", "value": 3}"#), Ok(expected));
        assert_eq!(parse_text(""), Ok(Vec::new()));
        assert_eq!(parse_text(r#"{"key": "a", "key": "b"}"#), parse_text("key=a&key=b"));
        assert_eq!(parse_text("\u{feff}{\"key\":\"k\"}"), parse_text("key=k"));
    }

    #[test]
    fn a_json_number_keeps_its_exact_spelling() {
        for number in ["1.10", "-0", "1e3", "12345678901234567890123", "0.1000000000000000055"] {
            let body = format!("{{\"value\": {number} }}");
            assert_eq!(parse_text(&body), Ok(vec![("value".to_string(), number.to_string())]));
        }
    }

    #[test]
    fn each_kind_of_invalid_json_has_its_own_error() {
        for (body, problem) in [
            (r#"{"key": }"#, "the request body has invalid JSON at line 1, column 9"),
            ("[1]", r#"the JSON in the body must be an object, such as {"key":"color"}"#),
            (r#"{"key": ["a"]}"#, "the parameter `key` must be a string or a number"),
            (r#"{"key": "\ud83d"}"#, "a string in the body contains an unpaired surrogate"),
        ] {
            assert_eq!(parse_text(body), Err(ApiResponse::bad_request(problem.to_string())));
        }
    }

    #[test]
    fn a_utf16_body_is_rejected_with_advice() {
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            for text in ["\u{feff}key=a", "\u{feff}{\"key\":\"a\"}"] {
                let body: Vec<u8> = text.encode_utf16().flat_map(order).collect();

                assert!(parse_body(&body).unwrap_err().into_text().contains("send text as UTF-8"));
            }
        }
    }
}
