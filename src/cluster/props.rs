//! The data and callbacks that the app passes to the cluster view.

use std::rc::Rc;

use kvorum_playground::director::{Tally, partition};
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{
    ClientView, CommittedData, FailedCheck, Membership, NetworkView, NodeView, RequestFacts,
    Subject, View,
};
use kvorum_raft::NodeId;
use kvorum_render::content::client_cards::without_card_owners;
use kvorum_render::content::log_marks::{LogMarks, MarkSources, reference_node};
use kvorum_render::content::{
    CardNote, LastRequest, StoreRows, card_notes, has_data, keys_of_requests, last_requests,
    progress_note, row_count, store_rows,
};
use kvorum_render::display_list::cluster_view::Network;
use kvorum_render::geometry::layout::{Density, Layout};
use yew::Callback;

use crate::browser::deferred;
use crate::cluster::cards::log_blocks::MAX_BLOCKS;
use crate::cluster::client_cards::Clients;
use crate::cluster::slide::SlideOptions;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::{MainViewMessage, Popup};
use crate::model::layout::panels::PanelMessage;
use crate::ui::frame_context::MessageEmphasis;
use crate::ui::session::Session;

/// A snapshot of everything that the cluster view shows about a cluster.
#[derive(Clone, PartialEq)]
pub(crate) struct ClusterSnapshot {
    pub(crate) nodes: Vec<Rc<NodeView>>,
    /// `None` if no client has a card.
    pub(crate) clients: Option<Rc<Clients>>,
    pub(crate) offers_add_client: bool,
    pub(crate) network: Network,
    /// The network's settings, which apply to every link that doesn't override them.
    pub(crate) settings: NetworkView,
    pub(crate) committed: Option<CommittedData>,
    /// The notes for each card, in the same order as `nodes`. Empty until their code has loaded.
    notes: Vec<Vec<CardNote>>,
    /// Each node's membership status, in the same order as `nodes`.
    memberships: Vec<Membership>,
    /// The user's latest request, followed by those of the two most recently active other clients.
    pub(crate) last_requests: [Option<LastRequest>; 3],
    /// What the current caption is about.
    pub(crate) subject: Subject,
    pub(crate) failed_checks: Vec<FailedCheck>,
    /// The keys to show on the cards.
    keys: Option<CardKeys>,
    /// Whether a manual request is waiting for its reply.
    pub(crate) has_pending_request: bool,
    /// Whether the cluster is playing with too many nodes for anyone to follow individual entries.
    is_busy: bool,
    pub(crate) is_paused: bool,
    /// `None` unless the view is the picture of a slide.
    pub(crate) slide: Option<Rc<SlideOptions>>,
}

impl ClusterSnapshot {
    const MIN_NODES_WHEN_BUSY: usize = 10;

    /// Takes a snapshot of a cluster. The nodes are passed separately because the caller has moved
    /// them out of `view`. If `keys` is `None`, the cards show the keys that the requests used.
    pub(crate) fn new(
        view: &View,
        nodes: &[Rc<NodeView>],
        requests: &[RequestFacts],
        keys: Option<CardKeys>,
        subject: Subject,
    ) -> Self {
        let all_nodes: Vec<&NodeView> = nodes.iter().map(Rc::as_ref).collect();
        let memberships = all_nodes
            .iter()
            .map(|node| Membership::of(node, &all_nodes, &view.request_traces))
            .collect();

        // The code for notes and requests is in a second download. These checks keep the first
        // render from waiting for it.
        let notes = if deferred::is_loaded() {
            card_notes(&all_nodes, view.clock.now, &subject)
        } else {
            Vec::new()
        };
        let has_requests = !requests.is_empty();
        let last_requests = if has_requests {
            last_requests(requests, subject.request)
        } else {
            Default::default()
        };
        let keys = match keys {
            None if has_requests => Some(keys_of_requests(&view.request_traces)),
            keys => keys,
        };

        let mut snapshot = Self {
            slide: None,
            clients: None,
            offers_add_client: false,
            notes,
            memberships,
            last_requests,
            subject,
            failed_checks: Vec::new(),
            keys,
            nodes: nodes.to_vec(),
            network: Network::of(view, &all_nodes),
            settings: view.network,
            committed: view.committed.clone(),
            has_pending_request: requests.iter().any(|request| request.answer.is_none()),
            is_paused: !view.clock.playing,
            is_busy: view.clock.playing && nodes.len() >= Self::MIN_NODES_WHEN_BUSY,
        };
        if !view.clients.is_empty() {
            snapshot.add_client_cards(view, requests);
        }
        snapshot
    }

