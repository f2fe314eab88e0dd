//! Compares the store's speed with that of etcd's own JSON API, and measures its memory use.
//!
//! `$KVORUM_REQUESTS` sets the size, `$KVORUM_PROGRAM` names the optimized binary, and `$ETCD`
//! names the etcd executable.
#![expect(clippy::disallowed_methods, reason = "the benchmarks measure real time")]

mod coordination;
#[expect(dead_code, reason = "only the store's tests use some of these helpers")]
#[path = "../../store/servers.rs"]
mod servers;
#[path = "../../store/tls.rs"]
mod tls;

use std::io::ErrorKind;
use std::ops::Range;
use std::process::Command;
use std::sync::Mutex;
use std::time::Instant;
use std::{env, fs};

use driver::Outcome;
use test_server::{Client, send_in_parallel};

use self::servers::{BACKENDS, Backend, ETCD_API_HOST, Server, TOKEN};

/// Kvorum and etcd take turns, so that a change in the machine's speed affects both.
const TURNS: usize = 4;

/// Runs the measurement that the second argument names, or all of them.
pub(crate) fn run() -> Outcome {
    match env::args().nth(2).as_deref() {
        Some("memory") => measure_memory_and_listings(),
        Some("throughput") => measure_throughput(),
        Some("https") => measure_https_writes(),
        Some("latency") => measure_write_latency(),
        Some("coordination") => coordination::measure(),
        Some(_) => {
            return Err("Name one of memory, throughput, https, latency, and coordination.".into());
        }
        None => {
            measure_memory_and_listings();
            measure_throughput();
            measure_https_writes();
            measure_write_latency();
            coordination::measure();
        }
    }
    Ok(())
}

/// The default is only large enough to try out the benchmarks.
fn size() -> usize {
    env::var("KVORUM_REQUESTS").map_or(40, |text| text.parse().unwrap())
}

