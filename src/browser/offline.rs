//! Caches the release so that the page opens without a network, and detects its next version.
//!
//! A service worker (`assets/workers/service-worker.js`) caches the files. Where there can be none
//! (plain http in a local network, a browser without storage), the page needs its host but works
//! the same. A page that a hub or `trunk serve` serves is not cached, because the content at its
//! address depends on the server that is running.
//!
//! # Design
//!
//! Each build has its own cache, which is complete before any file of it is used. The next build
//! waits, and the page offers it, but not during a lesson, a challenge, the tour or a class, nor on
//! a projector. All files except the page itself are named by their content, so a tab with an
//! earlier build still finds its own files. A damaged or missing file comes from the network. A
//! release is cached only after a first visit has lasted a while, so that the download never
//! competes with the page itself.
//!
//! If a tab needs a file that isn't cached and that the host has since replaced, the next build
//! can't wait, so it's offered right away (`load_failure.rs`).

use std::cell::{Cell, RefCell};

use gloo_events::EventListener;
use gloo_timers::callback::{Interval, Timeout};
use gloo_timers::future::TimeoutFuture;
use js_sys::Reflect;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{ServiceWorker, ServiceWorkerContainer, ServiceWorkerRegistration};
use yew::Callback;

use crate::browser::server::ServerKind;
use crate::browser::{dom, release, server, tab, task};

const SCRIPT: &str = "./service-worker.js";

/// The message that makes a waiting service worker replace the active one.
const TAKE_OVER: &str = "take over";

/// How long a first visit lasts before the release is cached: the page itself loads first, and a
/// brief visit needs no copy.
const FIRST_VISIT_DELAY_MS: u32 = 20_000;

/// How often an open page checks for a new version. The browser itself checks when a page is
/// opened.
const UPDATE_INTERVAL_MS: u32 = 3_600_000;

/// How long to wait for the new version to take over before reloading anyway.
const TAKE_OVER_TIMEOUT_MS: u32 = 5_000;

thread_local! {
    static REGISTRATION: RefCell<Option<ServiceWorkerRegistration>> = const { RefCell::new(None) };
    static HAS_NEW: Cell<bool> = const { Cell::new(false) };
    static IS_OUTDATED: Cell<bool> = const { Cell::new(false) };
    static ON_CHANGE: RefCell<Option<Callback<()>>> = const { RefCell::new(None) };
}

/// Caches the page if it is a release and the browser allows it. Calls `changed` when a new version
/// is ready.
pub(crate) fn begin(changed: Callback<()>) {
    ON_CHANGE.set(Some(changed));
    spawn_local(async move {
        task::yield_to_browser().await;
        let build = release::build_id().filter(|_| server::kind() == ServerKind::Static);
        let Some((build, container)) = build.zip(container()) else { return };
        TimeoutFuture::new(if container.controller().is_some() { 0 } else { FIRST_VISIT_DELAY_MS })
            .await;
        // If the browser refuses, the page just keeps needing its host.
        let _ = keep(&container, &build).await;
    });
}

/// Also caches the JavaScript engine and the editor, as soon as the release is cached.
#[inline(never)]
pub(crate) fn cache_engine_and_editor() {
    let Some(ready) = container().and_then(|container| container.ready().ok()) else { return };
    spawn_local(async move {
        let registration = JsFuture::from(ready).await.map(ServiceWorkerRegistration::from);
        let worker = registration.ok().and_then(|registration| registration.active());
        // A text can always be sent.
        let _ = worker.map(|worker| worker.post_message(&"keep code".into()));
    });
}

/// Whether a new version is ready that the user has not postponed.
pub(crate) fn has_new_version() -> bool {
    HAS_NEW.get()
}

/// Postpones the new version.
pub(crate) fn postpone_new_version() {
    HAS_NEW.set(false);
}

/// Records that this tab needs a file that the host has replaced, and offers the new version.
pub(super) fn require_new_version() {
    IS_OUTDATED.set(true);
    offer_new_version();
}

/// Whether part of the app can't be loaded without switching to the new version.
pub(crate) fn is_outdated() -> bool {
    IS_OUTDATED.get()
}

/// Reloads the page into its new version.
pub(crate) fn take_new_version() {
    let Some(registration) = REGISTRATION.with_borrow(Clone::clone) else { return tab::reload() };

    match registration.waiting().zip(container()) {
        Some((waiting, container)) => activate(&waiting, &container),
        None if is_outdated() => spawn_local(reload_from_host(registration)),
        // Another tab has already activated the new version.
        None => tab::reload(),
    }
}

/// An ordinary reload would get this same build from the cache, because the new one hasn't been
/// cached yet. The new version registers its own service worker.
async fn reload_from_host(registration: ServiceWorkerRegistration) {
    if let Ok(unregistered) = registration.unregister() {
        // Even if this fails, the reload makes the browser look for the new version.
        let _ = JsFuture::from(unregistered).await;
    }
    tab::reload();
}

/// Lets a waiting service worker take over, and then reloads the page.
fn activate(waiting: &ServiceWorker, container: &ServiceWorkerContainer) {
    EventListener::once(container, "controllerchange", |_| tab::reload()).forget();
    // A text can always be sent.
    let _ = waiting.post_message(&TAKE_OVER.into());
    Timeout::new(TAKE_OVER_TIMEOUT_MS, tab::reload).forget();
}

/// The service worker API: absent without a secure context, and denied to some frames.
fn container() -> Option<ServiceWorkerContainer> {
    let navigator = dom::window()?.navigator();
    Reflect::get(&navigator, &"serviceWorker".into()).ok()?.dyn_into().ok()
}

async fn keep(container: &ServiceWorkerContainer, build: &str) -> Result<(), JsValue> {
    let registered = JsFuture::from(container.register(SCRIPT)).await?;
    let registration: ServiceWorkerRegistration = registered.dyn_into()?;
    if let Some(controller) = container.controller() {
        // Tell the service worker this tab's build, so that it can delete earlier builds that are
        // no longer needed.
        controller.post_message(&build.into())?;
    }
    REGISTRATION.set(Some(registration.clone()));
    report_if_waiting(&registration);
    follow_installing(&registration);
    let found = registration.clone();
    EventListener::new(&registration, "updatefound", move |_| follow_installing(&found)).forget();
    Interval::new(UPDATE_INTERVAL_MS, move || {
        let looked = registration.update();
        spawn_local(async move {
            if let Ok(looked) = looked {
                // The check fails without a network; ignore that.
                let _ = JsFuture::from(looked).await;
            }
        });
    })
    .forget();
    Ok(())
}

/// Reports the version that is being installed once it is complete.
fn follow_installing(registration: &ServiceWorkerRegistration) {
    let Some(installing) = registration.installing() else { return };
    let registration = registration.clone();
    EventListener::new(&installing, "statechange", move |_| report_if_waiting(&registration))
        .forget();
}

/// Reports a waiting service worker as a new version, but only if another one controls this page.
fn report_if_waiting(registration: &ServiceWorkerRegistration) {
    let is_kept = container().is_some_and(|container| container.controller().is_some());
    if is_kept && registration.waiting().is_some() {
        offer_new_version();
    }
}

fn offer_new_version() {
    HAS_NEW.set(true);
    if let Some(changed) = ON_CHANGE.with_borrow(Clone::clone) {
        changed.emit(());
    }
}
