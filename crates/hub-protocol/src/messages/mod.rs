//! The messages that browser tabs exchange with the server, and their binary encoding.
//!
//! The first two bytes of a message give the protocol version that introduced it, in little-endian
//! order. The rest uses the [postcard format](https://postcard.jamesmunns.com/wire-format):
//!
//! - Fields are written in the order in which they're declared.
//! - An enum starts with the zero-based index of its variant.
//! - Numbers are varints, except for `u8` and `bool`, which take one byte.
//! - Strings and lists are prefixed with their length.
//! - An `Option` is written as 0 for `None`, or as 1 followed by the value.
//!
//! The receiver accepts every version from 2 up to its own. A tab and a server with different
//! versions can therefore communicate as long as they use messages that both of them know. See
//! `docs/reference/hub-messages.md` for examples.
//!
//! Neither side trusts the other. If a message is malformed, too long, or from a newer version, the
//! receiver rejects it and says why. It never allocates memory based on a length prefix before the
//! data has arrived.

pub(crate) mod batch;
pub(crate) mod host;
pub(crate) mod participant;

use std::fmt;

use kvorum_script::CurlAnswer;
use kvorum_trace::format;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use self::participant::{FromParticipant, ToParticipant};
use super::class::{Command, HostView};
use super::requests::store::StoreRequest;
use super::run::update::{Position, RunUpdate};
use crate::requests::live::LiveRequest;

/// The version of the messages. A new version adds variants to the types in `host.rs`, and
/// changes none that exist.
pub const VERSION: u16 = 5;

/// The oldest version that can be read.
const MIN_VERSION: u16 = 2;

/// A message between a page and the hub.
pub trait Message: Serialize {
    /// The version that introduced it.
    fn since(&self) -> u16 {
        MIN_VERSION
    }
}

impl Message for FromPage {}

impl Message for FromHub {
    fn since(&self) -> u16 {
        if matches!(self, Self::Request { .. }) { 3 } else { MIN_VERSION }
    }
}

impl Message for FromParticipant {
    fn since(&self) -> u16 {
        if matches!(self, Self::Request(_)) { 3 } else { MIN_VERSION }
    }
}

impl Message for ToParticipant {}

// The messages about a real cluster.
impl Message for format::FromPage {}
impl Message for format::FromObserver {}

/// A message from a page to the hub.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromPage {
    /// The page can play the live run. The hub answers with [`FromHub::Host`] or
    /// [`FromHub::Hosted`]. The token proves that the page may lead the class; it is empty if there
    /// is no class.
    Offer { brings: OfferedRun, token: String },
    /// Changes in the run that the host shows.
    Shows(RunUpdate),
    /// The entry in which the host's browser saves the run, if it does.
    KeptAs(Option<StorageEntry>),
    /// The host's current view, for the pages that follow it. The hub forwards it without reading
    /// it.
    Look(Vec<u8>),
    /// A command from the host for its class.
    Class(Command),
    /// How a terminal's request ended.
    Answer { ticket: u64, status: u16, body: String },
    /// The request came after the page had left the run, and was not executed.
    Declined { ticket: u64 },
    /// The page no longer plays the live run. The hub continues from the last position.
    Leave,
}

/// The run that a page has when it offers to host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OfferedRun {
    /// No run worth keeping.
    Nothing,
    /// A run that the page's browser saved. It replaces the live run only if nobody has used that,
    /// or the hub is new and can repeat its writes.
    Kept,
    /// A run of its own. It replaces the live run, unless that has acknowledged writes which the
    /// hub can't repeat: then the page gets it, and keeps both.
    Run,
    /// The live run, which the page left at this position. The page continues there if no terminal
    /// has changed the run since.
    Left(Position),
}

/// A message from the hub to a page that can host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromHub {
    /// The page is now the host: of this run or, without one, of the run that it shows.
    Host(Option<LiveRun>),
    /// Another page is the host.
    Hosted,
    /// A request from a terminal, or from a participant with a page of version 2.
    Ask { ticket: u64, request: StoreRequest },
    /// The class, as its host sees it.
    Class(HostView),
    /// A request from a participant, as a line of the script language with the participant's
    /// client: `as c1 set city Oslo`.
    Request { ticket: u64, line: String },
}

impl LiveRequest {
    /// The message that forwards the request to the host's page.
    pub fn to_host(&self, ticket: u64) -> FromHub {
        match self.clone() {
            Self::Store(request) => FromHub::Ask { ticket, request },
            Self::Client(request) => FromHub::Request { ticket, line: request.to_string() },
        }
    }
}

/// A run as it is handed over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LiveRun {
    /// The text of its `SavedRun`.
    pub text: String,
    /// The entry in which a browser saves it, if one does.
    pub kept_as: Option<StorageEntry>,
}

