//! Decodes emails that mail clients have saved as files.

use std::borrow::Cow;

use base64ct::{Base64, Encoding};
use kvorum_script::text::decode_lossy;

const BASE64_HEADER: &str = "content-transfer-encoding: base64";

/// Decodes an email's Base64 parts and appends them to its text, so that we find the links in them.
pub(super) fn with_decoded_parts(text: &str) -> Cow<'_, str> {
    let lowercase = text.to_ascii_lowercase();
    let mut full_text = Cow::Borrowed(text);
    for (header_start, _) in lowercase.match_indices(BASE64_HEADER) {
        // The body starts after the next empty line, and ends at another one or at a MIME boundary.
        let lines =
            text[header_start..].lines().map(str::trim).skip_while(|line| !line.is_empty()).skip(1);
        let part: String =
            lines.take_while(|line| !line.is_empty() && !line.starts_with("--")).collect();
        if let Ok(bytes) = Base64::decode_vec(&part) {
            *full_text.to_mut() += &format!("\n{}", decode_lossy(&bytes).0);
        }
    }
    full_text
}
