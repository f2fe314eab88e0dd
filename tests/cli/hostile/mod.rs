//! Programs that hang, or exhaust the memory or the stack. Kvorum ends them, and says why.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use kvorum_course::{Answer, EXERCISES, ExerciseProgram};
use kvorum_process::worker;
use kvorum_sim::program::Source;
use serde_json::Value;

use crate::binary;

/// No guard of the engine notices these three. A built-in iterates without end, and runs no
/// instruction.
const HANGS: &str = "({ start() { new Set({ [Symbol.iterator]: () => ({ next: Object }) }) } })";

/// A text plus a number is not measured.
const HOARDS: &str = "({ start() { const s = 'x'.padEnd(4e6), all = []; for (let i = 0; i < 500; \
    i++) all.push(s + 1) } })";

/// The parser calls itself for each operator.
fn overflows() -> String {
    format!("({{ start() {{ {}1 }} }})", "!".repeat(190_000))
}

const LOW_STEP_LIMIT: (&str, &str) = ("KVORUM_STEP_SECONDS", "1");
const LOW_MEMORY_LIMIT: (&str, &str) = ("KVORUM_MEMORY_MB", "200");

/// Returns the exit status, stdout and stderr.
fn kvorum(arguments: &[&str], limits: &[(&str, &str)]) -> (Option<i32>, String, String) {
    let mut command = binary::command(arguments);
    // On a busy machine, filling the memory can take longer than a step may.
    command.env("KVORUM_STEP_SECONDS", "60").envs(limits.iter().copied());
    binary::status_and_streams(binary::output_of(&mut command))
}

fn file(name: &str, text: &str) -> String {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("hostile-{name}"));
    fs::write(&path, text).expect("the folder for tests can be written to");
    path.display().to_string()
}

/// A file with an answer to the first exercise.
fn answer(name: &str, program: &str) -> String {
    let program = ExerciseProgram { stage: &EXERCISES[0], source: Source::new(program) };
    file(name, &format!("http://localhost:8080/#{}", Answer::for_stage(&program).to_fragment()))
}

/// Why each answer failed, or `passed`.
fn results(answers: &[&str], limits: &[(&str, &str)]) -> Vec<String> {
    let (status, rows, errors) = kvorum(&[&["grade", "--json"], answers].concat(), limits);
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
fn a_guard_fails_one_answer_of_a_class() {
    let class = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/hostile/class");
    let [ada, max, zoe] = &results(&[class], &[])[..] else { panic!("three answers") };
    assert_eq!([ada, zoe], ["passed"; 2]);
    assert!(max.contains("the arrays or strings are too long for one step"), "{max}");
}

#[test]
fn answers_that_exhaust_memory_or_stack_fail_alone() {
    let answers = [
        answer("hoards.txt", HOARDS),
        answer("overflows.txt", &overflows()),
        answer("correct.txt", &EXERCISES[0].solution()),
    ];
    assert_eq!(
        results(&answers.each_ref().map(String::as_str), &[LOW_MEMORY_LIMIT]),
        ["the program needs too much memory", "the program is nested too deeply", "passed"]
    );
}

/// It has no correct answer beside it, which a busy machine could fail under so low a limit.
#[test]
fn an_answer_that_hangs_fails() {
    let results = results(&[&answer("hangs.txt", HANGS)], &[LOW_STEP_LIMIT]);
    assert_eq!(results, ["the program is too slow to be graded"]);
}

/// The last line on stderr of a command that could not be carried out.
fn refusal(arguments: &[&str], limits: &[(&str, &str)]) -> String {
    let (status, _, errors) = kvorum(arguments, limits);
    assert_eq!(status, Some(2), "{errors}");
    errors.lines().last().unwrap_or_default().to_owned()
}

#[test]
fn a_search_ends_with_a_sentence() {
    let swarm = |name, program, limits| {
        refusal(&["swarm", "--seeds", "0..1", "--program", &file(name, program)], limits)
    };
    let said = swarm("hangs.js", HANGS, &[LOW_STEP_LIMIT]);
    assert!(said.contains("took more than 1 s") && said.contains("KVORUM_STEP_SECONDS"), "{said}");
    let said = swarm("hoards.js", HOARDS, &[LOW_MEMORY_LIMIT]);
    assert!(said.contains("more than 200 MB") && said.contains("KVORUM_MEMORY_MB"), "{said}");
    let program = overflows();
    let said = swarm("overflows.js", &program, &[]);
    assert!(said.starts_with("error: The simulation crashed"), "{said}");
}

#[test]
fn a_program_inside_a_script_is_limited_too() {
    let script = file("hoards.kvorum", &format!("cluster 1\nprogram \"{HOARDS}\"\nwait 1s\n"));
    for command in [&["run"][..], &["trace"], &["replay"], &["export", "text"]] {
        let said = refusal(&[command, &[&script]].concat(), &[LOW_MEMORY_LIMIT]);
        assert!(said.contains("more than 200 MB"), "{command:?}: {said}");
    }
}

#[test]
fn the_built_in_raft_has_no_limit() {
    let script = file("plain.kvorum", "cluster 5\nwait 60s\n");
    let (status, _, errors) = kvorum(&["run", &script], &[("KVORUM_MEMORY_MB", "1")]);
    assert_eq!(status, Some(0), "{errors}");
}

#[test]
fn a_wrong_limit_fails_no_student() {
    let answer = answer("unlimited.txt", &EXERCISES[0].solution());
    let said = refusal(&["grade", &answer], &[("KVORUM_MEMORY_MB", "2GB")]);
    assert_eq!(said, "error: KVORUM_MEMORY_MB must be a whole number above 0, not `2GB`.");
}

#[test]
fn a_program_that_hangs_ends_with_a_killed_kvorum() {
    let first = file("first.kvorum", "cluster 1\n");
    let second = file("hangs.kvorum", &format!("cluster 1\nprogram \"{HANGS}\"\nwait 1s\n"));
    let mut command = binary::command(&["run", "--json", &first, &second]);
    command.env("KVORUM_STEP_SECONDS", "60");
    let mut kvorum =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    let mut lines = BufReader::new(kvorum.stdout.take().expect("its output")).lines();
    assert!(lines.next().is_some(), "the first script has run");
    kvorum.kill().expect("it runs");
    // This waits until the worker has closed stderr. One that ran into its limit would say so
    // there.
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
