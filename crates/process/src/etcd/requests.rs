//! Handles requests from scripts, the app, and HTTP clients for a cluster that Kvorum started.

use kvorum_api::{ApiResponse, action_of};
use kvorum_raft::store::ClientId;
use kvorum_raft::{Change, NodeId};
use kvorum_sim::cluster::{ActionError, Answer, Operation};

use super::cluster::Cluster;
use crate::live::Response;

impl Cluster {
    /// Sends a request to `via` or the leader. It's never retried, so that the app can show how a
    /// fault affects it.
    pub(super) async fn request_once(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Response {
        let target = self.client.fixed_target(via.unwrap_or_else(|| self.default_target()));
        let result = self.client.attempt(Some(client), operation, via, target).await;
        self.client.to_response(operation, result)
    }

    /// Picks the leader if it's up, or else the first member that is. Falls back to n1.
    fn default_target(&self) -> NodeId {
        let leader = self.journal.leader().map(|node| node.0);
        let mut nodes = leader.into_iter().chain(self.addresses.all().into_keys());
        NodeId(nodes.find(|node| self.processes.is_up(*node)).unwrap_or(1))
    }

    /// Responds to an HTTP client. Membership changes are performed as actions, because they also
    /// have to start or stop a process.
    pub(super) async fn handle_http_request(
        &self,
        operation: Operation,
        via: Option<NodeId>,
    ) -> ApiResponse {
        match &operation {
            Operation::Change(Change::Remove(node)) if self.addresses.all().len() == 1 => {
                let body = format!("{}: add another node first", ActionError::Last(*node));
                ApiResponse::error(409, body)
            }
            Operation::Change(_) => {
                match self.perform(&action_of(ClientId::YOU, operation.clone(), None)).await {
                    Ok(_) => ApiResponse::of(&operation, &Answer::Changed, None),
                    Err(error) => ApiResponse::unavailable(format!("{error:#}")),
                }
            }
            Operation::Write(_) | Operation::Read { .. } | Operation::Watch { .. } => {
                self.client.handle_key_request(operation, via).await
            }
        }
    }
}
