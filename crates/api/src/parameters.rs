//! Decodes a request's parameters, and checks their names and values.
//!
//! Parameters are strict UTF-8. A value must be returned exactly as it was sent, so unlike a file,
//! it keeps its byte order mark and line endings.

use kvorum_determinism::text::spelling::closest_spelling;
use kvorum_determinism::time::Duration;
use kvorum_raft::NodeId;
use kvorum_raft::store::{Expected, Key, Revision, Ttl, TtlClock, Value};
use kvorum_sim::cluster::Operation;
use percent_encoding::percent_decode;

use super::ApiResponse;
use crate::numbers::read_duration;

/// The highest `limit` or `offset`. The server passes them on to the app, whose `usize` has 32 bits.
pub(super) const MAX_COUNT: usize = u32::MAX as usize;

/// Parses a query string or a URL-encoded form into names and values.
pub fn parse_form(form: &[u8]) -> Result<Vec<(String, String)>, ApiResponse> {
    form.split(|byte| *byte == b'&')
        .filter(|parameter| !parameter.is_empty())
        .map(parse_parameter)
        .collect()
}

/// Parses `name=value`. If there's no `=`, the value is empty.
fn parse_parameter(parameter: &[u8]) -> Result<(String, String), ApiResponse> {
    let mut parts = parameter.splitn(2, |byte| *byte == b'=');
    let name = unescape("a parameter's name", parts.next().unwrap_or_default())?;
    let value = unescape(&format!("`{name:.40}`"), parts.next().unwrap_or_default())?;
    Ok((name, value))
}

/// Decodes a URL-encoded name or value. The error response refers to it as `subject`.
fn unescape(subject: &str, escaped: &[u8]) -> Result<String, ApiResponse> {
    let with_spaces = parameter_text(subject, escaped)?.replace('+', " ");

    // The text was valid as it was sent, so an escape is at fault, such as the `%ac` in `100%acid`.
    String::from_utf8(percent_decode(with_spaces.as_bytes()).collect()).map_err(|_| {
        ApiResponse::bad_request(format!(
            "{subject} contains an escape that isn't valid UTF-8; write a literal `%` as `%25` or \
             use curl --data-urlencode, and send text as UTF-8 and binary data as Base64"
        ))
    })
}

/// Decodes bytes that aren't URL-encoded. The error response refers to them as `subject`.
pub fn parameter_text<'a>(subject: &str, bytes: &'a [u8]) -> Result<&'a str, ApiResponse> {
    str::from_utf8(bytes).map_err(|_| {
        ApiResponse::bad_request(format!(
            "{subject} isn't valid UTF-8; send text as UTF-8 and binary data as Base64"
        ))
    })
}

/// Parses a name such as `n3`.
pub fn parse_node_name(name: &str) -> Option<NodeId> {
    name.strip_prefix('n').and_then(|digits| digits.parse().ok()).map(NodeId)
}

pub(super) fn to_key(text: &str) -> Result<Key, ApiResponse> {
    Key::new(text).map_err(|error| ApiResponse::bad_request(error.to_string()))
}

pub(super) fn to_value(text: &str) -> Result<Value, ApiResponse> {
    Value::new(text).map_err(|error| ApiResponse::error(413, error.to_string()))
}

pub(super) fn to_revision(text: &str) -> Result<Revision, ApiResponse> {
    text.parse().map(Revision).map_err(|_| {
        ApiResponse::bad_request(format!(
            "`revision` must be a whole number of at least 0, not `{text:.40}`"
        ))
    })
}

/// Parses a lifetime such as `5s`. One that's given over HTTP is always in real time.
pub fn to_ttl(text: &str) -> Result<Ttl, ApiResponse> {
    read_duration(text).and_then(|duration| Ttl::new(duration, TtlClock::Real)).ok_or_else(|| {
        ApiResponse::bad_request(format!("`ttl` must be {}, not `{text:.40}`", Ttl::RANGE))
    })
}

/// The names and values from a request's query and body.
#[derive(Clone, Copy)]
pub(super) struct Parameters<'a>(pub(super) &'a [(String, String)]);

impl<'a> Parameters<'a> {
    /// Rejects a parameter that isn't one of `valid_names` or that appears more than once.
    pub(super) fn allow_only(self, valid_names: &[&'static str]) -> Result<(), ApiResponse> {
        for (index, (name, _)) in self.0.iter().enumerate() {
            if !valid_names.contains(&name.as_str()) {
                return Err(unknown_parameter_error(name, valid_names));
            }

            let is_duplicate = self.0[..index].iter().any(|(earlier, _)| earlier == name);
            if is_duplicate {
                let problem = format!("the parameter `{name}` was given more than once");
                return Err(ApiResponse::bad_request(problem));
            }
        }
        Ok(())
    }

    pub(super) fn optional(self, name: &str) -> Option<&'a str> {
        self.0.iter().find(|(given, _)| given == name).map(|(_, value)| value.as_str())
    }

