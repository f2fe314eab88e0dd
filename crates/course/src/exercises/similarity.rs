//! Compares programs by their tokens, to detect copies and to count changed lines.
//!
//! Someone who copies a program can easily rename things and reformat it. So before we compare two
//! programs, we reduce each to a skeleton without comments, spacing, optional punctuation, or
//! variable names. For example, `let a = b.x;` and `const sum = item.x` both become `_ = _ . x`.

use std::collections::BTreeMap;

use kvorum_determinism::digest::Digest;
use strsim::generic_levenshtein;

use crate::exercises::Exercise;

/// To be distinctive, a program has to differ from the starter code and from the solution by this
/// many tokens. Students who fill in a small gap correctly often write the same code by chance.
const MIN_TOKENS_FROM_STARTER: usize = 25;
const MIN_TOKENS_FROM_SOLUTION: usize = 8;

/// The words that a skeleton keeps, separated by spaces.
const KEYWORDS: &str = "break case continue default delete do else false for function if in new \
    null of return switch this true typeof undefined while";

/// A hash that is equal for programs that differ only in names, comments, and layout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CodeFingerprint(u64);

impl CodeFingerprint {
    pub fn of(program: &str) -> Self {
        // Fields and methods are numbered in the order of their first use, so that renaming them
        // doesn't change the hash.
        let mut field_numbers = BTreeMap::new();
        let mut digest = Digest::default();
        for token in skeleton(program) {
            digest = match token {
                SkeletonToken::Field(name) => {
                    let next_number = field_numbers.len() as u64;
                    let number = *field_numbers.entry(name).or_insert(next_number);
                    digest.then(&number.to_le_bytes())
                }
                SkeletonToken::Other(text) => digest.then(text.as_bytes()),
            };
        }
        Self(digest.0)
    }

    /// Whether two students would be unlikely to write this program independently.
    pub fn is_distinctive(exercise: &Exercise, program: &str) -> bool {
        differs_by(program, &exercise.start(), MIN_TOKENS_FROM_STARTER)
            && differs_by(program, &exercise.solution(), MIN_TOKENS_FROM_SOLUTION)
    }
}

/// Whether the skeletons of two programs are at least `min_tokens` edits apart.
fn differs_by(program: &str, other: &str, min_tokens: usize) -> bool {
    // Skeletons keep the names of fields, so renaming those would otherwise count as a difference.
    if CodeFingerprint::of(program) == CodeFingerprint::of(other) {
        return false;
    }

    // The difference in length is a cheap lower bound for the edit distance.
    let ours = skeleton(program);
    let theirs = skeleton(other);
    ours.len().abs_diff(theirs.len()) >= min_tokens || edit_distance(&ours, &theirs) >= min_tokens
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SkeletonToken<'t> {
    /// A name that follows a dot.
    Field(&'t str),
    Other(&'t str),
}

/// Lists a program's tokens without those that are a matter of style. Strings lose their quotes,
/// and every variable is named `_`.
fn skeleton(program: &str) -> Vec<SkeletonToken<'_>> {
    let mut skeleton = Vec::new();
    for Token { text, .. } in tokenize(program) {
        if matches!(text, ";" | "," | "{" | "}" | "let" | "const" | "var") {
            continue;
        }

        let is_name =
            text.starts_with(|first: char| is_word_char(first) && !first.is_ascii_digit());
        let token = if !is_name {
            SkeletonToken::Other(text.trim_matches(['"', '\'', '`']))
        } else if skeleton.last() == Some(&SkeletonToken::Other(".")) {
            SkeletonToken::Field(text)
        } else if KEYWORDS.split(' ').any(|keyword| keyword == text) {
            SkeletonToken::Other(text)
        } else {
            SkeletonToken::Other("_")
        };
        skeleton.push(token);
    }
    skeleton
}

/// Counts the lines that were added, replaced, or removed, ignoring comments and spacing.
pub(super) fn lines_changed(before: &str, after: &str) -> usize {
    edit_distance(&code_lines(before), &code_lines(after))
}

/// Lists the lines that contain code, with their comments and spacing removed.
fn code_lines(program: &str) -> Vec<String> {
    let tokens = tokenize(program);
    let lines = tokens.chunk_by(|token, next| token.line == next.line);
    lines.map(|line| line.iter().map(|token| token.text).collect()).collect()
}

/// Computes the Levenshtein distance. It skips the common prefix and suffix first, because they
/// make up most of two programs for the same exercise.
fn edit_distance<T: PartialEq>(left: &[T], right: &[T]) -> usize {
    let is_same = |(left, right): &(&T, &T)| left == right;

    let prefix_length = left.iter().zip(right).take_while(is_same).count();
    let left = &left[prefix_length..];
    let right = &right[prefix_length..];

    // Reversing both sequences doesn't change the distance between them.
    let suffix_length = left.iter().rev().zip(right.iter().rev()).take_while(is_same).count();
    let without_suffix = |items| <[T]>::iter(items).rev().skip(suffix_length).collect::<Vec<&T>>();
    generic_levenshtein(&without_suffix(left), &without_suffix(right))
}

/// A word, a string literal, or a single symbol.
struct Token<'t> {
    /// The line on which the token starts, counting from 0.
    line: usize,
    text: &'t str,
}

