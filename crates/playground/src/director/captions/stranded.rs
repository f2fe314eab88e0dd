//! Captions for requests that a partition or a crash has separated from the majority.

use kvorum_raft::{Message, Node, NodeId, Position};
use kvorum_sim::cluster::{Body, Cluster, Hop, Machine, RequestId, RequestTrace, Status};

use super::requests;
use super::situation::{manual_requests, narrated_requests};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind, names};
use crate::director::queries::quorum;
use crate::director::queries::requests::{has_entry, hops_newest_first, last_hop, latest_target};
use crate::history::RealClients;

/// A pending request that a leader has appended to its log.
struct Proposal<'a> {
    request: &'a RequestTrace,
    leader: NodeId,
    entry: Position,
}

/// The newest manual request, if a leader has appended it and is waiting for it to commit.
fn latest_proposal<'a>(
    cluster: &'a Cluster,
    real_clients: RealClients<'a>,
) -> Option<Proposal<'a>> {
    let request = narrated_requests(cluster, real_clients).last()?;
    let Hop::Appended { by, position } = last_hop(request)? else { return None };
    Some(Proposal { request, leader: by, entry: position })
}

/// The nodes that have an entry in their logs, including any that are down.
fn holders(cluster: &Cluster, entry: Position) -> Vec<NodeId> {
    cluster.machines().filter(|machine| has_entry(machine, entry)).map(Machine::id).collect()
}

/// The caption for a write that has reached every node on the minority's side of a partition.
#[inline(never)]
pub(crate) fn minority_write(cluster: &Cluster, real_clients: RealClients<'_>) -> Option<Beat> {
    let Proposal { request, leader, entry } = latest_proposal(cluster, real_clients)?;
    let needed = requests::shortfall(cluster, request)?.needed;
    if !quorum::majority_exists(cluster) {
        return None;
    }

    let holders = holders(cluster, entry);
    let awaits_copy = |node| quorum::reaches(cluster, leader, node) && !holders.contains(&node);
    if cluster.running_nodes().map(Node::id).any(awaits_copy) {
        return None;
    }

    let write = requests::label(request);
    let copies = match holders[..] {
        [only] => format!("Only {only} has {write} in its log"),
        _ => format!("{} have {write} in their logs", names(&holders)),
    };
    let text = format!("{copies}, but {leader} needs {needed} copies to commit it.");
    let mut beat = Beat::new(BeatKind::MinorityWrite, Some(leader), text);
    for holder in &holders {
        beat = beat.claiming(Claim::HasEntry(*holder, entry, true));
    }
    let beat = beat.with_nodes(holders).with_entry(Some(entry)).with_request(request.id);
    Some(beat.claiming(Claim::HasCuts(true)).claiming(Claim::ActsAsLeader(leader)))
}

/// The caption for a leader that has crashed with the only copy of a write.
#[inline(never)]
pub(crate) fn unreplicated_write(
    cluster: &Cluster,
    real_clients: RealClients<'_>,
    crashed: NodeId,
) -> Option<Beat> {
    let Proposal { request, entry, .. } = latest_proposal(cluster, real_clients)?;
    if holders(cluster, entry) != [crashed] || has_entries_in_flight(cluster, crashed) {
        return None;
    }
    // Losing the majority is the more important news.
    if !quorum::majority_exists(cluster) {
        return None;
    }

    let write = requests::label(request);
    let text = format!("{crashed} stored {write} but crashed before any other node received it.");
    let beat = Beat::new(BeatKind::UnreplicatedWrite, Some(crashed), text)
        .with_entry(Some(entry))
        .with_request(request.id);
    Some(beat.claiming(Claim::Status(crashed, Some(Status::Down))))
}

/// Whether any log entries that `sender` has sent are still on their way to a follower.
fn has_entries_in_flight(cluster: &Cluster, sender: NodeId) -> bool {
    cluster.network().flights().any(|flight| {
        let Body::Raft(envelope) = &flight.body else { return false };
        let Message::AppendEntries { entries, .. } = &envelope.message else { return false };
        envelope.from == sender && flight.lost.is_none() && !entries.is_empty()
    })
}

/// The caption for a client that failed on the minority's side and is now trying the majority's.
#[inline(never)]
pub(crate) fn retry_across_split(cluster: &Cluster, id: RequestId) -> Option<Beat> {
    let request = manual_requests(cluster).find(|request| request.id == id)?;
    let Hop::Sent { to: target, .. } = last_hop(request)? else { return None };
    let earlier_hops = || hops_newest_first(request).skip(1);
    if !earlier_hops().any(requests::is_failure) {
        return None;
    }

    let running_node = |id| cluster.running_nodes().find(|node| node.id() == id);
    let previous = running_node(latest_target(earlier_hops())?)?;
    let has_crossed = cluster.network().is_cut(previous.id(), target)
        && !quorum::has_majority(cluster, previous)
        && quorum::has_majority(cluster, running_node(target)?);
    if !has_crossed {
        return None;
    }

    let text = format!(
        "{} can reach both sides of the split, so it retries {} on the other side.",
        requests::client_name(request),
        requests::operation_label(&request.operation)
    );
    let beat = Beat::new(BeatKind::RetryAcrossSplit, Some(target), text).with_request(id);
    Some(beat.claiming(Claim::HasCuts(true)).claiming(Claim::ReachesMajority(target)))
}
