//! Tests for the answers to *Why?* questions. A snapshot lists one event per line, and the numbers
//! after `<-` refer to the lines that caused it.

use std::fmt::Write as _;

use expect_test::expect;
use test_support::sweep;

use super::*;
use crate::tests::driver::{apply_and_wait, playground_after_script};
use crate::view::{CauseKind, CauseView};
use crate::{Input, Playground};

/// Asks a *Why?* question and waits for the explanation.
fn ask(playground: &mut Playground, question: Question) -> Rc<Explanation> {
    apply_and_wait(playground, Input::Why(question)).unwrap();
    playground.explanation().unwrap()
}

/// A line for each event: its index, its kind, its sentence, and the indexes of its causes.
fn listing(explanation: &Explanation) -> String {
    let mut text = String::new();
    let steps = match &explanation.answer {
        Ok(steps) => steps,
        Err(instead) => return format!("{instead}\n"),
    };
    for (place, step) in steps.iter().enumerate() {
        let causes: Vec<String> = step.causes.iter().map(ToString::to_string).collect();
        let from =
            if causes.is_empty() { String::new() } else { format!(" <- {}", causes.join(" ")) };
        writeln!(text, "{place} [{}] {}{from}", step.kind.name(), step.text).unwrap();
    }
    text
}

/// Asks a question, asserts that the answer is causally closed, and lists its events.
fn explain(playground: &mut Playground, question: Question) -> String {
    let explanation = ask(playground, question);
    if let Ok(steps) = &explanation.answer {
        assert_causally_closed(steps);
    }
    listing(&explanation)
}

/// Asserts that every cause comes before its effect, that every event but the last causes another,
/// and that only roots have no causes.
fn assert_causally_closed(steps: &[CauseView]) {
    for (place, step) in steps.iter().enumerate() {
        assert!(step.causes.iter().all(|cause| *cause < place), "{step:?}");
        let is_cause = steps.iter().any(|later| later.causes.contains(&place));
        assert_eq!(is_cause, place + 1 < steps.len(), "{step:?}");
        assert!(place == 0 || steps[place - 1].events <= step.events);
        let may_be_root = !matches!(step.kind, CauseKind::Server | CauseKind::Disk);
        assert!(may_be_root || !step.causes.is_empty(), "{step:?}");
    }
}

/// n3 started as a voter, so the start of the cluster can't explain why it's a learner.
#[test]
fn a_demoted_nodes_role_is_traced_to_the_configuration_entry() {
    let script = "cluster 3 seed 42\ntimeout n1\nwait leader\ndemote n3\nwait agree\n";
    let explanation = ask(&mut playground_after_script(script), Question::Role(3));

    let steps = explanation.answer.as_ref().unwrap();
    assert_causally_closed(steps);
    assert!(
        steps.iter().any(|step| step.text.contains("learning n3")),
        "{}",
        listing(&explanation)
    );
}

/// The text of a script in the folder of scripts.
macro_rules! script {
    ($name:literal) => {
        include_str!(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../tests/data/scripts/",
            $name,
            ".kvorum"
        ))
    };
}

mod contradictions;
mod recorded;
mod windows;

