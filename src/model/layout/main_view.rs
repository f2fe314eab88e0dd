//! The center of the screen: the current view, the popup that's open over it, and the note about
//! the user's last action.

use kvorum_determinism::time::Time;
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_trace::Source;
use kvorum_trace::format::System;
use serde::{Deserialize, Serialize};

/// The view in the center of the screen. Views are stored and sent to followers by index, so don't
/// reorder them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ViewMode {
    #[default]
    Cluster,
    SplitView,
    Logs,
    Spacetime,
    Clients,
    Charts,
    Difference,
    Rules,
    Data,
}

impl ViewMode {
    pub(in crate::model) const ALL: [Self; 9] = {
        use ViewMode::{
            Charts, Clients, Cluster, Data, Difference, Logs, Rules, Spacetime, SplitView,
        };
        [Cluster, SplitView, Logs, Spacetime, Clients, Charts, Difference, Rules, Data]
    };

    /// Why this view can't show a real cluster or a recording of one, or `None` if it can.
    pub(crate) fn unavailable_reason(self, source: Source, system: System) -> Option<&'static str> {
        match self {
            Self::Difference | Self::Rules => Some(
                "That view is only available for simulated clusters because it has to replay \
                 the run.",
            ),
            Self::SplitView if (source, system) != (Source::Live, System::Etcd) => {
                Some("The side-by-side view only works with an etcd cluster that Kvorum started.")
            }
            Self::Clients if system.is_endpoints() => Some(
                "That view needs every client's operations, but this cluster has clients \
                 that Kvorum can't see.",
            ),
            _ => None,
        }
    }

    /// Whether this is the ordinary cluster view, as opposed to the split view or any other.
    pub(crate) fn is_cluster(self) -> bool {
        self == Self::Cluster
    }
}

/// The item that the user is pointing at.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Highlight {
    Node(NodeId),
    /// The entry at this index in every log.
    Entry(u64),
    /// A message, by its number.
    Message(u64),
    /// A client's request, by its number.
    Request(u64),
    Instant(Time),
}

/// Which nodes the *Two states* view compares, and with what.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ComparedNodes {
    /// The node to compare, or `None` for all nodes.
    pub(crate) subject: Option<NodeId>,
    /// The node to compare it with. `None` means the pinned moment, or the leader if there is none.
    pub(crate) base: Option<NodeId>,
}

/// A part of a node's card that has an explanation. Rows are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CardPart {
    Timer,
    Term,
    Entry(u64),
    Applied(u8),
    Waiting(u8),
    Lost,
    /// The whole card, for users who can't point at an individual part.
    All,
}

/// A popup over the cluster view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Popup {
    /// A node's action menu.
    Menu(NodeId),
    /// The explanation for part of a node's card.
    Part(NodeId, CardPart),
    /// All of a node's network links.
    Links(NodeId),
    /// The link between two nodes, with the lower ID first.
    Link(NodeId, NodeId),
    /// A client's menu.
    Client(ClientId),
    /// The clients that have no room for a card.
    MoreClients,
    /// The messages in flight.
    Messages,
    /// One message in flight.
    Message(u64),
}

impl Popup {
    /// Whether the popup shows messages in flight, which can only be read during a pause.
    pub(crate) fn wants_a_pause(self) -> bool {
        matches!(self, Self::Messages | Self::Message(_))
    }
}

/// A note about the user's last action.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Note {
    /// Empty if there is no note.
    pub(crate) text: String,
    /// The branch that the note offers to compare with the current one.
    pub(crate) compare: Option<usize>,
}

impl From<String> for Note {
    fn from(text: String) -> Self {
        Self { text, compare: None }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum MainViewMessage {
    /// Shows another view.
    View(ViewMode),
    /// Shows the Data view at this key.
    ShowKey(Option<String>),
    /// Opens a popup in place of the current one, or closes the current one if it's `None`.
    Open(Option<Popup>),
    /// Replaces the note. An empty note removes it.
    Note(Note),
    Compare(ComparedNodes),
}

/// A change that has to move the keyboard focus. Replacing one popup with another doesn't count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PopupChange {
    Opened,
    Closed,
}

/// The state of the center of the screen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MainView {
    pub(crate) view_mode: ViewMode,
    pub(crate) popup: Option<Popup>,
    pub(crate) note: Note,
    /// The key that the user clicked to open the Data view.
    pub(crate) key: Option<String>,
    pub(crate) compared: ComparedNodes,
    /// Whether the open popup paused the cluster and should resume it when it closes.
    pub(in crate::model) resumes_on_close: bool,
}

