//! An etcd cluster that somebody else runs, seen through its API alone.
//!
//! Only the addresses that the user has named are contacted, never those that a member lists. The stores are not read: they
//! may be large, and their secrets would end up in recordings.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use axum::http::Uri;
use futures_util::future::{BoxFuture, join_all};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_sim::cluster::{Action, MAX_NODES, Operation};
use kvorum_trace::TraceEventKind;
use kvorum_trace::trace::{Health, Status, System, SystemInfo, TraceAnswer};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::api::{Api, ApiError, number, status};
use super::credentials::Credentials;
use super::diagnosis;
use crate::live::{Journal, Live, Requests, unanswered};
use crate::lock;

/// How often each endpoint is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// How many members a request is sent to. Five members keep their majority with two failures.
const MAX_ATTEMPTS: usize = 3;

/// The endpoints of one cluster.
pub struct Endpoints {
    api: Api,
    journal: Arc<Journal>,
    requests: Requests,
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

/// An endpoint's answers to `maintenance/status`, and to `cluster/member/list`, which a learner refuses.
type PollResponses = (Value, Result<Value, ApiError>);

impl Endpoints {
    /// Starts watching. An address is a URL, or a host with or without a port. Fails if no endpoint answers, or if they
    /// belong to different clusters.
    pub async fn connect(
        addresses: &[String],
        credentials: &Credentials,
        may_write: bool,
    ) -> Result<Arc<Self>> {
        let urls = urls(addresses, credentials.cacert.is_some())?;
        let api = Api::new(credentials)?;
        let answers = join_all(urls.iter().map(|url| poll(&api, url, false))).await;
        let answers: Vec<_> = urls.iter().zip(answers).collect();
        let answered = || answers.iter().filter_map(|(url, it)| Some((url, it.as_ref().ok()?)));
        let Some((first, (report, Ok(list)))) = answered().find(|(_, it)| it.1.is_ok()) else {
            let why = |(url, answer): &(_, Result<PollResponses, String>)| match answer {
                Ok((_, Err(error))) if !error.says("for learner") => {
                    format!("\n  {url}: it does not list the members: {error}")
                }
                Ok(_) => {
                    format!("\n  {url}: it does not list the members; name a member with a vote")
                }
                Err(why) => format!("\n  {url}: {why}"),
            };
            bail!("No endpoint can be watched.{}", answers.iter().map(why).collect::<String>());
        };
        let id = number(&report["header"], "cluster_id");
        if let Some((other, _)) =
            answered().find(|(_, it)| number(&it.0["header"], "cluster_id") != id)
        {
            bail!("{first} and {other} belong to different clusters.");
        }
        let journal = Arc::new(Journal::new(SystemInfo {
            engine: format!("etcd {}", report["version"].as_str().unwrap_or_default()),
            system: if may_write { System::WritableEndpoints } else { System::Endpoints },
            ..SystemInfo::default()
        }));
        let requests = Requests::new(Arc::clone(&journal), Duration::ZERO);
        let (known, watchers) = Default::default();
        let failed = answers.iter().filter_map(|(url, it)| Some((*url, it.as_ref().err()?)));
        let failures = failed.map(|(url, why)| (url.clone(), why.clone())).collect();
        let cluster = Arc::new(Self { api, journal, requests, id, failures, known, watchers });
        let answering = answered().map(|(url, it)| (number(&it.0["header"], "member_id"), *url));
        cluster.update_members(list, &answering.map(|(id, url)| (id, url.as_str())).collect());
        for (url, answer) in answers {
            let watcher = watch(Arc::downgrade(&cluster), url.clone(), answer.is_ok());
            cluster.update(url, answer);
            lock(&cluster.watchers).spawn(watcher);
        }
        Ok(cluster)
    }

    /// A line for each member: `n1 is infra1 at http://10.0.0.1:2379`. Then a line for each endpoint that failed and
    /// is not the address of a member.
    pub fn introduction(&self) -> Vec<String> {
        let line = |member: &Member| {
            let Health { node, name, url, problem, .. } = &member.health;
            let problem = problem.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
            format!("n{node} is {name} at {url}{problem}")
        };
        let known = lock(&self.known);
        let is_member = |url: &String| known.members.values().any(|it| it.health.url == *url);
        let others = self.failures.iter().filter(|(url, _)| !is_member(url));
        let others = others.map(|(url, why)| format!("{url}: {why}"));
        known.members.values().map(line).chain(others).collect()
    }

