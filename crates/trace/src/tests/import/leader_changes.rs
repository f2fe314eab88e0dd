//! Why the leader changed: in the list of changes, and in the answer to *Why?*.

use kvorum_playground::{Input, ViewSource};

use super::hashicorp::log as hashicorp;
use super::real::{SYSTEMS, logs};
use super::{PlayedImport, excerpt, read, try_with};
use crate::import::{Options, Patterns};
use crate::{LeaderChange, LeaderHistory};

impl PlayedImport {
    /// Each change, with the nodes and kinds of its causes, and what is unknown.
    pub(super) fn changes(&self) -> Vec<String> {
        let words = |change: &LeaderChange| {
            let causes = change.causes.iter().map(|it| format!("{} {}", it.node, it.kind_name()));
            let causes: Vec<_> =
                causes.chain(change.open_question().map(|it| format!("? {it}"))).collect();
            format!("{change} {}", causes.join(", "))
        };
        LeaderHistory::of(&self.opened()).changes.iter().map(words).collect()
    }

    #[track_caller]
    fn assert_why(&self, node: &str, parts: &[&str]) {
        let mut opened = self.opened();
        opened.apply(Input::Console(format!("why {node} role"))).expect("a question");
        let answer =
            opened.console(1).map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
        parts.iter().for_each(|part| assert!(answer.contains(part), "no `{part}` in:\n{answer}"));
    }
}

/// Lines of etcd 3.3; each begins with its minutes and seconds.
pub(super) fn etcd(lines: &[&str]) -> String {
    let line = |line: &&str| format!("2025-03-01 10:{}\n", line.replacen(' ', " I | ", 1));
    lines.iter().map(line).collect()
}

/// The node `b` times out and wins term 8.
fn successor() -> String {
    etcd(&[
        "00:00.1 raft.node: b elected leader a at term 7",
        "05:01.0 b is starting a new election at term 7",
        "05:01.0 b became candidate at term 8",
        "05:01.2 b became leader at term 8",
    ])
}

#[test]
fn a_slow_disk_and_late_heartbeats_are_named() {
    let read = read(&[excerpt("slow-disk.log")]);
    let change = "n2 has taken over from n1 by now, in term 8, after n1 had no known leader for at \
        least 0.897 s.";
    let causes = "n1 slow-disk, n1 late-heartbeat, n1 lost-peer, n1 no-quorum";
    assert_eq!(
        read.changes(),
        [
            "n1 becomes the leader in term 7. ? which node, if any, was the previous leader"
                .to_string(),
            format!("{change} {causes}")
        ]
    );
    let lines = [
        "n1: its disk is slow: slow fdatasync, took 2.4s (1.log, line 2)",
        "n1: its heartbeats are late",
        "n1: it can't reach n3",
        "n1: it steps down, because no majority answers",
    ];
    assert!(lines.map(|line| read.place(line)).is_sorted());
    read.assert_why("n1", &lines);
    read.assert_why("n2", &[&lines[..], &[change]].concat());
}

#[test]
fn a_timeout_is_named_and_its_reason_is_unknown() {
    let log = excerpt("heartbeat-timeout.log");
    let change =
        "n1 takes over from n2 in term 18, after n1 had no known leader for at least 0.100 s.";
    let (read, timeout) =
        (read(&[&log]), "n1: it times out waiting for n2: heartbeat timeout reached");
    assert_eq!(read.names(), ["vault-2.example:8201", "vault-0.example:8201"]);
    assert_eq!(read.changes(), [format!("{change} n1 timeout, ? why n2 seemed unresponsive")]);
    read.assert_why("n1", &[timeout, change, "why n2 seemed unresponsive"]);
    super::read(&[log.lines().take(3).collect::<Vec<_>>().join("\n")]).assert_why("n1", &[timeout]);
}

