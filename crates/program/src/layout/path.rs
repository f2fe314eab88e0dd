//! The place of a field in nested data.

use std::fmt;
use std::sync::Arc;

use crate::ProgramValue;

/// How deep Raft's fields are looked for.
const MAX_DEPTH: usize = 3;

/// An object or list with more parts than this holds data, such as a store, and none of Raft's
/// fields.
const MAX_PARTS: usize = 64;

/// The names that lead to a field. In a list, a name is a position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Path(Vec<Arc<str>>);

impl Path {
    /// Parses names with dots between them.
    pub(super) fn new(text: &str) -> Self {
        Self(text.split('.').map(Arc::from).collect())
    }

    /// The paths of all fields of `data`, outer ones first. Of lists, only `data` itself has
    /// fields.
    pub(super) fn all_in(data: &ProgramValue) -> Vec<Self> {
        let mut all = vec![(Self::default(), data)];
        let mut next = 0;
        while let Some((path, value)) = all.get(next).cloned() {
            let parts: Vec<(Arc<str>, &ProgramValue)> = match value {
                ProgramValue::Record(fields) if path.0.len() < MAX_DEPTH => {
                    fields.iter().map(|(name, value)| (Arc::clone(name), value)).collect()
                }
                ProgramValue::List(items) if next == 0 => items
                    .iter()
                    .enumerate()
                    .map(|(at, item)| (at.to_string().into(), item))
                    .collect(),
                _ => Vec::new(),
            };
            for (name, value) in parts.into_iter().take(MAX_PARTS) {
                all.push((Self(path.0.iter().cloned().chain([name]).collect()), value));
            }
            next += 1;
        }
        all.into_iter().skip(1).map(|(path, _)| path).collect()
    }

    /// The path of a field inside this one.
    pub(super) fn joined(&self, inner: &Self) -> Self {
        Self([&self.0[..], &inner.0[..]].concat())
    }

    pub(super) fn names(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.0.iter().map(|name| &**name)
    }

    pub(super) fn get<'v>(&self, data: &'v ProgramValue) -> Option<&'v ProgramValue> {
        self.0.iter().try_fold(data, |data, name| match data {
            ProgramValue::List(items) => items.get(name.parse::<usize>().ok()?),
            record => record.get(name),
        })
    }

    /// The field's value, if it is an integer. Many programs write -1 for no index.
    pub(super) fn integer(&self, data: &ProgramValue) -> Option<i64> {
        let ProgramValue::Number(number) = self.get(data)? else { return None };
        let size = i64::try_from(ProgramValue::Number(number.abs()).as_whole()?).ok()?;
        Some(if *number < 0.0 { -size } else { size })
    }

    /// A term or an index as the paper counts it, which takes adding `offset`. 0 means none.
    pub(super) fn count(&self, data: &ProgramValue, offset: i64) -> Option<u64> {
        Some(u64::try_from(self.integer(data)? + offset).unwrap_or(0))
    }

    /// A copy of an object in which this field has another value.
    pub(super) fn replaced(&self, data: &ProgramValue, value: &ProgramValue) -> ProgramValue {
        let (Some((first, rest)), ProgramValue::Record(fields)) = (self.0.split_first(), data)
        else {
            return value.clone();
        };
        let field = |(name, old): &(Arc<str>, ProgramValue)| {
            if name == first {
                (Arc::clone(name), Self(rest.to_vec()).replaced(old, value))
            } else {
                (Arc::clone(name), old.clone())
            }
        };
        ProgramValue::Record(fields.iter().map(field).collect())
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("."))
    }
}
