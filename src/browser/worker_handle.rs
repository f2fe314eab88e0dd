//! The page's handle to a web worker. The worker's side is `search/worker.rs`.

use gloo_timers::callback::Timeout;
use js_sys::Array;
use kvorum_determinism::digest::Digest;
use wasm_bindgen::prelude::Closure;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::spawn_local;
use web_sys::{MessageEvent, Worker};
use yew::Callback;

use crate::browser::{dom, engine, go, handout, load_failure, random};

/// The message that a worker sends when it is ready for its job.
pub(crate) const READY: &str = "ready";

/// The error text for a worker that can't be started.
pub(crate) const NO_WORKERS: &str = "this browser can't start workers";

/// More workers would make the page stutter.
const MAX_WORKERS: u32 = 16;

/// The number of workers to run in parallel.
pub(crate) fn workers() -> u32 {
    let Some(window) = dom::window() else { return 1 };
    let cores = window.navigator().hardware_concurrency().max(1.0) as u32;
    cores.min(MAX_WORKERS)
}

/// A worker and its listeners. Dropping it terminates the worker.
pub(crate) struct WorkerHandle {
    worker: Worker,
    listeners: Vec<Closure<dyn FnMut(MessageEvent)>>,
}

impl WorkerHandle {
    /// Starts a worker, and sends it its `job` once it is ready. `on_report` gets its reports, or
    /// `failed` and a reason. `go_module` is the Go module that the job needs, if any.
    pub(crate) fn spawn(
        job: String,
        go_module: Option<Digest>,
        on_report: Callback<String>,
    ) -> Option<Self> {
        let go_module = go_module.and_then(go::for_worker);
        let worker = Worker::new(&address()?).ok()?;
        worker.post_message(&files(go_module.is_some())).ok()?;
        let on_report = on_report.reform(|report: String| {
            // Each worker downloads the app's files again, and the host may have replaced them.
            if report.starts_with("failed ") {
                spawn_local(load_failure::diagnose());
            }
            report
        });
        let (receiver, fail) = (worker.clone(), on_report.clone());
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new(move |event: MessageEvent| {
            match event.data().as_string() {
                Some(text) if text == READY => {
                    // A module and a text can always be copied to a worker.
                    let _ = engine::module().map(|module| receiver.post_message(&module));
                    let _ = go_module.as_ref().map(|module| receiver.post_message(module));
                    let _ = receiver.post_message(&JsValue::from_str(&job));
                }
                Some(text) => on_report.emit(text),
                None => {}
            }
        });
        let on_error = Closure::<dyn FnMut(MessageEvent)>::new(move |_: MessageEvent| {
            fail.emit("failed a worker stopped with an error".to_string());
        });
        worker.set_onmessage(Some(on_message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(on_error.as_ref().unchecked_ref()));
        Some(Self { worker, listeners: vec![on_message, on_error] })
    }
}

impl Drop for WorkerHandle {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
        // One of the listeners may be running now, so drop them later.
        let listeners = std::mem::take(&mut self.listeners);
        Timeout::new(0, move || drop(listeners)).forget();
    }
}

fn address() -> Option<String> {
    let address = dom::attribute("#kvorum-searcher", "href")?;
    if address.starts_with("blob:") {
        return Some(address);
    }
    // WebKit lets only the first worker of a URL read the offline cache, so make each URL unique.
    Some(format!("{address}?id={}", random::id()))
}

/// A worker's first message: the files of the app, in the order of `assets/workers/searcher.js`.
fn files(has_go: bool) -> Array {
    let links = ["#kvorum-js", "#kvorum-wasm", "#kvorum-later"];
    let links = links.into_iter().chain(has_go.then_some("#kvorum-go-glue"));
    links
        .map(|link| handout::for_worker(&dom::attribute(link, "href").unwrap_or_default()))
        .collect()
}
