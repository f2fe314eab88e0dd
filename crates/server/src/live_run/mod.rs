//! The thread that owns the *live run*, the simulation that all of the server's clients share.
//!
//! The server chooses one of two modes at startup:
//!
//! - In [`demo`] mode, the default, an open browser tab runs the cluster. An HTTP client waits for
//!   its response while the tab animates the request. If no tab is open, the server runs the
//!   cluster itself.
//! - In [`store`] mode, which is selected by `--data` or `--listen`, the server always runs the
//!   cluster, and tabs only follow along. This keeps a slow or paused tab from holding up clients.
#![expect(clippy::disallowed_methods, reason = "the live run is played in real time")]

mod classroom;
mod demo;
mod handle;
mod modules;
mod playing;
mod store;

use std::iter;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use classroom::Classroom;
use demo::DemoRun;
use handle::{JoinOnDrop, Message};
use kvorum_hub_protocol::{LiveRequest, PageMessage, StoreLocation};
use kvorum_script::CurlAnswer;
use kvorum_sim::program::STACK_BYTES;
use modules::FollowedLab;
use store::StoreRun;
use tokio::sync::{oneshot, watch};

use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::data::DataFolder;
use crate::dump::Dump;
use crate::lab::ServedLab;
use crate::token::Token;

pub use store::{ReplayError, replay};

pub(crate) use handle::{Handle, Outgoing, PageId, ParticipantId, ToPage};

/// How often the hub advances its cluster.
const TICK: Duration = Duration::from_millis(20);

/// The most messages that are handled between two syncs of the data folder.
const MAX_BATCH: usize = 256;

/// The cluster that the hub begins with.
const NODES: u32 = 5;
const SEED: u64 = 1;

type Requester = oneshot::Sender<CurlAnswer>;

/// A mode of the live run, as its thread sees it.
trait LiveRun {
    fn classroom(&mut self) -> Option<&mut Classroom>;

    fn ask(&mut self, request: LiveRequest, requester: Requester);

    fn ask_for_participant(&mut self, request: LiveRequest, requester: Requester) {
        self.ask(request, requester);
    }

    /// `None` if a dump has to be asked for like anything else.
    fn dump(&mut self) -> Option<Dump> {
        None
    }

    fn hear(&mut self, page: PageId, message: PageMessage, to: ToPage);

    /// A page has disconnected.
    fn forget_page(&mut self, page: PageId);

    /// Follows the messages that have arrived together.
    fn finish_batch(&mut self);

    fn tick(&mut self, real: Duration);

    fn shut_down(&mut self) {}
}

impl Handle {
    /// With a class, only a page that has the token may play the run.
    pub(crate) fn of_demo(class: Option<(Class, Token)>, lab: Option<ServedLab>) -> Result<Self> {
        Self::start(class, None, |classroom| DemoRun::new(classroom, lab.map(FollowedLab::new)))
    }

    /// Continues the run in the data folder, or begins a new cluster.
    pub(crate) fn of_store(
        class: Option<(Class, Token)>,
        data: Option<DataFolder>,
    ) -> Result<Self> {
        let location =
            data.as_ref().map_or(StoreLocation::Memory, |data| StoreLocation::Folder(data.name()));
        Self::start(class, Some(location), |classroom| StoreRun::new(classroom, data))
    }

    fn start<R: LiveRun>(
        class: Option<(Class, Token)>,
        location: Option<StoreLocation>,
        begin: impl FnOnce(Option<Classroom>) -> R + Send + 'static,
    ) -> Result<Self> {
        let (messages, receiver) = channel();
        let (sender, broadcast) = watch::channel(Broadcast::default());
        let classroom = class.map(|(class, token)| Classroom::new(class, token, sender));
        let thread = thread::Builder::new()
            .stack_size(STACK_BYTES)
            .name("live run".to_string())
            .spawn(move || play(&mut begin(classroom), &receiver))
            .context("Couldn't start the thread that runs the cluster.")?;
        let has_folder = matches!(location, Some(StoreLocation::Folder(_)));
        let _thread = has_folder.then(|| Arc::new(JoinOnDrop(Some(thread))));
        Ok(Self { messages, _thread, broadcast, location, last_page: Arc::default() })
    }
}

/// Plays until all handles are dropped.
fn play(run: &mut impl LiveRun, messages: &Receiver<Message>) {
    let mut last = Instant::now();
    loop {
        match messages.recv_timeout(TICK.saturating_sub(last.elapsed())) {
            Ok(first) => {
                for message in iter::once(first).chain(messages.try_iter()).take(MAX_BATCH) {
                    handle(run, message);
                }
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return run.shut_down(),
        }
        run.finish_batch();
        let elapsed = last.elapsed();
        if elapsed >= TICK {
            last += elapsed;
            run.tick(elapsed);
        }
    }
}

fn handle(run: &mut impl LiveRun, message: Message) {
    match (message, run.classroom()) {
        (Message::Ask { request, by: None, answer }, None) => run.ask(request, answer),
        (Message::Ask { request, by: None, answer }, Some(classroom)) => {
            let request = classroom.of_terminal(request);
            run.ask(request, answer);
        }
        (Message::Ask { request, by: Some(participant), answer }, Some(classroom)) => {
            match classroom.change().permit(&participant, request) {
                Ok(request) => run.ask_for_participant(request, answer),
                Err(refusal) => reply(answer, refusal),
            }
        }
        (Message::Class(act), Some(classroom)) => act(classroom.change()),
        (Message::Ask { .. } | Message::Class(_), None) => {}
        // The requester may have stopped waiting.
        (Message::Dump(answer), _) => drop(answer.send(run.dump())),
        (Message::FromPage { page, message, to }, _) => run.hear(page, message, to),
        (Message::Left { page }, _) => run.forget_page(page),
    }
}

fn reply(requester: Requester, answer: CurlAnswer) {
    // The requester may have stopped waiting.
    let _ = requester.send(answer);
}

fn refuse(requester: Requester, why: impl Into<String>) {
    reply(requester, CurlAnswer::unavailable(why.into()));
}

/// Whether the answer depends on the keys.
fn needs_store(request: &LiveRequest) -> bool {
    !matches!(request, LiveRequest::Store(request) if request.path == "cluster")
}
