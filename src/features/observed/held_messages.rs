//! Holds a real cluster's messages while the user reads them, since a real cluster can't be paused.
//! The listed messages, or the one whose card is open, are released when the popup closes.

use crate::browser::{dom, focus};
use crate::model::layout::main_view::Popup;
use crate::model::run::observed::{HoldRequest, ObservedEvent};
use crate::ui::session::Session;

/// The maximum number of messages that are held at once.
const MAX_HELD: usize = 40;

#[derive(Default)]
pub(crate) struct HeldMessages {
    opened: Option<Popup>,
    /// The messages that the hub was asked to hold.
    asked: Vec<u64>,
    /// Whether the hub has held a listed message. Fast messages arrive before it can; it is then
    /// asked for the next ones.
    has_caught: bool,
}

impl HeldMessages {
    /// Holds the messages that the open popup shows, and releases the others.
    #[inline(never)]
    pub(crate) fn follow(&mut self, session: &Session) {
        let opened = session.state().main_view.popup;
        let is_same = std::mem::replace(&mut self.opened, opened) == opened;
        let flying: Vec<_> = self
            .asked
            .iter()
            .filter_map(|id| session.shown().message(*id))
            .filter(|message| !message.has_ended())
            .collect();
        let had_caught = self.has_caught;
        self.has_caught = is_same && (had_caught || flying.iter().any(|message| message.is_held()));
        let is_list = opened == Some(Popup::Messages);
        if self.has_caught && is_list && (!had_caught || dom::exists(".stage:focus")) {
            // The list was empty, or the message that had the focus has arrived. The held ones are
            // the oldest, and come first.
            focus::set(".message-list .menu-item");
        }
        let (read, hold) = match opened {
            Some(Popup::Messages) if !is_same || (!self.has_caught && flying.is_empty()) => {
                let (messages, _) = session.shown().messages(MAX_HELD);
                (messages.iter().map(|message| message.id).collect(), HoldRequest::WhileListed)
            }
            _ if is_same => return,
            Some(Popup::Message(id)) => (vec![id], HoldRequest::WhileOpen),
            _ => (Vec::new(), HoldRequest::Release),
        };
        let before = std::mem::replace(&mut self.asked, read);
        let released = before.iter().filter(|id| !self.asked.contains(id));
        for id in released {
            session.send(ObservedEvent::Hold(*id, HoldRequest::Release));
        }
        for id in &self.asked {
            session.send(ObservedEvent::Hold(*id, hold));
        }
    }
}
