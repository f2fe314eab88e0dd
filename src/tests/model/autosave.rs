//! Autosave keeps each action in the right run while runs are being replaced, restored, or opened.

use kvorum_playground::{Archive, Input, Playground};
use kvorum_sim::cluster::ClusterConfig;

use super::action;
use super::world::{Part, World};
use crate::model::Event;
use crate::model::notice::Offer;
use crate::model::run::origin::RunSource;
use crate::model::run::saving::StoredRun;

fn open_paused_cluster() -> World {
    World::loaded("?seed=42&paused")
}

fn act_and_save(world: &mut World, line: &str) {
    world.send_and_settle(Input::Act(action(line)));
}

/// Describes a run by its seed and its actions, as in `42: kill n1, kill n2`.
fn describe(run: &StoredRun) -> String {
    let archive = Archive::parse(&run.text).expect("a valid archive");
    let recording = &archive.branches[archive.current].recording;
    let actions: Vec<_> = recording.actions.iter().map(|timed| timed.action.to_string()).collect();
    format!("{}: {}", recording.cluster_config.seed, actions.join(", "))
}

/// Describes the saved runs that have actions, in alphabetical order.
fn saved_runs(world: &World) -> Vec<String> {
    let with_actions = world.database.values().filter(|run| !run.is_idle);
    let mut runs: Vec<_> = with_actions.map(|run| describe(run)).collect();
    runs.sort_unstable();
    runs
}

/// Saves runs with seeds 42 and 9, and starts reopening the first while the second is on screen.
fn start_reopening_a_run() -> World {
    let mut world = open_paused_cluster();
    act_and_save(&mut world, "kill n1");
    world.send(Event::NewCluster(ClusterConfig { nodes: 3, seed: 9 }, None));
    act_and_save(&mut world, "kill n3");

    let run = world.database.values().find(|run| describe(run) == "42: kill n1").expect("the run");
    world.send(Event::open_saved(&run.text, RunSource::Stored(run.entry())));
    assert!(world.state.playground.opening_id().is_some());
    world
}

#[test]
fn a_run_is_saved_when_a_new_cluster_replaces_it_right_away() {
    let mut world = open_paused_cluster();

    world.send(Input::Act(action("kill n2")));
    world.send_and_settle(Input::Console("cluster 3 seed 9".into()));

    assert_eq!(world.state.shown().view().nodes.len(), 3);
    assert_eq!(saved_runs(&world), ["42: kill n2"]);
    assert!(world.database.values().any(|run| run.name == "5 nodes, seed 42"));
}

#[test]
fn an_action_taken_while_the_run_is_being_restored_applies_to_that_run() {
    let mut world = open_paused_cluster();
    act_and_save(&mut world, "kill n1");

    // Everything has loaded by the time of the action, except for the database.
    world.reload();
    while world.step(Part::Network) {}
    assert!(world.state.is_loading());
    act_and_save(&mut world, "kill n2");

    assert_eq!(world.state.playground.recording().actions.len(), 2);
    assert_eq!(saved_runs(&world), ["42: kill n1, kill n2"]);
}

#[test]
fn a_reopened_run_is_saved_in_place_of_its_earlier_version() {
    let mut world = start_reopening_a_run();

    world.settle();
    act_and_save(&mut world, "kill n5");

    assert_eq!(saved_runs(&world), ["42: kill n1, kill n5", "9: kill n3"]);
}

#[test]
fn creating_a_cluster_does_not_overwrite_the_run_that_was_opening() {
    let mut world = start_reopening_a_run();

    world.send(Event::NewCluster(ClusterConfig { nodes: 3, seed: 8 }, None));
    world.send(Input::GiveUp);
    act_and_save(&mut world, "kill n2");

    assert_eq!(saved_runs(&world), ["42: kill n1", "8: kill n2", "9: kill n3"]);
}

#[test]
fn a_run_too_large_to_autosave_opens_with_a_warning() {
    // Build a file of over 5 MB, from 100 branches with 50 long writes each.
    let mut playground = Playground::new(3, 9);
    for number in 0..50 {
        let line = format!("set key{number} {} &", "x".repeat(1_000));
        playground.apply(Input::Console(line)).expect("a request");
    }
    let mut archive = playground.archive();
    archive.branches = vec![archive.branches[0].clone(); 100];
    let text = archive.to_string();
    assert!(text.len() > 5_000_000, "{}", text.len());
    let mut world = open_paused_cluster();

    world.send_and_settle(Input::open(Archive::parse(&text).expect("a valid archive")));

    assert_eq!(world.state.shown().view().nodes.len(), 3);
    let notice = world.state.notice().expect("a warning");
    assert!(notice.text.starts_with("This run has grown too long to store"), "{notice:?}");
    assert_eq!(notice.offers, [Offer::Save]);
}
