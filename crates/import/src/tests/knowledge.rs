//! Inferring what each node knew, without claiming more about the cluster than the lines prove.

use std::ops::Range;

use expect_test::expect;
use kvorum_trace::LeaderHistory;

use super::real::{SYSTEMS, real_logs};
use super::{NONE, etcd_log, excerpt, hashicorp_log, import_logs};

const FOLLOWS: &str = "Node at 192.0.2.1:8300 [Follower] entering Follower state";
const BECOMES_CANDIDATE: &str = "Node at 192.0.2.1:8300 [Candidate] entering Candidate state";

#[test]
fn a_candidate_with_unreachable_voters_is_reported_under_any_logger_name() {
    // The log's only node times out twice in 10 s, and its vote requests to both peers fail.
    let phase = "n1 had no known leader for at least 10.000 s and ran for election up to term 5; \
        it failed to reach n2 and n3. Symptoms: timeout, lost-peer, lost-peer";

    for logger in ["storage.raft: ", "consensus: ", "raft-node-a: ", "[store] ", "ha.go:7\t", ""] {
        let imported =
            import_logs(&[excerpt("unreachable-voters.log").replace("storage.raft: ", logger)]);

        assert_eq!(imported.phases(), [phase], "{logger}");
        assert!(imported.changes()[0].contains("n1 had no known leader for at least 10.000 s"));
    }
}

#[test]
fn json_lines_are_read_under_any_logger_name() {
    let from_raft = excerpt("own-json.log");
    let from_store = from_raft.replace("raft", "store");

    assert_eq!(import_logs(&[from_store]).changes(), import_logs(&[from_raft]).changes());
}

#[test]
fn zaps_console_format_is_read() {
    let line = "10:00:00.1\tINFO\tstore\tentering candidate state\t\
        {\"node\": \"Node at 192.0.2.1:7000 [Candidate]\", \"term\": 4}";

    assert_eq!(import_logs(&[line]).states(), "n1 candidate 4");
}

#[test]
fn a_state_line_without_a_raft_logger_or_fields_is_not_detected_as_a_log() {
    assert!(!crate::is_log("10:00:00 [INFO] node 3: entering leader state"));
}

#[test]
fn a_denied_vote_reveals_the_new_leader_without_claiming_an_outage() {
    // n1 steps down, and 3 s later denies a vote "since we have a leader," which is n2.
    let imported = import_logs(&[excerpt("refused-vote.log")]);
    let changes = imported.history().changes;

    expect!["n2 has taken over from n1 by now; the time without a leader is unknown."]
        .assert_eq(&changes[0].to_string());
    assert_eq!(changes[0].at.as_millis(), 3_000);
    assert!(changes.iter().all(|change| change.leaderless.is_none()), "{changes:?}");
    expect!["n1 followed n2. Symptoms: has-leader"].assert_eq(&imported.phases()[2]);
}

#[test]
fn a_follower_that_names_another_leader_shows_a_change() {
    let denies_vote =
        |leader| format!("Rejecting vote from 192.0.2.4:1 since we have a leader: {leader}");
    let log = hashicorp_log(&[FOLLOWS, &denies_vote("192.0.2.2:1"), &denies_vote("192.0.2.3:1")]);

    let changes = import_logs(&[log]).changes();

    expect!["n3 has taken over from n2 by now; the time without a leader is unknown. Unknown: why n2 lost leadership"].assert_eq(&changes[1]);
}

#[test]
fn a_reelection_and_the_quorum_are_inferred_from_agent_and_candidate_lines() {
    // The agent logs "cluster leadership lost," and 2.1 s later its node wins term 8.
    let log = excerpt("leadership-lost.log");

    for quorum in ["Votes needed: 2", "votes: needed=2", "calculated votes needed: needed=2 term=8"]
    {
        let imported = import_logs(&[log.replace("Votes needed: 2", quorum)]);
        let change =
            "n1 is elected again in term 8, after n1 had no known leader for at least 2.100 s.";

        assert_eq!(imported.changes(), [format!("{change} Unknown: why n1 lost leadership")]);
        imported.assert_note("The quorum is 2");
    }

    // An agent's late report of lost leadership doesn't add a second change.
    let late = "2025-03-01T10:00:02.200Z [INFO]  nomad: cluster leadership lost";
    assert_eq!(import_logs(&[log + late]).changes().len(), 1);
}

