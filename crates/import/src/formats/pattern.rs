//! Matches one pattern, such as `{node} wins term {term} with {*} votes`, anywhere in a line.
//!
//! A pattern is split into parts at each `{*}`, and each part is a sequence of literal text and
//! placeholders. Each part matches at the first possible position after the previous part. Values
//! are short and we never revisit an earlier part, so matching takes linear time.
//!
//! Every pattern is tried on every line, and nearly all attempts fail. To fail quickly, we record
//! which pairs of adjacent bytes a line contains, and skip a pattern that needs any other pair.

use std::cmp::Reverse;

use crate::lines::normalize_into;

/// The longest value that a placeholder can match, in bytes.
const MAX_VALUE_LEN: usize = 100;

/// How many of the characters `:`, `=`, and space may come before a value.
const MAX_SEPARATOR_LEN: usize = 3;

const PAIR_TABLE_SIZE: usize = 2_048;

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

/// The name of each placeholder, in the same order as the enum's variants.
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
    Literal(String),
    Placeholder(Placeholder),
}

#[derive(Clone, Debug)]
pub(super) struct Pattern {
    /// The pieces between the `{*}`.
    parts: Vec<Vec<Piece>>,
    /// The hashed byte pairs of its literal text, starting with the longest literal.
    pairs: Vec<usize>,
}

/// A line, normalized for matching.
#[derive(Debug, Default)]
pub(super) struct Line {
    pub(super) text: String,
    /// `text` in lowercase.
    lower: String,
    /// For each hash of a byte pair, whether `lower` contains a pair with that hash.
    pairs: Vec<bool>,
}

#[derive(Debug, Default)]
pub(super) struct PatternMatch<'a> {
    /// The line from the beginning of the pattern on.
    pub(super) text: &'a str,
    /// Whether the line is a JSON record, in which case `text` runs on into the other fields.
    pub(super) is_in_json: bool,
    values: [Option<&'a str>; PLACEHOLDERS.len()],
}

impl Placeholder {
    pub(super) fn name(self) -> &'static str {
        PLACEHOLDERS[self as usize].0
    }

    /// Whether this byte can be part of the placeholder's value.
    fn accepts(self, byte: u8) -> bool {
        if self.is_name() {
            byte.is_ascii_alphanumeric() || b"_.:-".contains(&byte) || !byte.is_ascii()
        } else {
            byte.is_ascii_digit()
        }
    }

    fn is_name(self) -> bool {
        matches!(self, Self::Node | Self::Peer | Self::Leader | Self::Vote)
    }
}

/// Returns the slot for two adjacent bytes. A collision only costs a slower rejection.
const fn hash_pair(first: u8, second: u8) -> usize {
    (first as usize * 61 + second as usize) % PAIR_TABLE_SIZE
}

impl Line {
    /// Prepares `text` for matching, reusing the previous line's buffers.
    pub(super) fn set(&mut self, text: &str) {
        normalize_into(text, &mut self.text);
        self.lower.clone_from(&self.text);
        self.lower.make_ascii_lowercase();
        self.pairs.clear();
        self.pairs.extend_from_slice(&[false; PAIR_TABLE_SIZE]);
        let bytes = self.lower.as_bytes();
        for end in 1..bytes.len() {
            self.pairs[hash_pair(bytes[end - 1], bytes[end])] = true;
        }
    }
}

impl<'a> PatternMatch<'a> {
    pub(super) fn get(&self, placeholder: Placeholder) -> Option<&'a str> {
        self.values[placeholder as usize]
    }

    /// Returns a placeholder's value as a number. Values of 2^63 or more are ignored, because they
    /// aren't real terms or indexes and adding to them could overflow.
    pub(super) fn number(&self, placeholder: Placeholder) -> Option<u64> {
        self.get(placeholder)?.parse::<i64>().ok()?.try_into().ok()
    }
}

