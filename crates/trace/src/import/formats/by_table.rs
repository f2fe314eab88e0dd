//! Reads logs using a table of patterns, which may be etcd's, the MIT course's, or the user's.
//!
//! For each line that matches a pattern, this module checks that the line is intact and decides
//! which node wrote it. `table_facts.rs` then turns the match into facts.

use std::collections::{BTreeMap, BTreeSet};

use super::false_leaders;
use super::groups::{Group, has_shared_id, host_or_container, mark_mixed_writers};
use super::node_attribution::Writers;
use super::pattern::{Line, PatternMatch, Placeholder};
use super::table::{Meaning, Patterns};
use super::table_facts::FactBuilder;
use crate::format::symptom::SymptomKind;
use crate::import::line_notes::LineCorrection;
use crate::import::lines::{file_stem, host_in_prefix, printable};
use crate::import::statement::{NameId, ParsedLogs, Run, SourceLine};
use crate::import::{LogFile, lines};

/// A hexadecimal ID with more digits than this is distinctive enough to identify a line as etcd's.
const MAX_SHORT_ID_LEN: usize = 12;

/// Whether etcd wrote this line. Its lines have a timestamp, unless `journalctl -o cat` removed it.
pub(super) fn is_etcd_line(table: &Patterns, line: &Line) -> bool {
    use SymptomKind::{LateHeartbeat, LostPeer, SlowDisk};
    let Some((meaning, found)) = table.find(line) else { return false };
    if matches!(meaning, Meaning::Symptom(SlowDisk | LateHeartbeat | LostPeer)) {
        return table.time(line).is_some();
    }

    let Some(id) = found.get(Placeholder::Node) else { return false };
    let is_hex = id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let starts_with_long_id = id.len() > MAX_SHORT_ID_LEN && found.text.len() == line.text.len();
    is_hex && (starts_with_long_id || table.time(line).is_some())
}

/// Whether a line is in the MIT course's usual format, which includes a node and a time.
pub(super) fn is_course_line(table: &Patterns, line: &Line) -> bool {
    table.find(line).is_some_and(|(_, found)| {
        found.get(Placeholder::Node).is_some() && table.time(line).is_some()
    })
}

/// Reads logs that match the course's patterns or the user's.
pub(super) fn read<'a>(table: &Patterns, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let lines = logs.lines(files);
    TableReader::new(logs, false, Writers::default()).read(table, files, lines);
}

/// Reads the lines as one cluster's, and starts over if they turn out to come from several Raft
/// groups. Each group then becomes a run.
pub(super) fn read_etcd<'a>(table: &Patterns, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let lines = logs.lines(files);
    let groups =
        TableReader::new(logs, true, Writers::with_headings(files)).read(table, files, lines);
    if groups.len() > 1 {
        logs.clear();
        read_groups(table, files, logs, |place| Group::find(place.text));
    } else if has_shared_id(logs) {
        logs.clear();
        let name =
            |place: SourceLine<'a>| host_or_container(place).unwrap_or(files[place.file].title());
        read_groups(table, files, logs, |place| Some(Group::of_process(name(place))));
    } else {
        mark_mixed_writers(logs);
    }
}

