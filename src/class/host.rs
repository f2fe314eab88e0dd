//! The host of the hub's live run. This page plays the run and answers requests from terminals and participants. It
//! sends its state to the hub, so that a class can follow and the hub can continue the run.
//!
//! Time doesn't advance in a hidden page. So the page hands a moving run over to the hub while it is hidden, and takes
//! it back when it becomes visible.

use std::cell::RefCell;
use std::rc::{Rc, Weak};

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use kvorum_hub_protocol::{
    Asked, Brings, ClientRequest, Command, Extent, FromHub, FromPage, HostView, KeptAs, LIMITS,
    LessonQuestions, LiveRun, NoRequest, Position, Teller, outside_answer, read, write,
};
use kvorum_playground::{OutsideAnswer, Ticket};
use kvorum_render::format::sentences::sentence;
use kvorum_script::CurlAnswer;
use web_sys::EventTarget;
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::{building, page};
use crate::class::ClassNews;
use crate::class::looking::Looking;
use crate::state::notice::Notice;
use crate::state::session::Session;

const PATH: &str = "/hub/page";

/// How often updates are sent to the hub, in milliseconds.
const EVERY_MS: u32 = 100;

/// The delay before reconnecting, in milliseconds.
const AGAIN_MS: u32 = 3_000;

/// Marks the body until the hub's run is open. Input on the first picture waits for that (`assets/picture.js`).
const JOINING: &str = "data-joining";

/// The callbacks through which the host opens a run and finds where it is saved.
#[derive(Clone)]
pub(crate) struct Keeper {
    /// Opens a run in place of the one that is shown.
    pub(crate) take: Callback<LiveRun>,
    /// Returns the storage entry of the shown run, or `None` if this browser doesn't save it.
    pub(crate) kept_as: Rc<dyn Fn() -> Option<KeptAs>>,
}

/// Offers to play the hub's live run, until it is dropped.
pub(crate) struct Host {
    inner: Rc<Inner>,
    _timer: Interval,
    _listeners: Vec<EventListener>,
}

struct Inner {
    session: Session,
    keeper: Keeper,
    looking: Looking,
    /// Empty where there is no class.
    token: String,
    on_news: Callback<ClassNews>,
    connection: RefCell<Option<Connection>>,
    standing: RefCell<Standing>,
    /// The class, where there is one.
    class: RefCell<Option<Rc<HostView>>>,
    again: RefCell<Option<Timeout>>,
}

/// Which side plays the live run.
enum Standing {
    /// Undecided: this page has sent this offer and awaits the hub's answer.
    Offered(Brings),
    /// This page. Holds the state that the hub already knows.
    Plays(Box<Told>),
    /// The hub, because this page is hidden. The page left the run at this position.
    Left(Position),
    /// Another page.
    Hosted,
}

/// The state that was last sent to the hub.
struct Told {
    teller: Teller,
    /// `None` until the first update was sent.
    kept_as: Option<Option<KeptAs>>,
    look: Vec<u8>,
    questions: LessonQuestions,
}

impl Default for Told {
    fn default() -> Self {
        Self {
            teller: Teller::new(Extent::Run),
            kept_as: None,
            look: Vec::new(),
            questions: LessonQuestions::default(),
        }
    }
}

