//! Finds the fields of a message, however they are spelled and nested.

use serde_json::{Map, Value};

use super::Dialect;
use super::names::{FIELDS, Field, plain};

/// The most fields of an object that are read, and the most objects in a message.
const MOST: usize = 32;

/// The largest number that JSON has exactly in every language.
const LARGEST: f64 = 9_007_199_254_740_991.0;

/// An object under a name with one of these words has the term of an entry or of something else, not of the sender.
const NOT_PAYLOADS: [&str; 7] = ["last", "prev", "entr", "log", "snap", "commit", "state"];

type Object = Map<String, Value>;

/// The fields of a message by their plain names.
pub(super) struct Fields<'a> {
    dialect: &'a Dialect,
    /// Those of the payload first, then those of the objects around it.
    all: Vec<(String, &'a Value)>,
    /// What may be its type, from the outside in.
    pub(super) types: Vec<String>,
}

impl<'a> Fields<'a> {
    /// The fields of one object. Those of an object in it have both names: `prev.index` is `previndex`.
    pub(super) fn of_object(object: &'a Object, dialect: &'a Dialect) -> Self {
        let mut all = Vec::new();
        for (name, value) in object.iter().take(MOST) {
            let name = plain(name);
            let inner = value.as_object().into_iter().flatten().take(MOST);
            all.extend(inner.map(|(inner, value)| (name.clone() + &plain(inner), value)));
            all.push((name, value));
        }
        let mut fields = Self { dialect, all, types: Vec::new() };
        fields.types.extend(fields.find(Field::Type, word));
        fields
    }

    /// The fields of a message. Its payload is the outermost object with a term or, without any, with a yes or a no.
    pub(super) fn of_message(body: &'a Object, dialect: &'a Dialect) -> Self {
        let own = Self::of_object(body, dialect);
        if own.term().is_some() {
            return own;
        }
        // Each with the fields of the objects around it.
        let mut found = vec![(body, own)];
        let mut next = 0;
        while let Some((object, outer)) = found.get(next) {
            let inner = object.iter().take(MOST).filter_map(|(name, value)| {
                let (inner, key) = (value.as_object()?, plain(name));
                let is_other = NOT_PAYLOADS.iter().any(|word| key.contains(word));
                let is_payload = !is_other || dialect.meaning(name).is_some();
                is_payload.then(|| (inner, Self::of_object(inner, dialect).inside(outer, name)))
            });
            let inner: Vec<_> = inner.take(MOST - found.len()).collect();
            found.extend(inner);
            next += 1;
        }
        let answers = |it: &Self| it.flag(Field::Granted).or(it.flag(Field::Success)).is_some();
        let with_term = found.iter().position(|(_, it)| it.term().is_some());
        let payload = with_term.or_else(|| found.iter().position(|(_, it)| answers(it)));
        found.swap_remove(payload.unwrap_or(0)).1
    }

    /// Adds the fields of the object that has this one under `name`, which may be the type.
    fn inside(mut self, outer: &Self, name: &str) -> Self {
        self.all.extend(outer.all.iter().cloned());
        self.types.splice(..0, outer.types.iter().cloned().chain([name.to_string()]));
        self
    }

    /// The value under the most certain name of a field that `read` can read.
    pub(super) fn find<T>(&self, field: Field, read: impl Fn(&'a Value) -> Option<T>) -> Option<T> {
        let named = self
            .all
            .iter()
            .filter_map(|(name, value)| Some((self.dialect.rank(field, name)?, read(value)?)));
        named.min_by_key(|(rank, _)| *rank).map(|(_, value)| value)
    }

    pub(super) fn has(&self, field: Field) -> bool {
        self.find(field, Some).is_some()
    }

    pub(super) fn term(&self) -> Option<u64> {
        self.count(Field::Term)
    }

    /// A whole number that is not negative.
    pub(super) fn count(&self, field: Field) -> Option<u64> {
        self.find(field, |value| u64::try_from(whole(value)?).ok())
    }

    /// An index as the program numbers them; -1 for `null` and for what is less.
    pub(super) fn index(&self, field: Field) -> Option<i64> {
        self.find(field, |value| Some(whole(value).or(value.is_null().then_some(-1))?.max(-1)))
    }

    pub(super) fn flag(&self, field: Field) -> Option<bool> {
        let number = |value: &Value| value.as_u64().filter(|it| *it <= 1).map(|it| it == 1);
        self.find(field, |value| value.as_bool().or_else(|| number(value)))
    }

    /// Whether a field names another node than this, as `n3` does.
    pub(super) fn names_other(&self, field: Field, node: u32) -> bool {
        let named =
            self.find(field, |value| value.as_str()?.strip_prefix('n')?.parse::<u32>().ok());
        named.is_some_and(|named| named != node)
    }

    /// Whether a flag or a text says that the message belongs to a pre-vote.
    pub(super) fn is_pre_vote(&self) -> bool {
        let says = |value: &Value| value.as_str().map(plain);
        let mut texts = self.all.iter().filter_map(|(_, value)| says(value));
        self.flag(Field::PreVote) == Some(true)
            || texts.any(|text| self.dialect.rank(Field::PreVote, &text).is_some())
    }

    /// Whether a field of unknown meaning has this value. It may change what the message means.
    pub(super) fn has_unknown_flag(&self, flag: bool) -> bool {
        let is_known =
            |name: &str| FIELDS.iter().any(|row| self.dialect.rank(row.0, name).is_some());
        // A field of a nested payload is listed under two names.
        let names = |value| self.all.iter().filter(move |(_, it)| std::ptr::eq(*it, value));
        let mut flags = self.all.iter().filter(|(_, value)| value.as_bool() == Some(flag));
        flags.any(|(_, value)| !names(*value).any(|(name, _)| is_known(name)))
    }
}

/// A whole number, also if it is written as `3.0` or `"3"`.
pub(super) fn whole(value: &Value) -> Option<i64> {
    let number = value.as_f64().or_else(|| value.as_str()?.parse().ok())?;
    (number.abs() <= LARGEST && number.fract() == 0.0).then_some(number as i64)
}

/// A text, or a number as a text.
pub(super) fn word(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.chars().take(200).collect()),
        Value::Number(number) => {
            Some(whole(value).map_or_else(|| number.to_string(), |it| it.to_string()))
        }
        _ => None,
    }
}
