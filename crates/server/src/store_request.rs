//! Parses a request to the store. Parameters are in the query, or in the body as JSON or as a
//! URL-encoded or multipart form. [`parameter_text`] decides which bytes are text.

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

use crate::request_body;

type Parameters = Vec<(String, String)>;

pub(crate) fn path_of(request: &Request) -> String {
    request.uri().path().trim_matches('/').to_string()
}

/// Parses a request. The error is the response to send instead.
pub(crate) async fn read(request: Request) -> Result<StoreRequest, CurlAnswer> {
    let path = path_of(&request);
    Route::check_method(request.method().as_str(), &path)?;
    let (head, body) = request.into_parts();
    let body = request_body::read(body, LIMITS.request_bytes).await;
    let body = body.map_err(|(status, body)| CurlAnswer { status: status.as_u16(), body })?;
    let mut parameters = parse_form(head.uri.query().unwrap_or_default().as_bytes())?;
    let kind = head.headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok());
    if kind.is_some_and(|kind| kind.starts_with("multipart/form-data")) {
        parameters.extend(of_parts(Request::from_parts(head, Body::from(body))).await?);
    } else {
        for (name, value) in of_body(&body)? {
            check_charset(kind, &value)?;
            parameters.push((name, value));
        }
    }
    Ok(StoreRequest { path, parameters, client: None })
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum BadBody {
    Json { line: usize, column: usize },
    NoObject,
    WrongType { parameter: String },
    NullExpected,
    NoParts,
    Surrogate,
    Charset,
}

impl fmt::Display for BadBody {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Json { line, column } => {
                write!(f, "the request body has invalid JSON at line {line}, column {column}")
            }
            Self::NoObject => {
                write!(f, "the JSON in the body must be an object, such as {{\"key\":\"color\"}}")
            }
            Self::WrongType { parameter } => {
                write!(f, "the parameter `{parameter:.40}` must be a string or a number")
            }
            Self::NullExpected => write!(
                f,
                "`expected` can't be null. It must be the key's current value, so you can't use \
                 it to create a key. Leave it out to write unconditionally. If you need a lock, \
                 create its key once beforehand, as shown in docs/clients.md#a-lock"
            ),
            Self::Surrogate => write!(f, "a string in the body contains an unpaired surrogate"),
            Self::Charset => write!(
                f,
                "the body's encoding isn't supported; use UTF-8 for \
                text and Base64 for binary data"
            ),
            Self::NoParts => {
                write!(f, "the multipart form is incomplete, or one of its parts has no name")
            }
        }
    }
}

impl From<BadBody> for CurlAnswer {
    fn from(why: BadBody) -> Self {
        Self::bad_request(why.to_string())
    }
}

/// Refuses letters whose content type names an encoding that would be mistaken for Windows-1252.
fn check_charset(content_type: Option<&str>, text: &str) -> Result<(), BadBody> {
    const KNOWN: [&str; 6] = ["usascii", "ascii", "iso88591", "latin1", "windows1252", "cp1252"];
    let content_type = content_type.unwrap_or_default().to_ascii_lowercase();
    let content_type = content_type.replace([' ', '"', '-', '_'], "");
    let charset = content_type.split(';').find_map(|field| field.strip_prefix("charset="));
    let is_known = charset.is_none_or(|name| name.starts_with("utf") || KNOWN.contains(&name));
    if is_known || text.is_ascii() { Ok(()) } else { Err(BadBody::Charset) }
}

/// Parses the parameters in a body. The first character distinguishes JSON from a form, since users
/// forget the header.
fn of_body(body: &[u8]) -> Result<Parameters, CurlAnswer> {
    let body = without_file_encoding(body)?;
    match body.trim_ascii_start() {
        [] => Ok(Vec::new()),
        [b'{' | b'[', ..] => of_json(&body),
        _ => parse_form(without_line_end(&body)),
    }
}

/// A body may be a file that Windows has saved with a byte order mark, or as UTF-16.
fn without_file_encoding(body: &[u8]) -> Result<Cow<'_, [u8]>, BadBody> {
    let (text, Encoding::Utf16) = decode(body) else {
        return Ok(body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body).into());
    };
    let is_exact = [u16::to_le_bytes, u16::to_be_bytes].into_iter().any(|order| {
        let unmarked = body.strip_prefix(&order(0xfeff)).unwrap_or(body);
        text.encode_utf16().flat_map(order).eq(unmarked.iter().copied())
    });
    if is_exact { Ok(text.into_owned().into_bytes().into()) } else { Err(BadBody::Charset) }
}

/// `echo` and editors end a form's only line. In a form of several lines, all breaks are data.
fn without_line_end(form: &[u8]) -> &[u8] {
    let line = form.strip_suffix(b"\r\n").or(form.strip_suffix(b"\n"));
    line.filter(|line| !line.contains(&b'\n')).unwrap_or(form)
}

fn of_json(body: &[u8]) -> Result<Parameters, CurlAnswer> {
    let text = parameter_text("the body", body)?;
    let damaged =
        |error: serde_json::Error| BadBody::Json { line: error.line(), column: error.column() };
    if text.trim_start().starts_with('[') {
        serde_json::from_str::<&RawValue>(&text).map_err(damaged)?;
        return Err(BadBody::NoObject.into());
    }
    let Pairs(object) = serde_json::from_str(&text).map_err(damaged)?;
    let pair = |(name, value): (String, &RawValue)| {
        let value: String = match value.get().as_bytes() {
            [b'"', ..] => serde_json::from_str(value.get()).map_err(|_| BadBody::Surrogate)?,
            // Keep numbers as they were typed: `1.10` and `1.1` are different versions.
            [b'-' | b'0'..=b'9', ..] => value.get().to_string(),
            b"null" if name == "expected" => return Err(BadBody::NullExpected.into()),
            _ => return Err(BadBody::WrongType { parameter: name }.into()),
        };
        // Escapes have hidden these signs of binary data from the check of the whole body.
        let is_control = |letter: char| letter.is_control() && !letter.is_ascii_whitespace();
        if value.contains(is_control) && text.as_bytes() != body {
            return Err(BadBody::Charset.into());
        }
        Ok((name, value))
    };
    object.into_iter().map(pair).collect()
}

