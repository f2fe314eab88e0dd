//! The live run, on a thread of its own: the hub plays it at life's pace, or a page does.
//!
//! A page that takes it over, its *host*, gets it at its instant, and says from then on what it shows. When the page
//! goes, the hub goes on from there. The page or the hub, whichever plays the run, answers terminals and participants,
//! and all followers see what it shows.
//!
//! A run is handed over as the text of its archive, with its position.
#![expect(clippy::disallowed_methods, reason = "the live run is played in real time")]

mod handle;

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use kvorum_determinism::time::RealTime;
use kvorum_hub_protocol::{
    Asked, Brings, Extent, FromHub, FromPage, KeptAs, LIMITS, News, Position, Teller,
};
use kvorum_playground::{Archive, Input, OutsideAnswer, Playground, Speed, Ticket};
use kvorum_process::platform;
use kvorum_script::CurlAnswer;
use tokio::sync::{oneshot, watch};

use crate::broadcast::Broadcast;
use crate::class::Class;
use crate::token::Token;
use handle::Message;

pub(crate) use handle::{Handle, PageId, ParticipantId, ToPage};

/// The real time between two pieces of the time of the hub's cluster.
const TICK: Duration = Duration::from_millis(20);

/// The real time between two things that a class is told.
const TELL: Duration = Duration::from_millis(100);

/// How long the hub's cluster goes on after something was asked, or after its host has gone. Then it rests: a run that
/// nobody watches would only take the next page longer to open.
const AWAKE: Duration = Duration::from_secs(10);

/// As fast as real time.
const REAL_SPEED: Speed = Speed::new(1_000);

/// The cluster that the hub begins with.
const NODES: u32 = 5;
const SEED: u64 = 1;

impl Handle {
    /// Begins a live run with a new cluster. The page that plays the run of a class needs the token.
    ///
    /// # Errors
    /// That no more threads can be started.
    pub(crate) fn start(class: Option<(Class, Token)>) -> Result<Self> {
        let (messages, receiver) = channel();
        let (telling, broadcast) = watch::channel(Broadcast::default());
        platform::thread_builder()
            .name("live run".to_string())
            .spawn(move || LiveRun::new(class, telling).play(&receiver))
            .context("The cluster's thread can't be started.")?;
        Ok(Self { messages, broadcast })
    }
}

/// Somebody who waits for an answer.
struct Waiting {
    answer: oneshot::Sender<CurlAnswer>,
    /// The page that was asked, and what. The hub asks its own cluster where there is none.
    passed_on: Option<(PageId, Asked)>,
}

impl Waiting {
    fn is_passed_to(&self, page: PageId) -> bool {
        self.passed_on.as_ref().is_some_and(|(asked, _)| *asked == page)
    }
}

/// The player of the run: the hub or a page.
enum Player {
    Hub(Box<Playground>),
    /// The run is the one that it showed last.
    Page {
        page: PageId,
        to: ToPage,
        run: Archive,
    },
}

struct LiveRun {
    player: Player,
    class: Option<(Class, Token)>,
    /// Whether the host does not know yet how the class is now.
    is_class_new: bool,
    broadcast: watch::Sender<Broadcast>,
    /// Tells the class what the hub plays, and when it did last.
    teller: Teller,
    told_at: Instant,
    /// Until when the hub's own cluster plays.
    awake_until: Instant,
    /// Where a browser keeps the run, if one does.
    kept_as: Option<KeptAs>,
    /// The speed that the last host had chosen.
    speed: Speed,
    /// Whether a terminal has asked something, or a page has played it.
    is_used: bool,
    /// The position at which the last host left the run, until a terminal changes it.
    left_at: Option<Position>,
    waiting: BTreeMap<u64, Waiting>,
    last_ticket: u64,
    last_page: u64,
}

impl LiveRun {
    fn new(class: Option<(Class, Token)>, broadcast: watch::Sender<Broadcast>) -> Self {
        let mut playground = Playground::new(NODES, SEED);
        // A speed is never refused.
        let _ = playground.apply(Input::Speed(REAL_SPEED));
        Self {
            player: Player::Hub(Box::new(playground)),
            class,
            is_class_new: true,
            broadcast,
            teller: Teller::new(Extent::Branch),
            told_at: Instant::now(),
            awake_until: Instant::now() + AWAKE,
            kept_as: None,
            speed: Speed::Automatic,
            is_used: false,
            left_at: None,
            waiting: BTreeMap::new(),
            last_ticket: 0,
            last_page: 0,
        }
    }

