//! The live run, on its own thread. Either the hub plays it in real time, or a page does.
//!
//! The current player answers terminals and participants ([`requests`]), and all followers see what it shows. [`handover`]
//! moves the run between the hub and its pages. With a data folder, no answer leaves before the run is on disk.
#![expect(clippy::disallowed_methods, reason = "the live run is played in real time")]

mod early_writes;
mod handle;
mod handover;
mod modules;
mod requests;
mod restore;

use std::collections::BTreeSet;
use std::iter;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use early_writes::EarlyWrites;
use handle::Message;
use handover::Successor;
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    Extent, FromHub, FromPage, LIMITS, Position, RunUpdate, StorageEntry, UpdateTracker,
};
use kvorum_playground::{Archive, Input, Playground, Speed};
use kvorum_sim::program::STACK_BYTES;
use modules::FollowedLab;
use requests::Requests;
use tokio::sync::watch;

use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::data::{DataError, DataFolder};
use crate::lab::ServedLab;
use crate::token::Token;

pub(crate) use handle::{Handle, PageId, ParticipantId, ToPage};

/// How often the hub advances its cluster.
const TICK: Duration = Duration::from_millis(20);

/// How often the class gets an update.
const BROADCAST_INTERVAL: Duration = Duration::from_millis(100);

/// How long the hub keeps playing after the last request, or after the host left. Then it pauses: a run that nobody
/// watches would only take longer for the next page to open.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// The most messages that are handled between two syncs of the data folder.
const MAX_BATCH: usize = 256;

/// As fast as real time.
const REAL_SPEED: Speed = Speed::new(1_000);

/// The cluster that the hub begins with.
const NODES: u32 = 5;
const SEED: u64 = 1;

impl Handle {
    /// Starts the live run's thread, with the run in the data folder or a new cluster. With a class, only a page that has the
    /// token may play the run.
    pub(crate) fn start(
        class: Option<(Class, Token)>,
        lab: Option<ServedLab>,
        data: Option<DataFolder>,
    ) -> Result<Self> {
        let (messages, receiver) = channel();
        let (sender, broadcast) = watch::channel(Broadcast::default());
        let lab = lab.map(FollowedLab::new);
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .name("live run".to_string())
            .spawn(move || LiveRun::new(class, lab, data, sender).play(&receiver))
            .context("The cluster's thread can't be started.")?;
        Ok(Self { messages, broadcast })
    }
}

/// The player of the run: the hub or a page.
enum Player {
    Hub(Box<Playground>),
    /// `run` is the run that the page last reported.
    Page {
        page: PageId,
        to: ToPage,
        run: Archive,
    },
}

struct LiveRun {
    player: Player,
    /// The pages that were told that another one is the host.
    refused: BTreeSet<PageId>,
    successor: Option<Successor>,
    /// The run as the last host left it, if it stood still there. The hub's own copy does not play meanwhile.
    paused: Option<Archive>,
    lab: Option<FollowedLab>,
    /// The run that the last host left, if the hub can't play it. It waits for the next page.
    parked: Option<Archive>,
    class: Option<(Class, Token)>,
    /// Whether the class has changed since the host was last updated.
    is_class_new: bool,
    broadcast: watch::Sender<Broadcast>,
    /// Produces the class's updates while the hub plays. `broadcast_at` is the time of the last update.
    tracker: UpdateTracker,
    broadcast_at: Instant,
    data: Option<DataFolder>,
    /// Produces the data folder's updates while the hub plays.
    data_tracker: UpdateTracker,
    /// Until when the hub's own cluster plays.
    awake_until: Instant,
    /// Where a browser has saved the run, if one has.
    kept_as: Option<StorageEntry>,
    /// The speed that the last host had chosen.
    speed: Speed,
    /// Whether a terminal has sent a request, or a page has played the run.
    is_used: bool,
    /// Whether the run contains a write that was acknowledged to a terminal or a participant.
    has_writes: bool,
    /// `None` once a page has played, and with a data folder.
    early_writes: Option<EarlyWrites>,
    /// The position at which the last host left the run, until a terminal changes it.
    left_at: Option<Position>,
    requests: Requests,
    last_page: u64,
}

