//! Tests that each step of a compiled Go module depends only on the node's memory and the event
//! being handled, regardless of which instances are in the cache.

use std::path::Path;

use kvorum_determinism::rng::{Chance, Rng};
use kvorum_determinism::time::{Duration, Time};
use kvorum_lab::{Lab, Survey};
use kvorum_raft::NodeId;
use kvorum_script::recording::replay::step_to_time;
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, Workload};

const SECONDS: u64 = 24;

/// Runs one second, which begins with a fault or a repair.
fn run_second(run: &mut Run, second: u64) {
    let faults = [Action::Kill(NodeId(3)), Action::Timeout(NodeId(1)), Action::Restart(NodeId(3))];
    run.apply(&faults[(second % 3) as usize]).expect("a valid action");
    while step_to_time(run, Time::ZERO + Duration::from_secs(second + 1)) {}
}

#[test]
#[ignore = "needs Go"]
fn saved_copies_of_a_run_replay_identically_in_any_order_and_on_any_thread() {
    // Build and load a Go lab.
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/labs/fixed-leader");
    let module = kvorum_lab::build(&Lab::find(&folder).unwrap()).unwrap().module;
    kvorum_lab::load(&module).unwrap();

    // Run it on three nodes, with one client whose requests are 70% writes.
    let writes = Chance::from_ppm(700_000).unwrap();
    let every = Duration::from_millis(200);
    let clients = Workload { clients: 1, keys: 2, writes, every, reads: Consistency::Linearizable };
    let mut run = Run::about(ClusterConfig { nodes: 3, seed: 4 }, None);
    let source = Survey::of(&module).unwrap().program.source();
    run.apply(&Action::Program { nodes: Vec::new(), source }).unwrap();
    run.apply(&Action::Clients(Some(clients))).unwrap();

    // Save a copy of the run after every second.
    let mut saved_runs = vec![run.clone()];
    for second in 0..SECONDS {
        run_second(&mut run, second);
        saved_runs.push(run.clone());
    }
    assert!(run.violation().is_none(), "{:?}", run.violation());
    assert!(run.cluster().events() > 5_000, "the run must be long enough to have checkpoints");

    // Running a random copy for one second must reproduce the next copy.
    let assert_replays_match = |seed| {
        let mut rng = Rng::new(seed, 0);
        for second in (0..20).map(|_| rng.range(0..=SECONDS - 1)) {
            let mut copy = saved_runs[second as usize].clone();
            run_second(&mut copy, second);
            assert_eq!(
                copy.cluster().digest(),
                saved_runs[second as usize + 1].cluster().digest(),
                "{second}"
            );
        }
    };
    assert_replays_match(1);
    std::thread::scope(|scope| drop(scope.spawn(|| assert_replays_match(2))));
}
