//! Short labels for the commands that are more than a plain `set`, `delete`, or `cas`.

use kvorum_playground::view::labels::revision_label;
use kvorum_raft::store::{Command, Expected, KeyChange, Revision, Txn};

use crate::format::columns::truncate_to_columns;

/// Keys and values are shortened separately, to leave room for what follows them.
const MAX_OPERAND_CHARS: usize = 8;

/// The labels are cut off long before a transaction's later changes.
const MAX_LISTED_CHANGES: usize = 4;

/// A label such as `lock=c1 if new`, `txn a=50 b=50`, `renew lock`, or `lock expires`. Returns
/// `None` for a plain command. The caller shortens it to the room that it has.
pub(super) fn general_label(command: &Command) -> Option<String> {
    if command.basic().is_some() {
        return None;
    }

    let key = operand(&command.key().shown().to_string());
    Some(match (command.txn(), command.expiries()) {
        (Some(txn), _) => txn_label(txn),
        (None, []) => format!("renew {key}"),
        (None, [_]) => format!("{key} expires"),
        (None, expiries) => format!("{} keys expire", expiries.len()),
    })
}

fn txn_label(txn: &Txn) -> String {
    let mut words = Vec::new();
    if !txn.is_single() {
        words.push("txn".to_string());
    }
    words.extend(txn.changes().iter().take(MAX_LISTED_CHANGES).map(change_label));

    if txn.is_single() {
        words.extend(txn.conditions().iter().map(|condition| match &condition.expected {
            Expected::Revision(Revision::MISSING) => "if new".to_string(),
            Expected::Revision(revision) => format!("if {}", revision_label(*revision)),
            Expected::Value(value) => format!("if {}", operand(value.as_str())),
        }));
        let ttls = txn.changes().iter().filter_map(|change| change.ttl);
        words.extend(ttls.map(|ttl| format!("for {}", ttl.duration())));
    }
    words.join(" ")
}

fn change_label(change: &KeyChange) -> String {
    let key = operand(&change.key.shown().to_string());
    match &change.value {
        Some(value) => format!("{key}={}", operand(value.as_str())),
        None => format!("delete {key}"),
    }
}

fn operand(text: &str) -> String {
    truncate_to_columns(text, MAX_OPERAND_CHARS)
}
