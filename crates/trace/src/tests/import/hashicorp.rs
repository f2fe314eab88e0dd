//! Lines of hashicorp/raft that the samples lack.

use std::collections::BTreeMap;

use kvorum_raft::NodeId;
use serde_json::Value;

use super::real::each_line;
use super::{excerpt, read};
use crate::import::is_log;

pub(super) fn log(prefix: &str, lines: &[&str]) -> String {
    let line =
        |(second, line)| format!("2025/03/01 10:00:{second:02} [INFO] {prefix}raft: {line}\n");
    (0..).zip(lines).map(line).collect()
}

#[test]
fn the_older_lines_are_read_even_if_nodes_share_a_file() {
    let read = read(&[log(
        "",
        &[
            "Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8",
            "Node at 10.0.0.2:8300 [Candidate] entering Candidate state in term 7",
            "Election won. Tally: 2",
            "Node at 10.0.0.1:8300 [Leader] entering Leader state",
            "Node at 10.0.0.2:8300 [Follower] entering Follower state (Leader: \"10.0.0.1:8300\")",
        ],
    )]);
    assert_eq!(read.states(), "n1 leader 8, n2 follower 7");
}

#[test]
fn leaders_of_unknown_terms_are_not_judged() {
    let leads =
        |node| log("", &[&format!("Node at 10.0.0.{node}:8300 [Leader] entering Leader state")]);
    let read = read(&[leads(1), leads(2)]);
    read.assert_sound();
    assert_eq!(read.states(), "n1 leader 0, n2 leader 0");
}

#[test]
fn a_leader_has_not_the_term_of_an_election_of_long_ago() {
    let stands = log("", &["Node at 10.0.0.1:8300 [Candidate] entering Candidate state in term 8"]);
    let leads = log("", &["Node at 10.0.0.1:8300 [Leader] entering Leader state"]);
    assert_eq!(read(&[stands + &leads.replace("10:00", "10:05")]).states(), "n1 leader 0");
}

#[test]
fn a_vote_for_two_candidates_is_found_in_their_logs() {
    let counts = |node| {
        let stands =
            format!("Node at 10.0.0.{node}:8300 [Candidate] entering Candidate state in term 8");
        log("", &[&stands, "Vote granted from 10.0.0.3:8300 in term 8. Tally: 2"])
    };
    assert_eq!(read(&[counts(1), counts(2)]).cluster.broken(), ["one-vote"]);
}

#[test]
fn a_candidate_that_asks_for_pre_votes_stays_in_its_term() {
    let lines = [
        "entering candidate state: node=\"Node at 10.0.0.1:8300 [Candidate]\" term=8",
        "pre-vote campaign failed, waiting for election timeout: term=7 tally=1",
    ];
    assert_eq!(read(&[log("nomad.", &lines)]).states(), "n1 precandidate 7");
}

#[test]
fn nodes_of_vault_that_all_listen_on_any_address_stay_apart() {
    let follows =
        "entering follower state: follower=\"Node at [::]:8201 [Follower]\" leader-address=";
    let stands = "entering candidate state: node=\"Node at [::]:8201 [Candidate]\" term=6";
    let leads = "entering leader state: leader=\"Node at [::]:8201 [Leader]\"";
    let read = read(&[log("storage.", &[follows]), log("storage.", &[stands, leads])]);
    assert_eq!(read.names(), ["1.log", "2.log"]);
    assert_eq!(read.states(), "n1 follower 0, n2 leader 6");
    assert!(read.import.notes[0].starts_with("Kvorum couldn't determine the address of 1.log"));
}

#[test]
fn older_lines_of_failed_requests_name_their_peer() {
    let leads = "Node at 10.0.0.1:8300 [Leader] entering Leader state";
    for request in ["heartbeat", "AppendEntries", "make RequestVote RPC"] {
        let fails = format!("Failed to {request} to 10.0.0.2:8300: i/o timeout");
        read(&[log("", &[leads, &fails])]).place("n1: it can't reach n2");
    }
}

