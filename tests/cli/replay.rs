//! `kvorum replay`, which replays the links, saved runs, and traces that the app produces.

use expect_test::expect;
use kvorum_course::COUNTEREXAMPLES;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::SimulationVersion;
use kvorum_trace::Observation;
use serde_json::Value;

use crate::binary;
use crate::folder::{Folder, assert_contains_all, assert_status};
use crate::scratch::{json_with_status, run_with_status, write_file};

/// Runs `kvorum replay`, asserts that it exits with `status`, and returns its stdout.
fn replay_stdout(arguments: &[&str], status: i32) -> String {
    assert_status(binary::run(&[&["replay"], arguments].concat()), status).0
}

/// Runs five nodes for one second. Halfway through, it kills n2 and sets `color` to `blue`.
fn run_with_kill_and_write() -> Playground {
    let mut playground = Playground::new(5, 42);
    let mut inputs = vec![Input::Speed(Speed::new(1_000))];
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 500]);
    inputs.push(Input::Console("kill n2".to_string()));
    inputs.push(Input::Console("set color blue".to_string()));
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 500]);
    for input in inputs {
        playground.apply(input).expect("the input is valid");
    }
    playground
}

#[test]
fn a_link_and_a_saved_file_replay_to_the_digest_of_the_original_run() {
    let playground = run_with_kill_and_write();
    let link = format!("http://localhost:8080/#{}", playground.bookmark().to_fragment());
    let saved_file = write_file("kept.kvorum", &playground.archive().to_string());
    let file_with_link = write_file("link.txt", &link);

    for run in [&link, &saved_file, &file_with_link] {
        let report = json_with_status(&["replay", run], 0);
        assert_eq!(report["digest"], playground.digest().to_string(), "{run}");
        assert_eq!(report["verdicts"]["linearizability"], "holds", "{run}");
    }
}

#[test]
fn a_replay_prints_the_final_state_and_the_verdicts() {
    let link =
        format!("http://localhost:8080/#{}", run_with_kill_and_write().bookmark().to_fragment());

    let text = replay_stdout(&[&link], 0);

    assert_contains_all(
        &text,
        &["at 1.000000 s", "n2: down", "color = blue", "election-safety: holds"],
    );
}

#[test]
fn a_violation_is_reported_with_the_microsecond_at_which_it_happened() {
    // A counterexample ends at the moment when its property is violated.
    let archive = COUNTEREXAMPLES[0].archive().expect("the counterexample runs");
    let end_us = archive.branches[0].played.at.as_micros();
    let property = COUNTEREXAMPLES[0].rule.about().falls;
    let file = write_file("broken.kvorum", &archive.to_string());

    let text = replay_stdout(&[&file, "--end"], 1);
    let seconds = format!("{}.{:06}", end_us / 1_000_000, end_us % 1_000_000);
    assert_contains_all(&text, &[&format!("{property}: VIOLATED at {seconds} s: ")]);

    let report = json_with_status(&["replay", &file, "--end"], 1);
    assert_eq!(report["verdicts"][property]["broken_at_us"], end_us);
    assert_eq!(report["at_us"], end_us);
}

#[test]
fn a_run_that_was_saved_after_a_rewind_is_checked_to_its_end() {
    // A counterexample opens at its start.
    let archive = COUNTEREXAMPLES[0].archive().expect("the counterexample runs");
    let property = COUNTEREXAMPLES[0].rule.about().falls;
    let file = write_file("rewound.kvorum", &archive.to_string());

    let report = json_with_status(&["replay", &file], 1);

    assert_eq!(report["judgments"][property]["outcome"], "broken");
    assert_eq!(report["at_us"], 0, "the state is that of the saved position");
    assert_contains_all(&replay_stdout(&[&file], 1), &["checked to the end", "VIOLATED"]);
}

#[test]
fn a_saved_run_is_run_to_its_end() {
    let playground = run_with_kill_and_write();
    let file = write_file("script.kvorum", &playground.archive().to_string());

    let report = json_with_status(&["run", &file], 0);

    assert_eq!(report["ended_at_us"], 1_000_000);
    assert_eq!(report["digest"], playground.digest().to_string());
}

#[test]
fn a_saved_run_fails_if_any_branch_has_a_violation_after_its_last_action() {
    // The first branch of a counterexample ends with its violation, and the second has none.
    let archive = COUNTEREXAMPLES[0].archive().expect("the counterexample runs");
    let file = write_file("late-violation.kvorum", &archive.to_string());

    let saved = format!("{file}.saved");

    let report = json_with_status(&["run", &file, "--save", &saved], 1);

    assert_eq!(report["violations"][0]["at_us"], archive.branches[0].played.at.as_micros());
    assert_contains_all(&replay_stdout(&[&saved], 1), &["VIOLATED"]);
}

