//! Returning to the user's run after starting over, a detour, or a reload.

use kvorum_determinism::time::Time;
use kvorum_playground::Input;
use kvorum_raft::Rule;

use super::world::{Part, World};
use super::{action, paused_after, run_state};
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::model::run::saving::StorageEvent;

#[test]
fn start_over_can_be_undone_after_a_double_click() {
    for shortcut in [Shortcut::Undo, Shortcut::Back] {
        let mut world = paused_after(&["kill n2"], false);
        let before = run_state(&world.state);

        world.send(Shortcut::StartOver);
        world.send(Shortcut::StartOver);
        assert!(!world.state.has_actions() && world.state.playground.is_playing());
        assert!(world.state.can_go_back());

        world.send_and_settle(shortcut);
        assert_eq!(run_state(&world.state), before);
        assert!(!world.state.can_go_back());

        let with_actions = world.database.values().filter(|run| !run.is_idle);
        assert_eq!(with_actions.count(), 1, "the run is saved once");
    }
}

#[test]
fn start_over_can_be_undone_after_reloads() {
    for has_server in [false, true] {
        let mut world = paused_after(&["kill n2"], has_server);
        let before = run_state(&world.state);

        world.send(Shortcut::StartOver);
        world.reload();
        world.reload_and_settle();
        assert!(!world.state.has_actions());

        world.send_and_settle(Shortcut::Undo);
        assert_eq!(run_state(&world.state), before);

        // The run was saved only once.
        assert_eq!(world.database.values().filter(|run| !run.is_idle).count(), 1);
    }
}

#[test]
fn undo_reverts_the_latest_action_rather_than_an_earlier_start_over() {
    let mut world = paused_after(&["kill n2"], false);
    world.send(Shortcut::StartOver);
    world.send(Input::Act(action("kill n3")));
    let run = world.state.run_ids();

    world.send(Shortcut::Undo);

    assert_eq!((world.state.run_ids(), world.state.can_go_back()), (run, false));
    assert_eq!(world.state.playground.recording().actions, []);
}

#[test]
fn back_returns_to_the_users_cluster_after_several_counterexamples_and_lessons() {
    let mut world = paused_after(&["kill n2"], false);
    let before = run_state(&world.state);

    world.send(Shortcut::Counterexample(0));
    world.send(GuideRequest::Begin("first-election"));
    assert!(world.state.activity.is_course());
    world.send(GuideRequest::Leave);
    world.send(Shortcut::Counterexample(1));

    assert!(world.state.can_go_back());
    world.send_and_settle(Shortcut::Back);
    assert_eq!(run_state(&world.state), before);
}

#[test]
fn actions_queued_while_the_run_is_loading_survive_reloads() {
    for has_server in [false, true] {
        let mut world = paused_after(&["add n4"], has_server);

        // Each action is sent before the preceding reload has finished.
        world.reload();
        world.send(Shortcut::AddNode);
        world.reload();
        world.step(Part::Database);
        world.send(Input::Console("kill n1\nkill n2".into()));
        world.reload_and_settle();

        let actions = world.state.playground.recording().actions.iter();
        let actions: Vec<_> = actions.map(|timed| timed.action.to_string()).collect();
        assert_eq!(actions, ["add n4", "add n5", "kill n1", "kill n2"]);
    }
}

#[test]
fn start_over_does_not_wait_for_the_run_to_load_and_can_be_undone() {
    for has_server in [false, true] {
        let mut world = paused_after(&["kill n2"], has_server);
        let before = run_state(&world.state);

        // Deliver every response, but run no frames, so the run is still being replayed.
        world.reload();
        while [Part::Network, Part::Database, Part::Server].into_iter().any(|part| world.step(part))
        {
        }
        assert!(world.state.is_loading());

        world.send(Shortcut::StartOver);
        assert!(!world.state.is_loading() && !world.state.has_pending_user_events());
        world.settle();
        assert_eq!(world.state.playground.recording().actions, []);

        world.send_and_settle(Shortcut::Undo);
        assert_eq!(run_state(&world.state), before);
    }
}

#[test]
fn a_named_run_of_a_lesson_keeps_the_users_actions_when_a_reload_replays_the_lesson() {
    let mut world = World::open("?lesson=first-election", false, 1);
    world.settle_paused();
    world.send(Input::Act(action("network latency 123ms")));
    world.send_and_settle(StorageEvent::Rename("A slow network".into()));

    world.reload();
    world.settle_paused();

    let named: Vec<_> = world.database.values().filter(|run| run.is_named()).collect();
    assert_eq!(named.len(), 1);
    assert!(named[0].text.contains("network latency 123ms"));
}

#[test]
fn the_way_back_survives_switching_a_rule_on_and_replaying_the_failure() {
    let mut world = paused_after(&["kill n2"], false);
    let before = run_state(&world.state);

    // Watch a run that fails without the election restriction.
    world.send(Shortcut::Counterexample(0));
    world.send(Shortcut::View(ViewMode::Rules));
    world.send(Input::SeekEnd);
    world.settle_paused();

    world.send(Input::Act(action("rule election-restriction on")));
    assert!(world.state.can_go_back());
    assert_eq!(world.state.rule_to_compare(), Some(Rule::ElectionRestriction));

    world.send(Shortcut::CompareRule(Rule::ElectionRestriction));
    assert_eq!(world.state.main_view.view_mode, ViewMode::SplitView);

    world.send_and_settle(Shortcut::Back);
    assert_eq!(run_state(&world.state), before);
}

#[test]
fn the_replay_is_offered_for_the_rule_that_was_off_when_a_check_failed() {
    let mut world = paused_after(&[], false);
    world.send(Shortcut::Counterexample(0));
    world.send(Shortcut::View(ViewMode::Rules));
    world.send(Input::SeekEnd);
    world.settle_paused();

    for line in ["rule prevote off", "rule election-restriction on", "rule prevote on"] {
        world.send(Input::Act(action(line)));
        assert_eq!(world.state.rule_to_compare(), Some(Rule::ElectionRestriction), "{line}");
    }
}

#[test]
fn a_comparison_survives_a_reload() {
    let mut world = paused_after(&[], false);
    world.send(Shortcut::Counterexample(0));
    world.settle_paused();

    world.reload_and_settle();

    assert_eq!(world.state.main_view.view_mode, ViewMode::SplitView);
    assert_eq!(world.state.playground.view().comparison.map(|it| it.with), Some(1));
}

#[test]
fn a_request_plays_after_a_rewind_but_not_after_a_pause() {
    let mut world = paused_after(&[], false);

    world.send(Input::Act(action("set city Oslo")));
    assert!(!world.state.playground.is_playing());

    world.send(Input::Seek(Time::ZERO));
    world.send(Input::Act(action("set city Rome")));
    assert!(world.state.playground.is_playing());
}

#[test]
fn a_request_between_the_steps_of_a_lesson_gets_its_response() {
    let mut world = World::loaded("?lesson=one-copy");
    (0..1_000).for_each(|_| world.tick());
    assert!(!world.state.playground.is_playing());

    world.send(Input::Act(action("set city Oslo")));
    (0..1_000).for_each(|_| world.tick());

    assert!(world.state.playground.view().request_traces[0].answer.is_some());
}

#[test]
fn clearing_a_runs_name_brings_back_the_generated_one() {
    let mut world = paused_after(&["kill n2"], false);

    for name in ["Week", "W", ""] {
        world.send(StorageEvent::Rename(name.into()));
    }
    world.settle();

    assert!(world.database.values().all(|run| !run.is_named()));
}
