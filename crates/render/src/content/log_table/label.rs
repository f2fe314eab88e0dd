//! The short labels of log entries, such as `city=Oslo`, `no-op`, and `+n6`.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::view::{EntryText, EntryView, NodeView};
use kvorum_raft::store::ShownKey;
use kvorum_raft::{Config, NodeId, Payload};

use crate::content::general_labels::general_label;
use crate::content::has_unknown_outcome;
use crate::content::write::{Write, command_in};
use crate::format::columns::{self, has_right_to_left, truncate_to_columns, with_ellipsis};

/// As a percentage of the font size.
const MAX_LABEL_WIDTH: usize = 1_100;

/// Keys and expected values are shortened separately, to leave room for the new value.
const MAX_OPERAND_CHARS: usize = 10;

/// The label of an entry in `node`'s log. `initial_size` is the number of nodes that the cluster
/// started with, if that's known.
pub fn entry_label(node: &NodeView, entry: &EntryView, initial_size: Option<u32>) -> String {
    // The other two functions aren't in the first download, which only ever shows no-ops.
    match &entry.what {
        EntryText::Payload(Payload::Noop) => "no-op".to_string(),
        EntryText::Payload(Payload::Config(config)) => {
            membership_label(node, entry.index, config, initial_size)
        }
        other => with_doubt(write_label(other), node, entry),
    }
}

/// A label for a column that's too narrow for [`entry_label`]. A write loses its key, because its
/// values are what tell it from its neighbors: `cas lock free→Ada` becomes `free→Ada`.
#[inline(never)]
pub(super) fn write_label_without_key(entry: &EntryText) -> Option<String> {
    let Write { value, expected, .. } = Write::in_entry(entry)?.shortened();
    match (expected, value?) {
        (Some(expected), value) => Some(truncated(format!("{}→{value}", operand(&expected)))),
        (None, value) if value.is_empty() => None,
        (None, value) => Some(truncated(value)),
    }
}

/// Adds a question mark to the label of an entry whose condition may have failed.
pub(super) fn with_doubt(label: String, node: &NodeView, entry: &EntryView) -> String {
    if has_unknown_outcome(node, entry) { label + " ?" } else { label }
}

pub(super) fn is_no_op(entry: &EntryText) -> bool {
    matches!(entry, EntryText::Payload(Payload::Noop))
}

/// Estimates a text's width as a percentage of the font size, erring on the wide side. Measuring it
/// in the browser would force a layout for every new entry.
pub(super) fn text_width(text: &str) -> usize {
    text.chars().map(char_width).sum()
}

fn char_width(letter: char) -> usize {
    match letter {
        'f' | 'i' | 'j' | 'l' | 'r' | 't' | 'I' | ' ' | '-' | '.' | ',' | ':' => 34,
        'm' | 'w' | 'M' | 'W' | '→' | '…' => 95,
        'A'..='Z' | '=' | '+' | '−' => 73,
        '0'..='9' => 63,
        _ => 58 * columns::width(letter),
    }
}

#[inline(never)]
fn write_label(entry: &EntryText) -> String {
    let Some(Write { key, value, expected, .. }) = Write::in_entry(entry).map(Write::shortened)
    else {
        let general = command_in(entry).and_then(|command| general_label(&command));
        return truncated(general.unwrap_or_else(|| entry.to_string()));
    };
    let key = ShownKey(&key).to_string();
    let Some(value) = value else { return truncated(format!("delete {key}")) };

    let key = operand(&key);
    truncated(match expected {
        Some(expected) => format!("cas {key} {}→{value}", operand(&expected)),
        None => format!("{key}={value}"),
    })
}

/// Shortens a key or an expected value for use in a label.
fn operand(text: &str) -> String {
    const LEFT_TO_RIGHT_MARK: char = '\u{200e}';

    // Without the mark, two Arabic words would swap places, and the arrow would point backward.
    let mut operand = truncate_to_columns(text, MAX_OPERAND_CHARS);
    if has_right_to_left(&operand) {
        operand.push(LEFT_TO_RIGHT_MARK);
    }
    operand
}

/// Shortens a label that's too wide for its cell. If this were left to CSS, it would cut off the
/// label's right end, which is where an Arabic or Hebrew value begins.
fn truncated(label: String) -> String {
    if text_width(&label) <= MAX_LABEL_WIDTH {
        return label;
    }

    let mut width = char_width('…');
    let fits = |letter: &char| {
        width += char_width(*letter);
        width <= MAX_LABEL_WIDTH
    };
    with_ellipsis(label.chars().take_while(fits).collect())
}

/// Says what a membership entry changes or, if that's unknown or too long, what it results in.
#[inline(never)]
fn membership_label(
    node: &NodeView,
    index: u64,
    config: &Config,
    initial_size: Option<u32>,
) -> String {
    if config.is_joint() {
        return "old+new".to_string();
    }

    if let Some(previous) = config_before(node, index, initial_size) {
        if previous.is_joint() {
            return "new only".to_string();
        }
        let changes = describe_changes(&previous, config);
        if matches!(changes.len(), 1 | 2) {
            return changes.join(" ");
        }
    }

    match config.learners() {
        [] => counted(config.voters().len() as u64, "voter", "voters"),
        learners => counted(learners.len() as u64, "learner", "learners"),
    }
}

/// The configuration that was in effect before the entry at `index`, or `None` if that's unknown.
fn config_before(node: &NodeView, index: u64, initial_size: Option<u32>) -> Option<Config> {
    for entry in node.log.iter().rev().filter(|entry| entry.index < index) {
        if let EntryText::Payload(Payload::Config(config)) = &entry.what {
            return Some(config.clone());
        }
    }

    // The entries that are missing from the view may have changed the membership.
    if node.log.first()?.index > 1 {
        return None;
    }
    Some(Config::new((1..=initial_size?).map(NodeId)))
}

/// Describes each node that was added, promoted, demoted, or removed, as in `+n6` or `n4 votes`.
fn describe_changes(old: &Config, new: &Config) -> Vec<String> {
    let mut changes = Vec::new();
    for id in new.members() {
        if !old.contains(id) {
            changes.push(format!("+{id}"));
        } else if old.is_learner(id) && new.is_voter(id) {
            changes.push(format!("{id} votes"));
        } else if old.is_voter(id) && new.is_learner(id) {
            changes.push(format!("{id} learns"));
        }
    }

    for id in old.members().filter(|id| !new.contains(*id)) {
        changes.push(format!("−{id}"));
    }
    changes
}
