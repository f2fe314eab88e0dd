//! Decodes emails that mail clients have saved as files.

use std::borrow::Cow;

use base64ct::{Base64, Encoding};
use kvorum_script::text::decode;

/// The header of a part in Base64.
const BASE64_HEADER: &str = "content-transfer-encoding: base64";

/// The text of an email, with its Base64 parts decoded and appended.
pub(super) fn with_decoded_parts(text: &str) -> Cow<'_, str> {
    let lower = text.to_ascii_lowercase();
    let mut whole = Cow::Borrowed(text);
    for (at, _) in lower.match_indices(BASE64_HEADER) {
        // The body starts after the next empty line, and ends at another one or at a MIME boundary.
        let lines = text[at..].lines().map(str::trim).skip_while(|line| !line.is_empty()).skip(1);
        let part: String =
            lines.take_while(|line| !line.is_empty() && !line.starts_with("--")).collect();
        if let Ok(bytes) = Base64::decode_vec(&part) {
            *whole.to_mut() += &format!("\n{}", decode(&bytes).0);
        }
    }
    whole
}
