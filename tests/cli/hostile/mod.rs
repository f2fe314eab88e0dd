//! Programs that hang, exhaust memory, or overflow the stack in ways that the JavaScript engine may
//! not notice. Kvorum must stop them and say why.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use expect_test::expect;
use kvorum_course::{EXERCISES, ExerciseProgram, SubmittedWork};
use kvorum_process::worker;
use kvorum_sim::program::Source;
use serde_json::Value;

use crate::{binary, scratch};

/// Loops forever inside a built-in function, where the engine counts no instructions.
const HANGS: &str = "({ start() { new Set({ [Symbol.iterator]: () => ({ next: Object }) }) } })";

/// Allocates 2 GB by adding numbers to a string, which the engine doesn't measure.
const EXHAUSTS_MEMORY: &str = "({ start() { const s = 'x'.padEnd(4e6), all = []; for (let i = 0; \
    i < 500; i++) all.push(s + 1) } })";

/// Returns a program that overflows the stack of the parser, which recurses for each `!`.
fn stack_overflow_program() -> String {
    format!("({{ start() {{ {}1 }} }})", "!".repeat(190_000))
}

const LOW_STEP_LIMIT: (&str, &str) = ("KVORUM_STEP_SECONDS", "1");
const LOW_MEMORY_LIMIT: (&str, &str) = ("KVORUM_MEMORY_MB", "200");

/// Returns the exit status, stdout and stderr.
fn run_with_limits(arguments: &[&str], limits: &[(&str, &str)]) -> (Option<i32>, String, String) {
    let mut command = binary::command(arguments);
    // On a busy machine, filling the memory can take longer than a step may.
    command.env("KVORUM_STEP_SECONDS", "60").envs(limits.iter().copied());
    binary::status_and_streams(binary::output_of(&mut command))
}

fn write_input(name: &str, text: &str) -> String {
    scratch::write_file(&format!("hostile-{name}"), text)
}

/// Writes `program` as a submission for the first exercise, and returns the file's path.
fn write_submission(name: &str, program: &str) -> String {
    let program = ExerciseProgram { exercise: &EXERCISES[0], source: Source::new(program) };
    write_input(
        name,
        &format!("http://localhost:8080/#{}", SubmittedWork::for_exercise(&program).to_fragment()),
    )
}

/// Grades the submissions, and returns `passed` or the reason for failing for each one.
fn grade_results(answers: &[&str], limits: &[(&str, &str)]) -> Vec<String> {
    let (status, rows, errors) = run_with_limits(&[&["grade", "--json"], answers].concat(), limits);
    assert_eq!((status, &*errors), (Some(1), ""), "{rows}");
    let rows: Vec<Value> = serde_json::from_str(&rows).expect("JSON");
    let result = |row: &Value| {
        if row["passed"] == true {
            "passed".to_owned()
        } else {
            row["why"].as_str().expect("a reason").to_owned()
        }
    };
    rows.iter().map(result).collect()
}

#[test]
fn a_submission_that_hits_an_engine_limit_does_not_affect_the_others() {
    let class = concat!(env!("REPOSITORY"), "/tests/cli/hostile/class");

    // Max's program builds arrays or strings that are too long. The other two are correct.
    let [ada, max, zoe] = &grade_results(&[class], &[])[..] else { panic!("three answers") };

    assert_eq!([ada, zoe], ["passed"; 2]);
    assert!(max.contains("the arrays or strings are too long for one step"), "{max}");
}

#[test]
fn submissions_that_exhaust_memory_or_the_stack_do_not_affect_the_others() {
    let answers = [
        write_submission("hoards.txt", EXHAUSTS_MEMORY),
        write_submission("overflows.txt", &stack_overflow_program()),
        write_submission("correct.txt", &EXERCISES[0].solution()),
    ];

    assert_eq!(
        grade_results(&answers.each_ref().map(String::as_str), &[LOW_MEMORY_LIMIT]),
        ["the program needs too much memory", "the program is nested too deeply", "passed"]
    );
}

/// There's no correct submission for comparison, since it might exceed this limit on a busy
/// machine.
#[test]
fn a_submission_that_hangs_fails_as_too_slow() {
    let results = grade_results(&[&write_submission("hangs.txt", HANGS)], &[LOW_STEP_LIMIT]);

    assert_eq!(results, ["the program is too slow to be graded"]);
}

/// Asserts that the command exits with status 2, and returns the last line of its stderr.
fn last_error_line(arguments: &[&str], limits: &[(&str, &str)]) -> String {
    let (status, _, errors) = run_with_limits(arguments, limits);
    assert_eq!(status, Some(2), "{errors}");
    errors.lines().last().unwrap_or_default().to_owned()
}

