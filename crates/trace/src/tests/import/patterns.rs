//! Pattern tables: the one for MIT's course, and those that users write.

use super::{PlayedImport, blocks, read, try_with};
use crate::TraceEventKind;
use crate::import::{ImportError, LogFile, Options, Patterns, import_dropped};

fn with(table: &str, logs: &[&str]) -> Result<PlayedImport, ImportError> {
    let patterns = Some(Patterns::parse(table).expect("a table"));
    try_with(logs, &Options { patterns, ..Options::default() })
}

/// A test of the course in which a server wins term 1 with the vote of S2.
fn test(title: &str, winner: u32) -> String {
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
fn the_courses_lines_need_no_table() {
    let read = read(&[test("initial election", 0)]);
    assert_eq!(
        (read.states().as_str(), read.names()),
        ("n1 leader 1, n2 follower 1", vec!["0", "2"])
    );
    assert_eq!(read.cluster.now().as_micros(), 1_300);
    assert!(read.place("n2 votes for n1 in term 1") < read.place("n1 counts n2's vote"));
    read.place("n1 appends entry 5");
    assert!(!read.told.iter().any(|it| it.contains("n2 learns")), "its arrival is unknown");
}

#[test]
fn each_test_is_a_run_and_the_one_that_went_wrong_is_taken() {
    let (first, last) = (test("first", 0), test("last", 1));
    let note = |log: String| read(&[log]).import.notes.concat();
    read(&[first.clone() + &last]).assert_sound();
    assert_eq!(
        note(first.clone() + &last),
        "There are 2 runs. This is run 2, from 1.log, line 10: Test (3A): last ..."
    );
    let failed = first.clone() + "--- FAIL: TestFirst3A (2.51s)\n";
    assert!(note(failed.clone() + &last).contains("This is run 1"));
    let broken = test("broken", 0) + "003200 LEAD S1 Achieved majority for T:1\n";
    assert!(note(failed + &broken + &last).contains("This is run 2"));
    let run = |run| try_with(&[first.clone() + &last], &Options { run, ..Options::default() });
    assert_eq!(run(Some(1)).unwrap().elections(), [(1, "0")]);
    assert_eq!(run(Some(3)).err(), Some(ImportError::NoSuchRun(2)));
}

#[test]
fn a_server_of_the_test_before_may_still_print() {
    let late = "...\n003000 PERS S2 Saved State T:2 VF:2\n";
    let next = "004000 VOTE S2 Granting Vote to S1 at T2\n";
    read(&[test("second", 0).replacen("...\n", late, 1) + next]).assert_sound();
}

#[test]
fn a_vote_that_was_not_saved_is_found() {
    let restarted =
        "004000 PERS S2 Saved State T:0 VF:-1\n004100 VOTE S2 Granting Vote to S1 at T1\n";
    assert_eq!(read(&[test("persistence", 0) + restarted]).cluster.broken(), ["one-vote"]);
}

#[test]
fn entries_are_judged_if_the_lines_name_their_terms() {
    let table = "appends {node} in {term} to {peer}: prev {prev}/{prev_term}, {count} more, \
        commit {commit}";
    let log = "a in 1 to b: prev 4/1, 1 more, commit 5\nb in 2 to c: prev 5/2, 0 more, commit 0";
    assert_eq!(with(table, &[log]).unwrap().cluster.broken(), ["leader-completeness"]);
}

#[test]
fn the_documents_table_reads_its_log() {
    let (table, log) = (blocks("patterns")[0], blocks("log")[0]);
    let read = with(table, &[log]).unwrap();
    assert_eq!(
        (read.states().as_str(), &read.import.understood[..]),
        ("n1 leader 1, n2 follower 1", &[4][..])
    );
    assert_eq!(read.cluster.now().as_millis(), 210);
    let file = |name, text| LogFile { name, text };
    let dropped = import_dropped(&[file("my.patterns", table), file("1.log", log)]);
    assert_eq!(dropped.unwrap().unwrap().events, read.import.events);
    let wrong = import_dropped(&[file("my.patterns", "\nleader"), file("1.log", log)]);
    assert_eq!(wrong.unwrap().unwrap_err(), "my.patterns, line 2: the pattern is missing");
    assert!(import_dropped(&[file("ann.txt", "answer=1.x"), file("1.log", log)]).is_none());
}

#[test]
fn a_pattern_fits_lines_as_people_write_them() {
    for (pattern, line, name) in [
        ("S{node} {*} leads T{term}", "12 SNAP S4 now LEADS \u{a0} t = 7", "4"),
        ("{node}: leads {term}", "INFO 10.0.0.1:80: leads 7", "10.0.0.1:80"),
        ("term {term} is led by {node}", "term 7 is led by nœud-b.", "nœud-b"),
        ("{id {node}} leads {term}", "\u{1b}[31m{id x} leads\u{1b}[0m\t7", "x"),
        ("leads term {term}", "it leads term 7", "1"),
    ] {
        let read = with(&format!("leader {pattern}"), &[line]).expect(line);
        assert_eq!(read.elections(), [(7, name)], "{line}");
    }
    let other = with("leader S{node} leads {term}", &["PS4 leads 7\nSx leads 7\nS4 leads soon"]);
    assert_eq!(other.err(), Some(ImportError::Unknown));
}

#[test]
fn times_of_day_go_on_after_midnight() {
    let log = "23:59:59.5 a leads 1\n00:00:01.5 a leads 2";
    let read = with("leader {node} leads {term}", &[log]).unwrap();
    let last = read.import.events.iter().rfind(|it| matches!(it.what, TraceEventKind::Reported(_)));
    assert_eq!(last.map(|it| it.at.as_millis()), Some(2_000));
}

#[test]
fn a_mistake_in_a_table_names_its_line() {
    for (row, why) in [
        ("boss {node} wins", "`boss` is not a keyword"),
        ("leader {name} wins", "there is no placeholder {name}"),
        ("leader {node}{term}", "{term} needs a word or a space before it"),
        ("leader wins {*} {term}", "{term} needs a word next to it"),
        ("grants {node} votes for {peer}", "a pattern for `grants` must include {term}"),
        ("clock fast", "`clock` needs a unit"),
    ] {
        let error = Patterns::parse(&format!("# mine\n\n{row}")).unwrap_err();
        assert!(error.starts_with(&format!("line 3: {why}")), "{error}");
    }
    assert_eq!(Patterns::parse("# mine").unwrap_err(), "this file contains no patterns");
}

#[test]
fn too_many_nodes_are_refused_at_their_line() {
    let log: String = (1..=60).map(|node| format!("node-{node} leads {node}\n")).collect();
    let why = with("leader {node} leads {term}", &[&log]).err().unwrap().to_string();
    assert_eq!(
        why,
        "1.log, line 52: Kvorum can show at most 51 nodes, and `node-52` would exceed that limit"
    );
}
