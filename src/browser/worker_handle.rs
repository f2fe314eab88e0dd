//! Starts web workers and receives their reports. The worker's side is in
//! `src/features/search/worker.rs`.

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

/// More workers would make the app stutter.
const MAX_WORKERS: u32 = 16;

/// Returns how many workers to run in parallel, which is one per core up to a limit.
pub(crate) fn worker_count() -> u32 {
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
    /// Starts a worker and sends it `job` once it's ready, along with the Go module that the job
    /// needs, if any. `on_report` receives the worker's reports, or `failed` followed by a reason.
    pub(crate) fn spawn(
        job: String,
        go_module: Option<Digest>,
        on_report: Callback<String>,
    ) -> Option<Self> {
        let go_module = go_module.and_then(go::module_handle);
        let worker = Worker::new(&script_url()?).ok()?;
        worker.post_message(&startup_files(go_module.is_some())).ok()?;

        let on_report = on_report.reform(|report: String| {
            // Each worker downloads the app's files again, and the host may have replaced them.
            if report.starts_with("failed ") {
                spawn_local(load_failure::diagnose());
            }
            report
        });
        let on_message = Closure::<dyn FnMut(MessageEvent)>::new({
            let worker = worker.clone();
            let on_report = on_report.clone();
            move |event: MessageEvent| match event.data().as_string() {
                Some(text) if text == READY => send_job(&worker, &job, go_module.as_ref()),
                Some(report) => on_report.emit(report),
                None => {}
            }
        });
        let on_error = Closure::<dyn FnMut(MessageEvent)>::new(move |_: MessageEvent| {
            on_report.emit("failed a worker stopped with an error".to_string());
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

/// Sends a worker its job, preceded by the compiled modules that it needs for running programs.
fn send_job(worker: &Worker, job: &str, go_module: Option<&JsValue>) {
    // Modules and strings can always be copied to a worker, so posting them can't fail.
    if let Some(js_engine) = engine::compiled_module() {
        let _ = worker.post_message(&js_engine);
    }
    if let Some(go_module) = go_module {
        let _ = worker.post_message(go_module);
    }
    let _ = worker.post_message(&JsValue::from_str(job));
}

/// Returns the URL from which to start the next worker.
fn script_url() -> Option<String> {
    let url = dom::attribute("#kvorum-searcher", "href")?;
    // A blob URL doesn't go through the offline cache, and can't have a query.
    if url.starts_with("blob:") {
        return Some(url);
    }

    // WebKit lets only the first worker of a URL read the offline cache, so make each URL unique.
    Some(format!("{url}?id={}", random::id()))
}

/// Builds a worker's first message, which lists the app's files in the order that
/// `assets/workers/searcher.js` expects.
fn startup_files(needs_go: bool) -> Array {
    let app_links = ["#kvorum-js", "#kvorum-wasm", "#kvorum-later"];
    let go_link = needs_go.then_some("#kvorum-go-glue");

    let links = app_links.into_iter().chain(go_link);
    links
        .map(|link| handout::file_for_worker(&dom::attribute(link, "href").unwrap_or_default()))
        .collect()
}
