//! A student's practice results survive a respelled name and a damaged link.

use kvorum_course::AssignedSet;
use kvorum_practice::Kind;

use super::world::World;
use crate::features::course::homework::student::work::{as_practice_submission, submissions};
use crate::model::features::practice::state::{PracticeEvent, PracticeView};

fn answer_correctly(world: &mut World) {
    let key = world.state.practice.attempt().expect("a problem").problem.key().clone();
    world.send(PracticeEvent::Edit(key));
    world.send(PracticeEvent::Check);
}

#[test]
fn a_respelled_name_keeps_its_problems() {
    let set = AssignedSet::new(Kind::Vote.into(), 2, "Week 3").expect("a valid set");
    let mut world = World::open("?paused", false, 1);
    world.settle();
    world.records.set_name("José");
    world.records.change(|record| drop(record.start_attempt(set.clone(), 7)));
    let variant = world.records.current().attempts(&set)[0].variant();
    world.send(PracticeEvent::OpenHomework(variant, Vec::new()));
    answer_correctly(&mut world);

    // A combining accent, capitals, and extra spaces all count as the same name.
    for spelling in ["Jose\u{301}", " JOSE "] {
        world.records.change_student(spelling);

        let record = world.records.current();
        assert_eq!(record.name(), "José");
        assert_eq!(record.attempts(&set)[0].variant(), variant, "{spelling}");
    }

    let [work] = &submissions(&world.records.current())[..] else { panic!("not one submission") };
    let submission = as_practice_submission(work).expect("a practice set");
    assert!(submission.is_variant_for(&work.name));
}

#[test]
fn a_damaged_practice_link_is_reported_and_keeps_the_results() {
    let mut world = World::open("?practice=vote", false, 1);
    world.settle();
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
