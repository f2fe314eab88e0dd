//! Checking responses, and what the feedback says about them.

use expect_test::expect;
use test_support::sweep;

use super::{all_problems, append_parts, feedback, generate, problem, problems, set_of};
use crate::{
    AppendResponse, EntryId, Error, Input, Kind, LeaderResponse, Mark, Misconception, NodeId,
    Outcome, PossibleResponse, Problem, ProblemId, Question, Response, Role, SafeResponse,
    Violation, VoteResponse, WinnersResponse,
};

/// The `Append` scenario in which the follower already has the entries in the request, and more.
const DELAYED_MESSAGE: u32 = 5;

/// The key, and every response that differs from it in one choice.
pub(super) fn key_and_near_misses(problem: &Problem) -> Vec<Response> {
    // Every small number, and one that might cause an overflow.
    let numbers = || (0..=9).chain([u32::MAX]).map(Some);

    let mut all = vec![problem.key().clone()];
    match (problem.question(), problem.key().clone()) {
        (Question::Vote(question), Response::Vote(key)) => {
            let votes = question.node.nodes().map(Some).chain([None]);
            let changed = numbers()
                .map(|current_term| VoteResponse { current_term, ..key })
                .chain(votes.map(|voted_for| VoteResponse { voted_for, ..key }))
                .chain(Role::ALL.map(|role| VoteResponse { role, ..key }))
                .chain([VoteResponse { vote_granted: key.vote_granted.map(|it| !it), ..key }]);
            all.extend(changed.map(Response::Vote));
        }
        (Question::Append(question), Response::Append(key)) => {
            let mut edit = |change: &dyn Fn(&mut AppendResponse)| {
                let mut response = key.clone();
                change(&mut response);
                all.push(Response::Append(response));
            };
            edit(&|response| response.success = response.success.map(|success| !success));
            for number in numbers() {
                edit(&|response| response.current_term = number);
            }
            for number in numbers() {
                edit(&|response| response.commit_index = number);
            }
            for index in 1..=question.node.last_index() {
                edit(&|response| response.toggle_deleted(index));
            }
            for (index, _) in question.request.indexed_entries() {
                edit(&|response| response.toggle_taken(index));
            }
        }
        (Question::Leader(question), Response::Leader(key)) => {
            let match_index = key.match_index.or(Some(0));
            let key = LeaderResponse {
                match_index,
                next_index: key.next_index.or(question.next_index),
                ..key
            };
            let changed = numbers()
                .map(|current_term| LeaderResponse { current_term, ..key })
                .chain(numbers().map(|commit_index| LeaderResponse { commit_index, ..key }))
                .chain(numbers().map(|match_index| LeaderResponse { match_index, ..key }))
                .chain(numbers().map(|next_index| LeaderResponse { next_index, ..key }))
                .chain(Role::ALL.map(|role| LeaderResponse { role, ..key }));
            all.extend(changed.map(Response::Leader));
        }
        (Question::Winners(logs), Response::Winners(key)) => {
            all.extend(logs.rows.iter().map(|row| {
                let mut response = key.clone();
                response.toggle(row.id);
                response.nodes.get_or_insert_default();
                Response::Winners(response)
            }));
        }
        (Question::Safe(logs), Response::Safe(key)) => {
            all.extend(logs.entries().into_iter().map(|entry| {
                let mut response = key.clone();
                response.toggle(entry);
                response.entries.get_or_insert_default();
                Response::Safe(response)
            }));
        }
        _ => all.extend(all_possibility_responses()),
    }
    all
}

fn all_possibility_responses() -> Vec<Response> {
    let verdict = |violation: Option<Violation>| {
        Response::Possible(PossibleResponse { possible: Some(violation.is_none()), violation })
    };
    Violation::ALL.map(Some).into_iter().chain([None]).map(verdict).collect()
}

/// The answer that a student with each applicable misconception would give.
fn answers_by_misconception(problem: &Problem) -> impl Iterator<Item = (Misconception, Response)> {
    Misconception::ALL.iter().filter_map(|it| Some((*it, it.solve(problem.question())?)))
}

