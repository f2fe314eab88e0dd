//! Keeps `kvorum load` from lowering the fencing tokens of the store that a dump came from.
//!
//! That store's revisions were below the number of microseconds since 1970, so its successor has to
//! continue from there. The built-in store can skip ahead at any time, but a client may already have
//! taken a lock. etcd's revision can be raised only by restoring a snapshot.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use axum::http::Method;
use kvorum_raft::store::Key;
use serde_json::{Value, json};

use super::client::StoreClient;

/// The microseconds from 1970 to 2001. A store that counts from 1 never gets this far.
const MIN_SKIPPED_REVISION: u64 = 1_000_000_000_000_000;

/// etcd's revision falls behind the clock as soon as it has been raised.
const MAX_TIME_SINCE_RAISE: Duration = Duration::from_hours(24);

const OVERRIDE: &str =
    "If no program has kept a revision or token from the dump's store, add --allow-low-revisions.";

/// Fails unless etcd's revision has recently been raised. `key` is one that the user will write.
pub(super) async fn check_etcd(client: &StoreClient, key: &Key) -> Result<()> {
    let listing = list(client, json!({ "prefix": key, "values": "true", "limit": "1" })).await;
    let listing = listing.with_context(|| format!("{OVERRIDE} etcd's revision can't be read"))?;
    let revision = listing["revision"].as_u64().unwrap_or_default();

    ensure!(
        Duration::from_micros(revision) + MAX_TIME_SINCE_RAISE >= UNIX_EPOCH.elapsed()?,
        "Nothing was loaded, because etcd would continue from revision {revision}, which could \
         lower a lock's token or let a stale write succeed. Raise its revision first, as described \
         in docs/store.md#three-hosts. {OVERRIDE}"
    );
    Ok(())
}

/// Fails if one of the sorted `locks` is still held with a revision from before the store skipped ahead.
pub(super) async fn check_locks(client: &StoreClient, locks: &[Key]) -> Result<()> {
    if locks.is_empty() {
        return Ok(());
    }

    let listing = list(client, json!({ "values": "true" })).await?;
    for entry in listing["entries"].as_array().into_iter().flatten() {
        let revision = entry["revision"].as_u64().unwrap_or_default();
        let key = entry["key"].as_str().unwrap_or_default();
        if revision < MIN_SKIPPED_REVISION
            && let Ok(index) = locks.binary_search_by(|lock| lock.as_str().cmp(key))
        {
            bail!(
                "Nothing was loaded, because a client may be holding {} as a lock with the low \
                 token {revision}. New tokens are high enough from now on, so load the dump again \
                 once that key has been released. {OVERRIDE}",
                locks[index].shown()
            );
        }
    }
    Ok(())
}

async fn list(client: &StoreClient, parameters: Value) -> Result<Value> {
    let body = client.send(Method::POST, "/keys", parameters.to_string()).await?;
    Ok(serde_json::from_slice(&body)?)
}
