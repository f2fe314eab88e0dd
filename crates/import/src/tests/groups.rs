//! Logs of programs that run several Raft groups.

use expect_test::expect;

use super::real::map_lines;
use super::{etcd_log, excerpt, import_logs, import_run};
use crate::tests::count_checked;

/// A log in which node 1 wins term 2 in group 7, and node 3 wins it in group 8. In `form`, `TIME`,
/// `MESSAGE`, and `NUMBER` stand for the parts of each line.
fn two_groups_formatted_as(form: &str) -> String {
    map_lines(&excerpt("two-groups.log"), |line| {
        let (_, message) = line.split_once("-> ").expect("an arrow");
        let (words, group) = message.split_once(" channel=").expect("a channel");
        let number = if group.starts_with("apples") { "7" } else { "8" };
        form.replace("TIME", &line[..23]).replace("MESSAGE", words).replace("NUMBER", number)
    })
}

#[test]
fn each_raft_group_is_imported_as_a_separate_run() {
    // Each way of labeling a group, with the name that the note gives to the second group.
    let forms = [
        (r#"{"ts":"TIME","msg":"MESSAGE","channel":"cNUMBER","node":1}"#, "for channel c8"),
        (r#"TIME INFO MESSAGE {"shard_id": NUMBER}"#, "for shard 8"),
        ("TIME [INFO] [region NUMBER] MESSAGE", "for region 8"),
        ("TIME [n1,s1,rNUMBER/1:/Table/5] MESSAGE", "for range 8"),
        ("TIME raftGroupID=NUMBER MESSAGE", "group 8"),
    ];
    let logs = forms.map(|(form, name)| (two_groups_formatted_as(form), name));
    for (log, name) in logs.into_iter().chain([(excerpt("two-groups.log"), "for channel pears")]) {
        let first = import_run(&[&log], 1);
        let second = import_run(&[&log], 2);

        first.assert_no_violations();
        second.assert_no_violations();

        // Different nodes win term 2, which would be a violation within one group.
        assert_eq!(first.elections(), [(2, "1")], "{log}");
        assert_eq!(second.elections(), [(2, "3")], "{log}");
        second.assert_note(name);
    }
}

#[test]
fn a_violation_within_one_of_many_groups_is_found() {
    let leads = |group: u32, node: u32| {
        format!("10:00:00.5 [region {group}] {node} became leader at term 6\n")
    };
    let log: String = (1..=200).map(|group| leads(group, 1_000 + group)).collect();

    // Group 77 gets a second leader in term 6, and the last line belongs to no group.
    let imported =
        import_logs(&[log + &leads(77, 5_000) + "10:00:01.5 9000 became leader at term 6"]);
    assert_eq!(imported.cluster.broken(), ["election-safety"]);
    assert_eq!(imported.names(), ["1077", "5000"]);
    imported.assert_note("There are 200 runs");
    imported.assert_note("Skipped 1 line from an unknown Raft group");
}

#[test]
fn groups_that_are_not_labeled_neither_violate_a_property_nor_pass() {
    for label in ["", "region=east-NUMBER", "log_group=NUMBER", "cgroup=NUMBER"] {
        let imported = import_logs(&[two_groups_formatted_as(&format!("TIME MESSAGE {label}"))]);

        // Both leaders of term 2 end up in the same run.
        imported.assert_no_violations();
        assert_eq!(count_checked(&imported.observation()), 0, "{label}");
        imported.assert_note("n1 and n3 both became leader in term 2");
        imported.assert_logged("1 elected leader 3 at term 2");
    }
}

#[test]
fn unlabeled_groups_that_share_hashed_ids_neither_violate_a_property_nor_pass() {
    let log = "raft2025/03/01 10:00:00 INFO: 8e9e05c52164694d became leader at term 2\n\
        raft2025/03/01 10:00:03 INFO: f53499a473650370 became leader at term 2\n";

    let imported = import_logs(&[log]);

    imported.assert_no_violations();
    assert_eq!(count_checked(&imported.observation()), 0);
    imported.assert_note("both became leader in term 2");

    // The same lines are a violation if the etcd server, which has one group, wrote them.
    let from_server = format!("{log}2025-03-01 10:00:04.000000 N | etcdmain: ready to serve\n");
    assert_eq!(import_logs(&[from_server]).cluster.broken(), ["election-safety"]);
}

#[test]
fn following_the_note_about_unlabeled_groups_reveals_a_real_violation() {
    let log = etcd_log(&[
        "10:00:00.0 1001 became leader at term 2",
        "10:00:01.0 1002 became leader at term 2",
    ]);

    expect!["Nothing was checked, because the lines don't name their Raft group, and they conflict (election-safety: n1 and n2 both became leader in term 2). If there's only one group, use `kvorum import --one-group`, or add `group=1` to the end of every line."].assert_eq(import_logs(&[&log]).import.notes.last().expect("a note"));

    let labeled = import_logs(&[map_lines(&log, |line| format!("{line} group=1"))]);
    assert_eq!(labeled.cluster.broken(), ["election-safety"]);
}

#[test]
fn unlabeled_lines_that_agree_are_checked() {
    let log =
        etcd_log(&["10:00:00.0 1 became leader at term 2", "10:00:01.0 2 became leader at term 3"]);

    let imported = import_logs(&[log]);

    assert_eq!(imported.elections(), [(2, "1"), (3, "2")]);
    assert_eq!(count_checked(&imported.observation()), 1);
}

#[test]
fn the_etcd_server_needs_no_label_for_a_violation() {
    let log =
        excerpt("second-leader.log").replace("a1", "1a").replace("b2", "2b").replace("c3", "3c");

    assert_eq!(import_logs(&[log]).cluster.broken(), ["election-safety"]);
}
