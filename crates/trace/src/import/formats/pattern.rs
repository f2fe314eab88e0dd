//! One pattern: words with `{placeholders}`, which are found anywhere in a line.
//!
//! Each part between two `{*}` matches at the first possible position, and placeholders are short,
//! so matching takes linear time.

use std::cmp::Reverse;

use crate::import::lines::tidy;

/// The most characters that a placeholder takes.
const MAX_VALUE_LEN: usize = 100;

/// The size of the table of pairs of letters.
const PAIRS: usize = 2_048;

/// A placeholder. The first four match names, the others numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placeholder {
    Node,
    Peer,
    Leader,
    Vote,
    Term,
    Commit,
    Applied,
    Last,
    LastTerm,
    Prev,
    PrevTerm,
    Count,
}

const PLACEHOLDERS: [(&str, Placeholder); 12] = [
    ("node", Placeholder::Node),
    ("peer", Placeholder::Peer),
    ("leader", Placeholder::Leader),
    ("vote", Placeholder::Vote),
    ("term", Placeholder::Term),
    ("commit", Placeholder::Commit),
    ("applied", Placeholder::Applied),
    ("last", Placeholder::Last),
    ("last_term", Placeholder::LastTerm),
    ("prev", Placeholder::Prev),
    ("prev_term", Placeholder::PrevTerm),
    ("count", Placeholder::Count),
];

#[derive(Clone, Debug)]
enum Piece {
    /// In lowercase.
    Words(String),
    Hole(Placeholder),
}

#[derive(Clone, Debug)]
pub(super) struct Pattern {
    /// The pieces between the `{*}`.
    parts: Vec<Vec<Piece>>,
    /// The pairs of letters in its literal text. Most lines lack one of the first, which allows a
    /// quick rejection.
    pairs: Vec<usize>,
}

/// A line, normalized for matching.
#[derive(Debug, Default)]
pub(super) struct Line {
    pub(super) text: String,
    /// `text` in lowercase.
    lower: String,
    /// For each pair of letters, whether `lower` may contain it.
    pairs: Vec<bool>,
}

/// The match of a pattern in a line.
#[derive(Debug, Default)]
pub(super) struct PatternMatch<'a> {
    /// The line from the beginning of the pattern on.
    pub(super) words: &'a str,
    values: [Option<&'a str>; PLACEHOLDERS.len()],
}

impl Placeholder {
    pub(super) fn name(self) -> &'static str {
        PLACEHOLDERS[self as usize].0
    }

    fn takes(self, letter: u8) -> bool {
        if self.is_name() {
            letter.is_ascii_alphanumeric() || b"_.:-".contains(&letter) || letter > 127
        } else {
            letter.is_ascii_digit()
        }
    }

    fn is_name(self) -> bool {
        matches!(self, Self::Node | Self::Peer | Self::Leader | Self::Vote)
    }
}

/// The number of a pair of bytes. Different pairs may share one.
const fn pair(first: u8, second: u8) -> usize {
    (first as usize * 61 + second as usize) % PAIRS
}

impl Line {
    pub(super) fn set(&mut self, text: &str) {
        tidy(text, &mut self.text);
        self.lower.clone_from(&self.text);
        self.lower.make_ascii_lowercase();
        self.pairs.clear();
        self.pairs.extend_from_slice(&[false; PAIRS]);
        let (pairs, mut rest) = (self.pairs.as_mut_slice(), self.lower.as_bytes());
        while let [first, tail @ ..] = rest
            && let [second, ..] = tail
        {
            pairs[pair(*first, *second)] = true;
            rest = tail;
        }
    }
}

impl<'a> PatternMatch<'a> {
    pub(super) fn get(&self, hole: Placeholder) -> Option<&'a str> {
        self.values[hole as usize]
    }

    /// Numbers beyond 2^63 are no terms or indexes, and sums of them could overflow.
    pub(super) fn number(&self, hole: Placeholder) -> Option<u64> {
        self.get(hole)?.parse::<i64>().ok()?.try_into().ok()
    }
}

impl Pattern {
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut line = Line::default();
        line.set(text);
        let parts = line.lower.split("{*}").map(str::trim).filter(|part| !part.is_empty());
        let parts = parts.map(pieces).collect::<Result<Vec<_>, _>>()?;
        let words = parts.iter().flatten().filter_map(|piece| match piece {
            Piece::Words(words) => Some(words),
            Piece::Hole(_) => None,
        });
        let mut words: Vec<_> = words.collect();
        if words.is_empty() {
            return Err("the pattern is missing".to_string());
        }
        words.sort_by_key(|words| Reverse(words.len()));
        let pairs = words.iter().flat_map(|words| words.as_bytes().windows(2));
        let pairs = pairs.map(|bytes| pair(bytes[0], bytes[1])).collect();
        Ok(Self { parts, pairs })
    }

    pub(super) fn has(&self, hole: Placeholder) -> bool {
        self.parts
            .iter()
            .flatten()
            .any(|piece| matches!(piece, Piece::Hole(other) if *other == hole))
    }

    pub(super) fn find<'a>(&self, line: &'a Line) -> Option<PatternMatch<'a>> {
        let (present, mut wanted) = (line.pairs.as_slice(), self.pairs.as_slice());
        while let [pair, rest @ ..] = wanted {
            if !present[*pair] {
                return None;
            }
            wanted = rest;
        }
        let (mut found, mut from) = (PatternMatch::default(), 0);
        for (number, part) in self.parts.iter().enumerate() {
            let (start, end) = find_part(part, line, from, &mut found)?;
            if number == 0 {
                found.words = line.text.get(start..)?;
            }
            from = end;
        }
        Some(found)
    }
}

