//! The host of the hub's live run. This page plays the run and answers requests from terminals and participants. It
//! sends its state to the hub, so that a class can follow and the hub can continue the run.
//!
//! Time doesn't advance in a hidden page. So the page hands a moving run over to the hub while it is hidden, and takes
//! it back when it becomes visible.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use kvorum_course::LessonQuestions;
use kvorum_hub_protocol::{
    ClientRequest, ClientRequestError, Command, Extent, FromHub, FromPage, HostView, LIMITS,
    LiveRequest, LiveRun, OfferedRun, Position, StorageEntry, UpdateTracker, outside_answer, read,
    write,
};
use kvorum_playground::{OutsideAnswer, Ticket};
use kvorum_script::CurlAnswer;
use web_sys::EventTarget;
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::{dev_server, page};
use crate::class::host_focus::HostFocusHandle;
use crate::class::{ClassEvent, with};
use crate::state::session::Session;

const PATH: &str = "/hub/page";

/// How often updates are sent to the hub, in milliseconds.
const UPDATE_INTERVAL_MS: u32 = 100;

/// The delay before reconnecting, in milliseconds.
const RECONNECT_DELAY_MS: u32 = 3_000;

/// Marks the body until the hub's run is open. Input on the first picture waits for that (`assets/picture.js`), and so
/// does a new build of a lab (`state/lab_follower.rs`).
const JOINING_ATTRIBUTE: &str = "data-joining";

/// The callbacks through which the host opens a run and finds where it is saved.
#[derive(Clone)]
pub(crate) struct HostCallbacks {
    /// Opens a run in place of the one that is shown.
    pub(crate) take: Callback<LiveRun>,
    /// Returns the storage entry of the shown run, or `None` if this browser doesn't save it.
    pub(crate) kept_as: Rc<dyn Fn() -> Option<StorageEntry>>,
}

/// Offers to play the hub's live run, until it is dropped.
pub(crate) struct Host {
    inner: Rc<Inner>,
    _timer: Interval,
    _listeners: Option<[EventListener; 3]>,
}

struct Inner {
    session: Session,
    host_callbacks: HostCallbacks,
    focus: HostFocusHandle,
    /// Empty where there is no class.
    token: String,
    on_event: Callback<ClassEvent>,
    connection: RefCell<Option<Connection>>,
    owner: RefCell<RunOwner>,
    /// The class, where there is one.
    class: RefCell<Option<Rc<HostView>>>,
    reconnect: RefCell<Option<Timeout>>,
}

/// Which side plays the live run.
enum RunOwner {
    /// Undecided: this page has sent this offer and awaits the hub's answer.
    Offered(OfferedRun),
    /// This page. Holds the state that the hub already knows.
    Plays(Box<SentToHub>),
    /// The hub, because this page is hidden. The page left the run at this position.
    Left(Position),
    /// Another page.
    Hosted,
}

/// The state that was last sent to the hub.
struct SentToHub {
    tracker: UpdateTracker,
    /// `None` until the first update was sent.
    kept_as: Option<Option<StorageEntry>>,
    look: Vec<u8>,
    questions: LessonQuestions,
}

impl Default for SentToHub {
    fn default() -> Self {
        Self {
            tracker: UpdateTracker::new(Extent::Run),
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
        (brings, token): (OfferedRun, String),
        host_callbacks: HostCallbacks,
        focus: HostFocusHandle,
        on_event: Callback<ClassEvent>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session,
            host_callbacks,
            focus,
            token,
            on_event,
            connection: RefCell::default(),
            owner: RunOwner::Offered(brings).into(),
            class: RefCell::default(),
            reconnect: RefCell::default(),
        });
        inner.connect();
        begin_joining();
        let weak = Rc::downgrade(&inner);
        let timer = Interval::new(UPDATE_INTERVAL_MS, move || {
            with(&weak, Inner::end_joining);
            with(&weak, Inner::send_updates);
        });
        let on = |target: &EventTarget, event: &'static str, act: fn(&Rc<Inner>)| {
            let inner = Rc::downgrade(&inner);
            EventListener::new(target, event, move |_| with(&inner, act))
        };
        let listeners = page::window().zip(page::document()).map(|(window, document)| {
            [
                on(&document, "visibilitychange", Inner::on_visibility_change),
                on(&window, "pagehide", Inner::on_page_hide),
                on(&window, "pageshow", Inner::on_page_show),
            ]
        });
        Self { inner, _timer: timer, _listeners: listeners }
    }

    /// The class, if this page leads one.
    pub(crate) fn class(&self) -> Option<Rc<HostView>> {
        self.inner.class.borrow().clone()
    }

    pub(crate) fn command(&self, command: Command) {
        self.inner.send(&FromPage::Class(command));
    }
}

