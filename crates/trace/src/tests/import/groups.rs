//! Logs of programs that run several Raft groups.

use super::real::map_lines;
use super::{ReplayedImport, excerpt, import_logs, try_import};
use crate::import::Options;

fn import_run(log: &str, run: usize) -> ReplayedImport {
    try_import(&[log], &Options { run: Some(run), ..Options::default() }).expect("the run exists")
}

/// The excerpt with each line in this form: `TIME`, `WORDS`, and `#` for its group's number.
fn two_groups_formatted_as(form: &str) -> String {
    map_lines(&excerpt("two-groups.log"), |line| {
        let (_, message) = line.split_once("-> ").expect("an arrow");
        let (words, group) = message.split_once(" channel=").expect("a channel");
        let number = if group.starts_with("apples") { "7" } else { "8" };
        form.replace("TIME", &line[..23]).replace("WORDS", words).replace('#', number)
    })
}

#[test]
fn each_raft_group_is_imported_as_a_separate_run() {
    // Each way of labeling a group, with the name that the note gives to the second group.
    let forms = [
        (r#"{"ts":"TIME","msg":"WORDS","channel":"c#","node":1}"#, "for channel c8"),
        (r#"TIME INFO WORDS {"shard_id": #}"#, "for shard 8"),
        ("TIME [INFO] [region #] WORDS", "for region 8"),
        ("TIME [n1,s1,r#/1:/Table/5] WORDS", "for range 8"),
        ("TIME raftGroupID=# WORDS", "group 8"),
    ];
    let logs = forms.map(|(form, name)| (two_groups_formatted_as(form), name));
    for (log, name) in logs.into_iter().chain([(excerpt("two-groups.log"), "for channel pears")]) {
        let [first, second] = [1, 2].map(|number| import_run(&log, number));

        first.assert_no_violations();
        second.assert_no_violations();

        // Different nodes win term 2, which would be a violation within one group.
        assert_eq!([first.elections(), second.elections()], [[(2, "1")], [(2, "3")]], "{log}");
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
fn labels_that_do_not_identify_a_raft_group_do_not_split_the_log() {
    for label in ["region=east-#", "log_group=#", "cgroup=#", "channel=same"] {
        let imported = import_logs(&[two_groups_formatted_as(&format!("TIME WORDS {label}"))]);

        // Both leaders of term 2 end up in the same run.
        assert_eq!(imported.cluster.broken(), ["election-safety"], "{label}");
        imported.assert_note("Several Raft groups may share these IDs");
    }
}

#[test]
fn a_violation_with_etcds_unique_ids_gets_no_note_about_groups() {
    let notes = import_logs(&[excerpt("second-leader.log")]).import.notes;

    assert!(!notes.concat().contains("groups"), "etcd's own ids are unique: {notes:?}");
}
