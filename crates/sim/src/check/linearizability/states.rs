//! The states that a key of the store could be in, and how one follows from another.

use kvorum_raft::store::{Command, Value};

use super::order::{Place, Trail};
use crate::cluster::RequestId;

/// An operation on a single key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum KeyOperation {
    Read,
    Set(Value),
    Delete,
    Cas { old: Value, new: Value },
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    Wrote,
    Deleted,
    FoundNothing,
    Found(Option<Value>),
    /// Only in answers: it found a value that the answer does not name.
    FoundAny,
    /// Only in answers: it never takes effect.
    Never,
}

impl Effect {
    /// Whether an operation with this result can have given the answer.
    pub(super) fn explains(&self, answer: &Self) -> bool {
        self == answer || matches!((self, answer), (Self::Found(_), Self::FoundAny))
    }
}

/// A possible state of a key: its value, and the pending operations that have taken effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct State {
    /// The pending operations that have taken effect, with their results. The first field, because it compares faster.
    done: Vec<(RequestId, Effect)>,
    pub(super) value: Option<Value>,
}

/// One path to a state.
#[derive(Clone, Debug, Default)]
pub(super) struct StatePath<T> {
    /// The abandoned writes that took effect on this path, sorted by id. Their results don't matter.
    spent: Vec<RequestId>,
    /// The number of operations that had begun when the latest set took effect.
    begun_at_set: u64,
    pub(super) trail: T,
}

/// A set of states with the paths to them, sorted by state. Usually there are one or two.
///
/// An abandoned write need never take effect. So a path is redundant if another path to the same state has spent only a
/// subset of its abandoned writes, and has a set no earlier. It is dropped. Otherwise each abandoned write would double the number of states.
#[derive(Clone, Debug)]
pub(super) struct States<T>(Vec<(State, StatePath<T>)>);

impl KeyOperation {
    pub(super) fn of(command: &Command) -> Self {
        match command {
            Command::Set { value, .. } => Self::Set(value.clone()),
            Command::Delete { .. } => Self::Delete,
            Command::Cas { old, new, .. } => Self::Cas { old: old.clone(), new: new.clone() },
        }
    }

    pub(super) fn is_set(&self) -> bool {
        matches!(self, Self::Set(_))
    }

    /// Whether the resulting value is independent of the previous one.
    pub(super) fn overwrites(&self) -> bool {
        matches!(self, Self::Set(_) | Self::Delete)
    }

    /// The value that it leaves if it changes anything.
    pub(super) fn leaves(&self) -> Option<Value> {
        match self {
            Self::Set(value) | Self::Cas { new: value, .. } => Some(value.clone()),
            Self::Read | Self::Delete => None,
        }
    }
}

impl State {
    /// Lets the operation take effect: returns the value after it, and its result.
    pub(super) fn after(&self, operation: &KeyOperation) -> (Option<Value>, Effect) {
        let value = &self.value;
        match operation {
            KeyOperation::Set(new) => (Some(new.clone()), Effect::Wrote),
            KeyOperation::Delete if value.is_some() => (None, Effect::Deleted),
            KeyOperation::Delete => (None, Effect::FoundNothing),
            KeyOperation::Cas { old, new } if value.as_ref() == Some(old) => {
                (Some(new.clone()), Effect::Wrote)
            }
            KeyOperation::Read | KeyOperation::Cas { .. } => {
                (value.clone(), Effect::Found(value.clone()))
            }
        }
    }

    /// The same operations done, with another value.
    pub(super) fn with_value(&self, value: Option<Value>) -> Self {
        Self { value, done: self.done.clone() }
    }

    pub(super) fn has_done(&self, id: RequestId) -> bool {
        self.done.binary_search_by_key(&id, |(done, _)| *done).is_ok()
    }

    /// Notes the result of an operation whose answer is still to come.
    pub(super) fn note(&mut self, id: RequestId, effect: Effect) {
        let at = self.done.partition_point(|(done, _)| *done < id);
        self.done.insert(at, (id, effect));
    }

    /// Forgets an operation; returns its result if it has taken effect.
    pub(super) fn forget(&mut self, id: RequestId) -> Option<Effect> {
        let at = self.done.binary_search_by_key(&id, |(done, _)| *done).ok()?;
        Some(self.done.remove(at).1)
    }
}

