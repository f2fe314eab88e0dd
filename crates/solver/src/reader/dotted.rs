//! Reads entries that are written as two numbers with a dot between them.
//!
//! Depending on the course, `2.3` is the third entry of term 2, the entry from term 2 at index 3,
//! or the entry at index 2 from term 3. We try each notation, and accept the logs if all the
//! notations that fit give the same result.

use super::row::Cells;
use super::vocabulary::{counts_from, is_number};

const UNCLEAR: &str = "It's unclear which number is the term in entries such as `2.1`. Enter only \
    the terms, such as `1 1 2 / 1 1`.";

#[derive(PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) first_index: usize,
    /// The terms in each log.
    pub(super) logs: Vec<Cells>,
}

/// Extracts the terms from entries such as `2.3`, or returns `None` unless all have a dot.
/// `first_index` comes from a row of indexes, if the text has one.
pub(super) fn read(
    logs: &[Cells],
    first_index: Option<usize>,
) -> Result<Option<Reading>, &'static str> {
    if logs.iter().all(Vec::is_empty) {
        return Ok(None);
    }
    let Some((left, right)) = split_entries(logs) else { return Ok(None) };

    // `2.3` may be the third entry of term 2.
    let mut readings = Vec::new();
    if left.iter().zip(&right).all(|(terms, numbers)| counts_within_terms(terms, numbers)) {
        readings.push(Reading { first_index: first_index.unwrap_or(1), logs: left.clone() });
    }

    // Or one half may be the term, if the other half counts up like an index.
    for (terms, indexes) in [(&left, &right), (&right, &left)] {
        if let Some(start) = common_first_index(indexes)
            && first_index.is_none_or(|stated| stated == start)
        {
            readings.push(Reading { first_index: start, logs: terms.clone() });
        }
    }

    readings.dedup();
    if readings.len() == 1 { Ok(readings.pop()) } else { Err(UNCLEAR) }
}

/// Returns each log's numbers before the dots, and those after them.
fn split_entries(logs: &[Cells]) -> Option<(Vec<Cells>, Vec<Cells>)> {
    let split = |entry: &String| {
        let (left, right) = entry.split_once('.')?;
        (is_number(left) && is_number(right)).then(|| (left.to_string(), right.to_string()))
    };
    logs.iter().map(|log| log.iter().map(split).collect::<Option<(Cells, Cells)>>()).collect()
}

/// Whether the numbers count up from 1 and start over with each term.
fn counts_within_terms(terms: &[String], numbers: &[String]) -> bool {
    let expected = terms.chunk_by(|one, next| one == next).flat_map(|entries| 1..=entries.len());
    expected.zip(numbers).all(|(expected, number)| number.parse() == Ok(expected))
}

/// The number from which every row counts up, if there is one. Empty rows are ignored.
pub(super) fn common_first_index(rows: &[Cells]) -> Option<usize> {
    let mut starts = rows.iter().filter(|row| !row.is_empty()).map(|row| counts_from(row));
    let first = starts.next()??;
    starts.all(|start| start == Some(first)).then_some(first)
}
