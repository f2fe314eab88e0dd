//! Correct labs with unusual designs must pass, and reports must show the step and the values that
//! matter. The variants are defined in `variants.rs`.

use std::fs;
use std::sync::OnceLock;

use super::variants::{HELPER, WITH_FORMER_LEADER, WITH_OWN_TYPES, WITH_TERMS};
use super::{BASELINE, Folder, RAFT, assert_contains_all, lab_with_elections};

/// Copies the lab that [`WITH_TERMS`] describes. The first caller compiles it for the others.
fn lab_with_terms() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_TERMS);
    COMPILED.get_or_init(|| drop(folder.variant_output("test . --part B --runs 1", BASELINE, 0)));
    folder
}

/// Copies the lab that [`WITH_OWN_TYPES`] describes. The first caller compiles it for the others.
fn lab_with_own_types() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_OWN_TYPES);
    let helper = folder.0.path().join("src/helper");
    fs::create_dir(&helper).expect("a new folder");
    fs::write(helper.join("helper.go"), HELPER).expect("a new file");
    COMPILED.get_or_init(|| drop(folder.variant_output("test . --part A --runs 1", BASELINE, 0)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn a_lab_whose_api_uses_custom_types_passes() {
    let report = lab_with_own_types().variant_json("test . --runs 2 --faults none", BASELINE, 0);

    assert_eq!([&report["outcome"], &report["part"]], ["passed", "D"]);
}

#[test]
#[ignore = "needs Go"]
fn a_command_is_not_resubmitted_to_a_leader_that_restarts_in_the_same_term() {
    // The leader commits slowly, and `Start` panics if a command is already in its log.
    let report =
        lab_with_own_types().variant_json("test . --part C --runs 60 --faults kill", "slow", 0);

    assert_eq!([&report["outcome"], &report["part"]], ["passed", "C"]);
}

#[test]
#[ignore = "needs Go"]
fn sending_a_dummy_entry_at_index_0_is_not_a_wrong_step() {
    let report =
        lab_with_own_types().variant_text("test . --part B --runs 3 --faults none", "dummy", 0);

    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_crash_before_make_or_from_a_webassembly_limit_is_an_error_not_a_failure() {
    let folder = lab_with_own_types();
    let place = folder.line_containing("helper/helper.go", "no profiler");

    // "panic" and "early" crash in a package's `init`. "early" and "late" listen on a socket.
    for (variant, cause, words) in [
        ("panic", "before Make was called", format!("panic: no profiler (in helper/{place}")),
        ("early", "before Make was called", "lookup localhost".to_owned()),
        ("late", "feature that WebAssembly doesn't support", "lookup localhost".to_owned()),
    ] {
        let (_, error) = folder.variant_output("test . --runs 1", variant, 2);
        assert!(error.contains(cause) && error.contains(&words), "{error}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_failure_notes_an_even_cluster_size() {
    let folder = lab_with_elections();

    // The "half" variant takes half of the votes for a majority.
    let report = folder.variant_text("test . --part A --runs 50 --nodes 4", "half", 1);
    assert_contains_all(&report, &["this run has 4 nodes, but the lab's own tests use only odd"]);

    // A failure with 3 nodes has no such note.
    let report = folder.variant_text("test . --part A --runs 50 --nodes 3", "vote", 1);
    assert!(!report.contains("only odd"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn pre_votes_and_renamed_vote_rpcs_are_checked_without_false_alarms() {
    let folder = lab_with_elections();

    // The first two variants hold pre-votes. The third renames `RequestVote` and its reply.
    for variant in ["pre-vote", "can-vote", "agreed"] {
        let report = folder.variant_text("test . --part A --runs 8", variant, 0);

        assert_contains_all(&report, &["one-vote: holds"]);
        assert!(!report.contains("forbids"), "{report}");
    }
}

/// The variant "lost MIN MAX" reports by panicking. It says `in time: true` after three lost calls
/// that took MIN to MAX milliseconds, and `in time: false` after any that took longer.
#[test]
#[ignore = "needs Go"]
fn a_lost_call_returns_within_30_ms_if_dropped_and_7_seconds_if_partitioned() {
    let folder = lab_with_elections();

    // The network takes up to 20 ms for a request, and loses a reply within 10 ms.
    for (fault, range) in [("drop", "0 30"), ("partition", "2600 7000")] {
        let test = format!("test . --part A --runs 300 --faults {fault}");
        let report = folder.variant_text(&test, &format!("lost {range}"), 1);
        assert_contains_all(&report, &["panic: in time: true"]);
    }
}

#[test]
#[ignore = "needs Go"]
fn an_rpc_handler_that_takes_an_interface_is_an_error_not_a_failure() {
    let folder = lab_with_elections();

    let (_, error) = folder.variant_output("test . --runs 1", "any", 2);

    assert_contains_all(&error, &["not understand this lab: Raft.TakeAny takes an interface"]);
}

#[test]
#[ignore = "needs Go"]
fn a_double_vote_is_not_blamed_on_a_harmless_step_in_an_earlier_term() {
    let folder = lab_with_elections();

    // In the "led" variant, a leader clears its vote, and later votes twice in another term.
    let report = folder.variant_text("test . --part A --runs 20", "led", 1);

    let (_, step) = report.split_once("first wrong step").expect(&report);
    assert!(step.lines().next().unwrap().contains("but has already voted for"), "{report}");
    assert!(
        step.contains(&folder.line_containing("raft1/calls.go", "rf.votedFor = args.From")),
        "{report}"
    );
}

#[test]
#[ignore = "needs Go"]
fn a_liveness_failure_shows_where_the_goroutines_are_waiting() {
    let folder = lab_with_elections();

    // The "shy" variant never elects a leader.
    let report = folder.variant_text("test . --part A --runs 20", "shy", 1);

    let sleep = folder.line_containing("raft1/raft.go", "time.Sleep(");
    assert_contains_all(&report, &[&format!("n2's goroutines are waiting in {sleep} (sleep)")]);
}

#[test]
#[ignore = "needs Go"]
fn the_suggested_command_replays_a_failure_on_the_current_code() {
    let folder = lab_with_elections();

    // The "vote" variant votes twice in a term.
    let report = folder.variant_text("test src --runs 50 --save run.kvorum", "vote", 1);
    let (_, arguments) = report.split_once("kvorum open ").expect(&report);
    let replay = format!("replay {}", arguments.lines().next().unwrap());

    let with_bug = folder.variant_json(&replay, "vote", 1);
    assert_eq!(with_bug["judgments"]["one-vote"]["outcome"], "broken");

    let fixed = folder.variant_json(&replay, BASELINE, 0);
    assert_eq!(fixed["judgments"]["one-vote"]["outcome"], "holds");
}

#[test]
#[ignore = "needs Go"]
fn a_leader_may_commit_an_old_entry_that_a_follower_knows_is_committed() {
    let folder = lab_with_terms();

    // The restarted leader takes its commit index from a follower's reply.
    let report =
        folder.variant_text("test . --part C --runs 30 --faults kill --json", "lagging", 0);

    // That line is neither blamed for a wrong step nor listed as unreached.
    assert!(!report.contains("rf.commitIndex = reply.Known"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn committing_an_old_entry_by_counting_replicas_is_a_wrong_step() {
    // This is the bug from Figure 8 of the paper.
    let report = lab_with_terms().variant_text("test . --part B --runs 2", "lagging figure-8", 2);

    assert_contains_all(&report, &["by counting copies"]);
}

#[test]
#[ignore = "needs Go"]
fn leftover_entries_past_the_end_of_the_log_cause_no_false_alarm() {
    // This variant keeps deleted entries in its slice, and tracks the log's length separately.
    let report = lab_with_terms().variant_text("test . --part D --runs 5", "leftover", 0);

    assert!(report.contains("can't interpret `log`") && !report.contains("forbids"), "{report}");
    assert_contains_all(&report, &["state-machine-safety: holds"]);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_with_no_op_entries_and_snapshots_passes_with_its_log_recognized() {
    let folder = lab_with_terms();

    let report = folder.variant_text("test . --part D --runs 30", "no-op", 0);

    assert_contains_all(
        &report,
        &["can't find the vote (expected an integer named `votedFor`), uses `log` as"],
    );
    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn log_matching_is_checked_after_a_snapshot_in_a_lab_with_no_op_entries() {
    let folder = lab_with_terms();

    // With "late", a follower corrupts the first entry after its snapshot.
    let report = folder.variant_text("test . --part D --runs 30", "no-op late", 1);

    assert!(
        report.starts_with("FAILED in part D (snapshots): log-matching was violated"),
        "{report}"
    );
    assert_contains_all(&report, &[&folder.line_containing(RAFT, "\"late\"")]);

    // The lab calls this RPC `Copy`, but the report uses Raft's name.
    assert_contains_all(&report, &["it handled AppendEntries from n1"]);
}

#[test]
#[ignore = "needs Go"]
fn deleting_or_keeping_the_wrong_entries_for_a_snapshot_is_a_wrong_step() {
    let folder = lab_with_terms();

    for (variant, words) in [
        ("dropped", "even though the snapshot ends at entry"),
        ("kept", "n4 replaces an entry that conflicts with the leader's log but keeps entry"),
    ] {
        let report = folder.variant_text("test . --part D --runs 10 --faults none", variant, 2);

        let (_, step) = report.split_once("first wrong step").expect(&report);
        assert!(step.lines().next().unwrap().contains(words), "{report}");
        assert!(step.contains(&folder.line_containing(RAFT, "= later, len(later)")), "{report}");
        assert!(!report.contains("can't interpret"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn heavy_allocation_neither_switches_goroutines_nor_exhausts_memory() {
    // Each node allocates 100 MB of garbage, and panics if another goroutine runs too early.
    lab_with_terms().variant_output("test . --part A --runs 1 --faults none", "garbage", 0);
}

#[test]
#[ignore = "needs Go"]
fn a_custom_persister_method_counts_as_a_save() {
    // This lab saves with its own `Persister.Store` instead of `Save`.
    let report = lab_with_terms().variant_json("test . --runs 2 --faults none", BASELINE, 0);

    assert_eq!([&report["outcome"], &report["part"]], ["passed", "D"]);
}

#[test]
#[ignore = "needs Go"]
fn a_liveness_failure_omits_an_unknown_commit_index() {
    // The "mute" variant never commits anything.
    let report = lab_with_terms().variant_text("test . --part B --runs 1 --faults none", "mute", 1);

    assert!(report.contains("up to term 1\n") && !report.contains("0 committed"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn clients_are_not_sent_to_the_leader_of_an_earlier_term() {
    // Peer 2 is the leader, but peer 1 has seen a heartbeat from peer 0 in an earlier term.
    let folder = Folder::with_lab("fixed-leader", WITH_FORMER_LEADER);
    fs::remove_file(folder.0.path().join("src/go.mod")).unwrap();

    // The test passes only if the clients find peer 2.
    folder.variant_output("test . --part B --runs 5 --nodes 3 --faults none", BASELINE, 0);
}

#[test]
#[ignore = "needs Go"]
fn a_wrong_step_shows_the_programs_own_fields_and_its_snapshot() {
    // This lab has a fixed leader, so a majority without that node would stall first.
    let test = "test . --part D --runs 300 --faults no-partition";

    // The "restored" variant indexes its log with a stale `lastApplied` after a restart.
    let report = lab_with_terms().variant_text(test, "restored", 1);

    for line in [" lastApplied: 0\n", " isRestored: true\n", " its saved snapshot: up to index "] {
        assert!(report.contains(line), "{line}: {report}");
    }
}
