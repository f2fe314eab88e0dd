//! A property holds with its evidence, is broken, or is not checked: in runs, searches, logs and
//! storms.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::binary;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const FOLDER: &str = env!("CARGO_TARGET_TMPDIR");

/// Runs a command that must end with this status, and returns what it has printed.
pub(super) fn kvorum(words: &[&str], status: i32) -> String {
    let (code, said) = binary::status_and_text(&binary::run_in(FOLDER, words));
    assert_eq!(code, Some(status), "{words:?}: {said}");
    said
}

pub(super) fn kvorum_json(words: &[&str], status: i32) -> Value {
    let said = kvorum(&[words, &["--json"]].concat(), status);
    serde_json::from_str(&said).expect(&said)
}

pub(super) fn assert_has(said: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(said.contains(part), "no `{part}` in:\n{said}"));
}

fn file<'a>(name: &'a str, text: &str) -> &'a str {
    fs::write(Path::new(FOLDER).join(name), text).expect("the folder takes files");
    name
}

#[test]
fn a_run_says_how_much_evidence_it_has() {
    let script = "cluster 3 seed 1\ntimeout n1\nwait leader\nset a 1\nget a\nget a stale";
    let script = file("evidence.kvorum", script);
    let lines = [
        "election-safety: holds (1 election)\n",
        "one-vote: holds (2 votes)\n",
        "state-machine-safety: holds (2 committed entries)\n",
        "linearizability: holds (2 answers)\n",
        "transfer-ends: not checked: no leadership transfer was seen\n  ",
    ];
    assert_has(&kvorum(&["replay", script], 0), &lines);
    for command in ["replay", "run"] {
        let judgments = &kvorum_json(&[command, script], 0)["judgments"];
        let holds = json!({ "outcome": "holds", "count": 2, "unit": "answers" });
        assert_eq!(judgments["linearizability"], holds);
        assert_eq!(judgments["transfer-ends"]["outcome"], "not-judged");
        assert!(judgments["transfer-ends"]["advice"].is_string());
    }
}

#[test]
fn a_judge_that_gave_up_has_not_judged() {
    // To refute the read of a replaced value, the judge would have to try all subsets of the pairs.
    let pair = |id| format!("as c{id} set k v{id} &\nas c{} cas k v{id} w{id} &\n", id + 20);
    let writes: String = (1..=20).map(pair).collect();
    let program = "({ request(node, id, op) { node.reply(id, op.from ?? 'v1'); } })";
    let text = format!("cluster 3 seed 1\nprogram \"{program}\"\n{writes}wait 1s\nget k\n");
    let script = file("crowd.kvorum", &text);
    let line = "linearizability: not checked: the checker gave up on 1 key";
    assert_has(&kvorum(&["replay", script], 0), &[line]);
    assert_has(&kvorum(&["run", script], 0), &[line]);
    let object = kvorum_json(&["replay", script], 0);
    assert_eq!(object["judgments"]["linearizability"]["outcome"], "not-judged");
    assert_eq!(object["verdicts"]["linearizability"], Value::Null);
    let script = file("crowd-expects.kvorum", &format!("{text}expect linearizable"));
    assert_has(&kvorum(&["run", script], 1), &["FAILED", "the checker gave up on 1 key"]);
}

#[test]
fn a_search_for_a_property_that_cannot_be_checked_is_inconclusive() {
    let store = format!("{ROOT}/content/programs/store.js");
    let search = ["swarm", "--program", &store, "--seeds", "0..3", "--faults", "none"];
    let of = |property| [&search[..], &["--property", property]].concat();
    let said = kvorum(&of("election-safety"), 2);
    let unseen = "election-safety: not checked: no election was seen in the program's state";
    assert_has(&said, &[unseen, "INCONCLUSIVE"]);
    assert_has(&kvorum(&of("lease-safety"), 2), &["lease-safety: not checked: "]);
    let object = kvorum_json(&of("election-safety"), 2);
    assert_eq!(object["judgments"]["election-safety"]["outcome"], "not-judged");
    assert!(object["inconclusive"]["advice"].is_string());
    assert_has(&kvorum(&search, 0), &["election-safety: not checked", "linearizability: holds ("]);
}

#[test]
fn a_search_adds_up_the_evidence_of_its_runs() {
    let elections = |seeds| {
        let object = kvorum_json(&["swarm", "--seeds", seeds, "--property", "election-safety"], 0);
        object["judgments"]["election-safety"]["count"].as_u64().expect("a count")
    };
    assert_eq!(elections("0..1") + elections("1..3"), elections("0..3"));
    let search = ["swarm", "--seeds", "0..40", "--rule-off", "consistency-check", "--first"];
    assert_eq!(kvorum_json(&search, 1)["judgments"]["log-matching"]["outcome"], "broken");
}

#[test]
fn a_log_without_votes_says_nothing_about_votes() {
    let log = format!("{ROOT}/tests/observed/no_votes.log");
    let import = ["import", &log, "--save", "no-votes.trace"];
    let lines = [
        "election-safety: holds (2 elections)\n",
        "one-vote: not checked: Kvorum found no vote for another node\n",
        "--patterns",
    ];
    assert_has(&kvorum(&import, 0), &lines);
    let object = kvorum_json(&import, 0);
    assert_eq!(object["judgments"]["one-vote"]["outcome"], "not-judged");
    assert_eq!(object["verdicts"]["one-vote"], Value::Null);
    assert_eq!(object, kvorum_json(&["replay", "no-votes.trace"], 0));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_without_its_faults_is_inconclusive() {
    // These nodes send each other nothing, so there is no message to drop.
    let echo = format!("python3 -S {ROOT}/content/programs/nodes/echo.py");
    let storm = ["run", "--on", &echo, "--storm", "0.1", "--workload", "echo", "--nodes", "1"];
    let with = |faults| [&storm[..], &["--patience", "60000", "--faults", faults]].concat();
    let said = kvorum(&with("pause,drop"), 2);
    assert_has(
        &said,
        &["echo: holds (", "faults: pause 1\n", "INCONCLUSIVE: ", "never occurred: drop."],
    );
    let object = kvorum_json(&with("partition"), 2);
    assert_eq!(object["judgments"]["echo"]["outcome"], "holds");
    assert!(object["inconclusive"]["reason"].is_string(), "{object}");
    assert_eq!(kvorum_json(&with("none"), 0)["inconclusive"], Value::Null);
}

/// The node answers its first request, refuses the next 50, and answers the two that let the storm
/// end.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_storm_that_hardly_gets_an_answer_is_inconclusive() {
    let program = r#"import json, sys
for number, line in enumerate(sys.stdin):
    message = json.loads(line)
    body = message["body"]
    answer = {"type": body["type"] + "_ok", "echo": body.get("echo")}
    if 1 < number < 52 or (number > 52 and message["src"] != "c1"):
        answer = {"type": "error", "code": 11}
    answer["in_reply_to"] = body["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": answer}), flush=True)
"#;
    let on = format!("python3 -S {}", file("reluctant.py", program));
    let storm = ["run", "--on", &on, "--storm", "0.01", "--workload", "echo", "--nodes", "1"];
    let said = kvorum(&[&storm[..], &["--faults", "none"]].concat(), 2);
    assert_has(&said, &["INCONCLUSIVE: only ", " requests were answered."]);
}
