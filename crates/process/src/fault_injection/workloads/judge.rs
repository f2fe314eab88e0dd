//! The driver for workloads that have their own judge. Their requests are plain JSON, and are not
//! recorded in the journal.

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

use super::WorkloadNames;
use crate::fault_injection::clients::{ClientRoute, Clients, Outcome};
use crate::fault_injection::{Failure, Storm, Workload};
use crate::maelstrom::lossless_json;
use crate::maelstrom::protocol::{Reply, is_definite_error, printable};

/// Makes the requests of a workload, and judges their answers.
pub(in crate::fault_injection) trait Judge {
    /// The request that each node gets after `init`.
    fn greeting(&self, _names: &[String]) -> Option<Value> {
        None
    }

    fn request(&mut self, rng: &mut Rng) -> Value;

    /// Judges a successful answer.
    fn answered(&mut self, call: &Call) -> Result<(), WrongAnswer>;

    /// Called for a request that definitely had no effect.
    fn refused(&mut self, _request: &Value) {}

    /// The request that each node must answer at the end.
    fn final_request(&mut self, rng: &mut Rng) -> Value {
        self.request(rng)
    }

    /// Checks the answer to the final request. A node is asked again until it has converged or the
    /// time is up.
    fn has_converged(&self, _call: &Call) -> Result<(), WrongAnswer> {
        Ok(())
    }

    /// How long each update took to show in all later reads, if the workload measures that.
    fn stable_latencies(&self) -> Vec<Duration> {
        Vec::new()
    }
}

/// A request with its answer.
#[derive(Clone)]
pub(in crate::fault_injection) struct Call {
    pub(super) node: NodeId,
    pub(super) request: Value,
    pub(super) answer: Reply,
    pub(super) began: Time,
    pub(super) at: Time,
}

/// Why an answer is wrong.
pub(in crate::fault_injection) struct WrongAnswer {
    pub(super) sentence: String,
    /// The earlier call that it contradicts.
    pub(super) earlier: Option<Box<Call>>,
}

impl From<String> for WrongAnswer {
    fn from(sentence: String) -> Self {
        Self { sentence, earlier: None }
    }
}

/// A program's JSON, short enough for a sentence.
pub(super) fn excerpt(value: &impl fmt::Display) -> String {
    printable(&value.to_string(), 120)
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (request, answer) =
            (excerpt(&self.request), excerpt(&lossless_json::canonical(&self.answer.written)));
        write!(f, "at {}, {} responded to {request} with {answer}", self.at, self.node)
    }
}

/// See [`Clients::greet`].
pub(in crate::fault_injection) async fn greet(
    storm: &Storm,
    judge: &RefCell<dyn Judge>,
    node: NodeId,
) -> Result<(), String> {
    let Some(cluster) = storm.programs() else { return Ok(()) };
    let names: Vec<_> = storm.nodes.iter().map(|node| storm.target.names().name(node.0)).collect();
    let Some(request) = judge.borrow().greeting(&names) else { return Ok(()) };
    let result_field = storm.plan.workload.names().result_field;
    let answer = cluster.call_checked(0, node.0, request.clone(), result_field).await;
    if answer.is_some_and(|answer| is_success(&request, &answer.body)) {
        return Ok(());
    }
    let predicate = format!("didn't acknowledge the {} request", request["type"]);
    let sentence = format!("it {predicate}.");
    storm.journal().count_problem(node.0, &sentence);
    storm.journal().record(TraceEventKind::Problem { node: node.0, sentence });
    Err(format!("{node} {predicate}"))
}

