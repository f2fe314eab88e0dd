//! Starting a demonstration with clients from anywhere, and keeping the lecturer's place in it.

use kvorum_course::demonstrations::Page;
use kvorum_determinism::digest::Digest;
use kvorum_determinism::time::Time;
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Playground};

use super::store::{ORDER_PAID_DUMP, open_shop, server};
use super::world::World;
use super::{paused_after, run_state};
use crate::model::event::Visibility;
use crate::model::guide::lecture::PlanPosition;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;

fn start_lost_update(mut world: World) -> World {
    world.settle();
    world.send(Demonstration::LostUpdate);
    world
}

/// The step in the panel, and the state of the cluster.
fn place(world: &World) -> (Page, Digest) {
    assert!(world.state.shows_story(), "no demonstration: {:?}", world.state.notice());
    (world.state.story_page().expect("a step"), world.state.playground.digest())
}

/// Starts the next step and skips to its moment.
fn finish_next_step(world: &mut World) {
    world.send(GuideRequest::Next);
    if world.state.playground.is_playing() {
        world.send(GuideRequest::Next);
    }
}

fn go_to_step(world: &mut World, number: usize) {
    while place(world).0.number < number {
        finish_next_step(world);
    }
}

fn reload(world: &mut World) {
    world.settle();
    world.reload_and_settle();
}

#[test]
fn the_remote_steers_a_demonstration_wherever_the_focus_is() {
    let mut world = World::open("", false, 1);
    world.settle();
    assert!(!world.state.accepts_remote());

    assert!(start_lost_update(world).state.accepts_remote());
}

#[test]
fn a_reload_keeps_the_step_and_the_way_back_through_the_earlier_ones() {
    for world in [World::open("", false, 1), World::open("", true, 1), open_shop()] {
        let mut world = start_lost_update(world);
        let mut places = Vec::new();
        for number in 1..=6 {
            go_to_step(&mut world, number);
            places.push(place(&world));

            reload(&mut world);
            assert_eq!(Some(&place(&world)), places.last());
        }

        for earlier in places.iter().rev().skip(1) {
            world.send(GuideRequest::Back);
            assert_eq!(&place(&world), earlier);
        }
    }
}

#[test]
fn a_step_plays_on_after_a_reload_or_a_visit_to_another_tab() {
    let hide_and_show = |world: &mut World| {
        for visibility in [Visibility::Hidden, Visibility::Visible] {
            world.send_and_settle(visibility);
        }
    };

    for interrupt in [reload, hide_and_show] {
        let mut world = start_lost_update(World::open("", true, 1));
        world.send(GuideRequest::Next);

        interrupt(&mut world);

        assert_eq!((place(&world).0.number, world.state.playground.is_playing()), (2, true));
    }
}

#[test]
fn next_stays_on_the_last_step() {
    let mut world = start_lost_update(World::open("", false, 1));
    go_to_step(&mut world, 6);
    let last = place(&world);

    world.send(GuideRequest::Next);
    world.send(GuideRequest::Next);

    assert_eq!(place(&world), last);
}

#[test]
fn in_a_plan_the_last_step_announces_the_next_part_before_it_goes_there() {
    let mut world = World::open("", false, 1);
    world.settle();
    world.send(GuideRequest::BeginPart(PlanPosition { plan: 0, part: 0 }));
    let mut world = start_lost_update(world);
    go_to_step(&mut world, 6);

    world.send(GuideRequest::Next);
    assert_eq!(place(&world).0.number, 6);
    assert!(world.state.notice().is_some_and(|notice| notice.text.contains("Up next")));

    world.send(GuideRequest::Next);
    assert_eq!(world.state.plan, Some(PlanPosition { plan: 0, part: 1 }));
    assert!(world.state.activity.is_course());
}

#[test]
fn going_back_from_a_lesson_resumes_the_demonstration_but_exiting_it_is_final() {
    let mut world = start_lost_update(World::open("", false, 1));
    go_to_step(&mut world, 3);
    let before = place(&world);

    world.send(GuideRequest::Begin("one-copy"));
    world.send(GuideRequest::Leave);
    world.send_and_settle(Shortcut::Back);
    assert_eq!(place(&world), before);

    world.send(GuideRequest::Leave);
    reload(&mut world);
    assert!(!world.state.shows_story());
}

#[test]
fn exiting_a_demonstration_is_final_even_after_another_run_has_begun_to_open() {
    let mut world = start_lost_update(World::open("", false, 1));
    go_to_step(&mut world, 3);
    let mut long_run = Playground::new(3, 2);
    long_run.apply_and_finish(Input::Console("wait 60s".into())).expect("a valid command");
    world.send(Input::open(long_run.archive()));
    world.send(Input::GiveUp);
    assert_eq!(place(&world).0.number, 3);

    world.send(GuideRequest::Leave);
    world.send_and_settle(Shortcut::StartOver);
    world.send_and_settle(Shortcut::Back);

    assert!(!world.state.shows_story());
}

#[test]
fn starting_over_with_the_same_seed_ends_a_demonstration() {
    let mut world = start_lost_update(World::open("?seed=7", false, 1));
    go_to_step(&mut world, 2);
    world.send_and_settle(Input::Seek(Time::ZERO));

    world.send_and_settle(Shortcut::StartOver);

    assert!(!world.state.shows_story());
}

#[test]
fn a_cluster_that_does_not_suit_a_demonstration_is_set_aside() {
    for fault in ["partition n1", "hold all", "chaos 50%"] {
        let world = paused_after(&[fault], false);
        let before = run_state(&world.state);

        let mut world = start_lost_update(world);
        go_to_step(&mut world, 6);

        world.send(GuideRequest::Leave);
        world.send_and_settle(Shortcut::Back);
        assert_eq!(run_state(&world.state), before, "{fault}");
    }
}

#[test]
fn a_healthy_cluster_is_kept_for_a_demonstration() {
    let mut world = paused_after(&["set city Oslo"], false);
    let run = world.state.playground.run_id();
    world.send(Input::Play);

    let world = start_lost_update(world);

    assert_eq!((place(&world).0.number, world.state.playground.run_id()), (1, run));
}

#[test]
fn a_demonstration_starts_from_a_lesson() {
    let mut world = start_lost_update(World::open("?lesson=partition-and-heal&step=4", false, 1));

    go_to_step(&mut world, 6);
}

#[test]
fn a_demonstration_leaves_a_live_store_alone() {
    let mut world = start_lost_update(open_shop());

    go_to_step(&mut world, 6);
    world.settle();

    assert_eq!(server(&mut world).ask("dump"), ORDER_PAID_DUMP);
}
