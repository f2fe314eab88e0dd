//! A disk that fills up at an arbitrary moment.

use kvorum_determinism::rng::Rng;
use kvorum_script::recording::LIMITS;

use super::*;

const SPACE_NEEDED: &str = "kB of free space";

fn set(live_run: &mut StoreRun, key: usize, value: &str) -> String {
    send_request(live_run, "set", &format!("key=k{key}&value={value}"))
}

/// Checks that the first key can be read in every way.
#[track_caller]
fn assert_reads_work(live_run: &mut StoreRun) {
    assert_eq!(send_request(live_run, "get", "key=city"), r#"{"value":"Oslo"}"#);
    assert_eq!(send_request(live_run, "keys", "prefix=city"), r#"{"keys":["city"]}"#);
    assert!(dump(live_run).contains("Oslo"));
}

#[track_caller]
fn assert_reports_needed_space(response: &str) {
    assert!(response.contains(SPACE_NEEDED), "{response}");
}

/// Returns a store whose next run never fits on the disk, although each single write does.
fn with_postponed_run(folder: &TempDir) -> (StoreRun, FaultyDisk) {
    let mut live_run = start(folder);
    send_request(&mut live_run, "set", "key=city&value=Oslo");
    let mut key = 0;
    while !Feed::is_run_complete(&live_run.playground) {
        set(&mut live_run, key, &"x".repeat(60_000));
        key += 1;
    }

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(100_000);
    assert_reports_needed_space(&set(&mut live_run, 0, "1"));
    assert_eq!(set(&mut live_run, 0, "1"), SUCCESS);
    (live_run, disk)
}

#[test]
fn reads_keep_working_after_writes_have_filled_a_postponed_run() {
    let folder = tempfile::tempdir().unwrap();
    let (mut live_run, disk) = with_postponed_run(&folder);

    // Once the run is full, smaller writes fail too.
    for value_bytes in [60_000, 6_000, 600, 60, 1] {
        loop {
            disk.leave_free(100_000);
            let response = set(&mut live_run, 0, &"x".repeat(value_bytes));
            if response != SUCCESS {
                break assert_reports_needed_space(&response);
            }
        }
    }

    // Reads work and writes fail, both before and after a restart.
    for is_restarted in [false, true] {
        if is_restarted {
            drop(live_run);
            live_run = start(&folder);
        }
        for _ in 0..2 {
            let health = send_request(&mut live_run, "health", "");
            assert!(health.ends_with("kB of free space."), "{health}");
            assert_reads_work(&mut live_run);
            assert_reports_needed_space(&send_request(&mut live_run, "delete", "key=city"));
            live_run.tick(RealTime::from_secs(10));
        }
    }

    disk.repair();
    assert_eq!(set(&mut live_run, 0, "1"), SUCCESS);
    assert_healthy(&mut live_run);
    assert_reads_work(&mut live_run);
}

#[test]
fn reads_alone_cannot_fill_a_postponed_run() {
    let folder = tempfile::tempdir().unwrap();
    let (mut live_run, _disk) = with_postponed_run(&folder);

    for _ in 0..LIMITS.actions {
        assert_eq!(send_request(&mut live_run, "get", "key=city"), r#"{"value":"Oslo"}"#);
    }

    assert_eq!(set(&mut live_run, 0, "2"), SUCCESS, "a small write still fits");
}

#[test]
fn a_server_that_starts_on_a_full_disk_is_unhealthy_before_its_first_write() {
    let folder = tempfile::tempdir().unwrap();
    send_request(&mut start(&folder), "set", "key=city&value=Oslo");
    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);

    let mut live_run = start(&folder);
    assert_reports_needed_space(&send_request(&mut live_run, "health", ""));
    assert_reads_work(&mut live_run);

    // A retry has nothing to write, but that doesn't mean that there's space.
    assert!(live_run.retry_failed_sync().is_err());

    disk.repair();
    assert_eq!(set(&mut live_run, 0, "1"), SUCCESS);
    assert_healthy(&mut live_run);
}

#[test]
fn reads_work_and_errors_name_the_space_on_a_disk_of_any_size() {
    const MAX_FAILED_WRITES: usize = 6;

    let large_disk_bytes = sweep::size(8_000_000, 24_000_000);

    // Seed 11 is the first with a large disk.
    for seed in sweep::size(vec![0, 1, 2, 11], (0..300).collect()) {
        let mut rng = Rng::new(seed, 0);
        let max_disk_bytes = if seed % 12 == 11 { large_disk_bytes } else { 2_000_000 };
        let disk_bytes = rng.range(0..=max_disk_bytes) as usize;
        println!("seed {seed}: a disk of {disk_bytes} bytes");

        let folder = tempfile::tempdir().unwrap();
        let mut live_run = start(&folder);
        send_request(&mut live_run, "set", "key=city&value=Oslo");
        let disk = FaultyDisk::at(folder.path());
        disk.leave_free(disk_bytes);

        let mut acked_keys = Vec::new();
        let mut failed_writes = 0;
        for key in 0.. {
            let response = set(&mut live_run, key, &"x".repeat(rng.range(0..=60_000) as usize));
            if response == SUCCESS {
                acked_keys.push(key);
                continue;
            }

            assert_reports_needed_space(&response);
            assert_reports_needed_space(&send_request(&mut live_run, "health", ""));
            assert_reads_work(&mut live_run);

            failed_writes += 1;
            if failed_writes == MAX_FAILED_WRITES {
                break;
            }
            live_run.tick(RealTime::from_secs(rng.range(0..=11)));
        }

        drop(live_run);
        let mut live_run = start(&folder);
        assert_reads_work(&mut live_run);

        disk.repair();
        assert_succeeds(&mut live_run, "set", "key=size&value=3");
        let listing: serde_json::Value =
            serde_json::from_str(&send_request(&mut live_run, "keys", "")).unwrap();
        let stored_keys = listing["keys"].as_array().unwrap();
        for key in acked_keys {
            assert!(stored_keys.contains(&serde_json::json!(format!("k{key}"))), "k{key} was lost");
        }
    }
}
