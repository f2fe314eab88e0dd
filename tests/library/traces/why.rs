//! *Why?* for traces.

use expect_test::expect;
use kvorum_determinism::time::{Duration, RealTime, Time};
use kvorum_playground::view::Explanation;
use kvorum_playground::{Input, ViewSource};
use kvorum_script::Question;
use kvorum_trace::{Observation, Source, format};

use super::{KILLED, PARTITIONED, REPLACED, TWO_LEADERS, TraceBuilder, ended};

fn ask(trace: &mut Observation, question: Question) -> Explanation {
    assert_eq!(trace.apply(Input::Why(question)), Ok(None));
    Explanation::clone(&trace.explanation().expect("an answer, at once"))
}

fn why(text: &str, question: Question) -> String {
    ask(&mut ended(text), question).lines().join("\n")
}

fn leader(text: &str) -> u32 {
    ended(text).view().summary.leader.expect("a leader").0
}

#[test]
fn a_real_leader_goes_back_to_the_fault_that_removed_the_one_before() {
    expect![[r#"
        1. 0.571s n2 is killed and loses everything that wasn't saved to disk.
        2. 1.586s n1's election timer expires after 1046 ms, so it starts a pre-vote for term 3 (thesis §9.6). (from 1)
        3. 1.588s n3 would vote for n1 in term 3 (thesis §9.6). (from 2)
        4. 1.593s n1 wins the pre-vote and starts an election for term 3 (§5.2). (from 2, 3)
        5. 1.597s n3 votes for n1 in term 3 because n1's log (term 2, index 9) is at least as up to date as its own (§5.4.1). (from 4)
        6. 1.597s n1 counts n3's vote and now has 2 of the 2 votes it needs (§5.2). (from 5)
        7. 1.598s n1 becomes leader of term 3 with 2 of 3 votes (§5.2). (from 4, 6)"#]]
    .assert_eq(&why(KILLED, Question::Role(leader(KILLED))));
    expect![[r#"
        1. 0.582s The network is split: n1.
        2. 1.565s n3's election timer expires after 986 ms, so it starts a pre-vote for term 4 (thesis §9.6). (from 1)
        3. 1.573s n2 would vote for n3 in term 4 (thesis §9.6). (from 2)
        4. 1.578s n3 wins the pre-vote and starts an election for term 4 (§5.2). (from 2, 3)
        5. 1.788s n1 steps down as leader because n3 is already in term 4 (§5.1). (from 4)"#]]
    .assert_eq(&why(PARTITIONED, Question::Term(1)));
}

#[test]
fn a_real_value_goes_back_to_its_request() {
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
fn two_leaders_go_back_to_the_second_vote() {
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
fn a_second_vote_goes_back_to_the_restart_in_between() {
    let mut story = TraceBuilder::new();
    story.elects(1, 2, 1).does("kill n2").does("restart n2").elects(3, 2, 1);
    expect![[r#"
        1. 0.002s n1 starts an election for term 1.
        2. 0.004s n2 votes for n1 in term 1 (§5.2). (from 1)
        3. 0.008s n2 is killed and loses everything that wasn't saved to disk.
        4. 0.009s n2 restarts with the data that its program saved. (from 3)
        5. 0.010s n3 starts an election for term 1.
        6. 0.012s n2 votes for n3 in term 1 (§5.2). (from 2, 4, 5)
        7. 0.012s A property was violated. one-vote: n2 has voted for both n1 and n3 in term 1. (from 2, 6)"#]]
    .assert_eq(&why(&story.text, Question::Broken("one-vote")));
}

#[test]
fn a_replaced_entry_goes_back_to_both_leaders() {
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
fn an_answer_goes_back_along_messages_that_are_not_understood() {
    let mut story = TraceBuilder::new();
    story.mail((2, 1), "Other", 0, "").asks(1, "set x 1", 1).answers(1, "\"written\"");
    story.does("kill n1").does("restart n1").asks(2, "get x", 2);
    story.mail((3, 2), "Other", 0, "").mail((2, 1), "Other", 0, "").mail((1, 2), "Other", 0, "");
    story.answers(2, r#"{"value":null}"#);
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
    .assert_eq(&why(&story.text, Question::Broken("linearizability")));
}

#[test]
fn what_was_not_seen_is_said() {
    let mut story = TraceBuilder::new();
    story.tell(r#""status":{"node":1,"term":7,"leader":1,"commit_index":4,"last_applied":4}"#);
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
    .assert_eq(&questions.map(|it| why(&story.text, it)).join("\n\n"));
}

/// Each step names earlier causes, and leads to its event.
#[test]
fn every_answer_at_every_instant_is_a_chain_in_the_past() {
    let mut answered = 0;
    for text in [KILLED, PARTITIONED, TWO_LEADERS, REPLACED] {
        let mut trace = Observation::of_file(text).expect("a trace");
        while trace.apply(Input::Step).is_ok() {
            let view = trace.view();
            for node in &view.nodes {
                let id = node.id.0;
                let mut questions = vec![Question::Term(id)];
                questions.extend(node.voted_for.map(|_| Question::Vote(id)));
                questions.extend((node.commit_index > 0).then_some(Question::Commit(id)));
                questions
                    .extend((view.summary.leader == Some(node.id)).then_some(Question::Role(id)));
                questions.extend(node.log.iter().map(|entry| Question::Entry(id, entry.index)));
                for question in questions {
                    let found = ask(&mut trace, question);
                    let Ok(steps) = &found.answer else { panic!("{found:?}") };
                    assert_eq!(
                        steps.last().map(|step| step.node),
                        Some(Some(node.id)),
                        "{found:?}"
                    );
                    for (place, step) in steps.iter().enumerate() {
                        assert!(step.events <= view.clock.events, "{found:?}");
                        assert!(step.causes.iter().all(|cause| *cause < place), "{found:?}");
                    }
                    answered += 1;
                }
            }
        }
    }
    assert!(answered > 5_000, "{answered}");
}

#[test]
fn a_step_leads_to_its_instant_and_a_later_break_is_explained_before_it() {
    let mut trace = Observation::of_file(TWO_LEADERS).expect("a trace");
    assert!(trace.verdicts().iter().all(|verdict| verdict.broken.is_none()));
    let steps = ask(&mut trace, Question::Broken("election-safety")).answer.expect("steps");
    assert!(!trace.is_playing() && steps.len() > 5);
    for step in steps {
        trace.apply(Input::Return(step.spot)).expect("an instant");
        assert_eq!((trace.now(), trace.view().clock.events), (step.at, step.events));
    }
}

#[test]
fn a_recording_stops_where_a_property_breaks() {
    let mut trace = Observation::of_file(TWO_LEADERS).expect("a trace");
    (0..10).for_each(|_| trace.advance(RealTime::from_millis(100)));
    assert_eq!((trace.is_playing(), trace.now()), (false, Time::from_micros(135_000)));
}

#[test]
fn the_console_of_a_live_cluster_answers_without_the_hub() {
    let mut live = Observation::new(Source::Live);
    live.hear(format::read(KILLED).expect("a trace"));
    assert_eq!(live.apply(Input::Console("why n2 term".to_string())), Ok(None));
    let printed: Vec<_> = live.console(1).map(|line| line.text.clone()).collect();
    assert_eq!(printed.join("\n"), why(KILLED, Question::Term(2)));
    assert!(live.is_playing() && printed.len() > 1);
}

/// Each leader hands over to the next, so that the last one has all others among its causes.
#[test]
fn an_endless_chain_is_cut_off() {
    let mut story = TraceBuilder::new();
    story.elects(1, 2, 1);
    for term in 2..2_000 {
        let (old, new) = if term % 2 == 0 { (1, 2) } else { (2, 1) };
        story.mail((old, new), "TimeoutNow", term - 1, "").mail(
            (new, old),
            "Vote",
            term,
            r#","transfer":true"#,
        );
        story.elects(new, old, term);
    }
    let lines = ask(&mut ended(&story.text), Question::Role(1)).lines();
    assert!((100..120).contains(&lines.len()), "{}", lines.len());
    assert!(lines[0].ends_with("Earlier causes aren't shown."), "{}", lines[0]);
    assert!(lines.last().is_some_and(|line| line.contains("n1 becomes leader of term 1999")));
}

/// The trace begins without any vote, so the properties about votes can't be checked at first.
#[test]
fn a_property_that_breaks_later_is_listed_from_the_beginning() {
    let mut story = TraceBuilder::new();
    story.elects(1, 2, 1).elects(3, 2, 1);
    let verdicts = Observation::of_file(&story.text).expect("a trace").verdicts();
    let listed: Vec<_> = verdicts.iter().map(|it| (it.property, it.broken.is_some())).collect();
    assert_eq!(listed, [("election-safety", false), ("one-vote", false)]);
}

/// Logs report states, and hardly any messages.
#[test]
fn reports_of_nodes_explain_each_other() {
    let mut story = TraceBuilder::new();
    let report = |fields: &str| format!(r#""reported":{{{fields}}}"#);
    story.tell(&report(r#""node":1,"role":"candidate","term":2"#));
    story.tell(&report(r#""node":2,"term":2,"vote":1"#));
    story.tell(&report(r#""node":1,"role":"leader","term":2"#));
    story.tell(r#""ended":{"node":2,"said":""}"#).tell(r#""started":{"node":2}"#);
    story.tell(&report(r#""node":3,"role":"candidate","term":2"#));
    story.tell(&report(r#""node":2,"term":2,"vote":3"#));
    story.tell(&report(r#""node":3,"role":"leader","term":2"#));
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
    .assert_eq(&why(&story.text, Question::Broken("election-safety")));
}

#[test]
fn a_vote_goes_back_to_a_candidate_that_has_moved_on() {
    let mut story = TraceBuilder::new();
    story.mail((1, 2), "Vote", 1, "").mail((1, 3), "Vote", 2, "").mail((2, 1), "VoteResp", 1, "");
    story.does("kill n2").does("restart n2").elects(3, 2, 1).mail((2, 3), "VoteResp", 1, "");
    let answer = why(&story.text, Question::Broken("one-vote"));
    assert!(answer.contains("n1 starts an election for term 1"), "{answer}");
    assert!(!answer.contains("that n1 asked"), "{answer}");
}

#[test]
fn a_violation_that_only_the_writer_has_seen_is_a_verdict() {
    for (name, listed) in [("liveness", "liveness"), ("echo", "echo"), ("new", "other")] {
        let mut story = TraceBuilder::new();
        story.tell(&format!(r#""violated":{{"property":"{name}","sentence":"nobody answers"}}"#));
        let verdicts = ended(&story.text).verdicts();
        let broken: Vec<_> = verdicts.iter().map(|it| (it.property, it.broken.clone())).collect();
        let how = (Time::ZERO + Duration::from_millis(2), format!("{name}: nobody answers"));
        assert_eq!(broken, [(listed, Some(how))]);
        assert!(why(&story.text, Question::Broken(listed)).contains("doesn't show the causes"));
    }
}
