//! Repairs a node's log that was pasted together from excerpts, which may overlap or be out of
//! order.
//!
//! For example, if someone pastes lines 1 to 50 and then lines 40 to 90, the node's term seems to
//! decrease at the seam, which would be reported as a violation. The repair finds seams by looking
//! for a time or term that goes back. It drops the repeated lines, and then sorts the excerpts.
//!
//! Timestamps with only whole seconds can't order the lines within a second, so the terms do that.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_trace::draining;

use super::streams::Stream;
use crate::line_notes::{LineCorrection, LineNotes};
use crate::statement::{Fact, Statement};
use crate::timestamp::{Precision, SECOND, is_before, jumps_back};

/// Removes overlaps from one node's statements in one file, and puts the excerpts in order.
pub(super) fn repair<'a>(
    mut stream: Stream<'a>,
    logs_every_restart: bool,
    notes: &mut LineNotes<'a>,
) -> Stream<'a> {
    let times = stream.iter().filter_map(|statement| statement.at);
    let time_never_goes_back = times.is_sorted_by(|last, at| !is_before(*at, *last));
    if time_never_goes_back && terms(&stream).is_sorted() {
        return stream;
    }

    let duplicates = duplicate_lines(&stream);
    stream.retain(|statement| {
        let is_duplicate = duplicates.contains(&statement.source_line.line);
        if is_duplicate {
            notes.add(LineCorrection::Duplicate, statement.source_line);
        }
        !is_duplicate
    });
    sort_excerpts(split_into_excerpts(stream, logs_every_restart), notes)
}

