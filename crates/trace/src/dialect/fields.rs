//! Finds the fields of a message, however they're spelled and nested.
//!
//! Programs often wrap their Raft fields, as in `{"msg_id": 7, "RequestVote": {"term": 3}}`. We
//! search for the object that holds those fields, called the payload, and flatten it and its
//! enclosing objects into one list of normalized names.

use serde_json::{Map, Value};

use super::Dialect;
use super::names::{FIELDS, Field, normalized};

/// Limits the fields read from an object, and the objects read from a message.
const MAX_FIELDS: usize = 32;

/// The length limit for a string that serves as a name, an ID, a key, or a value.
const MAX_SCALAR_CHARS: usize = 200;

/// The largest integer that JSON represents exactly in every language.
const MAX_SAFE_INTEGER: f64 = 9_007_199_254_740_991.0;

/// An object whose key contains one of these words isn't the payload. In `{"prev": {"term": 2}}`,
/// for example, the term belongs to an entry rather than to the sender.
const NON_PAYLOAD_WORDS: [&str; 7] = ["last", "prev", "entr", "log", "snap", "commit", "state"];

type Object = Map<String, Value>;

/// The fields of a message by their normalized names.
pub(super) struct Fields<'a> {
    dialect: &'a Dialect,
    /// The payload's fields first, then those of the enclosing objects.
    all: Vec<(String, &'a Value)>,
    /// Candidates for the message's type, outermost first.
    pub(super) type_names: Vec<String>,
}

impl<'a> Fields<'a> {
    /// Lists an object's fields and those one level below, so `prev.index` becomes `previndex`.
    pub(super) fn of_object(object: &'a Object, dialect: &'a Dialect) -> Self {
        let mut all = Vec::new();
        for (name, value) in object.iter().take(MAX_FIELDS) {
            let name = normalized(name);
            if let Some(nested) = value.as_object() {
                for (nested_name, nested_value) in nested.iter().take(MAX_FIELDS) {
                    all.push((name.clone() + &normalized(nested_name), nested_value));
                }
            }
            all.push((name, value));
        }

        let mut fields = Self { dialect, all, type_names: Vec::new() };
        fields.type_names.extend(fields.find(Field::Type, scalar_text));
        fields
    }

    /// Lists the fields of a message's payload, which is the outermost object with a term. Failing
    /// that, it's the outermost object with a granted or success flag, or else the body itself.
    pub(super) fn of_message(body: &'a Object, dialect: &'a Dialect) -> Self {
        let top_level = Self::of_object(body, dialect);
        if top_level.term().is_some() {
            return top_level;
        }

        let mut candidates = top_level.with_nested_objects(body);
        let payload_index = candidates
            .iter()
            .position(|fields| fields.term().is_some())
            .or_else(|| candidates.iter().position(|fields| fields.success_flag().is_some()));
        candidates.swap_remove(payload_index.unwrap_or(0))
    }

    /// Lists these fields of `body`, followed by those of each nested object that may hold the
    /// payload. The search is breadth first, so outer objects come before inner ones.
    fn with_nested_objects(self, body: &'a Object) -> Vec<Self> {
        let dialect = self.dialect;
        let mut objects = vec![(body, self)];

        let mut queue_head = 0;
        while let Some((parent, parent_fields)) = objects.get(queue_head) {
            let mut children = Vec::new();
            for (key, value) in parent.iter().take(MAX_FIELDS) {
                let has_room = objects.len() + children.len() < MAX_FIELDS;
                if has_room
                    && let Some(child) = value.as_object()
                    && may_hold_payload(key, dialect)
                {
                    let fields = Self::of_object(child, dialect).nested_in(parent_fields, key);
                    children.push((child, fields));
                }
            }
            objects.extend(children);
            queue_head += 1;
        }
        objects.into_iter().map(|(_, fields)| fields).collect()
    }

    /// Adds the fields of the object that holds this one under `key`. The key also becomes a
    /// candidate for the type, as in `{"RequestVote": {...}}`.
    fn nested_in(mut self, parent: &Self, key: &str) -> Self {
        self.all.extend(parent.all.iter().cloned());
        self.type_names.splice(..0, parent.type_names.iter().cloned().chain([key.to_string()]));
        self
    }

