//! Loads the *deferred module*, which contains the code that the app doesn't need at startup.
//!
//! A release is split into two WebAssembly modules (`xtask/release/src/split`). The first one is
//! enough to show a new cluster. The app loads the deferred one once a leader is elected, or when
//! the user needs it. The file is named by a `<link>` element or, in a worker, by
//! `assets/workers/searcher.js`. If no file is named, as under `trunk serve`, the first module
//! contains everything.
//!
//! If the URL, the server, or the tab's saved state calls for more than a new cluster to watch, the
//! app waits for both modules before it starts (`starts_without_deferred` in
//! `src/app/runtime/startup.rs`). If the first module calls a function that isn't loaded yet,
//! [`load_now`] loads the deferred module synchronously, which freezes the app. That's only a
//! safety net, and a test checks that the app doesn't rely on it.

use std::cell::{Cell, RefCell};

use gloo_timers::callback::Timeout;
use js_sys::{Object, Reflect, Uint8Array, WebAssembly};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::spawn_local;
use web_sys::XmlHttpRequest;

use crate::browser::{app_files, deferred_styles, dom, load_failure, offline, task};
use crate::model::LoadState;

/// The name under which the deferred module imports from the first one; see
/// `xtask/release/src/split/cut.rs`.
const FIRST_MODULE: &str = "0";

const RETRY_MS: u32 = 30_000;

type PendingCalls = Vec<Box<dyn FnOnce()>>;

thread_local! {
    static LOAD_STATE: Cell<Option<LoadState>> = const { Cell::new(None) };
    /// Unlike `LoadState::Loading`, this also covers automatic retries, during which the state
    /// stays `Failed`.
    static IS_LOADING: Cell<bool> = const { Cell::new(false) };
    static RETRY: RefCell<Option<Timeout>> = const { RefCell::new(None) };
    /// Callbacks that run once the module is loaded, however many attempts that takes.
    static ON_LOAD: RefCell<PendingCalls> = const { RefCell::new(Vec::new()) };
    /// User actions that wait for the module. They are dropped if loading fails.
    static PENDING_ACTIONS: RefCell<PendingCalls> = const { RefCell::new(Vec::new()) };
    static ON_FAILURE: RefCell<Option<Box<dyn Fn()>>> = const { RefCell::new(None) };
}

/// Returns how far the deferred module has loaded. In a build that isn't split, it counts as loaded
/// from the start.
pub(crate) fn load_state() -> LoadState {
    let state = LOAD_STATE.get().unwrap_or_else(|| {
        // Native tests contain all the code.
        let is_split = cfg!(target_arch = "wasm32") && source().is_some();
        if is_split { LoadState::NotRequested } else { LoadState::Loaded }
    });
    LOAD_STATE.set(Some(state));
    state
}

/// Makes the app render as if the deferred module weren't loaded, which is how a release's first
/// screen is prerendered.
#[cfg(all(test, not(target_arch = "wasm32")))]
pub(crate) fn pretend_not_loaded() {
    LOAD_STATE.set(Some(LoadState::NotRequested));
}

pub(crate) fn is_loaded() -> bool {
    load_state() == LoadState::Loaded
}

/// Sets the callback that runs when the deferred module has failed to load.
pub(crate) fn on_failure(callback: impl Fn() + 'static) {
    ON_FAILURE.set(Some(Box::new(callback)));
}

/// Replaces the boot message with an error, for when the app can't start without the deferred
/// module.
pub(crate) fn show_load_failure() {
    let Some(boot_message) = dom::find("#boot") else { return };

    let message = if load_failure::is_host_reachable() {
        "Kvorum could not be loaded. One of its files is missing from this site or damaged. Reload \
         the page. If that doesn't help, tell whoever runs the site."
    } else {
        "Kvorum could not be loaded. Check the connection and reload the page."
    };
    boot_message.set_text_content(Some(message));
    // Setting this attribute can't fail.
    let _ = boot_message.set_attribute("role", "alert");
}

/// Runs `action` as soon as the deferred module is loaded, however many attempts that takes. This
/// doesn't start the download.
pub(crate) fn when_loaded(action: impl FnOnce() + 'static) {
    if is_loaded() {
        return action();
    }
    ON_LOAD.with_borrow_mut(|callbacks| callbacks.push(Box::new(action)));
}

/// Loads the deferred module, and then runs a user's action. If loading fails, the action is
/// dropped, and the user gets a notice and can try again.
pub(crate) fn load_then(action: impl FnOnce() + 'static) {
    if is_loaded() {
        return action();
    }
    PENDING_ACTIONS.with_borrow_mut(|actions| actions.push(Box::new(action)));
    load_or_retry();
}

/// Starts loading the deferred module, unless it has been requested before.
pub(crate) fn request() {
    if load_state() == LoadState::NotRequested {
        load_or_retry();
    }
}