fn terms(statements: &[Statement<'_>]) -> impl DoubleEndedIterator<Item = u64> {
    statements.iter().filter_map(|statement| statement.fact.term())
}

/// Returns the numbers of the lines that repeat an earlier excerpt.
///
/// A node can really write the same line twice within a second, so repeated lines are an overlap
/// only if one of them also makes the time or the term go back. It ends at the next new line.
fn duplicate_lines(statements: &[Statement<'_>]) -> BTreeSet<usize> {
    let mut duplicates = BTreeSet::new();
    let mut seen = BTreeSet::new();
    let mut last_at = None;
    let mut last_term = None;
    let mut is_in_overlap = false;
    // The latest repeated lines, which belong to an overlap if one is detected right after them.
    let mut preceding_repeats = Vec::new();

    for line in statements.chunk_by(is_same_line) {
        let Statement { at, source_line, .. } = line[0];
        let term = terms(line).next();

        let is_repeat = !seen.insert((at, source_line.text));
        let goes_back = at.zip(last_at).is_some_and(|(at, last)| is_before(at, last))
            || term.zip(last_term).is_some_and(|(term, last)| term < last);
        is_in_overlap = is_repeat && (is_in_overlap || goes_back);

        if is_in_overlap {
            duplicates.insert(source_line.line);
            duplicates.extend(preceding_repeats.drain(..));
        } else {
            if is_repeat && at.is_some() {
                preceding_repeats.push(source_line.line);
            } else {
                preceding_repeats.clear();
            }
            last_at = at.or(last_at);
            last_term = term.or(last_term);
        }
    }
    duplicates
}

/// Splits a stream wherever its time jumps back. Timestamps without a date are ignored, because
/// they also jump back at midnight.
///
/// A jump within a whole second is invisible, but if the format `logs_every_restart`, a lower term
/// gives it away.
fn split_into_excerpts(mut stream: Stream<'_>, logs_every_restart: bool) -> Vec<Stream<'_>> {
    let lines: Vec<_> = stream.chunk_by(is_same_line).collect();
    let is_start = |line: &&[Statement<'_>]| {
        line.iter().any(|statement| matches!(statement.fact, Fact::Starts { .. }))
    };

    let mut seams = Vec::new();
    let mut offset = 0;
    let mut last_at = None;
    let mut last_term = None;
    for (index, line) in lines.iter().enumerate() {
        // A node may start with a lower term, which etcd logs just before the start itself.
        if lines[index..].iter().take(2).any(is_start) {
            last_term = None;
        }
        let at = line[0].at.filter(|at| Precision::of(*at) > Precision::Time);
        let term = terms(line).next();
        let has_lower_term = term.zip(last_term).is_some_and(|(term, last)| term < last);

        let is_seam = match at.zip(last_at) {
            Some((at, last)) if at.is_multiple_of(SECOND) => {
                is_before(at, last) || (at == last && has_lower_term && logs_every_restart)
            }
            _ => jumps_back(last_at, at),
        };
        if is_seam {
            seams.push(offset);
        }

        offset += line.len();
        last_at = at.or(last_at);
        last_term = term.or(last_term);
    }

    let mut excerpts: Vec<_> = seams.into_iter().rev().map(|seam| stream.split_off(seam)).collect();
    excerpts.push(stream);
    excerpts.reverse();
    excerpts
}

fn is_same_line(one: &Statement<'_>, next: &Statement<'_>) -> bool {
    one.source_line.line == next.source_line.line
}

/// Joins the excerpts, sorting them by time if the term goes back from one to the next. If only the
/// time goes back, the node's clock was adjusted, and the order is already right.
fn sort_excerpts<'a>(excerpts: Vec<Stream<'a>>, notes: &mut LineNotes<'a>) -> Stream<'a> {
    let mut needs_sorting = false;
    for (previous, excerpt) in excerpts.iter().zip(excerpts.iter().skip(1)) {
        let terms_at_seam = terms(previous).next_back().zip(terms(excerpt).next());
        if terms_at_seam.is_some_and(|(before, after)| after < before) {
            needs_sorting = true;
            for statement in excerpt {
                notes.add(LineCorrection::Moved, statement.source_line);
            }
        }
    }

    if needs_sorting {
        interleave(excerpts, notes)
    } else {
        excerpts.into_iter().flatten().collect()
    }
}

/// Merges parts of one node's log, which may overlap and come in any order. Each part keeps its own
/// order, and a line that several parts contain is kept only in the earliest.
pub(super) fn interleave<'a>(parts: Vec<Stream<'a>>, notes: &mut LineNotes<'a>) -> Stream<'a> {
    let mut first_part_by_line = BTreeMap::new();
    let mut kept = Vec::new();
    for (index, part) in earliest_first(parts).into_iter().enumerate() {
        let progress = progress(&part);
        for (progress, statement) in progress.into_iter().zip(draining(part)) {
            let line = (progress.at, statement.source_line.text);
            if *first_part_by_line.entry(line).or_insert(index) == index {
                kept.push((progress, statement));
            } else {
                notes.add(LineCorrection::Duplicate, statement.source_line);
            }
        }
    }

    kept.sort_by_key(|(progress, _)| *progress);
    kept.into_iter().map(|(_, statement)| statement).collect()
}

/// How far a node had come when it wrote a line.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Progress {
    at: Option<u64>,
    term: Option<u64>,
}

impl Progress {
    fn at_start_of(part: &[Statement<'_>]) -> Self {
        Self { at: part.iter().find_map(|statement| statement.at), term: terms(part).next() }
    }
}

/// Returns the time and term that the node had reached at each statement. The pair never decreases.
fn progress(part: &[Statement<'_>]) -> Vec<Progress> {
    let mut current = Progress::at_start_of(part);
    let mut all = Vec::with_capacity(part.len());
    for line in part.chunk_by(is_same_line) {
        let at = current.at.max(line[0].at);
        current = current.max(Progress { at, term: terms(line).next().or(current.term) });
        all.extend(line.iter().map(|_| current));
    }
    all
}

/// Sorts parts by where they start. If two start in the same second and term, the later one is the
/// one whose first line is also in the other.
fn earliest_first(mut parts: Vec<Stream<'_>>) -> Vec<Stream<'_>> {
    fn first_line<'a>(part: &[Statement<'a>]) -> Option<(Option<u64>, &'a str)> {
        part.first().map(|statement| (statement.at, statement.source_line.text))
    }

    let mut parts_by_first_line: BTreeMap<_, BTreeSet<usize>> =
        parts.iter().map(|part| (first_line(part), BTreeSet::new())).collect();
    for (index, part) in parts.iter().enumerate() {
        for line in part.chunk_by(is_same_line) {
            if let Some(containing_parts) = parts_by_first_line.get_mut(&first_line(line)) {
                containing_parts.insert(index);
            }
        }
    }

    parts.sort_by_cached_key(|part| {
        (Progress::at_start_of(part), parts_by_first_line[&first_line(part)].len())
    });
    parts
}
