//! Brings a backup back without ever giving out a revision for the second time.
//!
//! A backup can't know how far its store went on, or whether it has been restored before, but the
//! clock does. No store commits a million entries per second, so its revisions stay below the
//! number of microseconds since 1970. A restored store continues from that number.

use std::path::Path;
use std::thread;
use std::time::SystemTime;

use anyhow::{Context, Result, anyhow, ensure};
use kvorum_api::{ApiResponse, LiveRequest, Route};
use kvorum_playground::Input;
use kvorum_playground::gateway::unsupported_by_programs;
use kvorum_raft::count;
use kvorum_raft::store::Command;
use kvorum_sim::cluster::{Action, MAX_REVISION_OFFSET, Operation};
use kvorum_sim::program::ENGINE_STACK_BYTES;
use tokio::sync::oneshot;

use super::StoreRun;
use crate::data::DataFolder;
use crate::live_run::{LiveRun, MAX_BATCH_SIZE};
use crate::logging::log;

/// Writes a dump's keys to a new data folder, so that no client can see it half restored.
pub fn load_into_folder(path: &Path, writes: Vec<Command>) -> Result<()> {
    DataFolder::create_with(path, |folder| fill(folder, writes))
}

fn fill(folder: DataFolder, writes: Vec<Command>) -> Result<()> {
    let load = move || {
        let mut store = StoreRun::new(None, Some(folder));
        store.execute_batch([Route::SkipRevisions])?;
        for batch in writes.chunks(MAX_BATCH_SIZE) {
            let to_route = |write: &Command| Route::Request(Operation::Write(write.clone()), None);
            store.execute_batch(batch.iter().map(to_route))?;
        }
        Ok(())
    };

    let thread = thread::Builder::new().stack_size(ENGINE_STACK_BYTES).spawn(load);
    let thread = thread.context("Couldn't start the thread that runs the cluster.")?;
    thread.join().map_err(|_| anyhow!("The cluster stopped unexpectedly."))?
}

impl StoreRun {
    /// Executes requests that share one sync, and fails unless they all succeed.
    fn execute_batch(&mut self, routes: impl IntoIterator<Item = Route>) -> Result<()> {
        let mut responses = Vec::new();
        for route in routes {
            let (requester, response) = oneshot::channel();
            self.start_request(LiveRequest::http(route), requester);
            responses.push(response);
        }
        self.finish_batch();

        for mut response in responses {
            let answer = response.try_recv()?.into_answer();
            ensure!(answer.is_success(), answer.into_text());
        }
        Ok(())
    }

    /// Call this at startup, because the folder's first sync marks the restore as finished.
    pub(super) fn skip_revisions_if_restored(&mut self) {
        let is_restored = self.data.as_ref().is_some_and(DataFolder::is_restored);
        if is_restored && self.unplayable.is_none() && self.skip_revisions().is_success() {
            log!(
                "This folder may be a backup, so new revisions skip ahead of any that its store \
                 has given out."
            );
            self.commit();
        }
    }

    /// Makes new revisions continue from the current time, as of the next sync.
    pub(super) fn skip_revisions(&mut self) -> ApiResponse {
        if self.playground.has_programs() {
            return unsupported_by_programs();
        }
        self.feed.advance_past_tabs(&mut self.playground);
        self.resume_and_trim_history();

        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let now_micros = u64::try_from(now.as_micros()).unwrap_or(u64::MAX);
        let offset = now_micros
            .saturating_sub(count(self.playground.applied()))
            .clamp(self.playground.cluster().revision_offset(), MAX_REVISION_OFFSET);

        if let Err(problem) = self.playground.apply(Input::Act(Action::RevisionOffset(offset))) {
            return ApiResponse::unavailable(problem.to_string());
        }
        self.durability.require_sync();
        ApiResponse::success()
    }
}
