//! A member that stops leaves its data behind for the next start, but no process or open port.

use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use kvorum_process::etcd::{Cluster, EtcdExecutable, Options};
use kvorum_process::live::LiveCluster;
use tempfile::TempDir;
use test_server::Server;
use tokio::time::{sleep, timeout};

use crate::{options, port, run, start};

async fn until(what: &str, holds: impl Fn() -> bool) {
    let waiting = async {
        while !holds() {
            sleep(Duration::from_millis(20)).await;
        }
    };
    assert!(timeout(Duration::from_secs(60), waiting).await.is_ok(), "waited in vain for {what}");
}

fn is_open(port: u16) -> bool {
    TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_ok()
}

/// Writes a script that runs etcd as its child, so that a signal to the script alone does not reach
/// etcd.
fn wrapper(folder: &Path) -> PathBuf {
    let file = folder.join("etcd");
    fs::write(&file, "#!/bin/sh\n\"$ETCD\" \"$@\"\nexit $?\n").expect("a file");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).expect("our own file");
    file
}

/// A command that starts a server for the cluster in `data`, with a minimal app in `folder`.
fn hub_command(folder: &Path, data: &Path) -> Command {
    let page = r#"<meta name="kvorum-hub" content="none">"#;
    fs::write(folder.join("index.html"), page).expect("a file");
    let mut command = Command::new(env!("CARGO_BIN_EXE_hub"));
    command.arg("--page").arg(folder);
    command.arg("--etcd").arg(wrapper(folder)).arg("--data").arg(data);
    command.args(["--fast", "--listen", "127.0.0.1:0", "--with-parent"]);
    command
}

#[tokio::test]
async fn the_server_says_when_it_resumes_a_stored_cluster() {
    for is_new in [false, true] {
        let (folder, data) = (TempDir::new().unwrap(), TempDir::new().unwrap());
        let first = Server::start(&mut hub_command(folder.path(), data.path()));
        let listens = |node| port(data.path(), node, "peer").is_some_and(is_open);
        let members = ["1", "2", "3"];
        until("the start of etcd", || members.into_iter().all(listens)).await;
        until("n1's data", || data.path().join("n1").exists()).await;
        drop(first);
        until("the end of etcd", || !members.into_iter().any(listens)).await;

        let mut second =
            Server::start(hub_command(folder.path(), data.path()).args(is_new.then_some("--new")));
        let mut output = String::new();
        second.wait_for_line(|line| {
            output.push_str(line);
            line.contains("Ctrl-C").then_some(())
        });
        assert_eq!(output.contains("Resuming the stored cluster"), !is_new, "{output}");
    }
}

#[tokio::test]
async fn etcd_and_its_wrapper_end_when_kvorum_is_killed() {
    let folder = TempDir::new().unwrap();
    let data = folder.path().join("data");
    let kvorum = Server::start(&mut hub_command(folder.path(), &data));
    let listens = || port(&data, "1", "peer").is_some_and(is_open);
    until("the start of n1", listens).await;
    drop(kvorum);
    until("the end of n1", || !listens()).await;
}

#[tokio::test]
async fn a_kill_reaches_etcd_through_its_wrapper() {
    let (programs, folder) = (TempDir::new().unwrap(), TempDir::new().unwrap());
    let executable = EtcdExecutable::from_path(&wrapper(programs.path())).await.unwrap();
    let cluster =
        Cluster::start(Options { executable, ..options(&folder, 1).await }).await.unwrap();
    let peer = port(folder.path(), "1", "peer").unwrap();
    run(&cluster, "wait leader\nkill n1").await.unwrap();
    until("the end of n1", || !is_open(peer)).await;
    cluster.shut_down().await;
}

#[tokio::test]
async fn the_proxy_of_a_refused_or_removed_member_stops_listening() {
    let (folder, cluster) = start(1).await;
    run(&cluster, "wait leader\nadd n2 learner\nwait until learners n2").await.unwrap();
    // Etcd allows only one learner. The second has its ports only while etcd is being asked.
    let gate = async {
        loop {
            match port(folder.path(), "3", "gate") {
                Some(gate) => break gate,
                None => tokio::task::yield_now().await,
            }
        }
    };
    let gate = timeout(Duration::from_secs(60), gate);
    let (added, refused) = tokio::join!(run(&cluster, "add n3 learner"), gate);
    let (error, refused) = (format!("{:#}", added.unwrap_err()), refused.unwrap());
    assert!(error.contains("too many learner"), "{error}");
    until("the end of n3's proxy", || !is_open(refused)).await;

    let removed = port(folder.path(), "2", "gate").unwrap();
    assert!(is_open(removed));
    run(&cluster, "remove n2").await.unwrap();
    until("the end of n2's proxy", || !is_open(removed)).await;
    cluster.shut_down().await;
}
