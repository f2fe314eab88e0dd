//! A participant: this page shows what the host of a class does, or what another window of this browser does.

use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use kvorum_hub_protocol::{
    ClassQuestion, ClassView, ClientRequest, FromParticipant, LIMITS, News, ToParticipant, read,
    tidy, write,
};
use kvorum_playground::{Archive, Input, Mirror};
use kvorum_raft::NodeId;
use kvorum_render::format::sentences::sentence;
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::page;
use crate::class::looking::Look;
use crate::class::second_window::{SILENCE_MS, names};
use crate::class::{ClassNews, Whom};
use crate::state::notice::Notice;
use crate::state::session::Session;

const PATH: &str = "/hub/class";

/// How often a lost connection is tried again, and another window is told that this one is there, in milliseconds.
const AGAIN_MS: u32 = 2_000;

/// Where a tab keeps the id that it has drawn, so that it is the same participant after a reload.
const ID: &str = "kvorum-participant";

/// Where a tab keeps what it has answered last, a digit and the question, and the number of its client.
const CHOSEN: &str = "kvorum-answered";
const CLIENT: &str = "kvorum-client";

/// Where a tab keeps a participant's own cluster over a reload.
const COPY: &str = "kvorum-copy";

/// The name that a participant gave, as this browser keeps it.
const NAME: &str = "kvorum-name";

/// How it is with the connection.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Standing {
    #[default]
    Joining,
    Follows,
    /// The connection is lost, and tried again.
    Lost,
    /// The class has refused this page, for this reason.
    Refused(String),
    /// The host has ended the class. The cluster is the participant's own.
    Over,
}

/// A participant as it is shown.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ParticipantView {
    pub(crate) standing: Standing,
    /// Whether it goes on with the cluster on its own.
    pub(crate) has_copy: bool,
    /// Whether this is a second window of the host.
    pub(crate) is_window: bool,
    /// The number of its client.
    pub(crate) client: Option<u32>,
    pub(crate) name: String,
    pub(crate) class: ClassView,
    /// The question that it has answered last, and its choice.
    pub(crate) chosen: Option<(String, u8)>,
    /// What the host reads below its stage.
    pub(crate) sentence: String,
    /// The nodes that the host has before it.
    pub(crate) named: Vec<NodeId>,
    /// Whether the host's cluster takes no request now.
    pub(crate) refuses_requests: bool,
    /// Whether it was read that the class has ended.
    pub(crate) is_dismissed: bool,
}

impl ParticipantView {
    /// Whether it shows what the host does.
    pub(crate) fn follows(&self) -> bool {
        !self.has_copy && self.standing != Standing::Over
    }

    /// Whether it can answer a question.
    pub(crate) fn is_asked(&self) -> bool {
        self.follows() && self.class.question.as_ref().is_some_and(|put| put.tally.is_none())
    }

    /// What it has answered to this question.
    pub(crate) fn choice(&self, question: &ClassQuestion) -> Option<u8> {
        let (_, choice) = self.chosen.as_ref().filter(|(of, _)| *of == key(question))?;
        Some(*choice)
    }
}

/// What a question is known by in this tab.
fn key(question: &ClassQuestion) -> String {
    format!("{} {}", question.number, question.text)
}

/// Takes part for as long as it is kept.
pub(crate) struct Participant {
    inner: Rc<Inner>,
    _timer: Interval,
    _listeners: [Option<EventListener>; 2],
}

struct Inner {
    session: Session,
    whom: Whom,
    id: String,
    on_news: Callback<ClassNews>,
    connection: RefCell<Option<Connection>>,
    /// Shared with whoever renders it.
    view: RefCell<Rc<ParticipantView>>,
    /// Whether it was told that the host is of another version.
    has_complained: Cell<bool>,
    /// When the last message came, in milliseconds since the page began.
    heard_at: Cell<f64>,
    /// Waits until the cluster is where the class has ended.
    ending: RefCell<Option<Timeout>>,
}

