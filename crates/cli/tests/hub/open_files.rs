//! A full class under the limit of open files with which macOS starts a program.

use std::net::SocketAddr;
use std::process::Command;

use futures_util::{SinkExt, StreamExt};
use kvorum_hub_protocol::{HubMessage, LIMITS, PageMessage, ToParticipant, write};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tempfile::TempDir;
use test_server::{HostTab, Participant, RESPONSE_TIMEOUT, Server, http_get};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;

use crate::process::{host_link, hub_process_by};

/// A browser has this many besides its WebSocket.
const HTTP_CONNECTIONS: usize = 6;

fn class_under(ulimit: &str, data: &TempDir) -> (Server, (SocketAddr, String)) {
    // This process has the other ends of all connections.
    let limit = getrlimit(Resource::Nofile);
    let current = Some(limit.maximum.unwrap_or(u64::MAX).min(10_240));
    setrlimit(Resource::Nofile, Rlimit { current, ..limit }).unwrap();

    let mut shell = Command::new("sh");
    shell.args([
        "-c",
        &format!("ulimit {ulimit} && exec \"$0\" \"$@\""),
        env!("CARGO_BIN_EXE_hub"),
    ]);
    let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
    let mut server =
        hub_process_by(shell, &["--class", page, "--data", data.path().to_str().unwrap()]);
    let link = server.wait_for_line(host_link);
    (server, link)
}

/// Returns the connection, and whether the hub keeps it open.
async fn load_page(hub: SocketAddr) -> (TcpStream, bool) {
    let mut stream = TcpStream::connect(hub).await.unwrap();
    stream.write_all(format!("HEAD / HTTP/1.1\r\nhost: {hub}\r\n\r\n").as_bytes()).await.unwrap();
    let mut head = Vec::with_capacity(1_000);
    timeout(RESPONSE_TIMEOUT, stream.read_buf(&mut head)).await.unwrap().unwrap();
    let head = String::from_utf8(head).unwrap();
    assert!(head.starts_with("HTTP/1.1 200"), "{head}");
    (stream, !head.contains("connection: close"))
}

#[tokio::test]
async fn two_hundred_join_with_seven_connections_each_and_writes_reach_the_disk() {
    for (ulimit, can_be_raised) in [("-S -n 256", true), ("-n 256", false)] {
        let data = TempDir::new().unwrap();
        let (_process, (hub, token)) = class_under(ulimit, &data);
        let (mut connections, mut phones) = (Vec::new(), JoinSet::new());
        for number in 0..LIMITS.participants {
            for _ in 0..HTTP_CONNECTIONS {
                connections.push(load_page(hub).await);
            }
            let mut participant = Participant::join(hub, &format!("p{number}")).await;
            assert!(matches!(participant.receive().await, Ok(ToParticipant::Welcome { .. })));
            let mut socket = participant.socket;
            phones.spawn(async move { while let Some(Ok(_)) = socket.next().await {} });
        }
        assert_eq!(connections.iter().all(|(_, is_kept)| *is_kept), can_be_raised);
        assert_eq!(http_get(hub, "/set?key=city&value=Oslo").await.0, 200, "{ulimit}");
        let mut host = HostTab::host_store_class(hub, &token).await;
        host.wait_for_class_view(|class| class.counts().0 == LIMITS.participants).await;
    }
}

#[tokio::test]
async fn the_host_is_warned_when_the_files_run_out() {
    let data = TempDir::new().unwrap();
    let (_process, (hub, _)) = class_under("-n 64", &data);
    let mut host = HostTab::connect(hub).await;
    host.socket.send(Message::Binary(write(&PageMessage::Hello).into())).await.unwrap();
    let mut silent = Vec::new();
    for _ in 0..64 {
        silent.push(TcpStream::connect(hub).await.unwrap());
    }
    let warning = async {
        loop {
            let bytes = host.socket.next().await.unwrap().unwrap().into_data();
            if let Ok(HubMessage::Warning(sentence)) = HubMessage::read(&bytes) {
                return sentence;
            }
        }
    };
    assert!(timeout(RESPONSE_TIMEOUT, warning).await.unwrap().contains("only 64 files"));
    drop(silent);
    load_page(hub).await;
}
