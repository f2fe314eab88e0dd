//! `kvorum import`, which reads the logs of a real cluster and reports its leader changes.

use std::fs::{self, File};
use std::path::Path;

use expect_test::expect;
use serde_json::Value;

use crate::folder::{Folder, assert_contains_all};
use crate::scratch::{json_with_status, run_with_status};

fn excerpt(name: &str) -> String {
    format!("{}/tests/library/readers/samples/excerpts/{name}", env!("REPOSITORY"))
}

#[test]
fn each_change_of_leader_is_listed_with_its_causes() {
    let import = ["import", &excerpt("slow-disk.log"), "--save", "slow-disk.trace"];
    let output = run_with_status(&import, 0);
    let lines = [
        "7 of 7 lines understood\n",
        "2025-03-01 10:00:00.000  n1 becomes the leader in term 7.\n  Unknown: Kvorum can't \
         tell which node, if any, was the previous leader.\n",
        "2025-03-01 10:05:00.900  n2 has taken over from n1 by now, in term 8, after n1 had no \
         known leader for at least 0.897 s.\n  2025-03-01 10:05:00.000  n1: its disk is slow: slow \
         fdatasync, took 2.4s (slow-disk.log, line 2)\n",
    ];

    assert_contains_all(&output, &lines);

    // Replaying the saved trace prints the same report.
    assert!(output.ends_with(&run_with_status(&["replay", "slow-disk.trace"], 0)), "{output}");

    let change = &json_with_status(&import, 0)["leader_changes"][1];
    assert_eq!(change["from"], "n1");
    assert_eq!(change["to"], "n2");
    assert_eq!(change["leaderless_us"], 897_000);
    assert_eq!(change["causes"][0]["kind"], "slow-disk");
    assert_eq!(change["unknown"], Value::Null);
}

#[test]
fn a_log_with_two_clusters_is_reported_as_covering_only_one() {
    let output = run_with_status(
        &["import", &excerpt("consul-and-nomad.log"), "--save", "products.trace"],
        0,
    );

    assert_contains_all(
        &output,
        &["The report covers only one run.", "line 1: the cluster of Consul\n"],
    );
}

#[test]
fn repeated_and_unused_lines_are_reported() {
    let output =
        run_with_status(&["import", &excerpt("overlapping-paste.log"), "--save", "paste.trace"], 0);

    assert_contains_all(
        &output,
        &[
            "Skipped 2 lines that had already appeared",
            "didn't produce an event:\n",
            "line 5: ...\n",
        ],
    );

    // This log has milliseconds, so there is no warning about precision.
    assert!(!output.contains("off by a second"), "{output}");
}

#[test]
fn timestamps_in_whole_seconds_come_with_a_warning() {
    let output =
        run_with_status(&["import", &excerpt("cut-first-line.log"), "--save", "cut.trace"], 0);

    assert_contains_all(&output, &["off by a second"]);
}

#[test]
fn a_note_about_line_order_appears_in_the_text_the_json_and_a_replay() {
    let log = excerpt("newest-first.log");
    let note = "has its newest line first";
    let import = ["import", &log, "--save", "reversed.trace"];

    assert_eq!(run_with_status(&import, 0).matches(note).count(), 1);
    assert_contains_all(&json_with_status(&import, 0)["notes"].to_string(), &[note]);
    assert_contains_all(&run_with_status(&["replay", &log], 0), &[note]);
}

#[test]
fn timestamps_without_a_year_are_shown_as_they_were_logged() {
    let first = excerpt("time-zone-a.log");
    let second = excerpt("time-zone-b.log");
    let output = run_with_status(&["import", &first, &second, "--save", "journal.trace"], 0);

    assert_contains_all(&output, &["\nMar 01 14:00:00  n2", "why n1 had a higher term"]);
}

#[test]
fn a_json_array_is_rejected_with_a_command_that_converts_it() {
    let output = run_with_status(&["import", &excerpt("array.json"), "--save", "refused.trace"], 2);

    assert_contains_all(
        &output,
        &["array.json: Kvorum reads JSON with one object per line", "jq -c"],
    );
}

