//! Parses client requests, such as `set`, `txn`, `as CLIENT`, and `curl`.

use kvorum_api::numbers::read_duration;
use kvorum_api::{ApiResponse, Route};
use kvorum_raft::store::{
    ClientId, Condition, Expected, Expiry, KeyChange, Revision, Ttl, TtlClock, Txn, TxnError,
};
use kvorum_raft::{NodeId, store};
use kvorum_sim::cluster::{Action, Consistency, Operation};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::maybe_in_background;
use super::values::{client, integer, key, node, value};
use super::words::{
    Input, choice, expected, optional_clause, quantity, require_keyword, skip_keyword, skip_space,
    word,
};
use crate::curl::{Curl, parse_url};
use crate::syntax::{Command, Sender};

pub(crate) struct ParsedRequest {
    operation: Operation,
    /// The node to send the request to, if the line names one.
    via: Option<NodeId>,
}

/// Parses the words after a request's name, up to any `once` or `&`.
pub(crate) type RequestParser = fn(Input<'_, '_>) -> ModalResult<ParsedRequest>;

/// The requests that operate on a key. A named client can send only these.
pub(crate) const KEY_REQUESTS: [(&str, RequestParser); 7] = [
    ("set", set),
    ("get", get),
    ("delete", delete),
    ("cas", cas),
    ("txn", txn),
    ("renew", renew),
    ("watch", watch),
];

/// Describes what was expected when a named client's request has `once`.
pub(crate) const WITHOUT_ONCE: &str =
    "the end of the line (named clients always retry, so remove either `as CLIENT` or `once`)";

/// Parses a request from the user's own client.
pub(crate) fn from_user(parser: RequestParser, input: Input<'_, '_>) -> ModalResult<Command> {
    request(Sender::Client(ClientId::YOU), parser, input)
}

/// Parses `as CLIENT REQUEST`.
pub(crate) fn from_named_client(input: Input<'_, '_>) -> ModalResult<Command> {
    let sender = client(input)?;
    let parser = choice(input, "a request such as `set` or `get`", KEY_REQUESTS)?;
    request(sender, parser, input)
}

/// Parses a request from `sender`, including any `once` or `&` at its end.
fn request(sender: Sender, parser: RequestParser, input: Input<'_, '_>) -> ModalResult<Command> {
    let ParsedRequest { operation, via } = parser(input)?;

    let before_once = input.checkpoint();
    let is_once = matches!(operation, Operation::Write(_)) && skip_keyword(input, "once");
    if is_once && sender != Sender::Client(ClientId::YOU) {
        input.reset(&before_once);
        skip_space(input);
        return Err(expected(input, WITHOUT_ONCE));
    }

    // A separate client, which never retries, sends the writes that have `once`.
    let sender = if is_once { Sender::Client(ClientId::ONCE) } else { sender };
    Ok(maybe_in_background(input, sender.request(operation, via)))
}

pub(crate) fn set(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let change = set_change(input)?;
    single_write(input, change)
}

pub(crate) fn get(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let via = optional_clause(input, "from", node)?;
    let mode = Consistency::ALL.into_iter().find(|mode| skip_keyword(input, mode.name()));
    let operation = Operation::Read { key, consistency: mode.unwrap_or_default() };
    Ok(ParsedRequest { operation, via })
}

pub(crate) fn delete(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let change = delete_change(input)?;
    single_write(input, change)
}

/// Parses `KEY VALUE [ttl TIME [real]]`.
fn set_change(input: Input<'_, '_>) -> ModalResult<KeyChange> {
    let key = key(input)?;
    let value = Some(value(input)?);
    Ok(KeyChange { key, value, ttl: optional_clause(input, "ttl", ttl)? })
}

fn delete_change(input: Input<'_, '_>) -> ModalResult<KeyChange> {
    Ok(KeyChange { key: key(input)?, value: None, ttl: None })
}

fn ttl(input: Input<'_, '_>) -> ModalResult<Ttl> {
    let ttl =
        quantity(input, Ttl::RANGE, |text| Ttl::new(read_duration(text)?, TtlClock::Simulated))?;
    Ok(if skip_keyword(input, "real") { ttl.on_clock(TtlClock::Real) } else { ttl })
}