impl Host {
    /// Connects to the hub that serves this page.
    #[inline(never)]
    pub(crate) fn start(
        session: Session,
        (brings, token): (Brings, String),
        keeper: Keeper,
        looking: Looking,
        on_news: Callback<ClassNews>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session,
            keeper,
            looking,
            token,
            on_news,
            connection: RefCell::default(),
            standing: Standing::Offered(brings).into(),
            class: RefCell::default(),
            again: RefCell::default(),
        });
        inner.connect();
        // Setting an attribute with a valid name never fails.
        let _ = page::find("body").map(|body| body.set_attribute(JOINING, ""));
        let telling = Rc::downgrade(&inner);
        let timer = Interval::new(EVERY_MS, move || {
            with(&telling, Inner::end_joining);
            with(&telling, Inner::tell);
        });
        let on = |target: &EventTarget, event: &'static str, act: fn(&Rc<Inner>)| {
            let inner = Rc::downgrade(&inner);
            EventListener::new(target, event, move |_| with(&inner, act))
        };
        let window = page::window();
        let document = window.as_ref().and_then(|window| window.document());
        let hidden = document.map(|document| on(&document, "visibilitychange", Inner::hide));
        let left = window.map(|window| {
            [on(&window, "pagehide", Inner::go), on(&window, "pageshow", Inner::come_back)]
        });
        let listeners = hidden.into_iter().chain(left.into_iter().flatten()).collect();
        Self { inner, _timer: timer, _listeners: listeners }
    }

    /// The class, if this page leads one.
    pub(crate) fn class(&self) -> Option<Rc<HostView>> {
        self.inner.class.borrow().clone()
    }

    pub(crate) fn command(&self, command: Command) {
        self.inner.say(&FromPage::Class(command));
    }
}

fn with(inner: &Weak<Inner>, act: fn(&Rc<Inner>)) {
    if let Some(inner) = inner.upgrade() {
        act(&inner);
    }
}

impl Inner {
    fn connect(self: &Rc<Self>) {
        let inner = Rc::downgrade(self);
        let connection = Connection::to_hub(PATH, move |event| {
            if let Some(inner) = inner.upgrade() {
                inner.hear(event);
            }
        });
        *self.connection.borrow_mut() = Some(connection);
    }

    fn end_joining(self: &Rc<Self>) {
        let has_failed = self.again.borrow().is_some();
        let awaits_answer = matches!(*self.standing.borrow(), Standing::Offered(_)) && !has_failed;
        if !awaits_answer && !self.session.is_opening() {
            // Removing an attribute never fails.
            let _ = page::find("body").map(|body| body.remove_attribute(JOINING));
        }
    }

    /// Disconnects on `pagehide`. The browser may cache the page for *Back* with its connection open, and then no other
    /// page could become the host.
    fn go(self: &Rc<Self>) {
        self.connection.take();
    }

    /// Reconnects when the browser restores the page from its cache.
    fn come_back(self: &Rc<Self>) {
        if self.connection.borrow().is_some() {
            return;
        }
        let mut standing = self.standing.borrow_mut();
        if let Standing::Left(position) = *standing {
            // The hub has played the run meanwhile.
            *standing = Standing::Offered(Brings::Left(position));
        }
        drop(standing);
        self.connect_again();
    }

