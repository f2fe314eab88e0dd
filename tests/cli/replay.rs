//! `kvorum replay`: plays what the page shares and saves, and refuses damaged input with a
//! reason.

use std::path::{Path, PathBuf};
use std::process::Output;

use kvorum_course::COUNTEREXAMPLES;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::{Input, Playground, Speed};
use kvorum_raft::Behavior;
use kvorum_trace::Observation;
use serde_json::{Value, json};

use crate::binary;

fn replay(arguments: &[&str]) -> Output {
    binary::run(&[&["replay"], arguments].concat())
}

/// Half a second, a killed node, a write, and half a second more.
fn a_run() -> Playground {
    let mut playground = Playground::new(5, 42);
    let mut inputs = vec![Input::Speed(Speed::new(1_000))];
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 500]);
    inputs.push(Input::Console("kill n2".to_string()));
    inputs.push(Input::Console("set color blue".to_string()));
    inputs.extend(vec![Input::Advance(RealTime::from_millis(1)); 500]);
    for input in inputs {
        playground.apply(input).expect("all of it can be done");
    }
    playground
}

fn file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, text).expect("the folder for tests can be written to");
    path
}

fn digest(output: &Output) -> String {
    let object: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    assert_eq!(object["verdicts"]["linearizability"], "holds");
    object["digest"].as_str().expect("a digest").to_string()
}

#[test]
fn a_link_and_a_file_are_played_to_the_same_digest() {
    let playground = a_run();
    let link = format!("http://localhost:8080/#{}", playground.bookmark().to_fragment());
    let kept = file("kept.kvorum", &playground.archive().to_string());
    let linked = file("link.txt", &link);
    for run in [link.as_str(), &kept.to_string_lossy(), &linked.to_string_lossy()] {
        let output = replay(&[run, "--json"]);
        assert_eq!(output.status.code(), Some(0), "{run}");
        assert_eq!(digest(&output), playground.digest().to_string(), "{run}");
    }
    let text = String::from_utf8(replay(&[&link]).stdout).expect("text");
    for words in ["at 1.000000 s", "n2: down", "color = blue", "election-safety: holds"] {
        assert!(text.contains(words), "{words} is not in:\n{text}");
    }
}

/// A counterexample ends where its property breaks.
#[test]
fn a_broken_run_is_told_with_the_microsecond_at_which_it_broke() {
    let archive = COUNTEREXAMPLES[0].archive().expect("it is a famous run's script");
    let (at, property) =
        (archive.branches[0].played.at.as_micros(), COUNTEREXAMPLES[0].rule.about().falls);
    let kept = file("broken.kvorum", &archive.to_string());
    let output = replay(&[&kept.to_string_lossy(), "--end"]);
    assert_eq!(output.status.code(), Some(1));
    let text = String::from_utf8(output.stdout).expect("text");
    let line = format!("{property}: VIOLATED at {}.{:06} s: ", at / 1_000_000, at % 1_000_000);
    assert!(text.contains(&line), "{line} is not in:\n{text}");
    let output = replay(&[&kept.to_string_lossy(), "--end", "--json"]);
    let object: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    assert_eq!(object["verdicts"][property]["broken_at_us"], at);
    assert_eq!(object["at_us"], at);
}

/// A file saved by the page is a script too.
#[test]
fn a_saved_run_can_be_run_as_a_script() {
    let kept = file("script.kvorum", &a_run().archive().to_string());
    let output = binary::output_of(binary::command(&["run"]).arg(kept));
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stdout));
}

#[test]
fn what_is_no_run_is_refused_with_a_reason() {
    let playground = a_run();
    let link = playground.bookmark().to_fragment();
    let text = playground.archive().to_string();
    let cut = file("cut.kvorum", &text[..text.len() - 30]);
    let newer = text_without_checksum(&text)
        .replace(&format!("behavior {}", Behavior::NEWEST), "behavior 900");
    let newer = file("newer.kvorum", &newer);
    let cases = [
        (link[..link.len() - 9].to_string(), "damaged"),
        (cut.to_string_lossy().into_owned(), "damaged"),
        (newer.to_string_lossy().into_owned(), "needs a newer version of Kvorum"),
        ("no/such/file".to_string(), "no/such/file"),
    ];
    for (run, reason) in cases {
        let output = replay(&[&run]);
        let said = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(2), "{run}: {said}");
        assert!(said.contains(reason), "{run}: {said}");
    }
}

