//! The change of the store that a log entry or a request stands for.

use kvorum_playground::view::{EntryText, MAX_EXCERPT_CHARS, excerpt};
use kvorum_raft::Payload;
use kvorum_raft::store::{Command, Request};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) key: String,
    /// `None` for a delete.
    pub(super) value: Option<String>,
    /// The value that a compare-and-set expects. If it finds another one, it changes nothing.
    pub(super) expected: Option<String>,
}

impl Write {
    fn delete(key: &str) -> Self {
        Self { key: key.to_string(), value: None, expected: None }
    }

    fn set(key: &str, value: &str) -> Self {
        Self { key: key.to_string(), value: Some(value.to_string()), expected: None }
    }

    fn cas(key: &str, expected: &str, value: &str) -> Self {
        Self { expected: Some(expected.to_string()), ..Self::set(key, value) }
    }

    pub(super) fn of(command: &Command) -> Self {
        match command {
            Command::Set { key, value } => Self::set(key.as_str(), value.as_str()),
            Command::Cas { key, old, new } => Self::cas(key.as_str(), old.as_str(), new.as_str()),
            Command::Delete { key } => Self::delete(key.as_str()),
        }
    }

    /// Whether this write takes effect when its key has the `current` value.
    pub(super) fn succeeds_on(&self, current: Option<&str>) -> bool {
        self.expected.is_none() || self.expected.as_deref() == current
    }

    /// Cuts the texts like those of a node's view, so that they can be compared.
    pub(super) fn cut(self) -> Self {
        let cut = |text: String| excerpt(&text, MAX_EXCERPT_CHARS);
        Self { key: cut(self.key), value: self.value.map(cut), expected: self.expected.map(cut) }
    }

    /// The write in an entry; `None` for other entries, and for those whose form is unknown.
    pub(super) fn in_entry(entry: &EntryText) -> Option<Self> {
        match entry {
            EntryText::Payload(Payload::Command(data)) => {
                Some(Self::of(&Request::decode(data.as_bytes())?.command))
            }
            EntryText::Payload(_) => None,
            EntryText::Told(line) => Self::in_line(line),
            EntryText::Program(entry) => {
                let text = |name| entry.get("op")?.get(name)?.as_str();
                match text("type")? {
                    "delete" => Some(Self::delete(text("key")?)),
                    "set" => Some(Self::set(text("key")?, text("value")?)),
                    "cas" => Some(Self::cas(text("key")?, text("from")?, text("value")?)),
                    _ => None,
                }
            }
        }
    }

    /// The write in a line of the command language, such as `set city "New York"`.
    pub(super) fn in_line(line: &str) -> Option<Self> {
        let (verb, rest) = word(line)?;
        let (key, rest) = word(rest)?;
        match verb.as_str() {
            "delete" => Some(Self::delete(&key)),
            "set" => Some(Self::set(&key, &word(rest)?.0)),
            "cas" => {
                let (expected, rest) = word(rest)?;
                Some(Self::cas(&key, &expected, &word(rest)?.0))
            }
            _ => None,
        }
    }
}

/// The first word of a line without its quotes, and the rest. The lines of traces may be cut off
/// within a word, which the language's parser would refuse. Of the escapes, only those of quotes
/// and backslashes are resolved.
pub(super) fn word(line: &str) -> Option<(String, &str)> {
    let line = line.trim_start();
    let Some(quoted) = line.strip_prefix('"') else {
        let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
        return (!word.is_empty()).then(|| (word.to_string(), rest));
    };
    let (mut word, mut letters) = (String::new(), quoted.chars());
    while let Some(letter) = letters.next().filter(|letter| *letter != '"') {
        let is_escape = letter == '\\' && letters.as_str().starts_with(['"', '\\']);
        word.extend(if is_escape { letters.next() } else { Some(letter) });
    }
    Some((word, letters.as_str()))
}
