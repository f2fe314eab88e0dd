//! The report blames the step that sent a false message, and not the node that believed it.

use expect_test::expect;
use kvorum_sim::check::WrongStep;

use super::mistakes::RAFT;
use super::run_program;
use super::styles::edited;

/// Checks that `raft.js` runs `script` without a wrong step, and returns the wrong step that it
/// takes after `edit`.
fn wrong_step_after(edit: (&str, &str), script: &str) -> WrongStep {
    assert_eq!(run_program(RAFT, script).unwrap().wrong_step(), None);

    run_program(&edited(RAFT, &[edit]), script).unwrap().wrong_step().unwrap()
}

/// n1 leads with only n2, and both have two entries that are not committed.
const MINORITY: &str = "timeout n1\nwait leader\nwait 40ms\npartition n1 n2
    set a 1 via n1 &\nset a 2 via n1 &\nwait 100ms";

#[test]
fn a_leader_is_blamed_for_sending_the_wrong_entries() {
    let script =
        "timeout n1\nwait leader\nkill n2\nset a 1\nset a 2\nset a 3\nrestart n2\nwait 100ms";
    let edit = ("prevLogIndex + MAX_ENTRIES)", "prevLogIndex + MAX_ENTRIES).slice(-2)");

    let step = wrong_step_after(edit, script);

    expect!["n1 sends a message that doesn't match its own log, so n2 ends up with a different entry at index 1 (paper 5.3)"].assert_eq(&step.to_string());
    assert!(step.lines[0].1.starts_with("node.send(peer, {"), "{:?}", step.lines);
}

#[test]
fn a_leader_is_blamed_for_overstating_its_commit_index() {
    let edit = ("leaderCommit: this.commitIndex", "leaderCommit: this.log.length");

    let step = wrong_step_after(edit, MINORITY);

    expect!["n1 sends a commit index higher than its own, so n2 commits entry 1 before a majority has it (paper 5.3)"].assert_eq(&step.to_string());
    assert!(step.lines[0].1.starts_with("node.send(peer, {"), "{:?}", step.lines);
}

#[test]
fn a_candidate_is_blamed_for_overstating_its_last_log_term() {
    let script = format!("{MINORITY}\npartition n2 n3\ntimeout n3\nwait 60ms");
    let edit = ("lastLogTerm: this.termAt(this.log.length)", "lastLogTerm: this.currentTerm");

    let step = wrong_step_after(edit, &script);

    expect!["n3 wins n2's vote by claiming that its log is more up to date than it really is (paper 5.4.1)"].assert_eq(&step.to_string());
    assert!(step.lines[0].1.starts_with("node.send(peer, {"), "{:?}", step.lines);
}

#[test]
fn a_follower_is_blamed_for_acknowledging_unchecked_entries() {
    let script = format!(
        "{MINORITY}\nkill n1\ntimeout n3\nwait 50ms\nheal\nwait 200ms
        partition n3 n4\nset a 3 via n3 &\nwait 100ms"
    );
    let edit = ("term, success, lastIndex }", "term, success, lastIndex: this.log.length }");

    let step = wrong_step_after(edit, &script);

    expect!["n2 acknowledges its whole log after checking only 0 entries, so the leader commits entry 1 without a majority (paper 5.3)"].assert_eq(&step.to_string());
    assert!(
        step.lines[0].1.starts_with("node.send(from, { type: \"AppendEntriesResponse\""),
        "{:?}",
        step.lines
    );
}
