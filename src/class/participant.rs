//! A participant: a page that mirrors the host of a class, or another window of this browser.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use kvorum_hub_protocol::{
    ClassQuestion, ClassView, ClientRequest, FromParticipant, LIMITS, RunUpdate, ToParticipant,
    read, tidy, write,
};
use kvorum_playground::{Archive, Input, MirrorUpdate};
use kvorum_raft::NodeId;
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::page;
use crate::class::host_focus::HostFocus;
use crate::class::second_window::{HEARTBEAT_TIMEOUT_MS, channel_names};
use crate::class::{ClassEvent, FollowTarget, with};
use crate::model::Event;
use crate::model::hub::HubEvent;
use crate::model::origin::RunSource;
use crate::state::session::Session;

const PATH: &str = "/hub/class";

/// The interval of reconnect attempts and of a second window's heartbeats, in milliseconds.
const RETRY_INTERVAL_MS: u32 = 2_000;

/// The session storage key of the tab's random id, so that it is the same participant after a reload.
const ID_KEY: &str = "kvorum-participant";

/// The session storage keys of the last answer (a digit, then the question) and of the client number.
const ANSWER_KEY: &str = "kvorum-answered";
const CLIENT_KEY: &str = "kvorum-client";

/// The session storage key of a participant's private copy of the cluster.
const COPY_KEY: &str = "kvorum-copy";

/// The local storage key of the participant's name.
const NAME_KEY: &str = "kvorum-name";

/// The state of the connection to the host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum ConnectionState {
    #[default]
    Joining,
    Follows,
    /// The connection is lost; the page keeps reconnecting.
    Lost,
    /// The class has refused this page, for this reason.
    Refused(String),
    /// The host has ended the class. The cluster is the participant's own.
    Over,
}

/// The state that a participant's page renders.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ParticipantView {
    pub(crate) status: ConnectionState,
    /// Whether the participant has switched to a private copy of the cluster.
    pub(crate) has_copy: bool,
    /// Whether this is a second window of the host.
    pub(crate) is_window: bool,
    /// The participant's client number in the host's cluster.
    pub(crate) client: Option<u32>,
    pub(crate) name: String,
    pub(crate) class: ClassView,
    /// The key of the question that was answered last, and the chosen answer.
    pub(crate) chosen: Option<(String, u8)>,
    /// The caption below the host's stage.
    pub(crate) sentence: String,
    /// The nodes that the host's lesson names, or whose menu the host has open.
    pub(crate) named: Vec<NodeId>,
    /// Whether the host's cluster currently refuses requests.
    pub(crate) refuses_requests: bool,
    /// Whether the participant has dismissed the notice that the class has ended.
    pub(crate) is_dismissed: bool,
}

impl ParticipantView {
    /// Whether the page currently mirrors the host.
    pub(crate) fn follows(&self) -> bool {
        !self.has_copy && self.status != ConnectionState::Over
    }

    /// Whether a question is open for this participant.
    pub(crate) fn is_asked(&self) -> bool {
        self.follows() && self.class.question.as_ref().is_some_and(|put| put.tally.is_none())
    }

    /// The participant's answer to this question.
    pub(crate) fn choice(&self, question: &ClassQuestion) -> Option<u8> {
        let (_, choice) = self.chosen.as_ref().filter(|(of, _)| *of == key(question))?;
        Some(*choice)
    }
}

/// Identifies a question in this tab.
fn key(question: &ClassQuestion) -> String {
    format!("{} {}", question.number, question.text)
}

/// Takes part in a class until it is dropped.
pub(crate) struct Participant {
    inner: Rc<Inner>,
    _timer: Interval,
    _listeners: [Option<EventListener>; 2],
}

struct Inner {
    session: Session,
    target: FollowTarget,
    id: String,
    on_event: Callback<ClassEvent>,
    connection: RefCell<Option<Connection>>,
    /// Shared with the components that render it.
    view: RefCell<Rc<ParticipantView>>,
    /// Whether the user was already warned that the cluster has diverged from the host's.
    has_warned: Cell<bool>,
    /// When the last message came, in milliseconds since the page began.
    last_message_at: Cell<f64>,
    /// Polls until the cluster has caught up with the instant at which the class ended.
    ending: RefCell<Option<Timeout>>,
}

