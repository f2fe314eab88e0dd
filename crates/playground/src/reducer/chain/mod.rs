//! Limits the size of a long-lived cluster's history by splitting it into a chain of runs.
//!
//! When a run gets too long, the playground captures a checkpoint called a [`Base`], starts a new
//! run from it, and discards the old run.

use std::sync::Arc;

use kvorum_determinism::time::Time;
use kvorum_raft::{Behavior, Index, Node, SnapshotData};
use kvorum_script::recording::{LIMITS, Recording, RunPosition};
use kvorum_sim::cluster::{CLIENT_TIMEOUT, Checkpoint, Cluster};

use crate::formats::SavedRun;
use crate::history::run::ShownRun;
use crate::history::{Base, Beginning};
use crate::{Input, MirrorUpdate, Playground, Problem, ServedStore};

/// A run is kept until its actions outweigh its base, within these bounds. The upper one leaves
/// room for the longest request below the limit of a branch.
const MIN_ACTION_BYTES: usize = 256_000;
const MAX_ACTION_BYTES: usize = LIMITS.branch_bytes * 3 / 4;

/// A start, and a page that opens, replay at most this much.
const MAX_ACTIONS: usize = 4_000;
const MAX_EVENTS: u64 = 300_000;

/// A snapshot with more chunks takes too long to reach a new node. The next run has larger chunks.
const MAX_SNAPSHOT_CHUNKS: usize = 48;

/// The methods of a playground for runs with a base. They are in a trait, so that the library does
/// not offer them.
pub trait Chain {
    fn base(&self) -> Option<&Arc<Base>>;

    /// The archive with its base.
    fn saved_run(&self) -> SavedRun;

    /// Begins to open a run, as [`Input::Open`] does.
    fn open(&mut self, run: SavedRun) -> Result<(), Problem>;

    /// Opens a run in one piece.
    fn open_at_once(&mut self, run: SavedRun) -> Result<(), Problem>;

    /// Begins to mirror the shown branch of a run. Returns the update that adds its actions.
    fn mirror_from_base(&mut self, run: SavedRun) -> Option<MirrorUpdate>;

    /// Whether the run has grown enough to be dropped, and plays at its end.
    fn is_outgrown(&self) -> bool;

    /// Plays to an instant at which the run can end without losing a request.
    fn finish_run(&mut self);

    /// Continues the cluster in a new run. The result depends only on the shown instant, so a page
    /// that follows can do the same. Returns `false` if the nodes run a program.
    fn begin_next_run(&mut self) -> bool;

    /// Finishes the run, and begins the next.
    fn drop_history(&mut self) -> bool {
        self.finish_run();
        self.begin_next_run()
    }
}

impl Chain for Playground {
    fn base(&self) -> Option<&Arc<Base>> {
        self.history().beginning.base.as_ref()
    }

    fn saved_run(&self) -> SavedRun {
        SavedRun { base: self.base().cloned(), archive: self.archive() }
    }

    fn open(&mut self, run: SavedRun) -> Result<(), Problem> {
        if run.base.is_none() {
            return self.apply(Input::Open(Box::new(run.archive)));
        }
        if self.is_mirror() {
            return Err(Problem::IsMirror);
        }
        self.revision += 1;
        self.begin_opening(run)
    }

    fn open_at_once(&mut self, run: SavedRun) -> Result<(), Problem> {
        self.open(run)?;
        self.finish_job()
    }

    fn mirror_from_base(&mut self, SavedRun { base, archive }: SavedRun) -> Option<MirrorUpdate> {
        let Recording { cluster_config, actions } =
            archive.branches.into_iter().nth(archive.current)?.recording;
        let beginning = Beginning { behavior: archive.behavior.unwrap_or(Behavior::FIRST), base };
        self.mirror_run(Recording { cluster_config, actions: Vec::new() }, beginning);
        // The new actions may begin before the instant that is shown.
        let first = self.history().keyframes_until(RunPosition::default()).next()?.clone();
        self.show(first);
        let (history, playback) = self.shown.run.parts();
        *history = history.fork(playback);
        Some(MirrorUpdate::Actions(actions))
    }

    fn is_outgrown(&self) -> bool {
        let cluster = self.run().cluster();
        let is_paused_by_user = !self.playing && self.shown.run.check_time().is_ok();
        if cluster.has_programs() || is_paused_by_user || self.is_past() || self.job.is_some() {
            return false;
        }
        let base_bytes = self.base().map_or(0, |base| base.bytes());
        let bytes_of_branches: usize =
            self.shown.run.branches.iter().map(|branch| branch.history.bytes).sum();
        self.history().bytes >= base_bytes.clamp(MIN_ACTION_BYTES, MAX_ACTION_BYTES)
            || bytes_of_branches >= LIMITS.bytes / 2
            || self.recording().actions.len() >= MAX_ACTIONS
            || cluster.events() >= MAX_EVENTS
            || cluster.now() >= Time::from_micros(LIMITS.time.as_micros() / 2)
            || has_slow_snapshots(cluster)
    }

    #[inline(never)]
    fn finish_run(&mut self) {
        // A run pauses at its limits.
        self.playing |= self.shown.run.check_time().is_err();
        self.play_until(|cluster| {
            cluster.request_traces().all(|request| !request.client.is_by_hand())
        });
        // A snapshot on its way would begin again, and under load never arrive.
        let applied = self.applied();
        self.play_until(|cluster| have_followers_reached(cluster, applied));
    }

    #[inline(never)]
    fn begin_next_run(&mut self) -> bool {
        let Some(base) = self.next_base() else { return false };
        let beginning = Beginning { behavior: self.behavior(), base: Some(Arc::new(base)) };
        let mut run =
            ShownRun::new(self.allocate_run_id(), self.recording().cluster_config, beginning);
        run.introduction = self.introduction().clone();
        self.replace_run(run);
        self.revision += 1;
        true
    }
}

impl Playground {
    /// Plays for at most as long as a client waits.
    fn play_until(&mut self, is_reached: impl Fn(&Cluster) -> bool) {
        let end = self.now() + CLIENT_TIMEOUT;
        // A script that fails meanwhile says so in the console.
        while !is_reached(self.run().cluster()) && self.go_on(end).unwrap_or(true) {}
    }

    fn next_base(&self) -> Option<Base> {
        let checkpoint = Checkpoint::of(self.run().cluster())?;
        Some(Base {
            runs: self.base().map_or(0, |base| base.runs) + 1,
            writes: self.writes(),
            broken: self.ever_broken(),
            run: checkpoint.to_run(self.recording().cluster_config, self.behavior())?,
            checkpoint,
        })
    }
}

/// Chunks below the usual size are the user's experiment, and no reason to drop its history.
fn has_slow_snapshots(cluster: &Cluster) -> bool {
    let chunk =
        cluster.settings().snapshot_chunk.max(kvorum_raft::Settings::default().snapshot_chunk);
    let mut snapshots = cluster.running_nodes().filter_map(Node::snapshot);
    snapshots.any(|snapshot| snapshot.data.size() / chunk > MAX_SNAPSHOT_CHUNKS)
}

/// Whether all running nodes that the leader can reach have applied this index.
fn have_followers_reached(cluster: &Cluster, index: Option<Index>) -> bool {
    let Some(leader) = cluster.leader() else { return true };
    let mut followers =
        cluster.running_nodes().filter(|node| !cluster.network().is_cut(leader, node.id()));
    followers.all(|node| node.last_applied() >= index)
}

#[cfg(test)]
mod tests;