#[test]
fn time_as_a_follower_counts_as_leaderless_only_if_the_timeout_names_an_empty_leader() {
    // The four lines are 1 s apart. Only `from ""` shows that the node had no leader for all 3 s.
    for (timeout, expected) in [
        ("Heartbeat timeout from \"\" reached", "n1 had no known leader for about 3 s"),
        ("Heartbeat timeout reached", "n1 had no known leader for about 1 s"),
        (
            "Heartbeat timeout from \"192.0.2.2:8300\" reached",
            "n1 had no known leader for about 1 s",
        ),
    ] {
        let timeout = format!("{timeout}, starting election");
        let log = hashicorp_log(&[BECOMES_CANDIDATE, FOLLOWS, &timeout, BECOMES_CANDIDATE]);

        let phases = import_logs(&[log]).phases();

        assert!(phases[0].starts_with(expected), "{phases:?}");
    }
}

#[test]
fn a_cluster_wide_outage_is_claimed_only_between_consecutive_terms() {
    let change_if_n2_wins = |term: u64| {
        // n1 steps down from term 7, and n2 wins `term` 9 s later, after campaigning for 1 s.
        let n1_log = etcd_log(&[
            "10:00:00.0 a1 became leader at term 7",
            "10:05:00.0 a1 became follower at term 7",
        ]);
        let n2_log = etcd_log(&[
            &format!("10:05:08.0 b2 became candidate at term {term}"),
            &format!("10:05:09.0 b2 became leader at term {term}"),
        ]);
        import_logs(&[n1_log, n2_log]).changes().remove(1)
    };

    assert!(change_if_n2_wins(8).contains("at least 9.000 s without a leader"));
    // An unseen node may have led term 8, so only n2's own wait is known.
    assert!(change_if_n2_wins(9).contains("n2 had no known leader for at least 1.000 s"));
}

#[test]
fn an_etcd_pre_candidates_phase_lists_denied_votes_and_unreachable_peers() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:00.0 a1 became pre-candidate at term 7",
        "10:00:00.0 a1 received MsgPreVoteResp from a1 at term 7",
        "10:00:00.0 a1 [logterm: 7, index: 9] sent MsgPreVote request to b2 at term 7",
        "10:00:00.0 a1 [logterm: 7, index: 9] sent MsgPreVote request to c3 at term 7",
        "10:00:00.1 a1 received MsgPreVoteResp rejection from b2 at term 7",
        "10:00:01.0 health check for peer c3 could not connect: i/o timeout",
        "10:00:02.0 a1 no leader at term 7; dropping index reading msg",
        "10:09:00.0 a1 is starting a new election at term 7",
    ])]);

    // The timeout nine minutes later is a separate phase.
    expect![[r#"
        n1 had no known leader for at least 2.000 s and ran for election; it failed to reach n3. Symptoms: denied-vote, lost-peer
        n1 had no known leader. Symptoms: timeout"#]].assert_eq(&imported.phases().join("\n"));
    assert_eq!(imported.import.notes, NONE);
}

/// The times without a leader of the first file's node, in milliseconds since 1970.
fn outages(logs: &[String]) -> Vec<Range<u64>> {
    let LeaderHistory { began_ms, phases, .. } = import_logs(logs).history();
    let own = phases.into_values().next().unwrap_or_default();
    let spans = own.iter().filter_map(|phase| Some((phase.at, phase.at + phase.leaderless?)));
    spans.map(|(from, to)| began_ms + from.as_millis()..began_ms + to.as_millis()).collect()
}

#[test]
fn an_excerpt_claims_no_outage_that_the_whole_log_lacks() {
    // Skip etcd's text format, whose timestamps have only whole seconds.
    for system in SYSTEMS.into_iter().filter(|system| *system != "etcd-text") {
        let [log, ..] = real_logs(system);
        let lines: Vec<_> = log.lines().map(|line| format!("{line}\n")).collect();
        let real_outages = outages(&[log]);
        assert!(!real_outages.is_empty(), "{system}");

        // Every outage in a 20-line excerpt must lie within an outage in the whole log.
        for excerpt in lines.windows(20).step_by(3) {
            for claimed in outages(&[excerpt.concat()]) {
                let covers =
                    |real: &Range<u64>| real.start <= claimed.start && claimed.end <= real.end;
                assert!(real_outages.iter().any(covers), "{excerpt:#?}");
            }
        }
    }
}

#[test]
fn a_second_leader_of_the_same_term_is_not_reported_as_a_takeover() {
    let second = import_logs(&[excerpt("portless.log")]).changes().remove(1);

    expect!["n2 becomes the leader in term 2, after n2 had no known leader for at least 0.020 s. Unknown: why this term has two leaders"].assert_eq(&second);
}

#[test]
fn a_follower_losing_its_leader_does_not_prove_that_the_leader_stepped_down() {
    let lost =
        import_logs(&[etcd_log(&["10:00:00.0 raft.node: a1 lost leader b2 at term 7"])]).changes();

    expect![
        "n1 has lost its leader, n2, and Kvorum found no new one. Unknown: why a node gave up on n2"
    ]
    .assert_eq(&lost[0]);
}

#[test]
fn a_follower_keeps_its_leader_through_a_vote_and_an_outdated_message() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:00.0 raft.node: a1 elected leader b2 at term 7",
        "10:00:01.0 a1 [logterm: 6, index: 9, vote: 0] cast MsgVote for c3 [index: 9] at term 7",
        "10:00:02.0 a1 [term: 7] ignored a MsgApp message with lower term from c3 [term: 6]",
    ])]);

    expect!["n1 followed n2 in term 7. Symptoms: vote, lower-term"]
        .assert_eq(&imported.phases().join("\n"));
}

