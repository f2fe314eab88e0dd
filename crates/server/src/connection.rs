//! A connection of a page: a WebSocket, or polls where a network lets none through.

use std::borrow::Cow;
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::ws::{CloseFrame, Message, WebSocket, close_code};
use tokio::time::{Interval, interval, timeout};

use crate::polls::Polls;

/// How often a page is asked for a sign of life, and how long one may take. A browser answers for a hidden page, too.
const PING_EVERY: Duration = Duration::from_secs(5);
const SILENCE: Duration = Duration::from_secs(20);

pub(crate) struct Connection {
    line: Line,
    pings: Interval,
    /// How long nothing has come.
    silent: Duration,
}

pub(crate) enum Line {
    Socket(Box<WebSocket>),
    Polls(Polls),
}

impl Connection {
    pub(crate) fn new(line: Line) -> Self {
        Self { line, pings: interval(PING_EVERY), silent: Duration::ZERO }
    }

    /// The next message. `None` where the connection has ended or was silent for too long. Nothing is lost where the
    /// future is dropped.
    pub(crate) async fn receive(&mut self) -> Option<Bytes> {
        loop {
            let received = tokio::select! {
                received = self.line.receive() => received?,
                _ = self.pings.tick() => {
                    self.silent += PING_EVERY;
                    if self.silent > SILENCE {
                        return None;
                    }
                    self.line.ping().await?;
                    continue;
                }
            };
            self.silent = Duration::ZERO;
            if !received.is_empty() {
                return Some(received);
            }
        }
    }

    /// Sends a message. `None` where the page does not take it in time.
    pub(crate) async fn send<T: kvorum_hub_protocol::Message>(
        &mut self,
        message: &T,
    ) -> Option<()> {
        let bytes = kvorum_hub_protocol::write(message);
        match &mut self.line {
            Line::Socket(socket) => in_time(socket, Message::Binary(bytes.into())).await,
            Line::Polls(polls) => timeout(SILENCE, polls.send(bytes)).await.ok()?,
        }
    }

    /// Ends the connection with the reason, which the page tells its user.
    pub(crate) async fn refuse(self, why: &str) {
        match self.line {
            Line::Socket(mut socket) => {
                let reason: Cow<str> = why.to_string().into();
                let frame = CloseFrame { code: close_code::POLICY, reason: reason.as_ref().into() };
                // It ends in any case.
                let _ = in_time(&mut socket, Message::Close(Some(frame))).await;
            }
            Line::Polls(polls) => polls.refuse(why),
        }
    }
}

impl Line {
    /// What comes next: empty for a mere sign of life.
    async fn receive(&mut self) -> Option<Bytes> {
        match self {
            Self::Socket(socket) => match socket.recv().await? {
                Ok(Message::Binary(bytes)) => Some(bytes),
                Ok(Message::Ping(_) | Message::Pong(_)) => Some(Bytes::new()),
                // No page says anything else: read as a message, it is refused as damaged.
                Ok(Message::Text(_)) => Some(Bytes::from_static(&[0])),
                Ok(Message::Close(_)) | Err(_) => None,
            },
            Self::Polls(polls) => polls.receive().await,
        }
    }

    /// Asks for a sign of life. Whoever polls gives them unasked.
    async fn ping(&mut self) -> Option<()> {
        match self {
            Self::Socket(socket) => in_time(socket, Message::Ping(Bytes::new())).await,
            Self::Polls(_) => Some(()),
        }
    }
}

async fn in_time(socket: &mut WebSocket, message: Message) -> Option<()> {
    timeout(SILENCE, socket.send(message)).await.ok()?.ok()
}
