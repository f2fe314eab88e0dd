//! Understands the JSON messages of any program where they look like Raft;
//! `docs/reference/raft-messages.md` has the rules.
//!
//! The judges trust this interpretation, and a correct program must never be accused. So an
//! ambiguous message gets the interpretation that claims less, or none: it is then only drawn with
//! its type.
//!
//! `names.rs` has the usual names, this file those of a mapping file, and `learning` finds a
//! program's own. `fields.rs` finds the fields in a message, `numbering.rs` learns how the program
//! numbers its log, and `text.rs` writes messages and entries for people.

mod fields;
mod interpreter;
mod learning;
mod names;
mod numbering;
mod text;

use std::collections::BTreeMap;

use kvorum_playground::view::excerpt;
use serde_json::Value;

use self::names::{FIELDS, Field, Meaning, TYPES, normalized, usual_meaning};

pub use self::interpreter::Interpreter;
pub use self::learning::LearnedNames;

/// The names that a program uses for the messages of Raft and their fields. The default has the
/// usual names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dialect {
    types: BTreeMap<String, Meaning>,
    /// These names replace the usual ones of a field.
    fields: BTreeMap<Field, Vec<String>>,
    /// The index of the first entry of a log, 0 or 1.
    first_index: Option<i64>,
}

const EXAMPLE: &str = r#"{"types": {"RequestVote": "elect"}, "fields": {"term": "epoch"}}"#;

impl Dialect {
    /// Reads a mapping file. The error is a clause for use in a sentence.
    pub fn read(text: &str) -> Result<Self, String> {
        let file: Value = serde_json::from_str(text.trim_start_matches('\u{feff}'))
            .map_err(|error| format!("the mapping is not valid JSON: {error}"))?;
        let Value::Object(parts) = file else {
            return Err(format!("the mapping must be an object, such as {EXAMPLE}"));
        };
        let mut dialect = Self::default();
        for (part, value) in &parts {
            match normalized(part).as_str() {
                "types" => dialect.read_types(value)?,
                "fields" => {
                    let known = FIELDS.map(|(field, name, _)| (name, field));
                    dialect.fields.extend(section("fields", value, &known)?);
                }
                "firstindex" => {
                    let index = value.as_i64().filter(|index| matches!(index, 0 | 1));
                    dialect.first_index = Some(index.ok_or("`first_index` must be 0 or 1")?);
                }
                _ => {
                    let part = excerpt(part, 40);
                    return Err(format!(
                        "the mapping has an unknown key, `{part}`. The valid keys are `types`, \
                         `fields`, and `first_index`"
                    ));
                }
            }
        }
        Ok(dialect)
    }

    fn read_types(&mut self, types: &Value) -> Result<(), String> {
        for (meaning, names) in section("types", types, &TYPES)? {
            for name in names {
                if self.types.insert(name.clone(), meaning).is_some_and(|other| other != meaning) {
                    return Err(format!(
                        "`types` assigns `{}` to two different message types",
                        excerpt(&name, 40)
                    ));
                }
            }
        }
        Ok(())
    }

    /// The meaning of a message type.
    fn meaning(&self, name: &str) -> Option<Meaning> {
        let name = normalized(name);
        self.types.get(&name).copied().or_else(|| usual_meaning(&name))
    }

    /// The position of a normalized name among a field's names. The first is the most certain.
    fn rank(&self, field: Field, name: &str) -> Option<usize> {
        match self.fields.get(&field) {
            Some(names) => names.iter().position(|known| known == name),
            None => field.usual_names().iter().position(|usual| *usual == name),
        }
    }
}

/// Reads an object whose keys are in `known`, and whose values are the program's names for them.
fn section<T: Copy>(
    title: &str,
    section: &Value,
    known: &[(&str, T)],
) -> Result<Vec<(T, Vec<String>)>, String> {
    let rows = section
        .as_object()
        .ok_or_else(|| format!("`{title}` must be an object, as in {EXAMPLE}"))?;
    let row = |(key, value): (&String, &Value)| {
        let (sought, key) = (normalized(key), excerpt(key, 40));
        let Some((_, meant)) = known.iter().find(|(name, _)| normalized(name) == sought) else {
            let names: Vec<_> = known.iter().map(|(name, _)| *name).collect();
            return Err(format!(
                "`{title}` has an unknown key, `{key}`. Each key must be one of {}, and its value \
                 is the name that your program uses",
                names.join(", ")
            ));
        };
        let list = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        let name = |value| Some(normalized(&fields::word(value)?)).filter(|name| !name.is_empty());
        let names = list.iter().map(name).collect::<Option<Vec<_>>>();
        let names = names.ok_or_else(|| format!("`{key}` must be a name or a list of names"))?;
        Ok((*meant, names))
    };
    rows.iter().map(row).collect()
}
