//! Builds the cards of the simulated clients, and the labels of their messages.

pub(crate) mod buttons;

use kvorum_raft::store::{ClientId, Key, Outcome, Revision};
use kvorum_sim::cluster::{
    Action, Actor, ActorAction, ActorRequest, Answer, Belief, Body, Cluster, Machine, Operation,
    Reading, Reply, Response, Routine, Status, Transfer,
};

use crate::director::held_locks;
use crate::history::stale_reads::StaleReads;
use crate::projection::request_trace::brief_result;
use crate::view::labels::{Failure, key_label, operation_label, revision_label, value_label};
use crate::view::{
    ActivityView, BeliefView, ClientView, HeldKey, MessageContent, Tone, brief_answer, reply_label,
};

#[inline(never)]
pub(crate) fn client_views(cluster: &Cluster, stale_reads: &StaleReads) -> Vec<ClientView> {
    cluster.actors().iter().map(|actor| client_view(cluster, actor, stale_reads)).collect()
}

fn client_view(cluster: &Cluster, actor: &Actor, stale_reads: &StaleReads) -> ClientView {
    let request = cluster.actor_requests(actor.id).next();
    let activity = match actor.routine {
        None if request.is_some() || actor.last_request.is_some() => {
            single_request_view(cluster, actor, stale_reads)
        }
        _ => activity_view(actor, request.as_ref()),
    };
    let watched: Vec<String> = cluster
        .actor_requests(actor.id)
        .filter(|request| request.is_parked)
        .filter_map(|request| request.trace.operation.key().map(key_label))
        .collect();

    // A routine can't start while the client is waiting for the response to a single request.
    let can_take_orders = actor.routine.is_some() || request.is_none();

    let nodes = cluster.machines().map(Machine::id);
    let to_held_key =
        |(key, revision): (&Key, Revision)| HeldKey { key: key_label(key), revision: revision.0 };
    ClientView {
        id: actor.id,
        name: actor.name.to_string(),
        is_real: false,
        status: actor.status,
        unreachable: nodes
            .filter(|node| cluster.network().is_client_cut(actor.id, *node))
            .collect(),
        routine: actor.routine.as_ref().map(describe_routine),
        belief: belief_view(cluster, actor),
        activity,
        holds: held_locks(cluster, actor).map(to_held_key).collect(),
        node: request.map(|request| request.target),
        watching: (!watched.is_empty()).then(|| watched.join(", ")),
        buttons: if can_take_orders { buttons::next_steps(actor) } else { Vec::new() },
        menu: if can_take_orders { buttons::routines(actor) } else { Vec::new() },
    }
}

fn describe_routine(routine: &Routine) -> String {
    match routine {
        Routine::Increment { key, retries: false, .. } => format!("Adds 1 to {}", key_label(key)),
        Routine::Increment { key, .. } => format!("Adds 1 to {}, with retries", key_label(key)),
        Routine::Lock { key, ttl } => format!("Takes {} for {ttl} at a time", key_label(key)),
        Routine::Watch { key, other: None } => format!("Watches {}", key_label(key)),
        Routine::Watch { key, other: Some(other) } => {
            format!("Watches {} and {}", key_label(key), key_label(other))
        }
        Routine::Transfer { from, to, amount, is_atomic } => {
            let how = if *is_atomic { "one transaction" } else { "two writes" };
            format!("Moves {amount} from {} to {} in {how}", key_label(from), key_label(to))
        }
    }
}

fn belief_view(cluster: &Cluster, actor: &Actor) -> Option<BeliefView> {
    const THINKS: &str = "Thinks: ";

    let (lead, text) = match &actor.belief {
        Belief::Nothing => return None,
        Belief::Counter { read, .. } => {
            ("", format!("Read {read}, so writes {}", read.saturating_add(1)))
        }
        Belief::Incremented { read, .. } => {
            ("", format!("Read {read}, so wrote {}", read.saturating_add(1)))
        }
        Belief::Conflict { key } => ("", format!("{} has changed", key_label(key))),
        Belief::Holds { lock, token } => {
            (THINKS, format!("I hold {} ({})", lock_label(lock), revision_label(*token)))
        }
        Belief::HeldBy { lock, holder, .. } => {
            (THINKS, format!("{} holds {}", value_label(holder), lock_label(lock)))
        }
        Belief::Free { lock } => (THINKS, format!("{} is free", lock_label(lock))),
        Belief::LostLock { lock, token } => {
            ("", format!("Lost {} ({})", lock_label(lock), revision_label(*token)))
        }
        Belief::Released { lock } => ("", format!("Released {}", lock_label(lock))),
        Belief::Sees(readings) => {
            ("Sees: ", readings.iter().map(reading_label).collect::<Vec<_>>().join(", "))
        }
        Belief::Balances(Transfer { from, to, amount }) => {
            ("", format!("Read {} and {}, so moves {amount}", from.balance, to.balance))
        }
        Belief::Debited(Transfer { from, amount, .. }) => {
            ("", format!("Took {amount} from {}", key_label(&from.key)))
        }
        Belief::Transferred(Transfer { to, amount, .. }) => {
            ("", format!("Moved {amount} to {}", key_label(&to.key)))
        }
        Belief::Unsure { key } => ("", format!("May have written {}", key_label(key))),
        Belief::NotANumber { key } => ("", format!("Found no number in {}", key_label(key))),
    };
    Some(BeliefView { lead, text, is_true: !cluster.is_outdated(actor) })
}

fn lock_label(lock: &Key) -> String {
    if lock.as_str() == buttons::LOCK { "the lock".to_string() } else { key_label(lock) }
}

