//! Finds the label that says which Raft group a line of an etcd log belongs to.
//!
//! A program that embeds etcd's library may run many groups, each with its own terms and often with
//! the same node IDs. Reading them as one cluster would produce false violations, such as two
//! leaders in a term, so each group becomes a separate run.
//!
//! ```text
//! 10:00:01.120 INFO 2 became leader at term 5 shard=7
//!                   ^ the writer's ID         ^^^^^^^ the label: key `shard`, name `7`
//! ```
//!
//! `unlabeled_groups.rs` deals with logs that have no labels.

use std::fmt;

/// The keys that name a group.
const KEYS: [&str; 6] = ["channel", "group", "shard", "partition", "range", "region"];

/// These name a group only if their value is a number. For example, `region=east` is a cloud's.
const NUMERIC_KEYS: [&str; 3] = ["partition", "range", "region"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Group<'a> {
    Labeled {
        key: &'static str,
        name: &'a str,
    },
    /// The unlabeled group of the container, host, or file with this name.
    OfProcess(&'a str),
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

            // In JSON, the key ends with a quote, which may be escaped.
            let before = line[..at].trim_end_matches(['"', '\\']);
            let key = before.rsplit(|c| !is_word_char(c)).next()?;
            Self::from_field(key, rest)
        })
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
        Some(Self::Labeled { key, name })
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

fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '-'
}

impl fmt::Display for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Labeled { key: "group", name } => write!(f, "the Raft group {name}"),
            Self::Labeled { key, name } => write!(f, "the Raft group for {key} {name}"),
            Self::OfProcess(name) => {
                write!(f, "{name} alone, because several processes share an ID")
            }
        }
    }
}
