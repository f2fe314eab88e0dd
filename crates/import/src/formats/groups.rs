//! Keeps the Raft groups in an etcd log apart.
//!
//! A program that embeds etcd's library may run many groups, each with its own terms and often with
//! the same IDs. Reading them as one cluster would produce false violations, such as two leaders in
//! a term. In this line, `shard=7` is the *group*, and `2` is the ID of the line's *writer*:
//!
//! ```text
//! 10:00:01.120 INFO 2 became leader at term 5 shard=7
//! ```
//!
//! If the lines name no group, we look for signs that an ID is shared. We do that only for *small*
//! IDs (below 256), which programs assign by counting, whereas the etcd server's IDs are hashes.
//!
//! If two containers or hosts use the same ID, or if an ID's term decreases from one file to the
//! next, each container or host becomes a separate run. Lines that name neither are grouped by
//! file. If an ID goes from leader to candidate within a second, we can't separate its groups, so
//! its lines are displayed but not checked.
//!
//! Groups can also mix without any such sign, even if their IDs are hashes. So if lines that name no
//! group contradict each other, that proves nothing, unless they come from the etcd server, which
//! has only one group. Such lines aren't checked either, and a note explains what they seem to show.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use kvorum_trace::SymptomKind;
use kvorum_trace::format::Role;

use crate::statement::{Fact, NameId, ParsedLogs, Run, SourceLine, Statement};
use crate::timestamp::SECOND;
use crate::{LogFile, lines};

/// The keys that name a group.
const KEYS: [&str; 6] = ["channel", "group", "shard", "partition", "range", "region"];

/// These name a group only if their value is a number. For example, `region=east` is a cloud's.
const NUMERIC_KEYS: [&str; 3] = ["partition", "range", "region"];

/// A hexadecimal ID with more digits than this is a hash, like those of the etcd server.
pub(super) const MAX_SHORT_ID_LEN: usize = 12;

/// Text that the etcd server prints, but its Raft library doesn't: the names of two of its packages,
/// its name in a system log, and the level column of its older logger.
const ETCD_SERVER_MARKS: [&str; 4] = ["etcdserver", "etcdmain", " etcd[", " I | "];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Group<'a> {
    key: &'static str,
    name: &'a str,
}

impl<'a> Group<'a> {
    /// Finds the first group that a line names, as in `channel=a`, `"shard_id": 7`, TiKV's
    /// `[region 7]`, or CockroachDB's `[n1,s1,r7/2:…]`.
    pub(super) fn find(line: &'a str) -> Option<Self> {
        line.match_indices(['=', ':', '[']).find_map(|(at, delimiter)| {
            let rest = &line[at + 1..];
            if delimiter == "[" {
                return Self::in_brackets(rest);
            }

            let before = line[..at].trim_end_matches(['"', '\\']);
            let key = before.rsplit(|c| !is_word_char(c)).next()?;
            Self::from_field(key, rest)
        })
    }

    /// Stands for the unnamed group of a container, a host or a file.
    pub(super) fn of_process(name: &'a str) -> Self {
        Self { key: "", name }
    }

    /// Parses the text after a `[`, as in `region 7]` or `n1,s1,r7/2:…]`.
    fn in_brackets(text: &'a str) -> Option<Self> {
        let (first_word, rest) = text.split_once(|c| !is_word_char(c))?;
        let is_tag_list = text[first_word.len()..].starts_with(',');
        if !is_tag_list {
            return Self::from_field(first_word, rest);
        }

        // CockroachDB's tag `r7/2` means range 7.
        let tags = rest.split([']', ' ']).next()?;
        tags.split(',').find_map(|tag| {
            let (range, _replica) = tag.strip_prefix('r')?.split_once('/')?;
            Self::from_field("range", range)
        })
    }

    /// Returns the group if `key` spells one of the [`KEYS`], as `shard`, `shard_id`, and
    /// `raftShardID` do. `rest` begins with the field's value.
    fn from_field(key: &str, rest: &'a str) -> Option<Self> {
        let key = KEYS.into_iter().find(|known| is_spelling_of(key, known))?;

        let value = rest.trim_start_matches([' ', '"', '\\']);
        let name = value.split(|c| !is_word_char(c) && c != '.').next()?;
        let is_number = name.bytes().all(|byte| byte.is_ascii_digit());
        if name.is_empty() || (NUMERIC_KEYS.contains(&key) && !is_number) {
            return None;
        }
        Some(Self { key, name })
    }
}

/// Whether `key` is `word`, apart from case, separators, a `raft` prefix, and an `id` suffix.
fn is_spelling_of(key: &str, word: &str) -> bool {
    let letters = key.bytes().filter(|byte| !b"_-".contains(byte));
    let letters = letters.map(|byte| byte.to_ascii_lowercase());
    let affixes = [("", ""), ("", "id"), ("raft", ""), ("raft", "id")];
    affixes.into_iter().any(|(prefix, suffix)| {
        letters.clone().eq(prefix.bytes().chain(word.bytes()).chain(suffix.bytes()))
    })
}

