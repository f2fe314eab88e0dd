//! Tests that a data folder can be reopened without losing synced data, even after an interrupted
//! write. The submodules cover chains of runs, damaged files, lost writes, I/O failures, and
//! changes that other programs make to the folder.

mod chain;
mod changed_folder;
mod damage;
mod failures;
mod lost_writes;
#[cfg(unix)]
mod permissions;

use std::collections::BTreeMap;
use std::fs;

use kvorum_api::{LiveRequest, Route};
use kvorum_playground::{Input, Playground, Ticket};
use kvorum_raft::store::{Command, Key, Value};
use kvorum_server_protocol::{ClientRequest, Extent, UpdateTracker};
use kvorum_sim::cluster::Operation;
use tempfile::{TempDir, tempdir};

use super::record::Label;
use super::*;

/// A simulated cluster that records its actions in a data folder.
struct Writer {
    data: DataFolder,
    playground: Playground,
    tracker: UpdateTracker,
}

impl Writer {
    fn new(folder: &Path) -> Self {
        Self::with(DataFolder::open(folder).unwrap())
    }

    fn with(data: DataFolder) -> Self {
        let stored = data.run().cloned().map(|run| crate::replay(run).unwrap());
        let playground = stored.unwrap_or_else(|| Playground::new(3, 1));
        Self { data, playground, tracker: UpdateTracker::new(Extent::Run) }
    }

    /// Creates a store that's large enough for new runs to be appended to its journal. A small
    /// store's journal is rewritten instead.
    fn large(folder: &Path) -> Self {
        let mut writer = Self::new(folder);
        for number in 0..5 {
            writer.set(&format!("large{number}"), &"x".repeat(52_000)).unwrap();
        }
        assert!(writer.playground.drop_history());
        writer.sync().unwrap();
        drop(writer);
        let mut writer = Self::new(folder);
        writer.rewrite();
        writer
    }

    fn rewrite(&mut self) {
        self.data.journal.file.can_append = false;
        self.sync().unwrap();
    }

    fn run_command(&mut self, line: &str) -> Result<(), DataError> {
        self.playground.apply(Input::Console(line.to_string())).unwrap();
        self.sync()
    }

    fn request(&mut self, line: &str) -> Result<(), DataError> {
        let request: LiveRequest = ClientRequest::parse(line).unwrap().into();
        let Route::Request(operation, _) = request.route else { panic!("{line}") };
        self.send(operation)
    }

    fn set(&mut self, key: &str, value: &str) -> Result<(), DataError> {
        let (key, value) = (Key::new(key).unwrap(), Value::new(value).unwrap());
        self.send(Operation::Write(Command::Set { key, value }))
    }

    fn send(&mut self, operation: Operation) -> Result<(), DataError> {
        let input = Input::Outside { ticket: Ticket(1), operation, via: None, client: None };
        self.playground.apply(input).unwrap();
        self.playground.finish_outside_requests().unwrap();
        self.sync()
    }

    fn queue_changes(&mut self) {
        if let Some(change) = RunChange::since(&mut self.tracker, &self.playground) {
            self.data.queue_change(change);
        }
    }

    fn sync(&mut self) -> Result<(), DataError> {
        self.queue_changes();
        self.data.sync(true)
    }

    fn next_run(&mut self) {
        self.playground.finish_run();
        self.queue_changes();
        assert!(self.playground.begin_next_run());
        self.queue_changes();
    }

    fn journal(&self) -> String {
        fs::read_to_string(self.data.path.join(JOURNAL)).unwrap()
    }

    fn entries(&self) -> BTreeMap<Key, Value> {
        let (_, store) = self.playground.cluster().latest_store().unwrap();
        store.entries().map(|(key, value)| (key.clone(), value.clone())).collect()
    }
}

/// A folder whose journal has three records, and the journal's length after each.
fn folder_with_three_records() -> (TempDir, [usize; 3]) {
    let folder = tempdir().unwrap();
    let mut writer = Writer::new(folder.path());
    let lengths = ["kill n1", "kill n2", "kill n3"].map(|line| {
        writer.run_command(line).unwrap();
        fs::read(folder.path().join(JOURNAL)).unwrap().len()
    });
    (folder, lengths)
}

