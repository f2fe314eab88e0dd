//! `kvorum import`: the changes of leader, what it has left out, and what it refuses.

use std::fs::{self, File};
use std::path::Path;

use serde_json::json;

use super::judgments::{assert_has, kvorum, kvorum_json};

fn excerpt(name: &str) -> String {
    format!("{}/tests/library/readers/samples/excerpts/{name}", env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn each_change_of_leader_is_listed_with_its_causes() {
    let import = ["import", &excerpt("slow-disk.log"), "--save", "slow-disk.trace"];
    let said = kvorum(&import, 0);
    let lines = [
        "7 of 7 lines understood\n",
        "2025-03-01 10:00:00.000  n1 becomes the leader in term 7.\n  Unknown: Kvorum can't \
         tell which node, if any, was the previous leader.\n",
        "2025-03-01 10:05:00.900  n2 has taken over from n1 by now, in term 8, after n1 had no \
         known leader for at least 0.897 s.\n  2025-03-01 10:05:00.000  n1: its disk is slow: slow \
         fdatasync, took 2.4s (slow-disk.log, line 2)\n",
    ];
    assert_has(&said, &lines);
    assert!(said.ends_with(&kvorum(&["replay", "slow-disk.trace"], 0)), "{said}");
    let change = &kvorum_json(&import, 0)["leader_changes"][1];
    let found = json!([
        change["from"],
        change["to"],
        change["leaderless_us"],
        change["causes"][0]["kind"],
        change["unknown"]
    ]);
    assert_eq!(found, json!(["n1", "n2", 897_000, "slow-disk", null]));
}

#[test]
fn other_runs_and_unused_lines_are_named() {
    let said = kvorum(&["import", &excerpt("consul-and-nomad.log"), "--save", "products.trace"], 0);
    assert_has(&said, &["The report covers only this run.", "line 1: the cluster of Consul\n"]);
    let said = kvorum(&["import", &excerpt("overlapping-paste.log"), "--save", "paste.trace"], 0);
    assert_has(
        &said,
        &[
            "Skipped 2 lines that had already appeared",
            "didn't produce an event:\n",
            "line 5: ...\n",
        ],
    );
    assert!(!said.contains("off by a second"), "its times have milliseconds: {said}");
    let said = kvorum(&["import", &excerpt("cut-first-line.log"), "--save", "cut.trace"], 0);
    assert_has(&said, &["off by a second"]);
}

#[test]
fn the_notes_reach_the_json_and_a_replay_of_the_log() {
    let (log, note) = (excerpt("newest-first.log"), "has its newest line first");
    let import = ["import", &log, "--save", "reversed.trace"];
    assert_eq!(kvorum(&import, 0).matches(note).count(), 1);
    assert_has(&kvorum_json(&import, 0)["notes"].to_string(), &[note]);
    assert_has(&kvorum(&["replay", &log], 0), &[note]);
}

#[test]
fn a_journal_without_years_has_its_times() {
    let (first, second) = (excerpt("time-zone-a.log"), excerpt("time-zone-b.log"));
    let said = kvorum(&["import", &first, &second, "--save", "journal.trace"], 0);
    assert_has(&said, &["\nMar 01 14:00:00  n2", "why n1 had a higher term"]);
}

#[test]
fn a_refusal_names_its_cause() {
    let said = kvorum(&["import", &excerpt("array.json"), "--save", "refused.trace"], 2);
    assert_has(&said, &["array.json: Kvorum reads JSON with one object per line", "jq -c"]);
    let huge = Path::new(env!("CARGO_TARGET_TMPDIR")).join("huge.log");
    File::create(&huge).and_then(|file| file.set_len(300 << 20)).expect("a sparse file");
    let said = kvorum(&["import", "huge.log", "huge.log", "--save", "refused.trace"], 2);
    fs::remove_file(huge).expect("it exists");
    assert_has(&said, &["The logs total 600 MB, but Kvorum can import at most 512 MB."]);
}

#[test]
fn a_leader_without_a_card_is_named_and_missing_times_are_not_made_up() {
    let import = ["import", &excerpt("announced-leader.log"), "--save", "announced.trace"];
    assert_has(&kvorum(&import, 0), &["09:00:02.300  birch has taken over from n1"]);
    let change = &kvorum_json(&import, 0)["leader_changes"][0];
    assert_eq!(json!([change["to"], change["to_name"]]), json!([null, "birch"]));
    kvorum(&["import", &excerpt("no-times.log"), "--save", "no-times.trace"], 0);
    let said = kvorum(&["replay", "no-times.trace"], 0);
    assert_has(
        &said,
        &["(no timestamps available):\nn1 takes over from n2 in term 6; the time without"],
    );
}

#[test]
fn each_nodes_knowledge_is_told_and_a_known_log_needs_no_patterns() {
    let import = ["import", &excerpt("unreachable-voters.log"), "--save", "voters.trace"];
    let lines =
        ["10:00:00.000  n1 had no known leader for at least 10.000 s", "connection refused"];
    assert_has(&kvorum(&import, 0), &lines);
    let report = kvorum_json(&import, 0);
    assert_eq!(report["knowledge"]["n1"][0]["leaderless_us"], 10_000_000);
    assert_eq!(report["leader_changes"][0]["leaderless_node"], "n1");
    let said = kvorum(&["import", &excerpt("late-heartbeat.log"), "--save", "late.trace"], 0);
    assert_has(
        &said,
        &["etcd logs", "don't show any leader changes", "n1: its heartbeats are late"],
    );
    assert!(!said.contains("--patterns"), "{said}");
}

#[test]
fn a_period_is_listed_once_when_etcd_reports_its_new_leader_in_two_lines() {
    for (name, period) in [
        ("../etcd-text-2.log", "n1 followed n2 in term 7.\n"),
        ("../etcd-json-2.log", "n1 followed n3 in term 6.\n"),
    ] {
        let report = kvorum(&["import", &excerpt(name), "--save", "periods.trace"], 0);
        assert_eq!(report.matches(period).count(), 1, "{report}");

        let (_, evidence) = report.split_once(period).unwrap();
        assert_has(evidence.lines().next().unwrap(), &["changed leader from"]);
    }
}
