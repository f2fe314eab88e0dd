//! Correct labs of unusual forms must pass, and a report must name the step and the values that
//! matter.

use std::fs;
use std::sync::OnceLock;

use super::variants::{HELPER, WITH_FORMER_LEADER, WITH_OWN_TYPES, WITH_TERMS};
use super::{Folder, RAFT, with_elections};

fn with_terms() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_TERMS);
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part B --runs 1", "", 0)));
    folder
}

fn with_own_types() -> Folder {
    static COMPILED: OnceLock<()> = OnceLock::new();
    let folder = Folder::with_lab("fixed-leader", WITH_OWN_TYPES);
    let helper = folder.0.path().join("src/helper");
    fs::create_dir(&helper).expect("a new folder");
    fs::write(helper.join("helper.go"), HELPER).expect("a new file");
    COMPILED.get_or_init(|| drop(folder.go_output("test . --part A --runs 1", "", 0)));
    folder
}

#[test]
#[ignore = "needs Go"]
fn methods_may_have_types_of_their_own() {
    let (report, _) = with_own_types().go_output("test . --runs 2 --faults none", "", 0);
    assert!(report.starts_with("ok in part D"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_leader_of_the_same_term_gets_no_command_again_after_a_restart() {
    let (report, _) =
        with_own_types().go_output("test . --part C --runs 60 --faults kill", "slow", 0);
    assert!(report.starts_with("ok in part C"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_dummy_entry_in_a_message_is_not_entry_1() {
    let (report, _) =
        with_own_types().go_output("test . --part B --runs 3 --faults none", "dummy", 0);
    assert!(!report.contains("forbids"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_crash_before_make_or_for_a_limit_of_webassembly_is_no_failure() {
    let folder = with_own_types();
    let place = folder.place("helper/helper.go", "no profiler");
    for (mistake, cause, words) in [
        ("panic", "before Make was called", format!("panic: no profiler (in helper/{place}")),
        ("early", "before Make was called", "lookup localhost".to_owned()),
        ("late", "feature that WebAssembly doesn't support", "lookup localhost".to_owned()),
    ] {
        let (_, error) = folder.go_output("test . --runs 1", mistake, 2);
        assert!(error.contains(cause) && error.contains(&words), "{error}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_failure_says_if_it_has_an_even_number_of_nodes() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 50 --nodes 4", "half", 1);
    assert!(
        report.contains("this run has 4 nodes, but the lab's own tests use only odd"),
        "{report}"
    );
    let (report, _) = folder.go_output("test . --part A --runs 50 --nodes 3", "vote", 1);
    assert!(!report.contains("only odd"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn pre_votes_and_other_names_and_types_are_judged_and_are_no_wrong_step() {
    let folder = with_elections();
    for form in ["pre-vote", "can-vote", "agreed"] {
        let (report, _) = folder.go_output("test . --part A --runs 8", form, 0);
        assert!(report.contains("one-vote: holds") && !report.contains("forbids"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_dropped_call_returns_soon_and_one_to_a_cut_peer_within_seven_seconds() {
    let folder = with_elections();
    // The network takes up to 20 ms for a request, and loses a reply within 10 ms.
    for (fault, range) in [("drop", "0 30"), ("partition", "2600 7000")] {
        let test = format!("test . --part A --runs 300 --faults {fault}");
        let (report, _) = folder.go_output(&test, &format!("lost {range}"), 1);
        assert!(report.contains("panic: in time: true"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn a_form_that_is_not_understood_is_no_failure() {
    let folder = with_elections();
    let (_, error) = folder.go_output("test . --runs 1", "any", 2);
    assert!(error.contains("not understand this lab: Raft.TakeAny takes an interface"), "{error}");
}

#[test]
#[ignore = "needs Go"]
fn a_harmless_step_of_an_earlier_term_is_not_blamed_for_a_second_vote() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 20", "led", 1);
    let (_, step) = report.split_once("first wrong step").expect(&report);
    assert!(step.lines().next().unwrap().contains("but has already voted for"), "{report}");
    assert!(step.contains(&folder.place("raft1/calls.go", "rf.votedFor = args.From")), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_failure_of_liveness_says_where_the_goroutines_wait() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test . --part A --runs 20", "shy", 1);
    let sleep = folder.place("raft1/raft.go", "time.Sleep(");
    assert!(
        report.contains(&format!("n2's goroutines are waiting in {sleep} (sleep)")),
        "{report}"
    );
}

#[test]
#[ignore = "needs Go"]
fn the_printed_command_plays_the_same_actions_on_the_fixed_code() {
    let folder = with_elections();
    let (report, _) = folder.go_output("test src --runs 50 --save run.kvorum", "vote", 1);
    let (_, arguments) = report.split_once("kvorum open ").expect(&report);
    let replay = format!("replay {}", arguments.lines().next().unwrap());
    assert!(folder.go_output(&replay, "vote", 1).0.contains("one-vote: VIOLATED"));
    assert!(folder.go_output(&replay, "", 0).0.contains("one-vote: holds"));
}

#[test]
#[ignore = "needs Go"]
fn an_entry_of_an_earlier_term_may_be_committed_only_if_it_is_committed_already() {
    let folder = with_terms();
    let (report, _) =
        folder.go_output("test . --part C --runs 30 --faults kill --json", "lagging", 0);
    // Otherwise the line would be listed as a wrong step, or as one that no run has reached.
    assert!(!report.contains("rf.commitIndex = reply.Known"), "{report}");
    let (report, _) = folder.go_output("test . --part B --runs 2", "lagging figure-8", 0);
    assert!(report.contains("by counting copies"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_slice_that_is_longer_than_the_log_fails_nothing() {
    let (report, _) = with_terms().go_output("test . --part D --runs 5", "leftover", 0);
    assert!(report.contains("can't interpret `log`") && !report.contains("forbids"), "{report}");
    assert!(report.contains("state-machine-safety: holds"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_log_with_no_op_entries_is_judged_after_its_snapshots() {
    let folder = with_terms();
    let (report, _) = folder.go_output("test . --part D --runs 30", "no-op", 0);
    assert!(
        report
            .contains("can't find the vote (expected an integer named `votedFor`), uses `log` as"),
        "{report}"
    );
    assert!(!report.contains("forbids"), "{report}");
    let (report, _) = folder.go_output("test . --part D --runs 30", "no-op late", 1);
    assert!(
        report.starts_with("FAILED in part D (snapshots): log-matching was violated"),
        "{report}"
    );
    assert!(report.contains(&folder.place(RAFT, "\"late\"")), "{report}");
    // The method's name is `Copy`.
    assert!(report.contains("it handled AppendEntries from n1"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_follower_that_deletes_or_keeps_the_wrong_entries_for_a_snapshot_is_named() {
    let folder = with_terms();
    for (mistake, words) in [
        ("dropped", "even though the snapshot ends at entry"),
        ("kept", "n4 replaces an entry that conflicts with the leader's log but keeps entry"),
    ] {
        let (report, _) = folder.go_output("test . --part D --runs 10 --faults none", mistake, 0);
        let (_, step) = report.split_once("first wrong step").expect(&report);
        assert!(step.lines().next().unwrap().contains(words), "{report}");
        assert!(step.contains(&folder.place(RAFT, "= later, len(later)")), "{report}");
        assert!(!report.contains("can't interpret"), "{report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn garbage_neither_switches_goroutines_nor_fills_the_memory() {
    with_terms().go_output("test . --part A --runs 1 --faults none", "garbage", 0);
}

#[test]
#[ignore = "needs Go"]
fn a_persisters_own_method_counts_as_a_save() {
    let (report, _) = with_terms().go_output("test . --runs 2 --faults none", "", 0);
    assert!(report.starts_with("ok in part D"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn a_stall_shows_no_commit_index_that_is_unknown() {
    let (report, _) = with_terms().go_output("test . --part B --runs 1 --faults none", "mute", 1);
    assert!(report.contains("up to term 1\n") && !report.contains("0 committed"), "{report}");
}

#[test]
#[ignore = "needs Go"]
fn clients_are_not_sent_to_the_leader_of_an_earlier_term() {
    let folder = Folder::with_lab("fixed-leader", WITH_FORMER_LEADER);
    fs::remove_file(folder.0.path().join("src/go.mod")).unwrap();
    folder.go_output("test . --part B --runs 5 --nodes 3 --faults none", "", 0);
}

#[test]
#[ignore = "needs Go"]
fn a_wrong_step_shows_the_programs_own_fields_and_its_snapshot() {
    // This lab has a fixed leader, so a majority without that node would stall first.
    let test = "test . --part D --runs 300 --faults no-partition";
    let (report, _) = with_terms().go_output(test, "restored", 1);
    for line in [" lastApplied: 0\n", " isRestored: true\n", " its saved snapshot: up to index "] {
        assert!(report.contains(line), "{line}: {report}");
    }
}

#[test]
#[ignore = "needs Go"]
fn an_addition_to_a_replaced_package_is_refused_with_the_reason() {
    for (name, is_replaced) in [
        ("tester.Trace", true),
        ("labrpc.Trace", true),
        ("new(tester.Persister).Trace", true),
        ("ownTrace", false),
    ] {
        let folder = Folder::with_lab("elections", &[]);
        let file = folder.0.path().join("src/raft1/raft.go");
        fs::write(file, folder.read("src/raft1/raft.go") + &format!("var _ = {name}\n")).unwrap();
        let (_, error) = folder.go_output("test src", "", 2);
        assert!(error.contains("undefined") && error.contains("Trace"), "{error}");
        assert_eq!(error.contains("move it into your Raft package"), is_replaced, "{error}");
    }
}

#[cfg(unix)]
#[test]
fn an_older_go_is_asked_for_a_newer_one_unless_that_is_forbidden() {
    const OLD: &str = r#"#!/bin/sh
case "$2 $GOTOOLCHAIN" in
  GOVERSION*) echo go1.22.5 ;;
  GOTOOLCHAIN*) echo "$GOTOOLCHAIN" ;;
  "GOROOT go1."*) [ -z "$MISTAKE" ] && echo "$PATH/new" || { echo "$MISTAKE" >&2; exit 1; } ;;
esac"#;
    let folder = Folder::with_lab("elections", &[]);
    fs::create_dir_all(folder.0.path().join("new/bin")).unwrap();
    folder.add_executable("go", OLD);
    folder.add_executable("new/bin/go", "#!/bin/sh\necho the new one is asked to $1 >&2\nexit 1");
    for (setting, problem, words) in [
        ("auto", "", "the new one is asked to build"),
        ("auto", "no network", "Go couldn't download go1.26.3 automatically: no network"),
        ("local", "", "Alternatively, set GOTOOLCHAIN=auto"),
    ] {
        let mut command = folder.go_command("test src", problem);
        let output = command.env("PATH", folder.0.path()).env("GOTOOLCHAIN", setting).output();
        let (_, error) = super::expect_status(output.unwrap(), 2);
        assert!(error.contains(words), "{error}");
    }
}