#[test]
fn the_figure_8_violation_is_traced_to_the_disabled_rule_and_both_elections() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    let causes = explain(&mut playground, Question::Broken("leader-completeness"));
    expect![[r#"
        0 [action] The current-term-commit rule is off. Normally, a leader commits an entry by counting copies only if it's from the current term.
        1 [request] You sent `set b one` to n1.
        2 [node] n1 appends entry 2 and sends it to its followers (§5.3). <- 1
        3 [node] n2 appends entry 2 from n1 (§5.3). <- 2
        4 [disk] n2's log is now on disk up to entry 2. <- 3
        5 [request] You sent `set b five` to n5.
        6 [node] n5 appends entry 2 and sends it to its followers (§5.3). <- 5
        7 [action] The action `timeout n1` takes effect.
        8 [node] n1's election timer expires after 60 ms, so it starts an election for term 3 (§5.2). <- 7
        9 [disk] n1 has saved term 3 and its vote for itself to disk. <- 8
        10 [node] n1 counts its own vote and now has 1 of the 3 votes it needs (§5.2). <- 9
        11 [node] n2 votes for n1 in term 3 because n1's log (term 1, index 2) is at least as up to date as its own (§5.4.1). <- 9
        12 [node] n3 votes for n1 in term 3 because n1's log (term 1, index 2) is at least as up to date as its own (§5.4.1). <- 9
        13 [disk] n2 has saved term 3 and its vote for n1 to disk. <- 11
        14 [disk] n3 has saved term 3 and its vote for n1 to disk. <- 12
        15 [node] n1 counts n2's vote and now has 2 of the 3 votes it needs (§5.2). <- 13
        16 [node] n1 counts n3's vote and now has 3 of the 3 votes it needs (§5.2). <- 14
        17 [node] n1 becomes leader of term 3 with 3 of 5 votes (§5.2). <- 10 15 16
        18 [node] n1 learns that n2's log matches its own up to entry 2 (§5.3). <- 4
        19 [node] n1 sends entry 2 to n3 (§5.3). <- 17
        20 [node] n3 appends entry 2 from n1 (§5.3). <- 2 19
        21 [disk] n3's log is now on disk up to entry 2. <- 20
        22 [node] n1 learns that n3's log matches its own up to entry 2 (§5.3). <- 21
        23 [node] Entry 2 is committed because it's on 3 of 5 disks, even though it's from an earlier term (§5.4.2). <- 0 2 18 22
        24 [action] The action `timeout n5` takes effect.
        25 [node] n5's election timer expires after 50 ms, so it starts an election for term 4 (§5.2). <- 24
        26 [disk] n5 has saved term 4 and its vote for itself to disk. <- 25
        27 [node] n5 counts its own vote and now has 1 of the 3 votes it needs (§5.2). <- 26
        28 [node] n2 votes for n5 in term 4 because n5's log (term 2, index 2) is at least as up to date as its own (§5.4.1). <- 26
        29 [node] n3 votes for n5 in term 4 because n5's log (term 2, index 2) is at least as up to date as its own (§5.4.1). <- 26
        30 [disk] n2 has saved term 4 and its vote for n5 to disk. <- 28
        31 [disk] n3 has saved term 4 and its vote for n5 to disk. <- 29
        32 [node] n5 counts n2's vote and now has 2 of the 3 votes it needs (§5.2). <- 30
        33 [node] n5 counts n3's vote and now has 3 of the 3 votes it needs (§5.2). <- 31
        34 [node] n5 becomes leader of term 4 with 3 of 5 votes (§5.2). <- 27 32 33
        35 [broken] A property was violated. leader-completeness: n5 is leader of term 4 but lacks committed entry 2. <- 0 6 23 34
    "#]].assert_eq(&causes);
}

#[test]
fn a_nodes_term_is_traced_to_the_election_that_started_it() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    let causes = explain(&mut playground, Question::Term(2));
    expect![[r#"
        0 [action] The action `timeout n5` takes effect.
        1 [node] n5's election timer expires after 50 ms, so it starts an election for term 4 (§5.2). <- 0
        2 [node] n2 learns about term 4 from n5 and moves to that term (§5.1). <- 1
    "#]].assert_eq(&causes);
}

#[test]
fn a_vote_is_traced_to_the_candidates_timeout() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    let causes = explain(&mut playground, Question::Vote(3));
    expect![[r#"
        0 [action] The action `timeout n5` takes effect.
        1 [node] n5's election timer expires after 50 ms, so it starts an election for term 4 (§5.2). <- 0
        2 [disk] n5 has saved term 4 and its vote for itself to disk. <- 1
        3 [node] n3 votes for n5 in term 4 because n5's log (term 2, index 2) is at least as up to date as its own (§5.4.1). <- 2
    "#]].assert_eq(&causes);
}

#[test]
fn a_dead_nodes_role_is_traced_to_the_kill() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    assert_eq!(
        explain(&mut playground, Question::Role(1)),
        "0 [action] n1 is killed and loses everything that wasn't saved to disk.\n"
    );
}

#[test]
fn a_followers_entry_is_traced_to_the_request_and_the_senders_election() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    let causes = explain(&mut playground, Question::Entry(3, 2));
    expect![[r#"
        0 [request] You sent `set b one` to n1.
        1 [node] n1 appends entry 2 and sends it to its followers (§5.3). <- 0
        2 [action] The action `timeout n1` takes effect.
        3 [node] n1's election timer expires after 60 ms, so it starts an election for term 3 (§5.2). <- 2
        4 [disk] n1 has saved term 3 and its vote for itself to disk. <- 3
        5 [node] n1 counts its own vote and now has 1 of the 3 votes it needs (§5.2). <- 4
        6 [node] n2 votes for n1 in term 3 because n1's log (term 1, index 2) is at least as up to date as its own (§5.4.1). <- 4
        7 [node] n3 votes for n1 in term 3 because n1's log (term 1, index 2) is at least as up to date as its own (§5.4.1). <- 4
        8 [disk] n2 has saved term 3 and its vote for n1 to disk. <- 6
        9 [disk] n3 has saved term 3 and its vote for n1 to disk. <- 7
        10 [node] n1 counts n2's vote and now has 2 of the 3 votes it needs (§5.2). <- 8
        11 [node] n1 counts n3's vote and now has 3 of the 3 votes it needs (§5.2). <- 9
        12 [node] n1 becomes leader of term 3 with 3 of 5 votes (§5.2). <- 5 10 11
        13 [node] n1 sends entry 2 to n3 (§5.3). <- 12
        14 [node] n3 appends entry 2 from n1 (§5.3). <- 1 13
    "#]].assert_eq(&causes);
}

#[test]
fn a_question_with_a_false_premise_gets_a_message_instead_of_causes() {
    let mut playground = playground_after_script(script!("figure-8-rule-off"));

    assert_eq!(
        explain(&mut playground, Question::Key(5, "b".to_string())),
        "n5 hasn't applied any changes to b since it started.\n"
    );
    assert_eq!(
        explain(&mut playground, Question::Entry(2, 7)),
        "n2's log doesn't contain entry 7.\n"
    );
    assert_eq!(explain(&mut playground, Question::Role(9)), "n9 doesn't exist at this point.\n");
    assert_eq!(
        explain(&mut playground, Question::Broken("one-vote")),
        "one-vote holds at this point.\n"
    );
}

#[test]
fn leadership_is_traced_to_a_timeout_and_the_votes_that_were_counted() {
    let mut playground = playground_after_script(script!("first-election"));
    let leader = playground.view().summary.leader.unwrap().0;

    let causes = explain(&mut playground, Question::Role(leader));
    expect![[r#"
        0 [timer] n4's election timer expires after 206 ms, so it starts a pre-vote for term 1 (thesis §9.6).
        1 [node] n3 would vote for n4 in term 1 (thesis §9.6). <- 0
        2 [node] n5 would vote for n4 in term 1 (thesis §9.6). <- 0
        3 [node] n4 wins the pre-vote and starts an election for term 1 (§5.2). <- 0 1 2
        4 [disk] n4 has saved term 1 and its vote for itself to disk. <- 3
        5 [node] n4 counts its own vote and now has 1 of the 3 votes it needs (§5.2). <- 4
        6 [node] n1 votes for n4 in term 1 because n4's log (empty) is at least as up to date as its own (§5.4.1). <- 4
        7 [disk] n1 has saved term 1 and its vote for n4 to disk. <- 6
        8 [node] n2 votes for n4 in term 1 because n4's log (empty) is at least as up to date as its own (§5.4.1). <- 4
        9 [disk] n2 has saved term 1 and its vote for n4 to disk. <- 8
        10 [node] n4 counts n1's vote and now has 2 of the 3 votes it needs (§5.2). <- 7
        11 [node] n4 counts n2's vote and now has 3 of the 3 votes it needs (§5.2). <- 9
        12 [node] n4 becomes leader of term 1 with 3 of 5 votes (§5.2). <- 5 10 11
    "#]].assert_eq(&causes);
}

#[test]
fn a_vote_is_traced_back_through_the_pre_vote() {
    let mut playground = playground_after_script(script!("first-election"));
    let leader = playground.view().summary.leader.unwrap().0;
    let follower = leader % 3 + 1;

    let causes = explain(&mut playground, Question::Vote(follower));
    expect![[r#"
        0 [timer] n4's election timer expires after 206 ms, so it starts a pre-vote for term 1 (thesis §9.6).
        1 [node] n3 would vote for n4 in term 1 (thesis §9.6). <- 0
        2 [node] n5 would vote for n4 in term 1 (thesis §9.6). <- 0
        3 [node] n4 wins the pre-vote and starts an election for term 1 (§5.2). <- 0 1 2
        4 [disk] n4 has saved term 1 and its vote for itself to disk. <- 3
        5 [node] n2 votes for n4 in term 1 because n4's log (empty) is at least as up to date as its own (§5.4.1). <- 4
    "#]].assert_eq(&causes);
}

#[test]
fn a_keys_value_is_traced_to_the_request_and_its_commit() {
    let mut playground =
        playground_after_script("cluster 3 seed 5\nwait leader\nset color blue\nwait agree\n");

    let causes = explain(&mut playground, Question::Key(2, "color".to_string()));
    expect![[r#"
        0 [request] You sent `set color blue` to n1.
        1 [request] You sent `set color blue` to n2 (attempt 2). <- 0
        2 [node] n2 appends entry 2 and sends it to its followers (§5.3). <- 1
        3 [disk] n2's log is now on disk up to entry 2. <- 2
        4 [node] n3 appends entry 2 from n2 (§5.3). <- 2
        5 [disk] n3's log is now on disk up to entry 2. <- 4
        6 [node] n2 learns that n3's log matches its own up to entry 2 (§5.3). <- 5
        7 [node] Entry 2 is committed because it's on 2 of 3 disks and is from n2's own term (§5.4.2). <- 3 6
        8 [node] n2 applies entry 2, `set color blue`. <- 2 7
    "#]]
    .assert_eq(&causes);
}

#[test]
fn the_commit_index_is_traced_to_the_disks_of_a_majority() {
    let mut playground =
        playground_after_script("cluster 3 seed 5\nwait leader\nset color blue\nwait agree\n");

    let causes = explain(&mut playground, Question::Commit(2));
    expect![[r#"
        0 [request] You sent `set color blue` to n1.
        1 [request] You sent `set color blue` to n2 (attempt 2). <- 0
        2 [node] n2 appends entry 2 and sends it to its followers (§5.3). <- 1
        3 [disk] n2's log is now on disk up to entry 2. <- 2
        4 [node] n3 appends entry 2 from n2 (§5.3). <- 2
        5 [disk] n3's log is now on disk up to entry 2. <- 4
        6 [node] n2 learns that n3's log matches its own up to entry 2 (§5.3). <- 5
        7 [node] Entry 2 is committed because it's on 2 of 3 disks and is from n2's own term (§5.4.2). <- 3 6
    "#]]
    .assert_eq(&causes);
}

#[test]
fn after_a_restart_only_durable_state_is_traced_to_before_the_crash() {
    let script = "cluster 3 seed 5\nwait leader\nset color blue\nwait agree\n\
                  kill n2\nrestart n2\nwait 1ms\n";
    let mut playground = playground_after_script(script);

    // The entry was on disk, so it keeps its original causes.
    let causes = explain(&mut playground, Question::Entry(2, 2));
    expect![[r#"
        0 [request] You sent `set color blue` to n1.
        1 [request] You sent `set color blue` to n2 (attempt 2). <- 0
        2 [node] n2 appends entry 2 and sends it to its followers (§5.3). <- 1
    "#]]
    .assert_eq(&causes);

    // The role and the commit index were lost in the crash.
    assert_eq!(
        explain(&mut playground, Question::Role(2)),
        "0 [action] n2 restarts and loads 2 entries from disk.\n"
    );
    assert_eq!(
        explain(&mut playground, Question::Commit(2)),
        "n2 doesn't know of any committed entries.\n"
    );
}

#[test]
fn a_key_is_not_traced_to_a_failed_revision_condition_or_a_late_expiry() {
    let script = "cluster 3 seed 5\nwait leader\nset a one\nset a two if revision 0\n\
                  expire a since 1\nwait 1s\n";
    let mut playground = playground_after_script(script);

    let causes = explain(&mut playground, Question::Key(3, "a".to_string()));
    assert!(causes.contains("n3 applies entry 2"), "{causes}");
    assert!(!causes.contains("n3 applies entry 3") && !causes.contains("n3 applies entry 4"));
}

#[test]
fn a_key_from_a_snapshot_is_traced_to_the_node_that_sent_the_snapshot() {
    // n3 misses four writes, so it has to catch up from a snapshot.
    let script = "cluster 3 seed 5\nsnapshot every 2\nwait leader\nkill n3\nset a one\nset b two\n\
                  set c three\nset d four\nrestart n3\nwait agree\n";
    let mut playground = playground_after_script(script);

    let causes = explain(&mut playground, Question::Key(3, "a".to_string()));
    expect![[r#"
        0 [request] You sent `set a one` to n1.
        1 [request] You sent `set a one` to n2 (attempt 2). <- 0
        2 [node] n2 appends entry 2 and sends it to its followers (§5.3). <- 1
        3 [disk] n2's log is now on disk up to entry 2. <- 2
        4 [node] n1 appends entry 2 from n2 (§5.3). <- 2
        5 [disk] n1's log is now on disk up to entry 2. <- 4
        6 [node] n2 learns that n1's log matches its own up to entry 2 (§5.3). <- 5
        7 [node] Entry 2 is committed because it's on 2 of 3 disks and is from n2's own term (§5.4.2). <- 3 6
        8 [node] n2 applies entry 2, `set a one`. <- 2 7
        9 [node] n2 takes a snapshot up to entry 2, leaving 0 entries in its log (§7). <- 5 7
        10 [node] n2 sends n3 a snapshot up to entry 2 because it has discarded entries that n3 needs (§7). <- 9
        11 [node] n3 installs n2's snapshot, which covers the log up to entry 2 (§7). <- 8 10
    "#]].assert_eq(&causes);
}

#[test]
fn the_why_command_prints_its_answer_in_the_console() {
    let mut playground = playground_after_script("cluster 3 seed 5\nwait leader\n");
    let from = playground.console(0).count() as u64;

    for line in ["why n2 term", "why n2 key color"] {
        apply_and_wait(&mut playground, Input::Console(line.to_string())).unwrap();
    }

    let lines = playground.console(from).map(|line| line.text.clone() + "\n");
    expect![[r#"
        why n2 term
        1. 0.177s n2's election timer expires after 177 ms, so it starts a pre-vote for term 1 (thesis §9.6).
        2. 0.191s n1 would vote for n2 in term 1 (thesis §9.6). (from 1)
        3. 0.202s n2 wins the pre-vote and starts an election for term 1 (§5.2). (from 1, 2)
        why n2 key color
        n2 hasn't applied any changes to color since it started.
    "#]].assert_eq(&lines.collect::<String>());
}

#[test]
fn the_why_command_rejects_an_unknown_subject() {
    let mut playground = playground_after_script("cluster 3 seed 5\nwait leader\n");

    let refused = playground.apply(Input::Console("why n2 mood".to_string())).unwrap_err();
    expect!["line 1, column 8: expected one of term, vote, role, commit, entry, key, found `mood`"]
        .assert_eq(&refused.to_string());
}

/// The answer to any question in any script is causally closed and leads to roots.
#[test]
fn every_answer_is_causally_closed() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/data/scripts");
    for script in sweep::sample(6, test_support::folder::list_entries(folder)) {
        let mut playground = playground_after_script(&std::fs::read_to_string(&script).unwrap());

        for node in playground.view().nodes {
            let (id, last) = (node.id.0, node.log_len);
            let keys = node.store.iter().map(|(key, _)| Question::Key(id, key.clone()));
            let entries = node.log.iter().map(|entry| Question::Entry(id, entry.index));
            let others = [Question::Term(id), Question::Vote(id), Question::Role(id)];

            for question in keys.chain(entries).chain(others).chain([Question::Commit(id)]) {
                let explanation = ask(&mut playground, question.clone());
                match &explanation.answer {
                    Ok(steps) => assert_causally_closed(steps),
                    // Only a node that has no vote or no commit may lack an explanation.
                    Err(_) => assert!(
                        matches!(question, Question::Vote(_)) && node.voted_for.is_none()
                            || matches!(question, Question::Commit(_)) && node.commit_index == 0,
                        "{}: {question}, {last} entries: {explanation:?}",
                        script.display()
                    ),
                }
            }
        }
    }
}