/// Searches one seed with a program that must abort the search, and returns the error.
fn search_error(name: &str, program: &str, limits: &[(&str, &str)]) -> String {
    last_error_line(&["swarm", "--seeds", "0..1", "--program", &write_input(name, program)], limits)
}

#[test]
fn a_search_stops_a_hanging_program_and_names_the_time_limit() {
    let error = search_error("hangs.js", HANGS, &[LOW_STEP_LIMIT]);

    assert!(error.contains("took more than 1 s"), "{error}");
    assert!(error.contains("KVORUM_STEP_SECONDS"), "{error}");
}

#[test]
fn a_test_that_exceeds_a_limit_still_prints_json_and_writes_its_junit_file() {
    let program = write_input("hoards-in-test.js", EXHAUSTS_MEMORY);
    let junit = write_input("limit.xml", "");
    let test = ["test", &program, "--runs", "1", "--json", "--junit", &junit];

    let (status, stdout, _) = run_with_limits(&test, &[LOW_MEMORY_LIMIT]);

    let report: Value = serde_json::from_str(&stdout).expect("JSON");
    assert_eq!((status, &report["outcome"]), (Some(2), &Value::from("error")));
    assert!(report["error"].to_string().contains("KVORUM_MEMORY_MB"), "{report}");
    assert!(std::fs::read_to_string(junit).unwrap().contains("KVORUM_MEMORY_MB"));
}

#[test]
fn a_search_stops_a_program_that_exhausts_memory_and_names_the_limit() {
    let error = search_error("hoards.js", EXHAUSTS_MEMORY, &[LOW_MEMORY_LIMIT]);

    expect!["error: The program was stopped because running it took more than 200 MB of memory. Set KVORUM_MEMORY_MB to change this limit."].assert_eq(&error);
}

#[test]
fn a_search_reports_a_stack_overflow_as_a_crash() {
    let error = search_error("overflows.js", &stack_overflow_program(), &[]);

    assert!(error.starts_with("error: The simulation crashed"), "{error}");
}

#[test]
fn the_memory_limit_applies_to_a_program_inside_a_script() {
    let script = write_input(
        "hoards.kvorum",
        &format!("cluster 1\nprogram \"{EXHAUSTS_MEMORY}\"\nwait 1s\n"),
    );

    for command in [&["run"][..], &["trace"], &["replay"], &["export", "text"]] {
        let error = last_error_line(&[command, &[&script]].concat(), &[LOW_MEMORY_LIMIT]);
        assert!(error.contains("more than 200 MB"), "{command:?}: {error}");
    }
}

#[test]
fn the_memory_limit_does_not_apply_to_the_built_in_raft() {
    let script = write_input("plain.kvorum", "cluster 5\nwait 60s\n");

    let (status, _, errors) = run_with_limits(&["run", &script], &[("KVORUM_MEMORY_MB", "1")]);
    assert_eq!(status, Some(0), "{errors}");
}

#[test]
fn an_invalid_limit_is_a_usage_error_rather_than_a_failing_grade() {
    let answer = write_submission("unlimited.txt", &EXERCISES[0].solution());

    let error = last_error_line(&["grade", &answer], &[("KVORUM_MEMORY_MB", "2GB")]);

    expect!["error: KVORUM_MEMORY_MB must be a whole number above 0, not `2GB`."].assert_eq(&error);
}

#[test]
fn killing_kvorum_also_stops_a_worker_that_hangs() {
    let first = write_input("first.kvorum", "cluster 1\n");
    let second = write_input("hangs.kvorum", &format!("cluster 1\nprogram \"{HANGS}\"\nwait 1s\n"));
    let mut command = binary::command(&["run", "--json", &first, &second]);
    command.env("KVORUM_STEP_SECONDS", "60");
    let mut kvorum =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");

    // Once the first script has printed its result, the worker moves on to the one that hangs.
    let mut lines = BufReader::new(kvorum.stdout.take().expect("its output")).lines();
    assert!(lines.next().is_some(), "the first script has run");
    kvorum.kill().expect("it runs");

    // This waits until the worker has closed stderr. A worker that outlived Kvorum would
    // eventually report its time limit there.
    let output = kvorum.wait_with_output().expect("it ends");
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

#[test]
fn a_worker_that_never_answers_is_killed() {
    let mut command = Command::new("sleep");
    command.arg("600");

    let output = worker::run_job(command, String::new(), Duration::from_millis(10));
    assert_eq!(output.expect("it starts"), None);
}
