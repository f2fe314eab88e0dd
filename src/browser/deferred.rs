//! Loads the *deferred module*: the part of the page's code that is not needed at the start.
//!
//! A release is split into two WebAssembly modules (`xtask/release/src/split`). The first draws the first
//! cards. The page loads the deferred one once a leader is elected, or when the user needs it. A
//! link element in the page, or `assets/workers/searcher.js`, names its file. Without one, as under
//! `trunk serve`, the first module contains everything.
//!
//! # Design
//!
//! If the address, the hub or the tab asks for more than a new cluster to watch, the page starts
//! with both modules (`starts_without_deferred` in `src/app/runtime/startup.rs`). If the first
//! module calls a function that is not loaded yet, [`load_now`] loads the deferred one
//! synchronously, which blocks the page. This is a safety net: a test checks that the page does not
//! need it.

use std::cell::{Cell, RefCell};

use gloo_timers::callback::Timeout;
use js_sys::{Object, Reflect, Uint8Array, WebAssembly};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, Response, XmlHttpRequest};

use crate::browser::{deferred_styles, dom, handout, load_failure, offline, task};
use crate::model::LoadState;

/// The name under which the deferred module imports from the first one; see
/// `xtask/release/src/split/cut.rs`.
const FIRST_MODULE: &str = "0";

const RETRY_MS: u32 = 30_000;

type PendingCalls = Vec<Box<dyn FnOnce()>>;

thread_local! {
    static LOAD_STATE: Cell<Option<LoadState>> = const { Cell::new(None) };
    static IS_LOADING: Cell<bool> = const { Cell::new(false) };
    static RETRY: RefCell<Option<Timeout>> = const { RefCell::new(None) };
    /// Callbacks that run once the module is loaded, however many attempts that takes.
    static ON_LOAD: RefCell<PendingCalls> = const { RefCell::new(Vec::new()) };
    /// User actions that wait for the module. They are dropped if loading fails.
    static PENDING_ACTIONS: RefCell<PendingCalls> = const { RefCell::new(Vec::new()) };
    static ON_FAILURE: RefCell<Option<Box<dyn Fn()>>> = const { RefCell::new(None) };
}

pub(crate) fn load_state() -> LoadState {
    let state = LOAD_STATE.get().unwrap_or_else(|| {
        // Native tests contain all the code.
        let is_split = cfg!(target_arch = "wasm32") && source().is_some();
        if is_split { LoadState::NotRequested } else { LoadState::Loaded }
    });
    LOAD_STATE.set(Some(state));
    state
}

/// Makes the page render as if the deferred module were not loaded, for a release's prerendered
/// first picture.
#[cfg(all(test, not(target_arch = "wasm32")))]
pub(crate) fn pretend_not_loaded() {
    LOAD_STATE.set(Some(LoadState::NotRequested));
}

pub(crate) fn is_loaded() -> bool {
    load_state() == LoadState::Loaded
}

/// Sets the callback that runs when the deferred module has failed to load.
pub(crate) fn on_failure(failed: impl Fn() + 'static) {
    ON_FAILURE.set(Some(Box::new(failed)));
}

/// Replaces the boot message with an error.
pub(crate) fn show_load_failure() {
    let Some(line) = dom::find("#boot") else { return };

    let message = if load_failure::is_host_reachable() {
        "Kvorum could not be loaded. One of its files is missing from this site or damaged. Reload \
         the page. If that doesn't help, tell whoever runs the site."
    } else {
        "Kvorum could not be loaded. Check the connection and reload the page."
    };
    line.set_text_content(Some(message));
    // Setting this attribute can't fail.
    let _ = line.set_attribute("role", "alert");
}

/// Runs `action` once the deferred module is loaded, however many attempts that takes; at once if
/// it already is.
pub(crate) fn when_loaded(action: impl FnOnce() + 'static) {
    if is_loaded() {
        return action();
    }
    ON_LOAD.with_borrow_mut(|waiting| waiting.push(Box::new(action)));
}

/// Loads the deferred module, and then runs a user's action. If loading fails, the action is
/// dropped: the user gets a notice and can try again.
pub(crate) fn load_then(action: impl FnOnce() + 'static) {
    if is_loaded() {
        return action();
    }
    PENDING_ACTIONS.with_borrow_mut(|asked| asked.push(Box::new(action)));
    load_or_retry();
}

/// Loads the deferred module, unless it was requested before.
pub(crate) fn ask() {
    if load_state() == LoadState::NotRequested {
        load_or_retry();
    }
}

/// Loads the deferred module, even if an earlier attempt has failed.
pub(crate) fn load_or_retry() {
    if !is_loaded() && load_state() != LoadState::Loading {
        LOAD_STATE.set(Some(LoadState::Loading));
        load();
    }
}

