//! Kvorum's judge of linearizability on Kvorum's own server. Clients write and read over HTTP while
//! the hub is killed and restarted on its data folder, history is dropped, and pages come, go and
//! open lessons. The benchmark sets `KVORUM_KILLS=200`; `KVORUM_SEED` chooses another order.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::path::Path;

use futures_util::future::join_all;
use futures_util::{SinkExt, StreamExt};
use kvorum_determinism::rng::Rng;
use kvorum_hub_protocol::{
    Extent, FromHub, FromPage, LIMITS, OfferedRun, PageMessage, Position, UpdateTracker,
    contains_actions, read, write,
};
use kvorum_playground::{Chain, Input, Playground, SavedRun, Speed};
use kvorum_raft::store::{Command, Key, Outcome, Value};
use kvorum_server::DataFolder;
use kvorum_sim::check::Linearizability;
use kvorum_sim::cluster::{Answer, Consistency, Operation, RequestId};
use serde_json::json;
use test_server::Client;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::process::{setting, start};
use crate::support::{DEADLINE, carry_out};

const CLIENTS: u64 = 4;

/// The clients use a few keys at a time and then move on, since each unanswered write makes its key
/// harder to judge.
const KEYS_AT_A_TIME: u64 = 3;

/// One more client writes values of this length, so that history is dropped every few lives.
const BALLAST_BYTES: usize = 60_000;

/// The clients and their history.
#[derive(Default)]
struct Clients {
    judge: RefCell<Linearizability>,
    operations: Cell<u64>,
    acknowledged_writes: Cell<u64>,
}

impl Clients {
    /// Sends one operation, and judges its answer. Returns whether the answer says anything about
    /// the store.
    async fn send(&self, http: &mut Client, key: u64, writes: bool) -> bool {
        let id = self.operations.replace(self.operations.get() + 1);
        let key = Key::new(format!("k{key}")).unwrap();
        let (path, operation) = if writes {
            let path = format!("set?key={key}&value={id}");
            (
                path,
                Operation::Write(Command::Set { key, value: Value::new(id.to_string()).unwrap() }),
            )
        } else {
            (format!("get?key={key}"), Operation::Read { key, consistency: Consistency::default() })
        };
        self.judge.borrow_mut().began(RequestId(id), &operation);
        // A hang must fail the test below, and not count as a lost answer.
        http.timeout = 2 * DEADLINE;
        let response = async {
            let response = http.fetch_async(&format!("GET /{path}"), b"").await.ok()?;
            Some((response.status, response.text()))
        };
        let answer = match (timeout(DEADLINE, response).await.expect("an end in time"), writes) {
            (Some((200, _)), true) => Answer::Outcome(Outcome::Written),
            (Some((200, body)), false) => {
                let body: serde_json::Value = serde_json::from_str(&body).unwrap();
                Answer::Value(Some(Value::new(body["value"].as_str().unwrap()).unwrap()))
            }
            (Some((404, _)), false) => Answer::Value(None),
            (None | Some((503, _)), true) => Answer::Unknown,
            (None | Some((503, _)), false) => Answer::Unread,
            (Some(other), _) => panic!("/{path} gets {other:?}"),
        };
        let verdict = self.judge.borrow_mut().ended(RequestId(id), &answer);
        assert!(verdict.is_ok(), "not linearizable: /{path} gets {answer:?}");
        self.acknowledged_writes.update(|count| count + u64::from(writes && answer.has_come()));
        answer.has_come()
    }
}

/// A browser tab. It keeps its run when the hub is killed.
struct Tab {
    playground: Playground,
    rng: Rng,
    visits: u64,
}

type Socket = WebSocketStream<MaybeTlsStream<TcpStream>>;

async fn say(socket: &mut Socket, message: impl Into<PageMessage>) -> Option<()> {
    socket.send(Message::Binary(write(&message.into()).into())).await.ok()
}

async fn hear(socket: &mut Socket) -> Option<FromHub> {
    loop {
        if let Message::Binary(bytes) = socket.next().await?.ok()? {
            return Some(read(&bytes, LIMITS.host_message_bytes).unwrap());
        }
    }
}

