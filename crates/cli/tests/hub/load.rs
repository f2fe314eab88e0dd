//! The hub's binary under load: sixty participants for a while, and two hundred hostile
//! connections. The benchmark sets `KVORUM_CLASS_SECONDS=300` and reads the printed figures; the
//! tests have no thresholds for them.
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
use kvorum_hub_protocol::{
    Extent, FromHub, FromPage, FromParticipant, LIMITS, ToParticipant, UpdateTracker, VERSION,
    outside_answer, read, write,
};
use kvorum_playground::{Input, Playground, Ticket};
use serde_json::json;
use test_server::{HostTab, Participant, RESPONSE_TIMEOUT, Server};
use test_support::sweep;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{interval, timeout};
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;

use crate::process::{host_link, hub_process};

/// Half of them only follow; each of the others writes a key again and again.
const PARTICIPANTS: usize = 60;
const WRITE_EVERY: Duration = Duration::from_secs(3);

const HOSTILE: usize = 200;

/// The hub as `cargo xtask class` starts it.
struct HubProcess {
    server: Server,
    address: SocketAddr,
    token: String,
}

impl HubProcess {
    fn start() -> Self {
        let root = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
        let page = env::var("KVORUM_DIST").unwrap_or_else(|_| root.to_string());
        let mut server = hub_process(&["--class", &page]);
        let (address, token) = server.wait_for_line(host_link);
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
    fn memory(&self) -> u64 {
        let status =
            fs::read_to_string(format!("/proc/{}/status", self.server.child.id())).unwrap();
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).unwrap();
        line.split_whitespace().next().unwrap().parse::<u64>().unwrap() / 1_024
    }
}

/// The real time at which the host sent each position, by microseconds of cluster time.
type SendTimes = Rc<RefCell<BTreeMap<u64, Instant>>>;

