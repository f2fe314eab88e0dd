//! Lines of hashicorp/raft that the samples lack.

use std::collections::BTreeMap;

use expect_test::expect;
use kvorum_raft::NodeId;
use serde_json::Value;

use super::real::map_lines;
use super::{excerpt, hashicorp_log, hashicorp_log_from, import_logs};
use crate::is_log;

#[test]
fn the_old_log_format_is_read_even_if_nodes_share_a_file() {
    let imported = import_logs(&[hashicorp_log(&[
        "Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8",
        "Node at 10.0.0.2:8300 [Candidate] entering Candidate state in term 7",
        "Election won. Tally: 2",
        "Node at 10.0.0.1:8300 [Leader] entering Leader state",
        "Node at 10.0.0.2:8300 [Follower] entering Follower state (Leader: \"10.0.0.1:8300\")",
    ])]);

    assert_eq!(imported.states(), "n1 leader 8, n2 follower 7");
}

#[test]
fn two_leaders_with_unknown_terms_are_not_a_violation() {
    let leads = |node| {
        hashicorp_log(&[&format!("Node at 10.0.0.{node}:8300 [Leader] entering Leader state")])
    };

    let imported = import_logs(&[leads(1), leads(2)]);

    imported.assert_no_violations();
    assert_eq!(imported.states(), "n1 leader 0, n2 leader 0");
}

#[test]
fn a_leader_does_not_inherit_the_term_of_a_much_earlier_candidacy() {
    let becomes_candidate =
        hashicorp_log(&["Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8"]);
    let leads = hashicorp_log(&["Node at 10.0.0.1:8300 [Leader] entering Leader state"]);

    let leads_five_minutes_later = leads.replace("10:00", "10:05");

    let imported = import_logs(&[becomes_candidate + &leads_five_minutes_later]);

    // Term 0 means that the term is unknown.
    assert_eq!(imported.states(), "n1 leader 0");
}

#[test]
fn a_double_vote_is_detected_from_the_candidates_logs() {
    let candidate_log = |node| {
        let becomes_candidate =
            format!("Node at 10.0.0.{node}:8300 [Candidate] entering Candidate state in term 8");
        hashicorp_log(&[&becomes_candidate, "Vote granted from 10.0.0.3:8300 in term 8. Tally: 2"])
    };

    assert_eq!(import_logs(&[candidate_log(1), candidate_log(2)]).cluster.broken(), ["one-vote"]);
}

#[test]
fn a_candidate_that_asks_for_pre_votes_stays_in_its_term() {
    let lines = [
        "entering candidate state: node=\"Node at 10.0.0.1:8300 [Candidate]\" term=8",
        "pre-vote campaign failed, waiting for election timeout: term=7 tally=1",
    ];

    let imported = import_logs(&[hashicorp_log_from("nomad.raft", &lines)]);

    // The first line names the term that the node is trying to reach.
    assert_eq!(imported.states(), "n1 precandidate 7");
}

