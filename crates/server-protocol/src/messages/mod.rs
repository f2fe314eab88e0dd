//! The messages that browser tabs exchange with the server, and their binary encoding.
//!
//! The first two bytes of a message give the protocol version, in little-endian order. The rest
//! uses the [postcard format](https://postcard.jamesmunns.com/wire-format):
//!
//! - Fields are written in the order in which they're declared.
//! - An enum starts with the zero-based index of its variant.
//! - Numbers are varints, except for `u8` and `bool`, which take one byte.
//! - Strings and lists are prefixed with their length.
//! - An `Option` is written as 0 for `None`, or as 1 followed by the value.
//!
//! Both sides must have the same version. The app is served by the server that it talks to, so they
//! differ only if a tab was left open during an upgrade, and that tab is told to reload.
//!
//! Neither side trusts the other. If a message is malformed, too long, or from another version, the
//! receiver rejects it and says why. It never allocates memory based on a length prefix before the
//! data has arrived.

pub(crate) mod batch;
pub(crate) mod host;
pub(crate) mod participant;

use serde::Serialize;
use serde::de::DeserializeOwned;

/// The protocol version. Bump it whenever a type in any message changes, which
/// `tests/repository/protocol_version.rs` checks.
pub const VERSION: u16 = 9;

/// Why a message can't be read.
///
/// Its text fits the reason in a WebSocket close frame, which is limited to 123 bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    /// It has more than this many bytes.
    #[error("the message is longer than {0} bytes")]
    TooLong(usize),
    /// It has this unsupported version.
    #[error(
        "the app and the server have different versions ({0}, {VERSION}); reload the page or \
         restart the server"
    )]
    Version(u16),
    /// It's incomplete or malformed.
    #[error("the message is damaged")]
    Damaged,
}

/// Encodes a message, prefixed with the protocol version.
///
/// For example, here's what the app sends when a participant named Ada joins a class:
///
/// ```
/// use kvorum_server_protocol::{FromParticipant, VERSION, write};
///
/// let join = FromParticipant::Join { id: "7f3a".into(), name: "Ada".into(), client: None };
/// let parts: [&[u8]; 5] = [
///     &VERSION.to_le_bytes(),
///     b"\x00",     // The index of the `Join` variant
///     b"\x047f3a", // The length of `id`, followed by its contents
///     b"\x03Ada",  // The length of `name`, followed by its contents
///     b"\x00",     // `None` for `client`
/// ];
/// assert_eq!(write(&join), parts.concat());
/// ```
pub fn write<T: Serialize>(message: &T) -> Vec<u8> {
    // Can't fail: postcard supports all types in messages.
    let content = postcard::to_vec(message).unwrap_or_default();
    [&VERSION.to_le_bytes()[..], &content].concat()
}

/// Decodes exactly one message of at most `max` bytes. The length is checked before anything is
/// parsed.
pub fn read<T: DeserializeOwned>(bytes: &[u8], max: usize) -> Result<T, MessageError> {
    if bytes.len() > max {
        return Err(MessageError::TooLong(max));
    }

    let (version, content) = bytes.split_first_chunk().ok_or(MessageError::Damaged)?;
    let version = u16::from_le_bytes(*version);
    if version != VERSION {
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
    use kvorum_api::{LiveRequest, Route};
    use kvorum_raft::NodeId;

    use super::*;
    use crate::FromServer;

    fn get_request() -> FromServer {
        let route = Route::parse_with_query("get?key=color").unwrap();
        FromServer::Request { ticket: 7, request: LiveRequest::http(route) }
    }

    #[test]
    fn a_message_round_trips() {
        assert_eq!(read(&write(&get_request()), 100), Ok(get_request()));
    }

    #[test]
    fn a_message_over_the_size_limit_is_rejected() {
        assert_eq!(read::<FromServer>(&write(&get_request()), 10), Err(MessageError::TooLong(10)));
    }

    #[test]
    fn a_message_with_missing_or_extra_bytes_is_rejected() {
        let whole = write(&get_request());

        for length in 0..whole.len() {
            assert_eq!(read::<FromServer>(&whole[..length], 100), Err(MessageError::Damaged));
        }

        let more = [&whole[..], &[0]].concat();
        assert_eq!(read::<FromServer>(&more, 100), Err(MessageError::Damaged));
    }

    #[test]
    fn a_node_id_is_encoded_as_a_plain_number() {
        let ids = vec![NodeId(3), NodeId(300)];

        assert_eq!(postcard::to_vec(&ids), postcard::to_vec(&[3_u32, 300].to_vec()));
        assert_eq!(serde_json::to_string(&ids).unwrap(), "[3,300]");
    }

    #[test]
    fn an_older_or_newer_message_is_rejected_with_both_versions() {
        for version in [VERSION - 1, VERSION + 1] {
            let mut bytes = write(&get_request());
            bytes[..2].copy_from_slice(&version.to_le_bytes());

            let error = read::<FromServer>(&bytes, 100).unwrap_err();

            let expected = format!(
                "the app and the server have different versions ({version}, {VERSION}); reload \
                 the page or restart the server"
            );
            assert_eq!(error.to_string(), expected);

            // The text must fit in a WebSocket close frame.
            assert!(expected.len() <= 123);
        }
    }
}
