//! Performs script actions on a real etcd cluster.

use anyhow::{Context, Result, bail, ensure};
use kvorum_raft::NodeId;
use kvorum_sim::cluster::{Action, MAX_NODES};
use kvorum_trace::format::{System, TraceAnswer};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::api::{ApiError, number};
use super::cluster::Cluster;

/// The delay before retrying a request that etcd can't serve yet.
const RETRY_DELAY: std::time::Duration = std::time::Duration::from_millis(500);

impl Cluster {
    /// Performs an action. Returns the answer if it is a client's request.
    pub(super) async fn perform(&self, action: &Action) -> Result<Option<TraceAnswer>> {
        System::Etcd.check_action(action)?;
        match action {
            Action::Request { client, operation, via } => {
                via.map(|node| self.known(node)).transpose()?;
                return Ok(Some(self.request_once(*client, operation, *via).await));
            }
            Action::Kill(node) => {
                ensure!(self.processes.kill(self.known(*node)?), "{node} is already down");
            }
            Action::Wipe(node) => {
                let node = self.known(*node)?;
                self.processes.kill(node);
                self.processes.wipe(node)?;
            }
            Action::Restart(node) => return self.restart(*node, action).await.map(|()| None),
            Action::Pause(node) => self.processes.pause(self.known(*node)?, true)?,
            Action::Resume(node) => self.processes.pause(self.known(*node)?, false)?,
            Action::Partition(_) | Action::Cut { .. } | Action::Mend { .. } | Action::Heal => {
                return self.network.change_links(action).map(|()| None);
            }
            Action::Mail { which, handling } => {
                return self.network.handle(*which, *handling).map(|_| None);
            }
            Action::Add(node) => return self.add(*node, false).await.map(|()| None),
            Action::Learn(node) => return self.add(*node, true).await.map(|()| None),
            Action::Remove(node) => return self.remove(*node).await.map(|()| None),
            Action::Transfer(node) => return self.transfer(*node).await.map(|()| None),
            _ => bail!("a real etcd cluster doesn't support this"),
        }
        self.journal.record_action(action);
        Ok(None)
    }

    /// The member's number. Fails if there is no such member.
    fn known(&self, node: NodeId) -> Result<u32> {
        self.addresses.of_node(node.0).with_context(|| format!("there is no node {node}"))?;
        Ok(node.0)
    }

    async fn restart(&self, node: NodeId, action: &Action) -> Result<()> {
        let number = self.known(node)?;
        ensure!(!self.processes.runs(number), "{node} is already running");
        if !self.processes.has_data(number) {
            // The others rely on its lost data. A member that was added later would even start its
            // own cluster.
            bail!(
                "{node}'s disk is empty, so it can't rejoin. Remove {node} and add a new node \
                 instead"
            );
        }
        let ports = self.addresses.of_node(number).context("it was removed")?;
        self.start_process(number, ports, false)?;
        self.journal.record_action(action);
        sleep(RETRY_DELAY * 2).await;
        if !self.processes.runs(number) {
            bail!(
                "{node} stopped again right after its restart: {}",
                self.processes.fatal_error(number)
            );
        }
        Ok(())
    }

    /// Adds a member, or promotes a learner.
    async fn add(&self, node: NodeId, is_learner: bool) -> Result<()> {
        let number = node.0;
        if self.addresses.of_node(number).is_some() {
            let is_promotion = !is_learner && self.journal.look(|cluster| cluster.is_learner(node));
            ensure!(is_promotion, "{node} is already a member");
            let id = self.id_of(number).await?;
            self.ask_leader("cluster/member/promote", &json!({ "ID": id.to_string() })).await?;
            return Ok(());
        }
        ensure!((1..=MAX_NODES as u32).contains(&number), "nodes are named n1 to n{MAX_NODES}");
        let ports = self.addresses.add(number)?;
        self.start_proxy(number, ports).await?;
        let url = format!("http://127.0.0.1:{}", ports.gate);
        let body = json!({ "peerURLs": [url], "isLearner": is_learner });
        if let Err(error) = self.ask_leader("cluster/member/add", &body).await {
            self.release_ports(number)?;
            return Err(error);
        }
        self.wait_until_known_to_all(number).await;
        self.start_member(number, ports, true)?;
        if self.wait_until_started(number).await {
            return Ok(());
        }
        let why = self.processes.fatal_error(number);
        // A member that never runs would only make majorities harder to reach.
        self.remove(node).await.with_context(|| format!("{node} could not start: {why}"))?;
        bail!("{node} could not start, so it was removed: {why}")
    }

