//! Splits a program into tokens, and pairs its brackets. The engine's syntax tree has no positions
//! for statements and operators.

use std::ops::Range;

/// The symbols of several characters, the longest first.
const SYMBOLS: [&str; 27] = [
    "===", "!==", ">>>", "...", "&&=", "||=", "??=", "==", "!=", "<=", ">=", "=>", "&&", "||",
    "??", "?.", "++", "--", "+=", "-=", "*=", "/=", "%=", "|=", "<<", ">>", "**",
];

/// The tokens of a program without regular expressions. A string or a template is one token.
pub(super) struct Tokens<'p> {
    program: &'p str,
    spans: Vec<Range<usize>>,
    /// For a bracket, the index of its partner; for any other token, its own index.
    partners: Vec<usize>,
}

impl<'p> Tokens<'p> {
    pub(super) fn of(program: &'p str) -> Self {
        let (mut spans, mut start) = (Vec::new(), 0);
        while let Some(first) = program[start..].chars().next() {
            let rest = &program[start..];
            let comment = comment_length(rest);
            let end = start + comment.unwrap_or_else(|| token_length(first, rest));
            if comment.is_none() && !first.is_whitespace() {
                spans.push(start..end);
            }
            start = end;
        }
        let (mut partners, mut open) = (Vec::from_iter(0..spans.len()), Vec::new());
        for (index, span) in spans.iter().enumerate() {
            match &program[span.clone()] {
                "(" | "[" | "{" => open.push(index),
                ")" | "]" | "}" => partners.swap(index, open.pop().unwrap_or(index)),
                _ => {}
            }
        }
        Self { program, spans, partners }
    }

    pub(super) fn len(&self) -> usize {
        self.spans.len()
    }

    /// The text of a token; empty beyond the end.
    pub(super) fn text(&self, index: usize) -> &'p str {
        self.spans.get(index).map_or("", |span| &self.program[span.clone()])
    }

    /// The text of the token before this one; empty at the beginning.
    pub(super) fn before(&self, index: usize) -> &'p str {
        self.text(index.wrapping_sub(1))
    }

    pub(super) fn partner(&self, index: usize) -> usize {
        self.partners.get(index).copied().unwrap_or(index)
    }

    /// The index after a token, or after the whole bracket that it opens.
    pub(super) fn skip(&self, index: usize) -> usize {
        self.partner(index).max(index) + 1
    }

    /// The bytes from the first of these tokens to the last.
    pub(super) fn bytes(&self, tokens: Range<usize>) -> Range<usize> {
        self.spans[tokens.start].start..self.spans[tokens.end - 1].end
    }

    /// Whether a line ends between this token and the one before it.
    pub(super) fn begins_line(&self, index: usize) -> bool {
        self.program[self.spans[index - 1].end..self.spans[index].start].contains('\n')
    }
}

/// Whether a token is a name, a keyword or a number.
pub(super) fn is_word(token: &str) -> bool {
    token.starts_with(is_in_word)
}

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || matches!(letter, '_' | '$' | '#')
}

fn comment_length(rest: &str) -> Option<usize> {
    let end = match rest.get(..2)? {
        "//" => rest.find('\n'),
        "/*" => rest[2..].find("*/").map(|end| end + 4),
        _ => return None,
    };
    Some(end.unwrap_or(rest.len()))
}

fn token_length(first: char, rest: &str) -> usize {
    let end = match first {
        '"' | '\'' | '`' => {
            let mut is_escaped = false;
            let closes = |letter| {
                let was_escaped = is_escaped;
                is_escaped = letter == '\\' && !was_escaped;
                letter == first && !was_escaped
            };
            rest[1..].find(closes).map(|end| end + 2)
        }
        '0'..='9' => rest.find(|letter| !is_in_word(letter) && letter != '.'),
        _ if is_in_word(first) => rest.find(|letter| !is_in_word(letter)),
        _ => {
            let symbol = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol));
            Some(symbol.map_or(first.len_utf8(), |symbol| symbol.len()))
        }
    };
    end.unwrap_or(rest.len())
}
