//! Linearizability of the clients' history: whether a single store that executes one operation at a
//! time could have given it.
//!
//! Every operation takes effect at some instant between its invocation and its end (Herlihy and
//! Wing, 1990). The judge follows the history event by event and keeps, for each key separately,
//! all states that the store could be in: its value, and which of the pending operations have taken
//! effect. When an operation ends, only those states are kept in which it has taken effect with the
//! given answer (Lowe's "just-in-time linearization", 2017). If no state is left, the history is
//! not linearizable.
//!
//! A write whose client gave up may take effect at any later time, or never. Too many operations at once
//! would need too many states; then the key is left undecided rather than judged wrongly. Reads with weaker
//! consistency are ignored.
//!
//! A set that another one overwrites unobserved gets no state of its own, since each pending set would double their number.
//! Instead, a set that ends may have taken effect just before the latest one, if it had begun by then.
//!
//! To get an order, each state records how it was reached ([`order`]). To find out why there is
//! none, operations are removed as long as there still is none ([`conflict`]).

mod conflict;
mod order;
mod states;

use kvorum_determinism::sorted::{SortedMap, SortedSet};
use kvorum_raft::store::{Key, Outcome, Value};

use crate::cluster::{Answer, Operation, RequestId};
use order::Trail;
use states::{Effect, KeyOperation, State, StatePath, States};

pub use conflict::conflict;
pub use order::Linearization;

/// The maximum number of states of a key before it is left undecided.
const MAX_STATES: usize = 2_000;

/// The judge's state. `T` records how each state of a key was reached, if that is wanted.
#[derive(Clone, Debug, Default)]
pub struct Linearizability<T = ()> {
    keys: SortedMap<Key, History<T>>,
    key_of: SortedMap<RequestId, Key>,
    undecided: u64,
    answers: u64,
}

/// The state of the judge for one key.
#[derive(Clone, Debug)]
struct History<T> {
    /// Operations that may still take effect: pending ones, and writes whose clients gave up.
    under_way: SortedMap<RequestId, PendingOperation>,
    /// The number of operations that have begun.
    begun: u64,
    /// The writes in `under_way` whose clients gave up.
    abandoned: SortedSet<RequestId>,
    /// Values that may appear at any time, from writes that were removed from the history.
    loose: SortedSet<Option<Value>>,
    /// The states that the key could be in; none once there were too many, and the key is no longer judged.
    states: Option<States<T>>,
}

#[derive(Clone, Debug)]
struct PendingOperation {
    operation: KeyOperation,
    /// The number of operations on its key that began before it.
    rank: u64,
}

/// The operation that has just taken effect in a state.
#[derive(Clone, Copy)]
struct LatestOperation {
    is_set: bool,
    is_abandoned: bool,
}

impl LatestOperation {
    const NONE: Self = Self { is_set: false, is_abandoned: false };

    /// Whether `next` would undo it unobserved, so that the state can be reached without it.
    fn is_hidden_by(self, next: Self, operation: &KeyOperation) -> bool {
        self.is_set && next.is_set
            || self.is_abandoned && next.is_abandoned && operation.overwrites()
    }
}

impl<T: Trail> Linearizability<T> {
    /// A client has invoked an operation.
    pub fn began(&mut self, id: RequestId, operation: &Operation) {
        let Some(key) = operation.ordered_key() else { return };
        let step = match operation {
            Operation::Write(command) => KeyOperation::of(command),
            Operation::Read { .. } | Operation::Change(_) => KeyOperation::Read,
        };
        let history = self.keys.or_default(key.clone());
        if history.states.is_some() {
            history.under_way.insert(id, PendingOperation { operation: step, rank: history.begun });
            history.begun += 1;
            self.key_of.insert(id, key.clone());
        }
    }

    /// Records that an operation was answered or given up.
    ///
    /// Fails with the key if its history is no longer linearizable. The judge then continues as if this client had
    /// given up.
    pub fn ended(&mut self, id: RequestId, answer: &Answer) -> Result<(), Key> {
        let Some(key) = self.key_of.remove(&id) else { return Ok(()) };
        let Some(history) = self.keys.get_mut(&key) else { return Ok(()) };
        let sound = match effect(answer) {
            None => {
                history.give_up(id);
                true
            }
            Some(effect) => {
                self.answers += u64::from(effect != Effect::Never);
                history.end(id, &effect)
            }
        };
        if history.states.is_none() {
            self.undecided += 1;
            self.key_of.retain(|_, of| *of != key);
        }
        if sound { Ok(()) } else { Err(key) }
    }

    /// The number of answers that were checked. Errors don't count, since they say nothing about a value.
    pub fn answers(&self) -> u64 {
        self.answers
    }

    /// The number of keys that were left undecided.
    pub fn undecided(&self) -> u64 {
        self.undecided
    }
}

impl<T: Trail> Default for History<T> {
    fn default() -> Self {
        Self {
            under_way: SortedMap::new(),
            begun: 0,
            abandoned: SortedSet::new(),
            loose: SortedSet::new(),
            states: Some(States::of_an_empty_store()),
        }
    }
}

