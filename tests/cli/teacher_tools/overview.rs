//! A class by student and by task.

use std::rc::Rc;

use expect_test::expect;
use kvorum_course::{
    Answer, Assignment, Attempt, Challenge, ClassGrader, Entry, GradeRow, Mark, Overview, Part,
    Slug, Submissions, try_solution,
};
use kvorum_playground::{Input, Playground};

use crate::teacher_tools::parse_csv;

const QUIET_ELECTION: &str = "quiet-election";
const TWO_BELIEVE: &str = "two-believe";

fn challenge(id: &str) -> Rc<Challenge> {
    Rc::new(Challenge::parse(Entry::named(id).expect("a challenge").text).expect("it is sound"))
}

fn passing_submission(id: &str, hints: usize, minutes: u32) -> Answer {
    let (grade, recording, _) = try_solution(&challenge(id)).expect("it can be played");
    let answer = Answer::new(&challenge(id), &recording, grade.solved.expect("solved"), hints);
    Answer { minutes: Some(minutes), ..answer }
}

/// Returns what a student submits after typing these lines, which don't solve the challenge.
fn failed_submission(id: &str, lines: &[&str]) -> Answer {
    let mut playground = Playground::new(1, 1);
    let mut attempt = Attempt::begin(challenge(id), &mut playground).expect("it begins");
    assert_eq!(attempt.unsolved_answer(&playground), None, "nothing was done");
    for line in lines {
        playground.apply(Input::Console(line.to_string())).expect("it is allowed");
    }
    assert!(!attempt.look(&playground));
    attempt.unsolved_answer(&playground).expect("an attempt")
}

/// Grades a form's responses, each of which has a name and some links.
fn grade_form(lines: &[(&str, Vec<String>)]) -> Vec<GradeRow> {
    let line = |(name, links): &(&str, Vec<String>)| format!("{name};{}\n", links.join(" "));
    let table = format!("Name;Links\n{}", lines.iter().map(line).collect::<String>());

    let mut submissions = Submissions::default();
    let mut grader = ClassGrader::default();
    submissions.add("class.csv", table.as_bytes());
    submissions.answers.iter().map(|submission| grader.begin(submission).finish()).collect()
}

/// Grades five students. Ada responds twice, Bob's name looks like a formula, Cleo's second link is
/// truncated, and Eve submits nothing.
fn sample_class() -> Vec<GradeRow> {
    let link = |answer: Answer| format!("http://localhost/#{}", answer.to_fragment());
    let signed = Answer { name: "Cleo C.".to_string(), ..passing_submission(QUIET_ELECTION, 0, 2) };
    grade_form(&[
        (
            "Ada",
            vec![
                link(failed_submission(QUIET_ELECTION, &["cut n2 -> n3"])),
                link(passing_submission(TWO_BELIEVE, 0, 4)),
            ],
        ),
        (" ada ", vec![link(passing_submission(QUIET_ELECTION, 2, 7))]),
        (
            "=Bob",
            vec![
                link(failed_submission(TWO_BELIEVE, &["kill n2", "kill n3"])),
                link(passing_submission(QUIET_ELECTION, 0, 3)),
            ],
        ),
        ("Cleo", vec![link(signed), link(passing_submission(TWO_BELIEVE, 0, 1))[..60].to_string()]),
        (
            "Dan",
            vec![
                link(failed_submission(TWO_BELIEVE, &["kill n2"])),
                link(passing_submission("old-news", 0, 9)),
            ],
        ),
        ("Eve", vec![]),
    ])
}

#[test]
fn each_student_has_one_row_with_their_best_result_for_each_task() {
    let overview = Overview::of(&sample_class(), None);

    assert_eq!(
        parse_csv(&overview.to_csv(Some(';')), b';'),
        [
            [
                "name",
                "passed",
                "minutes",
                "hints",
                "A quiet election",
                "Two nodes believe they lead",
                "Old news"
            ],
            ["'=Bob", "1", "3", "0", "passed", "not passed", ""],
            ["Ada", "2", "11", "2", "passed with hints", "passed", ""],
            ["Cleo C.", "1", "2", "0", "passed", "", ""],
            ["Dan", "1", "9", "0", "", "not passed", "passed"],
            ["Eve", "0", "", "0", "", "", ""],
        ]
    );
    assert_eq!(overview.students[2].others, 1, "Cleo's damaged link");
    assert_eq!(overview.students[4].others, 0, "Eve's empty cell isn't a submission");
}

#[test]
fn students_in_a_table_stay_separate_even_if_their_links_have_the_same_name() {
    let signed = |id| {
        let answer = Answer { name: "Alex".to_string(), ..passing_submission(id, 0, 2) };
        vec![format!("http://localhost/#{}", answer.to_fragment())]
    };
    let rows = grade_form(&[("Alex Kim", signed(QUIET_ELECTION)), ("Bob", signed(TWO_BELIEVE))]);

    let students = Overview::of(&rows, None).students;
    let students: Vec<_> = students.iter().map(|it| (&*it.name, it.passed)).collect();
    assert_eq!(students, [("Alex Kim", 1), ("Bob", 1)]);

    // Neither student gets credit for the other's task.
    let parts = [QUIET_ELECTION, TWO_BELIEVE].map(|id| Part::Known(Slug::new(id).unwrap()));
    let grader =
        ClassGrader::of(&Assignment { parts: parts.into(), ..Assignment::default() }).unwrap();
    let missing = grader.missing(&rows);
    let missing: Vec<_> = missing.iter().map(|it| (&*it.name, &*it.challenge)).collect();
    assert_eq!(missing, [("Alex Kim", TWO_BELIEVE), ("Bob", QUIET_ELECTION)]);
}

