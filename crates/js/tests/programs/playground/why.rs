//! *Why?* follows the messages, timers and requests of programs.

use expect_test::expect;
use kvorum_playground::{Input, Playground};
use kvorum_script::Question;

use crate::playground::{
    FAILS_ON_REQUEST, PRIMARY_BACKUP, RAFT, after_script, apply_and_finish, raft_that_votes_twice,
    run_script, running_on,
};

/// Asks *Why?* and formats each event in the answer as `index text [indexes of its causes]`.
fn explain(playground: &mut Playground, question: Question) -> String {
    apply_and_finish(playground, Input::Why(question)).unwrap();
    match &playground.explanation().unwrap().answer {
        Ok(steps) => steps
            .iter()
            .enumerate()
            .map(|(index, step)| format!("{index} {} {:?}\n", step.text, step.causes))
            .collect(),
        Err(instead) => instead.clone(),
    }
}

/// Like [`explain`], but omits line numbers, which change with each edit of `raft.js`.
fn explain_without_line_numbers(playground: &mut Playground, question: Question) -> String {
    let mut text = explain(playground, question);
    while let Some((before, rest)) = text.split_once(" (sent on line ") {
        let (_line, after) = rest.split_once(')').unwrap();
        text = format!("{before}{after}");
    }
    text
}

