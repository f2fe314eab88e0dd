//! An operation and its answer, reduced to what they say about the value of a key.

use kvorum_raft::store::{Command, Outcome, Value};

use crate::cluster::{Answer, Operation, RequestId};

/// The value of a key; `None` if the store has no such key.
pub(super) type Content = Option<Value>;

/// The end of a call that may take effect at any later time, or never.
pub(super) const OPEN: u64 = u64::MAX;

/// An operation on a single key.
#[derive(Clone, Debug)]
pub(super) enum KeyOperation {
    Read,
    Set(Value),
    Delete,
    Cas { old: Value, new: Value },
}

/// The result that an answer reports.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Wrote,
    Deleted,
    FoundNothing,
    Found(Content),
    /// It found a value that the answer does not name.
    FoundAny,
    /// It never takes effect.
    Never,
}

/// The value that a key must have for a call to take effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Condition<V> {
    Any,
    Is(V),
    IsNot(V),
}

/// An operation as a step of the store. Its times count the events of its key.
#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) id: RequestId,
    pub(super) began: u64,
    pub(super) ended: u64,
    pub(super) needs: Condition<Content>,
    pub(super) writes: Option<Content>,
    /// Whether it may take effect any number of times, like the writes that a conflict leaves out.
    pub(super) repeats: bool,
}

impl KeyOperation {
    pub(super) fn of(operation: &Operation) -> Self {
        match operation {
            Operation::Write(Command::Set { value, .. }) => Self::Set(value.clone()),
            Operation::Write(Command::Delete { .. }) => Self::Delete,
            Operation::Write(Command::Cas { old, new, .. }) => {
                Self::Cas { old: old.clone(), new: new.clone() }
            }
            Operation::Read { .. } | Operation::Change(_) => Self::Read,
        }
    }

    /// The call while it has no answer; `None` for a read, which then says nothing.
    pub(super) fn unanswered(&self, id: RequestId, began: u64) -> Option<Call> {
        let (needs, value) = match self {
            Self::Read => return None,
            Self::Set(value) => (Condition::Any, Some(value.clone())),
            Self::Delete => (Condition::Any, None),
            Self::Cas { old, new } => (Condition::Is(Some(old.clone())), Some(new.clone())),
        };
        Some(Call { id, began, ended: OPEN, needs, writes: Some(value), repeats: false })
    }

    /// The call with this result; `None` if no store gives it.
    pub(super) fn answered(
        self,
        id: RequestId,
        began: u64,
        ended: u64,
        effect: &Effect,
    ) -> Option<Call> {
        let (needs, writes) = match (self, effect) {
            (Self::Read, Effect::Found(found)) => (Condition::Is(found.clone()), None),
            (Self::Read, Effect::FoundAny) => (Condition::Any, None),
            (Self::Set(value), Effect::Wrote) => (Condition::Any, Some(Some(value))),
            (Self::Delete, Effect::Deleted) => (Condition::IsNot(None), Some(None)),
            (Self::Delete, Effect::FoundNothing) => (Condition::Is(None), None),
            (Self::Cas { old, new }, Effect::Wrote) => (Condition::Is(Some(old)), Some(Some(new))),
            (Self::Cas { old, .. }, Effect::Found(found)) if found.as_ref() != Some(&old) => {
                (Condition::Is(found.clone()), None)
            }
            (Self::Cas { old, .. }, Effect::FoundAny) => (Condition::IsNot(Some(old)), None),
            _ => return None,
        };
        Some(Call { id, began, ended, needs, writes, repeats: false })
    }
}

impl Effect {
    /// `None` if the answer reports nothing about the store.
    pub(super) fn of(answer: &Answer) -> Option<Self> {
        match answer {
            Answer::Outcome(Outcome::Written) => Some(Self::Wrote),
            Answer::Outcome(Outcome::Deleted) => Some(Self::Deleted),
            Answer::Outcome(Outcome::NotFound) => Some(Self::FoundNothing),
            Answer::Outcome(Outcome::Mismatch(found)) | Answer::Value(found) => {
                Some(Self::Found(found.clone()))
            }
            Answer::Differed => Some(Self::FoundAny),
            Answer::Failed(_) => Some(Self::Never),
            Answer::Outcome(Outcome::Forgotten | Outcome::Expired(_))
            | Answer::Changed
            | Answer::Ended { .. }
            | Answer::Refused(_)
            | Answer::Unknown
            | Answer::Unread => None,
        }
    }
}

impl<V: PartialEq> Condition<V> {
    pub(super) fn accepts(&self, value: &V) -> bool {
        match self {
            Self::Any => true,
            Self::Is(wanted) => wanted == value,
            Self::IsNot(unwanted) => unwanted != value,
        }
    }

    /// The value that it names.
    pub(super) fn value(&self) -> Option<&V> {
        match self {
            Self::Any => None,
            Self::Is(value) | Self::IsNot(value) => Some(value),
        }
    }
}

impl Call {
    /// Whether an order may leave it out.
    pub(super) fn is_open(&self) -> bool {
        self.ended == OPEN
    }

    /// The value of the key after it, if it tells.
    pub(super) fn leaves(&self) -> Option<&Content> {
        match (&self.writes, &self.needs) {
            (Some(value), _) | (None, Condition::Is(value)) => Some(value),
            (None, Condition::Any | Condition::IsNot(_)) => None,
        }
    }
}
