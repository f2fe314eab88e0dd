//! Converts a structured line of hashicorp/raft to the text that hclog would write. Programs pass
//! the library's lines to loggers of their own, which write JSON or `key=value` under various
//! names.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::import::timestamp;

const MESSAGE_KEYS: [&str; 3] = ["@message", "msg", "message"];
const LOGGER_KEYS: [&str; 7] =
    ["@module", "action", "component", "logger", "module", "name", "subsystem"];
const TIME_KEYS: [&str; 4] = ["@timestamp", "ts", "timestamp", "time"];

/// How the keys begin that describe the program or the logger, and not the event.
const OTHER_KEYS: [&str; 4] = ["@", "build_", "caller", "level"];

pub(super) struct StructuredLine {
    /// The name of the logger, or of the part of the program; it may be empty.
    pub(super) logger: String,
    /// `election won: tally=2 term=4`.
    pub(super) text: String,
    pub(super) at: Option<u64>,
}

impl StructuredLine {
    pub(super) fn parse(line: &str) -> Option<Self> {
        let json = || serde_json::from_str(&line[line.find("{\"")?..]).ok();
        let mut fields = json().or_else(|| line.contains("msg=").then(|| pairs(line)))?;
        let mut take = |key: &str| fields.remove(key)?.as_str().map(str::to_string);
        // The console format of zap has the message before the object.
        let head = || line.split_once(" {\"").map(|(head, _)| head.to_string());
        let message = MESSAGE_KEYS.into_iter().find_map(&mut take).or_else(head)?;
        let loggers: Vec<_> = LOGGER_KEYS.into_iter().filter_map(take).collect();
        let logger = loggers.iter().find(|logger| logger.ends_with("raft")).or(loggers.first());
        let mut logger = logger.cloned().unwrap_or_default();
        // An adapter may put the logger's name into the message.
        let mut text = message.as_str();
        if let Some((name, words)) =
            text.split_once("raft: ").filter(|parts| !parts.0.contains('='))
        {
            (logger, text) = (format!("{name}raft"), words);
        }
        let mut text = text.strip_prefix("raft ").unwrap_or(text).to_string();
        let at = TIME_KEYS.into_iter().find_map(|key| timestamp::of_json(&fields.remove(key)?));
        fields.retain(|key, _| !OTHER_KEYS.iter().any(|other| key.starts_with(other)));
        let mut colon = ":";
        for (key, value) in &fields {
            let value = match (value, value["ID"].as_str(), value["Address"].as_str()) {
                (_, Some(id), Some(address)) => format!("\"{{Voter {id} {address}}}\""),
                (Value::Object(_), ..) => continue,
                (Value::String(text), ..) => text.clone(),
                _ => value.to_string(),
            };
            text += &format!("{} {key}={value}", std::mem::take(&mut colon));
        }
        Some(Self { logger, text, at })
    }
}

/// The fields of `level=info msg="election won" term=4`.
fn pairs(mut line: &str) -> BTreeMap<String, Value> {
    let mut fields = BTreeMap::new();
    while let Some((before, rest)) = line.split_once('=') {
        let (value, rest) = match rest.strip_prefix('"') {
            Some(quoted) => {
                let mut quotes = quoted.match_indices('"').map(|(at, _)| at);
                let end = quotes.find(|at| !quoted[..*at].ends_with('\\'));
                end.map_or((quoted, ""), |end| (&quoted[..end], &quoted[end + 1..]))
            }
            None => rest.split_once(' ').unwrap_or((rest, "")),
        };
        let key = before.rsplit(' ').next().unwrap_or(before);
        fields.insert(key.to_string(), value.into());
        line = rest;
    }
    fields
}
