//! Decodes text files as browsers do. A byte order mark selects UTF-8 or UTF-16, and everything
//! else is UTF-8.
//!
//! Use [`decode`] for anything that's stored or uploaded again, such as a script, a dump, or a
//! grade sheet. Use [`decode_lossy`] for submissions and logs, which are still useful if a few
//! lines are damaged.

use std::borrow::Cow;

use encoding_rs::UTF_8;

/// A message lists at most this many line numbers.
const MAX_LISTED_LINES: usize = 5;

/// The lines of a file that aren't text.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}; save the file as UTF-8", self.cause())]
pub struct InvalidText {
    /// The numbers of the first few of those lines, starting at 1.
    first_lines: Vec<usize>,
    unlisted_count: usize,
}

/// Decodes a file, and fails if any of it is invalid.
pub fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, InvalidText> {
    match decode_lossy(bytes) {
        (text, None) => Ok(text),
        (_, Some(invalid)) => Err(invalid),
    }
}

/// Decodes a file, replacing invalid bytes with U+FFFD and reporting the lines that had any.
///
/// Line endings are kept, unless they're all lone CRs, as on old Macs. Some spreadsheets still
/// write those and no other code handles them, so they become LFs.
pub fn decode_lossy(bytes: &[u8]) -> (Cow<'_, str>, Option<InvalidText>) {
    let (mut text, has_replacements) = decode_bytes(bytes);
    if text.contains('\r') && !text.contains('\n') {
        text = Cow::Owned(text.replace('\r', "\n"));
    }

    // A zero byte is valid UTF-8, but it only occurs in binary data and in unmarked UTF-16.
    if !has_replacements && !text.contains('\0') {
        return (text, None);
    }

    let is_invalid = |line: &str| {
        line.contains('\0') || (has_replacements && line.contains(char::REPLACEMENT_CHARACTER))
    };
    let mut numbers = (1..).zip(text.lines()).filter(|(_, line)| is_invalid(line));
    let first_lines = numbers.by_ref().take(MAX_LISTED_LINES).map(|(number, _)| number).collect();
    let invalid = InvalidText { first_lines, unlisted_count: numbers.count() };
    (text, Some(invalid))
}

/// Returns the text, and whether any invalid bytes were replaced.
#[cfg(not(target_arch = "wasm32"))]
fn decode_bytes(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, has_replacements) = UTF_8.decode(bytes);
    (text, has_replacements)
}

/// Lets the browser decode, because the tables in `encoding_rs` would add 100 kB to the app.
#[cfg(target_arch = "wasm32")]
fn decode_bytes(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let encoding = encoding_rs::Encoding::for_bom(bytes).map_or(UTF_8, |(encoding, _)| encoding);
    let decode = |is_fatal| {
        let options = web_sys::TextDecoderOptions::new();
        options.set_fatal(is_fatal);
        web_sys::TextDecoder::new_with_label_and_options(encoding.name(), &options)?
            .decode_with_u8_array(bytes)
    };

    // A browser reports invalid bytes only by failing.
    match decode(true) {
        Ok(text) => (text.into(), false),
        Err(_) => (decode(false).unwrap_or_default().into(), true),
    }
}

impl InvalidText {
    /// Names the problem without the cure, as in `lines 2 and 7 aren't UTF-8 text`.
    pub fn cause(&self) -> String {
        let mut items: Vec<String> = self.first_lines.iter().map(ToString::to_string).collect();
        if self.unlisted_count > 0 {
            items.push(format!("{} more", self.unlisted_count));
        }

        let last = items.pop().unwrap_or_else(|| "1".to_string());
        match items.as_slice() {
            [] => format!("line {last} isn't UTF-8 text"),
            [first] => format!("lines {first} and {last} aren't UTF-8 text"),
            others => format!("lines {}, and {last} aren't UTF-8 text", others.join(", ")),
        }
    }

    /// Names the problem and the cure for a file that came from a spreadsheet.
    pub fn for_spreadsheet(&self) -> String {
        format!("{}; save the file as CSV UTF-8", self.cause())
    }

    /// Reports the problem for a file that was read anyway.
    pub fn as_warning(&self) -> String {
        format!("{}, so some characters were lost; to keep them, save it as UTF-8", self.cause())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "set city Köln\r\nset mood 😀\r\n";

    fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(to_bytes).collect()
    }

    fn error_for(bytes: &[u8]) -> String {
        decode(bytes).unwrap_err().to_string()
    }

    #[test]
    fn a_byte_order_mark_selects_the_encoding_and_is_dropped() {
        let marked = format!("\u{feff}{TEXT}");

        assert_eq!(decode(TEXT.as_bytes()).unwrap(), TEXT);
        assert_eq!(decode(marked.as_bytes()).unwrap(), TEXT);
        assert_eq!(decode(&utf16(&marked, u16::to_le_bytes)).unwrap(), TEXT);
        assert_eq!(decode(&utf16(&marked, u16::to_be_bytes)).unwrap(), TEXT);
    }

    #[test]
    fn a_legacy_encoding_is_rejected_with_the_line_and_the_cure() {
        let windows_1252 = b"set a 1\nset city K\xf6ln\n";

        assert_eq!(error_for(windows_1252), "line 2 isn't UTF-8 text; save the file as UTF-8");
    }

    #[test]
    fn utf16_without_a_byte_order_mark_is_rejected() {
        let unmarked = utf16("set a 1", u16::to_le_bytes);

        assert_eq!(error_for(&unmarked), "line 1 isn't UTF-8 text; save the file as UTF-8");
    }

    #[test]
    fn a_message_lists_only_the_first_invalid_lines() {
        assert!(error_for(b"\xff\nok\n\xff").starts_with("lines 1 and 3 aren't"));
        assert!(error_for(&b"\xff\n".repeat(9)).starts_with("lines 1, 2, 3, 4, 5, and 4 more"));
    }

    #[test]
    fn one_invalid_byte_leaves_the_other_characters_intact() {
        let bytes = ["Köln\n".as_bytes(), b"\xff\n"].concat();

        let (text, invalid) = decode_lossy(&bytes);

        assert_eq!(text, "Köln\n\u{fffd}\n");
        assert_eq!(invalid.unwrap().cause(), "line 2 isn't UTF-8 text");
    }

    #[test]
    fn a_replacement_character_that_the_user_wrote_is_valid() {
        assert_eq!(decode("\u{fffd}".as_bytes()).unwrap(), "\u{fffd}");
    }

    #[test]
    fn lone_carriage_returns_end_lines_only_if_there_is_no_line_feed() {
        assert_eq!(decode(b"a\rb\r").unwrap(), "a\nb\n");
        assert_eq!(decode(b"a\rb\n").unwrap(), "a\rb\n");
    }
}
