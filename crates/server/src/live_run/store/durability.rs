//! Holds back each response until the data it depends on is safely on disk. Start with `commit`,
//! which syncs a whole batch of requests and then sends their responses.
//!
//! If the server can't write to the data folder, the cluster may contain writes that would be lost
//! in a crash. The clients that sent them are told that the outcome is unknown, and reads are
//! served from the data that's already on disk. If the unsynced writes are too large for the
//! remaining space, the server rolls them back when a much smaller write arrives, so that they
//! don't block it.
//!
//! A long-lived cluster is split into a chain of runs, and starting a new run also takes disk
//! space, because its first record repeats every key that changed in the previous run. After a
//! rollback, the server therefore stays on the current run until it can sync that record
//! separately, without putting any requests at risk. A run can't grow forever, though. Reads are
//! kept out of an overdue run, and once writes have filled it, they have to wait for that record.

use kvorum_api::{ApiResponse, Route, copy_served_store, served_store};
use kvorum_determinism::time::RealTime;
use kvorum_playground::Playground;
use kvorum_raft::Index;
use kvorum_raft::store::{Key, Revision, Store};
use kvorum_server_protocol::{Extent, Feed, RunChange, UpdateTracker};
use kvorum_sim::cluster::{Answer, Operation};

use super::StoreRun;
use crate::data::{DataError, DataFolder};
use crate::live_run::{LiveRun, reply};
use crate::simulation::new_cluster;
use crate::simulation::restore::replay;

/// An upper bound on the bytes that a line in the journal takes up in addition to its command.
const LINE_OVERHEAD_BYTES: usize = 100;

/// A run with less room than this counts as full, even for a small write. Otherwise, the store
/// would keep switching between healthy and unhealthy as smaller writes used up the rest.
const MIN_RUN_ROOM_BYTES: usize = 100_000;

/// How long the next run is postponed after a rollback.
const NEXT_RUN_DELAY: RealTime = RealTime::from_secs(10);

/// Keeps track of how the cluster in memory relates to the one on disk.
pub(super) struct Durability {
    /// Works out what has changed since the last change that was queued for the journal.
    tracker: UpdateTracker,
    /// The last applied log index at the time of that change. As long as it stays the same, no keys
    /// have changed, so reads don't have to write anything to disk.
    queued_index: Option<Index>,
    /// Whether a write, or a user's action in a tab, has yet to be queued for the journal.
    has_unqueued_write: bool,
    /// A cached replay of the run on disk, which serves reads after a sync has failed.
    cluster_on_disk: Option<Box<Playground>>,
    /// After a rollback, the time left until we try to start the next run.
    next_run_delay: Option<RealTime>,
}

impl Durability {
    pub(super) fn new() -> Self {
        Self {
            tracker: UpdateTracker::new(Extent::Run),
            queued_index: None,
            has_unqueued_write: false,
            cluster_on_disk: None,
            next_run_delay: None,
        }
    }

    pub(super) fn is_next_run_postponed(&self) -> bool {
        self.next_run_delay.is_some()
    }

    /// Makes sure that the run is written to disk at the end of this batch, even if no keys change.
    pub(super) fn require_sync(&mut self) {
        self.has_unqueued_write = true;
    }
}

impl StoreRun {
    /// Queues the run's progress for the next sync if a client or a tab has written anything.
    pub(super) fn queue_if_written(&mut self) {
        if self.durability.has_unqueued_write {
            self.queue_progress();
        }
    }

    /// Queues the run's progress for the next sync if there was a write, or if the keys may have
    /// changed for another reason. For example, a write that timed out can still commit later.
    pub(super) fn queue_if_keys_changed(&mut self) {
        if self.durability.has_unqueued_write || self.may_have_unqueued_keys() {
            self.queue_progress();
        }
    }

    /// Whether the keys may have changed since the run was last queued for the journal.
    fn may_have_unqueued_keys(&self) -> bool {
        // A new cluster that no one has used yet doesn't need a journal.
        if self.playground.base().is_none() && self.playground.recording().actions.is_empty() {
            return false;
        }

        match self.applied_index() {
            Some(index) => self.durability.queued_index != Some(index),
            None => true,
        }
    }

