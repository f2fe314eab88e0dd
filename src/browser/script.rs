//! Loads a script that the page only links.

use js_sys::{Function, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

use crate::browser::{dom, handout, load_failure};

/// Runs the script of the link element that matches the selector. Returns whether it has arrived.
pub(crate) async fn load(link: &str) -> bool {
    let Some(address) = dom::attribute(link, "href") else { return false };
    let Ok(address) = handout::resolve(&address).await else { return false };
    let loading = Promise::new(&mut |resolve, reject| {
        if add(&address, &resolve, &reject).is_none() {
            // Rejecting a promise can't fail.
            let _ = reject.call0(&JsValue::NULL);
        }
    });

    let has_arrived = JsFuture::from(loading).await.is_ok();
    if !has_arrived {
        load_failure::diagnose().await;
    }
    has_arrived
}

fn add(address: &str, on_load: &Function, on_error: &Function) -> Option<()> {
    let head = dom::find("head")?;
    let script = head.owner_document()?.create_element("script").ok()?;
    script.set_attribute("src", address).ok()?;
    script.add_event_listener_with_callback("load", on_load).ok()?;
    script.add_event_listener_with_callback("error", on_error).ok()?;
    head.append_child(&script).ok().map(drop)
}
