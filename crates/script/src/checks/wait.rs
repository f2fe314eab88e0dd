//! Checks the conditions that a script waits for. The runner asks after every event, and so does a
//! playground that follows a script.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::Store;
use kvorum_raft::{Index, Node, count};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Answer, Cluster, RequestId, RequestTrace, Server, Status};
use kvorum_sim::program::layout::StateField;

use super::expect::{
    CheckResult, HIDDEN_STATE_ERROR, RaftState, UnmetExpectation, check_reached, has_field, unmet,
};
use crate::syntax::{Condition, Wait};

impl Condition {
    /// Whether the condition is met; `answer` is the answer to the last request.
    pub fn has_come(&self, run: &mut Run, answer: Option<&Answer>) -> bool {
        self.check(run, answer).is_ok()
    }

    /// Checks the condition. The error describes the actual state.
    pub fn check(&self, run: &mut Run, answer: Option<&Answer>) -> CheckResult {
        let cluster = run.cluster();
        if cluster.has_programs() && matches!(self, Self::Agree) {
            return unmet(HIDDEN_STATE_ERROR);
        }
        match self {
            Self::Met(expect) => expect.check(run, answer),
            Self::Leader if cluster.leader().is_some() => Ok(()),
            Self::Leader => unmet("there is no leader"),
            Self::Idle => match cluster.request_traces().count() {
                0 => Ok(()),
                1 => unmet("a request is still waiting for a response"),
                many => unmet(format!("{many} requests are still waiting for a response")),
            },
            Self::Commit { index, on_all } => check_commit(cluster, *index, *on_all),
            Self::Agree => check_agreement(cluster),
        }
    }
}

/// The members that run.
fn nodes(cluster: &Cluster) -> impl Iterator<Item = &Node> {
    let members = cluster.members();
    cluster.running_nodes().filter(|node| members.contains(node.id()))
}

fn check_commit(cluster: &Cluster, index: Index, on_all: bool) -> CheckResult {
    has_field(cluster, StateField::Commit)?;
    let counts = |server: &&Server| {
        server.status() == Status::Running && cluster.members().contains(server.id())
    };
    let reached = || {
        cluster
            .servers()
            .filter(counts)
            .map(|server| (server.id(), RaftState::of(server).commit_index))
    };
    if reached().next().is_none() {
        return unmet("no members are running");
    }
    if !on_all && reached().any(|(_, own)| own >= index.get()) {
        return Ok(());
    }
    check_reached(reached(), index.get())
}

/// Checks that all running members have applied the same whole log, and have equal stores.
fn check_agreement(cluster: &Cluster) -> CheckResult {
    let state = |node: &Node| (node.last_applied(), node.log().last());
    let mut states = nodes(cluster).map(state);
    let Some(first) = states.next() else {
        return unmet("no members are running");
    };
    if first.0 == first.1.map(|last| last.index) && states.all(|state| state == first) {
        let stores = nodes(cluster).filter_map(|node| cluster.server(node.id())?.store());
        let mut digests = stores.map(Store::digest);
        let first = digests.next();
        return if digests.all(|digest| Some(digest) == first) {
            Ok(())
        } else {
            unmet("the stores differ")
        };
    }
    let longest = nodes(cluster).map(|node| count(node.log().last_index())).max();
    let applied = nodes(cluster).map(|node| (node.id(), count(node.last_applied())));
    check_reached(applied, longest.unwrap_or_default())?;
    unmet("the logs differ")
}

/// A wait in progress: its target, its start, and its timeout.
#[derive(Debug)]
pub struct PendingWait {
    pub what: WaitTarget,
    pub since: Time,
    /// The timeout, if the script gives one.
    pub at_most: Option<Duration>,
}

/// The thing that ends a wait.
#[derive(Debug)]
pub enum WaitTarget {
    Answer(RequestId),
    Met(Condition),
    /// The end of a span of time.
    End,
}

impl PendingWait {
    /// Starts a script's wait at the time `since`.
    pub fn new(wait: Wait, since: Time) -> Self {
        let (what, at_most) = match wait {
            Wait::For(span) => (WaitTarget::End, Some(span)),
            Wait::Until { condition, at_most } => (WaitTarget::Met(condition), at_most),
        };
        Self { what, since, at_most }
    }

    /// Starts to wait for the answer to a request at the time `since`.
    pub fn for_answer(request: RequestId, since: Time) -> Self {
        Self { what: WaitTarget::Answer(request), since, at_most: None }
    }

    /// Whether the wait is satisfied, after an event that ended the requests `finished`. `last` is
    /// the latest answer to the client that asked last. Always `false` for a span of time, which
    /// ends at its deadline.
    pub fn has_come(
        &self,
        run: &mut Run,
        finished: &[RequestTrace],
        last: Option<&Answer>,
    ) -> bool {
        match &self.what {
            WaitTarget::Answer(id) => finished.iter().any(|request_trace| request_trace.id == *id),
            WaitTarget::Met(condition) => condition.has_come(run, last),
            WaitTarget::End => false,
        }
    }

    /// The deadline of the wait.
    pub fn ends(&self) -> Time {
        self.since + self.limit()
    }

    fn limit(&self) -> Duration {
        self.at_most.unwrap_or(Wait::LIMIT)
    }

    /// Describes the unmet condition; `None` if there is none.
    pub fn what_is_missing(&self, run: &mut Run, last: Option<&Answer>) -> Option<String> {
        Some(match &self.what {
            WaitTarget::Answer(_) => "still waiting for a response".to_string(),
            WaitTarget::Met(Condition::Met(expect)) => expect.check(run, last).err()?.to_string(),
            WaitTarget::Met(condition) => format!("still waiting for {condition}"),
            WaitTarget::End => return None,
        })
    }

    /// The error for a wait that has reached its deadline; `None` for a span of time, which can't
    /// time out.
    pub fn timeout_error(&self, run: &mut Run, last: Option<&Answer>) -> Option<WaitTimeout> {
        let (what, instead) = match &self.what {
            WaitTarget::Answer(_) => ("a response".to_string(), None),
            WaitTarget::Met(condition) => (condition.to_string(), condition.check(run, last).err()),
            WaitTarget::End => return None,
        };
        Some(WaitTimeout { limit: self.limit(), what, instead })
    }
}

/// A wait that timed out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitTimeout {
    pub limit: Duration,
    /// The awaited condition, in words.
    pub what: String,
    /// The state that was observed when the wait timed out.
    pub instead: Option<UnmetExpectation>,
}

impl fmt::Display for WaitTimeout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { limit, what, instead } = self;
        write!(f, "timed out after waiting {limit} of cluster time for {what}")?;
        instead.iter().try_for_each(|instead| write!(f, ": {instead}"))
    }
}
