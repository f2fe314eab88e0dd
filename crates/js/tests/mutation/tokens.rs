//! Splits a JavaScript program into tokens, and matches up its brackets. The mutator works on
//! tokens because the engine's syntax tree doesn't record where statements and operators are.

use std::ops::Range;

/// The symbols that have more than one character. The longest come first, so that `===` isn't read
/// as `==` followed by `=`.
const LONG_SYMBOLS: [&str; 27] = [
    "===", "!==", ">>>", "...", "&&=", "||=", "??=", "==", "!=", "<=", ">=", "=>", "&&", "||",
    "??", "?.", "++", "--", "+=", "-=", "*=", "/=", "%=", "|=", "<<", ">>", "**",
];

/// A program's tokens, without its comments and whitespace. A string or template literal is a
/// single token. Regular expression literals aren't supported.
pub(super) struct Tokens<'p> {
    program: &'p str,
    /// Each token's byte range in `program`.
    spans: Vec<Range<usize>>,
    /// The result of `matching_bracket` for each token.
    matching_brackets: Vec<usize>,
}

impl<'p> Tokens<'p> {
    pub(super) fn new(program: &'p str) -> Self {
        let spans = token_spans(program);
        let matching_brackets = match_brackets(program, &spans);
        Self { program, spans, matching_brackets }
    }

    pub(super) fn len(&self) -> usize {
        self.spans.len()
    }

    /// Returns the text of the token at `index`, or an empty string past the end of the program.
    pub(super) fn text(&self, index: usize) -> &'p str {
        self.spans.get(index).map_or("", |span| &self.program[span.clone()])
    }

    /// Returns the text of the token before `index`, or an empty string if there isn't one.
    pub(super) fn text_before(&self, index: usize) -> &'p str {
        self.text(index.wrapping_sub(1))
    }

    /// Returns the index of the bracket that matches the one at `index`. Any other token matches
    /// itself, so callers can step over a token and a pair of brackets in the same way.
    pub(super) fn matching_bracket(&self, index: usize) -> usize {
        self.matching_brackets.get(index).copied().unwrap_or(index)
    }

    /// Returns the index after the token at `index`. If that token is an opening bracket, this
    /// skips everything up to and including the closing one.
    pub(super) fn skip_group(&self, index: usize) -> usize {
        self.matching_bracket(index).max(index) + 1
    }

    /// Converts a nonempty range of token indexes to a range of bytes in the program.
    pub(super) fn byte_range(&self, tokens: Range<usize>) -> Range<usize> {
        self.spans[tokens.start].start..self.spans[tokens.end - 1].end
    }

    /// Whether there's a line break between the token at `index` and the one before it.
    pub(super) fn begins_line(&self, index: usize) -> bool {
        self.program[self.spans[index - 1].end..self.spans[index].start].contains('\n')
    }
}

/// Returns the byte range of each token in `program`.
fn token_spans(program: &str) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    let mut offset = 0;
    while let Some(first) = program[offset..].chars().next() {
        let rest = &program[offset..];
        if first.is_whitespace() {
            offset += first.len_utf8();
        } else if let Some(length) = comment_length(rest) {
            offset += length;
        } else {
            let end = offset + token_length(first, rest);
            spans.push(offset..end);
            offset = end;
        }
    }
    spans
}

/// Maps each bracket to the index of its match, and every other token to its own index.
fn match_brackets(program: &str, spans: &[Range<usize>]) -> Vec<usize> {
    let mut matching_brackets: Vec<usize> = (0..spans.len()).collect();
    let mut open_brackets = Vec::new();
    for (index, span) in spans.iter().enumerate() {
        match &program[span.clone()] {
            "(" | "[" | "{" => open_brackets.push(index),
            ")" | "]" | "}" => {
                if let Some(open_bracket) = open_brackets.pop() {
                    matching_brackets[open_bracket] = index;
                    matching_brackets[index] = open_bracket;
                }
            }
            _ => {}
        }
    }
    matching_brackets
}

/// Whether a token is an identifier, a keyword, or a number.
pub(super) fn is_word(token: &str) -> bool {
    token.starts_with(is_word_character)
}

fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '_' | '$' | '#')
}

/// Returns the length in bytes of the comment that `rest` starts with, if it starts with one.
fn comment_length(rest: &str) -> Option<usize> {
    let length = match rest.get(..2)? {
        "//" => rest.find('\n'),
        "/*" => rest[2..].find("*/").map(|text_length| text_length + "/**/".len()),
        _ => return None,
    };
    Some(length.unwrap_or(rest.len()))
}

/// Returns the length in bytes of the token that `rest` starts with, given its `first` character.
fn token_length(first: char, rest: &str) -> usize {
    let length = match first {
        '"' | '\'' | '`' => string_length(first, rest),
        '0'..='9' => rest.find(|character| !is_word_character(character) && character != '.'),
        _ if is_word_character(first) => rest.find(|character| !is_word_character(character)),
        _ => {
            let symbol = LONG_SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol));
            Some(symbol.map_or(first.len_utf8(), |symbol| symbol.len()))
        }
    };
    length.unwrap_or(rest.len())
}

/// Returns the length in bytes of the string literal that `rest` starts with, including both
/// quotes, or `None` if it's never closed.
fn string_length(quote: char, rest: &str) -> Option<usize> {
    let mut characters = rest.char_indices().skip(1);
    while let Some((offset, character)) = characters.next() {
        if character == quote {
            return Some(offset + 1);
        }
        if character == '\\' {
            // An escaped character can't close the string.
            characters.next();
        }
    }
    None
}
