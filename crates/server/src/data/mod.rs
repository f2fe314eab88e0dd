//! The data folder (`--data`), which preserves the cluster and the state of a class across
//! restarts. Start with [`DataFolder`], and see `docs/reference/formats.md` for a list of files.
//!
//! Because the simulation is deterministic, a run can be rebuilt from its starting checkpoint (its
//! *base*) and the actions performed since then. The [`journal`] stores both, and the server
//! replays the latest run at startup. [`last_sync`] reveals a journal that's missing or has lost
//! its end. If the server rejects a journal, [`salvage`] can recover the keys that are still
//! intact.
//!
//! The keys are stored in the same file as the actions, rather than in an embedded database, so
//! that a single sync covers both.
#![expect(clippy::disallowed_methods, reason = "a failed sync is retried in real time")]

mod after_gap;
mod compaction;
mod error;
#[cfg(test)]
pub(crate) mod faults;
mod files;
mod journal;
mod journal_file;
mod keys;
mod last_sync;
mod line;
mod lock;
mod permissions;
mod record;
mod salvage;
#[cfg(test)]
mod tests;
mod writer;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, thread};

use files::FileStamp;
use journal::{Journal, JournalError};
use journal_file::JournalFile;
use kvorum_playground::SavedRun;
use kvorum_server_protocol::RunChange;
use kvorum_sim::program::ENGINE_STACK_BYTES;
use last_sync::{FoundLastSync, LastSync, Progress};
use lock::FolderLock;
use serde::{Deserialize, Serialize};
use writer::JournalWriter;

use crate::class::Class;
use crate::logging::log;
use crate::token::Token;

pub use error::DataError;
pub use salvage::Salvage;

const JOURNAL: &str = "run.journal";
/// The name sorts before the journal's, so that a tool that copies a folder in order while it's in
/// use never ends up with a journal that's older than this file.
const LAST_SYNC: &str = "last-sync";
const CLASS: &str = "class.json";
const CLASS_VERSION: u32 = 1;

/// How long to wait before retrying a failed sync. A client's write triggers a retry right away.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

const WRITES_WILL_FAIL: &str = "Writes will fail until this is fixed.";

/// An open data folder. Other servers are locked out until it's dropped or the process exits.
pub struct DataFolder {
    path: PathBuf,
    journal: JournalWriter,
    /// Runs that were replaced from the app and haven't been saved to their own files yet.
    replaced_runs: Vec<SavedRun>,
    /// Set when a sync fails, and cleared by the next one that succeeds.
    sync_failure: Option<SyncFailure>,
    /// Whether a sync found that another server has taken over the folder.
    is_taken_over: bool,
    /// The contents of the class file, or nothing if it doesn't exist.
    class_json: Vec<u8>,
    /// Whether the last attempt to save the class failed. Only the first failure is logged.
    class_save_failed: bool,
}

struct SyncFailure {
    at: Instant,
    message: String,
}

/// The format of the class file. `C` is a `&Class` when writing and a `Class` when reading.
#[derive(Serialize, Deserialize)]
struct ClassFile<C> {
    version: u32,
    token: Token,
    class: C,
}

impl DataFolder {
    /// Opens and locks a data folder, creating it if necessary.
    ///
    /// If the journal ends with an incomplete record that was never acknowledged, that record is
    /// moved to a separate file. Any other damage causes an error, and the files are left as they
    /// are.
    pub fn open(path: &Path) -> Result<Self, DataError> {
        files::create_folder(path).map_err(DataError::unwritable(path))?;

        // Lock the folder first, so that no other server can write to it after we've read it.
        let lock = FolderLock::acquire(path)?;

        // Take the stamp before reading, or a change between the two would go unnoticed.
        let journal_path = path.join(JOURNAL);
        let journal_target = files::follow_link(&journal_path)?;
        let stamp = FileStamp::at(&journal_path)
            .map_err(|error| DataError::Unreadable(journal_path.clone(), error))?;
        let found = FoundLastSync::in_folder(path)?;
        let mut stored_journal = read_journal(&journal_path, found)?;
        let class_json = read_class_json(&path.join(CLASS))?;

        let target_folder = journal_target.parent().unwrap_or(path);
        files::check_replaceable(&journal_target).map_err(DataError::unwritable(target_folder))?;

        let journal_file = JournalFile::new(lock, stamp, stored_journal.as_mut());
        let last_sync = LastSync::new(path, found, stored_journal.is_some());
        let mut journal = JournalWriter::new(journal_file, last_sync, stored_journal);

        // Start even if this fails, because a full disk can still serve reads. Each sync retries.
        if let Err(error) = journal.file.remove_torn_tail() {
            log!("{error} {WRITES_WILL_FAIL}");
        }

        Ok(Self {
            path: path.to_path_buf(),
            journal,
            replaced_runs: Vec::new(),
            sync_failure: None,
            is_taken_over: false,
            class_json,
            class_save_failed: false,
        })
    }

