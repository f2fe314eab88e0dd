//! How long a step of `content/programs/raft.js` takes, by the length of its log:
//! `cargo bench -p kvorum-js`.

use std::time::Instant;

use kvorum_determinism::rng::Chance;
use kvorum_determinism::time::Duration;
use kvorum_js::JavaScript;
use kvorum_raft::{ByNode, NodeId};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::{Action, ClusterConfig, Consistency, ProgramStep, Server, Workload};
use kvorum_sim::program::{Engine, ProgramValue, Source, install};

const STEPS: usize = 5_000;

fn main() {
    install(&JavaScript);
    println!("entries  µs of a step");
    for entries in [0, 100, 300, 1_000] {
        println!("{entries:7}  {:.1}", micros(&steps(entries)));
    }
}

/// The steps of a busy cluster whose logs have so many entries.
fn steps(entries: usize) -> Vec<ProgramStep> {
    let mut run = Run::new(ClusterConfig { nodes: 5, seed: 1 });
    run.cluster_mut().be_quiet();
    let source = Source::new(include_str!("../../../content/programs/raft.js"));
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
    let longest = |run: &Run| {
        let shown = run.cluster().servers().filter_map(Server::shown);
        shown.map(|shown| shown.log.len()).max().unwrap_or_default()
    };
    while longest(&run) < entries {
        run.step();
    }
    let mut steps = Vec::new();
    while steps.len() < STEPS {
        run.step();
        steps.extend_from_slice(run.cluster().program_steps());
    }
    steps
}

/// The mean time of a step. Each step continues from the memory that its node's previous step left.
fn micros(steps: &[ProgramStep]) -> f64 {
    let mut memories: ByNode<ProgramValue> = ByNode::new();
    #[expect(clippy::disallowed_methods, reason = "it measures")]
    let begin = Instant::now();
    for step in steps {
        let node: NodeId = step.node();
        let memory = memories.get(&node).or(step.memory.as_ref());
        let stepped = JavaScript.step(&step.source, memory, &step.context, &step.event);
        assert_eq!(stepped.failed, None);
        memories.insert(node, stepped.memory);
    }
    begin.elapsed().as_secs_f64() * 1e6 / steps.len() as f64
}
