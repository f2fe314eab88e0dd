//! Tests for the questions that the app asks before it changes a live etcd cluster.

use kvorum_playground::Input;
use kvorum_trace::FromObserver;

use super::action;
use super::world::World;
use crate::model::features::observed::ObservedEvent;
use crate::model::keys::Shortcut;
use crate::model::startup::Role;
use crate::model::{Effect, Event};

/// Opens the app on a real cluster with one node. `system` is as in a trace.
fn observing(system: &str) -> World {
    let mut world = World::open("", false, 1);
    world.startup.role = Role::Observer;
    world.go("");
    world.settle();

    let info = r#""engine":"etcd","heartbeat":100000,"election_timeout":1000000,"latency":0"#;
    let trace = [
        format!(r#"{{"begun":{{{info},"system":"{system}"}}}}"#),
        r#"{"started":{"node":1}}"#.to_string(),
        r#"{"members":{"voters":[1],"learners":[]}}"#.to_string(),
    ];
    let lines = trace.map(|what| format!("{{\"at\":0,\"what\":{what}}}\n"));
    world.send(Event::Observed(ObservedEvent::Update(FromObserver::Trace(lines.concat()))));
    world
}

/// Handles an event, and returns whether that sent a command to the cluster.
fn reaches_cluster(world: &mut World, event: impl Into<Event>) -> bool {
    world.state.update(event.into()).iter().any(|effect| matches!(effect, Effect::ToCluster(_)))
}

#[test]
fn the_first_change_waits_for_consent_however_it_is_made() {
    let changes: [Event; 5] = [
        Input::Act(action("set city Oslo")).into(),
        Input::Act(action("kill n1")).into(),
        Shortcut::AddNode.into(),
        Input::Console("kill leader".into()).into(),
        Input::Console("get city\nrepeat 2 { set city Oslo }".into()).into(),
    ];
    for change in changes {
        let mut world = observing("etcd");
        assert!(reaches_cluster(&mut world, Input::Act(action("get city"))));

        assert!(!reaches_cluster(&mut world, change));
        assert!(reaches_cluster(&mut world, Event::Confirmed));
        assert!(reaches_cluster(&mut world, Input::Act(action("set city Rome"))));
    }
}

#[test]
fn every_delete_is_confirmed_and_names_its_keys() {
    let mut world = observing("writable-endpoints");
    for (line, keys) in [("delete a", &["a"][..]), ("txn delete b delete c", &["b", "c"])] {
        assert!(!reaches_cluster(&mut world, Input::Act(action(line))));

        let named: Vec<_> = world.state.keys_to_delete().iter().map(ToString::to_string).collect();
        assert_eq!(named, keys);
        assert!(reaches_cluster(&mut world, Event::Confirmed));
    }
}

#[test]
fn nothing_is_asked_about_a_program_or_a_read_only_cluster() {
    for system in ["program", "endpoints"] {
        let mut world = observing(system);
        world.send(Input::Act(action("set city Oslo")));
        assert_eq!(world.state.pending_confirmation(), None, "{system}");
    }
}
