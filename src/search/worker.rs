//! The program in a worker, which has no page and only searches.
//!
//! The worker says `ready`, gets the engine for programs if the page has it, is told once what to search, and then reports until the page ends it. The other side is
//! [`crate::browser::hand`]. An order can also be the storms of a stage ([`trials`]).

use kvorum_playground::search::order::Order;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use crate::browser::hand::READY;
use crate::browser::{engine, later};
use crate::state::session::trials;

/// Waits to be told what to search.
pub(crate) fn serve() {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    later::load_now();
    let listener = scope.clone();
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        if let Ok(module) = event.data().dyn_into() {
            return engine::take(module);
        }
        let text = event.data().as_string().unwrap_or_default();
        match Order::parse(&text) {
            Some(order) => order.run(&mut |told| tell(&listener, &told.to_string())),
            None => drop(trials::serve(&text, &|told| tell(&listener, told))),
        }
    });
    scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    // It lives as long as the worker.
    on_message.forget();
    tell(&scope, READY);
}

/// A text can always be copied to the page.
fn tell(scope: &DedicatedWorkerGlobalScope, line: &str) {
    let _ = scope.post_message(&JsValue::from_str(line));
}
