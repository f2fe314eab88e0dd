//! Measures the store beside etcd, for `cargo xtask bench`. Both sync each write before its answer:
//! Kvorum one file for all its nodes, etcd one for each member. The test has no thresholds.

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::live::Live;
use reqwest::{Client, RequestBuilder};
use serde_json::json;
use tempfile::TempDir;

use crate::process::{per_second, setting, start};
use crate::{options, port, run};

/// Prints the writes and reads a second over 1,000 keys. `request` is told whether to write.
async fn measure(store: &str, request: impl Fn(&Client, bool, &str) -> RequestBuilder) {
    let requests = setting("KVORUM_REQUESTS", 20);
    for clients in [1, 20, 200] {
        for (kind, writes) in [("writes", true), ("reads", false)] {
            // These keys are also Base64, which etcd asks for.
            let send =
                |http: &Client, number| request(http, writes, &format!("k{:07}", number % 1_000));
            let rate = per_second(clients, 0..requests, send).await as u64;
            println!("{}", json!({ format!("{store}_{kind}_per_second_{clients}_clients"): rate }));
        }
    }
}

#[tokio::test]
async fn requests_a_second_are_measured_beside_etcd() {
    for members in [1, 3] {
        let folder = TempDir::new().unwrap();
        let options = Options { is_direct: true, ..options(&folder, members).await };
        let cluster = Cluster::start(options).await.unwrap();
        run(&cluster, "wait leader\ntransfer n1\nwait until leader n1").await.unwrap();
        let url = format!("http://127.0.0.1:{}/v3/kv", port(folder.path(), "1", "client").unwrap());
        let request = |http: &Client, writes, key: &str| match writes {
            true => http
                .post(format!("{url}/put"))
                .body(json!({ "key": key, "value": key }).to_string()),
            false => http.post(format!("{url}/range")).body(json!({ "key": key }).to_string()),
        };
        measure(&format!("etcd_of_{members}"), request).await;
        cluster.end().await;
    }
    let folder = TempDir::new().unwrap();
    let (_process, hub) = start(folder.path());
    let request = |http: &Client, writes, key: &str| match writes {
        true => http
            .post(format!("http://{hub}/set"))
            .body(json!({ "key": key, "value": key }).to_string()),
        false => http.get(format!("http://{hub}/get?key={key}")),
    };
    measure("store", request).await;
}
