//! Challenges: each can be solved, is not solved by itself, and nothing passes that does not reach
//! the goal.

use std::rc::Rc;

use kvorum_determinism::time::Time;
use kvorum_playground::{Input, Playground, Speed};
use kvorum_script::recording::RunPosition;

use super::{FRAME, HEAD, finish_job, in_real_time, type_line};
use crate::{
    Attempt, CHALLENGES, Challenge, CourseError, GradingError, Solutions, check_challenge, grade,
    try_solution,
};

fn challenges() -> impl Iterator<Item = (&'static str, Rc<Challenge>)> {
    CHALLENGES.iter().map(|entry| {
        let challenge = Challenge::parse(entry.text);
        (entry.id, Rc::new(challenge.unwrap_or_else(|why| panic!("{}: {why}", entry.id))))
    })
}

fn play_frames(attempt: &mut Attempt, playground: &mut Playground, frames: u32) {
    for _ in 0..frames {
        playground.apply(Input::Advance(FRAME)).unwrap();
        attempt.look(playground);
    }
}

#[test]
fn each_challenge_is_solved_by_its_solution_and_not_by_waiting() {
    for (id, challenge) in challenges() {
        assert_eq!(challenge.id().as_str(), id);
        assert!((2..=4).contains(&challenge.hints.len()), "{id}");
        assert!(!challenge.heading.after.is_empty() && challenge.notes.len() < 9, "{id}");

        let sound = check_challenge(&challenge).unwrap_or_else(|why| panic!("{id}: {why}"));
        assert!(sound.actions <= challenge.par, "{id}: {sound:?}, par {}", challenge.par);
        let (solved, recording, end) = try_solution(&challenge).unwrap();
        assert_eq!(solved.actions, challenge.par, "{id}");
        assert_eq!(grade(&challenge, &recording, end), Ok(solved), "{id}");
    }
}

#[test]
fn a_counterexample_challenge_depends_on_the_one_rule_that_it_turns_off() {
    let entries: Vec<_> =
        CHALLENGES.iter().filter(|entry| entry.chapter() == "breaking-the-rules").collect();
    assert_eq!(entries.len(), 4);

    for entry in entries {
        let (switches, other_lines): (Vec<_>, Vec<_>) =
            entry.text.lines().partition(|line| line.starts_with("rule "));
        assert_eq!(switches.len(), 1, "{}", entry.id);

        let with_rule = Rc::new(Challenge::parse(&other_lines.join("\n")).unwrap());
        with_rule.play_set_up(&mut Playground::new(1, 1)).expect(entry.id);
        let is_solved = try_solution(&with_rule).is_ok_and(|(grade, ..)| grade.solved.is_some());
        assert!(!is_solved, "{}", entry.id);
    }
}

#[test]
fn what_is_forbidden_is_refused_and_never_graded() {
    for (id, challenge) in challenges() {
        let Some(permission) = &challenge.permission else { continue };
        let mut playground = Playground::new(1, 1);
        let start = challenge.play_set_up(&mut playground).unwrap();
        for line in ["kill n1", "rule no-op off", "timeout n2", "transfer n2", "heal", "set a b"] {
            let Ok(Some(kvorum_script::Command::Act { action, .. })) =
                kvorum_script::parse_command(line)
            else {
                panic!("{line}")
            };
            if !permission.allows(&action) {
                let refused = playground.apply(Input::Act(action.clone()));
                assert!(refused.is_err(), "{id}: {line}");
                let mut recording = start.recording.clone();
                let when = start.position.instant;
                recording.actions.push(kvorum_script::recording::TimedAction { when, action });
                let end = RunPosition { done: recording.actions.len(), ..start.position };
                let graded = grade(&challenge, &recording, end);
                assert!(matches!(graded, Err(GradingError::NotPermitted(_))), "{id}: {line}");
            }
        }
    }
}

fn small() -> Rc<Challenge> {
    let text = format!(
        "{HEAD}#challenge\ncluster 3 seed 1\ntimeout n1\nset color blue\n#: Make n2 lead.\n\
         #goal n2 leads :: now n2 leads\n#goal never n1 is down\n#goal once no leader\n\
         #allow transfer kill restart\n#limit 3 actions\n#within 10s\n#solution\ntransfer n2\n\
         wait until n2 leads\n"
    );
    Rc::new(Challenge::parse(&text).unwrap())
}