#[test]
fn a_cause_counts_if_it_is_near_even_after_the_election() {
    let changes = |slow: &str| {
        let slow = format!("{slow} wal: sync duration of 2.5s, expected less than 1s");
        let mut lines =
            ["00:00.0 a became leader at term 7", &slow, "05:02.5 a became follower at term 8"];
        lines.sort_unstable();
        read(&[etcd(&lines), successor()])
    };
    let change =
        "n2 takes over from n1 in term 8, after n2 had no known leader for at least 0.200 s.";
    assert_eq!(changes("04:59.0").changes()[1], format!("{change} n1 slow-disk, n2 timeout"));
    assert_eq!(changes("05:02.4").changes()[1], format!("{change} n2 timeout, n1 slow-disk"));
    changes("05:02.4").assert_why("n2", &["n1: its disk is slow"]);
    for far in ["01:00.0", "06:00.0"] {
        assert_eq!(
            changes(far).changes()[1],
            format!("{change} n2 timeout, ? why n1 seemed unresponsive")
        );
    }
}

#[test]
fn a_line_without_a_name_belongs_to_the_only_writer_of_its_part() {
    let slow = "04:59.0 wal: sync duration of 2.5s, expected less than 1s";
    let leader = etcd(&[slow, "05:02.5 a became follower at term 8"]);
    let concatenated = read(&[successor() + &leader]);
    assert!(
        concatenated.changes()[1].ends_with("n1 slow-disk, n2 timeout"),
        "{:?}",
        concatenated.changes()
    );
    let all = successor() + &leader;
    let mut mixed: Vec<_> = all.lines().collect();
    mixed.sort_by_key(|line| &line[..21]);
    let mixed = read(&[mixed.join("\n")]);
    mixed.assert_note("Skipped 1 line from an unknown node, beginning with 1.log, line 2");
    assert!(mixed.changes()[1].ends_with("? why n1 seemed unresponsive"), "{:?}", mixed.changes());
}

#[test]
fn a_node_that_was_cut_off_alone_does_not_lengthen_the_outage() {
    let timeouts = ["04:20.0", "04:40.0", "05:00.0"]
        .map(|at| format!("{at} c is starting a new election at term 7"));
    let read = read(&[successor(), etcd(&timeouts.each_ref().map(String::as_str))]);
    assert!(
        read.changes()[1].contains("after n1 had no known leader for at least 0.200 s"),
        "{:?}",
        read.changes()
    );
}

#[test]
fn the_restart_of_a_follower_does_not_explain_a_silent_leader() {
    let start = "04:50.0 newRaft b [peers: [a,b,c], term: 7, commit: 4, applied: 0, lastindex: 4, \
        lastterm: 7]";
    let log = successor().replacen('\n', &format!("\n{}", etcd(&[start])), 1);
    let changes = read(&[log]).changes();
    assert!(
        changes[1].ends_with("n1 stop, n1 timeout, ? why n2 seemed unresponsive"),
        "{changes:?}"
    );
}

#[test]
fn a_candidate_at_the_end_shows_no_outage() {
    let log = successor().lines().take(3).collect::<Vec<_>>().join("\n");
    let end = "A node started an election, but Kvorum found no winner. n1 timeout, ? whether n2 \
               is still the leader";
    assert_eq!(read(&[log]).changes()[1], end);
}

#[test]
fn logs_that_end_without_a_leader_say_so() {
    let end = "n1 is no longer the leader, and Kvorum found no new leader.";
    assert_eq!(
        read(&[excerpt("pod-names.log")]).changes()[1],
        format!("{end} n1 lost-peer, n1 no-quorum, n2 timeout")
    );
}

#[test]
fn a_leader_without_a_log_is_found_between_two_others() {
    let log = excerpt("cut-first-line.log")
        .replace("10:00:0", "10:00:1")
        .replace("10:00:13", "10:30:03")
        .replace("10:00:19", "10:30:04");
    let timeout = "2025/03/01 10:30:03 [WARN] raft: Heartbeat timeout from \"192.0.2.2:8300\" \
        reached, starting election\n";
    let log = log.replace("2025/03/01 10:30:03", &format!("{timeout}2025/03/01 10:30:03"));
    let expected = [
        "n2 has taken over from n1 by now; the time without a leader is unknown. n1 lost-peer, n1 \
         no-quorum",
        "n1 takes over from n2 in term 5, after n1 had no known leader for about 1 s. n1 timeout, ? \
         why n2 seemed unresponsive",
    ];
    assert_eq!(read(&[log]).changes(), expected);
}

