//! Pattern tables: the one for MIT's course, and those that users write.

use expect_test::expect;
use kvorum_trace::TraceEventKind;

use super::{ReplayedImport, import_logs, manual_code_blocks, try_import};
use crate::{ImportError, LogFile, Options, Patterns, import_dropped};

fn import_with_table(table: &str, logs: &[&str]) -> Result<ReplayedImport, ImportError> {
    let patterns = Some(Patterns::parse(table).expect("a table"));
    try_import(logs, &Options { patterns, ..Options::default() })
}

/// A test of the course in which a server wins term 1 with the vote of S2.
fn course_test_log(title: &str, winner: u32) -> String {
    format!(
        "Test (3A): {title} ...
003100 TERM S{winner} Converting to Candidate, calling election T:1
003100 PERS S{winner} Saved State T:1 VF:{winner}
003104 PERS S2 Saved State T:1 VF:-1
003105 VOTE S2 Granting Vote to S{winner} at T1
003109 VOTE S{winner} <- S2 Got vote
003110 LEAD S{winner} Achieved Majority for T1 (2), converting to Leader
003111 LOG1 S{winner} -> S2 Sending PLI: 3 PLT: 1 N: 2 LC: 3 - [{{101 1}} {{102 1}}]
003113 TIMR S2 Resetting ELT, received AppEnt T1
"
    )
}

#[test]
fn mit_course_logs_are_read_without_a_pattern_table() {
    let imported = import_logs(&[course_test_log("initial election", 0)]);

    assert_eq!(imported.states(), "n1 leader 1, n2 follower 1");
    assert_eq!(imported.names(), ["0", "2"]);

    // The timestamps span 13 ticks of 100 microseconds.
    assert_eq!(imported.cluster.now().as_micros(), 1_300);
    let vote = imported.position_of("n2 votes for n1 in term 1");
    assert!(vote < imported.position_of("n1 counts n2's vote"));

    // The log shows that n1 sends entries, but not that they arrive.
    imported.assert_logged("n1 appends entry 5");
    assert!(!imported.event_log.concat().contains("n2 learns"));
}

#[test]
fn each_course_test_is_a_run_and_the_worst_one_is_selected() {
    let first = course_test_log("first", 0);
    let last = course_test_log("last", 1);
    let note = |log: String| import_logs(&[log]).import.notes.concat();

    // If nothing went wrong, the last run is selected.
    import_logs(&[first.clone() + &last]).assert_no_violations();
    expect!["There are 2 runs. This is run 2, from 1.log, line 10: Test (3A): last ..."]
        .assert_eq(&note(first.clone() + &last));

    // A failed test takes priority.
    let failed = first.clone() + "--- FAIL: TestFirst3A (2.51s)\n";
    expect!["There are 2 runs. This is run 1, from 1.log, line 1: Test (3A): first ..."]
        .assert_eq(&note(failed.clone() + &last));

    // A violation, here a second leader of term 1, takes priority over a failed test.
    let broken = course_test_log("broken", 0) + "003200 LEAD S1 Achieved majority for T:1\n";
    expect!["There are 3 runs. This is run 2, from 1.log, line 11: Test (3A): broken ..."]
        .assert_eq(&note(failed + &broken + &last));

    // An explicit choice overrides the default, if that run exists.
    let run = |run| try_import(&[first.clone() + &last], &Options { run, ..Options::default() });
    assert_eq!(run(Some(1)).unwrap().elections(), [(1, "0")]);
    assert_eq!(run(Some(3)).err(), Some(ImportError::NoSuchRun(2)));
}

#[test]
fn a_late_line_from_the_previous_test_causes_no_violation() {
    // Right after the title, the previous test's S2 logs a vote for itself in term 2.
    let late = "...\n003000 PERS S2 Saved State T:2 VF:2\n";
    let next = "004000 VOTE S2 Granting Vote to S1 at T2\n";
    import_logs(&[course_test_log("second", 0).replacen("...\n", late, 1) + next])
        .assert_no_violations();
}

#[test]
fn a_term_that_decreases_later_in_a_test_is_a_violation() {
    let falls = "004000 PERS S2 Saved State T:5 VF:-1\n004100 PERS S2 Saved State T:2 VF:-1\n";

    let imported = import_logs(&[course_test_log("persistence", 0) + falls]);

    assert_eq!(imported.cluster.broken(), ["monotonic"]);
}

#[test]
fn a_second_vote_after_losing_saved_state_is_a_violation() {
    // S2 has voted for S0 in term 1. It restarts without that vote and votes for S1.
    let restarted =
        "004000 PERS S2 Saved State T:0 VF:-1\n004100 VOTE S2 Granting Vote to S1 at T1\n";
    assert_eq!(
        import_logs(&[course_test_log("persistence", 0) + restarted]).cluster.broken(),
        ["one-vote"]
    );
}

#[test]
fn the_term_of_an_outdated_vote_request_is_not_the_nodes_own() {
    let table = "follower {node} follows in {term}\nrefuses {node} denies {peer} in {term}";
    let log = "a follows in 5\na denies b in 2\na follows in 6";

    import_with_table(table, &[log]).unwrap().assert_no_violations();
}

