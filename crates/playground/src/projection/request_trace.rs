//! Describes a request as a list of hops, including both those that it has passed and those that
//! are still ahead of it.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Outcome, Revision, ShownKey};
use kvorum_sim::cluster::{Answer, Consistency, Hop, Operation, RequestTrace};

use crate::director::is_waiting_watch;
use crate::history::stale_reads::StaleReads;
use crate::view::{
    AnswerKind, AnswerView, HopView, MAX_EXCERPT_CHARS, RequestFacts, RequestTraceView,
    brief_answer, excerpt,
};

/// The label on the last hop of a read that missed an acknowledged write. Users of the public
/// library may depend on it.
const STALE_LABEL: &str = "stale";

/// Given a leader and a log index, returns how many nodes have that entry and how many are needed
/// to commit it, or `None` if that's unknown.
pub(crate) type ReplicaCounter<'a> = &'a dyn Fn(NodeId, u64) -> Option<(usize, usize)>;

/// Builds the hop-by-hop view of a request as of `now`. Pass `None` as the `replica_counter` if the
/// nodes run programs, which may use neither a leader nor a majority.
pub fn request_trace(
    request: &RequestTrace,
    now: Time,
    replica_counter: Option<ReplicaCounter>,
) -> RequestTraceView {
    named_request_trace(request, None, now, replica_counter)
}

/// Like [`request_trace`], for a request that may come from a client with a card.
pub(crate) fn named_request_trace(
    request: &RequestTrace,
    sender_name: Option<String>,
    now: Time,
    replica_counter: Option<ReplicaCounter>,
) -> RequestTraceView {
    let started_at = request.hops.first().map_or(now, |(at, _)| *at);
    let ended_at = request.answer.as_ref().map(|(at, _)| *at);
    let is_raft = replica_counter.is_some();

    let name = sender_name.clone().unwrap_or_else(|| request.client.to_string());
    let mut hops = past_hops(request, &name, started_at, is_raft);
    match &request.answer {
        Some((at, response)) => hops.push(HopView {
            label: "answer".to_string(),
            title: format!("Result: {response}."),
            at: Some(at.since(started_at)),
            failed: !response.has_come(),
        }),
        None => hops.extend(expected_hops(request, replica_counter)),
    }

    RequestTraceView {
        id: request.id.0,
        client: request.client.into(),
        sender_name,
        operation: request.operation.clone(),
        took: ended_at.unwrap_or(now).since(started_at),
        answer: request.answer.as_ref().map(|(_, response)| response_view(response)),
        revision: reported_revision(request),
        hops,
        missed_write: None,
    }
}

/// The revision to show next to a response. A failed condition already says what it found.
pub(crate) fn reported_revision(request: &RequestTrace) -> Option<Revision> {
    let is_unmet = matches!(request.answer, Some((_, Answer::Outcome(Outcome::Unmet(_)))));
    if is_unmet { None } else { request.revision }
}

/// How one of the simulator's hops changes the list of hops that the user sees.
enum HopUpdate {
    /// Adds a hop to the end of the list.
    Add { label: String, title: String },
    /// Replaces the hop of the node that received the request, which turned out to be the leader.
    ReplaceWithLeader { leader: NodeId, title: String },
    /// Changes the tooltip of the node that received the request to say how that node replied.
    Retitle(String),
    /// Leaves the list as it is.
    Skip,
}

/// Lists the hops that a request has passed. The simulator records more of them than the user needs
/// to see, so some are merged or left out.
fn past_hops(request: &RequestTrace, name: &str, started_at: Time, is_raft: bool) -> Vec<HopView> {
    let mut hops: Vec<HopView> = Vec::new();
    let mut is_following_redirect = false;
    let is_watch = matches!(request.operation, Operation::Watch { .. });
    let mut watching_leader = None;

    for (at, hop) in &request.hops {
        // A watch checks in with its leader every second, which isn't a retry.
        match *hop {
            Hop::Sent { to: node, .. }
            | Hop::Received { by: node }
            | Hop::Confirming { by: node }
                if watching_leader == Some(node) =>
            {
                continue;
            }
            Hop::Confirming { by } if is_watch => watching_leader = Some(by),
            _ => watching_leader = None,
        }

        // Following a redirect isn't a retry, so the client's next attempt gets no hop of its own.
        match hop {
            Hop::Redirected { leader: Some(_), .. } => is_following_redirect = true,
            Hop::Redirected { leader: None, .. } if !is_raft => is_following_redirect = false,
            Hop::Sent { .. } if is_following_redirect => {
                is_following_redirect = false;
                continue;
            }
            _ => {}
        }

        let at = Some(at.since(started_at));
        let failed = matches!(hop, Hop::TimedOut { .. } | Hop::GaveUp);
        match describe_hop(*hop, request, name, is_raft) {
            HopUpdate::Add { label, title } => hops.push(HopView { label, title, at, failed }),
            HopUpdate::ReplaceWithLeader { leader, title } => {
                hops.pop();
                hops.push(HopView { label: format!("leader {leader}"), title, at, failed });
            }
            HopUpdate::Retitle(title) => {
                if let Some(last_hop) = hops.last_mut() {
                    last_hop.title = title;
                }
            }
            HopUpdate::Skip => {}
        }
    }
    hops
}

