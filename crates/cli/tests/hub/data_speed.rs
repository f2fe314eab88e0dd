//! Measures the cost of `--data`, for `cargo xtask bench`: writes per second, and the time and memory of a start. The
//! benchmark sets `KVORUM_WRITES=2000` and `KVORUM_IDLE_MINUTES=1440`; the tests have no thresholds for the figures.
#![cfg(target_os = "linux")]
#![expect(clippy::disallowed_methods, reason = "what is measured is real time")]

use std::fs;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::Path;
use std::time::Instant;

use futures_util::future::join_all;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_hub_protocol::OfferedRun;
use kvorum_playground::{Input, Speed};
use kvorum_script::recording::LIMITS;
use reqwest::StatusCode;
use serde_json::json;

use crate::crashes::{setting, start};
use crate::support::{Page, get};

const CLIENTS: usize = 20;

/// Writes these keys from all clients, and returns the writes per second.
async fn write(hub: SocketAddr, keys: Range<usize>) -> u64 {
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let began = Instant::now();
    let client = async |number| {
        for key in keys.clone().skip(number).step_by(CLIENTS) {
            let answer = http.get(format!("http://{hub}/set?key=k{key}&value={key}")).send().await;
            assert_eq!(answer.unwrap().text().await.unwrap(), "{\"status\":\"success\"}\n");
        }
    };
    join_all((0..CLIENTS).map(client)).await;
    (keys.len() as f64 / began.elapsed().as_secs_f64()) as u64
}

/// Starts a hub, and prints the time until it lists all its keys, and its peak memory.
async fn measure_start(name: &str, folder: &Path, keys: usize) {
    let began = Instant::now();
    let (mut process, hub) = start(Some(folder));
    let (_, listed) = get(hub, "/keys").await;
    let millis = began.elapsed().as_millis();
    assert_eq!(listed.matches("\"k").count() - 1, keys);
    let status = fs::read_to_string(format!("/proc/{}/status", process.child().id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
    let megabytes = peak.unwrap().trim().parse::<u64>().unwrap() / 1_000;
    println!(
        "{}",
        json!({ format!("data_start_{name}_ms"): millis, format!("data_start_{name}_mb"): megabytes })
    );
}

#[tokio::test]
async fn writes_and_starts_are_measured() {
    let writes = setting("KVORUM_WRITES", 40) as usize;
    let folder = tempfile::tempdir().unwrap();
    for (name, data) in [("memory", None), ("disk", Some(folder.path()))] {
        let (_process, hub) = start(data);
        // The first request waits for the election.
        get(hub, "/keys").await;
        write(hub, 0..CLIENTS).await;
        println!(
            "{}",
            json!({ format!("data_writes_per_second_{name}"): write(hub, CLIENTS..writes).await })
        );
    }
    measure_start(&format!("{writes}_writes"), folder.path(), writes).await;
    let (process, hub) = start(Some(folder.path()));
    let more = 10 * writes;
    write(hub, writes..more).await;
    if more == LIMITS.actions {
        let (status, why) = get(hub, "/set?key=more&value=1").await;
        assert!(
            status == StatusCode::SERVICE_UNAVAILABLE && why.contains("20000 actions"),
            "{why}"
        );
    }
    drop(process);
    measure_start(&format!("{more}_writes"), folder.path(), more).await;
}

/// An open page keeps the cluster playing at the automatic speed, and the write that follows makes that time part of the stored run.
#[tokio::test]
async fn a_start_after_an_idle_page_is_measured() {
    let minutes = setting("KVORUM_IDLE_MINUTES", 10);
    let folder = tempfile::tempdir().unwrap();
    let (process, hub) = start(Some(folder.path()));
    let mut page = Page::open(hub).await;
    page.offer(OfferedRun::Nothing).await;
    let mut play = |speed, seconds| {
        let before = page.playground.now();
        page.playground.apply(Input::Speed(speed)).unwrap();
        for _ in 0..10 * seconds {
            page.playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
        }
        page.playground.now().since(before)
    };
    play(Speed::Automatic, 20);
    let end = Time::from_micros(play(Speed::Automatic, 60).as_micros() * minutes);
    page.playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
    while page.playground.now() < end {
        page.playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
    }
    assert_eq!(page.serve(hub, "/set?key=k1&value=1").await.0, StatusCode::OK);
    drop(process);
    measure_start(&format!("{minutes}_idle_minutes"), folder.path(), 1).await;
}