/// Types the lines after the start, and lets time pass after each.
fn played(challenge: &Rc<Challenge>, lines: &[&str]) -> (Attempt, Playground) {
    let mut playground = in_real_time(5, 5);
    let mut attempt = Attempt::begin(Rc::clone(challenge), &mut playground).unwrap();
    assert_eq!(playground.speed(), Speed::new(1_000));
    for line in lines {
        type_line(&mut playground, line);
        playground.apply(Input::Play).unwrap();
        play_frames(&mut attempt, &mut playground, 100);
    }
    (attempt, playground)
}

#[test]
fn an_attempt_says_which_goals_are_met_and_what_was_spent() {
    let challenge = small();
    let (mut attempt, playground) = played(&challenge, &[]);
    let view = attempt.view();
    assert_eq!((view.grade.goals, view.grade.actions), (vec![false, true, false], 0));
    assert!(!playground.is_playing());

    let (mut attempt, mut playground) = played(&challenge, &["transfer n2"]);
    let view = attempt.view();
    assert_eq!(view.grade.goals, [true, true, true]);
    let solved = view.solved.unwrap();
    assert_eq!(solved.actions, 1);
    let answer = attempt.answer().unwrap();
    assert_eq!(answer.grade(&challenge).unwrap().solved, Some(solved));
    let mut watching = Playground::new(5, 9);
    watching.apply(Input::Open(Box::new(answer.to_watch().into()))).unwrap();
    finish_job(&mut watching);
    assert_eq!(Some(watching.digest()), answer.run.digest, "it opens where it was solved");

    // After undo the goal is not met, but the challenge stays solved.
    playground.apply(Input::Undo).unwrap();
    attempt.look(&playground);
    let view = attempt.view();
    assert_eq!((view.grade.goals[0], view.solved), (false, Some(solved)));
}

/// Plays these lines in a challenge, takes `hints` hints, and adds the answer to `solutions`.
fn solve(solutions: &mut Solutions, challenge: &Rc<Challenge>, lines: &[&str], hints: usize) {
    let (mut attempt, _) = played(challenge, lines);
    (0..hints).for_each(|_| attempt.take_hint());
    solutions.add(&attempt.answer().unwrap(), attempt.view().solved.unwrap());
}

#[test]
fn the_best_solution_of_each_challenge_can_be_handed_in_later() {
    let challenge = small();
    let mut solutions = Solutions::default();
    solve(&mut solutions, &challenge, &["transfer n3", "transfer n2"], 0);
    let kept = Solutions::parse(&solutions.to_text()).unwrap();
    assert_eq!(kept, solutions);
    let answers = kept.answers();
    let solved = answers[0].grade(&challenge).unwrap().solved.unwrap();
    assert_eq!((answers.len(), solved.actions), (1, 2));
    solve(&mut solutions, &challenge, &["transfer n2"], 1);
    solve(&mut solutions, &challenge, &["transfer n3", "transfer n2"], 0);
    let best = &solutions.answers()[0];
    assert_eq!(best.grade(&challenge).unwrap().solved.unwrap().actions, 1);

    // Another challenge, and another text of the first.
    let mut also = |from: &str, to: &str| {
        let other = Rc::new(Challenge::parse(&challenge.text.replace(from, to)).unwrap());
        solve(&mut solutions, &other, &["transfer n3", "transfer n2"], 0);
        solutions.answers().iter().map(|answer| answer.challenge.to_string()).collect::<Vec<_>>()
    };
    assert_eq!(also("#id t", "#id u"), ["u", "t"]);
    assert_eq!(also("# x", "# y"), ["t", "u"]);
    assert_eq!(solutions.answers()[0].run.recording.actions.len(), best_length(&challenge) + 1);
    for (from, to) in [("{", "["), (":1,", ":7,"), ("\"t\"", "\"T\"")] {
        assert_eq!(Solutions::parse(&solutions.to_text().replacen(from, to, 1)), None, "{from}");
    }
}