impl MainView {
    /// Applies a message, and reports whether it opened or closed a popup.
    pub(crate) fn update(&mut self, message: MainViewMessage) -> Option<PopupChange> {
        match message {
            MainViewMessage::View(view_mode) => {
                self.view_mode = view_mode;
                self.note = Note::default();
                self.key = None;
                None
            }
            MainViewMessage::ShowKey(key) => {
                self.view_mode = ViewMode::Data;
                self.key = key;
                self.set_popup(None)
            }
            MainViewMessage::Open(popup) => {
                self.note = Note::default();
                self.set_popup(popup)
            }
            MainViewMessage::Note(note) => {
                self.note = note;
                None
            }
            MainViewMessage::Compare(compared) => {
                self.compared = compared;
                None
            }
        }
    }

    /// Replaces the popup, and reports whether that went from none to one or from one to none.
    fn set_popup(&mut self, popup: Option<Popup>) -> Option<PopupChange> {
        let old_popup = std::mem::replace(&mut self.popup, popup);
        match (old_popup, popup) {
            (None, Some(_)) => Some(PopupChange::Opened),
            (Some(_), None) => Some(PopupChange::Closed),
            (None, None) | (Some(_), Some(_)) => None,
        }
    }

    /// Closes the popup if the node, client, or message that it describes no longer exists.
    pub(crate) fn close_stale_popup(
        &mut self,
        node_exists: impl Fn(NodeId) -> bool,
        client_exists: impl Fn(ClientId) -> bool,
        is_in_flight: impl Fn(u64) -> bool,
    ) -> Option<PopupChange> {
        let is_still_valid = match self.popup {
            None | Some(Popup::Messages | Popup::MoreClients) => true,
            Some(Popup::Client(client)) => client_exists(client),
            Some(Popup::Menu(node) | Popup::Part(node, _) | Popup::Links(node)) => {
                node_exists(node)
            }
            Some(Popup::Link(a, b)) => node_exists(a) && node_exists(b),
            Some(Popup::Message(id)) => is_in_flight(id),
        };
        if is_still_valid {
            return None;
        }

        if let Some(Popup::Message(id)) = self.popup {
            self.note = format!("Message m{id} is no longer in flight.").into();
        }
        self.set_popup(None)
    }

    /// Closes the popup without moving the focus or resuming playback, as when a new cluster
    /// starts.
    pub(crate) fn discard_popup(&mut self) {
        self.popup = None;
        self.resumes_on_close = false;
    }
}

#[cfg(test)]
mod tests {
    use super::{ClientId, MainView, MainViewMessage, NodeId, Popup, PopupChange, ViewMode};

    fn note(text: &str) -> MainViewMessage {
        MainViewMessage::Note(text.to_string().into())
    }

    #[test]
    fn changing_the_view_or_the_popup_clears_the_note() {
        for message in [MainViewMessage::View(ViewMode::Logs), MainViewMessage::Open(None)] {
            let mut main_view = MainView::default();
            main_view.update(note("Paused."));
            assert_eq!(main_view.note.text, "Paused.");

            main_view.update(message);
            assert_eq!(main_view.note.text, "");
        }
    }

    #[test]
    fn switching_between_popups_reports_neither_an_opening_nor_a_closing() {
        let mut main_view = MainView::default();
        let mut open = |opened| main_view.update(MainViewMessage::Open(opened));

        assert_eq!(open(None), None);
        assert_eq!(open(Some(Popup::Messages)), Some(PopupChange::Opened));
        assert_eq!(open(Some(Popup::Message(7))), None);
        assert_eq!(open(None), Some(PopupChange::Closed));
    }

    #[test]
    fn a_popup_closes_when_its_node_client_or_message_is_gone() {
        // Only nodes n1 to n3, client 1, and message 8 still exist.
        let cases = [
            (Popup::Menu(NodeId(4)), Some(PopupChange::Closed), ""),
            (Popup::Links(NodeId(4)), Some(PopupChange::Closed), ""),
            (Popup::Link(NodeId(1), NodeId(4)), Some(PopupChange::Closed), ""),
            (Popup::Link(NodeId(4), NodeId(5)), Some(PopupChange::Closed), ""),
            (Popup::Message(7), Some(PopupChange::Closed), "Message m7 is no longer in flight."),
            (Popup::Client(ClientId(2)), Some(PopupChange::Closed), ""),
            (Popup::Client(ClientId(1)), None, ""),
            (Popup::Menu(NodeId(3)), None, ""),
            (Popup::Link(NodeId(1), NodeId(3)), None, ""),
            (Popup::Message(8), None, ""),
            (Popup::Messages, None, ""),
        ];

        for (opened, change, note) in cases {
            let mut main_view = MainView::default();
            main_view.update(MainViewMessage::Open(Some(opened)));

            let actual = main_view.close_stale_popup(
                |node| node <= NodeId(3),
                |client| client == ClientId(1),
                |id| id == 8,
            );
            assert_eq!(actual, change);
            assert_eq!(
                main_view.popup.is_none(),
                change == Some(PopupChange::Closed),
                "{opened:?}"
            );
            assert_eq!(main_view.note.text, note);
        }
    }
}
