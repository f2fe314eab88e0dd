//! Stores messages for the learner, which doesn't know yet what their fields mean.

use kvorum_determinism::sorted::SortedMap;
use serde_json::Value;

use super::is_builtin_name;
use crate::dialect::Dialect;
use crate::dialect::fields::{Fields, integer};
use crate::dialect::names::Field;

/// Limits the fields that are kept from a message, and the names that are tried for each role.
pub(super) const MAX_NAMES: usize = 16;

const MAX_NAME_BYTES: usize = 60;

/// These fields must have their built-in names, and they don't count as a message's content.
const ENVELOPE_FIELDS: [Field; 3] = [Field::Type, Field::Id, Field::InReplyTo];

#[derive(Debug)]
pub(super) struct Sample {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) type_name: String,
    pub(super) body: Value,
    /// How many times in a row the message was sent on its link.
    pub(super) times_sent: usize,
    /// The message's content. A nested field has a name such as `after.at`.
    fields: SortedMap<String, Value>,
}

/// Whether a name can be quoted in a report without truncating or escaping it.
pub(super) fn is_quotable(name: &str) -> bool {
    name.len() <= MAX_NAME_BYTES && !name.contains(char::is_control)
}

impl Sample {
    /// Flattens a message by one level. Returns `None` if it has no usable type name.
    pub(super) fn new((from, to): (u32, u32), body: &Value) -> Option<Self> {
        let object = body.as_object()?;
        let type_name = Fields::of_object(object, &Dialect::default()).type_names.pop()?;
        if !is_quotable(&type_name) {
            return None;
        }

        let mut flattened = Vec::new();
        for (name, value) in object {
            if ENVELOPE_FIELDS.iter().any(|field| is_builtin_name(*field, name)) {
                continue;
            }
            if let Some(nested) = value.as_object() {
                for (nested_name, nested_value) in nested {
                    flattened.push((format!("{name}.{nested_name}"), nested_value));
                }
            } else {
                flattened.push((name.clone(), value));
            }
        }

        let fields = flattened
            .into_iter()
            .filter(|(name, _)| is_quotable(name))
            .take(MAX_NAMES)
            .map(|(name, value)| (name, value.clone()))
            .collect();
        Some(Self { from, to, type_name, body: body.clone(), times_sent: 1, fields })
    }

    /// Whether two messages have the same type and fields, ignoring `msg_id` and `in_reply_to`.
    pub(super) fn has_same_content(&self, other: &Self) -> bool {
        self.type_name == other.type_name && self.fields == other.fields
    }

    /// Reads an integer. A missing field is 0, as with Go's `omitempty`, and any other value is -1.
    pub(super) fn number(&self, name: &str) -> i64 {
        self.fields.get(name).map_or(0, |value| integer(value).unwrap_or(-1))
    }

    pub(super) fn is_true(&self, name: &str) -> bool {
        self.fields.get(name) == Some(&Value::Bool(true))
    }

    /// Reads a list, which is empty if the field is missing or holds something else.
    pub(super) fn list(&self, name: &str) -> &[Value] {
        self.fields.get(name).and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }
}

/// The distinct names of the fields whose value satisfies `is_wanted` in at least one sample.
pub(super) fn field_names<'a>(
    samples: impl IntoIterator<Item = &'a Sample>,
    is_wanted: impl Fn(&Value) -> bool,
) -> Vec<&'a str> {
    let fields = samples.into_iter().flat_map(|sample| &sample.fields);
    first_names(fields.filter(|(_, value)| is_wanted(value)).map(|(name, _)| name.as_str()))
}

pub(super) fn type_names<'a>(samples: impl IntoIterator<Item = &'a Sample>) -> Vec<&'a str> {
    first_names(samples.into_iter().map(|sample| sample.type_name.as_str()))
}

/// The first [`MAX_NAMES`] distinct names in alphabetical order.
pub(super) fn first_names<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut sorted = Vec::new();
    for name in names {
        if let Err(index) = sorted.binary_search(&name) {
            sorted.insert(index, name);
            sorted.truncate(MAX_NAMES);
        }
    }
    sorted
}
