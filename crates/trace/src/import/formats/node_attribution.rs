//! Finds the node that has written a line without its name, such as etcd's `slow fdatasync`.
//!
//! A source is a file, or a host or pod in it. In a file, another node's log may begin wherever the
//! time jumps back or a heading comes, so each such place begins a section. A line belongs to the
//! only node that writes in its section, before or after it. If its section names no node, only a
//! host or pod connects it with other sections.

use std::collections::{BTreeMap, BTreeSet};

use kvorum_sim::cluster::MAX_NODES;

use crate::import::line_notes::Treatment;
use crate::import::statement::{Name, ParsedLogs, SourceLine};
use crate::import::timestamp::{SECOND, has_fraction, has_time};
use crate::import::{LogFile, lines};

/// Until all lines are read, names from this number on are placeholders for the writers of
/// sections.
const FIRST_SECTION: Name = MAX_NODES as Name + 1;

/// How far the threads of one process may log out of order, in microseconds.
const MAX_DISORDER: u64 = SECOND / 10;

/// Lines that stand for omitted lines of the same log.
const ELISIONS: [&str; 6] = ["...", "…", "[...]", "(...)", "--", lines::PADDING];

type SourceKey<'a> = (usize, Option<&'a str>);

#[derive(Default)]
struct Source {
    section: usize,
    /// The number of headings above its last line.
    headings: usize,
    last_at: Option<u64>,
    last_writer: Option<Name>,
    writers: BTreeSet<Name>,
}

#[derive(Default)]
pub(super) struct Writers<'a> {
    /// For each file, the numbers of its headings.
    headings: Vec<Vec<usize>>,
    sources: BTreeMap<SourceKey<'a>, Source>,
    sections: Vec<(SourceKey<'a>, BTreeSet<Name>)>,
}

/// The possible writers of a line, as known when the line is read.
pub(super) struct Candidates {
    /// The node that has written last in the source, and whether it is the only one so far.
    pub(super) last: Option<(Name, bool)>,
    /// The name that [`Writers::resolve`] replaces.
    pub(super) of_section: Name,
}

impl<'a> Writers<'a> {
    /// For logs whose lines all have a time, so that other lines are headings.
    pub(super) fn with_headings(files: &[LogFile<'_>]) -> Self {
        Self { headings: files.iter().map(|file| headings(file.text)).collect(), ..Self::default() }
    }

    /// Takes the next line, with its writer if it names one.
    pub(super) fn take(
        &mut self,
        (place, at): (SourceLine<'a>, Option<u64>),
        writer: Option<Name>,
    ) -> Candidates {
        let key = (place.file, lines::source(place.text));
        let section = self.sections.len();
        let source = self.sources.entry(key).or_insert(Source { section, ..Source::default() });
        let jumps_back = at.zip(source.last_at).is_some_and(|(at, last)| {
            let back = last.saturating_sub(at);
            back > SECOND || (back > MAX_DISORDER && has_fraction(place.text))
        });
        let headings = self.headings.get(place.file).filter(|_| key.1.is_none());
        let headings = headings.map_or(0, |all| all.partition_point(|line| *line < place.line));
        if std::mem::replace(&mut source.headings, headings) != headings || jumps_back {
            source.section = section;
        }
        if source.section == section {
            self.sections.push((key, BTreeSet::new()));
        }
        source.last_at = at.or(source.last_at);
        if let Some(writer) = writer {
            source.last_writer = Some(writer);
            source.writers.insert(writer);
            self.sections[source.section].1.insert(writer);
        }
        Candidates {
            last: source.last_writer.map(|name| (name, source.writers.len() == 1)),
            of_section: FIRST_SECTION + source.section as Name,
        }
    }

    /// If no line at all names its writer, makes a node of each host, or else of each section.
    pub(super) fn name_sections(&mut self, files: &[LogFile<'_>], logs: &mut ParsedLogs<'a>) {
        if self.sources.values().any(|source| source.last_writer.is_some()) {
            return;
        }
        let has_several = self.sections.len() > 1;
        for (number, ((file, host), writers)) in (1..).zip(&mut self.sections) {
            let part = if has_several { format!(" (part {number})") } else { String::new() };
            let label = host.map_or(format!("{}{part}", files[*file].title()), str::to_string);
            writers.extend(logs.mentioned(&label));
        }
        let note = "None of the imported lines say which node wrote them, so one node may appear \
            as several.";
        if has_several {
            logs.notes.push(note.to_string());
        }
    }

    /// Gives the statements of sections their writers, and leaves out those that have none.
    pub(super) fn resolve(&self, logs: &mut ParsedLogs<'a>) {
        let mut left_out = Vec::new();
        for run in &mut logs.runs {
            run.statements.retain_mut(|statement| {
                let Some(section) = statement.speaker.checked_sub(FIRST_SECTION) else {
                    return true;
                };
                let (source, writers) = &self.sections[section as usize];
                let is_of_host = writers.is_empty() && source.1.is_some();
                let writers = if is_of_host { &self.sources[source].writers } else { writers };
                let writer = writers.first().filter(|_| writers.len() == 1);
                match writer {
                    Some(writer) => statement.speaker = *writer,
                    None => left_out.push(statement.place),
                }
                writer.is_some()
            });
        }
        for place in left_out {
            logs.leave_out(Treatment::NoWriter, place);
        }
    }
}

/// The numbers of the lines that may separate pasted logs: `==> b.log <==`, `Node 2:` or an empty
/// line.
pub(super) fn headings(text: &str) -> Vec<usize> {
    let rows = || text.lines().map(str::trim);
    let is_double_spaced =
        rows().zip(rows().skip(1)).all(|(one, next)| one.is_empty() || next.is_empty());
    let has_times = rows().any(has_time);
    let is_heading = |row: &str| match row {
        "" => !is_double_spaced,
        _ if ELISIONS.contains(&row) || row.contains("{\"") => false,
        // HashiCorp's agents write such lines among those of their log.
        _ if row.starts_with("==> ") && !row.ends_with("<==") => false,
        _ => row.starts_with('#') || (has_times && !has_time(row)),
    };
    (1..).zip(rows()).filter(|(_, row)| is_heading(row)).map(|(line, _)| line).collect()
}
