//! Projects a cluster's state to the plain data of [`view`](super::view).

pub mod cluster;
pub(crate) mod difference;
pub(crate) mod inspection;
pub mod keys;
pub(crate) mod motion;
pub(crate) mod program;
mod refusal;
pub mod request_trace;
pub mod rules;

use kvorum_determinism::digest::Digest;

pub use difference::DiffBase;

use crate::history::playback::Playback;
use crate::view::StageFacts;

/// The number of last log entries in a card's data.
const LOG_TAIL: usize = 64;

/// The number of store entries that are shown.
const STORE_HEAD: usize = 100;

/// The messages and requests for a still picture, in which no message is too fast for a label.
pub(crate) fn still_facts(playback: &Playback) -> StageFacts {
    StageFacts { traffic: motion::traffic(playback, None), requests: cluster::requests(playback) }
}

/// The first digits of a digest, as a card shows them.
fn short(digest: Digest) -> String {
    let mut text = digest.to_string();
    text.truncate(4);
    text
}