impl LiveRun {
    fn new(
        class: Option<(Class, Token)>,
        lab: Option<FollowedLab>,
        data: Option<DataFolder>,
        broadcast: watch::Sender<Broadcast>,
    ) -> Self {
        let mut playground = new_cluster(lab.as_ref());
        // Setting the speed can't fail.
        let _ = playground.apply(Input::Speed(REAL_SPEED));
        let stored = data.as_ref().and_then(DataFolder::run).cloned();
        let mut live_run = Self {
            player: Player::Hub(Box::new(playground)),
            refused: BTreeSet::new(),
            successor: None,
            paused: None,
            lab,
            parked: None,
            class,
            is_class_new: true,
            broadcast,
            tracker: UpdateTracker::new(Extent::Branch),
            broadcast_at: Instant::now(),
            data_tracker: UpdateTracker::new(Extent::Run),
            awake_until: Instant::now() + IDLE_TIMEOUT,
            kept_as: None,
            speed: Speed::Automatic,
            is_used: stored.is_some(),
            has_writes: data.as_ref().is_some_and(DataFolder::has_writes),
            early_writes: data.is_none().then(EarlyWrites::default),
            data,
            left_at: None,
            requests: Requests::default(),
            last_page: 0,
        };
        if let Some(run) = stored {
            live_run.restore(run);
        }
        live_run
    }