impl Participant {
    /// Joins. Until the host's cluster is there, nothing can be done on this page.
    #[inline(never)]
    pub(crate) fn start(session: Session, whom: Whom, on_news: Callback<ClassNews>) -> Self {
        let is_window = whom != Whom::Host;
        let has_copy = !is_window && takes_up_copy(&session);
        if !has_copy {
            let (empty, behavior) = {
                let playground = session.look();
                (playground.recording().clone(), playground.behavior())
            };
            // What comes from whom it follows is never refused.
            let _ = session.apply_quietly(Input::Mirror(Mirror::Run(empty, behavior)));
        }
        // A second window is another one each time, so that it is told all.
        let id = page::recall(ID).filter(|_| !is_window).unwrap_or_else(page::draw_id);
        page::remember(ID, &id);
        let name = page::kept(NAME).unwrap_or_default();
        let client = page::recall(CLIENT).filter(|_| !is_window).and_then(|it| it.parse().ok());
        let chosen = page::recall(CHOSEN).and_then(|kept| {
            let (choice, question) = kept.split_at_checked(1)?;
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
            whom,
            id,
            on_news,
            connection: RefCell::default(),
            view: Rc::new(view).into(),
            has_complained: Cell::default(),
            heard_at: page::now().into(),
            ending: RefCell::default(),
        });
        inner.connect();
        let [asking, trying, looking, leaving] = [(); 4].map(|()| Rc::downgrade(&inner));
        inner
            .session
            .on_request(Callback::from(move |request| with(&asking, |it| it.ask(&request))));
        let timer = Interval::new(AGAIN_MS, move || with(&trying, Inner::try_again));
        let document = page::window().and_then(|window| window.document());
        let listener = document.map(|document| {
            // A phone that slept comes back at once.
            EventListener::new(&document, "visibilitychange", move |_| {
                with(&looking, Inner::try_again);
            })
        });
        let window = page::window();
        let left = window.map(|window| {
            EventListener::new(&window, "pagehide", move |_| with(&leaving, |it| it.keep_copy()))
        });
        Self { inner, _timer: timer, _listeners: [listener, left] }
    }

    pub(crate) fn view(&self) -> Rc<ParticipantView> {
        Rc::clone(&self.inner.view.borrow())
    }

    /// The host looks there.
    pub(crate) fn host_is_at(&self, look: &Look) {
        self.inner.change(|view| {
            view.sentence.clone_from(&look.sentence);
            view.named.clone_from(&look.named);
            view.refuses_requests = look.refuses_requests;
        });
    }

    /// That the class has ended was read.
    pub(crate) fn dismiss(&self) {
        self.inner.change(|view| view.is_dismissed = true);
        self.inner.tell();
    }

    /// Goes on with the cluster on one's own, from the instant that is shown.
    pub(crate) fn take_copy(&self) {
        self.inner.change(|view| view.has_copy = true);
        self.inner.own_cluster();
    }

    /// Shows again what the host does.
    pub(crate) fn go_back(&self) {
        self.inner.change(|view| (view.has_copy, view.standing) = (false, Standing::Joining));
        // A new connection is told the whole run.
        self.inner.connect();
        self.inner.tell();
    }

    /// Answers the question that is put.
    pub(crate) fn answer(&self, choice: u8) {
        let put = self.inner.view.borrow().class.question.clone();
        if let Some(put) = put {
            let chosen = (key(&put), choice);
            page::remember(CHOSEN, &format!("{choice}{}", chosen.0));
            self.inner.change(|view| view.chosen = Some(chosen));
            self.inner.say(&FromParticipant::Answer { question: put.number, choice });
            self.inner.tell();
        }
    }

    pub(crate) fn rename(&self, name: &str) {
        let name = tidy(name, LIMITS.name_letters).unwrap_or_default();
        page::keep(NAME, &name);
        self.inner.change(|view| view.name = name);
        self.inner.join();
        self.inner.tell();
    }
}

/// Opens the cluster of one's own that this tab had before a reload. Returns whether there was one.
fn takes_up_copy(session: &Session) -> bool {
    let kept = page::recall(COPY).and_then(|text| Archive::parse(&text).ok());
    page::forget(COPY);
    kept.is_some_and(|run| session.apply_quietly(Input::Open(Box::new(run))).is_ok())
}

fn with(inner: &Weak<Inner>, act: impl FnOnce(&Rc<Inner>)) {
    if let Some(inner) = inner.upgrade() {
        act(&inner);
    }
}

impl Inner {
    fn connect(self: &Rc<Self>) {
        let inner = Rc::downgrade(self);
        let hear = move |event| with(&inner, |inner| inner.hear(event));
        let connection = match &self.whom {
            Whom::Host => Connection::to_hub(PATH, hear),
            Whom::Window(id) => {
                let (to_host, to_windows) = names(id);
                Connection::to_windows(&to_windows, &to_host, hear)
            }
        };
        *self.connection.borrow_mut() = Some(connection);
    }

    /// Connects once more if the connection is lost; tells another window that this one is still there.
    fn try_again(self: &Rc<Self>) {
        let is_lost = self.view.borrow().standing == Standing::Lost;
        match self.whom {
            Whom::Host if is_lost => self.connect(),
            Whom::Host => {}
            Whom::Window(_) => {
                self.join();
                if page::now() - self.heard_at.get() > SILENCE_MS {
                    self.stand(Standing::Lost);
                }
            }
        }
    }

