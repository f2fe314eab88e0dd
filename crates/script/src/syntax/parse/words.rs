//! The parser's building blocks, which consume a line one word at a time.
//!
//! People paste lines from chats and word processors, so many kinds of quotes are accepted. A
//! `description` parameter completes the error message "expected ...", whose column is wherever the
//! input stands when the error is returned. That's why a parser rewinds to the start of a word that
//! it rejects.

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
pub(crate) type Input<'a, 'i> = &'a mut Words<'i>;

#[derive(Clone, Debug, Default)]
pub(crate) struct ParserState {
    /// How `leader` and `all` are resolved.
    pub(crate) aliases: Aliases,
    /// Whether the current command depends on the cluster, and so must be parsed again when it
    /// runs.
    pub(crate) needs_resolving: bool,
    /// Why an alias matched no node, if one failed.
    pub(crate) alias_error: Option<AliasError>,
    /// Whether the parser is inside the braces of a `repeat`, where `;` and `}` end a command.
    pub(crate) in_braces: bool,
    /// Whether Kvorum wrote the line, rather than a person.
    pub(crate) is_recorded: bool,
}

impl ParserState {
    /// Marks the current command to be parsed again when it runs, if this pass is only checking its
    /// syntax.
    pub(crate) fn defer_until_run(&mut self) {
        if matches!(self.aliases, Aliases::Unknown) {
            self.needs_resolving = true;
        }
    }
}

/// Whether the current command has no more words. A comment doesn't count as a word.
pub(crate) fn at_end(input: &Words<'_>) -> bool {
    let rest = input.trim_start();
    rest.is_empty()
        || rest.starts_with('#')
        || rest.starts_with(|c| ends_command(input.state.in_braces, c))
}

/// Whether `character` ends a command. Outside braces, `;` and `}` are ordinary characters.
fn ends_command(in_braces: bool, character: char) -> bool {
    in_braces && matches!(character, ';' | '}')
}

/// Consumes the next word, which may be quoted, and converts it with `read`. If the word is missing
/// or `read` rejects it, this fails at the start of the word.
pub(crate) fn word<T>(
    input: Input<'_, '_>,
    description: &'static str,
    read: impl FnOnce(&str) -> Option<T>,
) -> ModalResult<T> {
    skip_space(input);
    let start = input.checkpoint();
    let text = if at_end(input) { None } else { token(input).ok() };
    if let Some(value) = text.and_then(|text| read(&text)) {
        return Ok(value);
    }

    input.reset(&start);
    let is_unclosed_quote = input.starts_with(is_quote) && token(input).is_err();
    input.reset(&start);
    Err(expected(input, if is_unclosed_quote { "a closing quote" } else { description }))
}

/// The characters that can appear in a time, a percentage, or a range.
const QUANTITY_CHARS: &str = "0123456789.,%-–…msuµ";

/// Parses a value with a unit. This works like [`word`], but also allows spaces inside the value,
/// as in `40 ms`.
pub(crate) fn quantity<T>(
    input: Input<'_, '_>,
    description: &'static str,
    read: impl Fn(&str) -> Option<T>,
) -> ModalResult<T> {
    /// Enough for `5 ms .. 15 ms`.
    const MAX_WORDS: usize = 5;

    skip_space(input);
    let start = input.checkpoint();

    // Keep joining words after the first match, because `5 ms` may be the start of a range.
    let mut joined = String::new();
    let mut longest_match = None;
    for _ in 0..MAX_WORDS {
        skip_space(input);
        match bare_word(input) {
            Ok(part) if part.chars().all(|c| QUANTITY_CHARS.contains(c)) => joined += part,
            _ => break,
        }
        if let Some(value) = read(&joined) {
            longest_match = Some((value, input.checkpoint()));
        }
    }

    let Some((value, end)) = longest_match else {
        // The value may be in quotes. If it isn't, `word` reports the error.
        input.reset(&start);
        return word(input, description, read);
    };
    input.reset(&end);
    Ok(value)
}

