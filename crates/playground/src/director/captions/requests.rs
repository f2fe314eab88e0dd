//! Captions for requests that are still waiting for a response.

use kvorum_raft::store::{ClientId, Key, Value, Word};
use kvorum_raft::{Change, Node, NodeId, Position, QuorumCount, count};
use kvorum_sim::cluster::{
    Body, Cluster, Consistency, Hop, Machine, Operation, RequestTrace, Status,
};

use crate::director::beat::claim::Claim;
use crate::director::beat::{Beat, BeatKind};
use crate::director::queries::quorum;
use crate::director::queries::requests::{
    has_entry, hops_newest_first, last_hop, latest_target, target,
};
use crate::view::code;

/// Formats an operation for use in a caption, as in `` `city = Oslo` `` or `` `get city` ``.
pub(crate) fn operation_label(operation: &Operation) -> String {
    match operation.assignment() {
        Some((key, value)) => pair_label(key, value),
        None => code(&format_args!("{operation:#}")),
    }
}

/// Formats a key and its value for use in a caption, as in `` `city = Oslo` ``.
pub(crate) fn pair_label(key: &Key, value: &Value) -> String {
    code(&format_args!("{} = {}", key.shown(), Word(value.as_str())))
}

/// Formats a request for use in a caption. The client is named unless it's the user's own.
pub(crate) fn label(request: &RequestTrace) -> String {
    let operation = operation_label(&request.operation);
    if request.client.is_own() {
        return operation;
    }
    format!("{operation} from {}", request.client_name())
}

/// The name of the request's client, capitalized for the start of a sentence.
pub(crate) fn client_name(request: &RequestTrace) -> String {
    if request.client.is_own() { "The client".to_string() } else { request.client_name() }
}

/// Whether any node has this entry in its log, even a node that is down.
pub(crate) fn is_in_any_log(cluster: &Cluster, entry: Position) -> bool {
    cluster.machines().any(|machine| has_entry(machine, entry))
}

/// The entry that was most recently appended for this request, unless every copy of it has been
/// overwritten.
fn latest_entry(cluster: &Cluster, request: &RequestTrace) -> Option<Position> {
    last_appended(request).filter(|entry| is_in_any_log(cluster, *entry))
}

/// The entry that was most recently appended for this request, whether or not it has survived.
fn last_appended(request: &RequestTrace) -> Option<Position> {
    hops_newest_first(request).find_map(|hop| match hop {
        Hop::Appended { position, .. } => Some(position),
        _ => None,
    })
}

/// Whether the client will make no further attempt, not even to follow a redirect.
fn is_last_attempt(request: &RequestTrace) -> bool {
    request.client == ClientId::ONCE && last_appended(request).is_some()
}

/// Whether the latest attempt was dropped, either by the network or because its target was down.
fn is_undelivered(cluster: &Cluster, request: &RequestTrace) -> bool {
    let Some(Hop::Sent { to: target, .. }) = last_hop(request) else { return false };

    let may_be_queued = cluster.machine(target).is_some_and(|machine| machine.waiting() > 0);
    let mut flights = cluster.network().flights();
    let is_in_flight =
        flights.any(|flight| matches!(&flight.body, Body::Request(sent) if sent.id == request.id));
    !is_in_flight && !may_be_queued
}

/// Whether this hop ends a failed attempt. A redirect that names the leader isn't a failure.
pub(crate) fn is_failure(hop: Hop) -> bool {
    matches!(hop, Hop::TimedOut { .. } | Hop::Redirected { leader: None, .. })
}

/// Whether the leader is confirming its leadership with a majority before it serves this read.
pub(crate) fn is_confirming(request: &RequestTrace) -> bool {
    matches!(last_hop(request), Some(Hop::Confirming { .. }))
}

/// Whether a leader has appended this write to its log and is waiting for a majority to store it.
pub(crate) fn is_replicating(request: &RequestTrace) -> bool {
    matches!(request.operation, Operation::Write(_))
        && matches!(last_hop(request), Some(Hop::Appended { .. }))
}

/// Whether the response is already on its way to the client.
pub(crate) fn is_answered(request: &RequestTrace) -> bool {
    matches!(last_hop(request), Some(Hop::Answered { .. }))
}

/// Whether this is a stale read, which any node can serve without involving the leader.
fn is_stale_read(request: &RequestTrace) -> bool {
    matches!(request.operation, Operation::Read { consistency: Consistency::Stale, .. })
}

/// Whether a request can succeed only with the support of a majority.
fn needs_majority(request: &RequestTrace) -> bool {
    match request.operation {
        Operation::Read { consistency, .. } => consistency == Consistency::Linearizable,
        Operation::Write(_) | Operation::Change(_) | Operation::Watch { .. } => true,
    }
}

