//! Measures the store beside etcd's own JSON API, for `cargo xtask bench`, which sets the size. The
//! tests have no thresholds.

use std::io::ErrorKind;
use std::ops::Range;
use std::process::Command;
use std::sync::Mutex;
use std::time::Instant;
use std::{env, fs};

use test_server::{Client, send_in_parallel};

use crate::servers::{KINDS, Kind, Server, TOKEN};

fn size() -> usize {
    env::var("KVORUM_REQUESTS").map_or(40, |text| text.parse().unwrap())
}

fn report(kind: Kind, name: &str, figure: f64) {
    println!(r#"{{"store_{}_{name}":{figure:.2}}}"#, format!("{kind:?}").to_lowercase());
}

fn seconds(work: impl FnOnce()) -> f64 {
    let began = Instant::now();
    work();
    began.elapsed().as_secs_f64()
}

/// Sends a request with one of 1,000 keys. They are also Base64, which etcd asks for.
fn ask(client: &mut Client, request: &str, number: usize) {
    let value = if request.ends_with("set") || request.ends_with("put") {
        r#","value":"blue""#
    } else {
        ""
    };
    client.fetch_ok(request, &format!(r#"{{"key":"k{:07}"{value}}}"#, number % 1_000));
}

/// Kvorum and etcd take turns, so that a change in the machine's speed meets both.
#[test]
fn requests_a_second_are_measured() {
    const TURNS: usize = 4;
    let requests = size() / 10 / TURNS;
    for kind in KINDS {
        let server = Server::of(kind, 3);
        let etcd = (kind != Kind::BuiltIn).then(|| server.etcd(server.leader()).address);
        for clients in [1, 20, 200] {
            for (name, own, of_etcd) in [
                ("writes", "POST /set", "POST /v3/kv/put"),
                ("reads", "POST /get", "POST /v3/kv/range"),
            ] {
                let time = |connect: &dyn Fn() -> Client, request| {
                    seconds(|| {
                        send_in_parallel(clients, connect, 0..requests, |client, number| {
                            ask(client, request, number)
                        })
                    })
                };
                let (mut through, mut direct) = (0.0, 0.0);
                for _ in 0..TURNS {
                    through += time(&|| server.client(), own);
                    direct += etcd.map_or(0.0, |etcd| time(&|| Client::new(etcd), of_etcd));
                }
                let name = format!("{name}_{clients}_clients");
                report(kind, &format!("{name}_per_second"), (requests * TURNS) as f64 / through);
                if etcd.is_some() {
                    report(kind, &format!("{name}_share_of_etcd"), direct / through);
                }
            }
        }
    }
}

fn megabytes(server: &mut Server) -> f64 {
    let status = fs::read_to_string(format!("/proc/{}/status", server.process.child.id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
    peak.unwrap().trim().parse::<f64>().unwrap() / 1_000.0
}

/// The first requests write distinct keys. Of the later ones, a quarter overwrite those, and the
/// others read new keys.
#[test]
fn memory_and_listings_are_measured() {
    let keys = size();
    let request = |client: &mut Client, number: usize| {
        if number < keys || number.is_multiple_of(4) {
            client.fetch_ok(&format!("POST /set?key=k{}&value={number:0100}", number % keys), "");
        } else {
            assert_eq!(client.fetch_status(&format!("GET /get?key=k{number}")), 404);
        }
    };
    for kind in [Kind::StartedEtcd, Kind::RunningEtcd] {
        let mut server = Server::of(kind, 3);
        for (from, to) in [(0, keys), (keys, 10 * keys)] {
            send_in_parallel(64, || server.client(), from..to, request);
            report(kind, &format!("memory_{to}_requests_mb"), megabytes(&mut server));
        }
        for (path, separator) in [("keys", ','), ("dump", '\n')] {
            let mut body = String::new();
            let time = seconds(|| body = server.client().fetch_ok(&format!("GET /{path}"), ""));
            assert_eq!(body.trim_end().split(separator).count(), keys);
            report(kind, &format!("{path}_{keys}_keys_seconds"), time);
        }
        server.client().assert_response("GET /cluster", 200, r#""broken":[]"#);
    }
}

/// Twenty clients write values of 300 bytes. Returns the milliseconds of each request.
fn latencies(connect: impl Fn() -> Client, request: &str, keys: Range<usize>) -> Vec<f64> {
    // Etcd decodes its values from Base64.
    let bytes = if request.ends_with("put") { 400 } else { 300 };
    let times = Mutex::new(Vec::new());
    send_in_parallel(20, connect, keys, |client, number| {
        // Neighbors in time are far apart in the store.
        let body =
            format!(r#"{{"key":"k{:07}","value":"{number:x<bytes$}"}}"#, number * 7_919 % size());
        let time = seconds(|| drop(client.fetch_ok(request, &body)));
        times.lock().unwrap().push(time * 1_000.0);
    });
    times.into_inner().unwrap()
}

/// Both stores are filled, and then take turns to overwrite their keys.
#[test]
fn the_stalls_of_a_large_store_are_measured() {
    const TURNS: usize = 4;
    let (keys, own, etcd) =
        (size(), Server::of(Kind::BuiltIn, 3), Server::of(Kind::RunningEtcd, 3));
    let leader = etcd.etcd(etcd.leader()).address;
    let write = |keys: Range<usize>| {
        let own = latencies(|| own.client(), "POST /set", keys.clone());
        [own, latencies(|| Client::new(leader), "POST /v3/kv/put", keys)]
    };
    write(0..keys);
    let turn = |turn| write(turn * keys / TURNS..(turn + 1) * keys / TURNS);
    let turns: Vec<_> = (TURNS..2 * TURNS).map(turn).collect();
    for (place, kind) in [Kind::BuiltIn, Kind::RunningEtcd].into_iter().enumerate() {
        let mut times: Vec<f64> = turns.iter().flat_map(|turn| &turn[place]).copied().collect();
        times.sort_by(f64::total_cmp);
        report(kind, &format!("write_p99_{keys}_keys_ms"), times[times.len() * 99 / 100]);
        report(kind, &format!("write_max_{keys}_keys_ms"), times[times.len() - 1]);
    }
    measure_with_wrk(Kind::BuiltIn, &format!("http://{}/set", own.address));
    measure_with_wrk(Kind::RunningEtcd, &format!("http://{leader}/v3/kv/put"));
}

/// Our own clients stop sending while they wait, so their p99 hides a pause. `wrk` corrects for
/// that. If it isn't installed, its figures are left out.
fn measure_with_wrk(kind: Kind, url: &str) {
    let keys = size();
    let mut wrk = Command::new("wrk");
    wrk.args(["-t1", "-c20", "--latency", "--timeout", "30s", "-s"]);
    wrk.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/store/writes.lua"));
    wrk.arg(format!("-d{}s", (keys / 5_000).max(1)));
    if kind == Kind::BuiltIn {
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
        report(kind, &format!("wrk_{keys}_keys_{name}"), figures[name].as_f64().unwrap());
    }
}
