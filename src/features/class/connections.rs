//! The page's connections: to the hub or the page that it follows, and to its second window.
//! [`crate::model`] decides what they carry.

use std::cell::RefCell;

use kvorum_hub_protocol::{
    FromPage, FromParticipant, HubMessage, LIMITS, PageMessage, ToParticipant, read, write,
};

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::{clock, tab, viewport};
use crate::features::class::FOLLOW_PARAMETER;
use crate::features::class::state::WindowEvent;
use crate::model::Event;
use crate::model::class::participant::ParticipantEvent;
use crate::model::class::{Followers, HostFocus};
use crate::model::hub::HubEvent;
use crate::model::layout::main_view::Highlight;
use crate::model::startup::Role;
use crate::ui::session::Session;

#[derive(Default)]
pub(crate) struct Connections {
    pub(crate) upstream: Peer,
    pub(crate) windows: Peer,
    /// The view of the last render.
    pub(crate) focus: RefCell<HostFocus>,
}

#[derive(Default)]
pub(crate) struct Peer {
    connection: RefCell<Option<Connection>>,
    /// The view that the peer knows.
    sent_focus: RefCell<Vec<u8>>,
}

impl Peer {
    #[inline(never)]
    pub(crate) fn send(&self, message: &impl kvorum_hub_protocol::Message) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }

    #[inline(never)]
    pub(crate) fn disconnect(&self) {
        self.connection.take();
    }
}

impl Connections {
    #[inline(never)]
    pub(crate) fn connect(&self, session: Session) {
        let role = session.state().startup.role.clone();
        self.upstream.connection.replace(Some(match role {
            Role::Participant { window: Some(id) } => {
                let (to_host, to_windows) = channel_names(&id);
                Connection::to_windows(&to_windows, &to_host, move |event| follow(&session, event))
            }
            Role::Participant { window: None } => {
                Connection::to_server("/hub/class", move |event| follow(&session, event))
            }
            _ => Connection::to_server("/hub/page", move |event| play(&session, event)),
        }));
    }

    #[inline(never)]
    pub(crate) fn listen_to_windows(&self, id: &str, session: Session) {
        let (to_host, to_windows) = channel_names(id);
        let on_event = move |event| {
            if let ConnectionEvent::Message(bytes) = event
                && let Ok(FromParticipant::Join { id, .. }) =
                    read(&bytes, LIMITS.participant_message_bytes)
            {
                // A hidden page gets little upkeep, so its clock is behind.
                session.send(Event::Upkeep(clock::now_ms()));
                session.send(WindowEvent::Heartbeat(id));
            }
        };
        let connection = Connection::to_windows(&to_host, &to_windows, on_event);
        self.windows.connection.replace(Some(connection));
    }

    /// The pointer moves without a render, so its highlight is passed separately.
    #[inline(never)]
    pub(crate) fn share_focus(&self, with: Followers, is_first: bool, pointed: Option<Highlight>) {
        let look = write(&HostFocus { pointed, ..self.focus.borrow().clone() });
        let is_new = |peer: &Peer| peer.sent_focus.replace(look.clone()) != look || is_first;
        match with {
            Followers::Class if is_new(&self.upstream) => {
                self.upstream.send(&PageMessage::Run(FromPage::Look(look)))
            }
            Followers::Windows if is_new(&self.windows) => {
                self.windows.send(&ToParticipant::Look(look));
            }
            Followers::Class | Followers::Windows => {}
        }
    }
}

#[inline(never)]
pub(crate) fn open_window(id: &str, session: &Session) {
    if !tab::open_popup(&format!("?{FOLLOW_PARAMETER}={id}&projector")) {
        let words = "Your browser blocked the second window. Allow pop-ups for this page.";
        session.show_problem(words);
    }
}

/// The names of the two broadcast channels with this id: to the host, and to its windows.
fn channel_names(id: &str) -> (String, String) {
    (format!("kvorum-{id}-host"), format!("kvorum-{id}-windows"))
}

fn play(session: &Session, event: ConnectionEvent) {
    match event {
        ConnectionEvent::Open => session.send(HubEvent::Connected),
        ConnectionEvent::Message(bytes) => match HubMessage::read(&bytes) {
            Ok(HubMessage::Run(message)) => session.send(HubEvent::Message(message)),
            Ok(HubMessage::Folder(folder)) => session.send(HubEvent::StoreLocation(folder)),
            Ok(HubMessage::Follower(message)) => session.send(HubEvent::Store(message)),
            Ok(HubMessage::Warning(sentence)) => session.show_problem(sentence),
            Err(why) => session.show_error(&why),
        },
        ConnectionEvent::Closed(reason) => session.send(HubEvent::Closed(reason)),
    }
}

fn follow(session: &Session, event: ConnectionEvent) {
    session.send(match event {
        ConnectionEvent::Open => ParticipantEvent::Connected,
        ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
            Ok(message) => {
                ParticipantEvent::Message { message, has_sheets: viewport::has_sheets() }
            }
            Err(why) => ParticipantEvent::Closed(Some(why.to_string())),
        },
        ConnectionEvent::Closed(reason) => ParticipantEvent::Closed(reason),
    });
}