impl Participant {
    /// Joins the class. The page accepts no actions until the host's cluster has arrived.
    #[inline(never)]
    pub(crate) fn start(
        session: Session,
        target: FollowTarget,
        on_event: Callback<ClassEvent>,
    ) -> Self {
        let is_window = target != FollowTarget::Host;
        let has_copy = !is_window && restore_copy(&session);
        if !has_copy {
            let (empty, behavior) = {
                let playground = session.look();
                (playground.recording().clone(), playground.behavior())
            };
            session.send(Event::Background(Input::Mirror(MirrorUpdate::Run(empty, behavior))));
        }
        // A second window takes a new id on each load, so that the host sends it the whole state.
        let id = page::session_get(ID_KEY).filter(|_| !is_window).unwrap_or_else(page::random_id);
        page::session_set(ID_KEY, &id);
        let name = page::local_get(NAME_KEY).unwrap_or_default();
        let client =
            page::session_get(CLIENT_KEY).filter(|_| !is_window).and_then(|it| it.parse().ok());
        let chosen = page::session_get(ANSWER_KEY).and_then(|stored| {
            let (choice, question) = stored.split_at_checked(1)?;
            Some((question.to_string(), choice.parse().ok()?))
        });
        let view = ParticipantView {
            has_copy,
            is_window,
            client,
            name,
            chosen,
            ..ParticipantView::default()
        };
        let inner = Rc::new(Inner {
            session,
            target,
            id,
            on_event,
            connection: RefCell::default(),
            view: Rc::new(view).into(),
            has_warned: Cell::default(),
            last_message_at: page::now().into(),
            ending: RefCell::default(),
        });
        inner.connect();
        let [trying, waking, leaving] = [(); 3].map(|()| Rc::downgrade(&inner));
        let timer = Interval::new(RETRY_INTERVAL_MS, move || with(&trying, Inner::try_again));
        let listener = page::document().map(|document| {
            // A phone that wakes up reconnects at once.
            EventListener::new(&document, "visibilitychange", move |_| {
                with(&waking, Inner::try_again);
            })
        });
        let left = page::window().map(|window| {
            EventListener::new(&window, "pagehide", move |_| with(&leaving, |it| it.save_copy()))
        });
        Self { inner, _timer: timer, _listeners: [listener, left] }
    }

    pub(crate) fn view(&self) -> Rc<ParticipantView> {
        Rc::clone(&self.inner.view.borrow())
    }

    /// Passes a request on to the page whose cluster is shown.
    pub(crate) fn ask(&self, request: &ClientRequest) {
        self.inner.ask(request);
    }

    /// Adopts the host's caption, named nodes and refusal of requests.
    pub(crate) fn set_host_focus(&self, look: &HostFocus) {
        self.inner.change(|view| {
            view.sentence.clone_from(&look.sentence);
            view.named.clone_from(&look.named);
            view.refuses_requests = look.refuses_requests;
        });
    }

    /// Dismisses the notice that the class has ended.
    pub(crate) fn dismiss(&self) {
        self.inner.change(|view| view.is_dismissed = true);
        self.inner.notify_change();
    }

    /// Continues with a private copy of the cluster, from the shown instant.
    pub(crate) fn take_copy(&self) {
        self.inner.change(|view| view.has_copy = true);
        self.inner.own_cluster();
    }

    /// Mirrors the host again.
    pub(crate) fn go_back(&self) {
        self.inner.change(|view| (view.has_copy, view.status) = (false, ConnectionState::Joining));
        // The hub sends the whole run on a new connection.
        self.inner.connect();
        self.inner.notify_change();
    }

    /// Answers the current question.
    pub(crate) fn answer(&self, choice: u8) {
        let put = self.inner.view.borrow().class.question.clone();
        if let Some(put) = put {
            let chosen = (key(&put), choice);
            page::session_set(ANSWER_KEY, &format!("{choice}{}", chosen.0));
            self.inner.change(|view| view.chosen = Some(chosen));
            self.inner.send(&FromParticipant::Answer { question: put.number, choice });
            self.inner.notify_change();
        }
    }

    pub(crate) fn rename(&self, name: &str) {
        let name = tidy(name, LIMITS.name_letters).unwrap_or_default();
        page::local_set(NAME_KEY, &name);
        self.inner.change(|view| view.name = name);
        self.inner.join();
        self.inner.notify_change();
    }
}

/// Reopens the private copy that this tab had before a reload. Returns whether there was one.
fn restore_copy(session: &Session) -> bool {
    let stored = page::session_get(COPY_KEY).and_then(|text| Archive::parse(&text).ok());
    page::session_remove(COPY_KEY);
    stored.map(|run| session.send(Event::open(run, RunSource::Tab(None)))).is_some()
}

impl Inner {
    fn connect(self: &Rc<Self>) {
        let inner = Rc::downgrade(self);
        let handler = move |event| with(&inner, |inner| inner.on_connection_event(event));
        let connection = match &self.target {
            FollowTarget::Host => Connection::to_hub(PATH, handler),
            FollowTarget::Window(id) => {
                let (to_host, to_windows) = channel_names(id);
                Connection::to_windows(&to_windows, &to_host, handler)
            }
        };
        *self.connection.borrow_mut() = Some(connection);
    }

    /// Reconnects if the connection is lost. In a second window, sends a heartbeat instead.
    fn try_again(self: &Rc<Self>) {
        let is_lost = self.view.borrow().status == ConnectionState::Lost;
        match self.target {
            FollowTarget::Host if is_lost => self.connect(),
            FollowTarget::Host => {}
            FollowTarget::Window(_) => {
                self.join();
                if page::now() - self.last_message_at.get() > HEARTBEAT_TIMEOUT_MS {
                    self.set_connection_state(ConnectionState::Lost);
                }
            }
        }
    }

