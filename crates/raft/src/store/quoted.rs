//! Quotes strings for display, without escaping the visible characters of any language.

use std::fmt::{self, Write};

use unicode_normalization::char::is_combining_mark;

/// Displays a string in double quotes. This is like `Debug`, except that accents, vowel signs, and
/// the parts of an emoji aren't escaped.
pub struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;

        // An accent can attach only to a character that was written as is, not to an escape.
        let mut previous_unescaped = None;
        for c in self.0.chars() {
            if needs_escape(c, previous_unescaped) {
                c.escape_debug().fmt(f)?;
                previous_unescaped = None;
            } else {
                f.write_char(c)?;
                previous_unescaped = Some(c);
            }
        }

        f.write_char('"')
    }
}

/// Whether `c` must be escaped in a double-quoted string. `previous` is the preceding character,
/// unless that was escaped.
fn needs_escape(c: char, previous: Option<char>) -> bool {
    // `escape_debug` escapes apostrophes, but they're harmless between double quotes.
    let is_printable = c == '\'' || c.escape_debug().len() == 1;
    if is_printable {
        return false;
    }

    let is_part_of_previous = previous.is_some_and(|base| attaches_to(base, c));
    !is_part_of_previous
}

/// Whether `mark` is displayed as part of the preceding character `base`, as an accent is.
fn attaches_to(base: char, mark: char) -> bool {
    match mark {
        // Zero-width joiners and flag tags belong in emoji and some non-Latin scripts. After an
        // ASCII character, they would just be invisible.
        '\u{200c}' | '\u{200d}' | '\u{e0020}'..='\u{e007f}' => !base.is_ascii(),
        _ => is_combining_mark(mark),
    }
}

/// Displays a key for people to read. It's quoted if it could otherwise be taken for another key,
/// such as `"city "` for `city`.
#[derive(Clone, Copy, Debug)]
pub struct ShownKey<'a>(pub &'a str);

impl fmt::Display for ShownKey<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if has_hidden_difference(self.0) { Quoted(self.0).fmt(f) } else { f.write_str(self.0) }
    }
}

fn has_hidden_difference(key: &str) -> bool {
    // Without the check for a quote, a key could imitate the quoted form of another.
    if key.starts_with([' ', '"']) || key.ends_with(' ') || key.contains("  ") {
        return true;
    }

    // A keyboard types `é` as one character, which looks the same as `e` followed by an accent.
    let previous_chars = std::iter::once(None).chain(key.chars().map(Some));
    key.chars().zip(previous_chars).any(|(c, previous)| {
        let base = previous.filter(|base| !base.is_ascii());
        !matches!(c, '"' | '\\') && needs_escape(c, base)
    })
}

/// Displays a string as a single word of a script, adding quotes and escapes if it needs them.
pub struct Word<'a>(pub &'a str);

impl fmt::Display for Word<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.0;
        if !needs_quotes(text) {
            return f.write_str(text);
        }

        // The parser reads `"C:\temp"` as a Windows path, so `\t` can't stand for a tab there.
        // Use a Unicode escape for the character after the colon instead.
        let quoted = Quoted(text).to_string();
        if looks_like_windows_path(&quoted)
            && let Some((drive, after_drive)) = text.split_at_checked("C:".len())
            && let Some(escaped_char) = after_drive.chars().next()
        {
            let quoted_rest = Quoted(&after_drive[escaped_char.len_utf8()..]).to_string();
            let rest_and_closing_quote = &quoted_rest[1..];
            let code_point = u32::from(escaped_char);
            return write!(f, "\"{drive}\\u{{{code_point:x}}}{rest_and_closing_quote}");
        }

        f.write_str(&quoted)
    }
}

/// Whether the script parser would fail to read `text` back as one word unless it's quoted.
fn needs_quotes(text: &str) -> bool {
    // The parser also accepts single quotes and backticks as opening quotes.
    if text.is_empty() || text.starts_with(['\'', '`']) {
        return true;
    }

    let is_script_syntax = |c: char| matches!(c, '"' | '\\' | '#');
    let is_plain =
        |c: char| c.is_alphanumeric() || (c.is_ascii_punctuation() && !is_script_syntax(c));
    !text.chars().all(is_plain)
}

/// Whether a quoted string starts like `"C:\temp"`, with a single backslash after the colon.
fn looks_like_windows_path(quoted: &str) -> bool {
    match quoted.as_bytes() {
        [b'"', _drive_letter, b':', b'\\', next, ..] => *next != b'\\',
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accents_and_emoji_are_not_escaped() {
        let examples = ["❤️", "नमस्ते दुनिया", "👩‍👩‍👧", "it's cafe\u{301}", "1️⃣"];
        for text in examples {
            assert_eq!(Quoted(text).to_string(), format!("\"{text}\""));
        }
    }

    #[test]
    fn invisible_characters_are_escaped_as_in_debug_output() {
        for text in ["a\u{200d}b", "\u{301}", "é\u{202e}", "a\n\u{301}\"\\\0"] {
            assert_eq!(Quoted(text).to_string(), format!("{text:?}"));
        }
    }

    #[test]
    fn a_key_is_quoted_only_if_it_could_be_taken_for_another() {
        for plain in ["city", "old town", "Zürich", "हिन्दी", "C:\\temp", "it's", "👩\u{200d}💻"]
        {
            assert_eq!(ShownKey(plain).to_string(), plain);
        }
        for hidden in ["a ", " a", "a  b", "a\tb", "a\u{a0}b", "a\u{200b}", "e\u{301}", "\"a \""] {
            assert_eq!(ShownKey(hidden).to_string(), Quoted(hidden).to_string());
        }
    }
}
