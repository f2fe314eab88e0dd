//! Chooses the member for a request, and moves on when that member fails.
//!
//! A request to a dead leader, or to one of its followers, hangs until etcd's own timeout. To avoid
//! that, we hold requests while there is no leader, and abandon an attempt when the leader changes.
//! Reads are then retried, but a write is retried only if we're sure that it never arrived.

use std::time::Duration;

use kvorum_api::ApiResponse;
use kvorum_raft::NodeId;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::{Consistency, Operation};
use kvorum_trace::cluster::members;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use super::{Client, ClientError};
use crate::etcd::api::{ApiError, array_field, to_base64};
use crate::etcd::diagnosis;
use crate::live::Journal;

/// How often a waiting request looks at the journal.
const CHECK_INTERVAL: Duration = Duration::from_millis(25);

/// How long to keep waiting after the leader changes, because the response often still arrives.
const GRACE_PERIOD: Duration = Duration::from_millis(200);

/// The kind of a request, which determines who can serve it and whether it can be retried.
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
            Operation::Read { .. } | Operation::Watch { .. } => Self::Read,
            // Like a read, a renewal is safe to repeat.
            Operation::Write(Command::Renew { .. }) => Self::Read,
            Operation::Write(
                Command::Set { .. }
                | Command::Delete { .. }
                | Command::Cas { .. }
                | Command::Txn(_)
                | Command::Expire(_),
            )
            | Operation::Change(_) => Self::Write,
        }
    }
}

/// Where to send one attempt at a request, and when to give up on it.
#[derive(Clone)]
pub(in crate::etcd) struct Target {
    pub(super) node: NodeId,
    /// If this is set, the attempt is abandoned once this node is no longer the leader.
    leader: Option<NodeId>,
    time_limit: Duration,
}

impl Target {
    /// Whether the member has stopped responding, or its leader has been replaced. That's never true
    /// of a target that isn't tied to a leader.
    pub(super) fn is_superseded(&self, journal: &Journal) -> bool {
        let is_current = |cluster: &kvorum_trace::Cluster| {
            members::leader(cluster) == self.leader
                && members::member_state(cluster, self.node)
                    .is_some_and(|member| member.is_reachable)
        };
        self.leader.is_some() && !journal.with_cluster(is_current)
    }
}

impl Client {
    /// Returns a target that waits for `node` until the timeout, even if the leader changes.
    pub(in crate::etcd) fn fixed_target(&self, node: NodeId) -> Target {
        Target { node, leader: None, time_limit: self.timeout }
    }

    /// Calls `attempt` on one member after another, until it succeeds, fails in a way that can't be
    /// retried, or runs out of time.
    pub(super) async fn with_failover<T, F: Future<Output = Result<T, ClientError>>>(
        &self,
        access: Access,
        attempt: impl Fn(Target) -> F,
    ) -> Result<T, ClientError> {
        let deadline = Instant::now() + self.timeout;
        let mut tried = Vec::new();
        while Instant::now() < deadline {
            let Some(target) = self.choose_target(access, &tried, deadline) else {
                // No member is left to try, so wait a moment and start over.
                tried.clear();
                sleep(CHECK_INTERVAL * 4).await;
                continue;
            };
            tried.push(target.node);

            // A follower would forward the write to its dead leader, leaving the outcome unknown.
            if access == Access::Write
                && self.is_fallback_from_leader(&target)
                && self.check_majority(&target).await.is_err()
            {
                continue;
            }

            match attempt(target).await {
                Err(
                    ClientError::NotSent(_)
                    | ClientError::NoResponse(_)
                    | ClientError::LeaseExists
                    | ClientError::MissingLease,
                ) => {}
                result => return result,
            }
        }
        Err(ClientError::NoMajority)
    }

    /// Chooses a responsive voter that hasn't been tried yet, preferring the leader. Unless this is
    /// a local read, any other choice must be following that leader.
    fn choose_target(&self, access: Access, tried: &[NodeId], deadline: Instant) -> Option<Target> {
        // A read can be retried, so leave some time for another member.
        let time_left = deadline.saturating_duration_since(Instant::now());
        let read_time_limit = time_left.min(self.timeout * 3 / 5);
        let time_limit = if access == Access::Write { self.timeout } else { read_time_limit };

        self.journal.with_cluster(|cluster| {
            let leader = members::leader(cluster);
            let candidates = members::member_states(cluster).filter(|member| {
                let leads_or_follows =
                    leader.is_some() && (member.leader == leader || leader == Some(member.node));
                member.is_reachable
                    && !cluster.is_learner(member.node)
                    && !tried.contains(&member.node)
                    && (leads_or_follows || access == Access::LocalRead)
            });

            // The leader wins if it's a candidate, because `false` sorts first.
            let node =
                candidates.map(|member| member.node).min_by_key(|node| Some(*node) != leader)?;
            Some(Target { node, leader, time_limit })
        })
    }

