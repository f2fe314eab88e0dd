//! Drives the workloads that have their own checker, which is all of them except lin-kv. Their
//! requests are plain JSON and aren't recorded in the journal.

use std::cell::RefCell;
use std::fmt;
use std::time::Duration;

use futures_util::future::try_join_all;
use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_search::Fault;
use kvorum_trace::TraceEventKind;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use crate::fault_injection::clients::{ClientRoute, Clients, Outcome};
use crate::fault_injection::{Failure, Run, Workload};
use crate::maelstrom::lossless_json;
use crate::maelstrom::protocol::{Reply, is_definite_error, printable_excerpt};

/// Generates a workload's requests and checks the responses.
pub(in crate::fault_injection) trait Checker {
    /// Returns the request that each node gets after `init`, if the workload needs one.
    fn setup_request(&self, _names: &[String]) -> Option<Value> {
        None
    }

    fn next_request(&mut self, rng: &mut Rng) -> Value;

    /// Checks a successful response, and remembers whatever later checks need to know about it.
    fn check_response(&mut self, call: &Call) -> Result<(), WrongResponse>;

    /// Called for a request that definitely had no effect.
    fn on_rejected(&mut self, _request: &Value) {}

    /// Returns the request that every node must respond to at the end of the run.
    fn final_request(&mut self, rng: &mut Rng) -> Value {
        self.next_request(rng)
    }

    /// Checks the response to the final request. On an error, the request is repeated until the
    /// node converges or time runs out.
    fn check_converged(&self, _call: &Call) -> Result<(), WrongResponse> {
        Ok(())
    }

    /// Returns how long each update took to become visible to all later reads, if that's measured.
    fn stable_latencies(&self) -> Vec<Duration> {
        Vec::new()
    }
}

/// A request and its response.
#[derive(Clone)]
pub(in crate::fault_injection) struct Call {
    pub(super) node: NodeId,
    pub(super) request: Value,
    pub(super) response: Reply,
    pub(super) began: Time,
    pub(super) ended: Time,
}

/// An explanation of why a response is wrong.
pub(in crate::fault_injection) struct WrongResponse {
    pub(super) sentence: String,
    /// The earlier call that it contradicts.
    pub(super) earlier: Option<Box<Call>>,
}

impl From<String> for WrongResponse {
    fn from(sentence: String) -> Self {
        Self { sentence, earlier: None }
    }
}

/// Formats a program's JSON so that it's short enough to quote in a message.
pub(super) fn excerpt(value: &impl fmt::Display) -> String {
    printable_excerpt(&value.to_string(), 120)
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let request = excerpt(&self.request);
        let response = excerpt(&lossless_json::canonical(&self.response.raw_body));
        write!(f, "at {}, {} responded to {request} with {response}", self.ended, self.node)
    }
}

/// Sends the workload's setup request, if it has one, to `node`. If the node doesn't acknowledge
/// it, records a problem in the journal and returns an error message.
pub(in crate::fault_injection) async fn set_up_node(
    run: &Run,
    checker: &RefCell<dyn Checker>,
    node: NodeId,
) -> Result<(), String> {
    let Some(cluster) = run.maelstrom_cluster() else { return Ok(()) };
    let names: Vec<_> = run.nodes.iter().map(|node| run.target.names().name(node.0)).collect();
    let Some(request) = checker.borrow().setup_request(&names) else { return Ok(()) };

    let result_field = run.plan.workload.names().result_field;
    let response = cluster.call_checked(0, node.0, request.clone(), result_field).await;
    if response.is_some_and(|response| is_success(&request, &response.body)) {
        return Ok(());
    }

    let problem = format!("didn't acknowledge the {} request", request["type"]);
    let sentence = format!("it {problem}.");
    run.journal().count_problem(node.0, &sentence);
    run.journal().record(TraceEventKind::Problem { node: node.0, sentence });
    Err(format!("{node} {problem}"))
}

/// Sends `request`, counts its outcome, and checks the response. Returns `None` if the request
/// failed in a way that the workload tolerates.
pub(in crate::fault_injection) async fn call(
    clients: &Clients<'_>,
    checker: &RefCell<dyn Checker>,
    ClientRoute { client, node }: ClientRoute,
    request: Value,
) -> Result<Option<Call>, Failure> {
    let run = clients.run;
    let began = Instant::now();
    let Some(cluster) = run.maelstrom_cluster() else { return Ok(None) };
    let result_field = run.plan.workload.names().result_field;
    let request_type = request["type"].as_str().unwrap_or_default();

    let response = match cluster.call_checked(client, node.0, request.clone(), result_field).await {
        Some(response) if response.body["type"] != "error" => response,
        error => {
            let outcome = if error.as_ref().is_some_and(|error| is_definite_error(&error.body)) {
                checker.borrow_mut().on_rejected(&request);
                Outcome::Rejected
            } else {
                Outcome::Unknown
            };
            clients.count(request_type, began, outcome, false);
            if requires_every_response(run) {
                return Err(request_failure(run, node, &request, error));
            }
            return Ok(None);
        }
    };
    clients.count(request_type, began, Outcome::Succeeded, request_type != "read");

    let began = run.journal().trace_time_at(began);
    let call = Call { node, request, response, began, ended: run.now() };
    check_call(checker, &call).map_err(|wrong| to_failure(run, &call, wrong))?;
    Ok(Some(call))
}

