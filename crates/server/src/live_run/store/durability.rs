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
//! separately, without putting any requests at risk.

use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{Extent, LiveRequest, RunChange, UpdateTracker};
use kvorum_playground::{Chain, Playground, ServedStore};
use kvorum_raft::Index;
use kvorum_raft::store::Store;
use kvorum_script::{CurlAnswer, Route, served_store};
use kvorum_sim::cluster::{Answer, Operation};

use super::{StoreRun, replay};
use crate::data::{DataError, DataFolder};
use crate::live_run::playing::new_cluster;
use crate::live_run::{LiveRun, reply};

/// More than a line of the journal adds to its command.
const LINE_OVERHEAD_BYTES: usize = 100;

/// How long the next run is postponed after a rollback.
const NEXT_RUN_DELAY: RealTime = RealTime::from_secs(10);

pub(super) struct Durability {
    /// Produces the data folder's updates.
    tracker: UpdateTracker,
    /// The last applied entry at the last update. Reads need no sync until that changes.
    noted: Option<Index>,
    has_write: bool,
    /// The cluster that is on disk, once a read has needed it after a failed sync.
    on_disk: Option<Box<Playground>>,
    /// The time until a postponed next run is tried.
    next_run_in: Option<RealTime>,
}

impl Durability {
    pub(super) fn new() -> Self {
        Self {
            tracker: UpdateTracker::new(Extent::Run),
            noted: None,
            has_write: false,
            on_disk: None,
            next_run_in: None,
        }
    }

    pub(super) fn postpones_next_run(&self) -> bool {
        self.next_run_in.is_some()
    }

    /// Makes this batch end with a sync.
    pub(super) fn note_write(&mut self) {
        self.has_write = true;
    }
}

impl StoreRun {
    /// Tells the data folder how far the cluster has come, after a write, or if its keys have
    /// changed and are needed.
    pub(super) fn note_progress(&mut self, needs_keys: bool) {
        let (playground, Some(data)) = (&self.playground, &mut self.data) else { return };
        let applied = playground.applied().filter(|_| !playground.has_programs());
        let is_known = applied.is_some() && applied == self.durability.noted;
        let has_write = std::mem::take(&mut self.durability.has_write);
        let is_untouched = playground.base().is_none() && playground.recording().actions.is_empty();
        if !has_write && (is_known || is_untouched || !needs_keys) {
            return;
        }
        self.durability.noted = applied;
        if let Some(change) = RunChange::since(&mut self.durability.tracker, playground) {
            data.note(change);
        }
    }

    /// Writes the changes of the run to the data folder, if there is one.
    fn sync(&mut self) -> Result<(), DataError> {
        let Some(data) = &mut self.data else { return Ok(()) };
        data.sync(self.playground.writes() > 0)?;
        self.durability.on_disk = None;
        Ok(())
    }

    /// Syncs the run, and only then sends the answers that depend on it. All answers of a batch
    /// share one sync.
    pub(super) fn commit(&mut self) {
        self.note_progress(!self.requests.answers.is_empty());
        if self.requests.answers.is_empty() && !self.data.as_ref().is_some_and(DataFolder::is_due) {
            return;
        }
        let synced = self.sync();
        for (request, requester, answer) in std::mem::take(&mut self.requests.answers) {
            let answer = match &synced {
                Ok(()) => answer,
                Err(why) => self.read_from_disk(&request).unwrap_or_else(|| {
                    CurlAnswer::unavailable(format!("{why} A write may or may not have happened."))
                }),
            };
            reply(requester, answer);
        }
    }

    /// The last chance to restore a journal that was removed.
    pub(super) fn sync_before_exit(&mut self) {
        if !self.is_synced() || self.data.as_ref().is_some_and(DataFolder::is_due) {
            // The data folder has already reported the failure.
            let _ = self.sync();
        }
    }

    pub(super) fn is_synced(&self) -> bool {
        self.data.as_ref().and_then(DataFolder::failure).is_none()
    }

    /// A copy of the keys, none of which a crash would lose.
    pub(super) fn durable_store(&mut self) -> Option<Store> {
        self.note_progress(true);
        let is_on_disk = self.is_synced() && self.sync().is_ok();
        let playground = if is_on_disk { &self.playground } else { self.cluster_on_disk()? };
        Some(served_store(playground.cluster()).map(|(_, store)| store.clone()).unwrap_or_default())
    }