    /// The index of the last log entry that the store has applied. Returns `None` if there isn't
    /// one, or if the nodes run a user's program, in which case we can't rely on it.
    fn applied_index(&self) -> Option<Index> {
        if self.playground.has_programs() { None } else { self.playground.applied() }
    }

    /// Queues everything that has happened since the last call, so that the next sync writes it.
    fn queue_progress(&mut self) {
        self.durability.has_unqueued_write = false;
        self.durability.queued_index = self.applied_index();

        if let Some(data) = &mut self.data
            && let Some(change) = RunChange::since(&mut self.durability.tracker, &self.playground)
        {
            data.queue_change(change);
        }
    }

    /// Writes the queued changes to the data folder, if there is one.
    fn sync(&mut self) -> Result<(), DataError> {
        let Some(data) = &mut self.data else { return Ok(()) };
        let has_acked_writes = self.playground.writes() > 0;
        data.sync(has_acked_writes)?;

        // The cached replay of what was on disk is now out of date.
        self.durability.cluster_on_disk = None;
        Ok(())
    }

    fn needs_sync(&self) -> bool {
        self.data.as_ref().is_some_and(DataFolder::needs_sync)
    }

    /// Syncs the run and only then sends the responses that depend on it, so that no client sees
    /// data that a crash could erase. The whole batch shares a single sync (a group commit).
    pub(super) fn commit(&mut self) {
        if self.requests.held_answers.is_empty() {
            // No client is waiting, but there may be other work, such as saving a tab's action.
            self.queue_if_written();
            if !self.needs_sync() {
                return;
            }
        } else {
            // Even a read has to wait until the keys that it saw are on disk.
            self.queue_if_keys_changed();
        }

        let sync_result = self.sync();
        let held_answers = std::mem::take(&mut self.requests.held_answers);
        for (call, answer) in held_answers {
            let answer = match &sync_result {
                Ok(()) => answer,
                Err(error) => self.answer_after_failed_sync(&call.request.route, error),
            };
            reply(call.caller, answer);
        }
    }

    /// The response to a request whose result couldn't be synced. A read falls back on the data
    /// that's on disk. A write's outcome is unknown, because a later sync may still save it.
    fn answer_after_failed_sync(&mut self, route: &Route, error: &DataError) -> ApiResponse {
        if *route == Route::Health {
            return ApiResponse::unavailable(error.to_string());
        }

        self.read_from_disk(route).unwrap_or_else(|| {
            ApiResponse::unavailable(format!("{error} A write may or may not have happened."))
        })
    }

    /// Makes a final attempt to save any unsynced changes, or to restore a journal that someone has
    /// removed, while the data is still in memory.
    pub(super) fn sync_before_exit(&mut self) {
        if !self.is_disk_healthy() || self.needs_sync() {
            // The data folder logs its own failures, and there's nothing else we can do.
            let _ = self.sync();
        }
    }

    /// Whether the last sync succeeded. This is also true if there's no data folder.
    pub(super) fn is_disk_healthy(&self) -> bool {
        self.data.as_ref().and_then(DataFolder::sync_error).is_none()
    }

    /// Returns a copy of the store that contains only data that would survive a crash. Returns
    /// `None` if the disk is failing and the data on it can't be served either.
    pub(super) fn durable_store(&mut self) -> Option<Store> {
        self.queue_if_keys_changed();

        // If the disk is already failing, leave the retries to writes and the retry timer.
        let is_synced = self.is_disk_healthy() && self.sync().is_ok();
        let playground = if is_synced { &self.playground } else { self.cluster_on_disk()? };
        Some(copy_served_store(playground.cluster()))
    }

    /// Retries the last sync if it failed. Call this before changing the cluster, so that changes
    /// that can't be saved don't pile up.
    pub(super) fn retry_failed_sync(&mut self) -> Result<(), DataError> {
        if self.is_disk_healthy() { Ok(()) } else { self.sync() }
    }