impl Pattern {
    /// Parses a pattern. The error is a message for the pattern's author.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let mut line = Line::default();
        line.set(text);
        let parts = line.lower.split("{*}").map(str::trim).filter(|part| !part.is_empty());
        let parts = parts.map(parse_part).collect::<Result<Vec<_>, _>>()?;

        let mut literals = Vec::new();
        for piece in parts.iter().flatten() {
            if let Piece::Literal(literal) = piece {
                literals.push(literal);
            }
        }
        if literals.is_empty() {
            return Err("the pattern is missing".to_string());
        }

        // A long literal is the least likely to be in a line, so its pairs are tried first.
        literals.sort_by_key(|literal| Reverse(literal.len()));
        let pairs = literals.iter().flat_map(|literal| literal.as_bytes().windows(2));
        let pairs = pairs.map(|bytes| hash_pair(bytes[0], bytes[1])).collect();
        Ok(Self { parts, pairs })
    }

    pub(super) fn has(&self, placeholder: Placeholder) -> bool {
        self.parts
            .iter()
            .flatten()
            .any(|piece| matches!(piece, Piece::Placeholder(other) if *other == placeholder))
    }

    /// Returns the first match in a line, with the values of the placeholders.
    pub(super) fn find<'a>(&self, line: &'a Line) -> Option<PatternMatch<'a>> {
        // Most lines lack one of the pattern's byte pairs, which is cheap to check.
        if !self.pairs.iter().all(|pair| line.pairs[*pair]) {
            return None;
        }

        let mut matched = PatternMatch::default();
        let mut from = 0;
        for (number, part) in self.parts.iter().enumerate() {
            let (start, end) = find_part(part, line, from, &mut matched)?;
            if number == 0 {
                matched.text = line.text.get(start..)?;
            }
            from = end;
        }
        Some(PatternMatch { is_in_json: line.text.contains("\"msg"), ..matched })
    }
}

/// Splits the text between two `{*}` into literals and placeholders. Each placeholder needs literal
/// text to set it off, or we couldn't tell where its value begins or ends.
fn parse_part(part: &str) -> Result<Vec<Piece>, String> {
    let mut pieces = Vec::new();
    let mut literal = String::new();
    let mut rest = part;
    while let Some((before, after)) = rest.split_once('{') {
        literal += before;
        let Some((name, after)) = after.split_once('}').filter(|(name, _)| is_word(name)) else {
            // Any other brace is literal text.
            literal.push('{');
            rest = after;
            continue;
        };

        let Some((_, placeholder)) = PLACEHOLDERS.iter().find(|(known, _)| *known == name) else {
            let all = PLACEHOLDERS.map(|(name, _)| format!("{{{name}}}")).join(", ");
            return Err(format!(
                "there is no placeholder {{{name}}}. The valid placeholders are {all}, and {{*}}"
            ));
        };
        if literal.is_empty() && !pieces.is_empty() {
            return Err(format!("{{{name}}} needs a word or a space before it"));
        }

        if !literal.is_empty() {
            pieces.push(Piece::Literal(std::mem::take(&mut literal)));
        }
        pieces.push(Piece::Placeholder(*placeholder));
        rest = after;
    }

    literal += rest;
    if !literal.is_empty() {
        pieces.push(Piece::Literal(literal));
    }
    match pieces[..] {
        [Piece::Placeholder(placeholder)] => {
            Err(format!("{{{}}} needs a word next to it", placeholder.name()))
        }
        _ => Ok(pieces),
    }
}

fn is_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

