//! Turns the bytes of a request's parameters into text, or refuses them.
//!
//! A value must come back as it was sent, so unlike a file it keeps its byte order mark and its
//! line endings. Shells on Windows send Windows-1252. Any bytes can be read as that, so it is
//! accepted only if nothing speaks against it.

use percent_encoding::percent_decode;

use super::CurlAnswer;
use crate::text::windows;

/// Parses a query or a URL-encoded form.
pub fn parse_form(form: &[u8]) -> Result<Vec<(String, String)>, CurlAnswer> {
    let parse = |parameter: &[u8]| {
        let mut halves = parameter.splitn(2, |byte| *byte == b'=');
        let name = unescape("a parameter's name", halves.next().unwrap_or_default())?;
        let value = unescape(&format!("`{name:.40}`"), halves.next().unwrap_or_default())?;
        Ok((name, value))
    };
    form.split(|byte| *byte == b'&').filter(|parameter| !parameter.is_empty()).map(parse).collect()
}

/// Decodes bytes that have no escapes. `subject` names them in a refusal.
pub fn parameter_text(subject: &str, bytes: &[u8]) -> Result<String, CurlAnswer> {
    decode(bytes).map_err(|error| error.answer(subject))
}

enum TextError {
    Binary,
    Utf16,
    MixedEncodings,
    /// A `%` was probably not meant as an escape.
    StrayPercent,
}

impl TextError {
    fn answer(self, subject: &str) -> CurlAnswer {
        let why = match self {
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
        CurlAnswer::bad_request(format!("{subject} {why}"))
    }
}

fn unescape(subject: &str, escaped: &[u8]) -> Result<String, CurlAnswer> {
    let spaced: Vec<u8> =
        escaped.iter().map(|byte| if *byte == b'+' { b' ' } else { *byte }).collect();
    let bytes: Vec<u8> = percent_decode(&spaced).collect();
    let beyond_ascii = |bytes: &[u8]| bytes.iter().filter(|byte| !byte.is_ascii()).count();
    let has_legacy_escape =
        str::from_utf8(&bytes).is_err() && beyond_ascii(&bytes) > beyond_ascii(escaped);
    let text = match decode(&bytes) {
        Err(TextError::MixedEncodings) if has_legacy_escape => Err(TextError::StrayPercent),
        // A client that escapes one letter escapes them all.
        Ok(_) if has_legacy_escape && !escaped.is_ascii() => Err(TextError::StrayPercent),
        text => text,
    };
    text.map_err(|error| error.answer(subject))
}

fn decode(bytes: &[u8]) -> Result<String, TextError> {
    if let Ok(text) = str::from_utf8(bytes) {
        return Ok(text.to_string());
    }
    let is_control = |letter: char| letter.is_control() && !letter.is_ascii_whitespace();
    let utf8_letters = || bytes.utf8_chunks().flat_map(|chunk| chunk.valid().chars());
    let text: String = bytes.iter().copied().map(windows).collect();
    if matches!(bytes, [0xff, 0xfe, ..] | [0xfe, 0xff, ..]) {
        Err(TextError::Utf16)
    } else if utf8_letters().any(is_control) {
        Err(TextError::Binary)
    } else if utf8_letters().any(|letter| !letter.is_ascii() && !is_utf8_by_chance(letter)) {
        Err(TextError::MixedEncodings)
    } else if text.contains(is_control) {
        // Windows-1252 leaves these bytes unassigned.
        Err(TextError::Binary)
    } else {
        Ok(text)
    }
}

/// Whether a letter's bytes are a usual end of a word in Windows-1252, as in „groß“ or « été ».
fn is_utf8_by_chance(letter: char) -> bool {
    let legacy: Vec<char> = letter.to_string().bytes().map(windows).collect();
    matches!(legacy[..], ['ß' | 'É' | 'Ó', mark] | ['é' | 'à', '\u{a0}' | '…', mark]
        if "‘’“”«»…–—®\u{a0}".contains(mark))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_keeps_different_bytes_apart() {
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
    fn a_percent_sign_that_would_garble_a_text_is_named() {
        let forms: [&[u8]; 4] =
            ["v=Köln-50%de".as_bytes(), b"v=K\xf6ln-50%de", b"v=K%C3%B6ln%de", "ā%ab=1".as_bytes()];
        for form in forms {
            assert!(parse_form(form).unwrap_err().body.contains("`%25`"), "{form:?}");
        }
        assert_eq!(parse_form("v=ö%C3%BC%25de 5%".as_bytes()).unwrap()[0].1, "öü%de 5%");
    }
}