impl<T: Trail> StatePath<T> {
    /// The path extended by an operation, at a time when so many have begun.
    pub(super) fn then(&self, id: RequestId, operation: &KeyOperation, begun: u64) -> Self {
        let (begun_at_set, place) = match operation.is_set() {
            true => (begun, Place::Set),
            false => (self.begun_at_set, Place::Last),
        };
        Self { spent: self.spent.clone(), begun_at_set, trail: self.trail.then(id, place) }
    }

    /// Whether a set has taken effect since the operation of this rank began.
    pub(super) fn has_set_since(&self, rank: u64) -> bool {
        rank < self.begun_at_set
    }

    /// The path with another set just before its latest one.
    pub(super) fn with_overwritten(&self, id: RequestId) -> Self {
        Self { trail: self.trail.then(id, Place::BeforeLatestSet), ..self.clone() }
    }

    /// Records that an abandoned write has taken effect.
    pub(super) fn spend(&mut self, id: RequestId) {
        let at = self.spent.partition_point(|other| *other < id);
        self.spent.insert(at, id);
    }

    pub(super) fn has_spent(&self, id: RequestId) -> bool {
        self.spent.binary_search(&id).is_ok()
    }

    /// Whether this path allows all that the other does.
    fn covers(&self, other: &Self) -> bool {
        self.begun_at_set >= other.begun_at_set
            && self.spent.len() <= other.spent.len()
            && self.spent.iter().all(|id| other.has_spent(*id))
    }
}

impl<T> Default for States<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl States<()> {
    /// The same states, to record from here on how others are reached.
    pub(super) fn with_trail<T: Trail>(&self) -> States<T> {
        let anew = |path: &StatePath<()>| StatePath {
            spent: path.spent.clone(),
            begun_at_set: path.begun_at_set,
            trail: T::default(),
        };
        States(self.0.iter().map(|(state, path)| (state.clone(), anew(path))).collect())
    }
}

impl<T: Trail> States<T> {
    /// A store that holds nothing yet.
    pub(super) fn of_an_empty_store() -> Self {
        Self(vec![(State::default(), StatePath::default())])
    }

    /// Adds a path to a state. Returns `false` if another path makes it redundant.
    pub(super) fn add(&mut self, state: State, path: StatePath<T>) -> bool {
        let place = match self.0.binary_search_by(|(other, _)| other.cmp(&state)) {
            Ok(place) => place,
            Err(place) => {
                self.0.insert(place, (state, path));
                return true;
            }
        };
        let is_same = |(other, _): &&(State, StatePath<T>)| *other == state;
        let first = place - self.0[..place].iter().rev().take_while(is_same).count();
        let mut end = place + self.0[place..].iter().take_while(is_same).count();
        if self.0[first..end].iter().any(|(_, other)| other.covers(&path)) {
            return false;
        }
        let superfluous = |(_, other): &mut (State, StatePath<T>)| path.covers(other);
        end -= self.0.extract_if(first..end, superfluous).count();
        self.0.insert(end, (state, path));
        true
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(State, StatePath<T>)> {
        self.0.iter()
    }

    /// The number of paths to all states.
    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// The client of an operation gave up: its result is of no interest any more.
    pub(super) fn give_up(&mut self, id: RequestId, is_write: bool) {
        for (mut state, mut path) in std::mem::take(self).0 {
            if state.forget(id).is_some() && is_write {
                path.spend(id);
            }
            self.add(state, path);
        }
    }

    /// Removes and returns the abandoned writes that have taken effect on every path.
    pub(super) fn take_certain(&mut self) -> Vec<RequestId> {
        let mut certain = self.0.first().map_or_else(Vec::new, |(_, path)| path.spent.clone());
        certain.retain(|id| self.0.iter().all(|(_, path)| path.has_spent(*id)));
        if !certain.is_empty() {
            for (_, path) in &mut self.0 {
                path.spent.retain(|id| !certain.contains(id));
            }
        }
        certain
    }

    /// The trail of the state in which the fewest pending or abandoned operations have taken effect.
    pub(super) fn shortest(&self) -> Option<&T> {
        let shortest =
            self.0.iter().min_by_key(|(state, path)| state.done.len() + path.spent.len());
        shortest.map(|(_, path)| &path.trail)
    }
}
