//! Converts a structured hashicorp/raft line to the text that HashiCorp's hclog would write.
//!
//! Programs pass the library's lines to their own loggers, which write JSON or `key=value` pairs
//! with various key names. For example, `{"msg":"election won","term":4}` becomes
//! `election won: term=4`.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::timestamp;

const MESSAGE_KEYS: [&str; 3] = ["@message", "msg", "message"];
const LOGGER_KEYS: [&str; 7] =
    ["@module", "action", "component", "logger", "module", "name", "subsystem"];
const TIME_KEYS: [&str; 4] = ["@timestamp", "ts", "timestamp", "time"];

/// Keys that begin like this describe the program or the logger, rather than the event.
const IGNORED_KEY_PREFIXES: [&str; 4] = ["@", "build_", "caller", "level"];

pub(super) struct StructuredLine {
    /// The name of the logger, or of the part of the program; it may be empty.
    pub(super) logger: String,
    /// The message and its fields, as in `election won: tally=2 term=4`.
    pub(super) text: String,
    pub(super) at: Option<u64>,
}

impl StructuredLine {
    /// Returns `None` unless the line has JSON or `key=value` fields, along with a message.
    pub(super) fn parse(line: &str) -> Option<Self> {
        let mut fields = parse_fields(line)?;
        let mut take_string = |key: &str| fields.remove(key)?.as_str().map(str::to_string);

        // zap's console format puts the message before the JSON object.
        let before_json = || line.split_once(" {\"").map(|(text, _)| text.to_string());
        let message = MESSAGE_KEYS.into_iter().find_map(&mut take_string).or_else(before_json)?;
        let loggers: Vec<_> = LOGGER_KEYS.into_iter().filter_map(take_string).collect();

        let (logger, message) = split_logger(&message, &loggers);
        let at = TIME_KEYS.into_iter().find_map(|key| timestamp::from_json(&fields.remove(key)?));

        // The fields that remain describe the event.
        fields.retain(|key, _| !IGNORED_KEY_PREFIXES.iter().any(|prefix| key.starts_with(prefix)));
        let mut text = message.strip_prefix("raft ").unwrap_or(message).to_string();
        append_fields(&mut text, &fields);
        Some(Self { logger, text, at })
    }
}

/// Returns the logger's name, and the message without that name. An adapter may have put the name
/// into the message. Otherwise, it's one of the `loggers` from the line's fields.
fn split_logger<'m>(message: &'m str, loggers: &[String]) -> (String, &'m str) {
    if let Some((prefix, rest)) = message.split_once("raft: ")
        && !prefix.contains('=')
    {
        return (format!("{prefix}raft"), rest);
    }
    let raft_logger = loggers.iter().find(|logger| logger.ends_with("raft"));
    (raft_logger.or(loggers.first()).cloned().unwrap_or_default(), message)
}

fn parse_fields(line: &str) -> Option<BTreeMap<String, Value>> {
    let json = line.find("{\"").and_then(|start| serde_json::from_str(&line[start..]).ok());
    json.or_else(|| line.contains("msg=").then(|| parse_pairs(line)))
}

/// Appends `: key=value key=value` to a message. An object is left out unless it's a server.
fn append_fields(text: &mut String, fields: &BTreeMap<String, Value>) {
    let mut separator = ": ";
    for (key, value) in fields {
        let value = match (value, value["ID"].as_str(), value["Address"].as_str()) {
            (_, Some(id), Some(address)) => format!("\"{{Voter {id} {address}}}\""),
            (Value::Object(_), ..) => continue,
            (Value::String(string), ..) => string.clone(),
            _ => value.to_string(),
        };
        *text += &format!("{separator}{key}={value}");
        separator = " ";
    }
}

/// Parses the fields of a line like `level=info msg="election won" term=4`.
fn parse_pairs(mut line: &str) -> BTreeMap<String, Value> {
    let mut fields = BTreeMap::new();
    while let Some((before, rest)) = line.split_once('=') {
        let (value, rest) = split_value(rest);
        let key = before.rsplit(' ').next().unwrap_or(before);
        fields.insert(key.to_string(), value.into());
        line = rest;
    }
    fields
}

/// Splits `text` after its first value, which ends at a closing quote or else at a space.
fn split_value(text: &str) -> (&str, &str) {
    let Some(quoted) = text.strip_prefix('"') else {
        return text.split_once(' ').unwrap_or((text, ""));
    };
    let mut quotes = quoted.match_indices('"').map(|(at, _)| at);
    let is_escaped = |at: usize| quoted[..at].ends_with('\\');
    match quotes.find(|at| !is_escaped(*at)) {
        Some(closing_quote) => (&quoted[..closing_quote], &quoted[closing_quote + 1..]),
        None => (quoted, ""),
    }
}
