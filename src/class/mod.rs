//! The page in a class: as its host, as a participant, or as a second window of the host's browser.

pub(crate) mod bar;
pub(crate) mod host;
pub(crate) mod looking;
pub(crate) mod panel;
pub(crate) mod participant;
mod questions;
pub(crate) mod second_window;

use kvorum_hub_protocol::Command;

use crate::browser::page;
use crate::browser::page::Behind;
use crate::class::looking::Look;

/// What this page is when it begins.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// On its own.
    Alone,
    /// It offers to play the hub's live run. In a class only the token makes it the host; elsewhere it is empty.
    /// `is_back`: it was the host before it was loaded again.
    Host { token: String, is_back: bool },
    /// It shows what another page does.
    Participant(Whom),
}

/// Whom a participant follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Whom {
    /// The host of the class that the hub holds.
    Host,
    /// Another window of this browser, which has drawn this id.
    Window(String),
}

/// The parameter of a second window.
const FOLLOW: &str = "follow";

impl Part {
    /// As the address and whoever serves this page say.
    pub(crate) fn here() -> Self {
        if let Some(id) = page::parameter(FOLLOW) {
            return Self::Participant(Whom::Window(id));
        }
        match page::behind() {
            Behind::Nothing | Behind::Etcd => Self::Alone,
            Behind::Hub => Self::Host { token: String::new(), is_back: false },
            Behind::Class => {
                let given = page::take_fragment("host=");
                given.iter().for_each(|token| page::remember(TOKEN, token));
                let is_back = given.is_none();
                match page::recall(TOKEN) {
                    Some(token) => Self::Host { token, is_back },
                    None => Self::Participant(Whom::Host),
                }
            }
        }
    }
}

/// Where a tab keeps the token, so that the host stays the host after a reload.
const TOKEN: &str = "kvorum-host";

/// Messages to the page about a class.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ClassNews {
    /// Something is different: render.
    Changed,
    /// A question was put, which this page can answer.
    Asked,
    /// The host looks at something else.
    Look(Box<Look>),
}

/// Requests of the user in a class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClassAsk {
    /// As a participant: to go on with the cluster on one's own.
    TakeCopy,
    /// After the class: that it has ended was read.
    Dismiss,
    GoBack,
    Answer(u8),
    Rename(String),
    /// Opens the form for requests.
    Request,
    /// A command of the host.
    Command(Command),
    /// Opens a second window, for a projector.
    SecondWindow,
}
