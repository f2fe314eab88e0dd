//! Decides whether the app may stop its timers.
//!
//! A wrong "yes" makes the app hang, but a wrong "no" only costs some battery. So the timers keep
//! running in every unusual mode, such as a class, a store, or a real cluster.

use crate::model::run::origin::Origin;
use crate::model::{AppState, Effect, Event};

impl AppState {
    /// Like [`AppState::update`], but also returns whether the timers have to run again. They do
    /// after every event, except for a timer event that changed nothing.
    pub(crate) fn update_and_detect_activity(&mut self, event: Event) -> (Vec<Effect>, bool) {
        let is_from_timer = matches!(event, Event::Tick(_) | Event::Upkeep(_));
        let revision_before = self.shown().revision();
        let effects = self.update(event);

        let is_active =
            !is_from_timer || !effects.is_empty() || self.shown().revision() != revision_before;
        (effects, is_active)
    }

    /// Whether the passage of time could change anything. If not, the app can stop sending
    /// [`Event::Tick`]s and drawing frames until some other event arrives.
    pub(crate) fn needs_ticks(&self) -> bool {
        if self.is_hidden_slide() {
            return false;
        }

        let is_running = self.playground.is_playing() || self.playground.is_busy();
        let has_pending_work = self.has_challenge_work()
            || self.upcoming.next.is_some()
            || !self.pending_events.is_empty()
            || self.awaits_program()
            || self.is_loading();

        // Stopping the timers by mistake would hang the app, so don't risk it in these modes.
        let is_unusual_mode = !matches!(self.origin, Origin::Own | Origin::Shared(_))
            || self.participant.is_some()
            || self.server.is_store()
            || self.server.class().is_some()
            || self.second_window.is_open();

        is_running
            || has_pending_work
            || is_unusual_mode
            || self.caption().is_some_and(|caption| caption.is_autoplaying)
    }

    /// Whether [`Event::Upkeep`] has to continue. The timeouts and retries of the connection to a
    /// Kvorum server depend on it, even while the cluster is paused.
    pub(crate) fn needs_upkeep(&self) -> bool {
        self.server.exists() || self.needs_ticks()
    }
}
