//! Executes requests to the HTTP API on a simulated cluster. It's used by whichever side is running
//! that cluster: the server or a browser tab.
//!
//! The API itself is defined in `crates/script/src/http`, which parses each [`Route`] and builds
//! its response.

mod capacity;
mod forecast;
mod repair;
mod revisions;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Outcome, Revision, Store};
use kvorum_raft::{Change, NodeId};
use kvorum_script::{
    ClusterStatus, CurlAnswer, NodeStatus, Route, WatchTarget, http_answer, served_store,
};
use kvorum_sim::cluster::{Action, ActionError, Answer, CLIENT_TIMEOUT, Operation, Timing};

use crate::view::{NodeView, Status};
use crate::{Input, Playground, Problem, Ticket};

pub use capacity::{MAX_STORE_BYTES, MAX_STORE_KEYS, check_capacity};
pub(crate) use forecast::check_commits;
pub use repair::{has_experiment, repair_actions, repair_advice};
pub use revisions::{enable_revisions, has_real_lifetimes, unsupported_by_programs};

/// A session that lasts at least this long can't expire within the few seconds that a request
/// takes, as long as no clock is off by more than [`MAX_CLOCK_ERROR`].
const MIN_SESSION_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_CLOCK_ERROR: Duration = Duration::from_secs(5);

/// Tracks the requests in progress, and builds their responses.
#[derive(Debug, Default)]
pub struct Gateway {
    /// The requests that the cluster is working on, by ticket.
    pending: BTreeMap<u64, Submission>,
}

/// An operation, and how to send it to the cluster.
#[derive(Clone, Debug)]
struct Submission {
    operation: Operation,
    via: Option<NodeId>,
    client: Option<ClientId>,
}

/// How a request ended.
#[derive(Debug)]
pub enum Completion {
    Answered(CurlAnswer),
    /// The write wasn't executed, because its simulated client's session had expired, as it does
    /// during a long outage. That client has now opened a new one, so send the write again.
    MustResend,
}

impl Gateway {
    /// Executes a request as `client`, or as any free client if that's `None`. Returns the response
    /// if it's available immediately. Otherwise, [`Self::take_responses`] returns it later.
    pub fn start_request(
        &mut self,
        ticket: u64,
        route: &Route,
        client: Option<ClientId>,
        playground: &mut Playground,
    ) -> Option<CurlAnswer> {
        if route.needs_revisions() && playground.has_programs() {
            return Some(unsupported_by_programs());
        }
        if route.reports_revisions() {
            enable_revisions(playground);
        }

        let (operation, via) = match route {
            Route::Cluster => return Some(cluster_status(playground)),
            Route::Health => {
                return Some(match playground.check_health() {
                    Ok(()) => CurlAnswer::healthy(None),
                    Err(unhealthy) => unhealthy,
                });
            }
            Route::Repair => return Some(repair::repair(playground)),
            // Only a store's server does this, because it takes the real time.
            Route::SkipRevisions => return Some(CurlAnswer::cannot_skip_revisions()),
            // A listing of a past state would silently omit the later writes.
            Route::List(_) if playground.is_past() => {
                return Some(CurlAnswer::unavailable(Problem::ShowsPast.to_string()));
            }
            Route::List(listing) => return Some(playground.list(listing)),
            // Only the server can wait in real time, so this is a watch whose wait is over.
            Route::Watch(watch) => return Some(current_state(&watch.target, playground)),
            Route::Request(_, Some(node)) if playground.cluster().machine(*node).is_none() => {
                return Some(CurlAnswer::unknown_via(*node));
            }
            Route::Request(watch @ Operation::Watch { key, .. }, via) => {
                let state = current_state(&WatchTarget::Key(key.clone()), playground);
                let result = start_simulated_watch(watch, *via, client, playground);
                return Some(result.err().unwrap_or(state));
            }
            Route::Request(operation, via) => (operation.clone(), *via),
            Route::AddNode => (Operation::Change(Change::Add(playground.next_node())), None),
        };
        self.submit(ticket, Submission { operation, via, client }, playground).err()
    }

    /// Has a simulated client send an operation, and tracks it. If the operation is rejected, the
    /// error is the response.
    fn submit(
        &mut self,
        ticket: u64,
        submission: Submission,
        playground: &mut Playground,
    ) -> Result<(), CurlAnswer> {
        check_capacity(playground.cluster(), &submission.operation)?;
        revisions::check_renewal(playground.cluster(), &submission.operation)?;
        if let Operation::Change(Change::Remove(node)) = submission.operation {
            forecast::check_removal(playground.cluster(), node)?;
        }

        let Submission { operation, via, client } = submission.clone();
        playground
            .apply(Input::Outside { ticket: Ticket(ticket), operation, via, client })
            .map_err(|problem| to_rejection(&problem, &submission.operation, playground))?;

        self.pending.insert(ticket, submission);
        Ok(())
    }

    /// Collects the responses that are ready. A write whose session had expired is sent again, so
    /// it stays pending.
    pub fn take_responses(&mut self, playground: &mut Playground) -> Vec<(u64, CurlAnswer)> {
        let mut responses = Vec::new();
        for (Ticket(ticket), answer) in playground.take_outside_answers() {
            let Some(submission) = self.pending.remove(&ticket) else { continue };
            match complete(&submission.operation, answer, playground) {
                Completion::Answered(response) => responses.push((ticket, response)),
                Completion::MustResend => {
                    if let Err(rejection) = self.submit(ticket, submission, playground) {
                        responses.push((ticket, rejection));
                    }
                }
            }
        }
        responses
    }

