//! Limits the size of a long-lived cluster's history by splitting it into a chain of runs.
//!
//! When a run gets too long, the playground captures a checkpoint called a [`Base`], starts a new
//! run from it, and discards the old run. Nothing has been recorded in the new run yet, so it uses
//! the newest simulation version. That's how a long-lived cluster gets fixes to the protocol.

use std::sync::Arc;

use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{Index, Node, Role, SimulationVersion};
use kvorum_script::recording::{LIMITS, Recording, RunPosition};
use kvorum_sim::cluster::{CLIENT_TIMEOUT, Checkpoint, Cluster};

use crate::formats::SavedRun;
use crate::history::run::ShownRun;
use crate::history::{Base, Beginning};
use crate::{MirrorUpdate, Playground};

/// A run is kept until its actions take more space than its base, but at least this much.
const MIN_ACTION_BYTES: usize = 256_000;
/// The most space that a run's actions may take. This leaves room for the largest possible request
/// below a branch's size limit.
const MAX_ACTION_BYTES: usize = LIMITS.branch_bytes * 3 / 4;

/// This and [`MAX_EVENTS`] bound how much is replayed when the server starts or a tab opens.
const MAX_ACTIONS: usize = 4_000;
const MAX_EVENTS: u64 = 300_000;

/// A snapshot with more chunks than this takes too long to reach a new node. Starting the next run
/// fixes that, because it uses larger chunks.
const MAX_SNAPSHOT_CHUNKS: usize = 48;

impl Playground {
    /// The checkpoint that the current run started from, unless it's the first run in its chain.
    pub fn base(&self) -> Option<&Arc<Base>> {
        self.history().beginning.base.as_ref()
    }

    /// The run's archive together with its base.
    pub fn saved_run(&self) -> SavedRun {
        SavedRun { base: self.base().cloned(), archive: self.archive() }
    }

    /// Stops keeping the recent history that only views and captions need, in this run and those
    /// that continue it. The recording, the checkers, and the count of writes aren't affected.
    pub fn run_headless(&mut self) {
        self.context.run.playback.is_headless = true;
    }

    /// Starts mirroring a saved run's current branch from its beginning. Returns the update that
    /// adds the branch's actions, which the caller should apply next.
    pub fn mirror_from_base(
        &mut self,
        SavedRun { base, archive }: SavedRun,
    ) -> Option<MirrorUpdate> {
        let current_branch = archive.branches.into_iter().nth(archive.current)?;
        let Recording { cluster_config, actions } = current_branch.recording;

        let beginning = Beginning {
            simulation_version: archive.simulation_version.unwrap_or(SimulationVersion::FIRST),
            base,
        };
        self.mirror_run(Recording { cluster_config, actions: Vec::new() }, beginning);

        // If we were already mirroring this run, the new actions may come before the current
        // instant. Rewind to the start and discard whatever was played.
        let start = self.history().keyframes_until(RunPosition::default()).next()?.clone();
        self.show(start);
        self.discard_future();

        Some(MirrorUpdate::Actions(actions))
    }

    /// Whether it's time to start the next run, because this one is too long and the user isn't
    /// inspecting it.
    pub fn is_outgrown(&self) -> bool {
        // Custom programs can't be checkpointed.
        if self.has_programs() {
            return false;
        }

        // Don't discard history that the user may be looking at. A run also pauses by itself when
        // it reaches its length limit, but that doesn't count.
        let is_paused_by_user = !self.playing && self.context.run.check_length_limit().is_ok();
        if is_paused_by_user || self.is_past() || self.job.is_some() {
            return false;
        }

        self.is_history_too_long() || has_slow_snapshots(self.run().cluster())
    }

    /// Whether the run can take a request of this size and still stay clear of its hard limits.
    /// That's only in doubt if the next run has been put off.
    pub fn has_room_for(&self, request_bytes: usize) -> bool {
        // Keep a tenth of each limit in reserve for finishing the run.
        let is_clear_of = |limit: u64, used: u64| used <= limit - limit / 10;
        is_clear_of(LIMITS.branch_bytes as u64, (self.history().bytes + request_bytes) as u64)
            && is_clear_of(LIMITS.actions as u64, self.recording().actions.len() as u64)
            && is_clear_of(LIMITS.events, self.cluster().events())
            && is_clear_of(LIMITS.time.as_micros(), self.now().as_micros())
    }