#[test]
fn a_follower_that_is_dead_does_not_explain_a_silent_leader() {
    let last = |peer: &str| {
        let lost = format!("04:59.0 peer {peer} became inactive");
        read(&[etcd(&["00:00.0 a became leader at term 7", &lost]), successor()])
            .changes()
            .remove(1)
    };
    assert!(last("c").ends_with("n1 lost-peer, n2 timeout, ? why n1 seemed unresponsive"));
    assert!(last("b").ends_with("n1 lost-peer, n2 timeout"));
}

#[test]
fn a_leader_whose_election_is_before_the_excerpt_is_known_by_its_lines() {
    let follows = "Node at 192.0.2.1:4647 [Follower] entering Follower state (Leader: \"\")";
    let end = "n1 is no longer the leader, and Kvorum found no new leader.";
    for higher in [
        "peer 192.0.2.2:4647 has newer term, stopping replication",
        "peer {Voter b 192.0.2.2:4647} has newer term, stopping replication",
        "peer has newer term, stopping replication: peer=\"{Voter b 192.0.2.2:4647}\"",
    ] {
        let alone = read(&[hashicorp("", &[higher, follows])]);
        assert_eq!(alone.changes(), [format!("{end} n1 higher-term, ? why n2 had a higher term")]);
        let lost = "Failed to contact 192.0.2.2:4647 in 500.2ms";
        let read = read(&[hashicorp("", &[lost, higher, follows])]);
        assert_eq!(read.changes(), [format!("{end} n1 lost-peer, n1 higher-term")]);
        read.assert_why("n1", &["n1: it can't reach n2", "n1: it learns of a higher term from n2"]);
    }
}

#[test]
fn a_rejected_vote_request_names_the_leader() {
    let follows = "Node at 192.0.2.1:8300 [Follower] entering Follower state (Leader: \"\")";
    for rejects in [
        "Rejecting vote request from 192.0.2.2:8300 since we have a leader: 192.0.2.3:8300",
        "rejecting pre-vote request since we have a leader: from=192.0.2.2:8300 \
         leader=192.0.2.3:8300 leader-id=c",
    ] {
        let read = read(&[hashicorp("", &[follows, rejects])]);
        let leader = LeaderHistory::of(&read.opened()).changes[0].to.expect("a leader");
        assert_eq!(read.names()[leader.0 as usize - 1], "192.0.2.3:8300", "{rejects}");
    }
}

#[test]
fn a_node_that_does_not_tell_its_address_still_names_its_former_leader() {
    let read = read(&[excerpt("heartbeat-timeout.log").replace("vault-2.example", "[::]")]);
    assert_eq!(read.names(), ["1.log", "vault-0.example:8201"]);
    assert!(read.changes()[0].starts_with("n1 takes over from n2 in term 18"));
}

#[test]
fn further_troubles_of_etcd_are_named() {
    for (line, kind) in [
        ("etcdserver: raft save state and entries error: no space left on device", "disk-error"),
        ("failed to save Raft hard state and entries {\"error\": \"read-only\"}", "disk-error"),
        ("etcdserver: the member has been permanently removed from the cluster", "removal"),
        ("rafthttp: the connection with b became inactive", "lost-peer"),
        ("lost TCP streaming connection with remote peer {\"remote-peer-id\": \"b\"}", "lost-peer"),
    ] {
        let leader = etcd(&["00:00.0 a became leader at term 7", &format!("04:59.0 {line}")]);
        let changes = read(&[leader, successor()]).changes();
        assert!(changes[1].ends_with(&format!("n1 {kind}, n2 timeout")), "{changes:?}");
    }
}

#[test]
fn the_event_log_of_the_page_has_the_causes_and_the_change() {
    let opened = read(&[excerpt("slow-disk.log")]).opened();
    let news = opened.lines(0).filter(|line| line.is_news()).map(|line| line.sentence().text);
    let news: Vec<_> = news.filter(|text| text.contains(": it")).collect();
    let expected = [
        "n1: its disk is slow",
        "n1: its heartbeats are late",
        "n1: it can't reach n3",
        "n1: it steps down",
        "n2: it has taken over from n1 by now, in term 8, after n1 had no known leader for at least \
         0.897 s.",
    ];
    assert_eq!(news.len(), expected.len(), "{news:#?}");
    assert!(news.iter().zip(expected).all(|(text, start)| text.starts_with(start)), "{news:#?}");
}

