//! Deciding which node wrote a line. If that's unclear, the checks that depend on it are skipped.

use expect_test::expect;

use super::{etcd_log, excerpt, hashicorp_log, import_logs};
use crate::tests::count_checked;

const BECOMES_CANDIDATE: &str =
    "entering candidate state: node=\"Node at [::]:8201 [Candidate]\" term=2";
const BECOMES_LEADER: &str = "entering leader state: leader=\"Node at [::]:8201 [Leader]\"";

#[test]
fn addresses_without_a_port_identify_nodes() {
    // Two hosts win the same term, which is a violation only if they count as two nodes.
    assert_eq!(import_logs(&[excerpt("portless.log")]).cluster.broken(), ["election-safety"]);

    // Removing the ports from a log doesn't affect its leader changes.
    let log = excerpt("heartbeat-timeout.log");
    assert_eq!(import_logs(&[log.replace(":8201", "")]).changes(), import_logs(&[log]).changes());
}

#[test]
fn unnamed_nodes_are_not_checked_if_their_logs_may_be_mixed_or_duplicated() {
    // Every node logs the address `[::]:8201`. A single election can still be checked.
    let one_election = hashicorp_log(&[BECOMES_CANDIDATE, BECOMES_LEADER]);
    assert_eq!(count_checked(&import_logs(&[&one_election]).observation()), 1);

    // Two elections could come from two nodes, or from two copies of one node's log.
    let two_elections =
        hashicorp_log(&[BECOMES_CANDIDATE, BECOMES_CANDIDATE, BECOMES_LEADER, BECOMES_LEADER]);
    for files in [vec![two_elections], vec![one_election.clone(), one_election]] {
        let imported = import_logs(&files);

        assert_eq!(count_checked(&imported.observation()), 0, "{files:?}");
        imported.assert_logged("it may be several nodes, or another one");
    }
}

#[test]
fn a_pasted_hashicorp_section_that_names_no_node_is_skipped() {
    let leads = hashicorp_log(&[&BECOMES_LEADER.replace("[::]", "192.0.2.1")]);
    let other = hashicorp_log(&["failed to contact quorum of nodes, stepping down"]);

    let imported = import_logs(&[format!("{leads}The second node:\n{other}")]);

    expect!["n1 acted as the leader."].assert_eq(&imported.phases().join("\n"));
    expect![[r#"
        The list of members is unknown, so there may be more nodes. The quorum is unknown.
        Skipped 1 line from an unknown node, beginning with 1.log, line 3: 2025/03/01 10:00:00 [INFO] raft: failed to contact quorum of nodes, stepping down"#]].assert_eq(&imported.notes());
}

#[test]
fn processes_that_share_an_id_are_checked_separately() {
    // ID 1 wins term 5 and then term 3, either in two containers or in two files.
    let old = etcd_log(&["10:00:00.0 1 became leader at term 5"]);
    let new = etcd_log(&["10:00:02.0 1 became leader at term 3"]);
    for files in [vec![excerpt("shared-id.log")], vec![old.clone(), new.clone()]] {
        let imported = import_logs(&files);

        imported.assert_no_violations();
        imported.assert_note("alone, because several processes share an ID");
    }

    // If the term increases instead, both elections count.
    assert_eq!(import_logs(&[old, new.replace("term 3", "term 6")]).elections().len(), 2);

    // Within one process and one group, a decreasing term is a violation.
    let one_process =
        excerpt("shared-id.log").replace("alpha1", "zero1").replace('\n', " group=1\n");
    assert_eq!(import_logs(&[one_process]).cluster.broken(), ["monotonic"]);
}

#[test]
fn a_late_heartbeat_warning_without_a_node_id_shows_a_leader() {
    let late = import_logs(&[excerpt("late-heartbeat.log")]);

    assert_eq!((late.import.format, late.changes().len()), ("etcd logs", 0));
    expect!["n1 acted as the leader. Symptoms: late-heartbeat"]
        .assert_eq(&late.phases().join("\n"));
}

#[test]
fn etcd_lines_without_a_node_id_are_attributed_to_their_hosts() {
    let hosts =
        ["alder", "birch"].map(|host| format!("May  6 09:00:00 {host} etcd: slow fdatasync\n"));

    assert_eq!(import_logs(&[hosts.concat()]).names(), ["alder", "birch"]);
}

#[test]
fn a_lost_peer_is_reported_even_if_the_line_has_no_node_id() {
    let lost = import_logs(&[etcd_log(&["10:00:00.0 rafthttp: peer b became inactive"])]);

    expect!["n1 had an unknown role; it failed to reach n2. Symptoms: lost-peer"]
        .assert_eq(&lost.phases().join("\n"));
}

#[test]
fn a_node_is_not_identified_by_the_peers_that_other_logs_mention() {
    let fails =
        |node| format!("failed to make requestVote RPC: target=\"{{Voter {node} {node}:1}}\"");

    let imported = import_logs(&["alder", "birch"].map(|node| hashicorp_log(&[&fails(node)])));

    // The first log mentions only alder, but that doesn't prove that birch wrote it.
    assert_eq!(imported.names(), ["1.log", "2.log"]);
}

#[test]
fn a_follower_line_right_after_a_leader_line_makes_the_writer_unclear() {
    let leads = "pipelining replication: peer=\"{Voter b 192.0.2.2:7000}\"";

    for follows in ["failed to get previous log: last-index=1", "heartbeat timeout reached"] {
        let phases = import_logs(&[hashicorp_log(&[leads, follows])]).phases();

        assert_eq!(phases, ["n1 had an unknown role. Symptoms: unclear-writer"]);
    }
}

#[test]
fn two_json_objects_on_one_line_are_skipped_as_a_cut_line() {
    let first_lines_joined = excerpt("lost-leader.log").replacen('\n', "", 1);

    import_logs(&[first_lines_joined]).assert_note("Skipped 1 line that had been cut off");
}