/// The members of a JSON object in order, including duplicates, so that these are refused as in a
/// query.
struct Pairs<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Pairs<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Members;
        impl<'de> Visitor<'de> for Members {
            type Value = Pairs<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Pairs<'de>, A::Error> {
                let mut members = Vec::new();
                while let Some(member) = map.next_entry()? {
                    members.push(member);
                }
                Ok(Pairs(members))
            }
        }
        deserializer.deserialize_map(Members)
    }
}

/// Parses a multipart form, as `curl -F` sends it.
async fn of_parts(request: Request) -> Result<Parameters, CurlAnswer> {
    let mut parts = Multipart::from_request(request, &()).await.map_err(|_| BadBody::NoParts)?;
    let mut parameters = Vec::new();
    while let Some(part) = parts.next_field().await.map_err(|_| BadBody::NoParts)? {
        let name = part.name().ok_or(BadBody::NoParts)?.to_string();
        let kind = part.content_type().map(str::to_string);
        let bytes = part.bytes().await.map_err(|_| BadBody::NoParts)?;
        let value = parameter_text(&format!("`{name:.40}`"), &bytes)?;
        check_charset(kind.as_deref(), &value)?;
        parameters.push((name, value));
    }
    Ok(parameters)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pairs(body: &str) -> Result<Parameters, CurlAnswer> {
        of_body(body.as_bytes())
    }

    #[test]
    fn a_body_is_a_form_or_json() {
        let expected =
            vec![("key".to_string(), "a b".to_string()), ("value".to_string(), "3".to_string())];
        assert_eq!(pairs("key=a+b&value=3\n"), Ok(expected.clone()));
        assert_eq!(pairs(r#"{"key": "a b", "value": 3}"#), Ok(expected));
        assert_eq!(pairs(""), Ok(Vec::new()));
        assert_eq!(pairs(r#"{"key": "a", "key": "b"}"#), pairs("key=a&key=b"));
        assert_eq!(pairs("\u{feff}{\"key\":\"k\"}"), pairs("key=k"));
    }

    #[test]
    fn a_number_is_stored_as_it_was_typed() {
        for number in ["1.10", "-0", "1e3", "12345678901234567890123", "0.1000000000000000055"] {
            let body = format!("{{\"value\": {number} }}");
            assert_eq!(pairs(&body), Ok(vec![("value".to_string(), number.to_string())]));
        }
    }

    #[tokio::test]
    async fn a_form_can_come_in_parts() {
        let body = "--x\r\ncontent-disposition: form-data; name=\"key\"\r\n\r\na b\r\n\
            --x\r\ncontent-disposition: form-data; name=\"value\"\r\n\r\n1\r\n2\r\n--x--\r\n";
        let request = |body: &str| {
            let request =
                Request::post("/set").header("content-type", "multipart/form-data; boundary=x");
            read(request.body(Body::from(body.to_string())).unwrap())
        };
        let pair = |a: &str, b: &str| (a.to_string(), b.to_string());
        let whole = request(body).await.unwrap();
        assert_eq!(whole.parameters, [pair("key", "a b"), pair("value", "1\r\n2")]);
        assert_eq!(request(&body[..70]).await.unwrap_err().status, 400);
    }

    #[test]
    fn bad_json_is_named() {
        assert_eq!(pairs(r#"{"key": }"#), Err(BadBody::Json { line: 1, column: 9 }.into()));
        assert_eq!(pairs("[1]"), Err(BadBody::NoObject.into()));
        assert_eq!(
            pairs(r#"{"key": ["a"]}"#),
            Err(BadBody::WrongType { parameter: "key".into() }.into())
        );
    }

    #[test]
    fn half_a_character_is_never_replaced() {
        assert_eq!(pairs(r#"{"key": "\ud83d"}"#), Err(BadBody::Surrogate.into()));
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            for form in ["key=😀", "\u{feff}key=😀"] {
                let body: Vec<u8> = form.encode_utf16().flat_map(order).collect();
                assert_eq!(of_body(&body), pairs("key=😀"));
                for lost in 1..4 {
                    assert_eq!(of_body(&body[..body.len() - lost]), Err(BadBody::Charset.into()));
                }
            }
        }
    }

    #[tokio::test]
    async fn letters_of_another_charset_are_refused() {
        for (charset, form, is_accepted) in [
            ("ISO-8859-1", "key=%E4", true),
            ("\"UTF-8\"", "key=%C3%A4", true),
            ("windows-1251", "key=a", true),
            ("windows-1251", "key=%E4", false),
            ("ISO-8859-15", "key=%A4", false),
        ] {
            let kind = format!("application/x-www-form-urlencoded; charset={charset}");
            let request = Request::post("/get").header(CONTENT_TYPE, kind).body(Body::from(form));
            assert_eq!(read(request.unwrap()).await.is_ok(), is_accepted, "{charset} {form}");
        }
    }
}
