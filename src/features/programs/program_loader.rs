//! Loads what programs need: the JavaScript engine, and Go modules.

use gloo_timers::future::TimeoutFuture;
use js_sys::Uint8Array;
use kvorum_determinism::digest::Digest;
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{dev_server, engine, go, lab_server, load_failure};
use crate::model::LoadState;
use crate::model::run::modules::digests;
use crate::model::run::programs::{NO_ENGINE, ProgramEvent};
use crate::ui::session::Session;

/// How often to check whether the engine has loaded.
const POLL_MS: u32 = 20;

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

/// Loads the engine, and waits for it. Fails with a sentence for the user.
pub(crate) async fn await_engine(session: &Session) -> Result<(), &'static str> {
    let state = || session.state().programs.engine();
    session.send(ProgramEvent::LoadEngine);
    while state() == LoadState::Loading {
        TimeoutFuture::new(POLL_MS).await;
    }
    (state() == LoadState::Loaded).then_some(()).ok_or_else(|| load_failure::explain(NO_ENGINE))
}

#[inline(never)]
pub(crate) fn fetch_modules(session: Session, needed: Vec<Digest>, for_all_branches: Vec<Digest>) {
    let open = |all: &[Digest]| all.iter().copied().filter(|digest| go::is_open(*digest)).collect();
    session.send(ProgramEvent::Opened(open(&needed)));
    spawn_local(async move {
        let mut problem = None;
        for digest in &needed {
            problem = fetch_module(&session, *digest).await.err().or(problem);
        }
        session.send(ProgramEvent::Opened(open(&needed)));
        session.send(ProgramEvent::Fetched(needed.clone(), problem));
        for digest in for_all_branches.into_iter().filter(|digest| !needed.contains(digest)) {
            // Without its module, only that branch is refused.
            let _ = fetch_module(&session, digest).await;
        }
    });
}

/// Opens a module if the page's server has it.
pub(crate) async fn fetch_module(session: &Session, digest: Digest) -> Result<(), String> {
    let file = if go::is_open(digest) { None } else { lab_server::fetch_module(digest).await };
    match file {
        Some(file) => open_module(session, &file).await.map(drop),
        None => Ok(()),
    }
}

/// Makes the module in a file available, without running it. Fails with a sentence for the user.
pub(crate) async fn open_module(session: &Session, file: &Uint8Array) -> Result<ModuleRef, String> {
    let program = go::open(file).await?;
    let sources =
        [session.playground().archive().programs(), session.playground().programs_to_open()];
    go::close_unneeded(&digests(&sources.concat()));
    Ok(program)
}
