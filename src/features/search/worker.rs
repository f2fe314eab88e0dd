//! The entry point of a web worker, which runs the app's WebAssembly without a document.
//!
//! The worker starts by sending [`READY`]. The app responds with the JavaScript engine if it has
//! loaded it, then a Go module if the job needs one, and finally the job, which is either a search
//! or an exercise's [`trials`]. The worker then sends reports until the app terminates it. The
//! app's side is in [`crate::browser::worker_handle`].

use kvorum_search::background::worker_task::WorkerTask;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use crate::browser::worker_handle::READY;
use crate::browser::{deferred, engine, go};
use crate::features::programs::trials;

/// Starts listening for a job, and tells the app that this worker is ready for one.
pub(crate) fn serve() {
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    deferred::load_now();

    let listener = Closure::<dyn FnMut(MessageEvent)>::new({
        let scope = scope.clone();
        move |event: MessageEvent| on_message(&scope, &event)
    });
    scope.set_onmessage(Some(listener.as_ref().unchecked_ref()));
    // The listener has to live as long as the worker.
    listener.forget();

    post(&scope, READY);
}

/// Handles the three kinds of messages that the app sends, which differ in their JavaScript type.
fn on_message(scope: &DedicatedWorkerGlobalScope, event: &MessageEvent) {
    if let Ok(js_engine) = event.data().dyn_into() {
        engine::install_module(js_engine);
    } else if let Some(job) = event.data().as_string() {
        run_job(scope, &job);
    } else {
        go::register(event.data());
    }
}

/// Runs a search or an exercise's trials, and posts each report to the app.
fn run_job(scope: &DedicatedWorkerGlobalScope, job: &str) {
    if let Some(search) = WorkerTask::parse(job) {
        search.run(&mut |report| post(scope, &report.to_string()));
    } else {
        trials::run_worker_job(job, &|report| post(scope, report));
    }
}

/// Sends a line to the app. Posting a string can't fail.
fn post(scope: &DedicatedWorkerGlobalScope, line: &str) {
    let _ = scope.post_message(&JsValue::from_str(line));
}
