//! The laboratory's search over a program.

use kvorum_determinism::time::RealTime;
use kvorum_playground::{Input, Program};
use kvorum_raft::NodeId;
use kvorum_search::Search;
use kvorum_search::background::coordinator::{Coordinator, SearchPhase, SearchUpdate};
use kvorum_search::background::shard::{Shard, WorkerReport};
use kvorum_search::background::worker_task::WorkerTask;
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Action;
use kvorum_sim::program::Source;

use crate::playground::{FAILS_ON_REQUEST, RAFT, apply_and_finish, running_on};

fn on_all_nodes(text: &str) -> Program {
    Program { nodes: Vec::new(), source: Source::new(text) }
}

/// A shard that covers the seeds `0..end`.
fn shard(end: u64) -> Shard {
    Shard { search: Search::for_programs(), first: 0, stride: 1, end }
}

#[test]
fn a_worker_task_round_trips_through_text() {
    // The source contains line breaks and the word `program`, which the task's format also uses.
    let text = "\n({\r\n program: 1 })\n";
    let on_two_nodes = Program { nodes: vec![NodeId(1), NodeId(3)], source: Source::new(text) };

    for program in [None, Some(on_all_nodes(text)), Some(on_two_nodes)] {
        let task = WorkerTask { shard: shard(9), program };
        assert_eq!(WorkerTask::parse(&task.to_string()), Some(task));
    }
}

#[test]
fn a_worker_task_with_an_invalid_node_name_is_rejected() {
    let text = format!("{}\nprogram x\n({{}})", shard(9));

    assert_eq!(WorkerTask::parse(&text), None);
}

#[test]
fn a_counterexample_opens_as_a_run_that_begins_by_loading_the_program() {
    let mut playground = running_on(&[], "({})");
    let mut coordinator = Coordinator::default();
    let search = Search::for_programs();
    let now = RealTime::ZERO;

    // Search three seeds with one worker, whose task includes the faulty program.
    coordinator.set_program(Some(on_all_nodes(FAILS_ON_REQUEST)));
    let (worker, shard) = coordinator.begin(&search, 0..3, 1, now).remove(0);
    let task = WorkerTask::parse(&coordinator.order(shard).to_string()).unwrap();
    assert!(task.program.is_some());

    // The worker finds a counterexample and shrinks it.
    let mut update = SearchUpdate::Progress;
    task.run(&mut |report| update = coordinator.hear(worker, &report.to_string(), now));
    let SearchUpdate::Opens(archive) = update else { panic!("{coordinator:?}") };
    let SearchPhase::Found(found) = coordinator.status().phase.clone() else {
        panic!("{coordinator:?}")
    };
    assert!(found.after < found.before, "{found:?}");

    // Opening it loads the program and points to the line that fails.
    apply_and_finish(&mut playground, Input::open(*archive)).unwrap();
    apply_and_finish(&mut playground, Input::Seek(found.at)).unwrap();
    assert_eq!(
        playground.recording().actions[0].action,
        Action::Program { nodes: Vec::new(), source: Source::new(FAILS_ON_REQUEST) }
    );
    assert_eq!(playground.wrong_step().unwrap().lines[0].0, 8);

    // The next search continues after that seed, unless the program has changed.
    assert_eq!(coordinator.first_seed(&search, 0), found.seed + 1);
    coordinator.set_program(Some(on_all_nodes("({})")));
    assert_eq!(coordinator.first_seed(&search, 0), 0);
}

#[test]
fn a_worker_reports_each_seed_with_the_same_event_count_as_a_direct_search() {
    let setup = [running_on(&[], "({})").recording().actions[0].action.clone()];
    // An empty program elects no leader, so it never violates this property.
    let mut shard = shard(2);
    shard.search.wanted = Some(Property::ElectionSafety);

    let run_directly = |seed| WorkerReport::Ran {
        runs: 1,
        events: shard.search.record_after(seed, &setup).0.events,
    };
    let expected = [run_directly(0), run_directly(1), WorkerReport::Over];

    let mut reports = Vec::new();
    let task = WorkerTask { shard, program: Some(on_all_nodes("({})")) };
    task.run(&mut |report| reports.push(report.clone()));

    assert_eq!(reports, expected);
}

/// Searches one seed for a stall of `program` on three nodes, and returns the worker's last report.
fn search_for_stall(program: &str, seed: u64) -> Option<WorkerReport> {
    let shard = Shard { search: stall_search(), first: seed, stride: 1, end: seed + 1 };
    let mut last_report = None;
    WorkerTask { shard, program: Some(on_all_nodes(program)) }
        .run(&mut |report| last_report = Some(report.clone()));
    last_report
}

fn stall_search() -> Search {
    Search {
        wanted: Some(Property::Liveness),
        max_nodes: 3,
        faults: Vec::new(),
        ..Search::for_programs()
    }
}

#[test]
fn a_worker_reports_a_lasting_stall_but_not_one_that_happened_by_chance() {
    // With only two possible election timeouts, votes often split, but not forever.
    let unlucky = RAFT.replace(
        "ELECTION_MIN + node.random() * (ELECTION_MAX - ELECTION_MIN)",
        "node.random() < 0.15 ? 1000 : 1500",
    );
    let setup = [running_on(&[], &unlucky).recording().actions[0].action.clone()];
    let stalls = |seed: &u64| stall_search().record_after(*seed, &setup).0.finding.is_some();
    let seed = (0..20).find(stalls).expect("a run that misses the deadline");

    assert_eq!(search_for_stall(&unlucky, seed), Some(WorkerReport::Over));
    assert!(matches!(search_for_stall("({})", seed), Some(WorkerReport::Small(_))));
}