/// Whether a request depends on the outcome of the current election.
#[inline(never)]
pub(crate) fn awaits_election(cluster: &Cluster, request: &RequestTrace) -> bool {
    if is_stale_read(request) || is_last_attempt(request) {
        return false;
    }

    // If a request to a stopped node is never retried, the next leader won't see it.
    let is_running = |node| quorum::status(cluster, node) == Status::Running;
    request.client != ClientId::ONCE || target(request).is_some_and(is_running)
}

/// The caption for a request in a paused cluster, if the request was made at the current instant
/// and so hasn't gone anywhere yet.
#[inline(never)]
pub(crate) fn caption_while_paused(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let (sent_at, _) = request.hops.first()?;
    if *sent_at != cluster.now() {
        return None;
    }

    let text = format!("The cluster is paused. Press Play to send {}.", label(request));
    Some(Beat::new(BeatKind::Paused, None, text).with_request(request.id))
}

/// If a request needs a majority but can't get one, returns the count of voters that it can reach.
#[inline(never)]
pub(crate) fn shortfall(cluster: &Cluster, request: &RequestTrace) -> Option<QuorumCount> {
    if !needs_majority(request) || is_answered(request) {
        return None;
    }

    let reachable = reachable_voters(cluster, request)?;
    (reachable.lacks() > 0).then_some(reachable)
}

/// Counts the voters that a request can get to through the node that it was last sent to. If that
/// node isn't a running voter, assumes that the client will find the best-connected one.
fn reachable_voters(cluster: &Cluster, request: &RequestTrace) -> Option<QuorumCount> {
    let hop = last_hop(request)?;
    let target = target(request)?;
    let is_target_voter = |node: &&Node| node.id() == target && node.config().is_voter(target);
    let Some(node) = cluster.running_nodes().find(is_target_voter) else {
        return Some(quorum::best_reach(cluster));
    };

    // Copies that were made before a fault still count.
    let has_copy = |voter| {
        let Hop::Appended { position, .. } = hop else { return false };
        let Some(machine) = cluster.machine(voter) else { return false };
        machine.disk().durable().log.contains(Some(position))
    };
    let voters =
        node.agreement_of(|voter| quorum::reaches(cluster, target, voter) || has_copy(voter));
    Some(voters.half_that_lacks_most())
}

/// The caption for a request that can't make progress, because its client is cut off, it can't
/// reach a majority, or the leader needs a write first. Returns `None` if the request isn't stuck.
#[inline(never)]
pub(crate) fn caption_if_stuck(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    if let Some(beat) = caption_if_cut_off(cluster, request) {
        return Some(beat);
    }
    let Some(QuorumCount { agree, of, .. }) = shortfall(cluster, request) else {
        return caption_if_postponed(cluster, request);
    };

    let entry = latest_entry(cluster, request);
    let may_be_committed = entry.is_some_and(|entry| may_be_committed(cluster, entry));
    let outcome = match request.operation {
        Operation::Write(_) | Operation::Change(_) if !may_be_committed => "can't be committed",
        Operation::Write(_)
        | Operation::Change(_)
        | Operation::Read { .. }
        | Operation::Watch { .. } => "can't complete",
    };

    let label = label(request);
    let text = if quorum::majority_exists(cluster) {
        // `agree` also counts any copies that reached the other side before the split.
        let node = cluster.machine(target(request)?)?.node()?;
        let near = quorum::reach(cluster, node).agree;

        // A retry may still succeed on the other side, so this mustn't sound final.
        format!("{label} is on the side with only {near} of {of} nodes, so it {outcome} there.")
    } else {
        let cause = match agree {
            0 => "No voting node is running".to_string(),
            1 => format!("Only 1 of {of} nodes is reachable"),
            _ => format!("Only {agree} of {of} nodes are reachable"),
        };
        format!("{cause}, so {label} {outcome}. {}", quorum::repair_hint(cluster))
    };
    Some(Beat::new(BeatKind::Stuck, None, text).with_request(request.id).with_entry(entry))
}

/// Whether the request's client can't reach any node.
pub(crate) fn is_cut_off(cluster: &Cluster, request: &RequestTrace) -> bool {
    request.client.is_actor()
        && cluster.machines().all(|it| cluster.network().is_client_cut(request.client, it.id()))
}

fn caption_if_cut_off(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    if !is_cut_off(cluster, request) {
        return None;
    }
    let text = format!(
        "{} is cut off from every node, so {} gets no response.",
        client_name(request),
        operation_label(&request.operation)
    );
    Some(Beat::new(BeatKind::Stuck, None, text).with_request(request.id))
}

