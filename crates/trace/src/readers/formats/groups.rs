//! Finds the Raft group that a line names. Programs that embed etcd's library may run many groups
//! in one process, each with its own terms, and often with the same ids.

use std::fmt;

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
                Self::new(key.rsplit(|it| !is_of_word(it)).next()?, rest)
            }
        };
        line.match_indices(['=', ':', '[']).find_map(named)
    }

    /// Stands for the unnamed group of a container, a host or a file.
    pub(super) fn of_process(name: &'a str) -> Self {
        Self { key: "", name }
    }

    fn in_brackets(text: &'a str) -> Option<Self> {
        let (first, rest) = text.split_once(|it| !is_of_word(it))?;
        if !text[first.len()..].starts_with(',') {
            return Self::new(first, rest);
        }
        let range = |tag: &'a str| Self::new("range", tag.strip_prefix('r')?.split_once('/')?.0);
        rest.split([']', ' ']).next()?.split(',').find_map(range)
    }

    /// `rest` begins with the value of the field `key`.
    fn new(key: &str, rest: &'a str) -> Option<Self> {
        let is_word = |word: &str| {
            let letters = || key.bytes().filter(|it| !b"_-".contains(it));
            let forms = [("", ""), ("", "id"), ("raft", ""), ("raft", "id")];
            forms.into_iter().any(|(before, after)| {
                let form = before.bytes().chain(word.bytes()).chain(after.bytes());
                letters().map(|it| it.to_ascii_lowercase()).eq(form)
            })
        };
        let (key, needs_number) = KEYS.into_iter().find(|(word, _)| is_word(word))?;
        let value = rest.trim_start_matches([' ', '"', '\\']);
        let name = value.split(|it| !is_of_word(it) && it != '.').next()?;
        let fits = !needs_number || name.bytes().all(|it| it.is_ascii_digit());
        (fits && !name.is_empty()).then_some(Self { key, name })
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
            key => write!(f, "the Raft group of {key} {}", self.name),
        }
    }
}
