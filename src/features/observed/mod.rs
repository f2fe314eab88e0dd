//! Connects the app to the Kvorum server that observes a real cluster, and provides the header's
//! buttons for that cluster or a recording of it.

mod held_messages;

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_server_protocol::LIMITS;
use kvorum_trace::{FromPage, ServerCommand, Source};
use yew::{Html, Properties, component, html};

use crate::features::shared::connection::{Connection, ConnectionEvent};
use crate::model::features::observed::{ObservedCluster, ObservedEvent};
use crate::ui::session::Session;

pub(crate) use self::held_messages::HeldMessages;

const RECONNECT_DELAY_MS: u32 = 1_000;

/// The message for a connection that closed without giving a reason.
const PROCESS_EXITED: &str = "The process running the real cluster has exited. Everything observed \
    so far is still here, so save it as a recording before you restart the process.";

/// Receives updates about the server's real cluster, and keeps reconnecting until it's dropped.
pub(crate) struct Observer {
    link: Rc<RefCell<ServerLink>>,
}

#[derive(Default)]
struct ServerLink {
    connection: Option<Connection>,
    reconnect_timer: Option<Timeout>,
}

impl Observer {
    pub(crate) fn start(session: &Session) -> Self {
        let observer = Self { link: Rc::default() };
        connect(&observer.link, session);
        observer
    }

    #[inline(never)]
    pub(crate) fn send(&self, command: ServerCommand) {
        let message = kvorum_server_protocol::write(&match command {
            ServerCommand::Do(lines) => FromPage::Do(lines.join("\n")),
            ServerCommand::Try(line) => FromPage::Try(line),
            ServerCommand::Type(text) => FromPage::Type(text),
        });
        if let Some(connection) = &self.link.borrow().connection {
            connection.send(&message);
        }
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        *self.link.borrow_mut() = ServerLink::default();
    }
}

/// Opens a connection to the server and forwards its updates to the session.
fn connect(link: &Rc<RefCell<ServerLink>>, session: &Session) {
    // The link owns the connection, so a strong reference in its handler would form a cycle.
    let weak_link = Rc::downgrade(link);
    let session = session.clone();

    let connection = Connection::to_server("/hub/etcd", move |event| {
        let Some(link) = weak_link.upgrade() else { return };
        match event {
            ConnectionEvent::Open => session.send(ObservedEvent::ConnectionChanged(None)),
            ConnectionEvent::Message(bytes) => {
                match kvorum_server_protocol::read(&bytes, LIMITS.host_message_bytes) {
                    Ok(message) => session.send(ObservedEvent::Update(message)),
                    Err(error) => session.show_problem(error.to_string()),
                }
            }
            ConnectionEvent::Closed(reason) => {
                let reason = reason.unwrap_or_else(|| PROCESS_EXITED.to_string());
                session.send(ObservedEvent::ConnectionChanged(Some(reason)));
                schedule_reconnect(&link, &session);
            }
        }
    });
    link.borrow_mut().connection = Some(connection);
}

/// Connects again after a delay, unless the observer has been dropped by then.
fn schedule_reconnect(link: &Rc<RefCell<ServerLink>>, session: &Session) {
    let weak_link = Rc::downgrade(link);
    let session = session.clone();

    let timer = Timeout::new(RECONNECT_DELAY_MS, move || {
        if let Some(link) = weak_link.upgrade() {
            connect(&link, &session);
        }
    });
    link.borrow_mut().reconnect_timer = Some(timer);
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) observed: ObservedCluster,
}

/// The header's buttons for a real cluster or a recording, which replace the simulation's controls.
#[component]
pub(crate) fn ObservedButtons(props: &Props) -> Html {
    let Props { session, observed } = props;

    let on_save = {
        let session = session.clone();
        move |_| session.save_recording()
    };
    let on_close = session.sender().reform(|_| ObservedEvent::Close);

    html! {
        <>
            <button
                type="button"
                class="button text save-recording"
                onclick={on_save}
                title="Save everything observed so far to a file that you can open without the \
                    cluster"
            >
                { "Save recording" }
            </button>
            if observed.source == Source::File {
                <button
                    type="button"
                    class="button text"
                    onclick={on_close}
                    title="Return to the simulated cluster"
                >
                    { "Close recording" }
                </button>
            }
        </>
    }
}
