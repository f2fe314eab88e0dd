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

use std::collections::VecDeque;
use std::fmt;

use kvorum_determinism::rng::Rng;
use kvorum_determinism::time::{Duration, Time};
use kvorum_raft::{DurableState, SharedEntries, Ticket, Write};

use super::wal;

/// One disk.
#[derive(Clone, Debug)]
pub struct Disk {
    fsync: Duration,
    durable: DurableState,
    state: DiskState,
    /// Writes that a lying disk reported as durable, oldest first. The next honest fsync makes them
    /// durable.
    claimed: VecDeque<Write>,
    /// How many such writes crashes have lost so far.
    lost: u64,
    syncing: Vec<Write>,
    /// When the running fsync began.
    began: Time,
    waiting: VecDeque<Write>,
    /// The bytes that a crash left after the last durable write.
    tail: Vec<u8>,
}

/// How a disk treats writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DiskState {
    /// An fsync makes them durable.
    #[default]
    Good,
    /// There is no room for any more: they are refused.
    Full,
    /// An fsync ends in an error.
    Failing,
    /// It reports them as durable when they are not.
    Lying,
}

impl DiskState {
    pub const ALL: [Self; 4] = [Self::Good, Self::Full, Self::Failing, Self::Lying];

    /// The word in the script language.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Good => "ok",
            Self::Full => "full",
            Self::Failing => "failing",
            Self::Lying => "lies",
        }
    }

    /// Whether writes succeed, or seem to.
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
    /// The writes up to `last` are reported as durable; `next` is whether another fsync begins.
    Done { last: Option<Ticket>, next: bool },
    /// The disk was full or failed; none of the writes is durable.
    Refused,
}

/// The result of reading the bytes after the last durable write at a restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskRecovery {
    /// The number of writes that are complete, although they were never reported as durable.
    pub whole: usize,
    /// The number of discarded bytes of a torn write.
    pub torn_bytes: usize,
}

impl Disk {
    /// How long an fsync of a good disk takes.
    pub const FSYNC: Duration = Duration::from_millis(2);

    /// The size of a lying disk's write cache. Older writes do reach the disk.
    pub const CLAIMS: usize = 1_000;

    pub(in crate::cluster) fn new(fsync: Duration) -> Self {
        Self {
            fsync,
            durable: DurableState::default(),
            syncing: Vec::new(),
            began: Time::ZERO,
            state: DiskState::default(),
            claimed: VecDeque::new(),
            lost: 0,
            waiting: VecDeque::new(),
            tail: Vec::new(),
        }
    }

    /// A good disk with this content.
    pub(in crate::cluster) fn holding(durable: DurableState) -> Self {
        Self { durable, ..Self::new(Self::FSYNC) }
    }

    /// How long an fsync takes.
    pub fn fsync(&self) -> Duration {
        self.fsync
    }

    pub fn state(&self) -> DiskState {
        self.state
    }

    pub(in crate::cluster) fn set_state(&mut self, state: DiskState) {
        self.state = state;
    }

    /// How many writes that it had reported as durable were lost so far.
    pub fn lost(&self) -> u64 {
        self.lost
    }

    pub(in crate::cluster) fn set_fsync(&mut self, fsync: Duration) {
        self.fsync = fsync;
    }

    /// The state that is certain to survive a crash.
    pub fn durable(&self) -> &DurableState {
        &self.durable
    }

    pub(in crate::cluster) fn share_log(&mut self, known: &mut SharedEntries) {
        self.durable.log.share(known);
    }

    /// How many bytes a crash has left behind the last durable write.
    pub fn unread_bytes(&self) -> usize {
        self.tail.len()
    }

    /// The time until an fsync that begins now returns. A full disk fails at once.
    pub(in crate::cluster) fn answers_after(&self) -> Duration {
        if self.state == DiskState::Full { Duration::ZERO } else { self.fsync }
    }

    pub(in crate::cluster) fn is_writing(&self) -> bool {
        !self.syncing.is_empty()
    }

    /// Whether an fsync is running that takes at least this long.
    pub fn hangs(&self, now: Time, limit: Duration) -> bool {
        !self.syncing.is_empty() && self.fsync.max(now.since(self.began)) >= limit
    }

    /// Takes a write; `true` if an fsync begins with it, which ends after [`Disk::answers_after`].
    pub(in crate::cluster) fn submit(&mut self, now: Time, write: Write) -> bool {
        self.waiting.push_back(write);
        self.begin(now)
    }

    /// The running fsync ends: its writes are durable, or so the disk says.
    pub(in crate::cluster) fn complete(&mut self, now: Time) -> FsyncResult {
        if !self.state.takes_writes() {
            return FsyncResult::Refused;
        }
        let last = self.syncing.last().map(|write| write.ticket);
        self.claimed.extend(self.syncing.drain(..));
        let kept = if self.state == DiskState::Good { 0 } else { Self::CLAIMS };
        let written = self.claimed.len().saturating_sub(kept);
        for write in self.claimed.drain(..written) {
            self.durable.keep(write);
        }
        FsyncResult::Done { last, next: self.begin(now) }
    }

    /// Discards everything that is not durable. With `torn`, a random prefix of the unsynced bytes
    /// survives. Returns how many writes are lost that were reported as durable.
    pub(in crate::cluster) fn crash(&mut self, torn: Option<&mut Rng>) -> usize {
        if let Some(rng) = torn {
            self.tear(rng);
        }
        let written = if self.tail.is_empty() { 0 } else { whole_records(&self.tail) };
        let lost = self.claimed.len().saturating_sub(written);
        self.lost += lost as u64;
        self.claimed.clear();
        self.syncing.clear();
        self.waiting.clear();
        lost
    }

    /// Replays the complete records that a crash left, and discards the torn rest.
    pub(in crate::cluster) fn recover(&mut self) -> DiskRecovery {
        if self.tail.is_empty() { DiskRecovery::default() } else { self.read_tail() }
    }

    #[inline(never)]
    fn read_tail(&mut self) -> DiskRecovery {
        let tail = std::mem::take(&mut self.tail);
        let mut rest = tail.as_slice();
        let mut whole = 0;
        while let Ok((write, after)) = wal::decode(rest) {
            self.durable.keep(write);
            (rest, whole) = (after, whole + 1);
        }
        DiskRecovery { whole, torn_bytes: rest.len() }
    }

    /// Keeps a random prefix of the unsynced bytes.
    #[inline(never)]
    fn tear(&mut self, rng: &mut Rng) {
        let written = self.claimed.iter().chain(&self.syncing);
        let bytes: Vec<u8> = written.flat_map(wal::encode).collect();
        let kept = usize::try_from(rng.range(0..=bytes.len() as u64)).unwrap_or(0);
        self.tail = bytes[..kept].to_vec();
    }

    /// Empties the disk.
    pub(in crate::cluster) fn wipe(&mut self) {
        *self = Self { lost: self.lost, ..Self::new(self.fsync) };
    }

    fn begin(&mut self, now: Time) -> bool {
        if !self.syncing.is_empty() || self.waiting.is_empty() {
            return false;
        }
        self.began = now;
        self.syncing.extend(self.waiting.drain(..));
        true
    }
}

/// The number of complete records at the start of `tail`.
#[inline(never)]
fn whole_records(tail: &[u8]) -> usize {
    let (mut rest, mut whole) = (tail, 0);
    while let Ok((_, after)) = wal::decode(rest) {
        (rest, whole) = (after, whole + 1);
    }
    whole
}