#[test]
fn a_candidacy_does_not_prove_that_a_node_gave_up_on_the_leader() {
    // Host two logs a leader's line just after host one becomes a candidate.
    let log = format!(
        "one | 10:00:00.741 [INFO] raft: {BECOMES_CANDIDATE}\n\
         two | 10:00:00.742 [INFO] raft: aborting pipeline replication to peer 192.0.2.1:8300\n"
    );
    let changes = import_logs(&[log]).changes();

    assert!(changes[0].contains("Unknown: whether n"), "{changes:?}");
    assert!(!changes[0].contains("gave up"), "{changes:?}");
}

#[test]
fn only_messages_that_leaders_send_prove_a_reelection() {
    let proves_reelection = |message_type: &str| {
        // n1 (ID a1) steps down in term 3, and n2 (ID b2) later hears from it in term 9.
        let log = etcd_log(&[
            "10:00:00.1 a1 became leader at term 3",
            "10:00:05.1 a1 stepped down to follower since quorum is not active",
            "10:00:05.2 a1 became follower at term 3",
            &format!(
                "10:01:00.1 b2 [term: 3] received a {message_type} message with higher term from a1 [term: 9]"
            ),
            "10:01:00.2 b2 became follower at term 9",
        ]);
        import_logs(&[log]).changes()[1].starts_with("n1 has been elected again by now, in term 9")
    };

    for leader_message in ["MsgApp", "MsgHeartbeat", "MsgSnap"] {
        assert!(proves_reelection(leader_message), "{leader_message}");
    }
    for other_message in ["MsgAppResp", "MsgVote"] {
        assert!(!proves_reelection(other_message), "{other_message}");
    }
}

#[test]
fn lines_with_the_same_whole_second_timestamp_give_no_outage_duration() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:07 a1 is starting a new election at term 1",
        "10:00:07 a1 became candidate at term 2",
        "10:00:07 a1 became leader at term 2",
    ])]);

    expect![
        "n1 becomes the leader in term 2. Causes: n1 timeout. Unknown: which node, if any, was the previous leader"
    ]
    .assert_eq(&imported.changes()[0]);
}

#[test]
fn a_timeout_at_the_same_time_as_a_win_is_not_part_of_the_leaders_phase() {
    let log = etcd_log(&[
        "10:00:07.5 a1 is starting a new election at term 1",
        "10:00:07.5 a1 became candidate at term 2",
        "10:00:07.5 a1 became leader at term 2",
    ]);

    let leader_phase = &import_logs(&[log]).phases()[1];

    expect!["n1 acted as the leader in term 2."].assert_eq(leader_phase);
}

#[test]
fn an_earlier_denied_vote_is_not_part_of_the_leaders_phase() {
    // Only a leader logs "Failed to contact".
    let lines = ["Rejecting vote from 192.0.2.2:1 since", "Failed to contact 192.0.2.2:1 in 3s"];

    let leader_phase = &import_logs(&[hashicorp_log(&lines)]).phases()[1];

    expect!["n1 acted as the leader; it failed to reach n2. Symptoms: lost-peer"]
        .assert_eq(leader_phase);
}