fn reading_label(Reading { key, value, .. }: &Reading) -> String {
    match value {
        Some(value) => format!("{} {}", key_label(key), value_label(value)),
        None => format!("no {}", key_label(key)),
    }
}

/// The newest of the requests that a client was told to send, or else the latest response. A watch
/// can wait for minutes, so it gives way to any response that comes in the meantime.
fn single_request_view(
    cluster: &Cluster,
    actor: &Actor,
    stale_reads: &StaleReads,
) -> Option<ActivityView> {
    let is_shown = |it: &ActorRequest<'_>| !it.is_parked || actor.last_response.is_none();
    if let Some(request) = cluster.actor_requests(actor.id).filter(is_shown).last() {
        let state = match actor.status {
            Status::Paused => "sent".to_string(),
            _ if request.is_parked => "waiting for a change".to_string(),
            _ => format!("waiting for {}", request.target),
        };
        let request = operation_label(&request.trace.operation);
        return Some(ActivityView { request, state, tone: Tone::Waiting });
    }

    let response = actor.last_response.as_ref()?;
    let view = response_view(response);
    if stale_reads.contains(actor.last_request?.0) {
        let state = format!("{} (stale)", view.state);
        return Some(ActivityView { state, tone: Tone::Failure, ..view });
    }
    // The client's next write may need the revision for its condition.
    Some(match (&response.answer, response.revision) {
        (Answer::Value(Some(_)), Some(revision)) => with_revision(view, revision),
        _ => view,
    })
}

fn activity_view(actor: &Actor, request: Option<&ActorRequest<'_>>) -> Option<ActivityView> {
    let waiting = |request, state: &str| {
        Some(ActivityView { request, state: state.to_string(), tone: Tone::Waiting })
    };

    match (actor.status, request) {
        (Status::Down, _) => None,
        (Status::Paused, _) if matches!(actor.belief, Belief::Holds { .. }) => {
            waiting(String::new(), "Not renewing")
        }
        (_, Some(request)) if request.is_parked => waiting(String::new(), "Waiting for a change"),
        (Status::Paused, Some(request)) => {
            waiting(operation_label(&request.trace.operation), "sent")
        }
        (Status::Running, Some(request)) => {
            let state = format!("waiting for {}", request.target);
            waiting(operation_label(&request.trace.operation), &state)
        }
        // A watcher of two keys doesn't believe a response until it has checked the other key.
        (Status::Running, None)
            if matches!(actor.routine, Some(Routine::Watch { other: Some(_), .. })) =>
        {
            waiting(String::new(), "Reading both keys")
        }
        (_, None) => {
            let view = response_view(actor.last_response.as_ref()?);
            Some(match revision_for_condition(actor) {
                Some(seen) => with_revision(view, seen),
                None => view,
            })
        }
    }
}

fn with_revision(view: ActivityView, revision: Revision) -> ActivityView {
    ActivityView { state: format!("{} ({})", view.state, revision_label(revision)), ..view }
}

/// The revision that a client has just read, if its next write will require it.
fn revision_for_condition(actor: &Actor) -> Option<Revision> {
    let has_read = matches!(actor.last_response.as_ref()?.answer, Answer::Value(Some(_)));
    match (&actor.routine, &actor.belief) {
        (Some(Routine::Increment { retries: true, .. }), Belief::Counter { revision, .. })
            if has_read =>
        {
            Some(*revision)
        }
        _ => None,
    }
}

fn response_view(Response { operation, answer, .. }: &Response) -> ActivityView {
    let (state, tone) = match failure_of(operation, answer) {
        Some(failure) => (failure.label(), Tone::Failure),
        None if answer.has_come() => (brief_result(operation, answer), Tone::Success),
        None => (brief_answer(answer), Tone::Failure),
    };
    ActivityView { request: operation_label(operation), state, tone }
}

fn failure_of(operation: &Operation, answer: &Answer) -> Option<Failure> {
    let Answer::Outcome(outcome) = answer else { return None };
    Failure::of(operation.command()?, outcome)
}

/// The label of a message from or to `client`. There's none if the client has abandoned the request.
#[inline(never)]
pub(crate) fn message_content(
    cluster: &Cluster,
    client: ClientId,
    body: &Body,
) -> Option<MessageContent> {
    let (id, reply) = match body {
        Body::Request(request) => (request.id, None),
        Body::Answer(response) => (response.id, Some(&response.reply)),
        Body::Raft(_) | Body::Program(_) => return None,
    };
    let request = cluster.actor_requests(client).find(|request| request.trace.id == id)?;
    let operation = &request.trace.operation;

    let label = match reply {
        None => operation_label(operation),
        Some(Reply::Done(answer, _)) if let Some(failure) = failure_of(operation, answer) => {
            return Some(MessageContent::Refusal(format!("No: {}", failure.label())));
        }
        Some(Reply::Done(Answer::Outcome(Outcome::Written), _))
            if operation.command().is_some_and(|command| command.is_renewal()) =>
        {
            "renewed".to_string()
        }
        Some(reply) => reply_label(reply),
    };
    Some(MessageContent::Text(label))
}

/// The actions that get every paused or killed client running again.
#[inline(never)]
pub(crate) fn repairs(cluster: &Cluster) -> Vec<Action> {
    let repair = |actor: &Actor| {
        let action = match actor.status {
            Status::Running => return None,
            Status::Paused => ActorAction::Resume,
            Status::Down => ActorAction::Restart,
        };
        Some(Action::Actor { name: actor.name.clone(), action })
    };
    cluster.actors().iter().filter_map(repair).collect()
}