    /// On a nearly full disk, a small write can get stuck behind large ones that don't fit. If that
    /// would happen to `route`, discards the unsynced writes and returns `true`.
    pub(super) fn roll_back_to_unblock(&mut self, route: &Route) -> bool {
        if self.is_disk_healthy() || route.write().is_none() {
            return false;
        }
        let Some(backlog_bytes) = self.data.as_ref().and_then(DataFolder::backlog_bytes) else {
            return false;
        };

        // A rollback has to replay the run, so it's only worthwhile if it halves the backlog.
        let write_bytes = line_bytes(route);
        if backlog_bytes < 2 * write_bytes {
            return false;
        }

        // Respond to everyone first, so that no client is left waiting for a discarded write.
        self.finish_batch();

        // Someone may have freed enough space in the meantime.
        if self.retry_failed_sync().is_ok() {
            return false;
        }
        self.try_roll_back(write_bytes)
    }

    /// Discards all unsynced changes and continues from the run that's on disk. Returns `false`
    /// without changing anything if that's impossible or wouldn't help a write of this size.
    fn try_roll_back(&mut self, write_bytes: usize) -> bool {
        // If the whole journal has to be rewritten, a smaller write wouldn't fit either.
        let needs_rewrite = self.data.as_ref().and_then(DataFolder::backlog_bytes).is_none();
        if needs_rewrite {
            return false;
        }

        // A backup that has just been restored must not continue without skipping its revisions.
        if self.data.as_ref().is_some_and(DataFolder::is_restored) {
            return false;
        }

        // If the stored run is full, the write needs the next run's record anyway.
        if self.cluster_on_disk().is_some_and(|stored| is_run_full(stored, write_bytes)) {
            return false;
        }

        // Switch first, so that the backlog is kept if the stored run can't be opened.
        let Some(stored_run) = self.data.as_ref().and_then(DataFolder::run).cloned() else {
            return false;
        };
        if self.switch_to(stored_run).is_err() {
            return false;
        }
        if let Some(data) = &mut self.data {
            data.discard_backlog();
        }

        // Tabs run ahead of the journal, so a request that's still pending here may already have
        // been shown to succeed. Finish it before serving anyone.
        self.playground.finish_run();

        // Starting a new run takes a large record, which would block small writes all over again.
        self.durability.next_run_delay = Some(NEXT_RUN_DELAY);
        true
    }

    /// A rollback postpones the start of the next run, because its first record may not fit on the
    /// disk. This counts down the delay and then tries again.
    pub(super) fn retry_postponed_run(&mut self, elapsed: RealTime) {
        let Some(delay) = &mut self.durability.next_run_delay else { return };
        *delay = delay.saturating_sub(elapsed);
        if !delay.is_zero() {
            return;
        }

        // Get all current requests onto the disk first, so that they can't fail with the new run.
        self.finish_batch();
        if !self.is_disk_healthy() {
            return;
        }

        self.start_postponed_run();

        // If it still doesn't fit, go back to the old run, which also restarts the delay.
        if !self.is_disk_healthy() && self.try_roll_back(LINE_OVERHEAD_BYTES) {
            // With the backlog gone, this should clear the error. If not, the folder remembers it.
            let _ = self.sync();
        }
    }

    /// Stops postponing the next run if the current one has no room for `route`, or for a tab's
    /// action if that's `None`. If the next run doesn't fit on the disk, clients are then told how
    /// much space it needs, rather than that the cluster has reached the limits of a run.
    pub(super) fn make_room_in_run(&mut self, route: Option<&Route>) {
        if !self.durability.is_next_run_postponed() {
            return;
        }

        if is_run_full(&self.playground, route.map_or(LINE_OVERHEAD_BYTES, line_bytes)) {
            self.finish_batch();
            self.start_postponed_run();
        }
    }

    /// If the server was stopped with a full run, no write can succeed until the next run is on
    /// disk. Trying that at startup lets `/health` report a full disk before any write has failed.
    pub(super) fn leave_full_run(&mut self) {
        if is_run_full(&self.playground, LINE_OVERHEAD_BYTES) && !self.playground.has_programs() {
            self.start_postponed_run();
        }
    }

