//! Reads many keys for `/keys` and `/dump`, in pages that all come from the same revision.
//!
//! For every page, etcd counts all the keys in the requested range, however small the page is. So
//! we fetch the keys in large pages, and then the values, which may be long, in short ranges.

use kvorum_script::{CurlAnswer, Listing};
use serde_json::{Value, json};

use super::failover::Access;
use super::operations::{key_of, value_of};
use super::{Client, ClientError};
use crate::etcd::api::{array_field, to_base64, u64_field};

/// Before 3.7, etcd loads a page's values even with `keys_only`. This many of our longest values
/// take about 130 MB.
const KEYS_PER_PAGE: usize = 2_000;

/// This many of our longest values fit in 4 MiB, the JSON API's response limit up to etcd 3.4.16.
const VALUES_PER_PAGE: usize = 60;

/// A listing is built in memory, so that an error never leaves a client with only part of it.
const MAX_BYTES: usize = 200_000_000;

impl Client {
    /// Responds to `/keys` or `/dump`, holding off our own compactions in the meantime.
    pub(in crate::etcd) async fn list(&self, listing: &Listing) -> Result<CurlAnswer, ClientError> {
        let _guard = self.compaction_lock.read().await;
        match self.list_once(listing).await {
            // Someone else compacted our revision. That's rare, so one retry is enough.
            Err(ClientError::MissingRevision) => self.list_once(listing).await,
            result => result,
        }
    }

    async fn list_once(&self, listing: &Listing) -> Result<CurlAnswer, ClientError> {
        let mut reader = RevisionReader { client: self, revision: 0, bytes_read: 0 };
        match listing {
            Listing::Keys { prefix, after, offset, limit } => {
                // etcd can't skip keys, so fetch those too. An extra key reveals another page.
                let key_count = offset.saturating_add(*limit).saturating_add(1);
                let keys = reader.keys(prefix, after, key_count).await?;
                Ok(listing.of(keys.iter().map(|key| (key.as_str(), ""))))
            }
            Listing::Dump => {
                let keys = reader.keys("", "", usize::MAX).await?;
                let entries = reader.entries(&keys).await?;
                Ok(listing.of(entries.iter().map(|(key, value)| (key.as_str(), value.as_str()))))
            }
        }
    }
}

/// Reads pages of keys and values from a single revision of the store.
struct RevisionReader<'a> {
    client: &'a Client,
    /// The revision of the first page. Until then it is 0, which asks for the latest.
    revision: u64,
    bytes_read: usize,
}

impl RevisionReader<'_> {
    /// Reads up to `limit` keys that start with `prefix` and sort later than `after`.
    async fn keys(
        &mut self,
        prefix: &str,
        after: &str,
        limit: usize,
    ) -> Result<Vec<String>, ClientError> {
        let mut keys: Vec<String> = Vec::new();
        loop {
            let last_key = keys.last().map_or(after, String::as_str);
            let start = successor(last_key).max(prefix.to_string());
            let range = json!({
                "key": to_base64(start),
                "range_end": to_base64(end_of_prefix(prefix)),
                "limit": KEYS_PER_PAGE.min(limit - keys.len()),
                "keys_only": true,
            });

            let page = self.fetch_page(range).await?;
            for pair in array_field(&page, "kvs") {
                let key = key_of(pair)?;
                self.count_toward_limit(&key)?;
                keys.push(key);
            }
            if page["more"] != true || keys.len() >= limit {
                return Ok(keys);
            }
        }
    }

    /// Reads the values of `keys`, which must be consecutive keys in the store.
    async fn entries(&mut self, keys: &[String]) -> Result<Vec<(String, String)>, ClientError> {
        let mut entries = Vec::with_capacity(keys.len());
        for chunk in keys.chunks(VALUES_PER_PAGE) {
            let end = successor(&chunk[chunk.len() - 1]);
            let range = json!({ "key": to_base64(&chunk[0]), "range_end": to_base64(end) });

            let page = self.fetch_page(range).await?;
            for pair in array_field(&page, "kvs") {
                let key = key_of(pair)?;
                let value = value_of(pair)?;
                self.count_toward_limit(&value)?;
                entries.push((key, value));
            }
        }
        Ok(entries)
    }

    /// Sends a range request. The first one determines the revision that all later ones read.
    async fn fetch_page(&mut self, mut range: Value) -> Result<Value, ClientError> {
        let is_first = self.revision == 0;
        range["revision"] = self.revision.to_string().into();
        // A past revision never changes, so only the first page needs a majority.
        range["serializable"] = (!is_first).into();

        let client = self.client;
        let range = &range;
        let attempt =
            |target| async move { client.send(&target, Access::Read, "kv/range", range).await };
        let page = client.with_failover(Access::Read, attempt).await?;
        if is_first {
            self.revision = u64_field(&page["header"], "revision");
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

/// Returns the smallest key that sorts after every key with this prefix. For an empty prefix,
/// that's a zero byte, which etcd treats as a range without an end.
fn end_of_prefix(prefix: &str) -> Vec<u8> {
    match prefix.as_bytes().split_last() {
        // This can't overflow, because UTF-8 never contains the byte 255.
        Some((last, rest)) => [rest, &[last + 1]].concat(),
        None => vec![0],
    }
}
