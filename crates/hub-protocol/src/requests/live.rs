//! Requests to the live run, from either an HTTP client or a participant in a class.

use kvorum_playground::{Playground, Ticket};
use kvorum_raft::store::{ClientId, Command};
use kvorum_script::{CurlAnswer, Route};
use kvorum_sim::cluster::Operation;

use super::client::ClientRequest;
use super::store::StoreRequest;

/// A request to the live run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LiveRequest {
    /// An HTTP request. Tabs that use protocol version 2 also send participants' requests this way.
    Store(StoreRequest),
    /// A participant's request, written in the script language.
    Client(ClientRequest),
}

impl LiveRequest {
    /// Assigns the request to a participant's client. Fails with a 403 response if participants
    /// aren't allowed to send it.
    pub fn sent_by(self, client: u32) -> Result<Self, CurlAnswer> {
        let forbidden = |body: String| CurlAnswer { status: 403, body };
        match self {
            Self::Store(request) if matches!(request.path.as_str(), "set" | "get") => {
                Ok(Self::Store(StoreRequest { client: Some(client), ..request }))
            }
            Self::Store(_) => Err(forbidden("participants can only set and get keys".to_string())),
            Self::Client(request) => {
                let client = ClientId::named(client).unwrap_or(ClientId::YOU);
                let request = request.sent_by(client).map_err(|why| forbidden(why.to_string()))?;
                Ok(Self::Client(request))
            }
        }
    }

    /// Sends the request to the cluster. Returns the response if it's available immediately.
    /// Otherwise, [`Playground::take_outside_answers`] returns it later with this ticket.
    pub fn ask(&self, ticket: Ticket, playground: &mut Playground) -> Option<CurlAnswer> {
        match self {
            Self::Store(request) => request.ask(ticket, playground),
            Self::Client(request) => request.ask(ticket, playground),
        }
    }

    /// Returns the request's command if it's a write.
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
