//! Reads the lines of a dump.

use std::collections::BTreeMap;

use anyhow::{Context, Result, anyhow, bail};
use kvorum_hub_protocol::MAX_STORE_BYTES;
use kvorum_raft::store::{Key, Value};
use serde_json::value::RawValue;

/// A full store, with each byte escaped.
pub(super) const MAX_DUMP_BYTES: usize = 7 * MAX_STORE_BYTES;

/// etcd's JSON has keys and values in Base64, and leaves an empty value out. The filter takes a
/// whole export, or one that is already split into a line for each key.
const FROM_ETCDCTL: &str =
    r#"jq -c '.kvs[]?, select(.key) | {key, value} | map_values(. // "" | @base64d)'"#;

/// The last value of each key. The error names the first bad line.
pub(super) fn parse(text: &str) -> Result<BTreeMap<Key, Value>> {
    let mut entries = BTreeMap::new();
    for (number, line) in (1..).zip(text.lines()) {
        // Files that were joined can each begin with a byte order mark.
        let line = line.trim_start_matches('\u{feff}');
        if !line.trim().is_empty() {
            let (key, value) = parse_line(line).map_err(|why| {
                let advice = entries.is_empty().then(|| conversion(text)).flatten();
                anyhow!("line {number}: {why:#}{}", advice.unwrap_or_default())
            })?;
            entries.insert(key, value);
        }
    }
    Ok(entries)
}

/// Says how to make a dump of a text in another usual form.
fn conversion(text: &str) -> Option<String> {
    let text = text.trim_start();
    let has_etcd_field = [r#""kvs""#, r#""mod_revision""#].iter().any(|name| text.contains(name));
    if text.starts_with('[') {
        Some(". If this is a JSON array of such objects, convert it with `jq -c '.[]'`".to_owned())
    } else if has_etcd_field || !text.starts_with('{') {
        Some(format!(
            ". If this data came from etcdctl, export it with `-w json` and decode the Base64 with \
             `{FROM_ETCDCTL}`. This only works for UTF-8 text, because jq replaces any other bytes"
        ))
    } else {
        None
    }
}

fn parse_line(line: &str) -> Result<(Key, Value)> {
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_str(line)
        .ok()
        .context(r#"expected one JSON object, such as {"key":"color","value":"blue"}"#)?;
    let mut take = |name: &str| -> Result<String> {
        let json = fields.remove(name).with_context(|| format!("`{name}` is missing"))?.get();
        // As in `/set`, a number is stored as it was typed.
        if json.starts_with(|first: char| first == '-' || first.is_ascii_digit()) {
            return Ok(json.to_string());
        }
        serde_json::from_str(json).map_err(|_| anyhow!("`{name}` must be a string or a number"))
    };
    let key = Key::new(take("key")?)?;
    let value = Value::new(take("value")?)?;
    match fields.into_keys().next() {
        Some(other) => bail!("only `key` and `value` can be stored, not {other:?}"),
        None => Ok((key, value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_line_of_a_key_counts() {
        let text =
            "{\"key\":\"a\",\"value\":\"x\"}\r\n\r\n\u{feff}{ \"value\": 1.10, \"key\": \"a\" }";
        assert_eq!(
            parse(text).unwrap(),
            [(Key::new("a").unwrap(), Value::new("1.10").unwrap())].into()
        );
    }

    #[test]
    fn a_bad_line_is_named() {
        for (line, why) in [
            (r#"{"key":"a","val"#, "expected one JSON object"),
            (r#"["a","b"]"#, "expected one JSON object"),
            (r#"{"key":"a"}"#, "`value` is missing"),
            (r#"{"key":"a","value":null}"#, "`value` must be a string"),
            (r#"{"key":"","value":"b"}"#, "a key needs"),
            (r#"{"key":"a","value":"b","ttl":3}"#, "only `key` and `value`"),
        ] {
            let error = parse(&format!("\n{line}\n")).unwrap_err().to_string();
            assert!(error.starts_with(&format!("line 2: {why}")), "{error}");
        }
    }
}