/// Starts loading the deferred module, even if an earlier attempt has failed.
pub(crate) fn load_or_retry() {
    if !is_loaded() && load_state() != LoadState::Loading {
        LOAD_STATE.set(Some(LoadState::Loading));
        start_attempt();
    }
}

/// Tries to load the deferred module and the full stylesheets in the background, unless an attempt
/// is already in progress.
fn start_attempt() {
    if is_loaded() || IS_LOADING.get() {
        return;
    }
    let Some(url) = source().and_then(|source| source.as_string()) else { return };

    IS_LOADING.set(true);
    spawn_local(async move {
        // Yield between the steps, because both the calling task and the one that finishes loading
        // have to render as well.
        task::yield_to_browser().await;
        let styles_loaded = deferred_styles::start_loading().await;
        let module = app_files::fetch_module(&url).await;
        let module = styles_loaded.await.and(module);

        task::yield_to_browser().await;
        let linked = module.and_then(|module| link(&module));
        if linked.is_err() {
            load_failure::diagnose().await;
        }

        task::yield_to_browser().await;
        IS_LOADING.set(false);
        // `load_now` may have succeeded in the meantime, even if this attempt didn't.
        if linked.is_ok() || is_loaded() {
            LOAD_STATE.set(Some(LoadState::Loaded));
            run_pending_calls();
        } else {
            handle_failed_attempt();
        }
    });
}

/// Drops the user's pending actions, schedules a retry, and reports the failure.
fn handle_failed_attempt() {
    drop(PENDING_ACTIONS.take());
    let previous_state = LOAD_STATE.replace(Some(LoadState::Failed));

    // Retrying can't help if the host has replaced the file with a new version.
    if !offline::is_outdated() {
        RETRY.set(Some(Timeout::new(RETRY_MS, start_attempt)));
    }

    // Don't report the failure again after each automatic retry.
    if previous_state == Some(LoadState::Failed) {
        return;
    }
    ON_FAILURE.with_borrow(|callback| {
        if let Some(callback) = callback {
            callback();
        }
    });
}

fn run_pending_calls() {
    let callbacks = ON_LOAD.take();
    let user_actions = PENDING_ACTIONS.take();
    for call in callbacks.into_iter().chain(user_actions) {
        call();
    }
}

/// Instantiates the deferred module with the first module's exports as its imports. Does nothing if
/// it's already loaded.
fn link(module: &WebAssembly::Module) -> Result<(), JsValue> {
    if !is_loaded() {
        let imports = Object::new();
        Reflect::set(&imports, &FIRST_MODULE.into(), &wasm_bindgen::exports())?;
        WebAssembly::Instance::new(module, &imports)?;
    }
    Ok(())
}

/// Loads the deferred module synchronously. A worker does this because it has nothing else to do.
/// The first module also calls this when it needs a function that isn't loaded yet, so the splitter
/// looks it up by name (`xtask/release/src/split`).
///
/// # Panics
///
/// If the module can't be loaded.
#[inline(never)]
pub(crate) fn load_now() {
    if is_loaded() {
        return;
    }
    let Some(source) = source() else { return };

    let linked = compile_synchronously(&source).and_then(|module| link(&module));
    assert!(linked.is_ok(), "the rest of the program can't be loaded");
    LOAD_STATE.set(Some(LoadState::Loaded));

    spawn_local(async {
        let styles_loaded = deferred_styles::start_loading().await;
        drop(styles_loaded.await);
    });
    // The caller is in the middle of its own work, so run the callbacks in a later task.
    Timeout::new(0, run_pending_calls).forget();
}

/// Compiles a module from its bytes, or from its URL with a blocking request.
fn compile_synchronously(source: &JsValue) -> Result<WebAssembly::Module, JsValue> {
    let Some(url) = source.as_string() else { return WebAssembly::Module::new(source) };

    let request = XmlHttpRequest::new()?;
    request.open_with_async("GET", &url, false)?;
    // Outside a worker, a synchronous request can only return text. This character set turns each
    // byte into a character whose low eight bits are that byte.
    request.override_mime_type("text/plain; charset=x-user-defined")?;
    request.send()?;

    let text = request.response_text()?.unwrap_or_default();
    let bytes: Vec<u8> = text.chars().map(|character| character as u8).collect();
    WebAssembly::Module::new(&Uint8Array::from(bytes.as_slice()))
}

/// Returns the deferred module's URL, or `None` if the build isn't split. A worker in a standalone
/// HTML file gets the module's bytes instead of a URL.
fn source() -> Option<JsValue> {
    if dom::window().is_some() {
        return dom::attribute("#kvorum-later", "href").map(JsValue::from);
    }
    Reflect::get(&js_sys::global(), &"kvorumLater".into()).ok().filter(JsValue::is_truthy)
}
