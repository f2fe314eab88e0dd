//! A class by student and by task.

use std::rc::Rc;

use expect_test::expect;
use kvorum_course::{
    Assignment, Attempt, Challenge, Entry, Part, Slug, SubmittedWork, try_solution,
};
use kvorum_grading::{
    ExerciseResult, Failure, Gradebook, GradedSubmission, Mark, PointValues, SubmissionGrader,
    Submissions, TaskResult,
};
use kvorum_playground::formats::csv_table::CsvStyle;
use kvorum_playground::{Input, Playground};

use crate::teacher_tools::parse_csv;

const QUIET_ELECTION: &str = "quiet-election";
const TWO_BELIEVE: &str = "two-believe";

fn challenge(id: &str) -> Rc<Challenge> {
    Rc::new(Challenge::parse(Entry::named(id).expect("a challenge").text).expect("it is sound"))
}

fn passing_submission(id: &str, hints: usize, minutes: u32) -> SubmittedWork {
    let (grade, recording, _) = try_solution(&challenge(id)).expect("it can be played");
    let answer =
        SubmittedWork::new(&challenge(id), &recording, grade.solved.expect("solved"), hints);
    SubmittedWork { minutes: Some(minutes), ..answer }
}

/// Returns what a student submits after typing these lines, which don't solve the challenge.
fn failed_submission(id: &str, lines: &[&str]) -> SubmittedWork {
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
fn grade_form(lines: &[(&str, Vec<String>)]) -> Vec<GradedSubmission> {
    let line = |(name, links): &(&str, Vec<String>)| format!("{name};{}\n", links.join(" "));
    let table = format!("Name;Links\n{}", lines.iter().map(line).collect::<String>());

    let mut submissions = Submissions::default();
    let mut grader = SubmissionGrader::default();
    submissions.add("class.csv", table.as_bytes());
    submissions.answers.iter().map(|submission| grader.begin(submission).finish()).collect()
}

fn gradebook_of(graded: &[GradedSubmission], assignment: Option<&Assignment>) -> Gradebook {
    Gradebook::new(graded, &[], assignment, &PointValues::default())
}

fn ungraded(name: &str, task: &str) -> GradedSubmission {
    let mut submission = GradedSubmission::default();
    submission.name = name.to_string();
    submission.task = task.to_string();
    submission
}

/// Grades five students. Ada responds twice, Bob's name looks like a formula, Cleo's second link is
/// truncated, and Eve submits nothing.
fn sample_class() -> Vec<GradedSubmission> {
    let link = |answer: SubmittedWork| format!("http://localhost/#{}", answer.to_fragment());
    let signed =
        SubmittedWork { name: "Cleo C.".to_string(), ..passing_submission(QUIET_ELECTION, 0, 2) };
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
    let ids = [QUIET_ELECTION, TWO_BELIEVE, "old-news"];
    let parts = ids.map(|id| Part::Known(Slug::new(id).unwrap())).into();
    let assignment = Assignment { parts, ..Assignment::default() };

    let gradebook = gradebook_of(&sample_class(), Some(&assignment));

    let damaged = "class.csv:5: this link is damaged: some of it is missing or was changed";
    assert_eq!(
        parse_csv(&gradebook.to_csv(CsvStyle { delimiter: Some(';'), decimal_comma: false }), b';'),
        [
            [
                "name",
                "passed",
                "minutes",
                "hints",
                "A quiet election",
                "Two nodes believe they lead",
                "Old news",
                "unreadable"
            ],
            ["'=Bob", "1", "3", "0", "passed", "not passed", "", ""],
            ["Ada", "2", "11", "2", "passed with hints", "passed", "", ""],
            ["Cleo C.", "1", "2", "0", "passed", "", "", damaged],
            ["Dan", "1", "9", "0", "", "not passed", "passed", ""],
            ["Eve", "0", "", "0", "", "", "", ""],
        ]
    );
    assert_eq!(gradebook.students[2].others, 1, "Cleo's damaged link");
    assert_eq!(gradebook.students[4].others, 0, "Eve's empty cell isn't a submission");
}

#[test]
fn students_in_a_table_stay_separate_even_if_their_links_have_the_same_name() {
    let signed = |id| {
        let answer = SubmittedWork { name: "Alex".to_string(), ..passing_submission(id, 0, 2) };
        vec![format!("http://localhost/#{}", answer.to_fragment())]
    };
    let rows = grade_form(&[("Alex Kim", signed(QUIET_ELECTION)), ("Bob", signed(TWO_BELIEVE))]);

    let students = gradebook_of(&rows, None).students;
    let students: Vec<_> = students.iter().map(|it| (&*it.identity.name, it.passed)).collect();
    assert_eq!(students, [("Alex Kim", 1), ("Bob", 1)]);

    // Neither student gets credit for the other's task.
    let parts = [QUIET_ELECTION, TWO_BELIEVE].map(|id| Part::Known(Slug::new(id).unwrap()));
    let grader =
        SubmissionGrader::of(&Assignment { parts: parts.into(), ..Assignment::default() }).unwrap();
    let missing = grader.missing(&rows);
    let missing: Vec<_> = missing.iter().map(|it| (&*it.name, &*it.task)).collect();
    assert_eq!(missing, [("Alex Kim", TWO_BELIEVE), ("Bob", QUIET_ELECTION)]);
}

#[test]
fn the_hardest_task_comes_first_with_the_shortest_run_of_its_most_frequent_mistake() {
    let rows = sample_class();
    let gradebook = gradebook_of(&rows, None);

    let [hardest, easier] = &gradebook.hard_tasks[..] else { panic!("{:?}", gradebook.hard_tasks) };
    assert_eq!(gradebook.tasks[hardest.task].id, TWO_BELIEVE);
    assert_eq!((hardest.failed, hardest.missing), (2, 2));
    expect!["Of 5 students: 2 didn't pass, 2 handed nothing in."].assert_eq(&hardest.words(5));

    // Bob and Dan made the same mistake, but Dan took fewer actions.
    let example = &rows[hardest.example.unwrap()];
    assert_eq!((&*example.name, example.actions()), ("Dan", Some(1)));
    expect!["not reached: Two nodes believe that they lead"].assert_eq(&example.reason());
    assert_eq!(hardest.mistake, Some((example.reason(), 2)));

    // Nobody failed the other task, so its example is a passing run.
    assert_eq!((easier.failed, easier.missing, easier.helped), (0, 2, 1));
    assert_eq!(easier.mistake, None);
    assert!(rows[easier.example.unwrap()].passed());
}

#[test]
fn an_assignment_decides_which_tasks_count() {
    let parts =
        ["figure-8", "one-copy", QUIET_ELECTION].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };

    let gradebook = gradebook_of(&sample_class(), Some(&assignment));

    // `one-copy` is a lesson, so it has no grade.
    let ids: Vec<&str> = gradebook.tasks.iter().map(|task| &*task.id).collect();
    assert_eq!(ids, ["figure-8", QUIET_ELECTION]);

    // None of the five students submitted `figure-8`.
    let first = &gradebook.hard_tasks[0];
    assert_eq!((first.task, first.missing, first.example), (0, 5, None));

    // Ada's result is listed under the assignment's second task.
    assert_eq!(gradebook.students[1].best[1].map(|(_, mark)| mark), Some(Mark::WithHints));
}

