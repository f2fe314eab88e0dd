//! Captions for the results of conditional writes, transactions, renewals, expiries, and watches.

use kvorum_raft::store::{Command, Expected, KeyChange, Outcome, Revision, Txn, Unmet, Word};
use kvorum_sim::cluster::{Answer, Operation};

use crate::director::beat::{Beat, BeatKind};
use crate::director::captions::requests::pair_label;
use crate::view::code;

/// Returns the kind of caption and the text that follows the client's name, or `None` if the result
/// reads like that of a plain request.
pub(super) fn describe_result(
    operation: &Operation,
    answer: &Answer,
) -> Option<(BeatKind, String)> {
    match operation {
        Operation::Write(_) if let Answer::Outcome(Outcome::Unmet(unmet)) = answer => {
            Some((BeatKind::Event, format!("changed nothing, because {}.", describe_unmet(unmet))))
        }
        Operation::Write(command) if *answer == Answer::Outcome(Outcome::Written) => {
            Some((BeatKind::Saved, describe_success(command)?))
        }
        // The response is the same whether the key has changed or the wait is over.
        Operation::Watch { key, .. } if let Answer::Value(value) = answer => {
            let state = match value {
                Some(value) => pair_label(key, value),
                None => format!("that {} doesn't exist", code(&key.shown())),
            };
            Some((BeatKind::Event, format!("finished watching and saw {state}.")))
        }
        Operation::Write(_)
        | Operation::Watch { .. }
        | Operation::Read { .. }
        | Operation::Change(_) => None,
    }
}

/// Says what a failed condition found, as in `` `lock` had revision 7, not 2 ``.
fn describe_unmet(Unmet { condition, value, revision }: &Unmet) -> String {
    let key = code(&condition.key.shown());
    let Some(value) = value else { return format!("{key} didn't exist") };

    match &condition.expected {
        Expected::Revision(Revision::MISSING) => {
            format!("{key} already existed, with revision {revision}")
        }
        Expected::Revision(expected) => format!("{key} had revision {revision}, not {expected}"),
        Expected::Value(expected) => {
            let [found, expected] = [value, expected].map(|it| code(&Word(it.as_str())));
            format!("{key} was {found}, not {expected}")
        }
    }
}

/// Describes a general write or a renewal that has succeeded. Returns `None` for a plain write.
fn describe_success(command: &Command) -> Option<String> {
    if command.basic().is_some() {
        return None;
    }
    let Some(txn) = command.txn() else {
        let key = code(&command.key().shown());
        return Some(format!(
            "renewed {key}. It keeps its revision, and any lifetime starts over."
        ));
    };

    Some(match txn.changes() {
        [KeyChange { key, value: Some(value), ttl }] if txn.is_single() => {
            let write = pair_label(key, value);
            match ttl.map(|ttl| ttl.duration()) {
                Some(span) => {
                    format!("wrote {write}. It expires after {span} unless it's renewed.")
                }
                None => format!("wrote {write}, because the condition held."),
            }
        }
        _ => describe_txn(txn),
    })
}

fn describe_txn(txn: &Txn) -> String {
    match txn.changes().len() {
        0 => "ran a transaction without changes. All of its conditions held.".to_string(),
        1 => "committed a transaction with one change.".to_string(),
        count => format!("committed a transaction. Its {count} changes happened together."),
    }
}

/// The caption for an expiry that has just removed its keys.
#[inline(never)]
pub(crate) fn caption_for_expiry(operation: &Operation) -> Option<Beat> {
    let (keys, pronoun) = match operation.command()?.expiries() {
        [] => return None,
        [only] => (code(&only.key.shown()), "it"),
        [first, others @ ..] => {
            (format!("{} and {} more", code(&first.key.shown()), others.len()), "them")
        }
    };
    let text = format!(
        "{keys} expired. That's a log entry, so every node removes {pronoun} at one index."
    );
    Some(Beat::new(BeatKind::Event, None, text))
}
