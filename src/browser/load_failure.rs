//! Finds out why one of the app's files failed to load after startup.
//!
//! The files are named after their content, so a new deployment removes the ones that an open tab
//! hasn't loaded yet. Trying again can't help then. To tell this apart from a lost connection, the
//! app asks the host for its current page and compares the builds.

use std::cell::Cell;

use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::Response;

use crate::browser::{dom, offline, random, release};

pub(crate) const OUTDATED: &str =
    "Kvorum has been updated, and this part of the app needs the new version.";

/// What precedes the build's ID in the page of a release (`xtask/release/src/page/offline.rs`).
const BUILD_ATTRIBUTE: &str = "name=\"kvorum-build\" content=\"";

thread_local! {
    static IS_HOST_REACHABLE: Cell<bool> = const { Cell::new(false) };
}

/// Looks for the cause of a failure that has just happened. Wait for this before you report the
/// failure, so that the user doesn't see the wrong advice first.
pub(crate) async fn diagnose() {
    // Development builds and handouts have no ID.
    let Some(own_build) = release::build_id() else { return };

    let hosted_build = hosted_build().await;
    IS_HOST_REACHABLE.set(hosted_build.is_some());
    if hosted_build.is_some_and(|build| build != own_build) {
        offline::require_new_version();
    }
}

/// Whether the host responded after the last failure, which means that the connection wasn't at
/// fault.
pub(crate) fn is_host_reachable() -> bool {
    IS_HOST_REACHABLE.get()
}

/// Returns the usual message for a failed download, unless a new deployment was the cause.
pub(crate) fn explain(usual_message: &'static str) -> &'static str {
    if offline::is_outdated() { OUTDATED } else { usual_message }
}

/// Fetches the app's HTML from the host, and returns the build ID in it.
async fn hosted_build() -> Option<String> {
    // The unique query gets past the caches of the browser and of any proxy.
    let url = format!("?fresh={}", random::id());
    let response = JsFuture::from(dom::window()?.fetch_with_str(&url)).await.ok()?;
    let text = response.dyn_into::<Response>().ok()?.text().ok()?;
    let html = JsFuture::from(text).await.ok()?.as_string()?;

    let (_, rest) = html.split_once(BUILD_ATTRIBUTE)?;
    rest.split('"').next().map(str::to_owned)
}
