//! The thread that owns the *live run*, the simulation that all of the server's clients share.
//!
//! The server chooses one of two modes at startup:
//!
//! - In a [`temporary`] store, the default, an open browser tab runs the cluster. An HTTP client
//!   waits for its response while the tab animates the request. If no tab is open, the server runs
//!   the cluster itself.
//! - In [`store`] mode, which is selected by `--data` or `--listen`, the server always runs the
//!   cluster, and tabs only follow along. This keeps a slow or paused tab from holding up clients.
//!
//! In both modes, a [`monitor`] ends watches and expires keys in real time.
#![expect(clippy::disallowed_methods, reason = "the live run is played in real time")]

mod classroom;
mod handle;
mod monitor;
mod store;
mod temporary;

use std::iter;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use crate::simulation::modules::FollowedLab;
use anyhow::{Context, Result};
use classroom::Classroom;
use handle::{JoinOnDrop, Message};
use kvorum_api::{ApiResponse, LiveRequest};
use kvorum_raft::Index;
use kvorum_server_protocol::{FromPage, StoreLocation};
use kvorum_sim::program::ENGINE_STACK_BYTES;
use monitor::Monitor;
use store::StoreRun;
use temporary::TemporaryRun;
use tokio::sync::{oneshot, watch};

use crate::api::Reply;
use crate::class::Class;
use crate::class::broadcast::Broadcast;
use crate::data::DataFolder;
use crate::site::lab::ServedLab;
use crate::token::Token;

pub(crate) use handle::{Handle, Outgoing, PageId, ParticipantId, ToPage};
pub use store::load_into_folder;

pub(crate) const TOO_LARGE: &str = "The cluster is larger than 256 MB, which is the most that the \
    app can open. Remove any nodes that are down or lagging behind.";
const _: () = assert!(kvorum_playground::MAX_SAVED_RUN_BYTES == 256_000_000, "update TOO_LARGE");

/// How often the server advances its cluster.
const TICK_INTERVAL: Duration = Duration::from_millis(20);

/// The maximum number of messages to handle between two syncs of the data folder.
const MAX_BATCH_SIZE: usize = 256;

/// The channel on which a client is waiting for its response.
type Requester = oneshot::Sender<Reply>;

/// The interface that the live run's thread uses to drive either mode.
trait LiveRun {
    fn classroom(&mut self) -> Option<&mut Classroom>;

    fn monitor(&mut self) -> &mut Monitor;

    /// The index of the last entry that the store has applied, if the server can tell.
    fn applied_index(&mut self) -> Option<Index>;

    /// Starts a client's request. The response is sent to `requester` when it's ready.
    fn submit(&mut self, request: LiveRequest, requester: Requester);

    /// Starts a request from a participant in the class. By default, it's treated like any other.
    fn submit_for_participant(&mut self, request: LiveRequest, requester: Requester) {
        self.submit(request, requester);
    }

    /// Starts a request that removes some of the keys whose time is up, if there are any.
    fn submit_due_expiry(&mut self) {
        if let Some((request, requester)) = self.monitor().take_due_expiry() {
            self.submit(request, requester);
        }
    }

    /// Handles a message from a tab.
    fn on_page_message(&mut self, page: PageId, message: FromPage, to_page: ToPage);

    /// Cleans up after a tab has disconnected.
    fn on_disconnect(&mut self, page: PageId);

    /// Called after each batch of messages that arrived together, and before each tick.
    fn finish_batch(&mut self);

    /// Called periodically with the real time that has passed since the previous tick.
    fn tick(&mut self, elapsed: Duration);

    /// Called just before the thread exits.
    fn shut_down(&mut self) {}
}

impl Handle {
    /// Starts a temporary store. In a class, only a tab with the token can run the cluster.
    pub(crate) fn spawn_temporary(
        class: Option<(Class, Token)>,
        lab: Option<ServedLab>,
    ) -> Result<Self> {
        Self::spawn(class, None, |classroom| {
            TemporaryRun::new(classroom, lab.map(FollowedLab::new))
        })
    }

    /// Starts the live run in store mode, resuming the cluster in the data folder if there is one.
    pub(crate) fn spawn_store(
        class: Option<(Class, Token)>,
        data: Option<DataFolder>,
    ) -> Result<Self> {
        let location = match &data {
            Some(data) => StoreLocation::Folder(data.name()),
            None => StoreLocation::Memory,
        };
        Self::spawn(class, Some(location), |classroom| StoreRun::new(classroom, data))
    }

