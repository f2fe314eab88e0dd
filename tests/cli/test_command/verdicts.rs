//! Verdicts on programs whose clients see nothing wrong at first: lagging followers, stalls and
//! forbidden steps.

use super::{Folder, RAFT, assert_contains_all};

const PRE_VOTE: &str =
    include_str!("../../../crates/js/tests/programs/raft/data/sticky-pre-vote.js");

/// The line of `raft.js` that advances a follower's commit index.
const FOLLOWER_COMMIT: &str = "this.commit(node, Math.min(msg.leaderCommit, lastIndex));";

/// Creates a folder whose `raft.js` is `program` with `old` replaced by `new`.
fn folder_with_edit(program: &str, old: &str, new: &str) -> Folder {
    assert!(program.contains(old), "{old}");
    Folder::with_files(&[("raft.js", &program.replace(old, new))])
}

fn first_line(report: &str) -> &str {
    report.lines().next().expect("a verdict")
}

/// Some of these runs have no writes, but that isn't why the search as a whole lacks evidence.
#[test]
fn the_reason_for_an_unchecked_property_covers_all_runs() {
    let store = include_str!("../../../content/programs/store.js");

    let report = Folder::with_files(&[("store.js", store)]).json("test store.js --runs 3", 0);

    let check_result = &report["judgments"]["acknowledged-writes"];
    assert_eq!(check_result["outcome"], "not-judged");
    assert_contains_all(&check_result["reason"].to_string(), &["no committed entry was seen"]);
}

#[test]
fn a_correct_program_with_pre_votes_passes_a_strict_test() {
    let report =
        Folder::with_files(&[("raft.js", PRE_VOTE)]).stdout("test raft.js --runs 100 --strict", 0);

    assert_eq!(first_line(&report), "ok: no violation was found");
    assert_contains_all(&report, &["catch-up: holds"]);
}

#[test]
fn a_follower_that_does_not_commit_every_entry_violates_catch_up() {
    // The follower commits either nothing or all but the last entry.
    for wrong in ["", "this.commit(node, Math.min(msg.leaderCommit, lastIndex) - 1);"] {
        let folder = folder_with_edit(RAFT, FOLLOWER_COMMIT, wrong);

        let report =
            folder.stdout("test raft.js --runs 1 --nodes 3 --faults none --save run.kvorum", 1);
        assert_contains_all(
            first_line(&report),
            &["catch-up was violated", "this follower never commits entry"],
        );

        let replayed = folder.json("replay run.kvorum", 1);
        assert_eq!(replayed["judgments"]["catch-up"]["outcome"], "broken");
    }
}

#[test]
fn catch_up_is_not_checked_if_followers_never_change_the_guessed_commit_index() {
    // With this name, Kvorum has to guess which field is the commit index.
    let folder = folder_with_edit(&RAFT.replace("commitIndex", "mark"), FOLLOWER_COMMIT, "");

    let report = folder.stdout("test raft.js --runs 5", 0);

    assert_eq!(first_line(&report), "ok: no violation was found; not checked: catch-up");
    assert_contains_all(
        &report,
        &["the program's state never showed a follower committing an entry"],
    );
}

#[test]
fn a_pre_vote_deadlock_violates_liveness_and_is_not_called_a_split_vote() {
    // With this edit, a node ignores a higher term in a pre-vote reply (`sounded`).
    let folder =
        folder_with_edit(PRE_VOTE, "m.kind !== \"sound\"", "!m.kind.startsWith(\"sound\")");

    let report = folder.stdout("test raft.js --runs 200", 1);

    assert_contains_all(&report, &["FAILED: liveness was violated", "no node wins an election"]);
    assert!(!report.contains("split vote"), "{report}");
}

