//! Watches an etcd cluster that Kvorum didn't start, using only its API.
//!
//! We contact only the addresses that the user gave us, never the ones that a member lists. The
//! members' stores aren't sent to the app, because they may be large and any secrets in them would
//! end up in recordings.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::{BoxFuture, join_all};
use kvorum_api::{ApiResponse, Listing, Watch, action_of};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, MAX_NODES, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::cluster::members::NO_ENDPOINT;
use kvorum_trace::format::{Health, Status, System, SystemInfo};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::api::{Api, ApiError, NO_RESPONSE, array_field, parse_status, u64_field};
use super::client::{Client, ClientError};
use super::credentials::Credentials;
use super::diagnosis;
use super::executable::check_is_writable;
use super::urls::parse_endpoints;
use crate::live::{Journal, LiveCluster, LiveStore, Response};
use crate::lock;

/// How often each endpoint is polled. A failover takes this much longer than the election.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A member that has responded before is considered unreachable after this long without a response.
const POLL_TIMEOUT: Duration = Duration::from_secs(2);

/// A connection to an existing cluster, which keeps polling the cluster's endpoints.
pub struct Endpoints {
    client: Arc<Client>,
    journal: Arc<Journal>,
    cluster_id: u64,
    /// The URL and the error of each endpoint that failed when we first connected.
    failures: Vec<(String, String)>,
    known: Mutex<KnownMembers>,
    tasks: Mutex<JoinSet<()>>,
}

/// The membership that was last written to the journal.
#[derive(Default)]
struct KnownMembers {
    /// Maps etcd's member IDs to node numbers. Numbers are never reused.
    numbers: BTreeMap<u64, u32>,
    /// The current members.
    members: BTreeMap<u32, Member>,
    /// The ID of the member that last responded at each endpoint.
    responders: BTreeMap<String, u64>,
}

#[derive(Default)]
struct Member {
    health: Health,
    status: Option<Status>,
    /// The user-supplied address at which the member last answered.
    endpoint: Option<String>,
}

/// An endpoint's responses to one poll.
struct PollResponses {
    status: Value,
    /// Learners reject the request for this list.
    member_list: Result<Value, ApiError>,
}

impl PollResponses {
    fn cluster_id(&self) -> u64 {
        u64_field(&self.status["header"], "cluster_id")
    }

    fn member_id(&self) -> u64 {
        u64_field(&self.status["header"], "member_id")
    }

    fn version(&self) -> &str {
        self.status["version"].as_str().unwrap_or_default()
    }
}

/// The error is an explanation for the user.
type PollResult = Result<PollResponses, String>;

impl Endpoints {
    /// Starts watching a cluster. Each address is a URL, or a host with an optional port. Fails if
    /// no endpoint returns the member list, if the endpoints belong to different clusters, if etcd
    /// rejects the login, or if `may_write` is set and one of them runs a version that's too old.
    pub async fn connect(
        addresses: &[String],
        credentials: &Credentials,
        may_write: bool,
    ) -> Result<Arc<Self>> {
        let urls = parse_endpoints(addresses, credentials)?;
        let api = Api::new(credentials)?;
        let results = join_all(urls.iter().map(|url| poll(&api, url, false))).await;

        let mut responding = Vec::new();
        let mut failures = Vec::new();
        for (url, result) in urls.iter().zip(&results) {
            match result {
                Ok(responses) => responding.push((url.as_str(), responses)),
                Err(why) => failures.push((url.clone(), why.clone())),
            }
        }

        // The first endpoint that lists the members determines which cluster we're watching.
        let first_with_list = responding.iter().find_map(|&(url, responses)| {
            Some((url, responses, responses.member_list.as_ref().ok()?))
        });
        let Some((first_url, first, member_list)) = first_with_list else {
            bail!("Can't watch any of the endpoints.{}", describe_failed_polls(&urls, &results));
        };
        let cluster_id = first.cluster_id();
        for (url, responses) in &responding {
            if responses.cluster_id() != cluster_id {
                bail!("{first_url} and {url} belong to different clusters.");
            }
            if may_write && let Err(why) = check_is_writable(responses.version()) {
                bail!("Can't use --write with {url}: {why}, or leave out --write to only watch.");
            }
        }
        diagnosis::check_login(&api, first_url).await?;

        let journal = Arc::new(Journal::new(SystemInfo {
            engine: format!("etcd {}", first.version()),
            system: if may_write { System::WritableEndpoints } else { System::Endpoints },
            ..SystemInfo::default()
        }));
        let client = Client::new(api, Arc::clone(&journal), Duration::ZERO, REQUEST_TIMEOUT);
        let cluster = Arc::new(Self {
            client: Arc::new(client),
            journal,
            cluster_id,
            failures,
            known: Mutex::default(),
            tasks: Mutex::default(),
        });

        let urls_by_id: BTreeMap<u64, &str> =
            responding.iter().map(|&(url, responses)| (responses.member_id(), url)).collect();
        cluster.update_members(member_list, &urls_by_id);
        for (url, result) in urls.iter().zip(results) {
            let watcher = watch_endpoint(Arc::downgrade(&cluster), url.clone(), result.is_ok());
            cluster.record_poll(url, result);
            lock(&cluster.tasks).spawn(watcher);
        }
        if may_write {
            let client = Arc::clone(&cluster.client);
            lock(&cluster.tasks).spawn(async move { client.expire_keys().await });
        }
        Ok(cluster)
    }