fn begin_joining() {
    // Setting an attribute with a valid name never fails.
    let _ = page::find("body").map(|body| body.set_attribute(JOINING_ATTRIBUTE, ""));
}

impl Inner {
    fn connect(self: &Rc<Self>) {
        let inner = Rc::downgrade(self);
        let connection = Connection::to_hub(PATH, move |event| {
            with(&inner, |inner| inner.on_connection_event(event));
        });
        *self.connection.borrow_mut() = Some(connection);
    }

    fn end_joining(self: &Rc<Self>) {
        let has_failed = self.reconnect.borrow().is_some();
        let awaits_answer = matches!(*self.owner.borrow(), RunOwner::Offered(_)) && !has_failed;
        if !awaits_answer && !self.session.is_opening() {
            // Removing an attribute never fails.
            let _ = page::find("body").map(|body| body.remove_attribute(JOINING_ATTRIBUTE));
        }
    }

    /// Disconnects on `pagehide`. The browser may cache the page for *Back* with its connection open, and then no other
    /// page could become the host.
    fn on_page_hide(self: &Rc<Self>) {
        self.connection.take();
    }

    /// Reconnects when the browser restores the page from its cache.
    fn on_page_show(self: &Rc<Self>) {
        if self.connection.borrow().is_some() {
            return;
        }
        let mut owner = self.owner.borrow_mut();
        if let RunOwner::Left(position) = *owner {
            // The hub has played the run meanwhile.
            *owner = RunOwner::Offered(OfferedRun::Left(position));
        }
        drop(owner);
        self.reconnect_later();
    }

