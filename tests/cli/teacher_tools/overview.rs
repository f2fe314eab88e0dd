//! A class by student and by task.

use std::rc::Rc;

use kvorum_course::{
    Answer, Assignment, Attempt, Challenge, ClassGrader, Entry, GradeRow, Mark, Overview, Part,
    Slug, Submissions, try_solution,
};
use kvorum_playground::{Input, Playground};

use crate::teacher_tools::cells;

const QUIET: &str = "quiet-election";
const TWO: &str = "two-believe";

fn challenge(id: &str) -> Rc<Challenge> {
    Rc::new(Challenge::parse(Entry::named(id).expect("a challenge").text).expect("it is sound"))
}

fn solved(id: &str, hints: usize, minutes: u32) -> Answer {
    let (grade, recording, _) = try_solution(&challenge(id)).expect("it can be played");
    let answer = Answer::new(&challenge(id), &recording, grade.solved.expect("solved"), hints);
    Answer { minutes: Some(minutes), ..answer }
}

/// The answer that a student hands in after typing these lines.
fn tried(id: &str, lines: &[&str]) -> Answer {
    let mut playground = Playground::new(1, 1);
    let mut attempt = Attempt::begin(challenge(id), &mut playground).expect("it begins");
    assert_eq!(attempt.unsolved_answer(&playground), None, "nothing was done");
    for line in lines {
        playground.apply(Input::Console(line.to_string())).expect("it is allowed");
    }
    assert!(!attempt.look(&playground));
    attempt.unsolved_answer(&playground).expect("an attempt")
}

/// The grades of a form's table, in which each line has a name and some links.
fn graded(lines: &[(&str, Vec<String>)]) -> Vec<GradeRow> {
    let line = |(name, links): &(&str, Vec<String>)| format!("{name};{}\n", links.join(" "));
    let table = format!("Name;Links\n{}", lines.iter().map(line).collect::<String>());
    let (mut collected, mut judge) = (Submissions::default(), ClassGrader::default());
    collected.add("class.csv", table.as_bytes());
    collected.answers.iter().map(|handed| judge.begin(handed).finish()).collect()
}

fn class() -> Vec<GradeRow> {
    let link = |answer: Answer| format!("http://localhost/#{}", answer.to_fragment());
    let signed = Answer { name: "Cleo C.".to_string(), ..solved(QUIET, 0, 2) };
    graded(&[
        ("Ada", vec![link(tried(QUIET, &["cut n2 -> n3"])), link(solved(TWO, 0, 4))]),
        (" ada ", vec![link(solved(QUIET, 2, 7))]),
        ("=Bob", vec![link(tried(TWO, &["kill n2", "kill n3"])), link(solved(QUIET, 0, 3))]),
        ("Cleo", vec![link(signed), link(solved(TWO, 0, 1))[..60].to_string()]),
        ("Dan", vec![link(tried(TWO, &["kill n2"])), link(solved("old-news", 0, 9))]),
        ("Eve", vec![]),
    ])
}

#[test]
fn each_student_has_one_row_with_the_best_answer_to_each_task() {
    let overview = Overview::of(&class(), None);
    assert_eq!(
        cells(&overview.to_csv(Some(';')), b';'),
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
    assert_eq!(overview.students[4].others, 0, "Eve's empty cell is no answer");
}

#[test]
fn people_of_a_table_stay_apart_although_their_answers_have_one_name() {
    let signed = |id| {
        let answer = Answer { name: "Alex".to_string(), ..solved(id, 0, 2) };
        vec![format!("http://localhost/#{}", answer.to_fragment())]
    };
    let rows = graded(&[("Alex Kim", signed(QUIET)), ("Bob", signed(TWO))]);
    let students = Overview::of(&rows, None).students;
    let students: Vec<_> = students.iter().map(|it| (&*it.name, it.passed)).collect();
    assert_eq!(students, [("Alex Kim", 1), ("Bob", 1)]);
    let parts = [QUIET, TWO].map(|id| Part::Known(Slug::new(id).unwrap()));
    let judge =
        ClassGrader::of(&Assignment { parts: parts.into(), ..Assignment::default() }).unwrap();
    let missing = judge.missing(&rows);
    let missing: Vec<_> = missing.iter().map(|it| (&*it.name, &*it.challenge)).collect();
    assert_eq!(missing, [("Alex Kim", TWO), ("Bob", QUIET)]);
}

#[test]
fn the_hardest_task_comes_first_with_the_shortest_run_of_its_most_frequent_mistake() {
    let rows = class();
    let overview = Overview::of(&rows, None);
    let [two, quiet] = &overview.hurdles[..] else { panic!("{:?}", overview.hurdles) };
    assert_eq!(overview.tasks[two.task].id, TWO);
    assert_eq!(two.words(5), "Of 5 students: 2 didn't pass, 2 handed nothing in.");
    let example = &rows[two.example.unwrap()];
    assert_eq!((&*example.name, example.actions), ("Dan", Some(1)));
    assert!(example.why.starts_with("not reached: "), "{}", example.why);
    assert_eq!(two.mistake, Some((example.why.clone(), 2)));
    assert_eq!((quiet.failed, quiet.missing, quiet.helped, &quiet.mistake), (0, 2, 1, &None));
    assert!(rows[quiet.example.unwrap()].passed);
}

#[test]
fn an_assignment_decides_which_tasks_count() {
    let parts = ["figure-8", "one-copy", QUIET].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };
    let overview = Overview::of(&class(), Some(&assignment));
    let ids: Vec<&str> = overview.tasks.iter().map(|task| &*task.id).collect();
    assert_eq!(ids, ["figure-8", QUIET]);
    let first = &overview.hurdles[0];
    assert_eq!((first.task, first.missing, first.example), (0, 5, None));
    assert_eq!(overview.students[1].best[1].map(|(_, mark)| mark), Some(Mark::WithHints));
}

#[test]
fn programs_are_grouped_by_their_mistake_and_not_by_its_sentence() {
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
    assert_eq!(overview, Overview::of(&rows, None));
    assert!(overview.tasks[0].title.starts_with("Exercise 4: "), "{:?}", overview.tasks);
    assert!(overview.to_csv(None).contains("Stage 4: One vote a term"));
    let hurdle = &overview.hurdles[0];
    assert_eq!(
        (&hurdle.mistake, hurdle.example),
        (&Some(("a second vote".to_string(), 2)), Some(1))
    );
    assert!(assignment.minutes() > 0);
}

#[test]
fn thousands_of_answers_with_made_up_tasks_and_numbers_give_a_bounded_table() {
    let row = |place: usize| GradeRow {
        name: format!("Student {}", place % 2_000),
        challenge: format!("task-{}", place % 501),
        hints: Some(usize::MAX),
        minutes: Some(u32::MAX),
        ..GradeRow::default()
    };
    let overview = Overview::of(&(0..10_000).map(row).collect::<Vec<_>>(), None);
    assert_eq!((overview.students.len(), overview.tasks.len()), (2_000, 60));
    assert_eq!(overview.hurdles, [], "answers that were not graded show no mistake");
}

#[test]
fn a_mistake_comes_before_a_task_that_nobody_has_handed_in() {
    let parts = ["figure-8", TWO].map(|id| Part::Known(Slug::new(id).unwrap()));
    let assignment = Assignment { parts: parts.into(), ..Assignment::default() };
    let hurdles = Overview::of(&class(), Some(&assignment)).hurdles;
    let counts: Vec<_> = hurdles.iter().map(|it| (it.failed, it.missing)).collect();
    assert_eq!(counts, [(2, 2), (0, 5)]);
}
