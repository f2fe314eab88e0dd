//! The answers of `/keys` and `/dump`.

use kvorum_raft::Index;
use kvorum_raft::store::Store;
use kvorum_sim::cluster::{Cluster, Server};

use super::{CurlAnswer, json};

/// A request for many keys, in the order of their bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Listing {
    /// At most `limit` keys that begin with `prefix`, and come after the key `after`. The first
    /// `offset` such keys are skipped.
    Keys { prefix: String, after: String, offset: usize, limit: usize },
    /// All keys with their values, as one JSON object a line.
    Dump,
}

impl Listing {
    /// Lists the served store of the built-in Raft.
    pub fn of_cluster(&self, cluster: &Cluster) -> CurlAnswer {
        let first = match self {
            Self::Keys { prefix, after, .. } => prefix.max(after),
            Self::Dump => "",
        };
        let entries =
            served_store(cluster).into_iter().flat_map(|(_, store)| store.entries_from(first));
        self.of(entries.map(|(key, value)| (key.as_str(), value.as_str())))
    }

    /// Lists these keys and values, which are sorted.
    pub fn of<'a>(&self, entries: impl Iterator<Item = (&'a str, &'a str)>) -> CurlAnswer {
        let body = match self {
            Self::Keys { prefix, after, offset, limit } => {
                let mut keys = entries
                    .map(|(key, _)| key)
                    .skip_while(|key| *key < prefix.as_str() || *key <= after.as_str())
                    .take_while(|key| key.starts_with(prefix))
                    .skip(*offset);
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

/// The store whose values a read gets, and its last index.
///
/// In Raft, that is the one that has applied the most entries. But once disks were wiped or a rule
/// was off, the cluster may have lost those entries, and have gone on without them.
pub fn served_store(cluster: &Cluster) -> Option<(Index, &Store)> {
    if !cluster.is_modified() {
        return cluster.latest_store();
    }
    if let Some(leader) = cluster.leader().and_then(|id| cluster.server(id))
        && let (Some(node), Some((applied, store))) = (leader.node(), applied_store(leader))
        && node.log().term_at(applied) == Some(node.current_term())
    {
        return Some((applied, store));
    }
    let logs = cluster.servers().map(|server| &server.disk().durable().log);
    let on_disk = logs.filter_map(|log| log.last_index()).max();
    let running = || cluster.servers().filter_map(applied_store).max_by_key(|(index, _)| *index);
    cluster.latest_store().filter(|(index, _)| Some(*index) <= on_disk).or_else(running)
}

fn applied_store(server: &Server) -> Option<(Index, &Store)> {
    server.node()?.last_applied().zip(server.store())
}
