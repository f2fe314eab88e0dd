//! A cluster that Kvorum did not start, seen through its API.

use std::sync::Arc;
use std::time::Duration;

use kvorum_process::etcd::{Credentials, Endpoints};
use kvorum_process::live::{LiveCluster, run_script};
use kvorum_trace::{TraceEventKind, format};
use tempfile::TempDir;

use crate::{port, run, start};

/// The three members' addresses for clients.
fn urls(folder: &TempDir) -> [String; 3] {
    let port = |node| port(folder.path(), node, "client").expect("a member");
    ["1", "2", "3"].map(|node| format!("127.0.0.1:{}", port(node)))
}

pub(crate) async fn on(endpoints: &Arc<Endpoints>, text: &str) -> Result<(), String> {
    run_script(Arc::clone(endpoints), text, |line| println!("  {line}"))
        .await
        .map_err(|why| format!("{why:#}"))
}

/// Waits until the member's latest health report says reachable (`wanted`) or unreachable.
async fn answers(endpoints: &Endpoints, node: u32, wanted: bool) {
    for _ in 0..600 {
        let events = format::read(&endpoints.journal().trace()).expect("a trace");
        let latest = events.into_iter().rev().find_map(|event| match event.what {
            TraceEventKind::Health(health) if health.node == node => Some(health.problem.is_none()),
            _ => None,
        });
        if latest == Some(wanted) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    panic!("{:?}", endpoints.describe_members());
}

#[tokio::test]
async fn a_cluster_is_watched_and_only_written_with_permission() {
    let (folder, cluster) = start(3).await;
    run(&cluster, "wait leader\nset city Oslo\nset password hidden\nwait agree").await.unwrap();
    let (urls, none) = (urls(&folder), Credentials::default());
    let reading = Endpoints::connect(&urls, &none, false).await.unwrap();
    on(&reading, "wait leader\nget city\nexpect answer value Oslo").await.unwrap();
    for line in ["set city Rome", "delete city", "transfer n1"] {
        assert!(on(&reading, line).await.unwrap_err().contains("--write"), "{line}");
    }
    let writing = Endpoints::connect(&urls, &none, true).await.unwrap();
    for line in ["kill n1", "wipe n1", "partition n1 | n2 n3", "remove n1", "add n4"] {
        assert!(on(&writing, line).await.is_err(), "{line}");
    }
    let script =
        "wait leader\ncas city Oslo Bern\nexpect answer ok\ntransfer n2\nwait until leader n2";
    on(&writing, script).await.unwrap();
    on(&reading, "get city\nexpect answer value Bern").await.unwrap();

    // Faults come from outside of the watching connection.
    run(&cluster, "kill n2").await.unwrap();
    answers(&reading, 2, false).await;
    on(&reading, "expect not leader n2\nwait leader").await.unwrap();
    run(&cluster, "restart n2\nwait leader\nremove n3").await.unwrap();
    answers(&reading, 2, true).await;
    on(&reading, "expect members n1 n2").await.unwrap();
    assert!(!reading.journal().trace().contains("hidden"));

    let partly = Endpoints::connect(&urls[..1], &none, false).await.unwrap();
    let unnamed =
        format!("n2 is n2 at http://{}: no endpoint that you named answers for it", urls[1]);
    assert_eq!(partly.describe_members(), [format!("n1 is n1 at http://{}", urls[0]), unnamed]);
    cluster.shut_down().await;
    let why = Endpoints::connect(&urls, &none, false).await.err().unwrap().to_string();
    assert!(why.contains(&format!("{}: Connection refused", urls[1])), "{why}");
}

#[tokio::test]
async fn a_read_at_a_dead_or_paused_member_goes_to_another_one() {
    let (folder, cluster) = start(3).await;
    run(&cluster, "wait leader\nset city Oslo\nwait until value city Oslo on all").await.unwrap();
    for fault in ["pause", "kill"] {
        let watching =
            Endpoints::connect(&urls(&folder), &Credentials::default(), false).await.unwrap();
        on(&watching, "wait leader").await.unwrap();
        let leader = watching.journal().leader().unwrap();
        // Without polls, the member still counts as the leader, however slow this machine is.
        watching.shut_down().await;
        run(&cluster, &format!("{fault} {leader}")).await.unwrap();
        on(&watching, "get city stale\nexpect answer value Oslo").await.unwrap();
        assert!(watching.journal().trace().matches("\"asked\"").count() > 1);
        if fault == "pause" {
            run(&cluster, &format!("resume {leader}")).await.unwrap();
        }
    }
    cluster.shut_down().await;
}
