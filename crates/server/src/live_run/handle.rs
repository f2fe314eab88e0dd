//! The handle through which the server's tasks send messages to the live run's thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::thread::JoinHandle;

use kvorum_hub_protocol::{
    FromHub, LIMITS, LiveRequest, PageMessage, StoreLocation, StoreRequest, ToFollower, WholeRun,
};
use kvorum_script::CurlAnswer;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::dump::Dump;
use crate::store_api::Store;

/// A connection of a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PageId(pub(super) u64);

/// A page's queue.
pub(crate) type ToPage = mpsc::Sender<Outgoing>;

/// A message in a page's queue.
pub(crate) enum Outgoing {
    Run(FromHub),
    Follower(ToFollower),
    WholeRun(Box<WholeRun>),
}

impl From<FromHub> for Outgoing {
    fn from(message: FromHub) -> Self {
        Self::Run(message)
    }
}

impl From<ToFollower> for Outgoing {
    fn from(message: ToFollower) -> Self {
        Self::Follower(message)
    }
}

/// Sends a message to a page, unless it has disconnected or stopped reading.
pub(super) fn tell(to: &ToPage, message: impl Into<Outgoing>) {
    let _ = to.try_send(message.into());
}

/// The random id that a participant's page chose.
pub(crate) type ParticipantId = String;

/// A message to the live run's thread.
pub(super) enum Message {
    /// A request from a terminal or a participant.
    Ask {
        request: LiveRequest,
        by: Option<ParticipantId>,
        answer: oneshot::Sender<CurlAnswer>,
    },
    Dump(oneshot::Sender<Option<Dump>>),
    FromPage {
        page: PageId,
        message: PageMessage,
        to: ToPage,
    },
    Left {
        page: PageId,
    },
    /// Runs a closure on the class, if there is one.
    Class(Box<dyn FnOnce(&mut Class) + Send>),
}

/// A handle to the thread of the live run; clones share it, and the thread ends with the last one.
#[derive(Clone)]
pub(crate) struct Handle {
    pub(super) messages: Sender<Message>,
    /// Lets a store finish writing before the process exits. The thread ends only when `messages`
    /// is dropped, so this field must come after it.
    pub(super) _thread: Option<Arc<JoinOnDrop>>,
    /// Clone it to follow the class.
    pub(crate) broadcast: watch::Receiver<Broadcast>,
    /// `None` if the live run isn't a store.
    pub(crate) location: Option<StoreLocation>,
    pub(super) last_page: Arc<AtomicU64>,
}

pub(super) struct JoinOnDrop(pub(super) Option<JoinHandle<()>>);

impl Drop for JoinOnDrop {
    fn drop(&mut self) {
        // A panic has already been printed.
        let _ = self.0.take().map(JoinHandle::join);
    }
}

impl Store for Handle {
    async fn answer(&self, request: StoreRequest) -> CurlAnswer {
        self.ask(request.into(), None).await
    }

    async fn dump(&self) -> Option<Dump> {
        let (answer, answered) = oneshot::channel();
        self.send(Message::Dump(answer));
        timeout(LIMITS.patience, answered).await.ok()?.ok()?
    }
}

impl Handle {
    /// Sends a terminal's or participant's request to the player of the live run. Always answers,
    /// if need be with a timeout.
    pub(crate) async fn ask(&self, request: LiveRequest, by: Option<ParticipantId>) -> CurlAnswer {
        let (answer, answered) = oneshot::channel();
        self.send(Message::Ask { request, by, answer });
        let gone = |_| CurlAnswer::unavailable("the cluster is no longer running".to_string());
        match timeout(LIMITS.patience, answered).await {
            Ok(answer) => answer.unwrap_or_else(gone),
            Err(_) => {
                let seconds = LIMITS.patience.as_secs();
                CurlAnswer::unavailable(format!(
                    "no response within {seconds} seconds, so a write may or may not have \
                     happened"
                ))
            }
        }
    }

    pub(crate) fn new_page(&self) -> PageId {
        PageId(self.last_page.fetch_add(1, Ordering::Relaxed))
    }

    pub(crate) fn pass_on(&self, page: PageId, message: PageMessage, to: ToPage) {
        self.send(Message::FromPage { page, message, to });
    }

    pub(crate) fn left(&self, page: PageId) {
        self.send(Message::Left { page });
    }

    /// Runs `act` on the class and returns its result; `None` if there is no class.
    pub(crate) async fn with_class<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut Class) -> T + Send + 'static,
    ) -> Option<T> {
        let (done, result) = oneshot::channel();
        // The caller may have stopped waiting.
        self.send(Message::Class(Box::new(move |class| {
            let _ = done.send(act(class));
        })));
        result.await.ok()
    }

    fn send(&self, message: Message) {
        // If the thread has ended, the message's reply channel is dropped, which wakes the caller.
        let _ = self.messages.send(message);
    }
}
