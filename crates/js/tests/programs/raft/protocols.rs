//! The protocols other than Raft: each works as a store, trials break only the expected properties,
//! and the app's search finds each classic failure. `KVORUM_SWEEPS=full STORMS=3000` runs more
//! trials.

use std::cell::Cell;

use kvorum_course::{PROTOCOLS, Protocol};
use kvorum_determinism::rng::Rng;
use kvorum_playground::{Bookmark, Program};
use kvorum_raft::NodeId;
use kvorum_script::examples::Example;
use kvorum_search::background::shard::{Shard, WorkerReport};
use kvorum_search::background::worker_task::WorkerTask;
use kvorum_search::{Replay, Search};
use kvorum_sim::check::{Property, Run};
use kvorum_sim::cluster::{Action, Status};
use kvorum_sim::program::ProgramValue;
use test_support::sweep;

use super::{run_script, source, trial_count};

const OTHER_PROTOCOLS: [&str; 4] = ["primary-backup", "quorum", "paxos", "two-phase-commit"];

fn program(name: &str) -> Program {
    Program { nodes: Vec::new(), source: source(&Example::program(name).unwrap()) }
}

#[test]
fn the_course_lists_four_protocols_after_raft() {
    assert_eq!(PROTOCOLS[1..].iter().map(|it| it.name).collect::<Vec<_>>(), OTHER_PROTOCOLS);
}

#[test]
fn each_protocol_has_at_most_200_lines() {
    for name in OTHER_PROTOCOLS {
        assert!(program(name).source.text().lines().count() <= 200, "{name}");
    }
}

#[test]
fn each_protocol_serves_requests_and_keeps_its_data_when_all_nodes_crash() {
    let script = "wait 100ms\nget a\nexpect answer not-found\ncas a 0 1\nexpect answer mismatch
        set a 1/2/3\ncas a 1/2 x\nexpect answer mismatch\ncas a 1/2/3 /\nexpect answer ok\nget a\nexpect answer value /
        set \"b c\" \"\"\nset d x\ndelete d\nexpect answer ok\ndelete d\nexpect answer not-found
        wait 200ms\nkill all\nrestart all\nwait 1s
        get a from n3\nexpect answer value /\nget \"b c\"\nexpect answer value \"\"\nget d\nexpect answer not-found\nexpect holds";

    for (name, nodes) in OTHER_PROTOCOLS.into_iter().flat_map(|name| [(name, 3), (name, 6)]) {
        let played =
            run_script(&format!("cluster {nodes} seed 1\nprogram example {name}\n{script}"));
        assert_eq!(played.err(), None, "{name} on {nodes} nodes");
    }
}

#[test]
fn quorum_paxos_and_two_phase_commit_stay_linearizable_under_faults() {
    let trials = trial_count(104);
    let search = Search { wanted: Some(Property::Linearizability), ..Search::for_programs() };

    for name in ["quorum", "paxos", "two-phase-commit"] {
        let first = [program(name).into_action()];
        for seed in sweep::sample(4, 0..trials) {
            let (report, _) = search.record_after(seed, &first);
            assert_eq!((report.finding, report.wrong_step), (None, None), "{name}, seed {seed}");
        }
    }
}

/// Trials write no pairs and send no `cas`, so this test has its own clients.
#[test]
fn multi_part_values_and_cas_stay_linearizable_under_faults() {
    let violates_linearizability = |name: &str, seed: u64| {
        let mut rng = Rng::new(seed, 0);
        let mut script = format!(
            "cluster 4 seed {seed}\nprogram example {name}\nnetwork loss 10% duplicate 10%\n\
             chaos 50%\n"
        );
        for client in 1..=40 {
            let [old, new] = [(); 2].map(|()| rng.range(0..=2)).map(|it| format!("{it}/{it}"));
            let request = match rng.range(0..=5) {
                0 => format!("cas a {old} {new}"),
                1 => "delete a".to_string(),
                2 | 3 => format!("set a {new}"),
                _ => "get a".to_string(),
            };
            script += &format!("as c{client} {request} &\nwait {}ms\n", rng.range(50..=400));
        }
        let mut run = run_script(&script).unwrap();
        run.audit();
        assert_eq!(run.violation_of(Property::Program), None, "{name}, seed {seed}");
        run.violation_of(Property::Linearizability).is_some()
    };

    for name in ["quorum", "paxos", "two-phase-commit"] {
        assert_eq!((0..6).find(|seed| violates_linearizability(name, *seed)), None, "{name}");
    }

    // The same workload does catch a faulty protocol.
    assert!((0..6).any(|seed| violates_linearizability("two-phase-commit-without-waiting", seed)));
}

