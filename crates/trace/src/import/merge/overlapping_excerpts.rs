//! Repairs a node's lines that were pasted together from parts of its log: the parts may overlap,
//! or be out of order.

use std::collections::BTreeSet;

use crate::import::line_notes::{LineNotes, Treatment};
use crate::import::statement::Statement;
use crate::import::timestamp::{Precision, SECOND, is_before};

/// Repairs the statements of one node in one file. If `is_exact`, lines without a time are compared
/// too.
pub(super) fn repair<'a>(
    mut piece: Vec<Statement<'a>>,
    is_exact: bool,
    notes: &mut LineNotes<'a>,
) -> Vec<Statement<'a>> {
    let times = piece.iter().filter_map(|statement| statement.at);
    if times.is_sorted_by(|last, at| !is_before(*at, *last)) && terms(&piece).is_sorted() {
        return piece;
    }
    let repeated = repeated_lines(&piece, is_exact);
    piece.retain(|statement| {
        let is_repeated = repeated.contains(&statement.place.line);
        if is_repeated {
            notes.add(Treatment::Repeated, statement.place);
        }
        !is_repeated
    });
    in_order(piece, notes)
}

fn terms(statements: &[Statement<'_>]) -> impl DoubleEndedIterator<Item = u64> {
    statements.iter().filter_map(|statement| statement.fact.term())
}

/// The numbers of the lines that overlap earlier ones. A node may write a line twice within a
/// second, so an overlap begins only where a known line also takes the time or the term back. It
/// ends at the next new line.
fn repeated_lines(piece: &[Statement<'_>], is_exact: bool) -> BTreeSet<usize> {
    let (mut seen, mut repeated) = (BTreeSet::new(), BTreeSet::new());
    let (mut last_at, mut last_term, mut overlaps) = (None, None, false);
    for line in piece.chunk_by(|one, next| one.place.line == next.place.line) {
        let (at, place, term) = (line[0].at, line[0].place, terms(line).next());
        let is_known = (at.is_some() || is_exact) && !seen.insert((at, place.text));
        let goes_back = at.zip(last_at).is_some_and(|(at, last)| is_before(at, last))
            || term.zip(last_term).is_some_and(|(term, last)| term < last);
        overlaps = is_known && (overlaps || goes_back);
        if overlaps {
            repeated.insert(place.line);
        } else {
            (last_at, last_term) = (at.or(last_at), term.or(last_term));
        }
    }
    repeated
}

/// Sorts the parts by time, if both the time and the term go back between two. If only the time
/// does, the clock was set.
fn in_order<'a>(piece: Vec<Statement<'a>>, notes: &mut LineNotes<'a>) -> Vec<Statement<'a>> {
    let (mut parts, mut last) = (Vec::<Vec<Statement<'a>>>::new(), None);
    for statement in piece {
        let at = statement.at.filter(|at| Precision::of(*at) > Precision::Time);
        let jumps_back = at.zip(last).is_some_and(|(at, last)| at.saturating_add(SECOND) < last);
        last = at.or(last);
        match parts.last_mut().filter(|_| !jumps_back) {
            Some(part) => part.push(statement),
            None => parts.push(vec![statement]),
        }
    }
    let mut is_sorted = true;
    for pair in parts.windows(2) {
        let terms = terms(&pair[0]).next_back().zip(terms(&pair[1]).next());
        if terms.is_some_and(|(last, next)| next < last) {
            for statement in &pair[1] {
                notes.add(Treatment::Moved, statement.place);
            }
            is_sorted = false;
        }
    }
    if !is_sorted {
        parts.sort_by_key(|part| part.iter().find_map(|statement| statement.at));
    }
    parts.into_iter().flatten().collect()
}
