//! A second window of this browser that shows what this page does: the stage for the room on a projector, while the
//! teacher's notes stay here. No hub is needed for it.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_timers::callback::Interval;
use kvorum_hub_protocol::{
    ClassView, Extent, FromParticipant, LIMITS, Teller, ToParticipant, question_of, read, write,
};
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::page;
use crate::class::looking::Looking;
use crate::class::{ClassNews, FOLLOW};
use crate::state::notice::Notice;
use crate::state::session::Session;

/// How often updates are sent to the other window, in milliseconds.
const EVERY_MS: u32 = 100;

/// After this much silence, the other window counts as closed.
pub(super) const SILENCE_MS: f64 = 7_000.0;

/// The session storage key of this tab's channel id, so that its windows keep following after a reload.
const ID: &str = "kvorum-windows";

/// The names of the two broadcast channels for this id: to the host, and to the windows.
pub(super) fn names(id: &str) -> (String, String) {
    (format!("kvorum-{id}-host"), format!("kvorum-{id}-windows"))
}

/// The other windows of this page.
pub(crate) struct SecondWindow {
    inner: Rc<Inner>,
    timer: RefCell<Option<Interval>>,
}

struct Inner {
    session: Session,
    looking: Looking,
    /// The class, where there is one.
    class: Rc<dyn Fn() -> Option<ClassView>>,
    on_news: Callback<ClassNews>,
    connection: RefCell<Option<Connection>>,
    told: RefCell<Told>,
    /// The id of the window that sent the last heartbeat, and when it arrived.
    heard: RefCell<Option<(String, f64)>>,
    is_open: Cell<bool>,
}

/// The state that was last sent to the windows.
struct Told {
    teller: Teller,
    look: Vec<u8>,
    class: Option<ClassView>,
}

impl Default for Told {
    fn default() -> Self {
        Self { teller: Teller::new(Extent::Branch), look: Vec::new(), class: None }
    }
}

impl SecondWindow {
    /// Reconnects to the windows that this tab had before a reload. A participant has none: any id that it finds is the
    /// opener's, because the browser copies session storage into a new window.
    pub(crate) fn new(
        is_participant: bool,
        session: Session,
        looking: Looking,
        class: Rc<dyn Fn() -> Option<ClassView>>,
        on_news: Callback<ClassNews>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session,
            looking,
            class,
            on_news,
            connection: RefCell::default(),
            told: RefCell::default(),
            heard: RefCell::default(),
            is_open: Cell::default(),
        });
        let windows = Self { inner, timer: RefCell::default() };
        if is_participant {
            page::forget(ID);
        }
        page::recall(ID).iter().for_each(|id| windows.speak(id));
        windows
    }

    /// Opens another window.
    pub(crate) fn open(&self) {
        let id = page::recall(ID).unwrap_or_else(|| {
            let id = page::draw_id();
            page::remember(ID, &id);
            id
        });
        if self.timer.borrow().is_none() {
            self.speak(&id);
        }
        if !page::open_window(&format!("?{FOLLOW}={id}&projector")) {
            let words = "The browser has blocked the second window: allow this page to open one.";
            self.inner.session.tell(Notice::problem(words));
        }
    }

    /// Whether another window shows this page.
    pub(crate) fn is_open(&self) -> bool {
        self.inner.is_open.get()
    }

    fn speak(&self, id: &str) {
        let (to_host, to_windows) = names(id);
        let inner = Rc::downgrade(&self.inner);
        let hear = move |event| {
            if let (ConnectionEvent::Message(bytes), Some(inner)) = (event, inner.upgrade()) {
                inner.hear(&bytes);
            }
        };
        let connection = Connection::to_windows(&to_host, &to_windows, hear);
        *self.inner.connection.borrow_mut() = Some(connection);
        let inner = Rc::clone(&self.inner);
        *self.timer.borrow_mut() = Some(Interval::new(EVERY_MS, move || inner.tell()));
    }
}

impl Inner {
    /// Handles a window's heartbeat. A new window gets the whole state with the next update.
    fn hear(&self, bytes: &[u8]) {
        let Ok(FromParticipant::Join { id, .. }) = read(bytes, LIMITS.participant_message_bytes)
        else {
            return;
        };
        let known = self.heard.borrow().as_ref().is_some_and(|(known, _)| *known == id);
        if !known {
            self.told.take();
        }
        *self.heard.borrow_mut() = Some((id, page::now()));
        // The reply shows the window that this page is alive.
        self.say(&ToParticipant::Welcome { client: None });
    }

    fn tell(&self) {
        let since = self.heard.borrow().as_ref().map(|(_, at)| page::now() - at);
        let is_open = since.is_some_and(|since| since < SILENCE_MS);
        if self.is_open.replace(is_open) != is_open {
            self.on_news.emit(ClassNews::Changed);
        }
        if !is_open {
            self.heard.take();
            return;
        }
        let mut told = self.told.borrow_mut();
        if let Some(news) = told.teller.news(&self.session.look()) {
            self.say(&ToParticipant::Shows(news));
        }
        if let Some(look) = self.looking.news(&mut told.look) {
            self.say(&ToParticipant::Look(look));
        }
        let class = (self.class)().unwrap_or_else(|| ClassView {
            question: self.session.caption().as_ref().and_then(question_of),
            ..ClassView::default()
        });
        if told.class.as_ref() != Some(&class) {
            self.say(&ToParticipant::Class(class.clone()));
            told.class = Some(class);
        }
    }

    fn say(&self, message: &ToParticipant) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }
}
