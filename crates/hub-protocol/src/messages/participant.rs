//! The messages between the hub and a participant of a class. The hub accepts no others from a
//! participant, who can therefore only send requests to the cluster and answer questions.

use serde::{Deserialize, Serialize};

use crate::class::ClassView;
use crate::requests::store::StoreRequest;
use crate::run::update::RunUpdate;

/// A message from a participant to the hub.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromParticipant {
    /// The participant joins, or changes its name. The page chooses the id at random and uses it
    /// again when it reconnects. `client` is the client number that it had before, if any: after a
    /// restart of the hub, it gets the same number again if that is free.
    Join { id: String, name: String, client: Option<u32> },
    /// A request to the cluster of the class, as pages of version 2 send it: `set` or `get`.
    Ask(StoreRequest),
    /// Its answer to the question with this number. Choices are counted from 0.
    Answer { question: u32, choice: u8 },
    /// A request to the cluster of the class: `set`, `get`, `delete` or `cas`, as a line of the
    /// script language.
    Request(String),
}

/// A message from the hub to a participant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToParticipant {
    /// The participant has joined. It sends requests as the client with this number; `None` if all
    /// numbers are taken.
    Welcome {
        client: Option<u32>,
    },
    /// Changes in the run that the host shows.
    Shows(RunUpdate),
    /// The host's current view, exactly as the host's page sent it.
    Look(Vec<u8>),
    Class(ClassView),
    /// The answer to its last request, as over HTTP.
    Answer {
        status: u16,
        body: String,
    },
    /// The host has ended the class.
    Ended,
}