fn pieces(part: &str) -> Result<Vec<Piece>, String> {
    let (mut pieces, mut words, mut rest) = (Vec::new(), String::new(), part);
    while let Some((before, after)) = rest.split_once('{') {
        words += before;
        let is_word =
            |name: &str| name.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
        let Some((name, after)) =
            after.split_once('}').filter(|parts| is_word(parts.0) && !parts.0.is_empty())
        else {
            // Any other brace is literal text.
            words.push('{');
            rest = after;
            continue;
        };
        let Some((_, hole)) = PLACEHOLDERS.iter().find(|(known, _)| *known == name) else {
            let all = PLACEHOLDERS.map(|(name, _)| format!("{{{name}}}")).join(", ");
            return Err(format!(
                "there is no placeholder {{{name}}}. The valid placeholders are {all}, and {{*}}"
            ));
        };
        if words.is_empty() && !pieces.is_empty() {
            return Err(format!("{{{name}}} needs a word or a space before it"));
        }
        if !words.is_empty() {
            pieces.push(Piece::Words(std::mem::take(&mut words)));
        }
        pieces.push(Piece::Hole(*hole));
        rest = after;
    }
    words += rest;
    if !words.is_empty() {
        pieces.push(Piece::Words(words));
    }
    match pieces[..] {
        [Piece::Hole(hole)] => Err(format!("{{{}}} needs a word next to it", hole.name())),
        _ => Ok(pieces),
    }
}

/// The start and end of the first match of `part` at or after `from`.
fn find_part<'a>(
    part: &[Piece],
    line: &'a Line,
    from: usize,
    found: &mut PatternMatch<'a>,
) -> Option<(usize, usize)> {
    let (hole, words, rest) = match part {
        [Piece::Hole(hole), Piece::Words(words), rest @ ..] => (Some(*hole), words, rest),
        [Piece::Words(words), rest @ ..] => (None, words, rest),
        _ => return None,
    };
    let lower = line.lower.as_bytes();
    line.lower.get(from..)?.match_indices(words.as_str()).find_map(|(at, _)| {
        let at = from + at;
        let start = match hole {
            Some(hole) => {
                let before = lower[from..at].iter().rev().take(MAX_VALUE_LEN);
                let start = at - before.take_while(|byte| hole.takes(**byte)).count();
                found.values[hole as usize] = Some(line.text.get(start..at)?);
                Some(start).filter(|start| *start < at)?
            }
            // Don't match the end of a longer word.
            None if at > 0 && lower[at - 1..=at].iter().all(u8::is_ascii_alphanumeric) => {
                return None;
            }
            None => at,
        };
        Some((start, follow(rest, line, at + words.len(), found)?))
    })
}

/// Matches the pieces at `at`, and returns where they end.
fn follow<'a>(
    pieces: &[Piece],
    line: &'a Line,
    mut at: usize,
    found: &mut PatternMatch<'a>,
) -> Option<usize> {
    let lower = line.lower.as_bytes();
    for (number, piece) in pieces.iter().enumerate() {
        let next = match pieces.get(number + 1) {
            Some(Piece::Words(words)) => Some(words.as_bytes()),
            _ => None,
        };
        at = match piece {
            Piece::Words(words) if lower[at..].starts_with(words.as_bytes()) => at + words.len(),
            Piece::Words(_) => return None,
            Piece::Hole(hole) => {
                let (start, end) = value(*hole, lower, at, next)?;
                found.values[*hole as usize] = Some(line.text.get(start..end)?);
                end
            }
        };
    }
    Some(at)
}

/// The start and end of the placeholder's value at `at`, which `next` must follow.
fn value(hole: Placeholder, line: &[u8], at: usize, next: Option<&[u8]>) -> Option<(usize, usize)> {
    // In `S{node}` the name is a number: otherwise every word with an S would be a node.
    let is_glued = hole.is_name() && line[at - 1].is_ascii_alphabetic();
    let signs = line[at..].iter().take(3).take_while(|byte| !is_glued && b":= ".contains(byte));
    let start = at + signs.count();
    let takes = |byte: &&u8| if is_glued { byte.is_ascii_digit() } else { hole.takes(**byte) };
    let longest = line[start..].iter().take(MAX_VALUE_LEN).take_while(takes).count();
    let fits = |end: &usize| match next {
        Some(words) => line[*end..].starts_with(words),
        // Punctuation at the end of a name belongs to the sentence.
        None => !b".:-".contains(&line[*end - 1]),
    };
    Some((start, (start + 1..=start + longest).rev().find(fits)?))
}
