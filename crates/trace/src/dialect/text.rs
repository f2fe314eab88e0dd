//! Writes a program's messages and entries as short texts.
//!
//! The judges compare entries by their texts, so an entry must have the same text whichever node
//! sends it. Field order, empty fields and a leader's bookkeeping beside the command are ignored.

use kvorum_playground::view::excerpt;
use kvorum_raft::store::Word;
use serde_json::{Map, Value};

use super::Dialect;
use super::fields::{Fields, whole, word};
use super::names::{Field, normalized};
use crate::format::message::{Entry, NOOP_TEXT};

/// The longest JSON of a message that is kept, in characters.
const MAX_JSON_CHARS: usize = 2_000;

/// A message as JSON: its type first, then the short fields, then the lists and objects.
pub(super) fn json(body: &Value) -> String {
    excerpt(&Json { value: body, has_nulls: true }, MAX_JSON_CHARS)
}

struct Json<'a> {
    value: &'a Value,
    has_nulls: bool,
}

impl std::fmt::Display for Json<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let inner = |value| Self { value, ..*self };
        let comma = |place: usize| if place == 0 { "" } else { ", " };
        match self.value {
            Value::Array(list) => {
                f.write_str("[")?;
                for (place, value) in list.iter().enumerate() {
                    write!(f, "{}{}", comma(place), inner(value))?;
                }
                f.write_str("]")
            }
            Value::Object(object) => {
                let mut fields: Vec<_> =
                    object.iter().filter(|(_, value)| self.has_nulls || !value.is_null()).collect();
                fields.sort_by_key(|(name, value)| {
                    (*name != "type", value.is_array() || value.is_object(), *name)
                });
                f.write_str("{")?;
                for (place, (name, value)) in fields.into_iter().enumerate() {
                    write!(f, "{}{}: {}", comma(place), Value::from(name.as_str()), inner(value))?;
                }
                f.write_str("}")
            }
            Value::Number(_) => f.write_str(&word(self.value).unwrap_or_default()),
            other => other.fmt(f),
        }
    }
}

/// The index stored in an entry, in the program's numbering.
pub(super) fn own_index(entry: &Value, dialect: &Dialect) -> Option<i64> {
    Fields::of_object(entry.as_object()?, dialect).find(Field::EntryIndex, whole)
}

/// Reads an entry: an object, or a list of a term and a command. A missing term becomes 0.
pub(super) fn entry(entry: &Value, index: u64, dialect: &Dialect) -> Entry {
    let (term, what) = match entry {
        Value::Object(object) => {
            let fields = Fields::of_object(object, dialect);
            let command = fields.find(Field::Command, Some);
            let what = operation(entry, 0).unwrap_or_else(|| match command {
                Some(command) => words(command),
                None => words(&without_place(object, dialect)),
            });
            (fields.count(Field::EntryTerm).or_else(|| fields.term()), what)
        }
        Value::Array(pair) if pair.len() == 2 && !pair[1].is_number() => {
            (pair[0].as_u64(), operation(&pair[1], 0).unwrap_or_else(|| words(&pair[1])))
        }
        _ => (None, words(entry)),
    };
    Entry::new(term.unwrap_or(0), index, what)
}

/// An entry without its term, its index, and flags such as `committed`.
fn without_place(entry: &Map<String, Value>, dialect: &Dialect) -> Value {
    let is_content = |(name, value): &(&String, &Value)| {
        let mut places = [Field::EntryTerm, Field::Term, Field::EntryIndex].into_iter();
        !value.is_boolean() && !places.any(|field| dialect.rank(field, &normalized(name)).is_some())
    };
    entry.iter().filter(is_content).map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// The text of a command that is not an operation of Maelstrom's store.
fn words(command: &Value) -> String {
    let text = match command {
        Value::String(text) => excerpt(text, 200),
        value => excerpt(&Json { value, has_nulls: false }, 200),
    };
    match normalized(&text).as_str() {
        "" | "null" | "noop" | "nop" | "typenoop" => NOOP_TEXT.to_string(),
        _ => text,
    }
}

/// Whether a value contains an operation of Maelstrom's store.
pub(super) fn is_operation(value: &Value) -> bool {
    operation(value, 0).is_some()
}

/// The read, write or compare-and-set in an entry, as the script language writes it.
fn operation(value: &Value, depth: usize) -> Option<String> {
    if depth >= 4 {
        return None;
    }
    let object = value.as_object()?;
    let field = |sought: &str| {
        let (_, value) = object.iter().find(|(name, _)| name.eq_ignore_ascii_case(sought))?;
        Some(Word(&word(value)?).to_string())
    };
    let own = || {
        let kind = ["type", "op", "kind"].into_iter().find_map(field)?;
        let key = field("key")?;
        match normalized(&kind).as_str() {
            "read" | "get" => Some(format!("get {key}")),
            "write" | "set" | "put" => Some(format!("set {key} {}", field("value")?)),
            "cas" => Some(format!("cas {key} {} {}", field("from")?, field("to")?)),
            _ => None,
        }
    };
    own().or_else(|| object.values().find_map(|inner| operation(inner, depth + 1)))
}