/// Plays like a host's page, in real time, until it is dropped.
async fn host(program: SocketAddr, token: String, send_times: SendTimes) -> Infallible {
    let HostTab { mut socket, mut playground, .. } = HostTab::host_class(program, &token).await;
    let (mut tracker, mut ticks) =
        (UpdateTracker::new(Extent::Run), interval(Duration::from_millis(10)));
    let (mut last, mut sent_at) = (Instant::now(), Instant::now());
    loop {
        let mut messages = Vec::new();
        tokio::select! {
            received = socket.next() => {
                let Message::Binary(bytes) = received.unwrap().unwrap() else { continue };
                if let FromHub::Ask { ticket, request } =
                    read(&bytes, LIMITS.host_message_bytes).unwrap()
                {
                    let at_once = request.ask(Ticket(ticket), &mut playground);
                    messages.extend(at_once.map(|answer| FromPage::answer(ticket, answer)));
                }
            }
            _ = ticks.tick() => {
                let real = std::mem::replace(&mut last, Instant::now()).elapsed();
                playground.apply(Input::Advance(real)).unwrap();
                let answers = playground.take_outside_answers().into_iter();
                messages.extend(answers.map(|(Ticket(ticket), answer)| {
                    FromPage::answer(ticket, outside_answer(answer.as_ref()))
                }));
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
    /// The delays until it showed the host's updates.
    lags: Vec<Duration>,
    asked: usize,
    answered: usize,
    was_dropped: bool,
}

/// Follows as a participant's page does. After `until` it still waits for the answer to its last
/// write.
async fn attend(
    program: SocketAddr,
    number: usize,
    send_times: SendTimes,
    until: Instant,
) -> ParticipantStats {
    let mut it = Participant::join(program, &format!("p{number}")).await;
    let (mut stats, mut mirror) = (ParticipantStats::default(), Playground::new(1, 1));
    let (mut frames, mut last) = (interval(Duration::from_millis(17)), Instant::now());
    let (mut awaited, mut answered_at) = (None, Instant::now());
    let mut is_waiting = false;
    while Instant::now() < if is_waiting { until + RESPONSE_TIMEOUT } else { until } {
        tokio::select! {
            received = it.socket.next() => {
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
                        stats.answered += usize::from(status == 200);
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
                    && answered_at.elapsed() > WRITE_EVERY
                    && Instant::now() < until
                {
                    is_waiting = true;
                    stats.asked += 1;
                    it.send_version_2_set(&format!("key{number}"), &stats.asked.to_string()).await;
                }
            }
        }
    }
    assert!(!mirror.has_diverged());
    stats
}

#[tokio::test]
async fn sixty_participants_follow_and_write() {
    let seconds = env::var("KVORUM_CLASS_SECONDS")
        .map_or(sweep::size(8, 30), |seconds| seconds.parse().unwrap());
    let (program, send_times) = (HubProcess::start(), SendTimes::default());
    let until = Instant::now() + Duration::from_secs(seconds);
    let (began, cpu_time) = (Instant::now(), program.cpu_time());
    let participants = (0..PARTICIPANTS)
        .map(|number| attend(program.address, number, Rc::clone(&send_times), until));
    let host = host(program.address, program.token.clone(), Rc::clone(&send_times));
    let stats = tokio::select! {
        stats = join_all(participants) => stats,
        never = host => match never {},
    };
    let part = (program.cpu_time() - cpu_time).as_secs_f64() / began.elapsed().as_secs_f64();

    let mut lags: Vec<_> = stats.iter().flat_map(|it| &it.lags).copied().collect();
    lags.sort_unstable();
    let dropped = stats.iter().filter(|it| it.was_dropped).count();
    let asked: usize = stats.iter().map(|participant| participant.asked).sum();
    let answered: usize = stats.iter().map(|participant| participant.answered).sum();
    let figures = json!({
        "class_lag_ms_p95": lags[lags.len() * 95 / 100].as_millis(),
        "class_hub_cpu_percent": (1_000.0 * part).round() / 10.0,
        "class_dropped": dropped,
    });
    println!("{figures}");
    assert_eq!((dropped, answered), (0, asked), "nobody is dropped, and every write is answered");
    assert!(asked > 0 && stats.iter().all(|it| !it.lags.is_empty()));
}

/// One hostile connection, which runs until the hub closes it.
async fn disturb(program: SocketAddr, number: usize) {
    if number % 5 == 4 {
        // Send half a request, then stall.
        let mut half = TcpStream::connect(program).await.unwrap();
        half.write_all(b"GET /hub/class HTTP/1.1\r\nHost: ").await.unwrap();
        tokio::time::sleep(Duration::from_secs(3)).await;
        return;
    }
    let Ok((mut socket, _)) = connect_async(format!("ws://{program}/hub/class")).await else {
        return;
    };
    let join = |id: usize| {
        write(&FromParticipant::Join { id: id.to_string(), name: String::new(), client: None })
    };
    let mut later = join(number);
    later[..2].copy_from_slice(&(VERSION + 1).to_le_bytes());
    for count in 0..1_000 {
        let bytes = match number % 5 {
            0 => join(number),
            1 => vec![0; 1 << 20],
            2 => (0..64).map(|at| (at * count + number) as u8).collect(),
            _ => later.clone(),
        };
        if socket.send(Message::Binary(bytes.into())).await.is_err() {
            return;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_hundred_hostile_connections_end_no_class() {
    let program = HubProcess::start();
    let mut host = HostTab::host_class(program.address, &program.token).await;
    let mut anna = Participant::join(program.address, "Anna").await;
    for round in 0..sweep::size(1, 3) {
        let mut hostile = JoinSet::new();
        for number in 0..HOSTILE {
            hostile.spawn(disturb(program.address, number + round * HOSTILE));
        }
        host.playground.apply(Input::Console("set round 1".to_string())).unwrap();
        host.send_update().await;
        let digest = host.playground.digest();
        anna.receive_until(|anna| anna.mirror.digest() == digest).await;
        timeout(RESPONSE_TIMEOUT, hostile.join_all()).await.expect("they are sent away");
    }
    let memory = program.memory();
    println!("the hub holds {memory} MB");
    assert!(memory < 200, "{memory} MB");
}
