//! Serves the store's HTTP API from a cluster of processes, as far as Maelstrom's protocol allows.

use std::future::ready;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use kvorum_api::{ApiResponse, Listing, Watch, action_of};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::Operation;
use kvorum_trace::UnsupportedCommand;
use kvorum_trace::cluster::members;

use super::cluster::Cluster;
use crate::live::{LiveCluster, LiveStore};

impl LiveStore for Cluster {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, ApiResponse> {
        Box::pin(async move {
            let action = action_of(ClientId::YOU, operation.clone(), via);
            match self.perform_action(&action).await {
                Ok(Some(response)) => response.to_http(&operation),
                Ok(None) => ApiResponse::unavailable("the cluster didn't respond".to_string()),
                // A 503 would invite the client to retry, which wouldn't help.
                Err(error) if error.is::<UnsupportedCommand>() => {
                    ApiResponse::error(403, error.to_string())
                }
                Err(error) => ApiResponse::unavailable(format!("{error:#}")),
            }
        })
    }

    fn list(&self, _: Listing) -> BoxFuture<'_, ApiResponse> {
        let body = "this cluster doesn't support listing keys".to_string();
        Box::pin(ready(ApiResponse::error(501, body)))
    }

    fn watch(&self, _: Watch) -> BoxFuture<'_, Arc<ApiResponse>> {
        let response = ApiResponse::error(403, UnsupportedCommand::NEEDS_REVISIONS.to_string());
        Box::pin(ready(Arc::new(response)))
    }

    /// Succeeds if any node is running. The program may not use Raft, so it may not need a
    /// majority.
    fn check_health(&self) -> BoxFuture<'_, Result<(), ApiResponse>> {
        Box::pin(async {
            if self.journal().with_cluster(|cluster| {
                members::member_states(cluster).any(|member| member.is_reachable)
            }) {
                return Ok(());
            }
            Err(ApiResponse::unavailable("no node is running".to_string()))
        })
    }
}
