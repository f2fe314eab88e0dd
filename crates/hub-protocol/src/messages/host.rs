//! The messages sent over `/hub/page`. The library exports [`FromPage`] and [`FromHub`], so they
//! can't gain variants. New messages go in the types here, which wrap them.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::following::{FromFollower, ToFollower};
use crate::limits::LIMITS;
use crate::messages::{FromHub, FromPage, Message, MessageError, OfferedRun, read};

/// The version that introduced these types.
const FIRST_VERSION: u16 = 4;

/// The version that introduced the messages for following a store.
const FOLLOWER_VERSION: u16 = 5;

/// A message from a tab to the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PageMessage {
    /// In version 3 and earlier, this was sent without a wrapper.
    Run(FromPage),
    /// Asks for [`HubMessage::Folder`].
    Hello,
    /// The tab is showing a different run than the store's. In a class, requests go to that run.
    StepAside,
    /// An offer that replaces the current host, if there is one. A tab that uses version 3 repeats
    /// its offer instead.
    TakeOver {
        brings: OfferedRun,
        token: String,
    },
    Follower(FromFollower),
}

/// A message from the server to a tab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HubMessage {
    /// In version 3 and earlier, this was sent without a wrapper.
    Run(FromHub),
    /// Where the store keeps its data, or `None` if the server isn't a store.
    Folder(Option<StoreLocation>),
    /// Describes a problem on the server to the host.
    Warning(String),
    Follower(ToFollower),
}

/// Where a store keeps its data. It's sent as the folder's name, which is empty for memory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum StoreLocation {
    Memory,
    /// The last part of the folder's path.
    Folder(String),
}

impl From<String> for StoreLocation {
    fn from(name: String) -> Self {
        if name.is_empty() { Self::Memory } else { Self::Folder(name) }
    }
}

impl From<StoreLocation> for String {
    fn from(location: StoreLocation) -> Self {
        match location {
            StoreLocation::Memory => Self::new(),
            StoreLocation::Folder(name) => name,
        }
    }
}

impl Message for PageMessage {
    fn since(&self) -> u16 {
        if matches!(self, Self::Follower(_)) { FOLLOWER_VERSION } else { FIRST_VERSION }
    }
}

impl Message for HubMessage {
    fn since(&self) -> u16 {
        if matches!(self, Self::Follower(_)) { FOLLOWER_VERSION } else { FIRST_VERSION }
    }
}

impl From<FromPage> for PageMessage {
    fn from(message: FromPage) -> Self {
        Self::Run(message)
    }
}

impl From<FromFollower> for PageMessage {
    fn from(message: FromFollower) -> Self {
        Self::Follower(message)
    }
}

impl PageMessage {
    pub fn read(bytes: &[u8]) -> Result<Self, MessageError> {
        read_or_wrap(bytes, Self::Run)
    }
}

impl HubMessage {
    pub fn read(bytes: &[u8]) -> Result<Self, MessageError> {
        read_or_wrap(bytes, Self::Run)
    }
}

/// Decodes a message. One from before [`FIRST_VERSION`] has no wrapper, so `wrap` adds it.
fn read_or_wrap<Old: DeserializeOwned, New: DeserializeOwned>(
    bytes: &[u8],
    wrap: fn(Old) -> New,
) -> Result<New, MessageError> {
    let version = bytes.first_chunk().copied().map(u16::from_le_bytes);
    if version.is_some_and(|version| version < FIRST_VERSION) {
        return read(bytes, LIMITS.host_message_bytes).map(wrap);
    }
    read(bytes, LIMITS.host_message_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::write;

    #[test]
    fn a_store_location_keeps_the_encoding_that_earlier_versions_expect() {
        let shop = StoreLocation::Folder("shop".into());

        // The body is the message's tag and an optional folder name, which is empty for a store in
        // memory.
        for (location, body) in [
            (None, &b"\x01\x00"[..]),
            (Some(StoreLocation::Memory), b"\x01\x01\x00"),
            (Some(shop), b"\x01\x01\x04shop"),
        ] {
            let message = HubMessage::Folder(location);
            let bytes = write(&message);

            assert!(bytes.ends_with(body), "{bytes:?}");
            assert_eq!(HubMessage::read(&bytes).unwrap(), message);
        }
    }
}
