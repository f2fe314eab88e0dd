//! The parts that a development server is still building while the page is in use
//! (`xtask/src/tasks/serve`).
//!
//! A release has none of the marker elements, so nothing here waits in a release.

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{RequestInit, Response};

use crate::browser::dom;

/// How often to ask for the engine, in milliseconds.
const POLL_MS: u32 = 1_000;

/// Whether the page was served before its hub was ready.
pub(crate) fn hub_comes_later() -> bool {
    dom::exists("meta[name=kvorum-hub-building]")
}

/// Tells the server that the hub has taken the run of this page. The server holds the requests of
/// terminals until then.
pub(crate) fn report_joined() {
    // If the report is lost, the terminals only wait a few seconds longer.
    let _ =
        dom::window().filter(|_| hub_comes_later()).map(|window| window.fetch_with_str("/.joined"));
}

/// Waits until the JavaScript engine and the editor are built. Calls `on_missing` once if they are
/// not there yet.
pub(crate) async fn await_engine(on_missing: impl FnOnce()) {
    await_file("#kvorum-engine", on_missing).await;
}

/// Waits until the file of the link element that matches the selector is built.
pub(crate) async fn await_file(link: &str, on_missing: impl FnOnce()) {
    let Some(address) = dom::attribute(&format!("{link}[data-building]"), "href") else { return };
    if is_missing(&address).await {
        on_missing();
        while is_missing(&address).await {
            TimeoutFuture::new(POLL_MS).await;
        }
    }
}

/// Whether the server answers 404. Any other failure is left to the code that loads the file, which
/// reports it.
async fn is_missing(address: &str) -> bool {
    let Some(window) = dom::window() else { return false };
    let head = RequestInit::new();
    head.set_method("HEAD");
    let response = JsFuture::from(window.fetch_with_str_and_init(address, &head)).await;
    response.is_ok_and(|response| response.unchecked_into::<Response>().status() == 404)
}
