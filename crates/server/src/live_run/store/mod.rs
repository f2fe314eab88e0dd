//! Runs the cluster when the server is started with `--data` or `--listen`. In this mode, the
//! server runs the simulation itself and never waits for a browser tab.
//!
//! Requests that arrive together are handled as a batch, and [`requests`] advances the simulation
//! until they've all finished. If there's a data folder, [`durability`] then syncs the changes to
//! disk. Only after that does the server respond to clients and update the open tabs (see
//! [`pages`]) and the watchers (see [`watching`]). During a class, students follow the teacher's
//! tab, as described in [`presenter`]. [`restoring`] brings a backup back.

mod durability;
mod pages;
mod presenter;
mod requests;
mod restoring;
#[cfg(test)]
mod tests;
mod watching;

use durability::Durability;
use kvorum_api::LiveRequest;
use kvorum_determinism::time::RealTime;
use kvorum_playground::gateway::repair_advice;
use kvorum_playground::{Input, Playground, Problem, SavedRun};
use kvorum_raft::Index;
use kvorum_server_protocol::{Feed, FromPage, Replacement, is_untouched};
use pages::Pages;
use presenter::Presenter;
use requests::Requests;
pub use restoring::load_into_folder;

use super::classroom::{ClassSource, Classroom};
use super::monitor::Monitor;
use super::{LiveRun, PageId, Requester, ToPage};
use crate::data::DataFolder;
use crate::logging::log;
use crate::simulation::modules::can_replay;
use crate::simulation::restore::{ReplayError, replay};
use crate::simulation::{
    DEFAULT_NODE_COUNT, DEFAULT_SEED, new_cluster, open_at_end, resume_if_paused,
};

const NO_PREVIOUS: &str = "nothing was changed because the previous cluster is no longer available";

pub(super) struct StoreRun {
    playground: Playground,
    /// Set if the data folder's run can't be replayed. All requests are rejected until the user
    /// starts over, and `playground` is only a placeholder.
    unplayable: Option<UnplayableRun>,
    /// The cluster that *Start over* replaced, which *Undo* can bring back.
    previous: Option<SavedRun>,
    /// How much longer the cluster keeps running in real time after the last request. When this
    /// reaches zero, it only advances to keep up with an open tab or a class.
    awake_for: RealTime,
    requests: Requests,
    data: Option<DataFolder>,
    durability: Durability,
    monitor: Monitor,
    /// Produces the updates for open tabs, and tracks how far ahead of the server they may be.
    feed: Feed,
    pages: Pages,
    classroom: Option<Classroom>,
    presenter: Option<Presenter>,
}

/// A stored run that this server can't replay, for example because a Go module is missing.
struct UnplayableRun {
    run: SavedRun,
    error: ReplayError,
}

impl LiveRun for StoreRun {
    fn classroom(&mut self) -> Option<&mut Classroom> {
        self.classroom.as_mut()
    }

    fn monitor(&mut self) -> &mut Monitor {
        &mut self.monitor
    }

    fn applied_index(&mut self) -> Option<Index> {
        self.playground.applied()
    }

    fn submit(&mut self, request: LiveRequest, requester: Requester) {
        self.start_request(request, requester);
    }

    /// Sends a student's request to the cluster that the class is watching. That's the store unless
    /// the teacher's tab is showing another run, such as a lesson.
    fn submit_for_participant(&mut self, request: LiveRequest, requester: Requester) {
        if let Some(presenter) = &mut self.presenter
            && self.pages.shows_other_run(presenter.page)
        {
            presenter.forward(request, requester);
        } else {
            self.start_request(request, requester);
        }
    }

    fn on_page_message(&mut self, page: PageId, message: FromPage, to_page: ToPage) {
        self.handle_page_message(page, message, to_page);
    }

    fn on_disconnect(&mut self, page: PageId) {
        self.pages.remove(page);
        self.choose_presenter();
    }

    /// Runs the batch's requests to completion, syncs them, and responds. Tabs are updated last, so
    /// that they never see a write that a crash could still undo.
    fn finish_batch(&mut self) {
        self.finish_requests();
        self.commit();
        self.update_watchers();
        self.update_pages();
    }

    fn shut_down(&mut self) {
        self.sync_before_exit();
    }

    fn tick(&mut self, elapsed: RealTime) {
        self.retry_postponed_run(elapsed);

        if self.runs_in_real_time() {
            self.awake_for = self.awake_for.saturating_sub(elapsed);
            self.resume_and_trim_history();
            // This fails once a cluster that runs a program reaches its limits. Time then stops,
            // and clients get the reason in their responses.
            let _ = self.playground.apply(Input::Advance(elapsed));
        }

        self.update_classroom();
    }
}

impl StoreRun {
    /// Continues the run in the data folder, or starts a new cluster if there isn't one.
    pub(super) fn new(classroom: Option<Classroom>, data: Option<DataFolder>) -> Self {
        let mut restored = None;
        let mut unplayable = None;
        if let Some(run) = data.as_ref().and_then(DataFolder::run) {
            match restore_at_startup(run.clone()) {
                Ok(playground) => restored = Some(playground),
                Err(error) => unplayable = Some(UnplayableRun { run: run.clone(), error }),
            }
        }

        // The server has the real cluster, so students don't have to wait for a tab to bring one.
        if let Some(classroom) = &classroom {
            classroom.confirm_run();
        }

        let mut live_run = Self {
            playground: restored.unwrap_or_else(|| new_cluster(None)),
            unplayable,
            previous: None,
            awake_for: RealTime::ZERO,
            requests: Requests::default(),
            data,
            durability: Durability::new(),
            monitor: Monitor::default(),
            feed: Feed::default(),
            pages: Pages::default(),
            classroom,
            presenter: None,
        };
        live_run.skip_revisions_if_restored();
        live_run.leave_full_run();
        live_run
    }

