//! Keeps the Raft groups in an etcd log apart.
//!
//! A program that embeds etcd's library may run many groups, each with its own terms and often with
//! the same IDs. Reading them as one cluster would produce false violations, such as two leaders in
//! a term. Ideally, each line names its group, as in `shard=7`. Otherwise, we look for signs that
//! an ID is shared, but only for small IDs (below 256), which are the ones that groups reuse.
//!
//! If two containers or hosts use the same ID, or if an ID's term decreases from one file to the
//! next, each container or host becomes a separate run. Lines that name neither are grouped by
//! file. If an ID goes from leader to candidate within a second, we can't separate its groups, so
//! its lines are displayed but not checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::format::Role;
use crate::format::symptom::SymptomKind;
use crate::import::lines;
use crate::import::statement::{Fact, NameId, ParsedLogs, SourceLine, Statement};
use crate::import::timestamp::SECOND;

/// The keys that name a group, and whether the value must be a number. For example, a `region` that
/// isn't a number may be a cloud region.
const KEYS: [(&str, bool); 6] = [
    ("channel", false),
    ("group", false),
    ("shard", false),
    ("partition", true),
    ("range", true),
    ("region", true),
];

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

    /// Parses the text after a `[`, which is either a key and its value or CockroachDB's list of
    /// tags.
    fn in_brackets(text: &'a str) -> Option<Self> {
        let (first, rest) = text.split_once(|c| !is_word_char(c))?;
        if !text[first.len()..].starts_with(',') {
            return Self::from_field(first, rest);
        }

        // The tag `r7/2` means range 7.
        let range =
            |tag: &'a str| Self::from_field("range", tag.strip_prefix('r')?.split_once('/')?.0);
        rest.split([']', ' ']).next()?.split(',').find_map(range)
    }

    /// Returns the group if `key` spells one of the [`KEYS`], as `shard`, `shard_id`, and
    /// `raftShardID` do. `rest` begins with the field's value.
    fn from_field(key: &str, rest: &'a str) -> Option<Self> {
        let is_spelling_of = |word: &str| {
            let letters = || key.bytes().filter(|byte| !b"_-".contains(byte));
            let forms = [("", ""), ("", "id"), ("raft", ""), ("raft", "id")];
            forms.into_iter().any(|(prefix, suffix)| {
                let form = prefix.bytes().chain(word.bytes()).chain(suffix.bytes());
                letters().map(|byte| byte.to_ascii_lowercase()).eq(form)
            })
        };
        let (key, needs_number) = KEYS.into_iter().find(|(word, _)| is_spelling_of(word))?;

        let value = rest.trim_start_matches([' ', '"', '\\']);
        let name = value.split(|c| !is_word_char(c) && c != '.').next()?;
        let is_valid = !needs_number || name.bytes().all(|byte| byte.is_ascii_digit());
        (is_valid && !name.is_empty()).then_some(Self { key, name })
    }
}

/// Returns a line's container or host. A time or a level may be in the same column, so the name
/// must contain a lowercase letter.
pub(super) fn host_or_container(place: SourceLine<'_>) -> Option<&str> {
    lines::source_in_prefix(place.text).filter(|name| name.contains(char::is_lowercase))
}

/// Whether two processes write under the same small ID, as members of different groups do.
pub(super) fn has_shared_id(logs: &ParsedLogs<'_>) -> bool {
    let mut last_terms = BTreeMap::new();
    for statement in logs.runs.iter().flat_map(|run| &run.statements) {
        let Statement { speaker, source_line, .. } = *statement;
        if !has_small_id(speaker, logs) {
            continue;
        }
        let Some(term) = statement.fact.term() else { continue };
        let Some((last_line, last_term)) = last_terms.insert(speaker, (source_line, term)) else {
            continue;
        };

        let is_other_process = host_or_container(last_line)
            .zip(host_or_container(source_line))
            .is_some_and(|(last, this)| last != this);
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
        if let Some((Role::Leader, since)) = last_roles.insert(statement.speaker, (role, at))
            && matches!(role, Role::Candidate | Role::PreCandidate)
            && (since..=since + SECOND).contains(&at)
            && has_small_id(statement.speaker, logs)
        {
            mixed.insert(statement.speaker);
        }
    }

    let statements = logs.runs.iter_mut().flat_map(|run| &mut run.statements);
    for statement in statements.filter(|statement| mixed.contains(&statement.speaker)) {
        statement.fact = match &statement.fact {
            Fact::Prints(words) => Fact::symptom(SymptomKind::UnclearWriter, None, words),
            Fact::Symptom(line) => Fact::symptom(SymptomKind::UnclearWriter, None, &line.text),
            _ => Fact::Retracted,
        };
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
