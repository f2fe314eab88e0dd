//! A lesson's score and retry, across reloads and breaks.

use super::world::World;
use crate::model::Event;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;

const LESSON: &str = "one-copy";

fn press(world: &mut World, request: GuideRequest) {
    world.send_and_settle(request);
}

/// Gives the same answer to every question until the summary appears.
fn finish(world: &mut World, chosen: Option<usize>) {
    for _ in 0..100 {
        if matches!(&world.state.activity, Activity::Lesson(lesson) if lesson.shows_summary) {
            return;
        }
        let asks = world.state.caption().unwrap().asks();
        press(world, if asks { GuideRequest::Answer(chosen) } else { GuideRequest::Next });
    }
    panic!("the lesson doesn't end");
}

/// Completes [`LESSON`], picking the first choice for every question.
fn after_lesson(query: &str) -> World {
    let mut world = World::loaded(query);
    press(&mut world, GuideRequest::Begin(LESSON));
    finish(&mut world, Some(0));
    world
}

#[test]
fn a_retry_continues_after_a_reload() {
    let mut world = after_lesson("");
    let first = world.state.score().unwrap();
    assert!(first.missed() > 0 && first.skipped == 0);

    press(&mut world, GuideRequest::RetryQuestions);
    world.reload_and_settle();

    // The retry is still at the first of the missed questions.
    let caption = world.state.caption().unwrap();
    assert!(caption.asks());
    assert_eq!(world.state.retry_position(caption.number), Some((1, first.missed())));

    // The second choice is right for some of them, but the first-try score stays the same.
    finish(&mut world, Some(1));
    let second = world.state.score().unwrap();
    assert!(second.right > first.right && second.right_on_first_try == first.right);
}

#[test]
fn resuming_a_lesson_keeps_the_score_and_restarting_it_does_not() {
    let mut world = after_lesson("");
    let score = world.state.score();

    press(&mut world, GuideRequest::Leave);
    press(&mut world, GuideRequest::BeginAtStep(LESSON, 2));
    assert_eq!(world.state.score(), score);

    press(&mut world, GuideRequest::Begin(LESSON));
    assert_eq!(world.state.score(), None);
}

#[test]
fn a_lesson_that_is_continued_in_a_new_tab_keeps_the_score() {
    let closed_tab = after_lesson("");

    let mut new_tab = World::new_tab(&closed_tab.record_storage);
    new_tab.settle();
    press(&mut new_tab, GuideRequest::BeginAtStep(LESSON, 2));

    assert!(new_tab.state.score().is_some());
    assert_eq!(new_tab.state.score(), closed_tab.state.score());
}

#[test]
fn a_projector_shows_no_score() {
    assert_eq!(after_lesson("?projector").state.score(), None);
}

#[test]
fn the_default_raft_returns_after_a_lesson() {
    for exit in [Event::from(GuideRequest::Leave), Shortcut::StartOver.into()] {
        let mut world = World::loaded("");

        // The lesson runs Raft as in the paper.
        press(&mut world, GuideRequest::Begin("one-write"));
        finish(&mut world, None);
        assert!(world.state.playground.is_paper());

        world.send_and_settle(exit);
        assert!(!world.state.playground.is_paper());
        assert_eq!(world.state.playground.default_rules(), []);
    }
}
