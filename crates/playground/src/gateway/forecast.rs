//! Finds out whether a cluster can serve requests by trying one on a copy of it.
//!
//! Counting the running nodes isn't enough. A membership change that never committed, a failing
//! disk, or a slow network can each stop a cluster in which a majority seems to be up.

use kvorum_api::ApiResponse;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Key};
use kvorum_sim::cluster::{Action, Answer, CLIENT_TIMEOUT, CallEvent, Cluster, Hold, Operation};

/// Fails with status 503 if a write would time out.
pub(crate) fn check_commits(cluster: &Cluster) -> Result<(), ApiResponse> {
    if !can_forecast(cluster) || commits_write(cluster.clone()) {
        return Ok(());
    }
    Err(ApiResponse::unavailable(format!(
        "The cluster can't commit a write within {CLIENT_TIMEOUT} of simulated time."
    )))
}

/// Fails with status 409 if the cluster couldn't serve requests once `node` is removed.
pub(super) fn check_removal(cluster: &Cluster, node: NodeId) -> Result<(), ApiResponse> {
    let mut copy = cluster.clone();
    // If the real cluster rejects the removal too, it has a more specific reason.
    if !can_forecast(cluster) || copy.apply(&Action::Remove(node)).is_err() {
        return Ok(());
    }

    // Other changes may be in progress, and it's their combined effect that counts.
    let is_changing = |cluster: &Cluster| {
        cluster.request_traces().any(|request| matches!(request.operation, Operation::Change(_)))
    };
    let deadline = copy.now() + CLIENT_TIMEOUT;
    while is_changing(&copy) && copy.now() <= deadline && copy.step().is_some() {}

    if commits_write(copy) {
        return Ok(());
    }
    let problem = format!(
        "{node} wasn't removed, because the remaining nodes wouldn't have a working majority; send \
         POST /repair first, or remove the nodes that are down"
    );
    Err(ApiResponse::error(409, problem))
}

/// A user's program might not need a majority, and held events wait for the user.
fn can_forecast(cluster: &Cluster) -> bool {
    !cluster.has_programs() && cluster.hold() == Hold::Off
}

fn commits_write(mut copy: Cluster) -> bool {
    let Ok(key) = Key::new("health") else { return false };
    let operation = Operation::Write(Command::Delete { key });
    let write = Action::Request { client: ClientId::YOU, operation, via: None };
    let Ok(Some(request)) = copy.apply(&write) else { return false };

    copy.be_quiet();
    // The client gives up after its timeout, so the request always ends.
    while copy.step().is_some() {
        for call in copy.calls() {
            if let CallEvent::Ended { id, answer, .. } = call
                && *id == request
            {
                return matches!(answer, Answer::Outcome(_));
            }
        }
        copy.clear_reports();
    }
    false
}