#[test]
fn leader_completeness_is_checked_if_the_patterns_capture_entry_terms() {
    let table = "appends {node} in {term} to {peer}: prev {prev}/{prev_term}, {count} more, \
        commit {commit}";

    // Node `a` commits entry 5 in term 1, but the next leader's entry 5 is from term 2.
    let log = "a in 1 to b: prev 4/1, 1 more, commit 5\nb in 2 to c: prev 5/2, 0 more, commit 0";
    assert_eq!(import_with_table(table, &[log]).unwrap().cluster.broken(), ["leader-completeness"]);
}

#[test]
fn the_manuals_pattern_table_reads_its_example_log_also_as_a_dropped_file() {
    let table = manual_code_blocks("patterns")[0];
    let log = manual_code_blocks("log")[0];

    let imported = import_with_table(table, &[log]).unwrap();

    assert_eq!(imported.states(), "n1 leader 1, n2 follower 1");
    assert_eq!(imported.import.understood, [4]);
    assert_eq!(imported.duration_millis(), 210);

    // Dropping the table along with the log gives the same events.
    let file = |name, text| LogFile { name, text };
    let dropped = import_dropped(&[file("my.patterns", table), file("1.log", log)]);
    assert_eq!(dropped.unwrap().unwrap().events, imported.import.events);

    // An invalid table is an error, and a file that is no table isn't treated as one.
    let wrong = import_dropped(&[file("my.patterns", "\nleader"), file("1.log", log)]);
    expect!["my.patterns, line 2: the pattern is missing"].assert_eq(&wrong.unwrap().unwrap_err());
    assert!(import_dropped(&[file("ann.txt", "answer=1.x"), file("1.log", log)]).is_none());
}

#[test]
fn patterns_tolerate_differences_in_case_spacing_and_color() {
    // Each row has a pattern, a line in which a node wins term 7, and that node's name. Without
    // `{node}`, the node is named after its file, `1.log`.
    for (pattern, line, name) in [
        ("S{node} {*} leads T{term}", "12 SNAP S4 now LEADS \u{a0} t = 7", "4"),
        ("{node}: leads {term}", "INFO 10.0.0.1:80: leads 7", "10.0.0.1:80"),
        ("term {term} is led by {node}", "term 7 is led by nœud-b.", "nœud-b"),
        ("{id {node}} leads {term}", "\u{1b}[31m{id x} leads\u{1b}[0m\t7", "x"),
        ("leads term {term}", "it leads term 7", "1"),
    ] {
        let imported = import_with_table(&format!("leader {pattern}"), &[line]).expect(line);

        assert_eq!(imported.elections(), [(7, name)], "{line}");
    }
}

#[test]
fn a_pattern_does_not_match_inside_a_word_or_without_a_number() {
    let other = import_with_table(
        "leader S{node} leads {term}",
        &["PS4 leads 7\nSx leads 7\nS4 leads soon"],
    );

    assert_eq!(other.err(), Some(ImportError::Unknown));
}

#[test]
fn timestamps_without_a_date_continue_past_midnight() {
    let log = "23:59:59.5 a leads 1\n00:00:01.5 a leads 2";

    let imported = import_with_table("leader {node} leads {term}", &[log]).unwrap();
    let mut events = imported.import.events.iter();
    let last_report = events.rfind(|event| matches!(event.what, TraceEventKind::Reported(_)));

    // The second line is 2 s after the first, rather than almost a day before it.
    assert_eq!(last_report.map(|event| event.at.as_millis()), Some(2_000));
}

#[test]
fn an_invalid_pattern_is_rejected_with_its_line_number() {
    let invalid_rows = [
        "boss {node} wins",
        "leader {name} wins",
        "leader {node}{term}",
        "leader wins {*} {term}",
        "grants {node} votes for {peer}",
        "clock fast",
    ];

    // The comment and the blank line count, so each row is on line 3.
    let errors = invalid_rows.map(|row| Patterns::parse(&format!("# mine\n\n{row}")).unwrap_err());

    // The first error goes on to list every keyword.
    assert!(errors[0].starts_with("line 3: `boss` is not a keyword"), "{}", errors[0]);
    expect![[r#"
        line 3: there is no placeholder {name}. The valid placeholders are {node}, {peer}, {leader}, {vote}, {term}, {commit}, {applied}, {last}, {last_term}, {prev}, {prev_term}, {count}, and {*}
        line 3: {term} needs a word or a space before it
        line 3: {term} needs a word next to it
        line 3: a pattern for `grants` must include {term}
        line 3: `clock` needs a unit such as 1s, 1ms, 100us, or 1ns"#]].assert_eq(&errors[1..].join("\n"));
}

#[test]
fn a_table_without_patterns_is_rejected() {
    expect!["this file contains no patterns"].assert_eq(&Patterns::parse("# mine").unwrap_err());
}

#[test]
fn the_first_line_that_exceeds_the_node_limit_is_rejected() {
    let log: String = (1..=60).map(|node| format!("node-{node} leads {node}\n")).collect();
    let why = import_with_table("leader {node} leads {term}", &[&log]).err().unwrap().to_string();

    expect![
        "1.log, line 52: Kvorum can show at most 51 nodes, and `node-52` would exceed that limit"
    ]
    .assert_eq(&why);
}
