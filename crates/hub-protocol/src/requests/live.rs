//! A request to the live run, by a terminal or by a participant of a class.

use kvorum_playground::{Playground, Ticket};
use kvorum_raft::store::{ClientId, Command};
use kvorum_script::{CurlAnswer, Route};
use kvorum_sim::cluster::Operation;

use super::client::ClientRequest;
use super::store::StoreRequest;

/// A request to the live run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LiveRequest {
    /// An HTTP request from a terminal. Pages of version 2 use this for participants, too.
    Store(StoreRequest),
    /// As a line of the script language.
    Client(ClientRequest),
}

impl LiveRequest {
    /// The same request, sent by a participant's client. Fails with a 403 answer if participants
    /// may not send it.
    pub fn sent_by(self, client: u32) -> Result<Self, CurlAnswer> {
        let refuse = |body: String| CurlAnswer { status: 403, body };
        match self {
            Self::Store(request) if matches!(request.path.as_str(), "set" | "get") => {
                Ok(Self::Store(StoreRequest { client: Some(client), ..request }))
            }
            Self::Store(_) => Err(refuse("participants can only set and get keys".to_string())),
            Self::Client(request) => {
                let client = ClientId::named(client).unwrap_or(ClientId::YOU);
                let request = request.sent_by(client).map_err(|why| refuse(why.to_string()))?;
                Ok(Self::Client(request))
            }
        }
    }

    /// Asks a cluster. Returns the answer if there is one at once; else
    /// [`Playground::take_outside_answers`] returns it, under this ticket.
    pub fn ask(&self, ticket: Ticket, playground: &mut Playground) -> Option<CurlAnswer> {
        match self {
            Self::Store(request) => request.ask(ticket, playground),
            Self::Client(request) => request.ask(ticket, playground),
        }
    }

    /// The write that the request asks for, if it is one.
    pub fn write(&self) -> Option<Command> {
        match Route::try_from(self) {
            Ok(Route::Request(Operation::Write(command), _)) => Some(command),
            _ => None,
        }
    }
}

impl TryFrom<&LiveRequest> for Route {
    type Error = CurlAnswer;

    fn try_from(request: &LiveRequest) -> Result<Self, CurlAnswer> {
        match request {
            LiveRequest::Store(request) => Self::parse(&request.path, &request.parameters),
            LiveRequest::Client(request) => {
                Ok(Self::Request(request.operation.clone(), request.via))
            }
        }
    }
}

impl From<StoreRequest> for LiveRequest {
    fn from(request: StoreRequest) -> Self {
        Self::Store(request)
    }
}

impl From<ClientRequest> for LiveRequest {
    fn from(request: ClientRequest) -> Self {
        Self::Client(request)
    }
}
