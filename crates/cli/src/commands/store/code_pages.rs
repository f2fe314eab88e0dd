//! Protects dumps from Windows PowerShell, which decodes a program's output with a legacy code page
//! before passing it on. That turns `Zürich` into `Z├╝rich`.

use yore::CodePage;
use yore::code_pages::{CP437, CP737, CP850, CP852, CP857, CP862, CP866, CP1250, CP1251, CP1252};

/// Several code pages can explain the same text, so the most widely used ones come first.
const COMMON_CODE_PAGES: [&dyn CodePage; 10] =
    [&CP437, &CP1252, &CP850, &CP852, &CP866, &CP737, &CP857, &CP862, &CP1250, &CP1251];

/// A shell garbles the whole dump, so a sample of this many texts is enough to detect it.
const MAX_SAMPLE_SIZE: usize = 200;

/// Rewrites JSON with `\u` escapes, which every code page leaves intact. There's no need to parse
/// it, because JSON only allows non-ASCII characters inside strings.
pub(super) fn escape_non_ascii(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for unit in json.encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte) if byte.is_ascii() => escaped.push(byte.into()),
            _ => escaped += &format!("\\u{unit:04x}"),
        }
    }
    escaped
}

/// A key or value that seems to have been decoded with a code page instead of as UTF-8.
pub(super) struct GarbledText<'a> {
    pub(super) text: &'a str,
    pub(super) original: String,
}

/// Returns an example if these texts look garbled. An intact text can look that way by chance, so a
/// single code page has to explain at least half of those that aren't ASCII.
pub(super) fn find_garbled<'a>(texts: impl Iterator<Item = &'a str>) -> Option<GarbledText<'a>> {
    let sample: Vec<_> = texts.filter(|text| !text.is_ascii()).take(MAX_SAMPLE_SIZE).collect();

    for code_page in COMMON_CODE_PAGES {
        let garbled: Vec<_> = sample.iter().filter_map(|text| restore(text, code_page)).collect();
        if garbled.len() * 2 >= sample.len() {
            return garbled.into_iter().next();
        }
    }
    None
}

/// Encodes a text with the code page. If the result is valid UTF-8, that's probably the original.
fn restore<'a>(text: &'a str, code_page: &dyn CodePage) -> Option<GarbledText<'a>> {
    // Some ordinary words, such as the Russian "сад", happen to pass this test.
    if text.chars().all(|c| c.is_ascii() || c.is_lowercase()) {
        return None;
    }

    let bytes = code_page.encode(text).ok()?;
    let original = String::from_utf8(bytes.into_owned()).ok()?;
    Some(GarbledText { text, original })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn escaped_json_is_ascii_and_has_the_same_value() {
        let entry = json!({ "key": "Zürich\\ü", "value": "東京 🦀 \"\u{80}\u{2028}\n" });
        let escaped = escape_non_ascii(&entry.to_string());

        assert!(escaped.is_ascii(), "{escaped}");
        assert_eq!(serde_json::from_str::<Value>(&escaped).unwrap(), entry);
    }

    #[test]
    fn text_garbled_by_any_common_code_page_is_detected() {
        for code_page in COMMON_CODE_PAGES {
            for original in ["Zürich", "Perú", "Київ", "東京", "🦀"] {
                let garbled = code_page.decode_lossy(original.as_bytes());
                assert!(find_garbled(["city", &garbled].into_iter()).is_some(), "{garbled}");
            }
        }
    }

    #[test]
    fn intact_text_is_not_reported() {
        for text in
            ["Oslo", "Zürich", "SÃO PAULO", "Київ", "сад", "Αθήνα", "東京", "├── src", "5 €"]
        {
            assert!(find_garbled([text].into_iter()).is_none(), "{text}");
        }

        // One suspicious text isn't enough if most of the others are intact.
        assert!(find_garbled(["Köln", "Zürich", "Ã¶ is mojibake"].into_iter()).is_none());
    }
}
