//! A node that loses contact with a healthy leader and keeps running for election.

use expect_test::expect;

use super::{etcd_log, excerpt, import_logs, without_lines_containing};

#[test]
fn nodes_that_reject_a_candidate_are_reported_as_keeping_their_leader() {
    // On kv-a, kv-b, and kv-c, Consul keeps rejecting kv-d "since we have a leader", which is kv-a.
    let imported = import_logs(&[excerpt("lone-candidate.log")]);

    assert_eq!(imported.names(), ["kv-b", "kv-c", "10.7.0.11:8300", "10.7.0.14:8300"]);
    expect!["Only n4 lost n3 and ran for election; n1, n2, and n3 still had a leader; n4 had no known leader for about 2 s. Causes: n4 timeout. Unknown: why n4 lost contact with the leader"].assert_eq(&imported.changes().join("\n"));
    expect![[r#"
        n1 followed n3. Symptoms: has-leader
        n2 followed n3. Symptoms: has-leader
        n3 acted as the leader; it failed to reach n4. Symptoms: lost-peer, has-leader
        n4 had no known leader for about 4 s and ran for election up to term 60. Symptoms: timeout, lost-peer, timeout
        n4 had no known leader for about 2 s and ran for election up to term 8144. Symptoms: timeout"#]].assert_eq(&imported.phases().join("\n"));
}

#[test]
fn followers_have_a_leader_even_if_its_log_is_missing() {
    let imported = import_logs(&[without_lines_containing(&excerpt("lone-candidate.log"), "kv-a")]);

    expect!["Only n3 lost the leader and ran for election; n1 and n2 still had a leader; n3 had no known leader for about 2 s. Causes: n3 timeout. Unknown: whether the cluster has a leader"].assert_eq(&imported.changes().join("\n"));
    expect![[r#"
        n1 had a leader. Symptoms: has-leader
        n2 had a leader. Symptoms: has-leader
        n3 had no known leader for about 4 s and ran for election up to term 60. Symptoms: timeout, lost-peer
        n3 had no known leader for about 2 s and ran for election up to term 8144. Symptoms: timeout"#]].assert_eq(&imported.phases().join("\n"));
}

#[test]
fn rejections_from_hours_earlier_do_not_show_that_the_leader_was_kept() {
    let last_lines = "\nFeb 09 15:00:00 kv-d consul[940]: raft: Election timeout reached";

    let imported = import_logs(&[excerpt("lone-candidate.log") + last_lines]);

    expect!["A node started an election, but Kvorum found no winner; at least 4 elections, up to term 8144, have no known winner. Causes: n4 timeout. Unknown: whether n3 is still the leader"].assert_eq(&imported.changes().join("\n"));
}

#[test]
fn an_etcd_followers_lease_shows_a_live_leader_only_once_it_outlasts_a_timeout() {
    let ignores_c3 = "b2 [logterm: 7, index: 9, vote: a1] ignored MsgPreVote from c3 [logterm: 7, \
        index: 9] at term 7: lease is not expired (remaining ticks: 8)";
    let first_attempt = etcd_log(&[
        "10:00:00.1 raft.node: b2 elected leader a1 at term 7",
        "10:05:00.1 c3 became pre-candidate at term 7",
        &format!("10:05:00.2 {ignores_c3}"),
    ]);
    let later_attempt = etcd_log(&[
        "10:05:20.1 c3 became pre-candidate at term 7",
        &format!("10:05:20.2 {ignores_c3}"),
    ]);

    // At first, a1 may have died without b2 having noticed.
    let at_first = import_logs(&[&first_attempt]).changes();
    expect!["Only n3 lost n1 and ran for election; n2 still had a leader. Unknown: whether n1 is still the leader"].assert_eq(&at_first[1]);

    // If b2 still has a lease 20 s later, a1 must have been sending it heartbeats.
    let later = import_logs(&[first_attempt + &later_attempt]).changes();
    expect!["Only n3 lost n1 and ran for election; n2 still had a leader. Unknown: why n3 lost contact with the leader"].assert_eq(&later[1]);
}
