//! Loads the full stylesheets, which a release downloads along with the deferred module
//! (`xtask/release/src/page/styles.rs`).
//!
//! They don't replace the initial styles until they may be needed. Switching makes the browser
//! recompute every style, so on a slow phone the cluster would stutter for a user who's only
//! watching it.

use std::cell::Cell;

use js_sys::Promise;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use crate::browser::{dom, task};

const INITIAL_STYLES: &str = "#kvorum-first-styles";
const STYLESHEETS: &str = ".kvorum-styles";
const UNLOADED_STYLESHEETS: &str = ".kvorum-styles:not([data-loaded])";

thread_local! {
    static ARE_REQUIRED: Cell<bool> = const { Cell::new(false) };
}

/// Starts downloading the stylesheets that aren't loaded yet, each in its own task. Returns a
/// second future, which waits for all the downloads and fails if any of them does.
pub(super) async fn start_loading() -> impl Future<Output = Result<(), JsValue>> {
    let mut downloads = Vec::new();
    for link in dom::find_all(UNLOADED_STYLESHEETS) {
        let download = Promise::new(&mut |resolve, reject| {
            // None of these calls can fail. Changing `rel` is what starts the download.
            let _ = link.add_event_listener_with_callback("load", &resolve);
            let _ = link.add_event_listener_with_callback("error", &reject);
            let _ = link.set_attribute("rel", "stylesheet");
        });
        downloads.push((link, JsFuture::from(download)));
        task::yield_to_browser().await;
    }

    async move {
        let mut overall_result = Ok(());
        for (link, download) in downloads {
            let result = download.await;
            if result.is_ok() {
                link.set_attribute("data-loaded", "")?;
            } else {
                // Reset `rel`, because the browser only tries again if the link changes.
                link.set_attribute("rel", "alternate")?;
            }
            overall_result = overall_result.and(result.map(drop));
        }
        apply_if_ready();
        overall_result
    }
}

/// Applies the full stylesheets now, or as soon as they've loaded.
pub(crate) fn require() {
    let were_required = ARE_REQUIRED.replace(true);
    if !were_required {
        apply_if_ready();
    }
}

/// Replaces the initial styles with the full stylesheets if those are required and have all loaded.
fn apply_if_ready() {
    let Some(initial_styles) = dom::find(INITIAL_STYLES) else { return };
    if !ARE_REQUIRED.get() || dom::exists(UNLOADED_STYLESHEETS) {
        return;
    }

    for link in dom::find_all(STYLESHEETS) {
        // Setting this attribute can't fail.
        let _ = link.set_attribute("media", "all");
    }
    initial_styles.remove();
}
