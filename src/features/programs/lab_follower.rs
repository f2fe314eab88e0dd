//! Follows the builds of `kvorum nodes FOLDER`: each new module plays the shown run again.

use gloo_timers::future::TimeoutFuture;
use kvorum_hub_protocol::{BuildState, LabStatus};
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::{go, lab_server, opened_link, storage, tab, url};
use crate::features::programs::module_runs;
use crate::features::programs::program_loader::fetch_module;
use crate::model::editor::EditorEvent;
use crate::model::run::programs::{Lab, ProgramEvent};
use crate::ui::session::Session;

/// The key in session storage for the server and the build that this tab has taken last. So a
/// reload changes no run.
const TAKEN_KEY: &str = "kvorum-lab";

/// How often to check whether the run may be changed, and whether a lost server is back, in
/// milliseconds.
const POLL_MS: u32 = 100;
const RECONNECT_DELAY_MS: u32 = 3_000;

/// Follows the server's lab for as long as the page is open.
pub(crate) fn start(session: &Session) {
    session.send(ProgramEvent::AwaitsLab);
    spawn_local(follow(session.clone()));
}

async fn follow(session: Session) {
    let mut known = String::new();
    loop {
        while !can_take_build(&session) {
            TimeoutFuture::new(POLL_MS).await;
        }
        let Some(lab) = lab_server::wait_for_status(&known).await else {
            session.send(ProgramEvent::Lab(None));
            known.clear();
            TimeoutFuture::new(RECONNECT_DELAY_MS).await;
            continue;
        };
        if lab.version() == known {
            continue;
        }
        let fetched = fetch_module(&session, lab.program.digest).await;
        if !can_take_build(&session) {
            // There may be a newer build by the time that this one could be taken.
            continue;
        }
        known = lab.version();
        match fetched {
            Err(why) => session.show_problem(why),
            Ok(()) if go::is_open(lab.program.digest) => take_build(&session, &lab),
            Ok(()) => {}
        }
        match &lab.build {
            BuildState::Failed(_) if session.state().module().is_some() => {
                session.send(EditorEvent::ShowModule)
            }
            BuildState::Failed(message) => session.show_problem(message),
            BuildState::Done | BuildState::Running => {}
        }
        session.send(ProgramEvent::Lab(Some(lab)));
    }
}

/// Whether the shown run is the user's own, and is not about to be replaced. The hub plays the run
/// of a hidden page.
fn can_take_build(session: &Session) -> bool {
    let state = session.state();
    let is_settled = !tab::is_hidden() && !state.is_loading() && state.run_ids().1.is_none();
    is_settled && !state.activity.owns_run() && state.observation().is_none()
}

fn take_build(session: &Session, lab: &LabStatus) {
    let taken = storage::session_get(TAKEN_KEY).unwrap_or_default();
    let previous = taken.strip_prefix(&format!("{} ", lab.server)).and_then(ModuleRef::parse);
    storage::session_set(TAKEN_KEY, &format!("{} {}", lab.server, lab.program));
    let is_first = matches!(session.state().programs.lab, Lab::Awaited);
    let is_asked = |name| is_first && url::has_parameter(name);
    let shows_other = (is_first && opened_link::run_or_trace().is_some()) || is_asked("stage");
    if previous == Some(lab.program) || shows_other {
        return;
    }
    let program =
        session.state().module().map_or(lab.program, |own| lab.program_for(own, previous));
    let nodes = lab.nodes.filter(|_| previous.is_none() && !is_asked("nodes"));
    module_runs::run(session, program, nodes);
    if previous.is_none() && !is_asked("mode") {
        session.send(EditorEvent::ShowModule);
    }
}
