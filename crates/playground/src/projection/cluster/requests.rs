//! Chooses which client requests to show. Only manual requests qualify, because a workload sends
//! too many to follow.

use kvorum_raft::{Index, NodeId, Role, count};
use kvorum_sim::check::{Evidence, Property};
use kvorum_sim::cluster::{Cluster, RequestTrace};

use crate::history::RealClients;
use crate::history::playback::{Playback, newest_first, request_filter};
use crate::projection::request_trace::{
    ReplicaCounter, mark_if_stale, named_request_trace, request_facts,
};
use crate::view::{RequestFacts, RequestTraceView};

/// Returns the latest manual requests, both pending and finished, with the newest first.
/// Older ones are included too if they pass `is_needed`.
fn latest_requests(
    playback: &Playback,
    is_needed: fn(&RequestTrace) -> bool,
) -> Vec<&RequestTrace> {
    let cluster = playback.run.cluster();
    let pending = cluster.request_traces().filter(|request| request.is_by_hand());
    let mut requests: Vec<&RequestTrace> = pending.chain(&playback.finished_requests).collect();
    tiny_sort::stable::sort_by_key(&mut requests, |request| newest_first(request));

    // The filter counts the requests that it sees, so they have to be sorted first.
    let mut is_shown = request_filter();
    requests.retain(|request| is_shown(request) || is_needed(request));
    requests
}

/// Describes the latest manual requests for the clients' boxes, and flags the one that violated
/// linearizability, if any.
pub(crate) fn requests(playback: &Playback) -> Vec<RequestFacts> {
    let violation = playback.run.violation_of(Property::Linearizability);
    let culprit = match violation.map(|(_, violation)| violation.evidence) {
        Some(Evidence::NoOrder { request }) => Some(request),
        _ => None,
    };

    let describe = |request: &RequestTrace| RequestFacts {
        breaks_linearizability: culprit == Some(request.id),
        ..request_facts(request, &playback.operation_history.stale_reads)
    };
    // The boxes count every request that's pending, apart from those that a card shows.
    latest_requests(playback, |request| request.answer.is_none())
        .into_iter()
        .filter(|request| !request.client.is_actor())
        .map(describe)
        .collect()
}

/// Builds the hop-by-hop views of the latest manual requests.
pub(super) fn trace_views(
    playback: &Playback,
    real_clients: RealClients<'_>,
) -> Vec<RequestTraceView> {
    let cluster = playback.run.cluster();

    // A program may not use a leader or a majority, so we only count replicas for built-in Raft.
    let count_in_cluster = |leader, index| count_replicas(cluster, leader, index);
    let replica_counter: Option<ReplicaCounter> =
        if cluster.has_programs() { None } else { Some(&count_in_cluster) };

    let trace_view = |request: &RequestTrace| {
        let name = match &request.actor_name {
            Some(name) => Some(name.to_string()),
            None => real_clients.sender_of_request(request.client, request.id),
        };
        let mut view = named_request_trace(request, name, cluster.now(), replica_counter);
        mark_if_stale(&mut view, &playback.operation_history.stale_reads);
        view
    };
    latest_requests(playback, |_| false).into_iter().map(trace_view).collect()
}

/// Returns how many voters have the leader's entry at `index` on disk, and how many are needed to
/// commit it. Returns `None` if the node is no longer the leader or the entry is committed.
fn count_replicas(cluster: &Cluster, leader_id: NodeId, index: u64) -> Option<(usize, usize)> {
    let node = cluster.machine(leader_id)?.node()?;
    let Role::Leader(leader) = node.role() else { return None };
    let includes_entry = |last_index: Option<Index>| count(last_index) >= index;

    // A membership change is still pending at this point, because it waits for its later entries.
    if includes_entry(node.commit_index()) {
        return None;
    }

    let has_entry = |voter| {
        if voter == leader_id {
            return includes_entry(node.durable_index());
        }
        leader.followers().get(&voter).is_some_and(|progress| includes_entry(progress.match_index))
    };
    // A joint configuration needs two majorities, so report the one that's further away.
    let tally = node.agreement_of(has_entry).half_that_lacks_most();
    Some((tally.agree, tally.needed))
}
