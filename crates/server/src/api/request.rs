//! Parses a request to the HTTP API.
//!
//! Parameters can be in the query string or in the body, which can be JSON, a URL-encoded form, or
//! a multipart form. Values have to be text, as determined by [`parameter_text`].

use std::borrow::Cow;
use std::fmt;

use axum::body::Body;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::header::CONTENT_TYPE;
use kvorum_hub_protocol::{LIMITS, StoreRequest};
use kvorum_script::text::{Encoding, decode};
use kvorum_script::{CurlAnswer, Route, parameter_text, parse_form};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::api::body;

type Parameters = Vec<(String, String)>;

/// Some routes ignore parameters that they don't know. A body full of empty ones would take up many
/// times its own size while the request is waiting.
const MAX_PARAMETERS: usize = 1_000;

/// Returns the request's path without leading or trailing slashes, such as `set` or `nodes/n1`.
pub(crate) fn route_name(request: &Request) -> String {
    request.uri().path().trim_matches('/').to_string()
}

/// Collects a request's parameters from its query string and its body. If the request is invalid,
/// returns the error response to send.
pub(crate) async fn parse_request(request: Request) -> Result<StoreRequest, CurlAnswer> {
    let path = route_name(&request);
    Route::check_method(request.method().as_str(), &path)?;

    let (head, body) = request.into_parts();
    let body = body::read(body, LIMITS.request_bytes)
        .await
        .map_err(|(status, message)| CurlAnswer { status: status.as_u16(), body: message })?;

    let query = head.uri.query().unwrap_or_default();
    let mut parameters = parse_form(query.as_bytes())?;

    let content_type = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    if content_type.is_some_and(|value| value.starts_with("multipart/form-data")) {
        let request = Request::from_parts(head, Body::from(body));
        parameters.extend(parse_multipart(request).await?);
    } else {
        for (name, value) in parse_body(&body)? {
            check_charset(content_type, &value)?;
            parameters.push((name, value));
        }
    }

    if parameters.len() > MAX_PARAMETERS {
        let problem = format!("the request has more than {MAX_PARAMETERS} parameters");
        return Err(CurlAnswer::bad_request(problem));
    }
    Ok(StoreRequest { path, parameters, client: None })
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
enum BodyError {
    #[error("the request body has invalid JSON at line {line}, column {column}")]
    InvalidJson { line: usize, column: usize },
    #[error("the JSON in the body must be an object, such as {{\"key\":\"color\"}}")]
    NotAnObject,
    #[error("the parameter `{parameter:.40}` must be a string or a number")]
    WrongType { parameter: String },
    #[error(
        "`expected` can't be null. It must be the key's current value, so you can't use it to \
         create a key. Leave it out to write unconditionally. If you need a lock, create its key \
         once beforehand, as shown in docs/clients.md#a-lock"
    )]
    ExpectedIsNull,
    #[error("the multipart form is incomplete, or one of its parts has no name")]
    InvalidMultipart,
    #[error("a string in the body contains an unpaired surrogate")]
    UnpairedSurrogate,
    #[error("the body's encoding isn't supported; use UTF-8 for text and Base64 for binary data")]
    UnsupportedEncoding,
}

impl From<BodyError> for CurlAnswer {
    fn from(error: BodyError) -> Self {
        Self::bad_request(error.to_string())
    }
}

/// Rejects non-ASCII text if the content type declares a charset that we don't support. Such text
/// could be mistaken for Windows-1252 and stored with the wrong characters.
fn check_charset(content_type: Option<&str>, text: &str) -> Result<(), BodyError> {
    const WINDOWS_1252_COMPATIBLE: [&str; 6] =
        ["usascii", "ascii", "iso88591", "latin1", "windows1252", "cp1252"];

    // Ignore differences in spelling, such as `"ISO-8859-1"` and `iso_8859_1`.
    let normalized =
        content_type.unwrap_or_default().to_ascii_lowercase().replace([' ', '"', '-', '_'], "");
    let Some(charset) = normalized.split(';').find_map(|field| field.strip_prefix("charset="))
    else {
        return Ok(());
    };

    let is_supported = charset.starts_with("utf") || WINDOWS_1252_COMPATIBLE.contains(&charset);
    if is_supported || text.is_ascii() { Ok(()) } else { Err(BodyError::UnsupportedEncoding) }
}

