//! The harness and the judges agree with the course's tester.

use std::fs;
use std::sync::OnceLock;

use super::super::assert_has;
use super::{Edit, Folder, RAFT, with_elections};

/// The signs by which Kvorum knows a recent tester.
const CONFIG: &str = "package raft\nimport \"testing\"\nconst (\n\tSnapShotInterval = 10\n)
func start(*testing.T) { Make(); go applier(message.SnapshotValid) }\n";
const TESTS: &str = "package raft\nconst Pause = 2 * time.Millisecond\n";

const ADDITIONS: &str = r#"
var mistake = os.Getenv("MISTAKE")

func (rf *Raft) Check(*CopyReply, *CopyReply) error { return nil }

func (rf *Raft) Hang(*CopyReply, *CopyReply) { select {} }

func (rf *Raft) CondInstallSnapshot(int, int, []byte) bool { panic("this tester never asks") }

func (rf *Raft) begin(applyCh chan ApplyMsg) {
	switch {
	case mistake == "value":
		go rf.peers[1].Call("Raft.Check", &CopyReply{}, &CopyReply{})
	case mistake == "make":
		applyCh <- ApplyMsg{}
	case mistake == "dummy" || mistake == "unfinished":
		go func() { applyCh <- ApplyMsg{CommandValid: true} }()
	case mistake == "hang" && rf.me == 0:
		began, hasArrived := time.Now(), false
		go func() { hasArrived = rf.peers[1].Call("Raft.Copy", &CopyArgs{}, &CopyReply{}) }()
		go func() {
			rf.peers[1].Call("Raft.Hang", &CopyReply{}, &CopyReply{})
			if hasArrived && time.Since(began) < 6*time.Second {
				panic("the call has returned")
			}
		}()
	}
}

type CopyReply"#;

const EDITS: &[Edit] = &[
    (RAFT, "\"sync\"", "\"os\"; \"sync\""),
    (RAFT, "type CopyReply", ADDITIONS),
    (RAFT, "go rf.apply(", "rf.begin(applyCh); go rf.apply("),
    (RAFT, "20 * time.Millisecond", "SnapShotInterval * Pause"),
    (RAFT, "if index > rf.base", "if mistake != \"unfinished\" && index > rf.base"),
    (RAFT, "if args.Commit >", "if mistake != \"uncommitted\" && args.Commit >"),
    (RAFT, "if !isDue", "if !isDue || mistake == \"unapplied\" && rf.me == 2 && applied == 1"),
];

fn with_tester() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", EDITS);
    for (name, text) in [("config.go", CONFIG), ("raft_test.go", TESTS)] {
        fs::write(folder.0.path().join("src/raft").join(name), text).expect("a new file");
    }
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part A --runs 1", "value", 1)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_lab_may_use_the_testers_constants_and_learns_what_is_not_judged() {
    let (report, _) = with_tester().go_output("test . --part D --runs 3", "", 0);
    assert_has(&report, &["catch-up: holds", "Kvorum doesn't check speed"]);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_fails_where_the_tester_would_fail_it() {
    let folder = with_tester();
    for (mistake, part, words) in [
        ("uncommitted", 'B', "this follower never applies committed entry 1"),
        ("unapplied", 'B', "this follower never applies committed entry 2"),
        ("value", 'B', "labrpc ignores a method that returns a value"),
        ("make", 'B', "deadlock: Make has been blocked"),
        ("dummy", 'D', "it has applied index 0"),
    ] {
        let test = format!("test . --part {part} --runs 1 --nodes 3 --faults none");
        let (report, _) = folder.go_output(&test, mistake, 1);
        assert_has(report.lines().next().unwrap(), &[words]);
    }
}

#[test]
#[ignore = "needs Go"]
fn a_lab_without_snapshots_may_apply_index_0_but_does_not_pass_part_d() {
    for test in ["test . --runs 1 --faults none", "test . --runs 1 --faults none --part D"] {
        let (report, _) = with_tester().go_output(test, "unfinished", 2);
        assert_has(
            &report,
            &["part C (persistence) passes, but you don't seem to have started part D (snapshots)"],
        );
    }
}

#[test]
#[ignore = "needs Go"]
fn a_call_returns_within_100_ms_of_its_peers_crash() {
    let test = "test . --part C --runs 40 --nodes 3 --faults kill --json";
    let (report, _) = with_tester().go_output(test, "hang", 1);
    let failure = &serde_json::from_str::<serde_json::Value>(&report).unwrap()["failure"];
    let mut events = failure["events"].as_array().unwrap().iter();
    let kill = events.rfind(|event| event["text"] == "kill n2").expect(&report);
    let waited = failure["at_us"].as_u64().unwrap() - kill["at_us"].as_u64().unwrap();
    assert!(waited <= 100_000, "{report}");
}

#[test]
#[ignore = "needs Go"]
fn split_votes_fail_a_lab_only_if_they_go_on() {
    let folder = with_elections();
    let test = "test . --part A --runs 60 --nodes 3 --faults none";
    assert_has(&folder.go_output(test, "coarse", 0).0, &["stalled by chance, with ", "split vote"]);
    let (report, _) = folder.go_output(test, "lockstep", 1);
    assert_has(
        &report,
        &["liveness was violated", "split votes: several candidates ran in the same term"],
    );
}

#[test]
#[ignore = "needs Go"]
fn a_stall_that_ends_but_recurs_with_other_seeds_fails() {
    let (report, _) = with_elections().go_output("test . --part A --runs 20", "sleepy", 1);
    assert_has(&report, &["liveness was violated", "but there's no leader"]);
}
