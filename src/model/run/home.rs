//! Leads a plain address, such as `/`, back to the user's own cluster after a lesson, a story or a
//! challenge. Only a reload stays in those.
//!
//! The tab stores the user's last own run, and whether the course has replaced it since.

use crate::model::AppState;
use crate::model::startup::{Role, StartupContext, StorageKey};

impl StartupContext {
    /// The host of a class stays with the class.
    pub(in crate::model) fn returns_home(&self) -> bool {
        self.stored(StorageKey::Away).is_some()
            && !self.is_reload
            && !self.asks_for_content
            && matches!(self.role, Role::Alone | Role::Host { is_back: false, .. })
    }
}

impl AppState {
    /// Records whether the shown run is one of the course that the user has not made their own.
    pub(in crate::model) fn set_away(&mut self, is_away: bool) {
        if self.saving.is_on() && self.saving.is_away != is_away {
            self.saving.is_away = is_away;
            self.store(StorageKey::Away, is_away.then(String::new));
        }
    }

    /// Forgets the course's run and the position in it, so that a reload stays at home too.
    pub(in crate::model) fn return_home(&mut self) {
        self.set_away(false);
        self.visit.stored[StorageKey::Guide as usize] = None;
        self.store(StorageKey::Guide, None);
        self.store(StorageKey::Run, self.visit.stored(StorageKey::OwnRun).map(String::from));
    }
}
