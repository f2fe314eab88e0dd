//! Extracts the keys and the values of writes from a log entry or a request.

use kvorum_playground::projection::values::comparable_value;
use kvorum_playground::view::EntryText;
use kvorum_raft::Payload;
use kvorum_raft::store::{Command, Key, Request, Value};

/// A set, a delete, a compare-and-set, or one change of a transaction or an expiry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) key: String,
    /// `None` for a delete.
    pub(super) value: Option<String>,
    /// The value that a compare-and-set expects. If it finds another one, it changes nothing.
    pub(super) expected: Option<String>,
    /// Whether the write's entry can be applied without making this change.
    pub(super) is_conditional: bool,
}

/// The command in a built-in node's log entry.
pub(super) fn command_in(entry: &EntryText) -> Option<Command> {
    request_in(entry).map(|request| request.command)
}

pub(super) fn request_in(entry: &EntryText) -> Option<Request> {
    let EntryText::Payload(Payload::Command(data)) = entry else { return None };
    Request::decode(data.as_bytes())
}

impl Write {
    fn delete(key: &str) -> Self {
        Self { key: key.to_string(), value: None, expected: None, is_conditional: false }
    }

    fn set(key: &str, value: &str) -> Self {
        Self { value: Some(value.to_string()), ..Self::delete(key) }
    }

    fn cas(key: &str, expected: &str, value: &str) -> Self {
        Self { expected: Some(expected.to_string()), is_conditional: true, ..Self::set(key, value) }
    }

    /// Returns `None` unless the command is a plain `set`, `delete`, or `cas`.
    pub(super) fn of(command: &Command) -> Option<Self> {
        command.basic().and_then(|_| Self::all_of(command).pop())
    }

    /// Every change that a command makes if it succeeds.
    pub(super) fn all_of(command: &Command) -> Vec<Self> {
        let expected = command.basic().and_then(|basic| basic.expected_value);
        let to_write = |(key, value): (&Key, Option<&Value>)| Self {
            key: key.to_string(),
            value: value.map(ToString::to_string),
            expected: expected.map(ToString::to_string),
            is_conditional: command.is_conditional(),
        };
        command.changes().map(to_write).collect()
    }

    /// Every change that a log entry makes if it succeeds.
    pub(super) fn all_in_entry(entry: &EntryText) -> Vec<Self> {
        match command_in(entry) {
            Some(command) => Self::all_of(&command),
            None => Vec::from_iter(Self::in_entry(entry)),
        }
    }

    /// Whether this write takes effect when its key has the `current` value, which is either whole
    /// or shortened as in a view.
    pub(super) fn succeeds_on(&self, current: Option<&str>) -> bool {
        let Some(expected) = &self.expected else { return true };
        current.is_some_and(|current| current == expected || current == comparable_value(expected))
    }

    /// Shortens the values the same way as a node's view does, so that they can be compared with
    /// the view's. The key stays whole, or two long keys could be taken for one.
    pub(super) fn shortened(self) -> Self {
        let shorten = |text: String| comparable_value(&text);
        Self { value: self.value.map(shorten), expected: self.expected.map(shorten), ..self }
    }

    /// The write in a log entry, or `None` unless it's a plain write in a known format.
    pub(super) fn in_entry(entry: &EntryText) -> Option<Self> {
        match entry {
            EntryText::Payload(_) => Self::of(&command_in(entry)?),
            EntryText::Text(line) => Self::in_line(line),
            EntryText::Program(entry) => {
                let field = |name| entry.get("op")?.get(name)?.as_str();
                match field("type")? {
                    "delete" => Some(Self::delete(field("key")?)),
                    "set" => Some(Self::set(field("key")?, field("value")?)),
                    "cas" => Some(Self::cas(field("key")?, field("from")?, field("value")?)),
                    _ => None,
                }
            }
        }
    }

    /// The write in a line of the command language, such as `set city "New York"`.
    pub(super) fn in_line(line: &str) -> Option<Self> {
        let (verb, rest) = split_first_word(line)?;
        let (key, rest) = split_first_word(rest)?;
        match verb.as_str() {
            "delete" => Some(Self::delete(&key)),
            "set" => Some(Self::set(&key, &split_first_word(rest)?.0)),
            "cas" => {
                let (expected, rest) = split_first_word(rest)?;
                Some(Self::cas(&key, &expected, &split_first_word(rest)?.0))
            }
            _ => None,
        }
    }
}

/// Splits a line into its first word, without any quotes, and the rest. Only `\"` and `\\` are
/// unescaped.
///
/// This doesn't use the script parser, which would reject the lines of a trace that are cut off in
/// the middle of a word.
fn split_first_word(line: &str) -> Option<(String, &str)> {
    let line = line.trim_start();
    if line.is_empty() {
        return None;
    }

    let Some(quoted) = line.strip_prefix('"') else {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        return Some((word.to_string(), rest));
    };

    let mut word = String::new();
    let mut chars = quoted.chars();
    while let Some(character) = chars.next() {
        if character == '"' {
            break;
        }
        let is_escape = character == '\\' && chars.as_str().starts_with(['"', '\\']);
        word.extend(if is_escape { chars.next() } else { Some(character) });
    }
    Some((word, chars.as_str()))
}