/// The leader of each sample was killed, then one was paused, and the last two were stopped.
#[test]
fn the_changes_of_real_clusters_have_their_causes() {
    for system in SYSTEMS {
        let read = read(&logs(system));
        let changes = read.changes();
        assert_eq!(changes.len(), read.elections().len(), "{system}: {changes:#?}");
        assert!(
            changes[1].contains(" stop") && !changes[1].contains('?'),
            "{system}: {changes:#?}"
        );
        assert!(
            changes.iter().any(|it| it.ends_with("seemed unresponsive")),
            "{system}: {changes:#?}"
        );
        let last = changes.last().unwrap();
        assert!(last.contains(" stop"), "{system}: {changes:#?}");
        assert_eq!(last.contains(" transfer"), system.starts_with("etcd"), "{system}: {last}");
    }
}

#[test]
fn an_aborted_transfer_and_a_later_shutdown_leave_the_cause_unknown() {
    let (leads, follows) =
        ("00:00.0 a became leader at term 7", "05:01.1 a became follower at term 8");
    let transfer = "04:40.0 a [term 7] starts to transfer leadership to c";
    let change = read(&[etcd(&[leads, transfer, follows]), successor()]).changes().remove(1);
    assert!(change.contains("n1 transfer") && change.ends_with("seemed unresponsive"), "{change}");
    let lines = [leads, follows, "05:03.5 closed etcd server"];
    let change = read(&[etcd(&lines), successor()]).changes().remove(1);
    assert!(!change.contains("stop") && change.ends_with("seemed unresponsive"), "{change}");
}

#[test]
fn the_main_cause_is_the_leaders_stop_and_not_an_earlier_one_of_a_follower() {
    let change = LeaderHistory::of(&read(&logs("etcd-json")).opened()).changes.remove(1);
    assert_ne!(Some(change.causes[0].node), change.from);
    let main = change.main_cause().expect("a cause");
    assert_eq!((Some(main.node), main.kind_name()), (change.from, "stop"));
}

#[test]
fn a_table_may_name_symptoms() {
    let table = Patterns::parse(
        "leader {node} wins {term}\nlost-peer {node} misses {peer}\nno-quorum {node} resigns",
    );
    let log = "10:00:00 a wins 1\n10:00:05 a misses c\n10:00:06 a resigns\n10:00:08 b wins 2";
    let read = try_with(&[log], &Options { patterns: table.ok(), ..Options::default() }).unwrap();
    let change = "n2 takes over from n1 in term 2, after about 2 s without a leader.";
    assert_eq!(read.changes()[1], format!("{change} n1 lost-peer, n1 no-quorum"));
}

/// The change from `a`, whose log has these lines, to `b`.
fn change_after(lines: &[&str]) -> String {
    let lines = [&["00:00.0 a became leader at term 7"], lines].concat();
    read(&[etcd(&lines), successor()]).changes().remove(1)
}