/// Parses one of the names in `choices`, and returns the value that's paired with it.
pub(crate) fn choice<T>(
    input: Input<'_, '_>,
    description: &'static str,
    choices: impl IntoIterator<Item = (&'static str, T), IntoIter: Clone>,
) -> ModalResult<T> {
    let choices = choices.into_iter();
    let look_up =
        |text: &str| choices.clone().find(|(name, _)| *name == text).map(|(_, value)| value);
    word(input, description, look_up)
        .map_err(|error| with_allowed_words(input, error, choices.map(|(name, _)| name)))
}

/// Attaches the words that would have been valid to `error`, so that the message can suggest one.
pub(crate) fn with_allowed_words(
    input: Input<'_, '_>,
    error: ErrMode<ContextError>,
    words: impl Iterator<Item = &'static str>,
) -> ErrMode<ContextError> {
    let start = input.checkpoint();
    words.fold(error, |error, word| {
        let context = StrContext::Expected(StrContextValue::StringLiteral(word));
        error.add_context(input, &start, context)
    })
}

/// Consumes `keyword`, or fails if anything else comes next.
pub(crate) fn require_keyword(
    input: Input<'_, '_>,
    keyword: &str,
    description: &'static str,
) -> ModalResult<()> {
    word(input, description, |text| (text == keyword).then_some(()))
}

/// Consumes `keyword` if it comes next without quotes, and returns whether it did.
pub(crate) fn skip_keyword(input: Input<'_, '_>, keyword: &str) -> bool {
    let start = input.checkpoint();
    skip_space(input);
    if bare_word(input).is_ok_and(|text| text == keyword) {
        return true;
    }
    input.reset(&start);
    false
}

/// Parses `keyword` followed by a value, as in `via n2`. Returns `None` if the keyword doesn't come
/// next.
pub(crate) fn optional_clause<T>(
    input: Input<'_, '_>,
    keyword: &str,
    parse_value: fn(Input<'_, '_>) -> ModalResult<T>,
) -> ModalResult<Option<T>> {
    if skip_keyword(input, keyword) { parse_value(input).map(Some) } else { Ok(None) }
}

/// Whether one of `keywords` comes next. This consumes nothing.
pub(crate) fn next_is_any_of(input: Input<'_, '_>, keywords: &[&str]) -> bool {
    let start = input.checkpoint();
    let is_next = keywords.iter().any(|keyword| skip_keyword(input, keyword));
    input.reset(&start);
    is_next
}

pub(crate) fn skip_space(input: Input<'_, '_>) {
    input.input = input.input.trim_start();
}

/// Consumes everything up to the next space or the end of the command, without interpreting quotes.
pub(crate) fn bare_word<'i>(input: Input<'_, 'i>) -> ModalResult<&'i str> {
    let in_braces = input.state.in_braces;
    let is_word_char = |c: char| !c.is_whitespace() && !ends_command(in_braces, c);
    take_while(1.., is_word_char).parse_next(input)
}

/// Consumes a word and removes any quotes around it. Fails if a double quote isn't closed.
fn token<'i>(input: Input<'_, 'i>) -> ModalResult<Cow<'i, str>> {
    // Only people write these forms. A recorded value may resemble them, and must stay intact.
    if !input.state.is_recorded
        && let Some(text) = windows_path(input).or_else(|| single_quoted(input))
    {
        return Ok(Cow::Borrowed(text));
    }
    if input.starts_with('"') {
        return double_quoted.map(Cow::Owned).parse_next(input);
    }
    // Typographic quotes have no escapes, and may be padded with spaces, as in « blue ».
    if input.starts_with(is_quote) {
        let text = take_till(0.., is_quote).map(str::trim);
        return delimited(any, text, any).map(Cow::Borrowed).parse_next(input);
    }
    bare_word.map(Cow::Borrowed).parse_next(input)
}

/// Whether `character` is `"` or one of the quotes that word processors substitute for it:
/// “English”, „German“, «French», and »Danish«.
fn is_quote(character: char) -> bool {
    matches!(character, '"' | '“' | '”' | '„' | '‟' | '«' | '»')
}

/// Consumes text in single quotes or backticks, if that comes next. The closing quote must end a
/// word, so `it's` and `'tis` don't count as quoted.
fn single_quoted<'i>(input: Input<'_, 'i>) -> Option<&'i str> {
    let opening = input.input.chars().next()?;
    let closing = match opening {
        '\'' | '`' => opening,
        '‘' | '‚' => '’',
        '‹' => '›',
        _ => return None,
    };

    let inside = &input.input[opening.len_utf8()..];
    let in_braces = input.state.in_braces;
    let ends_word = |offset: &usize| {
        let rest = &inside[offset + closing.len_utf8()..];
        rest.chars().next().is_none_or(|c| c.is_whitespace() || ends_command(in_braces, c))
    };
    let end = inside.match_indices(closing).map(|(offset, _)| offset).find(ends_word)?;

    input.input = &inside[end + closing.len_utf8()..];
    Some(&inside[..end])
}

/// Consumes a quoted Windows path such as `"C:\temp"`, whose backslashes aren't escapes. The
/// escaped form that Kvorum writes, `"C:\\temp"`, is left for [`double_quoted`].
fn windows_path<'i>(input: Input<'_, 'i>) -> Option<&'i str> {
    let (path, rest) = input.input.strip_prefix('"')?.split_once('"')?;
    let starts_with_drive =
        matches!(path.as_bytes(), [drive, b':', b'\\', ..] if drive.is_ascii_alphabetic());
    let is_escaped = path.contains("\\\\") || path.contains("\\u{");
    if !starts_with_drive || is_escaped {
        return None;
    }

    input.input = rest;
    Some(path)
}

/// Parses text in straight double quotes, and decodes its escape sequences.
fn double_quoted(input: Input<'_, '_>) -> ModalResult<String> {
    // A backslash that doesn't start a valid escape sequence is kept as it is.
    let character = alt((preceded('\\', escape), none_of('"')));
    let text = repeat(0.., character).fold(String::new, |mut text, character| {
        text.push(character);
        text
    });
    delimited('"', text, '"').parse_next(input)
}

/// Parses the part of an escape sequence after the backslash, such as `n` or `u{e9}`.
fn escape(input: Input<'_, '_>) -> ModalResult<char> {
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

/// Creates an error that says what was expected at the input's current position.
pub(crate) fn expected(input: Input<'_, '_>, description: &'static str) -> ErrMode<ContextError> {
    let start = input.checkpoint();
    let context = StrContext::Expected(StrContextValue::Description(description));
    ErrMode::Cut(ContextError::new().add_context(input, &start, context))
}
