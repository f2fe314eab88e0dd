//! Finds the Raft group that a line names. Programs that embed etcd's library may run many groups
//! in one process, each with its own terms, and often with the same ids.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::format::Role;
use crate::format::symptom::SymptomKind;
use crate::import::lines;
use crate::import::statement::{Fact, ParsedLogs, SourceLine};
use crate::import::timestamp::SECOND;

/// The keys that name a group, and whether its name must be a number: a `region` may also be that
/// of a cloud.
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
    /// The group in `channel=a`, `"shard_id": 7`, TiKV's `[region 7]` or CockroachDB's
    /// `[n1,s1,r7/2:…]`.
    pub(super) fn of(line: &'a str) -> Option<Self> {
        let named = |(at, sign): (usize, &str)| match (&line[..at], sign, &line[at + 1..]) {
            (_, "[", rest) => Self::in_brackets(rest),
            (before, _, rest) => {
                let key = before.trim_end_matches(['"', '\\']);
                Self::new(key.rsplit(|c| !is_of_word(c)).next()?, rest)
            }
        };
        line.match_indices(['=', ':', '[']).find_map(named)
    }

    /// Stands for the unnamed group of a container, a host or a file.
    pub(super) fn of_process(name: &'a str) -> Self {
        Self { key: "", name }
    }

    fn in_brackets(text: &'a str) -> Option<Self> {
        let (first, rest) = text.split_once(|c| !is_of_word(c))?;
        if !text[first.len()..].starts_with(',') {
            return Self::new(first, rest);
        }
        let range = |tag: &'a str| Self::new("range", tag.strip_prefix('r')?.split_once('/')?.0);
        rest.split([']', ' ']).next()?.split(',').find_map(range)
    }

    /// `rest` begins with the value of the field `key`.
    fn new(key: &str, rest: &'a str) -> Option<Self> {
        let is_word = |word: &str| {
            let letters = || key.bytes().filter(|byte| !b"_-".contains(byte));
            let forms = [("", ""), ("", "id"), ("raft", ""), ("raft", "id")];
            forms.into_iter().any(|(before, after)| {
                let form = before.bytes().chain(word.bytes()).chain(after.bytes());
                letters().map(|byte| byte.to_ascii_lowercase()).eq(form)
            })
        };
        let (key, needs_number) = KEYS.into_iter().find(|(word, _)| is_word(word))?;
        let value = rest.trim_start_matches([' ', '"', '\\']);
        let name = value.split(|c| !is_of_word(c) && c != '.').next()?;
        let fits = !needs_number || name.bytes().all(|byte| byte.is_ascii_digit());
        (fits && !name.is_empty()).then_some(Self { key, name })
    }
}

/// The container or host of a line. A time or a level may be in the same column.
pub(super) fn process(place: SourceLine<'_>) -> Option<&str> {
    lines::source(place.text).filter(|name| name.contains(char::is_lowercase))
}

/// Whether two processes write under one small id, as the members of different groups do. A node
/// may have several files, so those count only if the term goes back between them.
pub(super) fn has_shared_id(logs: &ParsedLogs<'_>) -> bool {
    let mut latest = BTreeMap::new();
    for statement in logs.runs.iter().flat_map(|run| &run.statements) {
        let (node, place) = (statement.speaker, statement.place);
        if logs.names[node as usize].parse::<u8>().is_ok()
            && let Some(term) = statement.fact.term()
            && let Some((before, old_term)) = latest.insert(node, (place, term))
            && (process(before).zip(process(place)).is_some_and(|(one, other)| one != other)
                || before.file != place.file && term < old_term)
        {
            return true;
        }
    }
    false
}

/// A leader logs that it steps down before it runs for election. If a small id skips that line, it
/// belongs to several groups of one process, so its lines are only shown.
pub(super) fn doubt_mixed_writers(logs: &mut ParsedLogs<'_>) {
    let (mut latest, mut mixed) = (BTreeMap::new(), BTreeSet::new());
    for statement in logs.runs.iter().flat_map(|run| &run.statements) {
        let (Fact::State(report), Some(at)) = (&statement.fact, statement.at) else { continue };
        let (node, Some(role)) = (statement.speaker, report.role) else { continue };
        if let Some((Role::Leader, since)) = latest.insert(node, (role, at))
            && matches!(role, Role::Candidate | Role::PreCandidate)
            && (since..=since + SECOND).contains(&at)
            && logs.names[node as usize].parse::<u8>().is_ok()
        {
            mixed.insert(node);
        }
    }
    let statements = logs.runs.iter_mut().flat_map(|run| &mut run.statements);
    for statement in statements.filter(|statement| mixed.contains(&statement.speaker)) {
        statement.fact = match &statement.fact {
            Fact::Prints(words) => Fact::symptom(SymptomKind::UnclearWriter, None, words),
            Fact::Symptom(line) => Fact::symptom(SymptomKind::UnclearWriter, None, &line.words),
            _ => Fact::Nothing,
        };
    }
}

fn is_of_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_' || letter == '-'
}

impl fmt::Display for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.key {
            "" => write!(f, "{} alone, because several processes share an id", self.name),
            "group" => write!(f, "the Raft group {}", self.name),
            key => write!(f, "the Raft group for {key} {}", self.name),
        }
    }
}
