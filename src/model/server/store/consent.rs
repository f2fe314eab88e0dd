//! Decides which inputs have to be confirmed before they're sent to a live store.
//!
//! The app looks the same whether or not its cluster holds real data, so it asks before a tab
//! changes the store for the first time. After that, it asks only before a key is deleted or the
//! store would go offline.

use kvorum_playground::Input;
use kvorum_sim::cluster::Action;

use crate::model::AppState;
use crate::model::run::confirmation::{Confirmation, deleted_keys};

impl AppState {
    /// The question to ask before `input` is sent to the store. Returns `None` if there's no need
    /// to ask, or if the input won't go to the store.
    pub(in crate::model) fn store_confirmation(&self, input: &Input) -> Option<Confirmation> {
        let follower = self.server.follower()?;
        if !self.server.is_connected() || !follower.is_for_store(input, &self.playground) {
            return None;
        }

        if follower.would_lose_majority(input, &self.playground) {
            Some(Confirmation::Majority)
        } else {
            self.is_change_to_confirm(input).then_some(Confirmation::Change)
        }
    }

    /// The question that the open dialog asks about `input`. The store keeps running, so the input
    /// may have become harmless since the dialog opened, but the user still has to answer.
    pub(in crate::model) fn open_store_confirmation(&self, input: &Input) -> Confirmation {
        self.store_confirmation(input).unwrap_or(if self.is_change_to_confirm(input) {
            Confirmation::Change
        } else {
            Confirmation::Majority
        })
    }

    /// Records that the user has agreed to change the store.
    pub(in crate::model) fn consent_to_store_changes(&mut self) {
        if let Some(store) = &mut self.server.store {
            store.has_consent = true;
        }
    }

    /// Whether `input` deletes a key, or is this tab's first change to the store.
    fn is_change_to_confirm(&self, input: &Input) -> bool {
        let has_consent = self.server.store.as_ref().is_some_and(|store| store.has_consent);
        let needs_confirmation = |action: &Action| match action {
            Action::Request { operation, .. } if operation.is_read() => false,
            _ => !has_consent || deleted_keys(action).next().is_some(),
        };
        self.playground.actions_of(input).unwrap_or_default().iter().any(needs_confirmation)
    }
}
