//! The limits on a store's size. Once it reaches one, only writes that add data are rejected.

use kvorum_api::{ApiResponse, served_store};
use kvorum_determinism::text::counts::grouped;
use kvorum_raft::store::{Key, Store, Value};
use kvorum_sim::cluster::{Cluster, Operation};

pub const MAX_STORE_KEYS: usize = 200_000;

/// The limit on the total size of all keys and values.
pub const MAX_STORE_BYTES: usize = 40_000_000;

const MAX_SIZE: Size = Size { keys: MAX_STORE_KEYS, bytes: MAX_STORE_BYTES };

#[derive(Clone, Copy, Default)]
struct Size {
    keys: usize,
    bytes: usize,
}

impl Size {
    /// The space that a key takes up if it has `value`.
    fn of_entry(key: &Key, value: Option<&Value>) -> Self {
        let bytes = |value: &Value| key.as_str().len() + value.as_str().len();
        value.map(|value| Self { keys: 1, bytes: bytes(value) }).unwrap_or_default()
    }

    fn plus(self, other: Self) -> Self {
        Self { keys: self.keys + other.keys, bytes: self.bytes + other.bytes }
    }

    fn saturating_minus(self, other: Self) -> Self {
        Self {
            keys: self.keys.saturating_sub(other.keys),
            bytes: self.bytes.saturating_sub(other.bytes),
        }
    }
}

/// Fails with status 507 if the store won't have room for `operation` once the requests in progress
/// have finished.
pub fn check_capacity(cluster: &Cluster, operation: &Operation) -> Result<(), ApiResponse> {
    let Some((_, store)) = served_store(cluster) else { return Ok(()) };
    let in_progress = || cluster.request_traces().map(|request| &request.operation);

    // First assume that every key is new. That overestimates the growth, but needs no lookups.
    let no_keys = Store::new();
    let most_added = growth(&no_keys, operation);
    if exceeded_limit(store, &no_keys, most_added, in_progress(), MAX_SIZE).is_none() {
        return Ok(());
    }

    let added = net_growth(store, operation, &Vec::from_iter(in_progress()));
    let Some(limit) = exceeded_limit(store, store, added, in_progress(), MAX_SIZE) else {
        return Ok(());
    };
    let body = format!("the store has reached its limit of {limit}; delete keys to make room");
    Err(ApiResponse::error(507, body))
}

/// Describes the limit that the store would exceed if it grew by `added`, if any. A write in
/// progress to a key in `overwritable` counts only for the amount by which the value grows.
fn exceeded_limit<'a>(
    store: &Store,
    overwritable: &Store,
    added: Size,
    in_progress: impl Iterator<Item = &'a Operation>,
    max: Size,
) -> Option<String> {
    if added.keys == 0 && added.bytes == 0 {
        return None;
    }

    let stored = Size { keys: store.entries().len(), bytes: store.bytes() };
    let added_by_others = in_progress.map(|other| growth(overwritable, other));
    let total = added_by_others.fold(stored.plus(added), Size::plus);

    if added.keys > 0 && total.keys > max.keys {
        return Some(format!("{} keys", grouped(max.keys as u64)));
    }
    if added.bytes > 0 && total.bytes > max.bytes {
        return Some(format!("{} bytes of keys and values", grouped(max.bytes as u64)));
    }
    None
}

/// How much an operation could add to `store`. It gets no credit for space that it frees.
fn growth(store: &Store, operation: &Operation) -> Size {
    let Operation::Write(command) = operation else { return Size::default() };
    let growth_by_change = |(key, value)| {
        Size::of_entry(key, value).saturating_minus(Size::of_entry(key, store.get(key)))
    };
    command.changes().map(growth_by_change).fold(Size::default(), Size::plus)
}

/// Like [`growth`], but subtracts the space that the operation frees. That excludes the keys that a
/// request in progress changes too, or both requests could use the same space.
fn net_growth(store: &Store, operation: &Operation, in_progress: &[&Operation]) -> Size {
    let Operation::Write(command) = operation else { return Size::default() };
    let other_writes = || in_progress.iter().filter_map(|other| other.command());

    let freed = command
        .changes()
        .map(|(key, new)| {
            (key, Size::of_entry(key, store.get(key)).saturating_minus(Size::of_entry(key, new)))
        })
        .filter(|(key, freed)| {
            freed.bytes > 0 && other_writes().all(|other| other.change_to(key).is_none())
        })
        .fold(Size::default(), |total, (_, freed)| total.plus(freed));
    growth(store, operation).saturating_minus(freed)
}

#[cfg(test)]
mod tests {
    use kvorum_script::{Runner, parse_command};
    use kvorum_sim::cluster::Action;

    use super::*;

    fn operation(line: &str) -> Operation {
        match parse_command(line) {
            Ok(Some(kvorum_script::Command::Act {
                action: Action::Request { operation, .. },
                ..
            })) => operation,
            other => panic!("{line} isn't a request: {other:?}"),
        }
    }

    #[test]
    fn only_writes_that_grow_the_store_beyond_a_limit_are_rejected() {
        // The store ends up with a=1234 and b=12, which is 2 keys and 8 bytes.
        let mut runner = Runner::default();
        runner.run_script("set a 123456\nset b 12\nset c 1\ndelete c\nset a 1234").unwrap();
        let (_, store) = runner.run().cluster().latest_store().unwrap();

        let bytes = Some("10 bytes of keys and values");

        // Each row has a request, another that's still in progress, and the limit that the first
        // would exceed.
        for (line, in_progress, limit) in [
            ("set c 1", "get a", None),
            ("set c 1", "set a 4321", None),
            ("set c 12", "get a", bytes),
            ("set c 1", "set d 1", Some("3 keys")),
            ("cas a 1234 12345", "set d 1", bytes),
            ("set a 4321", "set d 12345", None),
            ("delete a", "set d 12345", None),
            ("get a", "set d 12345", None),
            // A transaction can use the space that it frees, unless another request may take it.
            ("txn delete a set c 1234", "set d 12345", None),
            ("txn set a 1 set c 12", "get a", None),
            ("txn delete a set c 1234567", "get a", bytes),
            ("txn delete b set c 12", "txn delete b set d 12", Some("3 keys")),
        ] {
            let max = Size { keys: 3, bytes: 10 };
            let other = operation(in_progress);
            let added = net_growth(store, &operation(line), &[&other]);
            let found = exceeded_limit(store, store, added, [&other].into_iter(), max);
            assert_eq!(found.as_deref(), limit, "{line} during {in_progress}");
        }
    }
}
