//! Loads the JavaScript engine and the Go modules that programs need in order to run.

use gloo_timers::future::TimeoutFuture;
use js_sys::Uint8Array;
use kvorum_determinism::digest::Digest;
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{dev_server, engine, go, load_failure};
use crate::features::programs::lab_server;
use crate::model::LoadState;
use crate::model::features::programs::modules::digests;
use crate::model::features::programs::{NO_ENGINE, ProgramEvent};
use crate::ui::session::Session;

/// How often to check whether the engine has loaded.
const POLL_INTERVAL_MS: u32 = 20;

/// Starts loading the JavaScript engine, and reports its progress to the session.
#[inline(never)]
pub(crate) fn load_engine(session: Session) {
    let loading = engine::load();
    session.send(ProgramEvent::Engine(LoadState::Loading));

    spawn_local(async move {
        dev_server::wait_for_engine(|| session.send(ProgramEvent::EngineIsBuilding)).await;
        let state = if loading.await { LoadState::Loaded } else { LoadState::Failed };
        session.send(ProgramEvent::Engine(state));
    });
}

/// Loads the JavaScript engine and waits until it's ready. The error is a message for the user.
pub(crate) async fn await_engine(session: &Session) -> Result<(), &'static str> {
    let engine_state = || session.state().programs.engine();
    session.send(ProgramEvent::LoadEngine);
    while engine_state() == LoadState::Loading {
        TimeoutFuture::new(POLL_INTERVAL_MS).await;
    }

    if engine_state() == LoadState::Loaded { Ok(()) } else { Err(load_failure::explain(NO_ENGINE)) }
}

/// Fetches the modules that a run is waiting for and reports the outcome. It then fetches those of
/// the run's other branches in the background.
#[inline(never)]
pub(crate) fn fetch_modules(session: Session, needed: Vec<Digest>, for_all_branches: Vec<Digest>) {
    report_open_modules(&session, &needed);

    spawn_local(async move {
        let mut last_error = None;
        for digest in &needed {
            if let Err(error) = fetch_module(&session, *digest).await {
                last_error = Some(error);
            }
        }
        report_open_modules(&session, &needed);
        session.send(ProgramEvent::Fetched(needed.clone(), last_error));

        for digest in for_all_branches.into_iter().filter(|digest| !needed.contains(digest)) {
            // If this fails, only the branch that uses the module is unavailable.
            let _ = fetch_module(&session, digest).await;
        }
    });
}

fn report_open_modules(session: &Session, modules: &[Digest]) {
    let open = modules.iter().copied().filter(|digest| go::is_open(*digest)).collect();
    session.send(ProgramEvent::Opened(open));
}

/// Downloads and opens a module unless it's already open. It isn't an error if the server doesn't
/// have it.
pub(crate) async fn fetch_module(session: &Session, digest: Digest) -> Result<(), String> {
    if go::is_open(digest) {
        return Ok(());
    }

    if let Some(file) = lab_server::fetch_module(digest).await {
        open_module(session, &file).await?;
    }
    Ok(())
}

/// Opens the module in `file` without running it, and closes modules that are no longer needed. The
/// error is a message for the user.
pub(crate) async fn open_module(session: &Session, file: &Uint8Array) -> Result<ModuleRef, String> {
    let module = go::open(file).await?;

    let programs_in_use =
        [session.playground().archive().programs(), session.playground().programs_to_open()];
    go::close_unneeded(&digests(&programs_in_use.concat()));
    Ok(module)
}
