//! Short phrases for commands and their outcomes, which the clients' cards, their messages, and the
//! log's list share.

use kvorum_raft::store::{Command, Condition, Expected, Key, Outcome, Revision, Txn, Value, Word};
use kvorum_sim::cluster::Operation;

use super::excerpt;

/// Keys and values are truncated to this length, so that the rest of a command stays visible.
const MAX_WORD_CHARS: usize = 24;

/// A transaction's other changes and conditions are only counted.
const MAX_LISTED_PARTS: usize = 3;

/// A restored store's revisions have 16 digits, of which only the last few tell them apart.
const MAX_REVISION_DIGITS: usize = 9;
const KEPT_REVISION_DIGITS: usize = 4;

/// Writes a revision for a place that has little room, as in `#7` or `#…4127`.
pub fn revision_label(revision: Revision) -> String {
    let digits = revision.to_string();
    if digits.len() <= MAX_REVISION_DIGITS {
        return format!("#{digits}");
    }
    format!("#…{}", &digits[digits.len() - KEPT_REVISION_DIGITS..])
}

/// Describes a request without its conditions, as in `report = old` or `read counter`.
pub fn operation_label(operation: &Operation) -> String {
    match operation {
        Operation::Write(command) => changes_label(command),
        Operation::Read { key, .. } => format!("read {}", key_label(key)),
        Operation::Watch { key, .. } => format!("watch {}", key_label(key)),
        Operation::Change(change) => change.to_string(),
    }
}

/// Describes a whole command, as in `report = old, if lock is #2`.
pub fn command_label(command: &Command) -> String {
    let changes = changes_label(command);
    if let Some(expected) = command.basic().and_then(|basic| basic.expected_value) {
        return format!("{changes}, if it's {}", value_label(expected));
    }

    let Some(txn) = command.txn() else { return changes };
    let is_changed = |it: &Condition| command.change_to(&it.key).is_some();
    let is_unchanged_check =
        |it: &Condition| is_changed(it) && matches!(it.expected, Expected::Revision(_));
    let conditions = match txn.conditions() {
        [] => return changes,
        _ if takes_lock(txn) => return changes,
        _ if let Some((lock, token)) = fence(txn)
            && command.change_to(lock).is_none() =>
        {
            format!("{} is {}", key_label(lock), expected_label(&Expected::Revision(token)))
        }
        [only] if txn.changes().len() == 1 && is_changed(only) => {
            format!("it's {}", expected_label(&only.expected))
        }
        all @ [_, _, ..] if all.iter().all(is_unchanged_check) => "unchanged".to_string(),
        all => list(all, " and ", |it| {
            format!("{} is {}", key_label(&it.key), expected_label(&it.expected))
        }),
    };
    format!("{changes}, if {conditions}")
}

fn changes_label(command: &Command) -> String {
    let key = key_label(command.key());
    if command.is_renewal() {
        return format!("renew {key}");
    }
    match command.expiries() {
        [] => {}
        [_] => return format!("{key} expires"),
        [_, others @ ..] => return format!("{key} and {} more expire", others.len()),
    }

    let changes: Vec<_> = command.changes().collect();
    let written = list(&changes, ", ", |(key, value)| match value {
        Some(value) => format!("{} = {}", key_label(key), value_label(value)),
        None => format!("delete {}", key_label(key)),
    });
    match (changes.len(), command.ttls().next().map(|ttl| ttl.duration())) {
        (0, _) => "no changes".to_string(),
        (1, Some(ttl)) if command.txn().is_some_and(takes_lock) => format!("take {key} for {ttl}"),
        (1, Some(ttl)) => format!("{written} for {ttl}"),
        _ => written,
    }
}

/// Whether a write creates one key with a lifetime, provided that the key is missing.
pub(crate) fn takes_lock(txn: &Txn) -> bool {
    let ([condition], [change]) = (txn.conditions(), txn.changes()) else { return false };
    condition.key == change.key
        && condition.expected == Expected::Revision(Revision::MISSING)
        && change.ttl.is_some()
}

