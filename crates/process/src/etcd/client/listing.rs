//! Reads many keys for `/keys` and `/dump`, in pages that all come from the same revision.
//!
//! For every page, etcd counts all the keys in the requested range, however small the page is. So
//! we fetch the keys in large pages, and then the values, which may be long, in short ranges.

use std::collections::BTreeMap;

use kvorum_api::{ApiResponse, ListedEntry, Listing};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::Revision;
use serde_json::{Value, json};

use super::own_lease::OwnLease;
use super::pair::{Pair, range_under, start_of, store_revision};
use super::{Client, ClientError};
use crate::etcd::api::{array_field, to_base64};

/// Before 3.7, etcd loads a page's values even with `keys_only`. This many of our longest values
/// take about 130 MB.
const KEYS_PER_PAGE: usize = 2_000;

/// This many of our longest values fit in 4 MiB, the JSON API's response limit up to etcd 3.4.16.
pub(super) const VALUES_PER_PAGE: usize = 60;

/// A listing is built in memory, so that an error never leaves a client with only part of it.
const MAX_BYTES: usize = 200_000_000;

impl Client {
    /// Responds to `/keys` or `/dump`, holding off our own compactions in the meantime.
    pub(in crate::etcd) async fn list(
        &self,
        listing: &Listing,
    ) -> Result<ApiResponse, ClientError> {
        let _guard = self.compaction_lock.read().await;
        match self.list_once(listing).await {
            Ok((response, leases)) => {
                if !self.expire_overdue(leases).await {
                    return Ok(response);
                }
            }
            // Someone else compacted our revision. That's rare, so one retry is enough.
            Err(ClientError::MissingRevision) => {}
            Err(error) => return Err(error),
        }
        Ok(self.list_once(listing).await?.0)
    }

    /// Returns the response, and the leases of the keys that were read for it.
    async fn list_once(
        &self,
        listing: &Listing,
    ) -> Result<(ApiResponse, Vec<OwnLease>), ClientError> {
        let mut reader =
            RevisionReader { client: self, revision: 0, bytes_read: 0, leases: Vec::new() };
        let entries = match listing {
            Listing::Keys { prefix, after, offset, limit, with_values } => {
                // etcd can't skip keys, so fetch those too. An extra key reveals another page.
                let end = offset.saturating_add(*limit);
                let mut entries = reader.keys(prefix, after, end.saturating_add(1)).await?;
                if *with_values {
                    let shown = entries.len().min(*offset)..entries.len().min(end);
                    reader.fill_in_values(&mut entries[shown]).await?;
                }
                entries
            }
            Listing::Dump => {
                let mut entries = reader.keys("", "", usize::MAX).await?;
                reader.fill_in_values(&mut entries).await?;
                self.fill_in_lifetimes(&mut entries).await?;
                entries
            }
        };
        let response = listing.of(Revision(reader.revision), entries.iter().map(Entry::as_listed));
        Ok((response, reader.leases))
    }

    async fn fill_in_lifetimes(&self, entries: &mut [Entry]) -> Result<(), ClientError> {
        let mut foreign_leases = BTreeMap::new();
        for entry in entries {
            if let Some(lease) = entry.lease {
                entry.ttl = self.lifetime(&entry.key, lease, &mut foreign_leases).await?;
            }
        }
        Ok(())
    }
}

/// A key in a listing. The other fields are filled in only if the response shows them.
#[derive(Default)]
struct Entry {
    key: String,
    value: String,
    revision: Revision,
    lease: Option<i64>,
    ttl: Option<Duration>,
}

impl Entry {
    fn as_listed(&self) -> ListedEntry<'_> {
        ListedEntry { key: &self.key, value: &self.value, revision: self.revision, ttl: self.ttl }
    }
}

/// Reads pages of keys and values from a single revision of the store.
struct RevisionReader<'a> {
    client: &'a Client,
    /// The revision of the first page. Until then it is 0, which asks for the latest.
    revision: u64,
    bytes_read: usize,
    leases: Vec<OwnLease>,
}

impl RevisionReader<'_> {
    /// Reads up to `limit` keys that start with `prefix` and sort later than `after`.
    async fn keys(
        &mut self,
        prefix: &str,
        after: &str,
        limit: usize,
    ) -> Result<Vec<Entry>, ClientError> {
        // etcd would deny a limited user a range that starts after its end.
        if after > prefix && !after.starts_with(prefix) {
            self.fetch_page(start_of(&range_under(prefix))).await?;
            return Ok(Vec::new());
        }

        let mut keys: Vec<Entry> = Vec::new();
        loop {
            let last_key = keys.last().map_or(after, |entry| entry.key.as_str());
            let mut range = range_under(prefix);
            range["key"] = to_base64(successor(last_key).max(prefix.to_string())).into();
            range["limit"] = KEYS_PER_PAGE.min(limit - keys.len()).into();
            range["keys_only"] = true.into();

            let page = self.fetch_page(range).await?;
            for pair in array_field(&page, "kvs").map(Pair) {
                let key = pair.key_text()?;
                self.count_toward_limit(&key)?;
                keys.push(Entry { key, ..Entry::default() });
            }
            if page["more"] != true || keys.len() >= limit {
                return Ok(keys);
            }
        }
    }

    /// Reads the values, revisions, and leases of `entries`, which must be consecutive in the store.
    async fn fill_in_values(&mut self, entries: &mut [Entry]) -> Result<(), ClientError> {
        for chunk in entries.chunks_mut(VALUES_PER_PAGE) {
            let end = successor(&chunk[chunk.len() - 1].key);
            let range = json!({ "key": to_base64(&chunk[0].key), "range_end": to_base64(end) });

            let page = self.fetch_page(range).await?;
            for (entry, pair) in chunk.iter_mut().zip(array_field(&page, "kvs").map(Pair)) {
                entry.value = pair.value_text()?;
                entry.revision = pair.revision();
                entry.lease = pair.lease();
                self.count_toward_limit(&entry.value)?;
            }
        }
        Ok(())
    }

    /// Sends a range request. The first one determines the revision that all later ones read.
    async fn fetch_page(&mut self, mut range: Value) -> Result<Value, ClientError> {
        let is_first = self.revision == 0;
        range["revision"] = self.revision.to_string().into();
        // A past revision never changes, so only the first page needs a majority.
        range["serializable"] = (!is_first).into();

        let page = self.client.read("kv/range", &range).await?;
        self.leases.extend(self.client.leases_in(&page));
        if is_first {
            self.revision = store_revision(&page).0;
        }
        Ok(page)
    }

    /// Adds `text` to the size of the listing, and fails if that now exceeds [`MAX_BYTES`].
    fn count_toward_limit(&mut self, text: &str) -> Result<(), ClientError> {
        self.bytes_read += text.len();
        if self.bytes_read > MAX_BYTES {
            return Err(ClientError::Unreadable(format!(
                "the listing exceeds the {} MB limit; use /keys with `limit`, or run `etcdctl \
                 snapshot save`",
                MAX_BYTES / 1_000_000
            )));
        }
        Ok(())
    }
}

/// Returns the smallest key that sorts after `key`.
fn successor(key: &str) -> String {
    format!("{key}\0")
}
