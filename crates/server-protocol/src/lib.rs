//! The protocol between the browser app and the Kvorum server.
//!
//! This crate defines the messages and their limits. It does no I/O, which is left to
//! `kvorum_server` on the server and to `src/features/class` in the app. To talk to Kvorum from
//! another program, use the HTTP API in `docs/reference/http.md` instead.
//!
//! Messages can change freely, as long as [`VERSION`] does too. But [`Position`], [`RequestPolicy`],
//! and [`ClassQuestion`] are also stored in data folders, so their JSON has to stay readable.
//!
//! In the code, a browser tab is a *page*. The server has one
//! shared simulation, the *live run*. A tab that runs this simulation is the *host*, and if there's
//! no host, the server runs it instead. Whichever side is running it responds to each
//! [`FromServer::Request`] and reports changes in a [`RunUpdate`].
//!
//! In a *class*, other people join the live run as *participants*. They follow what the host is
//! showing, send requests to the cluster, and answer the host's questions.
//!
//! # Where things are
//!
//! - `messages/` defines the messages and their encoding, and [`LIMITS`] lists their limits.
//! - `requests.rs` defines the requests of HTTP clients and of the participants in a class.
//! - `run/` describes changes to a run so that others can follow it.
//! - `class/` defines the state of a class and its questions.
//! - `following/` lets a tab follow a store.
//! - `lab.rs` reports the build status of a Go lab.
//!
//! # Connections
//!
//! A tab opens a WebSocket to the server that it was loaded from, using one of these paths:
//!
//! | Path | Used by |
//! |---|---|
//! | `/hub/page` | A tab that can host the live run |
//! | `/hub/class` | A participant in a class |
//! | `/hub/etcd` | A tab that shows a real cluster, whether or not it runs etcd |
//!
//! Each binary frame contains one message, encoded as described in `messages/mod.rs`. If the server
//! closes a connection because of a message it received, the close frame explains why. On networks
//! that block WebSockets, the first two kinds of connection fall back to HTTP polling (see
//! `crates/server/src/tabs/polling.rs`).
//!
//! # Hosting the live run
//!
//! 1. The tab offers to be the host by sending [`FromPage::Offer`]. In a class, the offer must
//!    include the host's token.
//! 2. The server replies with [`FromServer::Host`], which includes a run if the tab needs to continue
//!    one. If nobody has used that run yet, it starts from the beginning, before the first
//!    election. If there's already a host, the server replies with [`FromServer::Hosted`] instead.
//! 3. The host sends [`FromPage::Shows`] whenever it switches runs, adds actions, or moves to a
//!    different point in the run.
//! 4. The server forwards client requests as [`FromServer::Request`]. The host replies with
//!    [`FromPage::Answer`], or with [`FromPage::Declined`] if it has left the run.
//! 5. When the host sends [`FromPage::Leave`] or disconnects, the server takes the run back.
//!
//! To replace the current host, a tab sets `take_over` in its offer.
//!
//! # Following a store
//!
//! A server that was started with `--data` or `--listen` is called a *store*. It always runs the
//! cluster itself, so it rejects every offer. A tab sends [`FromPage::Hello`] before making its
//! offer, and a store replies with the name of its data folder. The tab then follows the store
//! using the [`FromFollower`] and [`ToFollower`] messages, as described in `following/mod.rs`.
//!
//! # Joining a class
//!
//! 1. The tab sends [`FromParticipant::Join`]. The server's first message is the reply,
//!    [`ToParticipant::Welcome`].
//! 2. The server uses [`ToParticipant::Shows`], [`ToParticipant::Look`], and
//!    [`ToParticipant::Class`] to send the current state and then each change. A slow tab may skip
//!    outdated playback positions, but it never misses an action.
//! 3. The tab sends requests as [`FromParticipant::Request`], and the server forwards them to
//!    whichever side is running the cluster. Each request must be a read, a write, or a watch in
//!    the script language. Responses carry an HTTP status code, which is 409 if a write's condition
//!    didn't hold.
//! 4. When the class ends, the server sends [`ToParticipant::Ended`] as its last message.
//!
//! Apart from the checkpoint that a run starts from, the cluster's state is never sent. Instead,
//! each participant replays the same recording to the same position and compares digests to confirm
//! that it has reached the same state.
//!
//! # Watching a real cluster
//!
//! The server sends everything it observes as lines of a trace, and the tab sends commands in the
//! script language. These messages, `FromObserver` and a separate `FromPage`, are defined in
//! `crates/trace/src/format/mod.rs`.

mod class;
mod following;
mod lab;
mod limits;
mod messages;
mod requests;
mod run;

pub use class::prepared_questions::{BadQuestions, MAX_QUESTIONS_CHARS, PreparedQuestion};
pub use class::{ClassQuestion, ClassView, Command, HostView, Person, RequestPolicy};
pub use following::{
    Cursor, Feed, Follower, FromFollower, Replacement, Seen, ToFollower, WholeRun,
};
pub use kvorum_playground::gateway::{MAX_STORE_BYTES, MAX_STORE_KEYS};
pub use kvorum_playground::tidy;
pub use lab::{BuildState, LAB_PATH, LabStatus, MAX_MODULE_NODES, MODULES_PATH};
pub use limits::{LIMITS, Limits};
pub use messages::batch::{BatchError, add, split, split_at_most};
pub use messages::host::{FromPage, FromServer, LiveRun, OfferedRun, StorageEntry, StoreLocation};
pub use messages::participant::{FromParticipant, ToParticipant};
pub use messages::{MessageError, VERSION, read, write};
pub use requests::{ClientRequest, ClientRequestError};
pub use run::change::{RunChange, inputs_for_mirror};
pub use run::lineage::{contains_actions, continues, is_successor, is_untouched};
pub use run::update::{Extent, Position, RunUpdate, UpdateTracker};
