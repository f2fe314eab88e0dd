//! The data that a run inherits at its checkpoint, as a judge of the clients' history must know it.

use std::collections::BTreeMap;

use kvorum_raft::store::{Command, Key, Request, Store, Value};
use kvorum_raft::{Index, Payload};

use crate::cluster::{Cluster, RequestId};

#[derive(Debug)]
pub struct InheritedData {
    values: Store,
    open_writes: BTreeMap<Key, Vec<(RequestId, Command)>>,
}

impl InheritedData {
    /// The data of a cluster at the beginning of its run.
    pub fn of(cluster: &Cluster) -> Self {
        let (applied, values) = cluster.latest_store().unzip();
        let mut requests = BTreeMap::new();
        for server in cluster.servers() {
            for entry in server.disk.durable().log.from(Index::after(applied), usize::MAX) {
                if let Payload::Command(data) = &entry.payload
                    && let Some(request) = Request::decode(data.as_bytes())
                {
                    requests.insert((request.session, request.seq), request.command);
                }
            }
        }
        let mut open_writes: BTreeMap<Key, Vec<_>> = BTreeMap::new();
        // The run's own requests count up from 1.
        for (id, command) in (0..u64::MAX).rev().map(RequestId).zip(requests.into_values()) {
            open_writes.entry(command.key().clone()).or_default().push((id, command));
        }
        Self { values: values.cloned().unwrap_or_default(), open_writes }
    }

    pub fn value(&self, key: &Key) -> Option<&Value> {
        self.values.get(key)
    }

    /// The writes that are in a log, but that no node has applied. They may still take effect.
    pub fn open_writes(&self, key: &Key) -> &[(RequestId, Command)] {
        self.open_writes.get(key).map_or(&[], Vec::as_slice)
    }
}
