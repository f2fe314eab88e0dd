//! Chooses the member for a request, and moves on when that member fails.
//!
//! A request to a dead leader, or through a follower of one, hangs until etcd's own timeout. So a
//! request waits here while there is no leader, and an attempt ends once another member leads. A
//! read is then sent again, but a write only if it has certainly not arrived.

use std::future;
use std::time::Duration;

use kvorum_raft::NodeId;
use kvorum_script::CurlAnswer;
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::cluster::members;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use super::{Client, ClientError};
use crate::etcd::api::{ApiError, encoded};
use crate::etcd::diagnosis;

/// How often a waiting request looks at the journal.
const CHECK_INTERVAL: Duration = Duration::from_millis(25);

/// The time that an answer still gets after a change of the leader, which often loses nothing.
const GRACE_PERIOD: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    Write,
    Read,
    /// A read that needs no leader.
    LocalRead,
}

impl Access {
    pub(super) fn of(operation: &Operation) -> Self {
        match operation {
            Operation::Read { consistency: Consistency::Stale, .. } => Self::LocalRead,
            Operation::Read { .. } => Self::Read,
            _ => Self::Write,
        }
    }
}

/// The member that gets one attempt.
pub(in crate::etcd) struct Target {
    pub(super) node: NodeId,
    /// The leader whose replacement ends the attempt.
    leader: Option<NodeId>,
    time_limit: Duration,
}

impl Client {
    /// A member that keeps a request, whatever happens meanwhile.
    pub(in crate::etcd) fn fixed_target(&self, node: NodeId) -> Target {
        Target { node, leader: None, time_limit: self.timeout }
    }

    pub(super) async fn with_failover<T, F: Future<Output = Result<T, ClientError>>>(
        &self,
        access: Access,
        attempt: impl Fn(Target) -> F,
    ) -> Result<T, ClientError> {
        let deadline = Instant::now() + self.timeout;
        let mut failed = Vec::new();
        while Instant::now() < deadline {
            let Some(target) = self.choose(access, &failed, deadline) else {
                failed.clear();
                sleep(CHECK_INTERVAL * 4).await;
                continue;
            };
            failed.push(target.node);
            // A follower would pass the write to its dead leader, and nobody could tell its fate.
            if access == Access::Write
                && self.doubts_leader(&target)
                && self.probe(&target).await.is_err()
            {
                continue;
            }
            match attempt(target).await {
                Err(ClientError::NotSent(_) | ClientError::Unanswered(_)) => {}
                result => return result,
            }
        }
        Err(ClientError::NoMajority)
    }

    /// The leader, or else a voter that follows it. A local read takes any voter.
    fn choose(&self, access: Access, failed: &[NodeId], deadline: Instant) -> Option<Target> {
        let left = deadline.saturating_duration_since(Instant::now());
        // A read leaves time for another member.
        let time_limit =
            if access == Access::Write { self.timeout } else { left.min(self.timeout * 3 / 5) };
        self.journal.look(|cluster| {
            let leader = members::leader(cluster);
            let usable = members::all(cluster).filter(|member| {
                let follows =
                    leader.is_some() && (member.leader == leader || leader == Some(member.node));
                member.answers
                    && !cluster.is_learner(member.node)
                    && !failed.contains(&member.node)
                    && (follows || access == Access::LocalRead)
            });
            let node = usable.map(|member| member.node).min_by_key(|node| Some(*node) != leader)?;
            Some(Target { node, leader, time_limit })
        })
    }

    /// Whether the target is a follower, chosen because the leader has failed to answer.
    fn doubts_leader(&self, target: &Target) -> bool {
        let other = target.leader.filter(|leader| *leader != target.node);
        other.is_some_and(|leader| self.url(leader).is_some())
    }

    /// A member's address, if Kvorum may use it.
    pub(in crate::etcd) fn url(&self, node: NodeId) -> Option<String> {
        self.journal.look(|cluster| Some(members::one(cluster, node)?.endpoint()?.to_string()))
    }

    /// Checks that the member reaches a majority, as `etcdctl endpoint health` does.
    async fn probe(&self, target: &Target) -> Result<(), ClientError> {
        let body = json!({ "key": encoded("health"), "count_only": true });
        match self.send(target, Access::Read, "kv/range", &body).await {
            // Etcd checks the permission after it has heard from a majority.
            Ok(_) | Err(ClientError::Denied(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Fails during an alarm, as etcd's own `/health` does: reads may work then, but writes don't.
    async fn check_alarms(&self, target: &Target) -> Result<(), ClientError> {
        let status = self.send(target, Access::Read, "maintenance/status", &json!({})).await?;
        let mut errors =
            status["errors"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let alarm = errors.find_map(diagnosis::of_alarm);
        alarm.map_or(Ok(()), |why| Err(ClientError::Refused(why)))
    }

    /// The answer to `/health`. It comes sooner than a request's failure, since a load balancer
    /// waits.
    pub(in crate::etcd) async fn health(&self) -> Result<(), CurlAnswer> {
        let probe = self.with_failover(Access::Read, |target| async move {
            self.probe(&target).await?;
            self.check_alarms(&target).await
        });
        match timeout(self.timeout / 5, probe).await {
            Ok(result) => Ok(result?),
            Err(_) => {
                Err(CurlAnswer::unavailable("no leader with a majority can be reached".into()))
            }
        }
    }

    /// Sends one request of etcd's API.
    pub(super) async fn send(
        &self,
        target: &Target,
        access: Access,
        path: &str,
        body: &Value,
    ) -> Result<Value, ClientError> {
        self.send_raw(target, path, body)
            .await
            .map_err(|error| self.classify(&error, access, target))
    }

    pub(super) async fn send_raw(
        &self,
        target: &Target,
        path: &str,
        body: &Value,
    ) -> Result<Value, ApiError> {
        let url = self.url(target.node);
        let url =
            url.ok_or_else(|| ApiError::Unreachable("no endpoint is known for this node".into()))?;
        tokio::select! {
            biased;
            answer = self.api.ask(&url, path, body, target.time_limit) => answer,
            () = self.superseded(target) => Err(ApiError::Unanswered),
        }
    }

    /// Waits until the target is silent, or its leader is replaced.
    async fn superseded(&self, target: &Target) {
        if target.leader.is_none() {
            return future::pending().await;
        }
        let is_current = |cluster: &kvorum_trace::Cluster| {
            members::leader(cluster) == target.leader
                && members::one(cluster, target.node).is_some_and(|member| member.answers)
        };
        while self.journal.look(is_current) {
            sleep(CHECK_INTERVAL).await;
        }
        sleep(GRACE_PERIOD).await;
    }

    pub(super) fn classify(
        &self,
        error: &ApiError,
        access: Access,
        target: &Target,
    ) -> ClientError {
        let advice = diagnosis::with_advice(&self.api, error);
        let failure = format!("at {}, {error}", target.node);
        match error {
            ApiError::Unreachable(_) => ClientError::NotSent(failure),
            _ if error.is_out_of_space() => ClientError::Full(advice),
            _ if error.says("request is too large") => ClientError::TooLarge,
            _ if error.says("permission denied") => ClientError::Denied(advice),
            _ if error.says("required revision") => ClientError::MissingRevision,
            _ if error.is_refused_without_effect() => ClientError::Refused(advice),
            _ if access == Access::Write => ClientError::UnknownFate(failure),
            _ => ClientError::Unanswered(failure),
        }
    }
}