/// Checks that the response has the expected type, and then passes it to the workload's checker.
fn check_call(checker: &RefCell<dyn Checker>, call: &Call) -> Result<(), WrongResponse> {
    if !is_success(&call.request, &call.response.body) {
        let kind = excerpt(&call.response.body["type"]);
        return Err(format!("{} responded with the unexpected type {kind}", call.node).into());
    }
    checker.borrow_mut().check_response(call)
}

/// Describes a required request that got an error, or no valid response if `error` is `None`.
fn request_failure(run: &Run, node: NodeId, request: &Value, error: Option<Reply>) -> Failure {
    let is_timeout = error.is_none();
    let response = error.map_or("no valid response".into(), |error| excerpt(&error.body));
    let sentence = format!("{node} was sent {} and returned {response}", excerpt(request));
    let property = run.plan.workload.names().property;
    Failure { is_timeout, ..Failure::new(property, run.now(), sentence) }
}

/// Whether a single failed request fails the run, as it does in Maelstrom's echo test. Maelstrom
/// never stops a node, so the rule is only fair if this run can't either.
fn requires_every_response(run: &Run) -> bool {
    run.follows_maelstrom()
        && run.plan.workload == Workload::Echo
        && ![Fault::KILL, Fault::PAUSE, Fault::Wipe].into_iter().any(|fault| run.allows(fault))
}

/// Sends the final request to every node, and repeats it until that node has converged. Fails if a
/// node doesn't respond or converge in time.
pub(in crate::fault_injection) async fn read_all_nodes(
    clients: &Clients<'_>,
    checker: &RefCell<dyn Checker>,
) -> Result<(), Failure> {
    let run = clients.run;
    if run.plan.workload.is_eventually_consistent() {
        sleep(run.plan.recovery_time).await;
    }

    let deadline = Instant::now() + run.beat * run.plan.convergence_timeout_beats;
    let readers = (0..run.nodes.len()).map(async |index| {
        let route = clients.route(index);
        let timeout_message =
            format!("{} didn't respond after all faults were cleared", route.node);
        loop {
            let is_last_attempt = Instant::now() >= deadline;
            let response = retry_final_request(clients, checker, route);
            let call = clients.with_liveness_timeout(&timeout_message, response).await??;
            let converged = checker.borrow().check_converged(&call);
            match converged {
                Ok(()) => return Ok(()),
                Err(wrong) if is_last_attempt => {
                    return Err(Failure { is_timeout: true, ..to_failure(run, &call, wrong) });
                }
                Err(_) => clients.wait_before_retry().await,
            }
        }
    });
    try_join_all(readers).await.map(drop)
}

/// Sends the workload's final request until it succeeds. The caller must apply a timeout.
async fn retry_final_request(
    clients: &Clients<'_>,
    checker: &RefCell<dyn Checker>,
    route: ClientRoute,
) -> Result<Call, Failure> {
    let mut rng = Rng::new(clients.run.plan.seed, route.client.into());
    loop {
        clients.wait_for_turn().await;
        let request = checker.borrow_mut().final_request(&mut rng);
        match call(clients, checker, route, request).await? {
            Some(call) => return Ok(call),
            None => clients.wait_before_retry().await,
        }
    }
}

/// Turns a wrong response into a failure that quotes `call` and any earlier call it contradicts.
fn to_failure(run: &Run, call: &Call, wrong: WrongResponse) -> Failure {
    let WrongResponse { sentence, earlier } = wrong;
    let facts: Vec<_> = earlier.as_deref().into_iter().chain([call]).map(Call::to_string).collect();
    Failure { facts, ..Failure::new(run.plan.workload.names().property, call.ended, sentence) }
}

/// Whether the response's type is the request's type followed by `_ok`.
fn is_success(request: &Value, response: &Value) -> bool {
    response["type"].as_str().and_then(|kind| kind.strip_suffix("_ok")) == request["type"].as_str()
}