#[test]
#[ignore = "thorough"]
fn committing_entries_that_the_leader_has_not_confirmed_violates_safety() {
    // The follower commits up to the end of its own log, rather than the end of the message.
    let folder = folder_with_edit(PRE_VOTE, "min(m.settled, upto)", "min(m.settled, tip(s))");

    let report = folder.json("test raft.js --runs 400", 1);

    assert_eq!(report["failure"]["property"], "state-machine-safety");
    assert_contains_all(&report["wrong_step"].to_string(), &["the leader has not confirmed"]);
}

/// Creates a folder whose `raft.js` is `program`, except that a node doesn't save its vote for
/// another node. That violates nothing until a node crashes at the wrong moment.
fn folder_with_unsaved_vote(program: &str) -> Folder {
    let (before_vote, after_vote) = program.split_once(" = from;").expect("a vote");
    let without_save = after_vote.replacen("this.save(node);", "", 1);
    Folder::with_files(&[("raft.js", &format!("{before_vote} = from;{without_save}"))])
}

const SHORT_TEST: &str = "test raft.js --runs 1 --nodes 3 --faults none";
const SHORT_SWARM: &str = "swarm --program raft.js --seeds 0..1 --faults none";

#[test]
fn a_forbidden_step_fails_if_the_fields_have_the_papers_names_or_are_declared() {
    let declaration = "raftFields: { votedFor: 'choice' },\n  start(node) {";
    let declared = RAFT.replace("votedFor", "choice").replace("start(node) {", declaration);

    for program in [RAFT, &declared] {
        let folder = folder_with_unsaved_vote(program);

        let report = folder.stdout(&format!("{SHORT_TEST} --junit result.xml --save run"), 1);

        assert_contains_all(first_line(&report), &["FAILED: Raft forbids", "without saving"]);
        assert_contains_all(&folder.read("result.xml"), &["failures=\"1\""]);
        assert_contains_all(&folder.json("replay run", 1)["wrong_step"].to_string(), &["saving"]);
        folder.stdout(SHORT_SWARM, 1);
    }
}

#[test]
fn a_forbidden_step_is_inconclusive_if_a_field_was_guessed() {
    let folder = folder_with_unsaved_vote(&RAFT.replace("votedFor", "choice"));

    let report = folder.stdout(&format!("{SHORT_TEST} --save run"), 2);

    assert_contains_all(first_line(&report), &["INCONCLUSIVE", "raftFields", "without saving"]);
    folder.stdout("replay run", 2);
    folder.stdout(SHORT_SWARM, 2);
}

#[test]
fn strict_turns_a_forbidden_step_into_a_failure_even_if_a_field_was_guessed() {
    let folder = folder_with_unsaved_vote(&RAFT.replace("votedFor", "choice"));

    let report = folder.json(&format!("{SHORT_TEST} --strict --junit result.xml"), 1);

    assert_eq!(report["outcome"], "failed");
    assert_contains_all(
        &folder.read("result.xml"),
        &["failures=\"1\"", "name=\"strict\"><failure"],
    );
}

#[test]
fn a_raft_that_saves_nothing_passes_if_it_need_not_survive_a_restart() {
    folder_with_edit(RAFT, SAVE, "").stdout("test raft.js --runs 5 --faults no-kill", 0);
}

/// The line of `raft.js` that writes its persistent state to disk.
const SAVE: &str =
    "node.save({ currentTerm: this.currentTerm, votedFor: this.votedFor, log: this.log });";

#[test]
#[ignore = "thorough"]
fn a_raft_that_saves_nothing_is_killed_and_fails() {
    let folder = folder_with_edit(RAFT, SAVE, "");

    let report = folder.json("test raft.js --runs 100", 1);

    assert_contains_all(&report["failure"]["events"].to_string(), &["restart"]);
    assert_contains_all(&report["notes"].to_string(), &["doesn't save anything"]);
}

/// Loses a write if the nodes save nothing.
const RESTART_ALL: &str =
    "cluster 3 seed 1\nwait leader\nset a 1\nkill all\nrestart all\nwait leader\nget a\n";

