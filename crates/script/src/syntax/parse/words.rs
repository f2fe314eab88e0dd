//! The words of a line: with or without quotes, taken one after the other.

use std::borrow::Cow;

use winnow::ascii::hex_digit1;
use winnow::combinator::{alt, delimited, preceded, repeat};
use winnow::error::{AddContext, ContextError, ErrMode, StrContext, StrContextValue};
use winnow::prelude::{ModalResult, Parser};
use winnow::stream::{Stateful, Stream};
use winnow::token::{any, none_of, take_till, take_while};

use crate::syntax::aliases::{AliasError, Aliases};

/// The rest of a line, with the parser's state.
pub(crate) type Words<'i> = Stateful<&'i str, ParserState>;

/// The input of a parser.
pub(crate) type In<'a, 'i> = &'a mut Words<'i>;

/// The parser's state.
#[derive(Clone, Debug, Default)]
pub(crate) struct ParserState {
    /// How `leader` and `all` are resolved.
    pub(crate) aliases: Aliases,
    /// Whether an alias was parsed whose nodes are not known yet.
    pub(crate) has_alias: bool,
    /// The alias that matched no node.
    pub(crate) alias_error: Option<AliasError>,
    /// Whether the words are inside of braces, where `;` and `}` end a command.
    pub(crate) in_braces: bool,
    /// Whether Kvorum wrote the line, rather than a person.
    pub(crate) is_recorded: bool,
}

pub(crate) fn at_end(input: &Words<'_>) -> bool {
    let rest = input.trim_start();
    rest.is_empty()
        || rest.starts_with('#')
        || rest.starts_with(|c| ends_command(input.state.in_braces, c))
}

/// Whether a character ends a command, as it does inside of braces.
fn ends_command(in_braces: bool, character: char) -> bool {
    in_braces && matches!(character, ';' | '}')
}

/// The next word, read by `read`; where it is missing or cannot be read, the error is at its
/// beginning.
pub(crate) fn word<T>(
    input: In<'_, '_>,
    what: &'static str,
    read: impl FnOnce(&str) -> Option<T>,
) -> ModalResult<T> {
    skip_space(input);
    let start = input.checkpoint();
    let text = if at_end(input) { None } else { token(input).ok() };
    if let Some(value) = text.and_then(|text| read(&text)) {
        return Ok(value);
    }
    input.reset(&start);
    let is_open = input.starts_with(is_quote) && token(input).is_err();
    input.reset(&start);
    Err(expected(input, if is_open { "a closing quote" } else { what }))
}

/// The characters of quantities and their ranges: `5 ms .. 15 ms`.
const QUANTITY_CHARS: &str = "0123456789.,%-–…msuµ";

/// The next word with its unit, read by `read`; also where people write spaces in it.
pub(crate) fn measured<T>(
    input: In<'_, '_>,
    what: &'static str,
    read: impl Fn(&str) -> Option<T>,
) -> ModalResult<T> {
    /// Enough for `5 ms .. 15 ms`.
    const MAX_WORDS: usize = 5;
    skip_space(input);
    let (start, mut text, mut found) = (input.checkpoint(), String::new(), None);
    for _ in 0..MAX_WORDS {
        skip_space(input);
        match bare(input) {
            Ok(part) if part.chars().all(|c| QUANTITY_CHARS.contains(c)) => text += part,
            _ => break,
        }
        if let Some(value) = read(&text) {
            found = Some((value, input.checkpoint()));
        }
    }
    let Some((value, end)) = found else {
        input.reset(&start);
        return word(input, what, read);
    };
    input.reset(&end);
    Ok(value)
}

