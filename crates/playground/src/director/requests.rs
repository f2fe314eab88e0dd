//! The beats about a request that has no answer yet.

use kvorum_determinism::time::Time;
use kvorum_raft::store::{ClientId, Command, Word};
use kvorum_raft::{Change, Log, Node, NodeId, Position, QuorumCount, count};
use kvorum_sim::cluster::{Cluster, Consistency, Hop, Operation, RequestTrace, Server, Status};

use super::beat::{Beat, BeatKind};
use super::claim::Claim;
use super::quorum;

/// An operation as the subject of a sentence: `` `city = Oslo` ``, `` `get city` ``.
pub(super) fn subject(operation: &Operation) -> String {
    match operation {
        Operation::Write(Command::Set { key, value }) => {
            format!("`{key} = {}`", Word(value.as_str()))
        }
        _ => format!("`{operation}`"),
    }
}

/// Like [`subject`], with the sender unless that is the user.
pub(super) fn label(request: &RequestTrace) -> String {
    match request.client {
        client if client.is_own() => subject(&request.operation),
        client => format!("{} from {client}", subject(&request.operation)),
    }
}

/// The client, at the start of a sentence.
pub(super) fn sender(request: &RequestTrace) -> String {
    if request.client.is_own() { "The client".to_string() } else { request.client.to_string() }
}

/// Whether any node has this entry in its log, even a node that is down.
pub(super) fn is_in_a_log(cluster: &Cluster, entry: Position) -> bool {
    cluster.servers().any(|server| has_entry(server, entry))
}

pub(super) fn has_entry(server: &Server, entry: Position) -> bool {
    log_of(server).get(entry.index).is_some_and(|found| found.term == entry.term)
}

/// The log in a node's memory, or the one on its disk if the node is down.
pub(super) fn log_of(server: &Server) -> &Log {
    server.node().map_or(&server.disk().durable().log, Node::log)
}

/// The entry that a leader appended for this request most recently, unless it's gone.
fn entry(cluster: &Cluster, request: &RequestTrace) -> Option<Position> {
    let latest = request.hops.iter().rev().find_map(|(_, hop)| match hop {
        Hop::Appended { position, .. } => Some(*position),
        _ => None,
    });
    latest.filter(|entry| is_in_a_log(cluster, *entry))
}

pub(super) fn last_hop(request: &RequestTrace) -> Option<Hop> {
    request.hops.last().map(|(_, hop)| *hop)
}

/// The node to which the client has sent its latest attempt.
pub(super) fn target(request: &RequestTrace) -> Option<NodeId> {
    last_target(&request.hops)
}

pub(super) fn last_target(hops: &[(Time, Hop)]) -> Option<NodeId> {
    hops.iter().rev().find_map(|(_, hop)| match hop {
        Hop::Sent { to, .. } => Some(*to),
        _ => None,
    })
}

/// Whether this hop ends an attempt that has failed. A redirect to the leader is no failure.
pub(super) fn is_failure(hop: Hop) -> bool {
    matches!(hop, Hop::TimedOut { .. } | Hop::Redirected { leader: None, .. })
}

/// Whether a leader is asking a majority before it answers this read.
pub(super) fn is_confirming(request: &RequestTrace) -> bool {
    matches!(last_hop(request), Some(Hop::Confirming { .. }))
}

/// Whether a leader has appended this write to its log, and waits for copies.
pub(super) fn is_replicating(request: &RequestTrace) -> bool {
    matches!(request.operation, Operation::Write(_))
        && matches!(last_hop(request), Some(Hop::Appended { .. }))
}

/// Whether the response is already on its way to the client.
pub(super) fn is_answered(request: &RequestTrace) -> bool {
    matches!(last_hop(request), Some(Hop::Answered { .. }))
}