#[test]
fn feedback_marks_a_missed_step_only_for_a_wrong_answer() {
    for problem in all_problems(sweep::size(3, 100)) {
        assert!(feedback(&problem, problem.key()).is_correct, "{:?}", problem.id());

        let mistaken = answers_by_misconception(&problem).map(|(_, answer)| answer);
        for response in key_and_near_misses(&problem).into_iter().chain(mistaken) {
            assert_feedback_is_consistent(&problem, &response);
        }
    }
}

fn assert_feedback_is_consistent(problem: &Problem, response: &Response) {
    let feedback = feedback(problem, response);
    let context = (problem.id(), response, &feedback);

    // A wrong answer has one `FirstMissed` step, and any later misses are `Missed`.
    let marks = feedback.steps.iter().map(|step| step.mark);
    let misses: Vec<Mark> = marks.filter(|mark| *mark != Mark::Followed).collect();
    if feedback.is_correct {
        assert_eq!(misses, [], "{context:#?}");
    } else {
        assert_eq!(misses.first(), Some(&Mark::FirstMissed), "{context:#?}");
        assert!(misses[1..].iter().all(|mark| *mark == Mark::Missed), "{context:#?}");
    }

    // The rest of the feedback agrees with the steps.
    assert_eq!(feedback.wrong_inputs.is_empty(), feedback.is_correct, "{context:#?}");
    assert_eq!(feedback.headline.starts_with("Not quite"), !feedback.is_correct);
    assert!(!feedback.explanation.is_empty(), "{context:#?}");
    assert!(!feedback.answer.is_empty(), "{context:#?}");
}

#[test]
fn the_diagnosed_misconception_reproduces_the_wrong_answer() {
    for problem in all_problems(sweep::size(3, 100)) {
        for (misconception, answer) in answers_by_misconception(&problem) {
            let feedback = feedback(&problem, &answer);

            // A misconception can lead to the right answer by chance, and two can lead to the same
            // wrong one.
            let Some(diagnosed) = feedback.misconception else {
                assert!(feedback.is_correct, "{misconception:?} in {:?}", problem.id());
                continue;
            };
            assert!(!feedback.is_correct);
            assert_eq!(diagnosed.solve(problem.question()), Some(answer), "{:?}", problem.id());
        }
    }
}

#[test]
fn every_misconception_is_diagnosed_within_20_problems() {
    for seed in 0..sweep::size(4, 100) {
        for kind in Kind::ALL {
            let mut undiagnosed = Misconception::ALL.to_vec();
            undiagnosed.retain(|misconception| misconception.kind() == kind);

            // Answer each problem as a student with each misconception would.
            let ids = set_of(20, kind).with_seed(seed).problem_ids();
            for problem in ids.into_iter().map(generate) {
                for (misconception, answer) in answers_by_misconception(&problem) {
                    if feedback(&problem, &answer).misconception == Some(misconception) {
                        undiagnosed.retain(|other| *other != misconception);
                    }
                }
            }

            assert_eq!(undiagnosed, [], "seed {seed}");
        }
    }
}

