//! Tests the store's requests and durability, with a clock that the test controls.

mod expiry;
mod full_disk;
mod pages;
mod restoring;
mod watches;

use std::fs;

use kvorum_api::{ApiResponse, Route};
use tempfile::TempDir;
use test_support::sweep;
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;

use super::*;
use crate::api::Reply;
use crate::data::faults::FaultyDisk;

const SUCCESS: &str = r#"{"status":"success"}"#;

fn start(folder: &TempDir) -> StoreRun {
    StoreRun::new(None, Some(DataFolder::open(folder.path()).unwrap()))
}

struct PendingResponse(oneshot::Receiver<Reply>);

impl PendingResponse {
    fn try_recv(&mut self) -> Result<ApiResponse, TryRecvError> {
        self.0.try_recv().map(Reply::into_answer)
    }
}

/// Queues a request. Its response arrives when the batch is finished.
fn submit(live_run: &mut StoreRun, path: &str, query: &str) -> PendingResponse {
    let (requester, response) = oneshot::channel();
    let route = Route::parse_with_query(&format!("{path}?{query}")).unwrap();
    live_run.submit(LiveRequest::http(route), requester);
    PendingResponse(response)
}

/// Requests a dump, which needs no batch.
fn dump(live_run: &mut StoreRun) -> String {
    submit(live_run, "dump", "").try_recv().unwrap().into_text()
}

/// Sends a request in a batch of its own, and returns the body of the response.
fn send_request(live_run: &mut StoreRun, path: &str, query: &str) -> String {
    let mut response = submit(live_run, path, query);
    live_run.finish_batch();
    response.try_recv().expect("an immediate response").into_text()
}

#[track_caller]
fn assert_succeeds(live_run: &mut StoreRun, path: &str, query: &str) {
    assert_eq!(send_request(live_run, path, query), SUCCESS);
}

