//! Scripts can load programs and check their state.

use expect_test::expect;
use kvorum_js::JavaScript;
use kvorum_script::{Runner, Verbosity};
use kvorum_sim::program::{Source, install};

use super::mistakes::RAFT;
use super::{run_program, run_script};

#[test]
fn scripts_check_the_terms_votes_and_logs_of_programs() {
    let script = "timeout n1\nwait leader\nset color blue\nwait commit 1 on all
        expect term 1\nexpect vote n1 on all\nexpect log 1 on n2\nexpect n2 follows";
    let failure = |expectation: &str| {
        run_program(RAFT, &format!("{script}\nexpect {expectation}")).unwrap_err()
    };

    // The expectations above hold, but each of these fails.
    expect!["line 11: not as expected: n1's term should be 2, not 1"]
        .assert_eq(&failure("term 2 on n1"));
    expect!["line 11: not as expected: n2 has voted for n1"].assert_eq(&failure("no vote on n2"));
    expect!["line 11: not as expected: the terms in n3's log should be 1 1, not 1"]
        .assert_eq(&failure("log 1 1 on n3"));
    expect!["line 11: not as expected: n1's commit index should be 2, not 1"]
        .assert_eq(&failure("commit 2 on n1"));
    expect!["line 11: not as expected: n1 is a leader"].assert_eq(&failure("n1 follows"));
}

#[test]
fn expecting_a_vote_fails_if_the_program_has_no_vote_field() {
    let failure = run_program("({})", "expect no vote on n1").unwrap_err();

    expect!["line 3: not as expected: n1's program doesn't have a `votedFor` field"]
        .assert_eq(&failure);
}

#[test]
fn scripts_check_the_memory_of_an_example_program() {
    let script = "cluster 3\nprogram example raft\ntimeout n1\nwait until memory leader n1 on all
        expect memory currentTerm 1 on n2\nexpect memory log [] on n2\nexpect memory missing null on n2";
    run_script(script).unwrap();

    // The expectations above hold, but these fail.
    let failure = |lines: &str| run_script(&format!("{script}\n{lines}")).unwrap_err();

    expect!["line 8: not as expected: state on n2 should be `leader`, not `follower`"]
        .assert_eq(&failure("expect memory state leader on all"));
    expect!["line 9: not as expected: n3 is down"]
        .assert_eq(&failure("kill n3\nexpect memory state null on n3"));
}

#[test]
fn expecting_memory_fails_on_the_built_in_raft() {
    let failure = run_script("cluster 3\nexpect memory state null on n1").unwrap_err();

    expect!["line 2: not as expected: n1 isn't running a custom program"].assert_eq(&failure);
}

#[test]
fn a_misspelled_example_name_gets_a_suggestion() {
    let failure = run_script("program example paxso").unwrap_err();

    expect!["line 1, column 17: expected an example such as paxos, found `paxso`; did you mean `program example paxos`?"].assert_eq(&failure);
}

#[test]
fn the_narration_of_a_quorum_program_mentions_no_leader() {
    install(&JavaScript);
    let mut runner = Runner::new(Verbosity::Summary);
    runner.run_script("cluster 3\nprogram example quorum\nset color blue via n2").unwrap();
    let story = runner.take_story().join("\n");

    expect![[r#"
        > cluster 3
        > program example quorum
        > set color blue via n2
        0.000s You sent `set color blue` to n2.
        0.010s n2 receives `set color blue`.
        0.010s n2 redirects the client to n1.
        0.027s You sent `set color blue` to n1 (attempt 2).
        0.041s n1 receives `set color blue`.
        0.041s n1, line 117: stores color = blue as version 1
        0.059s n3, line 117: stores color = blue as version 1
        0.059s n2, line 117: stores color = blue as version 1
        0.077s n1 replies to `set color blue`.
        0.089s Saved: `color = blue`."#]]
    .assert_eq(&story);
    assert!(!story.contains("lead"), "{story}");
}

/// The program declares `a` twice.
#[test]
fn a_script_runs_a_program_that_the_syntax_check_rejects() {
    let program = "({ start(node) { let a = 1; let a = 2; this.a = a } })";

    assert!(kvorum_sim::program::Engine::check(&JavaScript, &Source::new(program)).is_err());

    run_program(program, "expect memory a 2 on all").unwrap();
}