#[test]
fn the_leader_changes_the_members() {
    let server = |kind, node| format!("{{Suffrage:{kind} ID:id{node} Address:10.0.0.{node}:8300}}");
    let (one, two, three) = (server("Voter", 1), server("Voter", 2), server("Nonvoter", 3));
    let read = read(&[log(
        "agent.server.",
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
    assert!(read.cluster.is_removed(NodeId(2)) && read.cluster.is_learner(NodeId(3)));
    read.place("n1 considers entry 16385 committed");
}

#[test]
fn a_node_that_is_listed_by_another_address_is_one_node() {
    let log = excerpt("unlisted-address.log");
    let at_info: Vec<_> = log.lines().filter(|line| !line.contains("DEBUG")).collect();
    for log in [at_info.join("\n"), log.replace("alder.example", "192.0.2.99"), log] {
        let read = read(&[log]);
        assert_eq!(read.states(), "n1 follower 5");
        let end = "n1 is no longer the leader, and Kvorum found no new leader. n1 disk-error";
        assert_eq!(read.changes()[1], end);
    }
}

#[test]
fn among_three_members_such_a_node_is_found_or_no_quorum_is_claimed() {
    let server = |name| format!("{{Suffrage:Voter ID:{name} Address:{name}.example:7000}}");
    let servers = ["alder", "birch", "cedar"].map(server).join(" ");
    let start = format!("initial configuration: index=1 servers=\"[{servers}]\"");
    let stands = "entering candidate state: node=\"Node at 192.0.2.12:7000 [Candidate]\" term=5";
    let with = |lines: &[&str]| log("", &[&[&start, stands], lines].concat());
    let lost = ["alder", "cedar"].map(|name| format!("failed to contact: server-id={name}"));
    for log in [
        with(&["voting for self: term=5 id=birch"]),
        with(&[&lost[0], &lost[1]]),
        each_line(&with(&[]), |line| format!("birch | {line}")),
    ] {
        let names = ["birch.example:7000", "alder.example:7000", "cedar.example:7000"];
        assert_eq!(read(&[&log]).names(), names, "{log}");
    }
    let unknown = read(&[with(&[&lost[0]])]);
    assert_eq!(unknown.names(), ["192.0.2.12:7000", "alder.example:7000"]);
    unknown.assert_note("192.0.2.12:7000 isn't in the member list");
    unknown.assert_note("The quorum is unknown");
    let outsider = with(&["not part of stable configuration, aborting election"]);
    assert_eq!(read(&[outsider]).names().len(), 4);
}

#[test]
fn a_leader_that_removes_itself_is_not_the_remaining_member() {
    let lines = [
        "entering leader state: leader=\"Node at 192.0.2.1:7000 [Leader]\"",
        "updating configuration: command=RemoveServer servers=\"[{Suffrage:Voter ID:b \
         Address:192.0.2.2:7000}]\"",
    ];
    assert_eq!(read(&[log("", &lines)]).names(), ["192.0.2.1:7000", "192.0.2.2:7000"]);
}

#[test]
fn the_lines_are_read_from_other_loggers() {
    let json = excerpt("own-json.log");
    let as_pairs = |line: &str| {
        let fields: BTreeMap<String, Value> = serde_json::from_str(line).expect("JSON");
        fields.iter().map(|(key, value)| format!("{key}={value} ")).collect()
    };
    let far_time = format!("\"build_info\":\"{}\",\"level\"", "x".repeat(200));
    for log in [
        each_line(&json, as_pairs),
        json.replace("\"action\"", "\"component\"").replace("\"msg\"", "\"message\""),
        json.replace("\"action\":\"raft\",", "").replace("\"msg\":\"", "\"msg\":\"raft: "),
        json.replace("\"level\"", &far_time),
        json.clone(),
    ] {
        let change = "n1 takes over from n2 in term 6, after n1 had no known leader for about 1 s.";
        let expected = format!("{change} n1 timeout, ? why n2 seemed unresponsive");
        assert_eq!(read(&[&log]).changes(), [expected], "{log}");
    }
}

#[test]
fn a_sentence_about_a_log_is_no_log() {
    assert!(!is_log("It says raft: entering leader state, and then nothing."));
    assert!(is_log("[INFO] raft: entering leader state"));
}
