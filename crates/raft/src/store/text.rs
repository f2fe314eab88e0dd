//! Keys and values, and the limits on their length.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize};

use super::ShownKey;

/// A key: 1 to 256 bytes of UTF-8. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Key(#[serde(deserialize_with = "deserialize_text")] pub(super) Arc<str>);

/// A value: up to 64 KiB of UTF-8. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Value(#[serde(deserialize_with = "deserialize_text")] pub(super) Arc<str>);

/// Deserializes a string with a single copy. Serde's own implementation for `Arc<str>` makes two.
fn deserialize_text<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Arc<str>, D::Error> {
    // Serde borrows a `Cow` from the input only if it's a field marked with `borrow`.
    #[derive(Deserialize)]
    struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

    Text::deserialize(deserializer).map(|text| text.0.into())
}

/// Why a string isn't a valid key or value. Limits are checked before a request reaches the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LimitError {
    /// The key is empty.
    EmptyKey,
    /// The key is this many bytes long, which exceeds [`Key::MAX_BYTES`].
    LongKey(usize),
    /// The value is this many bytes long, which exceeds [`Value::MAX_BYTES`].
    LongValue(usize),
}

impl Key {
    /// The maximum length of a key.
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
    /// The maximum length of a value.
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

impl Key {
    /// The key as sentences and labels show it. `Display` writes the exact text instead.
    pub fn shown(&self) -> ShownKey<'_> {
        ShownKey(self.as_str())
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
