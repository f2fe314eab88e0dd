//! Captions for the clients with cards: what they learn, and what goes wrong for them although the
//! cluster is correct.
//!
//! A caption about a response is in the past tense, so it stays true. One about the present needs a
//! [`ClientClaim`]. A client can have any name, so no caption uses a pronoun for one.

use kvorum_raft::store::{ClientId, Command, Key, Outcome, Request, Revision, Value};
use kvorum_raft::{Index, NodeId};
use kvorum_sim::cluster::{
    Actor, ActorAction, ActorEvent, ActorFact, Anomaly, Answer, Belief, Cluster, Operation,
    Reading, Response, Routine, Status, Transfer,
};

use super::requests::pair_label;
use super::summary;
use crate::director::beat::claim::Claim;
use crate::director::beat::{About, Beat, BeatKind};
use crate::director::queries::clients::{
    ClientClaim, committed_store, find_entry, half_transfer, held_locks, revision_of_entry,
    stale_lock,
};
use crate::history::{LogLine, index_of_revision};
use crate::view::code;
use crate::view::labels::value_label;

pub(super) fn beat(kind: BeatKind, client: ClientId, text: String) -> Beat {
    let mut beat = Beat::new(kind, None, text);
    beat.subject.clients.push(client);
    beat.about = About::Commit;
    beat
}

/// The caption for something that a client did or learned, unless it's routine.
#[inline(never)]
pub(super) fn caption_for_fact(
    cluster: &Cluster,
    line: LogLine<'_>,
    fact: &ActorFact,
) -> Option<Beat> {
    match &fact.event {
        ActorEvent::Did(action) => Some(caption_for_action(cluster, line, fact, action)),
        ActorEvent::Executed { index, command, anomaly, .. } => {
            caption_for_anomaly(fact, *index, command, anomaly.as_ref()?)
        }
        ActorEvent::Learned { response, belief, is_news, .. } => {
            let actor = cluster.actor(fact.client)?;
            let mut beat = match belief {
                Belief::Holds { lock, .. } if response.operation.key() != Some(lock) => {
                    caption_for_locked_write(cluster, actor, response)?
                }
                _ if *is_news => caption_for_belief(cluster, actor, response, belief)?,
                _ => return None,
            };
            if let Some(revision) = written_revision(response) {
                beat.subject.add_committed(index_of_revision(cluster, revision));
            }
            Some(beat)
        }
        ActorEvent::Sent { .. } | ActorEvent::Finished => None,
    }
}

/// The caption for something that the user did to a client. Unless that has a consequence to point
/// out, it quotes the event log.
fn caption_for_action(
    cluster: &Cluster,
    line: LogLine<'_>,
    fact: &ActorFact,
    action: &ActorAction,
) -> Beat {
    let quoted = beat(BeatKind::ClientChanged, fact.client, summary::beat(line).text);
    let status = match action {
        ActorAction::Pause => Status::Paused,
        ActorAction::Kill => Status::Down,
        ActorAction::Start(routine) => {
            return Beat {
                text: format!("{} sets out to {}.", fact.name, goal(routine)),
                ..quoted
            };
        }
        _ => return quoted,
    };

    let unfinished = cluster.actor(fact.client).and_then(|actor| {
        let (index, transfer) = half_transfer(actor)?;
        let opening = format!("{} is {} after taking", actor.name, status_word(status));
        Some(caption_for_half_transfer(actor.id, &opening, index, transfer))
    });
    unfinished.unwrap_or(quoted).claiming(Claim::Client(fact.client, ClientClaim::Status(status)))
}

/// Finishes the sentence "Ada sets out to."
fn goal(routine: &Routine) -> String {
    match routine {
        Routine::Increment { key, times, retries } => {
            let times = if *times > 1 { format!(" {times} times") } else { String::new() };
            let how = if *retries { ", retrying if it changes in between" } else { "" };
            format!("add 1 to {}{times}{how}", code(&key.shown()))
        }
        Routine::Lock { key, .. } => format!("take {}", code(&key.shown())),
        Routine::Watch { key, other: None } => format!("watch {}", code(&key.shown())),
        Routine::Watch { key, other: Some(other) } => {
            format!("watch {} and {}", code(&key.shown()), code(&other.shown()))
        }
        Routine::Transfer { from, to, amount, is_atomic } => {
            format!("move {}", describe_movement(*amount, from, to, *is_atomic))
        }
    }
}

fn status_word(status: Status) -> &'static str {
    if status == Status::Paused { "paused" } else { "down" }
}

