//! Spreads work over several tasks of the browser's event loop, so that the app stays responsive.

use gloo_timers::future::TimeoutFuture;
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::Closure;

use crate::browser::{dom, tab};

/// Lets the browser paint and handle input. A hidden tab continues immediately, because nobody is
/// using it and its timers can take a second to fire.
pub(crate) async fn yield_to_browser() {
    if !tab::is_hidden() {
        TimeoutFuture::new(0).await;
    }
}

/// Runs `action` in a new task. Unlike [`yield_to_browser`], this doesn't need a future, so it's
/// cheap enough to call in every frame.
pub(crate) fn run_later(action: impl FnOnce() + 'static) {
    if let Some(window) = dom::window() {
        // The closure frees itself when it's called, and `setTimeout` accepts any function.
        let _ = window.set_timeout_with_callback(Closure::once_into_js(action).unchecked_ref());
    }
}
