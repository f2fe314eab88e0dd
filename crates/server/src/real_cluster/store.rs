//! Serves the HTTP API from a cluster of real processes.

use std::sync::Arc;

use kvorum_hub_protocol::{LIMITS, StoreRequest, health_response, observed_state};
use kvorum_process::live::LiveStore;
use kvorum_raft::Change;
use kvorum_script::{CurlAnswer, Route};
use kvorum_sim::cluster::{ActionError, Operation};
use kvorum_trace::cluster::members;
use tokio::sync::Semaphore;

use crate::api::Store;

#[derive(Clone)]
pub(crate) struct RealStore {
    cluster: Arc<dyn LiveStore>,
    /// Limits how many requests can be in progress at once.
    request_permits: Arc<Semaphore>,
}

impl RealStore {
    pub(crate) fn new(cluster: Arc<dyn LiveStore>) -> Self {
        Self { cluster, request_permits: Arc::new(Semaphore::new(LIMITS.waiting)) }
    }

    /// Executes a parsed API request on the real cluster.
    async fn execute(self, route: Route) -> CurlAnswer {
        let Ok(_permit) = self.request_permits.try_acquire() else {
            let reason = format!(
                "the server is busy with {} other requests; try again later",
                LIMITS.waiting
            );
            return CurlAnswer::unavailable(reason);
        };

        // The journal records everything that we've observed about the cluster.
        let journal = self.cluster.journal();
        let is_unknown =
            |node| journal.with_cluster(|cluster| members::member_state(cluster, node).is_none());
        match route {
            Route::Request(_, Some(via)) if is_unknown(via) => {
                CurlAnswer::bad_request(ActionError::Unknown(via).to_string())
            }
            Route::Request(Operation::Change(Change::Remove(node)), _) if is_unknown(node) => {
                let body =
                    format!("{}; see /cluster for a list of nodes", ActionError::Unknown(node));
                CurlAnswer { status: 404, body }
            }
            Route::Request(operation, via) => self.cluster.request(operation, via).await,
            Route::AddNode => {
                let node = journal.with_cluster(|cluster| cluster.next_node());
                self.cluster.request(Operation::Change(Change::Add(node)), None).await
            }
            Route::List(listing) => self.cluster.list(listing).await,
            Route::Cluster => journal.with_cluster(observed_state),
            Route::Repair => {
                let body = "/repair only works with the built-in cluster".to_string();
                CurlAnswer { status: 501, body }
            }
            Route::Health => health_response(self.cluster.check_health().await),
        }
    }
}

impl Store for RealStore {
    async fn respond(&self, request: StoreRequest) -> CurlAnswer {
        let route = match Route::parse(&request.path, &request.parameters) {
            Ok(route) => route,
            Err(error) => return error,
        };

        // This future is dropped if the client disconnects. A separate task keeps running, so an
        // operation such as adding a node is never left half finished.
        let task = tokio::spawn(self.clone().execute(route));
        task.await.unwrap_or_else(|error| CurlAnswer::unavailable(error.to_string()))
    }
}
