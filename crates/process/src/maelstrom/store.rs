//! Serves the store's HTTP API from a cluster of processes, as far as Maelstrom's protocol allows.

use std::future::ready;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{CurlAnswer, Listing, Watch, action_of};
use kvorum_sim::cluster::Operation;
use kvorum_trace::UnsupportedCommand;
use kvorum_trace::cluster::members;

use super::cluster::Cluster;
use crate::live::{LiveCluster, LiveStore};

impl LiveStore for Cluster {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, CurlAnswer> {
        Box::pin(async move {
            let action = action_of(ClientId::YOU, operation.clone(), via);
            match self.perform_action(&action).await {
                Ok(Some(response)) => response.to_http(&operation),
                Ok(None) => CurlAnswer::unavailable("the cluster didn't respond".to_string()),
                // A 503 would invite the client to retry, which wouldn't help.
                Err(error) if error.is::<UnsupportedCommand>() => {
                    CurlAnswer::new(403, error.to_string())
                }
                Err(error) => CurlAnswer::unavailable(format!("{error:#}")),
            }
        })
    }

    fn list(&self, _: Listing) -> BoxFuture<'_, CurlAnswer> {
        let body = "this cluster doesn't support listing keys".to_string();
        Box::pin(ready(CurlAnswer::new(501, body)))
    }

    fn watch(&self, _: Watch) -> BoxFuture<'_, Arc<CurlAnswer>> {
        let response = CurlAnswer::new(403, UnsupportedCommand::NEEDS_REVISIONS.to_string());
        Box::pin(ready(Arc::new(response)))
    }

    /// Succeeds if any node is running. The program may not use Raft, so it may not need a
    /// majority.
    fn check_health(&self) -> BoxFuture<'_, Result<(), CurlAnswer>> {
        Box::pin(async {
            if self.journal().with_cluster(|cluster| {
                members::member_states(cluster).any(|member| member.is_reachable)
            }) {
                return Ok(());
            }
            Err(CurlAnswer::unavailable("no node is running".to_string()))
        })
    }
}