    /// Returns a line for each member, such as `n1 is infra1 at http://10.0.0.1:2379`, followed by
    /// a line for each failed endpoint that doesn't belong to a member.
    pub fn describe_members(&self) -> Vec<String> {
        let known = lock(&self.known);
        let mut lines = Vec::new();

        for member in known.members.values() {
            let Health { node, name, url, problem, .. } = &member.health;
            lines.push(match problem {
                Some(problem) => format!("n{node} is {name} at {url}: {problem}"),
                None => format!("n{node} is {name} at {url}"),
            });
        }

        for (url, why) in &self.failures {
            let is_member = known.members.values().any(|member| member.health.url == *url);
            if !is_member {
                lines.push(format!("{url}: {why}"));
            }
        }
        lines
    }

    /// Records whatever has changed according to the latest poll of `url`.
    fn record_poll(&self, url: &str, result: PollResult) {
        let responses = match result {
            Ok(responses) => responses,
            Err(why) => return self.mark_unreachable(url, &why),
        };
        if responses.cluster_id() != self.cluster_id {
            return self.mark_unreachable(url, "its address now belongs to another cluster");
        }
        // A member that was down when we connected, or that has been replaced, gets no requests.
        if self.journal.system() == System::WritableEndpoints
            && let Err(why) = check_is_writable(responses.version())
        {
            return self.mark_unreachable(url, &why.to_string());
        }

        let member_id = responses.member_id();
        lock(&self.known).responders.insert(url.to_string(), member_id);
        if self.trusts_member_list(url, &responses.status)
            && let Ok(list) = &responses.member_list
        {
            self.update_members(list, &BTreeMap::from([(member_id, url)]));
        }
        self.record_status(member_id, url, &responses.status);
    }

    /// Whether to believe the member list from `url`. A partitioned member's list may be outdated,
    /// so we take the leader's. If we can't reach it, any member with a current leader will do.
    fn trusts_member_list(&self, url: &str, status: &Value) -> bool {
        let has_current_leader = u64_field(status, "leader") != 0
            && u64_field(status, "raftTerm") >= self.current_term();
        has_current_leader && self.endpoint_of_leader().is_none_or(|leader| leader == url)
    }

    /// Records the health and status of the member that just responded at `url`, if they changed.
    fn record_status(&self, member_id: u64, url: &str, response: &Value) {
        let mut known = lock(&self.known);
        let Some(node) = known.numbers.get(&member_id).copied() else { return };
        let status = parse_status(node, response, &known.numbers);
        let Some(member) = known.members.get_mut(&node) else { return };
        member.endpoint = Some(url.to_string());

        let errors = array_field(response, "errors").filter_map(Value::as_str);
        let health = Health {
            node,
            name: member.health.name.clone(),
            url: url.to_string(),
            problem: None,
            errors: errors.map(|error| error.trim().to_string()).collect(),
        };
        self.set_health(member, health);

        if member.status.as_ref() != Some(&status) {
            member.status = Some(status.clone());
            self.journal.record(TraceEventKind::Status(status));
        }
    }

    /// The highest term among the members that are responding. The others don't count because
    /// restoring a snapshot resets the term, and a member from before that may never return. We may
    /// not even see it fail, if another member takes over its address between two polls.
    fn current_term(&self) -> u64 {
        let known = lock(&self.known);
        let nodes = known.responders.values().filter_map(|id| known.numbers.get(id));
        let statuses = nodes.filter_map(|node| known.members.get(node)?.status.as_ref());
        statuses.map(|status| status.term).max().unwrap_or(0)
    }

