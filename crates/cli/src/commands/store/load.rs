//! `kvorum load`, which writes the keys and values in a dump to a running store or a new folder.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context, Result, anyhow, bail, ensure};
use axum::http::Method;
use clap::Args;
use futures_util::{StreamExt, stream};
use kvorum_determinism::text::counts::{counted, grouped};
use kvorum_process::system::interrupt;
use kvorum_raft::store::{Command, Key, KeyChange};
use kvorum_script::text::decode;
use kvorum_server::load_into_folder;
use kvorum_server_protocol::{MAX_STORE_BYTES, MAX_STORE_KEYS};
use serde_json::json;

use super::client::{StoreClient, block_on};
use super::lines::{self, Entry, MAX_DUMP_BYTES};
use super::{ClientArgs, revisions};
use crate::output::exit::CommandResult;
use crate::output::{Progress, quoted, say};

/// Concurrent writes load faster, because the server can sync them to disk together.
const MAX_CONCURRENT_WRITES: usize = 64;

const MAX_PROGRESS_UPDATES: usize = 200;

type Entries = BTreeMap<Key, Entry>;

#[derive(Args)]
pub(crate) struct LoadArgs {
    #[command(flatten)]
    connection: ClientArgs,
    /// Load even if the server's revisions may be lower than those of the dump's store
    ///
    /// That's safe as long as no program has kept a revision or a lock's token from that store.
    #[arg(long)]
    allow_low_revisions: bool,
}

/// Loads the dump in `file`, or in standard input if `file` is missing or `-`, into a server or a
/// new data folder. The whole dump is checked first, so nothing is written if any line is invalid
/// or the store is too small for it.
pub(crate) fn load(target: &str, file: Option<&Path>, args: &LoadArgs) -> CommandResult {
    let folder = Path::new(target);
    let client = if StoreClient::is_address(target) {
        Some(StoreClient::new(target, &args.connection)?)
    } else {
        ensure!(
            !folder.is_file(),
            "{target} is a file. Put a server's address or a new folder before the dump, as in \
             `kvorum load http://localhost:8080 {target}`."
        );
        // A restore script would otherwise succeed without having reached its server.
        ensure!(
            target != "localhost" && !args.connection.is_given(),
            "{target} isn't a server's address. Add its scheme or port, as in {target}:8080. To \
             load into a folder, write its path as ./{target} and leave out --token-file and --cacert."
        );
        None
    };

    let file = file.filter(|file| *file != Path::new("-"));
    let name = file.unwrap_or(Path::new("standard input"));
    let reject =
        |error: anyhow::Error| anyhow!("{}: {error:#}. Nothing was loaded.", name.display());
    let entries =
        read_dump(file).and_then(|bytes| lines::parse(&decode(&bytes)?)).map_err(reject)?;
    let count = counted(entries.len() as u64, "key", "keys");

    let Some(client) = client else {
        check_capacity(&Entries::new(), &entries).map_err(reject)?;
        load_into_folder(folder, entries.into_iter().map(to_write).collect())?;
        say!("Loaded {count} into a folder. To serve it, run: kvorum --data {}", quoted(target));
        return Ok(ExitCode::SUCCESS);
    };

    block_on(async {
        // etcd has a quota instead of our limits.
        let is_etcd = is_etcd(&client).await?;
        let stored = if is_etcd { None } else { stored_entries(&client).await };
        if let Some(stored) = &stored {
            check_capacity(stored, &entries).map_err(reject)?;
        }

        // The dump may be a backup, whose clients still remember the old store's revisions.
        let has_skipped = client.post_if_supported("/skip-revisions").await?;
        if !args.allow_low_revisions {
            if has_skipped {
                revisions::check_locks(&client, &possible_locks(&client, &entries).await).await?;
            } else if is_etcd && let Some(key) = entries.keys().next() {
                revisions::check_etcd(&client, key).await?;
            }
        }

        set_all(&client, &shrinking_first(&stored.unwrap_or_default(), &entries)).await
    })?;
    say!("Loaded {count}.");
    Ok(ExitCode::SUCCESS)
}

fn to_write((key, Entry { value, ttl }): (Key, Entry)) -> Command {
    Command::single(KeyChange { key, value: Some(value), ttl }, Vec::new())
}

/// Reads a file, or standard input for `None`. Fails if it's larger than any dump could be.
fn read_dump(file: Option<&Path>) -> Result<Vec<u8>> {
    let source: Box<dyn Read> = match file {
        Some(file) => Box::new(File::open(file).context("can't be read")?),
        None if io::stdin().is_terminal() => {
            bail!("pipe a dump into this command, or specify a file");
        }
        None => Box::new(io::stdin()),
    };

    let mut bytes = Vec::new();
    source.take(MAX_DUMP_BYTES as u64 + 1).read_to_end(&mut bytes).context("can't be read")?;
    ensure!(
        bytes.len() <= MAX_DUMP_BYTES,
        "a dump can't be larger than {} MB",
        MAX_DUMP_BYTES / 1_000_000
    );
    Ok(bytes)
}

/// This also makes sure that the store is reachable before we send any writes.
async fn is_etcd(client: &StoreClient) -> Result<bool> {
    let cluster = client.send(Method::GET, "/cluster", String::new()).await?;
    let cluster: serde_json::Value = serde_json::from_slice(&cluster).unwrap_or_default();
    let mut nodes = cluster["nodes"].as_array().into_iter().flatten();
    Ok(nodes.any(|node| !node["member"].is_null()))
}

/// Returns the store's contents, or `None` if it's a user's program, whose keys we can't list.
async fn stored_entries(client: &StoreClient) -> Option<Entries> {
    // If the store is merely unavailable, the first write will say so.
    let dump = client.send(Method::GET, "/dump", String::new()).await.ok()?;
    lines::parse(str::from_utf8(&dump).ok()?).ok()
}

