//! Caches a release so that the app opens without a network, and detects new versions.
//!
//! A service worker (`assets/workers/service-worker.js`) caches the files. Where service workers
//! aren't available, such as over plain HTTP on a local network, the app needs its host but
//! otherwise works the same. It also isn't cached when it comes from a Kvorum server or
//! `trunk serve`, because the content at such a URL depends on which server is running.
//!
//! Each build has its own cache, which is complete before any of its files is used. A damaged or
//! missing file comes from the network. All files except the HTML are named after their content, so
//! a tab that's running an earlier build still finds its own files.
//!
//! A new build waits until the user accepts it. The app doesn't offer it during a lesson, a
//! challenge, the tour, or a class, or on a projector. However, if a tab needs a file that isn't
//! cached and that the host has since replaced, the new build is offered right away
//! (`load_failure.rs`).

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

const WORKER_SCRIPT: &str = "./service-worker.js";

/// The message that makes a waiting service worker replace the active one.
const TAKE_OVER: &str = "take over";

/// The message that makes the service worker cache the JavaScript engine and the editor.
const CACHE_ENGINE: &str = "keep code";

/// How long to wait on a first visit before caching the release. This keeps the download from
/// competing with the app's own loading, and a brief visit doesn't need a copy anyway.
const FIRST_VISIT_DELAY_MS: u32 = 20_000;

/// How often an open tab checks for a new version. The browser also checks when the app is opened.
const UPDATE_INTERVAL_MS: u32 = 3_600_000;

/// How long to wait for the new version to take over before reloading anyway.
const TAKE_OVER_TIMEOUT_MS: u32 = 5_000;

thread_local! {
    static REGISTRATION: RefCell<Option<ServiceWorkerRegistration>> = const { RefCell::new(None) };
    static HAS_NEW_VERSION: Cell<bool> = const { Cell::new(false) };
    static IS_OUTDATED: Cell<bool> = const { Cell::new(false) };
    static ON_NEW_VERSION: RefCell<Option<Callback<()>>> = const { RefCell::new(None) };
}

/// Starts caching the app for offline use, if it's a release from a static host and the browser
/// allows it. Calls `on_new_version` whenever a new version is ready.
pub(crate) fn start(on_new_version: Callback<()>) {
    ON_NEW_VERSION.set(Some(on_new_version));
    spawn_local(async move {
        task::yield_to_browser().await;
        let Some(build_id) = release::build_id() else { return };
        if server::kind() != ServerKind::Static {
            return;
        }
        let Some(container) = container() else { return };

        let is_cached = container.controller().is_some();
        TimeoutFuture::new(if is_cached { 0 } else { FIRST_VISIT_DELAY_MS }).await;
        // If the browser rejects the service worker, the app just keeps depending on its host.
        let _ = register_worker(&container, &build_id).await;
    });
}

/// Adds the JavaScript engine and the editor to the cache, as soon as the release is cached.
pub(crate) fn cache_engine_and_editor() {
    let Some(ready) = container().and_then(|container| container.ready().ok()) else { return };
    spawn_local(async move {
        let registration = JsFuture::from(ready).await.map(ServiceWorkerRegistration::from);
        if let Some(worker) = registration.ok().and_then(|registration| registration.active()) {
            // Posting a string can't fail.
            let _ = worker.post_message(&CACHE_ENGINE.into());
        }
    });
}

/// Whether a new version is ready that the user has not postponed.
pub(crate) fn has_new_version() -> bool {
    HAS_NEW_VERSION.get()
}

/// Stops offering the new version for now.
pub(crate) fn postpone_new_version() {
    HAS_NEW_VERSION.set(false);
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

/// Reloads the app in its new version.
pub(crate) fn switch_to_new_version() {
    let Some(registration) = REGISTRATION.with_borrow(Clone::clone) else { return tab::reload() };

    match registration.waiting().zip(container()) {
        Some((waiting, container)) => activate(&waiting, &container),
        None if is_outdated() => spawn_local(reload_from_host(registration)),
        // Another tab has already activated the new version.
        None => tab::reload(),
    }
}

/// Unregisters the service worker and then reloads. An ordinary reload would get this same build
/// from the cache, because the new one hasn't been cached yet. The new version will register its
/// own service worker.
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
    // Posting a string can't fail.
    let _ = waiting.post_message(&TAKE_OVER.into());
    Timeout::new(TAKE_OVER_TIMEOUT_MS, tab::reload).forget();
}

/// Returns the service worker API, which is unavailable outside a secure context and in some
/// frames.
fn container() -> Option<ServiceWorkerContainer> {
    let navigator = dom::window()?.navigator();
    Reflect::get(&navigator, &"serviceWorker".into()).ok()?.dyn_into().ok()
}

/// Registers the service worker, and watches for new versions from then on.
async fn register_worker(
    container: &ServiceWorkerContainer,
    build_id: &str,
) -> Result<(), JsValue> {
    let registration = JsFuture::from(container.register(WORKER_SCRIPT)).await?;
    let registration: ServiceWorkerRegistration = registration.dyn_into()?;
    if let Some(controller) = container.controller() {
        // Tell the service worker this tab's build, so that it can delete earlier builds that are
        // no longer needed.
        controller.post_message(&build_id.into())?;
    }
    REGISTRATION.set(Some(registration.clone()));

    // A new version may be waiting already, may be installing now, or may be found later.
    offer_if_waiting(&registration);
    offer_when_installed(&registration);
    EventListener::new(&registration, "updatefound", {
        let registration = registration.clone();
        move |_| offer_when_installed(&registration)
    })
    .forget();

    Interval::new(UPDATE_INTERVAL_MS, move || check_for_update(&registration)).forget();
    Ok(())
}

/// Asks the browser to look for a new version. If it finds one, it fires `updatefound`.
fn check_for_update(registration: &ServiceWorkerRegistration) {
    let Ok(update) = registration.update() else { return };
    spawn_local(async move {
        // The check fails without a network. Awaiting it avoids an unhandled rejection.
        let _ = JsFuture::from(update).await;
    });
}

/// If a new version is being installed, offers it once the installation is complete.
fn offer_when_installed(registration: &ServiceWorkerRegistration) {
    let Some(installing) = registration.installing() else { return };
    let registration = registration.clone();
    EventListener::new(&installing, "statechange", move |_| offer_if_waiting(&registration))
        .forget();
}

/// Offers a waiting service worker as a new version. If no other worker controls this tab, it's the
/// first installation rather than an update.
fn offer_if_waiting(registration: &ServiceWorkerRegistration) {
    let is_controlled = container().is_some_and(|container| container.controller().is_some());
    if is_controlled && registration.waiting().is_some() {
        offer_new_version();
    }
}

fn offer_new_version() {
    HAS_NEW_VERSION.set(true);
    if let Some(on_new_version) = ON_NEW_VERSION.with_borrow(Clone::clone) {
        on_new_version.emit(());
    }
}
