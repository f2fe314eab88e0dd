//! Full disks and failing file operations.

use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kvorum_determinism::rng::Rng;
use test_support::sweep;

use super::faults::{FaultyDisk, Operation as FileOperation};
use super::*;

#[test]
fn a_restarted_store_appends_without_room_for_a_second_journal() {
    let folder = tempdir().unwrap();
    Writer::large(folder.path()).set("city", "Oslo").unwrap();

    // The journal takes more than 250 kB.
    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(10_000);
    for line in ["set city Rome", "delete large1"] {
        let mut writer = Writer::new(folder.path());
        writer.request(line).unwrap();
        writer.assert_stored();
    }
}

#[test]
fn the_bytes_counted_toward_compaction_survive_a_restart() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::large(folder.path());
    writer.set("city", "Oslo").unwrap();
    let appended = writer.data.journal.appended_bytes;
    assert!(appended > 0);
    drop(writer);

    assert_eq!(Writer::new(folder.path()).data.journal.appended_bytes, appended);
}

#[test]
fn the_error_says_how_much_space_an_append_or_a_rewrite_needs() {
    for can_append in [true, false] {
        let folder = tempdir().unwrap();
        let mut writer = Writer::large(folder.path());
        writer.data.journal.file.can_append = can_append;

        let disk = FaultyDisk::at(folder.path());
        disk.leave_free(100);
        let why = writer.set("city", &"x".repeat(30_000)).unwrap_err();
        let DataError::Full(_, needed) = why else { panic!("{why}") };
        assert!(why.to_string().contains(&format!("about {} kB", needed.div_ceil(1_000))), "{why}");

        // The estimate is accurate to within 5%.
        disk.leave_free(needed * 95 / 100);
        assert!(writer.sync().is_err());
        disk.leave_free(needed * 105 / 100);
        writer.sync().unwrap();
        writer.assert_stored();
    }
}

#[test]
fn a_write_takes_back_the_space_that_a_compaction_is_using() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::large(folder.path());
    writer.begin_compaction();
    writer.await_compaction();

    // The compacted journal is still waiting in its temporary file.
    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);
    writer.set("city", "Oslo").unwrap();
    writer.assert_stored();
}

#[test]
fn a_small_store_begins_its_next_run_without_room_for_a_second_journal() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::new(folder.path());
    writer.set("large", &"x".repeat(50_000)).unwrap();
    writer.next_run();
    writer.sync().unwrap();
    assert!(!writer.journal().contains("is_next_run"), "normally, the journal is rewritten");

    // There's no room to rewrite the 50 kB value, so the next run has to be appended.
    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(20_000);
    writer.next_run();
    writer.set("city", "Oslo").unwrap();
    writer.assert_stored();
}

/// Starts a store and writes to it across a compaction and a change of runs. After each
/// acknowledged write, neither a kill nor a power failure may lose any of them, or leave a journal
/// that's behind the record of its last sync.
fn write_amid_faults(folder: &Path, disk: &FaultyDisk, rng: &mut Rng) -> Vec<Key> {
    let mut acknowledged = Vec::new();
    let Ok(data) = DataFolder::open(folder) else { return acknowledged };
    let mut writer = Writer::with(data);
    let mut checked = None;
    for step in 0..5 {
        match step {
            1 => writer.data.journal.appended_bytes = writer::MIN_APPENDED_BYTES,
            3 => writer.next_run(),
            _ => {}
        }
        let key = format!("k{step}");
        if writer.set(&key, &"x".repeat(rng.range(1..=900) as usize)).is_ok() {
            acknowledged.push(Key::new(key).unwrap());
        }
        let durable = disk.journal_after_power_failure();
        let last_synced = last_synced(folder);
        for bytes in [durable, fs::read(folder.join(JOURNAL)).ok()] {
            let stored = bytes.as_deref().map(|bytes| journal::parse(bytes).unwrap().progress());
            assert!(stored >= last_synced);

            let state = Some((bytes.clone(), acknowledged.len()));
            if checked != state {
                assert_contains(bytes.as_deref(), &acknowledged);
                checked = state;
            }
        }
    }
    acknowledged
}

