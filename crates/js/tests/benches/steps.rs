//! Measures how the time for one step of `content/programs/raft.js` depends on the length of the
//! log. Run it with `cargo bench -p js-tests --bench steps`.

use std::time::Instant;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_js::JavaScript;
use kvorum_raft::{ByNode, NodeId};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, Machine, ProgramStep, Workload};
use kvorum_sim::program::{Engine, ProgramValue, Source, install};

const MIN_STEPS: usize = 5_000;

fn main() {
    install(&JavaScript);
    println!("entries  µs per step");
    for log_length in [0, 100, 300, 1_000] {
        let steps = record_steps(log_length);
        println!("{log_length:7}  {:.1}", mean_step_micros(&steps));
    }
}

/// Runs a busy cluster until a log has `log_length` entries, and records the steps that follow.
fn record_steps(log_length: usize) -> Vec<ProgramStep> {
    let mut run = Run::new(ClusterConfig { nodes: 5, seed: 1 });
    run.cluster_mut().be_quiet();

    let source = Source::new(include_str!("../../../../content/programs/raft.js"));
    let workload = Workload {
        clients: 4,
        keys: 3,
        writes: Chance::from_ppm(500_000).unwrap_or_default(),
        every: Duration::from_millis(20),
        reads: Consistency::Linearizable,
    };
    for action in [Action::Program { nodes: Vec::new(), source }, Action::Clients(Some(workload))] {
        assert!(run.apply(&action).is_ok(), "{action}");
    }

    let longest_log_length = |run: &Run| {
        let node_states = run.cluster().machines().filter_map(Machine::shown);
        node_states.map(|state| state.log.len()).max().unwrap_or_default()
    };
    while longest_log_length(&run) < log_length {
        run.step();
    }

    let mut steps = Vec::new();
    while steps.len() < MIN_STEPS {
        run.step();
        steps.extend_from_slice(run.cluster().program_steps());
    }
    steps
}

/// Replays `steps` in the JavaScript engine, and returns the mean time per step in microseconds.
fn mean_step_micros(steps: &[ProgramStep]) -> f64 {
    let mut memories: ByNode<ProgramValue> = ByNode::new();

    #[expect(clippy::disallowed_methods, reason = "a benchmark has to read the real clock")]
    let started_at = Instant::now();
    for step in steps {
        // Continue from the memory that this node's previous step left, if there was one.
        let node: NodeId = step.node();
        let memory = memories.get(&node).or(step.memory.as_ref());
        let result = JavaScript.step(&step.source, memory, &step.context, &step.event);
        assert_eq!(result.failed, None);
        memories.insert(node, result.memory);
    }
    started_at.elapsed().as_secs_f64() * 1e6 / steps.len() as f64
}