    fn on_connection_event(self: &Rc<Self>, event: ConnectionEvent) {
        match event {
            ConnectionEvent::Open => {
                if let RunOwner::Offered(brings) = *self.owner.borrow() {
                    self.offer(brings);
                }
            }
            ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
                Ok(message) => self.handle_message(message),
                Err(why) => self.session.show_error(&why),
            },
            ConnectionEvent::Closed(Some(reason)) => {
                // The hub has refused this page, and would do so again.
                self.session.show_error(&reason);
            }
            ConnectionEvent::Closed(None) => {
                self.lose_class();
                self.reconnect_later();
            }
        }
    }

    /// Warns the host, once, that the class can no longer follow.
    fn lose_class(&self) {
        if self.class.take().is_some() {
            let words = "The class can't be reached: its program has ended, or the network is down. Trying again…";
            self.session.show_problem(words);
            self.on_event.emit(ClassEvent::Changed);
        }
    }

    fn offer(&self, brings: OfferedRun) {
        self.send(&FromPage::Offer { brings, token: self.token.clone() });
    }

    /// Reconnects after a delay, since the hub may have restarted. The shown run continues meanwhile.
    fn reconnect_later(self: &Rc<Self>) {
        let brings = match *self.owner.borrow() {
            RunOwner::Offered(brings) => brings,
            RunOwner::Plays(_) | RunOwner::Left(_) => OfferedRun::Run,
            RunOwner::Hosted => return,
        };
        *self.owner.borrow_mut() = RunOwner::Offered(brings);
        let inner = Rc::downgrade(self);
        let reconnect = Timeout::new(RECONNECT_DELAY_MS, move || with(&inner, Self::connect));
        *self.reconnect.borrow_mut() = Some(reconnect);
    }

    fn handle_message(self: &Rc<Self>, message: FromHub) {
        match message {
            FromHub::Host(run) => {
                *self.owner.borrow_mut() = RunOwner::Plays(Box::default());
                run.into_iter().for_each(|run| self.host_callbacks.take.emit(run));
                if dev_server::hub_comes_later() {
                    dev_server::report_joined();
                    // The page may have been hidden while it waited, and a hidden page can't play the run.
                    self.on_visibility_change();
                }
            }
            FromHub::Hosted => {
                *self.owner.borrow_mut() = RunOwner::Hosted;
                if !self.token.is_empty() {
                    let words = "Another page leads this class, or the class was restarted: open the host's address \
                    that the terminal shows now.";
                    self.session.show_problem(words);
                }
            }
            FromHub::Class(class) => {
                *self.class.borrow_mut() = Some(class.into());
                self.on_event.emit(ClassEvent::Changed);
            }
            FromHub::Ask { ticket, request } => self.ask(ticket, Ok(request.into())),
            FromHub::Request { ticket, line } => {
                self.ask(ticket, ClientRequest::parse(&line).map(LiveRequest::from));
            }
        }
    }

    /// Passes a request to the cluster, or declines it if this page doesn't play the run.
    fn ask(&self, ticket: u64, request: Result<LiveRequest, ClientRequestError>) {
        if !matches!(*self.owner.borrow(), RunOwner::Plays(_)) {
            return self.send(&FromPage::Declined { ticket });
        }
        let answer = match request {
            Ok(request) => self.session.ask_from_outside(ticket, &request),
            Err(why) => Some(CurlAnswer::bad_request(why.to_string())),
        };
        answer.into_iter().for_each(|answer| self.send(&FromPage::answer(ticket, answer)));
    }

    /// Sends the hub the new answers and changes to the run and, in a class, the host's view and the lesson's
    /// questions.
    fn send_updates(self: &Rc<Self>) {
        let RunOwner::Plays(sent) = &mut *self.owner.borrow_mut() else { return };
        self.send_answers();
        if let Some(news) = sent.tracker.news(&self.session.look()) {
            self.send(&FromPage::Shows(news));
            let kept_as = (self.host_callbacks.kept_as)();
            if sent.kept_as.as_ref() != Some(&kept_as) {
                self.send(&FromPage::KeptAs(kept_as.clone()));
                sent.kept_as = Some(kept_as);
            }
        }
        if self.class.borrow().is_none() {
            return;
        }
        if let Some(look) = self.focus.news(&mut sent.look) {
            self.send(&FromPage::Look(look));
        }
        let known = self.class.borrow().as_ref().and_then(|class| class.class.question.clone());
        let caption = self.session.caption();
        for command in sent.questions.commands(caption.as_ref(), known.as_ref()) {
            self.send(&FromPage::Class(command));
        }
    }

    fn send_answers(&self) {
        let send = |(Ticket(ticket), answer): OutsideAnswer| {
            self.send(&FromPage::answer(ticket, outside_answer(answer.as_ref())));
        };
        self.session.take_outside_answers().into_iter().for_each(send);
    }

    /// Hands the run to the hub when the page is hidden, and asks for it back when the page becomes visible.
    fn on_visibility_change(self: &Rc<Self>) {
        let is_hidden = page::is_hidden();
        let plays = matches!(*self.owner.borrow(), RunOwner::Plays(_));
        if plays && is_hidden && self.session.can_be_left() {
            self.session.finish_outside_requests();
            self.send_updates();
            self.send(&FromPage::Leave);
            let here = Position::of(&self.session.look());
            *self.owner.borrow_mut() = RunOwner::Left(here);
            return;
        }
        let left = match *self.owner.borrow() {
            RunOwner::Left(position) if !is_hidden => OfferedRun::Left(position),
            _ => return,
        };
        *self.owner.borrow_mut() = RunOwner::Offered(left);
        begin_joining();
        self.offer(left);
    }

    fn send(&self, message: &FromPage) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }
}
