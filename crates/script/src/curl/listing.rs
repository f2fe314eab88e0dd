//! The answers of `/keys` and `/dump`.

use kvorum_sim::cluster::Cluster;

use super::{CurlAnswer, json};

/// A request for many keys, in the order of their bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Listing {
    /// At most `limit` keys that begin with `prefix`, and come after the key `after`.
    Keys { prefix: String, after: String, limit: usize },
    /// All keys with their values, as one JSON object a line.
    Dump,
}

impl Listing {
    /// Lists the latest store of the built-in Raft.
    pub fn of_cluster(&self, cluster: &Cluster) -> CurlAnswer {
        let first = match self {
            Self::Keys { prefix, after, .. } => prefix.max(after),
            Self::Dump => "",
        };
        let entries =
            cluster.latest_store().into_iter().flat_map(|(_, store)| store.entries_from(first));
        self.of(entries.map(|(key, value)| (key.as_str(), value.as_str())))
    }

    /// Lists these keys and values, which are sorted.
    pub fn of<'a>(&self, entries: impl Iterator<Item = (&'a str, &'a str)>) -> CurlAnswer {
        let body = match self {
            Self::Keys { prefix, after, limit } => {
                let mut keys = entries
                    .map(|(key, _)| key)
                    .skip_while(|key| *key < prefix.as_str() || *key <= after.as_str())
                    .take_while(|key| key.starts_with(prefix));
                let listed: Vec<String> = keys.by_ref().take(*limit).map(json).collect();
                let more = if keys.next().is_some() { r#","more":true"# } else { "" };
                format!(r#"{{"keys":[{}]{more}}}"#, listed.join(","))
            }
            Self::Dump => {
                let line =
                    |(key, value)| format!("{{\"key\":{},\"value\":{}}}\n", json(key), json(value));
                let mut lines: String = entries.map(line).collect();
                // As for every answer, the server adds the last newline.
                lines.pop();
                lines
            }
        };
        CurlAnswer { status: 200, body }
    }
}