/// Parses the conditions after a `set` or `delete`, of which there can be one of each kind.
fn single_write(input: Input<'_, '_>, change: KeyChange) -> ModalResult<ParsedRequest> {
    let first = optional_clause(input, "if", requirement)?;
    let second = optional_clause(input, "if", requirement)?;
    let conditions = first.into_iter().chain(second).collect();

    let command = store::Command::single(change, conditions);
    if !command.is_valid() {
        return Err(expected(input, WITHIN_TXN_BYTES));
    }
    write_request(input, command)
}

/// Parses `revision NUMBER` or `value VALUE`.
fn requirement(input: Input<'_, '_>) -> ModalResult<Expected> {
    let is_revision =
        choice(input, "`revision` or `value`", [("revision", true), ("value", false)])?;
    if is_revision {
        revision(input).map(Expected::Revision)
    } else {
        value(input).map(Expected::Value)
    }
}

fn revision(input: Input<'_, '_>) -> ModalResult<Revision> {
    integer(input, "a revision, which is 0 for a missing key").map(Revision)
}

const WITHIN_TXN_BYTES: &str = "a write with at most 150000 bytes of keys and values";

/// Parses the `if`, `set`, and `delete` clauses of a transaction.
pub(crate) fn txn(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    skip_space(input);
    let start = input.checkpoint();

    let mut conditions = Vec::new();
    while skip_keyword(input, "if") {
        conditions.push(Condition { key: key(input)?, expected: requirement(input)? });
    }
    let mut changes = Vec::new();
    loop {
        if skip_keyword(input, "set") {
            changes.push(set_change(input)?);
        } else if skip_keyword(input, "delete") {
            changes.push(delete_change(input)?);
        } else {
            break;
        }
    }

    let description = match Txn::new(conditions, changes) {
        Ok(txn) => return write_request(input, txn.into()),
        Err(TxnError::Empty) => "`if`, `set`, or `delete`",
        Err(TxnError::ManyConditions(_) | TxnError::ManyChanges(_)) => {
            "a transaction with at most 64 conditions and 64 changes"
        }
        Err(TxnError::Large(_)) => WITHIN_TXN_BYTES,
        Err(TxnError::ChangedTwice(_)) => "a transaction that changes each key only once",
    };
    input.reset(&start);
    Err(expected(input, description))
}

pub(crate) fn renew(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    require_keyword(input, "revision", "`revision`")?;
    let revision = revision(input)?;
    write_request(input, store::Command::Renew { key, revision })
}

pub(crate) fn watch(input: Input<'_, '_>) -> ModalResult<ParsedRequest> {
    let key = key(input)?;
    let seen = optional_clause(input, "revision", revision)?;
    let wait = optional_clause(input, "wait", |input| {
        quantity(input, Operation::WAIT_RANGE, |text| {
            read_duration(text).filter(|wait| *wait <= Operation::MAX_WAIT)
        })
    })?;

    let operation = Operation::Watch { key, seen, wait: wait.unwrap_or(Operation::DEFAULT_WAIT) };
    Ok(ParsedRequest { operation, via: optional_clause(input, "via", node)? })
}

/// Parses `expire KEY since INDEX [and KEY since INDEX]...`.
pub(crate) fn expire(input: Input<'_, '_>) -> ModalResult<Command> {
    let mut expiries = Vec::new();
    while expiries.is_empty() || skip_keyword(input, "and") {
        let key = key(input)?;
        require_keyword(input, "since", "`since`")?;
        let since = integer(input, "the index of a write or renewal").map(Revision)?;
        expiries.push(Expiry { since, key });
    }

    let Some(command) = store::Command::expire(expiries) else {
        return Err(expected(input, "at most 256 keys"));
    };
    let ParsedRequest { operation, via } = write_request(input, command)?;
    Ok(maybe_in_background(input, Action::Request { client: ClientId::TIMER, operation, via }))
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
pub(crate) fn route(input: Input<'_, '_>) -> ModalResult<Result<Route, ApiResponse>> {
    let method = optional_clause(input, "-X", |input| {
        let methods = ["GET", "POST", "DELETE"].map(|method| (method, method));
        choice(input, "`GET`, `POST` or `DELETE`", methods)
    })?;
    let description = "a URL such as \"http://localhost:8080/get?key=color\"";
    word(input, description, |url| parse_url(method.unwrap_or("GET"), url))
}
