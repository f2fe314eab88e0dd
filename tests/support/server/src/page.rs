//! Sends HTTP requests, and simulates a tab that runs the cluster, without a browser.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;
use std::pin::pin;
use std::time::Duration;

use futures_util::{SinkExt, StreamExt};
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    ClientRequest, Extent, FromHub, FromPage, LIMITS, LiveRequest, LiveRun, OfferedRun,
    PageMessage, UpdateTracker, outside_answer, read, write,
};
use kvorum_playground::{Chain, Input, Playground, SavedRun, Speed, Ticket};
use kvorum_script::CurlAnswer;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::Client;

/// Generous, so that only a hang exceeds it.
pub const DEADLINE: Duration = Duration::from_secs(60);

pub async fn get(hub: SocketAddr, path: &str) -> (u16, String) {
    ask(hub, &format!("GET {path}"), "").await
}

pub async fn ask(hub: SocketAddr, request: &str, body: &str) -> (u16, String) {
    let answer = Client::new(hub).fetch_async(request, body.as_bytes()).await.unwrap();
    (answer.status, answer.text())
}

/// A page that plays as a browser's does, without a browser.
pub struct Page {
    pub socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    pub playground: Playground,
    tracker: UpdateTracker,
}

impl Page {
    pub async fn open(hub: SocketAddr) -> Self {
        let (socket, _) = connect_async(format!("ws://{hub}/hub/page")).await.unwrap();
        let mut playground = Playground::new(3, 7);
        playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        Self { socket, playground, tracker: UpdateTracker::new(Extent::Run) }
    }

    /// The same page with its run, connected to another hub.
    pub async fn reconnect(self, hub: SocketAddr) -> Self {
        Self { playground: self.playground, ..Self::open(hub).await }
    }

    /// Sends a terminal's request, and plays until it is answered.
    pub async fn serve(&mut self, hub: SocketAddr, path: &str) -> (u16, String) {
        let mut asking = pin!(get(hub, path));
        loop {
            tokio::select! {
                answer = &mut asking => return answer,
                message = self.hear() => {
                    if let Some((ticket, answer)) = carry_out(&mut self.playground, message) {
                        self.tell().await;
                        self.say(FromPage::answer(ticket, answer)).await;
                    }
                }
            }
        }
    }

    pub async fn say(&mut self, message: impl kvorum_hub_protocol::Message) {
        self.socket.send(Message::Binary(write(&message).into())).await.unwrap();
    }

    /// Shows a new cluster in place of the store's.
    pub async fn step_aside(&mut self) {
        self.say(PageMessage::StepAside).await;
        self.playground.apply(Input::Restart { nodes: 2, seed: 2 }).unwrap();
        self.tell().await;
    }

    pub async fn hear(&mut self) -> FromHub {
        loop {
            let message = timeout(DEADLINE, self.socket.next()).await.expect("a message in time");
            if let Message::Binary(bytes) = message.unwrap().unwrap() {
                return read(&bytes, LIMITS.host_message_bytes).unwrap();
            }
        }
    }

    /// Offers to play, and opens the run that the hub sends, if any.
    pub async fn offer(&mut self, brings: OfferedRun) -> Option<LiveRun> {
        self.say(FromPage::Offer { brings, token: String::new() }).await;
        let run = loop {
            match self.hear().await {
                FromHub::Host(run) => break run,
                // The hub forwarded this request before it learned that the page had left.
                FromHub::Ask { ticket, .. } | FromHub::Request { ticket, .. } => {
                    self.say(FromPage::Declined { ticket }).await
                }
                FromHub::Hosted | FromHub::Class(_) => panic!("nobody else plays"),
            }
        };
        if let Some(run) = &run {
            self.playground.open_at_once(SavedRun::parse(&run.text).unwrap()).unwrap();
            self.playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        }
        run
    }

    /// Answers the next terminal.
    pub async fn answer(&mut self) {
        loop {
            let message = self.hear().await;
            if let Some((ticket, answer)) = carry_out(&mut self.playground, message) {
                return self.say(FromPage::answer(ticket, answer)).await;
            }
        }
    }

    pub async fn tell(&mut self) {
        if let Some(news) = self.tracker.news(&self.playground) {
            self.say(FromPage::Shows(news)).await;
        }
    }
}

/// Plays a request that the hub has passed on, and returns its ticket and its answer.
fn carry_out(playground: &mut Playground, message: FromHub) -> Option<(u64, CurlAnswer)> {
    let (ticket, request) = match message {
        FromHub::Ask { ticket, request } => (ticket, LiveRequest::from(request)),
        FromHub::Request { ticket, line } => (ticket, ClientRequest::parse(&line).unwrap().into()),
        // The host gets every change of its class.
        FromHub::Class(_) => return None,
        FromHub::Host(_) | FromHub::Hosted => panic!("somebody asks"),
    };
    let mut answer = request.ask(Ticket(ticket), playground);
    while answer.is_none() {
        playground.apply(Input::Advance(RealTime::from_millis(10))).unwrap();
        let answers = playground.take_outside_answers();
        answer = answers.first().map(|(_, answer)| outside_answer(answer.as_ref()));
    }
    Some((ticket, answer?))
}
