//! The `last-sync` file, which records how far the journal had gotten when it was last synced.
//!
//! A journal that has lost its end looks just like the journal of a smaller store, and a missing
//! one looks like a new store. Only a second file can tell them apart. A folder without that file,
//! such as a backup of just the journal, is taken as it is.
//!
//! The file's first line holds a [`Progress`] and a checksum. Unlike the journal's length, its
//! progress stays the same when it's compacted, so the two files never have to change together.
//!
//! The second line, if there is one, is the time at which the file itself was created. It no longer
//! matches in a copy of the folder, which tells the server that a backup is being restored.
//!
//! A crash must never leave the file ahead of the journal, so it follows two rules:
//!
//! - It's raised *after* the journal is synced. It isn't synced itself until the server stops, so
//!   a write still takes only one sync. It's exact after the process is killed, and after a power
//!   failure it's as recent as the operating system's last flush.
//! - It's lowered and synced *before* the journal goes back, as it does for *Start over*.

use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime};
use std::{fs, io};

use kvorum_determinism::digest::Digest;
use kvorum_playground::SavedRun;
use kvorum_server_protocol::Position;

use super::files::{self, FileStamp, OpenFile};
use super::{DataError, LAST_SYNC, RETRY_INTERVAL};
use crate::logging::log;

/// Takes the place of the creation time until a restored store has skipped its revisions.
const RESTORING_LINE: &str = "restoring a backup  \n";

/// A running server overwrites the file in place, so a reader can see a mixture of two versions.
const READ_ATTEMPTS: usize = 3;

/// The state of a folder's `last-sync` file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FoundLastSync {
    Missing,
    Damaged,
    Copied(Progress),
    Original(Progress),
}

impl FoundLastSync {
    pub(super) fn in_folder(folder: &Path) -> Result<Self, DataError> {
        let path = folder.join(LAST_SYNC);
        for _ in 0..READ_ATTEMPTS {
            let Some(bytes) = files::read(&path)? else { return Ok(Self::Missing) };
            if let Some((progress, second_line)) = Progress::decode(&bytes) {
                let is_original =
                    second_line.is_empty() || second_line == creation_line(&path).as_bytes();
                return Ok(if is_original {
                    Self::Original(progress)
                } else {
                    Self::Copied(progress)
                });
            }
        }
        Ok(Self::Damaged)
    }

    /// How far the journal has to reach. Returns `None` if the folder may never have had one.
    pub(super) fn progress(self) -> Option<Progress> {
        match self {
            Self::Missing => None,
            Self::Damaged => Some(Progress::default()),
            Self::Copied(progress) | Self::Original(progress) => Some(progress),
        }
    }
}

/// The time is 0 on a file system that doesn't record it.
fn creation_line(path: &Path) -> String {
    let created = fs::metadata(path).and_then(|metadata| metadata.created()).ok();
    let time = created.and_then(|time| time.duration_since(SystemTime::UNIX_EPOCH).ok());
    format!("{:020}\n", time.unwrap_or_default().as_nanos())
}

/// How far a cluster has gotten. The fields are compared in order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Progress {
    pub(super) earlier_runs: u64,
    pub(super) events: u64,
    /// Several actions can follow each other without an event in between.
    pub(super) actions: u64,
}

impl Progress {
    pub(super) fn of(run: &SavedRun, position: Position) -> Self {
        let branch = run.archive.branches.get(run.archive.current);
        let actions = branch.map_or(0, |branch| branch.recording.actions.len() as u64);
        Self { earlier_runs: run.earlier_runs(), events: position.events, actions }
    }

    /// The numbers are padded, so that a new line always covers the old one exactly.
    fn encode(self) -> String {
        let Self { earlier_runs, events, actions } = self;
        let numbers = format!("{earlier_runs:020} {events:020} {actions:020}");
        format!("{numbers} {}\n", Digest::of(numbers.as_bytes()))
    }

    /// Also returns what follows the first line.
    fn decode(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let mut words = bytes.split(|byte| *byte == b' ');
        let mut next = || str::from_utf8(words.next()?).ok()?.parse().ok();
        let progress = Self { earlier_runs: next()?, events: next()?, actions: next()? };

        // Encoding it again verifies the checksum.
        let rest = bytes.strip_prefix(progress.encode().as_bytes())?;
        (rest.len() <= RESTORING_LINE.len()).then_some((progress, rest))
    }
}