    fn hear(self: &Rc<Self>, event: ConnectionEvent) {
        match event {
            ConnectionEvent::Open => {
                if let Standing::Offered(brings) = *self.standing.borrow() {
                    self.offer(brings);
                }
            }
            ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
                Ok(message) => self.obey(message),
                Err(why) => self.session.tell(Notice::problem(sentence(&why.to_string()))),
            },
            ConnectionEvent::Closed(Some(reason)) => {
                // The hub has refused this page, and would do so again.
                self.session.tell(Notice::problem(sentence(&reason)));
            }
            ConnectionEvent::Closed(None) => {
                self.lose_class();
                self.connect_again();
            }
        }
    }

    /// Warns the host, once, that the class can no longer follow.
    fn lose_class(&self) {
        if self.class.take().is_some() {
            let words = "The class can't be reached: its program has ended, or the network is down. Trying again…";
            self.session.tell(Notice::problem(words));
            self.on_news.emit(ClassNews::Changed);
        }
    }

    fn offer(&self, brings: Brings) {
        self.say(&FromPage::Offer { brings, token: self.token.clone() });
    }

    /// Reconnects after a delay, since the hub may have restarted. The shown run continues meanwhile.
    fn connect_again(self: &Rc<Self>) {
        let brings = match *self.standing.borrow() {
            Standing::Offered(brings) => brings,
            Standing::Plays(_) | Standing::Left(_) => Brings::Run,
            Standing::Hosted => return,
        };
        *self.standing.borrow_mut() = Standing::Offered(brings);
        let inner = Rc::downgrade(self);
        let again = Timeout::new(AGAIN_MS, move || with(&inner, Self::connect));
        *self.again.borrow_mut() = Some(again);
    }

    fn obey(self: &Rc<Self>, message: FromHub) {
        match message {
            FromHub::Host(run) => {
                *self.standing.borrow_mut() = Standing::Plays(Box::default());
                run.into_iter().for_each(|run| self.keeper.take.emit(run));
                if building::hub_comes_later() {
                    building::report_joined();
                    // The page may have been hidden while it waited, and a hidden page can't play the run.
                    self.hide();
                }
            }
            FromHub::Hosted => {
                *self.standing.borrow_mut() = Standing::Hosted;
                if !self.token.is_empty() {
                    let words = "Another page leads this class, or the class was restarted: open the host's address \
                    that the terminal shows now.";
                    self.session.tell(Notice::problem(words));
                }
            }
            FromHub::Class(class) => {
                *self.class.borrow_mut() = Some(class.into());
                self.on_news.emit(ClassNews::Changed);
            }
            FromHub::Ask { ticket, request } => self.ask(ticket, Ok(request.into())),
            FromHub::Request { ticket, line } => {
                self.ask(ticket, ClientRequest::parse(&line).map(Asked::from));
            }
        }
    }

    /// Passes a request to the cluster, or declines it if this page doesn't play the run.
    fn ask(&self, ticket: u64, request: Result<Asked, NoRequest>) {
        if !matches!(*self.standing.borrow(), Standing::Plays(_)) {
            return self.say(&FromPage::Declined { ticket });
        }
        let answer = match request {
            Ok(request) => self.session.ask_from_outside(ticket, &request),
            Err(why) => Some(CurlAnswer::bad_request(why.to_string())),
        };
        answer.into_iter().for_each(|answer| self.say(&FromPage::answer(ticket, answer)));
    }

    /// Sends the hub the new answers and changes to the run and, in a class, the host's view and the lesson's
    /// questions.
    fn tell(self: &Rc<Self>) {
        let Standing::Plays(told) = &mut *self.standing.borrow_mut() else { return };
        self.tell_answers();
        if let Some(news) = told.teller.news(&self.session.look()) {
            self.say(&FromPage::Shows(news));
            let kept_as = (self.keeper.kept_as)();
            if told.kept_as.as_ref() != Some(&kept_as) {
                self.say(&FromPage::KeptAs(kept_as.clone()));
                told.kept_as = Some(kept_as);
            }
        }
        if self.class.borrow().is_none() {
            return;
        }
        if let Some(look) = self.looking.news(&mut told.look) {
            self.say(&FromPage::Look(look));
        }
        let known = self.class.borrow().as_ref().and_then(|class| class.class.question.clone());
        let caption = self.session.caption();
        for command in told.questions.commands(caption.as_ref(), known.as_ref()) {
            self.say(&FromPage::Class(command));
        }
    }

    fn tell_answers(&self) {
        let tell = |(Ticket(ticket), answer): OutsideAnswer| {
            self.say(&FromPage::answer(ticket, outside_answer(answer.as_ref())));
        };
        self.session.take_outside_answers().into_iter().for_each(tell);
    }

    /// Hands the run to the hub when the page is hidden, and asks for it back when the page becomes visible.
    fn hide(self: &Rc<Self>) {
        let is_hidden = page::is_hidden();
        let plays = matches!(*self.standing.borrow(), Standing::Plays(_));
        if plays && is_hidden && self.session.can_be_left() {
            self.session.finish_outside_requests();
            self.tell();
            self.say(&FromPage::Leave);
            let here = Position::of(&self.session.look());
            *self.standing.borrow_mut() = Standing::Left(here);
            return;
        }
        let left = match *self.standing.borrow() {
            Standing::Left(position) if !is_hidden => Brings::Left(position),
            _ => return,
        };
        *self.standing.borrow_mut() = Standing::Offered(left);
        self.offer(left);
    }

    fn say(&self, message: &FromPage) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }
}
