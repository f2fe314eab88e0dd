//! Holds a real cluster's messages in flight while the user reads them, because a real cluster
//! can't be paused. The messages are released when the popup that shows them closes.

use crate::browser::{dom, focus};
use crate::model::features::observed::{HoldRequest, ObservedEvent};
use crate::model::layout::main_view::Popup;
use crate::ui::session::Session;

/// The maximum number of messages that are held at once.
const MAX_HELD: usize = 40;

#[derive(Default)]
pub(crate) struct HeldMessages {
    /// The popup that was open at the last update.
    popup: Option<Popup>,
    /// The IDs of the messages that we asked the server to hold.
    requested: Vec<u64>,
    /// Whether the server has held any of them since the popup opened.
    has_caught_one: bool,
}

impl HeldMessages {
    /// Holds the messages that the open popup shows, and releases the others.
    #[inline(never)]
    pub(crate) fn sync_with_popup(&mut self, session: &Session) {
        let popup = session.state().main_view.popup;
        let popup_changed = self.popup != popup;
        let is_list_open = popup == Some(Popup::Messages);
        self.popup = popup;

        let in_flight: Vec<_> = self
            .requested
            .iter()
            .filter_map(|id| session.shown().message(*id))
            .filter(|message| !message.has_ended())
            .collect();
        let had_caught_one = self.has_caught_one;
        self.has_caught_one =
            !popup_changed && (had_caught_one || in_flight.iter().any(|message| message.is_held()));

        // The list needs focus when it catches its first message, and again if the focused message
        // is delivered. Held messages are the oldest, so the first item is one of them.
        if is_list_open && self.has_caught_one && (!had_caught_one || dom::exists(".stage:focus")) {
            focus::set(".message-list .menu-item");
        }

        // Fast messages can all be delivered before the server gets our request, so try again.
        let missed_all = is_list_open && !self.has_caught_one && in_flight.is_empty();
        if popup_changed || missed_all {
            self.request_holds(session);
        }
    }

    /// Asks the server to hold the popup's messages instead of the ones that we requested before.
    fn request_holds(&mut self, session: &Session) {
        let (ids, request) = match self.popup {
            Some(Popup::Messages) => {
                let (messages, _) = session.shown().messages(MAX_HELD);
                (messages.iter().map(|message| message.id).collect(), HoldRequest::WhileListed)
            }
            Some(Popup::Message(id)) => (vec![id], HoldRequest::WhileOpen),
            _ => (Vec::new(), HoldRequest::Release),
        };

        let previous = std::mem::replace(&mut self.requested, ids);
        for id in previous.iter().filter(|id| !self.requested.contains(id)) {
            session.send(ObservedEvent::Hold(*id, HoldRequest::Release));
        }
        for id in &self.requested {
            session.send(ObservedEvent::Hold(*id, request));
        }
    }
}