#[test]
fn a_key_is_traced_back_through_replication_to_its_request() {
    let mut playground =
        after_script(RAFT, "timeout n1; wait 100ms; set color blue via n1; wait 200ms");

    expect![[r#"
        0 You sent `set color blue` to n1. []
        1 n1 receives `set color blue` and updates `log`. [0]
        2 n1 appends entry 1 to its log. [1]
        3 n2 receives `AppendEntries` from n1 and updates `log`. [2]
        4 n2 appends entry 1 to its log. [2, 3]
        5 n1 receives `AppendEntriesResponse` from n2 and updates `commitIndex, lastApplied, store, answers, nextIndex, matchIndex`. [4]
        6 n1 considers entry 1 committed. [2, 5]
        7 n1 handles its `heartbeat` timer. [2]
        8 n2 receives `AppendEntries` from n1 and updates `commitIndex, lastApplied, store, answers`. [7]
        9 n2 considers entry 1 committed. [4, 6, 8]
    "#]].assert_eq(&explain_without_line_numbers(&mut playground, Question::Key(2, "color".to_string())));
}

#[test]
fn two_leaders_in_one_term_are_traced_back_to_a_double_vote() {
    let mut playground = after_script(
        &raft_that_votes_twice(),
        "cut n1 -> n2; cut n2 -> n1; timeout n1; timeout n2; wait 60ms",
    );

    expect![[r#"
        0 The action `timeout n1` takes effect. []
        1 The action `timeout n2` takes effect. []
        2 n1 handles its `election` timer and updates `currentTerm, votedFor, state, votes`. [0]
        3 n1 starts an election for term 1. [2]
        4 n2 handles its `election` timer and updates `currentTerm, votedFor, state, votes`. [1]
        5 n2 starts an election for term 1. [4]
        6 n3 receives `RequestVote` from n2 and updates `currentTerm, votedFor`. [5]
        7 n3 votes for n2 in term 1. [6]
        8 n3 receives `RequestVote` from n1 and updates `votedFor`. [3]
        9 n3 votes for n1 in term 1. [7, 8]
        10 n2 receives `RequestVoteResponse` from n3 and updates `state, leader, votes, nextIndex, matchIndex`. [7]
        11 n2 becomes leader of term 1. [10]
        12 n1 receives `RequestVoteResponse` from n3 and updates `state, leader, votes, nextIndex, matchIndex`. [9]
        13 n1 becomes leader of term 1. [12]
        14 A property was violated. election-safety: n2 and n1 both became leader in term 1. [7, 9, 11, 13]
    "#]].assert_eq(&explain_without_line_numbers(&mut playground, Question::Broken("election-safety")));

    // Each contradiction cites at least two conflicting facts.
    assert!(playground.contradictions().iter().all(|found| found.facts.len() >= 2));
}

#[test]
fn a_field_is_traced_back_through_a_message_that_waited_for_the_disk() {
    // n1 saves the write before it sends `Copy`, so the message has to wait for the disk.
    let mut playground = after_script(PRIMARY_BACKUP, "set color blue via n1; wait 100ms");

    expect![[r#"
        0 You sent `set color blue` to n1. []
        1 n1 receives `set color blue` and updates `store`. [0]
        2 n2 receives `Copy` from n1 (sent on line 11) and updates `store, copies`. [1]
    "#]]
    .assert_eq(&explain(&mut playground, Question::Field(2, "copies".to_string())));
}

#[test]
fn asking_about_the_term_of_a_program_without_terms_names_the_missing_field() {
    let mut playground = after_script(PRIMARY_BACKUP, "set color blue via n1; wait 100ms");

    let explanation = explain(&mut playground, Question::Term(2));

    expect!["n2's program has no `currentTerm` field."].assert_eq(&explanation);
}

#[test]
fn a_stale_read_is_traced_back_to_the_write_that_it_contradicts() {
    // This version ignores its saved data when it restarts.
    let forgets = PRIMARY_BACKUP.replace("Object.assign(this, node.saved);", "");
    let mut playground = after_script(
        &forgets,
        "set a b via n1; wait 100ms; kill n1; restart n1; get a from n1; wait 100ms",
    );

    expect![[r#"
        0 You sent `set a b` to n1. []
        1 n1 receives `set a b` and updates `store`. [0]
        2 n1 responds to `set a b`: success. [0, 1]
        3 Saved: `a = b`. [2]
        4 n1 is killed and loses everything that wasn't saved to disk. []
        5 n1 restarts with the data that its program saved. []
        6 n1's program starts. [4, 5]
        7 You sent `get a` to n1. []
        8 n1 receives `get a`. [7]
        9 n1 responds to `get a`: Key not found. [6, 7, 8]
        10 Result of `get a`: Key not found. [9]
        11 A property was violated. linearizability: no ordering of the clients' operations can explain the response to request 2. [3, 10]
    "#]].assert_eq(&explain(&mut playground, Question::Broken("linearizability")));
}

#[test]
fn a_program_failure_is_traced_back_to_the_request_that_caused_it() {
    let mut playground = after_script(FAILS_ON_REQUEST, "wait 2s; set a b via n3; wait 50ms");

    expect![[r#"
        0 You sent `set a b` to n3. []
        1 n3 receives `set a b`. [0]
        2 n3's program has failed: line 8: `this.missing` is undefined or null here. [1]
        3 A property was violated. program: n3's program failed on line 8. [2]
    "#]]
    .assert_eq(&explain(&mut playground, Question::Broken("program")));
}

#[test]
fn a_long_chain_of_causes_is_truncated() {
    // n1 and n2 keep passing a counter back and forth, and each message updates `seen`.
    let mut playground = after_script(FAILS_ON_REQUEST, "wait 2s; set a b via n3; wait 50ms");

    let chain = explain(&mut playground, Question::Field(2, "seen".to_string()));

    // Causes are followed for 40 steps, and the 41st says that there are more.
    assert_eq!(chain.lines().count(), 41, "{chain}");
    assert!(chain.contains("Earlier causes aren't shown."), "{chain}");
}

/// n1 runs the Raft program, and the other nodes run the built-in Raft. `leader` wins the election
/// and commits `set a b`.
fn mixed_cluster_after_write(leader: u32) -> Playground {
    let mut playground = running_on(&[1], RAFT);
    let script = format!("timeout n{leader}; wait 150ms; set a b via n{leader}; wait 200ms");
    run_script(&mut playground, &script);
    playground
}

#[test]
fn causes_are_traced_between_a_program_leader_and_built_in_followers() {
    let mut playground = mixed_cluster_after_write(1);

    // n2's key goes back to the client's request.
    let key = explain_without_line_numbers(&mut playground, Question::Key(2, "a".to_string()));
    expect![[r#"
        0 The action `timeout n1` takes effect. []
        1 n1 handles its `election` timer and updates `currentTerm, votedFor, state, votes`. [0]
        2 n1 starts an election for term 1. [1]
        3 n2 votes for n1 in term 1 because n1's log (empty) is at least as up to date as its own (§5.4.1). [2]
        4 n2 has saved term 1 and its vote for n1 to disk. [3]
        5 n1 receives `RequestVoteResponse` from n2 and updates `state, leader, votes, nextIndex, matchIndex`. [4]
        6 n1 becomes leader of term 1. [5]
        7 You sent `set a b` to n1. []
        8 n1 receives `set a b` and updates `log`. [7]
        9 n1 appends entry 1 to its log. [8]
        10 n1 sends entry 1 to n2 (§5.3). [6]
        11 n2 appends entry 1 from n1 (§5.3). [9, 10]
        12 n2's log is now on disk up to entry 1. [11]
        13 n1 learns that n2's log matches its own up to entry 1 (§5.3). [12]
        14 n1 receives `AppendEntriesResponse` from n2 and updates `commitIndex, lastApplied, store, answers, nextIndex, matchIndex`. [12]
        15 n1 considers entry 1 committed. [9, 13, 14]
        16 n2 learns that entry 1 is committed (§5.3). [15]
        17 n2 applies entry 1, `set a b`. [11, 16]
    "#]].assert_eq(&key);

    // n1's role goes back to its timeout and the votes for it.
    let role = explain_without_line_numbers(&mut playground, Question::Role(1));
    expect![[r#"
        0 The action `timeout n1` takes effect. []
        1 n1 handles its `election` timer and updates `currentTerm, votedFor, state, votes`. [0]
        2 n1 starts an election for term 1. [1]
        3 n2 votes for n1 in term 1 because n1's log (empty) is at least as up to date as its own (§5.4.1). [2]
        4 n2 has saved term 1 and its vote for n1 to disk. [3]
        5 n1 receives `RequestVoteResponse` from n2 and updates `state, leader, votes, nextIndex, matchIndex`. [4]
        6 n1 becomes leader of term 1. [5]
    "#]].assert_eq(&role);
}

#[test]
fn causes_are_traced_between_a_built_in_leader_and_a_program_follower() {
    let mut playground = mixed_cluster_after_write(2);

    // n1's key goes back to the client's request.
    let key = explain_without_line_numbers(&mut playground, Question::Key(1, "a".to_string()));
    expect![[r#"
        0 The action `timeout n2` takes effect. []
        1 n2's election timer expires after 0 ms, so it starts a pre-vote for term 1 (thesis §9.6). [0]
        2 n2 wins the pre-vote and starts an election for term 1 (§5.2). [1]
        3 n2 has saved term 1 and its vote for itself to disk. [2]
        4 n2 counts its own vote and now has 1 of the 2 votes it needs (§5.2). [3]
        5 n1 receives `RequestVote` from n2 and updates `currentTerm, votedFor`. [3]
        6 n1 votes for n2 in term 1. [5]
        7 n2 counts n1's vote and now has 2 of the 2 votes it needs (§5.2). [6]
        8 n2 becomes leader of term 1 with 2 of 3 votes (§5.2). [4, 7]
        9 You sent `set a b` to n2. []
        10 n2 appends entry 2 and sends it to its followers (§5.3). [9]
        11 n2's log is now on disk up to entry 2. [10]
        12 n1 receives `AppendEntries` from n2 and updates `log`. []
        13 n1 appends entry 2 to its log. [10, 12]
        14 n2 learns that n1's log matches its own up to entry 2 (§5.3). [13]
        15 Entry 2 is committed because it's on 2 of 3 disks and is from n2's own term (§5.4.2). [11, 14]
        16 n1 receives `AppendEntries` from n2 and updates `commitIndex, lastApplied, store, answers`. [8]
        17 n1 considers entry 2 committed. [13, 15, 16]
    "#]].assert_eq(&key);

    // n2's role goes back to its timeout and the votes for it.
    let role = explain_without_line_numbers(&mut playground, Question::Role(2));
    expect![[r#"
        0 The action `timeout n2` takes effect. []
        1 n2's election timer expires after 0 ms, so it starts a pre-vote for term 1 (thesis §9.6). [0]
        2 n2 wins the pre-vote and starts an election for term 1 (§5.2). [1]
        3 n2 has saved term 1 and its vote for itself to disk. [2]
        4 n2 counts its own vote and now has 1 of the 2 votes it needs (§5.2). [3]
        5 n1 receives `RequestVote` from n2 and updates `currentTerm, votedFor`. [3]
        6 n1 votes for n2 in term 1. [5]
        7 n2 counts n1's vote and now has 2 of the 2 votes it needs (§5.2). [6]
        8 n2 becomes leader of term 1 with 2 of 3 votes (§5.2). [4, 7]
    "#]].assert_eq(&role);
}

#[test]
fn a_lost_write_is_traced_back_to_its_acknowledgment_and_the_entry_that_replaced_it() {
    // This version acknowledges a write as soon as the leader has appended it.
    let hasty = RAFT.replace("id, op });", "id, op }); node.reply(id, null);");

    // n1 acknowledges `set a b` while it's isolated, and n2 then commits another entry 1.
    let script = "timeout n1; wait 100ms; partition n1; set a b via n1; wait 50ms; timeout n2; \
        wait 100ms; set c d via n2; wait 100ms";
    let mut playground = after_script(&hasty, script);

    let question = Question::Broken("acknowledged-writes");
    expect![[r#"
        0 You sent `set a b` to n1. []
        1 n1 receives `set a b` and updates `log`. [0]
        2 n1 appends entry 1 to its log. [1]
        3 n1 responds to `set a b`: success. [0, 2]
        4 Saved: `a = b`. [3]
        5 You sent `set c d` to n2. []
        6 n2 receives `set c d` and updates `log`. [5]
        7 n2 appends entry 1 to its log. [6]
        8 n3 receives `AppendEntries` from n2 and updates `log`. [7]
        9 n3 appends entry 1 to its log. [7, 8]
        10 n2 receives `AppendEntriesResponse` from n3 and updates `commitIndex, lastApplied, store, answers, nextIndex, matchIndex`. [9]
        11 n2 considers entry 1 committed. [7, 10]
        12 A property was violated. acknowledged-writes: request 1 from you was acknowledged as entry 1, but n2 has a different entry at that index. [4, 7, 11]
    "#]].assert_eq(&explain_without_line_numbers(&mut playground, question));
}
