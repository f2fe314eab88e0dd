//! What students see of their work must agree with what the teacher sees.

use std::rc::Rc;

use expect_test::expect;
use kvorum_course::{
    AssignedSet, Challenge, EXERCISES, Entry, ExerciseProgram, Part, Record, RecordUpdate,
    SubmittedWork, try_solution,
};
use kvorum_grading::{SubmissionGrader, Submissions};
use kvorum_practice::{Kind, Problem, Response};
use kvorum_sim::program::Source;
use yew::Callback;

use super::student::answer::submission_status;
use super::student::part_row::PartRow;
use super::student::work::submissions;
use crate::tests::markup::render_html;

const ADA: &str = r#"{"kvorum_progress":1,"name":"Ada","lessons":{},"challenges":{}}"#;

fn set() -> AssignedSet {
    AssignedSet::new(Kind::Vote.into(), 8, "Week 3").unwrap()
}

/// The work of a student who gave `correct` correct answers, followed by `wrong` wrong ones.
fn work(correct: usize, wrong: usize) -> Record {
    let mut record = Record::parse(ADA).unwrap();
    let attempt = record.start_attempt(set(), 1);

    let problems = attempt.variant().problem_ids();
    for (position, id) in problems.into_iter().take(correct + wrong).enumerate() {
        let mut response = Problem::generate(id).unwrap().key().clone();
        if let Response::Vote(vote) = &mut response
            && position >= correct
        {
            vote.current_term = Some(99);
        }
        record.apply(RecordUpdate::Responded { variant: attempt.variant(), position, response });
    }
    record
}

async fn row_markup(work: &Record) -> String {
    let html = PartRow::for_part(&set().to_part(), work).unwrap().view(false, &Callback::noop());
    render_html(html).await
}

fn teacher_sees_a_pass(work: &Record) -> bool {
    let mut class = Submissions::default();
    class.paste(&submissions(work)[0].to_fragment());
    SubmissionGrader::default().begin(&class.answers[0]).finish().passed()
}

#[tokio::test]
async fn a_set_states_its_pass_mark_before_the_first_answer() {
    let markup = row_markup(&work(0, 0)).await;

    assert!(markup.contains("To pass, you need at least 75% correct (6 of 8)."), "{markup}");
}

#[tokio::test]
async fn a_set_has_a_check_mark_only_if_the_teacher_sees_a_pass() {
    for (correct, wrong, status) in [
        (5, 3, ">Not passed. Best attempt: 8 of 8 answered, 5 correct<"),
        (6, 2, ">Passed. Best attempt: 8 of 8 answered, 6 correct<"),
        (6, 0, ">Passed, but not finished yet<"),
        (5, 0, ">Not finished yet<"),
    ] {
        let work = work(correct, wrong);

        let markup = row_markup(&work).await;

        assert_eq!(markup.contains('✓'), teacher_sees_a_pass(&work), "{markup}");
        assert!(markup.contains(status), "{markup}");
    }
}

#[test]
fn the_status_of_a_submitted_set_says_whether_it_passes() {
    let status = |correct, wrong| {
        let work = work(correct, wrong);
        submission_status(&submissions(&work)[0], &work)
    };

    // Six of the eight answers must be correct.
    expect!["Your best attempt at the practice set is included (8 of 8 answered, 6 correct). This attempt passes."].assert_eq(&status(6, 2));
    expect!["Your best attempt at the practice set is included (8 of 8 answered, 5 correct). This attempt doesn't pass. To pass, you need at least 75% correct (6 of 8)."].assert_eq(&status(5, 3));
}

#[test]
fn the_status_of_a_set_says_if_it_was_started_under_an_unrelated_name() {
    let work = work(6, 2);
    let status = |name: &str| {
        let submission = SubmittedWork { name: name.into(), ..submissions(&work).remove(0) };
        submission_status(&submission, &work)
    };

    assert!(
        status("Bo Lind")
            .ends_with("You started it as “Ada”, so your teacher may have to accept it.")
    );
    assert!(status("Ada Okafor").ends_with("This attempt passes."));
}

fn is_done(part: &Part, work: &Record) -> bool {
    PartRow::for_part(part, work).unwrap().is_done()
}

#[test]
fn an_exercise_is_done_only_if_the_program_to_hand_in_has_passed() {
    let exercise = &EXERCISES[0];
    let part = Part::Known(exercise.slug());
    let program = |text: &str| ExerciseProgram { exercise, source: Source::new(text) };

    // An earlier release let a failing program replace a passing one.
    let mut work = Record::default();
    work.submit_program(&program("// broken"));
    work.progress.built(&exercise.slug(), 1, 0);
    assert!(!is_done(&part, &work));

    work.pass_exercise(&program("// works"));
    work.save_program(exercise, "// broken");
    work.submit_program(&program("// broken"));
    assert!(is_done(&part, &work));
    let status = submission_status(&submissions(&work)[0], &work);
    assert!(status.contains("This is the version that passed the tests."), "{status}");
}

#[test]
fn a_challenge_that_the_teacher_has_changed_is_no_longer_done() {
    let text =
        Entry::named("quiet-election").unwrap().text.replace("#id quiet-election", "#id own");
    let challenge = Rc::new(Challenge::parse(&text).unwrap());
    let (grade, recording, _) = try_solution(&challenge).unwrap();
    let solved = grade.solved.unwrap();
    let answer = SubmittedWork::new(&challenge, &recording, solved, 0);
    let mut work = Record::default();
    work.apply(RecordUpdate::SolvedChallenge(Box::new(answer), solved));

    let changed = text.replacen(&challenge.heading.title, "Another title", 1);

    assert!(is_done(&Part::Own(text), &work));
    assert!(!is_done(&Part::Own(changed), &work));
}