/// The number of actions of the shortest solution, with those of the set-up.
fn best_length(challenge: &Rc<Challenge>) -> usize {
    try_solution(challenge).unwrap().1.actions.len()
}

#[test]
fn what_breaks_a_goal_or_a_limit_is_not_passed() {
    let challenge = small();
    for lines in [&["kill n1"][..], &["transfer n3", "transfer n1", "transfer n3", "transfer n2"]] {
        let (mut attempt, playground) = played(&challenge, lines);
        assert_eq!(attempt.view().solved, None, "{lines:?}");
        let graded = grade(&challenge, playground.recording(), playground.spot().position).unwrap();
        assert_eq!(graded.solved, None, "{lines:?}");
    }
}

#[test]
fn a_solution_that_is_shown_is_not_the_visitors() {
    let challenge = small();
    let (mut attempt, mut playground) = played(&challenge, &["transfer n3"]);
    attempt.show_solution(&mut playground).unwrap();
    play_frames(&mut attempt, &mut playground, 1_000);
    let view = attempt.view();
    assert!(view.grade.solved.is_some() && view.solved.is_none() && view.was_shown);
    attempt.begin_again(&mut playground);
    finish_job(&mut playground);
    attempt.look(&playground);
    assert_eq!(attempt.view().grade.actions, 0);
    type_line(&mut playground, "transfer n2");
    playground.apply(Input::Play).unwrap();
    play_frames(&mut attempt, &mut playground, 200);
    assert!(attempt.view().solved.is_some());
    assert!(attempt.answer().unwrap().watched, "begun again or not");
    // Starting over allows a better solution.
    attempt.begin_again(&mut playground);
    assert_eq!(attempt.view().solved, None);
}

#[test]
fn an_altered_recording_passes_only_if_it_reaches_the_goal_by_itself() {
    let challenge = small();
    let (_, recording, end) = try_solution(&challenge).unwrap();
    let start = challenge.play_set_up(&mut Playground::new(1, 1)).unwrap();
    let own = start.recording.actions.len();
    let graded = |change: &dyn Fn(&mut kvorum_script::recording::Recording, &mut RunPosition)| {
        let (mut recording, mut end) = (recording.clone(), end);
        change(&mut recording, &mut end);
        grade(&challenge, &recording, end)
    };
    assert!(graded(&|_, _| {}).unwrap().solved.is_some());
    assert_eq!(
        graded(&|recording, _| recording.cluster_config.seed = 2),
        Err(GradingError::OtherStart)
    );
    assert_eq!(
        graded(&|recording, _| drop(recording.actions.remove(0))),
        Err(GradingError::OtherStart)
    );
    let late = graded(&|recording, _| recording.actions[own].when.at = Time::from_micros(1));
    assert!(late.is_err(), "{late:?}");
    assert_eq!(graded(&|_, end| end.instant.events += 1), Err(GradingError::Diverged));
    assert_eq!(graded(&|_, end| end.instant.events += 10_000_000), Err(GradingError::TooLong));
    let without = graded(&|recording, end| {
        recording.actions.pop();
        end.done -= 1;
    });
    assert!(!without.is_ok_and(|grade| grade.solved.is_some()));
}

#[test]
fn a_challenge_from_elsewhere_that_can_not_be_begun_leaves_the_run() {
    let parse = |line: &str| {
        let text = format!("{HEAD}#challenge\ncluster 51\n{line}\n#: a\n#goal now no leader\n");
        Challenge::parse(&text)
    };
    assert!(matches!(parse("help"), Err(CourseError::Misplaced(7, _))));
    for line in
        ["expect n1 leads", "kill n1 n1 n60", "clients 100 keys 9 writes 50% every 1ms\nwait 1000s"]
    {
        let challenge = Rc::new(parse(line).unwrap());
        let mut playground = Playground::new(5, 5);
        let run = playground.run_id();
        let why = Attempt::begin(challenge, &mut playground).unwrap_err();
        assert!(matches!(why, CourseError::SetUp(_)), "{line}: {why}");
        assert_eq!(playground.run_id(), run, "{line}");
    }
}
