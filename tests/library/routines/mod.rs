//! The clients that run routines, driven by scripts.

#![allow(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod checkpoints;
mod counters;
mod locks;
mod processes;
mod random;
mod requests;
mod syntax;
mod transfers;

use kvorum_script::Runner;
use kvorum_sim::cluster::{Actor, ActorName, Anomaly, Cluster};

/// Runs a script on three nodes whose leader is n1, with the clients Ada and Bob. The first write is
/// entry 2. The test fails if an expectation isn't met or a property is violated.
fn run(script: &str) -> Runner {
    let mut runner = Runner::default();
    let setup = "cluster 3 seed 1\ntimeout n1\nwait leader\nclient Ada add\nclient Bob add";
    continue_run(&mut runner, &format!("{setup}\n{script}"));
    runner
}

fn continue_run(runner: &mut Runner, script: &str) {
    let script = format!("{script}\nexpect holds\nexpect linearizable");
    runner.run_script(&script).unwrap_or_else(|failure| panic!("{failure}"));
}

fn actor<'a>(cluster: &'a Cluster, name: &str) -> &'a Actor {
    cluster.actor_named(&ActorName::new(name).unwrap()).unwrap()
}

fn anomaly<'a>(runner: &'a Runner, name: &str) -> Option<&'a Anomaly> {
    actor(runner.run().cluster(), name).anomaly.as_ref().map(|(_, anomaly)| anomaly)
}