    fn required(self, name: &str) -> Result<&'a str, ApiResponse> {
        self.optional(name)
            .ok_or_else(|| ApiResponse::bad_request(format!("the parameter `{name}` is missing")))
    }

    pub(super) fn key(self) -> Result<Key, ApiResponse> {
        to_key(self.required("key")?)
    }

    /// Parses the required parameter `name` as a value for the store.
    pub(super) fn value(self, name: &str) -> Result<Value, ApiResponse> {
        to_value(self.required(name)?)
    }

    /// Parses the optional `revision`.
    pub(super) fn revision(self) -> Result<Option<Revision>, ApiResponse> {
        self.optional("revision").map(to_revision).transpose()
    }

    /// Parses a write's conditions, which are the optional `revision` and `expected`.
    pub(super) fn conditions(self) -> Result<Vec<Expected>, ApiResponse> {
        let revision = self.revision()?.map(Expected::Revision);
        let value = self.optional("expected").map(to_value).transpose()?.map(Expected::Value);
        Ok(revision.into_iter().chain(value).collect())
    }

    /// Parses the optional `wait` of a watch.
    pub(super) fn wait(self) -> Result<Duration, ApiResponse> {
        let Some(text) = self.optional("wait") else { return Ok(Operation::DEFAULT_WAIT) };
        read_duration(text).filter(|wait| *wait <= Operation::MAX_WAIT).ok_or_else(|| {
            let range = Operation::WAIT_RANGE;
            ApiResponse::bad_request(format!("`wait` must be {range}, not `{text:.40}`"))
        })
    }

    /// Parses the optional parameter `name` as `true` or `false`. It's false by default.
    pub(super) fn flag(self, name: &str) -> Result<bool, ApiResponse> {
        let text = self.optional(name).unwrap_or("false");
        text.parse().map_err(|_| {
            ApiResponse::bad_request(format!("`{name}` must be true or false, not `{text:.40}`"))
        })
    }

    /// Parses the optional parameter `name` as a whole number of at least `min`.
    pub(super) fn whole_number(self, name: &str, min: u64) -> Result<Option<usize>, ApiResponse> {
        let Some(text) = self.optional(name) else { return Ok(None) };

        // Parse 64 bits, so that the app's 32-bit build accepts the same numbers as the server.
        match text.parse::<u64>() {
            Ok(number) if number >= min => Ok(Some(number.min(MAX_COUNT as u64) as usize)),
            _ => Err(ApiResponse::bad_request(format!(
                "`{name}` must be a whole number of at least {min}, not `{text}`"
            ))),
        }
    }

    /// Parses the optional parameter `name` as a node's name.
    pub(super) fn node(self, name: &str) -> Result<Option<NodeId>, ApiResponse> {
        let Some(text) = self.optional(name) else { return Ok(None) };
        parse_node_name(text).map(Some).ok_or_else(|| {
            ApiResponse::bad_request(format!("`{name}` must be a node such as n1, not `{text}`"))
        })
    }
}

/// Builds an error response that suggests a similar name, or else lists the valid ones.
fn unknown_parameter_error(name: &str, valid_names: &[&'static str]) -> ApiResponse {
    let hint = match closest_spelling(name, valid_names) {
        Some(suggestion) => format!("did you mean `{suggestion}`?"),
        None if valid_names.is_empty() => "this path doesn't take any".to_string(),
        None => format!("the valid ones are {}", valid_names.join(", ")),
    };
    ApiResponse::bad_request(format!("unknown parameter `{name:.40}`; {hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_is_decoded_without_losing_any_bytes() {
        let form = b"key=m%C3%BCller&&a+b=1%2B1=2&flag&cr=%0D%&%EF%BB%BF=a%00b%00";
        let expected = [
            ("key", "müller"),
            ("a b", "1+1=2"),
            ("flag", ""),
            ("cr", "\r%"),
            ("\u{feff}", "a\0b\0"),
        ];

        let expected = expected.map(|(name, value)| (name.into(), value.into()));
        assert_eq!(parse_form(form).unwrap(), expected);
    }

    #[test]
    fn an_escape_that_is_not_utf8_is_rejected_with_a_hint() {
        for form in ["v=100%acid", "v=50%de", "v=K%F6ln", "v=Köln-50%de", "ā%ab=1"] {
            let response = parse_form(form.as_bytes()).unwrap_err();

            assert!(response.status() == 400 && response.into_text().contains("`%25`"), "{form}");
        }
    }

    #[test]
    fn escaped_and_trailing_percent_signs_are_kept() {
        assert_eq!(parse_form("v=ö%C3%BC%25de 5%".as_bytes()).unwrap()[0].1, "öü%de 5%");
    }
}
