//! Helpers for hashing, inspecting, and editing the app's bundled files.

use anyhow::{Result, ensure};
use sha2::{Digest, Sha256};

const FINGERPRINT_DIGITS: usize = 16;

/// Returns the SHA-256 hash of `content` in hexadecimal.
pub fn sha256_hex(content: &[u8]) -> String {
    Sha256::digest(content).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Returns a short content hash for file names.
pub fn fingerprint(content: &[u8]) -> String {
    sha256_hex(content)[..FINGERPRINT_DIGITS].to_owned()
}

/// Replaces `from` with `to`, or fails if `from` doesn't occur exactly once.
pub fn replace_once(text: &str, from: &str, to: &str) -> Result<String> {
    ensure!(
        text.matches(from).count() == 1,
        "Expected `{from}` to appear exactly once in the file."
    );
    Ok(text.replace(from, to))
}

/// Inserts `elements` at the end of an HTML document's `<head>`.
pub fn add_to_head(html: &str, elements: &str) -> Result<String> {
    replace_once(html, "</head>", &format!("{elements}</head>"))
}

/// Returns the names of the files that `html` links to with relative URLs, such as `"./app.css"`.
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
