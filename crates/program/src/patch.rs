//! The difference between two versions of plain data. A step changes little of a large memory, so
//! its patch is small.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::ProgramValue;

/// How to make new data from old data. The result shares the unchanged parts with the old data.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Patch {
    Same,
    New(ProgramValue),
    /// A list or a set keeps this many of its first items, and gets these after them.
    Items(usize, Vec<ProgramValue>),
    /// The same for a map.
    Entries(usize, Vec<(ProgramValue, ProgramValue)>),
    /// An object's fields in their new order.
    Fields(Vec<Field>),
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Field {
    /// The old field at this index, patched.
    Old(usize, Patch),
    New(Arc<str>, ProgramValue),
}

/// Fields are looked for by name only in objects up to this size, which keeps the work linear.
const SMALL_OBJECT: usize = 64;

impl Patch {
    pub(super) fn between(old: &ProgramValue, new: &ProgramValue) -> Self {
        match (old, new) {
            _ if old == new => Self::Same,
            (ProgramValue::List(old), ProgramValue::List(new))
            | (ProgramValue::Set(old), ProgramValue::Set(new)) => {
                let kept = common(old, new);
                Self::Items(kept, new[kept..].to_vec())
            }
            (ProgramValue::Map(old), ProgramValue::Map(new)) => {
                let kept = common(old, new);
                Self::Entries(kept, new[kept..].to_vec())
            }
            (ProgramValue::Record(old), ProgramValue::Record(new)) => {
                let field = |(place, (name, value)): (usize, &(Arc<str>, ProgramValue))| {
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
    pub(super) fn apply(self, old: &ProgramValue) -> Option<ProgramValue> {
        Some(match (self, old) {
            (Self::Same, _) => old.clone(),
            (Self::New(new), _) => new,
            (Self::Items(kept, rest), ProgramValue::List(old)) => {
                ProgramValue::List(joined(old, kept, rest)?)
            }
            (Self::Items(kept, rest), ProgramValue::Set(old)) => {
                ProgramValue::Set(joined(old, kept, rest)?)
            }
            (Self::Entries(kept, rest), ProgramValue::Map(old)) => {
                ProgramValue::Map(joined(old, kept, rest)?)
            }
            (Self::Fields(fields), ProgramValue::Record(old)) => {
                let field = |field| match field {
                    Field::Old(place, patch) => {
                        let (name, value): &(Arc<str>, ProgramValue) = old.get(place)?;
                        Some((Arc::clone(name), patch.apply(value)?))
                    }
                    Field::New(name, value) => Some((name, value)),
                };
                ProgramValue::Record(fields.into_iter().map(field).collect::<Option<_>>()?)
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
        let (a, b) = (ProgramValue::text("a"), ProgramValue::Number(f64::NAN));
        let mut all = vec![ProgramValue::Null, a.clone()];
        for items in [vec![], vec![a.clone()], vec![a.clone(), b.clone()], vec![b, a]] {
            let list = ProgramValue::List(items.clone().into());
            all.push(ProgramValue::Map(
                items.iter().map(|key| (key.clone(), list.clone())).collect(),
            ));
            all.push(ProgramValue::record([("log", list.clone()), ("term", ProgramValue::Null)]));
            all.push(ProgramValue::record([("vote", ProgramValue::Null), ("log", list.clone())]));
            all.extend([list, ProgramValue::Set(items.into())]);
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
            let log = (0..entries).map(|index| ProgramValue::Number(index.into())).collect();
            ProgramValue::record([("log", ProgramValue::List(log))])
        };
        let patch = Patch::between(&memory(1_000), &memory(1_001));
        assert!(postcard::to_allocvec(&patch).unwrap().len() < 20);
    }
}
