//! The handle through which the server's tasks send messages to the live run's thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::thread::JoinHandle;
use std::time::Duration;

use kvorum_api::{ApiResponse, LiveRequest, Route};
use kvorum_raft::Index;
use kvorum_raft::store::ClientId;
use kvorum_server_protocol::{FromPage, FromServer, LIMITS, StoreLocation, WholeRun};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use crate::api::{Reply, Store};
use crate::class::Class;
use crate::class::broadcast::Broadcast;

/// Identifies a tab's connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PageId(pub(super) u64);

/// Queues messages to be sent to a tab.
pub(crate) type ToPage = mpsc::Sender<Outgoing>;

/// A message that's waiting to be sent to a tab.
pub(crate) enum Outgoing {
    Message(Box<FromServer>),
    /// An entire run. It's encoded later, so that a large one doesn't hold up the cluster's thread.
    WholeRun(Box<WholeRun>),
}

impl<T: Into<FromServer>> From<T> for Outgoing {
    fn from(message: T) -> Self {
        Self::Message(Box::new(message.into()))
    }
}

/// Queues a message for a tab. The message is dropped if the tab has disconnected or its queue is
/// full.
pub(super) fn send_to_page(to_page: &ToPage, message: impl Into<Outgoing>) {
    let _ = to_page.try_send(message.into());
}

/// The random ID that a participant's tab chose.
pub(crate) type ParticipantId = String;

/// A message to the live run's thread.
pub(super) enum Message {
    /// A request to the cluster.
    Request {
        request: LiveRequest,
        /// `None` if the request came from an HTTP client.
        participant: Option<ParticipantId>,
        requester: oneshot::Sender<Reply>,
    },
    /// See [`Store::reserve_client`].
    ReserveClient(ClientId, oneshot::Sender<Option<Index>>),
    FromPage {
        page: PageId,
        message: FromPage,
        to_page: ToPage,
    },
    Disconnected(PageId),
    /// A closure to run on the class, if there is one.
    WithClass(Box<dyn FnOnce(&mut Class) + Send>),
}

/// A handle to the live run's thread. The thread exits when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Handle {
    pub(super) sender: Sender<Message>,
    /// Lets a store finish writing before the process exits. This field must come after `sender`,
    /// because the thread doesn't exit until `sender` is dropped.
    pub(super) _thread: Option<Arc<JoinOnDrop>>,
    /// Clone this receiver to get the updates for the class.
    pub(crate) broadcast: watch::Receiver<Broadcast>,
    /// Where the store keeps its data, or `None` for a temporary store.
    pub(crate) location: Option<StoreLocation>,
    pub(super) page_counter: Arc<AtomicU64>,
    /// See [`Store::lifetime_restarts`].
    pub(super) lifetime_restarts: Arc<AtomicU64>,
}

/// Waits for a thread to exit when dropped.
pub(super) struct JoinOnDrop(pub(super) Option<JoinHandle<()>>);

impl Drop for JoinOnDrop {
    fn drop(&mut self) {
        if let Some(thread) = self.0.take() {
            // If the thread panicked, the message has already been printed.
            let _ = thread.join();
        }
    }
}

impl Store for Handle {
    async fn respond(&self, route: Route, client: Option<ClientId>) -> Reply {
        self.submit(LiveRequest { client, ..LiveRequest::http(route) }, None).await
    }

    async fn reserve_client(&self, client: ClientId) -> Option<Index> {
        let (sender, receiver) = oneshot::channel();
        self.send(Message::ReserveClient(client, sender));
        timeout(LIMITS.request_timeout, receiver).await.ok()?.ok()?
    }

    fn lifetime_restarts(&self) -> u64 {
        self.lifetime_restarts.load(Ordering::Relaxed)
    }
}

impl Handle {
    /// Sends a request to the cluster and waits for the response. If none arrives in time, returns
    /// an error response. `participant` is `None` for a request from an HTTP client.
    pub(crate) async fn submit(
        &self,
        request: LiveRequest,
        participant: Option<ParticipantId>,
    ) -> Reply {
        let mut time_limit = LIMITS.request_timeout;
        if let Route::Watch(watch) = &request.route {
            time_limit += Duration::from_micros(watch.wait.as_micros());
        }

        let (requester, response) = oneshot::channel();
        self.send(Message::Request { request, participant, requester });

        match timeout(time_limit, response).await {
            Ok(Ok(response)) => response,
            Ok(Err(_closed)) => {
                ApiResponse::unavailable("the cluster is no longer running".to_string()).into()
            }
            Err(_timed_out) => {
                let seconds = time_limit.as_secs();
                ApiResponse::unavailable(format!(
                    "no response within {seconds} seconds, so a write may or may not have \
                     happened"
                ))
                .into()
            }
        }
    }

    pub(crate) fn next_page_id(&self) -> PageId {
        PageId(self.page_counter.fetch_add(1, Ordering::Relaxed))
    }

    /// Forwards a tab's message to the live run, which can reply through `to_page`.
    pub(crate) fn forward(&self, page: PageId, message: FromPage, to_page: ToPage) {
        self.send(Message::FromPage { page, message, to_page });
    }

    pub(crate) fn report_disconnect(&self, page: PageId) {
        self.send(Message::Disconnected(page));
    }

    /// Runs `action` on the thread that owns the class, and returns its result. Returns `None` if
    /// the server isn't hosting a class.
    pub(crate) async fn with_class<T: Send + 'static>(
        &self,
        action: impl FnOnce(&mut Class) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, receiver) = oneshot::channel();
        self.send(Message::WithClass(Box::new(move |class| {
            // The caller may have stopped waiting.
            let _ = sender.send(action(class));
        })));
        receiver.await.ok()
    }

    fn send(&self, message: Message) {
        // If the thread has exited, the message's reply channel is dropped, which wakes the caller.
        let _ = self.sender.send(message);
    }
}
