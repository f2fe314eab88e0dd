//! *Why?* follows the messages, timers and requests of programs.

use expect_test::expect;
use kvorum_playground::{Input, Playground};
use kvorum_script::Question;

use crate::playground::{COPIES, FAILS, RAFT, after, go, running_on, types, votes_twice};

/// One line for each event, with the numbers of its causes.
fn why(playground: &mut Playground, question: Question) -> String {
    go(playground, Input::Why(question)).unwrap();
    match &playground.explanation().unwrap().answer {
        Ok(steps) => steps
            .iter()
            .enumerate()
            .map(|(place, step)| format!("{place} {} {:?}\n", step.text, step.causes))
            .collect(),
        Err(instead) => instead.clone(),
    }
}

/// The same without line numbers, which change with each edit of `raft.js`.
fn why_in_raft(playground: &mut Playground, question: Question) -> String {
    why(playground, question)
        .split(" (sent on line ")
        .map(|part| part.split_once(')').map_or(part, |(_, rest)| rest))
        .collect()
}

#[test]
fn a_key_of_raft_goes_back_to_its_request_and_its_copies() {
    let mut playground = after(RAFT, "timeout n1; wait 100ms; set color blue via n1; wait 200ms");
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
    "#]].assert_eq(&why_in_raft(&mut playground, Question::Key(2, "color".to_string())));
}

#[test]
fn two_leaders_go_back_to_two_votes() {
    let mut playground =
        after(&votes_twice(), "cut n1 -> n2; cut n2 -> n1; timeout n1; timeout n2; wait 60ms");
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
    "#]].assert_eq(&why_in_raft(&mut playground, Question::Broken("election-safety")));
    assert!(playground.contradictions().iter().all(|found| found.facts.len() >= 2));
}

#[test]
fn a_field_goes_back_through_a_message_that_waited_for_the_disk() {
    let mut playground = after(COPIES, "set color blue via n1; wait 100ms");
    expect![[r#"
        0 You sent `set color blue` to n1. []
        1 n1 receives `set color blue` and updates `store`. [0]
        2 n2 receives `Copy` from n1 (sent on line 11) and updates `store, copies`. [1]
    "#]]
    .assert_eq(&why(&mut playground, Question::Field(2, "copies".to_string())));
    assert_eq!(why(&mut playground, Question::Term(2)), "n2's program has no `currentTerm` field.");
}

#[test]
fn a_wrong_answer_goes_back_to_the_write_that_it_contradicts() {
    let forgets = COPIES.replace("Object.assign(this, node.saved);", "");
    let mut playground = after(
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
    "#]].assert_eq(&why(&mut playground, Question::Broken("linearizability")));
}

#[test]
fn a_failure_has_its_cause_and_an_endless_chain_is_cut() {
    let mut playground = after(FAILS, "wait 2s; set a b via n3; wait 50ms");
    expect![[r#"
        0 You sent `set a b` to n3. []
        1 n3 receives `set a b`. [0]
        2 n3's program has failed: line 8: `this.missing` is undefined or null here. [1]
        3 A property was violated. program: n3's program failed on line 8. [2]
    "#]]
    .assert_eq(&why(&mut playground, Question::Broken("program")));
    let chain = why(&mut playground, Question::Field(2, "seen".to_string()));
    assert!(
        chain.lines().count() == 41 && chain.contains("Earlier causes aren't shown."),
        "{chain}"
    );
}

#[test]
fn causes_cross_between_programs_and_our_own_raft() {
    for (leader, follower) in [(1, 2), (2, 1)] {
        let mut playground = running_on(&[1], RAFT);
        types(
            &mut playground,
            &format!("timeout n{leader}; wait 150ms; set a b via n{leader}; wait 200ms"),
        );
        let key = why(&mut playground, Question::Key(follower, "a".to_string()));
        assert!(key.contains("You sent `set a b`"), "{key}");
        let role = why(&mut playground, Question::Role(leader));
        assert!(
            role.contains("`timeout") && role.contains(&format!("votes for n{leader}")),
            "{role}"
        );
    }
}

#[test]
fn a_lost_write_goes_back_to_its_answer_and_to_the_entry_in_its_place() {
    let hasty = RAFT.replace("id, op });", "id, op }); node.reply(id, null);");
    let script = "timeout n1; wait 100ms; partition n1; set a b via n1; wait 50ms; timeout n2; \
        wait 100ms; set c d via n2; wait 100ms";
    let mut playground = after(&hasty, script);
    let lost = why(&mut playground, Question::Broken("acknowledged-writes"));
    assert!(
        lost.contains("Saved: `a = b`") && lost.contains("n2 considers entry 1 committed"),
        "{lost}"
    );
}