impl Tab {
    /// Connects, plays for a few requests, and closes without a word. Returns `None` if it is
    /// disconnected earlier.
    async fn visit(&mut self, hub: SocketAddr) -> Option<()> {
        let (mut socket, _) = connect_async(format!("ws://{hub}/hub/page")).await.ok()?;
        let left = OfferedRun::Left(Position::of(&self.playground));
        // A new tab, a reload, a lost connection, and a tab that was hidden.
        let offers = [OfferedRun::Nothing, OfferedRun::Kept, OfferedRun::Run, left];
        let brings = *self.rng.pick(&offers)?;
        let run = loop {
            // As in version 3, a repeated offer takes the run over from the other tab.
            say(&mut socket, FromPage::Offer { brings, token: String::new() }).await?;
            if let FromHub::Host(run) = hear(&mut socket).await? {
                break run.map(|run| SavedRun::parse(&run.text).unwrap());
            }
        };
        self.visits += 1;
        let has_it = |run: &SavedRun| contains_actions(&self.playground.saved_run(), run);
        if let Some(run) = run.filter(|run| brings != OfferedRun::Run || !has_it(run)) {
            self.playground.open_at_once(run).unwrap();
        }
        self.playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        let mut tracker = UpdateTracker::new(Extent::Run);
        for _ in 0..self.rng.range(0..=6) {
            let request = hear(&mut socket).await.filter(|it| *it != FromHub::Hosted)?;
            if self.rng.range(0..=7) == 0 {
                if let Some(news) = tracker.news(&self.playground) {
                    say(&mut socket, FromPage::Shows(news)).await?;
                }
                assert!(self.playground.drop_history());
            }
            let (ticket, answer) = carry_out(&mut self.playground, request)?;
            say(&mut socket, FromPage::Shows(tracker.news(&self.playground)?)).await?;
            say(&mut socket, FromPage::answer(ticket, answer)).await?;
        }
        if self.rng.range(0..=2) == 0 {
            // A lesson opens. The hub must ignore its run.
            say(&mut socket, PageMessage::StepAside).await?;
            let lesson = UpdateTracker::new(Extent::Branch).news(&Playground::new(3, 9))?;
            say(&mut socket, FromPage::Shows(lesson)).await?;
        }
        Some(())
    }
}

/// One life of the hub: it is killed right after an answer, while the other clients wait for
/// theirs.
async fn life(folder: &Path, first_key: u64, clients: &Clients, tabs: &mut [Tab], rng: &mut Rng) {
    let (process, hub) = start(folder);
    let process = RefCell::new(Some(process));
    let answers_left = Cell::new(rng.range(1..=24));
    let is_alive = || process.borrow().is_some();
    let seed = rng.range(0..=u64::from(u32::MAX));
    let client = async |number| {
        let (mut rng, mut http) = (Rng::new(seed, number), Client::new(hub));
        while is_alive() {
            let key = first_key + rng.range(0..=KEYS_AT_A_TIME - 1);
            if clients.send(&mut http, key, rng.range(0..=1) == 0).await {
                answers_left.update(|left| left.saturating_sub(1));
            }
            if answers_left.get() == 0 {
                drop(process.take());
            }
        }
    };
    let ballast = async {
        let mut http = Client::new(hub);
        let request = format!("GET /set?key=ballast&value={}", "x".repeat(BALLAST_BYTES));
        while is_alive() && http.fetch_async(&request, b"").await.is_ok() {}
    };
    let visits = rng.range(0..=3);
    let tab = async |tab: &mut Tab| {
        for _ in (0..visits).take_while(|_| is_alive()) {
            tab.visit(hub).await;
        }
    };
    tokio::join!(ballast, join_all((0..CLIENTS).map(client)), join_all(tabs.iter_mut().map(tab)));
}

#[tokio::test]
async fn the_history_is_linearizable_although_the_hub_is_killed() {
    let kills = setting("KVORUM_KILLS", 8);
    let seed = setting("KVORUM_SEED", 1);
    let folder = tempfile::tempdir().unwrap();
    let clients = Clients::default();
    let tab = |number| Tab {
        playground: Playground::new(3, number),
        rng: Rng::new(seed, number),
        visits: 0,
    };
    let mut tabs = [tab(1), tab(2)];
    let mut rng = Rng::new(seed, 0);
    for kill in 0..kills {
        life(folder.path(), kill, &clients, &mut tabs, &mut rng).await;
    }
    let (_process, hub) = start(folder.path());
    for key in 0..kills + KEYS_AT_A_TIME {
        assert!(clients.send(&mut Client::new(hub), key, false).await, "k{key} can't be read");
    }
    let judge = clients.judge.borrow();
    assert_eq!(judge.undecided(), 0, "the judge gave up");
    assert!(clients.acknowledged_writes.get() > 0);
    let dropped = DataFolder::read(folder.path()).unwrap().unwrap().earlier_runs();
    assert!(dropped > 0, "no history was dropped");
    let figures = json!({
        "data_kills": kills,
        "data_dropped_runs": dropped,
        "data_judged_answers": judge.answers(),
        "data_acknowledged_writes": clients.acknowledged_writes.get(),
        "data_page_visits": tabs.iter().map(|tab| tab.visits).sum::<u64>(),
    });
    println!("{figures}");
}
