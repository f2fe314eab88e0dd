//! `kvorum swarm`, which searches many seeds for a violation.

use std::collections::BTreeSet;

use expect_test::expect;
use kvorum_raft::SimulationVersion;
use kvorum_sim::check::Property;

use crate::binary;
use crate::folder::{Folder, assert_contains_all, assert_status};
use crate::scratch::{isolated_command, run_isolated, run_with_status, write_file};

#[test]
fn each_choice_of_faults_leads_to_a_different_search() {
    let summaries = ["none", "drop", "delay", "kill", "kill,no-drop"]
        .map(|faults| run_with_status(&["swarm", "--seeds", "0..4", "--faults", faults], 0));

    let distinct = BTreeSet::from(summaries.clone());
    assert_eq!(distinct.len(), summaries.len(), "{summaries:?}");
}

#[test]
fn a_search_without_a_rule_reports_violations_of_any_property() {
    let search = ["swarm", "--rule-off", "term-grows", "--seeds", "0..6"];

    assert_contains_all(&run_with_status(&search, 1), &["6 findings"]);

    // A search for one property names the others that it saw violated.
    let narrowed = [&search[..], &["--property", "exactly-once"]].concat();
    assert_contains_all(&run_with_status(&narrowed, 0), &["that --property left out: "]);
}

#[test]
fn a_plain_search_uses_the_newest_version_and_checks_the_stores_properties() {
    let folder = Folder::with_files(&[]);

    let report = folder.json("swarm --seeds 0..4 --save run", 0);

    assert_eq!(report["judgments"][Property::OF_STORE[0].name()]["outcome"], "holds");
    assert_contains_all(&folder.read("run"), &[&format!("behavior {}", SimulationVersion::NEWEST)]);
}

#[test]
fn the_script_of_a_shrunk_run_of_the_built_in_raft_fails() {
    let output =
        run_with_status(&["swarm", "--rule-off", "step-down", "--seeds", "0..20", "--shrink"], 1);

    let (_, after_sizes) = output.split_once("before shrinking").expect("the sizes");
    let (_, script) = after_sizes.split_once("\n\n").expect("a script");
    let report = Folder::with_files(&[("script", script)]).stdout("run script", 1);

    assert_contains_all(&report, &["the cluster violated"]);
}

#[test]
fn a_search_on_real_processes_rejects_the_ask_fault() {
    let mut search = isolated_command(&["swarm", "--on", "true", "--faults", "ask"]);

    let (_, stderr) = assert_status(binary::output_of(&mut search), 2);

    expect![[r#"
        error: The `ask` fault deletes keys, which Maelstrom's protocol doesn't support. Remove it from --faults.
    "#]].assert_eq(&stderr);
}

#[test]
fn deeply_nested_arrays_do_not_overflow_the_stack_of_a_search_thread() {
    let list = format!("{}{}", "[".repeat(96), "]".repeat(96));
    let path = write_file("deep.js", &format!("({{ start() {{ {list}; }} }})"));

    let (status, output) = run_isolated(&["swarm", "--program", &path, "--seeds", "0..2"]);

    // The search may pass or find a violation, as long as it doesn't crash.
    assert!(matches!(status, Some(0 | 1)), "{status:?}: {output}");
}

#[test]
fn a_search_reports_which_program_fields_it_treats_as_raft_state() {
    let program = include_str!("../../crates/js/tests/programs/raft/data/own-names.js");
    let path = write_file("own-names.js", program);

    let (_, output) = run_isolated(&["swarm", "--program", &path, "--seeds", "2..3"]);
    assert!(output.contains("Kvorum uses `persistent.term` as the term, "), "{output}");

    let (_, output) = run_isolated(&["swarm", "--program", &path, "--seeds", "2..3", "--json"]);
    assert!(output.contains(r#""commitIndex":"committed""#), "{output}");
}

const CORRECT_RAFT: &str = include_str!("../../content/programs/raft.js");

/// Writes a Raft program that can vote twice in a term, and returns its path.
fn write_raft_that_votes_twice(name: &str) -> String {
    let check = CORRECT_RAFT.lines().find(|line| line.contains("// one vote a term"));
    write_file(name, &CORRECT_RAFT.replace(check.expect("the check for an earlier vote"), ""))
}

#[test]
fn a_search_and_its_link_both_point_to_the_line_that_casts_a_second_vote() {
    let program = write_raft_that_votes_twice("my raft.js");
    let diagnosis = [
        "but has already voted for",
        "(paper 5.2, Figure 2)\n  line",
        ":  this.votedFor = from;\n",
        "it handled RequestVote from n",
        " votedFor: \"n",
    ];

    let output =
        run_with_status(&["swarm", "--program", &program, "--seeds", "0..40", "--link"], 1);
    assert_contains_all(&output, &diagnosis);
    assert_contains_all(&output, &["because   82:  let voteGranted = "]);

    // The command for repeating the search quotes the path, which has a space in it.
    assert_contains_all(&output, &[&format!("--program '{program}'")]);

    // The link can be replayed and exported without the program's file.
    let link = output.lines().find(|line| line.starts_with("http://")).expect("a link");
    assert_contains_all(&run_with_status(&["replay", link], 1), &diagnosis);
    run_with_status(&["export", "csv", link], 0);
}

#[test]
fn a_shrunk_counterexample_is_a_script_that_passes_once_the_program_is_fixed() {
    let buggy = write_raft_that_votes_twice("my shrunk raft.js");
    let fixed = write_file("fixed.js", CORRECT_RAFT);

    let (_, output) = run_isolated(&["swarm", "--program", &buggy, "--seeds", "0..40", "--shrink"]);
    let start = output.find("\ncluster ").expect("the start of the script");
    let (script, _) =
        output[start..].split_once("\nfirst wrong step").expect("the end of the script");
    let script = write_file("small.kvorum", script);

    run_with_status(&["run", "--program", &buggy, &script], 1);
    run_with_status(&["run", "--program", &fixed, &script], 0);
}

#[test]
fn split_votes_are_a_finding_only_if_they_never_end() {
    let assert_status_with_timeout = |name: &str, timeout: &str, status| {
        let random_timeout = "ELECTION_MIN + node.random() * (ELECTION_MAX - ELECTION_MIN)";
        let raft = include_str!("../../content/programs/raft.js");
        assert!(raft.contains(random_timeout));

        let path = write_file(name, &raft.replace(random_timeout, timeout));
        let options = ["--seeds", "0..12", "--faults", "none", "--most-nodes", "3"];
        run_with_status(&[&["swarm", "--program", &path][..], &options].concat(), status);
    };

    // With only two possible timeouts, some of these runs split the vote for over 8 seconds.
    assert_status_with_timeout("coarse.js", "node.random() < 0.15 ? 1500 : 2000", 0);
    assert_status_with_timeout("lockstep.js", "2000", 1);
}
