//! Pages that follow another page: the participants of a class, and a teacher's second window.
//!
//! The host's side of a class is in [`hub`](crate::model::hub), because the host plays the hub's
//! run. The teacher's side of a second window is in `features/class/state.rs`.

pub(crate) mod participant;

use kvorum_hub_protocol::Message;
use kvorum_playground::director::Beat;
use kvorum_playground::view::MessageEnd;
use kvorum_raft::NodeId;
use serde::{Deserialize, Serialize};

use crate::features::blackboard::state::BoardView;
use crate::model::AppState;
use crate::model::layout::main_view::{Highlight, ViewMode};
use crate::model::layout::panels::Tab;
use crate::model::layout::screen::Mode;

/// The view and the cards that the host has open, so that its followers see them too. The hub
/// passes this on unread.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HostFocus {
    pub(crate) mode: Mode,
    pub(crate) view_mode: ViewMode,
    pub(crate) tab: Tab,
    /// The node that the inspector shows.
    pub(crate) inspected: Option<NodeId>,
    /// The nodes that a lesson names, or whose menu is open.
    pub(crate) named: Vec<NodeId>,
    pub(crate) pointed: Option<Highlight>,
    /// The sentence below the stage.
    pub(crate) sentence: String,
    /// Whether the cluster currently refuses requests from outside.
    pub(crate) refuses_requests: bool,
    /// The blackboard, if it is shown.
    pub(crate) board: Option<BoardView>,
    /// The text of the board that the cluster plays.
    pub(crate) played_board: Option<String>,
}

impl Message for HostFocus {}

#[derive(Clone, Copy)]
pub(crate) enum Followers {
    Class,
    Windows,
}

impl AppState {
    /// Whether a class or a second window follows this page.
    pub(crate) fn is_followed(&self) -> bool {
        self.hub.class().is_some() || self.windows.is_open()
    }

    /// What the host shows, while this page follows one.
    pub(super) fn followed_focus(&self) -> Option<&HostFocus> {
        self.participant().filter(|view| view.follows()).map(|view| &view.host)
    }

    /// The participants' names, by client number.
    fn client_names(&self) -> &[(u32, String)] {
        let hosted = self.hub.class().map(|hosted| &hosted.class);
        hosted.or(self.participant().map(|view| &view.class)).map_or(&[], |class| &class.names)
    }

    fn participant_name(&self, client: MessageEnd) -> Option<&str> {
        let mut names = self.client_names().iter();
        let (_, name) = names.find(|(number, _)| client == MessageEnd::Named(*number))?;
        Some(name)
    }

    /// `Anna (c2)` for a participant with a name, else `c2`.
    pub(crate) fn client_name(&self, client: MessageEnd) -> String {
        match self.participant_name(client) {
            Some(name) => format!("{name} ({client})"),
            None => client.to_string(),
        }
    }

    /// The text of a beat, with a person's name for the client that begins it. `own_name` is that
    /// of this page's user.
    pub(crate) fn with_client_name(&self, beat: Option<&Beat>, own_name: &str) -> String {
        let Some(beat) = beat else { return String::new() };
        let Some((client, rest)) = &beat.of_client else { return beat.text.clone() };
        match self.participant_name(*client) {
            Some(name) => format!("{name} {rest}"),
            None if *client == MessageEnd::You => format!("{own_name} {rest}"),
            None => beat.text.clone(),
        }
    }
}
