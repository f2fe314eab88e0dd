//! The styles of the whole page, which a release loads with the rest of its program (`xtask/src/seal/styles.rs`).
//!
//! They replace the first styles only when they may be needed. The browser then computes every style again, and a cluster that
//! is only being watched would stutter on a slow phone.

use std::cell::Cell;

use js_sys::Promise;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use crate::browser::page;

const FIRST: &str = "#kvorum-first-styles";
const WHOLE: &str = "#kvorum-styles";

thread_local! {
    static ARE_LOADED: Cell<bool> = const { Cell::new(false) };
    static ARE_NEEDED: Cell<bool> = const { Cell::new(false) };
}

/// Starts to load them at once. The future ends when they have arrived.
pub(super) fn load() -> impl Future<Output = Result<(), JsValue>> {
    let loading = page::find(WHOLE).filter(|_| !ARE_LOADED.get()).map(|link| {
        let loaded = Promise::new(&mut |done, failed| {
            // An element accepts every listener and attribute.
            let _ = link.add_event_listener_with_callback("load", &done);
            let _ = link.add_event_listener_with_callback("error", &failed);
            let _ = link.set_attribute("rel", "stylesheet");
        });
        (link, JsFuture::from(loaded))
    });
    async move {
        let Some((link, loaded)) = loading else { return Ok(()) };
        if let Err(error) = loaded.await {
            // The browser tries again only if the link changes.
            link.set_attribute("rel", "alternate")?;
            return Err(error);
        }
        ARE_LOADED.set(true);
        if ARE_NEEDED.get() {
            apply();
        }
        Ok(())
    }
}

/// Applies them now, or as soon as they have arrived.
pub fn need() {
    if !ARE_NEEDED.replace(true) && ARE_LOADED.get() {
        apply();
    }
}

fn apply() {
    if let (Some(first), Some(whole)) = (page::find(FIRST), page::find(WHOLE)) {
        // An element accepts every attribute.
        let _ = whole.set_attribute("media", "all");
        first.remove();
    }
}