#[test]
fn a_leader_loss_is_dated_at_the_step_down_rather_than_the_last_line() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:00.5 a1 became leader at term 2",
        "10:00:04.5 a1 became follower at term 3",
        "10:30:00.5 a1 no leader at term 3; dropping proposal",
    ])]);

    assert_eq!(imported.history().changes[1].at.as_millis(), 4_000);
}

#[test]
fn a_peer_whose_id_and_address_have_different_ports_is_one_node() {
    let asks = "asking for vote: term=4 from=oak:1 address=oak:2";

    // The two nodes are the candidate and oak.
    assert_eq!(import_logs(&[hashicorp_log(&[BECOMES_CANDIDATE, asks])]).import.nodes.len(), 2);
}

#[test]
fn addresses_that_differ_only_inside_quotes_are_different_nodes() {
    let log = |name| hashicorp_log(&[&BECOMES_CANDIDATE.replace("192.0.2.1:8300", name)]);

    assert_eq!(
        import_logs(&[log("wood.\"oak\".wood"), log("wood.\"elm\".wood")]).import.nodes.len(),
        2
    );
}

#[test]
fn a_small_id_that_leads_and_campaigns_at_once_makes_the_writer_unclear() {
    // IDs as small as 2 are often reused, and one node can't go from term 4 to 90 in 100 ms.
    let log = etcd_log(&[
        "10:00:07.1 2 became leader at term 4",
        "10:00:07.2 2 became candidate at term 90",
    ]);
    let imported = import_logs(&[log]);
    assert!(imported.changes().is_empty(), "{:?}", imported.changes());
    assert!(imported.phases()[0].ends_with("unclear-writer"), "{:?}", imported.phases());
}

#[test]
fn old_etcds_claim_that_a_responses_sender_is_the_leader_is_ignored() {
    let deposed = etcd_log(&[
        "10:00:01.1 a1 became leader at term 4",
        "10:00:07.1 a1 [term: 4] received a MsgAppResp message with higher term from b2 [term: 5]",
        "10:00:07.1 a1 became follower at term 5",
    ]);
    let states_after = |lines: &[&str]| import_logs(&[deposed.clone() + &etcd_log(lines)]).states();

    // Old versions log the sender of any message with a higher term as the new leader.
    let states = states_after(&["10:00:07.1 raft.node: a1 changed leader from a1 to b2 at term 5"]);
    assert!(!states.contains("leader"), "{states}");

    // A separate, later line about its election is trusted.
    let states = states_after(&[
        "10:00:07.1 raft.node: a1 lost leader a1 at term 5",
        "10:00:07.3 raft.node: a1 elected leader b2 at term 5",
    ]);
    assert!(states.contains("n2 leader 5"), "{states}");
}

#[test]
fn a_leader_known_by_name_and_later_by_address_is_not_reported_as_replaced() {
    // Nothing shows whether oak and 192.0.2.2:1 are the same node.
    let announced = "2025/03/01 09:00:00 [INFO] consul: New leader elected: oak\n";
    let denies_vote = "Rejecting vote from 192.0.2.4:1 since we have a leader: 192.0.2.2:1";
    let changes =
        import_logs(&[announced.to_string() + &hashicorp_log(&[FOLLOWS, denies_vote])]).changes();
    expect!["n2 has been elected by now. Unknown: which node, if any, was the previous leader"]
        .assert_eq(&changes[1]);
}

#[test]
fn a_nested_log_line_keeps_the_milliseconds_of_its_inner_timestamp() {
    let line = format!(
        "time=\"2025-03-01T10:00:07Z\" level=info msg=\"2025-03-01T10:00:07.250Z [INFO] raft: \
         {BECOMES_CANDIDATE}\""
    );

    assert_eq!(import_logs(&[line]).history().began_ms % 1_000, 250);
}

#[test]
fn connections_lost_during_a_shutdown_are_not_reported_as_unreachable_peers() {
    let imported = import_logs(&[etcd_log(&[
        "10:00:01.1 raft.node: a1 elected leader b2 at term 5",
        "10:00:07.1 received terminated signal, shutting down",
        "10:00:07.2 peer b2 became inactive",
    ])]);

    expect!["n1 followed n2 in term 5. Symptoms: shutdown"].assert_eq(&imported.phases()[0]);
}

