//! Connections over plain HTTP, for pages whose network blocks WebSockets.
//!
//! The page picks a random id of at most 64 bytes, and repeatedly sends `POST /hub/page/poll?id=ID`
//! or `POST /hub/class/poll?id=ID`. The request body holds the page's messages, the response those
//! of the hub; both may be empty. Each message is prefixed with its length as four little-endian
//! bytes. Status 410 means that the connection has ended, and gives the reason.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::time::timeout;

/// How long a poll waits for a message from the hub.
const POLL_TIMEOUT: Duration = Duration::from_millis(250);

/// How many messages may be queued in each direction.
const MAX_QUEUED_MESSAGES: usize = 64;

/// The hub's end of a polling connection.
pub(crate) struct PollingConnection {
    from_page: Receiver<Bytes>,
    to_page: Sender<Vec<u8>>,
    refusal: Arc<Mutex<String>>,
}

impl PollingConnection {
    pub(crate) async fn receive(&mut self) -> Option<Bytes> {
        self.from_page.recv().await
    }

    pub(crate) async fn send(&mut self, message: Vec<u8>) -> Option<()> {
        self.to_page.send(message).await.ok()
    }

    pub(crate) fn refuse(self, why: &str) {
        *lock(&self.refusal) = why.to_string();
    }
}

/// The page's end of a polling connection, used by the handler of its polls.
#[derive(Clone)]
struct PageEnd {
    to_hub: Sender<Bytes>,
    from_hub: Arc<tokio::sync::Mutex<Receiver<Vec<u8>>>>,
    refusal: Arc<Mutex<String>>,
}

/// All polling connections, by the pages' ids.
#[derive(Clone, Default)]
pub(crate) struct PollingPages(Arc<Mutex<BTreeMap<String, PageEnd>>>);

impl PollingPages {
    /// Answers a poll. The first poll with an id opens a connection and passes it to `begin`.
    pub(crate) async fn answer(
        &self,
        id: String,
        body: Bytes,
        begin: impl FnOnce(PollingConnection),
    ) -> Response {
        let end = self.end(id.clone(), begin);
        let Some(messages) = kvorum_hub_protocol::split(&body) else {
            return (StatusCode::BAD_REQUEST, "the messages are damaged").into_response();
        };
        // The extra empty message is a keepalive.
        for message in messages.into_iter().chain([&[][..]]) {
            if end.to_hub.send(Bytes::copy_from_slice(message)).await.is_err() {
                break;
            }
        }
        let mut from_hub = end.from_hub.lock().await;
        let mut answer = Vec::new();
        let mut next = timeout(POLL_TIMEOUT, from_hub.recv()).await;
        while let Ok(Some(message)) = next {
            kvorum_hub_protocol::add(&mut answer, &message);
            next = Ok(from_hub.try_recv().ok());
        }
        if answer.is_empty() && end.to_hub.is_closed() {
            lock(&self.0).remove(&id);
            return (StatusCode::GONE, lock(&end.refusal).clone()).into_response();
        }
        answer.into_response()
    }

    fn end(&self, id: String, begin: impl FnOnce(PollingConnection)) -> PageEnd {
        let mut ends = lock(&self.0);
        ends.retain(|known, end| *known == id || !end.to_hub.is_closed());
        let new = || {
            let ((to_hub, from_page), (to_page, from_hub)) =
                (channel(MAX_QUEUED_MESSAGES), channel(MAX_QUEUED_MESSAGES));
            let refusal = Arc::<Mutex<String>>::default();
            begin(PollingConnection { from_page, to_page, refusal: Arc::clone(&refusal) });
            PageEnd { to_hub, from_hub: Arc::new(from_hub.into()), refusal }
        };
        ends.entry(id).or_insert_with(new).clone()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
