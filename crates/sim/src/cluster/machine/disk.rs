//! A simulated disk, on which a write becomes durable only when its fsync finishes.
//!
//! The disk runs one fsync at a time, and any writes that arrive in the meantime are batched into
//! the next one. A crash normally loses everything that isn't durable, but it can also leave behind
//! the first part of the data that was being synced. When the node restarts, it keeps the complete
//! records and uses a checksum to detect and discard the torn one at the end (see `wal.rs`).
//!
//! A disk that's full or failing rejects writes, which stops the node (`Fault::Stopped`). A disk
//! can also *lie* by confirming writes that would still be lost in a crash. Raft's guarantees don't
//! hold on such a disk.
//!
//! Every write moves through the same stages, and never overtakes an earlier write:
//!
//! ```text
//! waiting -> syncing -> write_cache -> durable
//! ```
//!
//! The order matters for two reasons. Each write describes a change to the log that the previous
//! one left, so skipping one could leave a gap. And a node takes the confirmation of one write to
//! mean that all of its earlier writes are durable too.

use std::collections::VecDeque;
use std::fmt;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{DurableState, SharedEntries, Ticket, Write};

use super::wal;

/// A machine's disk.
#[derive(Clone, Debug)]
pub struct Disk {
    fsync_duration: Duration,
    durable: DurableState,
    state: DiskState,
    /// Writes that a lying disk has confirmed but hasn't made durable, oldest first. The next
    /// honest fsync flushes them.
    write_cache: VecDeque<Write>,
    /// The total number of confirmed writes that crashes have destroyed.
    lost_writes: u64,
    /// The writes in the current fsync, oldest first. This is empty if the disk is idle.
    syncing: Vec<Write>,
    /// When the current fsync started. This is meaningless if the disk is idle.
    fsync_started_at: Time,
    /// Writes that arrived during the current fsync and must wait for the next, oldest first.
    waiting: VecDeque<Write>,
    /// The bytes that a crash left after the last durable write. The next restart reads them.
    tail: Vec<u8>,
}

/// How a disk handles writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DiskState {
    /// Writes are durable once their fsync finishes.
    #[default]
    Good,
    /// The disk is out of space, so writes fail immediately.
    Full,
    /// Each fsync takes its usual time and then fails.
    Failing,
    /// Each fsync reports success, but the writes stay in a cache that a crash destroys.
    Lying,
}

impl DiskState {
    pub const ALL: [Self; 4] = [Self::Good, Self::Full, Self::Failing, Self::Lying];

    /// The keyword for this state in scripts.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Good => "ok",
            Self::Full => "full",
            Self::Failing => "failing",
            Self::Lying => "lies",
        }
    }

    /// Whether an fsync reports success, truthfully or not.
    pub const fn takes_writes(self) -> bool {
        matches!(self, Self::Good | Self::Lying)
    }
}

impl fmt::Display for DiskState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The result of an fsync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cluster) enum FsyncResult {
    /// The disk reports success.
    Done {
        /// The newest write in the fsync. Confirming it also confirms every earlier write.
        newest_ticket: Option<Ticket>,
        /// Whether more writes were waiting, so that another fsync has started. If so, the caller
        /// must schedule its completion, or the disk will stay busy forever.
        started_next_fsync: bool,
    },
    /// The disk is full or failing, so none of the writes became durable.
    Refused,
}

/// What a restarting node found after the last durable write on its disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskRecovery {
    /// The number of writes that survived the crash intact, even though they weren't durable yet.
    pub whole: usize,
    /// The number of bytes that were discarded because they were only part of a write.
    pub torn_bytes: usize,
}

impl Disk {
    /// The default duration of an fsync.
    pub const FSYNC: Duration = Duration::from_millis(2);

    /// The number of writes that fit in a lying disk's cache. Older writes do become durable.
    pub const CLAIMS: usize = 1_000;

    pub(in crate::cluster) fn new(fsync_duration: Duration) -> Self {
        Self {
            fsync_duration,
            durable: DurableState::default(),
            state: DiskState::default(),
            write_cache: VecDeque::new(),
            lost_writes: 0,
            syncing: Vec::new(),
            fsync_started_at: Time::ZERO,
            waiting: VecDeque::new(),
            tail: Vec::new(),
        }
    }