fn text_without_checksum(text: &str) -> String {
    let lines = text.lines().filter(|line| !line.starts_with("#: checksum"));
    lines.map(|line| format!("{line}\n")).collect()
}

/// Version 0.1.0 answered a removal later. The page opens such a run, too.
#[test]
fn a_run_that_plays_differently_now_is_played_by_its_times_and_says_so() {
    let run = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/recorded/0.1.0/two-branches-that-differ.kvorum"
    );
    let output = replay(&[run, "--json"]);
    assert_eq!(output.status.code(), Some(0));
    let object: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    let event = object["differs_from_event"].as_u64().expect("an event");
    assert_eq!((object["at_us"].as_u64(), event > 493), (Some(9_400_000), true), "{event}");
    let text = String::from_utf8(replay(&[run]).stdout).expect("text");
    assert!(text.contains("replays the run differently starting at event"), "{text}");
    assert!(text.contains("shape = round"), "the last action was done, too: {text}");

    let output = binary::run(&["export", "text", run]);
    assert!(output.status.success() && !output.stdout.is_empty());
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("replays the run differently starting at event"), "{said}");
}

const KILLED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/observed/leader_killed.trace");
const TWO_LEADERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/observed/two_leaders.trace");

/// The exit status, and what was printed.
fn printed(output: Output) -> (Option<i32>, String) {
    let said = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8(said).expect("text"))
}

#[test]
fn a_trace_is_judged_with_the_facts_that_contradict_each_other() {
    let (status, text) = printed(replay(&[KILLED]));
    assert_eq!(status, Some(0), "{text}");
    assert!(
        text.contains("n1: leader, term 3, 12 entries, 12 committed; color = green\n"),
        "{text}"
    );

    // The document shows the whole report.
    let (status, text) = printed(replay(&[TWO_LEADERS]));
    assert_eq!(status, Some(1), "{text}");
    let document = include_str!("../../docs/test-your-system/logs.md");
    assert!(document.contains(&format!("```text\n{text}```")), "{text}");

    let (status, text) = printed(replay(&[TWO_LEADERS, "--json"]));
    let object: Value = serde_json::from_str(&text).expect("one JSON object");
    assert_eq!((status, &object["nodes"][0]["store"]), (Some(1), &Value::Null));
    let second = &object["verdicts"]["one-vote"]["facts"][1];
    assert_eq!(
        (&second["fact"], &second["at_us"]),
        (&json!("n2 votes for n3 in term 1"), &json!(135_000))
    );
    let operations = object["without_order"].as_array().expect("a list").iter();
    assert_eq!(
        operations.map(|it| &it["operation"]).collect::<Vec<_>>(),
        ["set color blue", "get color"]
    );
}

#[test]
fn a_link_to_a_trace_is_judged_up_to_its_instant() {
    let text = std::fs::read_to_string(TWO_LEADERS).expect("the trace");
    let mut trace = Observation::of_file(&text).expect("a trace");
    trace.apply(Input::Seek(Time::from_micros(120_000))).expect("an instant");
    let link = format!("http://localhost:8080/#{}", trace.to_fragment().expect("a link"));
    let mail = file("trace-in-mail.txt", &format!("Look at this:\n{link}\n"));
    for run in [link.as_str(), &mail.to_string_lossy()] {
        let (status, text) = printed(replay(&[run]));
        assert!(
            status == Some(0)
                && text.contains("at 0.120000 s")
                && !text.contains("is the leader of term"),
            "{text}"
        );
        assert_eq!(printed(replay(&[run, "--end"])), printed(replay(&[TWO_LEADERS])));
    }
    let (status, text) = printed(replay(&[&link[..link.len() - 9]]));
    assert!(status == Some(2) && text.contains("damaged"), "{text}");
}

#[test]
fn a_trace_is_exported_unless_the_format_compares() {
    let export = |format| printed(binary::run(&["export", format, KILLED]));
    let cases = [
        ("text", 0, "Saved: `color = green`."),
        ("storyboard", 0, "n2 is killed"),
        ("stage", 0, "green"),
        ("states", 2, "can't compare states"),
        ("branches", 2, "no branches"),
    ];
    for (format, expected, words) in cases {
        let (status, text) = export(format);
        assert!(status == Some(expected) && text.contains(words), "{format}: {text}");
    }
}
