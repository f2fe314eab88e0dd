//! Checks the conditions that a script waits for. Both the runner and the playground check them
//! after every event.

use std::fmt;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::store::Store;
use kvorum_raft::{Index, Node, count};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Answer, Cluster, Machine, RequestId, RequestTrace, Status};
use kvorum_sim::program::layout::StateField;

use super::expect::{
    CheckResult, HIDDEN_STATE_ERROR, RaftState, UnmetExpectation, check_has_field,
    check_index_reached, unmet,
};
use crate::syntax::{Condition, Wait};

impl Condition {
    /// Whether the condition is met. `answer` is the response that `expect answer` refers to.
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
            Self::Idle => match count_requests(cluster) {
                0 => Ok(()),
                1 => unmet("a request is still waiting for a response"),
                many => unmet(format!("{many} requests are still waiting for a response")),
            },
            Self::Commit { index, on_all } => check_commit(cluster, *index, *on_all),
            Self::Agree => check_agreement(cluster),
        }
    }
}

/// Counts the pending requests. A routine can go on forever, so its requests are left out.
fn count_requests(cluster: &Cluster) -> usize {
    cluster.request_traces().filter(|it| it.is_by_hand() || !it.client.is_actor()).count()
}

fn running_members(cluster: &Cluster) -> impl Iterator<Item = &Node> {
    let members = cluster.members();
    cluster.running_nodes().filter(|node| members.contains(node.id()))
}

/// Checks that a running member has committed `index`, or that all of them have if `on_all` is set.
fn check_commit(cluster: &Cluster, index: Index, on_all: bool) -> CheckResult {
    check_has_field(cluster, StateField::Commit)?;

    // Unlike `running_members`, this includes the servers that run custom programs.
    let is_running_member = |machine: &&Machine| {
        machine.status() == Status::Running && cluster.members().contains(machine.id())
    };
    let commit_indexes = || {
        cluster
            .machines()
            .filter(is_running_member)
            .map(|machine| (machine.id(), RaftState::of(machine).commit_index))
    };
    if commit_indexes().next().is_none() {
        return unmet("no members are running");
    }

    if !on_all && commit_indexes().any(|(_, commit_index)| commit_index >= index.get()) {
        return Ok(());
    }
    check_index_reached(commit_indexes(), index.get())
}

/// Checks that the running members' logs all end with the same entry, that every member has applied
/// that entry, and that their stores have the same data.
fn check_agreement(cluster: &Cluster) -> CheckResult {
    let Some(first_member) = running_members(cluster).next() else {
        return unmet("no members are running");
    };

    let last_entry = first_member.log().last();
    let last_index = last_entry.map(|entry| entry.index);
    let are_all_caught_up = running_members(cluster)
        .all(|node| node.log().last() == last_entry && node.last_applied() == last_index);
    if are_all_caught_up {
        return check_stores_match(cluster);
    }

    // Name the members that are behind. If none are, their last entries have different terms.
    let longest_log = running_members(cluster).map(|node| count(node.log().last_index())).max();
    let applied = running_members(cluster).map(|node| (node.id(), count(node.last_applied())));
    check_index_reached(applied, longest_log.unwrap_or_default())?;
    unmet("the logs differ")
}

/// Checks that the running members' stores have the same data.
fn check_stores_match(cluster: &Cluster) -> CheckResult {
    let stores = running_members(cluster).filter_map(|node| cluster.machine(node.id())?.store());
    let mut digests = stores.map(Store::digest);
    let first_digest = digests.next();
    let all_match = digests.all(|digest| Some(digest) == first_digest);
    if all_match { Ok(()) } else { unmet("the stores differ") }
}

/// A wait in progress.
#[derive(Debug)]
pub struct PendingWait {
    pub what: WaitTarget,
    /// When the wait started.
    pub since: Time,
    /// The duration or timeout that the script specified. The default is [`Wait::LIMIT`].
    pub at_most: Option<Duration>,
}

/// What a script is waiting for.
#[derive(Debug)]
pub enum WaitTarget {
    Answer(RequestId),
    Met(Condition),
    /// The end of a fixed duration, as in `wait 1s`.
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

    /// Starts waiting for the response to a request at the time `since`.
    pub fn for_answer(request: RequestId, since: Time) -> Self {
        Self { what: WaitTarget::Answer(request), since, at_most: None }
    }

    /// Whether the wait is over. `finished` holds the requests that the latest event finished, and
    /// `answer` is the response that `expect answer` refers to. For a fixed duration, this is
    /// always false, so the caller must also watch for [`Self::deadline`].
    pub fn is_over(
        &self,
        run: &mut Run,
        finished: &[RequestTrace],
        answer: Option<&Answer>,
    ) -> bool {
        match &self.what {
            WaitTarget::Answer(id) => finished.iter().any(|request_trace| request_trace.id == *id),
            WaitTarget::Met(condition) => condition.has_come(run, answer),
            WaitTarget::End => false,
        }
    }

    /// The time at which the wait times out, or at which a fixed duration ends.
    pub fn deadline(&self) -> Time {
        self.since + self.timeout()
    }

    fn timeout(&self) -> Duration {
        self.at_most.unwrap_or(Wait::LIMIT)
    }

    /// Describes what the script is still waiting for. Returns `None` for a fixed duration, or for
    /// an expectation that's already met.
    pub fn what_is_missing(&self, run: &mut Run, answer: Option<&Answer>) -> Option<String> {
        match &self.what {
            WaitTarget::Answer(_) => Some("still waiting for a response".to_string()),
            WaitTarget::Met(Condition::Met(expect)) => {
                expect.check(run, answer).err().map(|error| error.to_string())
            }
            WaitTarget::Met(condition) => Some(format!("still waiting for {condition}")),
            WaitTarget::End => None,
        }
    }

    /// Returns the error for a wait that has reached its deadline, or `None` for a fixed duration,
    /// which can't time out.
    pub fn timeout_error(&self, run: &mut Run, answer: Option<&Answer>) -> Option<WaitTimeout> {
        let (what, instead) = match &self.what {
            WaitTarget::Answer(_) => ("a response".to_string(), None),
            WaitTarget::Met(condition) => {
                (condition.to_string(), condition.check(run, answer).err())
            }
            WaitTarget::End => return None,
        };
        Some(WaitTimeout { limit: self.timeout(), what, instead })
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WaitTimeout {
    pub limit: Duration,
    /// What the script was waiting for, such as `a leader`.
    pub what: String,
    /// The state that was observed when the wait timed out.
    pub instead: Option<UnmetExpectation>,
}

impl fmt::Display for WaitTimeout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { limit, what, instead } = self;
        write!(f, "timed out after waiting {limit} of cluster time for {what}")?;
        if let Some(actual) = instead {
            write!(f, ": {actual}")?;
        }
        Ok(())
    }
}