    /// Gives clients their own cards, in place of a line in the shared box.
    #[inline(never)]
    fn add_client_cards(&mut self, view: &View, requests: &[RequestFacts]) {
        let (requests, settings) = without_card_owners(&view.clients, requests, view.network);
        self.last_requests = last_requests(&requests, self.subject.request);
        self.settings = settings;
        self.clients = Some(Rc::new(Clients::new(view, self.nodes.len())));

        // Busy clients cause a passing note with every write, and each would hide one of their keys.
        if !self.subject.lease && !self.subject.members {
            for notes in &mut self.notes {
                notes.retain(|note| note.is_warning);
            }
        }
    }

    /// The clients that have cards.
    pub(crate) fn card_owners(&self) -> &[Rc<ClientView>] {
        self.clients.as_ref().map_or(&[], |clients| &clients.all)
    }

    /// Whether *Heal* has anything to do.
    pub(crate) fn has_cuts(&self) -> bool {
        !self.network.cuts.is_empty()
            || self.card_owners().iter().any(|client| !client.unreachable.is_empty())
    }

    pub(crate) fn with_add_client(self, offers_add_client: bool) -> Self {
        Self { offers_add_client, ..self }
    }

    pub(crate) fn with_failed_checks(self, failed_checks: &[FailedCheck]) -> Self {
        Self { failed_checks: failed_checks.to_vec(), ..self }
    }

