//! The sentences about clients' requests.

use std::fmt;

use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Outcome, Word};

use crate::cluster::{Answer, FactKind, Hop, Operation, Postponement};

/// Writes the sentence for one hop of a request.
#[inline(never)]
pub(super) fn write_hop(
    f: &mut fmt::Formatter<'_>,
    client: ClientId,
    operation: &Operation,
    hop: &Hop,
) -> fmt::Result {
    match hop {
        Hop::Sent { to, attempt } => {
            let sender = if client.is_own() { "You".to_string() } else { client.to_string() };
            write!(f, "{sender} {}", sending(operation, *to, *attempt))
        }
        Hop::Received { by } => write!(f, "{by} receives `{operation}`."),
        Hop::Redirected { by, leader: Some(leader) } => {
            write!(f, "{by} isn't the leader, so it redirects the client to {leader}.")
        }
        Hop::Redirected { by, leader: None } => {
            write!(
                f,
                "{by} isn't the leader and doesn't know who is, so the client will retry shortly."
            )
        }
        Hop::Appended { by, position } => {
            write!(f, "{by} appends `{operation}` to its log as entry {}.", position.index)
        }
        Hop::Confirming { by } => {
            write!(f, "Before replying to `{operation}`, {by} confirms that it's still the leader.")
        }
        Hop::Committed { by, position } => {
            write!(f, "{by} applies entry {} (`{operation}`).", position.index)
        }
        Hop::Repeated { by, position } => {
            write!(
                f,
                "{by} skips entry {} because `{operation}` has already been applied.",
                position.index
            )
        }
        Hop::Answered { by } => write!(f, "{by} replies to `{operation}`."),
        Hop::Postponed { by, why: Postponement::NewTerm } if operation.key().is_some() => write!(
            f,
            "{by} can't reply to `{operation}` yet. Without a no-op entry, it won't know what's \
             committed until it commits a write in its own term (§8). Set any key to continue."
        ),
        Hop::Postponed { by, why } => write_postponed(f, *by, operation, *why),
        Hop::AwaitsLearner { by, learner } => write!(
            f,
            "{by} will continue with `{operation}` once {learner} has caught up (thesis §4.2.1)."
        ),
        Hop::TimedOut { attempt } => {
            write!(f, "Attempt {attempt} to send `{operation}` times out without a reply.")
        }
        Hop::GaveUp => write!(f, "The client gives up on `{operation}`."),
    }
}

fn write_postponed(
    f: &mut fmt::Formatter<'_>,
    by: NodeId,
    operation: &Operation,
    why: Postponement,
) -> fmt::Result {
    write!(f, "{by} can't accept `{operation}` yet because ")?;
    match why {
        Postponement::HandsOver(to) => {
            write!(f, "it's handing over to {to}")?;
        }
        Postponement::ChangePending(index) => write!(
            f,
            "the previous membership change (entry {index}) isn't committed (thesis §4.1)"
        )?,
        Postponement::NewTerm => {
            write!(f, "it hasn't committed an entry in its own term (thesis §4.1)")?;
        }
        Postponement::CatchesUp(learner) => write!(
            f,
            "the same change is already waiting for {learner} to catch up (thesis §4.2.1)"
        )?,
        Postponement::UnderWay => write!(f, "the same change is in progress")?,
    }
    write!(f, ". The client will retry.")
}

/// Writes the sentence for an answer. Successful writes, deletes and reads name their key; other
/// answers are quoted.
#[inline(never)]
pub(super) fn write_answer(
    f: &mut fmt::Formatter<'_>,
    client: ClientId,
    operation: &Operation,
    answer: &Answer,
) -> fmt::Result {
    match success(operation, answer) {
        Some((verb, object)) if client.is_own() => {
            write!(f, "{}{}: `{object}`.", verb[..1].to_ascii_uppercase(), &verb[1..])
        }
        Some((verb, object)) => write!(f, "{client} {verb} `{object}`."),
        None if client.is_own() => write!(f, "Result of `{operation}`: {answer}."),
        None => write!(f, "Result of {client}'s `{operation}`: {answer}."),
    }
}

/// If a client is the subject of a fact's sentence: that client, and the rest of the sentence. A
/// class puts a person's name before it.
#[inline(never)]
pub fn client_sentence(fact: &FactKind) -> Option<(ClientId, String)> {
    match fact {
        FactKind::Request { client, operation, hop: Hop::Sent { to, attempt }, .. } => {
            Some((*client, sending(operation, *to, *attempt)))
        }
        FactKind::Answered { client, operation, answer, .. } if !client.is_own() => {
            let (verb, object) = success(operation, answer)?;
            Some((*client, format!("{verb} `{object}`.")))
        }
        _ => None,
    }
}

fn sending(operation: &Operation, to: NodeId, attempt: u32) -> String {
    match attempt {
        1 => format!("sent `{operation}` to {to}."),
        _ => format!("sent `{operation}` to {to} (attempt {attempt})."),
    }
}

/// The verb and the object for a request that has succeeded.
fn success(operation: &Operation, answer: &Answer) -> Option<(&'static str, String)> {
    Some(match (operation, answer) {
        (
            Operation::Write(Command::Set { key, value } | Command::Cas { key, new: value, .. }),
            Answer::Outcome(Outcome::Written),
        ) => ("saved", format!("{key} = {}", Word(value.as_str()))),
        (Operation::Write(Command::Delete { key }), Answer::Outcome(Outcome::Deleted)) => {
            ("deleted", key.to_string())
        }
        (Operation::Read { key, .. }, Answer::Value(Some(value))) => {
            ("read", format!("{key} = {}", Word(value.as_str())))
        }
        _ => return None,
    })
}