/// Whether an attempt's entry may have been committed without the client hearing about it.
fn may_be_committed(cluster: &Cluster, entry: Position) -> bool {
    let is_index_applied =
        cluster.latest_store().is_some_and(|(applied, _)| entry.index <= applied);
    let has_committed_another =
        |node: &Node| node.commit_index() >= Some(entry.index) && !node.log().contains(Some(entry));
    is_index_applied && !cluster.running_nodes().any(has_committed_another)
}

/// The caption for a request that the leader has postponed until it commits an entry in its own
/// term. This wait only lasts if no-op entries are turned off.
fn caption_if_postponed(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let leader = quorum::working_leader(cluster)?;
    let is_postponed = request.hops.iter().any(|(_, hop)| matches!(hop, Hop::Postponed { .. }));
    if !leader.awaits_write() || !is_postponed {
        return None;
    }

    let id = leader.id();
    let text = format!(
        "{id} can't handle {} until it commits a write in its own term. Set any key.",
        label(request)
    );
    let beat = Beat::new(BeatKind::AwaitsWrite, Some(id), text).with_request(request.id);
    Some(beat.claiming(Claim::IsLeader(id)))
}

/// A node's response to a request that only the leader can handle.
struct Redirect {
    from: NodeId,
    /// The node that `from` believes is the leader, if it knows of one.
    to: Option<NodeId>,
}

/// Finds the redirect that a request is about to get, has just gotten, or is now following.
/// Covering all three stages keeps the caption steady until the next node receives the request.
fn current_redirect(cluster: &Cluster, request: &RequestTrace) -> Option<Redirect> {
    if is_stale_read(request) {
        return None;
    }

    let mut hops = hops_newest_first(request);
    let last = hops.next()?;
    let previous = hops.next();
    match (previous, last) {
        (_, Hop::Redirected { by, leader }) => Some(Redirect { from: by, to: leader }),
        // A client doesn't follow a redirect to a leader that has kept it waiting for too long.
        (Some(Hop::Redirected { by, leader: Some(leader) }), Hop::Sent { to, .. })
            if to == leader =>
        {
            Some(Redirect { from: by, to: Some(leader) })
        }
        // The request is still in flight, so predict how its target will respond.
        (_, Hop::Sent { to: target, .. }) => {
            let node = cluster.machine(target)?.node()?;
            (!node.is_leader()).then(|| Redirect { from: target, to: node.leader() })
        }
        _ => None,
    }
}

/// The caption for a request that was sent to a node that isn't the leader.
fn caption_if_redirected(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let Redirect { from, to } = current_redirect(cluster, request)?;
    let client = client_name(request);
    let operation = operation_label(&request.operation);
    let opening = format!("{client} sends {operation} to {from}");

    let beat_with_text = |text| {
        Beat::new(BeatKind::Sending, Some(from), text)
            .with_nodes(to)
            .claiming(Claim::TargetsEither(request.id, from, to.unwrap_or(from)))
    };
    let beat = match to {
        Some(leader) if Some(leader) == cluster.leader() => {
            let text = format!("{opening} and is redirected to the leader, {leader}.");
            beat_with_text(text).claiming(Claim::IsLeader(leader))
        }
        Some(old_leader) => beat_with_text(format!("{opening} and is redirected to {old_leader}.")),
        None => {
            let text = format!("{opening}, which isn't the leader.");
            beat_with_text(text).claiming(Claim::IsNotLeader(from))
        }
    };
    Some(beat)
}

/// Explains why the request's latest attempt won't succeed at `target`, in words that follow the
/// node's name. Returns `None` if the attempt can still succeed or be redirected.
fn dead_end(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    target: NodeId,
) -> Option<&'static str> {
    // Once the client has a redirect to follow, it doesn't matter what happens to the target.
    if matches!(last_hop(request), Some(Hop::Redirected { .. })) && !is_last_attempt(request) {
        return None;
    }

    let Some(machine) = cluster.machine(target) else { return Some("was removed") };
    match machine.status() {
        Status::Paused => return Some("is paused"),
        Status::Down => return Some("is down"),
        Status::Running => {}
    }
    if cluster.network().is_client_cut(request.client, target) {
        return Some("is out of reach");
    }
    if is_undelivered(cluster, request) {
        return Some("never received it");
    }

    let is_in_flight = matches!(last_hop(request), Some(Hop::Sent { .. }));
    if target != leader.id() {
        let will_redirect = is_in_flight && machine.leads().is_none();
        return (needs_majority(request) && !will_redirect).then_some("is no longer the leader");
    }

    // The target has been deposed or restarted, and then elected again.
    let awaits_entry = is_replicating(request) || is_last_attempt(request);
    let has_lost_entry = awaits_entry && !leader.log().contains(last_appended(request));
    has_lost_entry.then_some("has lost the entry")
}