/// Whether a request depends on the outcome of the current election.
#[inline(never)]
pub(super) fn awaits_election(cluster: &Cluster, request: &RequestTrace) -> bool {
    if matches!(request.operation, Operation::Read { consistency: Consistency::Stale, .. }) {
        return false;
    }

    // If a request to a stopped node is never retried, the next leader won't see it.
    let is_running = |node| quorum::status(cluster, node) == Status::Running;
    request.client != ClientId::ONCE || target(request).is_some_and(is_running)
}

/// The beat for a request that was made at this instant of a paused cluster.
#[inline(never)]
pub(super) fn paused(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let is_new = request.hops.first().is_some_and(|(at, _)| *at == cluster.now());
    is_new.then(|| {
        let text = format!("The cluster is paused. Press Play to send {}.", label(request));
        Beat::new(BeatKind::Paused, None, text).with_request(request.id)
    })
}

/// The voters that a request can reach, if they are too few.
#[inline(never)]
pub(super) fn shortfall(cluster: &Cluster, request: &RequestTrace) -> Option<QuorumCount> {
    let needs_majority = match request.operation {
        Operation::Read { consistency, .. } => consistency == Consistency::Linearizable,
        Operation::Write(_) | Operation::Change(_) => true,
    };
    let hop = last_hop(request)?;
    if !needs_majority || matches!(hop, Hop::Answered { .. }) {
        return None;
    }
    // Copies that were made before a fault still count.
    let has_copy = |voter| match (hop, cluster.server(voter)) {
        (Hop::Appended { position, .. }, Some(server)) => {
            server.disk().durable().log.contains(Some(position))
        }
        _ => false,
    };
    let target = target(request)?;
    let asked =
        cluster.running_nodes().find(|node| node.id() == target && node.config().is_voter(target));
    let count = match asked {
        Some(node) => node
            .agreement_of(|voter| quorum::reaches(cluster, target, voter) || has_copy(voter))
            .half_that_lacks_most(),
        None => quorum::best_reach(cluster),
    };
    (count.lacks() > 0).then_some(count)
}

/// The beat for a request that can't reach a majority, or that waits for a write.
#[inline(never)]
pub(super) fn stuck(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let Some(QuorumCount { agree, of, .. }) = shortfall(cluster, request) else {
        return awaits_write(cluster, request);
    };
    let entry = entry(cluster, request);
    let may_be_committed = entry.is_some_and(|entry| may_be_committed(cluster, entry));
    let outcome = match request.operation {
        Operation::Write(_) | Operation::Change(_) if !may_be_committed => "can't be committed",
        _ => "can't complete",
    };

    let label = label(request);
    let text = if quorum::majority_exists(cluster) {
        // A retry may still succeed on the other side, so this mustn't sound final.
        format!("{label} went to the side with only {agree} of {of} nodes, so it {outcome} there.")
    } else {
        let cause = match agree {
            0 => "No voting node is running".to_string(),
            1 => format!("Only 1 of {of} nodes is reachable"),
            _ => format!("Only {agree} of {of} nodes are reachable"),
        };
        format!("{cause}, so {label} {outcome}. {}", quorum::remedy(cluster))
    };
    Some(Beat::new(BeatKind::Stuck, None, text).with_request(request.id).with_entry(entry))
}

/// Whether an attempt's entry may have been committed without the client hearing about it.
fn may_be_committed(cluster: &Cluster, entry: Position) -> bool {
    let is_index_applied =
        cluster.latest_store().is_some_and(|(applied, _)| entry.index <= applied);
    let has_committed_another =
        |node: &Node| node.commit_index() >= Some(entry.index) && !node.log().contains(Some(entry));
    is_index_applied && !cluster.running_nodes().any(has_committed_another)
}

/// The beat for a read that a leader without a no-op entry has put off.
fn awaits_write(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let leader = quorum::working_leader(cluster).filter(|leader| leader.awaits_write())?.id();
    let is_postponed = request.hops.iter().any(|(_, hop)| matches!(hop, Hop::Postponed { .. }));
    let text = format!(
        "{leader} can't handle {} until it commits a write in its own term. Set any key.",
        label(request)
    );
    let beat = Beat::new(BeatKind::AwaitsWrite, Some(leader), text).with_request(request.id);
    is_postponed.then(|| beat.claiming(Claim::Leads(leader)))
}

