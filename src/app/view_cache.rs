//! A copy of the playground's latest views, which the components use for rendering.
//!
//! Despite its name, a [`ViewCache`] has nothing to do with Raft's snapshots.

use std::rc::Rc;

use kvorum_playground::ViewSource;
use kvorum_playground::director::{Beat, Director, Tally};
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{FailedCheck, NodeView, RequestFacts, View};
use kvorum_raft::NodeId;
use kvorum_sim::check::Property;

use crate::cluster::split_view::OtherBranch;

#[derive(Default)]
pub(crate) struct ViewCache {
    /// The view without its nodes, which are moved to `nodes`.
    pub(crate) view: View,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// The latest manual requests, the newest first.
    pub(crate) requests: Vec<RequestFacts>,
    /// The second stage of the split view.
    pub(crate) other: Option<OtherBranch>,
    /// The sentence below the stage.
    pub(crate) beat: Option<Beat>,
    pub(crate) tallies: Vec<Tally>,
    /// The property that was violated most recently.
    pub(crate) violated: Option<Property>,
    /// `None` for a real cluster, and before the first request.
    pub(crate) keys: Option<CardKeys>,
    /// The rejections that the picture explains. A real cluster has none.
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// Whether anything in the world is broken or slow.
    pub(crate) is_broken: bool,
    /// Incremented whenever append-only content, such as the event log, should be rendered again.
    pub(crate) feed: u64,
}

impl ViewCache {
    /// Reads the playground again. `other` describes the second stage, if that is visible.
    pub(crate) fn take(
        &mut self,
        playground: &dyn ViewSource,
        other: Option<(View, Vec<RequestFacts>)>,
    ) {
        let mut view = playground.view();
        self.nodes = reuse_unchanged(&self.nodes, std::mem::take(&mut view.nodes));
        if view.summary.violation != self.view.summary.violation {
            self.violated = latest_violation(playground);
        }
        self.view = view;
        self.requests = playground.request_facts();
        let known = self.other.take().map_or(Vec::new(), |other| other.nodes);
        self.other = other.map(|(mut view, requests)| {
            let nodes = reuse_unchanged(&known, std::mem::take(&mut view.nodes));
            OtherBranch { view, nodes, requests }
        });
        self.is_broken = playground.is_broken();
        self.beat = playground.director().and_then(Director::beat).cloned();
        self.tallies = playground.tallies();
    }

    pub(crate) fn has(&self, node: NodeId) -> bool {
        self.nodes.iter().any(|known| known.id == node)
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.view.summary.leader
    }

    pub(crate) fn node_ids(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|node| node.id).collect()
    }
}

#[inline(never)]
fn latest_violation(playground: &dyn ViewSource) -> Option<Property> {
    let violated = playground.verdicts().into_iter().filter(|verdict| verdict.broken.is_some());
    let latest = violated.max_by_key(|verdict| verdict.broken.as_ref().map(|(at, _)| *at))?;
    Property::named(latest.property)
}

/// Reuses the `Rc` of each unchanged node, so that its card's properties compare by pointer.
fn reuse_unchanged(known: &[Rc<NodeView>], nodes: Vec<NodeView>) -> Vec<Rc<NodeView>> {
    let keep = |node: NodeView| {
        let same = known.iter().find(|known| known.id == node.id && known.as_ref() == &node);
        same.map_or_else(|| Rc::new(node), Rc::clone)
    };
    nodes.into_iter().map(keep).collect()
}
