//! The server binary under load, with 60 participants or with 200 hostile connections.
//!
//! The benchmark sets `KVORUM_CLASS_SECONDS=300` and reads the printed measurements, which the
//! tests don't check.
#![expect(clippy::disallowed_methods, reason = "what is measured is real time")]
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::{Duration, Instant};
use std::{env, fs};

use futures_util::future::join_all;
use futures_util::{SinkExt, StreamExt};
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_playground::{Input, Playground};
use kvorum_server_protocol::{
    Extent, FromPage, FromParticipant, FromServer, LIMITS, ToParticipant, UpdateTracker, VERSION,
    read, write,
};
use serde_json::json;
use test_server::{HostTab, Participant, RESPONSE_TIMEOUT, Server};
use test_support::sweep;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{interval, timeout};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;

use crate::process::{kvorum, parse_host_link, spawn_class};

/// Half of the participants only watch, and the others each write one key repeatedly.
const PARTICIPANTS: usize = 60;
const WRITE_INTERVAL: Duration = Duration::from_secs(3);

const HOSTILE_CONNECTIONS: usize = 200;

/// A server started the way `cargo xtask class` starts it.
struct ClassServer {
    server: Server,
    address: SocketAddr,
    token: String,
}

impl ClassServer {
    fn start() -> Self {
        let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
        let page = env::var("KVORUM_DIST").unwrap_or_else(|_| root.to_string());
        let mut server = spawn_class(kvorum(), &page, &[]);
        let (address, token) = server.wait_for_line(parse_host_link);
        Self { server, address, token }
    }

    /// The CPU time used so far.
    fn cpu_time(&self) -> Duration {
        let stat = fs::read_to_string(format!("/proc/{}/stat", self.server.child.id())).unwrap();
        let fields = stat.rsplit_once(") ").unwrap().1.split(' ').skip(11).take(2);
        // Linux counts in hundredths of a second there.
        let hundredths: u64 = fields.map(|field| field.parse::<u64>().unwrap()).sum();
        Duration::from_millis(10 * hundredths)
    }

    /// The resident memory, in megabytes.
    fn memory_megabytes(&self) -> u64 {
        let status =
            fs::read_to_string(format!("/proc/{}/status", self.server.child.id())).unwrap();
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
        line.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1_024
    }
}

/// The real time at which the host sent each position, by microseconds of cluster time.
type SendTimes = Rc<RefCell<BTreeMap<u64, Instant>>>;

/// Acts as the host's tab, running the cluster in real time until this future is dropped.
async fn run_host(address: SocketAddr, token: String, send_times: SendTimes) -> Infallible {
    let HostTab { mut socket, mut playground, .. } = HostTab::host_class(address, &token).await;
    let (mut tracker, mut ticks) =
        (UpdateTracker::new(Extent::Run), interval(Duration::from_millis(10)));
    let (mut last, mut sent_at) = (Instant::now(), Instant::now());
    let mut gateway = Gateway::default();
    loop {
        let mut messages = Vec::new();
        tokio::select! {
            received = socket.next() => {
                let Message::Binary(bytes) = received.unwrap().unwrap() else { continue };
                if let FromServer::Request { ticket, request } =
                    read(&bytes, LIMITS.host_message_bytes).unwrap()
                {
                    let finished = gateway.start(Call { request, caller: ticket }, &mut playground);
                    messages.extend(finished.map(|(_, response)| FromPage::Answer { ticket, response }));
                }
            }
            _ = ticks.tick() => {
                let real = std::mem::replace(&mut last, Instant::now()).elapsed();
                playground.apply(Input::Advance(real)).unwrap();
                for (Call { caller: ticket, .. }, response) in gateway.take_responses(&mut playground) {
                    messages.push(FromPage::Answer { ticket, response });
                }
                if sent_at.elapsed() >= Duration::from_millis(100)
                    && let Some(news) = tracker.news(&playground)
                {
                    sent_at = Instant::now();
                    send_times.borrow_mut().insert(news.position.at, sent_at);
                    messages.push(FromPage::Shows(news));
                }
            }
        }
        for message in messages {
            socket.send(Message::Binary(write(&message).into())).await.unwrap();
        }
    }
}

/// The measurements of one participant.
#[derive(Default)]
struct ParticipantStats {
    /// How long each of the host's updates took to be shown.
    lags: Vec<Duration>,
    writes_sent: usize,
    writes_acknowledged: usize,
    was_dropped: bool,
}

