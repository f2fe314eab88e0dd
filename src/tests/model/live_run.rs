//! The run that the app shares with its server.

use expect_test::expect;
use kvorum_playground::{Archive, Input, Playground, Speed};

use super::server::Server;
use super::world::World;
use super::{action, paused_after, run_state};
use crate::model::event::Visibility;
use crate::model::keys::Shortcut;
use crate::model::notice::Offer;

#[test]
fn the_speed_in_the_url_applies_to_the_servers_run() {
    let mut world = World::open("?speed=250", true, 1);
    world.settle();

    assert_eq!(world.state.playground.speed(), Speed::new(250));
}

#[test]
fn a_second_tab_can_take_over_the_servers_run_and_saves_its_own() {
    let mut world = paused_after(&["kill n2"], true);
    let live = run_state(&world.state);
    world.send(Visibility::Gone);

    // The server reports that another tab is running the cluster.
    let mut second = World::open("?nodes=3", true, 2);
    second.server = world.server.take();
    second.server.iter_mut().for_each(|server| server.has_other_page = true);
    second.settle_paused();
    assert_eq!(second.state.notice().map(|notice| notice.offers), Some(vec![Offer::TakeOver]));

    // The second tab acts on its own cluster before it takes over.
    second.send(Input::Act(action("kill n3")));
    second.send_and_settle(Shortcut::TakeOver);

    assert_eq!((run_state(&second.state), second.state.notice()), (live, None));
    assert!(second.database.values().any(|run| run.text.contains("kill n3")));
}

/// Returns `run` with an added write from an HTTP client.
fn with_write(run: Archive) -> Archive {
    let mut playground = Playground::new(1, 1);
    playground.apply_and_finish(Input::open(run)).expect("a run");
    playground.apply(Input::Act(action("as c1 set city Oslo"))).expect("a write");
    playground.archive()
}

fn is_saved(world: &World, line: &str) -> bool {
    world.database.values().any(|run| run.text.contains(line))
}

#[test]
fn after_reconnecting_the_app_shows_the_servers_writes_and_saves_its_offline_actions() {
    for acts_meanwhile in [false, true] {
        let mut world = paused_after(&["kill n2"], true);
        let server_run = with_write(world.state.playground.archive());

        // Disconnect from the server.
        world.toggle_server();
        if acts_meanwhile {
            world.send(Input::Act(action("kill n1")));
        }
        world.settle();

        // The server comes back with a write that the app hasn't seen.
        let entry = world.database.values().next().map(|run| run.entry());
        world.server = Some(Server::with_writes(server_run.clone(), entry));
        world.settle();

        assert_eq!(*world.state.playground.recording(), server_run.branches[0].recording);
        assert_eq!(is_saved(&world, "kill n1"), acts_meanwhile);

        // A notice points to the saved run only if there was something to save.
        let notice = world.state.notice().map(|notice| notice.text).unwrap_or_default();
        if acts_meanwhile {
            expect!["HTTP clients wrote to this cluster while you were disconnected. You can find your previous cluster under “Saved runs”."].assert_eq(&notice);
        } else {
            assert!(!notice.contains("under “Saved runs”"), "{notice}");
        }
    }
}

#[test]
fn resuming_a_lesson_saves_the_servers_run_if_it_has_client_writes() {
    let mut world = World::open("?lesson=one-copy", true, 1);
    world.settle();
    world.reload();
    world.server = Some(Server::with_writes(with_write(Playground::new(3, 9).archive()), None));

    world.settle();

    assert!(world.state.activity.is_course() && is_saved(&world, "as c1 set city Oslo"));
    expect!["HTTP clients are now using this cluster. You can find the one they wrote to earlier under “Saved runs”."].assert_eq(&world.state.notice().expect("a notice").text);
}

#[test]
fn a_new_tab_does_not_overwrite_the_servers_run_with_its_placeholder() {
    let mut world = World::open("", true, 1);
    let server_run = with_write(Playground::new(3, 9).archive());
    world.server = Some(Server::with_writes(server_run.clone(), None));

    world.settle();

    assert_eq!(*world.state.playground.recording(), server_run.branches[0].recording);
    assert!(world.server.is_some_and(|server| !server.has_lost_writes));
}
