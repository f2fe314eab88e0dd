//! Measures the cost of `--data`, for `cargo xtask bench`: writes per second, and the time and memory of a start.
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
use reqwest::StatusCode;
use serde_json::json;

use crate::crashes::start;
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
#[ignore = "needs minutes: `cargo xtask bench` runs it"]
async fn writes_and_starts_are_measured() {
    let folder = tempfile::tempdir().unwrap();
    for (name, data) in [("memory", None), ("disk", Some(folder.path()))] {
        let (_process, hub) = start(data);
        // The first request waits for the election.
        get(hub, "/keys").await;
        write(hub, 0..CLIENTS).await;
        println!(
            "{}",
            json!({ format!("data_writes_per_second_{name}"): write(hub, CLIENTS..2_000).await })
        );
    }
    measure_start("2000_writes", folder.path(), 2_000).await;
    let (process, hub) = start(Some(folder.path()));
    write(hub, 2_000..20_000).await;
    let (status, why) = get(hub, "/set?key=more&value=1").await;
    assert!(status == StatusCode::SERVICE_UNAVAILABLE && why.contains("20000 actions"), "{why}");
    drop(process);
    measure_start("20000_writes", folder.path(), 20_000).await;
}

/// A page keeps the cluster playing, and the write that follows makes that time part of the stored run.
#[tokio::test]
#[ignore = "needs minutes: `cargo xtask bench` runs it"]
async fn a_start_after_an_hour_of_heartbeats_is_measured() {
    let folder = tempfile::tempdir().unwrap();
    let (process, hub) = start(Some(folder.path()));
    let mut page = Page::open(hub).await;
    page.offer(OfferedRun::Nothing).await;
    page.playground.apply(Input::Speed(Speed::UNBOUNDED)).unwrap();
    while page.playground.now() < Time::from_micros(3_600_000_000) {
        page.playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
    }
    assert_eq!(page.serve(hub, "/set?key=k1&value=1").await.0, StatusCode::OK);
    drop(process);
    measure_start("hour_of_heartbeats", folder.path(), 1).await;
}
