//! Writes the status notes on the cards, such as "slow disk". A note appears only if it describes
//! something unusual or something that the caption mentions.

use kvorum_determinism::time::Time;
use kvorum_playground::view::{NodeView, RoleView, Safety, Status, Subject};
use kvorum_raft::{Config, NodeId};
use kvorum_sim::cluster::{Disk, Rate};

use super::is_built_in;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CardNote {
    pub text: String,
    /// Whether it names a fault or a danger.
    pub is_warning: bool,
}

/// The notes that the caption or the state of the whole cluster calls for. A card shows them even
/// if nothing is unusual about its own node.
#[derive(Clone, Copy)]
struct SharedTopics {
    /// Whether each node lists the voters that it knows of.
    members: bool,
    /// Whether a node with a lease shows the time that's left.
    active_lease: bool,
    /// Whether a leader without a lease says so.
    missing_lease: bool,
}

/// Returns each node's notes, with the most important one first.
#[inline(never)]
pub fn card_notes(nodes: &[&NodeView], now: Time, subject: &Subject) -> Vec<Vec<CardNote>> {
    let lease_holders = nodes.iter().filter(|node| is_leader(node) && node.lease_end > Some(now));
    let leases_overlap = lease_holders.count() > 1;
    let is_changing = is_membership_changing(nodes);

    let topics = SharedTopics {
        members: subject.members || is_changing,
        active_lease: subject.lease || (leases_overlap && !is_changing),
        missing_lease: subject.lease,
    };
    nodes.iter().map(|node| node_notes(node, now, topics)).collect()
}

/// The leader's `nextIndex` and `matchIndex` for `node`, if that's one of its followers. A card
/// shows them only in the absence of the log table, which has columns for them.
#[inline(never)]
pub fn progress_note(leader: &NodeView, node: NodeId) -> Option<CardNote> {
    let follower = leader.followers.iter().find(|follower| follower.id == node)?;
    let text = format!("next {}, match {}", follower.next_index, follower.match_index);
    Some(CardNote { text, is_warning: false })
}

/// Returns one node's notes, with the most important one first.
fn node_notes(node: &NodeView, now: Time, topics: SharedTopics) -> Vec<CardNote> {
    let note = |text: String| CardNote { text, is_warning: false };
    let warning = |text: String| CardNote { text, is_warning: true };
    let has_slow_disk = node.fsync > Disk::FSYNC;
    let has_clock_drift = node.clock_rate != Rate::TRUE.millionths();

    let mut notes = Vec::new();
    if has_slow_disk && let Some(text) = describe_unsynced_state(node) {
        notes.push(warning(text));
    }

    if topics.members
        && let Some(config) = known_config(node)
    {
        notes.push(note(describe_members(config)));
    }

    match node.lease_end.filter(|end| *end > now) {
        Some(end) if topics.active_lease || has_clock_drift => {
            let millis_left = end.since(now).as_micros().div_ceil(1_000);
            notes.push(note(format!("lease {millis_left} ms")));
        }
        None if topics.missing_lease && is_leader(node) => notes.push(note("no lease".to_string())),
        _ => {}
    }

    if has_slow_disk {
        notes.push(warning("slow disk".to_string()));
    }
    if has_clock_drift {
        let speed = if node.clock_rate < Rate::TRUE.millionths() { "slow" } else { "fast" };
        notes.push(warning(format!("{speed} clock")));
    }
    notes
}

/// Whether a node considers itself the leader, even if it has been replaced.
fn is_leader(node: &NodeView) -> bool {
    matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader))
}

/// Whether any node is in joint consensus, or the nodes disagree about who the voters are.
fn is_membership_changing(nodes: &[&NodeView]) -> bool {
    let mut configs = nodes.iter().filter_map(|node| known_config(node));
    let Some(first) = configs.next() else { return false };
    first.is_joint() || configs.any(|other| other.is_joint() || other.voters() != first.voters())
}

/// A node's configuration, provided that it runs the built-in Raft and knows of any voters.
fn known_config(node: &NodeView) -> Option<&Config> {
    if !is_built_in(node) {
        return None;
    }
    node.config.as_ref().filter(|config| !config.voters().is_empty())
}

/// Says what a node would lose if it crashed now, as in "vote only in memory".
fn describe_unsynced_state(node: &NodeView) -> Option<String> {
    if node.status == Status::Down {
        return None;
    }

    let has_unsynced_vote = !node.settled && node.voted_for.is_some();
    let unsynced_entries = node.log.iter().filter(|entry| entry.safety == Safety::InMemory).count();
    let what = match unsynced_entries {
        _ if has_unsynced_vote => "vote",
        0 => return None,
        1 => "entry",
        _ => "entries",
    };
    Some(format!("{what} only in memory"))
}

/// Lists the voters, as in `members n1 n2 n4`. In joint consensus, the old voters come first, as in
/// `n1 n2 n3 + n1 n4 n5`, which leaves a card no room for the word.
fn describe_members(config: &Config) -> String {
    let mut text = String::new();
    if config.is_joint() {
        append_node_ids(&mut text, config.outgoing());
        text += " +";
    } else {
        text += "members";
    }
    append_node_ids(&mut text, config.voters());
    text.trim_start().to_string()
}

/// Appends each ID after a space. Four or more consecutive IDs become a range, such as `n1–n5`.
fn append_node_ids(text: &mut String, ids: &[NodeId]) {
    for consecutive in ids.chunk_by(|a, b| a.0 + 1 == b.0) {
        match consecutive {
            [first, _, _, .., last] => *text += &format!(" {first}–{last}"),
            _ => consecutive.iter().for_each(|id| *text += &format!(" {id}")),
        }
    }
}
