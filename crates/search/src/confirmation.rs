//! Double-checks a violation that was found in a lab's fields, since Kvorum only guesses what those
//! fields mean.
//!
//! We continue the run in several ways while clients send requests. If a log is really wrong, that
//! should lead to something we can observe directly: a wrong applied entry or a wrong response.

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_script::recording::replay::step_to_time;
use kvorum_sim::check::{Run, Violation};
use kvorum_sim::cluster::{Action, Consistency, Link, Machine, Status, Workload};

/// Long enough for an election and some writes.
const PHASE_DURATION: Duration = Duration::from_secs(3);

/// Whether Kvorum seems to have mistaken another field for a lab's log. That's the case if
/// `violation` shows only in the fields, and nothing in the program's behavior confirms it.
pub fn is_log_misread(run: &Run, violation: &Violation) -> bool {
    let reads_log = run.cluster().module().is_some_and(|module| !module.numbering.has_no_log);
    reads_log && violation.rests_on_fields() && confirmation(run).is_none()
}

/// Looks for a violation that doesn't depend on guessing, either in this run or in a continuation.
pub fn confirmation(run: &Run) -> Option<Violation> {
    if let Some(violation) = run.observed_violation() {
        return Some(violation);
    }

    // Each continuation has two phases. The first either leaves the cluster as it is or isolates
    // one node, and the second restores the whole cluster.
    let restore = restoring_actions(run);
    let mut first_phases = vec![Vec::new()];
    for node in run.cluster().machines().map(Machine::id) {
        let mut isolate_node = restore.clone();
        isolate_node.push(Action::Partition(vec![vec![node]]));
        first_phases.push(isolate_node);
    }

    first_phases
        .into_iter()
        .find_map(|first_phase| continue_run(run.clone(), &[first_phase, restore.clone()]))
}

/// Returns the actions that get every node running again and heal the network.
fn restoring_actions(run: &Run) -> Vec<Action> {
    let revivals = run.cluster().machines().filter_map(|node| match node.status() {
        Status::Down => Some(Action::Restart(node.id())),
        Status::Paused => Some(Action::Resume(node.id())),
        Status::Running => None,
    });
    revivals.chain([Action::Heal]).collect()
}

/// Continues a run with active clients and the default network, and returns any violation that's
/// observed. Each phase applies its actions and then lets time pass.
fn continue_run(mut run: Run, phases: &[Vec<Action>]) -> Option<Violation> {
    let workload = Workload {
        clients: 3,
        keys: 2,
        writes: Chance::from_ppm(700_000)?,
        every: Duration::from_millis(100),
        reads: Consistency::Linearizable,
    };
    let setup = [Action::Network(Link::default().into()), Action::Clients(Some(workload))];

    for actions in phases {
        for action in setup.iter().chain(actions) {
            // A node that's already running rejects a restart, which is harmless.
            let _ = run.apply(action);
        }

        let deadline = run.cluster().now() + PHASE_DURATION;
        while run.observed_violation().is_none() && step_to_time(&mut run, deadline) {}
    }
    run.observed_violation()
}
