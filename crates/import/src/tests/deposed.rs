//! A leader that steps down for a higher term, although its followers hear it.

use super::{etcd_log, excerpt, import_logs};

const DEPOSED: &str = "n1 had just added n2, whose higher term forced n1 to step down.";

fn last_change(log: &str) -> String {
    import_logs(&[log]).changes().pop().expect("a change")
}

#[test]
fn a_new_member_with_a_higher_term_explains_why_the_leader_stepped_down() {
    // n1 adds n2 as a nonvoter, and 5 ms later steps down because n2 "has newer term".
    let log = excerpt("added-peer-deposes.log");
    let as_voter = log.replace("Nonvoter", "Voter");
    let in_older_wording = log.replace(
        ": command=AddNonvoter server-id=c server-addr=192.0.2.3:8300 servers=",
        " with AddStaging (c, 192.0.2.3:8300) to ",
    );
    let campaigning_before_added = log.replace("10:00:04", "09:59:58");
    let with_reelection = log.clone()
        + "a-1  | 2025-03-01T10:00:06.000Z [INFO]  raft: entering leader state: \
           leader=\"Node at 192.0.2.1:8300 [Leader]\"\n";

    for log in [log, as_voter, in_older_wording, campaigning_before_added, with_reelection] {
        let change = last_change(&log);

        assert!(change.contains(DEPOSED), "{change}\n{log}");
        assert!(change.contains("n1 added-peer, n1 higher-term"), "{change}");
        assert!(!change.contains("Unknown:"), "{change}\n{log}");
    }
}

#[test]
fn an_unrelated_membership_change_does_not_explain_a_step_down() {
    let log = excerpt("added-peer-deposes.log");

    for log in [
        // The member was added 20 s earlier.
        log.replace("10:00:00.100", "09:59:40.100"),
        // The higher term comes from another member.
        log.replace("{Nonvoter c 192.0.2.3", "{Voter b 192.0.2.2"),
        // The member was demoted rather than added.
        log.replace("AddNonvoter", "DemoteVoter"),
    ] {
        let change = last_change(&log);

        assert!(!change.contains("added") && change.ends_with("had a higher term"), "{change}");
    }
}

#[test]
fn a_leader_seems_unresponsive_only_if_a_peer_timed_out_before_it_stepped_down() {
    // n1 (ID a1) steps down at 10:00:07.1, because n2 (ID b2) has a higher term.
    let leader = etcd_log(&[
        "10:00:01.1 a1 became leader at term 4",
        "10:00:07.1 a1 [term: 4] received a MsgAppResp message with higher term from b2 [term: 9]",
        "10:00:07.1 a1 became follower at term 9",
    ]);

    for (timeout_at, open_question) in
        [("10:00:06.5", "n1 seemed unresponsive"), ("10:00:08.5", "n2 had a higher term")]
    {
        let rival = etcd_log(&[&format!("{timeout_at} b2 is starting a new election at term 9")]);
        let changes = import_logs(&[&leader, &rival]).changes();

        assert!(changes[1].ends_with(open_question), "{changes:?}");
    }
}