/// If the request went to a node that isn't the leader: that node, and the one it redirects to. The
/// result stays the same until the next node has received the request.
fn redirection(cluster: &Cluster, request: &RequestTrace) -> Option<(NodeId, Option<NodeId>)> {
    if matches!(request.operation, Operation::Read { consistency: Consistency::Stale, .. }) {
        return None;
    }
    match request.hops[..] {
        [.., (_, Hop::Redirected { by, leader })]
        | [.., (_, Hop::Redirected { by, leader: leader @ Some(_) }), (_, Hop::Sent { .. })] => {
            Some((by, leader))
        }
        [.., (_, Hop::Sent { to, .. })] => {
            Some((to, cluster.server(to)?.node().filter(|node| !node.is_leader())?.leader()))
        }
        _ => None,
    }
}

fn detour(cluster: &Cluster, request: &RequestTrace) -> Option<Beat> {
    let (asked, next) = redirection(cluster, request)?;
    let sends = format!("{} sends {} to {asked}", sender(request), subject(&request.operation));
    let text = match next {
        Some(next) if Some(next) == cluster.leader() => {
            format!("{sends} and is redirected to the leader, {next}.")
        }
        Some(next) => format!("{sends} and is redirected to {next}."),
        None => format!("{sends}, which isn't the leader."),
    };
    let beat = Beat::new(BeatKind::Sending, Some(asked), text).with_nodes(next);
    let beat = beat.claiming(Claim::TargetsEither(request.id, asked, next.unwrap_or(asked)));
    Some(match next {
        Some(next) if Some(next) == cluster.leader() => beat.claiming(Claim::Leads(next)),
        Some(_) => beat,
        None => beat.claiming(Claim::DoesNotLead(asked)),
    })
}

/// The beat for a request that was last sent to a node that isn't running.
fn unanswered(request: &RequestTrace, target: NodeId, status: Option<Status>) -> Beat {
    let state = match status {
        Some(Status::Paused) => "is paused",
        Some(_) => "is down",
        None => "was removed",
    };
    let (sender, what) = (sender(request), subject(&request.operation));
    let text = if request.client == ClientId::ONCE {
        format!("{sender} is waiting for {target}, which {state}, and won't retry {what}.")
    } else {
        format!("{sender} sent {what} to {target}, which {state}, so it will have to retry.")
    };
    Beat::new(BeatKind::Unanswered, Some(target), text)
        .claiming(Claim::Targets(request.id, target))
        .claiming(Claim::Status(target, status))
}

/// The beat for a client whose earlier attempt failed and that last sent its request to `target`.
fn retry(cluster: &Cluster, request: &RequestTrace, target: NodeId) -> Option<Beat> {
    let failure = request.hops.iter().rposition(|(_, hop)| is_failure(*hop))?;
    let (failed, problem) = match request.hops[failure].1 {
        Hop::Redirected { by, .. } => (by, "doesn't know the leader"),
        _ => (last_target(&request.hops[..failure])?, "didn't reply"),
    };
    let (action, named) = match redirection(cluster, request) {
        _ if failure + 1 == request.hops.len() => ("will try again".to_string(), vec![]),
        Some((asked, Some(next))) => {
            (format!("tries {asked}, which redirects it to {next}"), vec![asked, next])
        }
        _ if target == failed => ("tries it again".to_string(), vec![]),
        _ => (format!("tries {target}"), vec![]),
    };
    let client = if request.client.is_own() { "the client".to_string() } else { sender(request) };
    let text = format!("{failed} {problem}, so {client} {action}.");
    let beat =
        Beat::new(BeatKind::Retry, Some(target), text).with_nodes([failed]).with_nodes(named);
    Some(beat.claiming(Claim::Targets(request.id, target)))
}

