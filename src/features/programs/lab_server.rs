//! Fetches Go modules and the lab's build status from the server that `kvorum nodes FOLDER` or
//! `kvorum open` starts.

use js_sys::Uint8Array;
use kvorum_determinism::digest::Digest;
use kvorum_server_protocol::{LAB_PATH, LabStatus, MODULES_PATH};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::Response;

use crate::browser::dom;

/// Downloads a Go module's file, if the server has it.
pub(crate) async fn fetch_module(digest: Digest) -> Option<Uint8Array> {
    let serves_modules = dom::exists("meta[name=kvorum-modules]");
    if !serves_modules {
        return None;
    }

    let response = get(&format!("{MODULES_PATH}/{digest}")).await?;
    let buffer = JsFuture::from(response.array_buffer().ok()?).await.ok()?;
    Some(Uint8Array::new(&buffer))
}

/// Returns the build status as soon as its version differs from `known_version`, or after the
/// server has waited a while for a change. Returns `None` if the server is gone.
pub(crate) async fn wait_for_status(known_version: &str) -> Option<LabStatus> {
    let response = get(&format!("{LAB_PATH}?after={known_version}")).await?;
    let text = JsFuture::from(response.text().ok()?).await.ok()?.as_string()?;
    LabStatus::parse(&text)
}

/// Sends a GET request, and returns the response if its status indicates success.
async fn get(path: &str) -> Option<Response> {
    let response = JsFuture::from(dom::window()?.fetch_with_str(path)).await.ok()?;
    let response: Response = response.unchecked_into();
    response.ok().then_some(response)
}
