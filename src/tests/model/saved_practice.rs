//! A student's practice results survive a respelled or corrected name, and a damaged link.

use kvorum_course::{AssignedSet, SignIn};
use kvorum_grading::{SubmissionGrader, Submissions};
use kvorum_practice::Kind;

use super::students::sign_in;
use super::world::World;
use crate::features::course::homework::student::work::{as_practice_submission, submissions};
use crate::model::features::practice::state::{PracticeEvent, PracticeView};
use crate::model::features::student::StudentEvent;

fn answer_correctly(world: &mut World) {
    let key = world.state.practice.attempt().expect("a problem").problem.key().clone();
    world.send(PracticeEvent::Edit(key));
    world.send(PracticeEvent::Check);
}

fn set() -> AssignedSet {
    AssignedSet::new(Kind::Vote.into(), 2, "Week 3").expect("a valid set")
}

fn start_set_as(name: &str) -> World {
    let mut world = World::loaded("?paused");
    sign_in(&mut world, SignIn::set_name(name), &[]);
    world.send(StudentEvent::StartAttempt(set()));
    world
}

#[test]
fn a_set_passes_under_a_name_that_was_corrected_after_it_was_started() {
    let mut world = start_set_as("Ann Lii");
    for _ in 0..2 {
        answer_correctly(&mut world);
        world.send(PracticeEvent::Next);
    }

    sign_in(&mut world, SignIn::set_name("Ann Li"), &["Ann Lii"]);

    let [work] = &submissions(&world.state.record())[..] else { panic!("not one submission") };
    assert_eq!(work.name, "Ann Li");
    let mut class = Submissions::default();
    class.paste(&work.to_fragment());
    assert!(SubmissionGrader::default().begin(&class.answers[0]).finish().passed());
}

#[test]
fn a_respelled_name_keeps_its_problems() {
    let mut world = start_set_as("José");
    let variant = world.state.record().attempts(&set())[0].variant();
    answer_correctly(&mut world);

    // A combining accent, capitals, and extra spaces all count as the same name.
    for spelling in ["Jose\u{301}", " JOSE "] {
        sign_in(&mut world, SignIn::change_student(spelling), &[]);

        let record = world.state.record();
        assert_eq!(record.name(), "José");
        assert_eq!(record.attempts(&set())[0].variant(), variant, "{spelling}");
    }

    let [work] = &submissions(&world.state.record())[..] else { panic!("not one submission") };
    let submission = as_practice_submission(work).expect("a practice set");
    assert!(submission.is_variant_for(&work.name));
}

#[test]
fn a_damaged_practice_link_is_reported_and_keeps_the_results() {
    let mut world = World::loaded("?practice=vote");
    answer_correctly(&mut world);

    for (link, error) in [
        ("?practice=vote&problem=3-", "This practice link is damaged"),
        ("?practice=mixed&set=1&count=99999999", "must have between 1 and"),
    ] {
        world.go(link);
        world.settle();

        let notice = world.state.notice().expect(link);
        assert!(notice.text.contains(error), "{}", notice.text);
        assert_eq!(world.state.practice.view, PracticeView::Menu);
        let tally = world.state.practice.progress.as_ref().expect("results").tally(Kind::Vote);
        assert_eq!((tally.solved, tally.attempted), (1, 1));
    }
}
