//! What each node knew, and how little follows from it for the cluster.

use super::hashicorp::log as hashicorp;
use super::leader_changes::etcd;
use super::real::{SYSTEMS, logs};
use super::{PlayedImport, excerpt, read};
use crate::LeaderHistory;

const FOLLOWS: &str = "Node at 192.0.2.1:8300 [Follower] entering Follower state";
const RUNS: &str = "Node at 192.0.2.1:8300 [Candidate] entering Candidate state";

impl PlayedImport {
    /// Each phase of each node, with the kinds of its lines.
    pub(super) fn phases(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for (node, phases) in LeaderHistory::of(&self.opened()).phases {
            for phase in phases {
                let kinds = phase.clues.iter().map(|clue| format!(" {}", clue.kind_name()));
                sentences.push(format!("{node} {phase}{}", kinds.collect::<String>()));
            }
        }
        sentences
    }
}

#[test]
fn a_candidate_that_reaches_no_voter_is_told_under_any_logger() {
    let phase = "n1 had no known leader for at least 10.000 s and ran for election up to term 5; \
        it failed to reach n2 and n3. timeout lost-peer lost-peer";
    for logger in ["storage.raft: ", "consensus: ", "raft-node-a: ", "[store] ", "ha.go:7\t", ""] {
        let read = read(&[excerpt("unreachable-voters.log").replace("storage.raft: ", logger)]);
        assert_eq!(read.phases(), [phase], "{logger}");
        assert!(read.changes()[0].contains("n1 had no known leader for at least 10.000 s"));
    }
}

#[test]
fn fields_are_read_under_any_logger() {
    let json = excerpt("own-json.log");
    assert_eq!(read(&[json.replace("raft", "store")]).changes(), read(&[json]).changes());
    let zap = "10:00:00.1\tINFO\tstore\tentering candidate state\t\
        {\"node\": \"Node at 192.0.2.1:7000 [Candidate]\", \"term\": 4}";
    assert_eq!(read(&[zap]).states(), "n1 candidate 4");
    assert!(!crate::import::is_log("10:00:00 [INFO] node 3: entering leader state"));
}

#[test]
fn a_refused_vote_shows_the_leader_and_ends_the_outage() {
    let read = read(&[excerpt("refused-vote.log")]);
    let changes = LeaderHistory::of(&read.opened()).changes;
    assert!(changes[0].to_string().starts_with("n2 has taken over from n1 by now"));
    assert_eq!(changes[0].at.as_millis(), 3_000);
    assert!(changes.iter().all(|change| change.leaderless.is_none()), "{changes:?}");
    assert_eq!(read.phases()[2], "n1 followed n2. refusal");
}

#[test]
fn a_follower_that_names_another_leader_shows_a_change() {
    let refuses =
        |leader| format!("Rejecting vote from 192.0.2.4:1 since we have a leader: {leader}");
    let changes =
        read(&[hashicorp("", &[FOLLOWS, &refuses("192.0.2.2:1"), &refuses("192.0.2.3:1")])])
            .changes();
    assert!(changes[1].starts_with("n3 has taken over from n2 by now"), "{changes:?}");
}

#[test]
fn an_agents_line_shows_that_it_led_and_a_candidates_the_quorum() {
    let log = excerpt("leadership-lost.log");
    for quorum in ["Votes needed: 2", "votes: needed=2", "calculated votes needed: needed=2 term=8"]
    {
        let read = read(&[log.replace("Votes needed: 2", quorum)]);
        let change =
            "n1 is elected again in term 8, after n1 had no known leader for at least 2.100 s.";
        assert_eq!(read.changes(), [format!("{change} ? why n1 lost leadership")]);
        read.assert_note("The quorum is 2");
    }
    let late = "2025-03-01T10:00:02.200Z [INFO]  nomad: cluster leadership lost";
    assert_eq!(read(&[log + late]).changes().len(), 1);
}

#[test]
fn a_quiet_follower_knew_no_leader_only_if_its_timeout_says_so() {
    for (leader, span) in [("from \"\" ", "3"), ("", "1"), ("from \"192.0.2.2:8300\" ", "1")] {
        let timeout = format!("Heartbeat timeout {leader}reached, starting election");
        let phases = read(&[hashicorp("", &[RUNS, FOLLOWS, &timeout, RUNS])]).phases();
        let start = format!("n1 had no known leader for about {span} s");
        assert!(phases[0].starts_with(&start), "{phases:?}");
    }
}

