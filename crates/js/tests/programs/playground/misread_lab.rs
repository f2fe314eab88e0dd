//! The laboratory's search over a lab whose log Kvorum has guessed wrong. JavaScript stands in for
//! the Go module, so that these tests don't need Go.

use std::sync::LazyLock;

use kvorum_determinism::digest::Digest;
use kvorum_js::JavaScript;
use kvorum_playground::Program;
use kvorum_search::Search;
use kvorum_search::background::shard::{Shard, WorkerReport};
use kvorum_search::background::worker_task::WorkerTask;
use kvorum_sim::program::module::{self, ModuleRef, Numbering, Part};
use kvorum_sim::program::{Context, Engine, Event, Failure, ProgramValue, Source, StepOutput};

use crate::playground::RAFT;

/// A correct Raft whose log is in a field that Kvorum doesn't read.
static WITHOUT_LOG: LazyLock<Source> = LazyLock::new(|| {
    Source::new(RAFT.replace("this.log", "this.book").replace(" log: ", " book: "))
});

/// The same program, with a `log` that's different on every node and means nothing.
static WITH_FALSE_LOG: LazyLock<Source> = LazyLock::new(|| {
    let false_log = "start(node) { this.log = [{ term: 1, command: node.id }];";
    Source::new(WITHOUT_LOG.text().replace("start(node) {", false_log))
});

struct StandInLab;

impl Engine for StandInLab {
    fn check(&self, _: &Source) -> Result<(), Failure> {
        Ok(())
    }

    fn step(
        &self,
        source: &Source,
        memory: Option<&ProgramValue>,
        context: &Context,
        event: &Event,
    ) -> StepOutput {
        let hides_log = source.module().is_some_and(|module| module.numbering.has_no_log);
        let program = if hides_log { &WITHOUT_LOG } else { &WITH_FALSE_LOG };
        JavaScript.step(program, memory, context, event)
    }
}

#[test]
fn a_violation_that_shows_only_in_a_guessed_field_is_not_reported() {
    module::install(&StandInLab);
    let lab = ModuleRef {
        digest: Digest(1),
        part: Part::Log,
        numbering: Numbering::default(),
        is_strict: false,
        node_count: None,
    };
    let program = Program { nodes: Vec::new(), source: lab.source() };
    let search = Search { max_nodes: 3, faults: Vec::new(), ..Search::for_programs() };

    // A single trial takes the false log at face value.
    let (trial, _) = search.record_after(0, &[program.clone().into_action()]);
    assert!(trial.finding.is_some());

    let mut reports = Vec::new();
    let shard = Shard { search, first: 0, stride: 1, end: 1 };
    WorkerTask { shard, program: Some(program) }.run(&mut |report| reports.push(report.clone()));

    // The worker runs the whole trial instead of stopping at the false alarm.
    let [WorkerReport::Ran { events, .. }, WorkerReport::Over] = reports[..] else {
        panic!("{reports:?}")
    };
    assert!(events > trial.events, "{events}");
}