    /// Like [`Self::take_responses`], but leaves resending to a caller that has to prepare the
    /// cluster for each request.
    pub fn take_completions(&mut self, playground: &mut Playground) -> Vec<(u64, Completion)> {
        let mut completions = Vec::new();
        for (Ticket(ticket), answer) in playground.take_outside_answers() {
            let Some(submission) = self.pending.remove(&ticket) else { continue };
            completions.push((ticket, complete(&submission.operation, answer, playground)));
        }
        completions
    }
}

fn current_state(target: &WatchTarget, playground: &Playground) -> CurlAnswer {
    match served_store(playground.cluster()) {
        Some((_, store)) => target.state_in(store),
        None => target.state_in(&Store::new()),
    }
}

/// Starts a participant's watch, whose result the class sees in the cluster. It isn't tracked like
/// other requests, because the server would then race through its whole wait.
fn start_simulated_watch(
    watch: &Operation,
    via: Option<NodeId>,
    client: Option<ClientId>,
    playground: &mut Playground,
) -> Result<(), CurlAnswer> {
    let client = client.unwrap_or(ClientId::YOU);
    let input = Input::Act(Action::Request { client, operation: watch.clone(), via });
    playground
        .check_serving()
        .and_then(|()| playground.apply(input))
        .map_err(|problem| to_rejection(&problem, watch, playground))
}

/// Decides how an operation ends. `answer` is `None` if playback jumped away from it.
fn complete(
    operation: &Operation,
    answer: Option<(Answer, Option<Revision>)>,
    playground: &Playground,
) -> Completion {
    let reason = match answer {
        Some((answer, _)) if must_resend(&answer, playground) => return Completion::MustResend,
        Some((answer, revision)) if answer.has_come() => {
            return Completion::Answered(http_answer(operation, &answer, revision));
        }
        Some((Answer::Unread, _)) => format!(
            "no response within {CLIENT_TIMEOUT} of simulated time; check /cluster to see \
             if there is a leader"
        ),
        Some(_) => format!(
            "no response within {CLIENT_TIMEOUT} of simulated time, so the write may or may \
             not have happened; check /cluster to see if there is a leader"
        ),
        None => "the app jumped to a different point in time before the cluster responded, so \
             this request is no longer part of the run"
            .to_string(),
    };
    Completion::Answered(CurlAnswer::unavailable(reason))
}

/// Whether a write was rejected for an expired session, and certainly wasn't executed before that.
fn must_resend(answer: &Answer, playground: &Playground) -> bool {
    matches!(answer, Answer::Outcome(Outcome::Expired(_)))
        && !can_session_expire_during_request(playground)
}

/// Executing a write renews its session. So it takes an experiment for a write to be executed, lose
/// its response, and then find its session expired when the simulated client retries it.
fn can_session_expire_during_request(playground: &Playground) -> bool {
    let cluster = playground.cluster();
    if cluster.is_modified() || cluster.session_lasts() < MIN_SESSION_TIMEOUT {
        return true;
    }

    let now = cluster.now();
    let has_wrong_clock = cluster.machines().any(|machine| {
        let wall_time = machine.clock().calendar(now);
        wall_time > now + MAX_CLOCK_ERROR || now > wall_time + MAX_CLOCK_ERROR
    });

    // The user may have ended such an experiment while the request was in progress.
    let had_experiment = playground.recording().actions.iter().any(|timed| {
        matches!(
            timed.action,
            Action::Clock { .. } | Action::Timing(Timing { session: Some(_), .. })
        )
    });
    has_wrong_clock || had_experiment
}

/// Builds the response to a request that the playground rejected, with advice if there is any.
fn to_rejection(problem: &Problem, operation: &Operation, playground: &Playground) -> CurlAnswer {
    let is_membership_change = matches!(operation, Operation::Change(_));
    let (status, advice) = match problem {
        Problem::Refused(ActionError::Unknown(node)) if is_membership_change => {
            return CurlAnswer::unknown_member(*node);
        }
        Problem::Refused(ActionError::Last(_)) => (409, ": add another node first"),
        Problem::Refused(_) | Problem::NotPermitted(_) if is_membership_change => (409, ""),
        Problem::Full(_) if playground.has_programs() => {
            (503, ". The history can't be dropped because the nodes are running a custom program")
        }
        _ => (503, ""),
    };
    CurlAnswer::new(status, format!("{problem}{advice}"))
}

fn cluster_status(playground: &Playground) -> CurlAnswer {
    let view = playground.view();
    CurlAnswer::cluster(&ClusterStatus {
        leader: view.summary.leader.map(|leader| leader.to_string()),
        nodes: view.nodes.iter().map(|node| node_status(node)).collect(),
        broken: playground.ever_broken().into_iter().map(|property| property.name()).collect(),
    })
}

fn node_status(node: &NodeView) -> NodeStatus<'static> {
    let state = match (node.status, node.role) {
        (Status::Running, Some(role)) => format!("{role:?}").to_lowercase(),
        (status, _) => format!("{status:?}").to_lowercase(),
    };
    NodeStatus { name: node.id.to_string(), state, term: node.term, ..NodeStatus::default() }
}
