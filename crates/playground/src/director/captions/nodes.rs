//! Captions for what happens to nodes: they start, stop, win, step down, or are cut off.

use kvorum_raft::{Node, NodeId, QuorumCount, Term};
use kvorum_sim::cluster::{Cluster, Machine, Status};

use super::extensions::Extension;
use super::situation::{explain_missing_majority, has_manual_request};
use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::director::queries::quorum;

pub(super) fn caption_for_new_node(node: NodeId) -> Beat {
    let text = format!("{node} starts with an empty log and can't vote yet.");
    Beat::new(BeatKind::Started, Some(node), text).claiming(Claim::HasEmptyLog(node))
}

/// The caption for a node that was in an old term and has now heard from the current leader.
pub(super) fn caption_for_following(node: NodeId, leader: &Node) -> Beat {
    let leader_id = leader.id();
    let term = leader.current_term().0;
    let text = format!("{node} learns about term {term} and starts following {leader_id}.");
    Beat::new(BeatKind::Follows, Some(node), text)
        .with_nodes([leader_id])
        .claiming(Claim::IsLeader(leader_id))
}

/// The caption for a leader that check-quorum has forced to step down.
pub(super) fn caption_for_lost_quorum(cluster: &Cluster, node: NodeId) -> Option<Beat> {
    // Without a majority anywhere, a stuck request's caption is more useful.
    if !quorum::majority_exists(cluster) && has_manual_request(cluster) {
        return None;
    }

    // The network may have healed just too late to save the leader.
    let beat = if Claim::ReachesMajority(node).holds(cluster) {
        let text = format!(
            "{node} didn't hear from a majority in time, so it stepped down. This rule is called \
             check-quorum."
        );
        Beat::new(BeatKind::SteppedDown, Some(node), text)
    } else {
        let text = format!(
            "{node} hasn't heard from a majority, so it steps down. This rule is called \
             check-quorum."
        );
        Beat::new(BeatKind::SteppedDown, Some(node), text).claiming(Claim::LacksMajority(node))
    };
    Some(beat.claiming(Claim::IsNotLeader(node)))
}

/// The caption for a leader that has stepped down after seeing a higher term.
pub(super) fn caption_for_higher_term(cluster: &Cluster, node: NodeId) -> Option<Beat> {
    let term = cluster.machine(node)?.node()?.current_term();
    let text = format!("{node} hears about term {term} and steps down as leader.");
    Some(Beat::new(BeatKind::Follows, Some(node), text).claiming(Claim::IsNotLeader(node)))
}

/// The caption for the winner of an election. If an old leader is still active across a partition,
/// the caption points that out.
pub(super) fn caption_for_new_leader(
    cluster: &Cluster,
    node: NodeId,
    term: Term,
    votes: QuorumCount,
) -> Beat {
    if let Some(old_leader) = quorum::stranded_leader(cluster).map(Node::id)
        && old_leader != node
    {
        let text =
            format!("{node} becomes leader of term {term}. {old_leader} doesn't know that yet.");
        return Beat::new(BeatKind::Elected, Some(node), text)
            .with_nodes([old_leader])
            .claiming(Claim::IsLeader(node))
            .claiming(Claim::ActsAsLeader(old_leader));
    }

    // Nodes that have just restarted can elect one another before they hear from the rest.
    if let Some(ahead) = cluster.running_nodes().max_by_key(|other| other.current_term())
        && ahead.current_term() > term
    {
        let text = format!(
            "{node} wins term {term}, because its voters hadn't heard that {} is in a later term.",
            ahead.id()
        );
        return Beat::new(BeatKind::Elected, Some(node), text)
            .with_nodes([ahead.id()])
            .claiming(Claim::IsLeader(node));
    }

    let has_data =
        cluster.machines().filter_map(Machine::store).any(|store| store.entries().len() > 0);
    let text = if votes.of == 1 {
        format!("{node} is the only voter, so it becomes leader of term {term}.")
    } else if has_data {
        format!(
            "{node} wins a majority and becomes leader of term {term}. No committed data was lost."
        )
    } else {
        format!("{node} wins a majority and becomes leader of term {term}.")
    };
    Beat::new(BeatKind::Elected, Some(node), text).claiming(Claim::IsLeader(node))
}

/// The caption for a node that was killed or paused, which says what that means for the cluster.
pub(super) fn caption_for_stop(
    cluster: &Cluster,
    node: NodeId,
    status: Status,
    was_leader: bool,
) -> Beat {
    let state = if status == Status::Paused { "paused" } else { "down" };

    let text = if let Some(explanation) = explain_missing_majority(cluster) {
        format!("{node} is {state}. {explanation}")
    } else if was_leader && !quorum::is_outdated(cluster, node) {
        format!("The leader, {node}, is {state}, so its heartbeats stop.")
    } else {
        let QuorumCount { agree, of, .. } = quorum::best_reach(cluster);
        match of {
            1 => format!("{node} is {state}, but the only voter can carry on without it."),
            _ if agree == of => {
                format!("{node} is {state}, but all {of} voters are still running.")
            }
            _ => format!("{node} is {state}, but {agree} of {of} nodes are still a majority."),
        }
    };

    Beat::new(BeatKind::Stopped, Some(node), text)
        .claiming(Claim::Status(node, Some(status)))
        .claiming(Claim::running_now(cluster))
}

/// The caption for a new partition, which says whether the cluster can still make progress.
pub(super) fn caption_for_partition(cluster: &Cluster) -> Beat {
    let consequence =
        explain_missing_majority(cluster).unwrap_or_else(|| describe_leaders_side(cluster));
    let text = format!("The network is split. {consequence}");

    let leader = quorum::current_leader(cluster).map(Node::id);
    Beat::new(BeatKind::Cut, leader, text)
        .claiming(Claim::HasCuts(true))
        .claiming(leader.map_or(Claim::Leaderless, Claim::IsLeader))
        .claiming(Claim::running_now(cluster))
}

/// Says whether the leader is on the majority's side of a partition. Assumes that one side does
/// have a majority.
fn describe_leaders_side(cluster: &Cluster) -> String {
    let Some(leader) = quorum::current_leader(cluster) else {
        return "Only the side with a majority can elect a leader.".to_string();
    };

    let id = leader.id();
    let reachable = quorum::reach(cluster, leader);
    let QuorumCount { agree, of, .. } = reachable;
    if reachable.lacks() == 0 {
        format!("The leader, {id}, can still reach a majority ({agree} of {of} nodes).")
    } else if Extension::CheckQuorum.is_on(cluster) {
        format!("The leader, {id}, is left with a minority ({agree} of {of} nodes).")
    } else {
        format!(
            "With check-quorum off, {id} is still the leader, but it can reach only \
             {agree} of {of} nodes."
        )
    }
}