    /// Finds a value for `field` that `parse` accepts, preferring the field's most reliable name.
    pub(super) fn find<T>(
        &self,
        field: Field,
        parse: impl Fn(&'a Value) -> Option<T>,
    ) -> Option<T> {
        let ranked_values = self.all.iter().filter_map(|(name, value)| {
            Some((self.dialect.name_rank(field, name)?, parse(value)?))
        });
        ranked_values.min_by_key(|(rank, _)| *rank).map(|(_, value)| value)
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.find(field, Some).is_some()
    }

    pub(super) fn term(&self) -> Option<u64> {
        self.unsigned(Field::Term)
    }

    pub(super) fn unsigned(&self, field: Field) -> Option<u64> {
        self.find(field, |value| u64::try_from(integer(value)?).ok())
    }

    /// Reads a log index in the program's numbering. `null` and negative numbers mean "no entry,"
    /// and they all become -1.
    pub(super) fn index(&self, field: Field) -> Option<i64> {
        self.find(
            field,
            |value| if value.is_null() { Some(-1) } else { Some(integer(value)?.max(-1)) },
        )
    }

    /// Reads a boolean, which may also be written as 0 or 1.
    pub(super) fn flag(&self, field: Field) -> Option<bool> {
        self.find(field, |value| match value.as_u64() {
            Some(0) => Some(false),
            Some(1) => Some(true),
            _ => value.as_bool(),
        })
    }

    /// Reads `vote_granted`, or else `success`.
    pub(super) fn success_flag(&self) -> Option<bool> {
        self.flag(Field::Granted).or(self.flag(Field::Success))
    }

    /// Whether the field holds the name of a node (such as `n3`) other than `node`.
    pub(super) fn names_other_node(&self, field: Field, node: u32) -> bool {
        let named_node =
            self.find(field, |value| value.as_str()?.strip_prefix('n')?.parse::<u32>().ok());
        named_node.is_some_and(|named_node| named_node != node)
    }

    /// Whether the message is marked as part of a pre-vote, either by a flag or by a string in any
    /// field, as in `"phase": "pre"`.
    pub(super) fn is_pre_vote(&self) -> bool {
        let mut strings = self.all.iter().filter_map(|(_, value)| value.as_str());
        self.flag(Field::PreVote) == Some(true)
            || strings.any(|string| self.dialect.is_name_for(Field::PreVote, &normalized(string)))
    }

    /// Whether an unrecognized boolean field equals `wanted`. It could change the message's
    /// meaning.
    pub(super) fn has_unknown_flag(&self, wanted: bool) -> bool {
        let mut flags = self.all.iter().filter(|(_, value)| value.as_bool() == Some(wanted));
        flags.any(|(_, flag)| !self.is_recognized(flag))
    }

    /// Whether `value`, which must point into the message, belongs to a field that we know.
    fn is_recognized(&self, value: &Value) -> bool {
        // The fields of a nested payload are listed twice, with and without their parent's key as a
        // prefix. Comparing addresses finds both names.
        let mut aliases = self.all.iter().filter(|(_, other)| std::ptr::eq(*other, value));
        aliases.any(|(name, _)| {
            FIELDS.iter().any(|(field, ..)| self.dialect.is_name_for(*field, name))
        })
    }
}

/// Whether the object under `key` could be or contain the payload. A key that's a message type
/// always qualifies, because `AppendEntries` would otherwise be ruled out for containing `entr`.
fn may_hold_payload(key: &str, dialect: &Dialect) -> bool {
    let normalized_key = normalized(key);
    let is_ruled_out = NON_PAYLOAD_WORDS.iter().any(|word| normalized_key.contains(word));
    !is_ruled_out || dialect.meaning(key).is_some()
}

/// Reads an integer, even if it's written as `3.0` or `"3"`.
pub(super) fn integer(value: &Value) -> Option<i64> {
    let number = value.as_f64().or_else(|| value.as_str()?.parse().ok())?;
    (number.abs() <= MAX_SAFE_INTEGER && number.fract() == 0.0).then_some(number as i64)
}

/// Converts a string or a number to text, so that `3`, `3.0`, and `"3"` compare as equal.
pub(super) fn scalar_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.chars().take(MAX_SCALAR_CHARS).collect()),
        Value::Number(number) => match integer(value) {
            Some(integer) => Some(integer.to_string()),
            None => Some(number.to_string()),
        },
        _ => None,
    }
}
