//! Asks the hub of `kvorum nodes FOLDER` or `kvorum open` for Go modules, and for the state of the
//! lab's build.

use js_sys::Uint8Array;
use kvorum_determinism::digest::Digest;
use kvorum_hub_protocol::{LAB_PATH, LabStatus, MODULES_PATH};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::Response;

use crate::browser::dom;

/// The file of a module, if the page's server has it.
pub(crate) async fn module(digest: Digest) -> Option<Uint8Array> {
    if !dom::exists("meta[name=kvorum-modules]") {
        return None;
    }
    let response = get(&format!("{MODULES_PATH}/{digest}")).await?;
    Some(Uint8Array::new(&JsFuture::from(response.array_buffer().ok()?).await.ok()?))
}

/// The state of the build, once its version is another than `known`, or after a while. `None` if
/// the server is gone.
pub(crate) async fn status(known: &str) -> Option<LabStatus> {
    let response = get(&format!("{LAB_PATH}?after={known}")).await?;
    LabStatus::parse(&JsFuture::from(response.text().ok()?).await.ok()?.as_string()?)
}

async fn get(path: &str) -> Option<Response> {
    let response = JsFuture::from(dom::window()?.fetch_with_str(path)).await.ok()?;
    Some(response.unchecked_into::<Response>()).filter(Response::ok)
}
