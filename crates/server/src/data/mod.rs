//! The folder of `--data`, which keeps the live run and the class across restarts. `docs/reference/formats.md` describes its
//! files.
//!
//! A run is a function of its actions, so the [`journal`] stores these and no state. A start replays them.

mod error;
mod files;
mod journal;
#[cfg(test)]
mod tests;

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use journal::{Journal, JournalError, RunState};
use kvorum_hub_protocol::{Position, RunUpdate};
use kvorum_playground::Archive;
use serde::{Deserialize, Serialize};

use crate::class::Class;
use crate::token::Token;

pub use error::DataError;

const LOCK: &str = "lock";
const JOURNAL: &str = "run.journal";
const CLASS: &str = "class.json";
const CLASS_VERSION: u32 = 1;

/// After this many appended bytes, the journal is written again as one record.
const MAX_APPENDED_BYTES: usize = 8 << 20;

/// An open data folder. It is locked until it is dropped, or the process ends.
pub struct DataFolder {
    path: PathBuf,
    _lock: File,
    /// The run with all updates so far, and its position. It has no branch before the first update.
    run: Archive,
    position: Option<Position>,
    /// The state in the journal's last record.
    synced: Option<RunState>,
    unsynced: Unsynced,
    appended_bytes: usize,
    /// The texts of replaced runs that have no file yet.
    replaced: Vec<String>,
    has_failed: bool,
    /// The content of the class's file.
    class: Vec<u8>,
    has_class_failed: bool,
}

/// The actions that the journal lacks.
enum Unsynced {
    Lines(String),
    Run,
}

#[derive(Serialize, Deserialize)]
struct ClassFile<C> {
    version: u32,
    token: Token,
    class: C,
}

impl DataFolder {
    /// Opens a folder, or creates it. Drops a last record that a crash has cut; after any other fault, the files stay as they
    /// are.
    pub fn open(path: &Path) -> Result<Self, DataError> {
        let created = fs::create_dir_all(path).and_then(|()| files::sync_name(path));
        created.map_err(DataError::unwritable(path))?;
        let lock = lock(path)?;
        let journal = read_journal(&path.join(JOURNAL))?;
        let class = read_class(&path.join(CLASS))?;
        // Find out now, and not at the first write, whether files can be created.
        let probe = path.join(JOURNAL).with_extension("new");
        let probed = File::create(&probe).map(drop).and_then(|()| fs::remove_file(&probe));
        probed.map_err(DataError::unwritable(path))?;
        if let Some(Journal { run, state, is_cut: true }) = &journal {
            let file = path.join(JOURNAL);
            files::replace(&file, journal::begin(run, *state).as_bytes())?;
            eprintln!("The last record of {} was incomplete, and is dropped.", file.display());
        }
        let synced = journal.as_ref().map(|journal| journal.state);
        Ok(Self {
            path: path.to_path_buf(),
            _lock: lock,
            run: journal.map(|journal| journal.run).unwrap_or_default(),
            position: synced.map(|state| state.position),
            synced,
            unsynced: Unsynced::Lines(String::new()),
            appended_bytes: 0,
            replaced: Vec::new(),
            has_failed: false,
            class,
            has_class_failed: false,
        })
    }

