//! Maelstrom's protocol: its messages, and the requests and answers of its workload `lin-kv`.

use std::fmt;

use anyhow::{Context, Result, anyhow, ensure};
use kvorum_determinism::text::shortened;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::Operation;
use kvorum_trace::format::TraceAnswer;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::NodeNames;
use super::services::Service;
use crate::live::unanswered;

/// The code of the error with which a node says that it can't serve requests now.
pub const UNAVAILABLE: u64 = 11;
pub const NOT_SUPPORTED: u64 = 10;
pub const NO_SUCH_KEY: u64 = 20;
pub const OTHER_VALUE: u64 = 22;

/// Definite errors: the request had no effect.
const DEFINITE_ERRORS: [(u64, &str); 9] = [
    (1, "node not found"),
    (NOT_SUPPORTED, "not supported"),
    (UNAVAILABLE, "temporarily unavailable"),
    (12, "malformed request"),
    (14, "aborted"),
    (NO_SUCH_KEY, "key does not exist"),
    (21, "key already exists"),
    (OTHER_VALUE, "precondition failed"),
    (30, "transaction conflict"),
];

/// The receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Address {
    Node(u32),
    Client,
    Service(Service),
}

/// A message that a node has printed.
#[derive(Debug)]
pub struct Message {
    /// A node that forwards a client's request may keep the client's name here.
    pub src: String,
    pub dest: String,
    pub to: Address,
    /// Always a JSON object.
    pub body: Value,
    /// The raw body, so that the receiver gets the same field order and the same digits.
    pub written: Box<RawValue>,
}

/// The body of a node's answer to a client.
#[derive(Clone, Debug)]
pub struct Reply {
    pub body: Value,
    /// The raw body, in which integers have all their digits.
    pub written: Box<RawValue>,
}

#[derive(Deserialize)]
struct Envelope {
    src: Option<String>,
    dest: String,
    body: Box<RawValue>,
}

impl Message {
    /// Parses a line that the node `from` has printed. The error completes a sentence
    /// that begins with "line 3 of its output".
    pub fn read(line: &str, from: u32, names: NodeNames) -> Result<Self> {
        let shown = || printable(line, 80);
        ensure!(
            line.trim_start().starts_with('{'),
            "is not a message: `{}`. Print other text to stderr.",
            shown()
        );
        let unreadable = |why: serde_json::Error| {
            let why = why.to_string().replace(" at line 1 column", " at column");
            let rule = "A message must be one line of JSON with src, dest, and body fields.";
            anyhow!("is not a message ({why}): `{}`. {rule}", shown())
        };
        let Envelope { src, dest, body: written } =
            serde_json::from_str(line).map_err(unreadable)?;
        let body: Value = serde_json::from_str(written.get()).map_err(unreadable)?;
        ensure!(body.is_object(), "has a body that is not a JSON object: `{}`.", shown());
        let number = |letter| dest.strip_prefix(letter)?.parse::<u32>().ok();
        let node = number('n').and_then(|number| names.node(number));
        let to = (node.map(Address::Node))
            .or(number('c').map(|_| Address::Client))
            .or(Service::named(&dest).map(Address::Service));
        let to = to.with_context(|| {
            let dest = printable(&dest, 40);
            format!("is a message to `{dest}`, which does not exist. {}", names.advice(&dest))
        })?;
        Ok(Self { src: src.unwrap_or_else(|| names.name(from)), dest, to, body, written })
    }
}

/// Formats a message as an input line, including the newline. As in Maelstrom, `id` numbers all
/// messages.
pub fn line(id: u64, src: &str, dest: &str, body: impl fmt::Display) -> String {
    format!("{{\"id\":{id},\"src\":{},\"dest\":{},\"body\":{body}}}\n", json!(src), json!(dest))
}

/// The body of the first message to a node, without its `msg_id`.
pub fn init(node: u32, names: NodeNames) -> Value {
    json!({ "type": "init", "node_id": names.name(node), "node_ids": names.all() })
}

/// The body of a client's request, without its `msg_id`; `None` if Maelstrom has no such operation.
pub fn request(operation: &Operation) -> Option<Value> {
    Some(match operation {
        Operation::Read { key, .. } => json!({ "type": "read", "key": typed(key.as_str()) }),
        Operation::Write(Command::Set { key, value }) => {
            json!({ "type": "write", "key": typed(key.as_str()), "value": typed(value.as_str()) })
        }
        Operation::Write(Command::Cas { key, old, new }) => {
            let (key, from, to) = (typed(key.as_str()), typed(old.as_str()), typed(new.as_str()));
            json!({ "type": "cas", "key": key, "from": from, "to": to })
        }
        Operation::Write(Command::Delete { .. }) | Operation::Change(_) => return None,
    })
}

