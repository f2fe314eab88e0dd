//! The part of the program that comes later.
//!
//! A release is cut in two (`xtask/src/split`): what draws the first cards, and the rest, which the page loads once a
//! leader was elected, or when something of it is asked for. A link in the page, or the address of a worker, names the
//! file. Where there is none, as under `trunk serve`, everything is there from the beginning.
//!
//! # Design
//!
//! If the address, the hub or the tab asks for more than a new cluster to watch, the page begins with both parts
//! (`begins_small` in `src/app/mod.rs`). If the first part calls a function that has not arrived yet,
//! [`load_now`] loads the rest at once, and the page does not respond meanwhile. This is a safety net: a test checks that
//! the page does not need it.

use std::cell::{Cell, RefCell};

use gloo_timers::callback::Timeout;
use js_sys::{Object, Reflect, Uint8Array, WebAssembly};
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{Blob, Response, UrlSearchParams, WorkerGlobalScope, XmlHttpRequest};

use crate::browser::{later_styles, page};

/// How far the rest of the program is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Arrival {
    #[default]
    NotAsked,
    OnItsWay,
    /// It did not arrive. It can be asked for again.
    Failed,
    Here,
}

/// The module from which the rest imports what it shares with the beginning, as `xtask/src/split/cut.rs` names it.
const FIRST: &str = "0";

/// After how long it is tried again, in milliseconds.
const RETRY_MS: u32 = 30_000;

type Waiting = Vec<Box<dyn FnOnce()>>;

thread_local! {
    static ARRIVAL: Cell<Option<Arrival>> = const { Cell::new(None) };
    static IS_LOADING: Cell<bool> = const { Cell::new(false) };
    static RETRY: RefCell<Option<Timeout>> = const { RefCell::new(None) };
    /// What begins with the rest, whenever that arrives.
    static WAITING: RefCell<Waiting> = const { RefCell::new(Vec::new()) };
    /// The user's actions that wait for the rest.
    static ASKED: RefCell<Waiting> = const { RefCell::new(Vec::new()) };
    static CHANGED: RefCell<Option<Box<dyn Fn()>>> = const { RefCell::new(None) };
}

pub(crate) fn arrival() -> Arrival {
    let known = ARRIVAL.get();
    let arrival = known.unwrap_or_else(|| match () {
        // Tests that run without a browser have the whole program.
        () if cfg!(not(target_arch = "wasm32")) => Arrival::Here,
        () if address().is_some() => Arrival::NotAsked,
        () => Arrival::Here,
    });
    ARRIVAL.set(Some(arrival));
    arrival
}

/// From now on, the page is rendered as if the rest had yet to come: for the picture that a release begins with.
pub(crate) fn leave_out() {
    ARRIVAL.set(Some(Arrival::NotAsked));
}

pub(crate) fn is_here() -> bool {
    arrival() == Arrival::Here
}

/// Sets what runs when the rest has arrived, or has failed to.
pub(crate) fn on_change(changed: impl Fn() + 'static) {
    CHANGED.set(Some(Box::new(changed)));
}

/// Says in the place of the page that it can't begin, if the rest did not arrive.
pub(crate) fn say_if_missing() {
    let document = page::window().and_then(|window| window.document());
    let line = document.and_then(|document| document.get_element_by_id("boot"));
    if let Some(line) = line.filter(|_| arrival() == Arrival::Failed) {
        line.set_text_content(Some(
            "Kvorum could not be loaded. Check the connection and reload the page.",
        ));
        // An element can always have another role.
        let _ = line.set_attribute("role", "alert");
    }
}

/// Does this as soon as the rest is there, however many attempts that takes: now, if it is.
pub(crate) fn when_here(does: impl FnOnce() + 'static) {
    if is_here() {
        return does();
    }
    WAITING.with_borrow_mut(|waiting| waiting.push(Box::new(does)));
}

/// Loads the rest, and then does what a user has asked for. If the rest does not arrive, that is forgotten: the user is
/// told, and can ask again.
pub(crate) fn ask_for(does: impl FnOnce() + 'static) {
    if is_here() {
        return does();
    }
    ASKED.with_borrow_mut(|asked| asked.push(Box::new(does)));
    ask_again();
}

/// Loads the rest, unless it was asked for already.
pub(crate) fn ask() {
    if arrival() == Arrival::NotAsked {
        ask_again();
    }
}

