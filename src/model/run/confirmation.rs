//! Asks before an event takes back writes that a terminal was told had succeeded, or leaves a
//! live store without a majority.

use kvorum_playground::{Input, ServedStore, demonstrations};

use crate::model::keys::Shortcut;
use crate::model::layout::panels::Dialog;
use crate::model::{AppState, Effect, Event};

/// The question of [`Dialog::Confirmation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// With `replaces_cluster`, another cluster takes the place of this one, and not just another
    /// branch.
    Writes { writes: u64, replaces_cluster: bool },
    /// *Start over* of a store, or its *Undo*. Clients go on writing meanwhile.
    Store { is_undo: bool, has_folder: bool },
    /// An action that would leave a live store without a majority.
    Majority,
}

impl AppState {
    /// The open question. Requests to this page wait for its answer, so that its number stays true.
    pub(crate) fn take_back(&self) -> Option<Confirmation> {
        if !self.asks_to_take_back() {
            return None;
        }
        match self.unconfirmed.as_ref()? {
            // The store may change while the question is open, but it still needs an answer.
            Event::Input(_) | Event::Try(_) if self.hub.is_store() => Some(Confirmation::Majority),
            event => self.taken_back_by(event),
        }
    }

    pub(crate) fn asks_to_take_back(&self) -> bool {
        self.panels.dialog == Some(Dialog::Confirmation)
    }

    pub(in crate::model) fn close_take_back(&mut self) -> Option<Event> {
        if !self.asks_to_take_back() {
            return None;
        }
        self.panels.dialog = None;
        self.unconfirmed.take()
    }

    /// Returns the event, unless it has to wait for [`Event::Confirmed`].
    #[inline(never)]
    pub(in crate::model) fn require_confirmation(&mut self, event: Event) -> Option<Event> {
        if matches!(self.taken_back_by(&event), None | Some(Confirmation::Writes { writes: 0, .. }))
        {
            return Some(event);
        }
        if self.can_be_left() {
            self.finish_requests();
        }
        self.unconfirmed = Some(event);
        self.panels.open(Dialog::Confirmation);
        self.emit(Effect::Render);
        None
    }

    #[inline(never)]
    pub(in crate::model) fn confirm(&mut self) {
        match (self.take_back(), self.close_take_back()) {
            (Some(Confirmation::Store { is_undo, .. }), _) => self.replace_store(is_undo),
            (_, Some(event)) => self.dispatch(event.postponed()),
            (_, None) => {}
        }
    }

    fn taken_back_by(&self, event: &Event) -> Option<Confirmation> {
        if self.hub.shows_store() {
            let is_undo = match event {
                Event::Key(Shortcut::StartOver) => false,
                Event::Key(Shortcut::Undo) if self.hub.has_previous_cluster() => true,
                Event::Input(input) | Event::Try(input) => {
                    return self.costs_store_majority(input).then_some(Confirmation::Majority);
                }
                _ => return None,
            };
            return Some(Confirmation::Store { is_undo, has_folder: self.hub.has_folder() });
        }
        // Lessons and links have named clients of their own.
        if self.activity.is_course() || self.is_only_visiting() || self.observation().is_some() {
            return None;
        }
        let input = match event {
            Event::Input(input) | Event::Try(input) => input,
            Event::Key(Shortcut::AddNode | Shortcut::ByHand) => &Input::Fork,
            Event::Key(Shortcut::Undo) if !self.has_started_over() => &Input::Undo,
            Event::Key(Shortcut::Undo | Shortcut::StartOver | Shortcut::Back) => {
                return Some(Confirmation::Writes {
                    writes: self.playground.writes(),
                    replaces_cluster: true,
                });
            }
            Event::Demonstrate(demonstration) => {
                let writes = demonstrations::writes_taken_back(&self.playground, *demonstration);
                return Some(Confirmation::Writes { writes, replaces_cluster: false });
            }
            _ => return None,
        };
        Some(Confirmation::Writes {
            writes: self.playground.writes_taken_back(input),
            replaces_cluster: false,
        })
    }
}