#[test]
fn a_replay_fails_if_a_branch_that_is_not_shown_has_a_violation() {
    let mut archive = COUNTEREXAMPLES[0].archive().expect("the counterexample runs");
    archive.current = 1;
    archive.compared = None;
    let name = archive.branches[0].name.clone();
    let property = COUNTEREXAMPLES[0].rule.about().falls.to_string();
    let file = write_file("other-branch.kvorum", &archive.to_string());

    assert_contains_all(&replay_stdout(&[&file], 1), &["FAILED", &name, &property]);
    let report = json_with_status(&["replay", &file], 1);
    assert_eq!(report["other_branches"][0]["name"], name);
    assert!(report["other_branches"][0]["violated"].to_string().contains(&property), "{report}");
}

#[test]
fn a_saved_run_that_was_cut_between_two_lines_does_not_pass() {
    let text = run_with_kill_and_write().archive().to_string();
    let (shorter, _) = text.trim_end().rsplit_once('\n').expect("several lines");

    let output = run_with_status(&["run", &write_file("shorter.kvorum", shorter)], 1);

    assert_contains_all(&output, &["damaged"]);
}

#[test]
fn a_run_in_which_nothing_happened_is_inconclusive() {
    let file = write_file("nothing.kvorum", &Playground::new(3, 1).archive().to_string());

    for command in ["replay", "run"] {
        let output = run_with_status(&[command, &file], 2);
        assert_contains_all(&output, &["INCONCLUSIVE", "no property could be checked"]);
    }
    assert!(json_with_status(&["replay", &file], 2)["inconclusive"].is_object());
}

#[test]
fn a_script_in_which_nothing_happens_passes_only_if_it_expects_something() {
    let idle = write_file("idle.kvorum", "cluster 3\n");
    assert_contains_all(&run_with_status(&["run", &idle], 2), &["INCONCLUSIVE"]);

    let expecting = write_file("idle-expecting.kvorum", "cluster 3\nexpect n1 follows\n");
    run_with_status(&["run", &expecting], 0);
}

/// This is how someone would investigate a script that failed in CI.
#[test]
fn a_failing_script_can_be_linked_saved_replayed_and_exported() {
    let script = "cluster 3 seed 7\r\nwait leader\r\nset color “dark blue”\r\n\
        expect value color red on all\r\n";
    let folder = Folder::with_files(&[("a.kvorum", script)]);

    let output = folder.stdout("run a.kvorum --link --save run.kvorum", 1);
    let link = output.lines().map(str::trim).find(|line| line.starts_with("http")).expect("a link");
    assert!(folder.0.path().join("run.kvorum").exists());

    // The link, the script, and the saved run all replay to the same value.
    for run in [link, "a.kvorum", "run.kvorum"] {
        let output = binary::run_in(folder.0.path(), &["replay", run]);
        assert_contains_all(&String::from_utf8_lossy(&output.stdout), &["color = dark blue"]);
    }

    folder.stdout("export jepsen a.kvorum --into histories", 0);
    assert!(folder.0.path().join("histories/color.edn").exists());
}

#[track_caller]
fn assert_replay_is_rejected(run: &str, reason: &str) {
    let (_, stderr) = assert_status(binary::run(&["replay", run]), 2);
    assert_contains_all(&stderr, &[reason]);
}

#[test]
fn a_truncated_link_or_file_is_rejected_as_damaged() {
    let playground = run_with_kill_and_write();

    let link = playground.bookmark().to_fragment();
    assert_replay_is_rejected(&link[..link.len() - 9], "damaged");

    let text = playground.archive().to_string();
    assert_replay_is_rejected(&write_file("cut.kvorum", &text[..text.len() - 30]), "damaged");
}

#[test]
fn a_run_from_a_newer_simulation_version_is_rejected() {
    // With its checksum, the edited file would be rejected as damaged instead.
    let text = text_without_checksum(&run_with_kill_and_write().archive().to_string());
    let text = text.replace(&format!("behavior {}", SimulationVersion::NEWEST), "behavior 900");
    let file = write_file("newer.kvorum", &text);

    assert_replay_is_rejected(&file, "needs a newer version of Kvorum");
}

#[test]
fn a_missing_file_is_rejected_with_its_path() {
    assert_replay_is_rejected("no/such/file", "no/such/file");
}

fn text_without_checksum(text: &str) -> String {
    let lines = text.lines().filter(|line| !line.starts_with("#: checksum"));
    lines.map(|line| format!("{line}\n")).collect()
}

