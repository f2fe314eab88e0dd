//! Follows the builds of `kvorum nodes FOLDER`, and replays the run with each new module.

use gloo_timers::future::TimeoutFuture;
use kvorum_server_protocol::{BuildState, LabStatus};
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{go, storage, tab, url};
use crate::features::programs::lab_server;
use crate::features::programs::module_runs;
use crate::features::programs::program_loader::fetch_module;
use crate::features::shared::opened_link;
use crate::model::features::editor::EditorEvent;
use crate::model::features::programs::{Lab, ProgramEvent};
use crate::ui::session::Session;

/// The session storage key for the server and the build that this tab applied last. It keeps a
/// reload from applying the same build again and changing the run.
const APPLIED_BUILD_KEY: &str = "kvorum-lab";

const POLL_INTERVAL_MS: u32 = 100;
const RECONNECT_DELAY_MS: u32 = 3_000;

/// Follows the server's builds for as long as the tab is open.
pub(crate) fn start(session: &Session) {
    session.send(ProgramEvent::AwaitsLab);
    spawn_local(follow_builds(session.clone()));
}

async fn follow_builds(session: Session) {
    let mut known_version = String::new();
    loop {
        while !can_apply_build(&session) {
            TimeoutFuture::new(POLL_INTERVAL_MS).await;
        }

        let Some(lab) = lab_server::wait_for_status(&known_version).await else {
            // The server is gone, but the user may start it again.
            session.send(ProgramEvent::Lab(None));
            known_version.clear();
            TimeoutFuture::new(RECONNECT_DELAY_MS).await;
            continue;
        };
        if lab.version() == known_version {
            continue;
        }

        let fetched = fetch_module(&session, lab.program.digest).await;
        if !can_apply_build(&session) {
            // Start over, because there may be a newer build by the time one can be applied.
            continue;
        }

        known_version = lab.version();
        match fetched {
            Err(error) => session.show_problem(error),
            Ok(()) if go::is_open(lab.program.digest) => apply_build(&session, &lab),
            Ok(()) => {}
        }
        show_any_build_error(&session, &lab);
        session.send(ProgramEvent::Lab(Some(lab)));
    }
}

/// Whether the run on screen is the user's own and isn't about to be replaced. A hidden tab has to
/// wait, because the Kvorum server takes over its run.
fn can_apply_build(session: &Session) -> bool {
    let state = session.state();
    let (_, opening_run) = state.run_ids();
    let is_settled = !tab::is_hidden() && !state.is_loading() && opening_run.is_none();
    is_settled && !state.activity.owns_run() && state.observation().is_none()
}

/// Runs the lab's latest build, unless this tab has already done so.
fn apply_build(session: &Session, lab: &LabStatus) {
    let previous_build = replace_applied_build(lab);
    if previous_build == Some(lab.program) {
        return;
    }

    // When the app has just opened, whatever the URL asks for takes priority over the lab.
    let is_startup = matches!(session.state().programs.lab, Lab::Awaited);
    let url_sets = |parameter| is_startup && url::has_parameter(parameter);
    let url_opens_run = is_startup && opened_link::run_or_trace().is_some();
    if url_opens_run || url_sets("stage") {
        return;
    }

    let is_first_build = previous_build.is_none();
    let running = session.state().module();
    let module = running.map_or(lab.program, |running| lab.program_for(running, previous_build));
    let cluster_size = if is_first_build && !url_sets("nodes") { lab.nodes } else { None };
    module_runs::run(session, module, cluster_size);

    if is_first_build && !url_sets("mode") {
        session.send(EditorEvent::ShowModule);
    }
}

/// Records the lab's build as applied. Returns the previous one, if it came from the same server.
fn replace_applied_build(lab: &LabStatus) -> Option<ModuleRef> {
    let stored = storage::session_get(APPLIED_BUILD_KEY).unwrap_or_default();
    storage::session_set(APPLIED_BUILD_KEY, &format!("{} {}", lab.server, lab.program));
    stored.strip_prefix(&format!("{} ", lab.server)).and_then(ModuleRef::parse)
}

/// Shows a failed build's error in the module's panel, or in a notice if the run has no module.
fn show_any_build_error(session: &Session, lab: &LabStatus) {
    let BuildState::Failed(message) = &lab.build else { return };
    if session.state().module().is_some() {
        session.send(EditorEvent::ShowModule);
    } else {
        session.show_problem(message);
    }
}
