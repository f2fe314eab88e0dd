//! Waits for the parts of the app that the development server (`xtask/src/tasks/serve`) is still
//! building after it has served the app.
//!
//! The server marks those parts in the HTML. A release has no such markers, so it never waits here.

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{RequestInit, Response};

use crate::browser::dom;

const POLL_INTERVAL_MS: u32 = 1_000;

/// Whether the app was served while the Kvorum server was still being built.
pub(crate) fn was_backend_building() -> bool {
    dom::exists("meta[name=kvorum-hub-building]")
}

/// Tells the development server that the Kvorum server has accepted this tab's run. Until then, the
/// development server holds back requests from HTTP clients.
pub(crate) fn report_joined() {
    if !was_backend_building() {
        return;
    }
    if let Some(window) = dom::window() {
        // If this request is lost, the clients just wait a few seconds longer.
        let _ = window.fetch_with_str("/.joined");
    }
}

/// Waits until the JavaScript engine and the editor have been built. Calls `on_wait` first if they
/// aren't ready yet.
pub(crate) async fn wait_for_engine(on_wait: impl FnOnce()) {
    wait_for_file("#kvorum-engine", on_wait).await;
}

/// Waits until the file that a `<link>` element points to has been built. Calls `on_wait` first if
/// it isn't ready yet.
pub(crate) async fn wait_for_file(link_selector: &str, on_wait: impl FnOnce()) {
    let Some(url) = dom::attribute(&format!("{link_selector}[data-building]"), "href") else {
        return;
    };

    if is_missing(&url).await {
        on_wait();
        while is_missing(&url).await {
            TimeoutFuture::new(POLL_INTERVAL_MS).await;
        }
    }
}

/// Waits until the development server has replaced the draft with the whole app.
#[cfg(not(feature = "extras"))]
pub(crate) async fn wait_for_whole_app() {
    while is_missing("/.optimized").await {
        TimeoutFuture::new(POLL_INTERVAL_MS).await;
    }
}

/// Whether the server responds with 404. Any other failure is left for the code that loads the file
/// to report.
async fn is_missing(url: &str) -> bool {
    let Some(window) = dom::window() else { return false };

    let options = RequestInit::new();
    options.set_method("HEAD");
    let response = JsFuture::from(window.fetch_with_str_and_init(url, &options)).await;
    response.is_ok_and(|response| response.unchecked_into::<Response>().status() == 404)
}
