//! Supports *handouts*, which are standalone HTML files that contain the whole app
//! (`crates/handout`). The app can run from a handout, and it can pack itself into a new one.

use js_sys::{Function, Promise, Reflect, Uint8Array};
use kvorum_course::ASSIGNMENT_MARK;
use kvorum_handout::{Content, INDEX_FILE, PackedFile, file_names, to_html};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::browser::{app_files, dev_server, dom, task};

/// The element that links to a run or a trace for the app to open at startup.
pub(crate) const CONTENT_LINK: &str = "#kvorum-content";

/// How many bytes to compress before yielding to the browser.
const BYTES_PER_TASK: usize = 200_000;

/// Returns the query and fragment that this handout starts with, or `None` if the app isn't running
/// from a handout.
pub(crate) fn start_link() -> Option<String> {
    dom::attribute("meta[name=kvorum-handout]", "content")
}

/// Whether this is a handout that opens an example, such as a run, a walkthrough, or a blackboard,
/// rather than an assignment or a new cluster.
pub(crate) fn shows_example() -> bool {
    dom::exists(CONTENT_LINK)
        || start_link().is_some_and(|link| !link.is_empty() && !link.contains(ASSIGNMENT_MARK))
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

async fn read_app_file(url: &str) -> Option<Vec<u8>> {
    let buffer = app_files::fetch_buffer(url).await.ok()?;
    Some(Uint8Array::new(&buffer).to_vec())
}

/// Returns the text of the run or trace that this handout opens, if it was too long for a link.
pub(crate) async fn embedded_content() -> Option<String> {
    let url = dom::attribute(CONTENT_LINK, "href")?;
    String::from_utf8(read_app_file(&url).await?).ok()
}

/// Builds the HTML of a handout that opens `content`. Returns `None` if one of the app's files
/// can't be loaded.
///
/// This packs the files as they're served, so nothing that the user has stored ends up in them.
pub(crate) async fn pack(content: &Content) -> Option<String> {
    // The development server builds this file last.
    dev_server::wait_for_file("#kvorum-go-host", || ()).await;
    let index_html = String::from_utf8(read_app_file(&format!("./{INDEX_FILE}")).await?).ok()?;

    let mut files = Vec::new();
    for name in file_names(&index_html) {
        let mut file = PackedFile::new(name);
        for chunk in read_app_file(&format!("./{name}")).await?.chunks(BYTES_PER_TASK) {
            file.write(chunk);
            task::yield_to_browser().await;
        }
        files.push(file);
    }
    Some(to_html(files, content))
}