#[test]
fn logs_over_the_total_size_limit_are_rejected() {
    // The file is under the limit, but importing it twice is not.
    let huge = Path::new(env!("CARGO_TARGET_TMPDIR")).join("huge.log");
    File::create(&huge).and_then(|file| file.set_len(300 << 20)).expect("a sparse file");

    let output = run_with_status(&["import", "huge.log", "huge.log", "--save", "refused.trace"], 2);
    fs::remove_file(huge).expect("it exists");

    expect![[r#"
        error: The logs total 600 MiB, but Kvorum can import at most 512 MiB. Trim them to the period you're interested in, for example with `journalctl --since` and `--until`.
    "#]].assert_eq(&output);
}

#[test]
fn a_leader_that_is_not_a_known_node_is_reported_by_name() {
    let import = ["import", &excerpt("announced-leader.log"), "--save", "announced.trace"];
    assert_contains_all(
        &run_with_status(&import, 2),
        &["09:00:02.300  birch has taken over from n1"],
    );

    let change = &json_with_status(&import, 2)["leader_changes"][0];
    assert_eq!(change["to"], Value::Null);
    assert_eq!(change["to_name"], "birch");
}

#[test]
fn a_log_without_timestamps_is_reported_without_times() {
    run_with_status(&["import", &excerpt("no-times.log"), "--save", "no-times.trace"], 0);
    let output = run_with_status(&["replay", "no-times.trace"], 0);

    assert_contains_all(
        &output,
        &["(no timestamps available):\nn1 takes over from n2 in term 6; the time without"],
    );
}

#[test]
fn the_time_that_a_node_spent_without_a_leader_is_reported() {
    let import = ["import", &excerpt("unreachable-voters.log"), "--save", "voters.trace"];
    let lines =
        ["10:00:00.000  n1 had no known leader for at least 10.000 s", "connection refused"];
    assert_contains_all(&run_with_status(&import, 2), &lines);

    let report = json_with_status(&import, 2);
    assert_eq!(report["knowledge"]["n1"][0]["leaderless_us"], 10_000_000);
    assert_eq!(report["leader_changes"][0]["leaderless_node"], "n1");
}

#[test]
fn a_recognized_log_without_leader_changes_does_not_suggest_patterns() {
    let output =
        run_with_status(&["import", &excerpt("late-heartbeat.log"), "--save", "late.trace"], 2);

    assert_contains_all(
        &output,
        &["etcd logs", "don't show any leader changes", "n1: its heartbeats are late"],
    );
    assert!(!output.contains("--patterns"), "{output}");
}

#[test]
fn a_period_is_listed_once_when_etcd_reports_its_new_leader_in_two_lines() {
    for (name, period) in [
        ("../etcd-text-2.log", "n1 followed n2 in term 7.\n"),
        ("../etcd-json-2.log", "n1 followed n3 in term 6.\n"),
    ] {
        let report = run_with_status(&["import", &excerpt(name), "--save", "periods.trace"], 0);
        assert_eq!(report.matches(period).count(), 1, "{report}");

        // The line after the period quotes the log line that it came from.
        let (_, evidence) = report.split_once(period).unwrap();
        assert_contains_all(evidence.lines().next().unwrap(), &["changed leader from"]);
    }
}

#[test]
fn a_conflict_between_unlabeled_lines_is_inconclusive_unless_they_are_from_one_group() {
    let log = "raft2025/03/01 10:00:00 INFO: 1 became leader at term 2\n\
        raft2025/03/01 10:00:03 INFO: 2 became leader at term 2\n";
    let folder = Folder::with_files(&[("log", log)]);

    for command in ["import log --save saved", "replay saved"] {
        let report = folder.stdout(command, 2);
        assert_contains_all(&report, &["Nothing was checked", "--one-group", "INCONCLUSIVE"]);
    }
    assert!(folder.json("replay saved", 2)["inconclusive"].is_object());

    let report = folder.stdout("import log --one-group", 1);
    assert_contains_all(&report, &["election-safety: VIOLATED"]);
}

#[test]
fn a_syslog_day_with_one_digit_gives_the_same_report_as_with_two() {
    let report_with = |padding: &str| {
        let log = [(4, "leader at term 4"), (4, "follower at term 5"), (6, "leader at term 6")]
            .map(|(day, role)| {
                format!(
                    "Jun {padding}{day} 09:15:02 db1 etcd[611]: 8e9e05c52164694d became {role}\n"
                )
            });
        Folder::with_files(&[("log", &log.concat())]).stdout("import log", 0)
    };

    assert_eq!(report_with(" "), report_with("0"));
    assert_eq!(report_with(""), report_with("0"));
}

#[test]
fn a_term_that_decreases_is_a_violation_in_every_format() {
    let folder = Folder::with_files(&[
        ("table", "candidate {node} runs in {term}"),
        ("custom", "10:00:01 a runs in 5\n10:00:02 a runs in 2\n"),
        (
            "course",
            "001000 TERM S1 Converting to Candidate, calling election T5\n\
             002000 TERM S1 Converting to Candidate, calling election T2\n",
        ),
        (
            "hashicorp",
            "2025/03/01 10:00:01 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 5\n\
             2025/03/01 10:00:09 [INFO] raft: Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 2\n",
        ),
    ]);

    for logs in ["--patterns table custom", "course", "hashicorp"] {
        let report = folder.json(&format!("import {logs}"), 1);

        assert_eq!(report["judgments"]["monotonic"]["outcome"], "broken", "{logs}");
    }
}

#[test]
fn a_commit_index_that_decreases_is_not_checked_because_the_node_may_have_restarted() {
    let log = r#"{"node": "a", "state": "leader", "term": 1, "commit": 4}
        {"node": "a", "state": "follower", "term": 1, "commit": 0}"#;

    let report = Folder::with_files(&[("log", log)]).json("import log", 0);

    assert_eq!(report["verdicts"]["monotonic"], Value::Null);
    assert_contains_all(&report["notes"].to_string(), &["Didn't check 1 line"]);
}

/// Creates two logs in a custom format, in which `a` and `b` both win term 2. The file `table` has
/// the patterns for them, and `wrong` is neither valid patterns nor a valid mapping.
fn folder_with_custom_logs() -> Folder {
    Folder::with_files(&[
        ("logs/a.log", "hello\n10:00:01 a wins 2"),
        ("logs/b.log", "10:00:02 b wins 2"),
        ("logs/table", "leader {node} wins {term}"),
        ("logs/wrong", "\nwins"),
    ])
}

/// Runs `kvorum` in `folder`, asserts its exit status, and returns stdout followed by stderr.
fn run_in(folder: &Folder, arguments: &str, status: i32) -> String {
    let (stdout, stderr) = folder.stdout_and_stderr(arguments, status);
    format!("{stdout}{stderr}")
}

#[test]
fn custom_logs_are_read_with_patterns_and_checked() {
    let folder = folder_with_custom_logs();

    // One log alone shows nothing wrong.
    let output = run_in(&folder, "import --save logs/first --patterns logs/table logs/a.log", 0);
    assert_contains_all(&output, &["logs/a.log: 1 of 2 lines understood\nn1 is a\n"]);

    // Together, the logs show two leaders in one term, and so does the saved trace.
    let output =
        run_in(&folder, "import --save logs/saved --patterns logs/table logs/a.log logs/b.log", 1);
    let replayed = run_in(&folder, "replay logs/saved", 1);
    assert_contains_all(&replayed, &["n1 and n2 both became leader in term 2"]);
    assert!(output.ends_with(&replayed), "{output}");
}

#[test]
fn invalid_import_arguments_are_rejected_with_a_reason() {
    let folder = folder_with_custom_logs();

    // Create `logs/saved`, so that it can be given as both the input and the output.
    run_in(&folder, "import --save logs/saved --patterns logs/table logs/a.log logs/b.log", 1);

    let error_for =
        |arguments: &str| run_in(&folder, &format!("import --save logs/saved {arguments}"), 2);

    expect![[r#"
        error: Nothing was imported: no recognized line shows a node's role, term, or messages. Kvorum can read logs from etcd, hashicorp/raft, and MIT's Raft lab. For other formats, write a patterns file and pass it to --patterns (see docs/test-your-system/logs.md).
    "#]].assert_eq(&error_for("logs/a.log"));
    expect![[r#"
        error: logs/saved won't be overwritten because this command uses it. Choose another file for --save.
    "#]].assert_eq(&error_for("logs/saved"));
    assert_contains_all(
        &error_for("--patterns logs/wrong logs/a.log"),
        &["logs/wrong: line 2: `wins` is not a keyword"],
    );
    expect![[r#"
        error: logs/wrong: the mapping is not valid JSON: expected value at line 2 column 1
    "#]]
    .assert_eq(&error_for("--mapping logs/wrong logs/a.log"));
    expect![[r#"
        error: There is no such run: the files contain only one run.
    "#]]
    .assert_eq(&error_for("--patterns logs/table logs/a.log --run 2"));

    // The rest of this message comes from the operating system.
    assert_contains_all(&error_for("logs/none.log"), &["logs/none.log: can't be read"]);
}
