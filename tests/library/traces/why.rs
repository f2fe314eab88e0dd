//! *Why?* for traces.

use expect_test::expect;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::view::Explanation;
use kvorum_playground::{Input, ViewSource};
use kvorum_raft::NodeId;
use kvorum_script::Question;
use kvorum_trace::{Observation, Source, format};
use test_support::sweep;

use super::{KILLED, PARTITIONED, REPLACED, TWO_LEADERS, TraceBuilder, open_at_end};

fn ask(trace: &mut Observation, question: Question) -> Explanation {
    assert_eq!(trace.apply(Input::Why(question)), Ok(None));
    Explanation::clone(&trace.explanation().expect("an answer, at once"))
}

/// Asks `question` at the end of a trace, and returns the explanation as text.
fn why(text: &str, question: Question) -> String {
    ask(&mut open_at_end(text), question).lines().join("\n")
}

fn leader(text: &str) -> u32 {
    open_at_end(text).view().summary.leader.expect("a leader").0
}

#[test]
fn a_new_leader_in_etcd_is_traced_back_to_the_crash_of_the_previous_one() {
    expect![[r#"
        1. 0.571s n2 is killed and loses everything that wasn't saved to disk.
        2. 1.586s n1's election timer expires after 1046 ms, so it starts a pre-vote for term 3 (thesis §9.6). (from 1)
        3. 1.588s n3 would vote for n1 in term 3 (thesis §9.6). (from 2)
        4. 1.593s n1 wins the pre-vote and starts an election for term 3 (§5.2). (from 2, 3)
        5. 1.597s n3 votes for n1 in term 3 because n1's log (term 2, index 9) is at least as up to date as its own (§5.4.1). (from 4)
        6. 1.597s n1 counts n3's vote and now has 2 of the 2 votes it needs (§5.2). (from 5)
        7. 1.598s n1 becomes leader of term 3 with 2 of 3 votes (§5.2). (from 4, 6)"#]]
    .assert_eq(&why(KILLED, Question::Role(leader(KILLED))));
}

#[test]
fn a_new_term_in_etcd_is_traced_back_to_the_partition() {
    expect![[r#"
        1. 0.582s The network is split: n1.
        2. 1.565s n3's election timer expires after 986 ms, so it starts a pre-vote for term 4 (thesis §9.6). (from 1)
        3. 1.573s n2 would vote for n3 in term 4 (thesis §9.6). (from 2)
        4. 1.578s n3 wins the pre-vote and starts an election for term 4 (§5.2). (from 2, 3)
        5. 1.788s n1 steps down as leader because n3 is already in term 4 (§5.1). (from 4)"#]]
    .assert_eq(&why(PARTITIONED, Question::Term(1)));
}

#[test]
fn a_value_in_etcd_is_traced_back_to_its_request() {
    expect![[r#"
        1. 1.618s You sent `set color green` to n1.
        2. 1.622s n1 appends entry 11 and sends it to its followers (§5.3). (from 1)
        3. 1.625s n3 appends entry 11 from n1 (§5.3). (from 2)
        4. 1.625s n1 learns that n3's log matches its own up to entry 11 (§5.3). (from 3)
        5. 1.626s Entry 11 is committed because it's on 2 of 3 disks and is from n1's own term (§5.4.2). (from 2, 4)
        6. 1.626s n3 learns that entry 11 is committed (§5.3). (from 5)
        7. 1.626s n3 applies entry 11, `set color green`. (from 3, 6)"#]]
    .assert_eq(&why(KILLED, Question::Key(3, "color".to_string())));
}

#[test]
fn two_leaders_are_traced_back_to_the_second_vote() {
    expect![[r#"
        1. 0.100s n1's election timer expires after 150 ms, so it starts an election for term 1 (§5.2).
        2. 0.105s n2 votes for n1 in term 1 (§5.2). (from 1)
        3. 0.110s n1 counts n2's vote and now has 2 of the 2 votes it needs (§5.2). (from 2)
        4. 0.110s n1 becomes leader of term 1 with 2 of 3 votes (§5.2). (from 1, 3)
        5. 0.130s n3's election timer expires after 150 ms, so it starts an election for term 1 (§5.2).
        6. 0.135s n2 votes for n3 in term 1 because n3's log (term 1, index 1) is at least as up to date as its own (§5.4.1). (from 2, 5)
        7. 0.140s n3 counts n2's vote and now has 2 of the 2 votes it needs (§5.2). (from 6)
        8. 0.140s n3 becomes leader of term 1 with 2 of 3 votes (§5.2). (from 5, 7)
        9. 0.140s A property was violated. election-safety: n1 and n3 both became leader in term 1. (from 4, 8)
        The trace doesn't show a fault that kept n3 from hearing n1, or why n2 voted a second time."#]]
    .assert_eq(&why(TWO_LEADERS, Question::Broken("election-safety")));
}

#[test]
fn a_second_vote_is_traced_back_to_the_restart_in_between() {
    let mut builder = TraceBuilder::new();
    builder.election(1, 2, 1).action("kill n2").action("restart n2").election(3, 2, 1);

    expect![[r#"
        1. 0.002s n1 starts an election for term 1.
        2. 0.004s n2 votes for n1 in term 1 (§5.2). (from 1)
        3. 0.008s n2 is killed and loses everything that wasn't saved to disk.
        4. 0.009s n2 restarts with the data that its program saved. (from 3)
        5. 0.010s n3 starts an election for term 1.
        6. 0.012s n2 votes for n3 in term 1 (§5.2). (from 2, 4, 5)
        7. 0.012s A property was violated. one-vote: n2 has voted for both n1 and n3 in term 1. (from 2, 6)"#]]
    .assert_eq(&why(&builder.text, Question::Broken("one-vote")));
}

#[test]
fn a_replaced_entry_is_traced_back_to_both_leaders() {
    expect![[r#"
        1. 1.000s n1's election timer expires after 1500 ms, so it starts an election for term 1 (§5.2).
        2. 1.050s n2 votes for n1 in term 1 (§5.2). (from 1)
        3. 1.100s n1 counts n2's vote and now has 2 of the 2 votes it needs (§5.2). (from 2)
        4. 1.100s n1 becomes leader of term 1 with 2 of 3 votes (§5.2). (from 1, 3)
        5. 1.100s n1 appends entry 1 and sends it to its followers (§5.3).
        6. 1.150s n2 appends entry 1 from n1 (§5.3). (from 5)
        7. 1.200s n1 learns that n2's log matches its own up to entry 1 (§5.3). (from 6)
        8. 1.200s Entry 1 is committed because it's on 2 of 3 disks and is from n1's own term (§5.4.2). (from 5, 7)
        9. 1.200s Entry 1 of term 1 is committed: set color blue. n1 announces that entries up to 1 are committed. (from 4, 5, 8)
        10. 2.000s n3's election timer expires after 2000 ms, so it starts an election for term 2 (§5.2).
        11. 2.050s n2 votes for n3 in term 2 (§5.2). (from 10)
        12. 2.100s n3 counts n2's vote and now has 2 of the 2 votes it needs (§5.2). (from 11)
        13. 2.100s n3 becomes leader of term 2 with 2 of 3 votes (§5.2). (from 10, 12)
        14. 2.100s n3 appends entry 1 and sends it to its followers (§5.3).
        15. 2.100s n3's entry 1 has term 2: set color red. n3 sends it as the leader of term 2. (from 13, 14)
        16. 2.100s A property was violated. leader-completeness: n3 is leader of term 2 but lacks committed entry 1. (from 9, 15)
        The trace doesn't show the request that led to entry 1."#]]
    .assert_eq(&why(REPLACED, Question::Broken("leader-completeness")));
}

#[test]
fn a_response_is_traced_back_through_messages_of_unknown_kinds() {
    let mut builder = TraceBuilder::new();
    builder.message((2, 1), "Other", 0, "").request(1, "set x 1", 1).response(1, "\"written\"");
    builder.action("kill n1").action("restart n1").request(2, "get x", 2);
    builder.message((3, 2), "Other", 0, "").message((2, 1), "Other", 0, "").message(
        (1, 2),
        "Other",
        0,
        "",
    );
    builder.response(2, r#"{"value":null}"#);

    expect![[r#"
        1. 0.004s You sent `set x 1` to n1.
        2. 0.005s n1 replies to `set x 1`. (from 1)
        3. 0.006s Saved: `x = 1`. (from 2)
        4. 0.007s n1 is killed and loses everything that wasn't saved to disk.
        5. 0.008s n1 restarts with the data that its program saved. (from 4)
        6. 0.009s You sent `get x` to n2.
        7. 0.013s n1 gets a message from n2. (from 6)
        8. 0.015s n2 gets a message from n1. (from 7)
        9. 0.016s n2 replies to `get x`. (from 5, 8)
        10. 0.017s Result of `get x`: Key not found. (from 9)
        11. 0.017s A property was violated. linearizability: no ordering of the clients' operations can explain the response to request 2. (from 3, 10)
        The trace doesn't show what determined n1's response to `set x 1`, or what determined n2's response to `get x`."#]]
    .assert_eq(&why(&builder.text, Question::Broken("linearizability")));
}

#[test]
fn an_explanation_says_which_evidence_the_trace_lacks() {
    let mut builder = TraceBuilder::new();
    builder.event(r#""status":{"node":1,"term":7,"leader":1,"commit_index":4,"last_applied":4}"#);
    let questions = [
        Question::Role(1),
        Question::Term(1),
        Question::Commit(1),
        Question::Vote(1),
        Question::Entry(1, 2),
        Question::Role(2),
        Question::Role(9),
        Question::Broken("one-vote"),
    ];

    expect![[r#"
        1. 0.002s n1 reports that it is the leader in term 7.
        The trace doesn't show a majority of votes for n1.

        1. 0.002s n1 reports that it is in term 7.
        The trace doesn't show how n1 learned of term 7.

        1. 0.002s n1 reports that it has committed entry 4.
        The trace doesn't show that a majority has entry 4.

        The trace doesn't show a vote by n1 in term 7.

        The trace doesn't show entry 2 among n1's latest entries.

        The trace doesn't show n2's role.

        There is no n9 at this point.

        one-vote holds at this point."#]]
    .assert_eq(&questions.map(|it| why(&builder.text, it)).join("\n\n"));
}

/// Lists the questions about a node's state that must have an answer at the current instant.
fn answerable_questions(trace: &Observation) -> Vec<(NodeId, Question)> {
    let view = trace.view();
    let mut questions = Vec::new();
    for node in &view.nodes {
        let id = node.id.0;
        questions.push((node.id, Question::Term(id)));
        if node.voted_for.is_some() {
            questions.push((node.id, Question::Vote(id)));
        }
        if node.commit_index > 0 {
            questions.push((node.id, Question::Commit(id)));
        }
        if view.summary.leader == Some(node.id) {
            questions.push((node.id, Question::Role(id)));
        }
        questions.extend(node.log.iter().map(|entry| (node.id, Question::Entry(id, entry.index))));
    }
    questions
}

#[test]
fn every_explanation_is_a_chain_of_past_events_that_ends_at_the_node_in_question() {
    let mut answered = 0;
    // The small sweep asks after every seventh step of the two long traces.
    for (text, stride) in [(KILLED, 7), (PARTITIONED, 7), (TWO_LEADERS, 1), (REPLACED, 1)] {
        let mut trace = Observation::of_file(text).expect("a trace");
        while (0..sweep::size(stride, 1)).all(|_| trace.apply(Input::Step).is_ok()) {
            let events_so_far = trace.view().clock.events;
            for (node, question) in answerable_questions(&trace) {
                let explanation = ask(&mut trace, question);
                let Ok(steps) = &explanation.answer else { panic!("{explanation:?}") };

                assert_eq!(steps.last().map(|step| step.node), Some(Some(node)), "{explanation:?}");
                for (index, step) in steps.iter().enumerate() {
                    assert!(step.events <= events_so_far, "{explanation:?}");
                    assert!(step.causes.iter().all(|cause| *cause < index), "{explanation:?}");
                }
                answered += 1;
            }
        }
    }

    assert!(answered > sweep::size(700, 5_000), "{answered}");
}

#[test]
fn each_step_in_the_explanation_of_a_future_violation_links_to_its_instant() {
    let mut trace = Observation::of_file(TWO_LEADERS).expect("a trace");
    assert!(trace.checks().iter().all(|check| !check.is_violated()));

    // The violation is still in the future, but it can already be explained.
    let steps = ask(&mut trace, Question::Broken("election-safety")).answer.expect("steps");
    assert!(!trace.is_playing() && steps.len() > 5);

    for step in steps {
        trace.apply(Input::Return(step.spot)).expect("an instant");
        assert_eq!((trace.now(), trace.view().clock.events), (step.at, step.events));
    }
}

#[test]
fn playback_pauses_at_a_violation() {
    let mut trace = Observation::of_file(TWO_LEADERS).expect("a trace");

    // Play for a second. The violation happens at 135 ms.
    (0..10).for_each(|_| trace.advance(RealTime::from_millis(100)));
    assert_eq!((trace.is_playing(), trace.now()), (false, Time::from_micros(135_000)));
}

#[test]
fn the_console_of_a_live_cluster_answers_why_without_the_server() {
    let mut live = Observation::new(Source::Live);
    live.hear(format::read(KILLED).expect("a trace"));

    // `Ok(None)` means that nothing has to be sent to the server.
    assert_eq!(live.apply(Input::Console("why n2 term".to_string())), Ok(None));
    let printed: Vec<_> = live.console(1).map(|line| line.text.clone()).collect();
    assert_eq!(printed.join("\n"), why(KILLED, Question::Term(2)));
    assert!(live.is_playing() && printed.len() > 1);
}

/// Each leader hands over to the next, so that the last one has all others among its causes.
#[test]
fn a_very_long_chain_of_causes_is_truncated() {
    let mut builder = TraceBuilder::new();
    builder.election(1, 2, 1);
    for term in 2..2_000 {
        let (old, new) = if term % 2 == 0 { (1, 2) } else { (2, 1) };
        builder.message((old, new), "TimeoutNow", term - 1, "").message(
            (new, old),
            "Vote",
            term,
            r#","transfer":true"#,
        );
        builder.election(new, old, term);
    }

    let lines = ask(&mut open_at_end(&builder.text), Question::Role(1)).lines();
    assert!((100..120).contains(&lines.len()), "{}", lines.len());
    expect!["1. 19.786s n1 becomes leader of term 1979 with 2 of 3 votes (§5.2). Earlier causes aren't shown."].assert_eq(&lines[0]);
    expect!["101. 19.986s n1 becomes leader of term 1999 with 2 of 3 votes (§5.2). (from 98, 100)"]
        .assert_eq(lines.last().expect("a last step"));
}

/// The trace begins without any vote, so the properties about votes can't be checked at first.
#[test]
fn a_property_that_breaks_later_is_listed_from_the_beginning() {
    let mut builder = TraceBuilder::new();
    builder.election(1, 2, 1).election(3, 2, 1);
    builder.event(r#""violated":{"property":"echo","sentence":"nobody answers"}"#);

    let checks = Observation::of_file(&builder.text).expect("a trace").checks();

    for property in ["election-safety", "one-vote", "echo"] {
        let check = checks.iter().find(|check| check.property == property).expect(property);
        assert!(!check.is_violated(), "{property} isn't violated at the beginning");
    }
}

/// Logs report states, and hardly any messages.
#[test]
fn a_violation_can_be_explained_from_state_reports_alone() {
    let mut builder = TraceBuilder::new();
    let report = |fields: &str| format!(r#""reported":{{{fields}}}"#);
    builder.event(&report(r#""node":1,"role":"candidate","term":2"#));
    builder.event(&report(r#""node":2,"term":2,"vote":1"#));
    builder.event(&report(r#""node":1,"role":"leader","term":2"#));
    builder.event(r#""ended":{"node":2,"said":""}"#).event(r#""started":{"node":2}"#);
    builder.event(&report(r#""node":3,"role":"candidate","term":2"#));
    builder.event(&report(r#""node":2,"term":2,"vote":3"#));
    builder.event(&report(r#""node":3,"role":"leader","term":2"#));

    expect![[r#"
        1. 0.002s n1 starts an election for term 2.
        2. 0.003s n2 votes for n1 in term 2. (from 1)
        3. 0.004s n1 becomes leader of term 2. (from 1, 2)
        4. 0.005s n2's process has exited.
        5. 0.006s n2 starts again. (from 4)
        6. 0.007s n3 starts an election for term 2.
        7. 0.008s n2 votes for n3 in term 2. (from 2, 5, 6)
        8. 0.009s n3 becomes leader of term 2. (from 6, 7)
        9. 0.009s A property was violated. election-safety: n1 and n3 both became leader in term 2. (from 3, 8)
        The trace doesn't show what made n1 start an election, or what made n3 start an election."#]]
    .assert_eq(&why(&builder.text, Question::Broken("election-safety")));
}

#[test]
fn a_vote_is_traced_back_to_its_election_even_if_the_candidate_is_in_a_later_term() {
    let mut builder = TraceBuilder::new();
    // n1 is already in term 2 when n2's vote for term 1 arrives. Then n2 also votes for n3.
    builder.message((1, 2), "Vote", 1, "").message((1, 3), "Vote", 2, "").message(
        (2, 1),
        "VoteResp",
        1,
        "",
    );
    builder.action("kill n2").action("restart n2").election(3, 2, 1).message(
        (2, 3),
        "VoteResp",
        1,
        "",
    );

    let answer = why(&builder.text, Question::Broken("one-vote"));
    expect![[r#"
        1. 0.002s n1 starts an election for term 1.
        2. 0.006s n2 votes for n1 in term 1 (§5.2). (from 1)
        3. 0.008s n2 is killed and loses everything that wasn't saved to disk.
        4. 0.009s n2 restarts with the data that its program saved. (from 3)
        5. 0.010s n3 starts an election for term 1.
        6. 0.012s n2 votes for n3 in term 1 (§5.2). (from 2, 4, 5)
        7. 0.012s A property was violated. one-vote: n2 has voted for both n1 and n3 in term 1. (from 2, 6)"#]].assert_eq(&answer);
    assert!(!answer.contains("that n1 asked"), "{answer}");
}

#[test]
fn a_violation_that_the_trace_itself_reports_is_listed_without_causes() {
    let mut explanations = Vec::new();

    // A property that Kvorum doesn't know is listed as "other".
    for (name, listed) in [("liveness", "liveness"), ("echo", "echo"), ("new", "other")] {
        let mut builder = TraceBuilder::new();
        builder
            .event(&format!(r#""violated":{{"property":"{name}","sentence":"nobody answers"}}"#));

        let checks = open_at_end(&builder.text).checks();
        let broken: Vec<_> = checks
            .iter()
            .filter(|it| it.has_evidence())
            .map(|it| (it.property, it.violation()))
            .collect();
        // The catch-all property has to say which one the trace named.
        let prefix = if listed == name { String::new() } else { format!("{name}: ") };
        let how = format!("{prefix}nobody answers");
        assert_eq!(broken, [(listed, Some((Time::ZERO + Duration::from_millis(2), &*how)))]);

        explanations.push(why(&builder.text, Question::Broken(listed)));
    }

    expect![[r#"
        1. 0.002s A property was violated. liveness: nobody answers.
        The trace doesn't show the causes of this violation, which the tool that wrote the trace reported.

        1. 0.002s A property was violated. echo: nobody answers.
        The trace doesn't show the causes of this violation, which the tool that wrote the trace reported.

        1. 0.002s A property was violated. new: nobody answers.
        The trace doesn't show the causes of this violation, which the tool that wrote the trace reported."#]].assert_eq(&explanations.join("\n\n"));
}