/// Sends integers as JSON numbers: Maelstrom's keys and values are integers, and statically typed
/// programs accept nothing else. The limit of 15 digits keeps them exact in JavaScript.
fn typed(text: &str) -> Value {
    match text.parse::<i64>() {
        Ok(number) if number.to_string() == text && text.len() <= 15 => json!(number),
        _ => json!(text),
    }
}

/// The `type` of an operation's request.
pub(crate) fn request_type(operation: &Operation) -> &'static str {
    match operation {
        Operation::Read { .. } => "read",
        Operation::Write(Command::Cas { .. }) => "cas",
        _ => "write",
    }
}

/// Parses the body of an answer to `operation`. If it does not fit the operation, the error is a
/// sentence about the node.
pub fn parse_answer(operation: &Operation, body: &Value) -> Result<TraceAnswer, String> {
    let kind = request_type(operation);
    let answered = body["type"].as_str().unwrap_or_default();
    if answered.strip_suffix("_ok") == Some(kind) {
        return Ok(match &body["value"] {
            _ if kind != "read" => TraceAnswer::Written,
            Value::Null => TraceAnswer::Value(None),
            Value::String(text) => TraceAnswer::Value(Some(text.clone())),
            other => TraceAnswer::Value(Some(other.to_string())),
        });
    }
    if answered == "error" && body["code"].is_string() {
        let code = printable(&body["code"].to_string(), 80);
        return Err(format!("it sent the error code `{code}` as a string instead of a number."));
    }
    let Some(code) = error_code(body) else {
        let body = printable(&body.to_string(), 80);
        return Err(format!(
            "it responded to `{kind}` with `{body}` instead of `{kind}_ok` or an `error` with a \
             code."
        ));
    };
    Ok(match (kind, code, DEFINITE_ERRORS.iter().find(|(definite, _)| *definite == code)) {
        ("read", NO_SUCH_KEY, _) => TraceAnswer::Value(None),
        ("cas", NO_SUCH_KEY, _) => TraceAnswer::Mismatch(None),
        ("cas", OTHER_VALUE, _) => TraceAnswer::Differed,
        (_, _, Some((_, name))) => {
            let text = body["text"].as_str().filter(|text| !text.is_empty()).unwrap_or(name);
            TraceAnswer::Failed(format!("{} (error {code})", printable(text, 120)))
        }
        (_, _, None) => unanswered(operation),
    })
}

/// Checks the fields of a successful answer to a request of the type `kind` as Maelstrom does: none
/// may be missing or extra. `result_field` belongs to the types that return something. The error is
/// a sentence about the node.
pub(super) fn check_fields(kind: &str, result_field: &str, body: &Value) -> Result<(), String> {
    let answered = format!("{kind}_ok");
    let Some(fields) = body.as_object().filter(|_| body["type"] == answered) else { return Ok(()) };
    let result = matches!(kind, "echo" | "generate" | "read").then_some(result_field);
    let is_known = |name| matches!(name, "type" | "in_reply_to" | "msg_id") || Some(name) == result;
    let flaw = if let Some(name) = fields.keys().find(|name| !is_known(name.as_str())) {
        format!("has an unexpected field, `{}`", printable(name, 40))
    } else if let Some(name) = result.filter(|name| !fields.contains_key(*name)) {
        format!("is missing the `{name}` field")
    } else if fields.get("msg_id").is_some_and(|id| !id.is_u64() && !id.is_i64()) {
        "has a `msg_id` that isn't an integer".to_owned()
    } else {
        return Ok(());
    };
    Err(format!("its `{answered}` {flaw}. As in Maelstrom, this makes the response invalid."))
}

/// The code, if this is the body of an error.
pub fn error_code(body: &Value) -> Option<u64> {
    body["code"].as_u64().filter(|_| body["type"] == "error")
}

/// Whether this is the body of an error which guarantees that the request had no effect.
pub fn is_definite_error(body: &Value) -> bool {
    DEFINITE_ERRORS.iter().any(|(code, _)| error_code(body) == Some(*code))
}

/// Truncates a program's text to `max_chars` characters, and replaces control characters, which a
/// terminal would interpret.
pub fn printable(text: &str, max_chars: usize) -> String {
    shortened(text.replace(char::is_control, " "), max_chars)
}

/// Whether a line on stderr explains the end of a process better than an earlier one. Python names
/// its error in the last line; Go, Rust, Java and Node.js print more lines after it.
pub(crate) fn explains_better(line: &str, earlier: &str) -> bool {
    !line.starts_with(' ') && (names_error(line) || !names_error(earlier))
}

/// Whether a line on stderr looks like the report of an error.
pub(super) fn names_error(line: &str) -> bool {
    ["Error:", "error:", "Exception", "panic"].iter().any(|word| line.contains(word))
}