#[test]
fn failed_programs_are_grouped_by_mistake_even_if_their_explanations_differ() {
    let row = |(name, mistake): (&str, &str)| {
        let reason = format!("{mistake}, in the program of {name}");
        let failure = Some(Failure { reason, mistake: Some(mistake.to_string()), trial: None });
        let mut row = ungraded(name, "build-vote");
        row.result = TaskResult::Exercise(ExerciseResult {
            number: 4,
            trials_passed: 3,
            lines_changed: 0,
            failure,
        });
        row
    };
    let rows =
        [("Ada", "two leaders"), ("Bob", "a second vote"), ("Cleo", "a second vote")].map(row);
    let assignment = Assignment {
        parts: vec![Part::Known(Slug::new("build-vote").unwrap())],
        ..Assignment::default()
    };

    let gradebook = gradebook_of(&rows, Some(&assignment));

    // The exercise is recognized with or without the assignment. The CSV keeps its older title.
    let unassigned = gradebook_of(&rows, None);
    assert_eq!(gradebook.tasks, unassigned.tasks);
    assert_eq!(gradebook.students, unassigned.students);
    assert_eq!(gradebook.hard_tasks, unassigned.hard_tasks);
    assert!(gradebook.tasks[0].title.starts_with("Exercise 4: "), "{:?}", gradebook.tasks);
    assert!(gradebook.to_csv(CsvStyle::default()).contains("Stage 4: One vote a term"));

    // Two programs share a mistake, and Bob's is the example.
    let hard_task = &gradebook.hard_tasks[0];
    assert_eq!(
        (&hard_task.mistake, hard_task.example),
        (&Some(("a second vote".to_string(), 2)), Some(1))
    );
}

#[test]
fn an_assignment_with_an_exercise_has_a_time_estimate() {
    let parts = vec![Part::Known(Slug::new("build-vote").unwrap())];

    assert!(Assignment { parts, ..Assignment::default() }.minutes() > 0);
}

#[test]
fn the_gradebook_is_limited_to_60_tasks_and_tolerates_huge_numbers() {
    let row = |index: usize| {
        let mut row =
            ungraded(&format!("Student {}", index % 2_000), &format!("task-{}", index % 501));
        row.hints = Some(usize::MAX);
        row.minutes = Some(u32::MAX);
        row
    };

    let gradebook = gradebook_of(&(0..10_000).map(row).collect::<Vec<_>>(), None);

    assert_eq!((gradebook.students.len(), gradebook.tasks.len()), (2_000, 60));
    assert_eq!(gradebook.hard_tasks, [], "ungraded submissions have no mistakes");
    assert!(gradebook.warnings()[0].starts_with("Only the first 60 tasks are shown."));
}

#[test]
fn a_task_with_failures_ranks_above_one_that_nobody_submitted() {
    let parts = ["figure-8", TWO_BELIEVE].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };

    let hard_tasks = gradebook_of(&sample_class(), Some(&assignment)).hard_tasks;

    let counts: Vec<_> = hard_tasks.iter().map(|it| (it.failed, it.missing)).collect();
    assert_eq!(counts, [(2, 2), (0, 5)]);
}
