//! Parses single values: nodes, numbers, times and probabilities.

use std::str::FromStr;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_raft::store::{ClientId, Key, Value};
use kvorum_raft::{Index, NodeId, Term};
use kvorum_sim::cluster::{Offset, Rate};
use winnow::prelude::ModalResult;

use super::words::{In, measured, word};
use crate::syntax::aliases::leader;

pub(crate) fn node(input: In<'_, '_>) -> ModalResult<NodeId> {
    node_or(input, "a node such as n1")
}

/// Parses a node where other input is allowed too; `what` describes all of it for errors.
pub(crate) fn node_or(input: In<'_, '_>, what: &'static str) -> ModalResult<NodeId> {
    leader(input).unwrap_or_else(|| word(input, what, read_node))
}

pub(crate) fn read_node(text: &str) -> Option<NodeId> {
    let digits = text.strip_prefix('n').filter(|digits| !digits.starts_with(['0', '+']))?;
    digits.parse().ok().map(NodeId)
}

pub(crate) fn client(input: In<'_, '_>) -> ModalResult<ClientId> {
    word(input, "a client from c1 to c100", |text| {
        let digits = text.strip_prefix('c').filter(|digits| !digits.starts_with(['0', '+']))?;
        ClientId::named(digits.parse().ok()?)
    })
}

pub(crate) fn number(input: In<'_, '_>) -> ModalResult<u64> {
    integer(input, "a whole number")
}

/// Parses a number; `what` names the quantity in error messages.
pub(crate) fn integer<T: FromStr>(input: In<'_, '_>, what: &'static str) -> ModalResult<T> {
    word(input, what, |text| text.parse().ok())
}

pub(crate) fn index(input: In<'_, '_>) -> ModalResult<Index> {
    word(input, "an index of 1 or higher", |text| text.parse().ok().and_then(Index::new))
}

pub(crate) fn term(input: In<'_, '_>) -> ModalResult<Term> {
    word(input, "a term", read_term)
}

pub(crate) fn read_term(text: &str) -> Option<Term> {
    text.parse().ok().map(Term)
}

pub(crate) fn key(input: In<'_, '_>) -> ModalResult<Key> {
    word(input, "a key of 1 to 256 bytes", |text| Key::new(text).ok())
}

pub(crate) fn value(input: In<'_, '_>) -> ModalResult<Value> {
    word(input, "a value of at most 65536 bytes", |text| Value::new(text).ok())
}

pub(crate) fn duration(input: In<'_, '_>) -> ModalResult<Duration> {
    measured(input, "a time such as 40ms", read_duration)
}

pub(crate) fn range(input: In<'_, '_>) -> ModalResult<(Duration, Duration)> {
    measured(input, "a time or a range such as 5ms..15ms", |text| {
        let parts = ["..", "…", "–"].iter().find_map(|between| text.split_once(between));
        let (min, max) = parts.unwrap_or((text, text));
        let (min, max) = (read_duration(min)?, read_duration(max)?);
        (min <= max).then_some((min, max))
    })
}

pub(crate) fn chance(input: In<'_, '_>) -> ModalResult<Chance> {
    measured(input, "a percentage from 0% to 100%", read_chance)
}

pub(crate) fn read_chance(text: &str) -> Option<Chance> {
    let ppm = read_decimal(text.strip_suffix('%')?, 10_000)?;
    Chance::from_ppm(u32::try_from(ppm).ok()?)
}

/// A time with its unit, in whole microseconds, up to a day.
pub(crate) fn read_duration(text: &str) -> Option<Duration> {
    let units = [("us", 1), ("µs", 1), ("ms", 1_000), ("s", 1_000_000), ("m", 60_000_000)];
    let (number, unit) =
        units.iter().find_map(|(name, unit)| Some((text.strip_suffix(name)?, *unit)))?;
    let micros = read_decimal(number, unit)?;
    (micros <= 86_400_000_000).then_some(Duration::from_micros(micros))
}

/// A decimal number times `unit`, if that is whole. `1,5` is read as `1.5`, but `1,500` could be a
/// thousand or one, and is refused.
fn read_decimal(text: &str, unit: u64) -> Option<u64> {
    let with_comma = text.split_once(',').filter(|(_, fraction)| fraction.len() != 3);
    let (whole, fraction) = text.split_once('.').or(with_comma).unwrap_or((text, "0"));
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !digits(whole) || !digits(fraction) || fraction.len() > 9 {
        return None;
    }
    let scale = 10_u64.pow(u32::try_from(fraction.len()).ok()?);
    let parts = fraction.parse::<u64>().ok()?.checked_mul(unit)?;
    let whole = whole.parse::<u64>().ok()?.checked_mul(unit)?;
    parts.is_multiple_of(scale).then(|| whole.checked_add(parts / scale))?
}

/// A clock's rate: a decimal number from 0.1 to 10.
pub(crate) fn rate(input: In<'_, '_>) -> ModalResult<Rate> {
    word(input, "a rate from 0.1 to 10", |text| {
        Rate::from_millionths(u32::try_from(read_decimal(text, 1_000_000)?).ok()?)
    })
}

/// A clock's offset: a time, with a minus if the clock is behind.
pub(crate) fn offset(input: In<'_, '_>) -> ModalResult<Offset> {
    measured(input, "a time such as 2s or -2s", |text| match text.strip_prefix(['-', '–']) {
        Some(behind) => read_duration(behind).map(Offset::Behind),
        None => read_duration(text).map(Offset::Ahead),
    })
}