    /// Gives a folder that has no store the one that `fill` writes. That happens in a temporary
    /// folder, so an interruption never leaves a store with only some of its keys.
    pub(crate) fn create_with(
        path: &Path,
        fill: impl FnOnce(Self) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let locked = Self::open(path)?;
        anyhow::ensure!(
            locked.run().is_none(),
            "{} already holds a store. Choose a new folder, or use the URL of the store's server.",
            path.display()
        );

        // An interrupted attempt may have left this folder behind.
        let temporary = path.join(JOURNAL).with_added_extension("loading");
        let _ = fs::remove_dir_all(&temporary);
        let result = fill(Self::open(&temporary)?).and_then(|()| {
            let journal = path.join(JOURNAL);
            fs::rename(temporary.join(JOURNAL), &journal)
                .and_then(|()| files::sync_parent(&journal))
                .map_err(|error| DataError::Unwritable(journal, error).into())
        });
        let _ = fs::remove_dir_all(&temporary);
        result
    }

    /// Reads the run that's stored in a folder, if there is one. This doesn't lock or change
    /// anything, so it's safe to call while a server is using the folder.
    pub fn read(path: &Path) -> Result<Option<SavedRun>, DataError> {
        // The journal is read second, because a running server's journal keeps growing.
        let read_both = || match FoundLastSync::in_folder(path)? {
            // The result may replace a backup, so it has to be known to be complete.
            FoundLastSync::Damaged => Err(DataError::DamagedLastSync(path.join(JOURNAL))),
            found => read_journal(&path.join(JOURNAL), found),
        };
        let mut result = read_both();

        // The server may also have started over between the two reads.
        if matches!(result, Err(DataError::Incomplete(_))) {
            result = read_both();
        }
        Ok(result?.map(|journal| journal.run))
    }

    /// The run that's on disk, if there is one. It doesn't include any queued changes.
    pub fn run(&self) -> Option<&SavedRun> {
        self.journal.synced_run()
    }

    /// Whether the folder may be a backup of a store that has gone on to give out more revisions.
    /// This stays true, even across a crash, until a sync succeeds.
    pub(crate) fn is_restored(&self) -> bool {
        self.journal.is_restored()
    }

    /// The last component of the folder's path, or the whole path if it has none (such as `/`).
    pub(crate) fn name(&self) -> String {
        let name = self.path.file_name().unwrap_or(self.path.as_os_str());
        name.to_string_lossy().into_owned()
    }

    /// The token of the last class that used this folder. Reusing it keeps the teacher's link
    /// working after a restart.
    pub fn token(&self) -> Option<Token> {
        self.class_file().map(|file| file.token)
    }

    pub(crate) fn class(&self) -> Option<Class> {
        self.class_file().map(|file| file.class)
    }

    /// Returns `None` if no class has been saved. Damaged files were rejected by [`Self::open`].
    fn class_file(&self) -> Option<ClassFile<Class>> {
        serde_json::from_slice(&self.class_json).ok()
    }

    /// Queues a change to the run. It isn't durable until the next successful sync.
    pub(crate) fn queue_change(&mut self, change: RunChange) {
        self.journal.queue_change(change);
    }

