//! Parses clients' requests: the four operations on a key, also with `as CLIENT`, and `curl`.

use kvorum_raft::store::ClientId;
use kvorum_raft::{NodeId, store};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::in_background;
use super::values::{client, key, node, value};
use super::words::{In, clause, expected, name, optional, skip_space, word};
use crate::http::{Curl, CurlAnswer, Route, parse_url};
use crate::syntax::Command;
use crate::syntax::aliases::Aliases;

/// An operation, and the node to send it to, if one is named.
pub(crate) type ParsedRequest = (Operation, Option<NodeId>);

/// Reads what comes after a request's name.
pub(crate) type RequestParser = fn(In<'_, '_>) -> ModalResult<ParsedRequest>;

/// The requests about a key, which are all that a named client can send.
pub(crate) const KEY_REQUESTS: [(&str, RequestParser); 4] =
    [("set", set), ("get", get), ("delete", delete), ("cas", cas)];

/// The expected input in place of a named client's `once`.
pub(crate) const WITHOUT_ONCE: &str =
    "the end of the line (named clients always retry, so remove either `as CLIENT` or `once`)";

/// A request of the user's own client.
pub(crate) fn own(parser: RequestParser, input: In<'_, '_>) -> ModalResult<Command> {
    request(ClientId::YOU, parser, input)
}

/// A request of a named client.
pub(crate) fn named(input: In<'_, '_>) -> ModalResult<Command> {
    let client = client(input)?;
    let parser = name(input, "`set`, `get`, `delete` or `cas`", KEY_REQUESTS)?;
    request(client, parser, input)
}

fn request(client: ClientId, parser: RequestParser, input: In<'_, '_>) -> ModalResult<Command> {
    let (operation, via) = parser(input)?;
    let start = input.checkpoint();
    let is_once = matches!(operation, Operation::Write(_)) && optional(input, "once");
    if is_once && client != ClientId::YOU {
        input.reset(&start);
        skip_space(input);
        return Err(expected(input, WITHOUT_ONCE));
    }
    let client = if is_once { ClientId::ONCE } else { client };
    Ok(in_background(input, Action::Request { client, operation, via }))
}

pub(crate) fn set(input: In<'_, '_>) -> ModalResult<ParsedRequest> {
    let (key, value) = (key(input)?, value(input)?);
    write(input, store::Command::Set { key, value })
}

pub(crate) fn get(input: In<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let from = clause(input, "from", node)?;
    let named = Consistency::ALL.into_iter().find(|mode| optional(input, mode.name()));
    Ok((Operation::Read { key, consistency: named.unwrap_or_default() }, from))
}

pub(crate) fn delete(input: In<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    write(input, store::Command::Delete { key })
}

pub(crate) fn cas(input: In<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let (old, new) = (value(input)?, value(input)?);
    write(input, store::Command::Cas { key, old, new })
}

fn write(input: In<'_, '_>, command: store::Command) -> ModalResult<ParsedRequest> {
    Ok((Operation::Write(command), clause(input, "via", node)?))
}

pub(crate) fn curl(input: In<'_, '_>) -> ModalResult<Command> {
    let route = route(input)?;
    // These depend on the cluster at the instant when the line runs, as an alias does.
    let needs_cluster = matches!(route, Ok(Route::AddNode | Route::List(_)));
    input.state.has_alias |= needs_cluster && matches!(input.state.aliases, Aliases::Unknown);
    Ok(Command::Curl(Curl::of(route, None)))
}

/// The words after `curl`.
pub(crate) fn route(input: In<'_, '_>) -> ModalResult<Result<Route, CurlAnswer>> {
    let method = clause(input, "-X", |input| {
        name(
            input,
            "`GET`, `POST` or `DELETE`",
            ["GET", "POST", "DELETE"].map(|method| (method, method)),
        )
    })?;
    let what = "a URL such as \"http://localhost:8080/get?key=color\"";
    word(input, what, |url| parse_url(method.unwrap_or("GET"), url))
}