/// Sends a request, and judges its answer. `None` if the request has not succeeded.
pub(in crate::fault_injection) async fn call(
    clients: &Clients<'_>,
    judge: &RefCell<dyn Judge>,
    ClientRoute { client, node }: ClientRoute,
    request: Value,
) -> Result<Option<Call>, Failure> {
    let (storm, began) = (clients.storm, Instant::now());
    let Some(cluster) = storm.programs() else { return Ok(None) };
    let WorkloadNames { property, result_field, .. } = storm.plan.workload.names();
    let kind = request["type"].as_str().unwrap_or_default();
    let answer = match cluster.call_checked(client, node.0, request.clone(), result_field).await {
        Some(answer) if answer.body["type"] != "error" => answer,
        error => {
            let is_refused = error.as_ref().is_some_and(|error| is_definite_error(&error.body));
            if is_refused {
                judge.borrow_mut().refused(&request);
            }
            let outcome = if is_refused { Outcome::Refused } else { Outcome::Unknown };
            clients.count(kind, began, outcome, false);
            if !needs_every_answer(storm) {
                return Ok(None);
            }
            let is_timeout = error.is_none();
            let answer = error.map_or("no valid response".into(), |error| excerpt(&error.body));
            let sentence = format!("{node} was sent {} and returned {answer}", excerpt(&request));
            return Err(Failure { is_timeout, ..Failure::new(property, storm.now(), sentence) });
        }
    };
    clients.count(kind, began, Outcome::Answered, kind != "read");
    let call =
        Call { node, request, answer, began: storm.journal().time_of(began), at: storm.now() };
    let judged = if is_success(&call.request, &call.answer.body) {
        judge.borrow_mut().answered(&call)
    } else {
        let kind = excerpt(&call.answer.body["type"]);
        Err(format!("{node} responded with the unexpected type {kind}").into())
    };
    judged.map_err(|flaw| failure(storm, &call, flaw))?;
    Ok(Some(call))
}

/// In Maelstrom, one failed echo fails the test. That is fair only without faults that stop a node,
/// which it doesn't have.
fn needs_every_answer(storm: &Storm) -> bool {
    storm.follows_maelstrom()
        && storm.plan.workload == Workload::Echo
        && ![Fault::KILL, Fault::PAUSE, Fault::Wipe].into_iter().any(|fault| storm.allows(fault))
}

/// Asks every node until it has converged.
pub(in crate::fault_injection) async fn read_all_nodes(
    clients: &Clients<'_>,
    judge: &RefCell<dyn Judge>,
) -> Result<(), Failure> {
    let storm = clients.storm;
    if storm.plan.workload.is_eventual() {
        sleep(storm.plan.recovery).await;
    }
    let until = Instant::now() + storm.beat * storm.plan.convergence;
    let readers = (0..storm.nodes.len()).map(async |index| {
        let route = clients.route(index);
        let silence = format!("{} didn't respond after all faults were cleared", route.node);
        loop {
            let is_last = Instant::now() >= until;
            let answered = final_call(clients, judge, route);
            let call = clients.with_liveness_timeout(&silence, answered).await??;
            let converged = judge.borrow().has_converged(&call);
            match converged {
                Ok(()) => return Ok(()),
                Err(flaw) if is_last => {
                    return Err(Failure { is_timeout: true, ..failure(storm, &call, flaw) });
                }
                Err(_) => clients.before_retry().await,
            }
        }
    });
    try_join_all(readers).await.map(drop)
}

async fn final_call(
    clients: &Clients<'_>,
    judge: &RefCell<dyn Judge>,
    route: ClientRoute,
) -> Result<Call, Failure> {
    let mut rng = Rng::new(clients.storm.plan.seed, route.client.into());
    loop {
        clients.wait_for_turn().await;
        let request = judge.borrow_mut().final_request(&mut rng);
        match call(clients, judge, route, request).await? {
            Some(call) => return Ok(call),
            None => clients.before_retry().await,
        }
    }
}

fn failure(storm: &Storm, call: &Call, flaw: WrongAnswer) -> Failure {
    let WrongAnswer { sentence, earlier } = flaw;
    let facts: Vec<_> = earlier.as_deref().into_iter().chain([call]).map(Call::to_string).collect();
    Failure { facts, ..Failure::new(storm.plan.workload.names().property, call.at, sentence) }
}

fn is_success(request: &Value, answer: &Value) -> bool {
    answer["type"].as_str().and_then(|kind| kind.strip_suffix("_ok")) == request["type"].as_str()
}
