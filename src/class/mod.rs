//! The page in a class: as its host, as a participant, or as a second window of the host's browser.

pub(crate) mod bar;
pub(crate) mod host;
pub(crate) mod host_focus;
pub(crate) mod panel;
pub(crate) mod participant;
mod questions;
pub(crate) mod second_window;

use std::rc::{Rc, Weak};

use kvorum_hub_protocol::Command;

use crate::class::host_focus::HostFocus;

/// The page that a participant follows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FollowTarget {
    /// The host of the hub's class.
    Host,
    /// Another window of this browser, with this random id.
    Window(String),
}

/// The query parameter that makes a page a second window.
pub(crate) const FOLLOW_PARAMETER: &str = "follow";

/// The session storage key of a class's token, so that the host stays the host after a reload.
pub(crate) const TOKEN_KEY: &str = "kvorum-host";

/// Messages to the page about a class.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ClassEvent {
    /// The state of the class has changed, so the page must render.
    Changed,
    /// The host has asked a question that this page can answer.
    Asked,
    /// The host's view has changed.
    Look(Box<HostFocus>),
}

/// Requests of the user in a class.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClassIntent {
    /// The participant continues with a private copy of the cluster.
    TakeCopy,
    /// Dismisses the notice that the class has ended.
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

/// Runs `act` unless the owner of a timer or a listener is gone.
fn with<T>(owner: &Weak<T>, act: impl FnOnce(&Rc<T>)) {
    if let Some(owner) = owner.upgrade() {
        act(&owner);
    }
}
