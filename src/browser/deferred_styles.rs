//! The full style sheets, which a release loads with the deferred module
//! (`xtask/release/src/page/styles.rs`).
//!
//! They replace the initial styles only when they may be needed. The browser then recomputes every
//! style, which would make a cluster that is only being watched stutter on a slow phone.

use std::cell::Cell;

use js_sys::Promise;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use crate::browser::{dom, task};

const FIRST: &str = "#kvorum-first-styles";
const ALL: &str = ".kvorum-styles";
/// Selects the style sheets that are not loaded yet.
const MISSING: &str = ".kvorum-styles:not([data-loaded])";

thread_local! {
    static ARE_NEEDED: Cell<bool> = const { Cell::new(false) };
}

/// Requests the style sheets, each in its own task. The returned future resolves when all have
/// loaded or failed.
pub(super) async fn ask() -> impl Future<Output = Result<(), JsValue>> {
    let mut loading = Vec::new();
    for link in dom::find_all(MISSING) {
        let loaded = Promise::new(&mut |done, failed| {
            // An element accepts every listener and attribute.
            let _ = link.add_event_listener_with_callback("load", &done);
            let _ = link.add_event_listener_with_callback("error", &failed);
            let _ = link.set_attribute("rel", "stylesheet");
        });
        loading.push((link, JsFuture::from(loaded)));
        task::yield_to_browser().await;
    }
    async move {
        let mut all = Ok(());
        for (link, loaded) in loading {
            let loaded = loaded.await;
            // The browser tries again only if the link changes.
            let (name, value) =
                if loaded.is_ok() { ("data-loaded", "") } else { ("rel", "alternate") };
            link.set_attribute(name, value)?;
            all = all.and(loaded.map(drop));
        }
        apply_if_due();
        all
    }
}

/// Applies the style sheets now, or as soon as they are loaded.
pub(crate) fn need() {
    if !ARE_NEEDED.replace(true) {
        apply_if_due();
    }
}

fn apply_if_due() {
    if let Some(first) = dom::find(FIRST).filter(|_| ARE_NEEDED.get() && !dom::exists(MISSING)) {
        for link in dom::find_all(ALL) {
            // An element accepts every attribute.
            let _ = link.set_attribute("media", "all");
        }
        first.remove();
    }
}
