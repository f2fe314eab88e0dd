//! A syntax error in a line, with a suggestion: the most similar valid word.
//!
//! [`Mistake`] is released and can't grow, so an error in `logs` travels in the text of `expected`.

use std::fmt;

use kvorum_determinism::text::shortened;
use winnow::error::{ContextError, StrContext, StrContextValue};

use super::parse::logs::{self, REACHABLE_LOGS};
use super::parse::reads;
use super::parse::requests::WITHOUT_ONCE;
use crate::spelling::nearest;

/// The longest word and the longest line that are repeated in a mistake, in characters.
const MAX_WORD_CHARS: usize = 40;
const MAX_LINE_CHARS: usize = 200;

/// A syntax error in a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// From 1; 1 for a single line.
    pub line: usize,
    /// From 1, counted in characters.
    pub column: usize,
    /// A description of the expected input.
    pub expected: String,
    /// The text that was found there; empty at the end of the line.
    pub found: String,
    /// A suggestion: the corrected line, or just the corrected word.
    pub meant: Option<String>,
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, explain_mistake(self))
    }
}

/// Says what is wrong, without the line and the column.
pub fn explain_mistake(Mistake { expected, found, meant, .. }: &Mistake) -> String {
    if let Some(problem) =
        expected.strip_prefix(REACHABLE_LOGS).and_then(|rest| rest.strip_prefix(": "))
    {
        return problem.trim_end_matches('.').to_owned();
    }
    let text = if found.is_empty() {
        format!("expected {expected}, but reached the end of the line")
    } else {
        format!("expected {expected}, found `{found}`")
    };
    match meant {
        Some(meant) => format!("{text}; did you mean `{meant}`?"),
        None => text,
    }
}

impl std::error::Error for Mistake {}

impl Mistake {
    /// The mistake at this byte of a line.
    pub(crate) fn at(line: &str, offset: usize, error: &ContextError) -> Self {
        let rest = line[offset..].trim_start();
        let found = rest.split_whitespace().next().unwrap_or_default();
        let mut words = Vec::new();
        let mut expected = None;
        for context in error.context() {
            match context {
                StrContext::Expected(StrContextValue::Description(what)) => {
                    expected.get_or_insert(*what);
                }
                StrContext::Expected(StrContextValue::StringLiteral(word)) => words.push(*word),
                _ => {}
            }
        }
        let expected = expected.unwrap_or("something else");
        words.extend(words_in(expected));
        let problem = (expected == REACHABLE_LOGS).then(|| logs::problem(rest)).flatten();
        Self {
            line: 1,
            column: line[..offset].chars().count() + 1,
            expected: problem
                .map_or(expected.to_string(), |problem| format!("{expected}: {problem}")),
            found: shortened(found.to_string(), MAX_WORD_CHARS),
            // Quotes would make `once` a part of the value.
            meant: suggestion(line, line.len() - rest.len(), found, &words)
                .filter(|_| expected != WITHOUT_ONCE),
        }
    }
}

/// The words of the language that a description names: those in backquotes.
fn words_in(description: &'static str) -> impl Iterator<Item = &'static str> {
    let quoted = description.split('`').skip(1).step_by(2);
    quoted.filter(|word| !word.contains(char::is_whitespace))
}

/// Suggests a correction for a line that has the wrong word `found` at byte `at`. A whole line is
/// only suggested if it parses.
fn suggestion(line: &str, at: usize, found: &str, words: &[&'static str]) -> Option<String> {
    if line.chars().count() > MAX_LINE_CHARS {
        return None;
    }
    let near = nearest(found, words);
    let with = |word: &str| {
        let rest = &line[at + found.len()..];
        format!("{}{word}{rest}", &line[..at]).trim().to_string()
    };
    let is_number = !found.is_empty() && found.bytes().all(|byte| byte.is_ascii_digit());
    let mut lines = Vec::new();
    lines.extend(near.map(with));
    lines.push(with(&found.to_lowercase()));
    if is_number {
        lines.push(with(&format!("n{found}")));
    }
    // Inside quotes, case and spaces matter.
    if !line.contains('"') {
        let plain = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
        lines.push(plain(line.replacen('=', " ", 1)));
        lines.push(plain(line.to_lowercase()));
        // `set greeting Hello World` lacks quotes.
        let before = line[..at].trim_end();
        let start = before.trim_end_matches(|c: char| !c.is_whitespace()).len();
        lines.push(format!("{}\"{}\"", &line[..start], line[start..].trim_end()));
    }
    lines.into_iter().find(|line| reads(line)).or(near.map(str::to_string))
}
