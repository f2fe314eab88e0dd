//! Decodes a request's parameters as text, and rejects those that aren't text.
//!
//! A value must be returned exactly as it was sent, so unlike a file, it keeps its byte order mark
//! and line endings. Shells on Windows send Windows-1252 instead of UTF-8. Any bytes can be decoded
//! that way, so we accept the result only if there's no sign of binary data or another encoding.

use percent_encoding::percent_decode;

use super::CurlAnswer;
use crate::text::decode_windows_1252;

/// Parses a query string or a URL-encoded form into names and values.
pub fn parse_form(form: &[u8]) -> Result<Vec<(String, String)>, CurlAnswer> {
    form.split(|byte| *byte == b'&')
        .filter(|parameter| !parameter.is_empty())
        .map(parse_parameter)
        .collect()
}

/// Parses `name=value`. If there's no `=`, the value is empty.
fn parse_parameter(parameter: &[u8]) -> Result<(String, String), CurlAnswer> {
    let mut parts = parameter.splitn(2, |byte| *byte == b'=');
    let name = unescape("a parameter's name", parts.next().unwrap_or_default())?;
    let value = unescape(&format!("`{name:.40}`"), parts.next().unwrap_or_default())?;
    Ok((name, value))
}

/// Decodes bytes that aren't URL-encoded. The error response refers to them as `subject`.
pub fn parameter_text(subject: &str, bytes: &[u8]) -> Result<String, CurlAnswer> {
    decode(bytes).map_err(|error| error.into_response(subject))
}

/// Why a parameter can't be decoded as text.
enum TextError {
    Binary,
    Utf16,
    MixedEncodings,
    /// A `%` was probably not meant as an escape.
    StrayPercent,
}

impl TextError {
    fn into_response(self, subject: &str) -> CurlAnswer {
        let problem = match self {
            Self::Binary => "isn't text; to store binary data, encode it as Base64",
            Self::Utf16 => "looks like UTF-16; use UTF-8 for text and Base64 for binary data",
            Self::MixedEncodings => {
                "is only partly UTF-8; use UTF-8 for text and Base64 for binary data"
            }
            Self::StrayPercent => {
                "contains an escape that isn't valid UTF-8; write a literal `%` as `%25`, \
                 or use curl --data-urlencode"
            }
        };
        CurlAnswer::bad_request(format!("{subject} {problem}"))
    }
}

/// Decodes a URL-encoded name or value. The error response refers to it as `subject`.
///
/// This also catches a literal `%` that happens to look like an escape, as in `Köln-50%de`.
fn unescape(subject: &str, escaped: &[u8]) -> Result<String, CurlAnswer> {
    let with_spaces: Vec<u8> =
        escaped.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    let bytes: Vec<u8> = percent_decode(&with_spaces).collect();

    // An escape is suspect if it produced a non-ASCII byte and the result isn't valid UTF-8.
    let count_non_ascii = |bytes: &[u8]| bytes.iter().filter(|byte| !byte.is_ascii()).count();
    let has_suspect_escape =
        str::from_utf8(&bytes).is_err() && count_non_ascii(&bytes) > count_non_ascii(escaped);

    let result = match decode(&bytes) {
        Err(TextError::MixedEncodings) if has_suspect_escape => Err(TextError::StrayPercent),
        // A client that really escaped one non-ASCII character would have escaped all of them.
        Ok(_) if has_suspect_escape && !escaped.is_ascii() => Err(TextError::StrayPercent),
        result => result,
    };
    result.map_err(|error| error.into_response(subject))
}

/// Decodes bytes as UTF-8, or else as Windows-1252 unless they look like something else.
fn decode(bytes: &[u8]) -> Result<String, TextError> {
    if let Ok(text) = str::from_utf8(bytes) {
        return Ok(text.to_string());
    }

    let has_utf16_byte_order_mark = matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]);
    if has_utf16_byte_order_mark {
        return Err(TextError::Utf16);
    }

    // Look for clues in the parts that are valid UTF-8.
    let is_control = |c: char| c.is_control() && !c.is_ascii_whitespace();
    let utf8_chars = || bytes.utf8_chunks().flat_map(|chunk| chunk.valid().chars());
    if utf8_chars().any(is_control) {
        return Err(TextError::Binary);
    }
    if utf8_chars().any(|c| !c.is_ascii() && !is_utf8_by_chance(c)) {
        return Err(TextError::MixedEncodings);
    }

    // Bytes that Windows-1252 leaves unassigned are decoded as control characters.
    let text: String = bytes.iter().copied().map(decode_windows_1252).collect();
    if text.contains(is_control) {
        return Err(TextError::Binary);
    }
    Ok(text)
}

/// Whether a character's UTF-8 bytes also spell a common word ending in Windows-1252: a letter
/// followed by punctuation, as in „groß“ or « été ». Such a character isn't evidence of UTF-8.
fn is_utf8_by_chance(character: char) -> bool {
    const TRAILING_MARKS: &str = "‘’“”«»…–—®\u{a0}";

    let as_windows_1252: Vec<char> =
        character.to_string().bytes().map(decode_windows_1252).collect();
    match as_windows_1252[..] {
        ['ß' | 'É' | 'Ó', mark] | ['é' | 'à', '\u{a0}' | '…', mark] => {
            TRAILING_MARKS.contains(mark)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_is_decoded_without_losing_any_bytes() {
        // %FC and %F6 aren't valid UTF-8, so they're decoded as Windows-1252.
        let form = b"key=m%FCller&key=m%F6ller&&key=m%C3%BCller&a+b=1%2B1=2&flag&cr=%0D%\
            &%EF%BB%BF=a%00b%00";
        let expected = [
            ("key", "müller"),
            ("key", "möller"),
            ("key", "müller"),
            ("a b", "1+1=2"),
            ("flag", ""),
            ("cr", "\r%"),
            ("\u{feff}", "a\0b\0"),
        ];

        let expected = expected.map(|(name, value)| (name.into(), value.into()));
        assert_eq!(parse_form(form).unwrap(), expected);
    }

    #[test]
    fn an_escape_that_would_mix_encodings_is_rejected_with_a_hint() {
        // `%de` and `%ab` look like escapes, but their bytes don't fit the text around them.
        let forms: [&[u8]; 4] =
            ["v=Köln-50%de".as_bytes(), b"v=K\xf6ln-50%de", b"v=K%C3%B6ln%de", "ā%ab=1".as_bytes()];

        for form in forms {
            assert!(parse_form(form).unwrap_err().body.contains("`%25`"), "{form:?}");
        }
    }

    #[test]
    fn escaped_and_trailing_percent_signs_are_kept() {
        assert_eq!(parse_form("v=ö%C3%BC%25de 5%".as_bytes()).unwrap()[0].1, "öü%de 5%");
    }
}
