//! A challenge that the host of a class works on.

use kvorum_course::ChallengeView;
use kvorum_playground::Input;

use super::action;
use super::world::World;
use crate::model::Event;
use crate::model::guide::activity::Activity;
use crate::model::guide::request::GuideRequest;
use crate::model::startup::Role;

fn class_host(was_host_before_reload: bool) -> Role {
    Role::Host { token: "secret".into(), was_host_before_reload, is_server_starting: false }
}

/// Runs enough frames for the challenge to grade the latest action, and returns its state.
fn graded_challenge(world: &mut World) -> &ChallengeView {
    world.settle();
    for _ in 0..30 {
        world.tick();
        world.send(Event::Work);
    }

    let Activity::Challenge(challenge) = &world.state.activity else { panic!("no challenge") };
    &challenge.view
}

#[test]
fn a_host_who_reloads_during_a_challenge_keeps_their_progress() {
    let mut world = World::open("", true, 1);
    world.startup.role = class_host(false);
    world.go("?seed=42&speed=1000");
    world.settle();

    // The host takes one action, which doesn't solve the challenge.
    world.send(GuideRequest::Begin("quiet-election"));
    assert_eq!(graded_challenge(&mut world).grade.actions, 0);
    world.send(Input::Act(action("cut n4 -> n5")));
    assert_eq!(graded_challenge(&mut world).grade.actions, 1);

    // That action still counts after a reload.
    world.startup.role = class_host(true);
    world.reload();
    assert_eq!(graded_challenge(&mut world).grade.actions, 1);

    world.send(Input::Act(action("transfer n2")));
    world.send(Input::Play);
    assert_eq!(graded_challenge(&mut world).solved.map(|solved| solved.actions), Some(2));
}