    /// Creates a healthy, idle disk that already contains `durable`.
    pub(in crate::cluster) fn with_contents(durable: DurableState) -> Self {
        Self { durable, ..Self::new(Self::FSYNC) }
    }

    /// How long an fsync takes.
    pub fn fsync(&self) -> Duration {
        self.fsync_duration
    }

    pub fn state(&self) -> DiskState {
        self.state
    }

    /// Changes how the disk handles writes. This also affects an fsync that's already running,
    /// because the outcome is decided only when it finishes.
    pub(in crate::cluster) fn set_state(&mut self, state: DiskState) {
        self.state = state;
    }

    /// The total number of writes that the disk confirmed and then lost in a crash.
    pub fn lost(&self) -> u64 {
        self.lost_writes
    }

    /// Changes the duration of future fsyncs. One that's already running finishes on schedule.
    pub(in crate::cluster) fn set_fsync(&mut self, duration: Duration) {
        self.fsync_duration = duration;
    }

    /// The state that is certain to survive a crash.
    pub fn durable(&self) -> &DurableState {
        &self.durable
    }

    /// Saves memory by sharing the durable log's entries with identical ones in other logs.
    pub(in crate::cluster) fn share_log(&mut self, shared: &mut SharedEntries) {
        self.durable.log.share(shared);
    }

    /// The number of bytes that a crash left after the last durable write.
    pub fn unread_bytes(&self) -> usize {
        self.tail.len()
    }

    /// How long an fsync that starts now will take to return. A full disk fails immediately.
    pub(in crate::cluster) fn next_fsync_latency(&self) -> Duration {
        if self.state == DiskState::Full { Duration::ZERO } else { self.fsync_duration }
    }

    pub(in crate::cluster) fn is_syncing(&self) -> bool {
        !self.syncing.is_empty()
    }

    /// Whether the disk is in the middle of an fsync that takes at least `limit`.
    pub fn hangs(&self, now: Time, limit: Duration) -> bool {
        // The configured duration reveals a slow fsync as soon as it starts. The elapsed time
        // catches one that's still running after the user has made the disk fast again.
        self.is_syncing() && self.fsync_duration.max(now.since(self.fsync_started_at)) >= limit
    }

    /// Queues a write behind all earlier ones.
    ///
    /// Returns `true` if the disk was idle and has started an fsync. The caller must then arrange
    /// to call [`Self::finish_fsync`] after [`Self::next_fsync_latency`]. Otherwise, the write
    /// waits for the running fsync to finish, and there's nothing to schedule.
    pub(in crate::cluster) fn submit(&mut self, now: Time, write: Write) -> bool {
        self.waiting.push_back(write);
        self.try_start_fsync(now)
    }

    /// Finishes the running fsync, and starts the next one if any writes are waiting.
    pub(in crate::cluster) fn finish_fsync(&mut self, now: Time) -> FsyncResult {
        // The failed writes stay in `syncing`, which blocks further fsyncs until the node stops.
        // Otherwise, a later write could become durable without the ones that it builds on.
        if !self.state.takes_writes() {
            return FsyncResult::Refused;
        }

        // Note the newest ticket now, since the next step empties `syncing`.
        let newest_ticket = self.syncing.last().map(|write| write.ticket);

        // Even an honest disk sends writes through the cache. If it was lying earlier, the cache
        // still holds older writes, and those have to become durable first.
        self.write_cache.extend(self.syncing.drain(..));
        self.flush_write_cache();

        // This comes last because the next fsync can't start until `syncing` is empty.
        let started_next_fsync = self.try_start_fsync(now);
        FsyncResult::Done { newest_ticket, started_next_fsync }
    }

    /// Makes cached writes durable, oldest first so that the log has no gaps. An honest disk
    /// flushes all of them, while a lying disk flushes only those that don't fit in its cache.
    fn flush_write_cache(&mut self) {
        let max_cached = if self.state == DiskState::Good { 0 } else { Self::CLAIMS };
        let flush_count = self.write_cache.len().saturating_sub(max_cached);
        for write in self.write_cache.drain(..flush_count) {
            self.durable.keep(write);
        }
    }