/// Reads the record of the last sync from a copy, because the folder's own disk may be failing.
fn last_synced(folder: &Path) -> Option<Progress> {
    FoundLastSync::in_folder(copy_of(folder).path()).unwrap().progress()
}

fn assert_contains(journal: Option<&[u8]>, keys: &[Key]) {
    let Some(journal) = journal else { return assert_eq!(keys, []) };
    let stored = journal::replay_for_comparison(journal::parse(journal).unwrap().run).unwrap();
    assert_eq!(stored.differs_from(), None);
    let store = stored.cluster().latest_store().map(|(_, store)| store.clone()).unwrap_or_default();
    assert!(keys.iter().all(|key| store.get(key).is_some()), "{keys:?}");
}

#[test]
fn no_failed_file_operation_loses_an_acknowledged_write() {
    let original = tempdir().unwrap();
    let mut writer = Writer::new(original.path());
    writer.set("old", "1").unwrap();
    let torn = writer.journal() + "#= 12";

    for seed in 0..sweep::size(2, 40) {
        let mut rng = Rng::new(seed, 0);
        let has_journal = seed % 4 != 1;

        // Start the failures at each file operation in turn, until the scenario ends before them.
        for first_failure in 0.. {
            let folder = tempdir().unwrap();
            if has_journal {
                fs::write(folder.path().join(JOURNAL), &torn).unwrap();
            }

            let kind = *rng.pick(&[ErrorKind::StorageFull, ErrorKind::Other]).unwrap();
            let failures = first_failure..first_failure + *rng.pick(&[1, 1, 2, 5, 1_000]).unwrap();
            println!("seed {seed}: operations {failures:?} fail with {kind:?}");
            let (disk, operations) = (FaultyDisk::at(folder.path()), Arc::new(AtomicUsize::new(0)));
            let counter = Arc::clone(&operations);
            disk.fail(move |_: FileOperation, _| {
                failures.contains(&counter.fetch_add(1, Ordering::Relaxed)).then_some(kind)
            });

            let mut keys = write_amid_faults(folder.path(), &disk, &mut rng);
            let has_failed = operations.load(Ordering::Relaxed) > first_failure;
            assert!(has_failed || keys.len() == 5 && first_failure > 30);

            // Once the disk works again, the store reopens with every acknowledged key.
            disk.repair();
            Writer::new(folder.path()).set("new", "1").unwrap();
            keys.push(Key::new("new").unwrap());
            if has_journal {
                keys.push(Key::new("old").unwrap());
            }
            assert_contains(disk.journal_after_power_failure().as_deref(), &keys);
            if !has_failed {
                break;
            }
        }
    }
}

#[test]
fn the_parent_of_every_new_folder_is_synced() {
    let folder = tempdir().unwrap();
    let disk = FaultyDisk::at(folder.path());
    let (sender, synced_folders) = std::sync::mpsc::channel();
    disk.fail(move |operation, path| {
        if operation == FileOperation::SyncFolder {
            sender.send(path.to_path_buf()).unwrap();
        }
        None
    });

    DataFolder::open(&folder.path().join("a/b/c")).unwrap();
    let expected = ["a/b", "a", ""].map(|name| folder.path().join(name));
    assert_eq!(synced_folders.try_iter().collect::<Vec<_>>(), expected);
}

#[test]
fn the_error_counts_the_space_for_every_queued_record() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::large(folder.path());
    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(100);
    assert!(writer.set("city", &"x".repeat(30_000)).is_err());

    // The next run's record repeats the key.
    writer.next_run();
    let Err(DataError::Full(_, needed)) = writer.sync() else { panic!("the disk is full") };
    disk.leave_free(needed * 105 / 100);
    writer.sync().unwrap();
}
