//! The requests that searches send. Keys and values are given by their numbers: `k1`, `v7`.

use kvorum_raft::store::{Command, Key, Value};
use kvorum_sim::cluster::{Consistency, Operation};

pub(crate) fn read(key: u64) -> Option<Operation> {
    Some(Operation::Read { key: to_key(key)?, consistency: Consistency::Linearizable })
}

pub(crate) fn set(key: u64, value: u64) -> Option<Operation> {
    Some(Operation::Write(Command::Set { key: to_key(key)?, value: to_value(value)? }))
}

pub(crate) fn cas(key: u64, old: u64, new: u64) -> Option<Operation> {
    let (key, old, new) = (to_key(key)?, to_value(old)?, to_value(new)?);
    Some(Operation::Write(Command::Cas { key, old, new }))
}

pub(crate) fn delete(key: u64) -> Option<Operation> {
    Some(Operation::Write(Command::Delete { key: to_key(key)? }))
}

fn to_key(number: u64) -> Option<Key> {
    Key::new(format!("k{number}")).ok()
}

fn to_value(number: u64) -> Option<Value> {
    Value::new(format!("v{number}")).ok()
}