/// Returns a line's container or host. A time or a level may be in the same column, so the name
/// must contain a lowercase letter.
pub(super) fn host_or_container(source_line: SourceLine<'_>) -> Option<&str> {
    lines::source_in_prefix(source_line.text).filter(|name| name.contains(char::is_lowercase))
}

/// Whether two processes write under the same small ID, as members of different groups do.
pub(super) fn has_shared_id(logs: &ParsedLogs<'_>) -> bool {
    let mut last_line_and_term = BTreeMap::new();
    for statement in logs.runs.iter().flat_map(|run| &run.statements) {
        let Statement { writer, source_line, .. } = *statement;
        if !has_small_id(writer, logs) {
            continue;
        }
        let Some(term) = statement.fact.term() else { continue };
        let Some((last_line, last_term)) = last_line_and_term.insert(writer, (source_line, term))
        else {
            continue;
        };

        let is_other_process = match (host_or_container(last_line), host_or_container(source_line))
        {
            (Some(last_process), Some(process)) => last_process != process,
            _ => false,
        };
        // One node may have several files, so a new file counts only if the term goes back.
        if is_other_process || (last_line.file != source_line.file && term < last_term) {
            return true;
        }
    }
    false
}

/// Finds the small IDs that belong to several groups in one process, and marks their lines to be
/// displayed but not checked. Such an ID goes from leader to candidate within a second, whereas a
/// real leader would log that it stepped down first.
pub(super) fn mark_mixed_writers(logs: &mut ParsedLogs<'_>) {
    let mut last_roles = BTreeMap::new();
    let mut mixed = BTreeSet::new();
    for statement in logs.runs.iter().flat_map(|run| &run.statements) {
        let (Fact::State(report), Some(at)) = (&statement.fact, statement.at) else { continue };
        let Some(role) = report.role else { continue };
        if let Some((Role::Leader, since)) = last_roles.insert(statement.writer, (role, at))
            && matches!(role, Role::Candidate | Role::PreCandidate)
            && (since..=since + SECOND).contains(&at)
            && has_small_id(statement.writer, logs)
        {
            mixed.insert(statement.writer);
        }
    }

    let statements = logs.runs.iter_mut().flat_map(|run| &mut run.statements);
    for statement in statements.filter(|statement| mixed.contains(&statement.writer)) {
        statement.fact = only_displayed(&statement.fact);
    }
}

/// Whether the etcd server wrote these logs, rather than another program that uses its library.
pub(crate) fn is_from_etcd_server(files: &[LogFile<'_>]) -> bool {
    files.iter().any(|file| ETCD_SERVER_MARKS.iter().any(|mark| file.text.contains(mark)))
}

/// If a run may mix several groups, returns a copy whose lines are displayed but not checked.
pub(crate) fn unchecked_copy<'a>(
    run: &Run<'a>,
    names: &[String],
    is_from_etcd_server: bool,
) -> Option<Run<'a>> {
    let may_be_from_any_group = |statement: &Statement<'_>| {
        statement.fact.term().is_some()
            && (!is_from_etcd_server || is_counted_id(&names[statement.writer as usize]))
            && Group::find(statement.source_line.text).is_none()
    };
    if !run.statements.iter().any(may_be_from_any_group) {
        return None;
    }

    let copy = |statement: &Statement<'a>| Statement {
        fact: only_displayed(&statement.fact),
        ..*statement
    };
    let statements = run.statements.iter().map(copy).collect();
    Some(Run { statements, cluster: run.cluster.clone(), ..Run::default() })
}

/// Whether an ID looks like the result of counting, such as `3` or `1001`, rather than of hashing.
fn is_counted_id(id: &str) -> bool {
    id.len() <= MAX_SHORT_ID_LEN && id.starts_with(|c: char| c.is_ascii_digit())
}

/// Keeps a fact's text for the event log, and drops what it says about a node's state.
fn only_displayed(fact: &Fact) -> Fact {
    match fact {
        Fact::Prints(words) => Fact::symptom(SymptomKind::UnclearWriter, None, words),
        Fact::Symptom(line) => Fact::symptom(SymptomKind::UnclearWriter, None, &line.text),
        _ => Fact::Retracted,
    }
}

fn has_small_id(node: NameId, logs: &ParsedLogs<'_>) -> bool {
    logs.names[node as usize].parse::<u8>().is_ok()
}

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '-'
}

impl fmt::Display for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.key {
            "" => write!(f, "{} alone, because several processes share an ID", self.name),
            "group" => write!(f, "the Raft group {}", self.name),
            key => write!(f, "the Raft group for {key} {}", self.name),
        }
    }
}