/// Puts `journal` in a folder as the manual says to restore a backup, which makes it the only
/// evidence of what was acknowledged.
fn restore_backup(folder: &Path, journal: &[u8]) {
    fs::write(folder.join(JOURNAL), journal).unwrap();
    if folder.join(LAST_SYNC).exists() {
        fs::remove_file(folder.join(LAST_SYNC)).unwrap();
    }
}

fn action_count(data: &DataFolder) -> usize {
    data.run().unwrap().archive.branches[0].recording.actions.len()
}

fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut contents = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let file = entry.unwrap().path();
        // Windows doesn't let us read a file that a server has locked, but lock files are empty.
        let is_empty = file.metadata().unwrap().len() == 0;
        let bytes = if is_empty { Vec::new() } else { fs::read(&file).unwrap() };
        contents.insert(file, bytes);
    }
    contents
}

/// Copies a folder as killing its server at this moment would leave it.
fn copy_of(folder: &Path) -> TempDir {
    let copy = tempdir().unwrap();
    for name in [LAST_SYNC, JOURNAL].iter().filter(|name| folder.join(name).exists()) {
        fs::copy(folder.join(name), copy.path().join(name)).unwrap();
    }
    fs::write(copy.path().join("lock"), "").unwrap();
    copy
}

/// Returns the error from opening `folder`, and checks that the attempt changed no files.
fn open_error(folder: &Path) -> DataError {
    let before = contents(folder);
    let error = DataFolder::open(folder).err().expect("the folder should be rejected");
    assert_eq!(contents(folder), before);
    error
}

#[test]
fn a_record_that_is_cut_anywhere_is_dropped() {
    let (folder, [_, second, third]) = folder_with_three_records();
    let file = folder.path().join(JOURNAL);
    let whole = fs::read(&file).unwrap();
    let before = journal::parse(&whole[..second]).unwrap();

    // A crash may truncate the third record, or leave the rest of it filled with zeros.
    for end in second + 1..third {
        for zeros in [0, third - end] {
            let cut = journal::parse(&[&whole[..end], &vec![0; zeros]].concat()).unwrap();
            assert!(cut.length == second && cut.run == before.run, "cut at {end}");
        }
    }

    // Opening the folder moves the partial record to a file of its own.
    restore_backup(folder.path(), &whole[..third - 5]);
    assert_eq!(action_count(&DataFolder::open(folder.path()).unwrap()), 2);
    assert_eq!(journal::parse(&fs::read(&file).unwrap()), Ok(before), "the file is repaired");
    assert_eq!(fs::read(folder.path().join("dropped-1.bin")).unwrap(), whole[second..third - 5]);
}

#[test]
fn zeroed_sectors_are_tolerated_only_in_the_last_record() {
    let (folder, [first, ..]) = folder_with_three_records();
    let beginning = &fs::read(folder.path().join(JOURNAL)).unwrap()[..first];
    let state = journal::parse(beginning).unwrap().state;
    let record = |bytes| {
        record::encode(Label::Run(state), &format!("at 1s 9 set a {}\n", "x".repeat(bytes)))
    };

    // The padding moves the boundary between two 512-byte sectors through the last record's header.
    for padding in 0..512 {
        let (earlier, last) = (record(1_100 + padding), record(1_000));
        let whole = [beginning, earlier.as_bytes(), last.as_bytes()].concat();
        let lengths = [first, first + earlier.len(), whole.len()];

        // Parses the journal after zeroing the sectors of a record that a bit mask selects.
        let parse_with_zeroed = |sectors: u32, record: usize| {
            let (start, end) = (lengths[record - 1], lengths[record]);
            let mut bytes = whole.clone();
            for sector in
                (0..4).filter(|bit| sectors & (1 << bit) != 0).map(|bit| start / 512 + bit)
            {
                bytes[(sector * 512).clamp(start, end)..(sector * 512 + 512).min(end)].fill(0);
            }
            journal::parse(&bytes).map(|journal| journal.length)
        };

        // Only sample the paddings that leave the header far from a boundary.
        if lengths[1] % 512 < 450 && padding % 64 != 0 {
            continue;
        }

        // Skip the mask for the fourth sector alone, because a record may not reach it.
        for sectors in (1..16).filter(|sectors| *sectors != 0b1000) {
            assert_eq!(parse_with_zeroed(sectors, 2), Ok(lengths[1]), "{padding}, {sectors:b}");
            assert!(parse_with_zeroed(sectors, 1).is_err(), "{padding}, {sectors:b}");
        }
    }
}