#[track_caller]
fn assert_healthy(live_run: &mut StoreRun) {
    assert_eq!(send_request(live_run, "health", ""), r#"{"status":"healthy"}"#);
}

#[test]
fn periodic_reads_grow_neither_the_journal_nor_the_history() {
    let hours = sweep::size(5, 7 * 24);
    let folder = tempfile::tempdir().unwrap();
    let journal = || fs::read(folder.path().join("run.journal")).unwrap();
    let mut live_run = start(&folder);
    send_request(&mut live_run, "set", "key=city&value=Oslo");
    let before = journal();

    // Read once every 10 seconds.
    for _ in 0..hours * 360 {
        assert_eq!(send_request(&mut live_run, "get", "key=city"), r#"{"value":"Oslo"}"#);
        for _ in 0..100 {
            live_run.tick(RealTime::from_millis(100));
        }
    }

    let playground = &live_run.playground;
    assert!(playground.base().is_some() && playground.recording().actions.len() < 2_000);
    assert!(journal() == before, "reads write nothing");

    // A later write is still stored correctly.
    send_request(&mut live_run, "set", "key=size&value=3");
    drop(live_run);
    assert_eq!(send_request(&mut start(&folder), "keys", ""), r#"{"keys":["city","size"]}"#);
}

#[test]
fn dumps_and_health_checks_do_not_retry_a_failed_write() {
    let folder = tempfile::tempdir().unwrap();
    let journal = || fs::read(folder.path().join("run.journal")).unwrap();
    let mut live_run = start(&folder);
    send_request(&mut live_run, "set", "key=city&value=Oslo");
    let mut early = submit(&mut live_run, "dump", "");

    let (before, disk) = (journal(), FaultyDisk::at(folder.path()));
    disk.leave_free(0);
    assert!(send_request(&mut live_run, "set", "key=city&value=Rome").contains("can't be written"));

    // Although the disk works again, nothing is written, and both dumps have the old value.
    disk.repair();
    assert!(send_request(&mut live_run, "health", "").contains("can't be written"));
    for text in [early.try_recv().unwrap().into_text(), dump(&mut live_run)] {
        assert_eq!(text, r#"{"key":"city","value":"Oslo"}"#);
    }
    assert!(journal() == before);

    // Only the next write retries.
    assert_succeeds(&mut live_run, "set", "key=size&value=3");
    assert_healthy(&mut live_run);
}

#[test]
fn a_large_store_appends_new_runs_even_after_runs_without_writes() {
    let folder = tempfile::tempdir().unwrap();
    let journal = || fs::read(folder.path().join("run.journal")).unwrap();
    let fill = |live_run: &mut StoreRun, letter: &str| {
        for key in 0..7 {
            send_request(live_run, "set", &format!("key=k{key}&value={}", letter.repeat(60_000)));
        }
    };
    let mut live_run = start(&folder);
    fill(&mut live_run, "a");
    let before = journal();

    fill(&mut live_run, "b");
    // Start two more runs without a write in between.
    assert!(live_run.playground.drop_history());
    assert!(live_run.playground.drop_history());
    send_request(&mut live_run, "delete", "key=k3");
    assert!(live_run.saved_run().earlier_runs() > 3 && journal().starts_with(&before));

    let keys = dump(&mut live_run);
    drop(live_run);
    assert!(dump(&mut start(&folder)) == keys);
}

#[test]
fn a_large_store_ends_its_runs_between_batches() {
    const BATCH_SIZE: usize = 500;
    const BATCHES_UNTIL_LARGE: usize = 20;

    let mut live_run = StoreRun::new(None, None);
    for batch in 0..BATCHES_UNTIL_LARGE + 3 {
        for key in 0..BATCH_SIZE {
            submit(&mut live_run, "set", &format!("key={batch}-{key}&value=1"));
        }
        live_run.finish_batch();

        if batch > BATCHES_UNTIL_LARGE {
            assert_eq!(live_run.playground.recording().actions.len(), BATCH_SIZE, "batch {batch}");
        }
    }
}

#[test]
fn a_full_disk_rejects_writes_until_there_is_room() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    send_request(&mut live_run, "set", "key=a&value=1");

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);
    assert!(send_request(&mut live_run, "set", "key=a&value=2").contains("disk is full"));

    // A later write is rejected outright, so its error doesn't say that it "may" take effect.
    let why = send_request(&mut live_run, "set", "key=b&value=3");
    assert!(why.contains("disk is full") && !why.contains("may"), "{why}");
    assert_eq!(
        send_request(&mut live_run, "get", "key=a"),
        r#"{"value":"1"}"#,
        "reads use the disk"
    );

    disk.repair();
    assert_succeeds(&mut live_run, "set", "key=c&value=4");
    drop(live_run);
    assert_eq!(send_request(&mut start(&folder), "keys", ""), r#"{"keys":["a","c"]}"#);
}

#[test]
fn a_nearly_full_disk_accepts_small_writes_after_a_restart_and_after_a_large_one_failed() {
    let folder = tempfile::tempdir().unwrap();
    let large = "x".repeat(60_000);
    let mut live_run = start(&folder);
    for key in 0..7 {
        send_request(&mut live_run, "set", &format!("key=k{key}&value={large}"));
    }
    drop(live_run);

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(20_000);
    let mut live_run = start(&folder);
    assert_succeeds(&mut live_run, "set", "key=a&value=1");

    let why = send_request(&mut live_run, "set", &format!("key=large&value={large}"));
    assert!(why.contains("needs about 61 kB"), "{why}");
    assert_succeeds(&mut live_run, "delete", "key=k0");
    assert_healthy(&mut live_run);

    let keys = r#"{"keys":["a","k1","k2","k3","k4","k5","k6"]}"#;
    assert_eq!(send_request(&mut live_run, "keys", ""), keys);
    drop(live_run);
    assert_eq!(send_request(&mut start(&folder), "keys", ""), keys);
}

#[test]
fn a_nearly_full_disk_accepts_small_writes_even_if_the_next_run_does_not_fit() {
    let large = "x".repeat(60_000);
    let mut postponed = 0;

    // At least one of these sizes completes a run just before the disk fills up.
    for count in 3..=6 {
        let folder = tempfile::tempdir().unwrap();
        let mut live_run = start(&folder);
        for key in 0..count {
            send_request(&mut live_run, "set", &format!("key=k{key}&value={large}"));
        }
        let is_complete = Feed::is_run_complete(&live_run.playground);
        let runs = live_run.saved_run().earlier_runs();

        let disk = FaultyDisk::at(folder.path());
        disk.leave_free(20_000);
        assert!(
            send_request(&mut live_run, "set", &format!("key=large&value={large}"))
                .contains("is full")
        );
        for key in ["a", "b", "c"] {
            let answer = send_request(&mut live_run, "set", &format!("key={key}&value=1"));
            assert_eq!(answer, SUCCESS, "{count}, {key}");
            live_run.tick(RealTime::from_secs(10));
            assert_healthy(&mut live_run);
        }

        // The next run is postponed until there's room for it.
        if is_complete {
            postponed += 1;
            assert_eq!(live_run.saved_run().earlier_runs(), runs);
            disk.repair();
            live_run.tick(RealTime::from_secs(10));
            assert_eq!(live_run.data.as_ref().unwrap().run().unwrap().earlier_runs(), runs + 1);
        }

        drop(live_run);
        let keys = send_request(&mut start(&folder), "keys", "");
        assert!(keys.starts_with(r#"{"keys":["a","b","c","k0""#), "{keys}");
        assert!(keys.ends_with(&format!(r#""k{}"]}}"#, count - 1)), "{keys}");
    }
    assert!(postponed > 0);
}

#[cfg(unix)]
#[test]
fn a_server_whose_lock_was_taken_over_serves_nothing_and_overwrites_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = start(&folder);
    send_request(&mut first, "set", "key=city&value=Oslo");

    fs::remove_file(folder.path().join("lock")).unwrap();
    let mut second = start(&folder);
    assert_succeeds(&mut second, "set", "key=city&value=Rome");

    // While the second server runs, the first one rejects everything.
    let requests = [("get", "key=city"), ("set", "key=city&value=Bern"), ("keys", "")];
    for (path, query) in requests.into_iter().chain([("health", "")]) {
        assert!(send_request(&mut first, path, query).contains("Another Kvorum"), "{path}");
    }
    assert_succeeds(&mut second, "set", "key=city&value=Riga");
    drop(second);

    // Afterward, its data is out of date.
    for (path, query) in requests {
        assert!(send_request(&mut first, path, query).contains("Restart the server"), "{path}");
    }
    assert!(dump(&mut first).contains("Restart the server"));

    first.shut_down();
    assert_eq!(send_request(&mut start(&folder), "get", "key=city"), r#"{"value":"Riga"}"#);
}

#[test]
fn a_removed_journal_is_restored_while_idle_at_a_health_check_and_at_the_exit() {
    let occasions: [fn(&mut StoreRun); 3] =
        [StoreRun::finish_batch, assert_healthy, StoreRun::shut_down];
    for occasion in occasions {
        let folder = tempfile::tempdir().unwrap();
        let mut live_run = start(&folder);
        send_request(&mut live_run, "set", "key=city&value=Oslo");

        fs::remove_file(folder.path().join("run.journal")).unwrap();
        occasion(&mut live_run);

        drop(live_run);
        assert_eq!(send_request(&mut start(&folder), "get", "key=city"), r#"{"value":"Oslo"}"#);
    }
}

#[test]
fn a_store_with_many_keys_has_short_runs() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);

    // Runs get shorter at about 10,000 keys. Measure their length in actions on each side of that.
    let mut longest_while_small = 0;
    let mut longest_once_large = 0;
    for key in 0..11_000 {
        submit(&mut live_run, "set", &format!("key=k{key}&value=1"));
        if key % 50 == 49 {
            live_run.finish_batch();
        }

        let longest = if key > 10_100 { &mut longest_once_large } else { &mut longest_while_small };
        *longest = live_run.playground.recording().actions.len().max(*longest);
    }
    assert_eq!((longest_while_small, longest_once_large), (4_000, 300));

    // The short runs are all stored.
    let keys = dump(&mut live_run);
    drop(live_run);
    assert!(dump(&mut start(&folder)) == keys);
}

/// The limit on waiting requests applies only to a temporary store and to a real cluster.
#[test]
fn a_store_accepts_any_number_of_requests_at_once() {
    let mut live_run = StoreRun::new(None, None);
    let mut responses = Vec::new();
    for key in 0..900 {
        responses.push(submit(&mut live_run, "set", &format!("key=k{key}&value=1")));
    }

    live_run.finish_batch();
    assert!(responses.iter_mut().all(|response| response.try_recv().unwrap().status() == 200));
}