    /// Repeats a failed sync. Call it before anything changes the cluster.
    pub(super) fn check_disk(&mut self) -> Result<(), DataError> {
        if self.is_synced() { Ok(()) } else { self.sync() }
    }

    /// Returns to the cluster that is on disk if this write is much smaller than the ones that
    /// didn't fit, and would otherwise be stuck behind them. Returns whether it did so.
    pub(super) fn roll_back_for(&mut self, request: &LiveRequest) -> bool {
        let Some(data) = self.data.as_ref().filter(|data| data.failure().is_some()) else {
            return false;
        };
        let (Some(backlog), Some(write)) = (data.backlog_bytes(), request.write()) else {
            return false;
        };
        // A rollback costs a replay, so each one must at least halve the backlog.
        if backlog < 2 * (write.to_string().len() + LINE_OVERHEAD_BYTES) {
            return false;
        }
        // Nobody may still be waiting for a write that is about to be discarded.
        self.finish_batch();
        self.check_disk().is_err() && self.roll_back()
    }

    /// Returns whether it has succeeded.
    fn roll_back(&mut self) -> bool {
        let stored = self.data.as_ref().and_then(|data| data.backlog_bytes().and(data.run()));
        let Some(run) = stored.cloned() else { return false };
        if self.switch_to(run).is_err() {
            return false;
        }
        if let Some(data) = &mut self.data {
            data.discard_backlog();
        }
        // A page may have shown the answer to its request, which the journal need not reach.
        self.playground.finish_run();
        self.durability.next_run_in = Some(NEXT_RUN_DELAY);
        true
    }

    /// Begins a postponed run between two batches, so that no request fails if it still doesn't fit.
    pub(super) fn retry_next_run(&mut self, real: RealTime) {
        let Some(delay) = &mut self.durability.next_run_in else { return };
        *delay = delay.saturating_sub(real);
        if !delay.is_zero() {
            return;
        }
        self.finish_batch();
        if !self.is_synced() {
            return;
        }
        self.durability.next_run_in = None;
        self.make_room();
        self.durability.note_write();
        self.commit();
        if !self.is_synced() && self.roll_back() {
            // This clears the failure, or else the data folder keeps it.
            let _ = self.sync();
        }
    }

    /// The answer to a request while the folder can't be written. A write tries again first.
    pub(super) fn answer_without_disk(&mut self, request: &LiveRequest) -> Option<CurlAnswer> {
        let why = self.data.as_ref()?.failure()?;
        if matches!(Route::try_from(request), Ok(Route::Health)) {
            return Some(CurlAnswer::unavailable(why.to_string()));
        }
        self.read_from_disk(request)
            .or_else(|| Some(CurlAnswer::unavailable(self.sync().err()?.to_string())))
    }

    /// Answers a read from the run that is on disk; `None` for other requests.
    fn read_from_disk(&mut self, request: &LiveRequest) -> Option<CurlAnswer> {
        match Route::try_from(request) {
            Ok(Route::List(listing)) => Some(self.cluster_on_disk()?.list(&listing)),
            Ok(Route::Request(Operation::Read { key, .. }, _)) => {
                let store = served_store(self.cluster_on_disk()?.cluster());
                let value = store.and_then(|(_, store)| store.get(&key).cloned());
                Some(CurlAnswer::from_answer(&Answer::Value(value)))
            }
            Ok(_) => None,
            Err(answer) => Some(answer),
        }
    }

    /// `None` if its nodes run a program, which has to be asked, or if it may be out of date.
    fn cluster_on_disk(&mut self) -> Option<&Playground> {
        if self.data.as_ref()?.is_displaced() {
            return None;
        }
        if self.durability.on_disk.is_none() {
            let playground = match self.data.as_ref()?.run() {
                Some(run) => replay(run.clone()).ok()?,
                None => new_cluster(None),
            };
            self.durability.on_disk = Some(Box::new(playground));
        }
        self.durability.on_disk.as_deref().filter(|playground| !playground.has_programs())
    }
}
