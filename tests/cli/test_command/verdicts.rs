//! Verdicts on programs whose clients see nothing wrong at first: lagging followers, stalls and
//! forbidden steps.

use super::{Folder, RAFT, assert_has};

const PRE_VOTE: &str =
    include_str!("../../../crates/js/tests/programs/raft/data/sticky-pre-vote.js");

const FOLLOWER_COMMIT: &str = "this.commit(node, Math.min(msg.leaderCommit, lastIndex));";

fn edited(program: &str, old: &str, new: &str) -> Folder {
    assert!(program.contains(old), "{old}");
    Folder::with(&[("raft.js", &program.replace(old, new))])
}

fn first_line(report: &str) -> &str {
    report.lines().next().expect("a verdict")
}

#[test]
fn one_run_without_writes_does_not_speak_for_the_whole_search() {
    let store = include_str!("../../../content/programs/store.js");
    let report = Folder::with(&[("store.js", store)]).text("test store.js --runs 3", 0);
    let reason = report.lines().skip(1).find(|line| line.contains("acknowledged-writes"));
    assert_has(reason.expect(&report), &["no committed entry was seen"]);
}

#[test]
fn a_correct_program_with_pre_votes_passes_a_strict_test() {
    let report = Folder::with(&[("raft.js", PRE_VOTE)]).text("test raft.js --runs 100 --strict", 0);
    assert_eq!(first_line(&report), "ok: no violation was found");
    assert_has(&report, &["catch-up: holds"]);
}

#[test]
fn followers_must_commit_every_entry() {
    for wrong in ["", "this.commit(node, Math.min(msg.leaderCommit, lastIndex) - 1);"] {
        let folder = edited(RAFT, FOLLOWER_COMMIT, wrong);
        let report =
            folder.text("test raft.js --runs 1 --nodes 3 --faults none --save run.kvorum", 1);
        assert_has(
            first_line(&report),
            &["catch-up was violated", "this follower never commits entry"],
        );
        assert_has(&folder.text("replay run.kvorum", 1), &["catch-up: VIOLATED"]);
    }
}

#[test]
fn a_guessed_commit_index_that_no_follower_uses_is_not_judged() {
    let folder = edited(&RAFT.replace("commitIndex", "mark"), FOLLOWER_COMMIT, "");
    let report = folder.text("test raft.js --runs 5", 0);
    assert_eq!(first_line(&report), "ok: no violation was found; not checked: catch-up");
    assert_has(&report, &["the program's state never showed a follower committing an entry"]);
}

#[test]
fn the_deadlock_of_pre_votes_is_found() {
    let folder = edited(PRE_VOTE, "m.kind !== \"sound\"", "!m.kind.startsWith(\"sound\")");
    let report = folder.text("test raft.js --runs 200", 1);
    assert_has(&report, &["FAILED: liveness was violated", "no node wins an election"]);
    assert!(!report.contains("split vote"), "{report}");
}

#[test]
fn a_commit_beyond_the_message_is_turned_into_harm() {
    let folder = edited(PRE_VOTE, "min(m.settled, upto)", "min(m.settled, tip(s))");
    let report = folder.text("test raft.js --runs 400", 1);
    assert_has(&report, &["FAILED: state-machine-safety", "the leader has not confirmed"]);
}

#[test]
fn a_forbidden_step_is_in_the_first_line_and_fails_a_strict_test() {
    let folder = edited(PRE_VOTE, "s.backed = src;\n      sync(s, io);", "s.backed = src;");
    let test = "test raft.js --runs 1 --nodes 3 --faults none";
    let step = "Raft forbids a step that was taken in a cluster of 3 nodes: n";
    assert_has(
        first_line(&folder.text(test, 0)),
        &[&format!("ok: no violation was found, but {step}"), "without saving"],
    );
    let strict = format!("{test} --strict --junit result.xml");
    let report = folder.text(&strict, 1);
    assert_has(&report, &["because you used --strict"]);
    assert_has(first_line(&report), &[&format!("FAILED: {step}")]);
    assert_has(&folder.read("result.xml"), &["failures=\"1\"", "name=\"strict\"><failure"]);
    assert_eq!(folder.json(&strict, 1)["outcome"], "failed");
}
