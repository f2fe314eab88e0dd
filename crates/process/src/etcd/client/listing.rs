//! Reads many keys for `/keys` and `/dump`, in pages of one revision.
//!
//! Etcd counts all keys of a range for each page, however small the page is. So the keys come in
//! large pages, and the values, which may be long, in short ranges between known keys.

use kvorum_script::{CurlAnswer, Listing};
use serde_json::{Value, json};

use super::failover::Access;
use super::operations::{key_of, value_of};
use super::{Client, ClientError};
use crate::etcd::api::{encoded, number};

/// Before 3.7, etcd loads the values of a page even for `keys_only`: up to 130 MB of ours.
const KEYS_PER_PAGE: usize = 2_000;

/// So many of our longest values fit into the 4 MiB that etcd's JSON API can send up to 3.4.16.
const VALUES_PER_PAGE: usize = 60;

/// A listing is held in memory, so that an error never leaves a client with a part of it.
const MAX_BYTES: usize = 200_000_000;

impl Client {
    pub(in crate::etcd) async fn list(&self, listing: &Listing) -> Result<CurlAnswer, ClientError> {
        let _history = self.history.read().await;
        match self.list_once(listing).await {
            // Somebody else has compacted, which is rare enough for one more attempt.
            Err(ClientError::MissingRevision) => self.list_once(listing).await,
            result => result,
        }
    }

    async fn list_once(&self, listing: &Listing) -> Result<CurlAnswer, ClientError> {
        let mut reader = Reader { client: self, revision: 0, bytes: 0 };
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

struct Reader<'a> {
    client: &'a Client,
    /// The revision of the first page. Until then it is 0, which asks for the latest.
    revision: u64,
    bytes: usize,
}

impl Reader<'_> {
    async fn keys(
        &mut self,
        prefix: &str,
        after: &str,
        limit: usize,
    ) -> Result<Vec<String>, ClientError> {
        let mut keys: Vec<String> = Vec::new();
        loop {
            let first =
                successor(keys.last().map_or(after, String::as_str)).max(prefix.to_string());
            let range = json!({
                "key": encoded(first),
                "range_end": encoded(end_of_prefix(prefix)),
                "limit": KEYS_PER_PAGE.min(limit - keys.len()),
                "keys_only": true,
            });
            let page = self.page(range).await?;
            for pair in pairs(&page) {
                keys.push(self.count(key_of(pair)?)?);
            }
            if page["more"] != true || keys.len() >= limit {
                return Ok(keys);
            }
        }
    }

    async fn entries(&mut self, keys: &[String]) -> Result<Vec<(String, String)>, ClientError> {
        let mut entries = Vec::with_capacity(keys.len());
        for keys in keys.chunks(VALUES_PER_PAGE) {
            let end = successor(&keys[keys.len() - 1]);
            let page =
                self.page(json!({ "key": encoded(&keys[0]), "range_end": encoded(end) })).await?;
            for pair in pairs(&page) {
                entries.push((key_of(pair)?, self.count(value_of(pair)?)?));
            }
        }
        Ok(entries)
    }

    async fn page(&mut self, mut range: Value) -> Result<Value, ClientError> {
        let is_first = self.revision == 0;
        range["revision"] = self.revision.to_string().into();
        // A past revision never changes, so only the first page needs a majority.
        range["serializable"] = (!is_first).into();
        let (client, range) = (self.client, &range);
        let attempt =
            |target| async move { client.send(&target, Access::Read, "kv/range", range).await };
        let page = client.with_failover(Access::Read, attempt).await?;
        if is_first {
            self.revision = number(&page["header"], "revision");
        }
        Ok(page)
    }

    fn count(&mut self, text: String) -> Result<String, ClientError> {
        self.bytes += text.len();
        if self.bytes > MAX_BYTES {
            return Err(ClientError::Unreadable(format!(
                "the listing exceeds the {} MB limit; use /keys with `limit`, or run `etcdctl \
                 snapshot save`",
                MAX_BYTES / 1_000_000
            )));
        }
        Ok(text)
    }
}

fn pairs(page: &Value) -> impl Iterator<Item = &Value> {
    page["kvs"].as_array().into_iter().flatten()
}

/// The first key after this one.
fn successor(key: &str) -> String {
    format!("{key}\0")
}

/// The first key after all with this prefix. For etcd, a zero byte means that there is no end.
fn end_of_prefix(prefix: &str) -> Vec<u8> {
    match prefix.as_bytes().split_last() {
        // UTF-8 has no byte 255.
        Some((last, rest)) => [rest, &[last + 1]].concat(),
        None => vec![0],
    }
}
