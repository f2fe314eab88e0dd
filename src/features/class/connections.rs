//! This tab's connections to the Kvorum server and to other windows of the same browser.
//!
//! Incoming messages become events for [`crate::model`], which also decides what to send.

use std::cell::RefCell;

use gloo_events::EventListener;
use kvorum_server_protocol::{FromPage, LIMITS, ToParticipant, read, write};
use serde::Serialize;

use crate::browser::{clock, dom, storage, tab, viewport};
use crate::features::class::FOLLOW_PARAMETER;
use crate::features::shared::connection::{Connection, ConnectionEvent};
use crate::model::Event;
use crate::model::features::class::participant::ParticipantEvent;
use crate::model::features::class::{Followers, HostFocus};
use crate::model::features::second_window::state::{FromWindow, WindowEvent};
use crate::model::guide::request::GuideRequest;
use crate::model::layout::main_view::Highlight;
use crate::model::server::ServerEvent;
use crate::model::startup::{Role, StorageKey};
use crate::ui::session::Session;

#[derive(Default)]
pub(crate) struct Connections {
    /// The Kvorum server or, in a second window, the tab that opened it.
    pub(crate) upstream: Peer,
    /// The second windows that this tab has opened.
    pub(crate) windows: Peer,
    /// What the user was looking at as of the last render.
    pub(crate) focus: RefCell<HostFocus>,
    /// Reports the votes that a participant casts in other tabs.
    vote_listener: RefCell<Option<EventListener>>,
}

/// The other end of a connection. The connection may be closed or not yet opened.
#[derive(Default)]
pub(crate) struct Peer {
    connection: RefCell<Option<Connection>>,
    /// The last [`HostFocus`] that was sent, in its serialized form.
    sent_focus: RefCell<Vec<u8>>,
}

impl Peer {
    /// Sends a message, or drops it if there's no connection.
    #[inline(never)]
    pub(crate) fn send(&self, message: &impl Serialize) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }

    #[inline(never)]
    pub(crate) fn disconnect(&self) {
        self.connection.take();
    }

    /// Records `focus` as sent, and returns whether it differs from the previous one.
    fn record_focus(&self, focus: &[u8]) -> bool {
        self.sent_focus.replace(focus.to_vec()) != focus
    }
}

impl Connections {
    /// Opens the upstream connection that this tab's role calls for, replacing any previous one.
    #[inline(never)]
    pub(crate) fn connect(&self, session: Session) {
        let role = session.state().startup.role.clone();
        let connection = match role {
            Role::Participant { window: Some(channel_id) } => {
                let ChannelNames { to_host, to_windows } = ChannelNames::new(&channel_id);
                let on_event = move |event| on_participant_event(&session, event);
                Connection::to_windows(&to_windows, &to_host, on_event)
            }
            Role::Participant { window: None } => {
                self.vote_listener.replace(follow_stored_vote(session.clone()));
                let on_event = move |event| {
                    // A tab that was asleep may have missed a vote, and must not resend an older one.
                    if matches!(event, ConnectionEvent::Open) {
                        send_stored_vote(&session);
                    }
                    on_participant_event(&session, event);
                };
                Connection::to_server("/hub/class", on_event)
            }
            _ => Connection::to_server("/hub/page", move |event| on_server_event(&session, event)),
        };
        self.upstream.connection.replace(Some(connection));
    }

    /// Listens for the heartbeats and keys of second windows.
    #[inline(never)]
    pub(crate) fn listen_to_windows(&self, channel_id: &str, session: Session) {
        let on_event = move |event| {
            let ConnectionEvent::Message(bytes) = event else { return };
            match read(&bytes, LIMITS.participant_message_bytes) {
                Ok(FromWindow::Heartbeat(id)) => {
                    // Browsers throttle a hidden tab's timers, so the app's clock has to catch up.
                    session.send(Event::Upkeep(clock::now_ms()));
                    session.send(WindowEvent::Heartbeat(id));
                }
                Ok(FromWindow::Next) => session.send(GuideRequest::Next),
                Ok(FromWindow::Back) => session.send(GuideRequest::Back),
                Err(_) => {}
            }
        };

        let ChannelNames { to_host, to_windows } = ChannelNames::new(channel_id);
        let connection = Connection::to_windows(&to_host, &to_windows, on_event);
        self.windows.connection.replace(Some(connection));
    }

    /// Tells `followers` what the host is looking at, if that has changed or if this is their first
    /// update. `pointed` is passed separately, because moving the pointer doesn't cause a render.
    #[inline(never)]
    pub(crate) fn share_focus(
        &self,
        followers: Followers,
        is_first: bool,
        pointed: Option<Highlight>,
    ) {
        let focus = write(&HostFocus { pointed, ..self.focus.borrow().clone() });
        let peer = match followers {
            Followers::Class => &self.upstream,
            Followers::Windows => &self.windows,
        };

        let has_changed = peer.record_focus(&focus);
        if !has_changed && !is_first {
            return;
        }

        match followers {
            Followers::Class => peer.send(&FromPage::Look(focus)),
            Followers::Windows => peer.send(&ToParticipant::Look(focus)),
        }
    }
}

/// Reports the browser's stored vote whenever another tab writes to storage.
fn follow_stored_vote(session: Session) -> Option<EventListener> {
    Some(EventListener::new(&dom::window()?.into(), "storage", move |_| send_stored_vote(&session)))
}

fn send_stored_vote(session: &Session) {
    if let Some(vote) = storage::local_get(StorageKey::Answer.name()) {
        session.send(ParticipantEvent::StoredVote(vote));
    }
}

/// Opens a second window that follows this tab, or tells the user that the browser blocked it.
#[inline(never)]
pub(crate) fn open_second_window(channel_id: &str, session: &Session) {
    let has_opened = tab::open_popup(&format!("?{FOLLOW_PARAMETER}={channel_id}&projector"));
    if !has_opened {
        let message = "Your browser blocked the second window. Allow pop-ups for this page.";
        session.show_problem(message);
    }
}

/// The broadcast channels between a tab and its second windows, one for each direction.
struct ChannelNames {
    to_host: String,
    to_windows: String,
}

impl ChannelNames {
    fn new(id: &str) -> Self {
        Self { to_host: format!("kvorum-{id}-host"), to_windows: format!("kvorum-{id}-windows") }
    }
}

/// Passes an event from the server on to the model, in a tab that isn't a participant.
fn on_server_event(session: &Session, event: ConnectionEvent) {
    match event {
        ConnectionEvent::Open => session.send(ServerEvent::Connected),
        ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
            Ok(message) => session.send(ServerEvent::Message(message)),
            Err(error) => session.show_error(&error),
        },
        ConnectionEvent::Closed(reason) => session.send(ServerEvent::Closed(reason)),
    }
}

/// Passes an event on to the model, in a participant's tab or a second window. An unreadable
/// message is treated as a rejection.
fn on_participant_event(session: &Session, event: ConnectionEvent) {
    let participant_event = match event {
        ConnectionEvent::Open => ParticipantEvent::Connected,
        ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
            Ok(message) => {
                ParticipantEvent::Message { message, has_sheets: viewport::has_sheets() }
            }
            Err(error) => ParticipantEvent::Closed(Some(error.to_string())),
        },
        ConnectionEvent::Closed(reason) => ParticipantEvent::Closed(reason),
    };
    session.send(participant_event);
}
