//! A journal that has lost acknowledged writes is rejected, but one that a crash left never is.

use std::sync::mpsc::channel;

use test_support::sweep;

use super::faults::{FaultyDisk, Operation as FileOperation};
use super::*;

const KEY_COUNT: usize = 12;

fn store_with_keys(folder: &Path) -> Writer {
    let mut writer = Writer::new(folder);
    for key in 0..KEY_COUNT {
        writer.set(&format!("k{key}"), "value").unwrap();
    }
    writer
}

/// The folders of one store, after its server was killed and after it stopped cleanly.
fn killed_and_stopped() -> [TempDir; 2] {
    let stopped = tempdir().unwrap();
    let writer = store_with_keys(stopped.path());
    let killed = copy_of(stopped.path());
    drop(writer);
    [killed, stopped]
}

fn record_offsets(journal: &str) -> impl Iterator<Item = usize> {
    journal.match_indices("\n#= ").map(|(newline, _)| newline + 1)
}

/// Checks that the server and a dump reject a folder, and that salvaging it reports a loss.
#[track_caller]
fn assert_loss_is_noticed(folder: &Path, case: &str) {
    for error in [open_error(folder), DataFolder::read(folder).expect_err(case)] {
        let is_damage = matches!(error, DataError::Incomplete(_) | DataError::Damaged { .. });
        assert!(is_damage, "{case}: {error}");
    }

    let (_, warnings) = Salvage::read(folder).unwrap().unwrap().finish();
    assert!(!warnings.is_empty(), "{case}");
}

#[test]
fn a_journal_that_is_cut_or_zeroed_from_any_offset_is_rejected() {
    for folder in killed_and_stopped() {
        let file = folder.path().join(JOURNAL);
        let whole = fs::read_to_string(&file).unwrap();

        let near_boundaries = record_offsets(&whole).flat_map(|start| start - 1..=start + 1);
        let anywhere = sweep::sample(5, (0..whole.len()).step_by(17));
        for end in anywhere.chain(near_boundaries).chain([whole.len() - 1]) {
            for zeros in [0, whole.len() - end] {
                fs::write(&file, [&whole.as_bytes()[..end], &vec![0; zeros]].concat()).unwrap();
                assert_loss_is_noticed(folder.path(), &format!("{end} bytes and {zeros} zeros"));
            }
        }
    }
}

#[test]
fn a_compacted_journal_that_is_cut_at_any_record_is_rejected() {
    let folder = tempdir().unwrap();
    let mut writer = Writer::large(folder.path());
    writer.begin_compaction();
    writer.set("during", "1").unwrap();
    writer.begin_compaction();
    writer.next_run();
    writer.set("after", "1").unwrap();
    writer.run_command("kill n1").unwrap();
    let whole = writer.journal();
    drop(writer);

    for end in record_offsets(&whole) {
        fs::write(folder.path().join(JOURNAL), &whole[..end]).unwrap();
        assert_loss_is_noticed(folder.path(), &format!("{end} bytes"));
    }
}

#[test]
fn a_missing_journal_is_rejected_until_the_user_starts_over() {
    for folder in killed_and_stopped() {
        let folder = folder.path();
        fs::remove_file(folder.join(JOURNAL)).unwrap();

        assert!(matches!(open_error(folder), DataError::Missing(_)));
        assert!(matches!(DataFolder::read(folder), Err(DataError::Missing(_))));
        assert!(matches!(Salvage::read(folder), Err(DataError::Missing(_))));

        fs::remove_file(folder.join(LAST_SYNC)).unwrap();
        assert!(DataFolder::open(folder).unwrap().run().is_none());
    }
}

#[test]
fn a_folder_without_writes_opens_again() {
    let folder = tempdir().unwrap();
    DataFolder::open(folder.path()).unwrap().sync(false).unwrap();

    assert!(DataFolder::open(folder.path()).unwrap().run().is_none());
}

#[test]
fn an_unacknowledged_tail_is_dropped_and_is_no_loss() {
    let folder = tempdir().unwrap();
    let mut writer = store_with_keys(folder.path());
    let acknowledged_bytes = writer.journal().len();
    let before = copy_of(folder.path());
    writer.set("unacknowledged", "value").unwrap();
    let whole = writer.journal().into_bytes();

    for end in (acknowledged_bytes + 1..whole.len()).step_by(13) {
        for zeros in [0, whole.len() - end] {
            let crashed = copy_of(before.path());
            let torn = [&whole[..end], &vec![0; zeros]].concat();
            fs::write(crashed.path().join(JOURNAL), torn).unwrap();

            let (keys, warnings) = Salvage::read(crashed.path()).unwrap().unwrap().finish();
            assert_eq!((keys.len(), warnings), (KEY_COUNT, Vec::new()), "{end}");
            assert_eq!(Writer::new(crashed.path()).entries().len(), KEY_COUNT, "{end}");
        }
    }
}

