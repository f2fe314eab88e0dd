//! The sentences that describe the progress and results of client requests.

use std::fmt;

use kvorum_raft::NodeId;
use kvorum_raft::store::{ClientId, Command, Outcome, Word};

use super::fact::{write_handling, write_loss};
use crate::cluster::{Answer, Endpoint, FactKind, Hop, Operation, Postponement};

/// Writes the sentence for one step in a request's progress, such as being sent or redirected.
#[inline(never)]
pub(super) fn write_hop(
    f: &mut fmt::Formatter<'_>,
    client: ClientId,
    name: &dyn fmt::Display,
    operation: &Operation,
    hop: &Hop,
) -> fmt::Result {
    match hop {
        // A run doesn't record who asked for a membership change.
        Hop::Sent { to, attempt } if operation.key().is_none() => {
            write!(f, "Admin {}", describe_send(operation, *to, *attempt))
        }
        Hop::Sent { to, attempt } => {
            let sender = if client.is_own() { "You".to_string() } else { name.to_string() };
            write!(f, "{sender} {}", describe_send(operation, *to, *attempt))
        }
        Hop::Received { by } => write!(f, "{by} receives `{operation:#}`."),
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
            write!(f, "{by} appends `{operation:#}` to its log as entry {}.", position.index)
        }
        Hop::Confirming { by } => {
            write!(
                f,
                "Before replying to `{operation:#}`, {by} confirms that it's still the leader."
            )
        }
        Hop::Committed { by, position } => {
            write!(f, "{by} applies entry {} (`{operation:#}`).", position.index)
        }
        Hop::Repeated { by, position } => {
            write!(
                f,
                "{by} skips entry {} because `{operation:#}` has already been applied.",
                position.index
            )
        }
        Hop::Answered { by } => write!(f, "{by} replies to `{operation:#}`."),
        // An operation on a key gets its own wording, because the general one is about membership.
        Hop::Postponed { by, why: Postponement::NewTerm } if operation.key().is_some() => write!(
            f,
            "{by} can't reply to `{operation:#}` yet. Without a no-op entry, it won't know what's \
             committed until it commits a write in its own term (§8). Set any key to continue."
        ),
        Hop::Postponed { by, why } => write_postponed(f, *by, operation, *why),
        Hop::AwaitsLearner { by, learner } => write!(
            f,
            "{by} will continue with `{operation:#}` once {learner} has caught up (thesis §4.2.1)."
        ),
        Hop::TimedOut { attempt } => {
            write!(f, "Attempt {attempt} to send `{operation:#}` times out without a reply.")
        }
        Hop::GaveUp => write!(f, "The client gives up on `{operation:#}`."),
    }
}

/// Explains why `node` can't accept `operation` right now.
fn write_postponed(
    f: &mut fmt::Formatter<'_>,
    node: NodeId,
    operation: &Operation,
    reason: Postponement,
) -> fmt::Result {
    write!(f, "{node} can't accept `{operation:#}` yet because ")?;
    match reason {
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

/// Writes the sentence for the result of a request. A successful request on a key reads like `c1
/// saved ...`, or just `Saved: ...` if it was the user's own. Any other result is quoted.
#[inline(never)]
pub(super) fn write_response(
    f: &mut fmt::Formatter<'_>,
    client: ClientId,
    name: &dyn fmt::Display,
    operation: &Operation,
    response: &Answer,
) -> fmt::Result {
    match operation.command().map_or(&[][..], Command::expiries) {
        [] => {}
        [only] => return write!(f, "The key `{}` expires.", only.key.shown()),
        [first, others @ ..] => {
            return write!(f, "The key `{}` and {} more expire.", first.key.shown(), others.len());
        }
    }

    match describe_success(operation, response) {
        Some(SuccessPhrase { verb, object }) if client.is_own() => {
            let (first_letter, rest) = verb.split_at(1);
            write!(f, "{}{rest}: `{object}`.", first_letter.to_ascii_uppercase())
        }
        Some(SuccessPhrase { verb, object }) => write!(f, "{name} {verb} `{object}`."),
        None if client.is_own() => write!(f, "Result of `{operation:#}`: {response}."),
        None => write!(f, "Result of {name}'s `{operation:#}`: {response}."),
    }
}

impl FactKind {
    /// The sentence for the sending or the result of a request, or for the fate of one of its
    /// messages, with `name` for its client. Returns `None` for any other fact.
    #[inline(never)]
    pub fn with_client_name(&self, name: &str) -> Option<String> {
        let end = |end: &Endpoint| end.node().map_or_else(|| name.to_string(), |it| it.to_string());
        Some(match self {
            Self::Lost { kind, from, to, loss } => {
                fmt::from_fn(|f| write_loss(f, *kind, &end(from), &end(to), *loss)).to_string()
            }
            Self::Handled { kind, from, to, handling } => {
                fmt::from_fn(|f| write_handling(f, *kind, &end(from), &end(to), *handling))
                    .to_string()
            }
            Self::Request { client, operation, hop: hop @ Hop::Sent { .. }, .. } => {
                fmt::from_fn(|f| write_hop(f, *client, &name, operation, hop)).to_string()
            }
            Self::Answered { client, operation, answer, .. } => {
                fmt::from_fn(|f| write_response(f, *client, &name, operation, answer)).to_string()
            }
            _ => return None,
        })
    }
}

/// If a fact's sentence has a client as its subject, returns that client and the rest of the
/// sentence. This lets the app put a person's name in place of the client's during a class.
#[inline(never)]
pub fn client_sentence(fact: &FactKind) -> Option<(ClientId, String)> {
    match fact {
        FactKind::Request { client, operation, hop: Hop::Sent { to, attempt }, .. }
            if operation.key().is_some() =>
        {
            Some((*client, describe_send(operation, *to, *attempt)))
        }
        FactKind::Answered { client, operation, answer, .. } if !client.is_own() => {
            let SuccessPhrase { verb, object } = describe_success(operation, answer)?;
            Some((*client, format!("{verb} `{object}`.")))
        }
        _ => None,
    }
}

/// Describes sending a request, leaving out the subject. Only retries mention the attempt number.
fn describe_send(operation: &Operation, to: NodeId, attempt: u32) -> String {
    match attempt {
        1 => format!("sent `{operation:#}` to {to}."),
        _ => format!("sent `{operation:#}` to {to} (attempt {attempt})."),
    }
}

/// The words that describe a successful request, such as `saved` and `color = blue`.
struct SuccessPhrase {
    verb: &'static str,
    object: String,
}

/// Describes a request that wrote, deleted, or read a value. Returns `None` for any other result.
fn describe_success(operation: &Operation, response: &Answer) -> Option<SuccessPhrase> {
    let phrase = match operation {
        Operation::Write(command) if *response == Answer::Outcome(Outcome::Written) => {
            let value = Word(command.basic()?.new_value?.as_str());
            SuccessPhrase { verb: "saved", object: format!("{} = {value}", command.key().shown()) }
        }
        Operation::Write(command)
            if *response == Answer::Outcome(Outcome::Deleted) && command.has_one_key() =>
        {
            SuccessPhrase { verb: "deleted", object: command.key().shown().to_string() }
        }
        Operation::Read { key, .. } | Operation::Watch { key, .. } => {
            let Answer::Value(Some(value)) = response else { return None };
            let key = key.shown();
            SuccessPhrase { verb: "read", object: format!("{key} = {}", Word(value.as_str())) }
        }
        Operation::Write(_) | Operation::Change(_) => return None,
    };
    Some(phrase)
}
