//! The key-value store that Kvorum uses as its replicated state machine.
//!
//! [`Store::apply`] is deterministic, so nodes that apply the same requests in the same order get
//! the same results and the same [`Store::digest`]. The store itself knows nothing about logs,
//! terms, or nodes. Reads don't go through the log, so it's up to each node to decide when it can
//! serve one.

mod clients;
mod quoted;
mod snapshot;

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use kvorum_determinism::digest::{Digest, Digester};
use rpds::RedBlackTreeMapSync;
use serde::{Deserialize, Deserializer, Serialize};

use clients::Sessions;
use snapshot::text_size;

pub use clients::{ClientId, Request, Seq, SessionId, Stamp};
pub use quoted::Quoted;
pub use snapshot::{SnapshotError, with_entries};

/// A key: 1 to 256 bytes of UTF-8. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key(#[serde(deserialize_with = "read_text")] Arc<str>);

/// A value: up to 64 KiB of UTF-8. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Value(#[serde(deserialize_with = "read_text")] Arc<str>);

/// Deserializes with one copy; serde's own implementation for `Arc<str>` makes two.
fn read_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<str>, D::Error> {
    #[derive(Deserialize)]
    struct Text<'a>(#[serde(borrow)] Cow<'a, str>);
    Text::deserialize(deserializer).map(|text| text.0.into())
}

/// Why a text can't be a key or a value. It is refused before it enters any log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LimitError {
    /// The key has no characters.
    EmptyKey,
    /// The key has this many bytes, over [`Key::MAX_BYTES`].
    LongKey(usize),
    /// The value has this many bytes, over [`Value::MAX_BYTES`].
    LongValue(usize),
}

impl Key {
    /// The longest key in bytes.
    pub const MAX_BYTES: usize = 256;

    /// Fails if the text is empty or longer than [`Key::MAX_BYTES`].
    pub fn new(text: impl Into<Arc<str>>) -> Result<Self, LimitError> {
        let text = text.into();
        match text.len() {
            0 => Err(LimitError::EmptyKey),
            bytes if bytes > Self::MAX_BYTES => Err(LimitError::LongKey(bytes)),
            _ => Ok(Self(text)),
        }
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Value {
    /// The longest value in bytes.
    pub const MAX_BYTES: usize = 64 * 1024;

    /// Fails if the text is longer than [`Value::MAX_BYTES`].
    pub fn new(text: impl Into<Arc<str>>) -> Result<Self, LimitError> {
        let text = text.into();
        if text.len() > Self::MAX_BYTES {
            return Err(LimitError::LongValue(text.len()));
        }
        Ok(Self(text))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Display for LimitError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::EmptyKey => write!(f, "a key needs at least one character"),
            Self::LongKey(bytes) => {
                write!(f, "this key has {bytes} bytes; the limit is {}", Key::MAX_BYTES)
            }
            Self::LongValue(bytes) => {
                write!(f, "this value has {bytes} bytes; the limit is {}", Value::MAX_BYTES)
            }
        }
    }
}

impl std::error::Error for LimitError {}

/// A write. Its outcome and the state after it depend only on the state before it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Sets `key` to the value.
    Set { key: Key, value: Value },
    /// Deletes `key`.
    Delete { key: Key },
    /// Compare and set: sets `key` to `new` if its value is `old`.
    Cas { key: Key, old: Value, new: Value },
}

impl Command {
    pub fn key(&self) -> &Key {
        match self {
            Self::Set { key, .. } | Self::Delete { key } | Self::Cas { key, .. } => key,
        }
    }
}

/// As the script language writes it.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Set { key, value } => write!(f, "set {} {}", Word(&key.0), Word(&value.0)),
            Self::Delete { key } => write!(f, "delete {}", Word(&key.0)),
            Self::Cas { key, old, new } => {
                write!(f, "cas {} {} {}", Word(&key.0), Word(&old.0), Word(&new.0))
            }
        }
    }
}

/// A text as the script language writes it: in quotes if it is not a plain word.
pub struct Word<'a>(pub &'a str);

impl fmt::Display for Word<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plain =
            |c: char| c.is_alphanumeric() || (c.is_ascii_punctuation() && !"\"\\#".contains(c));
        // Users also quote with single quotes or backticks, so a word must not start with one.
        let is_quote = |c: char| matches!(c, '\'' | '`');
        if !self.0.is_empty() && !self.0.starts_with(is_quote) && self.0.chars().all(plain) {
            return f.write_str(self.0);
        }
        // The parser reads `"C:\temp"` as a path, not as a text with a tab, so such a text needs
        // another escape.
        let looks_like_a_path = |text: &str| match text.as_bytes() {
            [b'"', _, b':', b'\\', next, ..] => *next != b'\\',
            _ => false,
        };
        let text = Quoted(self.0).to_string();
        match self.0.get(2..).and_then(|rest| rest.chars().next()) {
            Some(third) if looks_like_a_path(&text) => {
                let rest = Quoted(&self.0[2 + third.len_utf8()..]).to_string();
                write!(f, "\"{}\\u{{{:x}}}{}", &self.0[..2], u32::from(third), &rest[1..])
            }
            _ => f.write_str(&text),
        }
    }
}

