//! The parts of a node's state that its card shows only while they matter: while they are unusual,
//! or while the sentence speaks of them.

use kvorum_determinism::time::Time;
use kvorum_playground::view::{NodeView, RoleView, Safety, Status, Subject};
use kvorum_raft::{Config, NodeId};
use kvorum_sim::cluster::{Disk, Rate};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CardNote {
    pub text: String,
    /// Whether it names a fault or a danger.
    pub is_warning: bool,
}

/// The notes of each node, the most important first.
#[inline(never)]
pub fn card_notes(nodes: &[&NodeView], now: Time, subject: &Subject) -> Vec<Vec<CardNote>> {
    let leads = |node: &NodeView| matches!(node.role, Some(RoleView::Leader | RoleView::OldLeader));
    let leaders = || nodes.iter().filter(|node| leads(node));
    let leases_overlap = leaders().filter(|leader| leader.lease_end > Some(now)).count() > 1;
    let mut configs = nodes.iter().filter_map(|node| config(node));
    let first = configs.next();
    let differ = first.is_some_and(|first| {
        first.is_joint()
            || configs.any(|other| other.is_joint() || other.voters() != first.voters())
    });
    let notes = |node: &&NodeView| {
        let mut notes = Vec::new();
        let mut add = |text: String, is_warning| notes.push(CardNote { text, is_warning });
        let (rate, is_slow) = (node.clock_rate, node.fsync > Disk::FSYNC);
        let drifts = rate != Rate::TRUE.millionths();
        if is_slow && let Some(text) = only_in_memory(node) {
            add(text, true);
        }
        if let Some(config) = config(node).filter(|_| differ || subject.members) {
            add(members(config), false);
        }
        match node.lease_end.filter(|end| *end > now) {
            Some(end) if subject.lease || drifts || leases_overlap && !differ => {
                add(format!("lease {} ms", end.since(now).as_micros().div_ceil(1_000)), false);
            }
            None if subject.lease && leads(node) => add("no lease".to_string(), false),
            _ => {}
        }
        if is_slow {
            add("slow disk".to_string(), true);
        }
        if drifts {
            add(
                format!("{} clock", if rate < Rate::TRUE.millionths() { "slow" } else { "fast" }),
                true,
            );
        }
        notes
    };
    nodes.iter().map(notes).collect()
}

/// The configuration of a node that runs Kvorum's own Raft, and knows one.
fn config(node: &NodeView) -> Option<&Config> {
    let is_own = node.program.is_none() && node.process.is_none();
    node.config.as_ref().filter(|config| is_own && !config.voters().is_empty())
}

fn only_in_memory(node: &NodeView) -> Option<String> {
    let unsaved = node.log.iter().filter(|entry| entry.safety == Safety::InMemory).count();
    let what = match unsaved {
        _ if node.status == Status::Down => return None,
        _ if !node.settled && node.voted_for.is_some() => "vote",
        0 => return None,
        1 => "entry",
        _ => "entries",
    };
    Some(format!("{what} only in memory"))
}

/// `members n1 n2 n4`, `members n1–n5`, and `members n1 n2 n3 + n1 n4 n5` in joint consensus.
fn members(config: &Config) -> String {
    let mut text = "members".to_string();
    for (half, before) in [(config.outgoing(), ""), (config.voters(), " +")] {
        text += if config.is_joint() { before } else { "" };
        for run in half.chunk_by(|a: &NodeId, b| a.0 + 1 == b.0) {
            match run {
                [first, _, _, .., last] => text += &format!(" {first}–{last}"),
                _ => run.iter().for_each(|node| text += &format!(" {node}")),
            }
        }
    }
    text
}