/// Answers that take no understanding. The same position always holds the same strategy.
fn fixed_strategies(problem: &Problem) -> Vec<Response> {
    // A problem about a message involves two decisions, which each strategy always makes the same
    // way.
    let choices = [(false, false), (false, true), (true, false), (true, true)];
    match (problem.question(), problem.initial_response()) {
        (Question::Vote(question), Response::Vote(initial)) => {
            let strategy = |(grants, adopts_term): (bool, bool)| {
                let mut response = VoteResponse { vote_granted: Some(grants), ..initial };
                if adopts_term {
                    response.current_term = initial.current_term.max(Some(question.request.term));
                    response.role = Role::Follower;
                    response.voted_for = None;
                }
                if grants {
                    response.voted_for = Some(question.request.candidate_id);
                }
                Response::Vote(response)
            };
            choices.map(strategy).into()
        }
        (Question::Append(question), Response::Append(initial)) => {
            let strategy = |(accepts, copies): (bool, bool)| {
                let mut response = AppendResponse { success: Some(accepts), ..initial.clone() };
                response.current_term = initial.current_term.max(Some(question.request.term));
                if copies {
                    response.taken =
                        question.request.indexed_entries().map(|(index, _)| index).collect();
                    response.commit_index = Some(question.request.leader_commit);
                }
                Response::Append(response)
            };
            choices.map(strategy).into()
        }
        (Question::Leader(question), Response::Leader(initial)) => {
            let last = Some(question.request.last_index());
            let strategy = |(matches, commits): (bool, bool)| {
                Response::Leader(LeaderResponse {
                    match_index: if matches { last } else { initial.match_index },
                    commit_index: if commits { last } else { initial.commit_index },
                    ..initial
                })
            };
            choices.map(strategy).into()
        }
        (Question::Winners(logs), _) => {
            let marks =
                [logs.nodes_where(|_| true), logs.nodes_where(|row| !row.is_down), Vec::new()];
            marks.map(|nodes| Response::Winners(WinnersResponse { nodes: Some(nodes) })).into()
        }
        (Question::Safe(logs), _) => {
            let on_majority = logs.entries_where(|entry| logs.copies(entry) >= logs.majority());
            let marks =
                [logs.entries(), logs.entries_where(|it| it.index == 1), on_majority, Vec::new()];
            marks.map(|entries| Response::Safe(SafeResponse { entries: Some(entries) })).into()
        }
        _ => all_possibility_responses(),
    }
}

fn problems_in_sets_of_8(kind: Kind, set_count: u64) -> Vec<Problem> {
    (0..set_count)
        .flat_map(|seed| set_of(8, kind).with_seed(seed).problem_ids())
        .map(generate)
        .collect()
}

#[test]
fn no_fixed_strategy_scores_above_60_percent() {
    for kind in Kind::ALL {
        // Count the problems that each strategy solves, such as "always grant the vote."
        let problems = problems_in_sets_of_8(kind, sweep::size(12, 200));
        let mut scores = vec![0; fixed_strategies(&problems[0]).len()];
        for problem in &problems {
            for (score, response) in scores.iter_mut().zip(fixed_strategies(problem)) {
                if feedback(problem, &response).is_correct {
                    *score += 1;
                }
            }
        }

        for score in scores {
            let percent = 100 * score / problems.len();
            assert!(percent <= 60, "{kind:?}: {score} of {}", problems.len());
        }
    }
}

#[test]
fn applying_only_half_of_a_rule_scores_at_most_70_percent() {
    for half_rule in [
        Misconception::VotersCompareLastTerms,
        Misconception::VotersCompareLengths,
        Misconception::OnlyTheNewestLogWins,
        Misconception::LongestLogWins,
        Misconception::OnlyTheSameIndexMatters,
        Misconception::CommitUpToLogLength,
    ] {
        let problems = problems_in_sets_of_8(half_rule.kind(), sweep::size(25, 200));
        let gives_key = |problem: &&Problem| {
            half_rule.solve(problem.question()).as_ref() == Some(problem.key())
        };

        let percent = 100 * problems.iter().filter(gives_key).count() / problems.len();
        assert!(percent <= 70, "{half_rule:?}: {percent}%");
    }
}

#[test]
fn changing_one_input_of_the_key_marks_at_most_one_input_as_wrong() {
    for problem in all_problems(2) {
        for response in key_and_near_misses(&problem) {
            let mut wrong = feedback(&problem, &response).wrong_inputs;

            // These two change along with another input.
            wrong.retain(|input| !matches!(input, Input::NoneOfThem | Input::Violation));
            assert!(wrong.len() <= 1, "{:?}: {wrong:?}", problem.id());
        }
    }
}

#[test]
fn only_the_unsafe_entry_in_a_selection_is_marked_as_wrong() {
    let problem = problem(Kind::Safe, 3, 4242);
    let Question::Safe(logs) = problem.question() else { panic!("wrong kind") };

    // In this problem, the first two entries of the second log are safe, but the third isn't.
    let entries: Vec<EntryId> = logs.rows[1].entries().take(3).collect();
    let response = Response::Safe(SafeResponse { entries: Some(entries.clone()) });

    assert_eq!(feedback(&problem, &response).wrong_inputs, [Input::SafeEntry(entries[2])]);
}

