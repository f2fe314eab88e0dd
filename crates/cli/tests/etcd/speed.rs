//! Measures the latency that the proxy adds for a client. `cargo xtask bench` reads the printed
//! line; the test has no time threshold.

use std::sync::Arc;
use std::time::Duration;

use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::live::LiveCluster;
use serde_json::json;
use tempfile::TempDir;
use test_server::Client;
use tokio::time::{Instant, sleep};

use crate::{options, port, run};

/// How many puts are measured on each cluster.
const PUTS: usize = 200;

/// A cluster, and a client of its leader.
struct MeasuredCluster {
    cluster: Arc<Cluster>,
    _folder: TempDir,
    leader: Client,
    took: Vec<Duration>,
}

impl MeasuredCluster {
    async fn start(is_direct: bool) -> Self {
        let folder = TempDir::new().expect("a folder");
        let options = Options { bypasses_proxy: is_direct, ..options(&folder, 3).await };
        let cluster = Cluster::start(options).await.expect("a cluster that starts");
        // Without the proxy, the leader is still known from the members' status.
        run(&cluster, "wait leader\ntransfer n1\nwait until leader n1\nset begun yes")
            .await
            .expect("commands that a real cluster obeys");
        let port = port(folder.path(), "1", "client").expect("the port of n1");
        let leader = Client::from_url(&format!("127.0.0.1:{port}"));
        Self { cluster, _folder: folder, leader, took: Vec::new() }
    }

    async fn put(&mut self) {
        let began = Instant::now();
        let body = json!({ "key": "Y29sb3I=", "value": "Ymx1ZQ==" }).to_string();
        let answer = self.leader.fetch_async("POST /v3/kv/put", body.as_bytes()).await;
        assert_eq!(answer.expect("the leader answers").status, 200);
        self.took.push(began.elapsed());
    }

    fn median_ms(&mut self) -> f64 {
        self.took.sort_unstable();
        self.took[self.took.len() / 2].as_secs_f64() * 1_000.0
    }
}

#[tokio::test]
async fn the_way_through_the_hub_is_measured_beside_the_direct_one() {
    let mut through = MeasuredCluster::start(false).await;
    let mut direct = MeasuredCluster::start(true).await;
    sleep(Duration::from_millis(300)).await;
    // Alternate, so that other load on the machine slows both equally.
    for _ in 0..PUTS {
        through.put().await;
        direct.put().await;
    }
    let undecoded = through.cluster.journal().trace().matches("\"undecoded\"").count();
    let (hub, none) = (through.median_ms(), direct.median_ms());
    let ratio = (hub / none * 100.0).round() / 100.0;
    println!("{hub:.2} ms through the hub, {none:.2} ms without it");
    println!(
        "{}",
        json!({ "etcd_put_p50_through_proxy_ratio": ratio, "etcd_messages_undecoded": undecoded })
    );
    assert_eq!(undecoded, 0);
    for measured in [through, direct] {
        measured.cluster.shut_down().await;
    }
}
