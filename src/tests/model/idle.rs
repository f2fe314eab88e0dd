//! When the app may stop its timers.

use kvorum_determinism::time::RealTime;
use kvorum_playground::Input;

use super::world::World;
use crate::model::Event;
use crate::model::guide::request::GuideRequest;

const TICK: Event = Event::Tick(RealTime::from_millis(16));

fn paused(has_server: bool) -> World {
    let mut world = World::open("?nodes=3", has_server, 1);
    world.settle_paused();
    world.settle();
    world
}

/// Sends `event`, and returns whether it counts as activity, which restarts the timers.
fn wakes(world: &mut World, event: impl Into<Event>) -> bool {
    world.state.update_and_detect_activity(event.into()).1
}

#[test]
fn a_paused_app_needs_no_timers_until_it_plays() {
    let mut world = paused(false);

    assert!(!world.state.needs_ticks() && !world.state.needs_upkeep());
    assert!(!wakes(&mut world, TICK) && !wakes(&mut world, Event::Upkeep(60_000.0)));

    assert!(wakes(&mut world, Input::Play));
    assert!(world.state.needs_ticks() && world.state.needs_upkeep());
}

#[test]
fn a_paused_app_with_a_server_keeps_only_its_upkeep() {
    let mut world = paused(true);

    assert!(!world.state.needs_ticks() && world.state.needs_upkeep());
    assert!(!wakes(&mut world, Event::Upkeep(60_000.0)));
}

#[test]
fn a_waiting_lesson_needs_ticks_only_if_it_advances_automatically() {
    let mut world = paused(false);
    world.send_and_settle(GuideRequest::Begin("first-election"));
    world.tick();
    assert!(!world.state.needs_ticks() && !wakes(&mut world, TICK));

    world.send(GuideRequest::AutoAdvance(true));
    assert!(world.state.needs_ticks());
}
