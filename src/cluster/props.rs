//! The properties of the stage: the cluster, the marked and open items, and the callbacks.

use std::rc::Rc;

use kvorum_playground::director::{Tally, partition};
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{
    CommittedData, FailedCheck, Membership, NetworkView, NodeView, RequestFacts, Subject, View,
};
use kvorum_raft::NodeId;
use kvorum_render::data::log_marks::{LogMarks, MarkSources};
use kvorum_render::data::{
    CardNote, LastRequest, StoreRows, card_notes, has_data, keys_of_requests, last_requests,
    row_count, store_rows,
};
use kvorum_render::display::stage::Network;
use kvorum_render::geometry::layout::{Density, Layout};
use yew::Callback;

use crate::browser::deferred;
use crate::cluster::cards::log_blocks::MAX_BLOCKS;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::{MainViewMessage, Popup};
use crate::model::layout::panels::PanelMessage;
use crate::ui::frame_context::StageData;
use crate::ui::session::Session;

/// The two ends of a link.
pub(crate) type Ends = (NodeId, NodeId);

/// A cluster as a stage shows it.
#[derive(Clone, PartialEq)]
pub(crate) struct StageView {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    pub(crate) network: Network,
    /// The settings that all links have unless they differ.
    pub(crate) settings: NetworkView,
    pub(crate) committed: Option<CommittedData>,
    /// For each node.
    notes: Vec<Vec<CardNote>>,
    memberships: Vec<Membership>,
    /// Those of the user and of two other clients.
    pub(crate) last_requests: [Option<LastRequest>; 3],
    pub(crate) subject: Subject,
    pub(crate) failed_checks: Vec<FailedCheck>,
    keys: Option<CardKeys>,
    /// Whether a manual request is waiting for its reply.
    pub(crate) has_request: bool,
    /// Whether the cluster plays on so many cards that nobody follows single entries.
    is_busy: bool,
    pub(crate) is_paused: bool,
}

impl StageView {
    const MANY_NODES: usize = 10;

    /// Takes the nodes from `nodes`, not from `view`. Without `keys`, the cards show those of the
    /// view's requests.
    pub(crate) fn new(
        view: &View,
        nodes: &[Rc<NodeView>],
        requests: &[RequestFacts],
        keys: Option<CardKeys>,
        subject: Subject,
    ) -> Self {
        let all: Vec<&NodeView> = nodes.iter().map(Rc::as_ref).collect();
        let membership = |node: &&NodeView| Membership::of(node, &all, &view.request_traces);
        // The code for requests and notes loads later.
        let has_requests = !requests.is_empty();
        Self {
            notes: if deferred::is_loaded() {
                card_notes(&all, view.clock.now, &subject)
            } else {
                Vec::new()
            },
            memberships: all.iter().map(membership).collect(),
            last_requests: if has_requests {
                last_requests(requests, subject.request)
            } else {
                Default::default()
            },
            subject,
            failed_checks: Vec::new(),
            keys: keys.or_else(|| has_requests.then(|| keys_of_requests(&view.request_traces))),
            nodes: nodes.to_vec(),
            network: Network::of(view, &all),
            settings: view.network,
            committed: view.committed.clone(),
            has_request: requests.iter().any(|request| request.answer.is_none()),
            is_paused: !view.clock.playing,
            is_busy: view.clock.playing && nodes.len() >= Self::MANY_NODES,
        }
    }

    pub(crate) fn with_failed_checks(self, failed_checks: &[FailedCheck]) -> Self {
        Self { failed_checks: failed_checks.to_vec(), ..self }
    }

    /// The marks in the log on a node's card.
    pub(crate) fn log_marks(&self, node: &NodeView) -> LogMarks {
        let leader = self.network.leader.and_then(|id| self.node(id)).map(Rc::as_ref);
        let sources =
            MarkSources { leader, subject: &self.subject, failed_checks: &self.failed_checks };
        sources.marks(node, node.log.iter().rev().take(MAX_BLOCKS).map(|entry| entry.index))
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&Rc<NodeView>> {
        self.nodes.iter().find(|node| node.id == id)
    }

    fn place(&self, id: NodeId) -> Option<usize> {
        self.nodes.iter().position(|node| node.id == id)
    }

    pub(crate) fn notes(&self, id: NodeId) -> Vec<CardNote> {
        self.place(id).and_then(|place| self.notes.get(place).cloned()).unwrap_or_default()
    }

    pub(crate) fn membership(&self, id: NodeId) -> Membership {
        self.place(id).map(|place| self.memberships[place]).unwrap_or_default()
    }

    fn has_data(&self) -> bool {
        self.keys.is_some() || self.nodes.iter().any(|node| has_data(node))
    }

    /// Whether the cards may show new values and entries one after the other.
    pub(crate) fn takes_turns(&self) -> bool {
        self.is_busy && self.has_data()
    }

    /// The keys and values for each card.
    pub(crate) fn stores(&self, layout: &Layout, has_log_table: bool) -> Vec<StoreRows> {
        if !self.has_data() {
            return vec![StoreRows::default(); self.nodes.len()];
        }
        let nodes: Vec<&NodeView> = self.nodes.iter().map(Rc::as_ref).collect();
        // The fields of a program take the place of all rows but one.
        let mut programs = nodes.iter().filter_map(|node| node.program.as_ref());
        let has_fields = programs.any(|it| !it.card.is_empty());
        // Without a log, the last line of a card is free unless a note or a button needs it.
        let has_free_line = has_log_table
            && layout.density == Density::Full
            && self.notes.iter().all(Vec::is_empty)
            && self.memberships.iter().all(|membership| *membership == Membership::Member);
        let max = if has_fields { 1 } else { row_count(layout) + usize::from(has_free_line) };
        let none = CardKeys::default();
        store_rows(&nodes, self.committed.as_ref(), self.keys.as_ref().unwrap_or(&none), max)
    }

    pub(crate) fn data(&self) -> StageData {
        StageData { has_request: self.has_request, spelled_out: self.subject.message }
    }

    /// The sides into which *Split network* divides the cluster.
    pub(crate) fn partition(&self) -> Vec<Vec<NodeId>> {
        partition(&self.nodes, self.network.leader)
    }
}

/// The highlighted nodes.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct MarkedNodes {
    /// The node that the inspector shows.
    pub(crate) selected: Option<NodeId>,
    /// The nodes that the current sentence speaks of.
    pub(crate) named: Vec<NodeId>,
    /// The nodes that count votes or copies.
    pub(crate) tallies: Vec<Tally>,
}

/// The card or menu that is open over the stage.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Overlay {
    pub(crate) opened: Option<Popup>,
    /// The playground's revision while messages in flight are shown, so that they are rendered
    /// again; otherwise 0.
    pub(crate) revision: u64,
}

/// The stage's callbacks for user actions.
#[derive(Clone, PartialEq)]
pub(crate) struct ClusterCallbacks {
    pub(crate) on_inspect: Callback<NodeId>,
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) on_card_click: Callback<MainViewMessage>,
    pub(crate) on_note: Callback<String>,
    /// The user wants to send a request.
    pub(crate) on_request: Callback<()>,
}

impl ClusterCallbacks {
    pub(crate) fn new(session: &Session) -> Self {
        Self {
            on_inspect: session.sender().reform(PanelMessage::Inspect),
            on_open: session.sender().reform(MainViewMessage::Open),
            on_card_click: session.sender(),
            on_note: session.sender().reform(|note: String| MainViewMessage::Note(note.into())),
            on_request: session.sender().reform(|()| Shortcut::Key),
        }
    }
}
