//! If it is unclear which node wrote a line, nothing that depends on that holds or breaks.

use kvorum_playground::ViewSource;

use super::hashicorp::log as hashicorp;
use super::leader_changes::etcd;
use super::{excerpt, read};

const RUNS: &str = "entering candidate state: node=\"Node at [::]:8201 [Candidate]\" term=2";
const LEADS: &str = "entering leader state: leader=\"Node at [::]:8201 [Leader]\"";

#[test]
fn addresses_without_a_port_tell_nodes_apart() {
    assert_eq!(read(&[excerpt("portless.log")]).cluster.broken(), ["election-safety"]);
    let log = excerpt("heartbeat-timeout.log");
    assert_eq!(read(&[log.replace(":8201", "")]).changes(), read(&[log]).changes());
}

#[test]
fn nameless_writers_that_may_be_mixed_or_the_same_are_not_judged() {
    let (one, mixed) = (hashicorp("", &[RUNS, LEADS]), hashicorp("", &[RUNS, RUNS, LEADS, LEADS]));
    assert_eq!(read(&[&one]).opened().verdicts().len(), 1);
    for files in [vec![mixed], vec![one.clone(), one]] {
        let read = read(&files);
        assert_eq!(read.opened().verdicts().len(), 0, "{files:?}");
        read.place("it may be several nodes, or another one");
    }
}

#[test]
fn a_pasted_section_of_hashicorp_that_names_no_node_is_left_out() {
    let leads = hashicorp("", &[&LEADS.replace("[::]", "192.0.2.1")]);
    let other = hashicorp("", &["failed to contact quorum of nodes, stepping down"]);
    let read = read(&[format!("{leads}The second node:\n{other}")]);
    assert_eq!(read.phases(), ["n1 acted as the leader."]);
    read.assert_note("Skipped 1 line from an unknown node");
}

#[test]
fn processes_that_share_an_id_are_judged_apart() {
    let file = |line| etcd(&[line]);
    let (old, new) =
        (file("00:00.0 1 became leader at term 5"), file("00:02.0 1 became leader at term 3"));
    for files in [vec![excerpt("shared-id.log")], vec![old.clone(), new.clone()]] {
        let read = read(&files);
        read.assert_sound();
        read.assert_note("alone, because several processes share an ID");
    }
    assert_eq!(read(&[old, new.replace("term 3", "term 6")]).elections().len(), 2);
    let one_process = excerpt("shared-id.log").replace("alpha1", "zero1");
    assert_eq!(read(&[one_process]).cluster.broken(), ["monotonic"]);
}

#[test]
fn lines_of_etcd_that_name_no_node_are_still_told() {
    let late = read(&[excerpt("late-heartbeat.log")]);
    assert_eq!((late.import.format, late.changes().len()), ("etcd logs", 0));
    assert_eq!(late.phases(), ["n1 acted as the leader. late-heartbeat"]);
    let hosts =
        ["alder", "birch"].map(|host| format!("May  6 09:00:00 {host} etcd: slow fdatasync\n"));
    assert_eq!(read(&[hosts.concat()]).names(), ["alder", "birch"]);
    let lost = read(&[etcd(&["00:00.0 rafthttp: peer b became inactive"])]);
    assert_eq!(lost.phases(), ["n1 had an unknown role; it failed to reach n2. lost-peer"]);
}

#[test]
fn a_writer_is_not_guessed_from_the_peers_that_happen_to_be_named() {
    let fails =
        |node| format!("failed to make requestVote RPC: target=\"{{Voter {node} {node}:1}}\"");
    let read = read(&["alder", "birch"].map(|node| hashicorp("", &[&fails(node)])));
    assert_eq!(read.names(), ["1.log", "2.log"]);
}

#[test]
fn a_followers_line_among_a_leaders_shows_two_writers() {
    let leads = "pipelining replication: peer=\"{Voter b 192.0.2.2:7000}\"";
    for follows in ["failed to get previous log: last-index=1", "heartbeat timeout reached"] {
        let phases = read(&[hashicorp("", &[leads, follows])]).phases();
        assert_eq!(phases, ["n1 had an unknown role. unclear-writer"]);
    }
}

#[test]
fn two_objects_in_one_line_lend_each_other_nothing() {
    read(&[excerpt("lost-leader.log").replacen('\n', "", 1)])
        .assert_note("Skipped 1 line that had been cut off");
}
