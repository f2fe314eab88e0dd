//! The messages between the server and a participant in a class. The server accepts no others from
//! participants, so all they can do is send requests to the cluster and answer questions.

use kvorum_api::RealClient;
use serde::{Deserialize, Serialize};

use crate::class::ClassView;
use crate::run::update::RunUpdate;

/// A message from a participant to the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FromParticipant {
    /// Joins the class, or changes the participant's name. The tab picks a random `id` and reuses
    /// it when it reconnects. `client` is its previous client number, if any, which it gets back
    /// after a server restart as long as the number is free.
    Join { id: String, name: String, client: Option<u32> },
    /// Answers the question with this number. Choices are numbered from 0.
    Answer { question: u32, choice: u8 },
    /// A request such as `set` or `get`, as a line of the script language.
    Request(String),
}

/// A message from the server to a participant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToParticipant {
    /// The participant has joined. Its requests will use this client number, which is `None` if all
    /// the numbers are taken.
    Welcome {
        client: Option<u32>,
    },
    /// Changes to the run that the host is showing.
    Shows(RunUpdate),
    /// The host's current view, exactly as the host's tab sent it.
    Look(Vec<u8>),
    Class(ClassView),
    /// The HTTP-style response to the participant's last request.
    Answer {
        status: u16,
        body: String,
    },
    /// The host has ended the class.
    Ended,
    /// The programs that give their names in their HTTP requests.
    RealClients(Vec<RealClient>),
}