    /// Records `why` as the problem of any member at `url`, and forgets that member's status.
    fn mark_unreachable(&self, url: &str, why: &str) {
        for member in lock(&self.known).members.values_mut() {
            let member_url = member.endpoint.as_deref().unwrap_or(&member.health.url);
            if member_url != url {
                continue;
            }

            member.status = None;
            let problem = Some(why.to_string());
            let health = Health { problem, errors: Vec::new(), ..member.health.clone() };
            self.set_health(member, health);
        }
    }

    /// Updates a member's health, and records it if it changed.
    fn set_health(&self, member: &mut Member, health: Health) {
        if member.health != health {
            member.health = health.clone();
            self.journal.record(TraceEventKind::Health(health));
        }
    }

    /// Updates the membership from etcd's member `list`. `urls_by_id` holds the endpoints that just
    /// responded. A new member that isn't among them is marked as having no endpoint.
    fn update_members(&self, list: &Value, urls_by_id: &BTreeMap<u64, &str>) {
        let mut known = lock(&self.known);
        let entries = known.assign_node_numbers(list);

        let (learners, voters) =
            entries.keys().partition(|node| entries[*node]["isLearner"] == true);
        self.journal.record_members(voters, learners);
        known.members.retain(|node, _| entries.contains_key(node));

        for (node, entry) in entries {
            let member = known.members.entry(node).or_default();
            let name = string_or_empty(&entry["name"]);
            let mut health = Health { node, name, ..member.health.clone() };
            if let Some(url) = urls_by_id.get(&u64_field(entry, "ID")) {
                health.url = url.to_string();
                health.problem = None;
            } else if health.url.is_empty() {
                health.url = string_or_empty(&entry["clientURLs"][0]);
                health.problem = Some(NO_ENDPOINT.to_string());
            }
            self.set_health(member, health);
        }
    }

    /// Returns a member's endpoint, if it's reachable.
    fn endpoint(&self, node: NodeId) -> Option<String> {
        let known = lock(&self.known);
        let member = known.members.get(&node.0)?;
        if member.health.problem.is_some() {
            return None;
        }
        member.endpoint.clone()
    }

    fn endpoint_of_leader(&self) -> Option<String> {
        self.endpoint(self.journal.leader()?)
    }

    /// Returns the ID that etcd assigned to `node`.
    fn member_id(&self, node: NodeId) -> Option<u64> {
        lock(&self.known).numbers.iter().find(|(_, number)| **number == node.0).map(|(id, _)| *id)
    }

    /// Responds to an HTTP client. If the operation isn't allowed on this cluster, the response
    /// says why, and suggests an `etcdctl` command for a membership change.
    async fn handle_http_request(&self, operation: Operation, via: Option<NodeId>) -> ApiResponse {
        if matches!(operation, Operation::Read { .. }) {
            return self.client.handle_key_request(operation, via).await;
        }

        let action = action_of(ClientId::YOU, operation.clone(), via);
        let Err(why) = self.journal.system().check_action(&action) else {
            return self.client.handle_key_request(operation, via).await;
        };

        let url = self.endpoint_of_leader().unwrap_or_else(|| "URL".to_string());
        let body = match action {
            Action::Add(_) => {
                format!("{why}: use `etcdctl member add NAME --peer-urls=URL --endpoints={url}`")
            }
            Action::Remove(node) => {
                let id = self.member_id(node).unwrap_or_default();
                format!("{why}: use `etcdctl member remove {id:x} --endpoints={url}`")
            }
            _ => why.to_string(),
        };
        ApiResponse::error(403, body)
    }

    /// Performs a client request or a leadership transfer, which are the only actions that don't
    /// need control of the cluster. Returns the response if the action is a request.
    async fn perform(&self, action: &Action) -> Result<Option<Response>> {
        self.journal.system().check_action(action)?;
        match action {
            Action::Request { client, operation, via } => {
                if let Some(node) = via {
                    self.endpoint(*node).with_context(|| format!("{node} can't be reached"))?;
                }
                match self.client.request(Some(*client), operation, *via).await {
                    Err(error @ ClientError::NoMajority) => Err(error.into()),
                    result => Ok(Some(self.client.to_response(operation, result))),
                }
            }
            Action::Transfer(node) => {
                self.transfer_leadership(*node).await?;
                Ok(None)
            }
            _ => bail!("Kvorum can't do this to a cluster that it didn't start"),
        }
    }

