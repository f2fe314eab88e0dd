//! The data folder (`--data`), which preserves the cluster and the state of a class across
//! restarts. Start with [`DataFolder`], and see `docs/reference/formats.md` for the file formats.
//!
//! Because the simulation is deterministic, a run can be rebuilt from its starting checkpoint (its
//! *base*) and the actions performed since then. The [`journal`] stores both, and the server
//! replays the latest run at startup. If the server rejects a journal, [`salvage`] can recover the
//! keys that are still intact.
//!
//! The keys are stored in the same file as the actions, rather than in an embedded database, so
//! that a single sync covers both.
#![expect(clippy::disallowed_methods, reason = "a failed sync is repeated in real time")]

mod compaction;
mod error;
#[cfg(test)]
pub(crate) mod faults;
mod files;
mod journal;
mod journal_file;
mod keys;
mod lock;
mod record;
mod salvage;
#[cfg(test)]
mod tests;
mod writer;

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use files::Stamp;
use journal::{Journal, JournalError};
use journal_file::JournalFile;
use kvorum_hub_protocol::RunChange;
use kvorum_playground::SavedRun;
use kvorum_sim::program::STACK_BYTES;
use lock::Lock;
use serde::{Deserialize, Serialize};
use writer::JournalWriter;

use crate::class::Class;
use crate::logging::log;
use crate::token::Token;

pub use error::DataError;
pub use salvage::Salvage;

const JOURNAL: &str = "run.journal";
const CLASS: &str = "class.json";
const CLASS_VERSION: u32 = 1;

/// The pause after a failed sync, unless a write asks for the next one.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// An open data folder. It is locked until it is dropped, or the process ends.
pub struct DataFolder {
    path: PathBuf,
    journal: JournalWriter,
    /// The replaced runs that have no file yet.
    replaced: Vec<SavedRun>,
    /// When and why the last sync failed, if it did.
    failure: Option<(Instant, String)>,
    /// Whether the last sync has found that another server has taken over the folder.
    is_displaced: bool,
    /// The content of the class's file.
    class: Vec<u8>,
    has_class_failed: bool,
}

#[derive(Serialize, Deserialize)]
struct ClassFile<C> {
    version: u32,
    token: Token,
    class: C,
}

impl DataFolder {
    /// Opens a folder, or creates it. An incomplete last record is moved to a file of its own.
    /// After any other fault, the files stay as they are.
    pub fn open(path: &Path) -> Result<Self, DataError> {
        let created = fs::create_dir_all(path).and_then(|()| files::sync_name(path));
        created.map_err(DataError::unwritable(path))?;
        let (lock, file) = (Lock::acquire(path)?, path.join(JOURNAL));
        let target = files::resolve(&file)?;
        let stamp = Stamp::at(&file).map_err(|error| DataError::Unreadable(file.clone(), error))?;
        let mut found = read_journal(&file)?;
        let class = read_class(&path.join(CLASS))?;
        let folder = target.parent().unwrap_or(path);
        files::check_replaceable(&target).map_err(DataError::unwritable(folder))?;
        let mut journal = JournalWriter::new(JournalFile::new(lock, stamp, found.as_mut()), found);
        // A full disk still serves reads, and the first sync tries again.
        report(&journal.file.drop_tail(), false, "Writes will fail until this is fixed.");
        Ok(Self {
            path: path.to_path_buf(),
            journal,
            replaced: Vec::new(),
            failure: None,
            is_displaced: false,
            class,
            has_class_failed: false,
        })
    }

    /// The run in a folder, if there is one. This changes nothing, and a server may be using the
    /// folder.
    pub fn read(path: &Path) -> Result<Option<SavedRun>, DataError> {
        Ok(read_journal(&path.join(JOURNAL))?.map(|journal| journal.run))
    }

    /// The run that is on disk, if there is one.
    pub fn run(&self) -> Option<&SavedRun> {
        self.journal.run()
    }

    /// The last part of its path.
    pub(crate) fn name(&self) -> String {
        self.path.file_name().unwrap_or(self.path.as_os_str()).to_string_lossy().into_owned()
    }

    /// The token of the class that was last held here, so that its host's address keeps working.
    pub fn token(&self) -> Option<Token> {
        self.class_file().map(|file| file.token)
    }

    pub(crate) fn class(&self) -> Option<Class> {
        self.class_file().map(|file| file.class)
    }

    fn class_file(&self) -> Option<ClassFile<Class>> {
        serde_json::from_slice(&self.class).ok()
    }

    /// Takes a change of the run, for the next sync.
    pub(crate) fn note(&mut self, change: RunChange) {
        self.journal.note(change);
    }

    /// Gives a run that is being replaced a file of its own, at the next sync.
    pub(crate) fn set_aside(&mut self, run: SavedRun) {
        self.replaced.push(run);
    }

    /// Whether new actions wait for a sync, or the folder has changed. A position alone doesn't
    /// count, so a cluster that only idles isn't written.
    pub(crate) fn is_due(&self) -> bool {
        match &self.failure {
            Some((at, _)) => at.elapsed() > RETRY_INTERVAL,
            None => self.journal.is_due(),
        }
    }

