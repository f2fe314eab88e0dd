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
use kvorum_render::data::log_marks::{MarkSources, current_leader};
use yew::{UseForceUpdateHandle, use_force_update, use_mut_ref};

use crate::browser::page;

const MIN_INTERVAL_MS: f64 = 300.0;

/// If nothing else causes a render within this time, the table catches up on its own.
const CATCH_UP_MS: u32 = 600;

#[derive(Clone, Default, PartialEq)]
pub(crate) struct Logs {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// The sides of a partition, or nothing if the network is whole.
    pub(crate) sides: Vec<Vec<NodeId>>,
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// The number of nodes that the cluster started with, for labeling the first membership change.
    pub(crate) initial_size: Option<u32>,
}

impl Logs {
    pub(super) fn mark_sources<'a>(&'a self, subject: &'a Subject) -> MarkSources<'a> {
        let leader = current_leader(self.nodes.iter().map(Rc::as_ref));
        MarkSources { leader, subject, failed_checks: &self.failed_checks }
    }

    /// Whether nothing but the entries has changed. Roles and faults must agree with the cards.
    fn has_same_state(&self, other: &Self) -> bool {
        let state = |node: &Rc<NodeView>| (node.id, node.status, node.role);
        self.nodes.iter().map(state).eq(other.nodes.iter().map(state)) && self.sides == other.sides
    }
}

struct Shown {
    logs: Logs,
    since_ms: f64,
    _catch_up: Timeout,
}

/// The logs to render now. Unless `is_busy`, they're the latest ones.
#[yew::hook]
pub(crate) fn use_throttled(latest: Logs, is_busy: bool) -> Logs {
    let (shown, render) = (use_mut_ref(|| None), use_force_update());
    if is_busy {
        return throttle(&shown, latest, render);
    }
    shown.take();
    latest
}

#[inline(never)]
fn throttle(shown: &RefCell<Option<Shown>>, latest: Logs, render: UseForceUpdateHandle) -> Logs {
    let now_ms = page::now();
    if let Some(Shown { logs, since_ms, .. }) = &*shown.borrow()
        && now_ms - since_ms < MIN_INTERVAL_MS
        && logs.has_same_state(&latest)
    {
        return logs.clone();
    }
    let catch_up = Timeout::new(CATCH_UP_MS, move || render.force_update());
    shown.replace(Some(Shown { logs: latest.clone(), since_ms: now_ms, _catch_up: catch_up }));
    latest
}
