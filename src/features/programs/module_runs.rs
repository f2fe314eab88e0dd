//! Begins, replays and ends runs of Go modules.

use kvorum_hub_protocol::MAX_MODULE_NODES;
use kvorum_playground::{Input, Program};
use kvorum_sim::cluster::{Action, ClusterConfig};
use kvorum_sim::program::module::ModuleRef;
use wasm_bindgen_futures::spawn_local;

use crate::browser::go;
use crate::features::programs::program_loader::fetch_module;
use crate::model::editor::EditorEvent;
use crate::model::run::programs::ProgramEvent;
use crate::ui::session::Session;

/// Gives a module that the user has opened to the run that waits for it, or else runs it.
pub(crate) fn supply_or_run(session: &Session, program: ModuleRef) {
    if session.state().wants_module(program.digest) {
        return session.send(ProgramEvent::Supplied(program.digest));
    }
    session.forget_notice();
    run(session, program, None);
    session.send(EditorEvent::ShowModule);
}

/// Plays the shown run again with this module. If the run has no module, or another size than
/// `nodes`, begins a new one.
pub(crate) fn run(session: &Session, program: ModuleRef, nodes: Option<u32>) {
    let ClusterConfig { nodes: size, seed } = session.playground().recording().cluster_config;
    let own = session.playground().program().filter(|own| own.source.module().is_some());
    let is_same_cluster = session.observed().is_none() && nodes.is_none_or(|nodes| nodes == size);
    let result = match own.filter(|_| is_same_cluster) {
        Some(own) => session.apply(Input::Program(Program { source: program.source(), ..own })),
        None => begin(session, program, nodes.unwrap_or(size).min(MAX_MODULE_NODES), seed),
    };
    result.unwrap_or_else(|why| session.show_problem(why));
}

fn begin(session: &Session, program: ModuleRef, nodes: u32, seed: u64) -> Result<(), String> {
    session.apply(Input::Restart { nodes, seed })?;
    session.apply(Input::Program(Program { nodes: Vec::new(), source: program.source() }))
}

/// Begins a new cluster. Its nodes run the module of the shown run or the served lab, if there is
/// one.
pub(crate) fn begin_cluster(session: &Session, nodes: u32, seed: u64) -> Result<(), String> {
    let program = session.state().module().or_else(|| session.state().lab().map(|lab| lab.program));
    match program.filter(|program| go::is_open(program.digest)) {
        None => {
            let paper =
                session.playground().is_paper().then(|| Input::Together(Action::choose_raft(true)));
            [Input::Restart { nodes, seed }]
                .into_iter()
                .chain(paper)
                .try_for_each(|input| session.apply(input))
        }
        Some(_) if nodes > MAX_MODULE_NODES => {
            Err(format!("A Go module can run on at most {MAX_MODULE_NODES} nodes."))
        }
        Some(program) => begin(session, program, nodes, seed),
    }
}

/// Replaces a run of a module by a new cluster without one.
pub(crate) fn leave(session: &Session) {
    let ClusterConfig { nodes, seed } = session.playground().recording().cluster_config;
    if session.state().module().is_some() {
        // Only a mirror refuses this, and it has no editor.
        let _ = session.apply(Input::Restart { nodes, seed });
    }
}

/// Plays the shown run again with the lab's last build.
pub(crate) fn run_last_build(session: &Session) {
    if let Some((lab, own)) = session.state().lab().zip(session.state().module()) {
        let (session, program) = (session.clone(), lab.program_for(own, Some(lab.program)));
        spawn_local(async move {
            match fetch_module(&session, program.digest).await {
                Ok(()) => run(&session, program, None),
                Err(why) => session.show_problem(why),
            }
        });
    }
}