    /// Why the last sync has failed, if it has.
    pub(crate) fn failure(&self) -> Option<&str> {
        self.failure.as_ref().map(|(_, why)| why.as_str())
    }

    /// Whether another server may have newer data, so that not even reads can be served.
    pub(crate) fn is_displaced(&self) -> bool {
        self.is_displaced
    }

    /// The size of the records that couldn't be appended, if discarding them would let the journal
    /// accept smaller ones.
    pub(crate) fn backlog_bytes(&self) -> Option<usize> {
        self.journal.backlog_bytes()
    }

    /// Forgets the unsynced actions. The caller must continue from [`Self::run`].
    pub(crate) fn discard_backlog(&mut self) {
        self.journal.discard_backlog();
    }

    /// Returns once all changes of the run are on disk.
    pub(crate) fn sync(&mut self, has_writes: bool) -> Result<(), DataError> {
        let checked = self.journal.check();
        self.is_displaced = match &checked {
            Ok(()) => false,
            Err(DataError::InUse(_) | DataError::Superseded(_)) => true,
            Err(_) => self.is_displaced,
        };
        let result = checked
            .and_then(|()| self.write_replaced())
            .and_then(|()| self.journal.sync(has_writes));
        report(&result, self.failure.is_some(), "Writes will fail until this is fixed.");
        self.failure = result.as_ref().err().map(|why| (Instant::now(), why.to_string()));
        result
    }

    fn write_replaced(&mut self) -> Result<(), DataError> {
        while let Some(run) = self.replaced.first() {
            let file = files::unused_name(&self.path, "replaced", "kvorum");
            files::replace(&file, run.to_string().as_bytes())?;
            log!(
                "The cluster was replaced from the app. The previous one is saved in {}.",
                file.display()
            );
            self.replaced.remove(0);
        }
        Ok(())
    }

    /// Writes the class if it has changed. After a failure the class continues, and its next change
    /// tries again.
    pub(crate) fn save_class(&mut self, class: &Class, token: &Token) {
        let file = ClassFile { version: CLASS_VERSION, token: token.clone(), class };
        // Can't fail: a class has no map.
        let bytes = serde_json::to_vec(&file).unwrap_or_default();
        if bytes != self.class {
            let checked = self.journal.file.lock.is_held().then_some(()).ok_or_else(files::changed);
            let result = checked
                .map_err(DataError::unwritable(&self.path))
                .and_then(|()| files::resolve(&self.path.join(CLASS)))
                .and_then(|file| files::replace(&file, &bytes));
            report(
                &result,
                self.has_class_failed,
                "Students' votes may be lost if the server restarts.",
            );
            self.has_class_failed = result.is_err();
            if result.is_ok() {
                self.class = bytes;
            }
        }
    }
}

/// Prints the first failure of a series.
fn report(result: &Result<(), DataError>, has_failed: bool, consequence: &str) {
    if !has_failed && let Err(why) = result {
        log!("{why} {consequence}");
    }
}

fn read_journal(file: &Path) -> Result<Option<Journal>, DataError> {
    let Some(bytes) = files::read(file)? else { return Ok(None) };
    let parse = move || {
        let journal = journal::parse(&bytes)?;
        drop(bytes);
        journal.verify()
    };
    // The replay of a program needs more stack than a main thread may have.
    let reader = thread::Builder::new().stack_size(STACK_BYTES).spawn(parse);
    let reader = reader.map_err(|error| DataError::Unreadable(file.to_path_buf(), error))?;
    let journal = reader.join().unwrap_or(Err(JournalError::Differs)).map_err(|why| match why {
        JournalError::Differs => DataError::Differs(file.to_path_buf()),
        JournalError::Newer => DataError::Newer(file.to_path_buf()),
        JournalError::Rejected(why) => DataError::Rejected(file.to_path_buf(), why),
        JournalError::Damaged { line, bytes } => {
            DataError::Damaged { file: file.to_path_buf(), line, bytes }
        }
    })?;
    if !journal.tail.is_empty() {
        log!("{}", journal::describe_tail(file.display(), journal.tail.len()));
    }
    Ok(Some(journal))
}

/// The checked content of the class's file; empty if there is none.
fn read_class(file: &Path) -> Result<Vec<u8>, DataError> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u32,
    }
    let Some(bytes) = files::read(file)? else { return Ok(Vec::new()) };
    let damaged = |why: serde_json::Error| {
        let rest = bytes.split_inclusive(|byte| *byte == b'\n').skip(why.line().saturating_sub(1));
        let bytes = rest.map(<[u8]>::len).sum();
        DataError::Damaged { file: file.to_path_buf(), line: why.line(), bytes }
    };
    if serde_json::from_slice::<Versioned>(&bytes).map_err(damaged)?.version > CLASS_VERSION {
        return Err(DataError::Newer(file.to_path_buf()));
    }
    serde_json::from_slice::<ClassFile<Class>>(&bytes).map_err(damaged)?;
    Ok(bytes)
}
