//! The messages sent over `/hub/page`, between the server and a tab that can host the live run or
//! follow a store.

use kvorum_api::{ApiResponse, LiveRequest, RealClient};
use serde::{Deserialize, Serialize};

use crate::class::{Command, HostView};
use crate::following::{FromFollower, ToFollower};
use crate::run::update::{Position, RunUpdate};

/// A message from a tab to the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromPage {
    /// Asks for [`FromServer::Location`].
    Hello,
    /// The tab offers to host the live run. The server replies with [`FromServer::Host`] or
    /// [`FromServer::Hosted`]. The token proves that the tab may lead the class, and it's empty if
    /// there's no class. If `take_over` is set, the tab replaces the current host.
    Offer { brings: OfferedRun, token: String, take_over: bool },
    /// Changes to the run that the host is showing.
    Shows(RunUpdate),
    /// The storage entry in which the host's browser is saving the run, if any.
    KeptAs(Option<StorageEntry>),
    /// The host's current view, for the tabs that follow it. The server forwards it without reading
    /// it.
    Look(Vec<u8>),
    /// A command from the host for its class.
    Class(Command),
    /// The response to a request that the server forwarded.
    Answer { ticket: u64, response: ApiResponse },
    /// The request arrived after the tab had left the run, so it wasn't executed.
    Declined { ticket: u64 },
    /// The tab has stopped hosting the live run. The server continues from the last position.
    Leave,
    /// The tab is showing a different run than the store's. In a class, requests go to that run.
    StepAside,
    /// A message with which the tab follows a store.
    Follower(FromFollower),
}

/// The run that a tab has when it offers to host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OfferedRun {
    /// No run worth keeping.
    Nothing,
    /// A run that the browser had saved. It replaces the live run only if nobody has used that run,
    /// or if the server is new and can repeat its writes.
    Kept,
    /// The tab's own run. It replaces the live run, unless that has acknowledged writes that the
    /// server can't repeat. In that case, the tab receives the live run and keeps both.
    Run,
    /// The live run, which the tab left at this position. The tab continues from there if no HTTP
    /// client has changed the run since.
    Left(Position),
}

/// A message from the server to a tab that can host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromServer {
    /// Where the store keeps its data, or `None` if the server isn't a store.
    Location(Option<StoreLocation>),
    /// The tab is now the host. It continues this run if there is one, or else the run that it's
    /// showing.
    Host(Option<LiveRun>),
    /// Another tab is the host.
    Hosted,
    /// A request from an HTTP client or a participant.
    Request { ticket: u64, request: LiveRequest },
    /// The class, as its host sees it.
    Class(HostView),
    /// Describes a problem on the server to the host.
    Warning(String),
    /// A message to a tab that follows a store.
    Follower(ToFollower),
    /// The programs that give their names in their HTTP requests. It's sent after `Location`, if
    /// there are any, and again whenever they've changed.
    RealClients(Vec<RealClient>),
}

/// A run that's being handed over to a new host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveRun {
    /// The text of its `SavedRun`.
    pub text: String,
    /// The storage entry in which a browser is saving it, if any.
    pub kept_as: Option<StorageEntry>,
}

/// Identifies a saved run in the browser's storage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageEntry {
    pub id: String,
    pub line: String,
    pub name: String,
}

/// Where a store keeps its data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoreLocation {
    Memory,
    /// The last part of the folder's path.
    Folder(String),
}

impl From<FromFollower> for FromPage {
    fn from(message: FromFollower) -> Self {
        Self::Follower(message)
    }
}

impl From<ToFollower> for FromServer {
    fn from(message: ToFollower) -> Self {
        Self::Follower(message)
    }
}
