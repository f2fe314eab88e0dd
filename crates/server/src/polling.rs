//! Emulates a WebSocket over plain HTTP, for tabs on networks that block WebSockets.
//!
//! The tab picks a random ID of at most 64 bytes, and repeatedly sends `POST /hub/page/poll?id=ID`
//! or `POST /hub/class/poll?id=ID`. The request body carries the tab's messages, and the response
//! body carries the server's. Either can be empty. Each message is prefixed with its length as four
//! little-endian bytes. Once the connection is closed, the server responds with status 410 and the
//! reason.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::time::timeout;

use crate::connection::Disconnected;

/// How long a poll waits for a message from the server.
const POLL_TIMEOUT: Duration = Duration::from_millis(250);

/// How many messages can be queued in each direction.
const MAX_QUEUED_MESSAGES: usize = 64;

/// The server's end of a polling connection.
pub(crate) struct PollingConnection {
    from_page: Receiver<Bytes>,
    to_page: Sender<Vec<u8>>,
    close_reason: Arc<Mutex<String>>,
}

impl PollingConnection {
    pub(crate) async fn receive(&mut self) -> Option<Bytes> {
        self.from_page.recv().await
    }

    /// Queues a message for the tab's next poll.
    pub(crate) async fn send(&mut self, message: Vec<u8>) -> Result<(), Disconnected> {
        self.to_page.send(message).await.map_err(|_| Disconnected)
    }

    /// Closes the connection by dropping it, and leaves the reason for the tab's next poll.
    pub(crate) fn close(self, reason: &str) {
        *lock(&self.close_reason) = reason.to_string();
    }
}

/// The tab's end of a polling connection. The HTTP handler uses it on the tab's behalf.
#[derive(Clone)]
struct PageEnd {
    to_server: Sender<Bytes>,
    from_server: Arc<tokio::sync::Mutex<Receiver<Vec<u8>>>>,
    close_reason: Arc<Mutex<String>>,
}

impl PageEnd {
    /// Opens a connection and passes the server's end to `on_connect`.
    fn connect(on_connect: impl FnOnce(PollingConnection)) -> Self {
        let (to_server, from_page) = channel(MAX_QUEUED_MESSAGES);
        let (to_page, from_server) = channel(MAX_QUEUED_MESSAGES);
        let close_reason = Arc::<Mutex<String>>::default();

        on_connect(PollingConnection {
            from_page,
            to_page,
            close_reason: Arc::clone(&close_reason),
        });
        Self { to_server, from_server: Arc::new(from_server.into()), close_reason }
    }

    fn is_closed(&self) -> bool {
        self.to_server.is_closed()
    }

    /// Delivers the tab's messages to the server, followed by an empty message as a keepalive.
    async fn send_batch(&self, messages: Vec<&[u8]>) {
        let keepalive: &[u8] = &[];
        for message in messages.into_iter().chain([keepalive]) {
            if self.to_server.send(Bytes::copy_from_slice(message)).await.is_err() {
                break;
            }
        }
    }

    /// Waits briefly for a message from the server, and then encodes all the queued messages as a
    /// response body. The body is empty if nothing arrived in time.
    async fn receive_batch(&self) -> Vec<u8> {
        let mut from_server = self.from_server.lock().await;
        let mut batch = Vec::new();

        if let Ok(Some(first)) = timeout(POLL_TIMEOUT, from_server.recv()).await {
            kvorum_hub_protocol::add(&mut batch, &first);
            while let Ok(message) = from_server.try_recv() {
                kvorum_hub_protocol::add(&mut batch, &message);
            }
        }
        batch
    }
}

/// All polling connections, keyed by the IDs that the tabs chose.
#[derive(Clone, Default)]
pub(crate) struct PollingPages {
    connections: Arc<Mutex<BTreeMap<String, PageEnd>>>,
}

impl PollingPages {
    /// Handles one poll by delivering the tab's messages and responding with the server's. The
    /// first poll with a given ID opens a connection and passes it to `on_connect`.
    pub(crate) async fn exchange_messages(
        &self,
        id: String,
        body: Bytes,
        on_connect: impl FnOnce(PollingConnection),
    ) -> Response {
        let connection = self.get_or_connect(id.clone(), on_connect);
        let Some(messages) = kvorum_hub_protocol::split(&body) else {
            return (StatusCode::BAD_REQUEST, "the messages are damaged").into_response();
        };

        connection.send_batch(messages).await;
        let replies = connection.receive_batch().await;

        // Report a closed connection only after the tab has received the remaining messages.
        if replies.is_empty() && connection.is_closed() {
            lock(&self.connections).remove(&id);
            let reason = lock(&connection.close_reason).clone();
            return (StatusCode::GONE, reason).into_response();
        }
        replies.into_response()
    }

    /// Returns the connection with this ID, opening it if necessary.
    fn get_or_connect(&self, id: String, on_connect: impl FnOnce(PollingConnection)) -> PageEnd {
        let mut connections = lock(&self.connections);
        // Clean up closed connections, but keep this one so that its tab learns why it was closed.
        connections.retain(|other_id, connection| *other_id == id || !connection.is_closed());
        connections.entry(id).or_insert_with(|| PageEnd::connect(on_connect)).clone()
    }
}

/// Locks a mutex, even if it's poisoned.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
