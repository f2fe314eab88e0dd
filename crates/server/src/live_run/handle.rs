//! What the rest of the hub has of the live run: a handle, which tells its thread what to do.

use std::sync::mpsc::Sender;

use kvorum_hub_protocol::{Asked, FromHub, FromPage, LIMITS};
use kvorum_script::CurlAnswer;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use crate::broadcast::Broadcast;
use crate::class::Class;

/// A connection of a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PageId(pub(super) u64);

/// A page's queue.
pub(crate) type ToPage = mpsc::Sender<FromHub>;

/// The id that a participant's page has drawn.
pub(crate) type ParticipantId = String;

/// What the thread of the live run is told.
pub(super) enum Message {
    /// A terminal asks something, or a participant.
    Ask {
        request: Asked,
        by: Option<ParticipantId>,
        answer: oneshot::Sender<CurlAnswer>,
    },
    Join {
        page: oneshot::Sender<PageId>,
    },
    Said {
        page: PageId,
        message: FromPage,
        to: ToPage,
    },
    Left {
        page: PageId,
    },
    /// Does something with the class, if there is one.
    Class(Box<dyn FnOnce(&mut Class) + Send>),
}

/// A handle to the thread of the live run; clones share it, and the thread ends with the last one.
#[derive(Clone)]
pub(crate) struct Handle {
    pub(super) messages: Sender<Message>,
    pub(super) broadcast: watch::Receiver<Broadcast>,
}

impl Handle {
    /// Asks whoever plays the live run, for a terminal or for a participant. The answer comes in time, whatever becomes of
    /// the request.
    pub(crate) async fn ask(&self, request: Asked, by: Option<ParticipantId>) -> CurlAnswer {
        let (answer, answered) = oneshot::channel();
        self.tell(Message::Ask { request, by, answer });
        let gone = |_| CurlAnswer::unavailable("the cluster is no longer running".to_string());
        match timeout(LIMITS.patience, answered).await {
            Ok(answer) => answer.unwrap_or_else(gone),
            Err(_) => {
                let seconds = LIMITS.patience.as_secs();
                CurlAnswer::unavailable(format!(
                    "no answer within {seconds} seconds: a write may or may not have happened"
                ))
            }
        }
    }

    /// A page has connected. `None` where the thread has ended.
    pub(crate) async fn join(&self) -> Option<PageId> {
        let (page, drawn) = oneshot::channel();
        self.tell(Message::Join { page });
        drawn.await.ok()
    }

    pub(crate) fn said(&self, page: PageId, message: FromPage, to: ToPage) {
        self.tell(Message::Said { page, message, to });
    }

    pub(crate) fn left(&self, page: PageId) {
        self.tell(Message::Left { page });
    }

    /// Does something with the class, and returns what comes of it; `None` where there is none.
    pub(crate) async fn with_class<T: Send + 'static>(
        &self,
        act: impl FnOnce(&mut Class) -> T + Send + 'static,
    ) -> Option<T> {
        let (done, result) = oneshot::channel();
        // Whoever has gone by now needs no result.
        self.tell(Message::Class(Box::new(move |class| drop(done.send(act(class))))));
        result.await.ok()
    }

    /// What a class is told, as it changes.
    pub(crate) fn broadcast(&self) -> watch::Receiver<Broadcast> {
        self.broadcast.clone()
    }

    fn tell(&self, message: Message) {
        // Where the thread has ended, what is in the message is dropped, and whoever waits for it sees that.
        let _ = self.messages.send(message);
    }
}
