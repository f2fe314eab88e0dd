//! Serves the HTTP API from a cluster of real processes.

use std::sync::Arc;

use kvorum_api::{ApiResponse, ClusterStatus, NodeStatus, ResponseBody, Route};
use kvorum_process::live::LiveStore;
use kvorum_raft::Change;
use kvorum_raft::store::ClientId;
use kvorum_server_protocol::LIMITS;
use kvorum_sim::cluster::Operation;
use kvorum_trace::cluster::members;
use tokio::sync::Semaphore;

use crate::api::{Reply, Store};
use crate::http::open_files::OPEN_FILES;

#[derive(Clone)]
pub(crate) struct RealStore {
    cluster: Arc<dyn LiveStore>,
    /// Limits how many requests can be in progress at once.
    request_permits: Arc<Semaphore>,
    watch_permits: Arc<Semaphore>,
}

/// A watch can need a connection to the cluster as well as its own.
fn max_watches() -> usize {
    OPEN_FILES.max_watches_with(2)
}

impl RealStore {
    pub(crate) fn new(cluster: Arc<dyn LiveStore>) -> Self {
        Self {
            cluster,
            request_permits: Arc::new(Semaphore::new(LIMITS.waiting)),
            watch_permits: Arc::new(Semaphore::new(max_watches())),
        }
    }

    /// Executes a parsed API request on the real cluster.
    async fn execute(self, route: Route) -> Reply {
        // The journal records everything that we've observed about the cluster.
        let journal = self.cluster.journal();
        let is_unknown =
            |node| journal.with_cluster(|cluster| members::member_state(cluster, node).is_none());
        let response = match route {
            Route::Request(_, Some(via)) if is_unknown(via) => ApiResponse::unknown_via(via),
            Route::Request(Operation::Change(Change::Remove(node)), _) if is_unknown(node) => {
                ApiResponse::unknown_member(node)
            }
            Route::Request(operation, via) => self.cluster.request(operation, via).await,
            Route::AddNode => {
                let node = journal.with_cluster(|cluster| cluster.next_node());
                self.cluster.request(Operation::Change(Change::Add(node)), None).await
            }
            Route::List(listing) => self.cluster.list(listing).await,
            Route::Watch(watch) => return Reply::Shared(self.cluster.watch(watch).await),
            Route::Cluster => journal.with_cluster(cluster_status),
            Route::Repair => {
                ApiResponse::error(501, "/repair only works with the built-in cluster".to_string())
            }
            Route::SkipRevisions => ApiResponse::cannot_skip_revisions(),
            Route::Health => {
                self.cluster.check_health().await.err().unwrap_or(ApiResponse::healthy(None))
            }
        };
        response.into()
    }
}

impl Store for RealStore {
    async fn respond(&self, route: Route, _: Option<ClientId>) -> Reply {
        // Watchers have their own limit, and a watch should end if its client disconnects.
        if matches!(route, Route::Watch(_)) {
            let Ok(_permit) = self.watch_permits.try_acquire() else {
                return ApiResponse::too_many_watches(max_watches()).into();
            };
            return self.clone().execute(route).await;
        }

        let Ok(permit) = Arc::clone(&self.request_permits).try_acquire_owned() else {
            return ApiResponse::busy(LIMITS.waiting).into();
        };
        // This future is dropped if the client disconnects. A separate task keeps running, so an
        // operation such as adding a node is never left half finished.
        let execution = self.clone().execute(route);
        let task = tokio::spawn(async move {
            let _permit = permit;
            execution.await
        });
        task.await.unwrap_or_else(|error| ApiResponse::unavailable(error.to_string()).into())
    }
}

/// Responds to `/cluster` with what we've observed about each node.
fn cluster_status(observed: &kvorum_trace::Cluster) -> ApiResponse {
    let nodes = observed.states().map(|(id, state, term)| {
        let health = members::member_state(observed, id).and_then(|member| member.health);
        let problem = health.and_then(|health| health.problem.as_ref().or(health.errors.first()));
        NodeStatus {
            name: id.to_string(),
            state,
            term,
            member: health.map(|health| health.name.clone()),
            address: health.map(|health| health.url.clone()),
            problem: problem.cloned(),
        }
    });
    let status = ClusterStatus {
        leader: members::leader(observed).map(|leader| leader.to_string()),
        nodes: nodes.collect(),
        broken: observed.broken().into_iter().map(String::from).collect(),
    };
    ResponseBody::Cluster(Box::new(status)).into()
}
