//! Syntax errors, and suggestions for correcting them.

use kvorum_determinism::text::shortened;
use kvorum_determinism::text::spelling::closest_spelling;
use winnow::error::{ContextError, StrContext, StrContextValue};

use super::parse::is_valid_line;
use super::parse::logs::{self, REACHABLE_LOGS};
use super::parse::requests::WITHOUT_ONCE;

/// An error message shortens any word that is longer than this.
const MAX_WORD_CHARS: usize = 40;
/// No correction is suggested for a line that is longer than this.
const MAX_LINE_CHARS: usize = 200;

/// A syntax error in a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, column {column}: {}", explain_mistake(self))]
pub struct Mistake {
    /// The line number, starting at 1. It's always 1 if a single line was parsed.
    pub line: usize,
    /// The column in characters, starting at 1.
    pub column: usize,
    /// A description of the expected input.
    pub expected: String,
    /// The word that was found instead, or an empty string at the end of the line.
    pub found: String,
    /// A suggestion: the corrected line, or just the corrected word.
    pub meant: Option<String>,
    /// A complete explanation, if the line is wrong for a reason other than one unexpected word.
    pub reason: Option<String>,
}

/// Describes a syntax error, without its line and column.
pub fn explain_mistake(Mistake { expected, found, meant, reason, .. }: &Mistake) -> String {
    if let Some(reason) = reason {
        return reason.trim_end_matches('.').to_owned();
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

impl Mistake {
    /// Converts a `winnow` error that occurred at byte `offset` of `line`.
    pub(crate) fn at(line: &str, offset: usize, error: &ContextError) -> Self {
        let rest = line[offset..].trim_start();
        let found = rest.split_whitespace().next().unwrap_or_default();
        let (description, allowed_words) = expected_input(error);

        let reason = if description == REACHABLE_LOGS { logs::problem(rest) } else { None };

        // Here we would suggest adding quotes, which would make `once` part of the value.
        let meant = if description == WITHOUT_ONCE {
            None
        } else {
            suggest_correction(line, line.len() - rest.len(), found, &allowed_words)
        };

        Self {
            line: 1,
            column: line[..offset].chars().count() + 1,
            expected: description.to_string(),
            found: shortened(found.to_string(), MAX_WORD_CHARS),
            meant,
            reason,
        }
    }
}

/// Returns a description of what the parser expected, and the words that it would have accepted.
fn expected_input(error: &ContextError) -> (&'static str, Vec<&'static str>) {
    let mut description = None;
    let mut allowed_words = Vec::new();
    for context in error.context() {
        match context {
            StrContext::Expected(StrContextValue::Description(text)) => {
                description.get_or_insert(*text);
            }
            StrContext::Expected(StrContextValue::StringLiteral(word)) => allowed_words.push(*word),
            _ => {}
        }
    }

    let description = description.unwrap_or("something else");
    allowed_words.extend(keywords_in(description));
    (description, allowed_words)
}

/// Returns the keywords that a description mentions, which are the single words in backticks.
fn keywords_in(description: &'static str) -> impl Iterator<Item = &'static str> {
    let quoted = description.split('`').skip(1).step_by(2);
    quoted.filter(|word| !word.contains(char::is_whitespace))
}

/// Suggests a correction for `line`, which has the wrong word `found` at byte `offset`. This tries
/// fixes for common mistakes and returns the first corrected line that parses. If none does, it
/// returns just the most similar allowed word.
fn suggest_correction(
    line: &str,
    offset: usize,
    found: &str,
    allowed_words: &[&'static str],
) -> Option<String> {
    if line.chars().count() > MAX_LINE_CHARS {
        return None;
    }

    let before = &line[..offset];
    let after = &line[offset + found.len()..];
    let line_with = |word: &str| format!("{before}{word}{after}").trim().to_string();

    // The word may be misspelled, capitalized, or a node's number without the `n`.
    let similar_word = closest_spelling(found, allowed_words);
    let mut candidates = Vec::new();
    candidates.extend(similar_word.map(line_with));
    candidates.push(line_with(&found.to_lowercase()));
    let is_number = !found.is_empty() && found.bytes().all(|byte| byte.is_ascii_digit());
    if is_number {
        candidates.push(line_with(&format!("n{found}")));
    }

    // For `set lock Ada tll 5s`, which would never expire if we suggested quoting the value.
    candidates.extend(closest_spelling(found, &["ttl"]).map(line_with));

    // Rewrite the whole line only if it has no quotes, because case and spaces matter inside them.
    if !line.contains('"') {
        // For `set color=blue` and `KILL N2`.
        let collapse_spaces = |text: String| text.split_whitespace().collect::<Vec<_>>().join(" ");
        candidates.push(collapse_spaces(line.replacen('=', " ", 1)));
        candidates.push(collapse_spaces(line.to_lowercase()));

        // For `set greeting Hello World`, quote everything from the previous word on.
        let value_start = before.trim_end().trim_end_matches(|c: char| !c.is_whitespace()).len();
        let (command, value) = line.split_at(value_start);
        candidates.push(format!("{command}\"{}\"", value.trim_end()));
    }

    candidates.extend(as_client_command(line));
    candidates.extend(with_other_client_prefix(line));

    let corrected_line = candidates.into_iter().find(|candidate| is_valid_line(candidate));
    corrected_line.or(similar_word.map(str::to_string))
}

/// A word such as `S1` or `lader` is more likely to be an attempt at a node than a client's name.
fn looks_like_name(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && word.chars().all(char::is_alphabetic)
}

/// Rewrites `client Ada set k v` or `Ada set k v` as `as Ada set k v`, and `as Ada kill` or
/// `Ada kill` as `client Ada kill`.
fn with_other_client_prefix(line: &str) -> Vec<String> {
    match line.trim().split_once(' ') {
        Some(("client", rest)) => vec![format!("as {rest}")],
        Some(("as", rest)) => vec![format!("client {rest}")],
        Some((name, rest)) if looks_like_name(name) => {
            vec![format!("as {name} {rest}"), format!("client {name} {rest}")]
        }
        _ => Vec::new(),
    }
}

/// Rewrites `pause Ada` or `add client Ada` in the word order of the `client` command.
fn as_client_command(line: &str) -> Option<String> {
    match line.split_whitespace().collect::<Vec<_>>()[..] {
        [verb, "client", name] => Some(format!("client {name} {verb}")),
        [verb, name] if looks_like_name(name) => Some(format!("client {name} {verb}")),
        _ => None,
    }
}
