//! Performs script actions on a cluster of processes.

use std::fs;

use anyhow::{Context, Result, bail, ensure};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, Operation};
use kvorum_trace::format::{System, TraceAnswer};

use super::cluster::Cluster;
use super::node::Node;
use super::protocol::{self, Reply, UNAVAILABLE};
use crate::live::unanswered;

impl Cluster {
    pub(super) async fn perform(&self, action: &Action) -> Result<Option<TraceAnswer>> {
        System::Program.check_action(action)?;
        match action {
            Action::Request { client, operation, via } => {
                return self.request(*client, operation, *via).await.map(Some);
            }
            Action::Partition(_) | Action::Cut { .. } | Action::Mend { .. } | Action::Heal => {
                return self.router.change_links(action).map(|()| None);
            }
            Action::Mail { which, handling } => {
                return self.router.handle(*which, *handling).map(|()| None);
            }
            Action::Kill(node) => {
                ensure!(self.runs(*node)?, "{node} is already down");
                self.nodes().remove(&node.0);
            }
            Action::Restart(node) => {
                ensure!(!self.runs(*node)?, "{node} is already running");
                self.start_node(node.0)?;
            }
            Action::Wipe(node) => self.wipe(*node)?,
            Action::Pause(node) => self.pause(*node, true)?,
            Action::Resume(node) => self.pause(*node, false)?,
            _ => bail!("a cluster of processes doesn't support this"),
        }
        self.journal.record_action(action);
        Ok(None)
    }

    /// Whether the node's process exists, paused or not. Fails for an unknown node.
    fn runs(&self, node: NodeId) -> Result<bool> {
        ensure!((1..=self.options.nodes).contains(&node.0), "there is no node {node}");
        Ok(self.nodes().get(&node.0).is_some_and(Node::runs))
    }

    fn wipe(&self, node: NodeId) -> Result<()> {
        self.runs(node)?;
        self.nodes().remove(&node.0);
        let folder = self.options.folder(node.0);
        fs::remove_dir_all(&folder)
            .and_then(|()| fs::create_dir(&folder))
            .with_context(|| format!("can't clear the folder {}", folder.display()))
    }

    fn pause(&self, node: NodeId, is_paused: bool) -> Result<()> {
        ensure!(self.runs(node)?, "{node} is down");
        let mut nodes = self.nodes();
        let Some(process) = nodes.get_mut(&node.0) else { bail!("{node} is down") };
        let state = if is_paused { "paused" } else { "running" };
        ensure!(process.is_paused != is_paused, "{node} is already {state}");
        process.pause(is_paused)
    }

    /// Asks the named node, or the leader. If no leader is known, it asks one node after another
    /// while they answer that they are unavailable.
    async fn request(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<TraceAnswer> {
        let body =
            protocol::request(operation).context("Maelstrom doesn't support this request")?;
        let mut outcome = unanswered(operation);
        for node in self.request_targets(via)? {
            let mut is_unavailable = false;
            let answer = async {
                let reply = self.call_checked(client.0, node, body.clone(), "value").await;
                let Some(Reply { body: answer, .. }) = reply else {
                    return unanswered(operation);
                };
                is_unavailable = protocol::error_code(&answer) == Some(UNAVAILABLE);
                protocol::parse_answer(operation, &answer).unwrap_or_else(|sentence| {
                    self.report_problem(node, sentence);
                    unanswered(operation)
                })
            };
            outcome = self.requests.follow(client, operation, via, node, answer).await;
            if !is_unavailable {
                break;
            }
        }
        Ok(outcome)
    }

    fn request_targets(&self, via: Option<NodeId>) -> Result<Vec<u32>> {
        if let Some(node) = via.or_else(|| self.journal.leader()) {
            return self.runs(node).map(|_| vec![node.0]);
        }
        let nodes = self.nodes();
        let up = nodes.iter().filter(|(_, process)| process.runs() && !process.is_paused);
        let up: Vec<_> = up.map(|(node, _)| *node).collect();
        Ok(if up.is_empty() { vec![1] } else { up })
    }
}
