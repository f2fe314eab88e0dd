//! The limits of the store. At a limit, only writes that add data are refused.

use kvorum_determinism::text::counts::grouped;
use kvorum_raft::store::{Command, Store};
use kvorum_script::{CurlAnswer, served_store};
use kvorum_sim::cluster::{Cluster, Operation};

pub const MAX_STORE_KEYS: usize = 200_000;

/// The limit of all keys and values together.
pub const MAX_STORE_BYTES: usize = 40_000_000;

const MAX: Size = Size { keys: MAX_STORE_KEYS, bytes: MAX_STORE_BYTES };

#[derive(Clone, Copy, Default)]
struct Size {
    keys: usize,
    bytes: usize,
}

impl Size {
    fn plus(self, other: Self) -> Self {
        Self { keys: self.keys + other.keys, bytes: self.bytes + other.bytes }
    }
}

/// Fails with status 507 if the store has no room for this operation after those under way.
pub(crate) fn check(cluster: &Cluster, operation: &Operation) -> Result<(), CurlAnswer> {
    let Some((_, store)) = served_store(cluster) else { return Ok(()) };
    let under_way = || cluster.request_traces().map(|request| &request.operation);
    // As if all keys were new, which needs no lookups.
    if exceeded_limit(store, &Store::new(), operation, under_way(), MAX).is_none() {
        return Ok(());
    }
    let Some(limit) = exceeded_limit(store, store, operation, under_way(), MAX) else {
        return Ok(());
    };
    let body = format!("the store has reached its limit of {limit}; delete keys to make room");
    Err(CurlAnswer { status: 507, body })
}

/// Operations add data unless they overwrite as much of `replaced`.
fn exceeded_limit<'a>(
    store: &Store,
    replaced: &Store,
    operation: &Operation,
    under_way: impl Iterator<Item = &'a Operation>,
    max: Size,
) -> Option<String> {
    let own = growth(replaced, operation);
    if own.bytes == 0 {
        return None;
    }
    let stored = Size { keys: store.entries().len(), bytes: store.bytes() };
    let total = under_way.map(|other| growth(replaced, other)).fold(stored.plus(own), Size::plus);
    if own.keys > 0 && total.keys > max.keys {
        return Some(format!("{} keys", grouped(max.keys as u64)));
    }
    (total.bytes > max.bytes)
        .then(|| format!("{} bytes of keys and values", grouped(max.bytes as u64)))
}

fn growth(store: &Store, operation: &Operation) -> Size {
    let Operation::Write(Command::Set { key, value } | Command::Cas { key, new: value, .. }) =
        operation
    else {
        return Size::default();
    };
    match store.get(key) {
        Some(old) => {
            Size { keys: 0, bytes: value.as_str().len().saturating_sub(old.as_str().len()) }
        }
        None => Size { keys: 1, bytes: key.as_str().len() + value.as_str().len() },
    }
}

#[cfg(test)]
mod tests {
    use kvorum_script::Runner;

    use super::*;
    use crate::ClientRequest;

    #[test]
    fn only_writes_that_add_data_beyond_a_limit_are_refused() {
        let mut runner = Runner::default();
        runner.run_script("set a 123456\nset b 12\nset c 1\ndelete c\nset a 1234").unwrap();
        let (_, store) = runner.run().cluster().latest_store().unwrap();
        let operation = |line: &str| ClientRequest::parse(line).unwrap().operation;
        let bytes = Some("10 bytes of keys and values");
        for (line, under_way, limit) in [
            ("set c 1", "get a", None),
            ("set c 1", "set a 4321", None),
            ("set c 12", "get a", bytes),
            ("set c 1", "set d 1", Some("3 keys")),
            ("cas a 1234 12345", "set d 1", bytes),
            ("set a 4321", "set d 12345", None),
            ("delete a", "set d 12345", None),
            ("get a", "set d 12345", None),
        ] {
            let max = Size { keys: 3, bytes: 10 };
            let found =
                exceeded_limit(store, store, &operation(line), [operation(under_way)].iter(), max);
            assert_eq!(found.as_deref(), limit, "{line} during {under_way}");
        }
    }
}
