//! Parses client requests: `set`, `get`, `delete`, `cas`, `as CLIENT`, and `curl`.

use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, store};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::maybe_in_background;
use super::values::{client, key, node, value};
use super::words::{Input, choice, expected, optional_clause, skip_keyword, skip_space, word};
use crate::http::{Curl, CurlAnswer, Route, parse_url};
use crate::syntax::Command;

pub(crate) struct ParsedRequest {
    operation: Operation,
    /// The node to send the request to, if the line names one.
    via: Option<NodeId>,
}

/// Parses the words after a request's name, up to any `once` or `&`.
pub(crate) type RequestParser = fn(Input<'_, '_>) -> ModalResult<ParsedRequest>;

/// The requests that operate on a key. A named client can send only these.
pub(crate) const KEY_REQUESTS: [(&str, RequestParser); 4] =
    [("set", set), ("get", get), ("delete", delete), ("cas", cas)];

/// Describes what was expected when a named client's request has `once`.
pub(crate) const WITHOUT_ONCE: &str =
    "the end of the line (named clients always retry, so remove either `as CLIENT` or `once`)";

/// Parses a request from the user's own client.
pub(crate) fn from_user(parser: RequestParser, input: Input<'_, '_>) -> ModalResult<Command> {
    request(ClientId::YOU, parser, input)
}

/// Parses `as CLIENT REQUEST`.
pub(crate) fn from_named_client(input: Input<'_, '_>) -> ModalResult<Command> {
    let client = client(input)?;
    let parser = choice(input, "`set`, `get`, `delete` or `cas`", KEY_REQUESTS)?;
    request(client, parser, input)
}

/// Parses a request from `client`, including any `once` or `&` at its end.
fn request(client: ClientId, parser: RequestParser, input: Input<'_, '_>) -> ModalResult<Command> {
    let ParsedRequest { operation, via } = parser(input)?;

    let before_once = input.checkpoint();
    let is_once = matches!(operation, Operation::Write(_)) && skip_keyword(input, "once");
    if is_once && client != ClientId::YOU {
        input.reset(&before_once);
        skip_space(input);
        return Err(expected(input, WITHOUT_ONCE));
    }

    // A separate client, which never retries, sends the writes that have `once`.
    let client = if is_once { ClientId::ONCE } else { client };
    Ok(maybe_in_background(input, Action::Request { client, operation, via }))
}

pub(crate) fn set(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let value = value(input)?;
    write_request(input, store::Command::Set { key, value })
}

pub(crate) fn get(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let via = optional_clause(input, "from", node)?;
    let mode = Consistency::ALL.into_iter().find(|mode| skip_keyword(input, mode.name()));
    let operation = Operation::Read { key, consistency: mode.unwrap_or_default() };
    Ok(ParsedRequest { operation, via })
}

pub(crate) fn delete(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    write_request(input, store::Command::Delete { key })
}

pub(crate) fn cas(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let old = value(input)?;
    let new = value(input)?;
    write_request(input, store::Command::Cas { key, old, new })
}

/// Parses the optional `via NODE` after a write, and builds the request.
fn write_request(input: Input<'_, '_>, command: store::Command) -> ModalResult<ParsedRequest> {
    let via = optional_clause(input, "via", node)?;
    Ok(ParsedRequest { operation: Operation::Write(command), via })
}

/// Parses `curl [-X METHOD] URL`.
pub(crate) fn curl(input: Input<'_, '_>) -> ModalResult<Command> {
    let route = route(input)?;

    // Like an alias, these routes depend on the state of the cluster when the line runs.
    if matches!(route, Ok(Route::AddNode | Route::List(_))) {
        input.state.defer_until_run();
    }
    Ok(Command::Curl(Curl::of(route, None)))
}

/// Parses the words after `curl`. A request that the store would reject isn't a syntax error, so
/// the inner `Err` holds the response to it.
pub(crate) fn route(input: Input<'_, '_>) -> ModalResult<Result<Route, CurlAnswer>> {
    let method = optional_clause(input, "-X", |input| {
        let methods = ["GET", "POST", "DELETE"].map(|method| (method, method));
        choice(input, "`GET`, `POST` or `DELETE`", methods)
    })?;
    let description = "a URL such as \"http://localhost:8080/get?key=color\"";
    word(input, description, |url| parse_url(method.unwrap_or("GET"), url))
}
