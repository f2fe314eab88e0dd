//! Clusters in which some nodes run `raft.js` and the others our Raft.

use kvorum_raft::NodeId;
use kvorum_raft::store::Word;

use super::mistakes::{Mistake, RAFT};
use super::{play, storm_on};

/// With n3 down, each majority needs both kinds of nodes.
#[test]
fn each_kind_elects_the_other_and_takes_its_entries() {
    let script = "kill n3\ntimeout n1\nwait leader\nexpect n1 leads\nexpect vote n1 on n2
        set color blue\ncas color blue red\nget color\nset size 1\ndelete size
        wait commit 5 on all\nexpect value color red on n2\nexpect no value size on n2
        kill n1\nwait 1s\nrestart n1\ntimeout n2\nwait leader\nexpect n2 leads\nexpect vote n2 on n1
        get color\nexpect answer value red\ncas color red green
        restart n3\nwait commit 7 on all\nexpect log 1 1 1 1 1 2 2 on n3
        kill n2\nget color\nexpect answer value green\nexpect holds";
    play(&format!("cluster 3 seed 1\nprogram n1 n3 {}\n{script}", Word(RAFT))).unwrap();
}

#[test]
fn a_program_that_is_far_behind_needs_no_snapshot() {
    let script = "snapshot every 3\nkill n3\nrepeat 12 { set color blue }\nrestart n3
        wait commit 13 on all for at most 2s\nexpect holds";
    play(&format!("cluster 3 seed 1\nprogram n3 {}\n{script}", Word(RAFT))).unwrap();
}

#[test]
fn a_program_can_not_join_later() {
    let refused = play("wait leader\nprogram n1 \"({})\"").unwrap_err();
    assert!(
        refused.contains("only mix programs with the built-in Raft before the first election"),
        "{refused}"
    );
}

/// The trials with seeds 26 and 30 request a membership change.
#[test]
fn storms_break_nothing() {
    let choices: [&[u32]; 3] = [&[1], &[2, 3], &[1, 4, 5]];
    for (seed, nodes) in (24..32).zip(choices.iter().cycle()) {
        let report = storm_on(nodes.iter().copied().map(NodeId).collect(), RAFT, seed);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}

/// Our nodes assert Raft's guarantees. Next to a faulty program they must not panic; the judges
/// report it instead.
#[test]
fn our_nodes_survive_wrong_programs() {
    let mut broken = 0;
    for mistake in Mistake::all() {
        let program = Word(&mistake.program);
        let script = "timeout n1\ntimeout n2\nclients 2 keys 1 writes 80% every 100ms\nwait 400ms
            partition n1 n4\nwait 600ms\npartition n2 n3\nwait 600ms\nheal\nwait 300ms";
        let run = play(&format!("cluster 4 seed 1\nprogram n1 n3 {program}\n{script}")).unwrap();
        broken += usize::from(run.violation().is_some());
    }
    assert!(broken >= 3, "{broken}");
}
