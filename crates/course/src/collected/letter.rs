//! Mails as programs save them.

use std::borrow::Cow;

use base64ct::{Base64, Encoding};
use kvorum_script::text::decode;

/// The header of a part in Base64.
const PACKED: &str = "content-transfer-encoding: base64";

/// A mail with what is packed in it: the parts that are texts, behind all the rest.
pub(super) fn whole(text: &str) -> Cow<'_, str> {
    let lower = text.to_ascii_lowercase();
    let mut whole = Cow::Borrowed(text);
    for (at, _) in lower.match_indices(PACKED) {
        // The part begins behind the next empty line, and ends with another or before a border.
        let lines = text[at..].lines().map(str::trim).skip_while(|line| !line.is_empty()).skip(1);
        let part: String =
            lines.take_while(|line| !line.is_empty() && !line.starts_with("--")).collect();
        if let Ok(bytes) = Base64::decode_vec(&part) {
            *whole.to_mut() += &format!("\n{}", decode(&bytes).0);
        }
    }
    whole
}
