//! Tests when a store's watches end, and what they show.

use kvorum_determinism::rng::Rng;
use serde_json::{Value, json};

use super::pages::{ROOMY_QUEUE, START_OVER, Tab, UNDO};
use super::*;

/// Starts a watch, and checks that it's waiting.
#[track_caller]
pub(super) fn start_watch(live_run: &mut StoreRun, query: &str) -> PendingResponse {
    let mut watch = submit(live_run, "watch", &format!("{query}&wait=10m"));
    live_run.finish_batch();
    assert_eq!(response_of(&mut watch), None, "{query}");
    watch
}

pub(super) fn response_of(watch: &mut PendingResponse) -> Option<Value> {
    watch.try_recv().ok().map(|response| serde_json::from_str(&response.into_text()).unwrap())
}

pub(super) fn responds_at_once(live_run: &mut StoreRun, query: &str) -> bool {
    let mut watch = submit(live_run, "watch", query);
    live_run.finish_batch();
    watch.try_recv().is_ok()
}

fn store_revision(live_run: &StoreRun) -> u64 {
    live_run.playground.cluster().latest_store().unwrap().1.revision().0
}

#[test]
fn only_a_write_that_changes_a_watched_key_ends_the_watch() {
    let mut live_run = StoreRun::new(None, None);
    assert_succeeds(&mut live_run, "set", "key=jobs/1&value=a&ttl=1m");
    let revision = store_revision(&live_run);
    let mut watches = ["key=jobs/1", "prefix=jobs/"].map(|it| start_watch(&mut live_run, it));

    for (path, query) in [
        ("set", "key=jobs&value=b"),
        ("set", "key=jobs/1&value=b&revision=0"),
        ("set", "key=jobs/2&value=b&expected=a"),
        ("delete", "key=jobs/2"),
        ("renew", format!("key=jobs/1&revision={revision}").as_str()),
        ("txn", r#"json={"set":[{"key":"other","value":"b"}],"delete":["jobs/2"]}"#),
    ] {
        send_request(&mut live_run, path, query);
        assert_eq!(watches.each_mut().map(response_of), [None, None], "{path}?{query}");
    }

    assert_succeeds(&mut live_run, "delete", "key=jobs/1");
    let [key, prefix] = watches.each_mut().map(response_of);
    assert_eq!(key, Some(json!({ "key": "jobs/1", "value": null, "revision": 0 })));
    assert_eq!(prefix, Some(json!({ "revision": store_revision(&live_run), "entries": [] })));
}

#[test]
fn a_write_ends_the_watches_on_exactly_the_prefixes_of_its_key() {
    let mut rng = Rng::new(1, 0);
    let mut random_text = |max_length: u64| -> String {
        let length = rng.range(1..=max_length);
        (0..length).map(|_| rng.pick(&['a', 'ä', 'ö']).unwrap()).collect()
    };
    let mut live_run = StoreRun::new(None, None);

    for _ in 0..30 {
        let prefixes: Vec<_> = (0..12).map(|_| random_text(4)).chain([String::new()]).collect();
        let watches: Vec<_> =
            prefixes.iter().map(|it| start_watch(&mut live_run, &format!("prefix={it}"))).collect();

        let key = random_text(5);
        assert_succeeds(&mut live_run, "set", &format!("key={key}&value=1"));

        for (prefix, mut watch) in prefixes.iter().zip(watches) {
            assert_eq!(watch.try_recv().is_ok(), key.starts_with(prefix), "{prefix} and {key}");
        }
    }
}

#[test]
fn a_prefix_watch_can_start_from_a_revision_many_batches_and_runs_ago() {
    let mut live_run = StoreRun::new(None, None);
    assert_succeeds(&mut live_run, "set", "key=gone/1&value=a");
    let revision = store_revision(&live_run);
    assert_succeeds(&mut live_run, "delete", "key=gone/1");

    // Each batch is longer than what's left of a log after a snapshot.
    for batch in 0..18 {
        for key in 0..250 {
            submit(&mut live_run, "set", &format!("key=other/{key}&value={batch}"));
        }
        live_run.finish_batch();
    }
    assert!(live_run.playground.base().is_some());

    assert!(responds_at_once(&mut live_run, &format!("prefix=gone/&revision={revision}")));
    assert!(!responds_at_once(&mut live_run, &format!("prefix=quiet/&revision={revision}")));
}

#[test]
fn a_prefix_watch_responds_at_once_if_the_server_cannot_tell_what_it_missed() {
    let mut live_run = StoreRun::new(None, None);
    assert_succeeds(&mut live_run, "set", "key=a&value=1");
    let revision = store_revision(&live_run);
    let mut waiting = start_watch(&mut live_run, "prefix=quiet/");

    // One batch changes more keys than the cluster remembers.
    let sets: Vec<_> = (0..64).map(|key| json!({ "key": key.to_string(), "value": "" })).collect();
    for _ in 0..20 {
        submit(&mut live_run, "txn", &format!("json={}", json!({ "set": sets })));
    }
    live_run.finish_batch();

    assert!(responds_at_once(&mut live_run, &format!("prefix=quiet/&revision={revision}")));
    assert!(responds_at_once(&mut live_run, "prefix=quiet/&revision=999999"));
    assert_eq!(response_of(&mut waiting), None, "a waiting watch can compare the two states");
}

#[test]
fn a_watch_never_shows_a_write_that_is_not_on_disk() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    assert_succeeds(&mut live_run, "set", "key=city&value=Oslo");
    let mut watches = ["key=city", "prefix=c"].map(|it| start_watch(&mut live_run, it));

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);
    assert!(send_request(&mut live_run, "set", "key=city&value=Rome").contains("disk is full"));

    assert_eq!(watches.each_mut().map(response_of), [None, None]);
    assert!(send_request(&mut live_run, "watch", "key=city&revision=0").contains("Oslo"));
    assert_eq!(watches.each_mut().map(response_of), [None, None]);

    // The next write saves the one that failed, too.
    disk.repair();
    assert_succeeds(&mut live_run, "set", "key=size&value=3");
    let [key, prefix] = watches.each_mut().map(|watch| response_of(watch).unwrap());
    assert_eq!([&key["value"], &prefix["entries"][0]["value"]], ["Rome", "Rome"]);
}

