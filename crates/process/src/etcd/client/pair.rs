//! Reads the key-value pairs in etcd's responses. Other clients can store arbitrary bytes there, so
//! turning a pair into text can fail.

use kvorum_raft::store::{self, Expected, Key, Revision};
use serde_json::{Value, json};

use super::ClientError;
use super::own_lease::OwnLease;
use crate::etcd::api::{bytes_field, to_base64, u64_field};

/// One key's state, as of one response.
#[derive(Clone, Copy)]
pub(super) struct Pair<'a>(pub(super) &'a Value);

impl<'a> Pair<'a> {
    /// Takes the pair from the response to [`range_of`]. If the key doesn't exist, all of its fields
    /// are zero or empty.
    pub(super) fn in_range(range: &'a Value) -> Self {
        Self(&range["kvs"][0])
    }

    pub(super) fn revision(self) -> Revision {
        Revision(u64_field(self.0, "mod_revision"))
    }

    /// The ID of the key's lease, unless it's permanent. From etcd 3.7 on, a response to
    /// `keys_only` doesn't have this.
    pub(super) fn lease(self) -> Option<i64> {
        self.0["lease"].as_str()?.parse().ok().filter(|id| *id != 0)
    }

    /// The key's lease, if a Kvorum server has granted it.
    pub(super) fn own_lease(self) -> Option<OwnLease> {
        let id = self.lease()?;
        OwnLease::recognize(&self.key_text().ok()?, id)
    }

    pub(super) fn exists(self) -> bool {
        self.revision() != Revision::MISSING
    }

    pub(super) fn meets(self, expected: &Expected) -> bool {
        match expected {
            Expected::Revision(revision) => self.revision() == *revision,
            Expected::Value(value) => {
                self.exists() && bytes_field(self.0, "value") == value.as_str().as_bytes()
            }
        }
    }

    pub(super) fn key_text(self) -> Result<String, ClientError> {
        String::from_utf8(bytes_field(self.0, "key")).map_err(|_| self.not_utf8_error("the key"))
    }

    pub(super) fn value_text(self) -> Result<String, ClientError> {
        String::from_utf8(bytes_field(self.0, "value"))
            .map_err(|_| self.not_utf8_error("the value of"))
    }

    /// Returns `None` if the key doesn't exist. Fails if its value isn't valid in Kvorum.
    pub(super) fn value(self) -> Result<Option<store::Value>, ClientError> {
        if !self.exists() {
            return Ok(None);
        }
        let value = store::Value::new(self.value_text()?)
            .map_err(|why| ClientError::Unreadable(format!("{why}; use etcdctl to read it")))?;
        Ok(Some(value))
    }

    /// Like [`Self::value`], in the form that a trace records.
    pub(super) fn recorded_value(self) -> Result<Option<String>, ClientError> {
        Ok(self.value()?.map(|value| value.to_string()))
    }

    /// Builds the error for a key or value that isn't text. It puts `subject` before the key.
    fn not_utf8_error(self, subject: &str) -> ClientError {
        let key = String::from_utf8(bytes_field(self.0, "key"))
            .unwrap_or_else(|error| error.as_bytes().escape_ascii().to_string());
        ClientError::Unreadable(format!(
            "{subject} `{key}` is not UTF-8, and Kvorum only supports text; use etcdctl to read it"
        ))
    }
}

/// The range that contains only `key`.
pub(super) fn range_of(key: &Key) -> Value {
    json!({ "key": to_base64(key.as_str()) })
}

/// The range of all the keys that start with `prefix`.
pub(super) fn range_under(prefix: &str) -> Value {
    // etcd has no empty key, and treats a zero byte as a range without an end.
    let (start, end) = match prefix.as_bytes().split_last() {
        // This can't overflow, because UTF-8 never contains the byte 255.
        Some((last, rest)) => (prefix, [rest, &[last + 1]].concat()),
        None => ("\0", vec![0]),
    };
    json!({ "key": to_base64(start), "range_end": to_base64(end) })
}

/// A request for the store's revision that anyone who may read `range` is allowed to send. Unlike
/// the range itself, it doesn't make etcd count many keys.
pub(super) fn start_of(range: &Value) -> Value {
    json!({ "key": range["key"], "count_only": true })
}

/// The revision of the whole store, as of a response.
pub(super) fn store_revision(response: &Value) -> Revision {
    Revision(u64_field(&response["header"], "revision"))
}