    /// Plays until all handles are dropped.
    fn play(mut self, messages: &Receiver<Message>) {
        let mut last = Instant::now();
        loop {
            match messages.recv_timeout(TICK.saturating_sub(last.elapsed())) {
                Ok(first) => {
                    let batch = iter::once(first).chain(messages.try_iter()).take(MAX_BATCH);
                    batch.for_each(|message| self.handle_message(message));
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            self.admit_successor();
            if last.elapsed() >= TICK {
                self.advance(std::mem::replace(&mut last, Instant::now()).elapsed());
                self.update_class();
            }
            self.commit();
        }
    }

    fn handle_message(&mut self, message: Message) {
        match message {
            Message::Ask { request, by: None, answer } => {
                let request = match &mut self.class {
                    Some((class, _)) => class.of_terminal(request),
                    None => request,
                };
                self.ask(request, answer);
            }
            Message::Ask { request, by: Some(participant), answer } => {
                let Some((class, _)) = &mut self.class else { return };
                self.is_class_new = true;
                match class.permit(&participant, request) {
                    Ok(request) => self.ask(request, answer),
                    // The requester may have disconnected.
                    Err(refused) => drop(answer.send(refused)),
                }
            }
            Message::Class(act) => {
                let Some((class, _)) = &mut self.class else { return };
                act(class);
                self.is_class_new = true;
            }
            Message::Join { page } => {
                self.last_page += 1;
                // The page may have disconnected.
                let _ = page.send(PageId(self.last_page));
            }
            Message::FromPage { page, message, to } => self.handle_page_message(page, message, to),
            Message::Left { page } => self.forget_page(page),
        }
    }

    /// Handles a page's message. Only the current host may change the run or the class.
    fn handle_page_message(&mut self, page: PageId, message: FromPage, to: ToPage) {
        match message {
            FromPage::Offer { brings, token } => {
                if self.class.as_ref().is_none_or(|(_, known)| known.is(&token)) {
                    self.handle_offer(page, brings, to);
                } else {
                    // A page without the token becomes a participant. It may have disconnected.
                    let _ = to.try_send(FromHub::Hosted);
                }
            }
            FromPage::Answer { ticket, status, body } => {
                self.handle_answer(page, ticket, status, body);
            }
            FromPage::Declined { ticket } => self.handle_declined(page, ticket),
            _ if !self.is_host(page) => {}
            FromPage::Shows(news) => self.handle_update(news),
            FromPage::KeptAs(kept_as) => self.kept_as = kept_as,
            FromPage::Look(look) if look.len() > LIMITS.look_bytes => {}
            FromPage::Look(look) => self.broadcast.send_modify(|now| now.look(look)),
            FromPage::Class(command) => {
                self.class.iter_mut().for_each(|(class, _)| class.apply_command(command.clone()));
                self.is_class_new = true;
            }
            FromPage::Leave => self.take_run_back(),
        }
    }

    fn is_host(&self, page: PageId) -> bool {
        matches!(self.player, Player::Page { page: host, .. } if host == page)
    }

    fn has_open_question(&self) -> bool {
        self.class.as_ref().is_some_and(|(class, _)| class.has_open_question())
    }

    /// Lets real time pass in the hub's own cluster.
    fn advance(&mut self, real: RealTime) {
        if self.has_open_question() || self.paused.is_some() {
            return;
        }
        let Player::Hub(playground) = &mut self.player else { return };
        let has_people = self.class.as_ref().is_some_and(|(class, _)| class.has_people());
        if Instant::now() > self.awake_until && !has_people {
            return;
        }
        // A broken property pauses the run, so that a viewer can look at it. The hub just plays on.
        let _ = playground.apply(Input::Play);
        // At a run's limits time stops, and requests are answered with that reason.
        let _ = playground.apply(Input::Advance(real));
        self.collect_answers();
    }

    /// Tells the data folder how far the hub's own cluster has come.
    fn note_progress(&mut self) {
        if let (Player::Hub(playground), Some(data)) = (&self.player, &mut self.data)
            && let Some(news) = self.data_tracker.news(playground)
        {
            // After a restart, a page continues at the speed that its user has chosen.
            let position = Position { speed: self.speed.get(), playing: true, ..news.position };
            data.note(&RunUpdate { position, ..news });
        }
    }

    /// Writes the changes of the run to the data folder, if there is one.
    fn sync(&mut self) -> Result<(), DataError> {
        self.data.as_mut().map_or(Ok(()), |data| data.sync(self.has_writes))
    }

    /// Syncs the run, and only then sends the answers that depend on it. All answers of a batch share one sync.
    fn commit(&mut self) {
        if self.requests.has_answers() || self.data.as_ref().is_some_and(DataFolder::is_due) {
            let synced = self.sync();
            self.requests.send_answers(&synced);
        }
    }

    /// Broadcasts the progress of the hub's run, and any change of the class.
    fn update_class(&mut self) {
        let Some((class, token)) = &self.class else { return };
        if self.broadcast_at.elapsed() < BROADCAST_INTERVAL {
            return;
        }
        self.broadcast_at = Instant::now();
        if let Player::Hub(playground) = &self.player
            && let Some(news) = self.tracker.news(playground)
        {
            self.broadcast.send_modify(|now| now.show(news));
        }
        if self.is_class_new {
            self.data.iter_mut().for_each(|data| data.save_class(class, token));
            let view = class.view();
            self.broadcast.send_if_modified(|now| now.class(view));
            if class.is_over() {
                self.broadcast.send_modify(Broadcast::end);
            }
            let is_sent = |to: &ToPage| to.try_send(FromHub::Class(class.host_view())).is_ok();
            // If the host's queue is full, try again next time.
            self.is_class_new = matches!(&self.player, Player::Page { to, .. } if !is_sent(to));
        }
    }
}

fn new_cluster(lab: Option<&FollowedLab>) -> Playground {
    lab.map_or_else(|| Playground::new(NODES, SEED), FollowedLab::new_cluster)
}

/// Opens a run at its end, to be played in real time.
fn open(playground: &mut Playground, run: Archive) {
    for input in [Input::Open(Box::new(run)), Input::SeekEnd, Input::Speed(REAL_SPEED)] {
        // If it is refused, the run stays as it is.
        let _ = playground.apply_and_finish(input);
    }
}