/// Returns the start and end of the first match of `part` at or after `from`, and stores its values
/// in `matched`. It searches for the first literal, and extends the match in both directions.
fn find_part<'a>(
    part: &[Piece],
    line: &'a Line,
    from: usize,
    matched: &mut PatternMatch<'a>,
) -> Option<(usize, usize)> {
    let (leading_placeholder, literal, rest) = match part {
        [Piece::Placeholder(placeholder), Piece::Literal(literal), rest @ ..] => {
            (Some(*placeholder), literal, rest)
        }
        [Piece::Literal(literal), rest @ ..] => (None, literal, rest),
        _ => return None,
    };

    let lower = line.lower.as_bytes();
    line.lower.get(from..)?.match_indices(literal.as_str()).find_map(|(offset, _)| {
        let literal_start = from + offset;
        let mut start = literal_start;
        if let Some(placeholder) = leading_placeholder {
            // The value is whatever the placeholder accepts, going backward from the literal.
            let before = lower[from..literal_start].iter().rev().take(MAX_VALUE_LEN);
            start -= before.take_while(|byte| placeholder.accepts(**byte)).count();
            let value = line.text.get(start..literal_start).filter(|value| !value.is_empty())?;
            matched.values[placeholder as usize] = Some(value);
        } else if is_inside_word(lower, start) {
            return None;
        }

        let end = match_pieces(rest, line, literal_start + literal.len(), matched)?;
        Some((start, end))
    })
}

fn is_inside_word(line: &[u8], at: usize) -> bool {
    at > 0 && line[at - 1].is_ascii_alphanumeric() && line[at].is_ascii_alphanumeric()
}

/// Matches `pieces` starting exactly at `at`, stores their values in `matched`, and returns their
/// end.
fn match_pieces<'a>(
    pieces: &[Piece],
    line: &'a Line,
    mut at: usize,
    matched: &mut PatternMatch<'a>,
) -> Option<usize> {
    let lower = line.lower.as_bytes();
    for (number, piece) in pieces.iter().enumerate() {
        let next_literal = match pieces.get(number + 1) {
            Some(Piece::Literal(literal)) => Some(literal.as_bytes()),
            _ => None,
        };
        at = match piece {
            Piece::Literal(literal) if lower[at..].starts_with(literal.as_bytes()) => {
                at + literal.len()
            }
            Piece::Literal(_) => return None,
            Piece::Placeholder(placeholder) => {
                let (start, end) = match_value(*placeholder, lower, at, next_literal)?;
                matched.values[*placeholder as usize] = Some(line.text.get(start..end)?);
                end
            }
        };
    }
    Some(at)
}

/// Returns the start and end of the longest value at `at` that is followed by `next_literal`. For
/// example, `{peer}: timeout` finds `10.0.0.2:80` in `10.0.0.2:80: timeout`.
fn match_value(
    placeholder: Placeholder,
    line: &[u8],
    at: usize,
    next_literal: Option<&[u8]>,
) -> Option<(usize, usize)> {
    // In `S{node}`, the name must be a number. Otherwise, every word with an S would be a node.
    let is_numbered_name = placeholder.is_name() && line[at - 1].is_ascii_alphabetic();
    let (start, max_len) = if is_numbered_name {
        (at, run_length(&line[at..], MAX_VALUE_LEN, |byte| byte.is_ascii_digit()))
    } else {
        let start = at + run_length(&line[at..], MAX_SEPARATOR_LEN, |byte| b":= ".contains(&byte));
        (start, run_length(&line[start..], MAX_VALUE_LEN, |byte| placeholder.accepts(byte)))
    };

    // Shorten the value until the rest of the pattern fits.
    let can_end_at = |end: usize| match next_literal {
        Some(literal) => line[end..].starts_with(literal),
        // Punctuation at the end of a name belongs to the sentence.
        None => !b".:-".contains(&line[end - 1]),
    };
    let len = (1..=max_len).rfind(|len| can_end_at(start + len))?;
    Some((start, start + len))
}

/// Counts the bytes at the start of `bytes` that `accepts` accepts, up to `limit`.
fn run_length(bytes: &[u8], limit: usize, accepts: impl Fn(u8) -> bool) -> usize {
    bytes.iter().take(limit).take_while(|byte| accepts(**byte)).count()
}