/// Loads the deferred module. After a failure it retries every `RETRY_MS`, unless the host has
/// replaced the module.
fn load() {
    if is_loaded() || IS_LOADING.get() {
        return;
    }
    let Some(address) = source().and_then(|source| source.as_string()) else { return };
    IS_LOADING.set(true);
    spawn_local(async move {
        // Yield between the steps: the calling task has to render, and so does the one that
        // finishes loading.
        task::yield_to_browser().await;
        let styles = deferred_styles::ask().await;
        let module = fetch(&address).await;
        let module = styles.await.and(module);
        task::yield_to_browser().await;
        let linked = module.and_then(|module| link(&module));
        if linked.is_err() {
            load_failure::diagnose().await;
        }
        task::yield_to_browser().await;
        IS_LOADING.set(false);
        if linked.is_ok() || is_loaded() {
            LOAD_STATE.set(Some(LoadState::Loaded));
            return arrived();
        }
        drop(PENDING_ACTIONS.take());
        let is_news = LOAD_STATE.replace(Some(LoadState::Failed)) != Some(LoadState::Failed);
        if !offline::is_outdated() {
            RETRY.set(Some(Timeout::new(RETRY_MS, load)));
        }
        if is_news {
            ON_FAILURE.with_borrow(|failed| {
                if let Some(failed) = failed {
                    failed();
                }
            });
        }
    });
}

/// Runs everything that waited for the deferred module.
fn arrived() {
    let (waiting, asked) = (ON_LOAD.take(), PENDING_ACTIONS.take());
    for action in waiting.into_iter().chain(asked) {
        action();
    }
}

/// One of the page's files, as an `ArrayBuffer`.
pub(super) async fn fetch_bytes(address: &str) -> Result<JsValue, JsValue> {
    let address = handout::resolve(address).await?;
    let window = dom::window().ok_or(JsValue::NULL)?;
    let response: Response = JsFuture::from(window.fetch_with_str(&address)).await?.dyn_into()?;
    if !response.ok() {
        return Err(JsValue::NULL);
    }
    // The browser collects a blob on another thread. A buffer or a stream would block a slow phone
    // for 100 ms.
    let blob: Blob = JsFuture::from(response.blob()?).await?.dyn_into()?;
    JsFuture::from(blob.array_buffer()).await
}

pub(super) async fn fetch(address: &str) -> Result<WebAssembly::Module, JsValue> {
    let bytes = fetch_bytes(address).await?;
    task::yield_to_browser().await;
    JsFuture::from(WebAssembly::compile(&bytes)).await?.dyn_into()
}

/// Instantiates the deferred module against the exports of the first one, once.
fn link(module: &WebAssembly::Module) -> Result<(), JsValue> {
    if !is_loaded() {
        let imports = Object::new();
        Reflect::set(&imports, &FIRST_MODULE.into(), &wasm_bindgen::exports())?;
        WebAssembly::Instance::new(module, &imports)?;
    }
    Ok(())
}

/// Loads the deferred module synchronously, for a worker, which has nothing else to do. The first
/// module also calls this when it needs a function that is not loaded yet (`xtask/release/src/split/cut.rs`
/// finds it by its name).
///
/// # Panics
///
/// If the module can't be loaded.
#[inline(never)]
pub(crate) fn load_now() {
    let Some(source) = source().filter(|_| !is_loaded()) else { return };
    let linked = fetch_now(&source).and_then(|module| link(&module));
    assert!(linked.is_ok(), "the rest of the program can't be loaded");
    LOAD_STATE.set(Some(LoadState::Loaded));
    spawn_local(async {
        let styles = deferred_styles::ask().await;
        drop(styles.await);
    });
    // Run the callbacks in a later task: the caller is in the middle of its own work.
    Timeout::new(0, arrived).forget();
}

fn fetch_now(source: &JsValue) -> Result<WebAssembly::Module, JsValue> {
    let Some(address) = source.as_string() else { return WebAssembly::Module::new(source) };
    let request = XmlHttpRequest::new()?;
    request.open_with_async("GET", &address, false)?;
    // A page's synchronous request can only return text, so get each byte as a character.
    request.override_mime_type("text/plain; charset=x-user-defined")?;
    request.send()?;
    let text = request.response_text()?.unwrap_or_default();
    let bytes: Vec<u8> = text.chars().map(|character| character as u8).collect();
    WebAssembly::Module::new(&Uint8Array::from(bytes.as_slice()))
}

/// The URL of the deferred module, if the build has one. The worker of a handout gets its bytes.
fn source() -> Option<JsValue> {
    if dom::window().is_some() {
        return dom::attribute("#kvorum-later", "href").map(JsValue::from);
    }
    Reflect::get(&js_sys::global(), &"kvorumLater".into()).ok().filter(JsValue::is_truthy)
}