/// Acts as a participant's tab until the time `until`, and then waits for the response to its last
/// write.
async fn run_participant(
    address: SocketAddr,
    number: usize,
    send_times: SendTimes,
    until: Instant,
) -> ParticipantStats {
    let mut participant = Participant::join(address, &format!("p{number}")).await;
    let (mut stats, mut mirror) = (ParticipantStats::default(), Playground::new(1, 1));
    let (mut frames, mut last) = (interval(Duration::from_millis(17)), Instant::now());
    let (mut awaited, mut answered_at) = (None, Instant::now());
    let mut is_waiting = false;
    while Instant::now() < if is_waiting { until + RESPONSE_TIMEOUT } else { until } {
        tokio::select! {
            received = participant.socket.next() => {
                let Some(Ok(message)) = received else {
                    stats.was_dropped = true;
                    return stats;
                };
                let Message::Binary(bytes) = message else { continue };
                match read(&bytes, LIMITS.host_message_bytes).unwrap() {
                    ToParticipant::Shows(news) => {
                        for input in news.for_mirror(&mirror).unwrap() {
                            mirror.apply(input).unwrap();
                        }
                        awaited = Some(news.position.at);
                    }
                    ToParticipant::Answer { status, .. } => {
                        if status == 200 {
                            stats.writes_acknowledged += 1;
                        }
                        (is_waiting, answered_at) = (false, Instant::now());
                    }
                    _ => {}
                }
            }
            _ = frames.tick() => {
                let real = std::mem::replace(&mut last, Instant::now()).elapsed();
                mirror.apply(Input::Advance(real)).unwrap();
                if let Some(at) = awaited.filter(|at| mirror.now().as_micros() >= *at) {
                    awaited = None;
                    let shown = send_times.borrow().get(&at).map(Instant::elapsed);
                    stats.lags.extend(shown);
                }
                if number.is_multiple_of(2)
                    && !is_waiting
                    && answered_at.elapsed() > WRITE_INTERVAL
                    && Instant::now() < until
                {
                    is_waiting = true;
                    stats.writes_sent += 1;
                    participant.send_request(&format!("set key{number} {}", stats.writes_sent)).await;
                }
            }
        }
    }
    assert!(!mirror.has_diverged());
    stats
}

#[tokio::test]
async fn sixty_participants_stay_connected_and_every_write_is_acknowledged() {
    let seconds = env::var("KVORUM_CLASS_SECONDS")
        .map_or(sweep::size(8, 30), |seconds| seconds.parse().unwrap());
    let (server, send_times) = (ClassServer::start(), SendTimes::default());
    let until = Instant::now() + Duration::from_secs(seconds);
    let (began, cpu_time) = (Instant::now(), server.cpu_time());

    // The host keeps running until the last participant is done.
    let participants = (0..PARTICIPANTS)
        .map(|number| run_participant(server.address, number, Rc::clone(&send_times), until));
    let host = run_host(server.address, server.token.clone(), Rc::clone(&send_times));
    let stats = tokio::select! {
        stats = join_all(participants) => stats,
        never = host => match never {},
    };
    let cpu_share = (server.cpu_time() - cpu_time).as_secs_f64() / began.elapsed().as_secs_f64();

    // Print the measurements for the benchmark.
    let mut lags: Vec<_> = stats.iter().flat_map(|it| &it.lags).copied().collect();
    lags.sort_unstable();
    let dropped = stats.iter().filter(|it| it.was_dropped).count();
    let writes_sent: usize = stats.iter().map(|participant| participant.writes_sent).sum();
    let writes_acknowledged: usize =
        stats.iter().map(|participant| participant.writes_acknowledged).sum();
    let figures = json!({
        "class_lag_ms_p95": lags[lags.len() * 95 / 100].as_millis(),
        "class_server_cpu_percent": (1_000.0 * cpu_share).round() / 10.0,
        "class_dropped": dropped,
    });
    println!("{figures}");

    assert_eq!(
        (dropped, writes_acknowledged),
        (0, writes_sent),
        "nobody is dropped, and every write is acknowledged"
    );
    assert!(writes_sent > 0);
    assert!(stats.iter().all(|it| !it.lags.is_empty()), "everyone sees the host's updates");
}

/// Opens one hostile connection, and misbehaves in a way that depends on `number`.
async fn run_hostile_connection(address: SocketAddr, number: usize) {
    if number % 5 == 4 {
        // Send half a request, then stall.
        let mut half = TcpStream::connect(address).await.unwrap();
        half.write_all(b"GET /hub/class HTTP/1.1\r\nHost: ").await.unwrap();
        tokio::time::sleep(Duration::from_secs(3)).await;
        return;
    }

    let Ok((mut socket, _)) = connect_async(format!("ws://{address}/hub/class")).await else {
        return;
    };

    let join = |id: usize| {
        write(&FromParticipant::Join { id: id.to_string(), name: String::new(), client: None })
    };
    let mut join_from_newer_version = join(number);
    join_from_newer_version[..2].copy_from_slice(&(VERSION + 1).to_le_bytes());

    // Flood the server with joins, huge messages, garbage, or an unknown protocol version.
    for count in 0..1_000 {
        let bytes = match number % 5 {
            0 => join(number),
            1 => vec![0; 1 << 20],
            2 => (0..64).map(|at| (at * count + number) as u8).collect(),
            _ => join_from_newer_version.clone(),
        };
        if socket.send(Message::Binary(bytes.into())).await.is_err() {
            return;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_class_keeps_running_during_a_flood_of_hostile_connections() {
    let server = ClassServer::start();
    let mut host = HostTab::host_class(server.address, &server.token).await;
    let mut anna = Participant::join(server.address, "Anna").await;

    for round in 0..sweep::size(1, 3) {
        let mut hostile = JoinSet::new();
        for number in 0..HOSTILE_CONNECTIONS {
            hostile.spawn(run_hostile_connection(
                server.address,
                number + round * HOSTILE_CONNECTIONS,
            ));
        }

        // The host's update still reaches Anna.
        host.playground.apply(Input::Console("set round 1".to_string())).unwrap();
        host.send_update().await;
        let digest = host.playground.digest();
        anna.receive_until(|anna| anna.mirror.digest() == digest).await;

        timeout(RESPONSE_TIMEOUT, hostile.join_all()).await.expect("every hostile connection ends");
    }

    // The flood hasn't used up the server's memory.
    let memory = server.memory_megabytes();
    println!("the server uses {memory} MB");
    assert!(memory < 200, "{memory} MB");
}