/// The outcome of a write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The key has the value now.
    Written,
    /// The key was deleted.
    Deleted,
    /// There was no such key to delete.
    NotFound,
    /// Compare and set found this value instead of the old one, and changed nothing.
    Mismatch(Option<Value>),
    /// The client has said that it no longer needs the outcome of this request.
    Forgotten,
    /// The client's session has expired: the request may have been executed before, and is not
    /// executed now. Holds the store's time in microseconds; a session opened after that is new.
    Expired(u64),
}

impl Outcome {
    /// Whether this is the result of executing the request, now or earlier.
    pub fn tells(&self) -> bool {
        !matches!(self, Self::Forgotten | Self::Expired(_))
    }
}

/// The state machine of one server. A clone shares the keys and values, so it is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Store {
    entries: RedBlackTreeMapSync<Key, Value>,
    sessions: Sessions,
    /// The exclusive or of the entries' digests, updated with every change.
    entries_digest: u64,
    bytes: usize,
    /// The bytes that the keys and values take in a snapshot.
    encoded_bytes: usize,
}

impl Store {
    pub fn new() -> Self {
        Self::default()
    }

    /// Executes a committed request once: a request that was already executed gets its earlier
    /// outcome (thesis, section 6.3). Returns the outcome, and whether it was executed now.
    pub fn apply(&mut self, request: &Request) -> (Outcome, bool) {
        self.sessions.take_note(request);
        if let Some(outcome) = self.sessions.outcome(request)
            && request.stamp.once
        {
            return (outcome, false);
        }
        let outcome = self.execute(&request.command);
        self.sessions.record(request, outcome.clone());
        (outcome, true)
    }

    /// The number of client sessions.
    pub fn sessions(&self) -> usize {
        self.sessions.len()
    }

    fn execute(&mut self, command: &Command) -> Outcome {
        match command {
            Command::Set { key, value } => {
                self.put(key, value);
                Outcome::Written
            }
            Command::Delete { key } => match self.entries.get(key) {
                Some(value) => {
                    self.entries_digest ^= entry_digest(key, value);
                    self.bytes -= key.0.len() + value.0.len();
                    self.encoded_bytes -= text_size(&key.0) + text_size(&value.0);
                    self.entries.remove_mut(key);
                    Outcome::Deleted
                }
                None => Outcome::NotFound,
            },
            Command::Cas { key, old, new } => match self.entries.get(key) {
                Some(value) if value == old => {
                    self.put(key, new);
                    Outcome::Written
                }
                other => Outcome::Mismatch(other.cloned()),
            },
        }
    }

    fn put(&mut self, key: &Key, value: &Value) {
        self.entries_digest ^= entry_digest(key, value);
        self.bytes += value.0.len();
        self.encoded_bytes += text_size(&value.0);
        if let Some(held) = self.entries.get_mut(key) {
            self.entries_digest ^= entry_digest(key, held);
            self.bytes -= held.0.len();
            self.encoded_bytes -= text_size(&held.0);
            *held = value.clone();
        } else {
            self.bytes += key.0.len();
            self.encoded_bytes += text_size(&key.0);
            self.entries.insert_mut(key.clone(), value.clone());
        }
    }

    /// The value of `key` in this store.
    pub fn get(&self, key: &Key) -> Option<&Value> {
        self.entries.get(key)
    }

    /// All keys with their values, in the order of the keys.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (&Key, &Value)> {
        self.entries.iter()
    }

    /// Like [`Self::entries`], without the keys that come before `first`.
    pub fn entries_from(&self, first: &str) -> impl Iterator<Item = (&Key, &Value)> + use<'_> {
        self.entries.range(Key(first.into())..)
    }

    /// The length of all keys and values together.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// A digest of the entries and the sessions. Servers that applied the same requests have the
    /// same digest.
    pub fn digest(&self) -> Digest {
        Digest(self.entries_digest ^ self.sessions.digest())
    }
}

fn entry_digest(key: &Key, value: &Value) -> u64 {
    Digester::new(1).bytes(key.0.as_bytes()).bytes(value.0.as_bytes()).finish().0
}

#[cfg(test)]
mod tests;