    /// Plays until nobody can tell it anything any more.
    fn play(mut self, messages: &Receiver<Message>) {
        let mut last = Instant::now();
        loop {
            match messages.recv_timeout(TICK.saturating_sub(last.elapsed())) {
                Ok(message) => self.hear(message),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            if last.elapsed() >= TICK {
                self.pass(std::mem::replace(&mut last, Instant::now()).elapsed());
                self.tell_class();
            }
        }
    }

    fn hear(&mut self, message: Message) {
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
                    // Whoever has gone by now needs no answer.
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
                // A page that is gone by now has nothing to say.
                let _ = page.send(PageId(self.last_page));
            }
            Message::Said { page, message, to } => self.hear_page(page, message, to),
            Message::Left { page } => {
                if self.run_of(page).is_some() {
                    self.go_on_alone();
                }
                self.end_requests_to(page);
            }
        }
    }

    fn has_open_question(&self) -> bool {
        self.class.as_ref().is_some_and(|(class, _)| class.has_open_question())
    }

    /// Lets real time pass in the hub's own cluster.
    fn pass(&mut self, real: RealTime) {
        if self.has_open_question() {
            return;
        }
        let Player::Hub(playground) = &mut self.player else { return };
        let has_people = self.class.as_ref().is_some_and(|(class, _)| class.has_people());
        if Instant::now() > self.awake_until && !has_people {
            return;
        }
        // What broke a property stops the cluster on a page, where somebody sees it. Here it goes on.
        let _ = playground.apply(Input::Play);
        // At the limits of a run time stands still, and whoever asks is told so.
        let _ = playground.apply(Input::Advance(real));
        let answers = playground.take_outside_answers();
        self.pass_answers_on(answers);
    }

    /// Tells the class what is new of what the hub plays, and everybody how the class is now.
    fn tell_class(&mut self) {
        let Some((class, _)) = &self.class else { return };
        if self.told_at.elapsed() < TELL {
            return;
        }
        self.told_at = Instant::now();
        if let Player::Hub(playground) = &self.player
            && let Some(news) = self.teller.news(playground)
        {
            self.broadcast.send_modify(|now| now.show(news));
        }
        if self.is_class_new {
            let view = class.view();
            self.broadcast.send_if_modified(|now| now.class(view));
            if class.is_over() {
                self.broadcast.send_modify(Broadcast::end);
            }
            let knows = |to: &ToPage| to.try_send(FromHub::Class(class.host_view())).is_ok();
            // A host whose queue is full is told later.
            self.is_class_new = matches!(&self.player, Player::Page { to, .. } if !knows(to));
        }
    }

    fn pass_answers_on(&mut self, answers: Vec<OutsideAnswer>) {
        for (Ticket(ticket), answer) in answers {
            self.answer(ticket, kvorum_hub_protocol::outside_answer(answer.as_ref()));
        }
    }

    fn answer(&mut self, ticket: u64, answer: CurlAnswer) {
        if let Some(waiting) = self.waiting.remove(&ticket) {
            // Whoever does not wait any more needs no answer.
            let _ = waiting.answer.send(answer);
        }
    }

    fn ask(&mut self, request: Asked, answer: oneshot::Sender<CurlAnswer>) {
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
                let passed_on = Some((*page, request));
                self.waiting.insert(ticket, Waiting { answer, passed_on });
                return;
            }
            // It does not listen any more.
            self.go_on_alone();
        }
        if self.has_open_question() {
            let body = "the lesson has asked a question, and the cluster waits for the host";
            // Whoever does not wait any more needs no answer.
            return drop(answer.send(CurlAnswer::unavailable(body.to_string())));
        }
        let Player::Hub(playground) = &mut self.player else { return };
        self.awake_until = Instant::now() + AWAKE;
        match request.ask(Ticket(ticket), playground) {
            Some(at_once) => drop(answer.send(at_once)),
            None => {
                (self.is_used, self.left_at) = (true, None);
                self.waiting.insert(ticket, Waiting { answer, passed_on: None });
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

    /// Takes out who waits for this page's answer.
    fn take_asked(&mut self, page: PageId, ticket: u64) -> Option<Waiting> {
        self.waiting.get(&ticket)?.is_passed_to(page).then(|| self.waiting.remove(&ticket))?
    }

    /// What a page was asked it may answer also when it has left the run. The rest is the host's to say.
    fn hear_page(&mut self, page: PageId, message: FromPage, to: ToPage) {
        match message {
            FromPage::Offer { brings, token } => {
                let is_host = self.class.as_ref().is_none_or(|(_, known)| known.is(&token));
                if is_host {
                    self.offered(page, brings, to);
                } else {
                    // Whoever does not have the token takes part. A page that is gone by now does not.
                    let _ = to.try_send(FromHub::Hosted);
                }
            }
            FromPage::Answer { ticket, status, body } => {
                if let Some(waiting) = self.take_asked(page, ticket) {
                    let _ = waiting.answer.send(CurlAnswer { status, body });
                }
            }
            FromPage::Declined { ticket } => {
                if let Some(waiting) = self.take_asked(page, ticket)
                    && let Some((_, request)) = waiting.passed_on
                {
                    self.ask(request, waiting.answer);
                }
            }
            FromPage::Shows(news) => self.shows(page, news),
            FromPage::KeptAs(kept_as) if self.run_of(page).is_some() => self.kept_as = kept_as,
            FromPage::Look(look)
                if self.run_of(page).is_some() && look.len() <= LIMITS.look_bytes =>
            {
                self.broadcast.send_modify(|now| now.look(look));
            }
            FromPage::Class(command) if self.run_of(page).is_some() => {
                self.class.iter_mut().for_each(|(class, _)| class.obey(command.clone()));
                self.is_class_new = true;
            }
            FromPage::KeptAs(_) | FromPage::Look(_) | FromPage::Class(_) => {}
            FromPage::Leave if self.run_of(page).is_some() => self.go_on_alone(),
            FromPage::Leave => {}
        }
    }

    /// What is new of what the host shows, if this page is the host.
    fn shows(&mut self, page: PageId, news: News) {
        let has_class = self.class.is_some();
        let Some(run) = self.run_of(page) else { return };
        if let Err(why) = news.note_in(run) {
            return eprintln!("a page sent a run that can't be read: {why}");
        }
        let alone = (has_class && news.run.is_some()).then(|| run.shown_alone().to_string());
        self.left_at = Some(news.position);
        if has_class {
            self.broadcast.send_modify(|now| now.show(News { run: alone, ..news }));
        }
    }

    /// A page can play the run. The first one does.
    fn offered(&mut self, page: PageId, brings: Brings, to: ToPage) {
        let Player::Hub(playground) = &mut self.player else {
            // A page that is gone by now does not play it.
            let _ = to.try_send(FromHub::Hosted);
            return;
        };
        // No request is lost on the way.
        let _ = playground.finish_outside_requests();
        let (answers, mut run) = (playground.take_outside_answers(), playground.archive());
        (run.speed, run.playing) = (self.speed, true);
        let has_it = match brings {
            Brings::Nothing => false,
            Brings::Kept => !self.is_used,
            Brings::Run => true,
            Brings::Left(position) => self.left_at == Some(position),
        };
        let live_run =
            kvorum_hub_protocol::LiveRun { text: run.to_string(), kept_as: self.kept_as.clone() };
        let message = FromHub::Host((!has_it).then_some(live_run));
        self.pass_answers_on(answers);
        if to.try_send(message).is_ok() {
            (self.is_used, self.is_class_new) = (true, true);
            self.class.iter_mut().for_each(|(class, _)| class.set_host(true));
            self.player = Player::Page { page, to, run };
        }
    }

    /// The host has gone: the hub plays on from where it was.
    fn go_on_alone(&mut self) {
        let mut playground = Playground::new(NODES, SEED);
        if let Player::Page { run, .. } = &self.player {
            self.speed = run.speed;
            open(&mut playground, run.clone());
        }
        let _ = playground.apply(Input::Speed(REAL_SPEED));
        self.player = Player::Hub(Box::new(playground));
        if let Some((class, _)) = &mut self.class {
            class.set_host(false);
            self.is_class_new = true;
            // Nobody looks anywhere.
            self.broadcast.send_modify(|now| now.look(Vec::new()));
        }
        self.teller.begin_anew();
        self.awake_until = Instant::now() + AWAKE;
    }

    /// A page is gone, and can't answer what it was asked.
    fn end_requests_to(&mut self, page: PageId) {
        let lost = self.waiting.iter().filter(|(_, waiting)| waiting.is_passed_to(page));
        for ticket in lost.map(|(ticket, _)| *ticket).collect::<Vec<_>>() {
            let body = "the page that ran the cluster was closed before it answered: a write may or may not have \
            happened";
            self.answer(ticket, CurlAnswer::unavailable(body.to_string()));
        }
    }
}

/// Opens a run and goes to the end of what was played of it.
fn open(playground: &mut Playground, run: Archive) {
    for input in [Input::Open(Box::new(run)), Input::SeekEnd] {
        let mut result = playground.apply(input);
        while playground.progress().is_some() && result.is_ok() {
            result = playground.apply(Input::Advance(RealTime::default()));
        }
    }
}
