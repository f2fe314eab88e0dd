//! Builds the client requests that searches send.
//!
//! Keys and values are identified by number, so `set(1, 7)` writes `v7` to `k1`. The functions
//! return an `Option` only because [`Key::new`] and [`Value::new`] validate their input.

use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::cluster::{Consistency, Operation};

pub(crate) fn read(key: u64) -> Option<Operation> {
    Some(Operation::Read { key: numbered_key(key)?, consistency: Consistency::Linearizable })
}

pub(crate) fn set(key: u64, value: u64) -> Option<Operation> {
    Some(Operation::Write(Command::Set { key: numbered_key(key)?, value: numbered_value(value)? }))
}

/// Builds a compare-and-swap that replaces the value `old` with `new`.
pub(crate) fn cas(key: u64, old: u64, new: u64) -> Option<Operation> {
    let key = numbered_key(key)?;
    let old = numbered_value(old)?;
    let new = numbered_value(new)?;
    Some(Operation::Write(Command::Cas { key, old, new }))
}

pub(crate) fn delete(key: u64) -> Option<Operation> {
    Some(Operation::Write(Command::Delete { key: numbered_key(key)? }))
}

fn numbered_key(number: u64) -> Option<Key> {
    Key::new(format!("k{number}")).ok()
}

fn numbered_value(number: u64) -> Option<Value> {
    Value::new(format!("v{number}")).ok()
}