#[test]
fn a_journal_with_any_changed_byte_is_rejected() {
    let (folder, [first, ..]) = folder_with_three_records();
    let file = folder.path().join(JOURNAL);
    let whole = fs::read(&file).unwrap();
    let changed = |at: usize| [&whole[..at], &[whole[at] ^ 1], &whole[at + 1..]].concat();

    // Changing the version number from 3 to 4 looks like a newer format.
    let version = "# Kvorum journal, version ".len();
    assert_eq!(
        journal::parse(&[&whole[..version], b"4", &whole[version + 1..]].concat()),
        Err(JournalError::Newer)
    );
    for at in (0..whole.len()).filter(|at| *at != version) {
        assert!(
            matches!(journal::parse(&changed(at)), Err(JournalError::Damaged { .. })),
            "byte {at}"
        );
    }

    // The error points to the first line of the damaged record.
    fs::write(&file, changed(first + 60)).unwrap();
    let line = str::from_utf8(&whole[..first]).unwrap().lines().count() + 1;
    let error = open_error(folder.path());
    let DataError::Damaged { file: damaged_file, line: damaged_line, .. } = error else {
        panic!("{error}")
    };
    assert_eq!((damaged_file, damaged_line), (file, line));
}

#[test]
fn a_truncated_first_record_is_reported_as_damage() {
    let (folder, [first, ..]) = folder_with_three_records();
    let file = folder.path().join(JOURNAL);
    let whole = fs::read(&file).unwrap();

    // The first record is written atomically, so a crash can't explain this.
    for end in [0, first - 1] {
        fs::write(&file, &whole[..end]).unwrap();
        let error = open_error(folder.path());
        assert!(matches!(error, DataError::Damaged { .. }), "{error}");
    }
}

#[test]
fn files_from_a_newer_version_are_rejected() {
    for (name, text) in [(JOURNAL, "# Kvorum journal, version 4\n"), (CLASS, r#"{"version":2}"#)] {
        let (folder, _) = folder_with_three_records();
        fs::write(folder.path().join(name), text).unwrap();

        let error = open_error(folder.path());
        assert!(matches!(&error, DataError::Newer(file) if file.ends_with(name)), "{error}");
    }
}

#[test]
fn a_truncated_class_file_is_reported_as_damage() {
    let (folder, _) = folder_with_three_records();
    fs::write(folder.path().join(CLASS), r#"{"version":1,"token":"#).unwrap();

    let error = open_error(folder.path());
    assert!(
        matches!(&error, DataError::Damaged { file, line: 1, .. } if file.ends_with(CLASS)),
        "{error}"
    );
}

#[test]
fn a_folder_serves_one_server_at_a_time() {
    let (folder, _) = folder_with_three_records();
    let first = DataFolder::open(folder.path()).unwrap();
    assert!(matches!(DataFolder::open(folder.path()), Err(DataError::InUse(_))));

    drop(first);
    assert_eq!(action_count(&DataFolder::open(folder.path()).unwrap()), 3);
}

#[test]
fn a_folder_that_cannot_be_created_is_reported_as_unwritable() {
    let (folder, _) = folder_with_three_records();
    let below_a_file = folder.path().join(JOURNAL).join("data");

    let error = DataFolder::open(&below_a_file).err().unwrap();
    assert!(matches!(&error, DataError::Unwritable(path, _) if *path == below_a_file), "{error}");
}

#[test]
fn a_step_without_an_action_needs_no_sync() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::new(folder.path());
    writer.run_command("kill n1").unwrap();

    writer.playground.apply(Input::Step).unwrap();
    writer.data.queue_change(RunChange::since(&mut writer.tracker, &writer.playground).unwrap());

    assert!(!writer.data.needs_sync());
}