    /// Keeps a backup of a run that's being replaced. The next sync saves it to its own file.
    pub(crate) fn queue_replaced_run(&mut self, run: SavedRun) {
        self.replaced_runs.push(run);
    }

    /// Whether it's time to sync, for example because actions are queued or another program has
    /// changed the folder. After a failure, this waits for [`RETRY_INTERVAL`] instead.
    ///
    /// A new playback position alone doesn't count, so an idle cluster causes no disk writes.
    pub(crate) fn needs_sync(&self) -> bool {
        match &self.sync_failure {
            Some(failure) => failure.at.elapsed() > RETRY_INTERVAL,
            None => self.journal.needs_sync(),
        }
    }

    /// The error message of the last sync, or `None` if it succeeded.
    pub(crate) fn sync_error(&self) -> Option<&str> {
        self.sync_failure.as_ref().map(|failure| failure.message.as_str())
    }

    /// Whether another server has taken over the folder. It may have newer data, so this server
    /// can't even serve reads.
    pub(crate) fn is_taken_over(&self) -> bool {
        self.is_taken_over
    }

    /// The size of the records that are waiting to be appended. Returns `None` if the whole journal
    /// has to be rewritten, in which case discarding them wouldn't make room for smaller ones.
    pub(crate) fn backlog_bytes(&self) -> Option<usize> {
        self.journal.backlog_bytes()
    }

    /// Discards the unsynced changes. The caller must roll its cluster back to [`Self::run`].
    pub(crate) fn discard_backlog(&mut self) {
        self.journal.discard_backlog();
    }

    /// Blocks until all queued changes are on disk. If it fails, they stay queued for a retry.
    ///
    /// `has_acked_writes` says whether the run contains an acknowledged write, and is stored in the
    /// label of each new record.
    pub(crate) fn sync(&mut self, has_acked_writes: bool) -> Result<(), DataError> {
        if let Err(error) = self.try_sync(has_acked_writes) {
            // Only log the first failure, so that retries don't flood the log.
            if self.sync_failure.is_none() {
                log!("{error} {WRITES_WILL_FAIL}");
            }
            let message = error.to_string();
            self.sync_failure = Some(SyncFailure { at: Instant::now(), message });
            return Err(error);
        }

        if self.sync_failure.take().is_some() {
            log!("Writes to {} work again.", self.path.display());
        }
        Ok(())
    }

    fn try_sync(&mut self, has_acked_writes: bool) -> Result<(), DataError> {
        // Don't write anything to a folder that now belongs to another server.
        self.check_ownership()?;

        // Back up replaced runs before the journal overwrites them, or a crash could lose them.
        self.save_replaced_runs()?;
        self.journal.sync(has_acked_writes)
    }

    /// Fails if another server may be using the folder, and remembers whether one has taken over.
    fn check_ownership(&mut self) -> Result<(), DataError> {
        let result = self.journal.check_ownership();
        match result {
            Ok(()) => self.is_taken_over = false,
            Err(DataError::InUse(_) | DataError::Superseded(_)) => self.is_taken_over = true,
            // Other errors don't reveal who owns the folder, so the previous finding stands.
            Err(_) => {}
        }
        result
    }

    /// Saves each run that was replaced from the app to a new `replaced-N.kvorum` file.
    fn save_replaced_runs(&mut self) -> Result<(), DataError> {
        // A run stays in the queue until it's saved, so that the next sync can retry it.
        while let Some(run) = self.replaced_runs.first() {
            let backup_path = files::unused_path(&self.path, "replaced", "kvorum");
            files::write_atomically(&backup_path, run.to_string().as_bytes())?;
            log!(
                "The cluster was replaced from the app. The previous one is saved in {}.",
                backup_path.display()
            );
            self.replaced_runs.remove(0);
        }
        Ok(())
    }

