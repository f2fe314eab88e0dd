//! Encodes the store as a snapshot and restores it from one.
//!
//! A snapshot consists of a magic number, a version byte, a checksum, and the store's contents. The
//! checksum covers the contents, which are encoded with `postcard`, like log entries. Snapshots are
//! untrusted input, so one that's corrupt, truncated, or in another version is rejected with an
//! error that says why.

use std::fmt;

use kvorum_determinism::digest::Digest;
use serde::{Deserialize, Serialize};

use super::clients::Sessions;
use super::{Key, Store, Value};

/// The bytes that every snapshot starts with.
const MAGIC: [u8; 7] = *b"kvorumS";
const VERSION: u8 = 1;

/// The length of the magic number and the version byte that follows it.
const PREFIX_SIZE: usize = MAGIC.len() + 1;
const CHECKSUM_SIZE: usize = size_of::<Digest>();

/// Why a store couldn't be restored from a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotError {
    /// The bytes don't start with the magic number and a version.
    NoSnapshot,
    /// The snapshot uses this version of the format, which isn't supported.
    Version(u8),
    /// The checksum is missing or doesn't match the contents.
    Checksum,
    /// The checksum matches, but the contents aren't a valid store.
    Content,
}

impl fmt::Display for SnapshotError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoSnapshot => write!(f, "this is not a snapshot of a store"),
            Self::Version(version) => write!(
                f,
                "this snapshot has version {version}, but only version {VERSION} is supported"
            ),
            Self::Checksum => write!(f, "this snapshot is damaged: its checksum does not match"),
            Self::Content => {
                write!(f, "this snapshot is damaged: its content is not a valid store")
            }
        }
    }
}

impl std::error::Error for SnapshotError {}

/// The part of a snapshot that follows the checksum. `Entry` is a key-value pair, which is borrowed
/// when encoding and owned when decoding.
#[derive(Serialize, Deserialize)]
struct Content<Entry> {
    /// Sorted by key.
    entries: Vec<Entry>,
    sessions: Sessions,
}

impl Store {
    /// Encodes the store as a snapshot.
    ///
    /// `with_sessions` should be `true` unless the `sessions-in-snapshots` rule is off. A store
    /// that's restored without its sessions will execute retried requests a second time.
    pub fn snapshot(&self, with_sessions: bool) -> Vec<u8> {
        let sessions = if with_sessions { self.sessions.clone() } else { Sessions::default() };
        let content = Content { entries: self.entries().collect(), sessions };

        let encoded = postcard::to_allocvec(&content).unwrap_or_default();
        let checksum = Digest::of(&encoded).0.to_le_bytes();
        [&MAGIC[..], &[VERSION], &checksum, &encoded].concat()
    }

    /// Returns the length of a snapshot that includes the sessions, without encoding the keys and
    /// values.
    pub(crate) fn snapshot_size(&self) -> usize {
        let sessions_size = postcard::to_allocvec(&self.sessions).unwrap_or_default().len();
        let entry_count = self.entries.size();
        let entries_size = varint_size(entry_count) + self.encoded_bytes;
        PREFIX_SIZE + CHECKSUM_SIZE + entries_size + sessions_size
    }

    /// Restores a store from a snapshot. The bytes are untrusted, so this also checks that the keys
    /// are sorted and unique and that every key and value is within the size limits.
    pub fn restore(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let encoded = verify_header(bytes)?;
        let Content::<(Key, Value)> { entries, sessions } =
            postcard::from_bytes(encoded).map_err(|_| SnapshotError::Content)?;
        if !entries.is_sorted_by(|(key, _), (next_key, _)| key < next_key) {
            return Err(SnapshotError::Content);
        }

        let mut store = Self { sessions, ..Self::default() };
        for (key, value) in entries {
            // Deserializing bypasses the constructors, which enforce the limits.
            let key = Key::new(key.0).map_err(|_| SnapshotError::Content)?;
            let value = Value::new(value.0).map_err(|_| SnapshotError::Content)?;
            store.put(&key, &value);
        }
        Ok(store)
    }
}

/// Builds a store from the sessions of `source` and the given entries, ignoring the entries of
/// `source`. This is for file formats that save sessions and entries separately.
pub fn with_entries(source: &Store, entries: &[(Key, Value)]) -> Store {
    let mut store = Store { sessions: source.sessions.clone(), ..Store::default() };
    for (key, value) in entries {
        store.put(key, value);
    }
    store
}

/// Checks a snapshot's magic number, version, and checksum, and returns the bytes after them.
fn verify_header(snapshot: &[u8]) -> Result<&[u8], SnapshotError> {
    let Some(([magic @ .., version], rest)) = snapshot.split_first_chunk::<PREFIX_SIZE>() else {
        return Err(SnapshotError::NoSnapshot);
    };
    if *magic != MAGIC {
        return Err(SnapshotError::NoSnapshot);
    }
    if *version != VERSION {
        return Err(SnapshotError::Version(*version));
    }

    let (checksum, content) =
        rest.split_first_chunk::<CHECKSUM_SIZE>().ok_or(SnapshotError::Checksum)?;
    if Digest::of(content).0.to_le_bytes() != *checksum {
        return Err(SnapshotError::Checksum);
    }
    Ok(content)
}

/// Returns the number of bytes that `postcard` uses for a string, including its length prefix.
pub(super) fn encoded_text_size(text: &str) -> usize {
    varint_size(text.len()) + text.len()
}

/// Returns the number of bytes that `postcard` uses for a variable-length integer.
fn varint_size(number: usize) -> usize {
    // The eighth bit of each byte says whether another byte follows.
    const DATA_BITS_PER_BYTE: usize = 7;

    // Zero has no logarithm, but it takes one byte, just as 1 does.
    let highest_bit = number.max(1).ilog2() as usize;
    highest_bit / DATA_BITS_PER_BYTE + 1
}