    /// Whether the target is a follower that was chosen because the leader didn't respond, rather
    /// than because we have no endpoint for the leader.
    fn is_fallback_from_leader(&self, target: &Target) -> bool {
        target.leader.is_some_and(|leader| leader != target.node && self.url(leader).is_some())
    }

    /// Returns a member's client URL, if it's one that Kvorum may contact.
    pub(in crate::etcd) fn url(&self, node: NodeId) -> Option<String> {
        self.journal.with_cluster(|cluster| {
            Some(members::member_state(cluster, node)?.endpoint()?.to_string())
        })
    }

    /// Checks that the member reaches a majority, as `etcdctl endpoint health` does.
    pub(super) async fn check_majority(&self, target: &Target) -> Result<(), ClientError> {
        let body = json!({ "key": to_base64("health"), "count_only": true });
        match self.send(target, Access::Read, "kv/range", &body).await {
            // etcd checks permissions only after it has heard from a majority.
            Ok(_) | Err(ClientError::Denied(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Fails if etcd has raised an alarm, as its own `/health` does, because writes are rejected.
    async fn check_alarms(&self, target: &Target) -> Result<(), ClientError> {
        let status = self.send(target, Access::Read, "maintenance/status", &json!({})).await?;
        let mut errors = array_field(&status, "errors").filter_map(Value::as_str);
        let alarm = errors.find_map(diagnosis::explain_alarm);
        alarm.map_or(Ok(()), |why| Err(ClientError::Rejected(why)))
    }

    /// Checks the cluster for `/health`. This gives up sooner than a normal request does, because a
    /// load balancer is waiting for the result.
    pub(in crate::etcd) async fn check_health(&self) -> Result<(), ApiResponse> {
        let check = self.with_failover(Access::Read, |target| async move {
            self.check_majority(&target).await?;
            self.check_alarms(&target).await
        });
        match timeout(self.timeout / 5, check).await {
            Ok(result) => Ok(result?),
            Err(_) => {
                Err(ApiResponse::unavailable("no leader with a majority can be reached".into()))
            }
        }
    }

    /// Sends a request that changes nothing to whichever member can serve it.
    pub(super) async fn read(&self, path: &str, body: &Value) -> Result<Value, ClientError> {
        let attempt = |target| async move { self.send(&target, Access::Read, path, body).await };
        self.with_failover(Access::Read, attempt).await
    }

    /// Sends one API request to `target`, and classifies any error.
    pub(super) async fn send(
        &self,
        target: &Target,
        access: Access,
        path: &str,
        body: &Value,
    ) -> Result<Value, ClientError> {
        self.send_raw(target, path, body)
            .await
            .inspect(|response| self.notice_leases_in(response))
            .map_err(|error| self.classify_error(&error, access, target))
    }

    /// Sends one API request to `target`, abandoning it if the target or its leader is lost.
    async fn send_raw(&self, target: &Target, path: &str, body: &Value) -> Result<Value, ApiError> {
        let url = self.url(target.node);
        let url =
            url.ok_or_else(|| ApiError::Unreachable("no endpoint is known for this node".into()))?;
        tokio::select! {
            biased;
            response = self.api.call(&url, path, body, target.time_limit) => response,
            () = self.wait_until_superseded(target) => Err(ApiError::NoResponse),
        }
    }

    /// Waits until the target is superseded, and then for the grace period.
    async fn wait_until_superseded(&self, target: &Target) {
        while !target.is_superseded(&self.journal) {
            sleep(CHECK_INTERVAL).await;
        }
        sleep(GRACE_PERIOD).await;
    }

    /// Converts an API error to one that tells the caller whether the request can be retried.
    fn classify_error(&self, error: &ApiError, access: Access, target: &Target) -> ClientError {
        let advice = diagnosis::with_advice(&self.api, error);
        let failure = format!("at {}, {error}", target.node);
        match error {
            ApiError::Unreachable(_) => ClientError::NotSent(failure),
            _ if error.reason_contains("lease already exists") => ClientError::LeaseExists,
            _ if error.reason_contains("requested lease not found") => ClientError::MissingLease,
            _ if error.reason_contains("for learner") => ClientError::Learner,
            _ if error.is_out_of_space() => ClientError::FullButMayBeStored(advice),
            _ if error.reason_contains("request is too large") => ClientError::TooLarge,
            _ if error.reason_contains("too many operations") => ClientError::TooManyOperations,
            _ if error.reason_contains("permission denied") => ClientError::Denied(advice),
            _ if error.reason_contains("required revision") => ClientError::MissingRevision,
            _ if error.is_rejected_without_effect() => ClientError::Rejected(advice),
            _ if access == Access::Write => ClientError::UnknownOutcome(failure),
            _ => ClientError::NoResponse(failure),
        }
    }
}