#[test]
fn a_stall_counts_only_if_it_began_before_the_election_and_ended_near_it() {
    let stalls = [
        ("slow-disk", "wal: sync duration of SPAN, expected less than 1s"),
        ("slow-disk", r#"{"msg":"slow fdatasync","took":"SPAN","expected-duration":"1s"}"#),
        (
            "late-heartbeat",
            "failed to send out heartbeat on time (exceeded the 100ms timeout for SPAN)",
        ),
    ];
    for (kind, words) in stalls {
        let is_named = |stalls: &[(&str, &str)]| {
            let line = |(at, span): &(&str, &str)| format!("{at} {}", words.replace("SPAN", span));
            let lines: Vec<_> = stalls.iter().map(line).collect();
            let change = change_after(&lines.iter().map(String::as_str).collect::<Vec<_>>());
            assert_eq!(change.contains(kind), !change.ends_with("seemed unresponsive"), "{change}");
            change.contains(kind)
        };
        let (old, near, late) = (("04:35.0", "1.01s"), ("05:00.5", "1.5s"), ("05:04.0", "1.2s"));
        assert!(!is_named(&[old]) && !is_named(&[late]) && !is_named(&[old, late]), "{words}");
        assert!(is_named(&[old, near, late]) && is_named(&[("06:04.0", "1m4.5s")]), "{words}");
    }
}

#[test]
fn a_pasted_section_that_names_no_node_is_not_the_leaders() {
    let slow = etcd(&["05:00.0 wal: sync duration of 2.5s, expected less than 1s"]);
    let leads = etcd(&["00:00.0 a became leader at term 7", "00:00.1 a became leader at term 7"]);
    let follows = etcd(&["05:02.5 a became follower at term 8"]);
    let is_named = |paste: String| {
        let read = read(&[paste, successor()]);
        let is_named = read.changes()[1].contains("n1 slow-disk");
        if !is_named {
            read.assert_note("Skipped 1 line from an unknown node");
        }
        is_named
    };
    assert!(!is_named(format!("{leads}{follows}{slow}")));
    assert!(!is_named(format!("{leads}{}{slow}", etcd(&["05:00.5 peer c became inactive"]))));
    for heading in ["", "==> c.log <==", "# third node", "Node 3:", "```"] {
        assert!(!is_named(format!("{leads}{heading}\n{slow}")), "{heading}");
        assert!(!is_named(format!("{slow}{heading}\n{follows}{follows}")), "{heading}");
    }
    assert!(is_named(format!("{leads}...\n{slow}")));
    assert!(is_named(format!("{leads}{slow}").replace('\n', "\n\n")));
    let on_host = |log: &str| format!("host-1 | {log}");
    assert!(is_named(
        on_host(&follows)
            + &on_host(&etcd(&["05:02.6 peer c became inactive"]))
            + "\n"
            + &on_host(&slow)
    ));
}

#[test]
fn a_transfer_that_was_aborted_does_not_explain_its_targets_election() {
    let transfer = "04:50.0 a [term 7] starts to transfer leadership to b";
    for abort in [
        "a [term 7] abort previous transferring leadership to b",
        "etcdserver: a failed to transfer leadership (etcdserver: request timed out)",
        r#"{"msg":"leadership transfer failed","local-member-id":"a","error":"timed out"}"#,
    ] {
        let abort = format!("04:57.0 {abort}");
        let change = change_after(&[transfer, &abort]);
        let end = "0.200 s. n1 aborted-transfer, n2 timeout, ? why n1 seemed unresponsive";
        assert!(change.ends_with(end), "{change}");
        let again = change_after(&[transfer, &abort, &transfer.replace("04:50", "05:00")]);
        assert!(again.ends_with("n1 transfer, n2 timeout"), "{again}");
    }
}

#[test]
fn a_signal_that_ends_an_agent_is_named() {
    let leader = hashicorp("", &["Node at 192.0.2.1:8300 [Leader] entering Leader state"]);
    let successor = hashicorp("", &["Node at 192.0.2.2:8300 [Leader] entering Leader state"]);
    let successor = successor.replace("10:00:00", "10:05:03");
    let json = |signal| {
        format!(
            r#"{{"@message":"Caught","@module":"agent","@timestamp":"2025-03-01T10:05:00Z","signal":{signal}}}"#
        )
    };
    let text = |words| format!("2025/03/01 10:05:00 {words}");
    for (line, ends) in [
        (text("[INFO]  agent: Caught: signal=terminated"), true),
        (text("[INFO] agent: Caught signal:  interrupt"), true),
        (text("==> Caught signal: terminated"), true),
        (text("==> Vault shutdown triggered"), true),
        (json("15"), true),
        (json("\"terminated\""), true),
        (text("[INFO]  agent: Caught: signal=hangup"), false),
        (json("1"), false),
    ] {
        let change = read(&[leader.clone() + &line, successor.clone()]).changes().remove(1);
        assert_eq!(change.ends_with("n1 shutdown"), ends, "{line}: {change}");
    }
}
