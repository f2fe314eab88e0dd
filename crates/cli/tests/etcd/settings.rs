//! The members run with Kvorum's settings, and with no others.

use std::fs;
use std::process::Command;

use kvorum_process::live::LiveCluster;
use serde_json::json;
use tempfile::TempDir;

use crate::{run, start};

#[tokio::test]
async fn a_member_that_missed_a_hundred_writes_gets_a_snapshot() {
    let (_folder, cluster) = start(3).await;
    run(&cluster, "wait leader\nset a 1\nwait agree\nkill n3\nwait leader").await.unwrap();
    // Writes in parallel share their waits for the disk.
    let writes: String = (0..20).map(|key| format!("set k{key} 1 &\n")).collect();
    let written = || cluster.journal().trace().matches("\"written\"").count();
    for round in (0..).take_while(|_| written() < 120) {
        assert!(round < 100, "hardly a write succeeds");
        run(&cluster, &format!("{writes}wait idle")).await.unwrap();
    }
    run(&cluster, "restart n3\nwait until value k0 1 on n3\nwait agree").await.unwrap();
    cluster.shut_down().await;
    assert!(cluster.journal().trace().contains("\"kind\":\"Snap\""));
}

#[test]
fn variables_of_the_users_own_etcd_do_not_reach_the_members() {
    let folder = TempDir::new().unwrap();
    let file = |name| folder.path().join(name);
    let own = json!({
        "data-dir": file("own"),
        "listen-peer-urls": "http://127.0.0.1:0",
        "listen-client-urls": "http://127.0.0.1:0",
    });
    fs::write(file("own.json"), own.to_string()).unwrap();
    fs::write(file("write.kvorum"), "cluster 1\nwait leader\nset a 1\nexpect answer ok").unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_headless"));
    command.arg("run").arg(file("write.kvorum")).args(["--on", "etcd"]);
    command.env("ETCD_CONFIG_FILE", file("own.json")).env("ETCD_DATA_DIR", file("own"));
    let output = command.env("ETCD_QUOTA_BACKEND_BYTES", "1").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert!(!file("own").exists());
}
