//! Kvorum's harness and checkers agree with the course's tester.

use std::fs;
use std::sync::OnceLock;

use super::{BASELINE, Edit, Folder, RAFT, assert_contains_all, lab_with_elections};

/// Just enough of the course's `config.go` for Kvorum to recognize a recent tester.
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

/// Copies a lab that includes the course's tester. The first caller compiles it for the others.
fn lab_with_tester() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", EDITS);
    for (name, text) in [("config.go", CONFIG), ("raft_test.go", TESTS)] {
        fs::write(folder.0.path().join("src/raft").join(name), text).expect("a new file");
    }
    COMPILED.get_or_init(|| drop(folder.variant_output("test . --part A --runs 1", "value", 1)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_lab_that_uses_the_testers_constants_passes_with_a_note_about_speed() {
    let report = lab_with_tester().variant_json("test . --part D --runs 3", BASELINE, 0);

    assert_eq!(report["judgments"]["catch-up"]["outcome"], "holds");
    assert_contains_all(&report["notes"].to_string(), &["Kvorum doesn't check speed"]);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_fails_where_the_tester_would_fail_it() {
    let folder = lab_with_tester();

    for (variant, part, words) in [
        ("uncommitted", 'B', "this follower never applies committed entry 1"),
        ("unapplied", 'B', "this follower never applies committed entry 2"),
        ("value", 'B', "labrpc ignores a method that returns a value"),
        ("make", 'B', "deadlock: Make has been blocked"),
        ("dummy", 'D', "it has applied index 0"),
    ] {
        let test = format!("test . --part {part} --runs 1 --nodes 3 --faults none");
        let report = folder.variant_text(&test, variant, 1);

        assert_contains_all(report.lines().next().unwrap(), &[words]);
    }
}

#[test]
#[ignore = "needs Go"]
fn a_lab_without_snapshots_may_apply_index_0_but_does_not_pass_part_d() {
    // The "unfinished" variant applies a dummy entry at index 0, and ignores `Snapshot`.
    for test in ["test . --runs 1 --faults none", "test . --runs 1 --faults none --part D"] {
        let report = lab_with_tester().variant_text(test, "unfinished", 2);

        assert_contains_all(
            &report,
            &["part C (persistence) passes, but you don't seem to have started part D (snapshots)"],
        );
    }
}

/// In the "hang" variant, a node calls a handler on n2 that never returns. It panics when the call
/// ends, so the time of the failure is when the call returned.
#[test]
#[ignore = "needs Go"]
fn a_call_returns_within_100_ms_of_its_peers_crash() {
    let report = lab_with_tester().variant_json(
        "test . --part C --runs 40 --nodes 3 --faults kill",
        "hang",
        1,
    );

    let failure = &report["failure"];
    let events = failure["events"].as_array().unwrap();
    let kill = events.iter().rfind(|event| event["text"] == "kill n2").expect("n2 was killed");
    let waited_us = failure["at_us"].as_u64().unwrap() - kill["at_us"].as_u64().unwrap();
    assert!(waited_us <= 100_000, "{report}");
}

#[test]
#[ignore = "needs Go"]
fn split_votes_fail_a_lab_only_if_they_never_end() {
    let folder = lab_with_elections();
    let test = "test . --part A --runs 60 --nodes 3 --faults none";

    // With only two possible election timeouts, votes often split, but not forever.
    assert_contains_all(
        &folder.variant_text(test, "coarse", 0),
        &["stalled by chance, with ", "split vote"],
    );

    // With one fixed timeout, they always do.
    let report = folder.variant_json(test, "lockstep", 1);
    assert_eq!(report["failure"]["property"], "liveness");
    assert!(report["failure"]["stall"]["split_votes"].as_u64() > Some(1), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_temporary_stall_violates_liveness_if_it_recurs_with_other_seeds() {
    // The "sleepy" variant has an election timeout of over 6 seconds.
    let report = lab_with_elections().variant_text("test . --part A --runs 20", "sleepy", 1);

    assert_contains_all(&report, &["liveness was violated", "but there's no leader"]);
}
