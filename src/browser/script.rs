//! Loads scripts on demand. `index.html` names them in `<link>` elements, so they don't run at
//! startup.

use js_sys::{Function, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use crate::browser::{dom, handout, load_failure};

/// Loads and runs the script that a `<link>` element points to. Returns whether it loaded.
pub(crate) async fn load(link_selector: &str) -> bool {
    let Some(url) = dom::attribute(link_selector, "href") else { return false };
    let Ok(url) = handout::resolve_url(&url).await else { return false };

    let loading = Promise::new(&mut |resolve, reject| {
        if append_script_element(&url, &resolve, &reject).is_none() {
            // Rejecting a promise can't fail.
            let _ = reject.call0(&JsValue::NULL);
        }
    });

    let is_loaded = JsFuture::from(loading).await.is_ok();
    if !is_loaded {
        load_failure::diagnose().await;
    }
    is_loaded
}

fn append_script_element(url: &str, on_load: &Function, on_error: &Function) -> Option<()> {
    let head = dom::find("head")?;
    let script = head.owner_document()?.create_element("script").ok()?;
    script.set_attribute("src", url).ok()?;
    script.add_event_listener_with_callback("load", on_load).ok()?;
    script.add_event_listener_with_callback("error", on_error).ok()?;
    head.append_child(&script).ok().map(drop)
}
