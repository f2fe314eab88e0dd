//! Tests that a restored store never repeats a revision.

use super::watches::responds_at_once;
use super::*;

/// Writes `city`, and returns its new revision.
fn write(live_run: &mut StoreRun) -> u64 {
    let mut response = submit(live_run, "set", "key=city&value=Oslo&ttl=1m");
    live_run.finish_batch();
    response.try_recv().unwrap().revision.unwrap().0
}

fn copy_of(folder: &TempDir, files: &[&str]) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    for file in files {
        fs::write(copy.path().join(file), fs::read(folder.path().join(file)).unwrap()).unwrap();
    }
    copy
}

/// Returns a backup that was taken after the first write, and the revision of the store's last one.
fn backup_and_last_revision() -> (TempDir, u64) {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    write(&mut live_run);
    let backup = copy_of(&folder, &["run.journal"]);
    (backup, (0..10).map(|_| write(&mut live_run)).max().unwrap())
}

#[test]
fn a_new_store_counts_from_one_even_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();

    assert_eq!([(); 3].map(|()| write(&mut start(&folder))), [2, 3, 4]);
}

#[test]
fn each_restore_of_a_journal_continues_above_every_earlier_revision() {
    let (backup, mut last) = backup_and_last_revision();

    for _ in 0..2 {
        let folder = copy_of(&backup, &["run.journal"]);
        let mut restored = start(&folder);
        assert!(send_request(&mut restored, "keys", "values=true").contains(r#""revision":2}"#));

        let first = write(&mut restored);
        assert!(last < first && first < 1 << 53, "{first} follows {last}");

        // Neither a new run nor a restart changes the offset.
        assert!(restored.playground.drop_history());
        assert_eq!(write(&mut restored), first + 1);
        drop(restored);
        let mut restarted = start(&folder);
        last = write(&mut restarted);
        assert_eq!((last, restarted.playground.ever_broken()), (first + 2, Vec::new()));
    }
}

#[test]
fn a_copy_of_the_whole_folder_counts_as_a_backup() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    write(&mut live_run);
    // The file system's clock may tick only every few milliseconds.
    std::thread::sleep(RealTime::from_millis(20));
    let backup = copy_of(&folder, &["lock", "last-sync", "run.journal"]);
    let last = write(&mut live_run);

    assert!(write(&mut start(&backup)) > last);
}

#[test]
fn a_restore_that_is_interrupted_before_its_first_sync_still_skips() {
    let (backup, last) = backup_and_last_revision();
    drop(DataFolder::open(backup.path()).unwrap());

    assert!(write(&mut start(&backup)) > last);
}

#[test]
fn a_restore_on_a_full_disk_still_skips() {
    let (backup, last) = backup_and_last_revision();
    let disk = FaultyDisk::at(backup.path());
    disk.leave_free(0);
    let mut restored = start(&backup);
    assert!(send_request(&mut restored, "set", "key=a&value=1").contains("disk is full"));

    disk.repair();

    assert!(write(&mut restored) > last);
}

#[test]
fn a_watcher_of_the_old_store_hears_of_the_restore_although_only_other_keys_have_changed() {
    let (backup, last) = backup_and_last_revision();
    let mut restored = start(&backup);
    restored.finish_batch();
    assert_succeeds(&mut restored, "set", "key=other&value=1");

    assert!(responds_at_once(&mut restored, &format!("prefix=city&revision={last}")));
    assert!(!responds_at_once(&mut restored, "prefix=city&revision=2"));
}