#[test]
fn the_cluster_lacks_a_leader_only_between_terms_that_follow_each_other() {
    let old = etcd(&["00:00.0 a became leader at term 7", "05:00.0 a became follower at term 7"]);
    for (term, outage) in [
        (8, "at least 9.000 s without a leader"),
        (9, "n2 had no known leader for at least 1.000 s"),
    ] {
        let lines = ["05:08.0 b became candidate at term #", "05:09.0 b became leader at term #"];
        let changes = read(&[&old, &etcd(&lines).replace('#', &term.to_string())]).changes();
        assert!(changes[1].contains(outage), "{changes:?}");
    }
}

#[test]
fn a_pre_candidate_of_etcd_shows_its_voters_and_their_answers() {
    let read = read(&[etcd(&[
        "00:00.0 a became pre-candidate at term 7",
        "00:00.0 a received MsgPreVoteResp from a at term 7",
        "00:00.0 a [logterm: 7, index: 9] sent MsgPreVote request to b at term 7",
        "00:00.0 a [logterm: 7, index: 9] sent MsgPreVote request to c at term 7",
        "00:00.1 a received MsgPreVoteResp rejection from b at term 7",
        "00:01.0 health check for peer c could not connect: i/o timeout",
        "00:02.0 a no leader at term 7; dropping index reading msg",
        "09:00.0 a is starting a new election at term 7",
    ])]);
    let first = "n1 had no known leader for at least 2.000 s and ran for election; \
        it failed to reach n3. denied-vote lost-peer";
    assert_eq!(read.phases(), [first, "n1 had no known leader. timeout"]);
    assert_eq!(read.import.notes, [""; 0]);
}

/// The times without a leader of the first file's node, in milliseconds since 1970.
fn outages(logs: &[String]) -> Vec<(u64, u64)> {
    let LeaderHistory { began_ms, phases, .. } = LeaderHistory::of(&read(logs).opened());
    let own = phases.into_values().next().unwrap_or_default();
    let spans = own.iter().filter_map(|phase| Some((phase.at, phase.at + phase.leaderless?)));
    spans.map(|(from, to)| (began_ms + from.as_millis(), began_ms + to.as_millis())).collect()
}

#[test]
fn an_excerpt_claims_no_outage_that_the_whole_log_lacks() {
    // The text of etcd has whole seconds.
    for system in SYSTEMS.into_iter().filter(|system| *system != "etcd-text") {
        let [log, ..] = logs(system);
        let lines: Vec<_> = log.lines().map(|line| format!("{line}\n")).collect();
        let whole = outages(&[log]);
        assert!(!whole.is_empty(), "{system}");
        for part in lines.windows(20).step_by(3) {
            for (from, to) in outages(&[part.concat()]) {
                assert!(whole.iter().any(|span| span.0 <= from && to <= span.1), "{part:#?}");
            }
        }
    }
}

#[test]
fn neither_a_rival_nor_a_follower_proves_that_a_leader_has_fallen() {
    let second = read(&[excerpt("portless.log")]).changes().remove(1);
    assert!(second.starts_with("n2 becomes the leader in term 2"), "{second}");
    let lost = read(&[etcd(&["00:00.0 raft.node: a lost leader b at term 7"])]).changes();
    assert!(lost[0].ends_with("? why a node gave up on n2"), "{lost:?}");
}

#[test]
fn a_follower_keeps_its_leader_through_a_vote_and_an_outdated_message() {
    let read = read(&[etcd(&[
        "00:00.0 raft.node: a elected leader b at term 7",
        "00:01.0 a [logterm: 6, index: 9, vote: 0] cast MsgVote for c [index: 9] at term 7",
        "00:02.0 a [term: 7] ignored a MsgApp message with lower term from c [term: 6]",
    ])]);
    assert_eq!(read.phases(), ["n1 followed n2 in term 7. vote lower-term"]);
}

#[test]
fn a_candidacy_does_not_prove_that_a_node_gave_up_on_the_leader() {
    let log = format!(
        "one | 10:00:00.741 [INFO] raft: {RUNS}\n\
         two | 10:00:00.742 [INFO] raft: aborting pipeline replication to peer 192.0.2.1:8300\n"
    );
    let changes = read(&[log]).changes();
    assert!(changes[0].contains("? whether n") && !changes[0].contains("gave up"), "{changes:?}");
}