    /// Spawns the thread that owns the cluster. `create_run` is called on that thread.
    fn spawn<R: LiveRun>(
        class: Option<(Class, Token)>,
        location: Option<StoreLocation>,
        create_run: impl FnOnce(Option<Classroom>) -> R + Send + 'static,
    ) -> Result<Self> {
        let (broadcast_sender, broadcast) = watch::channel(Broadcast::default());
        let classroom = class.map(|(class, token)| Classroom::new(class, token, broadcast_sender));

        let (sender, receiver) = channel();
        let lifetime_restarts = Arc::<AtomicU64>::default();
        let restarts = Arc::clone(&lifetime_restarts);
        let thread = thread::Builder::new()
            .stack_size(ENGINE_STACK_BYTES)
            .name("live run".to_string())
            .spawn(move || run_event_loop(&mut create_run(classroom), &receiver, &restarts))
            .context("Couldn't start the thread that runs the cluster.")?;

        // We only need to wait for the thread on exit if it may still have data to write.
        let writes_to_disk = matches!(location, Some(StoreLocation::Folder(_)));
        let _thread = writes_to_disk.then(|| Arc::new(JoinOnDrop(Some(thread))));
        Ok(Self {
            sender,
            _thread,
            broadcast,
            location,
            page_counter: Arc::default(),
            lifetime_restarts,
        })
    }
}

/// Handles messages in batches and ticks at regular intervals, until every [`Handle`] is dropped.
fn run_event_loop(run: &mut impl LiveRun, messages: &Receiver<Message>, restarts: &AtomicU64) {
    let mut last_tick = Instant::now();
    loop {
        let timeout = if run.monitor().has_due_expiry() {
            Duration::ZERO
        } else {
            TICK_INTERVAL.saturating_sub(last_tick.elapsed())
        };
        match messages.recv_timeout(timeout) {
            Ok(first) => {
                // Include the messages that are already waiting, so that they share one disk sync.
                let batch = iter::once(first).chain(messages.try_iter()).take(MAX_BATCH_SIZE);
                for message in batch {
                    handle_message(run, message);
                }
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return run.shut_down(),
        }
        run.submit_due_expiry();
        run.finish_batch();

        let elapsed = last_tick.elapsed();
        if elapsed >= TICK_INTERVAL {
            last_tick += elapsed;
            run.monitor().tick(elapsed);
            run.tick(elapsed);
            restarts.store(run.monitor().lifetime_restarts(), Ordering::Relaxed);
        }
    }
}

/// Dispatches a message from one of the server's connection tasks.
fn handle_message(run: &mut impl LiveRun, message: Message) {
    match message {
        Message::Request { request, participant: None, requester } => {
            // During a class, an HTTP request must not appear to come from a participant.
            let request = match run.classroom() {
                Some(classroom) if request.client.is_none() => {
                    classroom.assign_spare_client(request)
                }
                _ => request,
            };
            run.submit(request, requester);
        }
        Message::Request { request, participant: Some(participant), requester } => {
            let Some(classroom) = run.classroom() else { return };
            match classroom.class_mut().authorize(&participant, request) {
                Ok(request) => run.submit_for_participant(request, requester),
                Err(rejection) => reply(requester, rejection),
            }
        }
        Message::WithClass(action) => {
            if let Some(classroom) = run.classroom() {
                action(classroom.class_mut());
            }
        }
        Message::ReserveClient(client, requester) => {
            let is_reserved =
                run.classroom().is_none_or(|classroom| classroom.reserve_client(client));
            // The requester may have stopped waiting.
            let _ = requester.send(is_reserved.then(|| Index::after(run.applied_index())));
        }
        Message::FromPage { page, message, to_page } => run.on_page_message(page, message, to_page),
        Message::Disconnected(page) => run.on_disconnect(page),
    }
}

fn reply(requester: Requester, response: impl Into<Reply>) {
    // The requester may have stopped waiting.
    let _ = requester.send(response.into());
}

/// Rejects a request with status 503.
fn reply_unavailable(requester: Requester, reason: impl Into<String>) {
    reply(requester, ApiResponse::unavailable(reason.into()));
}
