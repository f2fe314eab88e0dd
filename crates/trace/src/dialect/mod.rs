//! Recognizes Raft messages in the JSON that a user's program sends. The rules are documented in
//! `docs/reference/raft-messages.md`.
//!
//! Every program has its own dialect. One may send `{"type": "request_vote", "term": 3}` where
//! another sends `{"RequestVote": {"currentTerm": 3}}`, and the checkers need the same
//! `RaftMessage` from both. They trust the result, so a wrong guess could make them report a
//! violation in a correct program. An ambiguous message therefore gets the interpretation that
//! claims the least, or none at all, in which case the app only labels it with its type.
//!
//! Start at `interpreter/`. The names that it looks for are built in (`names.rs`), read from a
//! mapping file (this file), or learned from the messages (`learning/`).
//!
//! To recognize another name for a message or field, add it to the appropriate table in `names.rs`,
//! and document it in `docs/reference/raft-messages.md`.

mod fields;
mod interpreter;
mod learning;
mod names;
mod numbering;
mod text;

use std::collections::BTreeMap;

use kvorum_determinism::sorted::SortedMap;
use kvorum_playground::view::excerpt;
use serde_json::Value;

use self::names::{FIELDS, Field, Meaning, TYPES, builtin_meaning, normalized};

pub use self::interpreter::Interpreter;
pub use self::learning::LearnedNames;

/// The names that a program uses for Raft's messages and their fields. The default dialect has only
/// the built-in names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dialect {
    /// Normalized type names, which add to the built-in ones and take precedence over them.
    types: BTreeMap<String, Meaning>,
    /// Normalized field names, which replace the built-in ones for that field.
    fields: SortedMap<Field, Vec<String>>,
    /// Whether the program numbers its log from 0 or from 1, if that's known.
    first_index: Option<i64>,
}

const EXAMPLE_MAPPING: &str = r#"{"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#;

/// The length limit for a key or a name that's quoted in an error message.
const MAX_QUOTED_CHARS: usize = 40;

impl Dialect {
    /// Parses a mapping file. The error is a clause that the caller can put in a sentence.
    pub fn read(text: &str) -> Result<Self, String> {
        let file: Value = serde_json::from_str(text)
            .map_err(|error| format!("the mapping is not valid JSON: {error}"))?;
        let Value::Object(sections) = file else {
            return Err(format!("the mapping must be an object, such as {EXAMPLE_MAPPING}"));
        };

        let mut dialect = Self::default();
        for (key, value) in &sections {
            match normalized(key).as_str() {
                "types" => dialect.read_types(value)?,
                "fields" => {
                    let valid_keys = FIELDS.map(|(field, key, _)| (key, field));
                    dialect.fields.extend(read_section("fields", value, &valid_keys)?);
                }
                "firstindex" => {
                    let index = value.as_i64().filter(|index| matches!(index, 0 | 1));
                    dialect.first_index = Some(index.ok_or("`first_index` must be 0 or 1")?);
                }
                _ => {
                    let key = excerpt(key, MAX_QUOTED_CHARS);
                    return Err(format!(
                        "the mapping has an unknown key, `{key}`. The valid keys are `types`, \
                         `fields`, and `first_index`"
                    ));
                }
            }
        }
        Ok(dialect)
    }

    /// Reads the `types` section of a mapping file, in which each name may have only one meaning.
    fn read_types(&mut self, types: &Value) -> Result<(), String> {
        for (meaning, names) in read_section("types", types, &TYPES)? {
            for name in names {
                let previous = self.types.insert(name.clone(), meaning);
                if previous.is_some_and(|previous| previous != meaning) {
                    return Err(format!(
                        "`types` assigns `{}` to two different message types",
                        excerpt(&name, MAX_QUOTED_CHARS)
                    ));
                }
            }
        }
        Ok(())
    }

    /// Looks up a message type, first in the program's own names and then in the built-in ones.
    fn meaning(&self, type_name: &str) -> Option<Meaning> {
        let type_name = normalized(type_name);
        self.types.get(&type_name).copied().or_else(|| builtin_meaning(&type_name))
    }

    /// The position of a normalized name among the names for `field`, where 0 is the most reliable.
    fn name_rank(&self, field: Field, name: &str) -> Option<usize> {
        match self.fields.get(&field) {
            Some(own_names) => own_names.iter().position(|own| own == name),
            None => field.builtin_names().iter().position(|builtin| *builtin == name),
        }
    }

    fn is_name_for(&self, field: Field, normalized_name: &str) -> bool {
        self.name_rank(field, normalized_name).is_some()
    }
}

/// Reads a section of a mapping file, such as `{"term": "epoch"}`. Returns what each key stands for
/// in `valid_keys`, along with the program's names for it.
fn read_section<T: Copy>(
    title: &str,
    section: &Value,
    valid_keys: &[(&str, T)],
) -> Result<Vec<(T, Vec<String>)>, String> {
    let Some(section) = section.as_object() else {
        return Err(format!("`{title}` must be an object, as in {EXAMPLE_MAPPING}"));
    };

    let mut rows = Vec::new();
    for (key, value) in section {
        let normalized_key = normalized(key);
        let quoted_key = excerpt(key, MAX_QUOTED_CHARS);
        let found = valid_keys.iter().find(|(valid, _)| normalized(valid) == normalized_key);
        let Some((_, meaning)) = found else {
            let keys: Vec<_> = valid_keys.iter().map(|(valid, _)| *valid).collect();
            return Err(format!(
                "`{title}` has an unknown key, `{quoted_key}`. Each key must be one of {}, and its \
                 value is the name that your program uses",
                keys.join(", ")
            ));
        };
        let Some(names) = read_names(value) else {
            return Err(format!("`{quoted_key}` must be a name or a list of names"));
        };
        rows.push((*meaning, names));
    }
    Ok(rows)
}

/// Reads and normalizes a name or a list of names. Returns `None` if any name is empty or invalid.
fn read_names(value: &Value) -> Option<Vec<String>> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let read_name = |value: &Value| {
        let name = normalized(&fields::scalar_text(value)?);
        if name.is_empty() { None } else { Some(name) }
    };
    values.iter().map(read_name).collect()
}