/// The counterexamples that the app's first workers find, if the search is split among `workers`
/// workers. The small sweep plays only the first of them.
fn find_counterexamples(name: &str, workers: u64) -> Vec<Bookmark> {
    let weakness = Protocol::named(name).unwrap().weakness.as_ref().unwrap();
    let find = |first| {
        let shard = Shard { search: weakness.search(), first, stride: workers, end: 1_000 };
        let mut link = None;
        WorkerTask { shard, program: Some(program(weakness.example)) }.run(&mut |report| {
            if let WorkerReport::Small(find) = report {
                assert_eq!(find.property, weakness.property);
                assert!(find.after.actions <= 12, "{name}: {:?}", find.after);
                link = Some(find.link.clone());
            }
        });
        Bookmark::parse(&link.expect("a counterexample")).unwrap()
    };
    (0..sweep::size(1, workers)).map(find).collect()
}

/// Replays a counterexample with this example instead of its own program. Calls `observe` after
/// each event.
fn replay(found: &Bookmark, name: &str, observe: impl Fn(&Run)) -> Run {
    let mut replay = Replay::new(found.recording.cluster_config);
    let observe_and_continue = |run: &Run| {
        observe(run);
        true
    };
    for timed in &found.recording.actions {
        replay.pass(timed.when.at, observe_and_continue);
        match timed.action {
            Action::Program { .. } => replay.act(timed.when.at, &program(name).into_action()),
            _ => replay.act(timed.when.at, &timed.action),
        }
    }
    replay.pass(found.shown.at, observe_and_continue);
    replay.run().clone()
}

/// The actions of a counterexample, without the program and the requests.
fn faults(found: &Bookmark) -> Vec<String> {
    let actions = found.recording.actions.iter().map(|timed| &timed.action);
    let faults =
        actions.filter(|it| !matches!(it, Action::Program { .. } | Action::Request { .. }));
    faults.map(ToString::to_string).collect()
}

fn field(run: &Run, node: u32, name: &str) -> Option<ProgramValue> {
    run.cluster().machine(NodeId(node))?.memory()?.get(name).cloned()
}

#[test]
fn the_search_finds_two_primaries_after_a_partition() {
    for found in find_counterexamples("primary-backup", 4) {
        assert!(faults(&found).iter().any(|fault| fault.starts_with("partition")));
        let max_leaders = Cell::new(0);
        replay(&found, "primary-backup", |run| {
            let leads =
                |node: &u32| field(run, *node, "state") == Some(ProgramValue::text("leader"));
            max_leaders.set(max_leaders.get().max((1..=3).filter(leads).count()));
        });
        assert!(max_leaders.get() >= 2, "{}", found.recording);
    }
}

#[test]
fn the_search_finds_a_stale_quorum_read_without_write_back() {
    for found in find_counterexamples("quorum", 2) {
        let without = replay(&found, "quorum-without-write-back", |_| ());
        assert!(without.violation_of(Property::Linearizability).is_some());
        assert_eq!(replay(&found, "quorum", |_| ()).violations(), []);
    }
}

#[test]
fn the_search_finds_dueling_proposers_in_leaderless_paxos() {
    for found in find_counterexamples("paxos", 2) {
        assert_eq!(faults(&found), [""; 0]);
        let duel = replay(&found, "paxos-without-leader", |_| ());
        // The proposers keep outbidding each other, so the promised ballot grows.
        assert!(field(&duel, 3, "promised").and_then(|it| it.as_whole()) > Some(500));
        assert_eq!(replay(&found, "paxos", |_| ()).violations(), []);
    }
}

#[test]
fn the_search_finds_locks_held_for_a_crashed_coordinator() {
    for found in find_counterexamples("two-phase-commit", 4) {
        assert_eq!(faults(&found), ["kill n1"]);
        let run = replay(&found, "two-phase-commit", |_| ());
        // The participants are running, but one still holds a lock for n1.
        assert!(run.cluster().machines().skip(1).all(|it| it.status() == Status::Running));
        assert!(
            (2..=3).any(|node| field(&run, node, "lockedBy") == Some(ProgramValue::text("n1")))
        );
    }
}

#[test]
fn two_phase_commit_without_waiting_violates_linearizability() {
    let search = Search { wanted: Some(Property::Linearizability), ..Search::for_programs() };
    let first = [program("two-phase-commit-without-waiting").into_action()];

    assert!((100..200).any(|seed| search.record_after(seed, &first).0.finding.is_some()));
}
