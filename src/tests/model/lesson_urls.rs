//! URLs that open a lesson or a challenge.

use super::world::World;
use crate::model::guide::activity::Activity;
use crate::model::layout::screen::Drawer;

#[test]
fn a_lesson_opens_at_its_step_with_the_drawers_that_the_url_asks_for() {
    for (mode, shows_details) in [("watch", false), ("study", true)] {
        let world = World::loaded(&format!("?lesson=split-vote&step=3&mode={mode}"));

        let caption = world.state.caption().expect("a lesson");
        assert_eq!((caption.title.as_str(), caption.number), ("Split vote", 3));
        assert_eq!(world.state.appearance.screen.mode.has(Drawer::Details), shows_details);
    }
}

#[test]
fn a_challenge_opens_by_its_id() {
    let world = World::loaded("?challenge=quiet-election");

    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    assert_eq!(challenge.view.challenge.id().as_str(), "quiet-election");
}

#[test]
fn an_unknown_lesson_gets_a_notice_and_an_ordinary_cluster() {
    let mut world = World::loaded("?lesson=no-such&speed=2000");

    let notice = world.state.notice().expect("a notice").text;
    let expected = "There is no lesson “no-such” here. Choose one of these: one-copy";
    assert!(notice.starts_with(expected), "{notice}");
    assert!(!world.state.activity.is_course());

    (0..50).for_each(|_| world.tick());
    assert!(world.state.playground.view().summary.leader.is_some());
}
