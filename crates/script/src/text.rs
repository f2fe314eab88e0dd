//! Decodes text files: UTF-8, UTF-16, or the Windows-1252 of older Windows programs.
//!
//! Files, standard input, and terminal input are all decoded here, so that the app and the CLI
//! accept the same text.

use std::borrow::Cow;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    Utf8,
    Utf16,
    /// Windows-1252, the fallback. Some characters may be wrong if the text uses another legacy
    /// encoding.
    Windows,
}

/// The characters of Windows-1252 from 0x80 to 0x9f. Unassigned bytes map to the control characters
/// with the same code.
const WINDOWS_1252_SPECIAL_CHARS: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}',
    '\u{90}', '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

/// Decodes `bytes` and reports which encoding they use. Any byte order mark is dropped.
///
/// Line endings are kept, unless they're all lone CRs, as on old Macs. Some spreadsheets still
/// write those and no other code handles them, so they become LFs.
pub fn decode(bytes: &[u8]) -> (Cow<'_, str>, Encoding) {
    let (text, encoding) = detect_and_decode(bytes);
    if text.contains('\r') && !text.contains('\n') {
        return (Cow::Owned(text.replace('\r', "\n")), encoding);
    }
    (text, encoding)
}

/// Guesses the encoding from the first few bytes, and decodes the text with it.
fn detect_and_decode(bytes: &[u8]) -> (Cow<'_, str>, Encoding) {
    let text = match bytes {
        // The byte order marks of UTF-8, little-endian UTF-16, and big-endian UTF-16.
        [0xef, 0xbb, 0xbf, rest @ ..] => return decode_utf8_or_windows(rest),
        [0xff, 0xfe, rest @ ..] => decode_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => decode_utf16(rest, u16::from_be_bytes),
        // Without a mark, we recognize UTF-16 by ASCII characters that alternate with zeros.
        [1..=255, 0, 1..=255, 0, ..] => decode_utf16(bytes, u16::from_le_bytes),
        [0, 1..=255, 0, 1..=255, ..] => decode_utf16(bytes, u16::from_be_bytes),
        _ => return decode_utf8_or_windows(bytes),
    };
    (Cow::Owned(text), Encoding::Utf16)
}

fn decode_utf8_or_windows(bytes: &[u8]) -> (Cow<'_, str>, Encoding) {
    match std::str::from_utf8(bytes) {
        Ok(text) => (Cow::Borrowed(text), Encoding::Utf8),
        Err(_) => (bytes.iter().copied().map(decode_windows_1252).collect(), Encoding::Windows),
    }
}

/// Decodes one byte of Windows-1252. Outside 0x80 to 0x9f, a byte is its own Unicode code point.
pub(crate) fn decode_windows_1252(byte: u8) -> char {
    let special =
        byte.checked_sub(0x80).and_then(|index| WINDOWS_1252_SPECIAL_CHARS.get(usize::from(index)));
    special.copied().unwrap_or(char::from(byte))
}

/// Decodes UTF-16 in the byte order of `to_code_unit`. Unpaired surrogates become U+FFFD, and an
/// odd byte at the end is dropped.
fn decode_utf16(bytes: &[u8], to_code_unit: fn([u8; 2]) -> u16) -> String {
    let (pairs, _) = bytes.as_chunks::<2>();
    char::decode_utf16(pairs.iter().map(|pair| to_code_unit(*pair)))
        .map(|character| character.unwrap_or(char::REPLACEMENT_CHARACTER))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "set city \"São Paulo\"\r\nset price “5 €”\n";

    fn utf16_bytes(order: fn(u16) -> [u8; 2]) -> Vec<u8> {
        TEXT.encode_utf16().flat_map(order).collect()
    }

    #[test]
    fn every_encoding_decodes_to_the_same_text() {
        let with_bom = |mark: &[u8], rest: Vec<u8>| [mark, &rest].concat();
        let little_endian = utf16_bytes(u16::to_le_bytes);
        let big_endian = utf16_bytes(u16::to_be_bytes);
        let windows_1252 = TEXT.chars().map(|c| match c {
            '“' => 0x93,
            '”' => 0x94,
            '€' => 0x80,
            c => u8::try_from(u32::from(c)).expect("a Latin-1 character"),
        });

        let forms = [
            (TEXT.as_bytes().to_vec(), Encoding::Utf8),
            (with_bom(b"\xef\xbb\xbf", TEXT.as_bytes().to_vec()), Encoding::Utf8),
            (with_bom(b"\xff\xfe", little_endian.clone()), Encoding::Utf16),
            (with_bom(b"\xfe\xff", big_endian.clone()), Encoding::Utf16),
            (little_endian, Encoding::Utf16),
            (big_endian, Encoding::Utf16),
            (windows_1252.collect(), Encoding::Windows),
        ];
        for (bytes, encoding) in forms {
            assert_eq!(decode(&bytes), (Cow::Borrowed(TEXT), encoding));
        }
    }

    #[test]
    fn a_lone_carriage_return_becomes_a_newline() {
        assert_eq!(decode(b"a\rb\r").0, "a\nb\n");
    }

    #[test]
    fn decoding_malformed_bytes_does_not_panic() {
        for bytes in
            [&b""[..], b"\xff", b"\xff\xfe", b"\xff\xfea", b"a\0", b"\0\0\0\0", b"\xff\xfe\x00\xd8"]
        {
            decode(bytes);
        }
    }
}
