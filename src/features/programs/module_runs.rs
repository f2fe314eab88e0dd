//! Starts, replays, and ends runs of Go modules.

use kvorum_playground::{Input, Program};
use kvorum_server_protocol::MAX_MODULE_NODES;
use kvorum_sim::cluster::{Action, ClusterConfig};
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::go;
use crate::features::programs::program_loader::fetch_module;
use crate::model::Event;
use crate::model::features::editor::EditorEvent;
use crate::model::features::programs::ProgramEvent;
use crate::ui::session::Session;

/// Handles a module that the user has opened. If a run is waiting for it, that run gets it.
/// Otherwise, the module is run and its source is shown.
pub(crate) fn supply_or_run(session: &Session, module: ModuleRef) {
    if session.state().wants_module(module.digest) {
        return session.send(ProgramEvent::Supplied(module.digest));
    }

    session.dismiss_notice();
    run(session, module, None);
    session.send(EditorEvent::ShowModule);
}

/// Replays the current run with `module`. Starts a new cluster instead if the run doesn't use a
/// module, if a real cluster is on screen, or if `requested_size` differs from the current size.
pub(crate) fn run(session: &Session, module: ModuleRef, requested_size: Option<u32>) {
    let ClusterConfig { nodes: current_size, seed } =
        session.playground().recording().cluster_config;
    let size = requested_size.unwrap_or(current_size);
    let is_same_cluster = session.observed().is_none() && size == current_size;

    let current_program = session.playground().program();
    match current_program {
        Some(program) if is_same_cluster && program.source.module().is_some() => {
            session.send(Input::Program(Program { source: module.source(), ..program }));
        }
        _ => {
            let config = ClusterConfig { nodes: size.min(MAX_MODULE_NODES), seed };
            session.send(Event::NewCluster(config, Some(Box::new(run_on_all_nodes(module)))));
        }
    }
}

fn run_on_all_nodes(module: ModuleRef) -> Input {
    Input::Program(Program { nodes: Vec::new(), source: module.source() })
}

/// Starts a new cluster that runs the current Go module, or else the lab's, or else the built-in
/// Raft. It keeps the paper's version of Raft if that was chosen.
pub(crate) fn start_cluster(session: &Session, nodes: u32, seed: u64) -> Result<(), String> {
    let module = session.state().module().or_else(|| session.state().lab().map(|lab| lab.program));
    let setup = match module.filter(|module| go::is_open(module.digest)) {
        Some(_) if nodes > MAX_MODULE_NODES => {
            return Err(format!("A Go module can run on at most {MAX_MODULE_NODES} nodes."));
        }
        Some(module) => Some(run_on_all_nodes(module)),
        None if session.playground().is_paper() => Some(Input::Together(Action::choose_raft(true))),
        None => None,
    };

    session.send(Event::NewCluster(ClusterConfig { nodes, seed }, setup.map(Box::new)));
    Ok(())
}

/// If the run uses a Go module, starts a new cluster without it.
pub(crate) fn close_module(session: &Session) {
    let ClusterConfig { nodes, seed } = session.playground().recording().cluster_config;
    if session.state().module().is_some() {
        // This only fails in a tab that mirrors another one, and such a tab has no editor.
        let _ = session.apply(Input::Restart { nodes, seed });
    }
}

/// Replays the current run with the lab's latest successful build.
pub(crate) fn run_latest_build(session: &Session) {
    let Some(lab) = session.state().lab() else { return };
    let Some(running) = session.state().module() else { return };
    let module = lab.program_for(running, Some(lab.program));

    let session = session.clone();
    spawn_local(async move {
        match fetch_module(&session, module.digest).await {
            Ok(()) => run(&session, module, None),
            Err(error) => session.show_problem(error),
        }
    });
}
