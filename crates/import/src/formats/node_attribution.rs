//! Works out which node wrote a line that doesn't name one, such as etcd's `slow fdatasync`.
//!
//! A source is a file, or one host or pod in a file. Another node's log may have been pasted
//! wherever the time jumps back or a heading appears, so each such place begins a new section. A
//! nameless line belongs to the only node that names itself in the same section. If none does, we
//! try the source's other sections, but only if the source is a host or pod.
//!
//! ```text
//! ==> one.log <==                            A heading begins a section,
//! 10:00:01 slow fdatasync                    so this line belongs to a1,
//! 10:00:02 a1 became follower at term 3      which is the only node named in it.
//! ```
//!
//! The name may come after the line, so the line gets a placeholder until all lines are read.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use crate::line_notes::LineCorrection;
use crate::statement::{NameId, ParsedLogs, SourceLine};
use crate::timestamp::{SECOND, has_fraction, has_time};
use crate::{LogFile, lines};

/// Names from this number on are placeholders for the writer of each section.
const FIRST_PLACEHOLDER: NameId = MAX_NODES as NameId + 1;

/// How far out of order the threads of one process may log.
const MAX_DISORDER_MICROS: u64 = SECOND / 10;

/// Lines that stand for omitted lines of the same log.
const ELISIONS: [&str; 6] = ["...", "…", "[...]", "(...)", "--", lines::PLACEHOLDER_LINE];

/// A file's index, and the host or pod if the line names one.
type SourceKey<'a> = (usize, Option<&'a str>);

#[derive(Default)]
struct Source {
    /// The index of its current section.
    section: usize,
    /// The number of headings above its last line.
    headings: usize,
    last_at: Option<u64>,
    last_writer: Option<NameId>,
    writers: BTreeSet<NameId>,
}

impl Source {
    /// Whether a line with this time is too much older than the last one to be from the same log.
    fn jumps_back_to(&self, at: Option<u64>, text: &str) -> bool {
        let (Some(at), Some(last_at)) = (at, self.last_at) else { return false };
        let jump = last_at.saturating_sub(at);
        // A timestamp that's rounded to seconds may seem up to a second older than the last one.
        jump > SECOND || (jump > MAX_DISORDER_MICROS && has_fraction(text))
    }
}

#[derive(Default)]
pub(super) struct Writers<'a> {
    /// For each file, the line numbers of its headings.
    headings: Vec<Vec<usize>>,
    sources: BTreeMap<SourceKey<'a>, Source>,
    sections: Vec<Section<'a>>,
}

struct Section<'a> {
    source: SourceKey<'a>,
    writers: BTreeSet<NameId>,
}

/// The possible writers of a line, as known when the line is read.
pub(super) struct WriterGuess {
    /// The last node that named itself in the line's source.
    pub(super) last_writer: Option<NameId>,
    /// Whether exactly one node has named itself there so far.
    pub(super) has_one_writer: bool,
    /// The name that [`Writers::resolve`] replaces with the section's writer.
    pub(super) placeholder: NameId,
}

