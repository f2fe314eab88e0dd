//! The requests of scripts, pages and terminals to a cluster that Kvorum has started.

use kvorum_raft::store::ClientId;
use kvorum_raft::{Change, NodeId};
use kvorum_script::{CurlAnswer, action_of, http_answer};
use kvorum_sim::cluster::{ActionError, Answer, Operation};
use kvorum_trace::format::TraceAnswer;

use super::cluster::Cluster;

impl Cluster {
    /// Sends a request once, to `via` or to the leader, so that the page shows what a fault does to
    /// it.
    pub(super) async fn request_once(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> TraceAnswer {
        let target = self.client.fixed_target(via.unwrap_or_else(|| self.default_target()));
        self.client
            .outcome(operation, self.client.attempt(Some(client), operation, via, target).await)
    }

    /// The default target of a request: the leader, or any running member.
    fn default_target(&self) -> NodeId {
        let leader = self.journal.leader().map(|node| node.0);
        let mut nodes = leader.into_iter().chain(self.addresses.all().into_keys());
        NodeId(nodes.find(|node| self.processes.is_up(*node)).unwrap_or(1))
    }

    /// Answers a terminal.
    pub(super) async fn answer(&self, operation: Operation, via: Option<NodeId>) -> CurlAnswer {
        match &operation {
            Operation::Change(Change::Remove(node)) if self.addresses.all().len() == 1 => {
                let body = format!("{}: add another node first", ActionError::Last(*node));
                CurlAnswer { status: 409, body }
            }
            Operation::Change(_) => {
                match self.perform(&action_of(ClientId::YOU, operation.clone(), None)).await {
                    Ok(_) => http_answer(&operation, &Answer::Changed),
                    Err(error) => CurlAnswer::unavailable(format!("{error:#}")),
                }
            }
            _ => self.client.answer(operation, via).await,
        }
    }
}
