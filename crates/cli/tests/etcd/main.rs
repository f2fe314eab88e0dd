//! Tests Kvorum against real etcd processes that communicate through its proxy.
//!
//! Set the `ETCD` environment variable to the path of the etcd executable.

mod endpoints;
#[cfg(unix)]
mod lifetime;
mod refusals;
mod settings;
mod speed;
mod storm;

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use kvorum_determinism::rng::Rng;
use kvorum_playground::ViewSource;
use kvorum_process::etcd::{Cluster, EtcdExecutable, Options, Pace};
use kvorum_process::live::{LiveCluster, run_script};
use kvorum_trace::{Observation, Source, format};
use serde_json::Value;
use suites::incidents;
use tempfile::TempDir;
use test_support::folder::list_entries;
use test_support::sweep;

async fn options(folder: &TempDir, members: u32) -> Options {
    let program =
        std::env::var_os("ETCD").expect("$ETCD names the program: `cargo xtask test etcd` does");
    Options {
        executable: EtcdExecutable::from_path(Path::new(&program))
            .await
            .expect("an etcd that tells its version"),
        data_folder: folder.path().into(),
        member_count: members,
        pace: Pace::Fast,
        latency: Duration::ZERO,
        bypasses_proxy: false,
        deletes_old_data: true,
    }
}

/// A new cluster, and its data folder.
async fn start(members: u32) -> (TempDir, Arc<Cluster>) {
    let folder = TempDir::new().expect("a folder");
    let cluster =
        Cluster::start(options(&folder, members).await).await.expect("a cluster that starts");
    (folder, cluster)
}

async fn run(cluster: &Arc<Cluster>, text: &str) -> anyhow::Result<()> {
    run_script(Arc::clone(cluster), text, |line| println!("  {line}")).await
}

/// One of the ports of a member, if the cluster in `data` has that member.
fn port(data: &Path, node: &str, name: &str) -> Option<u16> {
    let ports: Value = serde_json::from_slice(&fs::read(data.join("cluster.json")).ok()?).ok()?;
    ports["members"][node][name].as_u64()?.try_into().ok()
}

/// Runs the common scripts on etcd; `tests/cli/scripts.rs` runs them on a simulated cluster.
#[tokio::test]
async fn the_common_scripts_pass() {
    let scripts = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/data/real");
    let files = list_entries(scripts);
    assert!(files.len() > 10);
    for file in sweep::sample(2, files) {
        let (_folder, cluster) = start(3).await;
        let text = fs::read_to_string(&file).unwrap();
        let done = run(&cluster, &text).await;
        assert!(done.is_ok(), "{}: {:#}", file.display(), done.unwrap_err());
        cluster.shut_down().await;
        // The saved trace also replays without a violation.
        let mut observation = Observation::new(Source::File);
        observation.hear(format::read(&cluster.journal().trace()).unwrap());
        let is_sound = observation.verdicts().iter().all(|verdict| verdict.broken.is_none());
        assert!(is_sound, "{}", file.display());
    }
}

#[test]
fn the_incidents_pass() {
    incidents::real::assert_all_pass(
        incidents::Engine::Etcd,
        env!("CARGO_BIN_EXE_headless"),
        "etcd",
        env!("CARGO_TARGET_TMPDIR"),
    );
}

