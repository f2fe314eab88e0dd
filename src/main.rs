//! Kvorum's page: a Yew app over the plain data of [`kvorum_playground::view`]. `trunk serve`
//! builds it.
//!
//! Beside it, `library/` lists what other programs may use, and `bin/` starts the command line.
//!
//! A module imports only from those above it in this list; those of the sixth line never import
//! each other (`tests/library/layers.rs`).
//!
//! | modules | content |
//! |---|---|
//! | `model` | the page's state, and the one function that changes it; it knows no browser |
//! | `browser` | the browser's interfaces: address, storage of settings, focus, frames |
//! | `canvas` | drawing on a canvas |
//! | `state` | handles that the parts share: the session, the highlight, stored values, the frame scheduler |
//! | `widgets` | parts that several modules use |
//! | `stage`, `views`, `panels`, `timeline`, `runs`, `search`, `course`, `practice`, `explore`, `class`, `observed` | the parts of the page |
//! | `code` | the mode *Code*, which uses the search and the files |
//! | `app` | composes the page; the only module that knows all |
//!
//! Nothing here decides anything about the cluster, and only this package knows a browser. It
//! compiles on every target, so its logic and markup have native tests (`src/tests`).

mod app;
mod browser;
mod canvas;
mod class;
mod code;
mod course;
mod explore;
mod model;
mod observed;
mod panels;
mod practice;
mod runs;
mod search;
mod stage;
mod state;
#[cfg(test)]
mod tests;
mod timeline;
mod views;
mod widgets;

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
