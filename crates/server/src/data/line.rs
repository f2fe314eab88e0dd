//! One key in the journal, as a line of JSON:
//!
//! ```text
//! {"key":"city","value":"Oslo","revision":7}
//! {"key":"lock","value":"Ada","revision":8,"expiry":{"ttl_us":5000000,"since":12,"real":true}}
//! {"key":"size","value":null}
//! ```
//!
//! The last of these deletes a key. A line without a revision, as in a version 2 journal, stands for
//! a key that was written before Kvorum had revisions.

use kvorum_determinism::time::Duration;
use kvorum_raft::store::{Key, Lifetime, Revision, Store, Stored, Ttl, TtlClock, Value};
use serde::{Deserialize, Serialize};

/// A record of keys ends once it has at least this size.
const RECORD_BYTES: usize = 16_000;

#[derive(Serialize, Deserialize)]
struct Line<K, V> {
    key: K,
    value: Option<V>,
    #[serde(default, skip_serializing_if = "is_first")]
    revision: Revision,
    #[serde(skip_serializing_if = "Option::is_none")]
    expiry: Option<LineLifetime>,
}

#[derive(Serialize, Deserialize)]
struct LineLifetime {
    ttl_us: u64,
    since: Revision,
    real: bool,
}

fn is_first(revision: &Revision) -> bool {
    *revision == Revision::FIRST
}

/// Appends the line that sets `key`, or deletes it if nothing is `stored`.
pub(super) fn write(text: &mut String, key: &Key, stored: Option<&Stored>) {
    let to_line_lifetime = |Lifetime { ttl, since }| LineLifetime {
        ttl_us: ttl.duration().as_micros(),
        since,
        real: ttl.clock() == TtlClock::Real,
    };
    let line = Line {
        key,
        value: stored.map(|stored| &stored.value),
        revision: stored.map(|stored| stored.revision).unwrap_or_default(),
        expiry: stored.and_then(|stored| stored.lifetime).map(to_line_lifetime),
    };

    // This can't fail, because the line contains only strings and numbers.
    text.push_str(&serde_json::to_string(&line).unwrap_or_default());
    text.push('\n');
}

/// Lists all of a store's keys, in chunks that are small enough for one record each.
pub(super) fn write_all(store: Store) -> impl Iterator<Item = String> {
    let mut next_key = String::new();
    std::iter::from_fn(move || {
        let mut lines = String::new();
        let mut last_key = None;
        for (key, stored) in store.stored_from(&next_key) {
            write(&mut lines, key, Some(stored));
            last_key = Some(key);
            if lines.len() >= RECORD_BYTES {
                break;
            }
        }

        // Appending a null character gives the smallest key that sorts after the last one.
        next_key = format!("{}\0", last_key?);
        Some(lines)
    })
}

/// Reads just the key at the start of a line, so the rest of it may be damaged.
pub(super) fn parse_key(text: &str) -> Option<Key> {
    let rest = text.strip_prefix(r#"{"key":"#)?;
    serde_json::Deserializer::from_str(rest).into_iter().next()?.ok()
}

/// Parses a line into its key and what it stores there. Returns `None` if it's malformed.
pub(super) fn parse(text: &str) -> Option<(Key, Option<Stored>)> {
    let Line::<Key, Value> { key, value, revision, expiry } = serde_json::from_str(text).ok()?;

    let lifetime = match expiry {
        Some(LineLifetime { ttl_us, since, real }) => {
            let clock = if real { TtlClock::Real } else { TtlClock::Simulated };
            Some(Lifetime { ttl: Ttl::new(Duration::from_micros(ttl_us), clock)?, since })
        }
        None => None,
    };
    Some((key, value.map(|value| Stored { value, revision, lifetime })))
}