/// Puts one of the simulator's hops into words, and decides how it appears in the request's trace.
fn describe_hop(hop: Hop, request: &RequestTrace, name: &str, is_raft: bool) -> HopUpdate {
    let client = request.client;
    // A run doesn't record who asked for a membership change.
    let is_admin = request.operation.key().is_none();

    let add = |label: &str, title| HopUpdate::Add { label: label.to_string(), title };
    match hop {
        Hop::Sent { to, attempt } if is_admin => {
            let label = if attempt == 1 { "admin" } else { "retry" };
            add(label, format!("The admin sends the request to {to}."))
        }
        Hop::GaveUp if is_admin => add("gave up", "The admin gives up.".to_string()),
        Hop::Sent { to, attempt: 1 } => add(name, describe_send(client, name, to)),
        Hop::Sent { to, .. } => add("retry", describe_send(client, name, to)),
        Hop::Received { by } => add(&by.to_string(), format!("{by} receives the request.")),

        Hop::Redirected { by, leader } => {
            HopUpdate::Retitle(describe_redirect(by, leader, is_raft))
        }
        Hop::Postponed { by, .. } => {
            HopUpdate::Retitle(format!("{by} can't accept the request yet."))
        }

        Hop::Appended { by, position } => HopUpdate::ReplaceWithLeader {
            leader: by,
            title: format!("{by} adds the request to its log as entry {}.", position.index),
        },
        Hop::Confirming { by } => HopUpdate::ReplaceWithLeader {
            leader: by,
            title: format!("{by} confirms that it's still the leader."),
        },
        Hop::AwaitsLearner { by, learner } => HopUpdate::ReplaceWithLeader {
            leader: by,
            title: format!("{by} waits for {learner} to catch up."),
        },

        Hop::Committed { position, .. } => {
            add("committed", format!("Entry {} is committed and applied.", position.index))
        }
        Hop::Repeated { position, .. } => add(
            "committed",
            format!("Entry {} repeats a request that was already applied.", position.index),
        ),
        // The response gets its hop when it reaches the client.
        Hop::Answered { .. } => HopUpdate::Skip,

        Hop::TimedOut { .. } => add("timed out", "No reply arrived in time.".to_string()),
        Hop::GaveUp if client.is_own() => add("gave up", "You give up.".to_string()),
        Hop::GaveUp => add("gave up", format!("{name} gives up.")),
    }
}

/// Describes a client sending its request to a node. The user's own client is addressed as "you."
fn describe_send(client: ClientId, name: &str, to: NodeId) -> String {
    if client.is_own() {
        format!("You send the request to {to}.")
    } else {
        format!("{name} sends the request to {to}.")
    }
}

/// Describes a node redirecting a client. Only Raft's redirects mention the leader, because a
/// program may not have one.
fn describe_redirect(node: NodeId, target: Option<NodeId>, is_raft: bool) -> String {
    match target {
        Some(leader) if is_raft => {
            format!("{node} isn't the leader and redirects the client to {leader}.")
        }
        None if is_raft => format!("{node} doesn't know who the leader is."),
        Some(target) => format!("{node} redirects the client to {target}."),
        None => format!("{node} redirects the client to another node."),
    }
}

/// Lists the hops that a pending request will still pass if nothing goes wrong.
fn expected_hops(request: &RequestTrace, replica_counter: Option<ReplicaCounter>) -> Vec<HopView> {
    let is_raft = replica_counter.is_some();
    let is_local_read = matches!(
        request.operation,
        Operation::Read { consistency: Consistency::Stale | Consistency::Leader, .. }
    );
    let needs_majority = is_raft && !is_local_read;

    let mut hops = Vec::new();
    let mut add = |label: &str, title: &str| {
        hops.push(HopView { label: label.into(), title: title.into(), at: None, failed: false });
    };

    let last_hop = request.hops.last().map(|(_, hop)| *hop);
    match last_hop {
        _ if is_waiting_watch(request) => {
            add("change", "The leader replies when the key changes or the wait is over.");
        }
        Some(Hop::Appended { by, position }) => {
            let replicas = replica_counter.and_then(|count| count(by, position.index.get()));
            add(&missing_copies_label(replicas), "The leader is waiting for a majority.");
        }
        Some(Hop::Confirming { .. }) => add("majority", "The leader is waiting for a majority."),
        Some(Hop::Committed { .. } | Hop::Repeated { .. } | Hop::Answered { .. } | Hop::GaveUp) => {
            // Only the response is left.
        }
        Some(Hop::Sent { to, .. }) => {
            add(&to.to_string(), &format!("The request is on its way to {to}."));
            if needs_majority {
                add("majority", "A majority has to agree.");
            }
        }
        _ if needs_majority => {
            add("leader", "The request has to reach the leader.");
            add("majority", "A majority has to agree.");
        }
        _ => {}
    }

    add("answer", "No reply has arrived yet.");
    hops
}