/// The word with one of these names, or an error that says `what` was expected.
pub(crate) fn name<T>(
    input: In<'_, '_>,
    what: &'static str,
    names: impl IntoIterator<Item = (&'static str, T), IntoIter: Clone>,
) -> ModalResult<T> {
    let names = names.into_iter();
    let named = |text: &str| names.clone().find(|(name, _)| *name == text).map(|(_, value)| value);
    word(input, what, named).map_err(|error| one_of(input, error, names.map(|(name, _)| name)))
}

/// Adds the words that are allowed in that place to an error.
pub(crate) fn one_of(
    input: In<'_, '_>,
    error: ErrMode<ContextError>,
    words: impl Iterator<Item = &'static str>,
) -> ErrMode<ContextError> {
    let start = input.checkpoint();
    words.fold(error, |error, word| {
        let context = StrContext::Expected(StrContextValue::StringLiteral(word));
        error.add_context(input, &start, context)
    })
}

/// The word `wanted`, or an error that says `what` was expected.
pub(crate) fn keyword(input: In<'_, '_>, wanted: &str, what: &'static str) -> ModalResult<()> {
    word(input, what, |text| (text == wanted).then_some(()))
}

/// Takes the word `wanted` if it comes next.
pub(crate) fn optional(input: In<'_, '_>, wanted: &str) -> bool {
    let start = input.checkpoint();
    skip_space(input);
    if bare(input).is_ok_and(|text| text == wanted) {
        return true;
    }
    input.reset(&start);
    false
}

/// The value after the word `wanted`, if that word comes next.
pub(crate) fn clause<T>(
    input: In<'_, '_>,
    wanted: &str,
    value: fn(In<'_, '_>) -> ModalResult<T>,
) -> ModalResult<Option<T>> {
    optional(input, wanted).then(|| value(input)).transpose()
}

/// Whether one of these words comes next.
pub(crate) fn comes(input: In<'_, '_>, words: &[&str]) -> bool {
    let start = input.checkpoint();
    let comes = words.iter().any(|word| optional(input, word));
    input.reset(&start);
    comes
}

pub(crate) fn skip_space(input: In<'_, '_>) {
    input.input = input.input.trim_start();
}

/// A word without quotes.
pub(crate) fn bare<'i>(input: In<'_, 'i>) -> ModalResult<&'i str> {
    let in_braces = input.state.in_braces;
    let is_part = |c: char| !c.is_whitespace() && !ends_command(in_braces, c);
    take_while(1.., is_part).parse_next(input)
}

/// A word, with or without quotes. One that begins with a quote must end with one.
fn token<'i>(input: In<'_, 'i>) -> ModalResult<Cow<'i, str>> {
    if !input.state.is_recorded
        && let Some(text) = path(input).or_else(|| single_quoted(input))
    {
        return Ok(Cow::Borrowed(text));
    }
    if input.starts_with('"') {
        return quoted.map(Cow::Owned).parse_next(input);
    }
    if input.starts_with(is_quote) {
        let text = take_till(0.., is_quote).map(str::trim);
        return delimited(any, text, any).map(Cow::Borrowed).parse_next(input);
    }
    bare.map(Cow::Borrowed).parse_next(input)
}

/// `"`, or the quotes that word processors substitute: “English”, „German“, «French» and »Danish«.
fn is_quote(character: char) -> bool {
    matches!(character, '"' | '“' | '”' | '„' | '‟' | '«' | '»')
}

/// A text in single quotes or backticks. The closing quote must end a word, so `it's` and `'tis`
/// are not quoted.
fn single_quoted<'i>(input: In<'_, 'i>) -> Option<&'i str> {
    let first = input.input.chars().next()?;
    let last = match first {
        '\'' | '`' => first,
        '‘' | '‚' => '’',
        '‹' => '›',
        _ => return None,
    };
    let inside = &input.input[first.len_utf8()..];
    let is_end = |at: &usize| {
        let rest = &inside[at + last.len_utf8()..];
        rest.is_empty()
            || rest
                .starts_with(|c: char| c.is_whitespace() || ends_command(input.state.in_braces, c))
    };
    let end = inside.match_indices(last).map(|(at, _)| at).find(is_end)?;
    input.input = &inside[end + last.len_utf8()..];
    Some(&inside[..end])
}

/// A quoted Windows path, such as `"C:\temp"`, whose backslashes are not escapes. The escaped form
/// `"C:\\temp"`, which Kvorum writes, is left to `quoted`.
fn path<'i>(input: In<'_, 'i>) -> Option<&'i str> {
    let (path, rest) = input.input.strip_prefix('"')?.split_once('"')?;
    let is_path =
        matches!(path.as_bytes(), [drive, b':', b'\\', ..] if drive.is_ascii_alphabetic());
    if !is_path || path.contains("\\\\") || path.contains("\\u{") {
        return None;
    }
    input.input = rest;
    Some(path)
}

fn quoted(input: In<'_, '_>) -> ModalResult<String> {
    // A backslash before a letter that is no escape stays.
    let character = alt((preceded('\\', escape), none_of('"')));
    let text = repeat(0.., character).fold(String::new, |mut text, character| {
        text.push(character);
        text
    });
    delimited('"', text, '"').parse_next(input)
}

fn escape(input: In<'_, '_>) -> ModalResult<char> {
    let unicode = preceded('u', delimited('{', hex_digit1, '}'))
        .verify_map(|digits| char::from_u32(u32::from_str_radix(digits, 16).ok()?));
    let simple = any.verify_map(|character| match character {
        'n' => Some('\n'),
        't' => Some('\t'),
        'r' => Some('\r'),
        '0' => Some('\0'),
        '"' | '\\' | '\'' => Some(character),
        _ => None,
    });
    alt((unicode, simple)).parse_next(input)
}

pub(crate) fn expected(input: In<'_, '_>, what: &'static str) -> ErrMode<ContextError> {
    let start = input.checkpoint();
    let context = StrContext::Expected(StrContextValue::Description(what));
    ErrMode::Cut(ContextError::new().add_context(input, &start, context))
}
