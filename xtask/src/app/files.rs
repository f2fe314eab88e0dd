//! Hashes and edits of the files of a build.

use anyhow::{Result, ensure};
use sha2::{Digest, Sha256};

/// SHA-256 in hexadecimal digits.
pub fn digest(content: &[u8]) -> String {
    Sha256::digest(content).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// A short content hash for file names.
pub fn fingerprint(content: &[u8]) -> String {
    digest(content)[..16].to_owned()
}

/// Replaces `from` with `to`.
///
/// Fails unless `from` occurs exactly once.
pub fn replace_once(text: &str, from: &str, to: &str) -> Result<String> {
    ensure!(
        text.matches(from).count() == 1,
        "Expected `{from}` to appear exactly once in the file."
    );
    Ok(text.replace(from, to))
}

/// Adds elements at the end of a page's head.
pub fn add_to_head(page: &str, elements: &str) -> Result<String> {
    replace_once(page, "</head>", &format!("{elements}</head>"))
}

/// The names of the files beside a page that some of its HTML links.
pub fn linked_files(html: &str) -> impl Iterator<Item = &str> {
    html.split("\"./").skip(1).filter_map(|rest| rest.split('"').next())
}

pub(crate) fn media_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("css") => "text/css",
        Some("js") => "text/javascript",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        Some("webmanifest") => "application/manifest+json",
        _ => "application/octet-stream",
    }
}
