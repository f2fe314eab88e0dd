//! Clusters in which some nodes run `raft.js` and the others the built-in Raft.

use expect_test::expect;
use kvorum_raft::NodeId;
use kvorum_raft::store::Word;

use super::mistakes::{Mistake, RAFT};
use super::{run_script, run_seed_on};

/// With n3 down, each majority needs both kinds of nodes.
#[test]
fn programs_and_built_in_nodes_elect_and_replicate_to_each_other() {
    let script = "kill n3\ntimeout n1\nwait leader\nexpect n1 leads\nexpect vote n1 on n2
        set color blue\ncas color blue red\nget color\nset size 1\ndelete size
        wait commit 5 on all\nexpect value color red on n2\nexpect no value size on n2
        kill n1\nwait 1s\nrestart n1\ntimeout n2\nwait leader\nexpect n2 leads\nexpect vote n2 on n1
        get color\nexpect answer value red\ncas color red green
        restart n3\nwait commit 7 on all\nexpect log 1 1 1 1 1 2 2 on n3
        kill n2\nget color\nexpect answer value green\nexpect holds";
    run_script(&format!("cluster 3 seed 1\nprogram n1 n3 {}\n{script}", Word(RAFT))).unwrap();
}

/// A program can't receive the built-in Raft's snapshots, so a mixed cluster ignores
/// `snapshot every 3` and takes none.
#[test]
fn a_lagging_program_catches_up_without_a_snapshot() {
    let script = "snapshot every 3\nkill n3\nrepeat 12 { set color blue }\nrestart n3
        wait commit 13 on all for at most 2s\nexpect holds";
    run_script(&format!("cluster 3 seed 1\nprogram n3 {}\n{script}", Word(RAFT))).unwrap();
}

#[test]
fn a_program_cannot_join_after_the_first_election() {
    let failure = run_script("wait leader\nprogram n1 \"({})\"").unwrap_err();

    expect!["line 2: you can only mix programs with the built-in Raft before the first election"]
        .assert_eq(&failure);
}

/// The trials with seeds 26 and 30 request a membership change.
#[test]
fn mixed_clusters_pass_fault_injection_trials() {
    let choices: [&[u32]; 3] = [&[1], &[2, 3], &[1, 4, 5]];

    for (seed, nodes) in (24..32).zip(choices.iter().cycle()) {
        let report = run_seed_on(nodes.iter().copied().map(NodeId).collect(), RAFT, seed);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}

/// Built-in nodes assert Raft's guarantees. Next to a faulty program they must not panic. The
/// checkers report it instead.
#[test]
fn built_in_nodes_do_not_panic_next_to_buggy_programs() {
    let mut violations = 0;

    for mistake in Mistake::all() {
        let program = Word(&mistake.program);
        let script = "timeout n1\ntimeout n2\nclients 2 keys 1 writes 80% every 100ms\nwait 400ms
            partition n1 n4\nwait 600ms\npartition n2 n3\nwait 600ms\nheal\nwait 300ms";
        let run =
            run_script(&format!("cluster 4 seed 1\nprogram n1 n3 {program}\n{script}")).unwrap();
        if run.violation().is_some() {
            violations += 1;
        }
    }

    // Some of the mistakes must take effect, or the test would prove nothing.
    assert!(violations >= 3, "{violations}");
}
