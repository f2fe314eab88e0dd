//! Paths to fields in nested values, such as `disk.term` or `log.0.index`.

use std::fmt;
use std::sync::Arc;

use crate::ProgramValue;

/// How many levels deep we look for Raft's fields.
const MAX_DEPTH: usize = 3;

/// How many fields or items of one value we look at. A larger value holds data, such as a store,
/// rather than Raft's fields.
const MAX_CHILDREN: usize = 64;

/// The names that lead to a field. Inside a list, the name is a position, counted from 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Path(Vec<Arc<str>>);

impl Path {
    /// Parses a path whose names are separated by dots.
    pub(super) fn new(text: &str) -> Self {
        Self(text.split('.').map(Arc::from).collect())
    }

    /// Lists the paths of all fields in `data`, breadth first. The items of a list count as fields
    /// only if `data` itself is the list.
    pub(super) fn all_in(data: &ProgramValue) -> Vec<Self> {
        let mut queue = vec![(Self::default(), data)];
        let mut next = 0;
        while let Some((path, value)) = queue.get(next).cloned() {
            let children: Vec<(Arc<str>, &ProgramValue)> = match value {
                ProgramValue::Record(fields) if path.0.len() < MAX_DEPTH => {
                    fields.iter().map(|(name, value)| (Arc::clone(name), value)).collect()
                }
                ProgramValue::List(items) if path.0.is_empty() => items
                    .iter()
                    .enumerate()
                    .map(|(position, item)| (position.to_string().into(), item))
                    .collect(),
                _ => Vec::new(),
            };
            for (name, child) in children.into_iter().take(MAX_CHILDREN) {
                let child_path = Self(path.0.iter().cloned().chain([name]).collect());
                queue.push((child_path, child));
            }
            next += 1;
        }

        // Skip the empty path, which refers to `data` itself.
        queue.into_iter().skip(1).map(|(path, _)| path).collect()
    }

    pub(super) fn join(&self, inner: &Self) -> Self {
        Self([&self.0[..], &inner.0[..]].concat())
    }

    pub(super) fn last_name(&self) -> Option<&str> {
        self.names().next_back()
    }

    pub(super) fn names(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.0.iter().map(|name| &**name)
    }

    /// Returns the value at this path in `data`.
    pub(super) fn get<'v>(&self, data: &'v ProgramValue) -> Option<&'v ProgramValue> {
        self.0.iter().try_fold(data, |data, name| match data {
            ProgramValue::List(items) => items.get(name.parse::<usize>().ok()?),
            record => record.get(name),
        })
    }

    /// Returns the integer at this path. It's signed because many programs use -1 for "no index".
    pub(super) fn integer(&self, data: &ProgramValue) -> Option<i64> {
        let ProgramValue::Number(number) = self.get(data)? else { return None };
        let magnitude = i64::try_from(ProgramValue::Number(number.abs()).as_whole()?).ok()?;
        Some(if *number < 0.0 { -magnitude } else { magnitude })
    }

    /// Reads a term or an index, and adds `offset` to convert it to the paper's numbering. A
    /// negative result becomes 0, which means "none".
    pub(super) fn paper_number(&self, data: &ProgramValue, offset: i64) -> Option<u64> {
        Some(u64::try_from(self.integer(data)? + offset).unwrap_or(0))
    }

    /// Returns a copy of the object `data` that has `value` at this path.
    pub(super) fn with_value(&self, data: &ProgramValue, value: &ProgramValue) -> ProgramValue {
        let (Some((first, rest)), ProgramValue::Record(fields)) = (self.0.split_first(), data)
        else {
            return value.clone();
        };
        let update_field = |(name, old): &(Arc<str>, ProgramValue)| {
            if name == first {
                (Arc::clone(name), Self(rest.to_vec()).with_value(old, value))
            } else {
                (Arc::clone(name), old.clone())
            }
        };
        ProgramValue::Record(fields.iter().map(update_field).collect())
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.join("."))
    }
}