#[test]
fn only_the_messages_of_a_leader_prove_that_it_was_elected_again() {
    for kind in ["MsgApp", "MsgHeartbeat", "MsgSnap", "MsgAppResp", "MsgVote"] {
        let log = etcd(&[
            "00:00.1 a became leader at term 3",
            "00:05.1 a stepped down to follower since quorum is not active",
            "00:05.2 a became follower at term 3",
            &format!(
                "01:00.1 b [term: 3] received a {kind} message with higher term from a [term: 9]"
            ),
            "01:00.2 b became follower at term 9",
        ]);
        let changes = read(&[log]).changes();
        let is_elected = changes[1].starts_with("n1 has been elected again by now, in term 9");
        assert_eq!(is_elected, !["MsgAppResp", "MsgVote"].contains(&kind), "{kind}: {changes:?}");
    }
}

#[test]
fn lines_of_one_whole_second_measure_no_time() {
    let read = read(&[etcd(&[
        "00:07 ab is starting a new election at term 1",
        "00:07 ab became candidate at term 2",
        "00:07 ab became leader at term 2",
    ])]);
    assert!(
        read.changes()[0].starts_with("n1 becomes the leader in term 2. "),
        "{:?}",
        read.changes()
    );
}

#[test]
fn a_line_belongs_to_the_role_in_which_it_was_written() {
    let won_at_once = etcd(&[
        "00:07.5 ab is starting a new election at term 1",
        "00:07.5 ab became candidate at term 2",
        "00:07.5 ab became leader at term 2",
    ]);
    assert_eq!(read(&[won_at_once]).phases()[1], "n1 acted as the leader in term 2.");
    let lines = ["Rejecting vote from 192.0.2.2:1 since", "Failed to contact 192.0.2.2:1 in 3s"];
    let leader = "n1 acted as the leader; it failed to reach n2. lost-peer";
    assert_eq!(read(&[hashicorp("", &lines)]).phases()[1], leader);
}

#[test]
fn the_loss_of_a_leader_has_its_own_time_and_not_that_of_the_last_line() {
    let read = read(&[etcd(&[
        "00:00.5 ab became leader at term 2",
        "00:04.5 ab became follower at term 3",
        "30:00.5 ab no leader at term 3; dropping proposal",
    ])]);
    assert_eq!(LeaderHistory::of(&read.opened()).changes[1].at.as_millis(), 4_000);
}

#[test]
fn an_id_with_a_port_or_an_address_with_quotes_is_one_node() {
    let asks = "asking for vote: term=4 from=oak:1 address=oak:2";
    assert_eq!(read(&[hashicorp("", &[RUNS, asks])]).import.nodes.len(), 2);
    let log = |name| hashicorp("", &[&RUNS.replace("192.0.2.1:8300", name)]);
    assert_eq!(read(&[log("wood.\"oak\".wood"), log("wood.\"elm\".wood")]).import.nodes.len(), 2);
}

#[test]
fn a_small_id_that_leads_and_campaigns_at_once_is_not_one_node() {
    let log = etcd(&["00:07.1 2 became leader at term 4", "00:07.2 2 became candidate at term 90"]);
    let read = read(&[log]);
    assert!(read.changes().is_empty(), "{:?}", read.changes());
    assert!(read.phases()[0].ends_with("unclear-writer"), "{:?}", read.phases());
}

#[test]
fn the_sender_of_a_response_is_no_leader_although_an_old_etcd_says_so() {
    let response = [
        "00:01.1 ab became leader at term 4",
        "00:07.1 ab [term: 4] received a MsgAppResp message with higher term from cd [term: 5]",
        "00:07.1 ab became follower at term 5",
    ];
    let states = |rest: &[&str]| read(&[etcd(&[&response, rest].concat())]).states();
    let old = states(&["00:07.1 raft.node: ab changed leader from ab to cd at term 5"]);
    assert!(!old.contains("leader"), "{old}");
    let elected = states(&[
        "00:07.1 raft.node: ab lost leader ab at term 5",
        "00:07.3 raft.node: ab elected leader cd at term 5",
    ]);
    assert!(elected.contains("n2 leader 5"), "{elected}");
}

#[test]
fn a_leader_that_is_announced_and_later_named_has_not_lost_the_leadership() {
    let announced = "2025/03/01 09:00:00 [INFO] consul: New leader elected: oak\n";
    let refuses = "Rejecting vote from 192.0.2.4:1 since we have a leader: 192.0.2.2:1";
    let changes = read(&[announced.to_string() + &hashicorp("", &[FOLLOWS, refuses])]).changes();
    assert!(changes[1].ends_with("? which node, if any, was the previous leader"), "{changes:?}");
}