/// Splits a program into tokens, skipping comments and whitespace. Programs can't contain regular
/// expressions, so a slash needs no other special treatment.
fn tokenize(program: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut line = 0;
    let mut rest = program;

    while let Some(first) = rest.chars().next() {
        // The length is `None` for something that continues to the end of the program.
        let (length, is_token) = match first {
            '/' if rest.starts_with("//") => (rest.find('\n'), false),
            '/' if rest.starts_with("/*") => {
                (rest[2..].find("*/").map(|body_length| body_length + "/**/".len()), false)
            }
            '"' | '\'' | '`' => (string_literal_length(rest, first), true),
            _ if is_word_char(first) => (rest.find(|next| !is_word_char(next)), true),
            _ => (Some(first.len_utf8()), !first.is_whitespace()),
        };

        let (text, after) = rest.split_at(length.unwrap_or(rest.len()));
        if is_token {
            tokens.push(Token { line, text });
        }
        line += text.matches('\n').count();
        rest = after;
    }
    tokens
}

fn is_word_char(character: char) -> bool {
    character.is_alphanumeric() || character == '_' || character == '$'
}

/// The length in bytes of the string literal that `text` starts with, including both quotes.
/// Returns `None` if the literal is never closed.
fn string_literal_length(text: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    for (offset, character) in text.char_indices().skip(1) {
        if character == quote && !is_escaped {
            return Some(offset + 1);
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fingerprint_ignores_names_comments_and_layout() {
        let fingerprint = CodeFingerprint::of("if (a.x > 1) { b.y(\"//\", a.x); } // why");
        assert_eq!(
            CodeFingerprint::of("/* mine */ if(one.left>1)\n  über.right('//', c.left)"),
            fingerprint
        );

        // It does depend on operators, on which properties are the same, and on strings.
        for other in ["a.x >= 1) b.y('//', a.x", "a.x > 1) b.y('//', a.y", "a.x > 1) b.y('', a.x"] {
            assert_ne!(CodeFingerprint::of(&format!("if ({other})")), fingerprint, "{other}");
        }
    }

    #[test]
    fn only_lines_with_different_code_count_as_changed() {
        let before = "a();\n// TODO\nb('\\'');\nc();\n";

        // Only whitespace and comments differ.
        assert_eq!(lines_changed(before, "  a( ); // done\r\n\r\nb('\\'');\n/* \n */c();"), 0);

        // Two lines are added, and one is replaced.
        assert_eq!(lines_changed(before, "a();\nx();\ny();\nb('\\'');\nz();"), 3);

        // An unterminated string or comment replaces all three lines of code.
        assert_eq!(lines_changed(before, "'é"), 3);
        assert_eq!(lines_changed(before, "/*/"), 3);
    }
}
