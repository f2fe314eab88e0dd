//! Tests the proxy that carries the messages between etcd members.

use std::sync::Arc;
use std::time::Duration;

use kvorum_determinism::rng::Rng;
use kvorum_process::etcd::{Cluster, Options};
use kvorum_process::live::{LiveCluster, LiveScriptRunner};
use tempfile::TempDir;

use crate::support::{ClusterWithClient, count_in_trace, default_options, run};

#[tokio::test]
async fn the_proxy_decodes_every_message_while_an_etcd_client_writes() {
    let mut proxied = ClusterWithClient::start_with_proxy().await;

    for _ in 0..200 {
        proxied.assert_put_succeeds().await;
    }

    assert_eq!(count_in_trace(&proxied.cluster, "\"undecoded\""), 0);
    proxied.cluster.shut_down().await;
}

#[tokio::test]
async fn a_cluster_that_bypasses_the_proxy_accepts_writes() {
    let mut direct = ClusterWithClient::start_without_proxy().await;

    for _ in 0..200 {
        direct.assert_put_succeeds().await;
    }

    direct.cluster.shut_down().await;
}

/// Returns a script that drops or delays a message to or from n1, or briefly cuts one of its links.
fn random_fault(rng: &mut Rng) -> String {
    let mut pick = |choices: &[&str]| rng.pick(choices).expect("there are choices").to_string();

    let follower = pick(&["n2", "n3"]);
    let link = match pick(&["outgoing", "incoming"]).as_str() {
        "outgoing" => format!("n1 -> {follower}"),
        _ => format!("{follower} -> n1"),
    };
    let message = pick(&["AppendEntries", "AppendEntriesResponse"]);

    match pick(&["drop", "delay", "cut", "drop"]).as_str() {
        "drop" => format!("drop {message} {link}"),
        "delay" => format!("delay {message} {link} 60ms"),
        _ => format!("cut {link}\nwait 80ms\nmend {link}"),
    }
}

#[tokio::test]
async fn members_agree_and_keep_every_write_despite_dropped_and_delayed_messages() {
    let seed = std::env::var("SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1);
    println!("Set SEED={seed} to repeat these faults. The timing will still vary.");
    let mut rng = Rng::new(seed, 0);

    // The latency keeps some messages in flight at all times.
    let folder = TempDir::new().unwrap();
    let latency = Duration::from_millis(10);
    let options = Options { latency, ..default_options(&folder, 3).await };
    let cluster = Cluster::start(options).await.unwrap();
    run(&cluster, "wait leader\ntransfer n1\nwait until leader n1\nset k0 begun").await.unwrap();

    // `run` prints the whole trace each time, which would stall the links until an election starts.
    let console = LiveScriptRunner::new(cluster.clone(), Arc::new(|line| println!("  {line}")));
    let drops_and_writes =
        || (count_in_trace(&cluster, "\"dropped\""), count_in_trace(&cluster, "\"written\""));
    let is_meaningful = |(dropped, written)| dropped > 10 && written > 100;

    // Each round starts two writes and injects a fault.
    for round in 0..500 {
        // A busy machine has fewer messages in flight to drop, so it may need extra rounds. We
        // count only occasionally, because serializing the trace stalls the links too.
        if round >= 100 && round % 50 == 0 && is_meaningful(drops_and_writes()) {
            break;
        }

        let writes =
            format!("set k{} {round} via n1 &\nset shared {round} via n1 &\nwait 30ms", round % 10);
        console.run(&writes).await.unwrap();
        // This fails if no matching message is in flight, which is fine.
        let _ = console.run(&random_fault(&mut rng)).await;
    }

    // After healing, every member has the same store, according to etcd's own hash.
    let recovery = "heal\nwait idle\nwait leader\nset last done\nexpect answer ok\nwait agree\n\
        wait until value last done on all";
    run(&cluster, recovery).await.unwrap();

    // If an acknowledged write had been lost, these reads wouldn't be linearizable.
    let reads: Vec<_> =
        (0..10).map(|key| format!("get k{key}")).chain(["get shared".to_string()]).collect();
    run(&cluster, &reads.join("\n")).await.unwrap();
    run(&cluster, "expect linearizable\nwait agree").await.unwrap();
    cluster.shut_down().await;

    let trace = cluster.journal().trace();
    let count = |text: &str| trace.matches(text).count();
    assert_eq!(count("\"ended\""), 0, "a member crashed");
    assert_eq!(count("undecoded"), 0, "the proxy couldn't decode a message");

    let counts = drops_and_writes();
    assert!(is_meaningful(counts), "too few messages were dropped or writes succeeded: {counts:?}");
}
