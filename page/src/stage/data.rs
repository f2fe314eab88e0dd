//! The properties of the stage: the cluster, the marked and open items, and the callbacks.

use std::rc::Rc;

use kvorum::geometry::layout::Layout;
use kvorum::geometry::message_path;
use kvorum::playground::NodeId;
use kvorum::playground::view::{Committed, LinkView, NetworkView, NodeView, Part, Status, View};
use yew::prelude::Callback;

use crate::state::page::middle::Opened;

/// The two ends of a link.
pub type Ends = (NodeId, NodeId);

/// A cluster as a stage shows it.
#[derive(Clone, PartialEq)]
pub struct StageView {
    pub nodes: Vec<Rc<NodeView>>,
    pub cuts: Vec<Ends>,
    pub links: Vec<LinkView>,
    pub network: NetworkView,
    pub sides: Vec<Vec<NodeId>>,
    pub committed: Option<Committed>,
    pub leader: Option<NodeId>,
}

impl StageView {
    /// Takes the nodes from `nodes`, not from `view`.
    pub fn new(view: &View, nodes: &[Rc<NodeView>]) -> Self {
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

    pub fn node(&self, id: NodeId) -> Option<&Rc<NodeView>> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Whether any node has a store, so that committed data can be shown.
    pub fn has_store(&self) -> bool {
        self.nodes.iter().any(|node| node.has(Part::Store))
    }

    pub fn down(&self) -> Vec<NodeId> {
        let down = self.nodes.iter().filter(|node| node.status == Status::Down);
        down.map(|node| node.id).collect()
    }

    /// The links that are drawn, and so can be clicked. Links that a partition cuts are not added: its outline shows
    /// that.
    pub fn lines(&self, layout: &Layout) -> Vec<Ends> {
        let links = self.links.iter().map(|link| (link.from, link.to));
        let cuts = self.cuts.iter().copied().filter(|_| self.sides.is_empty());
        message_path::lines(layout, self.leader, links.chain(cuts))
    }
}

/// The highlighted nodes.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Marked {
    /// The node that the inspector shows.
    pub selected: Option<NodeId>,
    /// The nodes that the sentence of a lesson names.
    pub named: Vec<NodeId>,
}

/// The card or menu that is open over the stage.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Overlay {
    pub opened: Option<Opened>,
    /// The playground's revision while messages in flight are shown, so that they are rendered again; otherwise 0.
    pub revision: u64,
}

/// The stage's callbacks for user actions.
#[derive(Clone, PartialEq)]
pub struct StageCallbacks {
    pub on_inspect: Callback<NodeId>,
    pub on_open: Callback<Option<Opened>>,
    pub on_note: Callback<String>,
    /// The user wants to send a request.
    pub on_request: Callback<()>,
}