#[test]
fn a_read_from_a_failing_disk_has_its_revision() {
    let folder = tempfile::tempdir().unwrap();
    let mut live_run = start(&folder);
    assert_succeeds(&mut live_run, "set", "key=city&value=Oslo");
    let revision = store_revision(&live_run);

    let disk = FaultyDisk::at(folder.path());
    disk.leave_free(0);
    send_request(&mut live_run, "set", "key=city&value=Rome");

    let response = submit(&mut live_run, "get", "key=city").try_recv().unwrap();
    assert_eq!(response.revision.map(|revision| revision.0), Some(revision));
}

#[test]
fn start_over_and_undo_end_the_watches() {
    let mut live_run = StoreRun::new(None, None);
    assert_succeeds(&mut live_run, "set", "key=city&value=Oslo");
    let tab = Tab::join(&mut live_run, 1, ROOMY_QUEUE);

    for (message, value) in [(START_OVER, json!(null)), (UNDO, json!("Oslo"))] {
        let mut watches = ["key=city", "prefix=c"].map(|it| start_watch(&mut live_run, it));

        tab.send(&mut live_run, message);

        let [key, prefix] = watches.each_mut().map(|watch| response_of(watch).unwrap());
        assert_eq!([&key["value"], &prefix["entries"][0]["value"]], [&value, &value]);
    }
}

#[test]
fn a_long_listing_arrives_whole() {
    let mut live_run = StoreRun::new(None, None);
    let large = "x".repeat(60_000);
    assert_succeeds(&mut live_run, "set", &format!("key=a&value={large}"));
    let mut watch = start_watch(&mut live_run, "prefix=");

    assert_succeeds(&mut live_run, "set", &format!("key=b&value={large}"));

    let listing = send_request(&mut live_run, "keys", "values=true");
    assert!(watch.try_recv().unwrap().into_text() == listing);
}

#[test]
fn a_limit_shortens_the_response_but_not_the_watched_range() {
    let mut live_run = StoreRun::new(None, None);
    assert_succeeds(&mut live_run, "set", "key=a&value=1");
    let mut watches = ["prefix=&limit=1", "prefix="].map(|it| start_watch(&mut live_run, it));

    assert_succeeds(&mut live_run, "set", "key=b&value=2");

    let [limited, whole] = watches.each_mut().map(|watch| response_of(watch).unwrap());
    assert_eq!(limited["entries"], json!([whole["entries"][0]]));
    assert_eq!([&limited["more"], &whole["entries"][1]["key"]], [&json!(true), &json!("b")]);
}
