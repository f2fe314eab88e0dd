//! Lets the app run from a *handout*, which is a standalone HTML file that contains all of it.

use js_sys::{Function, Promise, Reflect, Uint8Array};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::browser::{app_files, dom};

/// The element that links to a run or a trace for the app to open at startup.
pub(crate) const CONTENT_LINK: &str = "#kvorum-content";

/// Returns the query and fragment that this handout starts with, or `None` if the app isn't running
/// from a handout.
pub(crate) fn start_link() -> Option<String> {
    dom::attribute("meta[name=kvorum-handout]", "content")
}

/// Passes a file's URL to a function in `assets/startup/unpack.js`. Returns `None` if the app isn't
/// running from a handout.
fn call_unpacker(function_name: &str, url: &str) -> Option<JsValue> {
    let function = Reflect::get(&js_sys::global(), &function_name.into()).ok()?;
    function.dyn_ref::<Function>()?.call1(&JsValue::NULL, &url.into()).ok()
}

/// Returns a URL from which one of the app's files can be loaded. In a handout, this unpacks the
/// file first. Anywhere else, the URL stays the same.
pub(super) async fn resolve_url(url: &str) -> Result<String, JsValue> {
    let Some(unpacking) = call_unpacker("kvorumUnpack", url) else { return Ok(url.into()) };
    JsFuture::from(Promise::from(unpacking)).await?.as_string().ok_or(JsValue::NULL)
}

/// Returns a file that the app has loaded in the form that `assets/workers/searcher.js` expects,
/// which is its bytes in a handout and its URL anywhere else.
pub(super) fn file_for_worker(url: &str) -> JsValue {
    call_unpacker("kvorumBytes", url).unwrap_or_else(|| url.into())
}

pub(crate) async fn read_app_file(url: &str) -> Option<Vec<u8>> {
    let buffer = app_files::fetch_buffer(url).await.ok()?;
    Some(Uint8Array::new(&buffer).to_vec())
}

/// Returns the text of the run or trace that this handout opens, if it was too long for a link.
pub(crate) async fn embedded_content() -> Option<String> {
    let url = dom::attribute(CONTENT_LINK, "href")?;
    String::from_utf8(read_app_file(&url).await?).ok()
}
