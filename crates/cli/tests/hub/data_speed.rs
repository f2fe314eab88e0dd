//! Measures how the cost of `--data` grows with requests and with keys, for `cargo xtask bench`,
//! which sets the sizes. The tests have no thresholds for the figures.
#![cfg(target_os = "linux")]
#![expect(clippy::disallowed_methods, reason = "what is measured is real time")]

use std::cmp::max_by_key;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::ops::Range;
use std::path::Path;
use std::time::Instant;

use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Speed};
use serde_json::json;
use test_server::{
    Client, FollowerTab, Response, Server, http_get, http_request, send_in_parallel,
};

use crate::process::{setting, start};

const CLIENTS: usize = 64;

/// Soon after so many events, the server drops the history, and a start has less to replay.
const LONGEST_RUN_EVENTS: u64 = 290_000;

fn report(name: &str, figure: u64) {
    println!("{}", json!({ format!("data_{name}"): figure }));
}

/// Writes values of `bytes` bytes to `keys` keys in turn, and returns the writes per second.
fn write(hub: SocketAddr, numbers: Range<u64>, keys: u64, bytes: usize) -> u64 {
    let (began, count) = (Instant::now(), numbers.end - numbers.start);
    let set = |client: &mut Client, offset: usize| {
        let number = numbers.start + offset as u64;
        client.fetch_ok(&format!("GET /set?key=k{}&value={number:x<bytes$}", number % keys), "");
    };
    send_in_parallel(CLIENTS, || Client::new(hub), 0..count as usize, set);
    (count as f64 / began.elapsed().as_secs_f64()) as u64
}

fn peak_megabytes(process: &Server) -> u64 {
    megabytes(process, "VmHWM:")
}

fn megabytes(process: &Server, field: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{}/status", process.child.id())).unwrap();
    let size = status.lines().find_map(|line| line.strip_prefix(field)?.strip_suffix("kB"));
    size.unwrap().trim().parse::<u64>().unwrap() / 1_000
}

/// Starts a hub, and prints the time until it lists all its keys, and its peak memory.
async fn measure_start(name: &str, folder: &Path, keys: u64) -> (Server, SocketAddr) {
    let began = Instant::now();
    let (process, hub) = start(folder);
    let (_, listed) = http_get(hub, "/keys").await;
    report(&format!("start_{name}_ms"), began.elapsed().as_millis() as u64);
    assert_eq!(listed.matches("\"k").count() as u64 - 1, keys);
    report(&format!("start_{name}_mb"), peak_megabytes(&process));
    (process, hub)
}

/// The journal grows and shrinks in turn, so the largest of its last states is measured.
#[tokio::test]
async fn ten_times_the_requests_are_measured() {
    let fewer = setting("KVORUM_REQUESTS", 100);
    let keys = fewer / 100;
    let folder = tempfile::tempdir().unwrap();
    let (process, hub) = start(folder.path());
    for (from, to) in [(0, fewer), (fewer, 10 * fewer)] {
        let sampled = to - 20 * keys;
        write(hub, from..sampled, keys, 8);
        let mut largest = Vec::new();
        for first in (sampled..to).step_by(keys as usize) {
            write(hub, first..first + keys, keys, 8);
            largest =
                max_by_key(largest, fs::read(folder.path().join("run.journal")).unwrap(), Vec::len);
        }
        report(&format!("memory_{to}_requests_mb"), peak_megabytes(&process));
        report(&format!("disk_{to}_requests_kb"), largest.len() as u64 / 1_000);
        let copy = tempfile::tempdir().unwrap();
        fs::write(copy.path().join("run.journal"), largest).unwrap();
        measure_start(&format!("{to}_requests"), copy.path(), keys).await;
    }
}

/// The start is that from the largest journal. The dumps begin at different instants, and their
/// clients read on only at the end.
#[tokio::test]
async fn the_start_and_slow_dumps_of_a_large_store_are_measured() {
    let keys = 10 * setting("KVORUM_KEYS", 50);
    let folder = tempfile::tempdir().unwrap();
    let journal = folder.path().join("run.journal");
    let (process, hub) = start(folder.path());
    write(hub, 0..keys, keys, 300);
    let mut largest = Vec::new();
    for first in (keys..2 * keys).step_by(keys as usize / 50) {
        write(hub, first..first + keys / 50, keys, 300);
        largest = max_by_key(largest, fs::read(&journal).unwrap(), Vec::len);
    }
    report("large_at_rest_mb", megabytes(&process, "VmRSS:"));
    let (mut dumps, mut slowest_write) = (Vec::new(), 0);
    for _ in 0..20 {
        let mut dump = BufReader::new(TcpStream::connect(hub).unwrap());
        dump.get_mut().write_all(b"GET /dump HTTP/1.1\r\nhost: localhost\r\n\r\n").unwrap();
        let began = Instant::now();
        assert_eq!(http_get(hub, "/set?key=k0&value=1").await.0, 200);
        slowest_write = slowest_write.max(began.elapsed().as_millis() as u64);
        dump.fill_buf().unwrap();
        dumps.push(dump);
    }
    report("large_write_beside_dumps_ms", slowest_write);
    let mut memory = 0;
    for mut dump in dumps {
        memory = memory.max(megabytes(&process, "VmRSS:"));
        assert_eq!(
            Response::read_from(&mut dump).unwrap().into_text().lines().count() as u64,
            keys
        );
    }
    report("large_20_dumps_mb", memory);
    drop(process);
    fs::write(&journal, largest).unwrap();
    measure_start("large", folder.path(), keys).await;
}

#[tokio::test]
async fn ten_times_the_keys_are_measured() {
    let fewer = setting("KVORUM_KEYS", 50);
    for keys in [fewer, 10 * fewer] {
        let folder = tempfile::tempdir().unwrap();
        let (process, hub) = start(folder.path());
        write(hub, 0..keys, keys, 100);
        report(&format!("writes_per_second_{keys}_keys"), write(hub, 0..3 * fewer, keys, 100));
        drop(process);
        let (_process, hub) = measure_start(&format!("{keys}_keys"), folder.path(), keys).await;
        // A node becomes a voter once it has caught up.
        let began = Instant::now();
        let (status, body) = http_request(hub, "POST /nodes", "").await;
        assert_eq!(status, 200, "{body}");
        report(&format!("new_node_{keys}_keys_ms"), began.elapsed().as_millis() as u64);
    }
}

/// An open page keeps the cluster playing at the automatic speed, and the write that follows makes
/// that time part of the stored run.
#[tokio::test]
async fn a_start_after_an_idle_page_is_measured() {
    let minutes = setting("KVORUM_IDLE_MINUTES", 10);
    let folder = tempfile::tempdir().unwrap();
    let (process, hub) = start(folder.path());
    let mut page = FollowerTab::connect(hub).await.unwrap();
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
    while page.playground.now() < end && page.playground.instant().events < LONGEST_RUN_EVENTS {
        page.playground.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
        page.send_pending_messages().await.unwrap();
    }
    page.playground.apply(Input::Speed(Speed::Automatic)).unwrap();
    page.run_command("set k1 1").await.unwrap();
    drop(process);
    measure_start(&format!("{minutes}_idle_minutes"), folder.path(), 1).await;
}
