//! Overlapping excerpts of a log whose timestamps are too coarse to order its lines.

use super::real::{map_lines, real_logs};
use super::{NONE, etcd_log, import_logs};

/// Lists the ways to present the first `end` lines of `log` and those from `start` on: as one file
/// or two, and in either order.
fn arrangements(log: &str, start: usize, end: usize) -> [Vec<String>; 4] {
    let lines: Vec<_> = log.split_inclusive('\n').collect();
    let early = lines[..end].concat();
    let late = lines[start..].concat();
    [
        vec![format!("{early}{late}")],
        vec![format!("{late}{early}")],
        vec![early.clone(), late.clone()],
        vec![late, early],
    ]
}

#[test]
fn excerpts_that_start_in_the_same_second_are_ordered_by_their_terms() {
    let log = etcd_log(&[
        "10:00:00 a became candidate at term 2",
        "10:00:00 a became candidate at term 3",
        "10:00:00 a became candidate at term 4",
        "10:00:00 a became candidate at term 5",
        "10:00:00 a became candidate at term 6",
        "10:00:00 a became leader at term 6",
    ]);

    for (start, end) in [(1, 3), (2, 3), (2, 5), (3, 3)] {
        for files in arrangements(&log, start, end) {
            let imported = import_logs(&files);

            assert_eq!(imported.cluster.broken(), NONE, "{files:#?}");
            assert_eq!(imported.states(), "n1 leader 6", "{files:#?}");
        }
    }
}

#[test]
fn overlapping_excerpts_of_a_real_log_from_a_single_second_violate_nothing() {
    // Replace each time, such as `18:24:41.570497`, with the same whole second.
    let in_one_second = |line: &str| {
        let (before, time) = line.split_once("18:2").expect("a time");
        let after = time.trim_start_matches(|c: char| c.is_ascii_digit() || ":.".contains(c));
        format!("{before}18:24:41{after}")
    };

    for system in ["etcd-text", "consul"] {
        let log = map_lines(&real_logs(system)[0], in_one_second);
        for (start, end) in [(1, 19), (8, 30), (20, 35), (30, 33)] {
            for files in arrangements(&log, start, end) {
                assert_eq!(import_logs(&files).cluster.broken(), NONE, "{system}, {start}..{end}");
            }
        }
    }
}

#[test]
fn a_term_that_is_lower_in_a_later_second_is_still_a_violation() {
    let log =
        etcd_log(&["10:00:00 a became leader at term 5", "10:00:01 a became follower at term 4"]);

    assert_eq!(import_logs(&[log]).cluster.broken(), ["monotonic"]);
}