/// Says how many more copies an entry needs before it can be committed. `replicas` holds the number
/// of copies that exist and the number that are needed, if we know them.
fn missing_copies_label(replicas: Option<(usize, usize)>) -> String {
    match replicas.map_or(0, |(existing, needed)| needed.saturating_sub(existing)) {
        0 => "majority".to_string(),
        1 => "1 more copy".to_string(),
        missing => format!("{missing} more copies"),
    }
}

/// If a request is a stale read, records the write that it missed and labels its last hop.
#[inline(never)]
pub fn mark_if_stale(request: &mut RequestTraceView, stale_reads: &StaleReads) {
    if let Some(missed_write) = stale_reads.missed_write(request.id)
        && let Some(response) = request.hops.last_mut()
    {
        response.label = STALE_LABEL.to_string();
        response.title = missed_write.to_string();
        request.missed_write = Some(missed_write.to_string());
    }
}

/// Summarizes a request for its client's box in the cluster view.
#[inline(never)]
pub fn request_facts(request: &RequestTrace, stale_reads: &StaleReads) -> RequestFacts {
    let hops_newest_first = || request.hops.iter().rev().map(|(_, hop)| *hop);
    // A node may still be handling an earlier attempt, so only the client's own hops say where the
    // request is going.
    let target = hops_newest_first().find_map(|hop| match hop {
        Hop::Sent { to, .. } => Some(to),
        _ => None,
    });
    let responder = hops_newest_first().find_map(|hop| match hop {
        Hop::Answered { by } => Some(by),
        _ => None,
    });

    let response = request.answer.as_ref().map(|(_, response)| response);
    let node = if response.is_some() { responder.or(target) } else { target };

    let operation = match request.operation.assignment() {
        Some((key, value)) => describe_set(key.as_str(), value.as_str()),
        None => excerpt(&format_args!("{:#}", request.operation), MAX_EXCERPT_CHARS),
    };

    RequestFacts {
        id: request.id.0,
        client: request.client.into(),
        operation,
        is_read: request.operation.is_read(),
        is_change: matches!(request.operation, Operation::Change(_)),
        answer: response
            .map(|response| (response_kind(response), brief_result(&request.operation, response))),
        node,
        missed: stale_reads.missed_write(request.id.0).map(ToString::to_string),
        breaks_linearizability: false,
    }
}

/// Like [`brief_answer`], but doesn't claim that a renewal or a mere check has saved anything.
pub(crate) fn brief_result(operation: &Operation, response: &Answer) -> String {
    let changes_nothing = |command: &&Command| command.changes().next().is_none();
    match operation.command().filter(changes_nothing) {
        Some(command) if *response == Answer::Outcome(Outcome::Written) => {
            if command.txn().is_some() { "checked" } else { "renewed" }.to_string()
        }
        _ => brief_answer(response),
    }
}

/// Formats a write the way that a client's box shows it, such as `set city = Oslo`.
fn describe_set(key: &str, value: &str) -> String {
    let value = if value.is_empty() { "\"\"" } else { value };
    excerpt(&format_args!("set {} = {value}", ShownKey(key)), MAX_EXCERPT_CHARS)
}

fn response_view(response: &Answer) -> AnswerView {
    AnswerView { kind: response_kind(response), text: response.to_string() }
}

/// Classifies a response as a success, a definite "no," or an unknown outcome.
fn response_kind(response: &Answer) -> AnswerKind {
    match response {
        Answer::Outcome(Outcome::Written | Outcome::Deleted | Outcome::Forgotten)
        | Answer::Value(Some(_))
        | Answer::Changed => AnswerKind::Success,
        Answer::Outcome(Outcome::NotFound | Outcome::Mismatch(_) | Outcome::Unmet(_))
        | Answer::Value(None)
        | Answer::Ended { .. }
        | Answer::Differed
        | Answer::Failed(_)
        | Answer::Refused(_) => AnswerKind::Negative,
        Answer::Unknown | Answer::Unread | Answer::Outcome(Outcome::Expired(_)) => {
            AnswerKind::Unknown
        }
    }
}

/// Returns the node that most recently received or worked on a request.
pub fn last_node(request: &RequestTrace) -> Option<NodeId> {
    request.hops.iter().rev().find_map(|(_, hop)| match hop {
        Hop::Received { by }
        | Hop::Appended { by, .. }
        | Hop::Confirming { by }
        | Hop::AwaitsLearner { by, .. } => Some(*by),
        _ => None,
    })
}