/// The caption for a request that won't succeed at `target`. `state` comes from [`dead_end`].
fn caption_for_dead_end(
    cluster: &Cluster,
    request: &RequestTrace,
    target: NodeId,
    state: &str,
) -> Beat {
    let client = client_name(request);
    let operation = operation_label(&request.operation);
    let text = if request.client == ClientId::ONCE {
        format!("{client} is waiting for {target}, which {state}, and won't retry {operation}.")
    } else {
        format!("{client} sent {operation} to {target}, which {state}, so it will have to retry.")
    };

    Beat::new(BeatKind::Unanswered, Some(target), text)
        .claiming(Claim::Targets(request.id, target))
        .claiming(Claim::Status(target, cluster.machine(target).map(Machine::status)))
}

/// If an attempt at this request has failed, returns a caption that says what went wrong and what
/// the client is doing about it. `target` is the node that the request was last sent to.
fn caption_if_retrying(cluster: &Cluster, request: &RequestTrace, target: NodeId) -> Option<Beat> {
    let mut failure_and_earlier = hops_newest_first(request).skip_while(|hop| !is_failure(*hop));
    let failure = failure_and_earlier.next()?;
    let (failed_node, problem) = match failure {
        // The node may have found a leader since it replied, or won the election itself.
        Hop::Redirected { by, .. } if cluster.leader() == Some(by) => {
            (by, "wasn't the leader when it was asked")
        }
        Hop::Redirected { by, .. } => (by, "didn't know the leader"),
        _ => (latest_target(failure_and_earlier)?, "didn't reply"),
    };

    let mut mentioned_nodes = vec![failed_node];
    let has_retried = !last_hop(request).is_some_and(is_failure);
    let reaction = if !has_retried {
        "will try again".to_string()
    } else if let Some(Redirect { from, to: Some(to) }) = current_redirect(cluster, request) {
        mentioned_nodes.extend([from, to]);
        if from == failed_node {
            format!("tries it again and is redirected to {to}")
        } else {
            format!("tries {from}, which redirects it to {to}")
        }
    } else if target == failed_node {
        "tries it again".to_string()
    } else {
        format!("tries {target}")
    };

    let client =
        if request.client.is_own() { "the client".to_string() } else { client_name(request) };
    let text = format!("{failed_node} {problem}, so {client} {reaction}.");
    let beat = Beat::new(BeatKind::Retry, Some(target), text).with_nodes(mentioned_nodes);
    Some(beat.claiming(Claim::Targets(request.id, target)))
}

/// Describes how far a request has gotten in a cluster whose leader can reach a majority. Returns
/// `None` once the response is on its way.
#[inline(never)]
pub(crate) fn caption_for_progress(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    is_first_write: bool,
) -> Option<Beat> {
    if is_answered(request) {
        // A retry of a write that's already committed gets no caption about the commit, so nothing
        // else would replace the one that says that the leader is waiting.
        let is_repeated = hops_newest_first(request).any(|hop| matches!(hop, Hop::Repeated { .. }));
        return (is_repeated && is_first_write)
            .then(|| caption_for_write(cluster, leader, request, false).with_request(request.id));
    }
    let target = target(request)?;

    if let Some(beat) = caption_if_delayed(cluster, leader, request, target) {
        return Some(beat.with_request(request.id));
    }

    let is_still_leader = Claim::IsLeader(leader.id());
    let beat = match &request.operation {
        Operation::Change(change) => {
            caption_for_membership_change(cluster, leader, request, change)
                .claiming(is_still_leader)
        }
        Operation::Read { consistency, .. } => {
            caption_for_read(leader.id(), target, request, *consistency)
        }
        Operation::Watch { .. } => {
            caption_for_read(leader.id(), target, request, Consistency::Leader)
        }
        Operation::Write(_) => {
            caption_for_write(cluster, leader, request, is_first_write).claiming(is_still_leader)
        }
    };
    Some(beat.with_request(request.id))
}

/// The caption for a watch that's waiting for its key to change.
#[inline(never)]
pub(crate) fn caption_for_waiting_watch(request: &RequestTrace) -> Beat {
    let text = format!("{} gets its response when the key changes or time is up.", label(request));
    Beat::new(BeatKind::Watching, None, text)
        .with_request(request.id)
        .claiming(Claim::Unanswered(request.id))
}