/// The first problem of this kind whose answer has three entries or nodes.
fn problem_with_three_marks(kind: Kind) -> Problem {
    let has_three_marks = |problem: &Problem| match problem.key() {
        Response::Safe(SafeResponse { entries: Some(entries) }) => entries.len() == 3,
        Response::Winners(WinnersResponse { nodes: Some(nodes) }) => nodes.len() == 3,
        _ => false,
    };
    problems(kind, 5).find(has_three_marks).unwrap()
}

#[test]
fn the_headline_does_not_present_one_safe_entry_as_the_whole_answer() {
    let problem = problem_with_three_marks(Kind::Safe);
    let Response::Safe(SafeResponse { entries: Some(safe) }) = problem.key() else {
        panic!("wrong kind");
    };
    let headline = |marked: &[EntryId]| {
        let response = Response::Safe(SafeResponse { entries: Some(marked.to_vec()) });
        feedback(&problem, &response).headline
    };

    expect!["Not quite: entries 1 to 3 are safe."].assert_eq(&headline(&[]));
    expect!["Not quite: entries 1 to 3 are safe."].assert_eq(&headline(&safe[..1]));
    expect!["Not quite: entry 3 from term 2 is safe too."].assert_eq(&headline(&safe[..2]));
}

#[test]
fn the_headline_does_not_present_one_winner_as_the_whole_answer() {
    let problem = problem_with_three_marks(Kind::Winners);
    let Response::Winners(WinnersResponse { nodes: Some(winners) }) = problem.key() else {
        panic!("wrong kind");
    };
    let [first, second, _] = winners[..] else { panic!("wrong number of winners") };
    let headline = |marked: &[NodeId]| {
        let response = Response::Winners(WinnersResponse { nodes: Some(marked.to_vec()) });
        feedback(&problem, &response).headline
    };

    expect!["Not quite: n2, n3, and n5 can win."].assert_eq(&headline(&[]));
    expect!["Not quite: n2 and n5 can win too."].assert_eq(&headline(&[second]));
    expect!["Not quite: n5 can win too."].assert_eq(&headline(&[first, second]));
}

#[test]
fn deleting_the_entries_after_a_delayed_request_is_diagnosed() {
    let problem = problem(Kind::Append, DELAYED_MESSAGE, 1);
    let (question, key) = append_parts(&problem);

    // The student wrongly deletes everything after the request's last entry.
    let first = question.request.last_index() + 1;
    let deleted = (first..=question.node.last_index()).collect();
    let feedback = feedback(&problem, &Response::Append(AppendResponse { deleted, ..key.clone() }));

    expect!["Not quite: entry 4 must stay."].assert_eq(&feedback.headline);
    assert_eq!(feedback.misconception, Some(Misconception::DeleteAfterPrevLogIndex));
    let marks: Vec<Mark> = feedback.steps.iter().map(|step| step.mark).collect();
    assert_eq!(
        marks,
        [Mark::Followed, Mark::Followed, Mark::FirstMissed, Mark::Followed, Mark::Followed]
    );
}

#[test]
fn replacing_an_entry_with_an_identical_one_is_accepted() {
    let problem = problem(Kind::Append, DELAYED_MESSAGE, 1);
    let (question, key) = append_parts(&problem);

    // Deleting an entry and taking its copy from the request still results in the right log.
    let index = vec![question.request.last_index()];
    let replaced = AppendResponse { deleted: index.clone(), taken: index, ..key.clone() };

    assert!(feedback(&problem, &Response::Append(replaced)).is_correct);
}

#[test]
fn next_index_may_drop_by_one_or_follow_the_hint() {
    let mut saw_two_valid_answers = false;
    for problem in problems(Kind::Leader, 5) {
        let (Question::Leader(question), Response::Leader(key)) =
            (problem.question(), problem.key())
        else {
            panic!("wrong kind");
        };

        // Only the problems with a rejection have a hint.
        let Some((old_next_index, hint)) = question.next_index.zip(question.reply.hint) else {
            continue;
        };
        let accepts = |next| {
            let response = LeaderResponse { next_index: Some(next), ..*key };
            feedback(&problem, &Response::Leader(response)).is_correct
        };

        assert!(accepts(old_next_index - 1));
        assert!(accepts(hint.conflict_index));
        assert!(!accepts(old_next_index), "nextIndex has to drop");
        assert!(!accepts(hint.conflict_index - 1), "it can't drop below the hint");

        if hint.conflict_index < old_next_index - 1 {
            saw_two_valid_answers = true;
        }
    }

    assert!(saw_two_valid_answers, "in every problem, the hint only goes back by one");
}

