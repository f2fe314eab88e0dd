//! Saves data from the app as a downloaded file.

use gloo_file::{Blob, ObjectUrl};
use wasm_bindgen::JsCast;
use web_sys::HtmlAnchorElement;

use crate::browser::dom;

/// The browser reads a download's URL after the current task, so it has to stay valid for a while.
const OBJECT_URL_LIFETIME_MS: u32 = 10_000;

/// Downloads `content` as a file called `name`, whose extension determines the MIME type.
pub(crate) fn download(name: &str, content: impl AsRef<[u8]>) {
    let mime_type = match name.rsplit_once('.').map(|(_, extension)| extension) {
        Some("csv") => "text/csv",
        Some("gif") => "image/gif",
        Some("html") => "text/html",
        Some("png") => "image/png",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        Some("zip") => "application/zip",
        _ => "text/plain",
    };

    let blob = Blob::new_with_options(content.as_ref(), Some(mime_type));
    let url = ObjectUrl::from(blob);
    download_url(name, &url);
    gloo_timers::callback::Timeout::new(OBJECT_URL_LIFETIME_MS, move || drop(url)).forget();
}

/// Downloads `url` as a file called `name`, by clicking a temporary link.
fn download_url(name: &str, url: &str) {
    let link = dom::document().and_then(|document| document.create_element("a").ok());
    let Some(link) = link.and_then(|link| link.dyn_into::<HtmlAnchorElement>().ok()) else {
        return;
    };
    link.set_href(url);
    link.set_download(name);
    link.click();
}

/// Whether the app is a standalone HTML file in a sandboxed preview (`assets/startup/unpack.js`).
/// A sandbox can block a download without the app noticing.
pub(crate) fn is_sandboxed() -> bool {
    dom::exists("html[data-sandboxed]")
}

/// Returns the message to show after a download, which is `success` unless a sandbox may have
/// blocked the file.
pub(crate) fn saved_status(success: String) -> String {
    const SANDBOX_WARNING: &str = "This preview may block downloads. If no file was saved, copy \
        the link to your work before you leave. Then download this page and open it in your \
        browser.";
    if is_sandboxed() { SANDBOX_WARNING.to_string() } else { success }
}

/// Builds a file name from a run's name. For example, `5 nodes, seed 42` becomes
/// `kvorum-5-nodes-seed-42.<extension>`.
pub(crate) fn file_name(name: &str, extension: &str) -> String {
    let dash_unless_alphanumeric = |c: char| if c.is_alphanumeric() { c } else { '-' };
    let dashed_name: String = name.chars().map(dash_unless_alphanumeric).collect();

    let words: Vec<&str> = ["kvorum"]
        .into_iter()
        .chain(dashed_name.split('-'))
        .filter(|word| !word.is_empty())
        .collect();
    format!("{}.{extension}", words.join("-"))
}
