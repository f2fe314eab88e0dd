//! Property tests, which check a claim against many random inputs. This file has the strategies
//! that they share.

mod history;
mod log;
mod requests;
mod script;
mod store;

use kvorum_raft::store::{Command, Key, Value};
use proptest::prelude::{Strategy, any};
use proptest::prop_oneof;

fn any_key() -> impl Strategy<Value = Key> {
    any::<String>().prop_filter_map("a key", |text| Key::new(text).ok())
}

fn any_value() -> impl Strategy<Value = Value> {
    any::<String>().prop_filter_map("a value", |text| Value::new(text).ok())
}

fn any_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        (any_key(), any_value()).prop_map(|(key, value)| Command::Set { key, value }),
        any_key().prop_map(|key| Command::Delete { key }),
        (any_key(), any_value(), any_value()).prop_map(|(key, old, new)| Command::Cas {
            key,
            old,
            new
        }),
    ]
}