#[test]
fn a_store_opens_after_being_killed_before_any_file_operation() {
    let folder = tempdir().unwrap();
    let disk = FaultyDisk::at(folder.path());
    let (sender, crashed_folders) = channel();
    let path = folder.path().to_path_buf();
    disk.fail(move |_, _| {
        sender.send(copy_of(&path)).unwrap();
        None
    });

    // The journal is created, appended to, compacted, and replaced by a new cluster's.
    let mut writer = Writer::new(folder.path());
    writer.set("a", "1").unwrap();
    writer.set("b", "1").unwrap();
    writer.next_run();
    writer.set("c", "1").unwrap();
    writer.playground = Playground::new(3, 2);
    writer.tracker = UpdateTracker::new(Extent::Run);
    writer.set("d", "1").unwrap();
    assert_eq!(writer.data.run().unwrap().earlier_runs(), 0);
    drop(writer);

    for (operation, crashed) in crashed_folders.try_iter().enumerate() {
        if let Err(error) = DataFolder::read(crashed.path()) {
            panic!("before operation {operation}: {error}");
        }
    }
}

#[test]
fn a_store_opens_if_a_power_failure_left_the_last_sync_behind_or_garbled() {
    let folder = tempdir().unwrap();
    let file = folder.path().join(LAST_SYNC);
    let mut writer = store_with_keys(folder.path());
    let old = fs::read(&file).unwrap();
    writer.set("last", "value").unwrap();
    let new = fs::read(&file).unwrap();
    drop(writer);

    // Each mixture of the two lines stands for a write that only partly reached the disk.
    let mixtures = (0..new.len()).map(|split| [&new[..split], &old[split..]].concat());
    for contents in mixtures.chain([Vec::new(), vec![0; new.len()], vec![b'9'; 200]]) {
        fs::write(&file, &contents).unwrap();
        assert_eq!(Writer::new(folder.path()).entries().len(), KEY_COUNT + 1);
        let first_line = |bytes: &[u8]| record::split_line(bytes).unwrap().0.to_vec();
        let repaired = fs::read(&file).unwrap();
        assert_eq!(first_line(&repaired), first_line(&new), "opening the folder repairs the file");
    }
}

#[test]
fn a_journal_that_is_cut_along_with_its_last_sync_is_never_dumped() {
    let folder = tempdir().unwrap();
    let whole = store_with_keys(folder.path()).journal();
    let boundary = record_offsets(&whole).nth(KEY_COUNT / 2).unwrap();
    fs::write(folder.path().join(LAST_SYNC), "0000").unwrap();

    for end in [boundary, boundary + 50] {
        fs::write(folder.path().join(JOURNAL), &whole[..end]).unwrap();

        assert!(matches!(DataFolder::read(folder.path()), Err(DataError::DamagedLastSync(_))));
        let (_, warnings) = Salvage::read(folder.path()).unwrap().unwrap().finish();
        assert!(warnings[0].contains("last-sync is damaged"), "{warnings:?}");
    }
    assert!(matches!(open_error(folder.path()), DataError::DamagedLastSync(_)));
}

#[test]
fn a_write_takes_a_single_sync() {
    let folder = tempdir().unwrap();
    let mut writer = store_with_keys(folder.path());
    let disk = FaultyDisk::at(folder.path());
    let (sender, synced_paths) = channel();
    disk.fail(move |operation, path| {
        if matches!(operation, FileOperation::Sync | FileOperation::SyncFolder) {
            sender.send(path.to_path_buf()).unwrap();
        }
        None
    });

    writer.set("city", "Oslo").unwrap();
    assert_eq!(Vec::from_iter(synced_paths.try_iter()), [folder.path().join(JOURNAL)]);

    drop(writer);
    assert_eq!(Vec::from_iter(synced_paths.try_iter()), [folder.path().join(LAST_SYNC)]);
}

#[test]
fn an_older_backup_opens_only_once_the_user_gives_up_the_later_writes() {
    let folder = tempdir().unwrap();
    let mut writer = store_with_keys(folder.path());
    for _ in 0..5 {
        writer.set("k0", &"x".repeat(5_000)).unwrap();
    }
    let backup = writer.journal();
    writer.next_run();
    writer.set("later", "value").unwrap();
    assert!(writer.journal().len() < backup.len(), "compaction has made the journal shorter");
    drop(writer);

    fs::write(folder.path().join(JOURNAL), &backup).unwrap();
    let error = open_error(folder.path());
    assert!(matches!(error, DataError::Incomplete(_)), "{error}");

    fs::remove_file(folder.path().join(LAST_SYNC)).unwrap();
    assert_eq!(Writer::new(folder.path()).entries().len(), KEY_COUNT);
}

#[test]
fn a_restored_backup_is_protected_without_a_write() {
    let folder = tempdir().unwrap();
    let backup = store_with_keys(folder.path()).journal();
    restore_backup(folder.path(), backup.as_bytes());
    drop(DataFolder::open(folder.path()).unwrap());

    fs::remove_file(folder.path().join(JOURNAL)).unwrap();

    assert!(matches!(open_error(folder.path()), DataError::Missing(_)));
}

#[test]
fn the_last_sync_is_recorded_again_after_its_file_is_removed() {
    let folder = tempdir().unwrap();
    let mut writer = store_with_keys(folder.path());
    let before = writer.journal();

    fs::remove_file(folder.path().join(LAST_SYNC)).unwrap();
    writer.set("city", "Oslo").unwrap();
    drop(writer);

    fs::write(folder.path().join(JOURNAL), before).unwrap();
    assert_loss_is_noticed(folder.path(), "the last write is missing");
}
