//! Fetches the app's own files, either from its host or from inside a standalone HTML file.

use js_sys::WebAssembly;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{Blob, Response};

use crate::browser::{dom, handout, task};

/// Fetches one of the app's files as an `ArrayBuffer`.
pub(super) async fn fetch_buffer(url: &str) -> Result<JsValue, JsValue> {
    let url = handout::resolve_url(url).await?;
    let window = dom::window().ok_or(JsValue::NULL)?;
    let response: Response = JsFuture::from(window.fetch_with_str(&url)).await?.dyn_into()?;
    if !response.ok() {
        return Err(JsValue::NULL);
    }

    // Go through a blob, which the browser collects on another thread. Reading the response as a
    // buffer or a stream would block a slow phone for 100 ms.
    let blob: Blob = JsFuture::from(response.blob()?).await?.dyn_into()?;
    JsFuture::from(blob.array_buffer()).await
}

/// Fetches and compiles one of the app's WebAssembly modules.
pub(super) async fn fetch_module(url: &str) -> Result<WebAssembly::Module, JsValue> {
    let buffer = fetch_buffer(url).await?;
    task::yield_to_browser().await;
    JsFuture::from(WebAssembly::compile(&buffer)).await?.dyn_into()
}