#[test]
fn a_line_that_mentions_a_node_as_its_peer_is_not_attributed_to_that_node() {
    for line in [
        "aborting pipeline replication to peer 192.0.2.1:8300",
        "Rejecting vote request from 192.0.2.1:8300 since we have a leader: 192.0.2.2:8300",
    ] {
        // The candidate is 192.0.2.1:8300, so another node must have written the first line.
        let phases = import_logs(&[hashicorp_log(&[line, BECOMES_CANDIDATE])]).phases();
        assert_eq!(phases, ["n1 had no known leader and ran for election."]);
    }
}

#[test]
fn truncating_the_last_line_never_invents_a_node() {
    for line in [
        "entering candidate state: node=\"Node at 192.0.2.1:8300 [Candidate]\" term=14",
        "rejecting vote request since we have a leader: from=192.0.2.2:8300 leader=192.0.2.3:8300",
    ] {
        let nodes_if_log_ends_with = |last_line: &str| {
            import_logs(&[hashicorp_log(&[BECOMES_CANDIDATE, line, last_line])]).import.nodes
        };
        let actual_nodes = nodes_if_log_ends_with(line);

        for truncated in (1..line.len()).map(|end| &line[..end]) {
            assert_eq!(nodes_if_log_ends_with(truncated), actual_nodes, "{truncated}");
        }
    }
}

#[test]
fn a_final_announcement_is_not_mistaken_for_a_truncated_address() {
    // The leader's name is a prefix of the candidate's address, 192.0.2.1:8300.
    let announced = "2025/03/01 10:00:09 [INFO] consul: New leader elected: 192.0.2.1\n";
    assert_eq!(
        import_logs(&[hashicorp_log(&[BECOMES_CANDIDATE]) + announced]).import.understood,
        [2]
    );
}

#[test]
fn denying_a_vote_does_not_imply_that_a_node_is_a_follower() {
    let states = import_logs(&[etcd_log(&[
        "10:00:01.1 a1 [logterm: 1, index: 3, vote: a1] rejected MsgVote from b2 [logterm: 1, index: \
         3] at term 2",
        "10:00:01.2 b2 received MsgVoteResp rejection from a1 at term 2",
    ])])
    .states();

    assert!(!states.contains("follower"), "{states}");
}

#[test]
fn vote_requests_show_a_past_candidacy_rather_than_an_outage() {
    let phases = import_logs(&[excerpt("asks-for-votes.log")]).phases();

    expect![[r#"
        n1 had run for election; it failed to reach n2 and n3. Symptoms: candidacy, lost-peer, lost-peer, higher-term
        n1 was a follower."#]].assert_eq(&phases.join("\n"));
}

#[test]
fn a_hashicorp_vote_line_shows_a_candidacy_unless_the_node_is_already_a_follower() {
    for line in [
        "Failed to make RequestVote RPC to 192.0.2.2:8300: EOF",
        "asking for pre-vote: term=4 from=b address=192.0.2.2:8300",
        "calculated votes needed: needed=2 term=4",
        "vote granted: from=b term=4 tally=1",
        "newer term discovered, fallback to follower: term=5",
    ] {
        // A debug line isn't shown, but it still reveals the candidacy.
        for level in ["INFO", "DEBUG"] {
            let import =
                |lines: &[&str]| import_logs(&[hashicorp_log(lines).replace("INFO", level)]);

            let before_following = import(&[line, FOLLOWS]);
            assert!(before_following.phases()[0].starts_with("n1 had run for election"), "{line}");
            assert_eq!(before_following.changes(), NONE);

            let phases = import(&[FOLLOWS, line]).phases();
            assert!(!phases.concat().contains("election"), "{phases:?}");
        }
    }
}

#[test]
fn an_etcd_vote_request_or_response_shows_a_past_candidacy() {
    for line in [
        "10:00:01.0 a1 [logterm: 7, index: 9] sent MsgPreVote request to b2 at term 7",
        "10:00:01.0 a1 received MsgVoteResp from b2 at term 7",
    ] {
        let phases =
            import_logs(&[etcd_log(&[line, "10:00:02.0 peer b2 became inactive"])]).phases();

        assert!(phases[0].starts_with("n1 had run for election; it failed"), "{phases:?}");
    }
}
