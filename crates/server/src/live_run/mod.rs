//! The live run, on its own thread. Either the hub plays it in real time, or a page does.
//!
//! A page that takes the run over, its *host*, gets it at the current instant and from then on reports what it shows.
//! When the host disconnects, the hub continues from there. The current player answers terminals and participants, and
//! all followers see what it shows.
//!
//! A run is handed over as the text of its archive, with its position. A cluster that nobody has used yet is handed over
//! at its beginning instead, so that the first page shows the election. A run that its host left paused, or at an earlier
//! instant, stays so until somebody sends a request.
//!
//! A page that repeats its offer after a refusal takes the run over: the host is told so, sends its last changes, and leaves.
#![expect(clippy::disallowed_methods, reason = "the live run is played in real time")]

mod handle;
mod modules;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    Extent, FromHub, FromPage, LIMITS, LiveRequest, OfferedRun, Position, RunUpdate, StorageEntry,
    UpdateTracker,
};
use kvorum_playground::{Archive, Input, OutsideAnswer, Playground, Speed, Ticket};
use kvorum_script::CurlAnswer;
use kvorum_sim::program::STACK_BYTES;
use tokio::sync::{oneshot, watch};

use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::lab::ServedLab;
use crate::token::Token;
use handle::Message;
use modules::{FollowedLab, can_play, why_parked};

pub(crate) use handle::{Handle, PageId, ParticipantId, ToPage};

/// How often the hub advances its cluster.
const TICK: Duration = Duration::from_millis(20);

/// How often the class gets an update.
const BROADCAST_INTERVAL: Duration = Duration::from_millis(100);

/// How long the hub keeps playing after the last request, or after the host left. Then it pauses: a run that nobody
/// watches would only take longer for the next page to open.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a host may take to leave the run to the page that takes it over.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);

/// As fast as real time.
const REAL_SPEED: Speed = Speed::new(1_000);

/// The cluster that the hub begins with.
const NODES: u32 = 5;
const SEED: u64 = 1;

impl Handle {
    /// Starts the live run's thread, with a new cluster. With a class, only a page that has the token may play the run.
    pub(crate) fn start(class: Option<(Class, Token)>, lab: Option<ServedLab>) -> Result<Self> {
        let (messages, receiver) = channel();
        let (sender, broadcast) = watch::channel(Broadcast::default());
        thread::Builder::new()
            .stack_size(STACK_BYTES)
            .name("live run".to_string())
            .spawn(move || LiveRun::new(class, lab.map(FollowedLab::new), sender).play(&receiver))
            .context("The cluster's thread can't be started.")?;
        Ok(Self { messages, broadcast })
    }
}

/// A request that waits for its answer.
struct PendingRequest {
    answer: oneshot::Sender<CurlAnswer>,
    /// The page that the request was forwarded to, and the request. `None` if the hub's own cluster handles it.
    forwarded: Option<(PageId, LiveRequest)>,
}

