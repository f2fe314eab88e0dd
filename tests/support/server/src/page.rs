//! Simulates a browser tab that hosts the cluster and handles requests forwarded by the server.

use std::net::SocketAddr;
use std::pin::pin;

use futures_util::{SinkExt, StreamExt};
use kvorum_determinism::time::RealTime;
use kvorum_playground::gateway::{Call, Gateway};
use kvorum_playground::{Input, Playground, SavedRun, Speed};
use kvorum_server_protocol::{
    Extent, FromPage, FromServer, LIMITS, LiveRun, OfferedRun, UpdateTracker, read, write,
};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::{RESPONSE_TIMEOUT, http_get};

/// A simulated tab that can host the cluster. It runs only while a test awaits one of its methods.
pub struct HostTab {
    pub socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    pub playground: Playground,
    tracker: UpdateTracker,
}

impl HostTab {
    /// Connects a tab that has its own three-node cluster, but hasn't offered to host yet.
    pub async fn connect(server: SocketAddr) -> Self {
        let (socket, _) = connect_async(format!("ws://{server}/hub/page")).await.unwrap();
        let mut playground = Playground::new(3, 7);
        playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        Self { socket, playground, tracker: UpdateTracker::new(Extent::Run) }
    }

    /// Opens a new connection to the server at this address, keeping the tab's run.
    pub async fn reconnect(self, server: SocketAddr) -> Self {
        Self { playground: self.playground, ..Self::connect(server).await }
    }

    /// Sends a GET request to the server, and acts as the host until the response arrives.
    pub async fn get_while_hosting(&mut self, server: SocketAddr, path: &str) -> (u16, String) {
        let mut pending_response = pin!(http_get(server, path));
        loop {
            tokio::select! {
                response = &mut pending_response => return response,
                message = self.receive() => {
                    if let Some(answer) = run_request(&mut self.playground, message) {
                        self.send_update().await;
                        self.send(answer).await;
                    }
                }
            }
        }
    }

    pub async fn send(&mut self, message: FromPage) {
        self.socket.send(Message::Binary(write(&message).into())).await.unwrap();
    }

    pub async fn switch_to_new_cluster(&mut self) {
        self.send(FromPage::StepAside).await;
        self.playground.apply(Input::Restart { nodes: 2, seed: 2 }).unwrap();
        self.send_update().await;
    }

    pub async fn receive(&mut self) -> FromServer {
        loop {
            let message =
                timeout(RESPONSE_TIMEOUT, self.socket.next()).await.expect("a message in time");
            if let Message::Binary(bytes) = message.unwrap().unwrap() {
                return read(&bytes, LIMITS.host_message_bytes).unwrap();
            }
        }
    }

    /// Offers to host and waits to be accepted. If the server hands over a run, this opens it and
    /// returns it.
    pub async fn offer_to_host(&mut self, brings: OfferedRun) -> Option<LiveRun> {
        self.send(FromPage::Offer { brings, token: String::new(), take_over: false }).await;

        let run = loop {
            match self.receive().await {
                FromServer::Host(run) => break run,
                // The server forwarded this request before it learned that the tab had left.
                FromServer::Request { ticket, .. } => {
                    self.send(FromPage::Declined { ticket }).await
                }
                other => panic!("expected to become the host, but got {other:?}"),
            }
        };

        if let Some(run) = &run {
            self.playground
                .apply_and_finish(Input::open(SavedRun::parse(&run.text).unwrap()))
                .unwrap();
            self.playground.apply(Input::Speed(Speed::new(1_000))).unwrap();
        }
        run
    }

    /// Waits for the server to forward a request, runs it, and sends the response.
    pub async fn respond_to_next_request(&mut self) {
        loop {
            let message = self.receive().await;
            if let Some(answer) = run_request(&mut self.playground, message) {
                return self.send(answer).await;
            }
        }
    }

    /// Sends the server any changes to the run since the last update.
    pub async fn send_update(&mut self) {
        if let Some(update) = self.tracker.news(&self.playground) {
            self.send(FromPage::Shows(update)).await;
        }
    }
}

/// Submits a forwarded request to the cluster, and advances time until it completes. Returns the
/// message that responds to it, or `None` if the message was an update about the class.
fn run_request(playground: &mut Playground, message: FromServer) -> Option<FromPage> {
    let (ticket, request) = match message {
        FromServer::Request { ticket, request } => (ticket, request),
        // These can arrive at any time, because the host is told about every change to its class.
        FromServer::Class(_) => return None,
        other => panic!("expected a request, but got {other:?}"),
    };

    let mut gateway = Gateway::default();
    let mut finished = gateway.start(Call { request, caller: () }, playground);
    while finished.is_none() {
        playground.apply(Input::Advance(RealTime::from_millis(10))).unwrap();
        finished = gateway.take_responses(playground).pop();
    }
    finished.map(|(_, response)| FromPage::Answer { ticket, response })
}
