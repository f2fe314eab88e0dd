//! Explains syntax errors, and recognizes the most common mistakes behind them.

use std::mem;

use boa_engine::interner::Interner;
use boa_engine::parser::Error;
use boa_engine::parser::lexer::error::Error as LexError;
use kvorum_program::Failure;

use super::{Place, index, parse, place};
use crate::analysis::{at, position};

/// The maximum nesting depth of brackets: the parser recurses for each level.
const MAX_BRACKET_DEPTH: usize = 100;

pub(super) fn explain(text: &str, error: &Error) -> Failure {
    if let Some(failure) = exported(text).or_else(|| bare_object(text)) {
        return failure;
    }
    let (at_place, why) = match error {
        Error::Expected { expected, found, span, .. } => {
            let quoted: Vec<String> = expected.iter().map(|token| quote(token)).collect();
            let found = quote(found);
            let start = place(span.start());
            let missing = match (quoted.iter().any(|token| token == "`,`"), unclosed(text, start)) {
                (false, _) => quoted.join(" or "),
                (true, Some(closing)) if found == "`;`" || found == "`}`" => closing.to_string(),
                (true, Some(closing)) => format!("a comma or {closing}"),
                (true, None) => "a comma".to_string(),
            };
            (Some(start), format!("{missing} is missing before {found}"))
        }
        Error::Unexpected { found, span, .. } => (
            Some(place(span.start())),
            format!("{} is unexpected here: check the brackets before it", quote(found)),
        ),
        Error::AbruptEnd => match brackets(text).last() {
            Some((bracket, start)) => {
                (Some(position(text, *start)), format!("this `{bracket}` is never closed"))
            }
            None => (None, "the program is incomplete".to_owned()),
        },
        Error::Lex { err: LexError::Syntax(why, position) } => {
            (Some(place(*position)), why.to_string())
        }
        Error::General { message, position } => (Some(place(*position)), message.to_string()),
        other => (None, other.to_string()),
    };
    at(at_place, why)
}

/// The closing `)` or `]` of the innermost bracket that is open at a position.
fn unclosed(text: &str, (line, column): Place) -> Option<&'static str> {
    let mut lines = text.split_inclusive('\n');
    let mut before: String = lines.by_ref().take(index(line)).collect();
    before.extend(lines.next()?.chars().take(index(column)));
    match brackets(&before).last()? {
        ('(', _) => Some("`)`"),
        ('[', _) => Some("`]`"),
        _ => None,
    }
}

/// `` `{` ``, without the quotes that the parser may have put.
fn quote(token: &str) -> String {
    format!("`{}`", token.trim_matches('\''))
}

/// Detects `import` and `export`, as in `export default { … }`.
fn exported(text: &str) -> Option<Failure> {
    let start =
        text.lines().position(|line| line.starts_with("export ") || line.starts_with("import "))?;
    let line = u32::try_from(start + 1).ok()?;
    let why = "`import` and `export` aren't supported: write one file with an object in \
         parentheses, ({ … })";
    Some(at(Some((line, 1)), why))
}

/// `{ … }` instead of `({ … })`, if that is all that is wrong.
fn bare_object(text: &str) -> Option<Failure> {
    let start = if text.starts_with('{') { 0 } else { text.find("\n{")? + 1 };
    let (before, object) = text.split_at(start);
    let object = object.trim_end().trim_end_matches(';');
    parse(&format!("{before}({object}\n)"), &mut Interner::default()).ok()?;
    Some(at(Some(position(text, start)), "the object needs parentheses around it: ({ … })"))
}

/// The position at which brackets exceed the depth limit.
pub(super) fn too_deep(text: &str) -> Option<Place> {
    brackets(text).get(MAX_BRACKET_DEPTH).map(|(_, start)| position(text, *start))
}

/// The brackets that are open at the end of the text, or where it exceeds the depth limit.
fn brackets(text: &str) -> Vec<(char, usize)> {
    let mut open = Vec::new();
    let mut rest = text.char_indices().peekable();
    while let Some((start, letter)) = rest.next() {
        match letter {
            '(' | '[' | '{' => open.push((letter, start)),
            ')' | ']' | '}' => _ = open.pop(),
            '/' if rest.next_if(|(_, next)| *next == '/').is_some() => {
                while rest.next_if(|(_, next)| *next != '\n').is_some() {}
            }
            '/' if rest.next_if(|(_, next)| *next == '*').is_some() => {
                let mut last = ' ';
                rest.find(|(_, next)| (mem::replace(&mut last, *next), *next) == ('*', '/'));
            }
            '"' | '\'' | '`' => {
                while let Some((_, next)) = rest.next() {
                    if next == '\\' {
                        rest.next();
                    } else if next == letter {
                        break;
                    }
                }
            }
            _ => {}
        }
        if open.len() > MAX_BRACKET_DEPTH {
            break;
        }
    }
    open
}
