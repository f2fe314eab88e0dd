//! The report blames the step that sent a false message, and not the node that believed it.

use super::mistakes::RAFT;
use super::play_with;
use super::styles::edited;

/// Plays a story with `raft.js`, which must do nothing wrong, and with an edit of it, whose wrong
/// step must be as expected.
fn assert_blamed(edit: (&str, &str), story: &str, (said, line): (&str, &str)) {
    assert_eq!(play_with(RAFT, story).unwrap().wrong_step(), None);
    let step = play_with(&edited(RAFT, &[edit]), story).unwrap().wrong_step().unwrap();
    assert!(step.to_string().starts_with(said), "{step}");
    assert!(step.lines[0].1.starts_with(line), "{:?}", step.lines);
}

/// n1 leads with only n2, and both have two entries that are not committed.
const MINORITY: &str = "timeout n1\nwait leader\nwait 40ms\npartition n1 n2
    set a 1 via n1 &\nset a 2 via n1 &\nwait 100ms";

#[test]
fn entries_that_are_not_those_of_the_log() {
    let story =
        "timeout n1\nwait leader\nkill n2\nset a 1\nset a 2\nset a 3\nrestart n2\nwait 100ms";
    let edit = ("prevLogIndex + MAX_ENTRIES)", "prevLogIndex + MAX_ENTRIES).slice(-2)");
    let said = "n1 sends a message that doesn't match its own log, so n2 ends up with a \
                different entry at index 1";
    assert_blamed(edit, story, (said, "node.send(peer, {"));
}

#[test]
fn a_commit_index_that_is_too_high() {
    let edit = ("leaderCommit: this.commitIndex", "leaderCommit: this.log.length");
    let said = "n1 sends a commit index higher than its own, so n2 commits entry";
    assert_blamed(edit, MINORITY, (said, "node.send(peer, {"));
}

#[test]
fn a_last_entry_that_is_too_new() {
    let story = format!("{MINORITY}\npartition n2 n3\ntimeout n3\nwait 60ms");
    let edit = ("lastLogTerm: this.termAt(this.log.length)", "lastLogTerm: this.currentTerm");
    let said = "n3 wins n2's vote by claiming that its log is more up to date than it really is";
    assert_blamed(edit, &story, (said, "node.send(peer, {"));
}

#[test]
fn a_response_that_confirms_entries_which_were_not_compared() {
    let story = format!(
        "{MINORITY}\nkill n1\ntimeout n3\nwait 50ms\nheal\nwait 200ms
        partition n3 n4\nset a 3 via n3 &\nwait 100ms"
    );
    let edit = ("term, success, lastIndex }", "term, success, lastIndex: this.log.length }");
    let said = "n2 acknowledges its whole log after checking only 0 entries";
    assert_blamed(edit, &story, (said, "node.send(from, { type: \"AppendEntriesResponse\""));
}