#[test]
fn a_wrapped_line_keeps_its_milliseconds() {
    let line = format!(
        "time=\"2025-03-01T10:00:07Z\" level=info msg=\"2025-03-01T10:00:07.250Z [INFO] raft: \
         {RUNS}\""
    );
    assert_eq!(LeaderHistory::of(&read(&[line]).opened()).began_ms % 1_000, 250);
}

#[test]
fn a_node_that_shuts_down_does_not_fail_to_reach_its_peers() {
    let read = read(&[etcd(&[
        "00:01.1 raft.node: ab elected leader cd at term 5",
        "00:07.1 received terminated signal, shutting down",
        "00:07.2 peer cd became inactive",
    ])]);
    assert_eq!(read.phases()[0], "n1 followed n2 in term 5. shutdown");
}

#[test]
fn a_file_in_which_the_only_named_node_is_also_a_peer_has_several_writers() {
    for line in [
        "aborting pipeline replication to peer 192.0.2.1:8300",
        "Rejecting vote request from 192.0.2.1:8300 since we have a leader: 192.0.2.2:8300",
    ] {
        let phases = read(&[hashicorp("", &[line, RUNS])]).phases();
        assert_eq!(phases, ["n1 had no known leader and ran for election."]);
    }
}

#[test]
fn no_cut_of_the_last_line_invents_a_node() {
    for line in [
        "entering candidate state: node=\"Node at 192.0.2.1:8300 [Candidate]\" term=14",
        "rejecting vote request since we have a leader: from=192.0.2.2:8300 leader=192.0.2.3:8300",
    ] {
        let nodes = |last: &str| read(&[hashicorp("", &[RUNS, line, last])]).import.nodes;
        for end in 1..line.len() {
            assert_eq!(nodes(&line[..end]), nodes(line), "{}", &line[..end]);
        }
    }
}

#[test]
fn a_last_announcement_is_whole_although_an_address_begins_with_its_name() {
    let announced = "2025/03/01 10:00:09 [INFO] consul: New leader elected: 192.0.2.1\n";
    assert_eq!(read(&[hashicorp("", &[RUNS]) + announced]).import.understood, [2]);
}

#[test]
fn a_refused_vote_shows_no_role() {
    let states = read(&[etcd(&[
        "00:01.1 ab [logterm: 1, index: 3, vote: ab] rejected MsgVote from cd [logterm: 1, index: \
         3] at term 2",
        "00:01.2 cd received MsgVoteResp rejection from ab at term 2",
    ])])
    .states();
    assert!(!states.contains("follower"), "{states}");
}

#[test]
fn a_node_that_asks_for_votes_has_run_for_election_but_may_have_a_leader_by_now() {
    let phases = read(&[excerpt("asks-for-votes.log")]).phases();
    let first = "n1 had run for election; it failed to reach n2 and n3.";
    assert!(phases[0].starts_with(first) && phases[1] == "n1 was a follower.", "{phases:?}");
    for line in [
        "Failed to make RequestVote RPC to 192.0.2.2:8300: EOF",
        "asking for pre-vote: term=4 from=b address=192.0.2.2:8300",
        "calculated votes needed: needed=2 term=4",
        "vote granted: from=b term=4 tally=1",
        "newer term discovered, fallback to follower: term=5",
    ] {
        for level in ["INFO", "DEBUG"] {
            let log = |lines: &[&str]| read(&[hashicorp("", lines).replace("INFO", level)]);
            let (early, late) = (log(&[line, FOLLOWS]), log(&[FOLLOWS, line]).phases());
            assert!(early.phases()[0].starts_with("n1 had run for election"), "{line}");
            assert_eq!(early.changes(), [""; 0]);
            assert!(!late.concat().contains("election"), "{late:?}");
        }
    }
    for line in [
        "00:01.0 ab [logterm: 7, index: 9] sent MsgPreVote request to cd at term 7",
        "00:01.0 ab received MsgVoteResp from cd at term 7",
    ] {
        let phases = read(&[etcd(&[line, "00:02.0 peer cd became inactive"])]).phases();
        assert!(phases[0].starts_with("n1 had run for election; it failed"), "{phases:?}");
    }
}