/// Reads each Raft group as a separate run. Each run has its own node names, because groups often
/// reuse IDs.
fn read_groups<'a>(
    table: &Patterns,
    files: &[LogFile<'a>],
    logs: &mut ParsedLogs<'a>,
    group_of: impl Fn(SourceLine<'a>) -> Option<Group<'a>>,
) {
    let mut groups = BTreeMap::<Group<'a>, Vec<SourceLine<'a>>>::new();
    let mut line = Line::default();
    for place in logs.lines(files) {
        line.set(place.text);
        if table.find(&line).is_none() {
            continue;
        }
        match group_of(place) {
            Some(group) => groups.entry(group).or_default().push(place),
            None => logs.skip_line(LineCorrection::UnknownGroup, place),
        }
    }

    let mut runs = Vec::new();
    for (group, lines) in groups {
        logs.runs = vec![Run { cluster: Some(printable(&group.to_string())), ..Run::default() }];
        TableReader::new(logs, true, Writers::default()).read(table, files, lines.into_iter());
        logs.runs[0].own_names = Some(std::mem::take(&mut logs.names));
        runs.append(&mut logs.runs);
    }
    logs.runs = runs;
}

struct TableReader<'a, 'b> {
    facts: FactBuilder<'a, 'b>,
    writers: Writers<'a>,
}

impl<'a, 'b> TableReader<'a, 'b> {
    fn new(logs: &'b mut ParsedLogs<'a>, is_etcd: bool, writers: Writers<'a>) -> Self {
        Self { facts: FactBuilder::new(logs, is_etcd), writers }
    }

    /// Reads `lines`, and returns the Raft groups that etcd names in them. It gives up as soon as
    /// it sees a second group, because the caller then has to start over.
    fn read(
        mut self,
        table: &Patterns,
        files: &[LogFile<'a>],
        lines: impl Iterator<Item = SourceLine<'a>>,
    ) -> BTreeSet<Group<'a>> {
        let is_etcd = self.facts.is_etcd;
        let names_nodes = table.has_node_placeholder();
        let cut_first: Vec<_> =
            files.iter().map(|file| lines::truncated_first_line(file.text)).collect();
        let cut_last: Vec<_> =
            files.iter().map(|file| lines::truncated_last_line(file.text)).collect();

        let mut line = Line::default();
        let mut file = 0;
        let mut groups = BTreeSet::new();
        for place in lines {
            // Lines may be missing between two files.
            if place.file != file {
                file = place.file;
                self.facts.forget_roles();
            }

            line.set(place.text);
            let Some((meaning, found)) = table.find(&line) else { continue };
            if is_etcd {
                groups.extend(Group::find(place.text));
            }
            if groups.len() > 1 {
                return groups;
            }

            // A cut may have removed the start of a name or the last digits of a term.
            let is_json = line.text.contains("\"msg");
            let is_cut = is_etcd
                && ([cut_first[file], cut_last[file]].contains(&Some(place.line))
                    || (is_json && is_cut_json(&line, &found))
                    || self.has_cut_term(&found, place, files[file].text));
            if is_cut {
                self.facts.logs.skip_line(LineCorrection::Truncated, place);
                continue;
            }

            match meaning {
                Meaning::Run => {
                    self.facts.logs.begin_run(place);
                    self.facts.forget_roles();
                }
                Meaning::Failed => self.facts.logs.run_at(place).has_failed = true,
                _ => {
                    let host_or_file =
                        || host_in_prefix(&line.text).unwrap_or(file_stem(files[file].name));
                    let name = found.get(Placeholder::Node).or((!names_nodes).then(host_or_file));
                    let at = table.time(&line);
                    let Some(writer) = self.writer(place, at, name, meaning) else {
                        self.facts.logs.skip_line(LineCorrection::UnknownNode, place);
                        continue;
                    };
                    let facts = self.facts.build(writer, meaning, &found, is_json);
                    self.facts.logs.add_facts((place, at), writer, facts);
                }
            }
        }

        if is_etcd {
            self.writers.name_sections(files, self.facts.logs);
            false_leaders::retract(self.facts.logs);
        }
        self.writers.resolve(self.facts.logs);
        groups
    }

    /// Returns the node that wrote a line. If the line has no `name`, we go by the other lines from
    /// its source, and may return a placeholder for [`Writers::resolve`] to replace.
    fn writer(
        &mut self,
        place: SourceLine<'a>,
        at: Option<u64>,
        name: Option<&str>,
        meaning: Meaning,
    ) -> Option<NameId> {
        let named = name.map(|name| self.facts.logs.intern_name(name));
        let guess = self.writers.add_line(place, at, named);
        if named.is_some() {
            return named;
        }

        match meaning {
            Meaning::Adds | Meaning::Removes => guess.last_writer.or(Some(guess.placeholder)),
            Meaning::Symptom(_) | Meaning::Stop | Meaning::Mentions => Some(guess.placeholder),
            _ if guess.has_one_writer => guess.last_writer,
            _ => None,
        }
    }

    /// Whether the file ends partway through this line's term. For example, if the node was in term
    /// 125, a final `at term 12` is the start of 125 or 126 rather than a decrease.
    fn has_cut_term(&self, found: &PatternMatch<'_>, place: SourceLine<'_>, file: &str) -> bool {
        let ends_file =
            file.as_bytes().as_ptr_range().end == place.text.as_bytes().as_ptr_range().end;
        let Some(digits) = found.get(Placeholder::Term) else { return false };
        if !ends_file || !found.text.ends_with(digits) {
            return false;
        }

        let Some(name) = found.get(Placeholder::Node) else { return false };
        let Some(last_term) = self.facts.last_term(name) else { return false };
        let current = last_term.to_string();
        let next = (last_term + 1).to_string();
        digits.len() < current.len() && (current.starts_with(digits) || next.starts_with(digits))
    }
}

/// Whether a JSON line lacks its message's closing quote, or runs into another object.
fn is_cut_json(line: &Line, found: &PatternMatch<'_>) -> bool {
    !found.text.contains('"') || line.text.contains("}{\"")
}