    fn update(&self, url: &str, answers: Result<PollResponses, String>) {
        let (report, list) = match answers {
            Ok((report, _)) if number(&report["header"], "cluster_id") != self.id => {
                return self.mark_unreachable(url, "another cluster answers at its address");
            }
            Ok(answers) => answers,
            Err(why) => return self.mark_unreachable(url, &why),
        };
        // A member that was cut off may have an old list.
        let id = number(&report["header"], "member_id");
        let latest = self.journal.look(|it| it.states().map(|(_, _, term)| term).max());
        let has_latest =
            number(&report, "leader") != 0 && Some(number(&report, "raftTerm")) >= latest;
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

    fn mark_unreachable(&self, url: &str, why: &str) {
        let is_there = |it: &&mut Member| it.endpoint.as_deref().unwrap_or(&it.health.url) == url;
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

    /// Updates the membership from etcd's `list`. `answering` maps member ids to the endpoints that have just answered.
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
        let (learners, voters) = numbered.keys().partition(|it| numbered[*it]["isLearner"] == true);
        self.journal.record_members(voters, learners);
        known.members.retain(|node, _| numbered.contains_key(node));
        for (node, listed) in numbered {
            let member = known.members.entry(node).or_default();
            let mut health = Health { node, name: text(&listed["name"]), ..member.health.clone() };
            if let Some(url) = answering.get(&number(listed, "ID")) {
                (health.url, health.problem) = (url.to_string(), None);
            } else if health.url.is_empty() {
                health.url = text(&listed["clientURLs"][0]);
                health.problem = Some("no endpoint that you named answers for it".to_string());
            }
            self.set_health(member, health);
        }
    }

    /// The member's endpoint, if it is reachable.
    fn endpoint(&self, node: NodeId) -> Option<String> {
        let known = lock(&self.known);
        known.members.get(&node.0).filter(|it| it.health.problem.is_none())?.endpoint.clone()
    }

    fn endpoint_of_leader(&self) -> Option<String> {
        self.endpoint(self.journal.leader()?)
    }

    /// The named member, or else all voters that answer, the leader first.
    fn targets(&self, via: Option<NodeId>) -> Result<Vec<(NodeId, String)>> {
        let with_endpoint = |node| Some((node, self.endpoint(node)?));
        if let Some(node) = via {
            return Ok(vec![
                with_endpoint(node).with_context(|| format!("{node} can't be reached"))?,
            ]);
        }
        let nodes: Vec<_> = self.journal.look(|it| {
            let leader = it.leader();
            let is_follower = |node: &NodeId| !it.is_learner(*node) && Some(*node) != leader;
            leader
                .into_iter()
                .chain(it.servers().map(|(node, _)| node).filter(is_follower))
                .collect()
        });
        Ok(nodes.into_iter().filter_map(with_endpoint).collect())
    }

    /// Sends a client's request. If a member fails, a read goes to the next one, and a write only if it was not sent.
    async fn request(
        &self,
        client: ClientId,
        operation: &Operation,
        via: Option<NodeId>,
    ) -> Result<TraceAnswer> {
        let is_read = matches!(operation, Operation::Read { .. });
        let mut last = None;
        for (node, url) in self.targets(via)?.into_iter().take(MAX_ATTEMPTS) {
            let request = self.requests.begin(client, operation, via, node.0);
            let result = self.api.operate((node.0, &url), operation, REQUEST_TIMEOUT).await;
            if matches!(result, Ok(_) | Err(ApiError::Refused { .. } | ApiError::NotApi { .. })) {
                self.requests.reply(request).await;
            }
            let (answer, is_final) = match result {
                Ok(answer) => (answer, true),
                // No property is judged here, so a full database may count as a failure.
                Err(error) if error.is_refused_without_effect() || error.is_out_of_space() => {
                    (TraceAnswer::Failed(diagnosis::with_advice(&self.api, &error)), true)
                }
                Err(ApiError::Unanswered) => (unanswered(operation), !is_read),
                Err(error) if is_read || matches!(error, ApiError::Unreachable(_)) => {
                    (TraceAnswer::Failed(format!("at {node}, {error}")), false)
                }
                Err(error) => {
                    let sentence = format!("`{operation}` has no certain outcome: {error}");
                    self.journal.record(TraceEventKind::Problem { node: node.0, sentence });
                    (TraceAnswer::Unknown, true)
                }
            };
            self.requests.end(request, &answer);
            if is_final {
                return Ok(answer);
            }
            last = Some(answer);
        }
        last.context("no member can be reached")
    }

    async fn perform(&self, action: &Action) -> Result<Option<TraceAnswer>> {
        self.journal.system().check_action(action)?;
        match action {
            Action::Request { client, operation, via } => {
                self.request(*client, operation, *via).await.map(Some)
            }
            Action::Transfer(node) => {
                let numbers = lock(&self.known).numbers.clone();
                let id = numbers.into_iter().find(|(_, number)| *number == node.0);
                let (id, _) = id.with_context(|| format!("there is no node {node}"))?;
                let url = self.endpoint_of_leader().context("no leader can be reached")?;
                let body = json!({ "targetID": id.to_string() });
                let path = "maintenance/transfer-leadership";
                match self.api.ask(&url, path, &body, REQUEST_TIMEOUT).await {
                    Ok(_) => Ok(None),
                    Err(error) if error.says("permission denied") => {
                        bail!("only a user with the role root may transfer the leadership")
                    }
                    Err(error) => bail!(diagnosis::with_advice(&self.api, &error)),
                }
            }
            _ => bail!("Kvorum did not start this cluster, and leaves it alone"),
        }
    }
}

/// Polls one endpoint. Each has its own task, so that a silent one delays no other.
async fn watch(cluster: Weak<Endpoints>, url: String, mut has_answered: bool) {
    loop {
        sleep(POLL_INTERVAL).await;
        let Some(cluster) = cluster.upgrade() else { return };
        let answers = poll(&cluster.api, &url, has_answered).await;
        has_answered |= answers.is_ok();
        cluster.update(&url, answers);
    }
}

/// Polls an endpoint once. The error is the cause, in words.
async fn poll(api: &Api, url: &str, has_answered: bool) -> Result<PollResponses, String> {
    let report = match api.ask(url, "maintenance/status", &json!({}), REQUEST_TIMEOUT).await {
        Ok(report) => report,
        // The port is known to be right, so the member has stopped.
        Err(ApiError::Broken(why)) if has_answered => return Err(why),
        Err(error) => return Err(diagnosis::of_status(api, url, &error, REQUEST_TIMEOUT).await),
    };
    Ok((report, api.ask(url, "cluster/member/list", &json!({}), REQUEST_TIMEOUT).await))
}

/// Normalizes the addresses to URLs, without duplicates.
fn urls(addresses: &[String], has_authority: bool) -> Result<Vec<String>> {
    let mut urls = Vec::new();
    for address in addresses.iter().flat_map(|it| it.split([',', ' '])).filter(|it| !it.is_empty())
    {
        let usual = if has_authority { "https" } else { "http" };
        let (scheme, rest) = address.split_once("://").unwrap_or((usual, address));
        let uri = format!("{scheme}://{rest}").parse::<Uri>().ok();
        let uri = uri.filter(|uri| uri.path() == "/" && ["http", "https"].contains(&scheme));
        let authority = uri.and_then(|uri| uri.into_parts().authority);
        let authority = authority.filter(|it| it.port().is_some() || it.as_str() == it.host());
        let authority = authority.filter(|it| !it.as_str().contains('@')).with_context(|| {
            format!("`{address}` is not an endpoint. Write one like http://localhost:2379; a user goes into --user.")
        })?;
        ensure!(
            scheme == "http" || has_authority,
            "{address} needs the certificate of its authority: name that file with --cacert."
        );
        let port = authority.port_u16().unwrap_or(match (address.contains("://"), scheme) {
            (false, _) => 2379,
            (true, "http") => 80,
            (true, _) => 443,
        });
        let url = format!("{scheme}://{}:{port}", authority.host());
        if !urls.contains(&url) {
            urls.push(url);
        }
    }
    ensure!(!urls.is_empty(), "Name an endpoint, such as http://localhost:2379.");
    Ok(urls)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_read_as_people_write_them() {
        let read = |text: &str, tls| urls(&[text.to_string()], tls).map(|urls| urls.join(" "));
        let all = read("a, http://a:2379/,b:1,[::1]:2,http://c,", false).unwrap();
        assert_eq!(all, "http://a:2379 http://b:1 http://[::1]:2 http://c:80");
        assert_eq!(read("a,http://b:1", true).unwrap(), "https://a:2379 http://b:1");
        for wrong in ["", "https://a:1", "unix://a:1", "a:x", "a:99999", "a:1/v3", "me:word@a:1"] {
            assert!(read(wrong, false).is_err(), "{wrong}");
        }
    }
}
