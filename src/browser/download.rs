//! Offers data as a file to download.

use gloo_file::{Blob, ObjectUrl};
use wasm_bindgen::JsCast;
use web_sys::HtmlAnchorElement;

use crate::browser::dom;

/// Lets the browser save a text or bytes under this name.
pub(crate) fn download(name: &str, content: impl AsRef<[u8]>) {
    let kind = match name.rsplit_once('.').map(|(_, extension)| extension) {
        Some("csv") => "text/csv",
        Some("gif") => "image/gif",
        Some("html") => "text/html",
        Some("svg") => "image/svg+xml",
        Some("wasm") => "application/wasm",
        _ => "text/plain",
    };
    let blob = Blob::new_with_options(content.as_ref(), Some(kind));
    let url = ObjectUrl::from(blob);
    download_from(name, &url);
    // The browser reads the URL after this task, so it must stay valid for a while.
    gloo_timers::callback::Timeout::new(10_000, move || drop(url)).forget();
}

/// Lets the browser save the resource at `url` under this name.
pub(crate) fn download_from(name: &str, url: &str) {
    let link = dom::document().and_then(|document| document.create_element("a").ok());
    let Some(link) = link.and_then(|link| link.dyn_into::<HtmlAnchorElement>().ok()) else {
        return;
    };
    link.set_href(url);
    link.set_download(name);
    link.click();
}

/// Whether this is a handout in the sandbox of a preview (`assets/startup/unpack.js`). A sandbox
/// may drop a download, and the page can't notice that.
pub(crate) fn is_sandboxed() -> bool {
    dom::exists("html[data-sandboxed]")
}

/// The status after a download: `success`, unless a sandbox may have dropped the file.
pub(crate) fn saved_status(success: String) -> String {
    const UNSURE: &str = "This preview may block downloads. If no file was saved, copy the link \
        to your work before you leave. Then download this page and open it in your browser.";
    if is_sandboxed() { UNSURE.to_string() } else { success }
}

/// Builds a file name from a run's name: `5 nodes, seed 42` becomes
/// `kvorum-5-nodes-seed-42.<extension>`.
pub(crate) fn file_name(name: &str, extension: &str) -> String {
    let plain = |c: char| if c.is_alphanumeric() { c } else { '-' };
    let name: String = name.chars().map(plain).collect();
    let words: Vec<&str> =
        ["kvorum"].into_iter().chain(name.split('-')).filter(|word| !word.is_empty()).collect();
    format!("{}.{extension}", words.join("-"))
}
