//! The page as one file (`crates/handout`): running from one, and packing one.

use js_sys::{Function, Promise, Reflect, Uint8Array};
use kvorum_course::ASSIGNMENT_MARK;
use kvorum_handout::{Content, INDEX, PackedFile, file_names, to_html};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::browser::{deferred, dev_server, dom, task};

/// The element that names a run or a trace for the page to open at its start.
pub(super) const CONTENT: &str = "#kvorum-content";

/// How much is compressed between two frames.
const BYTES_PER_TASK: usize = 200_000;

/// The query and the fragment that this handout opens with; `None` if the page is no handout.
pub(crate) fn link() -> Option<String> {
    dom::attribute("meta[name=kvorum-handout]", "content")
}

/// Whether this is a handout of a run, a talk or a board.
pub(crate) fn shows_example() -> bool {
    dom::exists(CONTENT)
        || link().is_some_and(|link| !link.is_empty() && !link.contains(ASSIGNMENT_MARK))
}

/// Calls a function of `assets/startup/unpack.js`; `None` if the page is no handout.
fn call_unpacker(name: &str, address: &str) -> Option<JsValue> {
    let function = Reflect::get(&js_sys::global(), &name.into()).ok()?;
    function.dyn_ref::<Function>()?.call1(&JsValue::NULL, &address.into()).ok()
}

/// The address from which one of the page's files can be loaded. A handout unpacks it first.
pub(super) async fn resolve(address: &str) -> Result<String, JsValue> {
    let Some(unpacked) = call_unpacker("kvorumUnpack", address) else { return Ok(address.into()) };
    JsFuture::from(Promise::from(unpacked)).await?.as_string().ok_or(JsValue::NULL)
}

/// A file that the page has loaded, as `assets/workers/searcher.js` takes it.
pub(super) fn for_worker(address: &str) -> JsValue {
    call_unpacker("kvorumBytes", address).unwrap_or_else(|| address.into())
}

async fn read(address: &str) -> Option<Vec<u8>> {
    Some(Uint8Array::new(&deferred::fetch_bytes(address).await.ok()?).to_vec())
}

/// The text of the run or the trace that this handout opens with, if that is too long for a link.
pub(crate) async fn content() -> Option<String> {
    String::from_utf8(read(&dom::attribute(CONTENT, "href")?).await?).ok()
}

/// Packs the page's files as its host has them, so nothing that the user has stored gets in.
/// `None` if one can't be loaded.
pub(crate) async fn pack(content: &Content) -> Option<String> {
    // A development server builds this file last.
    dev_server::await_file("#kvorum-go-host", || ()).await;
    let index = String::from_utf8(read(&format!("./{INDEX}")).await?).ok()?;
    let mut files = Vec::new();
    for name in file_names(&index) {
        let mut file = PackedFile::new(name);
        for piece in read(&format!("./{name}")).await?.chunks(BYTES_PER_TASK) {
            file.write(piece);
            task::yield_to_browser().await;
        }
        files.push(file);
    }
    Some(to_html(files, content))
}