/// Keeps the `last-sync` file of a locked folder up to date.
pub(super) struct LastSync {
    path: PathBuf,
    /// The furthest progress that the file may hold, now or after a power failure.
    recorded: Option<Progress>,
    /// The file stays open, because closing it would flush it on some file systems.
    open: Option<(OpenFile, FileStamp)>,
    /// When the last attempt to raise the file failed, if it did.
    failed_at: Option<Instant>,
    /// The [`creation_line`] of the open file.
    creation_line: String,
    /// Whether the journal may be a backup, and hasn't been synced since it was found.
    pub(super) is_restored: bool,
}

impl LastSync {
    pub(super) fn new(folder: &Path, found: FoundLastSync, has_journal: bool) -> Self {
        Self {
            path: folder.join(LAST_SYNC),
            recorded: found.progress(),
            open: None,
            failed_at: None,
            creation_line: String::new(),
            is_restored: has_journal && !matches!(found, FoundLastSync::Original(_)),
        }
    }

    /// `creation_line` is empty for a file that has yet to be created.
    fn contents(&self, progress: Progress, creation_line: &str) -> String {
        progress.encode() + if self.is_restored { RESTORING_LINE } else { creation_line }
    }

    /// Records that the journal is on disk up to `progress`. The data is safe even if this fails,
    /// so a failure is only logged.
    pub(super) fn raise_to(&mut self, progress: Progress) {
        if self.failed_at.is_some_and(|at| at.elapsed() < RETRY_INTERVAL) {
            return;
        }

        match self.try_raise_to(progress) {
            Ok(()) => self.failed_at = None,
            Err(error) => {
                // Only log the first failure, so that retries don't flood the log.
                if self.failed_at.is_none() {
                    log!("{error} Until it can, damage to the journal's end may go unnoticed.");
                }
                self.open = None;
                self.failed_at = Some(Instant::now());
            }
        }
    }

    fn try_raise_to(&mut self, progress: Progress) -> Result<(), DataError> {
        let previous = self.recorded.replace(progress);

        if !self.is_open_file_in_place() {
            self.reopen(progress)?;
        } else if previous == Some(progress) {
            return Ok(());
        }

        let contents = self.contents(progress, &self.creation_line);
        let Some((file, _)) = &mut self.open else { return Ok(()) };
        file.overwrite(contents.as_bytes()).map_err(DataError::unwritable(&self.path))
    }

    /// Whether the file is open, and no one has removed or replaced it since.
    fn is_open_file_in_place(&self) -> bool {
        let Some((_, stamp)) = &self.open else { return false };
        FileStamp::at(&self.path).is_ok_and(|found| found.is_some_and(|it| it.matches(*stamp)))
    }

    /// Opens the file, after creating it unless there's already a valid one. Reusing
    /// the file needs no free space, but it mustn't be a link to something else.
    fn reopen(&mut self, progress: Progress) -> Result<(), DataError> {
        self.open = None;
        let is_valid = files::read(&self.path)
            .is_ok_and(|bytes| bytes.is_some_and(|bytes| Progress::decode(&bytes).is_some()));
        if !is_valid || self.path.is_symlink() {
            files::write_atomically(&self.path, self.contents(progress, "").as_bytes())?;
        }
        self.creation_line = creation_line(&self.path);

        let open = || -> io::Result<_> {
            let file = OpenFile::for_overwriting(&self.path)?;
            let stamp = file.stamp()?;
            Ok((file, stamp))
        };
        self.open = Some(open().map_err(DataError::unwritable(&self.path))?);
        Ok(())
    }

    /// Prepares for the journal to hold only `progress`, and blocks until that's on disk. The
    /// journal mustn't be changed unless this succeeds.
    pub(super) fn lower_to(&mut self, progress: Progress) -> Result<(), DataError> {
        if self.recorded <= Some(progress) {
            return Ok(());
        }

        self.open = None;
        files::write_atomically(&self.path, self.contents(progress, "").as_bytes())?;
        self.recorded = Some(progress);
        Ok(())
    }
}

impl Drop for LastSync {
    fn drop(&mut self) {
        if let Some((file, _)) = &self.open {
            // If this fails, the file is at worst behind the journal, which is harmless.
            let _ = file.sync();
        }
    }
}
