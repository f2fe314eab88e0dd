//! The participants and the host of a class, without a browser.
#![expect(clippy::unwrap_used, reason = "a helper of tests may panic as a test may")]

use std::net::SocketAddr;

use futures_util::{SinkExt, StreamExt};
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    ClassView, Command, FromFollower, FromHub, FromPage, FromParticipant, HostView, LIMITS,
    OfferedRun, PageMessage, StoreRequest, ToParticipant, inputs_for_mirror, read, write,
};
use kvorum_playground::{Input, Playground};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use crate::page::{DEADLINE, Page};

pub fn join(id: &str, name: &str) -> FromParticipant {
    FromParticipant::Join { id: id.to_string(), name: name.to_string(), client: None }
}

/// A participant without a browser.
pub struct Participant {
    pub socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    pub mirror: Playground,
    pub class: ClassView,
}

impl Participant {
    pub async fn connect(hub: SocketAddr) -> Self {
        let (socket, _) = connect_async(format!("ws://{hub}/hub/class")).await.unwrap();
        Self { socket, mirror: Playground::new(1, 1), class: ClassView::default() }
    }

    pub async fn join(hub: SocketAddr, name: &str) -> Self {
        let mut participant = Self::connect(hub).await;
        participant.say(join(name, name)).await;
        participant
    }

    pub async fn say(&mut self, message: FromParticipant) {
        self.socket.send(Message::Binary(write(&message).into())).await.unwrap();
    }

    /// Sets a key as a page of version 2 does.
    pub async fn set(&mut self, key: &str, value: &str) {
        let pairs = [("key", key), ("value", value)];
        let parameters = pairs.map(|(name, value)| (name.to_string(), value.to_string())).to_vec();
        let request = StoreRequest { path: "set".to_string(), parameters, client: Some(99) };
        self.say(FromParticipant::Ask(request)).await;
    }

    pub async fn request(&mut self, line: &str) -> (u16, String) {
        self.say(FromParticipant::Request(line.to_string())).await;
        self.answer().await
    }

    /// The next message; `Err` has the reason why the connection has ended.
    pub async fn next(&mut self) -> Result<ToParticipant, String> {
        loop {
            let heard = timeout(DEADLINE, self.socket.next()).await.expect("a message in time");
            match heard {
                Some(Ok(Message::Binary(bytes))) => {
                    let message = read(&bytes, LIMITS.host_message_bytes).unwrap();
                    self.follow(&message);
                    return Ok(message);
                }
                Some(Ok(Message::Close(frame))) => {
                    return Err(frame.map(|frame| frame.reason.to_string()).unwrap_or_default());
                }
                Some(Ok(_)) => {}
                Some(Err(_)) | None => return Err(String::new()),
            }
        }
    }

    fn follow(&mut self, message: &ToParticipant) {
        match message {
            ToParticipant::Shows(news) => {
                for input in inputs_for_mirror(news, &mut self.mirror).unwrap() {
                    self.mirror.apply(input).unwrap();
                }
                for _ in 0..100 {
                    self.mirror.apply(Input::Advance(RealTime::from_millis(100))).unwrap();
                }
                assert!(!self.mirror.has_diverged());
            }
            ToParticipant::Class(class) => self.class = class.clone(),
            _ => {}
        }
    }

    /// Receives messages until the condition holds.
    pub async fn until(&mut self, holds: impl Fn(&Self) -> bool) {
        while !holds(self) {
            self.next().await.unwrap();
        }
    }

    pub async fn answer(&mut self) -> (u16, String) {
        loop {
            if let ToParticipant::Answer { status, body } = self.next().await.unwrap() {
                return (status, body);
            }
        }
    }
}

impl Page {
    /// Connects as the class's host.
    pub async fn host(hub: SocketAddr, token: &str) -> Self {
        let mut page = Self::open(hub).await;
        page.say(FromPage::Offer { brings: OfferedRun::Run, token: token.to_string() }).await;
        assert_eq!(page.hear().await, FromHub::Host(None));
        page.tell().await;
        page
    }

    /// Connects as the host of a store's class.
    pub async fn presenter(hub: SocketAddr, token: &str) -> Self {
        let mut page = Self::open(hub).await;
        page.say(PageMessage::from(FromFollower::Join { token: token.to_string() })).await;
        assert_eq!(page.hear().await, FromHub::Host(None));
        page
    }

    /// Waits for a view of the class that meets the condition.
    pub async fn class(&mut self, holds: impl Fn(&HostView) -> bool) -> HostView {
        loop {
            if let FromHub::Class(view) = self.hear().await
                && holds(&view)
            {
                return view;
            }
        }
    }

    pub async fn command(&mut self, command: Command) {
        self.say(FromPage::Class(command)).await;
    }
}
