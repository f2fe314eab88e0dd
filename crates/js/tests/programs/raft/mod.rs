//! Runs Raft implementations and other protocols, written in JavaScript, in the simulator. This
//! module holds the helpers that the tests share.

#![allow(clippy::unwrap_used, reason = "a test that fails says where")]

mod causes;
mod exercises;
mod fillings;
mod floods;
mod gaps;
mod incidents;
mod mistakes;
mod mixed;
mod mutants;
mod names;
mod protocols;
mod reference;
mod scripts;
mod senders;
mod snapshots;
mod steered;
mod students;
mod styles;
mod violations;

use kvorum_diagnosis::Explanation;
use kvorum_js::JavaScript;
use kvorum_raft::NodeId;
use kvorum_raft::store::Word;
use kvorum_script::{Runner, Verbosity};
use kvorum_search::{BackgroundFaults, Report, Search, SteeredSearch};
use kvorum_sim::check::Run;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::{Source, install};

/// Runs one fault-injection trial with `program` on every node.
fn run_seed(program: &str, seed: u64) -> Report {
    run_seed_on(Vec::new(), program, seed)
}

/// Runs one fault-injection trial with `program` on `nodes`, or on every node if that's empty.
fn run_seed_on(nodes: Vec<NodeId>, program: &str, seed: u64) -> Report {
    Search::for_programs()
        .record_after(seed, &[Action::Program { nodes, source: source(program) }])
        .0
}

/// A program's source, with the engine that runs it installed.
fn source(program: &str) -> Source {
    install(&JavaScript);
    Source::new(program)
}

/// The number of trials that `STORMS` asks for, or else the default.
fn trial_count(default: u64) -> u64 {
    std::env::var("STORMS").map_or(default, |count| count.parse().unwrap())
}

/// Runs a steered search for about `events` events.
fn steered_search(program: &str, seed: u64, events: u64) -> SteeredSearch {
    let mut search =
        SteeredSearch::new(Search::for_programs(), BackgroundFaults::ALL, source(program), seed);
    search.run_while(|progress| progress.events < events);
    search
}

fn run_script(script: &str) -> Result<Run, String> {
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script(script).map_err(|failure| failure.to_string())?;
    Ok(runner.into_run())
}

/// Runs a script with the program on five nodes.
fn run_program(program: &str, script: &str) -> Result<Run, String> {
    run_script(&format!("cluster 5 seed 1\nprogram {}\n{script}", Word(program)))
}

/// The line numbers that an explanation blames, in its order.
fn cause_lines(explanation: &Explanation) -> Vec<u32> {
    explanation.causes.iter().map(|cause| cause.line).collect()
}

/// The sentence that gives the context for an explanation's causes.
#[track_caller]
fn background(explanation: &Explanation) -> &str {
    explanation.background.as_deref().expect("the explanation has a background")
}
