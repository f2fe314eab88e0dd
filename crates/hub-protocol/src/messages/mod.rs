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
//! versions can therefore communicate as long as they use messages that both of them know.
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

/// The protocol version. A new version may add variants to the types in `host.rs`, but it must not
/// change existing ones.
pub const VERSION: u16 = 5;

/// The oldest version that can be read.
const MIN_VERSION: u16 = 2;

/// The version in which participants started sending requests as script lines.
const SCRIPT_REQUEST_VERSION: u16 = 3;

/// A message between a tab and the server.
pub trait Message: Serialize {
    /// The version that introduced it.
    fn since(&self) -> u16 {
        MIN_VERSION
    }
}

impl Message for FromPage {}

impl Message for FromHub {
    fn since(&self) -> u16 {
        if matches!(self, Self::Request { .. }) { SCRIPT_REQUEST_VERSION } else { MIN_VERSION }
    }
}

impl Message for FromParticipant {
    fn since(&self) -> u16 {
        if matches!(self, Self::Request(_)) { SCRIPT_REQUEST_VERSION } else { MIN_VERSION }
    }
}

impl Message for ToParticipant {}

// The messages about a real cluster.
impl Message for format::FromPage {}
impl Message for format::FromObserver {}

/// A message from a tab to the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromPage {
    /// The tab offers to host the live run. The server replies with [`FromHub::Host`] or
    /// [`FromHub::Hosted`]. The token proves that the tab may lead the class, and it's empty if
    /// there's no class.
    Offer { brings: OfferedRun, token: String },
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
    Answer { ticket: u64, status: u16, body: String },
    /// The request arrived after the tab had left the run, so it wasn't executed.
    Declined { ticket: u64 },
    /// The tab has stopped hosting the live run. The server continues from the last position.
    Leave,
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
pub enum FromHub {
    /// The tab is now the host. It continues this run if there is one, or else the run that it's
    /// showing.
    Host(Option<LiveRun>),
    /// Another tab is the host.
    Hosted,
    /// A request from an HTTP client, or from a participant whose tab uses version 2.
    Ask { ticket: u64, request: StoreRequest },
    /// The class, as its host sees it.
    Class(HostView),
    /// A participant's request, as a script line that names the participant's client, such as
    /// `as c1 set city Oslo`.
    Request { ticket: u64, line: String },
}

impl LiveRequest {
    /// The message that forwards the request to the host's tab.
    pub fn to_host(&self, ticket: u64) -> FromHub {
        match self.clone() {
            Self::Store(request) => FromHub::Ask { ticket, request },
            Self::Client(request) => FromHub::Request { ticket, line: request.to_string() },
        }
    }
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

impl FromPage {
    /// The message that responds to a forwarded request.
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
    /// It's incomplete or malformed.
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

/// Encodes a message, prefixed with the version that introduced it.
///
/// For example, here's what the app sends when a participant named Ada joins a class:
///
/// ```
/// use kvorum_hub_protocol::{FromParticipant, write};
///
/// let join = FromParticipant::Join { id: "7f3a".into(), name: "Ada".into(), client: None };
/// let parts: [&[u8]; 5] = [
///     b"\x02\x00", // Version 2, with the least significant byte first
///     b"\x00",     // The index of the `Join` variant
///     b"\x047f3a", // The length of `id`, followed by its contents
///     b"\x03Ada",  // The length of `name`, followed by its contents
///     b"\x00",     // `None` for `client`
/// ];
/// assert_eq!(write(&join), parts.concat());
/// ```
pub fn write<T: Message>(message: &T) -> Vec<u8> {
    // Can't fail: postcard supports all types in messages.
    let content = postcard::to_allocvec(message).unwrap_or_default();
    [&message.since().to_le_bytes()[..], &content].concat()
}

/// Decodes exactly one message of at most `max` bytes. The length is checked before anything is
/// parsed.
pub fn read<T: DeserializeOwned>(bytes: &[u8], max: usize) -> Result<T, MessageError> {
    if bytes.len() > max {
        return Err(MessageError::TooLong);
    }

    let (version, content) = bytes.split_first_chunk().ok_or(MessageError::Damaged)?;
    let version = u16::from_le_bytes(*version);
    if !(MIN_VERSION..=VERSION).contains(&version) {
        return Err(MessageError::Version(version));
    }

    // Bytes left over after the message also count as damage.
    match postcard::take_from_bytes(content) {
        Ok((message, [])) => Ok(message),
        Ok(_) | Err(_) => Err(MessageError::Damaged),
    }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;

    use super::*;

    fn get_request() -> FromHub {
        let parameters = vec![("key".to_string(), "color".to_string())];
        let request = StoreRequest { path: "get".to_string(), parameters, client: None };
        FromHub::Ask { ticket: 7, request }
    }

    #[test]
    fn a_message_round_trips() {
        assert_eq!(read(&write(&get_request()), 100), Ok(get_request()));
    }

    #[test]
    fn a_message_over_the_size_limit_is_rejected() {
        assert_eq!(read::<FromHub>(&write(&get_request()), 10), Err(MessageError::TooLong));
    }

    #[test]
    fn a_message_with_missing_or_extra_bytes_is_rejected() {
        let whole = write(&get_request());

        for length in 0..whole.len() {
            assert_eq!(read::<FromHub>(&whole[..length], 100), Err(MessageError::Damaged));
        }

        let more = [&whole[..], &[0]].concat();
        assert_eq!(read::<FromHub>(&more, 100), Err(MessageError::Damaged));
    }

    /// A message starts with its version in two bytes, followed by the tag of its variant.
    #[test]
    fn messages_from_version_2_keep_their_encoding() {
        let get: &[u8] = b"\x03get\x01\x03key\x05color\x00";

        // The server's message has ticket 7 before the request.
        let bytes = [&[2, 0, 2, 7], get].concat();
        assert_eq!((read(&bytes, 100), write(&get_request())), (Ok(get_request()), bytes));

        // A participant sends the same request without a ticket.
        let FromHub::Ask { request, .. } = get_request() else { panic!("expected `Ask`") };
        let message = FromParticipant::Ask(request);
        let bytes = [&[2, 0, 1], get].concat();
        assert_eq!((read(&bytes, 100), write(&message)), (Ok(message), bytes));
    }

    #[test]
    fn a_node_id_is_encoded_as_a_plain_number() {
        let ids = vec![NodeId(3), NodeId(300)];

        assert_eq!(postcard::to_allocvec(&ids), postcard::to_allocvec(&[3_u32, 300].to_vec()));
        assert_eq!(serde_json::to_string(&ids).unwrap(), "[3,300]");
    }

    /// An older reader then reports different versions, instead of a damaged message.
    #[test]
    fn messages_added_in_version_3_are_marked_with_that_version() {
        let line = "delete color".to_string();

        // The first two bytes are the version, and the third is the variant's tag.
        assert_eq!(write(&FromParticipant::Request(line.clone()))[..3], [3, 0, 3]);
        assert_eq!(write(&FromHub::Request { ticket: 7, line })[..4], [3, 0, 4, 7]);
    }

    #[test]
    fn a_version_mismatch_is_reported_with_both_versions() {
        let mut bytes = write(&get_request());
        bytes[0] = 99;

        let error = read::<FromHub>(&bytes, 100).unwrap_err();

        assert_eq!(error, MessageError::Version(99));
        let expected = "the app and the server have different versions (99, 5); reload the page or \
            restart the server";
        assert_eq!(error.to_string(), expected);

        // The text must fit in a WebSocket close frame.
        assert!(expected.len() <= 123);
    }
}