/// Parses a body that's either JSON or a URL-encoded form. Users often forget the `Content-Type`
/// header, so we tell the two apart by their first character.
fn parse_body(body: &[u8]) -> Result<Parameters, CurlAnswer> {
    let body = normalize_encoding(body)?;
    match body.trim_ascii_start() {
        [] => Ok(Vec::new()),
        [b'{' | b'[', ..] => parse_json(&body),
        _ => parse_form(strip_trailing_newline(&body)),
    }
}

/// Removes a byte order mark and converts UTF-16 to UTF-8. A body that comes from a file saved on
/// Windows can need either.
fn normalize_encoding(body: &[u8]) -> Result<Cow<'_, [u8]>, BodyError> {
    let (_, encoding) = decode(body);
    if encoding != Encoding::Utf16 {
        const UTF8_BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();
        return Ok(body.strip_prefix(UTF8_BYTE_ORDER_MARK).unwrap_or(body).into());
    }

    // We can't use the text from `decode`, which replaces invalid characters and can change line
    // endings. A value has to be stored exactly as it was sent.
    let text = decode_utf16_exactly(body).ok_or(BodyError::UnsupportedEncoding)?;
    Ok(text.into_bytes().into())
}

/// Decodes UTF-16 in either byte order and removes any byte order mark. Returns `None` if a
/// character is incomplete.
fn decode_utf16_exactly(bytes: &[u8]) -> Option<String> {
    const BYTE_ORDER_MARK: u16 = 0xfeff;

    // Without a byte order mark, UTF-16 is only recognized if its first character has a high byte
    // of zero, which comes first in big-endian order.
    let is_big_endian = matches!(bytes, [0xfe, 0xff, ..] | [0, ..]);
    let to_code_unit = if is_big_endian { u16::from_be_bytes } else { u16::from_le_bytes };

    let (pairs, []) = bytes.as_chunks::<2>() else { return None };
    let code_units: Vec<u16> = pairs.iter().copied().map(to_code_unit).collect();
    String::from_utf16(code_units.strip_prefix(&[BYTE_ORDER_MARK]).unwrap_or(&code_units)).ok()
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
fn parse_json(body: &[u8]) -> Result<Parameters, CurlAnswer> {
    let text = parameter_text("the body", body)?;
    let syntax_error = |error: serde_json::Error| BodyError::InvalidJson {
        line: error.line(),
        column: error.column(),
    };

    // An array is never accepted, but if it also has a syntax error, report that first.
    if text.trim_start().starts_with('[') {
        serde_json::from_str::<&RawValue>(&text).map_err(syntax_error)?;
        return Err(BodyError::NotAnObject.into());
    }

    let JsonMembers(members) = serde_json::from_str(&text).map_err(syntax_error)?;
    let mut parameters = Vec::new();
    for (name, raw_value) in members {
        let value = json_value_to_string(&name, raw_value)?;

        // Control characters in a body that isn't UTF-8 suggest binary data. `parameter_text`
        // couldn't see them while they were still escaped.
        if value.contains(is_binary_control) && text.as_bytes() != body {
            return Err(BodyError::UnsupportedEncoding.into());
        }
        parameters.push((name, value));
    }
    Ok(parameters)
}

/// Converts the JSON value of the parameter `name` to text. Only strings and numbers are allowed.
fn json_value_to_string(name: &str, value: &RawValue) -> Result<String, BodyError> {
    let json = value.get();
    match json.as_bytes() {
        // The syntax has already been checked, so only an unpaired surrogate can fail here.
        [b'"', ..] => serde_json::from_str(json).map_err(|_| BodyError::UnpairedSurrogate),
        // Keep numbers as they were typed, because `1.10` and `1.1` could be different versions.
        [b'-' | b'0'..=b'9', ..] => Ok(json.to_string()),
        b"null" if name == "expected" => Err(BodyError::ExpectedIsNull),
        _ => Err(BodyError::WrongType { parameter: name.to_string() }),
    }
}

/// Whether this is a control character that doesn't normally appear in text.
fn is_binary_control(character: char) -> bool {
    character.is_control() && !character.is_ascii_whitespace()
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

/// Parses a multipart form, such as one sent by `curl -F`.
async fn parse_multipart(request: Request) -> Result<Parameters, CurlAnswer> {
    let mut form =
        Multipart::from_request(request, &()).await.map_err(|_| BodyError::InvalidMultipart)?;

    let mut parameters = Vec::new();
    while let Some(field) = form.next_field().await.map_err(|_| BodyError::InvalidMultipart)? {
        let name = field.name().ok_or(BodyError::InvalidMultipart)?.to_string();
        let content_type = field.content_type().map(str::to_string);
        let bytes = field.bytes().await.map_err(|_| BodyError::InvalidMultipart)?;

        // If the value isn't text, the error message quotes the start of the field's name.
        let value = parameter_text(&format!("`{name:.40}`"), &bytes)?;
        check_charset(content_type.as_deref(), &value)?;
        parameters.push((name, value));
    }
    Ok(parameters)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_text(body: &str) -> Result<Parameters, CurlAnswer> {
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

    #[tokio::test]
    async fn a_multipart_form_is_parsed_unless_it_is_truncated() {
        let body = "--x\r\ncontent-disposition: form-data; name=\"key\"\r\n\r\na b\r\n\
            --x\r\ncontent-disposition: form-data; name=\"value\"\r\n\r\n1\r\n2\r\n--x--\r\n";
        let request = |body: &str| {
            let request =
                Request::post("/set").header("content-type", "multipart/form-data; boundary=x");
            parse_request(request.body(Body::from(body.to_string())).unwrap())
        };
        let pair = |a: &str, b: &str| (a.to_string(), b.to_string());

        let whole = request(body).await.unwrap();
        assert_eq!(whole.parameters, [pair("key", "a b"), pair("value", "1\r\n2")]);

        // This cuts the body off in the middle of its second part.
        assert_eq!(request(&body[..70]).await.unwrap_err().status, 400);
    }

    #[test]
    fn each_kind_of_invalid_json_has_its_own_error() {
        assert_eq!(
            parse_text(r#"{"key": }"#),
            Err(BodyError::InvalidJson { line: 1, column: 9 }.into())
        );
        assert_eq!(parse_text("[1]"), Err(BodyError::NotAnObject.into()));
        assert_eq!(
            parse_text(r#"{"key": ["a"]}"#),
            Err(BodyError::WrongType { parameter: "key".into() }.into())
        );
    }

    #[test]
    fn an_unpaired_surrogate_in_json_is_rejected() {
        assert_eq!(parse_text(r#"{"key": "\ud83d"}"#), Err(BodyError::UnpairedSurrogate.into()));
    }

    #[test]
    fn a_utf16_body_is_decoded_unless_its_last_character_is_truncated() {
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            for form in ["key=😀", "\u{feff}key=😀"] {
                let body: Vec<u8> = form.encode_utf16().flat_map(order).collect();
                assert_eq!(parse_body(&body), parse_text("key=😀"));

                // The emoji takes four bytes.
                for lost in 1..4 {
                    assert_eq!(
                        parse_body(&body[..body.len() - lost]),
                        Err(BodyError::UnsupportedEncoding.into())
                    );
                }
            }
        }
    }

    #[test]
    fn a_utf16_body_keeps_a_lone_carriage_return() {
        let expected = vec![("value".to_string(), "x\ry".to_string())];
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            for form in ["value=x\ry", "\u{feff}value=x\ry"] {
                let body: Vec<u8> = form.encode_utf16().flat_map(order).collect();
                assert_eq!(parse_body(&body), Ok(expected.clone()));
            }
        }
    }

    #[tokio::test]
    async fn an_unsupported_charset_is_accepted_only_for_ascii_text() {
        for (charset, form, is_accepted) in [
            ("ISO-8859-1", "key=%E4", true),
            ("\"UTF-8\"", "key=%C3%A4", true),
            ("windows-1251", "key=a", true),
            ("windows-1251", "key=%E4", false),
            ("ISO-8859-15", "key=%A4", false),
        ] {
            let kind = format!("application/x-www-form-urlencoded; charset={charset}");
            let request = Request::post("/get").header(CONTENT_TYPE, kind).body(Body::from(form));

            assert_eq!(
                parse_request(request.unwrap()).await.is_ok(),
                is_accepted,
                "{charset} {form}"
            );
        }
    }
}
