//! The page's side of a real cluster: the connection to the hub that observes it, and its buttons
//! in the header.

mod held_messages;

use std::cell::RefCell;
use std::rc::Rc;

use gloo_timers::callback::Timeout;
use kvorum_hub_protocol::LIMITS;
use kvorum_trace::{FromPage, HubCommand, Source};
use yew::{Html, Properties, component, html};

use crate::browser::connection::{Connection, ConnectionEvent};
use crate::model::run::observed::{ObservedCluster, ObservedEvent};
use crate::ui::session::Session;

pub(crate) use self::held_messages::HeldMessages;

/// The delay before reconnecting to a lost hub.
const RECONNECT_DELAY_MS: u32 = 1_000;

/// Observes the hub's real cluster until it is dropped.
pub(crate) struct Observer {
    line: Rc<RefCell<HubLink>>,
}

#[derive(Default)]
struct HubLink {
    connection: Option<Connection>,
    next: Option<Timeout>,
}

impl Observer {
    pub(crate) fn start(session: &Session) -> Self {
        let observer = Self { line: Rc::default() };
        connect(&observer.line, session);
        observer
    }

    #[inline(never)]
    pub(crate) fn send(&self, command: HubCommand) {
        let message = kvorum_hub_protocol::write(&match command {
            HubCommand::Do(lines) => FromPage::Do(lines.join("\n")),
            HubCommand::Try(line) => FromPage::Try(line),
            HubCommand::Type(text) => FromPage::Type(text),
        });
        if let Some(connection) = &self.line.borrow().connection {
            connection.send(&message);
        }
    }
}

impl Drop for Observer {
    fn drop(&mut self) {
        *self.line.borrow_mut() = HubLink::default();
    }
}

fn connect(line: &Rc<RefCell<HubLink>>, session: &Session) {
    let (of_events, session) = (Rc::downgrade(line), session.clone());
    let connection = Connection::to_server("/hub/etcd", move |event| {
        let Some(line) = of_events.upgrade() else { return };
        match event {
            ConnectionEvent::Open => session.send(ObservedEvent::ConnectionChanged(None)),
            ConnectionEvent::Message(bytes) => {
                match kvorum_hub_protocol::read(&bytes, LIMITS.host_message_bytes) {
                    Ok(message) => session.send(ObservedEvent::Update(message)),
                    Err(why) => session.show_problem(why.to_string()),
                }
            }
            ConnectionEvent::Closed(reason) => {
                let gone = "The process running the real cluster has exited. Everything observed \
                    so far is still here, so save it as a recording before you restart the \
                    process.";
                session.send(ObservedEvent::ConnectionChanged(Some(
                    reason.unwrap_or_else(|| gone.to_string()),
                )));
                let again = {
                    let (line, session) = (Rc::downgrade(&line), session.clone());
                    Timeout::new(RECONNECT_DELAY_MS, move || {
                        if let Some(line) = line.upgrade() {
                            connect(&line, &session);
                        }
                    })
                };
                line.borrow_mut().next = Some(again);
            }
        }
    });
    line.borrow_mut().connection = Some(connection);
}

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    pub(crate) observed: ObservedCluster,
}

/// The part of the header that replaces the controls for simulated clusters.
#[component]
pub(crate) fn ObservedButtons(props: &Props) -> Html {
    let Props { session, observed } = props;
    let saving = session.clone();
    let on_save = move |_| saving.save_recording();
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
