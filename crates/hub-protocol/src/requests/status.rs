//! The answers of `/cluster` and `/health`, which have one form for all kinds of cluster.

use kvorum_playground::view::{NodeView, Status};
use kvorum_playground::{Playground, ServedStore};
use kvorum_raft::NodeId;
use kvorum_script::CurlAnswer;
use kvorum_trace::cluster::members;
use kvorum_trace::format::Health;
use serde_json::{Value, json};

pub fn health_answer(check: Result<(), CurlAnswer>) -> CurlAnswer {
    match check {
        Ok(()) => success(&json!({ "status": "healthy" })),
        Err(answer) => answer,
    }
}

pub(crate) fn simulated_state(playground: &Playground) -> CurlAnswer {
    let view = playground.view();
    let nodes = view.nodes.iter().map(|view| node(view.id, &state_word(view), view.term, None));
    let broken = playground.ever_broken().into_iter().map(|property| property.name()).collect();
    cluster(view.summary.leader, nodes.collect(), broken)
}

fn state_word(node: &NodeView) -> String {
    match (node.status, node.role) {
        (Status::Running, Some(role)) => format!("{role:?}").to_lowercase(),
        (status, _) => format!("{status:?}").to_lowercase(),
    }
}

/// The answer to `/cluster` for a real cluster, from its observed state.
pub fn observed_state(observed: &kvorum_trace::Cluster) -> CurlAnswer {
    let health = |id| members::one(observed, id)?.health;
    let nodes = observed.states().map(|(id, state, term)| node(id, &state, term, health(id)));
    cluster(members::leader(observed), nodes.collect(), observed.broken())
}

fn node(id: NodeId, state: &str, term: u64, health: Option<&Health>) -> Value {
    json!({
        "name": id.to_string(),
        "state": state,
        "term": term,
        "member": health.map(|health| &health.name),
        "address": health.map(|health| &health.url),
        "problem": health.and_then(|health| health.problem.as_ref().or(health.errors.first())),
    })
}

fn cluster(leader: Option<NodeId>, nodes: Vec<Value>, broken: Vec<&str>) -> CurlAnswer {
    let leader = leader.map(|leader| leader.to_string());
    success(&json!({ "leader": leader, "nodes": nodes, "broken": broken }))
}

fn success(body: &Value) -> CurlAnswer {
    CurlAnswer { status: 200, body: body.to_string() }
}