    /// The stored run, if there is one.
    pub fn run(&self) -> Option<&Archive> {
        self.position.map(|_| &self.run)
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

    pub(crate) fn has_writes(&self) -> bool {
        self.synced.is_some_and(|state| state.has_writes)
    }

    /// Takes a change of the run, for the next sync.
    pub(crate) fn note(&mut self, update: &RunUpdate) {
        let has_run = update.run.is_some() || self.position.is_some();
        // The live run has accepted the same update.
        if !has_run || update.note_in(&mut self.run).is_err() {
            return;
        }
        self.position = Some(update.position);
        match &mut self.unsynced {
            Unsynced::Lines(lines) if update.run.is_none() => lines.push_str(&update.lines),
            unsynced => *unsynced = Unsynced::Run,
        }
    }

    /// Gives a run that is being replaced a file of its own, at the next sync.
    pub(crate) fn set_aside(&mut self, run: &Archive) {
        self.replaced.push(run.to_string());
    }

    /// Whether new actions wait for a sync. A position alone does not count, so a cluster that only idles is not written.
    pub(crate) fn is_due(&self) -> bool {
        !self.has_failed && self.has_new_actions()
    }

    fn has_new_actions(&self) -> bool {
        !matches!(&self.unsynced, Unsynced::Lines(lines) if lines.is_empty())
    }

    /// Whether the last sync has failed.
    pub(crate) fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Returns once all changes of the run are on disk.
    pub(crate) fn sync(&mut self, has_writes: bool) -> Result<(), DataError> {
        let Some(position) = self.position else { return Ok(()) };
        let state = RunState { position, has_writes };
        if self.synced == Some(state) && !self.has_new_actions() {
            return Ok(());
        }
        let result = self.write_replaced().and_then(|()| self.write_journal(state));
        match &result {
            Ok(()) => {
                self.synced = Some(state);
                self.unsynced = Unsynced::Lines(String::new());
            }
            // A failed sync may have lost earlier bytes too, so the next one writes everything.
            Err(_) => self.unsynced = Unsynced::Run,
        }
        report(&result, &mut self.has_failed, "Requests are refused until it can be written.");
        result
    }

    fn write_journal(&mut self, state: RunState) -> Result<(), DataError> {
        let file = self.path.join(JOURNAL);
        match &self.unsynced {
            Unsynced::Lines(lines) if self.appended_bytes < MAX_APPENDED_BYTES => {
                let record = journal::record(lines, state);
                self.appended_bytes += record.len();
                files::append(&file, record.as_bytes())
            }
            _ => {
                self.appended_bytes = 0;
                files::replace(&file, journal::begin(&self.run, state).as_bytes())
            }
        }
    }

    fn write_replaced(&mut self) -> Result<(), DataError> {
        while let Some(text) = self.replaced.first() {
            let mut names = (1..).map(|number| self.path.join(format!("replaced-{number}.kvorum")));
            let file = names.find(|file| !file.exists()).unwrap_or_default();
            files::replace(&file, text.as_bytes())?;
            eprintln!(
                "A page has replaced the cluster. The previous one is in {}.",
                file.display()
            );
            self.replaced.remove(0);
        }
        Ok(())
    }

    /// Writes the class if it has changed. After a failure the class continues, and its next change tries again.
    pub(crate) fn save_class(&mut self, class: &Class, token: &Token) {
        let file = ClassFile { version: CLASS_VERSION, token: token.clone(), class };
        // Can't fail: a class has no map.
        let bytes = serde_json::to_vec(&file).unwrap_or_default();
        if bytes != self.class {
            let result = files::replace(&self.path.join(CLASS), &bytes);
            report(&result, &mut self.has_class_failed, "A restart may lose votes.");
            if result.is_ok() {
                self.class = bytes;
            }
        }
    }
}

/// Prints the first failure of a series.
fn report(result: &Result<(), DataError>, has_failed: &mut bool, consequence: &str) {
    if let (false, Err(why)) = (std::mem::replace(has_failed, result.is_err()), result) {
        eprintln!("{why} {consequence}");
    }
}

fn lock(folder: &Path) -> Result<File, DataError> {
    let file = File::options().write(true).create(true).truncate(false).open(folder.join(LOCK));
    let file = file.map_err(DataError::unwritable(folder))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(DataError::InUse(folder.to_path_buf())),
        Err(TryLockError::Error(error)) => Err(DataError::unwritable(folder)(error)),
    }
}

fn read_journal(file: &Path) -> Result<Option<Journal>, DataError> {
    files::read(file)?.map(|bytes| journal::parse(&bytes)).transpose().map_err(|why| match why {
        JournalError::Newer => DataError::Newer(file.to_path_buf()),
        JournalError::Damaged(line) => DataError::Damaged(file.to_path_buf(), line),
    })
}

/// The checked content of the class's file; empty if there is none.
fn read_class(file: &Path) -> Result<Vec<u8>, DataError> {
    #[derive(Deserialize)]
    struct Versioned {
        version: u32,
    }
    let Some(bytes) = files::read(file)? else { return Ok(Vec::new()) };
    let damaged = |why: serde_json::Error| DataError::Damaged(file.to_path_buf(), why.line());
    if serde_json::from_slice::<Versioned>(&bytes).map_err(damaged)?.version > CLASS_VERSION {
        return Err(DataError::Newer(file.to_path_buf()));
    }
    serde_json::from_slice::<ClassFile<Class>>(&bytes).map_err(damaged)?;
    Ok(bytes)
}
