//! A real cluster behind the store's routes.

use std::sync::Arc;

use kvorum_hub_protocol::{LIMITS, StoreRequest, health_answer, observed_state};
use kvorum_process::live::LiveStore;
use kvorum_raft::Change;
use kvorum_script::{CurlAnswer, Route};
use kvorum_sim::cluster::{ActionError, Operation};
use kvorum_trace::members;
use tokio::sync::Semaphore;

use crate::store_api::Store;

#[derive(Clone)]
pub(crate) struct RealStore {
    cluster: Arc<dyn LiveStore>,
    /// Has a permit for each request that may wait.
    places: Arc<Semaphore>,
}

impl RealStore {
    pub(crate) fn new(cluster: Arc<dyn LiveStore>) -> Self {
        Self { cluster, places: Arc::new(Semaphore::new(LIMITS.waiting)) }
    }

    async fn follow(self, route: Route) -> CurlAnswer {
        let Ok(_place) = self.places.try_acquire() else {
            let why = format!(
                "the server is busy with {} other requests; try again later",
                LIMITS.waiting
            );
            return CurlAnswer::unavailable(why);
        };
        let journal = self.cluster.journal();
        let is_unknown = |node| journal.look(|cluster| members::one(cluster, node).is_none());
        match route {
            Route::Request(_, Some(node)) if is_unknown(node) => {
                CurlAnswer::bad_request(ActionError::Unknown(node).to_string())
            }
            Route::Request(Operation::Change(Change::Remove(node)), _) if is_unknown(node) => {
                let body =
                    format!("{}; see /cluster for a list of nodes", ActionError::Unknown(node));
                CurlAnswer { status: 404, body }
            }
            Route::Request(operation, via) => self.cluster.request(operation, via).await,
            Route::AddNode => {
                let node = journal.look(|cluster| cluster.next_node());
                self.cluster.request(Operation::Change(Change::Add(node)), None).await
            }
            Route::List(listing) => self.cluster.list(listing).await,
            Route::Cluster => journal.look(observed_state),
            Route::Repair => {
                let body = "/repair only works with the built-in cluster".to_string();
                CurlAnswer { status: 501, body }
            }
            Route::Health => health_answer(self.cluster.check_health().await),
        }
    }
}

impl Store for RealStore {
    async fn answer(&self, request: StoreRequest) -> CurlAnswer {
        let route = match Route::parse(&request.path, &request.parameters) {
            Ok(route) => route,
            Err(answer) => return answer,
        };
        // A task of its own goes on if the client hangs up, so no request or new member stays half
        // done.
        let answer = tokio::spawn(self.clone().follow(route)).await;
        answer.unwrap_or_else(|error| CurlAnswer::unavailable(error.to_string()))
    }
}
