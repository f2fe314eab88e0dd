//! The caption for a plain write that raced with another client's.
//!
//! "It's committed, so it won't be lost" is true of such a write's entry, but it's the opposite of
//! what happened to the data.

use kvorum_raft::store::{ClientId, Key};
use kvorum_sim::cluster::{Cluster, Operation};

use super::{Outcomes, RequestRecord};
use crate::director::queries::clients::{committed_store, revision_of_entry};

impl Outcomes {
    /// The sentence to add if `write` has overwritten a change that its client hadn't read, or has
    /// itself been overwritten already.
    pub(super) fn describe_race(
        &self,
        cluster: &Cluster,
        write: &RequestRecord,
    ) -> Option<&'static str> {
        let key = write.operation.key()?;
        let revision = revision_of_entry(cluster, write.applied?.index);

        if write.operation.assignment().is_some()
            && let Some(read) = self.last_request_before(write, key)
            && matches!(read.operation, Operation::Read { .. })
            && self.has_changed_between(read, write, key)
        {
            return Some("That overwrote a change made since the last read, so an update is lost.");
        }

        let is_replaced = committed_store(cluster)?.revision_of(key) > revision;
        is_replaced.then_some("It's committed, but a later write has already replaced it.")
    }

    /// The request about `key` that the same client sent last before `write`.
    fn last_request_before(&self, write: &RequestRecord, key: &Key) -> Option<&RequestRecord> {
        let is_same_client =
            |client: ClientId| client == write.client || (client.is_own() && write.client.is_own());
        self.records.iter().rfind(|it| {
            it.id < write.id && is_same_client(it.client) && it.operation.key() == Some(key)
        })
    }

    /// Whether another write to `key` succeeded after `read` was served and before `write`.
    fn has_changed_between(&self, read: &RequestRecord, write: &RequestRecord, key: &Key) -> bool {
        let (Some(read_at), Some(written_at)) = (read.served_at, write.served_at) else {
            return false;
        };
        self.records.iter().any(|other| {
            other.operation.assignment().is_some_and(|(changed, _)| changed == key)
                && other.served_at.is_some_and(|at| read_at < at && at < written_at)
        })
    }
}
