//! Adds crashes to the statements that have been read from servers' logs.
//!
//! A fatal line such as `panic: bad page` doesn't name its node, and often has no time either. It
//! gets both from its neighbors, which are the recognized lines with the same file, host, and
//! process. If those come from several nodes at once, the line is left out rather than guessed at.
//!
//! ```text
//! 10:00:00 a1 became leader at term 2      The previous neighbor shows that a1 crashed.
//! panic: bad page
//! 10:07:00 newRaft a1 [peers: ...          The next one shows that it did so by 10:07:00.
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::fatal_lines::{Author, FatalLine, process_name};
use crate::line_notes::LineCorrection;
use crate::statement::{Fact, NameId, ParsedLogs, Run, SourceLine, Statement};
use crate::timestamp::{self, SECOND, jumps_back};
use crate::{LogFile, lines};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Source<'a> {
    file: usize,
    host: Option<&'a str>,
    process: Option<&'a str>,
}

impl<'a> Source<'a> {
    fn new(source_line: SourceLine<'a>, process: Option<&'a str>) -> Self {
        Self { file: source_line.file, host: lines::source_in_prefix(source_line.text), process }
    }
}

/// A statement that may be next to a fatal line.
struct Neighbor<'a> {
    source_line: SourceLine<'a>,
    at: Option<u64>,
    run: usize,
    /// Its index among the statements of its run.
    index: usize,
    writer: NameId,
    /// Whether its node is the only one in the source since the time last jumped back. Such a jump
    /// is where the next log starts in a concatenated file.
    is_only_node_in_log: bool,
}

impl Neighbor<'_> {
    fn has_same_node(&self, other: &Self) -> bool {
        (self.run, self.writer) == (other.run, other.writer)
    }
}

/// The statements to add, by their run and the index of the statement that they go before.
type Insertions<'a> = BTreeMap<(usize, usize), Vec<Statement<'a>>>;

/// Finds the fatal lines, and inserts a crash and a stop into the statements of their nodes.
pub(super) fn add<'a>(files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let parse =
        |source_line: SourceLine<'a>| Some((source_line, FatalLine::parse(source_line.text)?));
    let fatal_lines: Vec<_> = logs.lines(files).filter_map(parse).collect();
    if fatal_lines.is_empty() {
        return;
    }

    let by_source = neighbors_by_source(logs);
    let last_time = by_source.values().flatten().filter_map(|neighbor| neighbor.at).max();
    let after_all_lines = last_time.map(|at| at.saturating_add(SECOND));
    let single_node_sources = single_node_sources(&by_source);
    let mut count_at_crash = BTreeMap::new();
    let mut insertions = Insertions::new();

    for &(source_line, ref line) in &fatal_lines {
        let source = Source::new(source_line, line.process.as_deref());
        // A journal also has the crashes of unrelated programs.
        let Some(neighbors) = by_source.get(&source) else { continue };

        let (earlier, later) = split_at_line(neighbors, source_line, logs);
        let neighbor = match earlier.last() {
            Some(previous) if is_same_writer(previous, source_line, line) => Some(previous),
            // A node can crash during startup, before it has logged anything about Raft.
            None if single_node_sources.contains(&source) => later.first(),
            _ => None,
        };
        let Some(neighbor) = neighbor else {
            logs.skip_line(LineCorrection::UnknownNode, source_line);
            continue;
        };
        logs.mark_understood(source_line);

        // The runtime and systemd repeat what the logger has said about the same crash.
        let since_last_crash =
            count_at_crash.insert(source, earlier.len()).map(|at| &earlier[at..]);
        let is_same_crash = since_last_crash.is_some_and(|statements| {
            statements.iter().all(|statement| statement.source_line.line == source_line.line)
        });
        if is_same_crash && matches!(line.author, Author::Outside { .. }) {
            continue;
        }

        // The node may have run for hours after its last line. Assuming the latest possible time
        // keeps the report from counting those hours as an outage.
        let restart =
            later.first().filter(|next| next.has_same_node(neighbor)).and_then(|next| next.at);
        let mut at = time_of(source_line, line, neighbor, restart);
        if at.is_none() {
            logs.line_notes.add(LineCorrection::DateInferred, source_line);
            at = restart.or(after_all_lines);
        }

        let index = if earlier.is_empty() { neighbor.index } else { neighbor.index + 1 };
        let facts = [Fact::symptom(line.symptom(), None, &line.quote), Fact::Stops];
        let writer = neighbor.writer;
        let statements = facts.map(|fact| Statement { source_line, at, writer, fact });
        insertions.entry((neighbor.run, index)).or_default().extend(statements);
    }

    insert(insertions, logs);
}

