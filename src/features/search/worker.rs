//! The entry point of a web worker, which runs the page's WebAssembly without a document.
//!
//! The worker sends `ready`, receives the JavaScript engine if the page has loaded it and a Go
//! module if its job has one, receives that job, and then reports until the page terminates it. A
//! job is a search or the trials of an exercise ([`trials`]). The page's side is
//! [`crate::browser::worker_handle`].

use kvorum_playground::search::worker_task::WorkerTask;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use crate::browser::worker_handle::READY;
use crate::browser::{deferred, engine, go};
use crate::features::programs::trials;

/// Waits for a job and runs it.
pub(crate) fn serve() {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    deferred::load_now();
    let listener = scope.clone();
    let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
        if let Ok(module) = event.data().dyn_into() {
            return engine::install_module(module);
        }
        let Some(text) = event.data().as_string() else {
            go::register(event.data());
            return;
        };
        match WorkerTask::parse(&text) {
            Some(job) => job.run(&mut |report| post(&listener, &report.to_string())),
            None => {
                trials::serve(&text, &|report| post(&listener, report));
            }
        }
    });
    scope.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
    // The listener lives as long as the worker.
    on_message.forget();
    post(&scope, READY);
}

/// Sends a line to the page, which can't fail for a string.
fn post(scope: &DedicatedWorkerGlobalScope, line: &str) {
    let _ = scope.post_message(&JsValue::from_str(line));
}
