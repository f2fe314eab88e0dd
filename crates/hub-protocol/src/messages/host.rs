//! All messages at `/hub/page`. The library offers [`FromPage`] and [`FromHub`], so those can't
//! grow, but the types around them can.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::following::{FromFollower, ToFollower};
use crate::limits::LIMITS;
use crate::messages::{FromHub, FromPage, Message, MessageError, OfferedRun, read};

/// The version that introduced these types.
const FIRST_VERSION: u16 = 4;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PageMessage {
    /// Up to version 3, this is the whole message.
    Run(FromPage),
    /// Asks for [`HubMessage::Folder`].
    Hello,
    /// The page shows another run than the store's. A class sends its requests to that one.
    StepAside,
    /// An offer that makes the host leave, if there is one. A page of version 3 repeats its offer
    /// instead.
    TakeOver {
        brings: OfferedRun,
        token: String,
    },
    Follower(FromFollower),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HubMessage {
    /// Up to version 3, this is the whole message.
    Run(FromHub),
    /// Where the store keeps its data; `None` if the hub isn't a store.
    Folder(Option<StoreLocation>),
    /// A sentence for the host about a problem of the hub.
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
        if matches!(self, Self::Follower(_)) { 5 } else { FIRST_VERSION }
    }
}

impl Message for HubMessage {
    fn since(&self) -> u16 {
        if matches!(self, Self::Follower(_)) { 5 } else { FIRST_VERSION }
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

fn read_or_wrap<Old: DeserializeOwned, New: DeserializeOwned>(
    bytes: &[u8],
    wrap: fn(Old) -> New,
) -> Result<New, MessageError> {
    if bytes.first_chunk().is_some_and(|version| u16::from_le_bytes(*version) < FIRST_VERSION) {
        return read(bytes, LIMITS.host_message_bytes).map(wrap);
    }
    read(bytes, LIMITS.host_message_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::write;

    #[test]
    fn a_location_is_sent_as_the_name_that_earlier_versions_expect() {
        let shop = StoreLocation::Folder("shop".into());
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