#[test]
fn the_hardest_task_comes_first_with_the_shortest_run_of_its_most_frequent_mistake() {
    let rows = sample_class();
    let overview = Overview::of(&rows, None);

    let [hardest, easier] = &overview.hurdles[..] else { panic!("{:?}", overview.hurdles) };
    assert_eq!(overview.tasks[hardest.task].id, TWO_BELIEVE);
    assert_eq!((hardest.failed, hardest.missing), (2, 2));
    expect!["Of 5 students: 2 didn't pass, 2 handed nothing in."].assert_eq(&hardest.words(5));

    // Bob and Dan made the same mistake, but Dan took fewer actions.
    let example = &rows[hardest.example.unwrap()];
    assert_eq!((&*example.name, example.actions), ("Dan", Some(1)));
    expect!["not reached: Two nodes believe that they lead"].assert_eq(&example.why);
    assert_eq!(hardest.mistake, Some((example.why.clone(), 2)));

    // Nobody failed the other task, so its example is a passing run.
    assert_eq!((easier.failed, easier.missing, easier.helped), (0, 2, 1));
    assert_eq!(easier.mistake, None);
    assert!(rows[easier.example.unwrap()].passed);
}

#[test]
fn an_assignment_decides_which_tasks_count() {
    let parts =
        ["figure-8", "one-copy", QUIET_ELECTION].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };

    let overview = Overview::of(&sample_class(), Some(&assignment));

    // `one-copy` is a lesson, so it has no grade.
    let ids: Vec<&str> = overview.tasks.iter().map(|task| &*task.id).collect();
    assert_eq!(ids, ["figure-8", QUIET_ELECTION]);

    // None of the five students submitted `figure-8`.
    let first = &overview.hurdles[0];
    assert_eq!((first.task, first.missing, first.example), (0, 5, None));

    // Ada's result is listed under the assignment's second task.
    assert_eq!(overview.students[1].best[1].map(|(_, mark)| mark), Some(Mark::WithHints));
}

#[test]
fn failed_programs_are_grouped_by_mistake_even_if_their_explanations_differ() {
    let row = |(name, mistake): (&str, &str)| GradeRow {
        name: name.to_string(),
        challenge: "build-vote".to_string(),
        why: format!("{mistake}, in the program of {name}"),
        mistake: mistake.to_string(),
        storms: Some(3),
        ..GradeRow::default()
    };
    let rows =
        [("Ada", "two leaders"), ("Bob", "a second vote"), ("Cleo", "a second vote")].map(row);
    let assignment = Assignment {
        parts: vec![Part::Known(Slug::new("build-vote").unwrap())],
        ..Assignment::default()
    };

    let overview = Overview::of(&rows, Some(&assignment));

    // The exercise is recognized with or without the assignment. The CSV keeps its older title.
    assert_eq!(overview, Overview::of(&rows, None));
    assert!(overview.tasks[0].title.starts_with("Exercise 4: "), "{:?}", overview.tasks);
    assert!(overview.to_csv(None).contains("Stage 4: One vote a term"));

    // Two programs share a mistake, and Bob's is the example.
    let hurdle = &overview.hurdles[0];
    assert_eq!(
        (&hurdle.mistake, hurdle.example),
        (&Some(("a second vote".to_string(), 2)), Some(1))
    );
}

#[test]
fn an_assignment_with_an_exercise_has_a_time_estimate() {
    let parts = vec![Part::Known(Slug::new("build-vote").unwrap())];

    assert!(Assignment { parts, ..Assignment::default() }.minutes() > 0);
}

#[test]
fn the_overview_is_limited_to_60_tasks_and_tolerates_huge_numbers() {
    let row = |index: usize| GradeRow {
        name: format!("Student {}", index % 2_000),
        challenge: format!("task-{}", index % 501),
        hints: Some(usize::MAX),
        minutes: Some(u32::MAX),
        ..GradeRow::default()
    };

    let overview = Overview::of(&(0..10_000).map(row).collect::<Vec<_>>(), None);

    assert_eq!((overview.students.len(), overview.tasks.len()), (2_000, 60));
    assert_eq!(overview.hurdles, [], "ungraded submissions have no mistakes");
}

#[test]
fn a_task_with_failures_ranks_above_one_that_nobody_submitted() {
    let parts = ["figure-8", TWO_BELIEVE].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };

    let hurdles = Overview::of(&sample_class(), Some(&assignment)).hurdles;

    let counts: Vec<_> = hurdles.iter().map(|it| (it.failed, it.missing)).collect();
    assert_eq!(counts, [(2, 2), (0, 5)]);
}