#[test]
fn an_old_run_that_diverges_is_replayed_to_its_end_with_a_warning() {
    // Version 0.1.0 responded later to a request to remove a node.
    let run = concat!(env!("REPOSITORY"), "/tests/recorded/0.1.0/two-branches-that-differ.kvorum");
    let warning = "replays the run differently starting at event";

    // The first 493 events, at least, are still the same.
    let report: Value = serde_json::from_str(&replay_stdout(&[run, "--json"], 0)).expect("JSON");
    let first_difference = report["differs_from_event"].as_u64().expect("an event number");
    assert!(first_difference > 493, "{first_difference}");
    assert_eq!(report["at_us"], 9_400_000);

    // The run's last action sets `shape`.
    assert_contains_all(&replay_stdout(&[run], 0), &[warning, "shape = round"]);

    // An export warns on stderr.
    let (stdout, stderr) = assert_status(binary::run(&["export", "text", run]), 0);
    assert!(!stdout.is_empty());
    assert_contains_all(&stderr, &[warning]);
}

const LEADER_KILLED: &str = concat!(env!("REPOSITORY"), "/tests/observed/leader_killed.trace");
const TWO_LEADERS: &str = concat!(env!("REPOSITORY"), "/tests/observed/two_leaders.trace");

#[test]
fn a_trace_without_violations_passes_and_shows_the_final_state() {
    let text = run_with_status(&["replay", LEADER_KILLED], 0);

    assert_contains_all(&text, &["n1: leader, term 3, 12 entries, 12 committed; color = green\n"]);
}

#[test]
fn the_report_for_a_trace_with_two_leaders_matches_the_manual() {
    let text = run_with_status(&["replay", TWO_LEADERS], 1);

    let manual = include_str!("../../docs/test-your-system/logs.md");
    assert!(manual.contains(&format!("```text\n{text}```")), "{text}");
}

#[test]
fn the_json_for_a_trace_with_violations_lists_the_conflicting_facts() {
    let report = json_with_status(&["replay", TWO_LEADERS], 1);
    assert_eq!(report["nodes"][0]["store"], Value::Null);

    let second_vote = &report["verdicts"]["one-vote"]["facts"][1];
    assert_eq!(second_vote["fact"], "n2 votes for n3 in term 1");
    assert_eq!(second_vote["at_us"], 135_000);

    // These are the operations that can't be linearized.
    let unordered = report["without_order"].as_array().expect("a list");
    let operations: Vec<_> = unordered.iter().map(|item| &item["operation"]).collect();
    assert_eq!(operations, ["set color blue", "get color"]);
}

/// Returns a link to the trace with two leaders, positioned before the second vote at 135 ms.
fn link_to_trace_at_120_ms() -> String {
    let text = std::fs::read_to_string(TWO_LEADERS).expect("the trace is readable");
    let mut trace = Observation::of_file(&text).expect("a valid trace");
    trace.apply(Input::Seek(Time::from_micros(120_000))).expect("a time within the trace");
    format!("http://localhost:8080/#{}", trace.to_fragment().expect("a link"))
}

#[test]
fn a_link_to_a_trace_is_checked_to_its_end() {
    let link = link_to_trace_at_120_ms();
    let email = write_file("trace-in-mail.txt", &format!("Look at this:\n{link}\n"));
    let full_report = run_with_status(&["replay", TWO_LEADERS], 1);

    for run in [&link, &email] {
        assert_eq!(run_with_status(&["replay", run], 1), full_report);
    }
}

#[test]
fn a_truncated_link_to_a_trace_is_rejected_as_damaged() {
    let link = link_to_trace_at_120_ms();

    let error = run_with_status(&["replay", &link[..link.len() - 9]], 2);

    expect![[r#"
        error: this link is damaged; part of it is missing or has been changed
    "#]]
    .assert_eq(&error);
}

#[test]
fn a_trace_can_be_exported_in_formats_that_show_one_run() {
    let export = |format: &str| run_with_status(&["export", format, LEADER_KILLED], 0);

    assert_contains_all(&export("text"), &["Saved: `color = green`."]);
    assert_contains_all(&export("storyboard"), &["n2 is killed"]);
    assert_contains_all(&export("stage"), &["green"]);
}

#[test]
fn a_trace_cannot_be_exported_in_formats_that_compare() {
    let export_error = |format: &str| run_with_status(&["export", format, LEADER_KILLED], 2);

    expect![[r#"
        error: You can't compare states in a trace because it doesn't record a node's full state.
    "#]]
    .assert_eq(&export_error("states"));
    expect![[r#"
        error: A trace has no branches to compare.
    "#]]
    .assert_eq(&export_error("branches"));
}
