//! Parses the values that commands take, such as nodes, numbers, times, and percentages.
//!
//! The `read_` functions convert text that has already been split off. The others consume input.

use std::str::FromStr;

use kvorum_api::numbers::{MAX_DURATION_MICROS, read_decimal, read_duration, read_micros};
use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Key, Value};
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::cluster::{ActorName, Offset, Rate};
use winnow::prelude::ModalResult;
use winnow::stream::Stream;

use super::words::{Input, at_end, expected, next_is_any_of, quantity, word};
use crate::syntax::Sender;
use crate::syntax::aliases::leader_alias;

/// The keywords that end a list of nodes.
const AFTER_NODE_LIST: [&str; 5] = ["&", "via", "on", "for", "torn"];

const WITHIN_MAX_DURATION: &str = "a time of at most 1440m (24 hours)";

const PPM_PER_PERCENT: u64 = 10_000;

/// Parses a node's name, such as `n1`, or the alias `leader`.
pub(crate) fn node(input: Input<'_, '_>) -> ModalResult<NodeId> {
    node_with_description(input, "a node such as n1")
}

/// Parses a node in a position where other words are allowed too. If it fails, the error uses
/// `description`, which should mention them all.
pub(crate) fn node_with_description(
    input: Input<'_, '_>,
    description: &'static str,
) -> ModalResult<NodeId> {
    leader_alias(input).unwrap_or_else(|| word(input, description, read_node))
}

/// Parses one or more nodes. The descriptions say what's expected in place of the first node and in
/// place of each later one.
pub(crate) fn node_list(
    input: Input<'_, '_>,
    first_description: &'static str,
    next_description: &'static str,
) -> ModalResult<Vec<NodeId>> {
    let mut nodes = vec![node_with_description(input, first_description)?];
    while !at_end(input) && !next_is_any_of(input, &AFTER_NODE_LIST) {
        nodes.push(node_with_description(input, next_description)?);
    }
    Ok(nodes)
}

pub(crate) fn read_node(text: &str) -> Option<NodeId> {
    read_numbered_name(text, 'n').map(NodeId)
}

pub(crate) fn client(input: Input<'_, '_>) -> ModalResult<Sender> {
    word(input, "a client's name, such as Ada, or a client from c1 to c100", |text| {
        let name = ActorName::new(text).ok()?;
        if !name.is_numbered() {
            return Some(Sender::Actor(name));
        }
        ClientId::named(read_numbered_name(text, 'c')?).map(Sender::Client)
    })
}

/// Returns the number in a name such as `n1` or `c2`.
fn read_numbered_name<T: FromStr>(text: &str, prefix: char) -> Option<T> {
    let digits = text.strip_prefix(prefix)?;
    // `parse` alone would accept `n0`, `n01`, and `n+1`.
    if digits.starts_with(['0', '+']) {
        return None;
    }
    digits.parse().ok()
}

pub(crate) fn number(input: Input<'_, '_>) -> ModalResult<u64> {
    integer(input, "a whole number")
}

/// Parses an integer of any type. `description` says what it counts, for the error message.
pub(crate) fn integer<T: FromStr>(
    input: Input<'_, '_>,
    description: &'static str,
) -> ModalResult<T> {
    word(input, description, |text| text.parse().ok())
}

pub(crate) fn index(input: Input<'_, '_>) -> ModalResult<Index> {
    word(input, "an index of 1 or higher", |text| text.parse().ok().and_then(Index::new))
}

pub(crate) fn term(input: Input<'_, '_>) -> ModalResult<Term> {
    word(input, "a term", read_term)
}

pub(crate) fn read_term(text: &str) -> Option<Term> {
    text.parse().ok().map(Term)
}

pub(crate) fn key(input: Input<'_, '_>) -> ModalResult<Key> {
    word(input, "a key of 1 to 256 bytes", |text| Key::new(text).ok())
}

pub(crate) fn value(input: Input<'_, '_>) -> ModalResult<Value> {
    word(input, "a value of at most 65536 bytes", |text| Value::new(text).ok())
}

pub(crate) fn duration(input: Input<'_, '_>) -> ModalResult<Duration> {
    time(input, "a time such as 40ms", read_duration)
}

/// Parses a [`quantity`] that consists of times. If one of them is too long, the error names the
/// limit instead of using `description`.
pub(crate) fn time<T>(
    input: Input<'_, '_>,
    description: &'static str,
    read: impl Fn(&str) -> Option<T>,
) -> ModalResult<T> {
    let result = quantity(input, description, read);
    if result.is_ok() {
        return result;
    }

    let start = input.checkpoint();
    let is_too_long = quantity(input, description, |text| {
        let mut times = text.split("..").flat_map(|part| part.split(['…', '–', '-']));
        times.any(|time| read_micros(time) > Some(MAX_DURATION_MICROS)).then_some(())
    })
    .is_ok();
    input.reset(&start);
    if is_too_long { Err(expected(input, WITHIN_MAX_DURATION)) } else { result }
}

/// Parses a range of times into its minimum and maximum. A single time counts as both.
pub(crate) fn duration_range(input: Input<'_, '_>) -> ModalResult<(Duration, Duration)> {
    time(input, "a time or a range such as 5ms..15ms", |text| {
        let parts = ["..", "…", "–"].iter().find_map(|separator| text.split_once(separator));
        let (min, max) = parts.unwrap_or((text, text));
        let min = read_duration(min)?;
        let max = read_duration(max)?;
        (min <= max).then_some((min, max))
    })
}

pub(crate) fn percentage(input: Input<'_, '_>) -> ModalResult<Chance> {
    quantity(input, "a percentage from 0% to 100%", read_percentage)
}

pub(crate) fn read_percentage(text: &str) -> Option<Chance> {
    let ppm = read_decimal(text.strip_suffix('%')?, PPM_PER_PERCENT)?;
    Chance::from_ppm(u32::try_from(ppm).ok()?)
}

/// Parses a clock's rate, which is a decimal number from 0.1 to 10.
pub(crate) fn rate(input: Input<'_, '_>) -> ModalResult<Rate> {
    word(input, "a rate from 0.1 to 10", |text| {
        Rate::from_millionths(u32::try_from(read_decimal(text, 1_000_000)?).ok()?)
    })
}

/// Parses a clock's offset, which is a time that's negative if the clock is behind.
pub(crate) fn offset(input: Input<'_, '_>) -> ModalResult<Offset> {
    time(input, "a time such as 2s or -2s", |text| match text.strip_prefix(['-', '–']) {
        Some(behind) => read_duration(behind).map(Offset::Behind),
        None => read_duration(text).map(Offset::Ahead),
    })
}