impl<'a> Writers<'a> {
    /// Also starts a section at each heading. Headings are recognized by their lack of a time, so
    /// use this only for formats that put a time on every line.
    pub(super) fn with_headings(files: &[LogFile<'_>]) -> Self {
        Self { headings: files.iter().map(|file| headings(file.text)).collect(), ..Self::default() }
    }

    /// Records the next line, along with its writer if it names one, and guesses who wrote it.
    pub(super) fn add_line(
        &mut self,
        source_line: SourceLine<'a>,
        at: Option<u64>,
        writer: Option<NameId>,
    ) -> WriterGuess {
        let key = (source_line.file, lines::source_in_prefix(source_line.text));
        let source = self.advance_source(key, source_line, at);

        let section = source.section;
        if let Some(writer) = writer {
            source.last_writer = Some(writer);
            source.writers.insert(writer);
        }
        let guess = WriterGuess {
            last_writer: source.last_writer,
            has_one_writer: source.writers.len() == 1,
            placeholder: FIRST_PLACEHOLDER + section as NameId,
        };
        self.sections[section].writers.extend(writer);
        guess
    }

    /// Moves a source on to its next line. A new section begins at the source's first line, after a
    /// heading, and after a jump back in time, where another node's log may have been pasted.
    fn advance_source(
        &mut self,
        key: SourceKey<'a>,
        source_line: SourceLine<'a>,
        at: Option<u64>,
    ) -> &mut Source {
        let (file, host) = key;
        // A host's prefix already tells the logs apart, so headings don't apply to its lines.
        let headings_above = match self.headings.get(file) {
            Some(headings) if host.is_none() => {
                headings.partition_point(|line| *line < source_line.line)
            }
            _ => 0,
        };

        let is_first_line = !self.sources.contains_key(&key);
        let source = self.sources.entry(key).or_default();
        let follows_heading = headings_above != source.headings;
        if is_first_line || follows_heading || source.jumps_back_to(at, source_line.text) {
            source.section = self.sections.len();
            self.sections.push(Section { source: key, writers: BTreeSet::new() });
        }

        source.headings = headings_above;
        source.last_at = at.or(source.last_at);
        source
    }

    /// If no line names its writer, treats each host as a node, or each section if it has no host.
    pub(super) fn name_sections(&mut self, files: &[LogFile<'_>], logs: &mut ParsedLogs<'a>) {
        if self.sources.values().any(|source| source.last_writer.is_some()) {
            return;
        }

        let has_several = self.sections.len() > 1;
        for (number, section) in (1..).zip(&mut self.sections) {
            let label = match section.source {
                (_, Some(host)) => host.to_string(),
                (file, None) if has_several => format!("{} (part {number})", files[file].title()),
                (file, None) => files[file].title().to_string(),
            };
            section.writers.extend(logs.intern_mentioned_name(&label));
        }

        if has_several {
            let note = "None of the imported lines say which node wrote them, so one node may \
                appear as several.";
            logs.notes.push(note.to_string());
        }
    }

    /// Replaces each placeholder with its section's writer. A statement is dropped if there isn't
    /// exactly one.
    pub(super) fn resolve(&self, logs: &mut ParsedLogs<'a>) {
        let mut left_out = Vec::new();
        for run in &mut logs.runs {
            run.statements.retain_mut(|statement| {
                let Some(section) = statement.writer.checked_sub(FIRST_PLACEHOLDER) else {
                    return true;
                };
                let writer = self.section_writer(&self.sections[section as usize]);
                match writer {
                    Some(writer) => statement.writer = writer,
                    None => left_out.push(statement.source_line),
                }
                writer.is_some()
            });
        }

        for source_line in left_out {
            logs.skip_line(LineCorrection::UnknownNode, source_line);
        }
    }

    /// Returns the only node that names itself in a section, or else on the section's host.
    fn section_writer(&self, section: &Section<'a>) -> Option<NameId> {
        let (_, host) = section.source;
        let writers = if section.writers.is_empty() && host.is_some() {
            &self.sources[&section.source].writers
        } else {
            &section.writers
        };
        if writers.len() == 1 { writers.first().copied() } else { None }
    }
}

/// Returns the numbers of the lines that may separate pasted logs, such as `==> b.log <==`,
/// `Node 2:`, or a blank line.
pub(super) fn headings(text: &str) -> Vec<usize> {
    let rows = || text.lines().map(str::trim);
    // If every other line is blank, or no line has a time, then that doesn't set a line apart.
    let is_double_spaced =
        rows().zip(rows().skip(1)).all(|(row, next)| row.is_empty() || next.is_empty());
    let has_times = rows().any(has_time);

    let is_heading = |row: &str| match row {
        "" => !is_double_spaced,
        _ if ELISIONS.contains(&row) || row.contains("{\"") => false,
        // HashiCorp's agents print such lines as part of their normal output.
        _ if row.starts_with("==> ") && !row.ends_with("<==") => false,
        _ => row.starts_with('#') || (has_times && !has_time(row)),
    };
    (1..).zip(rows()).filter(|(_, row)| is_heading(row)).map(|(line, _)| line).collect()
}
