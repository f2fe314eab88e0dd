//! Each property is reported as holding, violated, or not checked, along with how much evidence
//! there was. That applies to runs, searches, imported logs, and fault-injection runs alike.

use serde_json::{Value, json};

use crate::folder::assert_contains_all;
use crate::scratch::{json_with_status, run_with_status, write_file};

const ROOT: &str = env!("REPOSITORY");

#[test]
fn a_run_reports_the_evidence_for_each_property() {
    let script = "cluster 3 seed 1\ntimeout n1\nwait leader\nset a 1\nget a\nget a stale";
    let script = write_file("evidence.kvorum", script);

    let lines = [
        "election-safety: holds (1 election)\n",
        "one-vote: holds (2 votes)\n",
        "state-machine-safety: holds (2 committed entries)\n",
        "linearizability: holds (2 answers)\n",
        "transfer-ends: not checked: no leadership transfer was seen\n  ",
    ];
    assert_contains_all(&run_with_status(&["replay", &script], 0), &lines);

    for command in ["replay", "run"] {
        let check_results = &json_with_status(&[command, &script], 0)["judgments"];
        let holds = json!({ "outcome": "holds", "count": 2, "unit": "answers" });
        assert_eq!(check_results["linearizability"], holds);
        assert_eq!(check_results["transfer-ends"]["outcome"], "not-judged");
        assert!(check_results["transfer-ends"]["advice"].is_string());
    }
}

#[test]
fn linearizability_is_reported_as_not_checked_when_the_checker_gives_up() {
    // Twenty pairs of a `set` and a `cas` overlap, and then a read returns the overwritten `v1`. To
    // rule that out, the checker would have to try every subset of the pairs.
    let pair = |id| format!("as c{id} set k v{id} &\nas c{} cas k v{id} w{id} &\n", id + 20);
    let writes: String = (1..=20).map(pair).collect();
    let program = "({ request(node, id, op) { node.reply(id, op.from ?? 'v1'); } })";
    let text = format!("cluster 3 seed 1\nprogram \"{program}\"\n{writes}wait 1s\nget k\n");
    let script = write_file("crowd.kvorum", &text);

    // The run passes, but neither the text nor the JSON claims that the property holds.
    let line = "linearizability: not checked: the checker gave up on 1 key";
    assert_contains_all(&run_with_status(&["replay", &script], 0), &[line]);
    assert_contains_all(&run_with_status(&["run", &script], 0), &[line]);
    let report = json_with_status(&["replay", &script], 0);
    assert_eq!(report["judgments"]["linearizability"]["outcome"], "not-judged");
    assert_eq!(report["verdicts"]["linearizability"], Value::Null);

    // An explicit expectation fails.
    let script = write_file("crowd-expects.kvorum", &format!("{text}expect linearizable"));
    assert_contains_all(
        &run_with_status(&["run", &script], 1),
        &["FAILED", "the checker gave up on 1 key"],
    );
}

#[test]
fn a_search_for_a_property_that_cannot_be_checked_is_inconclusive() {
    let store = format!("{ROOT}/content/programs/store.js");
    let search = ["swarm", "--program", &store, "--seeds", "0..3", "--faults", "none"];
    let search_for = |property| [&search[..], &["--property", property]].concat();

    // The store holds no elections and has no leases.
    let output = run_with_status(&search_for("election-safety"), 2);
    let no_election = "election-safety: not checked: no election was seen in the program's state";
    assert_contains_all(&output, &[no_election, "INCONCLUSIVE"]);
    assert_contains_all(
        &run_with_status(&search_for("lease-safety"), 2),
        &["lease-safety: not checked: "],
    );

    let report = json_with_status(&search_for("election-safety"), 2);
    assert_eq!(report["judgments"]["election-safety"]["outcome"], "not-judged");
    assert!(report["inconclusive"]["advice"].is_string());

    // Without `--property`, an unchecked property doesn't fail the search.
    assert_contains_all(
        &run_with_status(&search, 0),
        &["election-safety: not checked", "linearizability: holds ("],
    );
}

#[test]
fn a_search_adds_up_the_evidence_of_its_runs() {
    let elections = |seeds| {
        let report =
            json_with_status(&["swarm", "--seeds", seeds, "--property", "election-safety"], 0);
        report["judgments"]["election-safety"]["count"].as_u64().expect("a count")
    };

    assert_eq!(elections("0..1") + elections("1..3"), elections("0..3"));
}

#[test]
fn a_search_reports_a_violated_property_as_broken() {
    let search = ["swarm", "--seeds", "0..40", "--rule-off", "consistency-check", "--first"];

    assert_eq!(json_with_status(&search, 1)["judgments"]["log-matching"]["outcome"], "broken");
}

#[test]
fn one_vote_is_not_checked_in_a_log_without_votes() {
    let log = format!("{ROOT}/tests/observed/no_votes.log");
    let import = ["import", &log, "--save", "no-votes.trace"];

    let lines = [
        "election-safety: holds (2 elections)\n",
        "one-vote: not checked: Kvorum found no vote for another node\n",
        "--patterns",
    ];
    assert_contains_all(&run_with_status(&import, 0), &lines);

    let report = json_with_status(&import, 0);
    assert_eq!(report["judgments"]["one-vote"]["outcome"], "not-judged");
    assert_eq!(report["verdicts"]["one-vote"], Value::Null);

    // Replaying the saved trace gives the same report.
    assert_eq!(report, json_with_status(&["replay", "no-votes.trace"], 0));
}

#[test]
#[ignore = "needs Python and Node.js"]
fn a_fault_injection_run_is_inconclusive_if_a_requested_fault_never_occurs() {
    // These nodes send each other nothing, so there is no message to drop.
    let echo = format!("python3 -S {ROOT}/content/programs/nodes/echo.py");
    let storm = ["run", "--on", &echo, "--storm", "0.1", "--workload", "echo", "--nodes", "1"];
    let with_faults = |faults| [&storm[..], &["--patience", "60000", "--faults", faults]].concat();

    let output = run_with_status(&with_faults("pause,drop"), 2);
    assert_contains_all(
        &output,
        &["echo: holds (", "faults: pause 1\n", "INCONCLUSIVE: ", "never occurred: drop."],
    );

    // A single node can't be partitioned either.
    let report = json_with_status(&with_faults("partition"), 2);
    assert_eq!(report["judgments"]["echo"]["outcome"], "holds");
    assert!(report["inconclusive"]["reason"].is_string(), "{report}");

    // With no faults requested, none are missing.
    assert_eq!(json_with_status(&with_faults("none"), 0)["inconclusive"], Value::Null);
}

/// The node answers its first request, rejects the next 50, and answers the two that let the run
/// end.
#[test]
#[ignore = "needs Python and Node.js"]
fn a_fault_injection_run_is_inconclusive_if_most_requests_are_rejected() {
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
    write_file("reluctant.py", program);
    let on = "python3 -S reluctant.py";

    let storm = ["run", "--on", on, "--storm", "0.01", "--workload", "echo", "--nodes", "1"];
    let output = run_with_status(&[&storm[..], &["--faults", "none"]].concat(), 2);
    assert_contains_all(&output, &["INCONCLUSIVE: only ", " requests were answered."]);
}
