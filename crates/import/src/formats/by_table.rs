//! Reads logs using a table of patterns, which may be etcd's, the MIT course's, or the user's.
//!
//! For each line that matches a pattern, this module checks that the line is intact and decides
//! which node wrote it. `table_facts.rs` then turns the match into facts.

use std::collections::BTreeMap;

use kvorum_trace::SymptomKind;

use super::false_leaders;
use super::groups::Group;
use super::node_attribution::Writers;
use super::pattern::{Line, PatternMatch, Placeholder};
use super::table::{Meaning, Patterns};
use super::table_facts::FactBuilder;
use super::unlabeled_groups::{
    MAX_SHORT_ID_LEN, has_shared_id, host_or_container, skip_checks_for_reused_ids,
};
use crate::LogFile;
use crate::line_notes::LineCorrection;
use crate::lines::{TruncatedEnds, file_stem, host_in_prefix, is_start_of_term, printable};
use crate::statement::{NameId, ParsedLogs, Run, SourceLine};

/// Whether etcd wrote this line. Its lines have a timestamp, unless `journalctl -o cat` removed it.
pub(super) fn is_etcd_line(table: &Patterns, line: &Line) -> bool {
    use SymptomKind::{LateHeartbeat, LostPeer, SlowDisk};
    let Some((meaning, matched)) = table.find(line) else { return false };
    // These lines lack a node ID, but their wording is distinctive.
    if matches!(meaning, Meaning::Symptom(SlowDisk | LateHeartbeat | LostPeer)) {
        return table.time(line).is_some();
    }

    let Some(id) = matched.get(Placeholder::Node) else { return false };
    let is_hex = id.bytes().all(|byte| byte.is_ascii_hexdigit());
    let starts_with_long_id = id.len() > MAX_SHORT_ID_LEN && matched.text.len() == line.text.len();
    is_hex && (starts_with_long_id || table.time(line).is_some())
}

/// Whether a line is in the MIT course's usual format, which includes a node and a time.
pub(super) fn is_course_line(table: &Patterns, line: &Line) -> bool {
    table.find(line).is_some_and(|(_, matched)| {
        matched.get(Placeholder::Node).is_some() && table.time(line).is_some()
    })
}

/// Reads logs that match the course's patterns or the user's.
pub(super) fn read<'a>(table: &Patterns, files: &[LogFile<'a>], logs: &mut ParsedLogs<'a>) {
    let input = Input { table, files, is_etcd: false, truncated_ends: Vec::new() };
    let lines = logs.lines(files);
    TableReader::new(&input, logs, Writers::default()).read(lines);
}

/// Reads the lines as one cluster's, and starts over if they turn out to come from several Raft
/// groups. Each group then becomes a run. With `is_one_group`, only a label can show that.
pub(super) fn read_etcd<'a>(
    table: &Patterns,
    files: &[LogFile<'a>],
    is_one_group: bool,
    logs: &mut ParsedLogs<'a>,
) {
    let truncated_ends = files.iter().map(TruncatedEnds::of).collect();
    let input = Input { table, files, is_etcd: true, truncated_ends };
    let lines = logs.lines(files);
    let groups = TableReader::new(&input, logs, Writers::with_headings(files)).read(lines);

    if groups == GroupCount::Several {
        logs.clear();
        read_groups(&input, logs, |source_line| Group::find(source_line.text));
        return;
    }
    if is_one_group {
        return;
    }

    if has_shared_id(logs) {
        logs.clear();
        read_groups(&input, logs, |source_line| {
            let process = host_or_container(source_line).unwrap_or(files[source_line.file].title());
            Some(Group::OfProcess(process))
        });
    } else {
        skip_checks_for_reused_ids(logs);
    }
}

/// Reads each Raft group as a separate run. Each run has its own node names, because groups often
/// reuse IDs.
fn read_groups<'a>(
    input: &Input<'a, '_>,
    logs: &mut ParsedLogs<'a>,
    group_of: impl Fn(SourceLine<'a>) -> Option<Group<'a>>,
) {
    let mut lines_by_group = BTreeMap::<Group<'a>, Vec<SourceLine<'a>>>::new();
    let mut line = Line::default();
    for source_line in logs.lines(input.files) {
        line.set(source_line.text);
        if input.table.find(&line).is_none() {
            continue;
        }
        match group_of(source_line) {
            Some(group) => lines_by_group.entry(group).or_default().push(source_line),
            None => logs.skip_line(LineCorrection::UnknownGroup, source_line),
        }
    }

    // Read each group into an empty `logs`, and then move its run and its names out again.
    let mut runs = Vec::new();
    for (group, lines) in lines_by_group {
        logs.runs = vec![Run { cluster: Some(printable(&group.to_string())), ..Run::default() }];
        TableReader::new(input, logs, Writers::default()).read(lines.into_iter());
        logs.runs[0].own_names = Some(std::mem::take(&mut logs.names));
        runs.append(&mut logs.runs);
    }
    logs.runs = runs;
}

/// The input that the readers of all Raft groups share.
struct Input<'a, 'b> {
    table: &'b Patterns,
    files: &'b [LogFile<'a>],
    is_etcd: bool,
    /// One item for each file. Only etcd's lines are checked for truncation.
    truncated_ends: Vec<TruncatedEnds>,
}

/// How many Raft groups the lines name.
#[derive(PartialEq, Eq)]
enum GroupCount {
    AtMostOne,
    Several,
}

struct TableReader<'a, 'b> {
    input: &'b Input<'a, 'b>,
    facts: FactBuilder<'a, 'b>,
    writers: Writers<'a>,
    /// The highest term that any node has logged in this run.
    highest_term: u64,
}