/// The combinations of file, host, and process whose statements all come from one node.
fn single_node_sources<'s, 'a>(
    sources: &'s BTreeMap<Source<'a>, Vec<Neighbor<'a>>>,
) -> BTreeSet<&'s Source<'a>> {
    let has_one_node = |neighbors: &[Neighbor<'_>]| {
        neighbors.iter().all(|neighbor| neighbor.has_same_node(&neighbors[0]))
    };
    sources.iter().filter(|(_, all)| has_one_node(all)).map(|(source, _)| source).collect()
}

/// Splits a source's statements into those up to `source_line` and those after it.
fn split_at_line<'n, 'a>(
    neighbors: &'n [Neighbor<'a>],
    source_line: SourceLine<'_>,
    logs: &ParsedLogs<'_>,
) -> (&'n [Neighbor<'a>], &'n [Neighbor<'a>]) {
    let rank = logs.chronological_rank(source_line);
    let is_earlier =
        |neighbor: &Neighbor<'_>| logs.chronological_rank(neighbor.source_line) <= rank;
    neighbors.split_at(neighbors.partition_point(is_earlier))
}

/// Groups the statements by their file, host, and process, oldest first.
fn neighbors_by_source<'a>(logs: &ParsedLogs<'a>) -> BTreeMap<Source<'a>, Vec<Neighbor<'a>>> {
    let mut sources = BTreeMap::<_, Vec<_>>::new();
    for (run, Run { statements, .. }) in logs.runs.iter().enumerate() {
        for (index, statement) in statements.iter().enumerate() {
            let Statement { source_line, at, writer, .. } = *statement;
            let neighbor =
                Neighbor { source_line, at, run, index, writer, is_only_node_in_log: true };
            sources
                .entry(Source::new(source_line, process_name(source_line.text)))
                .or_default()
                .push(neighbor);
        }
    }

    for neighbors in sources.values_mut() {
        neighbors.sort_by_key(|neighbor| logs.chronological_rank(neighbor.source_line));

        // A log has only one node until a second appears. A jump back in time starts a new log.
        for index in 1..neighbors.len() {
            let previous = &neighbors[index - 1];
            let current = &neighbors[index];
            neighbors[index].is_only_node_in_log = jumps_back(previous.at, current.at)
                || (previous.is_only_node_in_log && previous.has_same_node(current));
        }
    }
    sources
}

/// Whether it's clear that the node of the `previous` statement also wrote the fatal line.
fn is_same_writer(previous: &Neighbor<'_>, source_line: SourceLine<'_>, line: &FatalLine) -> bool {
    let starts_another_log = matches!(line.author, Author::Logger)
        && jumps_back(previous.at, timestamp::from_line(source_line.text));
    previous.is_only_node_in_log && !starts_another_log
}

/// Returns the time of a fatal line by its node's clock, or `None` if the line has no time.
fn time_of(
    source_line: SourceLine<'_>,
    line: &FatalLine,
    neighbor: &Neighbor<'_>,
    restart: Option<u64>,
) -> Option<u64> {
    let Author::Outside { prefix } = &line.author else {
        return timestamp::from_line(source_line.text);
    };

    // A journal's times lack the year and the zone, so only the difference between two is usable.
    let neighbor_text = neighbor.source_line.text;
    let neighbor_prefix = &neighbor_text[..neighbor_text.floor_char_boundary(prefix.len())];
    let collected_at = timestamp::from_line(prefix)?;
    let neighbor_collected_at = timestamp::from_line(neighbor_prefix)?;
    let at = neighbor.at?.saturating_add(collected_at).checked_sub(neighbor_collected_at)?;

    // Those times have whole seconds, and rounding mustn't put the crash after the restart.
    Some(restart.map_or(at, |restart| at.min(restart)))
}

fn insert<'a>(mut insertions: Insertions<'a>, logs: &mut ParsedLogs<'a>) {
    for (number, run) in logs.runs.iter_mut().enumerate() {
        let mut added_before = |index| insertions.remove(&(number, index)).unwrap_or_default();

        let original = std::mem::take(&mut run.statements);
        let count = original.len();
        for (index, statement) in original.into_iter().enumerate() {
            run.statements.extend(added_before(index));
            run.statements.push(statement);
        }
        run.statements.extend(added_before(count));
    }
}