    async fn transfer_leadership(&self, node: NodeId) -> Result<()> {
        let id = self.member_id(node).with_context(|| format!("there is no node {node}"))?;
        let url = self.endpoint_of_leader().context("no leader can be reached")?;

        let path = "maintenance/transfer-leadership";
        let body = json!({ "targetID": id.to_string() });
        match self.client.api.call(&url, path, &body, REQUEST_TIMEOUT).await {
            Ok(_) => Ok(()),
            Err(error) if error.reason_contains("permission denied") => {
                bail!("only a user with the root role can transfer leadership")
            }
            Err(error) => bail!(diagnosis::with_advice(&self.client.api, &error)),
        }
    }
}

impl KnownMembers {
    /// Returns the entries of etcd's member list by node number, up to `MAX_NODES` of them. Members
    /// that we haven't seen before are numbered in order of name.
    fn assign_node_numbers<'a>(&mut self, list: &'a Value) -> BTreeMap<u32, &'a Value> {
        let mut entries: Vec<_> = array_field(list, "members").collect();
        // Shorter names go first, so that `etcd-9` comes before `etcd-10`.
        entries.sort_by_key(|entry| {
            let name = string_or_empty(&entry["name"]);
            (name.len(), name)
        });
        entries.truncate(MAX_NODES);

        let mut entries_by_node = BTreeMap::new();
        for entry in entries {
            let next_number = self.numbers.values().max().map_or(1, |node| node + 1);
            let node = *self.numbers.entry(u64_field(entry, "ID")).or_insert(next_number);
            entries_by_node.insert(node, entry);
        }
        entries_by_node
    }
}

fn string_or_empty(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_string()
}

/// Explains why each endpoint didn't return a member list, on an indented line of its own.
fn describe_failed_polls(urls: &[String], results: &[PollResult]) -> String {
    let mut text = String::new();
    for (url, result) in urls.iter().zip(results) {
        let why = match result {
            Ok(PollResponses { member_list: Err(error), .. })
                if !error.reason_contains("for learner") =>
            {
                format!("can't get the member list: {error}")
            }
            Ok(_) => "can't get the member list; use the endpoint of a voting member".to_string(),
            Err(why) => why.clone(),
        };
        text += &format!("\n  {url}: {why}");
    }
    text
}

/// Polls an endpoint until the cluster is dropped. Each endpoint has its own task, so that an
/// unresponsive one doesn't delay the others.
async fn watch_endpoint(cluster: Weak<Endpoints>, url: String, mut has_responded: bool) {
    loop {
        sleep(POLL_INTERVAL).await;
        let Some(cluster) = cluster.upgrade() else { return };

        let result = poll(&cluster.client.api, &url, has_responded).await;
        if result.is_ok() {
            has_responded = true;
        }
        cluster.record_poll(&url, result);
    }
}

/// Fetches an endpoint's status and member list. `has_responded` is whether an earlier poll worked.
async fn poll(api: &Api, url: &str, has_responded: bool) -> PollResult {
    let timeout = if has_responded { POLL_TIMEOUT } else { REQUEST_TIMEOUT };
    let status = match api.call(url, "maintenance/status", &json!({}), timeout).await {
        Ok(status) => status,
        // We know that the port is right, so advice about ports would be misleading.
        Err(ApiError::Broken(why)) if has_responded => return Err(why),
        Err(error) => {
            return Err(diagnosis::explain_status_error(api, url, &error, REQUEST_TIMEOUT).await);
        }
    };

    match api.call(url, "cluster/member/list", &json!({}), timeout).await {
        // The member has failed since it sent its status, so that status is no longer current.
        Err(ApiError::NoResponse) => Err(NO_RESPONSE.to_string()),
        member_list => Ok(PollResponses { status, member_list }),
    }
}

impl LiveStore for Endpoints {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, ApiResponse> {
        Box::pin(self.handle_http_request(operation, via))
    }

    fn list(&self, listing: Listing) -> BoxFuture<'_, ApiResponse> {
        Box::pin(async move { self.client.list(&listing).await.unwrap_or_else(ApiResponse::from) })
    }

    fn watch(&self, watch: Watch) -> BoxFuture<'_, Arc<ApiResponse>> {
        Box::pin(self.client.watch(watch))
    }

    fn check_health(&self) -> BoxFuture<'_, Result<(), ApiResponse>> {
        Box::pin(self.client.check_health())
    }
}

impl LiveCluster for Endpoints {
    fn journal(&self) -> &Arc<Journal> {
        &self.journal
    }

    fn perform_action<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<Response>>> {
        Box::pin(self.perform(action))
    }

    fn shut_down(&self) -> BoxFuture<'_, ()> {
        Box::pin(async { lock(&self.tasks).abort_all() })
    }
}