    fn on_connection_event(self: &Rc<Self>, event: ConnectionEvent) {
        self.last_message_at.set(page::now());
        match event {
            ConnectionEvent::Open => self.join(),
            ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
                Ok(message) => self.handle_message(message),
                Err(why) => self.set_connection_state(ConnectionState::Refused(why.to_string())),
            },
            ConnectionEvent::Closed(Some(reason)) => {
                self.set_connection_state(ConnectionState::Refused(reason))
            }
            ConnectionEvent::Closed(None) => {
                if self.view.borrow().status != ConnectionState::Over
                    && self.ending.borrow().is_none()
                {
                    self.set_connection_state(ConnectionState::Lost);
                }
            }
        }
    }

    fn handle_message(self: &Rc<Self>, message: ToParticipant) {
        match message {
            ToParticipant::Welcome { .. } if self.target != FollowTarget::Host => {
                if self.view.borrow().status == ConnectionState::Lost {
                    self.set_connection_state(ConnectionState::Follows);
                }
            }
            ToParticipant::Welcome { client } => {
                client.iter().for_each(|client| page::session_set(CLIENT_KEY, &client.to_string()));
                self.change(|view| view.client = client);
                self.own_client();
                self.notify_change();
            }
            ToParticipant::Shows(news) => self.follow(&news),
            ToParticipant::Look(bytes) => {
                // The look is unreadable if no host is watching, or if the host has another version. Use the default
                // then.
                let look = read(&bytes, LIMITS.look_bytes).unwrap_or_default();
                self.on_event.emit(ClassEvent::Look(Box::new(look)));
            }
            ToParticipant::Class(class) => {
                let number = |class: &ClassView| class.question.as_ref().map(|put| put.number);
                let is_new = number(&class) != number(&self.view.borrow().class);
                self.change(|view| view.class = class);
                self.notify_change();
                if is_new && self.view.borrow().is_asked() {
                    self.on_event.emit(ClassEvent::Asked);
                }
            }
            // These answers come from the cluster, and the mirrored run shows them already.
            ToParticipant::Answer { status: 200 | 404 | 412, .. } => {}
            ToParticipant::Answer { body, .. } => {
                self.session.show_error(&body);
            }
            ToParticipant::Ended => self.end(),
        }
    }

    /// Ends the class: once the cluster has caught up with the host's, it becomes the participant's own.
    fn end(self: &Rc<Self>) {
        if !self.session.look().has_arrived() {
            let inner = Rc::downgrade(self);
            let again = Timeout::new(100, move || with(&inner, Inner::end));
            *self.ending.borrow_mut() = Some(again);
            return;
        }
        let has_copy = self.view.borrow().has_copy;
        self.set_connection_state(ConnectionState::Over);
        if !has_copy {
            self.own_cluster();
        }
    }

    /// Saves the private copy on `pagehide`, so that a reload restores it.
    fn save_copy(&self) {
        if !self.view.borrow().follows() {
            page::session_set(COPY_KEY, &self.session.look().archive().to_string());
        }
    }

    fn follow(&self, news: &RunUpdate) {
        if !self.view.borrow().follows() {
            return;
        }
        let inputs = news.for_mirror(&self.session.look());
        match inputs {
            Ok(inputs) => {
                // The playground never refuses mirrored input.
                let apply = |input| self.session.send(Event::Background(input));
                inputs.into_iter().for_each(apply);
                self.set_connection_state(ConnectionState::Follows);
            }
            Err(why) => self.set_connection_state(ConnectionState::Refused(why.to_string())),
        }
        if self.session.look().has_diverged() && !self.has_warned.replace(true) {
            let words = "This page's cluster differs from the host's, perhaps because the versions differ. Reload \
            the page.";
            self.session.show_problem(words);
        }
    }

    /// Treats the participant's client as the user's own, but only while the page mirrors the host.
    fn own_client(&self) {
        let view = self.view.borrow();
        self.session.send(HubEvent::OwnClient(view.client.filter(|_| view.follows())));
    }

    /// Stops mirroring, so that the user controls the cluster.
    fn own_cluster(&self) {
        self.own_client();
        self.session.send(Event::Background(Input::Mirror(MirrorUpdate::End)));
        self.notify_change();
    }

    fn ask(&self, request: &ClientRequest) {
        let message = FromParticipant::Request(request.to_string());
        let words = if self.view.borrow().status != ConnectionState::Follows {
            "The connection to the class is lost: the request was not sent."
        } else if write(&message).len() > LIMITS.participant_message_bytes {
            "The request was not sent: it is too long for a class."
        } else {
            return self.send(&message);
        };
        self.session.show_problem(words);
    }

    fn join(&self) {
        let view = self.view.borrow();
        let (id, name, client) = (self.id.clone(), view.name.clone(), view.client);
        self.send(&FromParticipant::Join { id, name, client });
    }

    fn send(&self, message: &FromParticipant) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }

    fn set_connection_state(&self, status: ConnectionState) {
        if self.view.borrow().status != status {
            self.change(|view| view.status = status);
            self.notify_change();
        }
    }

    fn change(&self, change: impl FnOnce(&mut ParticipantView)) {
        change(Rc::make_mut(&mut self.view.borrow_mut()));
    }

    fn notify_change(&self) {
        self.on_event.emit(ClassEvent::Changed);
    }
}
