//! Lets a test inject failures into the file operations in its own folder, and see what the journal
//! would contain after a power failure.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use super::JOURNAL;
pub(crate) use super::files::Operation;

/// The faulty disks of all running tests, each with the folder that it controls.
static DISKS: Mutex<Vec<(PathBuf, Weak<Mutex<DiskState>>)>> = Mutex::new(Vec::new());

/// Decides whether an operation on a path fails, and with which error.
type Fault = Box<dyn FnMut(Operation, &Path) -> Option<ErrorKind> + Send>;

/// Intercepts the file operations in a folder until it's dropped.
pub(crate) struct FaultyDisk(Arc<Mutex<DiskState>>);

#[derive(Default)]
struct DiskState {
    folder: PathBuf,
    fault: Option<Fault>,
    /// The maximum total size of the folder's files, in bytes.
    capacity: Option<usize>,
    /// What the journal would contain after a power failure.
    durable_journal: Option<Vec<u8>>,
    /// The synced contents of a new journal that has been renamed into place. It only becomes the
    /// durable journal once the folder is synced.
    renamed_journal: Option<Vec<u8>>,
    /// The synced contents of the temporary file that will replace the journal.
    temporary_file: Vec<u8>,
}

impl FaultyDisk {
    /// Starts intercepting the operations in `folder`. An existing journal counts as durable.
    pub(crate) fn at(folder: &Path) -> Self {
        let state = Arc::new(Mutex::new(DiskState {
            folder: folder.to_path_buf(),
            durable_journal: fs::read(folder.join(JOURNAL)).ok(),
            ..DiskState::default()
        }));

        // Register the new disk, and forget any that have been dropped.
        let mut disks = DISKS.lock().unwrap();
        disks.retain(|(_, state)| state.strong_count() > 0);
        disks.push((folder.to_path_buf(), Arc::downgrade(&state)));
        Self(state)
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().unwrap()
    }

    /// Calls `fault` before each operation from now on. If it returns an error kind, the operation
    /// fails with that error.
    pub(crate) fn fail(
        &self,
        fault: impl FnMut(Operation, &Path) -> Option<ErrorKind> + Send + 'static,
    ) {
        self.state().fault = Some(Box::new(fault));
    }

    /// Simulates a disk that has only `bytes` of free space left.
    pub(crate) fn leave_free(&self, bytes: usize) {
        let mut state = self.state();
        state.capacity = Some(state.used_bytes() + bytes);
    }

    /// Stops injecting failures and removes the limit on space.
    pub(crate) fn repair(&self) {
        let mut state = self.state();
        state.fault = None;
        state.capacity = None;
    }

    pub(crate) fn journal_after_power_failure(&self) -> Option<Vec<u8>> {
        self.state().durable_journal.clone()
    }
}

impl DiskState {
    fn used_bytes(&self) -> usize {
        let entries = fs::read_dir(&self.folder).unwrap().flatten();
        let metadata = entries.filter_map(|entry| entry.metadata().ok());
        metadata.map(|metadata| metadata.len() as usize).sum()
    }

    fn free_bytes(&self) -> usize {
        self.capacity.map_or(usize::MAX, |capacity| capacity.saturating_sub(self.used_bytes()))
    }

    /// Fails an operation if the test asks for that or the disk is full. Otherwise, records what
    /// the operation is about to make durable.
    fn intercept(&mut self, operation: Operation, path: &Path) -> io::Result<()> {
        let injected_error = self.fault.as_mut().and_then(|fault| fault(operation, path));

        if let Operation::Write(bytes) = operation {
            let free_bytes = self.free_bytes();
            if injected_error.is_some() || bytes > free_bytes {
                // A real write can fail partway through, so leave some garbage behind.
                let garbage = vec![0; free_bytes.min(bytes / 2)];
                File::options().append(true).open(path)?.write_all(&garbage)?;
                return Err(injected_error.unwrap_or(ErrorKind::StorageFull).into());
            }
        }

        if let Some(kind) = injected_error {
            return Err(kind.into());
        }
        self.track_durability(operation, path)
    }

    /// Models what would survive a power failure: a file's contents once the file is synced, and a
    /// rename once the folder is synced.
    fn track_durability(&mut self, operation: Operation, path: &Path) -> io::Result<()> {
        match operation {
            Operation::Sync if path.ends_with("run.new") => self.temporary_file = fs::read(path)?,
            Operation::Sync if path.ends_with(JOURNAL) => {
                let contents = fs::read(path).ok();
                if self.renamed_journal.is_some() {
                    self.renamed_journal = contents;
                } else {
                    self.durable_journal = contents;
                }
            }
            Operation::Rename if path.ends_with(JOURNAL) => {
                self.renamed_journal = Some(std::mem::take(&mut self.temporary_file));
            }
            Operation::SyncFolder if self.renamed_journal.is_some() => {
                self.durable_journal = self.renamed_journal.take();
            }
            _ => {}
        }
        Ok(())
    }
}

/// Called before each file operation in tests. If a [`FaultyDisk`] controls `path`, it decides
/// whether the operation fails.
pub(super) fn intercept(operation: Operation, path: &Path) -> io::Result<()> {
    let disks = DISKS.lock().unwrap();
    let mut enclosing = disks.iter().filter(|(folder, _)| path.starts_with(folder));
    let disk = enclosing.find_map(|(_, state)| state.upgrade());

    // Unlock the list first, so that a slow or panicking fault can't affect other tests.
    drop(disks);
    let Some(disk) = disk else { return Ok(()) };
    disk.lock().unwrap().intercept(operation, path)
}
