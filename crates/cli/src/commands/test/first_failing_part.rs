//! Finds the earliest part of a lab that a failure needs. Each part includes those before it, so
//! the search of part D can find a mistake in elections.
//!
//! The witness is the same run, played as an earlier part. In C the service takes no snapshot, in
//! B no node restarts, and in A no command reaches `Start`.

use std::mem::discriminant;

use kvorum_determinism::time::Duration;
use kvorum_script::recording::TimedAction;
use kvorum_script::recording::replay::{step_to_instant, step_to_time};
use kvorum_search::ShrunkRun;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, Server};
use kvorum_sim::program::module::{ModuleRef, Part};

use crate::bug_search::on_all_nodes;

/// How much later the run may fail as an earlier part.
const GRACE: Duration = Duration::from_secs(1);

/// The first part before its own in which a run fails in the same way. `failed` is that run at its
/// violation.
pub(super) fn of(small: &ShrunkRun, failed: &Run) -> Option<Part> {
    let module = failed.cluster().module().filter(|module| module.part != Part::LinKv)?;
    let symptom = |run: &Run| {
        let (_, violation) = run.violation_of(small.violation.property)?;
        let crash = run.cluster().servers().find_map(Server::failure);
        Some((discriminant(&violation.evidence), crash.map(|failure| failure.place)))
    };
    let wanted = Some(symptom(failed)?);
    Part::OF_LAB.into_iter().filter(|part| *part < module.part).find(|&part| {
        let fails =
            |placing| symptom(&play(small, ModuleRef { part, ..module }, placing)) == wanted;
        fails(Placing::ByEvents) || fails(Placing::ByTime)
    })
}

/// Where a replay puts the actions. Events repeat a race exactly, unless the earlier part has other
/// events.
#[derive(Clone, Copy)]
enum Placing {
    ByEvents,
    ByTime,
}

fn play(small: &ShrunkRun, module: ModuleRef, placing: Placing) -> Run {
    let property = small.violation.property;
    let mut run = Run::about(small.recording.cluster_config, Some(property));
    for TimedAction { when, action } in &small.recording.actions {
        match placing {
            Placing::ByTime if when.events > 0 => while step_to_time(&mut run, when.at) {},
            _ => while step_to_instant(&mut run, *when) {},
        }
        // An action is refused if its message does not exist in this run.
        let _ = match action {
            Action::Program { .. } => run.apply(&on_all_nodes(module.source())),
            Action::Restart(_) if !module.part.needs_disk() => continue,
            _ => run.apply(action),
        };
    }
    while run.violation_of(property).is_none() && step_to_time(&mut run, small.shown.at + GRACE) {}
    run
}