    /// Simulates a crash, and returns the number of writes that were lost even though the disk had
    /// confirmed them. That's zero unless the disk has been lying.
    ///
    /// If `tear_rng` is `None`, everything that isn't durable is lost. Otherwise, the crash
    /// interrupts the disk partway through, and the generator picks how many bytes survive.
    pub(in crate::cluster) fn crash(&mut self, tear_rng: Option<&mut Rng>) -> usize {
        // Tear first, because the surviving bytes come from the queues that are cleared below.
        if let Some(rng) = tear_rng {
            self.tear(rng);
        }

        // The tail starts with the cached writes, so each intact record in it is one fewer
        // confirmed write lost. Checking for an empty tail keeps an ordinary crash from waiting
        // for the decoder, which the app downloads later.
        let intact_writes = if self.tail.is_empty() { 0 } else { count_intact_records(&self.tail) };
        let lost_writes = self.write_cache.len().saturating_sub(intact_writes);
        self.lost_writes += lost_writes as u64;

        // The tail isn't cleared, since it's on the disk for `recover` to find at the next start.
        self.write_cache.clear();
        self.syncing.clear();
        self.waiting.clear();
        lost_writes
    }

    /// Recovers the intact writes that a crash left behind, and discards any torn one. Call this
    /// before a restarting node reads [`Self::durable`], or it will miss the recovered writes.
    pub(in crate::cluster) fn recover(&mut self) -> DiskRecovery {
        // Every node starts this way, so don't wait for `read_tail`, which the app downloads later.
        if self.tail.is_empty() {
            return DiskRecovery::default();
        }
        self.read_tail()
    }

    /// Applies the records in the tail in the order they were written, stopping at the first one
    /// that's incomplete. This empties the tail, so that a later restart can't replay old writes
    /// over newer ones.
    #[inline(never)]
    fn read_tail(&mut self) -> DiskRecovery {
        let tail = std::mem::take(&mut self.tail);

        let mut unread = tail.as_slice();
        let mut intact_writes = 0;
        while let Ok((write, rest)) = wal::decode(unread) {
            self.durable.keep(write);
            intact_writes += 1;
            unread = rest;
        }
        DiskRecovery { whole: intact_writes, torn_bytes: unread.len() }
    }

    /// Simulates a torn write by leaving a random prefix of the unflushed bytes in the tail.
    #[inline(never)]
    fn tear(&mut self, rng: &mut Rng) {
        // Cached writes come first because they're older than those being synced. Waiting writes
        // can't survive, since the disk hasn't started on them.
        let unflushed_writes = self.write_cache.iter().chain(&self.syncing);
        let bytes: Vec<u8> = unflushed_writes.flat_map(wal::encode).collect();

        // Draw even if there are no bytes. Recorded runs depend on the sequence of draws.
        let surviving_len = usize::try_from(rng.range(0..=bytes.len() as u64)).unwrap_or(0);
        self.tail = bytes[..surviving_len].to_vec();
    }

    /// Erases the disk and makes it healthy again. It keeps its speed and its count of lost writes.
    pub(in crate::cluster) fn wipe(&mut self) {
        *self = Self { lost_writes: self.lost_writes, ..Self::new(self.fsync_duration) };
    }

    /// Starts one fsync for all the waiting writes, if possible. Returns whether it did.
    fn try_start_fsync(&mut self, now: Time) -> bool {
        // Running only one fsync at a time guarantees that writes finish in order.
        if self.is_syncing() {
            return false;
        }
        if self.waiting.is_empty() {
            return false;
        }

        self.fsync_started_at = now;
        self.syncing.extend(self.waiting.drain(..));
        true
    }
}

/// Counts the intact records at the start of `tail`.
#[inline(never)]
fn count_intact_records(tail: &[u8]) -> usize {
    let mut unread = tail;
    let mut count = 0;
    while let Ok((_, rest)) = wal::decode(unread) {
        count += 1;
        unread = rest;
    }
    count
}
