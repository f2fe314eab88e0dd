//! Executes requests to the HTTP API on a simulated cluster. It's used by whichever side is running
//! that cluster: the server or a browser tab.
//!
//! The API itself is defined in `crates/api`, which parses each [`Route`] and builds its response.

mod capacity;
mod forecast;
mod repair;
mod revisions;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use kvorum_api::{
    ApiResponse, ClusterStatus, LiveRequest, NodeStatus, ResponseBody, Route, WatchTarget,
    copy_served_store,
};
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Outcome, Revision};
use kvorum_raft::{Change, NodeId};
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

/// The requests in progress, each with a number, its *ticket*, that comes back with its result.
///
/// `C` is whatever the owner needs in order to deliver a response.
pub struct Gateway<C> {
    /// Oldest first, which is roughly the order in which they finish.
    pending: VecDeque<(u64, Call<C>)>,
    last_ticket: u64,
}

/// A request, and who is waiting for its response.
pub struct Call<C> {
    pub request: LiveRequest,
    pub caller: C,
}

/// How a request ended.
#[derive(Debug)]
pub enum Completion {
    Answered(ApiResponse),
    /// The write wasn't executed, because its simulated client's session had expired, as it does
    /// during a long outage. That client has now opened a new one, so send the write again.
    MustResend,
}

impl<C> Default for Gateway<C> {
    fn default() -> Self {
        Self { pending: VecDeque::new(), last_ticket: 0 }
    }
}

impl<C> Gateway<C> {
    /// Executes a request. Returns the response if it's available immediately. Otherwise,
    /// [`Self::take_responses`] returns it later.
    pub fn start(
        &mut self,
        mut call: Call<C>,
        playground: &mut Playground,
    ) -> Option<(Call<C>, ApiResponse)> {
        if let Some(response) = execute(Ticket(self.last_ticket + 1), &mut call.request, playground)
        {
            return Some((call, response));
        }
        self.track(call);
        None
    }

    /// Collects the responses that are ready. A write whose session had expired is sent again, so
    /// it stays pending.
    pub fn take_responses(&mut self, playground: &mut Playground) -> Vec<(Call<C>, ApiResponse)> {
        let mut responses = Vec::new();
        for (call, completion) in self.take_completions(playground) {
            match completion {
                Completion::Answered(response) => responses.push((call, response)),
                Completion::MustResend => responses.extend(self.start(call, playground)),
            }
        }
        responses
    }

    /// Like [`Self::take_responses`], but leaves resending to a caller that has to prepare the
    /// cluster for each request.
    pub fn take_completions(&mut self, playground: &mut Playground) -> Vec<(Call<C>, Completion)> {
        let mut completions = Vec::new();
        for (Ticket(finished), answer) in playground.take_outside_answers() {
            if let Some(call) = self.take(|ticket, _| ticket == finished)
                && let Route::Request(operation, _) = &call.request.route
            {
                let completion = complete(operation, answer, playground);
                completions.push((call, completion));
            }
        }
        completions
    }

    /// Adds a request without executing it, as when it's forwarded to a tab. Returns its ticket.
    pub fn track(&mut self, call: Call<C>) -> u64 {
        self.last_ticket += 1;
        self.pending.push_back((self.last_ticket, call));
        self.last_ticket
    }

    /// Removes the oldest request whose ticket and caller satisfy `is_wanted`.
    pub fn take(&mut self, is_wanted: impl Fn(u64, &C) -> bool) -> Option<Call<C>> {
        let position =
            self.pending.iter().position(|(ticket, call)| is_wanted(*ticket, &call.caller))?;
        self.pending.remove(position).map(|(_, call)| call)
    }

    /// Forgets the requests whose callers satisfy `is_gone`. They may still take effect.
    pub fn forget(&mut self, is_gone: impl Fn(&C) -> bool) {
        self.pending.retain(|(_, call)| !is_gone(&call.caller));
    }

    pub fn pending(&self) -> impl ExactSizeIterator<Item = &Call<C>> {
        self.pending.iter().map(|(_, call)| call)
    }
}