/// The beat for a request in a cluster whose leader has a majority; `None` once the answer is on
/// its way.
#[inline(never)]
pub(super) fn progress(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    is_first_write: bool,
) -> Option<Beat> {
    let hop = last_hop(request).filter(|hop| !matches!(hop, Hop::Answered { .. }))?;
    let target = target(request)?;
    let has_arrived =
        target == leader.id() && !matches!(hop, Hop::Sent { .. } | Hop::Redirected { .. });
    let status = cluster.server(target).map(Server::status);
    let beat = if status != Some(Status::Running) && !matches!(hop, Hop::Redirected { .. }) {
        unanswered(request, target, status)
    } else if !has_arrived && let Some(beat) = retry(cluster, request, target) {
        beat
    } else if let Some(beat) = detour(cluster, request) {
        beat
    } else if let Operation::Change(change) = &request.operation {
        membership_change(cluster, leader, request, change).claiming(Claim::Leads(leader.id()))
    } else if let Operation::Read { consistency, .. } = request.operation {
        read(leader.id(), target, request, consistency)
    } else {
        write(cluster, leader, request, is_first_write, has_arrived)
            .claiming(Claim::Leads(leader.id()))
    };
    Some(beat.with_request(request.id))
}

fn membership_change(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    change: &Change,
) -> Beat {
    let id = leader.id();
    let Change::Add(new) = *change else {
        let text =
            format!("Like a write, {} needs a majority before {id} can commit it.", label(request));
        let mut beat = Beat::new(BeatKind::Replicating, Some(id), text);
        beat.subject.add_change(change);
        return beat.with_entry(entry(cluster, request));
    };
    let text = if quorum::reaches(cluster, id, new) {
        format!("{new} can vote once it has copied {id}'s log.")
    } else {
        format!("{new} can't vote until {id} can reach it and send it the log.")
    };
    let mut beat = Beat::new(BeatKind::Joining, Some(new), text).with_nodes([id]);
    for node in [id, new] {
        beat.subject.add_range(node, 1, count(leader.log().last_index()));
    }
    beat
}

fn read(leader: NodeId, target: NodeId, request: &RequestTrace, consistency: Consistency) -> Beat {
    let (sender, what) = (sender(request), subject(&request.operation));
    let (kind, node, text) = match consistency {
        Consistency::Linearizable => {
            let to = if request.client.is_own() { String::new() } else { format!(" to {sender}") };
            let text =
                format!("Before replying{to}, {leader} confirms that it's still the leader.");
            (BeatKind::Confirming, leader, text)
        }
        Consistency::Lease => {
            let text = format!(
                "While its lease lasts, {target} can reply to {} on its own.",
                label(request)
            );
            (BeatKind::Sending, target, text)
        }
        _ => (BeatKind::Sending, target, format!("{sender} sends {what} to {target}.")),
    };
    let mut beat = Beat::new(kind, Some(node), text);
    beat.subject.lease = consistency == Consistency::Lease;
    beat.claiming(match kind {
        BeatKind::Confirming => Claim::Leads(leader),
        _ => Claim::Targets(request.id, target),
    })
}

fn write(
    cluster: &Cluster,
    leader: &Node,
    request: &RequestTrace,
    is_first: bool,
    has_arrived: bool,
) -> Beat {
    let (id, label) = (leader.id(), label(request));
    let text = if quorum::reach(cluster, leader).of == 1 {
        format!("{id} is the only voter, so it can commit {label} on its own.")
    } else if !is_first {
        format!("{id} will commit {label} once a majority has stored it.")
    } else if has_arrived {
        format!("{id} sends {label} to its followers and waits for a majority.")
    } else {
        let (sender, what) = (sender(request), subject(&request.operation));
        let text = format!("{sender} sends {what} to the leader, {id}.");
        return Beat::new(BeatKind::Sending, Some(id), text)
            .claiming(Claim::Targets(request.id, id));
    };
    Beat::new(BeatKind::Replicating, Some(id), text).with_entry(entry(cluster, request))
}
