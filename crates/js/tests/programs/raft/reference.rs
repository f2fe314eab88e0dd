//! `content/programs/raft.js` survives random faults, and the checkers find each mistake that is
//! planted in it.

use expect_test::expect;
use kvorum_raft::store::Word;
use kvorum_search::{Effort, Finding, Search, shrink};
use kvorum_sim::check::Property;
use kvorum_sim::cluster::Action;

use super::mistakes::{Mistake, RAFT};
use super::{run_program, run_script, run_seed, source};

fn find_mistake(words: &str) -> Mistake {
    Mistake::all().into_iter().find(|mistake| mistake.name.contains(words)).unwrap()
}

#[test]
fn raft_js_passes_fault_injection_trials() {
    for seed in 0..6 {
        let report = run_seed(RAFT, seed);
        assert_eq!((report.finding, report.wrong_step), (None, None), "seed {seed}");
    }
}

#[test]
fn each_planted_mistake_is_found_and_its_line_is_blamed() {
    let mut wrong = Vec::new();

    for mistake in Mistake::all() {
        let report = run_seed(&mistake.program, mistake.seed);
        if report.finding.is_none() || !mistake.is_identified_by(report.wrong_step.as_ref()) {
            wrong.push(format!("{}: {:?}", mistake.name, (report.finding, report.wrong_step)));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn removing_the_one_vote_rule_elects_two_leaders_in_one_term() {
    let rule = RAFT.lines().find(|line| line.contains("// one vote a term")).unwrap();
    let script = "timeout n1\ntimeout n2\nwait 1s";

    assert_eq!(run_program(RAFT, script).unwrap().violations(), []);

    let run = run_program(&RAFT.replace(rule, ""), script).unwrap();

    assert!(run.violation_of(Property::ElectionSafety).is_some());

    let step = run.wrong_step().unwrap();
    let report = format!("{step}\n{}\n{:?}", step.handled, &step.knew[..3]);

    expect![[r#"
        n2 votes for n1 in term 1, but has already voted for n2 (paper 5.2, Figure 2)
        RequestVote from n1 { term: 1, lastLogIndex: 0, lastLogTerm: 0 }
        [("currentTerm", "1"), ("votedFor", "\"n2\""), ("log", "[]")]"#]]
    .assert_eq(&report);
}

#[test]
fn the_counterexample_for_an_unsaved_vote_shrinks_to_a_short_script() {
    let mistake = find_mistake("a vote leaves before");
    let first = [Action::Program { nodes: Vec::new(), source: source(&mistake.program) }];
    let (_, recording) = Search::for_programs().record_after(mistake.seed, &first);
    let small = shrink(&recording, Property::OneVote, Effort::FOR_PROGRAMS, |_| ()).unwrap();

    assert!(small.after.actions <= 12, "{:?}", small.after);
    assert!(mistake.is_identified_by(small.wrong_step.as_ref()));

    // The shrunk script reproduces the violation.
    let failure = run_script(&small.script()).unwrap_err();

    assert!(failure.contains(&small.violation.to_string()), "{failure}");
}

#[test]
fn a_lost_acknowledged_write_is_detected_without_a_read() {
    let script = "timeout n1\nwait leader\npartition n1\nset color blue via n1
        wait 1s\nset size 1 via n2\nwait 1s";

    assert_eq!(run_program(RAFT, script).unwrap().violations(), []);

    let run = run_program(&find_mistake("before a majority").program, script).unwrap();

    assert!(run.violation_of(Property::AcknowledgedWrites).is_some());
}

/// The script fails unless a write is committed within 4 seconds of the partition.
#[test]
fn clients_move_on_from_a_leader_without_a_majority() {
    let script = "timeout n1\nwait 200ms\npartition n1 n2
        clients 1 keys 1 writes 100% every 500ms\nwait commit 1 for at most 4s";
    run_program(RAFT, script).unwrap();
}

#[test]
fn a_program_that_never_responds_violates_liveness() {
    let Some(Finding::Broken(_, violation)) = run_seed("({})", 0).finding else {
        panic!("it passes")
    };

    assert_eq!(violation.property, Property::Liveness);
}

/// The disk is slow, so writes are still unsynced when n1 crashes.
#[test]
fn a_single_node_may_lose_unacknowledged_writes_in_a_crash() {
    let script = "wait 1s\ndisk n1 fsync 300ms\nclients 2 keys 2 writes 50% every 200ms
        wait 1s\nkill n1\nrestart n1\nwait 2s\nexpect holds";
    run_script(&format!("cluster 1 seed 1\nprogram {}\n{script}", Word(RAFT))).unwrap();
}
