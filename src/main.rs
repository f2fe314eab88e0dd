//! Kvorum's browser app, written with Yew. You can build and run it with `trunk serve`.
//!
//! The app displays the views from [`kvorum_playground::view`] and passes the user's input back to
//! the playground. It contains none of the cluster's logic, which lives in crates that don't need a
//! browser. The app itself also compiles for native targets, so `src/tests` can check its logic and
//! markup in ordinary tests.
//!
//! Start reading at `AppState::update` in `model`, and then see how `app` connects it to the
//! browser.
//!
//! | Module | Purpose |
//! |---|---|
//! | `cluster` | The node cards, the request bar, the animation, the faults, and the log table |
//! | `features` | Everything else that users can do, such as lessons, practice, and saving runs |
//! | `model` | The app's state and the function that updates it, without access to the browser |
//! | `app` | The root component, the header, and the dialogs |
//! | `ui` | Shared components, hooks, and canvas helpers |
//! | `browser` | Wrappers for the browser's APIs, such as the URL, storage, and focus |
//!
//! `ARCHITECTURE.md` lists which modules may import which, and `tests/repository/layers.rs`
//! enforces that list.
//!
//! Two folders in `src/` aren't part of the app. `library/` defines Kvorum's public Rust API, and
//! `bin/` contains the entry point for the command-line tool.

// A draft leaves out the only users of some code. See `features/shared/unbuilt.rs`.
#![cfg_attr(not(feature = "extras"), allow(unused))]

mod app;
mod browser;
mod cluster;
mod features;
mod model;
mod rc_by_pointer;
#[cfg(test)]
mod tests;
mod ui;

use web_sys::Element;

/// Mounts the page into the document; in a worker, which has none, it serves searches.
fn main() {
    // Cargo builds this binary for the native tests too. Ending here saves it from generating the
    // code of the whole app.
    if cfg!(not(target_arch = "wasm32")) {
        eprintln!("The page runs in a browser. Start it with `cargo xtask serve`.");
        std::process::exit(2);
    }
    // assets/startup/boot.js tells the user. It also sees errors that a panic hook can't see.
    console_error_panic_hook::set_once();
    if browser::dom::window().is_none() {
        return features::search::worker::serve();
    }
    browser::preferences::apply_saved();
    let Some(document) = browser::dom::document() else { return };
    let root = document.get_element_by_id("app").or_else(|| document.body().map(Element::from));
    let Some(root) = root else { return };
    if !app::runtime::startup::starts_without_deferred() {
        browser::deferred::on_failure(browser::deferred::show_load_failure);
        browser::deferred_styles::require();
        browser::deferred::request();
        return browser::deferred::when_loaded(|| mount(root));
    }
    mount(root);
}

fn mount(root: Element) {
    yew::Renderer::<app::App>::with_root_and_props(
        root,
        app::Props { saves_runs: true, ..Default::default() },
    )
    .render();
}