/// The caption for a write that was just applied, and that did something its client didn't intend.
fn caption_for_anomaly(
    ActorFact { client, name, .. }: &ActorFact,
    index: Index,
    command: &Command,
    anomaly: &Anomaly,
) -> Option<Beat> {
    let (key, value) = command.changes().next()?;
    let write = pair_label(key, value?);

    let (kind, text) = match anomaly {
        Anomaly::LostUpdate { .. } => (
            BeatKind::LostUpdate,
            format!(
                "{name} wrote {write} over a change that {name} never read, so an update is lost."
            ),
        ),
        Anomaly::StaleWrite { lock, .. } => {
            let fate = match &lock.value {
                Some(holder) => format!("had passed to {}", value_label(holder)),
                None => "was gone".to_string(),
            };
            let text = format!(
                "{name} wrote {write} although the lock {fate}. Nothing checked the token."
            );
            (BeatKind::LateWrite, text)
        }
        Anomaly::Fenced { token, .. } => {
            (BeatKind::Fenced, describe_fenced_write(name.as_str(), *token, key))
        }
        Anomaly::HalfTransfer(transfer) => {
            let opening = format!("{name} has taken");
            return Some(caption_for_half_transfer(*client, &opening, index, transfer));
        }
    };

    let mut beat = beat(kind, *client, text);
    beat.subject.add_committed(index.get());
    Some(beat)
}

fn caption_for_half_transfer(
    client: ClientId,
    opening: &str,
    index: Index,
    Transfer { from, to, amount }: &Transfer,
) -> Beat {
    let text = format!(
        "{opening} {amount} from {}, but {} hasn't received it.",
        code(&from.key.shown()),
        code(&to.key.shown())
    );
    let mut beat = beat(BeatKind::HalfTransfer, client, text);
    beat.subject.add_committed(index.get());
    beat.claiming(Claim::Client(client, ClientClaim::IsMidTransfer))
}

/// The revision that a successful write gave its keys.
fn written_revision(response: &Response) -> Option<Revision> {
    response.revision.filter(|_| response.answer == Answer::Outcome(Outcome::Written))
}

/// Whether this response acknowledges a write that has had a caption for the harm that it did.
fn has_done_harm(cluster: &Cluster, actor: &Actor, response: &Response) -> bool {
    let harmful = actor.anomaly.as_ref().map(|(index, _)| revision_of_entry(cluster, *index));
    harmful.is_some() && harmful == written_revision(response)
}

fn caption_for_locked_write(cluster: &Cluster, actor: &Actor, response: &Response) -> Option<Beat> {
    if written_revision(response).is_none() || has_done_harm(cluster, actor, response) {
        return None;
    }

    let command = response.operation.command()?;
    let (key, value) = command.changes().next()?;
    let check = if command.is_conditional() { ", and the store accepted the token" } else { "" };
    let text = format!("{} wrote {}{check}.", actor.name, pair_label(key, value?));
    Some(beat(BeatKind::ClientWrote, actor.id, text))
}

/// The caption for a response that has changed what its client believes.
fn caption_for_belief(
    cluster: &Cluster,
    actor: &Actor,
    response: &Response,
    belief: &Belief,
) -> Option<Beat> {
    use BeatKind::{ClientRead, ClientWrote, Conflict, Lock};

    let name = &actor.name;
    let (kind, text) = match belief {
        // The entries that cause these have their own captions.
        Belief::Nothing | Belief::Free { .. } | Belief::Debited(_) => return None,

        Belief::Counter { key, read, .. } => {
            let next = read.saturating_add(1);
            (
                ClientRead,
                format!(
                    "{name} read {read} from {}, so the value to write is {next}.",
                    code(&key.shown())
                ),
            )
        }
        Belief::Incremented { key, read } => {
            // Good news about either of two racing writes would hide the lost update.
            let current = committed_store(cluster)?.revision_of(key);
            if has_done_harm(cluster, actor, response) || response.revision != Some(current) {
                return None;
            }
            let next = read.saturating_add(1);
            (
                ClientWrote,
                format!(
                    "{name} read {read} and wrote {}.",
                    code(&format_args!("{} = {next}", key.shown()))
                ),
            )
        }
        Belief::Conflict { key } => (
            Conflict,
            format!(
                "{} changed after {name} read it, so the store rejected the write. {name} has to read again.",
                code(&key.shown())
            ),
        ),

        Belief::Holds { lock, token } => {
            (Lock, format!("{name} {}", describe_taking(cluster, lock, *token)))
        }
        Belief::HeldBy { lock, holder, .. } => {
            (Lock, format!("{name} {}", describe_waiting(lock, holder)))
        }
        Belief::LostLock { lock, token } => {
            (Lock, format!("{name} {}", describe_loss(lock, *token)))
        }
        Belief::Released { lock } => (Lock, format!("{name} released {}.", code(&lock.shown()))),

        Belief::Sees(readings) => return Some(caption_for_sight(cluster, actor, readings)),
        Belief::Balances(transfer) => {
            (ClientRead, format!("{name} read {}.", describe_balances(transfer)))
        }
        Belief::Transferred(transfer) => {
            let is_atomic = response.operation.command()?.changes().count() > 1;
            let Transfer { from, to, amount } = transfer;
            (
                ClientWrote,
                format!(
                    "{name} moved {}.",
                    describe_movement(*amount, &from.key, &to.key, is_atomic)
                ),
            )
        }

        Belief::Unsure { key } => (
            BeatKind::Event,
            format!("{name} can't tell whether the write to {} took effect.", code(&key.shown())),
        ),
        Belief::NotANumber { key } => (
            BeatKind::Event,
            format!("{name} stopped, because {} wasn't a whole number.", code(&key.shown())),
        ),
    };
    Some(beat(kind, actor.id, text))
}

