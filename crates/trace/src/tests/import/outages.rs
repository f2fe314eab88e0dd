//! A time without a leader lasts only as long as the lines show, and a lost leader is told.

use super::hashicorp::log as hashicorp;
use super::{excerpt, read};
use crate::LeaderHistory;
use crate::import::format_date;

const ANNOUNCEMENT: &str = "[INFO]  agent.server: New leader elected: payload=birch";

fn without(log: &str, words: &str) -> String {
    log.lines().filter(|line| !line.contains(words)).collect::<Vec<_>>().join("\n")
}

#[test]
fn an_announced_leader_ends_the_outage_and_gets_no_card() {
    let log = excerpt("announced-leader.log");
    let json = r#"{"@message":"New leader elected","@module":"agent.server","payload":"birch"}"#;
    let twice = format!("{ANNOUNCEMENT}\n2025-05-06T09:00:12.000Z {ANNOUNCEMENT}");
    for form in [ANNOUNCEMENT, "[INFO] consul: New leader elected: birch", json, &twice] {
        let read = read(&[log.replace(ANNOUNCEMENT, form)]);
        let change =
            "birch has taken over from n1 by now, after n1 had no known leader for about 2.200 s.";
        assert_eq!(read.changes(), [format!("{change} n1 no-quorum")], "{form}");
        assert_eq!(read.names(), ["192.0.2.11:8300"]);
    }
}

#[test]
fn the_announcement_of_a_known_election_adds_nothing() {
    let node = "Node at 192.0.2.12:8300";
    let birch = |at: &str| {
        format!(
            "2025-05-06T09:00:02.000Z [INFO] raft: entering candidate state: node=\"{node} \
             [Candidate]\" term=6\n2025-05-06T09:00:{at}Z [INFO] raft: entering leader state: \
             leader=\"{node} [Leader]\"\n2025-05-06T09:00:02.500Z {ANNOUNCEMENT}"
        )
    };
    let client = format!("2025-05-06T09:00:14.000Z {}", ANNOUNCEMENT.replace("server", "client"));
    // The second time is that of a clock that is a little ahead.
    for birch in [birch("02.200"), birch("02.400")] {
        for birch in [without(&birch, "payload"), birch] {
            let read = read(&[excerpt("announced-leader.log"), birch, client.clone()]);
            let [change] = &read.changes()[..] else { panic!("{:?}", read.changes()) };
            assert!(
                change.starts_with(
                    "n2 takes over from n1 in term 6, after n2 had no known leader for at least 0."
                ),
                "{change}"
            );
            assert_eq!(read.names().len(), 2);
        }
    }
}

#[test]
fn a_quiet_follower_shows_no_outage() {
    let log = without(&excerpt("announced-leader.log"), "payload");
    let end = "n1 is no longer the leader, and Kvorum found no new leader. n1 no-quorum";
    assert_eq!(read(&[&log]).changes(), [end]);
    let timeout =
        "09:00:03.100Z [WARN] raft: heartbeat timeout reached, starting election: last-leader=";
    let log = log.replace("09:00:00.102Z [INFO]  agent.server: cluster leadership lost", timeout);
    let changes = read(&[log]).changes();
    assert!(changes[0].contains("n1 had no known leader for at least 3.000 s"), "{changes:?}");
}

#[test]
fn a_follower_tells_the_loss_of_its_leader_and_the_elections_after_it() {
    let log = excerpt("lost-leader.log");
    let lost = "n1 has lost its leader, n2, and Kvorum found no new one";
    let (elections, causes) = (
        "; at least 2 elections, up to term 8, have no known winner.",
        "n1 higher-term, ? why n3 had a higher term",
    );
    assert_eq!(
        read(&[&log]).changes()[1],
        format!("{lost}; n1 had no known leader for at least 3.999 s{elections} {causes}")
    );
    assert_eq!(read(&[without(&log, "09:05:04")]).changes()[1], format!("{lost}. {causes}"));
    let changes = read(&[without(&log, "lost leader")]).changes();
    assert!(changes[1].contains(elections), "{changes:?}");
}

#[test]
fn a_follower_that_finds_its_leader_again_tells_no_loss() {
    let log = "10:00:00.1 raft.node: a elected leader b at term 6\n\
        10:05:00.1 raft.node: a lost leader b at term 6\n\
        10:05:02.1 raft.node: a elected leader b at term 6";
    assert_eq!(read(&[log]).changes().len(), 1);
}

#[test]
fn lines_without_times_show_no_duration() {
    let etcd = "aaaa000000000001 became leader at term 5\n\
        aaaa000000000001 became follower at term 6\nbbbb000000000002 became candidate at term 6\n\
        bbbb000000000002 became leader at term 6";
    for log in [&excerpt("no-times.log"), etcd] {
        let read = read(&[log]);
        let change = read.changes().pop().expect("a change");
        assert!(change.contains("in term 6; the time without a leader is unknown."), "{change}");
        read.assert_note("The lines have no timestamps");
    }
    let timed = hashicorp("", &["Node at 192.0.2.1:8300 [Leader] entering Leader state"]);
    assert_ne!(
        LeaderHistory::of(&read(&[timed]).opened()).resolution,
        crate::TimePrecision::NoTimes
    );
}

#[test]
fn a_change_has_the_millisecond_of_its_line() {
    for first in ["000900", "000100", "000000", "999999"] {
        let log = excerpt("microseconds.log").replace("000900", first);
        let history = LeaderHistory::of(&read(&[log]).opened());
        let at = history.began_ms + history.changes[0].at.as_millis();
        assert_eq!(format_date(at), "2025-05-06 09:00:02.000", "{first}");
    }
}