/// Loads the rest, also after it has failed to arrive.
pub(crate) fn ask_again() {
    if !is_here() && arrival() != Arrival::OnItsWay {
        ARRIVAL.set(Some(Arrival::OnItsWay));
        load();
    }
}

/// Loads the rest. Where that fails, it is tried again after a while, also if nobody asks.
fn load() {
    let is_needed = !is_here() && !IS_LOADING.get();
    let Some(address) = address().filter(|_| is_needed) else { return };
    IS_LOADING.set(true);
    spawn_local(async move {
        // The task that asks has a rendering to do, and so has the one in which the rest arrives.
        page::next_task().await;
        let styles = later_styles::ask().await;
        let module = fetch(&address).await;
        let module = styles.await.and(module);
        page::next_task().await;
        let linked = module.and_then(|module| link(&module));
        page::next_task().await;
        IS_LOADING.set(false);
        if linked.is_ok() || is_here() {
            ARRIVAL.set(Some(Arrival::Here));
            return arrived();
        }
        drop(ASKED.take());
        let is_news = ARRIVAL.replace(Some(Arrival::Failed)) != Some(Arrival::Failed);
        RETRY.set(Some(Timeout::new(RETRY_MS, load)));
        if is_news {
            tell();
        }
    });
}

/// Does all that waited for the rest.
fn arrived() {
    let (waiting, asked) = (WAITING.take(), ASKED.take());
    waiting.into_iter().chain(asked).for_each(|does| does());
    tell();
}

fn tell() {
    CHANGED.with_borrow(|changed| changed.iter().for_each(|changed| changed()));
}

pub(super) async fn fetch(address: &str) -> Result<WebAssembly::Module, JsValue> {
    let window = page::window().ok_or(JsValue::NULL)?;
    let response: Response = JsFuture::from(window.fetch_with_str(address)).await?.dyn_into()?;
    if !response.ok() {
        return Err(JsValue::NULL);
    }
    // The browser collects a blob on another thread. A buffer or a stream would block a slow phone for 100 ms.
    let blob: Blob = JsFuture::from(response.blob()?).await?.dyn_into()?;
    let bytes = JsFuture::from(blob.array_buffer()).await?;
    page::next_task().await;
    JsFuture::from(WebAssembly::compile(&bytes)).await?.dyn_into()
}

/// Connects the rest with the beginning, once.
fn link(module: &WebAssembly::Module) -> Result<(), JsValue> {
    if !is_here() {
        let imports = Object::new();
        Reflect::set(&imports, &FIRST.into(), &wasm_bindgen::exports())?;
        WebAssembly::Instance::new(module, &imports)?;
    }
    Ok(())
}

/// Loads the rest at once, while everything stands still: in a worker, which has nothing else to do. The cut program also
/// calls it where a function is called that is not there yet (`xtask/src/split/cut.rs` finds it by its name).
///
/// # Panics
///
/// It can't be loaded.
#[inline(never)]
pub(crate) fn load_now() {
    let Some(address) = address().filter(|_| !is_here()) else { return };
    let linked = fetch_now(&address).and_then(|module| link(&module));
    assert!(linked.is_ok(), "the rest of the program can't be loaded");
    ARRIVAL.set(Some(Arrival::Here));
    spawn_local(async {
        let styles = later_styles::ask().await;
        drop(styles.await);
    });
    // Not now: somebody is in the middle of something.
    Timeout::new(0, arrived).forget();
}

fn fetch_now(address: &str) -> Result<WebAssembly::Module, JsValue> {
    let request = XmlHttpRequest::new()?;
    request.open_with_async("GET", address, false)?;
    // Bytes as characters: a page can't ask for anything else while it stands still.
    request.override_mime_type("text/plain; charset=x-user-defined")?;
    request.send()?;
    let text = request.response_text()?.unwrap_or_default();
    let bytes: Vec<u8> = text.chars().map(|character| character as u8).collect();
    WebAssembly::Module::new(&Uint8Array::from(bytes.as_slice()))
}

/// Where the rest lies, if it is a file of its own.
fn address() -> Option<String> {
    let Some(window) = page::window() else {
        let worker: WorkerGlobalScope = js_sys::global().dyn_into().ok()?;
        let query = UrlSearchParams::new_with_str(&worker.location().search()).ok()?;
        return query.get("later").filter(|address| !address.is_empty());
    };
    window.document()?.get_element_by_id("kvorum-later")?.get_attribute("href")
}