    /// Waits until every running member lists the new one. A new member compares its member list
    /// with that of the first peer that answers, and exits if they differ.
    async fn wait_until_known_to_all(&self, new: u32) {
        let until = Instant::now() + self.options.pace.client_timeout();
        for (node, ports) in self.addresses.all() {
            while node != new && self.processes.is_up(node) && Instant::now() < until {
                let body = json!({ "linearizable": false });
                let answer = self
                    .client
                    .api
                    .ask(&ports.url(), "cluster/member/list", &body, RETRY_DELAY)
                    .await;
                if answer.is_ok_and(|answer| self.members(&answer).any(|(member, _)| member == new))
                {
                    break;
                }
                sleep(RETRY_DELAY / 10).await;
            }
        }
    }

    /// Waits until a new member reports its status or exits. Returns whether it runs.
    async fn wait_until_started(&self, node: u32) -> bool {
        let until = Instant::now() + self.options.pace.client_timeout();
        let Some(ports) = self.addresses.of_node(node) else { return false };
        while self.processes.runs(node) && Instant::now() < until {
            let answer = self
                .client
                .api
                .ask(&ports.url(), "maintenance/status", &json!({}), RETRY_DELAY)
                .await;
            if answer.is_ok() {
                return true;
            }
            sleep(RETRY_DELAY / 5).await;
        }
        self.processes.runs(node)
    }

    async fn remove(&self, node: NodeId) -> Result<()> {
        let number = self.known(node)?;
        let id = self.id_of(number).await?;
        self.ask_leader("cluster/member/remove", &json!({ "ID": id.to_string() })).await?;
        // The member may already have exited, on learning of its removal.
        self.processes.kill(number);
        self.processes.wipe(number)?;
        self.release_ports(number)?;
        self.journal.record(self.journal.look(|cluster| cluster.members_without(node)));
        Ok(())
    }

    async fn transfer(&self, node: NodeId) -> Result<()> {
        let id = self.id_of(self.known(node)?).await?;
        let body = json!({ "targetID": id.to_string() });
        self.ask_leader("maintenance/transfer-leadership", &body).await.map(drop)
    }

    /// Etcd's own id of a member.
    async fn id_of(&self, node: u32) -> Result<u64> {
        let answer = self.ask_leader("cluster/member/list", &json!({})).await?;
        let member = self.members(&answer).find(|(member, _)| *member == node);
        let (_, member) =
            member.with_context(|| format!("n{node} is not a member of the cluster"))?;
        Ok(number(member, "ID"))
    }

    /// Our nodes in etcd's member list, each with its number.
    pub(super) fn members<'a>(&self, list: &'a Value) -> impl Iterator<Item = (u32, &'a Value)> {
        list["members"].as_array().into_iter().flatten().filter_map(|member| {
            let (_, port) = member["peerURLs"][0].as_str()?.rsplit_once(':')?;
            Some((self.addresses.at_gate(port.parse().ok()?)?, member))
        })
    }

    /// Sends a request to the leader, with retries: etcd refuses a membership change until all
    /// members are healthy.
    async fn ask_leader(&self, path: &str, body: &Value) -> Result<Value> {
        let timeout = self.options.pace.client_timeout();
        let until = Instant::now() + timeout * 2;
        let mut last = ApiError::Unanswered;
        while Instant::now() < until {
            if let Some(ports) =
                self.journal.leader().and_then(|leader| self.addresses.of_node(leader.0))
            {
                match self.client.api.ask(&ports.url(), path, body, timeout).await {
                    Ok(answer) => return Ok(answer),
                    Err(ApiError::Refused { why, .. }) if !is_temporary(&why) => {
                        bail!("etcd rejected the request: {why}")
                    }
                    Err(error) => last = error,
                }
            }
            sleep(RETRY_DELAY).await;
        }
        match self.journal.leader() {
            None => bail!("there is no leader, so this can't be done now"),
            Some(_) => bail!("{last}"),
        }
    }
}

/// Whether a refusal is temporary.
fn is_temporary(why: &str) -> bool {
    ["unhealthy", "not enough started", "in sync with leader", "not leader"]
        .iter()
        .any(|words| why.contains(words))
}