/// Returns the response to a request, or `None` if the cluster is now working on it.
fn execute(
    ticket: Ticket,
    request: &mut LiveRequest,
    playground: &mut Playground,
) -> Option<ApiResponse> {
    let LiveRequest { ref route, client, .. } = *request;
    if route.needs_revisions() && playground.has_programs() {
        return Some(unsupported_by_programs());
    }
    if route.reports_revisions() {
        enable_revisions(playground);
    }

    Some(match route {
        Route::Cluster => cluster_status(playground),
        Route::Health => playground.check_health().err().unwrap_or(ApiResponse::healthy(None)),
        Route::Repair => repair::repair(playground),
        // Only a store's server does this, because it takes the real time.
        Route::SkipRevisions => ApiResponse::cannot_skip_revisions(),
        // A listing of a past state would silently omit the later writes.
        Route::List(_) if playground.is_past() => {
            ApiResponse::unavailable(Problem::ShowsPast.to_string())
        }
        Route::List(listing) => playground.list(listing),
        // Only the server can wait in real time, so this is a watch whose wait is over.
        Route::Watch(watch) => watch.target.state_in(&copy_served_store(playground.cluster())),
        Route::Request(_, Some(node)) if playground.cluster().machine(*node).is_none() => {
            ApiResponse::unknown_via(*node)
        }
        Route::Request(watch @ Operation::Watch { key, .. }, via) => {
            let state =
                WatchTarget::Key(key.clone()).state_in(&copy_served_store(playground.cluster()));
            start_simulated_watch(watch, *via, client, playground).err().unwrap_or(state)
        }
        Route::Request(operation, via) => {
            return submit(ticket, operation, *via, client, playground).err();
        }
        Route::AddNode => {
            // Keep the chosen node in the request, because the response has to name it.
            let addition = Operation::Change(Change::Add(playground.next_node()));
            request.route = Route::Request(addition, None);
            return execute(ticket, request, playground);
        }
    })
}

/// Has a simulated client send an operation. If it's rejected, the error is the response.
fn submit(
    ticket: Ticket,
    operation: &Operation,
    via: Option<NodeId>,
    client: Option<ClientId>,
    playground: &mut Playground,
) -> Result<(), ApiResponse> {
    check_capacity(playground.cluster(), operation)?;
    revisions::check_renewal(playground.cluster(), operation)?;
    if let Operation::Change(Change::Remove(node)) = operation {
        forecast::check_removal(playground.cluster(), *node)?;
    }

    playground
        .apply(Input::Outside { ticket, operation: operation.clone(), via, client })
        .map_err(|problem| to_rejection(&problem, operation, playground))
}

/// Starts a participant's watch, whose result the class sees in the cluster. It isn't tracked like
/// other requests, because the server would then race through its whole wait.
fn start_simulated_watch(
    watch: &Operation,
    via: Option<NodeId>,
    client: Option<ClientId>,
    playground: &mut Playground,
) -> Result<(), ApiResponse> {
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
            return Completion::Answered(ApiResponse::of(operation, &answer, revision));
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
    Completion::Answered(ApiResponse::unavailable(reason))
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
fn to_rejection(problem: &Problem, operation: &Operation, playground: &Playground) -> ApiResponse {
    let is_membership_change = matches!(operation, Operation::Change(_));
    let (status, advice) = match problem {
        Problem::Refused(ActionError::Unknown(node)) if is_membership_change => {
            return ApiResponse::unknown_member(*node);
        }
        Problem::Refused(ActionError::Last(_)) => (409, ": add another node first"),
        Problem::Refused(_) | Problem::NotPermitted(_) if is_membership_change => (409, ""),
        Problem::Full(_) if playground.has_programs() => {
            (503, ". The history can't be dropped because the nodes are running a custom program")
        }
        _ => (503, ""),
    };
    ApiResponse::error(status, format!("{problem}{advice}"))
}

fn cluster_status(playground: &Playground) -> ApiResponse {
    let view = playground.view();
    let status = ClusterStatus {
        leader: view.summary.leader.map(|leader| leader.to_string()),
        nodes: view.nodes.iter().map(node_status).collect(),
        broken: playground
            .ever_broken()
            .into_iter()
            .map(|property| property.name().into())
            .collect(),
    };
    ResponseBody::Cluster(Box::new(status)).into()
}

fn node_status(node: &NodeView) -> NodeStatus {
    let state = match (node.status, node.role) {
        (Status::Running, Some(role)) => format!("{role:?}").to_lowercase(),
        (status, _) => format!("{status:?}").to_lowercase(),
    };
    NodeStatus { name: node.id.to_string(), state, term: node.term, ..NodeStatus::default() }
}