    /// A copy of the store's run, even if this server can't replay it.
    fn saved_run(&self) -> SavedRun {
        match &self.unplayable {
            Some(unplayable) => unplayable.run.clone(),
            None => self.playground.saved_run(),
        }
    }

    /// Whether the server should advance the cluster on its own. It does so briefly after each
    /// request, and while students are watching without a teacher's tab to set the pace.
    fn runs_in_real_time(&self) -> bool {
        let has_students = self
            .classroom
            .as_ref()
            .is_some_and(|classroom| classroom.class().has_connected_participants());
        !self.awake_for.is_zero() || (has_students && self.presenter.is_none())
    }

    /// Brings the class up to date. It follows the teacher's tab if one is visible, and the
    /// server's own cluster otherwise.
    fn update_classroom(&mut self) {
        let source = match &self.presenter {
            Some(presenter) => ClassSource::Page(&presenter.sender),
            None if self.is_disk_healthy() => ClassSource::Server(&self.playground),
            // The cluster may contain writes that aren't on disk, which students must not see.
            None => ClassSource::Nobody,
        };

        if let Some(classroom) = &mut self.classroom {
            classroom.update(source, self.data.as_mut());
        }
    }

    /// Gets the cluster ready to advance. Resumes it if it's paused and, if its history has grown
    /// too long, starts a new run from a checkpoint.
    fn resume_and_trim_history(&mut self) {
        resume_if_paused(&mut self.playground);
        if !self.should_end_run() {
            return;
        }

        self.feed.finish_run(&mut self.playground);

        // Queue the old run's last writes even though the checkpoint includes them, so that they
        // can still be salvaged if the checkpoint's record is damaged.
        if self.unplayable.is_none() {
            self.queue_if_keys_changed();
        } else {
            // The playground is only a placeholder, which must not overwrite the stored run.
            self.queue_if_written();
        }

        // The next run won't remember which keys this one has changed.
        self.monitor.follow(self.playground.cluster());
        self.playground.begin_next_run();
    }

    /// Whether it's time to drop the run's history and continue from a checkpoint.
    fn should_end_run(&self) -> bool {
        if self.durability.is_next_run_postponed() {
            return false;
        }

        // Ending a run in the middle of a batch costs an extra round of replication and an extra
        // sync. A large store ends its runs so often that it's worth waiting for the next batch.
        if self.requests.has_pending() {
            return self.playground.is_outgrown();
        }
        Feed::is_run_complete(&self.playground)
    }

    /// Starts serving `run` instead of the current cluster. If it can't be opened, nothing changes.
    fn switch_to(&mut self, run: SavedRun) -> Result<(), Problem> {
        let mut playground = Playground::new(DEFAULT_NODE_COUNT, DEFAULT_SEED);
        open_at_end(&mut playground, run)?;
        self.playground = playground;

        // The journal, the tabs, and the class normally get incremental updates, but now they all
        // need the whole run.
        self.durability = Durability::new();
        self.feed.forget_cluster();
        self.monitor.forget_cluster();
        if let Some(classroom) = &mut self.classroom {
            classroom.forget_cluster();
        }
        Ok(())
    }

    /// Handles *Start over*, which replaces the cluster with a new one, and *Undo*, which brings
    /// the previous one back. Either way, the replaced cluster is backed up in the data folder.
    fn replace_cluster(&mut self, replacement: Replacement) -> Result<(), String> {
        let new_run = match replacement {
            Replacement::New { nodes, seed } => Playground::new(nodes, seed).saved_run(),
            Replacement::Previous => self.previous.clone().ok_or(NO_PREVIOUS)?,
        };

        // The backup has to include every write that a client or a tab sees succeed.
        self.finish_requests();
        self.feed.advance_past_tabs(&mut self.playground);
        let old_run = self.saved_run();
        let had_data = self.may_have_data();

        self.switch_to(new_run).map_err(|problem| ReplayError::Rejected(problem).to_string())?;
        self.unplayable = None;
        self.awake_for = RealTime::ZERO;
        self.durability.require_sync();

        // Decide what *Undo* restores. An empty cluster doesn't take the place of an earlier one,
        // or starting over twice would lose the keys that the user expects to get back.
        if replacement == Replacement::Previous || !can_replay(&old_run.archive) {
            self.previous = None;
        } else if had_data || self.previous.is_none() {
            self.previous = Some(old_run.clone());
        }

        if let Some(data) = &mut self.data
            && !is_untouched(&old_run)
        {
            data.queue_replaced_run(old_run);
        }
        Ok(())
    }

    /// Whether the cluster has any keys. If it runs a user's program, we have to assume it does.
    fn may_have_data(&self) -> bool {
        let latest_store = self.playground.cluster().latest_store();
        latest_store.is_some_and(|(_, store)| store.bytes() > 0) || self.playground.has_programs()
    }
}

/// Rebuilds the cluster from the data folder's run, and warns if it still has active faults.
fn restore_at_startup(run: SavedRun) -> Result<Playground, ReplayError> {
    let mut playground = replay(run)?;

    // Tabs run ahead of the journal, so a request that's still pending here may already have been
    // shown to succeed. Finish it before serving anyone.
    playground.finish_run();

    if let Some(advice) = repair_advice(&playground) {
        log!("Faults or experiments from the last session are still active. {advice}");
    }
    Ok(playground)
}
