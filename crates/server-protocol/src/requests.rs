//! The requests that the participants in a class send to the live run.

use std::fmt;

use kvorum_api::{LiveRequest, Route};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;
use kvorum_script::{Command, Mistake, parse_line};
use kvorum_sim::cluster::{Action, Operation};

use crate::limits::LIMITS;

impl From<ClientRequest> for LiveRequest {
    fn from(ClientRequest { operation, via }: ClientRequest) -> Self {
        Self { route: Route::Request(operation, via), client: None, is_http: false }
    }
}

/// A participant's request about a key. It's sent as one line of the script language, such as
/// `cas city Oslo Rome`. Participants aren't trusted, and parsing the line checks every limit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientRequest {
    operation: Operation,
    via: Option<NodeId>,
}

/// Why a line isn't a valid request from a participant.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientRequestError {
    #[error("this request is longer than {} bytes", LIMITS.participant_message_bytes)]
    TooLong,
    #[error("a request must fit on one line")]
    SeveralLines,
    /// The line has a syntax error.
    #[error("{0}")]
    Mistake(Mistake),
    /// The line isn't a request about a key.
    #[error("participants can only read, write, and watch keys")]
    Other,
    /// The line chooses its own client, as in `as c7 get city`.
    #[error("participants can't choose the client of their requests")]
    NamesClient,
}

impl ClientRequest {
    /// Creates a request for `operation`. Returns `None` for a membership change, since that isn't
    /// about a key, and for an expiry, which only a timer may send.
    pub fn new(operation: &Operation, via: Option<NodeId>) -> Option<Self> {
        let is_about_key = !matches!(operation, Operation::Change(_));
        let is_expiry = operation.command().is_some_and(|command| !command.expiries().is_empty());
        (is_about_key && !is_expiry).then(|| Self { operation: operation.clone(), via })
    }

    /// Parses a line. Fails if it's too long, has a syntax error, or isn't a request about a key.
    /// The length is checked before anything is parsed.
    pub fn parse(line: &str) -> Result<Self, ClientRequestError> {
        if line.len() > LIMITS.participant_message_bytes {
            return Err(ClientRequestError::TooLong);
        }
        if line.contains(['\n', '\r']) {
            return Err(ClientRequestError::SeveralLines);
        }

        match parse_line(line).map_err(ClientRequestError::Mistake)? {
            Some(Command::Act { action: Action::Request { client, operation, via }, .. }) => {
                let request = Self::new(&operation, via).ok_or(ClientRequestError::Other)?;
                if client != ClientId::YOU {
                    return Err(ClientRequestError::NamesClient);
                }
                Ok(request)
            }
            _ => Err(ClientRequestError::Other),
        }
    }
}

impl fmt::Display for ClientRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { operation, via } = self.clone();
        Action::Request { client: ClientId::YOU, operation, via }.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn every_request_about_a_key_round_trips_as_a_line() {
        for line in [
            "set \"my city\" Oslo",
            "get \"my city\"",
            "get \"my city\" from n2 stale",
            "cas \"my city\" Oslo \"New\\nYork\" via n1",
            "delete \"my city\"",
            "set lock Ada ttl 5s if revision 0",
            "renew lock revision 7",
            "txn if a value 100 set a 50 set b 50",
            "watch lock revision 7",
        ] {
            assert_eq!(ClientRequest::parse(line).unwrap().to_string(), line);
        }
    }

    #[test]
    fn commands_other_than_key_requests_are_rejected() {
        for line in [
            "kill n1",
            "expire lock since 7",
            "partition n1 | n2 n3",
            "add n4",
            "rule no-op off",
            "clients 5 keys 3 writes 50% every 20ms",
            "wait leader",
            "expect holds",
            "cluster 3",
            "at 1s 100 set city Oslo",
            "repeat 3 { set city Oslo }",
            "curl \"http://localhost:8080/set?key=city&value=Oslo\"",
            "set city Oslo via leader",
            "why n1 term",
            "help",
            "# nothing",
            "",
        ] {
            assert_eq!(ClientRequest::parse(line), Err(ClientRequestError::Other), "{line}");
        }
    }

    #[test]
    fn a_request_with_a_line_break_is_rejected() {
        for line in ["set city Oslo\nkill n1", "set city\r Oslo"] {
            assert_eq!(ClientRequest::parse(line), Err(ClientRequestError::SeveralLines));
        }
    }

    #[test]
    fn a_syntax_error_is_reported_with_its_position() {
        let error = ClientRequest::parse("set city").unwrap_err();

        expect!["line 1, column 9: expected a value of at most 65536 bytes, but reached the end of the line"].assert_eq(&error.to_string());
    }

    #[test]
    fn an_overlong_request_is_rejected() {
        let long = format!("set city {}", "x".repeat(LIMITS.participant_message_bytes));
        assert_eq!(ClientRequest::parse(&long), Err(ClientRequestError::TooLong));
    }

    #[test]
    fn a_participant_cannot_choose_its_client() {
        let request = ClientRequest::parse("as c7 set city Oslo");
        assert_eq!(request, Err(ClientRequestError::NamesClient));
    }
}
