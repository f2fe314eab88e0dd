//! Recognizes the format of a log, and reads its lines into statements.
//!
//! There are four readers: `simple` for the JSON trace that any program can print, `raft_trace` for
//! traces from etcd's raft library, `hashicorp` for hashicorp/raft, and `by_table` for any log that
//! a table of patterns describes. The other modules support them.
//!
//! To support another format, either describe it with a pattern file in `content/programs/traces/`
//! or write a reader in this module. In both cases, register the format in this file. If you only
//! need to recognize another log line from hashicorp/raft, add it to `hashicorp_lines.rs`.

mod by_table;
mod crashes;
mod false_leaders;
mod fatal_lines;
mod fields;
mod groups;
mod hashicorp;
mod hashicorp_lines;
mod hashicorp_record;
mod identity;
mod identity_clues;
mod node_attribution;
mod pattern;
mod raft_trace;
mod simple;
mod table;
mod table_facts;
pub(super) mod unlabeled_groups;

use kvorum_trace::format::System;

use self::pattern::Line;
use super::statement::ParsedLogs;
use super::{LogFile, chronology, lines};

pub use self::table::Patterns;

/// The built-in patterns for the etcd server and for the labs of MIT's 6.5840.
const ETCD_PATTERNS: &str = include_str!("../../../../content/programs/traces/etcd.patterns");
const COURSE_PATTERNS: &str = include_str!("../../../../content/programs/traces/course.patterns");

#[derive(Debug)]
pub(super) enum Format {
    Simple,
    RaftTrace,
    Hashicorp,
    Etcd(Patterns),
    Course(Patterns),
    /// The user's own table.
    Table(Patterns),
}

impl Format {
    /// Returns the format of the first recognizable line, skipping any unrelated lines before it.
    pub(super) fn detect(text: &str) -> Option<Self> {
        let etcd = Patterns::parse(ETCD_PATTERNS).ok()?;
        let course = Patterns::parse(COURSE_PATTERNS).ok()?;

        let mut line = Line::default();
        for source_line in lines::lines(0, text) {
            line.set(source_line.text);
            if raft_trace::recognizes(source_line.text) {
                return Some(Self::RaftTrace);
            } else if hashicorp_record::recognizes(source_line) {
                return Some(Self::Hashicorp);
            } else if by_table::is_etcd_line(&etcd, &line) {
                return Some(Self::Etcd(etcd));
            } else if by_table::is_course_line(&course, &line) {
                return Some(Self::Course(course));
            } else if simple::recognizes(source_line) {
                return Some(Self::Simple);
            }
        }
        None
    }

    /// Reads the files, and reads them again if one turns out to have its newest line first.
    pub(super) fn read<'a>(&self, files: &[LogFile<'a>], is_one_group: bool) -> ParsedLogs<'a> {
        let logs = self.read_in_order(files, vec![false; files.len()], is_one_group);
        if self.system() != System::Logs {
            return logs;
        }

        let newest_first = chronology::newest_first(&logs, self.is_server_log());
        if !newest_first.contains(&true) {
            return logs;
        }

        // Free the first result now, so that both aren't in memory at once.
        drop(logs);
        let mut logs = self.read_in_order(files, newest_first.clone(), is_one_group);
        for (file, _) in files.iter().zip(newest_first).filter(|(_, is_reversed)| *is_reversed) {
            let name = if file.name.is_empty() { "The file" } else { file.name };
            logs.notes
                .push(format!("{name} has its newest line first, so Kvorum read it in reverse."));
        }
        logs
    }

    /// Reads the files once. `newest_first` says, for each file, whether to read it backward.
    fn read_in_order<'a>(
        &self,
        files: &[LogFile<'a>],
        newest_first: Vec<bool>,
        is_one_group: bool,
    ) -> ParsedLogs<'a> {
        let mut logs = ParsedLogs::new(newest_first);
        match self {
            Self::Simple => simple::read(files, &mut logs),
            Self::RaftTrace => raft_trace::read(files, &mut logs),
            Self::Hashicorp => hashicorp::read(files, &mut logs),
            Self::Etcd(table) => by_table::read_etcd(table, files, is_one_group, &mut logs),
            Self::Course(table) | Self::Table(table) => by_table::read(table, files, &mut logs),
        }
        if self.is_server_log() {
            crashes::add(files, &mut logs);
            chronology::complete_dates(&mut logs);
        }
        logs
    }

    /// The name of the files, for use in a sentence.
    pub(super) const fn name(&self) -> &'static str {
        match self {
            Self::Simple => "a simple trace",
            Self::RaftTrace => "a trace from etcd's raft library",
            Self::Hashicorp => "hashicorp/raft logs",
            Self::Etcd(_) => "etcd logs",
            Self::Course(_) => "MIT 6.5840 lab logs",
            Self::Table(_) => "logs matching your patterns",
        }
    }

    /// The name of the software that wrote the files.
    pub(super) const fn engine_name(&self) -> &'static str {
        match self {
            Self::Simple => "a program",
            Self::RaftTrace => "etcd's raft library",
            Self::Hashicorp => "hashicorp/raft (from logs)",
            Self::Etcd(_) => "etcd (from logs)",
            Self::Course(_) => "a lab of 6.5840 (from logs)",
            Self::Table(_) => "a program (from logs)",
        }
    }

    pub(super) const fn system(&self) -> System {
        match self {
            Self::Simple => System::Program,
            Self::RaftTrace => System::Etcd,
            _ => System::Logs,
        }
    }

    /// Whether these logs come from production servers. Such logs may be excerpts from only some of
    /// the nodes, and may mix clusters. A test's output covers all nodes of one cluster.
    pub(super) const fn is_server_log(&self) -> bool {
        matches!(self, Self::Etcd(_) | Self::Hashicorp)
    }

    /// Whether every line shows the node's current state, so that the checkers can compare each
    /// report with the one before it.
    pub(super) const fn has_exact_states(&self) -> bool {
        matches!(self, Self::Simple | Self::RaftTrace | Self::Etcd(_))
    }

    /// Whether a node always logs that it has started. A user's program or a tester may not.
    pub(super) const fn logs_every_restart(&self) -> bool {
        matches!(self, Self::RaftTrace | Self::Etcd(_))
    }

    /// How far a logged term can be ahead of the node's own. hashicorp/raft logs the next term
    /// before its PreVote round, which an excerpt may not show.
    pub(super) const fn max_term_error(&self) -> u64 {
        if matches!(self, Self::Hashicorp) { 1 } else { 0 }
    }
}
