//! Explains syntax errors, and recognizes the most common mistakes behind them.

use std::iter::Peekable;
use std::str::CharIndices;

use boa_engine::interner::Interner;
use boa_engine::parser::Error;
use boa_engine::parser::lexer::error::Error as LexError;
use kvorum_program::Failure;

use super::{Place, failure_at, parse, place_at_offset, place_of, to_index};

/// The parser recurses for each level of brackets, so their depth must be limited.
const MAX_BRACKET_DEPTH: usize = 100;

/// Turns a parser error into a failure that tells the user what to fix.
pub(super) fn explain(text: &str, error: &Error) -> Failure {
    if let Some(failure) = detect_module_syntax(text).or_else(|| detect_bare_object(text)) {
        return failure;
    }

    let (place, why) = match error {
        Error::Expected { expected, found, span, .. } => {
            let expected: Vec<String> = expected.iter().map(|token| quote(token)).collect();
            let found = quote(found);
            let place = place_of(span.start());
            let missing = describe_missing(&expected, &found, pending_closer(text, place));
            (Some(place), format!("{missing} is missing before {found}"))
        }
        Error::Unexpected { found, span, .. } => (
            Some(place_of(span.start())),
            format!("{} is unexpected here: check the brackets before it", quote(found)),
        ),
        Error::AbruptEnd => match open_brackets(text).last() {
            Some((bracket, offset)) => {
                (Some(place_at_offset(text, *offset)), format!("this `{bracket}` is never closed"))
            }
            None => (None, "the program is incomplete".to_owned()),
        },
        Error::Lex { err: LexError::Syntax(why, position) } => {
            (Some(place_of(*position)), why.to_string())
        }
        Error::General { message, position } => (Some(place_of(*position)), message.to_string()),
        other => (None, other.to_string()),
    };
    failure_at(place, why)
}

/// Describes the token that's missing before `found`. Where the parser expects a comma, the user
/// may instead have forgotten `closer`, the bracket that ends the list. All tokens are quoted.
fn describe_missing(expected: &[String], found: &str, closer: Option<&str>) -> String {
    let expects_comma = expected.iter().any(|token| token == "`,`");
    if !expects_comma {
        return expected.join(" or ");
    }

    match closer {
        Some(closer) if found == "`;`" || found == "`}`" => closer.to_string(),
        Some(closer) => format!("a comma or {closer}"),
        None => "a comma".to_string(),
    }
}

/// Returns the quoted `)` or `]` that would close the innermost bracket that's open at a position.
fn pending_closer(text: &str, (line, column): Place) -> Option<&'static str> {
    let mut lines = text.split_inclusive('\n');
    let mut text_before: String = lines.by_ref().take(to_index(line)).collect();
    text_before.extend(lines.next()?.chars().take(to_index(column)));

    match open_brackets(&text_before).last()? {
        ('(', _) => Some("`)`"),
        ('[', _) => Some("`]`"),
        _ => None,
    }
}

/// Puts a token in backticks, replacing any single quotes that the parser added.
fn quote(token: &str) -> String {
    format!("`{}`", token.trim_matches('\''))
}

/// Detects `import` and `export`, as in `export default { … }`.
fn detect_module_syntax(text: &str) -> Option<Failure> {
    let line_index =
        text.lines().position(|line| line.starts_with("export ") || line.starts_with("import "))?;
    let line = u32::try_from(line_index + 1).ok()?;
    let why = "`import` and `export` aren't supported: write one file with an object in \
         parentheses, ({ … })";
    Some(failure_at(Some((line, 1)), why))
}

/// Detects a program that's written as `{ … }` instead of `({ … })`, if that's its only mistake.
fn detect_bare_object(text: &str) -> Option<Failure> {
    let start = if text.starts_with('{') { 0 } else { text.find("\n{")? + 1 };
    let (before, object) = text.split_at(start);
    let object = object.trim_end().trim_end_matches(';');

    let with_parentheses = format!("{before}({object}\n)");
    parse(&with_parentheses, &mut Interner::default()).ok()?;
    Some(failure_at(
        Some(place_at_offset(text, start)),
        "the object needs parentheses around it: ({ … })",
    ))
}

/// Returns the position of the first bracket that exceeds the depth limit.
pub(super) fn find_excessive_nesting(text: &str) -> Option<Place> {
    open_brackets(text).get(MAX_BRACKET_DEPTH).map(|(_, offset)| place_at_offset(text, *offset))
}

/// Returns the brackets that are still open at the end of the text, outermost first, with their
/// byte offsets. It skips comments and strings, and stops as soon as the depth limit is exceeded.
fn open_brackets(text: &str) -> Vec<(char, usize)> {
    let mut open = Vec::new();
    let mut chars = text.char_indices().peekable();
    while let Some((offset, character)) = chars.next() {
        match character {
            '(' | '[' | '{' => open.push((character, offset)),
            ')' | ']' | '}' => _ = open.pop(),
            '/' if eat(&mut chars, '/') => skip_to_line_end(&mut chars),
            '/' if eat(&mut chars, '*') => skip_block_comment(&mut chars),
            '"' | '\'' | '`' => skip_string(&mut chars, character),
            _ => {}
        }
        if open.len() > MAX_BRACKET_DEPTH {
            break;
        }
    }
    open
}

type Chars<'a> = Peekable<CharIndices<'a>>;

/// Consumes the next character if it's the expected one, and returns whether it was.
fn eat(chars: &mut Chars<'_>, expected: char) -> bool {
    chars.next_if(|(_, next)| *next == expected).is_some()
}

fn skip_to_line_end(chars: &mut Chars<'_>) {
    while chars.next_if(|(_, next)| *next != '\n').is_some() {}
}

fn skip_block_comment(chars: &mut Chars<'_>) {
    while let Some((_, character)) = chars.next() {
        if character == '*' && eat(chars, '/') {
            return;
        }
    }
}

fn skip_string(chars: &mut Chars<'_>, closing_quote: char) {
    while let Some((_, character)) = chars.next() {
        if character == '\\' {
            chars.next();
        } else if character == closing_quote {
            return;
        }
    }
}
