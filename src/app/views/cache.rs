//! A copy of the playground's latest views, which the components use for rendering.

use std::rc::Rc;

use kvorum_playground::ViewSource;
use kvorum_playground::director::{Beat, Director, Tally};
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{FailedCheck, NodeView, RequestFacts, View};
use kvorum_raft::NodeId;
use kvorum_sim::check::Property;

use crate::cluster::split_view::OtherBranch;
use crate::features::class::own_request::requests_for_participant;
use crate::model::AppState;
use crate::model::layout::main_view::ViewMode;

#[derive(Default)]
pub(crate) struct ViewCache {
    /// The view without its nodes, which are moved to `nodes`.
    pub(crate) view: View,
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// The latest manual requests, newest first.
    pub(crate) requests: Vec<RequestFacts>,
    /// The second cluster in the split view, if that view is open.
    pub(crate) other_branch: Option<OtherBranch>,
    /// The caption below the cluster view.
    pub(crate) beat: Option<Beat>,
    pub(crate) tallies: Vec<Tally>,
    /// The property that was violated most recently.
    pub(crate) violated_property: Option<Property>,
    /// The keys to show on the cards. It's `None` for a real cluster, and before the first request.
    pub(crate) card_keys: Option<CardKeys>,
    /// The rejections that the log table explains. A real cluster has none.
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// Whether the environment has any faults or slowdowns.
    pub(crate) has_faults: bool,
    /// Incremented whenever append-only content, such as the event log, should be rendered again.
    pub(crate) feed: u64,
}

impl ViewCache {
    /// Replaces the cached views with the latest ones.
    pub(crate) fn update(&mut self, state: &AppState) {
        self.update_other_branch(state);
        let shown_requests = std::mem::take(&mut self.requests);
        self.update_cluster(state.shown());
        if let Some(own_client) = state.own_client() {
            self.requests = requests_for_participant(state.shown(), shown_requests, own_client);
        }

        // These are only available for a simulated cluster.
        if state.observation().is_none() {
            self.card_keys = state.playground.card_keys();
            self.failed_checks = state.playground.failed_checks();
        } else {
            self.card_keys = None;
            self.failed_checks = Vec::new();
        }

        // Keep showing a caption for as long as its *Why?* explanation is open.
        if let Some(caption) = state.appearance.explained_caption() {
            self.beat = Some(caption.clone());
        }
    }

    /// Caches the latest views of the main cluster.
    fn update_cluster(&mut self, cluster: &dyn ViewSource) {
        let mut view = cluster.view();
        self.nodes = reuse_unchanged(&self.nodes, std::mem::take(&mut view.nodes));
        // `latest_violation` isn't in the first download, so call it only if a check changed.
        if view.summary.violation != self.view.summary.violation {
            self.violated_property = latest_violation(cluster);
        }
        self.view = view;

        self.requests = cluster.request_facts();
        self.has_faults = cluster.is_broken();
        self.beat = cluster.director().and_then(Director::beat).cloned();
        self.tallies = cluster.tallies();
    }

    /// Caches the second cluster of the split view, or clears it if that view isn't showing one.
    fn update_other_branch(&mut self, state: &AppState) {
        let old_nodes = self.other_branch.take().map_or(Vec::new(), |branch| branch.nodes);

        if state.main_view.view_mode == ViewMode::SplitView
            && let Some(mut view) = state.other_view()
        {
            let nodes = reuse_unchanged(&old_nodes, std::mem::take(&mut view.nodes));
            self.other_branch = Some(OtherBranch { view, nodes, requests: state.other_requests() });
        }
    }

    pub(crate) fn has_node(&self, id: NodeId) -> bool {
        self.nodes.iter().any(|node| node.id == id)
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.view.summary.leader
    }

    pub(crate) fn node_ids(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|node| node.id).collect()
    }
}

/// The property that was violated most recently, if any.
#[inline(never)]
fn latest_violation(cluster: &dyn ViewSource) -> Option<Property> {
    let violations = cluster.checks().into_iter().filter(|check| check.is_violated());
    let latest = violations.max_by_key(|check| check.violation().map(|(time, _)| time))?;
    Property::named(latest.property)
}

/// Wraps each new node view in an `Rc`, reusing the old `Rc` if the node hasn't changed. That lets
/// Yew compare an unchanged card's properties by pointer.
fn reuse_unchanged(old_nodes: &[Rc<NodeView>], new_nodes: Vec<NodeView>) -> Vec<Rc<NodeView>> {
    let reuse_or_wrap =
        |new: NodeView| match old_nodes.iter().find(|old| old.id == new.id && old.as_ref() == &new)
        {
            Some(unchanged) => Rc::clone(unchanged),
            None => Rc::new(new),
        };
    new_nodes.into_iter().map(reuse_or_wrap).collect()
}
