//! An etcd cluster that somebody else runs, seen through its API alone.
//!
//! Only the addresses that the user has named are contacted, never those that a member lists. The
//! page gets no stores: they may be large, and their secrets would end up in recordings.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures_util::future::{BoxFuture, join_all};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{CurlAnswer, Listing, action_of};
use kvorum_sim::cluster::{Action, MAX_NODES, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::cluster::members::NO_ENDPOINT;
use kvorum_trace::format::{Health, Status, System, SystemInfo, TraceAnswer};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::api::{Api, ApiError, SILENT, number, status};
use super::client::{Client, ClientError};
use super::credentials::Credentials;
use super::diagnosis;
use super::urls::urls;
use crate::live::{Journal, Live, LiveStore};
use crate::lock;

/// How often each endpoint is polled. A failover takes this much longer than the election.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// After this silence, a member that has answered before counts as unreachable.
const POLL_TIMEOUT: Duration = Duration::from_secs(2);

/// The endpoints of one cluster.
pub struct Endpoints {
    client: Client,
    journal: Arc<Journal>,
    /// Etcd's id of the cluster.
    id: u64,
    /// The endpoints that failed at the start, each with the cause.
    failures: Vec<(String, String)>,
    known: Mutex<KnownMembers>,
    watchers: Mutex<JoinSet<()>>,
}

/// The membership that was last written to the journal.
#[derive(Default)]
struct KnownMembers {
    /// Maps etcd's member ids to node numbers. Numbers are never reused.
    numbers: BTreeMap<u64, u32>,
    /// The current members.
    members: BTreeMap<u32, Member>,
}

#[derive(Default)]
struct Member {
    health: Health,
    status: Option<Status>,
    /// The user-supplied address at which the member last answered.
    endpoint: Option<String>,
}

/// An endpoint's answers to `maintenance/status`, and to `cluster/member/list`, which a learner
/// refuses.
type PollResponses = (Value, Result<Value, ApiError>);

impl Endpoints {
    /// Starts watching. An address is a URL, or a host with or without a port. Fails if no endpoint
    /// answers, or if they belong to different clusters.
    pub async fn connect(
        addresses: &[String],
        credentials: &Credentials,
        may_write: bool,
    ) -> Result<Arc<Self>> {
        let urls = urls(addresses, credentials.cacert.is_some())?;
        let api = Api::new(credentials)?;
        let answers = join_all(urls.iter().map(|url| poll(&api, url, false))).await;
        let answers: Vec<_> = urls.iter().zip(answers).collect();
        let answered =
            || answers.iter().filter_map(|(url, answer)| Some((url, answer.as_ref().ok()?)));
        let Some((first, (report, Ok(list)))) = answered().find(|(_, answer)| answer.1.is_ok())
        else {
            let why = |(url, answer): &(_, Result<PollResponses, String>)| match answer {
                Ok((_, Err(error))) if !error.says("for learner") => {
                    format!("\n  {url}: can't get the member list: {error}")
                }
                Ok(_) => {
                    format!(
                        "\n  {url}: can't get the member list; use the endpoint of a voting member"
                    )
                }
                Err(why) => format!("\n  {url}: {why}"),
            };
            bail!(
                "Can't watch any of the endpoints.{}",
                answers.iter().map(why).collect::<String>()
            );
        };
        let id = number(&report["header"], "cluster_id");
        if let Some((other, _)) =
            answered().find(|(_, answer)| number(&answer.0["header"], "cluster_id") != id)
        {
            bail!("{first} and {other} belong to different clusters.");
        }
        let journal = Arc::new(Journal::new(SystemInfo {
            engine: format!("etcd {}", report["version"].as_str().unwrap_or_default()),
            system: if may_write { System::WritableEndpoints } else { System::Endpoints },
            ..SystemInfo::default()
        }));
        let client = Client::new(api, Arc::clone(&journal), Duration::ZERO, REQUEST_TIMEOUT);
        let (known, watchers) = Default::default();
        let failed =
            answers.iter().filter_map(|(url, answer)| Some((*url, answer.as_ref().err()?)));
        let failures = failed.map(|(url, why)| (url.clone(), why.clone())).collect();
        let cluster = Arc::new(Self { client, journal, id, failures, known, watchers });
        let answering =
            answered().map(|(url, answer)| (number(&answer.0["header"], "member_id"), *url));
        cluster.update_members(list, &answering.map(|(id, url)| (id, url.as_str())).collect());
        for (url, answer) in answers {
            let watcher = watch(Arc::downgrade(&cluster), url.clone(), answer.is_ok());
            cluster.update(url, answer);
            lock(&cluster.watchers).spawn(watcher);
        }
        Ok(cluster)
    }

    /// A line for each member: `n1 is infra1 at http://10.0.0.1:2379`. Then a line for each
    /// endpoint that failed and is not the address of a member.
    pub fn introduction(&self) -> Vec<String> {
        let line = |member: &Member| {
            let Health { node, name, url, problem, .. } = &member.health;
            let problem =
                problem.as_ref().map(|problem| format!(": {problem}")).unwrap_or_default();
            format!("n{node} is {name} at {url}{problem}")
        };
        let known = lock(&self.known);
        let is_member =
            |url: &String| known.members.values().any(|member| member.health.url == *url);
        let others = self.failures.iter().filter(|(url, _)| !is_member(url));
        let others = others.map(|(url, why)| format!("{url}: {why}"));
        known.members.values().map(line).chain(others).collect()
    }

    fn update(&self, url: &str, answers: Result<PollResponses, String>) {
        let (report, list) = match answers {
            Ok((report, _)) if number(&report["header"], "cluster_id") != self.id => {
                return self.mark_unreachable(url, "its address now belongs to another cluster");
            }
            Ok(answers) => answers,
            Err(why) => return self.mark_unreachable(url, &why),
        };
        // A member that was cut off may have an old list.
        let id = number(&report["header"], "member_id");
        let has_latest =
            number(&report, "leader") != 0 && number(&report, "raftTerm") >= self.current_term();
        let leads = self.endpoint_of_leader().is_none_or(|leader| leader == url);
        if let Some(list) = list.ok().filter(|_| has_latest && leads) {
            self.update_members(&list, &BTreeMap::from([(id, url)]));
        }
        let mut known = lock(&self.known);
        let Some(node) = known.numbers.get(&id).copied() else { return };
        let status = status(node, &report, &known.numbers);
        let Some(member) = known.members.get_mut(&node) else { return };
        member.endpoint = Some(url.to_string());
        let errors = report["errors"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let errors = errors.map(|error| error.trim().to_string()).collect();
        let (url, name) = (url.to_string(), member.health.name.clone());
        self.set_health(member, Health { node, name, url, problem: None, errors });
        if member.status.replace(status.clone()).as_ref() != Some(&status) {
            self.journal.record(TraceEventKind::Status(status));
        }
    }

    /// The highest term among the members that are responding. The others don't count because
    /// restoring a snapshot resets the term, and a member from before that may never return.
    fn current_term(&self) -> u64 {
        let known = lock(&self.known);
        let statuses = known.members.values().filter_map(|member| member.status.as_ref());
        statuses.map(|status| status.term).max().unwrap_or(0)
    }

    fn mark_unreachable(&self, url: &str, why: &str) {
        let is_there =
            |member: &&mut Member| member.endpoint.as_deref().unwrap_or(&member.health.url) == url;
        for member in lock(&self.known).members.values_mut().filter(is_there) {
            member.status = None;
            let (problem, errors) = (Some(why.to_string()), Vec::new());
            self.set_health(member, Health { problem, errors, ..member.health.clone() });
        }
    }

    fn set_health(&self, member: &mut Member, health: Health) {
        if member.health != health {
            member.health = health.clone();
            self.journal.record(TraceEventKind::Health(health));
        }
    }

    /// Updates the membership from etcd's `list`. `answering` maps member ids to the endpoints that
    /// have just answered.
    fn update_members(&self, list: &Value, answering: &BTreeMap<u64, &str>) {
        let mut listed: Vec<_> = list["members"].as_array().into_iter().flatten().collect();
        let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
        // `etcd-9` comes before `etcd-10`.
        listed.sort_by_key(|member| (text(&member["name"]).len(), text(&member["name"])));
        listed.truncate(MAX_NODES);
        let mut known = lock(&self.known);
        let mut numbered = BTreeMap::new();
        for member in listed {
            let next = known.numbers.values().max().map_or(1, |node| node + 1);
            numbered.insert(*known.numbers.entry(number(member, "ID")).or_insert(next), member);
        }
        let (learners, voters) =
            numbered.keys().partition(|node| numbered[*node]["isLearner"] == true);
        self.journal.record_members(voters, learners);
        known.members.retain(|node, _| numbered.contains_key(node));
        for (node, listed) in numbered {
            let member = known.members.entry(node).or_default();
            let mut health = Health { node, name: text(&listed["name"]), ..member.health.clone() };
            if let Some(url) = answering.get(&number(listed, "ID")) {
                (health.url, health.problem) = (url.to_string(), None);
            } else if health.url.is_empty() {
                health.url = text(&listed["clientURLs"][0]);
                health.problem = Some(NO_ENDPOINT.to_string());
            }
            self.set_health(member, health);
        }
    }

    /// The member's endpoint, if it is reachable.
    fn endpoint(&self, node: NodeId) -> Option<String> {
        let known = lock(&self.known);
        known
            .members
            .get(&node.0)
            .filter(|member| member.health.problem.is_none())?
            .endpoint
            .clone()
    }

    fn endpoint_of_leader(&self) -> Option<String> {
        self.endpoint(self.journal.leader()?)
    }

    /// Etcd's own id of a member.
    fn id_of(&self, node: NodeId) -> Option<u64> {
        lock(&self.known).numbers.iter().find(|(_, number)| **number == node.0).map(|(id, _)| *id)
    }

    /// Answers a terminal.
    async fn answer(&self, operation: Operation, via: Option<NodeId>) -> CurlAnswer {
        if matches!(operation, Operation::Read { .. }) {
            return self.client.answer(operation, via).await;
        }
        let action = action_of(ClientId::YOU, operation.clone(), via);
        let Err(why) = self.journal.system().check_action(&action) else {
            return self.client.answer(operation, via).await;
        };
        let url = self.endpoint_of_leader().unwrap_or_else(|| "URL".to_string());
        let body = match action {
            Action::Add(_) => {
                format!("{why}: use `etcdctl member add NAME --peer-urls=URL --endpoints={url}`")
            }
            Action::Remove(node) => {
                let id = self.id_of(node).unwrap_or_default();
                format!("{why}: use `etcdctl member remove {id:x} --endpoints={url}`")
            }
            _ => why.to_string(),
        };
        CurlAnswer { status: 403, body }
    }

    async fn perform(&self, action: &Action) -> Result<Option<TraceAnswer>> {
        self.journal.system().check_action(action)?;
        match action {
            Action::Request { client, operation, via } => {
                if let Some(node) = via {
                    self.endpoint(*node).with_context(|| format!("{node} can't be reached"))?;
                }
                match self.client.request(Some(*client), operation, *via).await {
                    Err(error @ ClientError::NoMajority) => Err(error.into()),
                    result => Ok(Some(self.client.outcome(operation, result))),
                }
            }
            Action::Transfer(node) => {
                let id = self.id_of(*node).with_context(|| format!("there is no node {node}"))?;
                let url = self.endpoint_of_leader().context("no leader can be reached")?;
                let body = json!({ "targetID": id.to_string() });
                let path = "maintenance/transfer-leadership";
                match self.client.api.ask(&url, path, &body, REQUEST_TIMEOUT).await {
                    Ok(_) => Ok(None),
                    Err(error) if error.says("permission denied") => {
                        bail!("only a user with the root role can transfer leadership")
                    }
                    Err(error) => bail!(diagnosis::with_advice(&self.client.api, &error)),
                }
            }
            _ => bail!("Kvorum can't do this to a cluster that it didn't start"),
        }
    }
}

/// Polls one endpoint. Each has its own task, so that a silent one delays no other.
async fn watch(cluster: Weak<Endpoints>, url: String, mut has_answered: bool) {
    loop {
        sleep(POLL_INTERVAL).await;
        let Some(cluster) = cluster.upgrade() else { return };
        let answers = poll(&cluster.client.api, &url, has_answered).await;
        has_answered |= answers.is_ok();
        cluster.update(&url, answers);
    }
}

/// Polls an endpoint once. The error is the cause, in words.
async fn poll(api: &Api, url: &str, has_answered: bool) -> Result<PollResponses, String> {
    let timeout = if has_answered { POLL_TIMEOUT } else { REQUEST_TIMEOUT };
    let report = match api.ask(url, "maintenance/status", &json!({}), timeout).await {
        Ok(report) => report,
        // The port is known to be right, so the member has stopped.
        Err(ApiError::Broken(why)) if has_answered => return Err(why),
        Err(error) => return Err(diagnosis::of_status(api, url, &error, REQUEST_TIMEOUT).await),
    };
    match api.ask(url, "cluster/member/list", &json!({}), timeout).await {
        // The member has failed since its report, which would otherwise count as news.
        Err(ApiError::Unanswered) => Err(SILENT.to_string()),
        list => Ok((report, list)),
    }
}

impl LiveStore for Endpoints {
    fn request(&self, operation: Operation, via: Option<NodeId>) -> BoxFuture<'_, CurlAnswer> {
        Box::pin(self.answer(operation, via))
    }

    fn list(&self, listing: Listing) -> BoxFuture<'_, CurlAnswer> {
        Box::pin(async move { self.client.list(&listing).await.unwrap_or_else(CurlAnswer::from) })
    }

    fn check_health(&self) -> BoxFuture<'_, Result<(), CurlAnswer>> {
        Box::pin(self.client.health())
    }
}

impl Live for Endpoints {
    fn journal(&self) -> &Arc<Journal> {
        &self.journal
    }

    fn act<'a>(&'a self, action: &'a Action) -> BoxFuture<'a, Result<Option<TraceAnswer>>> {
        Box::pin(self.perform(action))
    }

    fn end(&self) -> BoxFuture<'_, ()> {
        Box::pin(async { lock(&self.watchers).abort_all() })
    }
}
