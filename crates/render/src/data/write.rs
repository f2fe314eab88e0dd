//! The change of the store that a log entry or a request stands for.

use kvorum_playground::view::{EntryText, MAX_EXCERPT_CHARS, excerpt};
use kvorum_raft::Payload;
use kvorum_raft::store::{Command, Request};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Write {
    pub(super) key: String,
    /// `None` for a delete.
    pub(super) value: Option<String>,
    /// Whether it is a compare and set, which may change nothing.
    pub(super) is_conditional: bool,
}

impl Write {
    fn new(key: &str, value: Option<&str>, is_conditional: bool) -> Self {
        Self { key: key.to_string(), value: value.map(str::to_string), is_conditional }
    }

    pub(super) fn of(command: &Command) -> Self {
        match command {
            Command::Set { key, value } => Self::new(key.as_str(), Some(value.as_str()), false),
            Command::Cas { key, new, .. } => Self::new(key.as_str(), Some(new.as_str()), true),
            Command::Delete { key } => Self::new(key.as_str(), None, false),
        }
    }

    /// Cuts the texts like those of a node's view, so that they can be compared.
    pub(super) fn cut(self) -> Self {
        let cut = |text: String| excerpt(&text, MAX_EXCERPT_CHARS);
        Self { key: cut(self.key), value: self.value.map(cut), ..self }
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
                    "delete" => Some(Self::new(text("key")?, None, false)),
                    verb @ ("set" | "cas") => {
                        Some(Self::new(text("key")?, Some(text("value")?), verb == "cas"))
                    }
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
            "delete" => Some(Self::new(&key, None, false)),
            "set" => Some(Self::new(&key, Some(&word(rest)?.0), false)),
            "cas" => Some(Self::new(&key, Some(&word(word(rest)?.1)?.0), true)),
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
