//! A second window of this browser that shows what this page does: the stage for the room on a projector, while the
//! teacher's notes stay here. No hub is needed for it.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use gloo_timers::callback::Interval;
use kvorum_course::question_of;
use kvorum_hub_protocol::{
    ClassView, Extent, FromParticipant, LIMITS, ToParticipant, UpdateTracker, read, write,
};
use yew::Callback;

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::browser::page;
use crate::class::host_focus::HostFocusHandle;
use crate::class::{ClassEvent, FOLLOW_PARAMETER};
use crate::state::session::Session;

/// How often updates are sent to the other window, in milliseconds.
const UPDATE_INTERVAL_MS: u32 = 100;

/// After this much silence, the other window counts as closed.
pub(super) const HEARTBEAT_TIMEOUT_MS: f64 = 7_000.0;

/// The session storage key of this tab's channel id, so that its windows keep following after a reload.
const ID_KEY: &str = "kvorum-windows";

/// The names of the two broadcast channels for this id: to the host, and to the windows.
pub(super) fn channel_names(id: &str) -> (String, String) {
    (format!("kvorum-{id}-host"), format!("kvorum-{id}-windows"))
}

/// The other windows of this page.
pub(crate) struct SecondWindow {
    inner: Rc<Inner>,
    timer: RefCell<Option<Interval>>,
}

struct Inner {
    session: Session,
    focus: HostFocusHandle,
    on_event: Callback<ClassEvent>,
    connection: RefCell<Option<Connection>>,
    sent: RefCell<SentToWindows>,
    /// The id of the window that sent the last heartbeat, and when it arrived.
    last_heartbeat: RefCell<Option<(String, f64)>>,
    is_open: Cell<bool>,
}

/// The state that was last sent to the windows.
struct SentToWindows {
    tracker: UpdateTracker,
    look: Vec<u8>,
    class: Option<ClassView>,
}

impl Default for SentToWindows {
    fn default() -> Self {
        Self { tracker: UpdateTracker::new(Extent::Branch), look: Vec::new(), class: None }
    }
}

impl SecondWindow {
    /// Reconnects to the windows that this tab had before a reload. A participant has none: any id that it finds is the
    /// opener's, because the browser copies session storage into a new window.
    pub(crate) fn new(
        is_participant: bool,
        session: Session,
        focus: HostFocusHandle,
        on_event: Callback<ClassEvent>,
    ) -> Self {
        let inner = Rc::new(Inner {
            session,
            focus,
            on_event,
            connection: RefCell::default(),
            sent: RefCell::default(),
            last_heartbeat: RefCell::default(),
            is_open: Cell::default(),
        });
        let windows = Self { inner, timer: RefCell::default() };
        if is_participant {
            page::session_remove(ID_KEY);
        }
        page::session_get(ID_KEY).iter().for_each(|id| windows.connect(id));
        windows
    }

    /// Opens another window.
    pub(crate) fn open(&self) {
        let id = page::session_get(ID_KEY).unwrap_or_else(|| {
            let id = page::random_id();
            page::session_set(ID_KEY, &id);
            id
        });
        if self.timer.borrow().is_none() {
            self.connect(&id);
        }
        if !page::open_window(&format!("?{FOLLOW_PARAMETER}={id}&projector")) {
            let words = "The browser has blocked the second window: allow this page to open one.";
            self.inner.session.show_problem(words);
        }
    }

    /// Whether another window shows this page.
    pub(crate) fn is_open(&self) -> bool {
        self.inner.is_open.get()
    }

    fn connect(&self, id: &str) {
        let (to_host, to_windows) = channel_names(id);
        let inner = Rc::downgrade(&self.inner);
        let on_event = move |event| {
            if let (ConnectionEvent::Message(bytes), Some(inner)) = (event, inner.upgrade()) {
                inner.on_heartbeat(&bytes);
            }
        };
        let connection = Connection::to_windows(&to_host, &to_windows, on_event);
        *self.inner.connection.borrow_mut() = Some(connection);
        let inner = Rc::clone(&self.inner);
        *self.timer.borrow_mut() =
            Some(Interval::new(UPDATE_INTERVAL_MS, move || inner.send_updates()));
    }
}

impl Inner {
    /// Handles a window's heartbeat. A new window gets the whole state with the next update.
    fn on_heartbeat(&self, bytes: &[u8]) {
        let Ok(FromParticipant::Join { id, .. }) = read(bytes, LIMITS.participant_message_bytes)
        else {
            return;
        };
        let known = self.last_heartbeat.borrow().as_ref().is_some_and(|(known, _)| *known == id);
        if !known {
            self.sent.take();
        }
        *self.last_heartbeat.borrow_mut() = Some((id, page::now()));
        // The reply shows the window that this page is alive.
        self.send(&ToParticipant::Welcome { client: None });
    }

    fn send_updates(&self) {
        let since = self.last_heartbeat.borrow().as_ref().map(|(_, at)| page::now() - at);
        let is_open = since.is_some_and(|since| since < HEARTBEAT_TIMEOUT_MS);
        if self.is_open.replace(is_open) != is_open {
            self.on_event.emit(ClassEvent::Changed);
        }
        if !is_open {
            self.last_heartbeat.take();
            return;
        }
        let mut sent = self.sent.borrow_mut();
        if let Some(news) = sent.tracker.news(&self.session.look()) {
            self.send(&ToParticipant::Shows(news));
        }
        if let Some(look) = self.focus.news(&mut sent.look) {
            self.send(&ToParticipant::Look(look));
        }
        let class =
            self.session.page().hub.class().map(|hosted| hosted.class.clone()).unwrap_or_else(
                || ClassView {
                    question: self.session.page().caption().as_ref().and_then(question_of),
                    ..ClassView::default()
                },
            );
        if sent.class.as_ref() != Some(&class) {
            self.send(&ToParticipant::Class(class.clone()));
            sent.class = Some(class);
        }
    }

    fn send(&self, message: &ToParticipant) {
        if let Some(connection) = &*self.connection.borrow() {
            connection.send(&write(message));
        }
    }
}