fn report(backend: Backend, name: &str, figure: f64) {
    println!(r#"{{"store_{}_{name}":{figure:.2}}}"#, format!("{backend:?}").to_lowercase());
}

fn time_in_seconds(work: impl FnOnce()) -> f64 {
    let started_at = Instant::now();
    work();
    started_at.elapsed().as_secs_f64()
}

/// Sends a request for one of 1,000 keys. The keys are also valid Base64, which etcd requires.
fn send_request(client: &mut Client, request: &str, number: usize) {
    let is_write = request.ends_with("set") || request.ends_with("put");
    let value = if is_write { r#","value":"blue""# } else { "" };
    client.fetch_ok(request, &format!(r#"{{"key":"k{:07}"{value}}}"#, number % 1_000));
}

fn measure_throughput() {
    let requests_per_turn = size() / 10 / TURNS;

    for backend in BACKENDS {
        let server = Server::with_backend(backend, 3);
        let etcd = (backend != Backend::BuiltIn)
            .then(|| server.etcd_client(server.leader_index()).address);

        for clients in [1, 20, 200] {
            for (name, kvorum_request, etcd_request) in [
                ("writes", "POST /set", "POST /v3/kv/put"),
                ("reads", "POST /get", "POST /v3/kv/range"),
            ] {
                let time_turn = |connect: &dyn Fn() -> Client, request| {
                    time_in_seconds(|| {
                        send_in_parallel(
                            clients,
                            connect,
                            0..requests_per_turn,
                            |client, number| send_request(client, request, number),
                        )
                    })
                };

                let mut kvorum_seconds = 0.0;
                let mut etcd_seconds = 0.0;
                for _ in 0..TURNS {
                    kvorum_seconds += time_turn(&|| server.client(), kvorum_request);
                    if let Some(etcd) = etcd {
                        let connect = || Client::new(etcd).with_host(ETCD_API_HOST);
                        etcd_seconds += time_turn(&connect, etcd_request);
                    }
                }

                let name = format!("{name}_{clients}_clients");
                let per_second = (requests_per_turn * TURNS) as f64 / kvorum_seconds;
                report(backend, &format!("{name}_per_second"), per_second);
                if etcd.is_some() {
                    let share = etcd_seconds / kvorum_seconds;
                    report(backend, &format!("{name}_share_of_etcd"), share);
                }
            }
        }
    }
}

/// Compares writes to the built-in store over HTTPS with the same writes over plain HTTP.
fn measure_https_writes() {
    let requests_per_turn = size() / 10 / TURNS;
    let backend = Backend::BuiltIn;
    let https = Server::with_https(backend, 3);
    let http = Server::with_backend(backend, 3);

    for clients in [1, 20] {
        let time_turn = |server: &Server| {
            time_in_seconds(|| {
                send_in_parallel(
                    clients,
                    || server.client(),
                    0..requests_per_turn,
                    |client, number| send_request(client, "POST /set", number),
                );
            })
        };

        let mut https_seconds = 0.0;
        let mut http_seconds = 0.0;
        for _ in 0..TURNS {
            https_seconds += time_turn(&https);
            http_seconds += time_turn(&http);
        }

        let name = format!("https_writes_{clients}_clients");
        let per_second = (requests_per_turn * TURNS) as f64 / https_seconds;
        report(backend, &format!("{name}_per_second"), per_second);
        report(backend, &format!("{name}_share_of_http"), http_seconds / https_seconds);
    }

    // Our own clients encrypt with unoptimized code, whereas `wrk` uses OpenSSL.
    for (server, scheme, prefix) in [(&https, "https", "wrk_https"), (&http, "http", "wrk_http")] {
        measure_with_wrk(backend, &format!("{scheme}://{}/set", server.address), prefix);
    }
}

fn peak_megabytes(server: &Server) -> f64 {
    let status = fs::read_to_string(format!("/proc/{}/status", server.process.child.id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
    peak.unwrap().trim().parse::<f64>().unwrap() / 1_000.0
}

fn measure_memory_and_listings() {
    // The first requests write distinct keys. After that, a quarter of the requests overwrite those
    // keys, and the rest read keys that don't exist.
    let keys = size();
    let send = |client: &mut Client, number: usize| {
        if number < keys || number.is_multiple_of(4) {
            client.fetch_ok(&format!("POST /set?key=k{}&value={number:0100}", number % keys), "");
        } else {
            assert_eq!(client.fetch_status(&format!("GET /get?key=k{number}")), 404);
        }
    };

    for backend in [Backend::StartedEtcd, Backend::RunningEtcd] {
        let server = Server::with_backend(backend, 3);
        for (from, to) in [(0, keys), (keys, 10 * keys)] {
            send_in_parallel(64, || server.client(), from..to, send);
            report(backend, &format!("memory_{to}_requests_mb"), peak_megabytes(&server));
        }

        for (path, separator) in [("keys", ','), ("dump", '\n')] {
            let mut body = String::new();
            let seconds =
                time_in_seconds(|| body = server.client().fetch_ok(&format!("GET /{path}"), ""));
            assert_eq!(body.trim_end().split(separator).count(), keys);
            report(backend, &format!("{path}_{keys}_keys_seconds"), seconds);
        }
        server.client().assert_response("GET /cluster", 200, r#""broken":[]"#);
    }
}

/// Has 20 clients write 300-byte values, and returns the latency of each request in milliseconds.
fn write_latencies(connect: impl Fn() -> Client, request: &str, keys: Range<usize>) -> Vec<f64> {
    // etcd decodes its values from Base64.
    let bytes = if request.ends_with("put") { 400 } else { 300 };

    let latencies = Mutex::new(Vec::new());
    send_in_parallel(20, connect, keys, |client, number| {
        // Multiplying by a prime puts consecutive writes far apart in the store.
        let body =
            format!(r#"{{"key":"k{:07}","value":"{number:x<bytes$}"}}"#, number * 7_919 % size());
        let seconds = time_in_seconds(|| drop(client.fetch_ok(request, &body)));
        latencies.lock().unwrap().push(seconds * 1_000.0);
    });
    latencies.into_inner().unwrap()
}

/// Fills the built-in store and etcd, and then measures how long it takes to overwrite their keys.
fn measure_write_latency() {
    let keys = size();
    let built_in = Server::with_backend(Backend::BuiltIn, 3);
    let etcd = Server::with_backend(Backend::RunningEtcd, 3);
    let etcd_leader = etcd.etcd_client(etcd.leader_index()).address;

    let write_to_both = |keys: Range<usize>| {
        [
            write_latencies(|| built_in.client(), "POST /set", keys.clone()),
            write_latencies(|| Client::new(etcd_leader), "POST /v3/kv/put", keys),
        ]
    };
    write_to_both(0..keys);

    let take_turn = |turn| write_to_both(turn * keys / TURNS..(turn + 1) * keys / TURNS);
    let turns: Vec<_> = (TURNS..2 * TURNS).map(take_turn).collect();
    for (index, backend) in [Backend::BuiltIn, Backend::RunningEtcd].into_iter().enumerate() {
        let mut times: Vec<f64> = turns.iter().flat_map(|turn| &turn[index]).copied().collect();
        times.sort_by(f64::total_cmp);
        report(backend, &format!("write_p99_{keys}_keys_ms"), times[times.len() * 99 / 100]);
        report(backend, &format!("write_max_{keys}_keys_ms"), times[times.len() - 1]);
    }

    measure_with_wrk(Backend::BuiltIn, &format!("http://{}/set", built_in.address), "wrk");
    measure_with_wrk(Backend::RunningEtcd, &format!("http://{etcd_leader}/v3/kv/put"), "wrk");
}

/// Our own clients stop sending while they wait, so their p99 hides a pause. `wrk` corrects for
/// that. If it isn't installed, its figures are left out.
fn measure_with_wrk(backend: Backend, url: &str, prefix: &str) {
    let keys = size();
    let mut wrk = Command::new("wrk");
    wrk.args(["-t1", "-c20", "--latency", "--timeout", "30s", "-s"]);
    wrk.arg(concat!(env!("REPOSITORY"), "/tests/bench/store_speed/writes.lua"));
    wrk.arg(format!("-d{}s", (keys / 5_000).max(1)));
    if backend == Backend::BuiltIn {
        wrk.arg("-H").arg(format!("Authorization: Bearer {TOKEN}"));
    }

    let output = match wrk.args([url, "--", &keys.to_string()]).output() {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return println!("wrk isn't installed");
        }
        output => output.unwrap(),
    };
    assert!(output.status.success(), "{output:?}");

    let text = String::from_utf8(output.stdout).unwrap();
    let figures: serde_json::Value = serde_json::from_str(text.lines().last().unwrap()).unwrap();
    assert_eq!(figures["errors"], 0, "{text}");
    for name in ["p99_ms", "max_ms", "writes_per_second"] {
        report(backend, &format!("{prefix}_{keys}_keys_{name}"), figures[name].as_f64().unwrap());
    }
}