/// The key and the revision that a write requires, if that's all it requires. The example clients
/// also check their lock's value, which the revision already implies.
pub(crate) fn fence(txn: &Txn) -> Option<(&Key, Revision)> {
    let (first, others) = txn.conditions().split_first()?;
    let Expected::Revision(token) = first.expected else { return None };

    let is_implied = |it: &Condition| {
        it.key == first.key
            && token != Revision::MISSING
            && matches!(it.expected, Expected::Value(_))
    };
    others.iter().all(is_implied).then_some((&first.key, token))
}

/// Why a command changed nothing, in the words that go beside its condition.
pub(crate) struct Failure {
    /// The key whose condition failed, unless `found` needs no subject.
    key: Option<String>,
    /// For example, `#9`, `missing`, or `held by Ada`.
    found: String,
}

impl Failure {
    /// Returns `None` if the command took effect.
    pub(crate) fn of(command: &Command, outcome: &Outcome) -> Option<Self> {
        let about = |key, found| Self { key: Some(key_label(key)), found };
        let plain = |found: String| Self { key: None, found };
        let found_value = |value: &Option<Value>| match value {
            Some(value) => value_label(value),
            None => "missing".to_string(),
        };

        Some(match outcome {
            Outcome::Written | Outcome::Deleted => return None,
            Outcome::NotFound if !command.expiries().is_empty() => plain("too late".to_string()),
            Outcome::NotFound => about(command.key(), found_value(&None)),
            Outcome::Mismatch(value) => about(command.key(), found_value(value)),
            Outcome::Unmet(unmet) => match (&unmet.value, &unmet.condition.expected) {
                (Some(holder), _) if command.txn().is_some_and(takes_lock) => {
                    plain(format!("held by {}", value_label(holder)))
                }
                (Some(_), Expected::Revision(_)) => {
                    about(&unmet.condition.key, revision_label(unmet.revision))
                }
                (value, _) => about(&unmet.condition.key, found_value(value)),
            },
            Outcome::Forgotten | Outcome::Expired(_) => plain("session expired".to_string()),
        })
    }

    /// For example, `lock is #9`.
    pub(crate) fn label(self) -> String {
        match self.key {
            Some(key) => format!("{key} is {}", self.found),
            None => self.found,
        }
    }

    /// Like [`Self::label`], but shorter where the whole `command` is shown too: `it's #9`.
    pub(crate) fn label_beside(self, command: &Command) -> String {
        let has_one_condition = command.txn().is_none_or(|txn| txn.conditions().len() <= 1);
        if self.key.is_some() && has_one_condition {
            return format!("it's {}", self.found);
        }
        self.label()
    }
}

fn expected_label(expected: &Expected) -> String {
    match expected {
        Expected::Revision(Revision::MISSING) => "missing".to_string(),
        Expected::Revision(revision) => revision_label(*revision),
        Expected::Value(value) => value_label(value),
    }
}

pub(crate) fn key_label(key: &Key) -> String {
    excerpt(&key.shown(), MAX_WORD_CHARS)
}

pub(crate) fn value_label(value: &Value) -> String {
    excerpt(&Word(value.as_str()), MAX_WORD_CHARS)
}

fn list<T>(parts: &[T], separator: &str, describe: impl Fn(&T) -> String) -> String {
    let mut labels: Vec<String> = parts.iter().take(MAX_LISTED_PARTS).map(describe).collect();
    if parts.len() > MAX_LISTED_PARTS {
        labels.push(format!("{} more", parts.len() - MAX_LISTED_PARTS));
    }
    labels.join(separator)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_revision_keeps_the_digits_that_change() {
        assert_eq!(revision_label(Revision(123_456_789)), "#123456789");
        assert_eq!(revision_label(Revision(1_790_000_000_000_042)), "#…0042");
    }
}