    /// Starts the next run, if it's due, and tries to sync its first record.
    fn start_postponed_run(&mut self) {
        self.durability.next_run_delay = None;
        self.resume_and_trim_history();
        self.durability.require_sync();
        self.commit();
    }

    /// While the next run is overdue, looks up a key directly in the store, so that reads can't use
    /// up the room that the run has left. Returns `None` at other times and for other requests.
    pub(super) fn read_if_run_is_overdue(&mut self, route: &Route) -> Option<ApiResponse> {
        if !self.durability.is_next_run_postponed() || !Feed::is_run_complete(&self.playground) {
            return None;
        }
        let Route::Request(read @ Operation::Read { key, .. }, _) = route else { return None };

        // Catch up with the open tabs, so that the read sees any write they've already shown.
        self.feed.advance_past_tabs(&mut self.playground);
        Some(look_up(&self.playground, read, key))
    }

    /// Responds to a request without involving the cluster if the last sync failed. Returns `None`
    /// if the disk is healthy or has just recovered, so the request can proceed as usual.
    pub(super) fn answer_if_disk_failing(&mut self, route: &Route) -> Option<ApiResponse> {
        let sync_error = self.data.as_ref()?.sync_error()?;

        if *route == Route::Health {
            return Some(ApiResponse::unavailable(sync_error.to_string()));
        }
        if let Some(answer) = self.read_from_disk(route) {
            return Some(answer);
        }

        // Anything else needs a working disk. Rejecting a write before it reaches the cluster lets
        // the client be sure that it didn't happen.
        match self.sync() {
            Ok(()) => None,
            Err(error) => Some(ApiResponse::unavailable(error.to_string())),
        }
    }

    /// Serves a read from the data that's on disk, ignoring any unsynced writes. Returns `None` if
    /// the request isn't a read or that data can't be used.
    fn read_from_disk(&mut self, route: &Route) -> Option<ApiResponse> {
        match route {
            Route::List(listing) => Some(self.cluster_on_disk()?.list(listing)),
            Route::Request(read @ Operation::Read { key, .. }, _) => {
                Some(look_up(self.cluster_on_disk()?, read, key))
            }
            // An HTTP client's watch waits in the monitor, which shows it only durable data.
            Route::Request(
                Operation::Write(_) | Operation::Change(_) | Operation::Watch { .. },
                _,
            )
            | Route::Watch(_)
            | Route::AddNode
            | Route::Cluster
            | Route::Health
            | Route::Repair
            | Route::SkipRevisions => None,
        }
    }

    /// Replays the run that's on disk so that reads can be served from it, and caches the result
    /// until the next successful sync. Returns `None` if reads can't be served that way.
    fn cluster_on_disk(&mut self) -> Option<&Playground> {
        // If another server has taken over the folder, our copy of the run may be out of date.
        let data = self.data.as_ref()?;
        if data.is_taken_over() {
            return None;
        }

        if self.durability.cluster_on_disk.is_none() {
            let playground = match data.run() {
                Some(run) => replay(run.clone()).ok()?,
                None => new_cluster(None),
            };
            self.durability.cluster_on_disk = Some(Box::new(playground));
        }

        // We can't look up keys in a user's program directly. It has to be sent a request.
        let playground = self.durability.cluster_on_disk.as_deref()?;
        if playground.has_programs() { None } else { Some(playground) }
    }
}

fn is_run_full(playground: &Playground, request_bytes: usize) -> bool {
    !playground.has_room_for(request_bytes.max(MIN_RUN_ROOM_BYTES))
}

/// Estimates the size of the line that a request adds to the run and to the journal.
fn line_bytes(route: &Route) -> usize {
    route.write().map_or(0, |write| write.to_string().len()) + LINE_OVERHEAD_BYTES
}

/// Reads a key's latest committed value, without sending the cluster a request.
fn look_up(playground: &Playground, read: &Operation, key: &Key) -> ApiResponse {
    let stored = served_store(playground.cluster()).and_then(|(_, store)| store.stored(key));
    let value = stored.map(|stored| stored.value.clone());
    let revision = stored.map_or(Revision::MISSING, |stored| stored.revision);
    ApiResponse::of(read, &Answer::Value(value), Some(revision))
}
