//! Logs of programs that run several Raft groups.

use super::real::each_line;
use super::{PlayedImport, excerpt, read, try_with};
use crate::import::Options;

fn run(log: &str, run: usize) -> PlayedImport {
    try_with(&[log], &Options { run: Some(run), ..Options::default() }).expect("the run exists")
}

/// The excerpt with each line in this form: `TIME`, `WORDS`, and `#` for its group's number.
fn in_form(form: &str) -> String {
    each_line(&excerpt("two-groups.log"), |line| {
        let (_, message) = line.split_once("-> ").expect("an arrow");
        let (words, group) = message.split_once(" channel=").expect("a channel");
        let number = if group.starts_with("apples") { "7" } else { "8" };
        form.replace("TIME", &line[..23]).replace("WORDS", words).replace('#', number)
    })
}

#[test]
fn each_group_is_judged_apart() {
    let forms = [
        (r#"{"ts":"TIME","msg":"WORDS","channel":"c#","node":1}"#, "for channel c8"),
        (r#"TIME INFO WORDS {"shard_id": #}"#, "for shard 8"),
        ("TIME [INFO] [region #] WORDS", "for region 8"),
        ("TIME [n1,s1,r#/1:/Table/5] WORDS", "for range 8"),
        ("TIME raftGroupID=# WORDS", "group 8"),
    ];
    let logs = forms.map(|(form, name)| (in_form(form), name));
    for (log, name) in logs.into_iter().chain([(excerpt("two-groups.log"), "for channel pears")]) {
        let [first, second] = [1, 2].map(|number| run(&log, number));
        first.assert_sound();
        second.assert_sound();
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
    let read = read(&[log + &leads(77, 5_000) + "10:00:01.5 9000 became leader at term 6"]);
    assert_eq!(read.cluster.broken(), ["election-safety"]);
    assert_eq!(read.names(), ["1077", "5000"]);
    read.assert_note("There are 200 runs");
    read.assert_note("Skipped 1 line from an unknown Raft group");
}

#[test]
fn other_labels_split_no_cluster() {
    for label in ["region=east-#", "log_group=#", "cgroup=#", "channel=same"] {
        let read = read(&[in_form(&format!("TIME WORDS {label}"))]);
        assert_eq!(read.cluster.broken(), ["election-safety"], "{label}");
        read.assert_note("Several Raft groups may share these IDs");
    }
    let notes = read(&[excerpt("second-leader.log")]).import.notes;
    assert!(!notes.concat().contains("groups"), "etcd's own ids are unique: {notes:?}");
}
