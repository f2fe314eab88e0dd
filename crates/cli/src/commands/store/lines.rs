//! Parses a dump, in which each line is a JSON object such as `{"key":"color","value":"blue"}`.

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow, bail};
use kvorum_api::to_ttl;
use kvorum_raft::store::{Key, Ttl, Value};
use kvorum_server_protocol::MAX_STORE_BYTES;
use serde_json::value::RawValue;

/// This leaves room for a full store in which every byte needs a six-character JSON escape.
pub(super) const MAX_DUMP_BYTES: usize = 7 * MAX_STORE_BYTES;

/// Converts etcd's JSON to a dump. etcd encodes keys and values in Base64, and omits empty values.
/// The filter accepts a whole export, or one that has already been split into one line per key.
const ETCD_TO_DUMP_COMMAND: &str =
    r#"jq -c '.kvs[]?, select(.key) | {key, value} | map_values(. // "" | @base64d)'"#;

/// A key's value and lifetime, as a dump stores them.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) value: Value,
    /// `None` if the key is permanent.
    pub(super) ttl: Option<Ttl>,
}

/// Parses a whole dump. If a key appears more than once, its last value wins. An error gives the
/// number of the first invalid line.
pub(super) fn parse(text: &str) -> Result<BTreeMap<Key, Entry>> {
    let mut entries = BTreeMap::new();
    for (line_number, line) in (1..).zip(text.lines()) {
        if line.trim().is_empty() {
            continue;
        }

        let (key, entry) = parse_line(line).map_err(|error| {
            // If even the first entry is invalid, the whole text may be in another format.
            let hint = if entries.is_empty() { conversion_hint(text) } else { None };
            anyhow!("line {line_number}: {error:#}{}", hint.unwrap_or_default())
        })?;
        entries.insert(key, entry);
    }
    Ok(entries)
}

/// Explains how to convert `text` to a dump if it looks like a JSON array or etcdctl's output. The
/// hint starts with a period because it's appended to an error message.
fn conversion_hint(text: &str) -> Option<String> {
    let text = text.trim_start();
    let has_etcd_field = [r#""kvs""#, r#""mod_revision""#].iter().any(|name| text.contains(name));
    if text.starts_with('[') {
        Some(". If this is a JSON array of such objects, convert it with `jq -c '.[]'`".to_owned())
    } else if has_etcd_field || !text.starts_with('{') {
        Some(format!(
            ". If this data came from etcdctl, export it with `-w json` and decode the Base64 with \
             `{ETCD_TO_DUMP_COMMAND}`. This only works for UTF-8 text, because jq replaces any \
             other bytes"
        ))
    } else {
        None
    }
}

/// Parses a JSON object that has a `key`, a `value`, possibly a `ttl`, and no other fields.
fn parse_line(line: &str) -> Result<(Key, Entry)> {
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_str(line)
        .ok()
        .context(r#"expected one JSON object, such as {"key":"color","value":"blue"}"#)?;

    let key = Key::new(take_field(&mut fields, "key")?)?;
    let value = Value::new(take_field(&mut fields, "value")?)?;
    let mut ttl = None;
    if fields.contains_key("ttl") {
        ttl = Some(
            to_ttl(&take_field(&mut fields, "ttl")?).map_err(|error| anyhow!(error.into_text()))?,
        );
    }
    if let Some(extra_field) = fields.keys().next() {
        bail!("only `key`, `value`, and `ttl` can be stored, not {extra_field:?}");
    }
    Ok((key, Entry { value, ttl }))
}

/// Removes a field that must be a string or a number, and returns the text to store for it.
fn take_field(fields: &mut BTreeMap<String, &RawValue>, name: &str) -> Result<String> {
    let json = fields.remove(name).with_context(|| format!("`{name}` is missing"))?.get();

    // As in `/set`, a number is stored exactly as it was typed, so `1.10` doesn't become `1.1`.
    let is_number = json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    if is_number {
        return Ok(json.to_string());
    }
    serde_json::from_str(json).map_err(|_| anyhow!("`{name}` must be a string or a number"))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn the_last_value_of_a_repeated_key_wins() {
        // The parser also has to skip a blank line, and keep `1.10` as it is.
        let text = "{\"key\":\"a\",\"value\":\"x\"}\r\n\r\n{ \"value\": 1.10, \"key\": \"a\" }";

        assert_eq!(
            parse(text).unwrap(),
            [(Key::new("a").unwrap(), Entry { value: Value::new("1.10").unwrap(), ttl: None })]
                .into()
        );
    }

    #[test]
    fn an_invalid_line_is_reported_with_its_number() {
        // The blank first line makes each of these line 2.
        let error_for = |line: &str| parse(&format!("\n{line}\n")).unwrap_err().to_string();

        expect![[r#"line 2: expected one JSON object, such as {"key":"color","value":"blue"}"#]]
            .assert_eq(&error_for(r#"{"key":"a","val"#));
        expect![[r#"line 2: expected one JSON object, such as {"key":"color","value":"blue"}. If this is a JSON array of such objects, convert it with `jq -c '.[]'`"#]].assert_eq(&error_for(r#"["a","b"]"#));
        expect!["line 2: `value` is missing"].assert_eq(&error_for(r#"{"key":"a"}"#));
        expect!["line 2: `value` must be a string or a number"]
            .assert_eq(&error_for(r#"{"key":"a","value":null}"#));
        expect!["line 2: a key needs at least one character"]
            .assert_eq(&error_for(r#"{"key":"","value":"b"}"#));
        expect![[r#"line 2: only `key`, `value`, and `ttl` can be stored, not "tll""#]]
            .assert_eq(&error_for(r#"{"key":"a","value":"b","tll":"3s"}"#));
        expect!["line 2: `ttl` must be a time from 1ms to 1440m (24 hours), such as 5s, not `3`"]
            .assert_eq(&error_for(r#"{"key":"a","value":"b","ttl":3}"#));
    }
}
