//! The release as the browser keeps it, so that the page opens without a network, and its next version.
//!
//! The files are kept by a service worker (`assets/service-worker.js`). Where there can be none (plain http in a local
//! network, a browser that keeps nothing), the page needs its host, and nothing else is different. A page that a hub or
//! `trunk serve` answers for is not kept: there, what lies at the address changes with what is behind it.
//!
//! # Design
//!
//! Each build has its own cache, which is complete before any file of it is used. The next build waits, and the page
//! offers it, but not during a lesson, a challenge, the tour or a class, nor on a projector. All files except the page
//! itself are named by their content, so a tab with an earlier build still finds its own files. A damaged or missing
//! file comes from the network. A release is kept only after a first visit has lasted a while, so that the download
//! never competes with the page itself.

use std::cell::{Cell, RefCell};

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use gloo_timers::future::TimeoutFuture;
use js_sys::Reflect;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{ServiceWorkerContainer, ServiceWorkerRegistration};
use yew::Callback;

use crate::browser::page;
use crate::browser::page::Behind;

const SCRIPT: &str = "./service-worker.js";

/// What the service worker is told when it is to take the place of the one before it.
const TAKE_OVER: &str = "take over";

/// How long a first visit lasts before the release is kept, in milliseconds: the page itself comes first, and who
/// only glances at it needs no copy.
const FIRST_MS: u32 = 20_000;

/// How often a page that stays open looks for the next version, in milliseconds. A browser looks when a page is opened.
const LOOK_MS: u32 = 3_600_000;

/// After how long the page is loaded again although the next version has not taken over, in milliseconds.
const PATIENCE_MS: u32 = 5_000;

thread_local! {
    static REGISTRATION: RefCell<Option<ServiceWorkerRegistration>> = const { RefCell::new(None) };
    static HAS_NEW: Cell<bool> = const { Cell::new(false) };
}

/// Keeps the release, if it is one and that is possible. `changed` is called when a new version is here.
#[inline(never)]
pub(crate) fn begin(changed: Callback<()>) {
    spawn_local(async move {
        page::next_task().await;
        let build = page::release_build().filter(|_| page::behind() == Behind::Nothing);
        let Some((build, container)) = build.zip(container()) else { return };
        TimeoutFuture::new(if container.controller().is_some() { 0 } else { FIRST_MS }).await;
        // Where it is refused, the page goes on needing its host.
        let _ = keep(&container, &build, changed).await;
    });
}

/// Keeps the engine and the editor for programs too, as soon as the release is kept.
#[inline(never)]
pub(crate) fn keep_code() {
    let Some(ready) = container().and_then(|container| container.ready().ok()) else { return };
    spawn_local(async move {
        let registration = JsFuture::from(ready).await.map(ServiceWorkerRegistration::from);
        let worker = registration.ok().and_then(|registration| registration.active());
        // A text can always be sent.
        let _ = worker.map(|worker| worker.post_message(&"keep code".into()));
    });
}

/// Whether a new version is here that the user has not put off.
pub(crate) fn has_new_version() -> bool {
    HAS_NEW.get()
}

/// The user goes on with this version.
pub(crate) fn put_off() {
    HAS_NEW.set(false);
}

/// Loads the page again, in its new version.
pub(crate) fn take_new_version() {
    let waiting = REGISTRATION.with_borrow(|registration| registration.as_ref()?.waiting());
    // Without one, another tab has taken it already.
    let Some((waiting, container)) = waiting.zip(container()) else { return reload() };
    EventListener::once(&container, "controllerchange", |_| reload()).forget();
    // A text can always be sent.
    let _ = waiting.post_message(&TAKE_OVER.into());
    Timeout::new(PATIENCE_MS, reload).forget();
}

fn reload() {
    // A page can always be loaded again.
    let _ = page::window().map(|window| window.location().reload());
}

/// What keeps pages in this browser: absent without a secure context, and refused to some frames.
fn container() -> Option<ServiceWorkerContainer> {
    let navigator = page::window()?.navigator();
    Reflect::get(&navigator, &"serviceWorker".into()).ok()?.dyn_into().ok()
}

async fn keep(
    container: &ServiceWorkerContainer,
    build: &str,
    changed: Callback<()>,
) -> Result<(), JsValue> {
    let registered = JsFuture::from(container.register(SCRIPT)).await?;
    let registration: ServiceWorkerRegistration = registered.dyn_into()?;
    if let Some(controller) = container.controller() {
        // It forgets earlier builds once they are not needed.
        controller.post_message(&build.into())?;
    }
    REGISTRATION.set(Some(registration.clone()));
    tell_if_waiting(&registration, &changed);
    follow_installing(&registration, &changed);
    let found = registration.clone();
    EventListener::new(&registration, "updatefound", move |_| follow_installing(&found, &changed))
        .forget();
    Interval::new(LOOK_MS, move || {
        let looked = registration.update();
        spawn_local(async move {
            if let Ok(looked) = looked {
                // Without a network there is nothing new.
                let _ = JsFuture::from(looked).await;
            }
        });
    })
    .forget();
    Ok(())
}

/// Tells of the version that is being fetched once it is complete.
fn follow_installing(registration: &ServiceWorkerRegistration, changed: &Callback<()>) {
    let Some(installing) = registration.installing() else { return };
    let (registration, changed) = (registration.clone(), changed.clone());
    EventListener::new(&installing, "statechange", move |_| {
        tell_if_waiting(&registration, &changed);
    })
    .forget();
}

/// A version waits only behind one that shows this page.
fn tell_if_waiting(registration: &ServiceWorkerRegistration, changed: &Callback<()>) {
    let is_kept = container().is_some_and(|container| container.controller().is_some());
    if is_kept && registration.waiting().is_some() {
        HAS_NEW.set(true);
        changed.emit(());
    }
}
