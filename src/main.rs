//! Kvorum's browser app, written with Yew. You can build and run it with `trunk serve`.
//!
//! The app displays the views from [`kvorum_playground::view`] and passes the user's input back to
//! the playground. It contains none of the cluster's logic, which lives in crates that don't need a
//! browser. The app itself also compiles for native targets, so `src/tests` can check its logic and
//! markup in ordinary tests.
//!
//! Start reading at `Page::update` in `model`, and then see how `app` connects it to the browser. A
//! module may import only from earlier rows of the table below, so modules in the same row can't
//! import each other. `tests/library/layers.rs` enforces this rule.
//!
//! | Module | Purpose |
//! |---|---|
//! | `model` | Holds and updates the app's state, without accessing the browser |
//! | `browser` | Wraps the browser's APIs for the URL, saved settings, focus, and animation frames |
//! | `canvas` | Draws on a canvas |
//! | `state` | Provides shared access to the session, highlight, stored values, and frame scheduler |
//! | `widgets` | Provides reusable components |
//! | `stage`, `views`, `panels`, `timeline`, `runs`, `search`, `course`, `practice`, `explore`, `class`, `observed` | Implement the individual parts of the interface |
//! | `code` | Implements *Code* mode, which builds on the search and file handling |
//! | `app` | Assembles all the other modules into the app |
//!
//! Two folders in `src/` aren't part of the app. `library/` defines Kvorum's public Rust API, and
//! `bin/` contains the entry point for the command-line tool.

mod features;
mod rc_by_pointer;
mod ui;
mod cluster;
mod app;
mod browser;
mod model;
#[cfg(test)]
mod tests;

use web_sys::Element;

/// Mounts the page into the document; in a worker, which has none, it serves searches.
fn main() {
    // Cargo builds this binary for the native tests too. Ending here saves it from generating the
    // code of the whole app.
    if cfg!(not(target_arch = "wasm32")) {
        eprintln!("The page runs in a browser. Start it with `cargo xtask serve`.");
        std::process::exit(2);
    }
    // assets/boot.js tells the user. It also sees errors that a panic hook can't see.
    console_error_panic_hook::set_once();
    if browser::page::window().is_none() {
        return search::worker::serve();
    }
    browser::preferences::recall();
    let Some(document) = browser::page::document() else { return };
    let root = document.get_element_by_id("app").or_else(|| document.body().map(Element::from));
    let Some(root) = root else { return };
    if !app::visit::starts_without_deferred() {
        browser::deferred::on_failure(browser::deferred::show_load_failure);
        browser::deferred_styles::need();
        browser::deferred::ask();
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
