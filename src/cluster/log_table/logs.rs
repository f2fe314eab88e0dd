//! The data that the log table shows, and how often it may change.
//!
//! Under a workload, entries can change in every render. That's too fast to read, and laying out
//! the cells costs more than anything else in a frame, so the table then changes only a few times
//! a second.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_playground::view::{FailedCheck, NodeView, Subject};
use kvorum_raft::NodeId;
use kvorum_render::content::log_marks::{MarkSources, current_leader, reference_node};
use yew::{UseForceUpdateHandle, use_force_update, use_mut_ref};

use crate::browser::clock;

/// While the cluster is busy, new entries update the table at most this often.
const MIN_INTERVAL_MS: f64 = 300.0;

/// If nothing else causes a render within this time, the table catches up on its own.
const CATCH_UP_MS: u32 = 600;

/// Everything about the cluster that the log table shows.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Logs {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// The sides of a partition, or an empty list if there's no partition.
    pub(crate) sides: Vec<Vec<NodeId>>,
    /// The AppendEntries requests that followers have rejected and not yet recovered from.
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// The number of nodes that the cluster started with, for labeling the first membership change.
    pub(crate) initial_size: Option<u32>,
}

impl Logs {
    /// Gathers what decides which entries are highlighted: the log to compare with, the caption's
    /// subject, and the failed consistency checks.
    pub(super) fn mark_sources<'a>(&'a self, subject: &'a Subject) -> MarkSources<'a> {
        let leader = current_leader(self.nodes.iter().map(Rc::as_ref));
        let reference = reference_node(leader, self.nodes.iter().map(Rc::as_ref));
        MarkSources { leader, reference, subject, failed_checks: &self.failed_checks }
    }

    /// Whether both have the same nodes, with the same statuses, roles, and partition. The table
    /// can't lag behind on any of these, or it would contradict the cards.
    fn has_same_node_states(&self, other: &Self) -> bool {
        let state = |node: &Rc<NodeView>| (node.id, node.status, node.role);
        self.nodes.iter().map(state).eq(other.nodes.iter().map(state)) && self.sides == other.sides
    }
}

/// The logs that the table is currently showing.
struct ShownLogs {
    logs: Logs,
    updated_at_ms: f64,
    /// Dropping the timer cancels it.
    _catch_up_timer: Timeout,
}

/// Returns the logs to show in this render. While `is_busy` is set, they may lag behind `latest`.
#[yew::hook]
pub(crate) fn use_throttled(latest: Logs, is_busy: bool) -> Logs {
    let shown = use_mut_ref(|| None);
    let rerender = use_force_update();
    if is_busy {
        return throttle(&shown, latest, rerender);
    }

    // Forget the old logs and cancel the catch-up timer.
    shown.take();
    latest
}

/// Keeps returning the shown logs until they're [`MIN_INTERVAL_MS`] old or a node's state changes,
/// and then replaces them with `latest`.
#[inline(never)]
fn throttle(
    shown: &RefCell<Option<ShownLogs>>,
    latest: Logs,
    rerender: UseForceUpdateHandle,
) -> Logs {
    let now_ms = clock::now_ms();
    if let Some(ShownLogs { logs, updated_at_ms, .. }) = &*shown.borrow()
        && now_ms - updated_at_ms < MIN_INTERVAL_MS
        && logs.has_same_node_states(&latest)
    {
        return logs.clone();
    }

    // If the renders stop, this timer shows whatever changes were skipped in the meantime.
    let catch_up_timer = Timeout::new(CATCH_UP_MS, move || rerender.force_update());
    shown.replace(Some(ShownLogs {
        logs: latest.clone(),
        updated_at_ms: now_ms,
        _catch_up_timer: catch_up_timer,
    }));
    latest
}