pub(super) fn describe_taking(cluster: &Cluster, lock: &Key, token: Revision) -> String {
    let lock = code(&lock.shown());
    if cluster.revision_offset() > 0 {
        return format!("took {lock}. The revision of that write, #{token}, is the token.");
    }
    format!("took {lock}. The index of that entry, #{token}, is the token.")
}

fn describe_waiting(lock: &Key, holder: &Value) -> String {
    format!(
        "found {} held by {}, and has to wait for it to change.",
        code(&lock.shown()),
        value_label(holder)
    )
}

pub(super) fn describe_loss(lock: &Key, token: Revision) -> String {
    format!("has found out that the token #{token} for {} is no longer valid.", code(&lock.shown()))
}

pub(super) fn describe_fenced_write(name: &str, token: Revision, key: &Key) -> String {
    format!(
        "{name}'s write carried the old token #{token}, so the store rejected it and left {} alone.",
        code(&key.shown())
    )
}

fn describe_balances(Transfer { from, to, .. }: &Transfer) -> String {
    let [from, to] =
        [from, to].map(|it| code(&format_args!("{} = {}", it.key.shown(), it.balance)));
    format!("the balances {from} and {to}")
}

fn describe_movement(amount: u32, from: &Key, to: &Key, is_atomic: bool) -> String {
    let how = if is_atomic { "one transaction" } else { "two separate writes" };
    format!("{amount} from {} to {} in {how}", code(&from.shown()), code(&to.shown()))
}

/// The caption for what a watcher has seen, which may be the middle of another client's transfer.
fn caption_for_sight(cluster: &Cluster, watcher: &Actor, readings: &[Reading]) -> Beat {
    let describe = |reading: &Reading| match &reading.value {
        Some(value) => pair_label(&reading.key, value),
        None => format!("no {}", code(&reading.key.shown())),
    };
    let sight = readings.iter().map(describe).collect::<Vec<_>>().join(" and ");

    let has_seen =
        |key: &Key, revision| readings.iter().any(|it| it.key == *key && it.revision == revision);
    let seen_half = cluster.actors().iter().find_map(|sender| {
        let (index, Transfer { from, to, .. }) = half_transfer(sender)?;
        let is_seen = has_seen(&from.key, revision_of_entry(cluster, index))
            && has_seen(&to.key, to.revision);
        is_seen.then_some((sender, index))
    });
    let Some((sender, index)) = seen_half else {
        return beat(BeatKind::ClientRead, watcher.id, format!("{} saw {sight}.", watcher.name));
    };

    let text = format!("{} saw half of {}'s transfer: {sight}.", watcher.name, sender.name);
    let mut beat = beat(BeatKind::HalfTransferSeen, watcher.id, text);
    beat.subject.clients.push(sender.id);
    beat.subject.add_committed(index.get());
    beat
}

/// The caption for an expiry that has taken a lock from a client who still believes in it.
#[inline(never)]
pub(super) fn caption_for_expiry(cluster: &Cluster, operation: &Operation) -> Option<Beat> {
    let expiries = operation.command()?.expiries();
    let (actor, expiry) = cluster.actors().iter().find_map(|actor| {
        let (lock, token) = stale_lock(cluster, actor)?;
        Some((actor, expiries.iter().find(|it| it.key == *lock && it.since >= token)?))
    })?;

    let paused = if actor.status == Status::Paused { "is paused and " } else { "" };
    let text = format!(
        "{} has expired, but {} {paused}doesn't know that.",
        code(&expiry.key.shown()),
        actor.name
    );
    let mut beat = beat(BeatKind::LockExpired, actor.id, text);

    let is_this_expiry = |request: &Request| request.command.expiries().contains(expiry);
    if let Some(index) = find_entry(cluster, &is_this_expiry) {
        beat.subject.add_committed(index);
    }
    Some(
        beat.claiming(Claim::Client(actor.id, ClientClaim::IsStaleHolder))
            .claiming(Claim::Client(actor.id, ClientClaim::Status(actor.status))),
    )
}

/// The caption for a lock whose holder is paused or down, while `leader` times it.
#[inline(never)]
pub(super) fn caption_if_lock_drains(cluster: &Cluster, leader: NodeId) -> Option<Beat> {
    let mut stopped = cluster.actors().iter().filter(|actor| actor.status != Status::Running);
    let (actor, (lock, _)) =
        stopped.find_map(|actor| Some((actor, held_locks(cluster, actor).next()?)))?;

    let text = format!(
        "{} is {} and can't renew {}, so the lock is running out.",
        actor.name,
        status_word(actor.status),
        code(&lock.shown())
    );
    Some(
        beat(BeatKind::LockDraining, actor.id, text)
            .claiming(Claim::IsLeader(leader))
            .claiming(Claim::Client(actor.id, ClientClaim::Status(actor.status)))
            .claiming(Claim::Client(actor.id, ClientClaim::HoldsLock)),
    )
}