impl<T: Trail> History<T> {
    /// Ends an operation with a result: keeps the states that allow it. Returns `false` if there
    /// are none; then it is as if the client had given up.
    fn end(&mut self, id: RequestId, effect: &Effect) -> bool {
        let Some(states) = &self.states else { return true };
        let mut allowing = self.allowing(states, id, effect);
        if let Some(allowing) = &mut allowing {
            if allowing.len() == 0 {
                self.give_up(id);
                return false;
            }
            for certain in allowing.take_certain() {
                self.abandoned.remove(&certain);
                self.under_way.remove(&certain);
            }
        } else {
            self.abandoned.clear();
            self.under_way.clear();
        }
        self.under_way.remove(&id);
        self.states = allowing;
        true
    }

    /// The client of an operation gave up: a write may still take effect, a read changes nothing.
    fn give_up(&mut self, id: RequestId) {
        let Some(states) = &mut self.states else { return };
        let is_write = self.under_way.get(&id).is_some_and(|it| it.operation != KeyOperation::Read);
        if is_write {
            self.abandoned.insert(id);
        } else {
            self.under_way.remove(&id);
        }
        states.give_up(id, is_write);
    }

    /// The states after an operation has taken effect with this result, whatever pending operations took
    /// effect before it, in any order; `None` if there are too many.
    fn allowing(&self, states: &States<T>, id: RequestId, effect: &Effect) -> Option<States<T>> {
        let ending = self.under_way.get(&id)?;
        let ends_a_set = ending.operation.is_set();
        let mut allowing = States::default();
        // Without concurrent operations, or among sets alone, there are no intermediate states.
        let is_direct = self.under_way.len() == 1 && self.loose.is_empty()
            || self.under_way.iter().all(|(_, it)| it.operation.is_set());
        let mut reached = if is_direct { States::default() } else { states.clone() };
        let start =
            states.iter().map(|(state, path)| (state.clone(), path.clone(), LatestOperation::NONE));
        let mut fresh: Vec<_> = start.collect();
        if ends_a_set && *effect == Effect::Wrote {
            for (state, path) in states.iter() {
                if !state.has_done(id) && path.has_set_since(ending.rank) {
                    allowing.add(state.clone(), path.with_overwritten(id));
                }
            }
        }
        while let Some((mut state, path, latest)) = fresh.pop() {
            if let Some(result) = state.forget(id) {
                if result.explains(effect) {
                    allowing.add(state, path);
                }
                continue;
            }
            if *effect == Effect::Never {
                allowing.add(state, path);
                continue;
            }
            if !is_direct {
                self.for_each_successor(&state, &path, latest, id, |next, path, latest| {
                    if reached.add(next.clone(), path.clone()) {
                        fresh.push((next, path, latest));
                    }
                });
            }
            if reached.len() + allowing.len() > MAX_STATES {
                return None;
            }
            let (value, result) = state.after(&ending.operation);
            if result.explains(effect) && !(ends_a_set && latest.is_set) {
                state.value = value;
                allowing.add(state, path.then(id, &ending.operation, self.begun));
            }
        }
        Some(allowing)
    }

    /// Calls `visit` with each state that follows if one operation other than `ending` takes effect.
    fn for_each_successor(
        &self,
        state: &State,
        path: &StatePath<T>,
        latest: LatestOperation,
        ending: RequestId,
        mut visit: impl FnMut(State, StatePath<T>, LatestOperation),
    ) {
        for (&id, PendingOperation { operation, .. }) in &self.under_way {
            let is_abandoned = self.abandoned.contains(&id);
            let this = LatestOperation { is_set: operation.is_set(), is_abandoned };
            let is_done = state.has_done(id) || path.has_spent(id);
            if id == ending || is_done || latest.is_hidden_by(this, operation) {
                continue;
            }
            let (value, result) = state.after(operation);
            let (mut next, mut path) =
                (state.with_value(value), path.then(id, operation, self.begun));
            if is_abandoned {
                path.spend(id);
            } else {
                next.note(id, result);
            }
            visit(next, path, this);
        }
        for value in self.loose.iter() {
            visit(state.with_value(value.clone()), path.clone(), LatestOperation::NONE);
        }
    }
}

/// The result that an answer reports; `None` if it reports nothing about the store.
fn effect(answer: &Answer) -> Option<Effect> {
    match answer {
        Answer::Outcome(Outcome::Written) => Some(Effect::Wrote),
        Answer::Outcome(Outcome::Deleted) => Some(Effect::Deleted),
        Answer::Outcome(Outcome::NotFound) => Some(Effect::FoundNothing),
        Answer::Outcome(Outcome::Mismatch(found)) | Answer::Value(found) => {
            Some(Effect::Found(found.clone()))
        }
        Answer::Differed => Some(Effect::FoundAny),
        Answer::Failed(_) => Some(Effect::Never),
        Answer::Outcome(Outcome::Forgotten | Outcome::Expired(_))
        | Answer::Changed
        | Answer::Ended { .. }
        | Answer::Refused(_)
        | Answer::Unknown
        | Answer::Unread => None,
    }
}

#[cfg(test)]
mod tests;