    fn hear(self: &Rc<Self>, event: ConnectionEvent) {
        self.heard_at.set(page::now());
        match event {
            ConnectionEvent::Open => self.join(),
            ConnectionEvent::Message(bytes) => match read(&bytes, LIMITS.host_message_bytes) {
                Ok(message) => self.obey(message),
                Err(why) => self.stand(Standing::Refused(why.to_string())),
            },
            ConnectionEvent::Closed(Some(reason)) => self.stand(Standing::Refused(reason)),
            ConnectionEvent::Closed(None) => {
                if self.view.borrow().standing != Standing::Over && self.ending.borrow().is_none() {
                    self.stand(Standing::Lost);
                }
            }
        }
    }

    fn obey(self: &Rc<Self>, message: ToParticipant) {
        match message {
            ToParticipant::Welcome { .. } if self.whom != Whom::Host => {
                if self.view.borrow().standing == Standing::Lost {
                    self.stand(Standing::Follows);
                }
            }
            ToParticipant::Welcome { client } => {
                client.iter().for_each(|client| page::remember(CLIENT, &client.to_string()));
                self.change(|view| view.client = client);
                self.own_client();
                self.tell();
            }
            ToParticipant::Shows(news) => self.follow(&news),
            ToParticipant::Look(bytes) => {
                // Where nobody looks, or a host of another version, there is nothing to be shown.
                let look = read(&bytes, LIMITS.look_bytes).unwrap_or_default();
                self.on_news.emit(ClassNews::Look(Box::new(look)));
            }
            ToParticipant::Class(class) => {
                let number = |class: &ClassView| class.question.as_ref().map(|put| put.number);
                let is_new = number(&class) != number(&self.view.borrow().class);
                self.change(|view| view.class = class);
                self.tell();
                if is_new && self.view.borrow().is_asked() {
                    self.on_news.emit(ClassNews::Asked);
                }
            }
            // Those of the cluster are seen in it.
            ToParticipant::Answer { status: 200 | 404 | 412, .. } => {}
            ToParticipant::Answer { body, .. } => {
                self.session.tell(Notice::problem(sentence(&body)));
            }
            ToParticipant::Ended => self.end(),
        }
    }

    /// The class has ended: the cluster is the participant's own once it is where the class was.
    fn end(self: &Rc<Self>) {
        if !self.session.look().has_arrived() {
            let inner = Rc::downgrade(self);
            let again = Timeout::new(100, move || with(&inner, Inner::end));
            *self.ending.borrow_mut() = Some(again);
            return;
        }
        let has_copy = self.view.borrow().has_copy;
        self.stand(Standing::Over);
        if !has_copy {
            self.own_cluster();
        }
    }

    /// The page is left: a cluster of one's own is there again after a reload.
    fn keep_copy(&self) {
        if !self.view.borrow().follows() {
            page::remember(COPY, &self.session.look().archive().to_string());
        }
    }

    fn follow(&self, news: &News) {
        if !self.view.borrow().follows() {
            return;
        }
        let told = news.for_mirror(&self.session.look());
        match told {
            Ok(inputs) => {
                // What comes from whom it follows is never refused.
                let apply = |input| drop(self.session.apply_quietly(input));
                inputs.into_iter().for_each(apply);
                self.stand(Standing::Follows);
            }
            Err(why) => self.stand(Standing::Refused(why.to_string())),
        }
        if self.session.look().has_diverged() && !self.has_complained.replace(true) {
            let words = "This page's cluster differs from the host's, perhaps because the versions differ. Reload \
            the page.";
            self.session.tell(Notice::problem(words));
        }
    }

    /// The client of this participant is the user only while the cluster is the host's.
    fn own_client(&self) {
        let view = self.view.borrow();
        self.session.set_own_client(view.client.filter(|_| view.follows()));
    }

    /// The cluster belongs to this page from now on.
    fn own_cluster(&self) {
        self.own_client();
        let _ = self.session.apply(Input::Mirror(Mirror::End));
        self.tell();
    }

    fn ask(&self, request: &ClientRequest) {
        let message = FromParticipant::Request(request.to_string());
        let words = if self.view.borrow().standing != Standing::Follows {
            "The connection to the class is lost: the request was not sent."
        } else if write(&message).len() > LIMITS.participant_message_bytes {
            "The request was not sent: it is too long for a class."
        } else {
            return self.say(&message);
        };
        self.session.tell(Notice::problem(words));
    }

    fn join(&self) {
        let view = self.view.borrow();
        let (id, name, client) = (self.id.clone(), view.name.clone(), view.client);
        self.say(&FromParticipant::Join { id, name, client });
    }

    fn say(&self, message: &FromParticipant) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }

    fn stand(&self, standing: Standing) {
        if self.view.borrow().standing != standing {
            self.change(|view| view.standing = standing);
            self.tell();
        }
    }

    fn change<T>(&self, change: impl FnOnce(&mut ParticipantView) -> T) -> T {
        change(Rc::make_mut(&mut self.view.borrow_mut()))
    }

    fn tell(&self) {
        self.on_news.emit(ClassNews::Changed);
    }
}
