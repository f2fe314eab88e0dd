//! Saves the run as a file, opens links, and listens for dropped files.

use gloo_events::{EventListener, EventListenerOptions};
use kvorum_playground::SavedRun;
use kvorum_trace::simulated::with_trace;
use wasm_bindgen::{JsCast, JsValue};
use web_sys::DragEvent;

use crate::browser::download::{download, file_name};
use crate::browser::files::files_in;
use crate::browser::{deferred, dom, tab, url};
use crate::features::course::walkthrough::stored;
#[cfg(feature = "extras")]
use crate::features::runs::opening;
use crate::features::shared::opened_link;
use crate::model::Event;
use crate::model::features::homework::state::HomeworkEvent;
use crate::ui::session::Session;

/// Downloads the run with all its branches. If it runs a Go module, the file also includes the
/// current branch's trace, so that it can be opened without the module.
pub(crate) fn download_run(session: &Session, run_name: &str) {
    let run = session.playground().saved_run();
    download_saved_run(session, &run, run_name);
}

/// Like [`download_run`], but for a copy of the run that was made earlier.
pub(super) fn download_saved_run(session: &Session, run: &SavedRun, run_name: &str) {
    let playground = session.playground();
    let mut text = run.to_string();

    let has_go_module = session.state().module().is_some();
    if has_go_module && let Some(branch) = run.archive.branches.get(run.archive.current) {
        text = with_trace(text, &branch.recording, playground.simulation_version(), branch.played);
    }

    download(&file_name(run_name, "kvorum"), &text);
}

/// Opens the homework in the URL, unless its dialog would cover a problem that the student was
/// solving before a reload.
pub(crate) fn open_homework_at_startup(session: &Session) {
    let state = session.state();
    let resumes_practice = state.was_practicing_before_reload();
    let is_known = opened_link::homework().as_ref() == Some(&state.homework.assignment_link);
    drop(state);

    if !(resumes_practice && is_known) {
        open_linked_homework(session);
    }
}

/// Opens the assignment or submission that the URL links to, if any.
fn open_linked_homework(session: &Session) {
    if let Some(link) = opened_link::homework() {
        session.send(HomeworkEvent::OpenLink(link));
    }
}

/// Opens whatever the URL's fragment links to, after it has changed while the app is running.
#[inline(never)]
fn open_changed_fragment(session: &Session) {
    // A restarted class has a new host token, which the app reads only at startup.
    let has_host_token = url::fragment().is_some_and(|fragment| {
        fragment.trim_start_matches('#').starts_with(opened_link::HOST_TOKEN_MARK)
    });
    if has_host_token {
        return tab::reload();
    }

    open_linked_homework(session);

    let run_or_trace_link = opened_link::run_or_trace();
    if opened_link::walkthrough().is_some() {
        stored::start_from_url(session, false);
    } else if let Some(link) = run_or_trace_link {
        session.send(Event::Link(link));
    }
}

/// Listens for dropped files and for changes to the URL's fragment. The code that opens them isn't
/// in the initial download (see `later.txt`), so the handlers wait for it to load.
pub(crate) fn listen(session: &Session) -> Vec<EventListener> {
    let Some(window) = dom::window() else { return Vec::new() };
    let options = EventListenerOptions::enable_prevent_default();

    // The browser allows a drop only if `dragover` is canceled.
    let on_drag_over = EventListener::new_with_options(&window, "dragover", options, |event| {
        if event.dyn_ref::<DragEvent>().is_some_and(has_files) {
            event.prevent_default();
        }
    });

    let drop_session = session.clone();
    let on_drop = EventListener::new_with_options(&window, "drop", options, move |event| {
        let Some(event) = event.dyn_ref::<DragEvent>().filter(|event| has_files(event)) else {
            return;
        };
        event.prevent_default();

        let session = drop_session.clone();
        let files = files_in(event.data_transfer().and_then(|transfer| transfer.files()));
        cfg_select! {
            feature = "extras" => deferred::load_then(move || opening::open_all(session, files)),
            _ => session.show_problem(
                "The code that opens files is still being built. Try “Open a file…” in “Saved runs…”.",
            ),
        }
    });

    let session = session.clone();
    let on_hash_change = EventListener::new(&window, "hashchange", move |_| {
        let session = session.clone();
        deferred::load_then(move || open_changed_fragment(&session));
    });

    vec![on_drag_over, on_drop, on_hash_change]
}

/// Whether the user is dragging files, as opposed to text or a link.
fn has_files(event: &DragEvent) -> bool {
    let types = event.data_transfer().map(|transfer| transfer.types());
    types.is_some_and(|types| types.includes(&JsValue::from_str("Files"), 0))
}
