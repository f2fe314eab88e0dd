//! The connection of a page that offers to play the hub's live run. What it says is decided in [`crate::model::hub`].

use std::cell::RefCell;

use kvorum_hub_protocol::{FromPage, LIMITS, read, write};

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::class::host_focus::HostFocusHandle;
use crate::model::hub::HubEvent;
use crate::state::session::Session;

#[derive(Default)]
pub(crate) struct Host {
    connection: RefCell<Option<Connection>>,
    /// The view that the hub knows.
    sent_focus: RefCell<Vec<u8>>,
}

impl Host {
    #[inline(never)]
    pub(crate) fn connect(&self, session: Session) {
        self.connection.replace(Some(Connection::to_hub("/hub/page", move |event| match event {
            ConnectionEvent::Open => session.send(HubEvent::Connected),
            ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
                Ok(message) => session.send(HubEvent::Message(message)),
                Err(why) => session.show_error(&why),
            },
            ConnectionEvent::Closed(reason) => session.send(HubEvent::Closed(reason)),
        })));
    }

    #[inline(never)]
    pub(crate) fn disconnect(&self) {
        self.connection.take();
    }

    #[inline(never)]
    pub(crate) fn send(&self, message: &FromPage) {
        self.connection.borrow().iter().for_each(|connection| connection.send(&write(message)));
    }

    #[inline(never)]
    pub(crate) fn share(&self, focus: &HostFocusHandle, is_first: bool) {
        let mut sent = self.sent_focus.borrow_mut();
        if is_first {
            sent.clear();
        }
        focus.news(&mut sent).into_iter().for_each(|look| self.send(&FromPage::Look(look)));
    }
}
