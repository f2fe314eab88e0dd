//! The difference between two versions of plain data. A step changes little of a large memory, so its patch is small.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Plain;

/// How to make new data from old data. The result shares the unchanged parts with the old data.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Patch {
    Same,
    New(Plain),
    /// A list or a set keeps this many of its first items, and gets these after them.
    Items(usize, Vec<Plain>),
    /// The same for a map.
    Entries(usize, Vec<(Plain, Plain)>),
    /// An object's fields in their new order.
    Fields(Vec<Field>),
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Field {
    /// The old field at this index, patched.
    Old(usize, Patch),
    New(Arc<str>, Plain),
}

/// Fields are looked for by name only in objects up to this size, which keeps the work linear.
const SMALL_OBJECT: usize = 64;

impl Patch {
    pub(super) fn between(old: &Plain, new: &Plain) -> Self {
        match (old, new) {
            _ if old == new => Self::Same,
            (Plain::List(old), Plain::List(new)) | (Plain::Set(old), Plain::Set(new)) => {
                let kept = common(old, new);
                Self::Items(kept, new[kept..].to_vec())
            }
            (Plain::Map(old), Plain::Map(new)) => {
                let kept = common(old, new);
                Self::Entries(kept, new[kept..].to_vec())
            }
            (Plain::Record(old), Plain::Record(new)) => {
                let field = |(place, (name, value)): (usize, &(Arc<str>, Plain))| {
                    let mut places = [place].into_iter().chain(0..old.len().min(SMALL_OBJECT));
                    match places.find(|at| old.get(*at).is_some_and(|(own, _)| own == name)) {
                        Some(at) => Field::Old(at, Self::between(&old[at].1, value)),
                        None => Field::New(Arc::clone(name), value.clone()),
                    }
                };
                Self::Fields(new.iter().enumerate().map(field).collect())
            }
            _ => Self::New(new.clone()),
        }
    }

    /// The new data; `None` if the patch was made for other old data.
    pub(super) fn apply(self, old: &Plain) -> Option<Plain> {
        Some(match (self, old) {
            (Self::Same, _) => old.clone(),
            (Self::New(new), _) => new,
            (Self::Items(kept, rest), Plain::List(old)) => Plain::List(joined(old, kept, rest)?),
            (Self::Items(kept, rest), Plain::Set(old)) => Plain::Set(joined(old, kept, rest)?),
            (Self::Entries(kept, rest), Plain::Map(old)) => Plain::Map(joined(old, kept, rest)?),
            (Self::Fields(fields), Plain::Record(old)) => {
                let field = |field| match field {
                    Field::Old(place, patch) => {
                        let (name, value): &(Arc<str>, Plain) = old.get(place)?;
                        Some((Arc::clone(name), patch.apply(value)?))
                    }
                    Field::New(name, value) => Some((name, value)),
                };
                Plain::Record(fields.into_iter().map(field).collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }
}

/// The length of the common prefix.
fn common<T: PartialEq>(old: &[T], new: &[T]) -> usize {
    old.iter().zip(new).take_while(|(old, new)| old == new).count()
}

fn joined<T: Clone>(old: &[T], kept: usize, rest: Vec<T>) -> Option<Arc<[T]>> {
    Some(old.get(..kept)?.iter().cloned().chain(rest).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_data_becomes_any_other() {
        let (a, b) = (Plain::text("a"), Plain::Number(f64::NAN));
        let mut all = vec![Plain::Null, a.clone()];
        for items in [vec![], vec![a.clone()], vec![a.clone(), b.clone()], vec![b, a]] {
            let list = Plain::List(items.clone().into());
            all.push(Plain::Map(items.iter().map(|key| (key.clone(), list.clone())).collect()));
            all.push(Plain::record([("log", list.clone()), ("term", Plain::Null)]));
            all.push(Plain::record([("vote", Plain::Null), ("log", list.clone())]));
            all.extend([list, Plain::Set(items.into())]);
        }
        for old in &all {
            for new in &all {
                assert_eq!(Patch::between(old, new).apply(old).as_ref(), Some(new), "from {old}");
            }
        }
    }

    #[test]
    fn one_more_entry_in_a_long_log_is_a_small_patch() {
        let memory = |entries: u32| {
            let log = (0..entries).map(|index| Plain::Number(index.into())).collect();
            Plain::record([("log", Plain::List(log))])
        };
        let patch = Patch::between(&memory(1_000), &memory(1_001));
        assert!(postcard::to_allocvec(&patch).unwrap().len() < 20);
    }
}