/// A hundred messages are dropped or delayed, and links are cut briefly, while clients write. The
/// leader stays the same. Afterwards all members have the same store, by etcd's own hash, with
/// every acknowledged write.
#[tokio::test]
async fn whatever_happens_to_messages_no_member_gets_out_of_step() {
    let folder = TempDir::new().unwrap();
    let cluster = Cluster::start(Options {
        // Keeps some messages in flight at all times.
        latency: Duration::from_millis(10),
        ..options(&folder, 3).await
    })
    .await
    .unwrap();
    let seed = std::env::var("SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(1);
    println!("SEED={seed} repeats the same faults; the rest is up to the processes");
    let mut rng = Rng::new(seed, 0);
    let mut pick = |of: &[&str]| rng.pick(of).unwrap().to_string();
    run(&cluster, "wait leader\ntransfer n1\nwait until leader n1\nset k0 begun").await.unwrap();
    // A drop needs a message in flight, and a busy machine has fewer. So the rounds continue until
    // there were enough drops. Counting them writes out the whole trace, which stalls the links, so
    // it is done only now and then.
    let has_enough_drops = || cluster.journal().trace().matches("\"dropped\"").count() > 10;
    for round in (0..500).take_while(|round| *round < 100 || round % 50 != 0 || !has_enough_drops())
    {
        let other = pick(&["n2", "n3"]);
        let link = pick(&["n1 -> ", "<- n1"]);
        let (from, to) =
            if link.starts_with("n1") { ("n1", other.as_str()) } else { (other.as_str(), "n1") };
        let kind = pick(&["AppendEntries", "AppendEntriesResponse"]);
        let fault = match pick(&["drop", "hold", "cut", "drop"]).as_str() {
            "drop" => format!("drop {kind} {from} -> {to}"),
            "hold" => format!("delay {kind} {from} -> {to} 60ms"),
            _ => format!("cut {from} -> {to}\nwait 80ms\nmend {from} -> {to}"),
        };
        let written =
            format!("set k{} {round} via n1 &\nset shared {round} via n1 &\nwait 30ms", round % 10);
        run(&cluster, &written).await.unwrap();
        // No such message may be in flight.
        let _ = run(&cluster, &fault).await;
    }
    let end = "heal\nwait idle\nwait leader\nset last done\nexpect answer ok\nwait agree\n\
        wait until value last done on all";
    run(&cluster, end).await.unwrap();
    // If an acknowledged write was lost, these reads are not linearizable.
    let reads: Vec<_> =
        (0..10).map(|key| format!("get k{key}")).chain(["get shared".to_string()]).collect();
    run(&cluster, &reads.join("\n")).await.unwrap();
    run(&cluster, "expect linearizable\nwait agree").await.unwrap();
    cluster.shut_down().await;
    let text = cluster.journal().trace();
    let count = |word: &str| text.matches(word).count();
    assert_eq!(
        (count("\"ended\""), count("undecoded")),
        (0, 0),
        "a process has crashed, or was not understood"
    );
    let (dropped, written) = (count("\"dropped\""), count("\"written\""));
    assert!(dropped > 10 && written > 100, "{dropped} {written}");
}

/// No entry follows the snapshot, so the member's applied index does not change.
#[tokio::test]
async fn a_store_from_a_snapshot_is_shown_without_a_further_write() {
    let (_folder, cluster) = start(3).await;
    let script = "wait leader\ntransfer n1\nwait until leader n1\nset color red\nwait agree
        pause n3\ncut n1 -> n3\nrepeat 60 { set color blue via n1; set color green via n1 }
        resume n3\nwait 600ms\nheal\nwait until value color green on n3\nwait agree";
    run(&cluster, script).await.unwrap();
    cluster.shut_down().await;
}

/// Restarted members keep their data, and a folder with unrelated files is not touched.
#[tokio::test]
async fn data_outlives_the_program() {
    let folder = TempDir::new().unwrap();
    let first = options(&folder, 3).await;
    let cluster = Cluster::start(first.clone()).await.unwrap();
    run(&cluster, "wait leader\nset city Oslo\nexpect answer ok").await.unwrap();
    cluster.shut_down().await;
    drop(cluster);
    let again = || Cluster::start(Options { deletes_old_data: false, ..first.clone() });
    let cluster = again().await.unwrap();
    run(&cluster, "wait leader\nget city\nexpect answer value Oslo").await.unwrap();
    // A second cluster in the same folder is refused, and does no harm to the first.
    for deletes_old_data in [false, true] {
        let other = Cluster::start(Options { deletes_old_data, ..first.clone() }).await;
        let error = format!("{:#}", other.err().expect("the cluster runs"));
        assert!(error.contains("is already running"), "{error}");
    }
    run(&cluster, "set city Rome\nexpect answer ok").await.unwrap();
    cluster.shut_down().await;
    fs::write(folder.path().join("cluster.json"), "{}").unwrap();
    let error = format!("{:#}", again().await.err().expect("the folder is not its own"));
    assert!(error.contains("--new"), "{error}");
    // Unrelated files are never removed.
    let notes = TempDir::new().unwrap();
    fs::write(notes.path().join("notes.txt"), "mine").unwrap();
    let error = Cluster::start(options(&notes, 3).await).await.err().expect("it has notes");
    assert!(format!("{error:#}").contains("Choose another folder"), "{error:#}");
    assert_eq!(fs::read_to_string(notes.path().join("notes.txt")).unwrap(), "mine");
}