#[test]
fn vault_nodes_with_the_same_wildcard_address_are_named_after_their_files() {
    let follows =
        "entering follower state: follower=\"Node at [::]:8201 [Follower]\" leader-address=";
    let becomes_candidate =
        "entering candidate state: node=\"Node at [::]:8201 [Candidate]\" term=6";
    let leads = "entering leader state: leader=\"Node at [::]:8201 [Leader]\"";

    let imported = import_logs(&[
        hashicorp_log_from("storage.raft", &[follows]),
        hashicorp_log_from("storage.raft", &[becomes_candidate, leads]),
    ]);

    assert_eq!(imported.names(), ["1.log", "2.log"]);
    // Term 0 means that the term is unknown.
    assert_eq!(imported.states(), "n1 follower 0, n2 leader 6");
    expect![[r#"
        Kvorum couldn't determine the address of 1.log, so it ignored what other nodes logged about that node.
        Kvorum couldn't determine the address of 2.log, so it ignored what other nodes logged about that node.
        The list of members is unknown, so there may be more nodes. The quorum is unknown."#]].assert_eq(&imported.notes());
}

#[test]
fn a_failed_request_in_the_old_format_identifies_the_unreachable_peer() {
    let leads = "Node at 10.0.0.1:8300 [Leader] entering Leader state";

    for request in ["heartbeat", "AppendEntries", "make RequestVote RPC"] {
        let fails = format!("Failed to {request} to 10.0.0.2:8300: i/o timeout");

        import_logs(&[hashicorp_log(&[leads, &fails])]).assert_logged("n1: it can't reach n2");
    }
}

#[test]
fn membership_changes_and_snapshots_are_read_from_a_leaders_log() {
    let server = |kind, node| format!("{{Suffrage:{kind} ID:id{node} Address:10.0.0.{node}:8300}}");
    let one = server("Voter", 1);
    let two = server("Voter", 2);
    let three = server("Nonvoter", 3);

    // The leader adds n3 as a nonvoter, removes n2, and takes a snapshot.
    let imported = import_logs(&[hashicorp_log_from(
        "agent.server.raft",
        &[
            &format!("initial configuration: index=1 servers=\"[{one} {two}]\""),
            "entering candidate state: node=\"Node at 10.0.0.1:8300 [Candidate]\" term=2",
            "entering leader state: leader=\"Node at 10.0.0.1:8300 [Leader]\"",
            &format!(
                "updating configuration: command=AddNonvoter servers=\"[{one} {two} {three}]\""
            ),
            &format!("updating configuration: command=RemoveServer servers=\"[{one} {three}]\""),
            "snapshot complete up to: index=16385",
        ],
    )]);

    assert!(imported.cluster.is_removed(NodeId(2)));
    assert!(imported.cluster.is_learner(NodeId(3)));
    imported.assert_logged("n1 considers entry 16385 committed");
}

#[test]
fn a_node_that_is_listed_by_another_address_is_one_node() {
    // The only member is listed as alder.example, but logs its role changes as 192.0.2.11.
    let log = excerpt("unlisted-address.log");
    let at_info: Vec<_> = log.lines().filter(|line| !line.contains("DEBUG")).collect();

    let step_down =
        "n1 is no longer the leader, and Kvorum found no new leader. Causes: n1 disk-error";

    // Try the log without debug lines, with an IP address for the host name, and unchanged.
    for log in [at_info.join("\n"), log.replace("alder.example", "192.0.2.99"), log] {
        let imported = import_logs(&[log]);

        assert_eq!(imported.states(), "n1 follower 5");
        assert_eq!(imported.changes()[1], step_down);
    }
}

#[test]
fn a_node_with_an_unlisted_address_is_matched_to_a_member_only_with_evidence() {
    // The members are listed by host name, but the candidate logs its IP address.
    let server = |name| format!("{{Suffrage:Voter ID:{name} Address:{name}.example:7000}}");
    let servers = ["alder", "birch", "cedar"].map(server).join(" ");
    let start = format!("initial configuration: index=1 servers=\"[{servers}]\"");
    let becomes_candidate =
        "entering candidate state: node=\"Node at 192.0.2.12:7000 [Candidate]\" term=5";
    let log_ending_with =
        |lines: &[&str]| hashicorp_log(&[&[&start, becomes_candidate], lines].concat());
    let loses_alder = "failed to contact: server-id=alder";
    let loses_cedar = "failed to contact: server-id=cedar";

    // It must be birch if it votes for itself as birch, loses both others, or has that prefix.
    for log in [
        log_ending_with(&["voting for self: term=5 id=birch"]),
        log_ending_with(&[loses_alder, loses_cedar]),
        map_lines(&log_ending_with(&[]), |line| format!("birch | {line}")),
    ] {
        let names = ["birch.example:7000", "alder.example:7000", "cedar.example:7000"];

        assert_eq!(import_logs(&[&log]).names(), names, "{log}");
    }

    // If it loses only alder, it could be birch or cedar.
    let unknown = import_logs(&[log_ending_with(&[loses_alder])]);
    assert_eq!(unknown.names(), ["192.0.2.12:7000", "alder.example:7000"]);
    expect![[r#"
        192.0.2.12:7000 isn't in the member list, so Kvorum left out any members that might be the same node under another address.
        The list of members is unknown, so there may be more nodes. The quorum is unknown."#]].assert_eq(&unknown.notes());

    // If it says that it isn't a member, it's a fourth node.
    let outsider = log_ending_with(&["not part of stable configuration, aborting election"]);
    assert_eq!(import_logs(&[outsider]).names().len(), 4);
}

#[test]
fn a_leader_that_removes_itself_is_not_the_remaining_member() {
    let lines = [
        "entering leader state: leader=\"Node at 192.0.2.1:7000 [Leader]\"",
        "updating configuration: command=RemoveServer servers=\"[{Suffrage:Voter ID:b \
         Address:192.0.2.2:7000}]\"",
    ];

    assert_eq!(import_logs(&[hashicorp_log(&lines)]).names(), ["192.0.2.1:7000", "192.0.2.2:7000"]);
}

#[test]
fn lines_are_read_in_the_formats_of_other_loggers() {
    // Each line has the form `{"action":"raft","level":"info","msg":"election won",...}`.
    let json = excerpt("own-json.log");
    let as_pairs = |line: &str| {
        let fields: BTreeMap<String, Value> = serde_json::from_str(line).expect("JSON");
        fields.iter().map(|(key, value)| format!("{key}={value} ")).collect()
    };
    let long_field = format!("\"build_info\":\"{}\",\"level\"", "x".repeat(200));
    let with_other_keys =
        json.replace("\"action\"", "\"component\"").replace("\"msg\"", "\"message\"");
    let with_logger_in_message =
        json.replace("\"action\":\"raft\",", "").replace("\"msg\":\"", "\"msg\":\"raft: ");
    let with_long_field = json.replace("\"level\"", &long_field);

    for log in
        [map_lines(&json, as_pairs), with_other_keys, with_logger_in_message, with_long_field, json]
    {
        let change = "n1 takes over from n2 in term 6, after n1 had no known leader for about 1 s.";
        let expected = format!("{change} Causes: n1 timeout. Unknown: why n2 seemed unresponsive");

        assert_eq!(import_logs(&[&log]).changes(), [expected], "{log}");
    }
}

#[test]
fn prose_that_quotes_a_log_line_is_not_detected_as_a_log() {
    assert!(!is_log("It says raft: entering leader state, and then nothing."));
    assert!(is_log("[INFO] raft: entering leader state"));
}