/// Lists the store's keys that have a lifetime and that the dump's `entries` won't replace. It asks
/// the store again, because a client can take a low token until the moment of the skip.
async fn possible_locks(client: &StoreClient, entries: &Entries) -> Vec<Key> {
    let stored = stored_entries(client).await.unwrap_or_default().into_iter();
    let locks = stored.filter(|(key, entry)| entry.ttl.is_some() && !entries.contains_key(key));
    locks.map(|(key, _)| key).collect()
}

/// Checks that a store can hold `entries` in addition to the `stored` ones that they don't replace.
fn check_capacity(stored: &Entries, entries: &Entries) -> Result<()> {
    let kept = stored.iter().filter(|(key, _)| !entries.contains_key(*key));
    let key_count = entries.len() + kept.clone().count();
    let bytes: usize = kept
        .chain(entries)
        .map(|(key, entry)| key.as_str().len() + entry.value.as_str().len())
        .sum();

    for (total, limit, unit) in
        [(key_count, MAX_STORE_KEYS, "keys"), (bytes, MAX_STORE_BYTES, "bytes of keys and values")]
    {
        ensure!(
            total <= limit,
            "the store would hold {} {unit}, but its limit is {}",
            grouped(total as u64),
            grouped(limit as u64)
        );
    }
    Ok(())
}

/// Orders the writes so that those that free up space come first. Otherwise, a nearly full store
/// could run out of room for a dump that fits.
fn shrinking_first<'a>(stored: &Entries, entries: &'a Entries) -> Vec<(&'a Key, &'a Entry)> {
    let mut writes = Vec::from_iter(entries);
    writes.sort_by_cached_key(|(key, new)| {
        stored.get(*key).is_none_or(|old| old.value.as_str().len() <= new.value.as_str().len())
    });
    writes
}

/// Writes every entry to the store while showing a progress bar. If a write fails or the user
/// presses Ctrl-C, the error says how many keys were loaded.
async fn set_all(client: &StoreClient, entries: &[(&Key, &Entry)]) -> Result<()> {
    interrupt::install_handler().context("Couldn't set up Ctrl-C")?;

    // After Ctrl-C, the writes in flight are allowed to finish so that the final count is exact.
    let writes = entries.iter().take_while(|_| !interrupt::is_requested()).map(|(key, entry)| {
        let mut body = json!({ "key": key, "value": entry.value });
        if let Some(ttl) = entry.ttl {
            body["ttl"] = ttl.duration().to_string().into();
        }
        client.send(Method::POST, "/set", body.to_string())
    });
    let mut responses = stream::iter(writes).buffer_unordered(MAX_CONCURRENT_WRITES);

    let progress = Progress::begin();
    let total = entries.len();
    let mut loaded = 0;
    while let Some(response) = responses.next().await {
        if let Err(error) = response {
            let count = key_count(loaded, total);
            bail!(
                "{error:#}\nAt least {count} were loaded. Once that's fixed, load the dump again."
            );
        }

        loaded += 1;
        if loaded % total.div_ceil(MAX_PROGRESS_UPDATES) == 0 {
            let count = key_count(loaded, total);
            progress.bar(loaded as f64 / total as f64, format_args!("{count}"));
        }
    }

    if loaded < total {
        let count = key_count(loaded, total);
        bail!("Loading was interrupted after {count}. To finish, load the same dump again.");
    }
    Ok(())
}

/// Formats a count such as `120 of 5,000 keys`.
fn key_count(loaded: usize, total: usize) -> String {
    format!("{} of {}", grouped(loaded as u64), counted(total as u64, "key", "keys"))
}

#[cfg(test)]
mod tests {
    use kvorum_raft::store::Value;

    use super::*;

    /// Entries with these keys, whose values have these sizes in bytes.
    fn entries<K: AsRef<str>>(sizes: impl IntoIterator<Item = (K, usize)>) -> Entries {
        let entry = |(key, bytes): (K, usize)| {
            let value = Value::new("x".repeat(bytes)).unwrap();
            (Key::new(key.as_ref()).unwrap(), Entry { value, ttl: None })
        };
        sizes.into_iter().map(entry).collect()
    }

    #[test]
    fn a_full_store_has_room_only_for_the_bytes_that_a_dump_replaces() {
        let full = entries((0..800).map(|number| (format!("{number:03}"), 49_997)));

        assert!(check_capacity(&full, &full).is_ok());
        assert!(check_capacity(&full, &entries([("000", 0), ("new", 49_994)])).is_ok());
        assert_eq!(
            check_capacity(&full, &entries([("000", 0), ("new", 49_995)])).unwrap_err().to_string(),
            "the store would hold 40,000,001 bytes of keys and values, but its limit is 40,000,000"
        );
    }

    #[test]
    fn a_store_with_the_most_keys_has_no_room_for_another() {
        let full = entries((0..MAX_STORE_KEYS).map(|number| (number.to_string(), 0)));

        assert!(check_capacity(&full, &entries([("7", 1)])).is_ok());
        assert_eq!(
            check_capacity(&full, &entries([("new", 1)])).unwrap_err().to_string(),
            "the store would hold 200,001 keys, but its limit is 200,000"
        );
    }

    #[test]
    fn values_that_shrink_are_written_first() {
        let stored = entries([("b", 1), ("c", 9)]);
        let dump = entries([("a", 1), ("b", 2), ("c", 3)]);

        let writes = shrinking_first(&stored, &dump);

        assert_eq!(Vec::from_iter(writes.iter().map(|(key, _)| key.as_str())), ["c", "a", "b"]);
    }
}