/// The caption for a request that isn't going straight to the leader, because it has hit a dead
/// end at `target`, an earlier attempt has failed, or it's being redirected.
fn caption_if_delayed(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    target: NodeId,
) -> Option<Beat> {
    if let Some(state) = dead_end(cluster, leader, request, target) {
        return Some(caption_for_dead_end(cluster, request, target, state));
    }
    if is_last_attempt(request) {
        return None;
    }

    if !has_reached_leader(request, leader)
        && let Some(beat) = caption_if_retrying(cluster, request, target)
    {
        return Some(beat);
    }
    caption_if_redirected(cluster, request)
}

/// Whether the leader has received the request's latest attempt and hasn't turned it away.
fn has_reached_leader(request: &RequestTrace, leader: &Node) -> bool {
    target(request) == Some(leader.id())
        && !matches!(last_hop(request), Some(Hop::Sent { .. } | Hop::Redirected { .. }))
}

/// The caption for a membership change that's in progress.
fn caption_for_membership_change(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    change: &Change,
) -> Beat {
    if let Change::Add(new_node) = *change {
        return caption_for_joining(cluster, leader, new_node);
    }

    let id = leader.id();
    let text =
        format!("Like a write, {} needs a majority before {id} can commit it.", label(request));
    let mut beat = Beat::new(BeatKind::Replicating, Some(id), text);
    beat.subject.add_change(change);
    beat.with_entry(latest_entry(cluster, request))
}

/// The caption for a new node that has to copy the leader's log before it can vote. It highlights
/// both logs, so that the user can watch the copy grow.
fn caption_for_joining(cluster: &Cluster, leader: &Node, new_node: NodeId) -> Beat {
    let leader_id = leader.id();
    let text = if quorum::reaches(cluster, leader_id, new_node) {
        format!("{new_node} can vote once it has copied {leader_id}'s log.")
    } else {
        format!("{new_node} can't vote until {leader_id} can reach it and send it the log.")
    };

    let mut beat = Beat::new(BeatKind::Joining, Some(new_node), text).with_nodes([leader_id]);
    for node in [leader_id, new_node] {
        beat.subject.add_range(node, 1, count(leader.log().last_index()));
    }
    beat
}

/// The caption for a read that was sent to `target`, which explains how a read with this
/// consistency level is served.
fn caption_for_read(
    leader: NodeId,
    target: NodeId,
    request: &RequestTrace,
    consistency: Consistency,
) -> Beat {
    let client = client_name(request);
    let is_sent_to_target = Claim::Targets(request.id, target);

    match consistency {
        Consistency::Linearizable => {
            let to_client =
                if request.client.is_own() { String::new() } else { format!(" to {client}") };
            let text = format!(
                "Before replying{to_client}, {leader} confirms that it's still the leader."
            );
            Beat::new(BeatKind::Confirming, Some(leader), text).claiming(Claim::IsLeader(leader))
        }
        Consistency::Lease => {
            let text = format!(
                "While its lease lasts, {target} can reply to {} on its own.",
                label(request)
            );
            let mut beat = Beat::new(BeatKind::Sending, Some(target), text);
            beat.subject.lease = true;
            beat.claiming(is_sent_to_target)
        }
        _ => {
            let operation = operation_label(&request.operation);
            let text = format!("{client} sends {operation} to {target}.");
            Beat::new(BeatKind::Sending, Some(target), text).claiming(is_sent_to_target)
        }
    }
}

/// The caption for a write that's in progress. The user's first write gets separate captions for
/// sending and replicating, while later writes are summed up in one.
fn caption_for_write(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    is_first_write: bool,
) -> Beat {
    let id = leader.id();
    let is_only_voter = quorum::reach(cluster, leader).of == 1;

    if is_first_write && !is_only_voter && !has_reached_leader(request, leader) {
        let client = client_name(request);
        let operation = operation_label(&request.operation);
        let text = format!("{client} sends {operation} to the leader, {id}.");
        return Beat::new(BeatKind::Sending, Some(id), text)
            .claiming(Claim::Targets(request.id, id));
    }

    let write = label(request);
    let entry = latest_entry(cluster, request);
    let beat = |text| Beat::new(BeatKind::Replicating, Some(id), text).with_entry(entry);
    if is_only_voter {
        beat(format!("{id} is the only voter, so it can commit {write} on its own."))
    } else if is_first_write {
        beat(format!("{id} sends {write} to its followers and waits for a majority."))
            .claiming(Claim::Unanswered(request.id))
    } else {
        // This caption stays until the reply arrives, so it has to cover the reply too.
        beat(format!("{id} commits {write} once a majority has stored it, and then replies."))
    }
}
