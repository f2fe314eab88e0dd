//! Tabs that mirror another tab: the participants in a class, and a teacher's second window.
//!
//! The host's side of a class is in [`server`](crate::model::server), because the host runs the
//! server's cluster. The teacher's side of a second window is in `second_window/`.

pub(crate) mod participant;
mod subject;
mod vote;

use kvorum_determinism::time::Time;
use kvorum_playground::director::Beat;
use kvorum_playground::view::{MessageEnd, Subject};
use kvorum_raft::NodeId;
use kvorum_script::recording::{Instant, RunPosition};
use serde::{Deserialize, Serialize};

use crate::model::AppState;
use crate::model::features::blackboard::state::BoardView;
use crate::model::layout::main_view::{ComparedNodes, Highlight, ViewMode};
use crate::model::layout::panels::Tab;
use crate::model::layout::screen::Mode;

/// What the host is looking at, so that followers can show the same thing. The server forwards it
/// without parsing it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HostFocus {
    pub(crate) mode: Mode,
    pub(crate) view_mode: ViewMode,
    pub(crate) tab: Tab,
    /// The node that the inspector shows.
    pub(crate) inspected: Option<NodeId>,
    /// What the lesson's step or the caption is about.
    #[serde(with = "subject")]
    pub(crate) subject: Subject,
    pub(crate) compared: ComparedNodes,
    pub(crate) pin: Option<HostPin>,
    pub(crate) pointed: Option<Highlight>,
    /// The caption below the cluster.
    pub(crate) sentence: String,
    /// Whether the cluster is currently rejecting requests from participants.
    pub(crate) refuses_requests: bool,
    /// Whether the host is showing a cluster that the server's HTTP clients aren't using.
    pub(crate) hides_real_clients: bool,
    /// The blackboard, if it's open.
    pub(crate) board: Option<BoardView>,
    /// The text of the board that was loaded into the cluster, if any.
    pub(crate) played_board: Option<String>,
}

/// The moment that the host has pinned in order to compare others with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum HostPin {
    Here {
        events: u64,
        at: Time,
        done: usize,
    },
    /// Followers can't replay another branch, so they keep the pin from when they were showing it.
    InOtherBranch,
}

impl HostPin {
    fn position(self) -> Option<RunPosition> {
        let Self::Here { events, at, done } = self else { return None };
        Some(RunPosition { instant: Instant { events, at }, done })
    }
}

#[derive(Clone, Copy)]
pub(crate) enum Followers {
    Class,
    Windows,
}

impl AppState {
    /// Whether a class or a second window is following this tab.
    pub(crate) fn is_followed(&self) -> bool {
        self.server.class().is_some() || self.second_window.is_open()
    }

    /// What the host is looking at, if this tab is following one.
    pub(in crate::model) fn followed_focus(&self) -> Option<&HostFocus> {
        self.participant().filter(|view| view.follows()).map(|view| &view.host)
    }

    /// What the host is highlighting, if this tab is following one.
    pub(crate) fn followed_subject(&self) -> Option<Subject> {
        let host = self.followed_focus()?;

        // Students who can send requests need their boxes for their own.
        if self.own_client().is_some() && !host.refuses_requests {
            return Some(Subject { request: None, client: false, ..host.subject.clone() });
        }
        Some(host.subject.clone())
    }

    /// This tab's pin, as its followers receive it.
    pub(crate) fn pin_for_followers(&self) -> Option<HostPin> {
        let spot = self.playground.pin()?.spot;
        if spot.branch != self.playground.branch() {
            return Some(HostPin::InOtherBranch);
        }

        let RunPosition { instant: Instant { events, at }, done } = spot.position;
        Some(HostPin::Here { events, at, done })
    }

    /// Whether this tab was opened to host a class, but the students aren't following it.
    pub(crate) fn is_class_hosted_elsewhere(&self) -> bool {
        self.startup.is_class_host() && self.server.class().is_none() && self.server.is_bystander()
    }

    /// The client number and name of each participant in the class that this tab hosts or has
    /// joined.
    fn client_names(&self) -> &[(u32, String)] {
        if let Some(hosted) = self.server.class() {
            &hosted.class.names
        } else if let Some(participant) = self.participant() {
            &participant.class.names
        } else {
            &[]
        }
    }

    /// The name of the participant who uses this client, if they've given one.
    fn participant_name(&self, client: MessageEnd) -> Option<&str> {
        let mut names = self.client_names().iter();
        let (_, name) = names.find(|(number, _)| client == MessageEnd::Named(*number))?;
        Some(name)
    }

    /// A client's label, such as `Anna (c2)` for a participant with a name, or just `c2`.
    pub(crate) fn client_name(&self, client: MessageEnd) -> String {
        match self.participant_name(client) {
            Some(name) => format!("{name} ({client})"),
            None => self.playground.name_on_card(client).unwrap_or_else(|| client.to_string()),
        }
    }

    /// The text of a caption. If it starts with a client, that client is replaced with a person's
    /// name where possible. `own_name` is what to call this tab's user.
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
