//! Lets a test make the file operations in its own folder fail, and see what a power failure would
//! leave of the journal.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, Weak};

use super::JOURNAL;
pub(crate) use super::files::Operation;

static DISKS: Mutex<Vec<(PathBuf, Weak<Mutex<DiskState>>)>> = Mutex::new(Vec::new());

type Fault = Box<dyn FnMut(Operation, &Path) -> Option<ErrorKind> + Send>;

/// Controls the operations in a folder until it's dropped.
pub(crate) struct FaultyDisk(Arc<Mutex<DiskState>>);

#[derive(Default)]
struct DiskState {
    folder: PathBuf,
    fault: Option<Fault>,
    /// The limit for the total size of the folder's files.
    capacity: Option<usize>,
    /// The synced content of the file that is durably named as the journal.
    durable: Option<Vec<u8>>,
    /// The synced content of a journal whose name hasn't been synced yet.
    renamed: Option<Vec<u8>>,
    /// The synced content of the file that will replace the journal.
    temporary: Vec<u8>,
}

impl FaultyDisk {
    pub(crate) fn at(folder: &Path) -> Self {
        let durable = fs::read(folder.join(JOURNAL)).ok();
        let state = DiskState { folder: folder.to_path_buf(), durable, ..DiskState::default() };
        let state = Arc::new(Mutex::new(state));
        let mut disks = DISKS.lock().unwrap();
        disks.retain(|(_, state)| state.strong_count() > 0);
        disks.push((folder.to_path_buf(), Arc::downgrade(&state)));
        Self(state)
    }

    fn state(&self) -> MutexGuard<'_, DiskState> {
        self.0.lock().unwrap()
    }

    /// Calls `fault` before each operation, which fails if it returns an error.
    pub(crate) fn fail(
        &self,
        fault: impl FnMut(Operation, &Path) -> Option<ErrorKind> + Send + 'static,
    ) {
        self.state().fault = Some(Box::new(fault));
    }

    pub(crate) fn leave_free(&self, bytes: usize) {
        let mut state = self.state();
        state.capacity = Some(state.used() + bytes);
    }

    pub(crate) fn repair(&self) {
        let mut state = self.state();
        (state.fault, state.capacity) = (None, None);
    }

    pub(crate) fn journal_after_power_failure(&self) -> Option<Vec<u8>> {
        self.state().durable.clone()
    }
}

impl DiskState {
    fn used(&self) -> usize {
        let files = fs::read_dir(&self.folder).unwrap().flatten();
        files.filter_map(|file| file.metadata().ok()).map(|file| file.len() as usize).sum()
    }

    fn perform(&mut self, operation: Operation, path: &Path) -> io::Result<()> {
        let fault = self.fault.as_mut().and_then(|fault| fault(operation, path));
        if let Operation::Write(bytes) = operation {
            let free = self.capacity.map_or(usize::MAX, |all| all.saturating_sub(self.used()));
            if fault.is_some() || bytes > free {
                // A failed write may leave part of its data behind.
                File::options()
                    .append(true)
                    .open(path)?
                    .write_all(&vec![0; free.min(bytes / 2)])?;
                return Err(fault.unwrap_or(ErrorKind::StorageFull).into());
            }
        }
        fault.map_or(Ok(()), Err)?;
        match operation {
            Operation::Sync if path.ends_with("run.new") => self.temporary = fs::read(path)?,
            Operation::Sync if path.ends_with(JOURNAL) => {
                let file =
                    if self.renamed.is_some() { &mut self.renamed } else { &mut self.durable };
                *file = fs::read(path).ok();
            }
            Operation::Rename if path.ends_with(JOURNAL) => {
                self.renamed = Some(std::mem::take(&mut self.temporary));
            }
            Operation::SyncFolder if self.renamed.is_some() => self.durable = self.renamed.take(),
            _ => {}
        }
        Ok(())
    }
}

pub(super) fn intercept(operation: Operation, path: &Path) -> io::Result<()> {
    let disks = DISKS.lock().unwrap();
    let mut around = disks.iter().filter(|(folder, _)| path.starts_with(folder));
    let disk = around.find_map(|(_, state)| state.upgrade());
    drop(disks);
    disk.map_or(Ok(()), |disk| disk.lock().unwrap().perform(operation, path))
}