impl PendingRequest {
    fn is_forwarded_to(&self, page: PageId) -> bool {
        self.forwarded.as_ref().is_some_and(|(asked, _)| *asked == page)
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

/// A page that waits for the host to leave.
struct Successor {
    page: PageId,
    to: ToPage,
    since: Instant,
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
    /// Until when the hub's own cluster plays.
    awake_until: Instant,
    /// Where a browser has saved the run, if one has.
    kept_as: Option<StorageEntry>,
    /// The speed that the last host had chosen.
    speed: Speed,
    /// Whether a terminal has sent a request, or a page has played the run.
    is_used: bool,
    /// The position at which the last host left the run, until a terminal changes it.
    left_at: Option<Position>,
    waiting: BTreeMap<u64, PendingRequest>,
    last_ticket: u64,
    last_page: u64,
}

impl LiveRun {
    fn new(
        class: Option<(Class, Token)>,
        lab: Option<FollowedLab>,
        broadcast: watch::Sender<Broadcast>,
    ) -> Self {
        let mut playground = new_cluster(lab.as_ref());
        // Setting the speed can't fail.
        let _ = playground.apply(Input::Speed(REAL_SPEED));
        Self {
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
            awake_until: Instant::now() + IDLE_TIMEOUT,
            kept_as: None,
            speed: Speed::Automatic,
            is_used: false,
            left_at: None,
            waiting: BTreeMap::new(),
            last_ticket: 0,
            last_page: 0,
        }
    }

    /// Plays until all handles are dropped.
    fn play(mut self, messages: &Receiver<Message>) {
        let mut last = Instant::now();
        loop {
            match messages.recv_timeout(TICK.saturating_sub(last.elapsed())) {
                Ok(message) => self.handle_message(message),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            self.admit_successor();
            if last.elapsed() >= TICK {
                self.advance(std::mem::replace(&mut last, Instant::now()).elapsed());
                self.update_class();
            }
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
            Message::Left { page } => {
                if self.run_of(page).is_some() {
                    self.take_run_back();
                }
                self.end_requests_to(page);
                self.refused.remove(&page);
                self.successor.take_if(|successor| successor.page == page);
            }
        }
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
        let answers = playground.take_outside_answers();
        self.pass_answers_on(answers);
    }

    /// Broadcasts the progress of the hub's run, and any change of the class.
    fn update_class(&mut self) {
        let Some((class, _)) = &self.class else { return };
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

    fn pass_answers_on(&mut self, answers: Vec<OutsideAnswer>) {
        for (Ticket(ticket), answer) in answers {
            self.answer(ticket, kvorum_hub_protocol::outside_answer(answer.as_ref()));
        }
    }

    fn answer(&mut self, ticket: u64, answer: CurlAnswer) {
        if let Some(waiting) = self.waiting.remove(&ticket) {
            // The requester may have stopped waiting.
            let _ = waiting.answer.send(answer);
        }
    }

    fn ask(&mut self, request: LiveRequest, answer: oneshot::Sender<CurlAnswer>) {
        self.waiting.retain(|_, waiting| !waiting.answer.is_closed());
        if self.waiting.len() >= LIMITS.waiting {
            let body = format!("{} requests are already waiting for an answer", LIMITS.waiting);
            let _ = answer.send(CurlAnswer::unavailable(body));
            return;
        }
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        if let Player::Page { page, to, .. } = &self.player {
            if to.try_send(request.to_host(ticket)).is_ok() {
                let forwarded = Some((*page, request));
                self.waiting.insert(ticket, PendingRequest { answer, forwarded });
                return;
            }
            // The host's queue is closed or full: take the run back.
            self.take_run_back();
        }
        if self.has_open_question() {
            let body = "the lesson has asked a question, and the cluster waits for the host";
            // The requester may have stopped waiting.
            return drop(answer.send(CurlAnswer::unavailable(body.to_string())));
        }
        let Player::Hub(playground) = &mut self.player else { return };
        // A page may have a lab's new build, or the JavaScript engine, before this process does.
        if let Some(run) = self.parked.take_if(|run| can_play(run)) {
            open(playground, run);
        }
        if let Some(run) = &self.parked {
            return drop(answer.send(CurlAnswer::unavailable(why_parked(run).to_string())));
        }
        self.lab.iter_mut().for_each(|lab| lab.update(playground));
        self.awake_until = Instant::now() + IDLE_TIMEOUT;
        // The run may have stood still. Playing is never refused.
        let _ = playground.apply(Input::Play);
        match request.ask(Ticket(ticket), playground) {
            Some(at_once) => drop(answer.send(at_once)),
            None => {
                (self.is_used, self.left_at, self.paused) = (true, None, None);
                self.waiting.insert(ticket, PendingRequest { answer, forwarded: None });
            }
        }
    }

    /// The run as the host showed it last, if this page is the host.
    fn run_of(&mut self, page: PageId) -> Option<&mut Archive> {
        match &mut self.player {
            Player::Page { page: host, run, .. } if *host == page => Some(run),
            _ => None,
        }
    }

    /// Removes and returns the request with this ticket, if it was forwarded to `page`.
    fn take_forwarded(&mut self, page: PageId, ticket: u64) -> Option<PendingRequest> {
        self.waiting.get(&ticket)?.is_forwarded_to(page).then(|| self.waiting.remove(&ticket))?
    }

    /// Handles a page's message. A former host may still answer its open requests; only the current host may change the
    /// run or the class.
    fn handle_page_message(&mut self, page: PageId, message: FromPage, to: ToPage) {
        match message {
            FromPage::Offer { brings, token } => {
                let is_host = self.class.as_ref().is_none_or(|(_, known)| known.is(&token));
                if is_host {
                    self.handle_offer(page, brings, to);
                } else {
                    // A page without the token becomes a participant. It may have disconnected.
                    let _ = to.try_send(FromHub::Hosted);
                }
            }
            FromPage::Answer { ticket, status, body } => {
                if let Some(waiting) = self.take_forwarded(page, ticket) {
                    let _ = waiting.answer.send(CurlAnswer { status, body });
                }
            }
            FromPage::Declined { ticket } => {
                if let Some(waiting) = self.take_forwarded(page, ticket)
                    && let Some((_, request)) = waiting.forwarded
                {
                    self.ask(request, waiting.answer);
                }
            }
            FromPage::Shows(news) => self.handle_update(page, news),
            _ if self.run_of(page).is_none() => {}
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

    /// Applies an update of the run, if this page is the host.
    fn handle_update(&mut self, page: PageId, news: RunUpdate) {
        let has_class = self.class.is_some();
        let Some(run) = self.run_of(page) else { return };
        if let Err(why) = news.note_in(run) {
            return eprintln!("a page sent a run that can't be read: {why}");
        }
        let alone = (has_class && news.run.is_some()).then(|| run.shown_alone().to_string());
        (self.is_used, self.left_at) = (true, Some(news.position));
        if has_class {
            self.broadcast.send_modify(|now| now.show(RunUpdate { run: alone, ..news }));
        }
    }

    /// Handles a page's offer to play the run. The first page to offer becomes the host.
    fn handle_offer(&mut self, page: PageId, brings: OfferedRun, to: ToPage) {
        let playground = match &mut self.player {
            Player::Hub(playground) => playground,
            // Either page may have disconnected.
            Player::Page { .. } if self.refused.insert(page) => {
                return drop(to.try_send(FromHub::Hosted));
            }
            Player::Page { to: host, .. } => {
                let _ = host.try_send(FromHub::Hosted);
                if let Some(earlier) =
                    self.successor.replace(Successor { page, to, since: Instant::now() })
                {
                    let _ = earlier.to.try_send(FromHub::Hosted);
                }
                return;
            }
        };
        // Finish open requests, so that the handover loses none.
        let _ = playground.finish_outside_requests();
        let answers = playground.take_outside_answers();
        // An unused cluster has only played so that a terminal would find a leader: starting again loses nothing.
        let mut run = match (&self.parked, self.is_used) {
            (Some(parked), _) => parked.clone(),
            (None, true) => playground.archive(),
            (None, false) => new_cluster(self.lab.as_ref()).archive(),
        };
        (run.speed, run.playing) = (self.speed, true);
        let run = self.paused.clone().unwrap_or(run);
        let has_it = match brings {
            OfferedRun::Nothing => false,
            OfferedRun::Kept => !self.is_used,
            OfferedRun::Run => true,
            OfferedRun::Left(position) => self.left_at == Some(position),
        };
        let live_run =
            kvorum_hub_protocol::LiveRun { text: run.to_string(), kept_as: self.kept_as.clone() };
        let message = FromHub::Host((!has_it).then_some(live_run));
        self.pass_answers_on(answers);
        if to.try_send(message).is_ok() {
            (self.is_class_new, self.parked, self.paused) = (true, None, None);
            self.refused.remove(&page);
            self.class.iter_mut().for_each(|(class, _)| class.set_host(true));
            self.player = Player::Page { page, to, run };
        }
    }

    /// Gives the run to the page that takes it over, once the host has left or has had its time.
    fn admit_successor(&mut self) {
        let host = match self.player {
            Player::Page { page, .. } => Some(page),
            Player::Hub(_) => None,
        };
        let is_due = |it: &mut Successor| host.is_none() || it.since.elapsed() > LEAVE_TIMEOUT;
        let Some(Successor { page, to, .. }) = self.successor.take_if(is_due) else { return };
        if let Some(host) = host {
            self.take_run_back();
            // A late answer could acknowledge a write that the run does not contain.
            self.end_requests_to(host);
        }
        self.handle_offer(page, OfferedRun::Nothing, to);
    }

    /// Takes the run back from the host, and continues at the host's last position.
    fn take_run_back(&mut self) {
        let mut playground = Playground::new(NODES, SEED);
        if let Player::Page { run, .. } = &self.player {
            self.speed = run.speed;
            let is_past = run.branches.get(run.current).is_some_and(|it| it.shown < it.played);
            self.paused = (!run.playing || is_past).then(|| run.clone());
            match can_play(run) {
                true => open(&mut playground, run.clone()),
                false => self.parked = Some(run.clone()),
            }
        }
        self.player = Player::Hub(Box::new(playground));
        if let Some((class, _)) = &mut self.class {
            class.set_host(false);
            self.is_class_new = true;
            // Clear the host's view.
            self.broadcast.send_modify(|now| now.look(Vec::new()));
        }
        self.tracker.begin_anew();
        self.awake_until = Instant::now() + IDLE_TIMEOUT;
    }

    /// Fails the open requests of a page that has disconnected.
    fn end_requests_to(&mut self, page: PageId) {
        let lost = self.waiting.iter().filter(|(_, waiting)| waiting.is_forwarded_to(page));
        for ticket in lost.map(|(ticket, _)| *ticket).collect::<Vec<_>>() {
            let body = "the page that ran the cluster was closed before it answered: a write may or may not have \
            happened";
            self.answer(ticket, CurlAnswer::unavailable(body.to_string()));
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
