//! The properties of the stage: the cluster, the marked and open items, and the callbacks.

use std::rc::Rc;

use kvorum_playground::view::{CommittedData, LinkView, NetworkView, NodeView, Part, Status, View};
use kvorum_raft::NodeId;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path;
use yew::prelude::Callback;

use crate::state::page::middle::Popup;

/// The two ends of a link.
pub(crate) type Ends = (NodeId, NodeId);

/// A cluster as a stage shows it.
#[derive(Clone, PartialEq)]
pub(crate) struct StageView {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) cuts: Vec<Ends>,
    pub(crate) links: Vec<LinkView>,
    pub(crate) network: NetworkView,
    pub(crate) sides: Vec<Vec<NodeId>>,
    pub(crate) committed: Option<CommittedData>,
    pub(crate) leader: Option<NodeId>,
}

impl StageView {
    /// Takes the nodes from `nodes`, not from `view`.
    pub(crate) fn new(view: &View, nodes: &[Rc<NodeView>]) -> Self {
        Self {
            nodes: nodes.to_vec(),
            cuts: view.cuts.clone(),
            links: view.links.clone(),
            network: view.network,
            sides: view.sides.clone(),
            committed: view.committed.clone(),
            leader: view.summary.leader,
        }
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&Rc<NodeView>> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Whether any node has a store, so that committed data can be shown.
    pub(crate) fn has_store(&self) -> bool {
        self.nodes.iter().any(|node| node.has(Part::Store))
    }

    pub(crate) fn down(&self) -> Vec<NodeId> {
        let down = self.nodes.iter().filter(|node| node.status == Status::Down);
        down.map(|node| node.id).collect()
    }

    /// The links that are drawn, and so can be clicked. Links that a partition cuts are not added: its outline shows
    /// that.
    pub(crate) fn lines(&self, layout: &Layout) -> Vec<Ends> {
        let links = self.links.iter().map(|link| (link.from, link.to));
        let cuts = self.cuts.iter().copied().filter(|_| self.sides.is_empty());
        message_path::lines(layout, self.leader, links.chain(cuts))
    }
}

/// The highlighted nodes.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct MarkedNodes {
    /// The node that the inspector shows.
    pub(crate) selected: Option<NodeId>,
    /// The nodes that the sentence of a lesson names.
    pub(crate) named: Vec<NodeId>,
}

/// The card or menu that is open over the stage.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Overlay {
    pub(crate) opened: Option<Popup>,
    /// The playground's revision while messages in flight are shown, so that they are rendered again; otherwise 0.
    pub(crate) revision: u64,
}

/// The stage's callbacks for user actions.
#[derive(Clone, PartialEq)]
pub(crate) struct StageCallbacks {
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) on_note: Callback<String>,
    /// The user wants to send a request.
    pub(crate) on_request: Callback<()>,
}