/// An entry of a browser's storage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageEntry {
    pub id: String,
    pub line: String,
    pub name: String,
}

impl FromPage {
    /// The answer to a terminal's request.
    pub fn answer(ticket: u64, answer: CurlAnswer) -> Self {
        let CurlAnswer { status, body } = answer;
        Self::Answer { ticket, status, body }
    }
}

/// Why a message can't be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageError {
    /// It exceeds the size limit.
    TooLong,
    /// It has this unsupported version.
    Version(u16),
    /// Some of it is missing, or was changed.
    Damaged,
}

/// Short enough for the reason in a WebSocket close frame, which is limited to 123 bytes.
impl fmt::Display for MessageError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLong => write!(f, "the message is too long"),
            Self::Version(version) => write!(
                f,
                "the app and the server have different versions ({version}, {VERSION}); reload the \
                 page or restart the server"
            ),
            Self::Damaged => write!(f, "the message is damaged"),
        }
    }
}

impl std::error::Error for MessageError {}

/// Writes a message.
pub fn write<T: Message>(message: &T) -> Vec<u8> {
    // Can't fail: postcard supports all types in messages.
    let content = postcard::to_allocvec(message).unwrap_or_default();
    [&message.since().to_le_bytes()[..], &content].concat()
}

/// Reads exactly one message of at most `max` bytes. The length is checked before anything is
/// parsed.
pub fn read<T: DeserializeOwned>(bytes: &[u8], max: usize) -> Result<T, MessageError> {
    if bytes.len() > max {
        return Err(MessageError::TooLong);
    }
    let (version, content) = bytes.split_first_chunk().ok_or(MessageError::Damaged)?;
    match u16::from_le_bytes(*version) {
        MIN_VERSION..=VERSION => {}
        other => return Err(MessageError::Version(other)),
    }
    match postcard::take_from_bytes(content) {
        Ok((message, [])) => Ok(message),
        Ok(_) | Err(_) => Err(MessageError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;

    use super::*;

    fn ask() -> FromHub {
        let parameters = vec![("key".to_string(), "color".to_string())];
        let request = StoreRequest { path: "get".to_string(), parameters, client: None };
        FromHub::Ask { ticket: 7, request }
    }

    #[test]
    fn a_message_is_read_as_it_was_written() {
        assert_eq!(read(&write(&ask()), 100), Ok(ask()));
        assert_eq!(read::<FromHub>(&write(&ask()), 10), Err(MessageError::TooLong));
    }

    #[test]
    fn a_damaged_message_is_refused() {
        let whole = write(&ask());
        for length in 0..whole.len() {
            assert_eq!(read::<FromHub>(&whole[..length], 100), Err(MessageError::Damaged));
        }
        let more = [&whole[..], &[0]].concat();
        assert_eq!(read::<FromHub>(&more, 100), Err(MessageError::Damaged));
    }

    /// The bytes are those of version 2.
    #[test]
    fn messages_of_the_version_before_are_the_same() {
        let get: &[u8] = b"\x03get\x01\x03key\x05color\x00";
        let asked = [&[2, 0, 2, 7], get].concat();
        assert_eq!((read(&asked, 100), write(&ask())), (Ok(ask()), asked));
        let FromHub::Ask { request, .. } = ask() else { panic!("it asks") };
        let (ask, asked) = (FromParticipant::Ask(request), [&[2, 0, 1], get].concat());
        assert_eq!((read(&asked, 100), write(&ask)), (Ok(ask), asked));
        // A `NodeId` is encoded like a plain number.
        let names = vec![NodeId(3), NodeId(300)];
        assert_eq!(postcard::to_allocvec(&names), postcard::to_allocvec(&[3_u32, 300].to_vec()));
        assert_eq!(serde_json::to_string(&names).unwrap(), "[3,300]");
    }

    /// An older reader then reports different versions, instead of a damaged message.
    #[test]
    fn a_new_message_has_the_new_version() {
        let line = "delete color".to_string();
        assert_eq!(write(&FromParticipant::Request(line.clone()))[..3], [3, 0, 3]);
        assert_eq!(write(&FromHub::Request { ticket: 7, line })[..4], [3, 0, 4, 7]);
    }

    #[test]
    fn another_version_is_named() {
        let mut bytes = write(&ask());
        bytes[0] = 99;
        let unreadable = read::<FromHub>(&bytes, 100).unwrap_err();
        assert_eq!(unreadable, MessageError::Version(99));
        let sentence = "the app and the server have different versions (99, 5); reload the page or \
            restart the server";
        assert_eq!(unreadable.to_string(), sentence);
        assert!(sentence.len() <= 123);
    }
}