#[test]
fn an_unfilled_form_is_incomplete_rather_than_wrong() {
    for problem in all_problems(1) {
        let mut response = problem.initial_response();

        // This form starts out filled in, so clear one of its fields.
        if let Response::Leader(leader) = &mut response {
            leader.commit_index = None;
        }

        assert!(matches!(problem.check(&response), Ok(Outcome::Incomplete(_))), "{response:?}");
    }
}

#[test]
fn calling_logs_impossible_without_a_reason_is_incomplete() {
    let no_reason = Response::Possible(PossibleResponse { possible: Some(false), violation: None });

    assert!(matches!(problem(Kind::Possible, 1, 1).check(&no_reason), Ok(Outcome::Incomplete(_))));
}

#[test]
fn a_response_that_does_not_fit_the_problem_is_an_error() {
    let append = |deleted: &[u32], taken: &[u32]| {
        Response::Append(AppendResponse {
            success: Some(true),
            current_term: Some(1),
            commit_index: Some(1),
            deleted: deleted.into(),
            taken: taken.into(),
        })
    };
    let vote_for_unknown_node = VoteResponse {
        vote_granted: Some(true),
        current_term: Some(1),
        voted_for: Some(NodeId(9)),
        role: Role::Follower,
    };
    let no_entry = EntryId { index: 0, term: 0 };

    // The first response has the wrong kind. The others list nodes or entries that don't exist.
    for (kind, response) in [
        (Kind::Vote, append(&[], &[])),
        (Kind::Vote, Response::Vote(vote_for_unknown_node)),
        (Kind::Append, append(&[0], &[])),
        (Kind::Append, append(&[1; 1000], &[])),
        (Kind::Append, append(&[], &[u32::MAX])),
        (Kind::Winners, Response::Winners(WinnersResponse { nodes: Some(vec![NodeId(0)]) })),
        (Kind::Safe, Response::Safe(SafeResponse { entries: Some(vec![no_entry]) })),
    ] {
        assert_eq!(problem(kind, 0, 0).check(&response), Err(Error::DamagedResponse));
    }
}

#[test]
fn a_response_round_trips_through_json_and_20_bytes_of_postcard() {
    for problem in all_problems(1) {
        let json = serde_json::to_string(problem.key()).unwrap();
        assert_eq!(serde_json::from_str::<Response>(&json).unwrap(), *problem.key());

        let bytes = postcard::to_vec(problem.key()).unwrap();
        assert!(bytes.len() <= 20);
        assert_eq!(postcard::from_bytes::<Response>(&bytes).unwrap(), *problem.key());
    }
}

#[test]
fn checking_a_response_with_a_corrupted_byte_does_not_panic() {
    for problem in all_problems(1) {
        let bytes = postcard::to_vec(problem.key()).unwrap();

        for position in 0..bytes.len() {
            for byte in [0, 1, 7, 255] {
                let mut damaged = bytes.clone();
                damaged[position] = byte;

                if let Ok(response) = postcard::from_bytes::<Response>(&damaged) {
                    assert!(matches!(
                        problem.check(&response),
                        Ok(_) | Err(Error::DamagedResponse)
                    ));
                }
            }
        }
    }
}

/// The mistake is to trust an entry that has no rival at its own index. The same belief can also
/// make a student distrust a safe entry, so its description has to cover both.
#[test]
fn looking_only_at_an_entrys_own_index_is_described_as_such() {
    let problem = generate(ProblemId { version: 2, kind: Kind::Safe, scenario: 11, seed: 454_466 });
    let answer = Misconception::OnlyTheSameIndexMatters.solve(problem.question()).unwrap();

    let diagnosed = feedback(&problem, &answer).misconception.unwrap();

    expect!["whether an entry on a majority is safe depends only on the terms at its own index"]
        .assert_eq(diagnosed.belief());
}