    /// Decides which log entries to highlight on a node's card, which shows only the newest ones.
    pub(crate) fn log_marks(&self, node: &NodeView) -> LogMarks {
        let leader = self.network.leader.and_then(|id| self.node(id)).map(Rc::as_ref);
        let reference = reference_node(leader, self.nodes.iter().map(Rc::as_ref));
        let sources = MarkSources {
            leader,
            reference,
            subject: &self.subject,
            failed_checks: &self.failed_checks,
        };
        let visible_indexes = node.log.iter().rev().take(MAX_BLOCKS).map(|entry| entry.index);
        sources.marks(node, visible_indexes)
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&Rc<NodeView>> {
        self.nodes.iter().find(|node| node.id == id)
    }

    fn node_index(&self, id: NodeId) -> Option<usize> {
        self.nodes.iter().position(|node| node.id == id)
    }

    /// The notes on a node's card, with the most important one first.
    pub(crate) fn notes(&self, id: NodeId, has_log_table: bool) -> Vec<CardNote> {
        let notes = self.node_index(id).and_then(|index| self.notes.get(index));
        let mut notes = notes.cloned().unwrap_or_default();
        if self.subject.progress
            && !has_log_table
            && let Some(leader) = self.network.leader.and_then(|leader| self.node(leader))
            && let Some(note) = progress_note(leader, id)
        {
            notes.insert(0, note);
        }
        notes
    }

    pub(crate) fn membership(&self, id: NodeId) -> Membership {
        self.node_index(id).map(|index| self.memberships[index]).unwrap_or_default()
    }

    /// Whether there are any keys or values for the cards to show.
    fn has_data(&self) -> bool {
        self.keys.is_some() || self.nodes.iter().any(|node| has_data(node))
    }

    /// Whether to spread the cards' updates over several renders, which keeps a large, busy cluster
    /// from dropping frames.
    pub(crate) fn should_stagger_updates(&self) -> bool {
        self.is_busy && self.has_data()
    }

    /// Returns the rows of keys and values for each card, in the same order as `nodes`.
    pub(crate) fn store_rows(&self, layout: &Layout, has_log_table: bool) -> Vec<StoreRows> {
        self.store_rows_up_to(match layout.slide {
            Some(slide) => slide.card_rows.keys,
            None => self.max_store_rows(layout, has_log_table),
        })
    }

    /// Like [`Self::store_rows`], for cards that have room for `max_rows`.
    pub(super) fn store_rows_up_to(&self, max_rows: usize) -> Vec<StoreRows> {
        if max_rows == 0 || !self.has_data() {
            return vec![StoreRows::default(); self.nodes.len()];
        }

        let nodes: Vec<&NodeView> = self.nodes.iter().map(Rc::as_ref).collect();
        let discussed = self.subject.keys.clone();
        let keys = CardKeys { discussed, ..self.keys.clone().unwrap_or_default() };
        store_rows(&nodes, self.committed.as_ref(), &keys, max_rows)
    }

    /// Whether the cards give the line of their logs to a second key. Clients often work with two,
    /// such as a lock and the key that it protects, and the entries' terms say little about them.
    pub(crate) fn prefers_key_to_logs(&self, layout: &Layout) -> bool {
        let has_two_keys =
            self.keys.as_ref().is_some_and(|keys| keys.recent.in_rows(2).count() > 1);
        self.clients.is_some() && has_two_keys && row_count(layout) == 1
    }

    /// Returns how many rows of keys and values fit on a card.
    fn max_store_rows(&self, layout: &Layout, has_log_table: bool) -> usize {
        // A program's own fields take up all but one of the rows.
        let mut programs = self.nodes.iter().filter_map(|node| node.program.as_ref());
        if programs.any(|program| !program.card.is_empty()) {
            return 1;
        }

        // When the logs are in the table, a card's last line is free unless a note or a membership
        // button needs it.
        // On a smaller card, that's a tight fit, which only the clients' two keys are worth.
        let is_large_enough = match layout.density {
            Density::Full => true,
            Density::Narrow | Density::Brief => self.clients.is_some(),
            Density::Compact => false,
        };
        let has_free_line = (has_log_table || self.prefers_key_to_logs(layout))
            && is_large_enough
            && self.notes.iter().all(Vec::is_empty)
            && self.memberships.iter().all(|membership| *membership == Membership::Member);
        let rows = row_count(layout);
        if has_free_line { rows + 1 } else { rows }
    }

    /// Returns the data that the renderer uses to decide which messages should stand out.
    pub(crate) fn message_emphasis(&self) -> MessageEmphasis {
        MessageEmphasis {
            leader: self.network.leader,
            has_request: self.has_pending_request,
            spelled_out: self.subject.message,
        }
    }

    /// Returns the sides of the partition that the *Split network* button would create.
    pub(crate) fn suggested_partition(&self) -> Vec<Vec<NodeId>> {
        partition(&self.nodes, self.network.leader)
    }
}

/// The nodes whose cards are highlighted.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct MarkedNodes {
    /// The node that the inspector shows.
    pub(crate) selected: Option<NodeId>,
    /// The nodes that the current caption is about.
    pub(crate) highlighted: Vec<NodeId>,
    /// The counts to show on nodes that are collecting votes or acknowledgments.
    pub(crate) tallies: Vec<Tally>,
}

/// The popup that's open over the cluster view, if any.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Overlay {
    pub(crate) opened: Option<Popup>,
    /// The playground's revision if the popup shows messages in flight, so that it renders again
    /// when they change. Otherwise, it's 0 to avoid needless renders.
    pub(crate) revision: u64,
}

/// The callbacks through which the cluster view reports what the user does.
#[derive(Clone, PartialEq)]
pub(crate) struct ClusterCallbacks {
    pub(crate) on_inspect: Callback<NodeId>,
    /// Opens a popup, or closes the current one if given `None`.
    pub(crate) on_open: Callback<Option<Popup>>,
    pub(crate) on_card_click: Callback<MainViewMessage>,
    /// Shows a note to the user. An empty string clears it.
    pub(crate) on_note: Callback<String>,
    /// Opens the bar for sending a request.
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
