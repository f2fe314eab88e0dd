//! Telling a file's last line from one that was cut off.

use super::{etcd_log, hashicorp_log, import_logs, try_import};
use crate::{Options, Patterns};

const SKIPPED: &str = "Skipped 1 line that had been cut off";

#[test]
fn a_last_line_whose_address_is_the_start_of_another_is_read() {
    let rejects = |host| format!("rejecting vote request since we have a leader: from={host}");
    let follows = "entering follower state: follower=\"Node at 10.0.0.5 [Follower]\"";
    let log = hashicorp_log(&[follows, &rejects("10.0.0.12"), &rejects("10.0.0.1")]);

    let whole = import_logs(&[&log]);
    assert_eq!(whole.import.understood, [3]);
    assert!(!whole.notes().contains(SKIPPED), "{}", whole.notes());

    // Without the line break, the file may really end in the middle of `10.0.0.12`.
    import_logs(&[log.trim_end()]).assert_note(SKIPPED);
}

#[test]
fn a_cut_term_is_no_violation_even_if_a_line_break_follows() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:00.0 a became leader at term 12",
        "10:00:01.0 a became follower at term 1",
    ])]);

    imported.assert_no_violations();
    imported.assert_note(SKIPPED);
}

#[test]
fn a_cut_term_in_a_nodes_only_line_does_not_make_a_second_leader() {
    let log = etcd_log(&[
        "10:00:00.0 a became leader at term 1",
        "10:00:01.0 a became follower at term 12",
        "10:00:02.0 b became leader at term 1",
    ]);
    let patterns = "leader {node} became leader at term {term}
        follower {node} became follower at term {term}";

    for patterns in [None, Some(Patterns::parse(patterns).expect("valid patterns"))] {
        let options = Options { patterns, ..Options::default() };
        let cut = try_import(&[log.trim_end()], &options).expect("a log");
        let whole = try_import(&[&log], &options).expect("a log");

        cut.assert_no_violations();
        cut.assert_note(SKIPPED);
        assert_eq!(whole.cluster.broken(), ["election-safety"]);
    }
}

#[test]
fn a_cut_hashicorp_term_is_skipped_even_if_an_earlier_line_has_that_term() {
    let candidate = |term| {
        format!("entering candidate state: node=\"Node at 10.0.0.5:8300 [Candidate]\" term={term}")
    };

    let imported = import_logs(&[hashicorp_log(&[&candidate(1), &candidate(12), &candidate(1)])]);

    assert_eq!(imported.states(), "n1 candidate 12");
    imported.assert_note(SKIPPED);
}