impl<'a, 'b> TableReader<'a, 'b> {
    fn new(input: &'b Input<'a, 'b>, logs: &'b mut ParsedLogs<'a>, writers: Writers<'a>) -> Self {
        Self { input, facts: FactBuilder::new(logs, input.is_etcd), writers, highest_term: 0 }
    }

    /// Reads `lines` as the log of one Raft group. This gives up as soon as etcd names a second
    /// group, because the caller then has to start over.
    fn read(mut self, lines: impl Iterator<Item = SourceLine<'a>>) -> GroupCount {
        let mut line = Line::default();
        let mut current_file = 0;
        let mut first_group = None;
        for source_line in lines {
            // Lines may be missing between two files.
            if source_line.file != current_file {
                current_file = source_line.file;
                self.facts.forget_roles();
            }

            line.set(source_line.text);
            let Some((meaning, matched)) = self.input.table.find(&line) else { continue };
            if self.input.is_etcd
                && let Some(group) = Group::find(source_line.text)
                && group != *first_group.get_or_insert(group)
            {
                return GroupCount::Several;
            }
            self.read_line(source_line, &line, meaning, &matched);
        }

        if self.input.is_etcd {
            self.writers.name_sections(self.input.files, self.facts.logs);
            false_leaders::retract(self.facts.logs);
        }
        self.writers.resolve(self.facts.logs);
        GroupCount::AtMostOne
    }

    /// Records what a line says, unless it's cut off or its writer is unknown.
    fn read_line(
        &mut self,
        source_line: SourceLine<'a>,
        line: &Line,
        meaning: Meaning,
        matched: &PatternMatch<'_>,
    ) {
        // A cut may have removed the start of a name or the last digits of a term.
        let is_cut_etcd_line = self.input.is_etcd
            && (self.input.truncated_ends[source_line.file].contains(source_line.line)
                || is_cut_json(line, matched));
        if is_cut_etcd_line || self.has_cut_term(matched, source_line) {
            return self.facts.logs.skip_line(LineCorrection::Truncated, source_line);
        }
        self.highest_term = self.highest_term.max(matched.number(Placeholder::Term).unwrap_or(0));

        match meaning {
            Meaning::Run => {
                self.facts.logs.begin_run(source_line);
                self.highest_term = 0;
                self.facts.forget_roles();
            }
            Meaning::Failed => self.facts.logs.run_at(source_line).has_failed = true,
            _ => {
                let at = self.input.table.time(line);
                let name =
                    matched.get(Placeholder::Node).or_else(|| self.implied_name(source_line, line));
                let Some(writer) = self.writer(source_line, at, name, meaning) else {
                    return self.facts.logs.skip_line(LineCorrection::UnknownNode, source_line);
                };
                let facts = self.facts.build(writer, meaning, matched);
                self.facts.logs.add_facts(source_line, at, writer, facts);
            }
        }
    }

    /// If no pattern has `{node}`, returns the line's host or else its file as the writer's name.
    fn implied_name<'n>(&self, source_line: SourceLine<'_>, line: &'n Line) -> Option<&'n str>
    where
        'a: 'n,
    {
        if self.input.table.has_node_placeholder() {
            return None;
        }
        Some(
            host_in_prefix(&line.text)
                .unwrap_or(file_stem(self.input.files[source_line.file].name)),
        )
    }

    /// Returns the node that wrote a line. If the line has no `name`, we go by the other lines from
    /// its source, and may return a placeholder for [`Writers::resolve`] to replace.
    fn writer(
        &mut self,
        source_line: SourceLine<'a>,
        at: Option<u64>,
        name: Option<&str>,
        meaning: Meaning,
    ) -> Option<NameId> {
        let named = name.map(|name| self.facts.logs.intern_name(name));
        let guess = self.writers.add_line(source_line, at, named);
        if named.is_some() {
            return named;
        }

        // A wrong guess about a role or a vote could invent a violation, so that needs more
        // certainty.
        match meaning {
            Meaning::Adds | Meaning::Removes => guess.last_writer.or(Some(guess.placeholder)),
            Meaning::Symptom(_) | Meaning::Stop | Meaning::Mentions => Some(guess.placeholder),
            _ if guess.has_one_writer => guess.last_writer,
            _ => None,
        }
    }

    /// Whether the file ends partway through this line's term. For example, if the node was in term
    /// 125, a final `at term 12` is the start of 125 or 126 rather than a decrease.
    fn has_cut_term(&self, matched: &PatternMatch<'_>, source_line: SourceLine<'_>) -> bool {
        let Some(digits) = matched.get(Placeholder::Term) else { return false };
        if !matched.text.ends_with(digits) {
            return false;
        }

        // The line is a slice of the file, so compare where the two end in memory.
        let file = self.input.files[source_line.file].text;
        let end = |text: &str| text.as_bytes().as_ptr_range().end;
        if end(file) == end(source_line.text) && is_start_of_term(digits, self.highest_term) {
            return true;
        }

        // An editor may have added a line break after the cut. That takes better evidence, which is
        // that the term of a running etcd node would otherwise decrease.
        let own_term = || self.facts.last_term(matched.get(Placeholder::Node)?);
        self.input.is_etcd
            && end(file.trim_end()) == end(source_line.text)
            && own_term().is_some_and(|term| is_start_of_term(digits, term))
    }
}

/// Whether a JSON line lacks its message's closing quote, or runs into another object.
fn is_cut_json(line: &Line, matched: &PatternMatch<'_>) -> bool {
    matched.is_in_json && (!matched.text.contains('"') || line.text.contains("}{\""))
}