#[test]
fn a_programs_violation_fails_a_script_unless_it_is_expected_in_that_cluster() {
    let unsaved = RAFT.replace(SAVE, "");
    for (ending, status) in [
        ("", 1),
        ("cluster 3\nwait leader", 1),
        ("expect violates linearizability", 0),
        ("wait until violates linearizability", 0),
        (&format!("expect violates linearizability\n{RESTART_ALL}"), 1),
    ] {
        let script = format!("{RESTART_ALL}{ending}");
        let folder = Folder::with_files(&[("raft.js", &unsaved), ("story", &script)]);

        let report = folder.json("run story --program raft.js", status);

        assert_eq!(report["ok"], status == 0, "{ending}");
    }
}

const TWO_LEADERS: &str =
    "cluster 3 seed 1\nrule step-down off\nwait leader\ntransfer n1\nwait 1s\n";

#[test]
fn a_violation_by_the_built_in_raft_fails_a_script_unless_it_is_expected() {
    let expected = format!("{TWO_LEADERS}expect violates election-safety");
    let folder = Folder::with_files(&[("story", TWO_LEADERS), ("expected", &expected)]);

    let report = folder.stdout("run story", 1);

    assert_contains_all(&report, &["add `expect violates ", "0 passed, 1 failed"]);
    folder.stdout("trace story", 1);
    folder.stdout("run expected", 0);
}

#[test]
fn a_lesson_may_violate_a_property_without_expecting_it() {
    let lesson = include_str!("../../../content/stories/openraft-old-leader-blocks.kvorum");
    let folder = Folder::with_files(&[("lesson", lesson)]);

    assert_eq!(folder.json("run lesson", 0)["violations"][0]["property"], "liveness");
    folder.stdout("trace lesson", 0);
}

#[test]
fn a_saved_failure_fails_when_it_is_run_as_a_script() {
    let unsaved = RAFT.replace(SAVE, "");
    // As a script, a saved run ends at its last action, so one has to follow the violation.
    let script = format!("{RESTART_ALL}get a");
    let files = [("raft.js", RAFT), ("unsaved.js", &unsaved), ("story", &script)];
    let folder = Folder::with_files(&files);
    folder.stdout("run story --program raft.js", 0);

    let report = folder.stdout("run story --program unsaved.js --save saved.kvorum", 1);

    assert_contains_all(&report, &["FAILED: story: at ", "add `expect violates "]);
    folder.stdout("run saved.kvorum", 1);
    folder.stdout("trace saved.kvorum", 1);
}

#[test]
fn a_healthy_cluster_passes_with_many_writes_from_one_client_at_once() {
    let script = "cluster 3 seed 1\nwait leader\nrepeat 200 { set k v & }\nwait idle\nexpect holds";

    let report = Folder::with_files(&[("story", script)]).json("run story", 0);

    assert_eq!(report["judgments"]["acknowledged-writes"]["count"], 200);
}

#[test]
fn replay_tells_a_checked_property_from_one_that_was_merely_not_violated() {
    let folder = Folder::with_files(&[("story", "cluster 3 seed 1\nwait leader")]);

    let report = folder.json("replay story --end", 0);

    assert_eq!(report["judgments"]["election-safety"]["outcome"], "holds");
    assert_eq!(report["judgments"]["linearizability"]["outcome"], "not-judged");
    for (property, judgment) in report["judgments"].as_object().unwrap() {
        let verdict = report["verdicts"][property].as_str();
        assert_eq!(verdict, (judgment["outcome"] == "holds").then_some("holds"), "{property}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_passing_test_is_an_error_if_its_run_cannot_be_saved() {
    let folder = Folder::with_files(&[("raft.js", RAFT)]);

    let report = folder.stdout("test raft.js --runs 1 --faults none --save /dev/full", 2);

    assert_contains_all(&report, &["ok: no violation was found", "/dev/full"]);
}
