//! Using the app before its second download, the deferred module, has arrived.

use expect_test::expect;
use kvorum_playground::Input;

use super::action;
use super::world::World;

#[test]
fn a_reload_warns_once_that_an_action_was_not_saved() {
    let mut world = World::open("", false, 1);
    world.tick();
    world.send(Input::Act(action("kill n2")));
    assert!(!world.state.has_deferred);

    world.reload();
    expect!["Your changes from before the reload weren't saved because the app was still loading."]
        .assert_eq(&world.state.notice().expect("a notice").text);

    // Letting the cluster play isn't a change, so the next reload has nothing to report.
    world.tick();
    world.reload();
    assert_eq!(world.state.notice(), None);
}
