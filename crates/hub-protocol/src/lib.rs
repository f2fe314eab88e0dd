//! The messages between pages and the hub: their types, their limits, and the answers to a
//! terminal's requests. This crate does no I/O. The server is `kvorum_server`, the page's side in
//! `src/class`.
//!
//! The hub holds one *live run*. A page that plays it is its *host*. Without a host, the hub plays
//! the run itself. The player answers requests to the cluster ([`LiveRequest`]) and reports changes
//! of the run ([`RunUpdate`]).
//!
//! A *class* is a live run with participants. They follow the host's page, send requests to its
//! cluster, and answer its questions.
//!
//! # Connections
//!
//! A page opens a WebSocket to the hub that served it:
//!
//! | address | who connects |
//! |---|---|
//! | `/hub/page` | a page that can play the live run |
//! | `/hub/class` | a participant of a class |
//! | `/hub/etcd` | a page that shows a real cluster of any kind |
//!
//! Each binary frame holds one message; `message.rs` explains its bytes. If the hub ends a
//! connection because of a message from the page, the closing frame gives the reason as a sentence.
//! Where a network blocks WebSockets, pages of the first two kinds poll over HTTP instead
//! (`crates/server/src/polling.rs`).
//!
//! # A page that can play the run
//!
//! 1. The page sends [`FromPage::Offer`]. In a class, it needs the host's token.
//! 2. The hub answers [`FromHub::Host`], with a run if the page has to continue one. If another
//!    page plays already, it answers [`FromHub::Hosted`]. A run that nobody has used yet comes at
//!    its beginning, before the first election.
//! 3. The host sends [`FromPage::Shows`] whenever something is new: another run, more actions,
//!    another position.
//! 4. The hub passes requests on as [`FromHub::Ask`] or [`FromHub::Request`]. The host replies with
//!    [`FromPage::Answer`], or with [`FromPage::Declined`] if it has left the run.
//! 5. [`FromPage::Leave`], or the end of the connection, gives the run back to the hub.
//!
//! With [`PageMessage::TakeOver`] in place of its offer, a page makes the host leave.
//!
//! # A page that follows a store
//!
//! Before its offer, a page sends [`PageMessage::Hello`]. A *store*, which is a hub with `--data`
//! or `--listen`, answers with the name of its folder, and turns every offer away. The page then
//! follows it with [`FromFollower`] and [`ToFollower`], which `following/` explains.
//!
//! # A participant of a class
//!
//! 1. The page sends [`FromParticipant::Join`]. The hub answers [`ToParticipant::Welcome`], and
//!    sends nothing before.
//! 2. The hub sends [`ToParticipant::Shows`], [`ToParticipant::Look`] and [`ToParticipant::Class`]:
//!    first the present state, then each change. A slow page misses outdated positions, but never
//!    an action.
//! 3. The page sends requests as [`FromParticipant::Request`], and the hub passes them to the
//!    player of the run. Each is a line of the script language: `set`, `get`, `delete` or `cas`.
//!    Anything else is refused. The answer has a status as over HTTP, and 412 where `cas` found
//!    another value.
//! 4. [`ToParticipant::Ended`] is the last message.
//!
//! Apart from the base of a run, no message contains the state of the cluster. The participant's
//! page plays the same recording to the same position, and compares the digest.
//!
//! # A page that shows a real etcd
//!
//! The hub sends everything that it observes as lines of a trace. The page sends lines of the
//! script language. The types are in `crates/trace/src/trace.rs`.
//!
//! `docs/reference/hub-messages.md` has example messages with their bytes, and the limits.

mod batch;
mod capacity;
mod client_request;
mod following;
mod gateway;
mod host_message;
mod lab;
mod limits;
mod lineage;
mod live_request;
mod message;
mod news;
mod participant;
mod prepared_questions;
mod repair;
mod run_change;
mod state;
mod status;
mod store_request;

pub use batch::{add, split};
pub use capacity::{MAX_STORE_BYTES, MAX_STORE_KEYS};
pub use client_request::{ClientRequest, ClientRequestError};
pub use following::{
    Cursor, Feed, Follower, FromFollower, Replacement, Seen, ToFollower, WholeRun,
};
pub use gateway::Gateway;
pub use host_message::{HubMessage, PageMessage, StoreLocation};
pub use kvorum_playground::tidy;
pub use lab::{BuildState, LAB_PATH, LabStatus, MAX_MODULE_NODES, MODULES_PATH};
pub use limits::{LIMITS, Limits};
pub use lineage::{contains_actions, is_successor, is_untouched};
pub use live_request::LiveRequest;
pub use message::{
    FromHub, FromPage, LiveRun, Message, MessageError, OfferedRun, StorageEntry, VERSION, read,
    write,
};
pub use news::{Extent, Position, RunUpdate, UpdateTracker};
pub use participant::{FromParticipant, ToParticipant};
pub use prepared_questions::{BadQuestions, MAX_QUESTIONS_CHARS, PreparedQuestion};
pub use repair::{has_experiment, repair_advice};
pub use run_change::{RunChange, follow};
pub use state::{ClassQuestion, ClassView, Command, HostView, Person, RequestPolicy};
pub use status::{health_answer, observed_state};
pub use store_request::{StoreRequest, outside_answer};
