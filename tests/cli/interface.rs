//! The commands, flags and output fields that users have relied on since version 0.2.0 keep
//! working. Nothing here is ever changed or removed. `crates/cli/tests/hub/interface.rs` does the
//! same for that version's binaries, `headless` and `hub`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kvorum_course::{Answer, CHALLENGES, Challenge, Entry, try_solution};
use serde_json::Value;

use crate::binary;

/// The commands with all their flags.
const COMMANDS: &str = include_str!("../recorded/commands.txt");

/// The formats of `export`.
const FORMATS: [&str; 10] = [
    "text",
    "csv",
    "jepsen",
    "shiviz",
    "storyboard",
    "stage",
    "logs",
    "space-time",
    "clients",
    "charts",
];

/// The link of a recorded run.
fn link() -> &'static str {
    let first = include_str!("../recorded/runs-1.txt").lines().next();
    first.and_then(|line| line.split(' ').nth(1)).expect("a name and a link")
}

fn file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, text).expect("the folder for tests can be written to");
    path
}

/// Whether the CLI accepts these arguments. With `--help` appended, it parses them and does nothing
/// else.
fn is_understood(words: &str) -> bool {
    let words: Vec<&str> = words.split_whitespace().chain(["--help"]).collect();
    binary::run(&words).status.success()
}

#[test]
fn every_flag_is_understood() {
    for command in COMMANDS.lines() {
        assert!(is_understood(command), "kvorum {command}");
    }
    assert!(!is_understood("replay run=1.AAAA --no-such-flag"), "the test can fail");
}

#[test]
fn every_format_is_exported() {
    for format in FORMATS {
        let output = binary::run(&["export", format, link()]);
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() && !output.stdout.is_empty(), "{format}: {said}");
    }
    assert_eq!(binary::run(&["export", "nonsense", link()]).status.code(), Some(2));
}

/// A script is parsed completely before it runs, so a failing first line checks the syntax of the
/// rest without running it.
#[test]
fn every_line_of_a_script_is_read() {
    let lines = include_str!("../recorded/lines.txt");
    let script = file("lines.kvorum", &format!("expect leader n1\n{lines}"));
    let output = binary::run(&["run", &script.to_string_lossy()]);
    let said = String::from_utf8_lossy(&output.stdout);
    assert!(said.contains("FAILED") && said.contains("line 1: "), "{said}");
    assert!(!said.contains("column"), "a line can't be read: {said}");
    assert!(lines.lines().count() > 300);
}

/// The names of all fields, such as `nodes[].term`.
fn fields(value: &Value, path: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(object) => {
            for (name, value) in object {
                let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
                found.insert(path.clone());
                fields(value, &path, found);
            }
        }
        Value::Array(values) => {
            values.iter().for_each(|value| fields(value, &format!("{path}[]"), found));
        }
        _ => {}
    }
}

/// Runs a command, and looks for the fields in the JSON that it prints: one object, or one in each
/// line.
fn assert_fields(arguments: &[&str], expected: &str) {
    let output = binary::run(arguments);
    let text = String::from_utf8(output.stdout).expect("text");
    let mut found = BTreeSet::new();
    match serde_json::from_str::<Value>(&text) {
        Ok(value) => fields(&value, "", &mut found),
        Err(_) => {
            for line in text.lines() {
                fields(&serde_json::from_str(line).expect("JSON in each line"), "", &mut found);
            }
        }
    }
    for field in expected.split_whitespace() {
        assert!(found.contains(field), "{arguments:?} has no `{field}`: {found:?}");
    }
}

#[test]
fn programs_find_every_field() {
    assert_fields(
        &["replay", link(), "--json"],
        "at_us events digest leader modified nodes nodes[].node nodes[].status nodes[].role \
         nodes[].term nodes[].log nodes[].commit_index nodes[].store verdicts \
         verdicts.linearizability verdicts.liveness",
    );
    let script = "cluster 3 seed 5\nwait leader\nset color blue\nkill leader\nwait leader\n\
                  network loss 50%\nwait 500ms\nexpect holds";
    let script = file("fields.kvorum", script);
    let script = script.to_string_lossy();
    assert_fields(
        &["run", &script, "--json"],
        "file ok error ended_at_us events digest violation story",
    );
    assert_fields(
        &["trace", &script],
        "at_us kind node request events digest told sends sends[].id sends[].kind sends[].from \
         sends[].to sends[].sent_at_us sends[].arrives_at_us sends[].fields message message.kind \
         message.lost",
    );
    assert_fields(
        &["swarm", "--seeds", "0..40", "--rule-off", "consistency-check", "--shrink", "--json"],
        "runs events cluster_seconds findings findings[].seed findings[].finding \
         findings[].replay small small.violation small.at_us small.digest small.before \
         small.before.nodes small.before.actions small.before.events small.after small.tries \
         small.link",
    );
    assert_fields(
        &["grade", &answer(), "--json"],
        "[].from [].name [].challenge [].passed [].why [].actions [].par [].hints [].seconds \
         [].same_as",
    );
}

/// The link of an answer.
fn answer() -> String {
    let challenge = Challenge::parse(CHALLENGES[0].text).expect("a challenge").into();
    let (grade, recording, _) = try_solution(&challenge).expect("it can be played");
    Answer::new(&challenge, &recording, grade.solved.expect("it is solved"), 0).to_fragment()
}

#[test]
fn exit_statuses_say_how_it_ended() {
    let status = |arguments: &[&str]| binary::run(arguments).status.code();
    let script = |name: &str, text: &str| file(name, text).to_string_lossy().into_owned();
    let (good, bad) =
        (script("good.kvorum", "wait leader"), script("bad.kvorum", "expect agree on n9"));
    assert_eq!([status(&["run", &good]), status(&["run", &bad])], [Some(0), Some(1)]);
    assert_eq!([status(&["replay", &good]), status(&["replay", "no/such"])], [Some(0), Some(2)]);
    assert_eq!([status(&["grade", &answer()]), status(&["grade", "no/such"])], [Some(0), Some(2)]);
    assert_eq!(status(&["swarm", "--seeds", "0..2"]), Some(0));
    assert_eq!(status(&["swarm", "--seeds", "0..40", "--rule-off", "consistency-check"]), Some(1));
}

/// `?lesson=split-vote&step=3`; the other parameters are tested with the page.
#[test]
fn addresses_of_lessons_and_challenges_lead_there() {
    for (name, value) in [
        ("lesson", "one-copy"),
        ("lesson", "split-vote"),
        ("lesson", "partition-and-heal"),
        ("lesson", "stale-read"),
        ("lesson", "restart-from-disk"),
        ("challenge", "quiet-election"),
        ("challenge", "figure-8"),
    ] {
        let get = |wanted: &str| match wanted {
            "step" => Some("3".to_string()),
            _ => (wanted == name).then(|| value.to_string()),
        };
        let asked = Entry::asked_for(get).expect("there is one");
        assert_eq!(asked.map(|(entry, step)| (entry.id, step)), Some((value, 3)));
    }
}