    /// Saves the class if it has changed. A failure doesn't interrupt the class: it's logged, and
    /// the next call tries again.
    pub(crate) fn save_class(&mut self, class: &Class, token: &Token) {
        let file = ClassFile { version: CLASS_VERSION, token: token.clone(), class };
        // This can't fail, because a class contains no maps whose keys JSON could reject.
        let json = serde_json::to_vec(&file).unwrap_or_default();
        if json == self.class_json {
            return;
        }

        match self.write_class_file(&json) {
            Ok(()) => {
                self.class_json = json;
                self.class_save_failed = false;
            }
            Err(error) => {
                // Only log the first failure, so that retries don't flood the log.
                if !self.class_save_failed {
                    log!("{error} Students' votes may be lost if the server restarts.");
                }
                self.class_save_failed = true;
            }
        }
    }

    fn write_class_file(&self, json: &[u8]) -> Result<(), DataError> {
        // If we've lost the lock, the file may now hold another server's class.
        if !self.journal.file.lock.is_held() {
            return Err(DataError::Unwritable(self.path.clone(), files::folder_changed_error()));
        }

        let target = files::follow_link(&self.path.join(CLASS))?;
        files::write_atomically(&target, json)
    }
}

/// Reads a journal's bytes. Returns `None` if the folder has never had one.
fn read_journal_bytes(
    path: &Path,
    last_synced: Option<Progress>,
) -> Result<Option<Vec<u8>>, DataError> {
    let bytes = files::read(path)?;
    if bytes.is_none() && last_synced.is_some() {
        return Err(DataError::Missing(path.to_path_buf()));
    }
    Ok(bytes)
}

/// Reads a journal, checks that it reaches the last sync, and verifies it by replaying its last
/// run. Returns `None` if the folder has never had one.
fn read_journal(path: &Path, found: FoundLastSync) -> Result<Option<Journal>, DataError> {
    let last_synced = found.progress();
    let Some(bytes) = read_journal_bytes(path, last_synced)? else { return Ok(None) };

    // Replaying a user's program can take more stack than the main thread has.
    let reader = thread::Builder::new().stack_size(ENGINE_STACK_BYTES).spawn(move || {
        let journal = journal::parse(&bytes)?;
        if Some(journal.progress()) < last_synced {
            return Err(JournalError::Incomplete);
        }

        // Free the file's contents before the replay allocates a whole cluster.
        drop(bytes);
        journal.verify()
    });
    let reader = reader.map_err(|error| DataError::Unreadable(path.to_path_buf(), error))?;

    // If the thread panicked, the replay didn't reproduce the stored cluster either.
    let result = reader.join().unwrap_or(Err(JournalError::Differs));
    let journal = result.map_err(|error| error.in_file(path))?;

    if found == FoundLastSync::Damaged {
        // A power failure might garble one of the files, but it's unlikely to explain both.
        if !journal.torn_tail.is_empty() {
            return Err(DataError::DamagedLastSync(path.to_path_buf()));
        }
        log!("{}", error::describe_damaged_last_sync(path));
    }

    if !journal.torn_tail.is_empty() {
        let (file, bytes) = (path.display(), journal.torn_tail.len());
        match last_synced {
            Some(_) => log!("Skipped an unfinished write in the last {bytes} bytes of {file}."),
            None => log!("{}", journal::describe_torn_tail(file, bytes)),
        }
    }
    Ok(Some(journal))
}

/// Reads the class file and checks that it can be parsed. The result is empty if there's no file.
fn read_class_json(path: &Path) -> Result<Vec<u8>, DataError> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u32,
    }

    let Some(json) = files::read(path)? else { return Ok(Vec::new()) };
    let to_damaged = |error: serde_json::Error| {
        let lines = json.split_inclusive(|byte| *byte == b'\n');
        let intact_line_count = error.line().saturating_sub(1);
        let remaining_bytes = lines.skip(intact_line_count).map(<[u8]>::len).sum();
        DataError::Damaged { file: path.to_path_buf(), line: error.line(), bytes: remaining_bytes }
    };

    // Check the version first, so that a newer format isn't reported as damage.
    let Versioned { version } = serde_json::from_slice(&json).map_err(to_damaged)?;
    if version > CLASS_VERSION {
        return Err(DataError::Newer(path.to_path_buf()));
    }

    serde_json::from_slice::<ClassFile<Class>>(&json).map_err(to_damaged)?;
    Ok(json)
}
