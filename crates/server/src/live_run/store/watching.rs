//! Shows the store to the [`Monitor`](crate::live_run::monitor::Monitor), which ends watches and
//! expires keys. Watchers only ever see what's on disk.

use kvorum_api::{ApiResponse, Watch};
use kvorum_playground::gateway::{enable_revisions, unsupported_by_programs};

use super::StoreRun;
use crate::live_run::{Requester, reply};
use crate::simulation::AWAKE_AFTER_REQUEST;

impl StoreRun {
    /// Accepts a watch, which begins at the end of the batch. It adds nothing to the run.
    pub(super) fn start_watch(&mut self, watch: Watch, requester: Requester) {
        if self.playground.has_programs() {
            return reply(requester, unsupported_by_programs());
        }

        // Catch up with the open tabs, so that the watch sees any write they've already shown.
        self.feed.advance_past_tabs(&mut self.playground);
        enable_revisions(&mut self.playground);
        self.monitor.add_watch(watch, requester);
    }

    /// Tells the watchers about any changes, and starts the watches that have just arrived.
    pub(super) fn update_watchers(&mut self) {
        self.monitor.follow(self.playground.cluster());
        if self.monitor.awaits_election() {
            self.awake_for = AWAKE_AFTER_REQUEST;
        }

        let has_durable_news = self.monitor.has_news_for_watchers() && self.is_disk_healthy();
        if !has_durable_news && !self.monitor.has_new_watches() {
            return;
        }

        if let Some(store) = self.durable_store() {
            self.monitor.show(store);
        } else if let Some(error) = self.data.as_ref().and_then(|data| data.sync_error()) {
            self.monitor.reject_new_watches(&ApiResponse::unavailable(error.to_string()));
        }
    }
}