    /// Plays until the run can end without losing a request or a leadership transfer.
    pub fn finish_run(&mut self) {
        // A run pauses when it reaches its length limit, but the next run should keep playing.
        if self.context.run.check_length_limit().is_err() {
            self.playing = true;
        }

        // Let the manually sent requests finish.
        self.simulate_until(CLIENT_TIMEOUT, |cluster| {
            cluster.request_traces().all(|request| !request.is_by_hand())
        });

        // A checkpoint would forget a leadership transfer, and then nothing would resume a
        // membership change that's waiting for it. A transfer lasts at most an election timeout.
        let transfer_timeout = self.cluster().settings().election_timeout_max;
        self.simulate_until(transfer_timeout + CLIENT_TIMEOUT, is_leadership_settled);

        // Let the followers catch up. A snapshot transfer would start over in the next run, so
        // under heavy load it might never complete.
        let last_applied = self.applied();
        self.simulate_until(CLIENT_TIMEOUT, |cluster| {
            have_followers_applied(cluster, last_applied)
        });

        // A routine couldn't find out what became of a write that's still being replicated.
        self.simulate_until(CLIENT_TIMEOUT, |cluster| !cluster.has_undecided_actor_write());
    }

    /// Continues the cluster in a new run. The result depends only on the current state, so a tab
    /// that's following the server can do the same. Returns `false` if the nodes run a custom
    /// program.
    pub fn begin_next_run(&mut self) -> bool {
        let Some(base) = self.next_base() else { return false };

        let beginning =
            Beginning { simulation_version: SimulationVersion::NEWEST, base: Some(Arc::new(base)) };
        let mut run =
            ShownRun::new(self.allocate_run_id(), self.recording().cluster_config, beginning);
        run.introduction = self.introduction().clone();
        run.playback.is_headless = self.context.run.playback.is_headless;

        self.replace_run(run);
        self.revision += 1;
        true
    }

    /// Finishes the current run and begins the next one. Returns whether that succeeded.
    pub fn drop_history(&mut self) -> bool {
        self.finish_run();
        self.begin_next_run()
    }
}

impl Playground {
    /// Whether the history is slow to replay, or is getting close to one of a run's hard limits.
    fn is_history_too_long(&self) -> bool {
        let cluster = self.run().cluster();
        let base_bytes = self.base().map_or(0, |base| base.bytes());
        let max_branch_bytes = base_bytes.clamp(MIN_ACTION_BYTES, MAX_ACTION_BYTES);
        let total_bytes: usize =
            self.context.run.branches.iter().map(|branch| branch.history.bytes).sum();

        self.history().bytes >= max_branch_bytes
            || total_bytes >= LIMITS.bytes / 2
            || self.recording().actions.len() >= MAX_ACTIONS
            || cluster.events() >= MAX_EVENTS
            || cluster.now() >= Time::from_micros(LIMITS.time.as_micros() / 2)
    }

    /// Plays until `is_done` returns true, giving up after `timeout`.
    fn simulate_until(&mut self, timeout: Duration, is_done: impl Fn(&Cluster) -> bool) {
        let deadline = self.now() + timeout;
        while !is_done(self.run().cluster()) {
            // Keep going if a script fails. Its error has already been printed in the console.
            let made_progress = self.handle_next_event(deadline).unwrap_or(true);
            if !made_progress {
                break;
            }
        }
    }

    /// Captures the cluster as the base for the next run, or returns `None` if it can't be
    /// checkpointed.
    fn next_base(&self) -> Option<Base> {
        let checkpoint = Checkpoint::of(self.run().cluster())?;
        Some(Base {
            runs: self.base().map_or(0, |base| base.runs) + 1,
            writes: self.writes(),
            broken: self.ever_broken(),
            run: checkpoint.to_run(self.recording().cluster_config, SimulationVersion::NEWEST)?,
            checkpoint,
        })
    }
}

/// Whether any node's snapshot would take too many chunks to transfer.
fn has_slow_snapshots(cluster: &Cluster) -> bool {
    // A chunk size below the default means that the user is experimenting, which is no reason to
    // discard their history.
    let default_chunk_size = kvorum_raft::Settings::default().snapshot_chunk;
    let chunk_size = cluster.settings().snapshot_chunk.max(default_chunk_size);

    let mut snapshots = cluster.running_nodes().filter_map(Node::snapshot);
    snapshots.any(|snapshot| snapshot.data.size() / chunk_size > MAX_SNAPSHOT_CHUNKS)
}

/// Whether no leadership transfer is in progress. The old leader steps down as soon as the target
/// asks for its vote, so the transfer isn't over until that election is.
fn is_leadership_settled(cluster: &Cluster) -> bool {
    if cluster.running_nodes().any(|node| node.transfer().is_some()) {
        return false;
    }

    // The target of a transfer skips PreVote.
    let is_in_election =
        |node: &Node| matches!(node.role(), Role::Candidate(candidate) if !candidate.is_pre_vote());
    cluster.leader().is_some() || !cluster.running_nodes().any(is_in_election)
}

/// Whether every running node that the leader can reach has applied the entry at `index`.
fn have_followers_applied(cluster: &Cluster, index: Option<Index>) -> bool {
    let Some(leader) = cluster.leader() else { return true };
    let mut reachable_nodes =
        cluster.running_nodes().filter(|node| !cluster.network().is_cut(leader, node.id()));
    reachable_nodes.all(|node| node.last_applied() >= index)
}

#[cfg(test)]
mod tests;
